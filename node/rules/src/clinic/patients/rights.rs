//! Permissions to find, register and amend patients. Patients move between units, so staff can find the patients of every unit.
//! Below format level 4, only the unit that registered a patient may amend them.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, Create, Discard, Hold, Read, Withdraw};
    match (role, action) {
        (Role::Reception | Role::Clinician | Role::Manager | Role::Integration | Role::Dpo, Read) => {
            RightScope::Cluster
        }
        (
            Role::Reception | Role::Clinician | Role::Manager | Role::Integration,
            Create | Amend | Withdraw | Hold | Discard | Action::Review,
        ) => RightScope::OwnUnit,
        (Role::Manager | Role::Integration, Action::Merge | Action::Separate) => RightScope::OwnUnit,
        _ => RightScope::Nowhere,
    }
}
