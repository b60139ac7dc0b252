//! Settings of recovery drills.

use plantao_net::archive::is_bucket_url;
use plantao_node_base::config::parsers::{YEAR, boolean, duration, number, text};
use plantao_node_base::config::settings;
use plantao_text::Phrase;
use std::time::Duration;

settings! {
    /// When this node runs drills, and the recovery objectives that they must meet.
    pub struct DrillSettings in "drills" {
        /// Whether this node automatically runs each restore drill that no node has run for 30 days.
        monthly: bool = "monthly", default("true"), boolean();
        /// Hour of the day at which automatic drills start, in the time zone of links.zone.
        hour: u16 = "hour", default("3"), number(0..=23);
        /// Backup disk or bucket that this node restores from in the ransomware drill. If unset, that drill runs only on request.
        copy: Option<String> = "copy", optional("\"/media/backup\""),
            text(Phrase("server-value-copy"), |text| {
                (text.starts_with('/') || is_bucket_url(text)).then(|| text.to_owned())
            });
        /// Recovery point objective (RPO) for drills: how much recent work a restore may lose.
        rpo_goal: Duration = "rpo_goal", default("\"15min\""), duration(Duration::ZERO..=YEAR);
        /// Recovery time objective (RTO) for drills: how long a restore may take.
        rto_goal: Duration = "rto_goal", default("\"15min\""), duration(Duration::ZERO..=YEAR);
    }
}
