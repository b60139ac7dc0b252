//! Settings of erasures, key rotations and handovers of backup passwords.

use plantao_node_base::config::parsers::{boolean, duration};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// The waits and confirmations that a trial may skip.
    pub struct PrivacySettings in "privacy" {
        /// Real length of one minute of the waiting periods for erasures and key rotations, to speed up trials. It applies only if every member has a loopback address.
        minute: Duration = "minute", default("\"60s\""), duration(Duration::ZERO..=Duration::from_secs(60));
        /// Whether a manager must approve each release of a computer's backup passwords. `false` is for the demo, and applies only if every member has a loopback address.
        confirms_handovers: bool = "confirm_handovers", default("true"), boolean();
    }
}
