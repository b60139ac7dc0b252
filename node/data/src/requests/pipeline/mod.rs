//! The path that every request takes: its draft, its keys, encryption, the proposal, and the audited read.

pub(super) mod batch;
pub(super) mod clock_ahead;
pub(super) mod content;
pub(super) mod draft;
pub(super) mod error;
pub(crate) mod keys;
pub(super) mod late;
pub(super) mod plaintext;
pub(super) mod read;
pub(super) mod same_content;
pub(super) mod seal;
pub(super) mod submit;
pub(super) mod trail;
pub(super) mod write;
