//! Who may read and write records.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    match (role, action) {
        (Role::Clinician | Role::Integration, Action::Read | Action::Create | Action::Amend | Action::Withdraw) => {
            Scope::OwnUnit
        }
        (Role::Clinician, Action::Emergency) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
