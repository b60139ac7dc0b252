//! A restore may leave the images and the computers' backups on the backup copy, so that the clinic can resume work sooner. Until
//! an operator has restored those too, a chunk that no node has does not count as lost.

use super::rows::{awaits_image_restore, image_wait_row_key};
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, level};
use crate::model::row::{ViewResult, put_marker};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// Marks restored rows as waiting for images. A cluster below format level 5 must not get this row, and has no computers'
/// backups.
///
/// # Errors
/// The rows cannot be read.
pub fn mark_awaiting_image_restore(view: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    if level(view)? >= LEVEL_5 {
        put_marker(&mut changes, image_wait_row_key());
    }
    Ok(changes)
}

/// Clears the wait for images. Restored rows need this too, because the cluster that wrote the archive may have been waiting.
#[must_use]
pub fn clear_awaiting_image_restore() -> Changes {
    Changes::from([(image_wait_row_key(), None)])
}

/// Ends the wait for images: an operator has restored all chunks, or has accepted the loss of the missing ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndImageWait;

impl Rule for EndImageWait {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        if !awaits_image_restore(context.view)? {
            return Ok(Effects::unchanged(0));
        }
        Ok(Effects::changed(0, clear_awaiting_image_restore()))
    }
}
