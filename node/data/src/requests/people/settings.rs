//! Settings about people.

use plantao_node_base::config::forms::{YEAR, duration};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// Who opens a chart.
    pub struct PeopleSettings in "people" {
        /// A unit treats a patient with a booking or record this close to now. Set it alike on all units.
        treats_within: Duration = "treats_within", default("\"30d\""), duration(Duration::from_secs(3_600)..=YEAR);
    }
}
