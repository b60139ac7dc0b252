//! Giving and ending access.

use super::approval::{Party, check_another_person, check_first_person};
use super::duties::{Duties, includes};
use super::is_staff;
use super::rows::{self, Access, PEOPLE_MAX, PersonRow, Ticket, later};
use crate::bounds::{contents, hold};
use crate::directory;
use crate::id::{ActorId, UnitId};
use crate::level::{LEVEL_4, LEVEL_5, level};
use crate::notices::{Sensitive, announce};
use crate::outcome::{Field, Rejection, What};
use crate::row::put;
use crate::rule::{Case, Done, Right, Rule, Ruling, Stop};
use crate::terms::{Actor, Role, Sealed, Tag};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// Long enough for a weekend.
pub(super) const INVITATION_MS: i64 = 3 * 86_400_000;

/// A new person, or from format level 5 on one who comes back.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Invite {
    /// From the login.
    #[n(0)]
    pub id: ActorId,
    /// Their strictest role; not that of a program or node.
    #[n(1)]
    pub role: Role,
    /// Staff needs at least one.
    #[n(2)]
    pub units: Vec<UnitId>,
    /// Login and name.
    #[n(3)]
    pub profile: Sealed,
    /// Digest of the secret in the link.
    #[n(4)]
    pub invitation: Tag,
    /// Their other roles, strictest first; from format level 5 on.
    #[n(5)]
    pub other_roles: Option<Vec<Role>>,
}

impl Rule for Invite {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::People, Action::Create, Object::Person(self.id)))
    }

    fn level(&self) -> u32 {
        if self.other_roles.is_some() { LEVEL_5 } else { LEVEL_4 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let other_roles = self.other_roles.clone().unwrap_or_default();
        Duties { role: self.role, other_roles, units: self.units.clone() }.check_limits()?;
        contents(&[&self.profile])
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        check_oversees(case, &self.units)?;
        let former = rows::person(case.view, self.id)?;
        match &former {
            Some(row) if may_return(case.view, row)? => check_oversees(case, &row.units)?,
            Some(_) => return Err(Rejection::Exists { what: What::Person }.into()),
            None => {}
        }
        check_units(case.view, &self.units)?;
        hold(former.is_some() || rows::people(case.view)?.len() < PEOPLE_MAX, Field::Content)?;
        let Self { id, role, units, profile, invitation, other_roles } = self.clone();
        let row = PersonRow {
            id,
            role,
            units,
            profile,
            awaits_second_to: None,
            reviewed_at: case.at,
            ended_at: None,
            access: Access::default(),
            other_roles,
            practitioner: former.and_then(|row| row.practitioner),
            signed_in_at: None,
            proposal: None,
        };
        Ok(Done::row(rows::person_key(id), &invited(case, row, invitation)?))
    }
}

/// A change of a person's access.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Manage(#[n(0)] pub ActorId, #[n(1)] pub Change);

/// What changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Change {
    /// The second person agrees.
    #[n(0)]
    Confirm,
    /// Both factors and all sessions end; this invitation sets new ones. From format level 5 on, it also brings back a
    /// person who has left.
    #[n(1)]
    Reset(#[n(0)] Tag),
    /// The quarterly review finds the access right.
    #[n(2)]
    Keep,
    /// The person leaves.
    #[n(3)]
    End,
}

impl Rule for Manage {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        let action = match self.1 {
            Change::Confirm => Action::Confirm,
            Change::Reset(_) => Action::Reset,
            Change::Keep => Action::Review,
            Change::End => Action::Revoke,
        };
        Ok(Right::new(Module::People, action, Object::Person(self.0)))
    }

    fn level(&self) -> u32 {
        LEVEL_4
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let row = match rows::person(case.view, self.0)? {
            Some(row) if matches!(self.1, Change::Reset(_)) && may_return(case.view, &row)? => {
                PersonRow { ended_at: None, reviewed_at: case.at, ..row }
            }
            _ => current(case.view, self.0)?,
        };
        check_oversees(case, &row.units)?;
        if self.1 != Change::Keep || !is_only_manager(case.view, &row)? {
            check_another_person(case, Party::Login(row.id))?;
        }
        let row = match self.1 {
            Change::Keep => PersonRow { reviewed_at: case.at, ..row },
            Change::Confirm => {
                if let Some(first) = row.awaits_second_to {
                    check_another_person(case, Party::Caller(first))?;
                    check_first_person(case.view, &first)?;
                }
                PersonRow { awaits_second_to: None, ..row }
            }
            Change::Reset(invitation) => invited(case, row, invitation)?,
            Change::End => PersonRow { ended_at: Some(case.at), access: Access::default(), proposal: None, ..row },
        };
        let mut done = Done::row(rows::person_key(row.id), &row);
        if self.1 == Change::End {
            drop_proposals_by(case.view, row.id, &mut done.changes)?;
        }
        match (row.role, &self.1) {
            (Role::Manager, Change::End) => announce(case, &mut done.changes, Sensitive::ManagerEnded)?,
            (Role::Manager, Change::Reset(_)) => announce(case, &mut done.changes, Sensitive::ManagerReset)?,
            _ => {}
        }
        Ok(done)
    }
}

/// The person who proposes a promotion holds its link, which would let them back in once somebody confirms it.
fn drop_proposals_by(view: &dyn View, leaving: ActorId, changes: &mut Changes) -> Result<(), ViewFault> {
    for row in rows::people(view)? {
        if row.id != leaving && row.proposal.as_ref().is_some_and(|proposal| proposal.by.id == leaving) {
            put(changes, rows::person_key(row.id), &PersonRow { proposal: None, ..row });
        }
    }
    Ok(())
}

/// The name of a person whom a program named. The first one stays, so that a program cannot rewrite the trail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteName(#[n(0)] pub ActorId, #[n(1)] pub Sealed);

impl Rule for NoteName {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::People, Action::Amend, Object::Person(self.0)))
    }

    fn level(&self) -> u32 {
        LEVEL_4
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        contents(&[&self.1])
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        Ok(match rows::asserted_name(case.view, self.0)? {
            Some(_) => Done::unchanged(1),
            None => Done::row(rows::asserted_name_key(self.0), &self.1),
        })
    }
}

/// Whether the actor's units include all of these; none means the whole network. A program's word is not enough to manage people.
pub fn oversees(view: &dyn View, actor: &Actor, units: &[UnitId]) -> Result<bool, ViewFault> {
    let own = match actor.through {
        None => Some(Vec::from_iter(actor.unit)),
        Some(through) => rows::person(view, actor.id)?
            .filter(|row| !through.is_asserted && row.ended_at.is_none())
            .map(|row| row.units),
    };
    Ok(own.is_some_and(|own| includes(&own, units)))
}

/// Ends all sessions and invitations. `exposure` says whether a stranger may know a person's authenticator.
pub(crate) fn sign_out_all(view: &dyn View, exposure: fn(&Access) -> Option<bool>) -> Result<Changes, ViewFault> {
    let mut changes = Changes::new();
    for row in rows::people(view)? {
        let is_exposed = exposure(&row.access);
        let access = Access { sessions: Vec::new(), invitation: None, is_exposed, ..row.access.clone() };
        if access != row.access {
            put(&mut changes, rows::person_key(row.id), &PersonRow { access, ..row });
        }
    }
    Ok(changes)
}

pub(super) fn check_oversees(case: &Case<'_>, units: &[UnitId]) -> Result<(), Stop> {
    if oversees(case.view, &case.actor, units)? { Ok(()) } else { Err(Rejection::Denied.into()) }
}

pub(super) fn check_units(view: &dyn View, units: &[UnitId]) -> Result<(), Stop> {
    for unit in units {
        directory::rows::unit(view, *unit)?.ok_or(Rejection::Unknown { what: What::Unit })?;
    }
    Ok(())
}

/// A person who has not left.
pub(super) fn current(view: &dyn View, id: ActorId) -> Result<PersonRow, Stop> {
    let row = rows::person(view, id)?.filter(|row| row.ended_at.is_none());
    Ok(row.ok_or(Rejection::Unknown { what: What::Person })?)
}

fn may_return(view: &dyn View, row: &PersonRow) -> Result<bool, ViewFault> {
    Ok(row.ended_at.is_some() && level(view)? >= LEVEL_5)
}

pub(super) fn ticket(invitation: Tag, now: ClusterTime) -> Ticket {
    Ticket { digest: invitation, until: later(now, INVITATION_MS), has_second_factor: false }
}

/// The holder of the link can become this person, so a reset needs the same agreement as an invitation.
fn invited(case: &Case<'_>, row: PersonRow, digest: Tag) -> Result<PersonRow, ViewFault> {
    let is_enough = (is_staff(row.role) && case.actor.role == Role::Manager) || is_only_manager(case.view, &row)?;
    let invitation = Some(ticket(digest, case.at));
    Ok(PersonRow {
        awaits_second_to: (!is_enough).then_some(case.actor),
        access: Access {
            invitation,
            invited_by: (level(case.view)? >= crate::level::LEVEL_7).then_some(case.actor.id),
            ..Access::default()
        },
        ..row
    })
}

pub(super) fn is_only_manager(view: &dyn View, row: &PersonRow) -> Result<bool, ViewFault> {
    Ok(row.role == Role::Manager && !has_other_manager(view, row)?)
}

/// Managers who await confirmation count too; otherwise resetting them one by one would make the last one the only one.
pub(super) fn has_other_manager(view: &dyn View, row: &PersonRow) -> Result<bool, ViewFault> {
    let is_other = |one: &PersonRow| one.id != row.id && one.role == Role::Manager && one.ended_at.is_none();
    Ok(rows::people(view)?.iter().any(is_other))
}
