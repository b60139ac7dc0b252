//! Who may read and write records.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    match (role, action) {
        (Role::Clinician | Role::Integration, Action::Read | Action::Create | Action::Amend | Action::Withdraw) => {
            RightScope::OwnUnit
        }
        (Role::Clinician, Action::Emergency) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
