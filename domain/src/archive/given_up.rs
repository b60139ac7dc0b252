//! Image chunks that no node and no backup copy has. Once an operator accepts the loss, they no longer fail a backup, check or
//! restore.
//!
//! The images' rows stay, so a chart still shows that they existed, and a copy that turns up later can bring them back.

use super::rows::given_up_key;
use crate::bounds::require;
use crate::id::ChunkId;
use crate::level::{LEVEL_6, level};
use crate::outcome::{Field, Rejection};
use crate::row::mark;
use crate::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// The most chunks in one command.
pub const GIVEN_UP_MAX: usize = 256;

/// Marks chunks as lost, for example in restored rows. Does nothing below format level 6.
///
/// # Errors
/// The rows cannot be read.
pub fn give_up(view: &dyn View, chunks: &[ChunkId]) -> Result<Changes, ViewFault> {
    let mut changes = Changes::new();
    if level(view)? >= LEVEL_6 {
        chunks.iter().for_each(|chunk| mark(&mut changes, given_up_key(*chunk)));
    }
    Ok(changes)
}

/// An operator accepts that these chunks are lost.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GiveUpChunks(#[n(0)] pub Vec<ChunkId>);

impl Rule for GiveUpChunks {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Cluster, Action::Amend, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_6
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=GIVEN_UP_MAX).contains(&self.0.len()), Field::Chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::changed(0, give_up(context.view, &self.0)?))
    }
}
