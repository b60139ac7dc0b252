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
//! ab kind u8 | actor[16] | time[8]   marker of an alert    ac program[16] | day u32      u32: charts in its busiest hour
//! ad 0, 1, 2                         PrivacySettings, the encrypted statement, AlertScanProgress
//! ae holder                          Residence
//! ```

mod affected;
mod alerts;
pub mod cases;
mod copies;
mod incidents;
mod residency;
mod restore;
mod reviews;
pub mod settings;

pub use affected::{AffectedScope, affected_may_have_changed, affected_patients};
pub use alerts::{
    AlertKind, AlertRow, AlertScanProgress, NewAlert, NoteUse, ProgramBusiestHour, ReviewAlert, UnusualUse, alert_scan,
    alert_with_lower_count, is_alert_raised, recent_hourly_charts_max,
};
pub use cases::{Attribution, PrivacyCase, privacy_case, privacy_cases};
pub use copies::{CopyRequestRow, EndCopy, NoteExported, OpenCopy};
pub use incidents::{
    AddIncidentEntry, AffectedCounts, IncidentDutyStep, IncidentEntryRow, IncidentRow, IncidentStep, OpenIncident,
    ResponsePhase, TEXT_BYTES_MAX, incident_entries,
};
pub use residency::{DeclareCountry, Residence, SetTransferBasis, confirmed_holder_country};
pub use restore::carry_over_privacy_cases;
pub use reviews::{Grantee, ReviewRow, SignReview, grantees, reviewed_grantees};
pub use settings::{Holiday, PrivacySettings, SetPrivacySettings, SetStatement, inventory_statement, privacy_settings};

pub use crate::ops::members::countries::{HOME_COUNTRY, transfer_bases, transfer_basis};
