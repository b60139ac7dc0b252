//! A person's duties: their roles, and the units in which they hold them.
//!
//! The field `role` keeps the strictest of several roles, because older versions know only that field. That role decides whether
//! the person needs a second factor and a second person's approval.

use super::is_staff;
use crate::base::id::UnitId;
use crate::model::limits::{MEMBERS_MAX, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::values::{Actor, Role, Tag};
use minicbor::{Decode, Encode};

/// The roles that people can have, strictest first. A person's strictest role decides whether they need a second factor and a
/// second person's approval. Binaries that know only one role for each person see that role.
const BY_STRICTNESS: [Role; 7] =
    [Role::Operator, Role::Manager, Role::Dpo, Role::Auditor, Role::Clinician, Role::Reception, Role::Finance];

/// The order in which a node tries a person's roles for a request. The roles that work with patients come first, so that the rule
/// on opening charts applies to everybody who treats patients.
const BY_PRECEDENCE: [Role; 7] =
    [Role::Clinician, Role::Reception, Role::Manager, Role::Dpo, Role::Finance, Role::Auditor, Role::Operator];

/// A person's roles and units. Every role applies in every one of the units.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Duties {
    /// The strictest role.
    #[n(0)]
    pub role: Role,
    /// The other roles, strictest first.
    #[n(1)]
    pub other_roles: Vec<Role>,
    /// Empty means the whole cluster.
    #[n(2)]
    pub units: Vec<UnitId>,
}

/// New duties that await a second person's approval.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DutiesProposal {
    #[n(0)]
    pub duties: Duties,
    #[n(1)]
    pub by: Actor,
    /// The digest of the secret in an invitation link, used if the new duties need a second factor that the person lacks.
    #[n(2)]
    pub invitation: Tag,
}

impl Duties {
    /// Sorts the roles by strictness. Returns `None` if `roles` is empty, or has a role that people cannot hold.
    #[must_use]
    pub fn new(roles: &[Role], units: Vec<UnitId>) -> Option<Self> {
        let mut sorted = BY_STRICTNESS.into_iter().filter(|role| roles.contains(role));
        let duties = Self { role: sorted.next()?, other_roles: sorted.collect(), units };
        roles.iter().all(|role| BY_STRICTNESS.contains(role)).then_some(duties)
    }

    /// All roles, strictest first.
    #[must_use]
    pub fn roles(&self) -> Vec<Role> {
        std::iter::once(self.role).chain(self.other_roles.iter().copied()).collect()
    }

    /// All roles, in the order in which a node tries them.
    #[must_use]
    pub fn roles_by_precedence(&self) -> Vec<Role> {
        let roles = self.roles();
        BY_PRECEDENCE.into_iter().filter(|role| roles.contains(role)).collect()
    }

    /// Whether the duties combine the operator role with another. Operators hold the certificates, so such a person could be
    /// their own second approver.
    #[must_use]
    pub fn is_operator_with_other_roles(&self) -> bool {
        self.role == Role::Operator && !self.other_roles.is_empty()
    }

    /// Whether these duties allow everything that `other` allows.
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        let roles = self.roles();
        other.roles().iter().all(|role| roles.contains(role)) && includes_units(&self.units, &other.units)
    }

    pub(super) fn check_limits(&self) -> Result<(), Rejection> {
        let is_in_order = Self::new(&self.roles(), self.units.clone()).as_ref() == Some(self);
        require(is_in_order && !self.is_operator_with_other_roles(), Field::Kind)?;
        require((usize::from(is_staff(self.role))..=MEMBERS_MAX).contains(&self.units.len()), Field::Id)
    }
}

/// Whether `own` has all of `units`. An empty list means the whole cluster.
pub(crate) fn includes_units(own: &[UnitId], units: &[UnitId]) -> bool {
    own.is_empty() || (!units.is_empty() && units.iter().all(|unit| own.contains(unit)))
}
