//! The path that every request takes: its draft, its keys, encryption, the proposal, and the audited read.

pub(super) mod batch;
pub mod caller;
pub(super) mod client_clock;
pub(super) mod clock_ahead;
pub(super) mod content;
pub mod deadline;
pub(super) mod draft;
pub(super) mod encrypt;
pub(super) mod error;
pub mod former_names;
pub mod handle;
pub(super) mod hidden_fields;
pub mod keys;
pub(super) mod node_proposals;
pub(super) mod plaintext;
pub(super) mod read;
pub(super) mod roles;
pub(super) mod same_content;
mod search_tokens;
pub(super) mod write;
