//! Who may do what with bookings. An *encaixe* is a right of its own, which no program has for itself. Who may change a
//! booking may restore it, also one that was an encaixe.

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
