//! Access rights for reading, recording and revoking consents.

use crate::level::{LEVEL_8, level};
use crate::rule::Scope;
use crate::terms::{Actor, Role};
use crate::trail::Action;
use crate::view::{View, ViewFault};

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    match (role, action) {
        (Role::Clinician | Role::Integration, Action::Read | Action::Create | Action::Revoke) => Scope::OwnUnit,
        (Role::Dpo, Action::Read) => Scope::OwnUnit,
        _ => Scope::Nowhere,
    }
}

/// Whether the actor may record a revocation without access to the chart. Staff may from format level 8 on, because a patient may
/// withdraw a consent with anybody at the clinic.
///
/// # Errors
/// The rows cannot be read.
pub fn takes_revocations(view: &dyn View, actor: &Actor) -> Result<bool, ViewFault> {
    let is_asked = matches!(actor.role, Role::Reception | Role::Clinician | Role::Manager | Role::Dpo);
    Ok(is_asked && actor.through.is_some() && level(view)? >= LEVEL_8)
}
