//! Settings of provisional work.

use plantao_node_base::config::parsers::{boolean, duration, number, path, text};
use plantao_node_base::config::settings;
use plantao_text::Phrase;
use std::path::PathBuf;
use std::time::Duration;

/// For this much running time, a person who was dismissed elsewhere can still sign in at a unit that is cut off.
const ACCEPT_FOR_MAX: Duration = Duration::from_secs(7 * 86_400);
/// This much total downtime since the last contact does not count towards `accept_for`. It covers any holiday.
pub(crate) const OFF_TIME_MAX: Duration = Duration::from_secs(30 * 86_400);
/// Limit on provisional work with all extensions, in a cluster with more than one unit.
pub(crate) const EXTENDED_MAX: Duration = Duration::from_secs(14 * 86_400);
/// In a cluster with more than one unit, no unit accepts provisional work for longer than this after its last contact.
pub const PROVISIONAL_SPAN_MAX: Duration = EXTENDED_MAX.saturating_add(OFF_TIME_MAX);

settings! {
    /// Limits on a unit's work while its node has no majority.
    pub struct OutboxSettings in "outbox" {
        /// Short name of the unit whose work this node accepts while it is cut off. If unset, it is the unit named like the node's site, or like the node.
        unit: Option<String> = "unit", optional("\"jardins\""), text(Phrase("server-value-unit"), |text| {
            let fits = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
            ((1..=32).contains(&text.len()) && text.bytes().all(fits)).then(|| text.to_owned())
        });
        /// The node starts accepting provisional work once it has been cut off from the majority for this long.
        after: Duration = "after", default("\"10s\""), duration(Duration::from_secs(1)..=Duration::from_secs(3_600));
        /// How long a cut-off node accepts provisional work; up to 30 days with the server off do not count. `0s` turns off provisional work and sign-ins while cut off. If unset: 72h, or no limit in the cluster's only unit.
        accept_for: Option<Duration> = "accept_for", optional("\"72h\""), duration(Duration::ZERO..=ACCEPT_FOR_MAX);
        /// Whether a manager may extend `accept_for`, up to 14 days in all. If unset, this is allowed only when `accept_for` is unset too.
        may_extend: Option<bool> = "may_extend", optional("true"), boolean();
        /// Maximum number of provisional requests in the outbox.
        requests_max: u32 = "requests_max", default("20000"), number(1..=20_000);
        /// Directory on a second disk that holds a copy of the outbox. Each node needs its own.
        mirror: Option<PathBuf> = "mirror", optional("\"/mnt/second/plantao-outbox\""), path();
    }
}
