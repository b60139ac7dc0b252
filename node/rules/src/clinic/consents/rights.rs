//! Access rights for reading, recording and revoking consents.

use crate::base::view::View;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_8, level};
use crate::model::row::ViewResult;
use crate::model::rule::RightScope;
use crate::model::values::{Actor, Role};

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    match (role, action) {
        (Role::Clinician | Role::Integration, Action::Read | Action::Create | Action::Revoke) => RightScope::OwnUnit,
        (Role::Dpo, Action::Read) => RightScope::OwnUnit,
        _ => RightScope::Nowhere,
    }
}

/// Whether the actor may record a revocation without access to the chart. Staff may from format level 8 on, because a patient may
/// withdraw a consent with anybody at the clinic.
///
/// # Errors
/// The rows cannot be read.
pub fn may_record_revocation(view: &dyn View, actor: &Actor) -> ViewResult<bool> {
    let is_staff_role = matches!(actor.role, Role::Reception | Role::Clinician | Role::Manager | Role::Dpo);
    Ok(is_staff_role && actor.via_program.is_some() && level(view)? >= LEVEL_8)
}
