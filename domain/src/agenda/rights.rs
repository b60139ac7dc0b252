//! Access rights for bookings. An *encaixe* needs a separate right, which the integration role lacks. A role that may change a
//! booking may also restore it, even if the booking was an encaixe.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, ChangeState, Create, Encaixe, Move, Read, Restore};
    match (role, action) {
        (
            Role::Reception | Role::Clinician | Role::Manager | Role::Integration,
            Read | Create | Amend | Move | ChangeState | Restore | Action::Block,
        ) => Scope::OwnUnit,
        (Role::Clinician | Role::Manager, Encaixe) => Scope::OwnUnit,
        (Role::Finance, Read) => Scope::OwnUnit,
        _ => Scope::Nowhere,
    }
}
