//! Alerts and deadlines for the data protection officer (docs/decisions/security.md). The rules are in `domain::oversight`.
//!
//! ```text
//! trail ─► tally ─► overseer: the leader raises alerts          calendar ─► duties ─► overseer: the leader reminds
//! places: the country of each node and copy                     statistics: counts without identities
//! ```

pub(crate) mod calendar;
pub(crate) mod duties;
mod overseer;
pub(crate) mod places;
pub(crate) mod statistics;
mod tally;

pub use calendar::age;
pub use overseer::Overseer;

use plantao_domain::{UnitId, View, ViewFault, rows};
use plantao_node_store::chunks::zone::Zone;

/// Returns the time zone of `unit`, or else this node's own.
fn zone_of(view: &dyn View, unit: Option<UnitId>, own: &Zone) -> Result<Zone, ViewFault> {
    let name = unit.map(|unit| rows::unit_zone(view, unit)).transpose()?.flatten();
    Ok(name.and_then(|name| Zone::parse(&name).ok()).unwrap_or_else(|| own.clone()))
}
