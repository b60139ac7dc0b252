//! Permissions to resolve pending items. The table of rights admits a role to its unit's items, and the item's topic narrows
//! that.

use super::rows::{PendingRow, Topic};
use crate::outcome::Rejection;
use crate::rule::Scope;
use crate::terms::Role::{self, Clinician, Dpo, Integration, Manager, Node, Operator, Reception};
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    match (role, action) {
        (Node, Action::Hold) => Scope::Network,
        (Reception | Clinician | Manager | Integration | Dpo | Operator, Action::Confirm | Action::Discard) => {
            Scope::OwnUnit
        }
        _ => Scope::Nowhere,
    }
}

impl PendingRow {
    /// Whether the item's author had lost their access. No program may resolve such an item.
    pub fn needs_approval(&self) -> bool {
        self.code == Rejection::NeedsApproval.code()
    }

    /// Whether this role may apply the item's requests.
    pub fn may_apply(&self, role: Role) -> bool {
        let is_program = role == Integration && !self.needs_approval();
        match self.topic {
            Topic::Booking | Topic::Patient if self.needs_approval() => role == Manager,
            Topic::Booking | Topic::Patient => matches!(role, Reception | Clinician | Manager) || is_program,
            Topic::File if self.patient.is_none() => role == Manager || is_program,
            Topic::Chart | Topic::File => role == Clinician || is_program,
            Topic::SameCpf => role == Manager || is_program,
            Topic::Access => role == Manager,
            Topic::Review => matches!(role, Manager | Dpo),
            Topic::Lost => matches!(role, Manager | Operator),
        }
    }

    /// Whether this role may discard the item's requests. The data protection officer decides about a photograph whose consent
    /// has ended.
    pub fn may_discard(&self, role: Role) -> bool {
        let lacks_consent = [Rejection::Revoked.code(), Rejection::NotCovered.code()].contains(&self.code);
        if self.topic == Topic::File && lacks_consent { role == Dpo } else { self.may_apply(role) }
    }
}
