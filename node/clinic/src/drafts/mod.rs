//! Turns a draft into a command. These modules know every kind of write, because the outbox and the log both need them.

pub(crate) mod commands;
mod encrypt;
pub(crate) mod hidden_fields;
mod same_content;
pub(crate) mod search_tokens;

use crate::pipeline::handle;

handle! {
    /// Encrypts drafts, and compares them with the stored content.
    pub(crate) struct Drafts;
}
