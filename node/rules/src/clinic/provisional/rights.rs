//! Permissions to resolve pending items. The table of rights admits a role to its unit's items, and the item's topic narrows
//! that.

use super::rows::{PendingItemTopic, PendingRow};
use crate::model::audit_entry::Action;
use crate::model::outcome::Rejection;
use crate::model::rule::RightScope;
use crate::model::values::Role;
use crate::model::values::Role::{Clinician, Dpo, Integration, Manager, Node, Operator, Reception};

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    match (role, action) {
        (Node, Action::Hold) => RightScope::Cluster,
        (Reception | Clinician | Manager | Integration | Dpo | Operator, Action::Confirm | Action::Discard) => {
            RightScope::OwnUnit
        }
        _ => RightScope::Nowhere,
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
            PendingItemTopic::Booking | PendingItemTopic::Patient if self.needs_approval() => role == Manager,
            PendingItemTopic::Booking | PendingItemTopic::Patient => {
                matches!(role, Reception | Clinician | Manager) || is_program
            }
            PendingItemTopic::File if self.patient.is_none() => role == Manager || is_program,
            PendingItemTopic::Chart | PendingItemTopic::File => role == Clinician || is_program,
            PendingItemTopic::SameCpf => role == Manager || is_program,
            PendingItemTopic::Access => role == Manager,
            PendingItemTopic::Review => matches!(role, Manager | Dpo),
            PendingItemTopic::Lost => matches!(role, Manager | Operator),
        }
    }

    /// Whether this role may discard the item's requests. The data protection officer decides about a photograph whose consent
    /// has ended.
    pub fn may_discard(&self, role: Role) -> bool {
        let lacks_consent = [Rejection::Revoked.code(), Rejection::NoImageConsent.code()].contains(&self.code);
        if self.topic == PendingItemTopic::File && lacks_consent { role == Dpo } else { self.may_apply(role) }
    }
}
