//! Permissions to find, register and amend patients. Patients move between units, so staff can find the patients of every unit.
//! Below format level 4, only the unit that registered a patient may amend them.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, Create, Discard, Hold, Read, Withdraw};
    match (role, action) {
        (Role::Reception | Role::Clinician | Role::Manager | Role::Integration | Role::Dpo, Read) => Scope::Network,
        (
            Role::Reception | Role::Clinician | Role::Manager | Role::Integration,
            Create | Amend | Withdraw | Hold | Discard | Action::Review,
        ) => Scope::OwnUnit,
        (Role::Manager | Role::Integration, Action::Merge | Action::Separate) => Scope::OwnUnit,
        _ => Scope::Nowhere,
    }
}
