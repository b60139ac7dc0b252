//! Settings of erasures and key rotations.

use plantao_node_base::config::forms::duration;
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// The waits before an erasure and before a key rotation.
    pub struct PrivacySettings in "privacy" {
        /// How long a minute of those waits lasts, for trials. It counts only if every member has a loopback address.
        minute: Duration = "minute", default("\"60s\""), duration(Duration::ZERO..=Duration::from_secs(60));
    }
}
