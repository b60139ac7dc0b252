//! Permissions for retention and erasure. Operators can see and cancel erasures, but cannot request one.
//!
//! `Move` is the right to record countries, and `Commit` the right to record the export of a patient's copy.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{
        Amend, Block, Commit, Confirm, Create, Discard, Erase, Move, NoteCopies, Read, Restore, Review, Revoke,
    };
    match (role, action) {
        (Role::Dpo, Read | Review | Create | Confirm | Discard | Block | Revoke | Amend | Restore | Move)
        | (Role::Manager, Read | Review | Confirm | Discard | Revoke)
        | (Role::Operator, Read | Discard | NoteCopies | Move)
        | (Role::Clinician, Commit)
        | (Role::Auditor, Read)
        | (Role::Node, Erase) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
