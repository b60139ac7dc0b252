//! Settings of e-mail. The server and the recipients are rows: `plantao notice set`.

use plantao_node_base::config::forms::duration;
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When the clinic hears of trouble.
    pub struct NoticeSettings in "notices" {
        /// Trouble, and its end, must last this long before an e-mail is sent.
        after: Duration = "after", default("\"45s\""), duration(Duration::from_secs(1)..=Duration::from_secs(3_600));
        /// A web page that has not called its node for this long counts as down.
        page_silence: Duration = "page_silence", default("\"30s\""), duration(Duration::from_secs(2)..=Duration::from_secs(3_600));
    }
}
