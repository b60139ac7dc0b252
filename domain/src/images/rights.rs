//! Who may do what with images and documents.

use super::rows::{self, ImageRow};
use super::shelf::Shelf;
use crate::id::{ImageId, PatientId, UnitId, UploadId};
use crate::rule::{Right, Scope};
use crate::terms::{Actor, Role};
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};

/// The sender of an image opens, commits and gives up. What is between is done by nodes alone, and an upload whose sender
/// is gone is committed or given up by a node.
pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, Commit, Create, Discard, Expire, NoteCopies, Read, Restore, Withdraw};
    match (role, action) {
        (Role::Clinician | Role::Integration, Read | Create | Commit | Discard | Withdraw | Restore) => Scope::OwnUnit,
        (Role::Node, Amend | Commit | Discard | NoteCopies | Expire) => Scope::Network,
        _ => Scope::Nowhere,
    }
}

/// A patient's documents are part of the chart, like images. Reception adds them too, and withdraws those that it added.
pub(crate) const fn document_scope(role: Role, action: Action) -> Scope {
    match (role, action) {
        (Role::Reception, Action::Create | Action::Commit | Action::Discard | Action::Withdraw) => Scope::OwnUnit,
        _ => scope(role, action),
    }
}

/// A unit's documents are to its manager what images are to a clinician.
pub(crate) const fn unit_document_scope(role: Role, action: Action) -> Scope {
    match role {
        Role::Manager => scope(Role::Clinician, action),
        Role::Clinician => Scope::Nowhere,
        _ => scope(role, action),
    }
}

/// Whether a role has no right to the chart, but opens signed terms.
pub const fn is_limited_to_terms(role: Role) -> bool {
    matches!(role, Role::Reception | Role::Dpo)
}

/// Whether the actor may open this file without a right to the chart, because it is a signed term of the actor's unit.
pub fn opens_term(actor: &Actor, row: &ImageRow) -> bool {
    is_limited_to_terms(actor.role) && row.is_term() && Scope::OwnUnit.covers(actor, Some(row.unit))
}

pub(super) fn upon(shelf: Shelf, id: ImageId, patient: Option<PatientId>, unit: UnitId, action: Action) -> Right {
    Right { unit: Some(unit), patient, ..Right::new(shelf.module(), action, shelf.object(id)) }
}

/// What is done to an upload is done to the image that it becomes.
pub(super) fn upon_upload(view: &dyn View, upload: UploadId, action: Action) -> Result<Right, ViewFault> {
    Ok(match rows::upload(view, upload)? {
        Some(row) if row.is_backup() => {
            Right { unit: Some(row.unit), ..Right::new(Module::Backups, action, Object::Many) }
        }
        Some(row) => upon(row.shelf(), row.image, row.patient, row.unit, action),
        None => Right::new(Module::Images, action, Object::Many),
    })
}

pub(super) fn upon_image(view: &dyn View, id: ImageId, action: Action) -> Result<Right, ViewFault> {
    Ok(match rows::image(view, id)? {
        Some(row) => upon(row.shelf(), id, row.patient, row.unit, action),
        None => Right::new(Module::Images, action, Object::Image(id)),
    })
}
