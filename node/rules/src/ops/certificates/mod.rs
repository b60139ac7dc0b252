//! Decides which certificates the cluster accepts.
//!
//! A *leased* certificate expires only with its root, and nodes accept it only while its row says that it is valid. Other
//! certificates expire on their own. Their rows give the audit trail a name, and let an operator revoke them.
//!
//! ```text
//! Admit ──► valid ──► 90 lease days without a use   ──► lapsed ──► Admit (not for nodes) ──► valid
//!             └──► Revoke ──► revoked, for good
//! ```
//! Leases are measured in *lease days*, not dates. One log entry advances the day counter by 31 at most, so neither a wrong clock
//! nor a clinic that was closed for a year ends every lease at once.

mod commands;
pub(crate) mod rows;

pub use commands::{AdmitCertificate, BATCH_MAX, NoteCertificateUse, RevokeCertificates};
pub use rows::{Certificate, CertificateRow, CertificateValidity, LEASE_DAYS, Lease, LeaseClock};
