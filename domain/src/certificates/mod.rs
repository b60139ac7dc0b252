//! Which certificates the network accepts.
//!
//! A *leased* certificate is valid as long as its root, and nodes accept it only while its row says so. Other certificates
//! expire by themselves; their rows give the trail a name and let an operator revoke them.
//!
//! ```text
//! Admit ──► valid ──► 90 lease days without NoteUse ──► lapsed ──► Admit (not for nodes) ──► valid
//!             └──► Revoke ──► revoked, for good
//! ```
//! Leases count *lease days*, not dates. One entry advances that count by 31 at most, so neither a wrong clock nor a clinic
//! that was closed for a year ends every lease at once.

mod commands;
pub(crate) mod rows;

pub use commands::{Admit, BATCH_MAX, NoteUse, Revoke};
pub use rows::{Certificate, CertificateRow, LEASE_DAYS, Lease, LeaseClock, Validity};
