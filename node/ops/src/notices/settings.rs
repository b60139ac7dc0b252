//! Settings of e-mail. The server and the recipients are rows: `plantao notice set`.

use plantao_node_base::config::parsers::{boolean, duration};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When the clinic hears of trouble.
    pub struct NoticeSettings in "notices" {
        /// The cluster sends an e-mail once a problem has lasted this long in total within ten minutes. The problem counts as resolved after being absent for as long.
        after: Duration = "after", default("\"45s\""), duration(Duration::from_secs(1)..=Duration::from_secs(3_600));
        /// A web app that has not contacted its node for this long counts as down.
        page_silence: Duration = "page_silence", default("\"30s\""), duration(Duration::from_secs(2)..=Duration::from_secs(3_600));
        /// `false` hides this node's warnings, to test that the protection claims alone detect a fault. Never turn it off in a clinic.
        explanations: bool = "explanations", default("true"), boolean();
    }
}
