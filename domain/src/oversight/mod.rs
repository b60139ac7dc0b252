//! The work of the data protection officer (docs/decisions/security.md). It uses the rights of the area `privacy`.
//!
//! ```text
//! copies      OpenCopy ─► NoteExported, by the named clinician ─► EndCopy
//! alerts      the leader's NoteUse ─► ReviewAlert, or OpenIncident
//! incidents   OpenIncident ─► AddIncidentEntry … ─► (Closed)          affected: the patients of a scope
//! reviews     SignReview records everybody who has access
//! residency   SetTransferBasis for a country ─► a node joins, DeclareCountry
//! ```
//! Nothing here is ever deleted. Deadlines need a calendar, so nodes compute them.
//!
//! ```text
//! a8 kind u8 | number u32            CopyRequestRow, AlertRow, IncidentRow or ReviewRow
//! a9 incident u32 | entry u32        IncidentEntryRow    aa review u32 | place u32     Grantee
//! ab kind u8 | actor[16] | time[8]   mark of an alert    ac program[16] | day u32      u32: charts in its busiest hour
//! ad 0, 1, 2                         PrivacySettings, the encrypted statement, AlertScan
//! ae holder                          Residence
//! ```

mod affected;
mod alerts;
mod copies;
mod incidents;
mod matter;
mod residency;
mod reviews;
mod settings;

pub use affected::{Scope, affected, may_affect_others};
pub use alerts::{
    Alert, AlertKind, AlertRow, AlertScan, NoteUse, Peak, ReviewAlert, UnusualUse, alert_with_lower_count, is_raised,
    peak_before, watch,
};
pub use copies::{CopyRow, EndCopy, NoteExported, OpenCopy};
pub use incidents::{
    AddEntry, AffectedCounts, Decision, EntryRow, IncidentRow, OpenIncident, Phase, Step, TEXT_BYTES_MAX, entries,
};
pub use matter::{Attribution, Matter, matter, matters};
pub use residency::{DeclareCountry, Residence, SetBasis, residence};
pub use reviews::{Grantee, ReviewRow, SignReview, grantees, reviewed};
pub use settings::{Holiday, SetSettings, SetStatement, Settings, settings, statement};

pub use crate::members::abroad::{HOME_COUNTRY, bases, basis};
