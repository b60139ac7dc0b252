//! Settings of recovery drills.

use plantao_client_core::archive::names_a_bucket;
use plantao_node_base::config::forms::{YEAR, boolean, duration, number, text};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When this node drills, and what it must reach.
    pub struct DrillSettings in "drills" {
        /// Whether this node runs each scenario that no node ran for 30 days.
        monthly: bool = "monthly", default("true"), boolean();
        /// The quiet hour for that, in links.zone.
        hour: u16 = "hour", default("3"), number(0..=23);
        /// The disk or bucket for the ransomware drill, as this node reaches it; absent: that drill runs on request only.
        copy: Option<String> = "copy", optional("\"/media/backup\""),
            text("an absolute path or s3://BUCKET/PREFIX", |text| {
                (text.starts_with('/') || names_a_bucket(text)).then(|| text.to_owned())
            });
        /// A restore may lack changes of this age (RPO).
        rpo_goal: Duration = "rpo_goal", default("\"15min\""), duration(Duration::ZERO..=YEAR);
        /// A restore may take this long (RTO).
        rto_goal: Duration = "rto_goal", default("\"15min\""), duration(Duration::ZERO..=YEAR);
    }
}
