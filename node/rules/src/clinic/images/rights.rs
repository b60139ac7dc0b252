//! Access rights for images and documents.

use super::category::FileCategory;
use super::rows::{self, ImageRow};
use crate::base::id::{ImageId, PatientId, UnitId, UploadId};
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, RightScope};
use crate::model::values::{Actor, Role};

/// An image's sender opens, commits or abandons the upload. Only nodes perform the steps in between. A node also commits or
/// abandons an upload whose sender is gone.
pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, Commit, Create, Discard, Expire, NoteCopies, Read, Restore, Withdraw};
    match (role, action) {
        (Role::Clinician | Role::Integration, Read | Create | Commit | Discard | Withdraw | Restore) => {
            RightScope::OwnUnit
        }
        (Role::Node, Amend | Commit | Discard | NoteCopies | Expire) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}

/// A patient's documents are part of the chart, like images. Reception adds them too, and withdraws those that it added.
pub(crate) const fn document_scope(role: Role, action: Action) -> RightScope {
    match (role, action) {
        (Role::Reception, Action::Create | Action::Commit | Action::Discard | Action::Withdraw) => RightScope::OwnUnit,
        _ => scope(role, action),
    }
}

/// A manager has the same rights to the unit's documents as a clinician has to images.
pub(crate) const fn unit_document_scope(role: Role, action: Action) -> RightScope {
    match role {
        Role::Manager => scope(Role::Clinician, action),
        Role::Clinician => RightScope::Nowhere,
        _ => scope(role, action),
    }
}

/// Whether a role may read signed consent forms, but not the rest of the chart.
pub const fn is_limited_to_consent_forms(role: Role) -> bool {
    matches!(role, Role::Reception | Role::Dpo)
}

/// Whether the actor may read this file without a right to the chart, because it is a signed consent form of the actor's unit.
pub fn may_read_consent_form(actor: &Actor, row: &ImageRow) -> bool {
    is_limited_to_consent_forms(actor.role)
        && row.is_consent_form()
        && RightScope::OwnUnit.covers(actor, Some(row.unit))
}

impl FileCategory {
    pub(super) fn right(self, id: ImageId, patient: Option<PatientId>, unit: UnitId, action: Action) -> Right {
        Right { unit: Some(unit), patient, ..Right::new(self.module(), action, self.audit_object(id)) }
    }
}

/// An action on an upload needs the same right as that action on the resulting image.
pub(super) fn right_on_upload(view: &dyn View, upload: UploadId, action: Action) -> ViewResult<Right> {
    Ok(match rows::upload(view, upload)? {
        Some(row) if row.is_backup() => {
            Right { unit: Some(row.unit), ..Right::new(Module::Backups, action, Object::Many) }
        }
        Some(row) => row.category().right(row.image, row.patient, row.unit, action),
        None => Right::new(Module::Images, action, Object::Many),
    })
}

pub(super) fn right_on_image(view: &dyn View, id: ImageId, action: Action) -> ViewResult<Right> {
    Ok(match rows::image(view, id)? {
        Some(row) => row.category().right(id, row.patient, row.unit, action),
        None => Right::new(Module::Images, action, Object::Image(id)),
    })
}
