//! Settings for automatic membership changes.

use plantao_node_base::config::parsers::{YEAR, duration};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When members are replaced.
    pub struct MemberSettings in "members" {
        /// If a voter does not answer for this long, an up-to-date learner replaces it. `0s` turns this off.
        replace_silent_after: Option<Duration> = "replace_silent_after", default("\"10min\""),
            duration(Duration::ZERO..=YEAR).map(|after| (!after.is_zero()).then_some(after));
    }
}
