//! Image chunks that no node and no backup copy has. Once an operator accepts the loss, they no longer fail a backup, check or
//! restore.
//!
//! The images' rows stay, so a chart still shows that they existed, and a copy that turns up later can bring them back.

use super::rows::lost_chunk_row_key;
use crate::base::id::ChunkId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put_marker};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The most chunks in one command.
pub const LOST_CHUNKS_MAX: usize = 256;

/// Marks chunks as lost, for example in restored rows. Does nothing below format level 6.
///
/// # Errors
/// The rows cannot be read.
pub fn mark_chunks_lost(view: &dyn View, chunks: &[ChunkId]) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    if level(view)? >= LEVEL_6 {
        chunks.iter().for_each(|chunk| put_marker(&mut changes, lost_chunk_row_key(*chunk)));
    }
    Ok(changes)
}

/// An operator accepts that these chunks are lost.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GiveUpChunks(#[n(0)] pub Vec<ChunkId>);

impl Rule for GiveUpChunks {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=LOST_CHUNKS_MAX).contains(&self.0.len()), Field::Chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::changed(0, mark_chunks_lost(context.view, &self.0)?))
    }
}
