//! Alerts and deadlines for the data protection officer (docs/decisions/security.md). The rules are in `rules::security::dpo`.
//!
//! ```text
//! audit trail ─► unusual_use ─► alerts: the leader raises them    calendar ─► duties ─► alerts: the leader reminds
//! residency: the country of each node and copy                    statistics: counts without identities
//! ```

mod alerts;
pub(crate) mod calendar;
pub(crate) mod duties;
pub(crate) mod residency;
pub(crate) mod statistics;
mod unusual_use;

pub use alerts::AuditMonitor;
pub use calendar::age_on;

use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{UnitId, View, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;

/// Returns the time zone of `unit`, or else this node's own.
fn zone_of(view: &dyn View, unit: Option<UnitId>, own: &CalendarZone) -> ViewResult<CalendarZone> {
    let name = unit.map(|unit| rows::unit_zone(view, unit)).transpose()?.flatten();
    Ok(name.and_then(|name| CalendarZone::parse(&name).ok()).unwrap_or_else(|| own.clone()))
}

pub const USE_NOTED_EVERY: std::time::Duration = std::time::Duration::from_secs(10 * 60);
