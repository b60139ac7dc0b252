//! Images that no node and no copy has. Once an operator has accepted that, they fail no later backup, check or restore.
//!
//! Their rows stay, so a chart still shows that they existed, and a copy that turns up can bring them back.

use super::rows::given_up_key;
use crate::bounds::hold;
use crate::id::ChunkId;
use crate::level::{LEVEL_6, level};
use crate::outcome::{Field, Rejection};
use crate::row::mark;
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// Chunks of one entry.
pub const GIVEN_UP_MAX: usize = 256;

/// Gives chunks up in restored rows. Rows below format level 6 stay as they are.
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
        hold((1..=GIVEN_UP_MAX).contains(&self.0.len()), Field::Chunks)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        Ok(Done::changed(0, give_up(case.view, &self.0)?))
    }
}
