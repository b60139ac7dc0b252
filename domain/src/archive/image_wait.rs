//! A restore may leave the images and the computers' backups on the copy, so that the clinic works sooner. Until an operator
//! has brought them, a chunk that no node has is not lost.

use super::rows::{awaits_images, image_wait_key};
use crate::level::{LEVEL_5, level};
use crate::outcome::Rejection;
use crate::row::mark;
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// Begins the wait in restored rows. A network below format level 5 must not get this row, and has no computers' backups.
///
/// # Errors
/// The rows cannot be read.
pub fn begin_image_wait(view: &dyn View) -> Result<Changes, ViewFault> {
    let mut changes = Changes::new();
    if level(view)? >= LEVEL_5 {
        mark(&mut changes, image_wait_key());
    }
    Ok(changes)
}

/// Ends the wait in restored rows: the network that wrote the archive may have been waiting itself.
#[must_use]
pub fn without_image_wait() -> Changes {
    Changes::from([(image_wait_key(), None)])
}

/// An operator has brought all chunks, or has given the missing ones up.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndImageWait;

impl Rule for EndImageWait {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Cluster, Action::Amend, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        if !awaits_images(case.view)? {
            return Ok(Done::unchanged(0));
        }
        Ok(Done::changed(0, without_image_wait()))
    }
}
