//! Access rights for bookings. An *encaixe* needs a separate right, which the integration role lacks. A role that may change a
//! booking may also restore it, even if the booking was an encaixe.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, ChangeState, Create, Encaixe, Move, Read, Restore};
    match (role, action) {
        (
            Role::Reception | Role::Clinician | Role::Manager | Role::Integration,
            Read | Create | Amend | Move | ChangeState | Restore | Action::Block,
        ) => RightScope::OwnUnit,
        (Role::Clinician | Role::Manager, Encaixe) => RightScope::OwnUnit,
        (Role::Finance, Read) => RightScope::OwnUnit,
        _ => RightScope::Nowhere,
    }
}
