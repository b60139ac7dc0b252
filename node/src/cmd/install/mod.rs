//! Installs a server with one command: `plantaod setup` on the first, `plantaod join` on the others.
//!
//! ```text
//! questions ─► checks ─► keys ─► draft of the configuration ─► certificates ─► data directory ─► configuration ─► services
//! ```
//! A failure before the configuration is in place removes what the command wrote, so the same command can run again.
//! A later failure leaves the file `plantaod.unfinished`, and the same command then does the remaining steps.
//! On a server that is installed, the command only compares its flags with the node.

mod called;
mod defaults;
mod first;
mod installed;
mod invited;
mod joining;
pub(super) mod locking;
mod machine;
mod moving;
mod page;
mod relay;
mod requested;
mod residence;
mod service;
mod undo;

pub(super) use defaults::removable_medium;
pub(super) use first::{Setup, setup};
pub(super) use installed::{Change, report};
pub(super) use invited::join;
pub(super) use machine::MachineArguments;
pub(super) use moving::{Move, move_to};
pub(super) use page::{Page, page_program};
pub(super) use relay::{Relay, relay};
pub(super) use requested::{RequestArguments, answer, request};
pub(super) use service::{Service, local};
