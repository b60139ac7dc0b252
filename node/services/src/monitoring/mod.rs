//! Finds trouble, and reports it (`docs/decisions/application.md`).
//!
//! ```text
//! evidence: signs, links, rows ─► claims ─┐ the cause of each that does not hold
//! facts, and the survey of the server ─► checks ─┴► findings of this node ─► status, health, doctor, events, notices
//!                                      every node's findings, and duties ─► todo ─► Proteção, reminders, metrics
//! ```
//! `claims` reads no check, so it also notices a fault that nobody has foreseen. `todo::table` lists every kind of finding.

pub(crate) mod backups;
pub(crate) mod board;
pub(crate) mod cached;
pub mod claims;
pub(crate) mod computers;
pub mod deadlines;
pub mod finding;
pub mod findings;
pub mod health;
pub(crate) mod links;
pub mod mail_check;
pub mod notices;
pub mod outages;
pub mod pages;
pub mod plugged_disk;
pub mod protection;
pub(crate) mod signs;
pub(crate) mod sources;
pub mod todo;
pub(crate) mod units;
