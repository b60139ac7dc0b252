//! Settings about people.

use plantao_node_base::config::parsers::{YEAR, duration};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// Settings for access to charts.
    pub struct PeopleSettings in "people" {
        /// For access to charts, a unit counts as treating a patient who has a booking or record there within this time of now. Use the same value on all units.
        treats_within: Duration = "treats_within", default("\"30d\""), duration(Duration::from_secs(3_600)..=YEAR);
    }
}
