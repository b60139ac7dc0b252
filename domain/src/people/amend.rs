//! Changing a person's name, duties and column in the agenda.
//!
//! New duties need the same approval as an invitation with those duties. Until a second person approves, they are only a
//! proposal, and the person keeps the old duties.

use super::approval::{Party, check_another_person};
use super::duties::{Duties, Proposal};
use super::is_staff;
use super::manage::{check_oversees, check_units, current, has_other_manager, is_only_manager, ticket};
use super::rows::{self, Access, PersonRow};
use super::takeover::{check_manager_agrees, needs_more_than_operator};
use crate::bounds::contents;
use crate::directory;
use crate::id::{ActorId, PractitionerId};
use crate::level::LEVEL_5;
use crate::notices::{Sensitive, announce};
use crate::outcome::{Rejection, What};
use crate::row::Edit;
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::{Role, Sealed, Tag};
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// Changes a person. A part that is `None` stays as it is.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Amend {
    /// Derived from the login, which never changes.
    #[n(0)]
    pub id: ActorId,
    /// The login, the new name and the former names.
    #[n(1)]
    pub profile: Option<Sealed>,
    /// Replaces all roles and units.
    #[n(2)]
    pub duties: Option<Duties>,
    /// Used only together with new duties; see [`Proposal::invitation`].
    #[n(3)]
    pub invitation: Tag,
    /// Links the login to a professional in the agenda. The link grants no right.
    #[n(4)]
    pub column: Option<Column>,
}

/// The professional as whom a person appears in the agenda.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Column {
    #[n(0)]
    None,
    #[n(1)]
    Of(#[n(0)] PractitionerId),
}

impl Rule for Amend {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::People, Action::ChangeState, Object::Person(self.id)))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.duties.as_ref().map_or(Ok(()), Duties::check_limits)?;
        contents(&Vec::from_iter(&self.profile))
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let before = current(case.view, self.id)?;
        check_oversees(case, &before.units)?;
        let mut row = before.clone();
        if let Some(profile) = &self.profile {
            row.profile = profile.clone();
        }
        match self.column {
            Some(Column::Of(id)) => {
                directory::rows::practitioner(case.view, id)?.ok_or(Rejection::Unknown { what: What::Practitioner })?;
                row.practitioner = Some(id);
            }
            Some(Column::None) => row.practitioner = None,
            None => {}
        }
        let is_new = |duties: &Duties| !(duties.covers(&before.duties()) && before.duties().covers(duties));
        if let Some(duties) = self.duties.clone().filter(is_new) {
            check_oversees(case, &duties.units)?;
            check_units(case.view, &duties.units)?;
            let proposal = Proposal { duties, by: case.actor, invitation: self.invitation };
            if needs_no_second_person(case, &row, &proposal.duties)? {
                return take_effect(case, row, proposal);
            }
            row.proposal = Some(proposal);
        }
        Ok(if row == before { Done::unchanged(1) } else { Done::row(rows::person_key(row.id), &row) })
    }
}

/// Confirms or declines the pending proposal of new duties for a person.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Settle {
    #[n(0)]
    pub id: ActorId,
    /// The proposal as the caller saw it, so that nobody confirms one that replaced it meanwhile.
    #[n(1)]
    pub duties: Duties,
    /// Drops the proposal. The person who made it may do that too.
    #[n(2)]
    pub decline: bool,
}

impl Rule for Settle {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        let action = if self.decline { Action::Discard } else { Action::Confirm };
        Ok(Right::new(Module::People, action, Object::Person(self.id)))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.duties.check_limits()
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let mut row = current(case.view, self.id)?;
        check_oversees(case, &row.units)?;
        let proposal = row.proposal.take().filter(|one| one.duties == self.duties).ok_or(Rejection::OtherProposal)?;
        if self.decline {
            return Ok(Done::row(rows::person_key(row.id), &row));
        }
        check_oversees(case, &proposal.duties.units)?;
        // A clinic with one manager has nobody else who could answer what an operator proposes for that manager.
        if !is_only_manager(case.view, &row)? {
            check_another_person(case, Party::Login(row.id))?;
        }
        check_another_person(case, Party::Caller(proposal.by))?;
        if row.role != proposal.duties.role {
            check_manager_agrees(case, proposal.by, proposal.duties.role)?;
        }
        take_effect(case, row, proposal)
    }
}

/// Drops the proposals that `author` made. The author of a promotion holds its link, and could regain access once somebody
/// confirms it.
pub(crate) fn end_proposals_by(_: &Case<'_>, edit: &mut Edit<'_>, author: ActorId) -> Result<(), ViewFault> {
    for row in rows::people(edit)? {
        if row.proposal.as_ref().is_some_and(|proposal| proposal.by.id == author) {
            edit.put(rows::person_key(row.id), &PersonRow { proposal: None, ..row });
        }
    }
    Ok(())
}

/// Whether new duties apply without a second person. As with invitations, a manager decides alone about staff, and the first
/// manager needs no approval.
fn needs_no_second_person(case: &Case<'_>, row: &PersonRow, duties: &Duties) -> Result<bool, ViewFault> {
    if case.actor.id == row.id {
        return Ok(false);
    }
    let stays_staff = is_staff(row.role) && is_staff(duties.role);
    let becomes_manager = row.role != Role::Manager && duties.role == Role::Manager;
    let is_first =
        becomes_manager && !has_other_manager(case.view, row)? && !needs_more_than_operator(case.view, duties.role)?;
    Ok(is_first || (stays_staff && case.actor.role == Role::Manager))
}

fn take_effect(case: &Case<'_>, mut row: PersonRow, Proposal { duties, by, invitation }: Proposal) -> Ruling {
    if is_staff(row.role) && !is_staff(duties.role) {
        // The new role needs a second factor, so sessions that began with only a password end.
        row.access.sessions.retain(|session| session.has_second_factor);
        if !row.access.has_authenticator() {
            row.access = Access {
                invitation: Some(ticket(invitation, case.at)),
                invited_by: (crate::level::level(case.view)? >= crate::level::LEVEL_7).then_some(by.id),
                ..Access::default()
            };
        }
    }
    let news = if by.id == row.id || case.actor.id == row.id {
        Some(Sensitive::OwnDutiesChanged)
    } else {
        [row.role, duties.role].contains(&Role::Manager).then_some(Sensitive::ManagerDutiesChanged)
    };
    let Duties { role, other_roles, units } = duties;
    let other_roles = (!other_roles.is_empty()).then_some(other_roles);
    let row = PersonRow { role, other_roles, units, proposal: None, ..row };
    let mut done = Done::row(rows::person_key(row.id), &row);
    if let Some(news) = news {
        announce(case, &mut done.changes, news)?;
    }
    Ok(done)
}
