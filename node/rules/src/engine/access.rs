//! Access control: one table of role × module × action gives the scope of each right. Each module keeps its part of the table in
//! its `rights.rs`, and anything not listed is denied. A node checks the table before it serves a read, and `apply` checks it
//! again for every write. `node/rules/tests/access.golden` prints the whole table, so a changed right shows up there.

use crate::base::id::UnitId;
use crate::clinic::{agenda, audit, consents, directory, images, patients, records};
use crate::model::audit_entry::{Action, Module};
use crate::model::values::{Actor, Role};
use crate::ops::{keys, members};

pub use crate::model::rule::RightScope;

/// The result of an access check.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AccessDecision {
    Allowed,
    Denied,
}

/// Checks whether `actor` may perform `action` on an object of `unit`. `None` means an object without a unit, or a list over all
/// units. In that case an own-unit right is enough only for an actor who is bound to no unit.
pub fn check_access(actor: &Actor, module: Module, action: Action, unit: Option<UnitId>) -> AccessDecision {
    if scope(actor.role, module, action).covers(actor, unit) { AccessDecision::Allowed } else { AccessDecision::Denied }
}

/// Looks up the units in which `role` may perform `action`.
pub const fn scope(role: Role, module: Module, action: Action) -> RightScope {
    match module {
        Module::Directory => directory::scope(role, action),
        Module::Patients => patients::scope(role, action),
        Module::Agenda => agenda::scope(role, action),
        Module::Records => records::scope(role, action),
        Module::Consents => consents::scope(role, action),
        Module::Audit => audit::scope(role, action),
        Module::Cluster => members::scope(role, action),
        Module::Keys => keys::scope(role, action),
        Module::Images => images::scope(role, action),
        Module::Documents => images::document_scope(role, action),
        Module::UnitDocuments => images::unit_document_scope(role, action),
        Module::People => crate::clinic::people::scope(role, action),
        Module::Pending => crate::clinic::provisional::scope(role, action),
        Module::Privacy => crate::security::privacy::scope(role, action),
        Module::Backups => crate::security::computers::scope(role, action),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::ActorId;
    use std::fmt::Write;

    const ROLES: [Role; 9] = [
        Role::Reception,
        Role::Clinician,
        Role::Finance,
        Role::Manager,
        Role::Operator,
        Role::Auditor,
        Role::Dpo,
        Role::Integration,
        Role::Node,
    ];
    const MODULES: [Module; 15] = [
        Module::Directory,
        Module::Patients,
        Module::Agenda,
        Module::Records,
        Module::Consents,
        Module::Audit,
        Module::Cluster,
        Module::Keys,
        Module::Images,
        Module::People,
        Module::Documents,
        Module::UnitDocuments,
        Module::Pending,
        Module::Privacy,
        Module::Backups,
    ];
    const ACTIONS: [Action; 28] = [
        Action::Read,
        Action::Create,
        Action::Amend,
        Action::Move,
        Action::ChangeState,
        Action::Revoke,
        Action::Encaixe,
        Action::Join,
        Action::HandKey,
        Action::Commit,
        Action::Discard,
        Action::NoteCopies,
        Action::Expire,
        Action::Restore,
        Action::Drill,
        Action::Merge,
        Action::Separate,
        Action::SignIn,
        Action::SignOut,
        Action::Confirm,
        Action::Reset,
        Action::Review,
        Action::Emergency,
        Action::Block,
        Action::Withdraw,
        Action::Hold,
        Action::Erase,
        Action::Extend,
    ];

    fn rights_table() -> String {
        let mut text = String::from("role module action = reach; what is not listed is denied\n");
        for role in ROLES {
            for module in MODULES {
                for action in ACTIONS {
                    let scope = scope(role, module, action);
                    if scope != RightScope::Nowhere {
                        let _ = writeln!(text, "{role:?} {module:?} {action:?} = {scope:?}");
                    }
                }
            }
        }
        text
    }

    /// To accept a change: `cargo test -p plantao-node-rules access` prints the table that is there now.
    #[test]
    fn access_table_matches_the_golden_file() {
        let golden = include_str!("../../tests/access.golden");
        assert_eq!(rights_table(), golden, "the table now:\n{}", rights_table());
    }

    #[test]
    fn own_unit_right_does_not_cover_other_units() {
        let (own, other) = (UnitId::from_bytes([1; 16]), UnitId::from_bytes([2; 16]));
        for role in ROLES {
            for module in MODULES {
                for action in ACTIONS {
                    let at = |unit| Actor { id: ActorId::from_bytes([9; 16]), role, unit, via_program: None };
                    let ask = |actor: Option<UnitId>, unit| check_access(&at(actor), module, action, unit);
                    let answers = [
                        ask(Some(own), Some(own)),
                        ask(Some(own), Some(other)),
                        ask(Some(own), None),
                        ask(None, Some(own)),
                        ask(None, None),
                    ];
                    use AccessDecision::{Allowed, Denied};
                    let expected = match scope(role, module, action) {
                        RightScope::Nowhere => [Denied; 5],
                        RightScope::OwnUnit => [Allowed, Denied, Denied, Allowed, Allowed],
                        RightScope::Cluster => [Allowed; 5],
                    };
                    assert_eq!(answers, expected, "{role:?} {module:?} {action:?}");
                }
            }
        }
    }
}
