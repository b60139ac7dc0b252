//! Finds trouble, and reports it (`docs/decisions/application.md`).
//!
//! ```text
//! evidence   outages, pages, mail_check ─► signs, which every node hears ─┐
//!            links, backups, computers, sources, the door ────────────────┴► claims ─┬► status, doctor, metrics, pages
//! causes     warnings, health ───────────────────────────────────────────────────────┴► todo, protection, notices
//! ```
//! `claims` reads no warning, so it also notices a fault that nobody has foreseen.

pub(crate) mod backups;
pub(crate) mod board;
pub mod claims;
pub(crate) mod computers;
pub mod deadlines;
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
pub(crate) mod warnings;
