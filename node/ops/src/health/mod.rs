//! Finds trouble, and reports it (`docs/decisions/application.md`).
//!
//! ```text
//! self-checks, links, and rows ─► claims ─┐ the cause of each that does not hold
//! facts, and the survey of the server ─► checks ─┴► findings of this node ─► status, health, doctor, events, notices
//!                                      every node's findings, and duties ─► todo ─► Proteção, reminders, metrics
//! ```
//! `claims` reads no check, so it also notices a fault that nobody has foreseen. `todo::table` lists every kind of finding.

pub mod claims;
pub mod condition;
pub mod deadlines;
pub mod diagnosis;
pub mod findings;
pub mod node_components;
pub mod protection;
pub mod todo;
