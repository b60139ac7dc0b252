//! Installs a server with one command: `plantaod setup` on the first, `plantaod join` on the others.
//!
//! ```text
//! questions ─► checks ─► keys ─► draft of the configuration ─► certificates ─► data directory ─► configuration ─► services
//! ```
//! A failure before the configuration is in place removes what the command wrote, so the same command can run again.
//! A later failure leaves the file `plantaod.unfinished`, and the same command then does the remaining steps.
//! In that case, and on an installed server, the command first compares its flags with the node: see `installed`.

mod change_address;
mod defaults;
mod first_server;
mod installation;
mod installed;
pub mod join;
mod join_by_files;
mod join_by_invitation;
mod join_steps;
pub(super) mod locking;
mod residence;
mod restore_record;
mod reverse_connection;
mod service;
pub(crate) mod temporary_relay;
mod undo;
pub mod web_app;

pub(super) use change_address::{ChangeAddressArguments, move_to_address};
pub(super) use first_server::{SetupArguments, ask_for_ca_drive, setup};
pub(super) use installation::InstallationArguments;
pub(super) use installed::{InstallOutcome, print_install_json};
pub(super) use join_by_files::{JoinRequestArguments, apply_join_answer, write_join_request};
pub(super) use service::{ServiceUser, local_address};
pub(super) use temporary_relay::{RelayArguments, run_temporary_relay};
pub(super) use web_app::WebAppInstallation;
