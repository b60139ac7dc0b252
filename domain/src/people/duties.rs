//! A person's duties: their roles, and the units in which they hold them.
//!
//! The field `role` keeps the strictest of several roles, because older versions know only that field. That role decides whether
//! the person needs a second factor and a second person's approval.

use super::is_staff;
use crate::bounds::{MEMBERS_MAX, hold};
use crate::id::UnitId;
use crate::outcome::{Field, Rejection};
use crate::terms::{Actor, Role, Tag};
use minicbor::{Decode, Encode};

/// The roles that people can have, strictest first. A person's first role decides about the second factor and the second
/// person, and it is the one that programs see which know of one role only.
const BY_STRICTNESS: [Role; 7] =
    [Role::Operator, Role::Manager, Role::Dpo, Role::Auditor, Role::Clinician, Role::Reception, Role::Finance];

/// The order in which a node tries a person's roles for a call. The roles that work with patients come first, so that the
/// rule about who opens a chart applies to everybody who treats.
const BY_USE: [Role; 7] =
    [Role::Clinician, Role::Reception, Role::Manager, Role::Dpo, Role::Finance, Role::Auditor, Role::Operator];

/// Each role holds in each unit.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Duties {
    /// The strictest role.
    #[n(0)]
    pub role: Role,
    /// The other roles, strictest first.
    #[n(1)]
    pub other_roles: Vec<Role>,
    /// Empty: the whole network.
    #[n(2)]
    pub units: Vec<UnitId>,
}

/// Duties that wait for a second person.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Proposal {
    /// What the person is to hold.
    #[n(0)]
    pub duties: Duties,
    /// Who asked for it.
    #[n(1)]
    pub by: Actor,
    /// Digest of the secret in a link, for a person who needs a second factor from then on and has none.
    #[n(2)]
    pub invitation: Tag,
}

impl Duties {
    /// Puts the roles in order. `None` if there is none, or if one is not a role of people.
    #[must_use]
    pub fn new(roles: &[Role], units: Vec<UnitId>) -> Option<Self> {
        if !roles.iter().all(|role| BY_STRICTNESS.contains(role)) {
            return None;
        }
        let mut sorted = BY_STRICTNESS.into_iter().filter(|role| roles.contains(role));
        Some(Self { role: sorted.next()?, other_roles: sorted.collect(), units })
    }

    /// All roles, strictest first.
    #[must_use]
    pub fn roles(&self) -> Vec<Role> {
        std::iter::once(self.role).chain(self.other_roles.iter().copied()).collect()
    }

    /// All roles, in the order in which a node tries them.
    #[must_use]
    pub fn roles_by_use(&self) -> Vec<Role> {
        let roles = self.roles();
        BY_USE.into_iter().filter(|role| roles.contains(role)).collect()
    }

    /// Operators hold the certificates, so one who had another role too could be their own second person.
    #[must_use]
    pub fn mixes_operator(&self) -> bool {
        self.role == Role::Operator && !self.other_roles.is_empty()
    }

    /// Whether these duties allow everything that `other` allows.
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        let roles = self.roles();
        other.roles().iter().all(|role| roles.contains(role)) && includes(&self.units, &other.units)
    }

    pub(super) fn check_limits(&self) -> Result<(), Rejection> {
        let is_in_order = Self::new(&self.roles(), self.units.clone()).as_ref() == Some(self);
        hold(is_in_order && !self.mixes_operator(), Field::Kind)?;
        hold((usize::from(is_staff(self.role))..=MEMBERS_MAX).contains(&self.units.len()), Field::Id)
    }
}

/// Whether `own` has all of `units`. An empty list means the whole network.
pub(crate) fn includes(own: &[UnitId], units: &[UnitId]) -> bool {
    own.is_empty() || (!units.is_empty() && units.iter().all(|unit| own.contains(unit)))
}
