//! Changing a person's name, duties and column in the agenda.
//!
//! New duties need the same approval as an invitation with those duties. Until a second person approves, they are only a
//! proposal, and the person keeps the old duties.

use super::approval::{PartyBarredFromApproving, check_different_person};
use super::duties::{Duties, DutiesProposal};
use super::is_staff;
use super::manage::{check_oversees, check_units_exist, has_other_manager, is_only_manager, load_active_person};
use super::rows::{self, Credentials, PersonRow};
use super::takeover::{check_manager_agrees, needs_manager_approval};
use crate::base::id::{ActorId, PractitionerId};
use crate::base::view::View;
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::check_content_sizes;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::{Role, Sealed, Tag};
use crate::ops::notices::{SensitiveKind, announce_sensitive_change};
use minicbor::{Decode, Encode};

/// Changes a person. A part that is `None` stays as it is.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AmendPerson {
    /// Derived from the login, which never changes.
    #[n(0)]
    pub id: ActorId,
    /// The login, the new name and the former names.
    #[n(1)]
    pub profile: Option<Sealed>,
    /// Replaces all roles and units.
    #[n(2)]
    pub duties: Option<Duties>,
    /// Used only together with new duties; see [`DutiesProposal::invitation`].
    #[n(3)]
    pub invitation: Tag,
    /// Links the login to a professional in the agenda. The link grants no right.
    #[n(4)]
    pub column: Option<AgendaColumn>,
}

/// The professional as whom a person appears in the agenda.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum AgendaColumn {
    #[n(0)]
    None,
    #[n(1)]
    Practitioner(#[n(0)] PractitionerId),
}

impl Rule for AmendPerson {
    requires_right!(Module::People, Action::ChangeState, Object::Person(self.id));

    fn check_limits(&self) -> Result<(), Rejection> {
        self.duties.as_ref().map_or(Ok(()), Duties::check_limits)?;
        check_content_sizes(&Vec::from_iter(&self.profile))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let before = load_active_person(context.view, self.id)?;
        check_oversees(context, &before.units)?;
        let mut row = before.clone();
        row.profile = self.profile.clone().unwrap_or(row.profile);
        match self.column {
            Some(AgendaColumn::Practitioner(id)) => {
                directory::rows::practitioner(context.view, id)?
                    .ok_or(Rejection::Unknown { what: ObjectKind::Practitioner })?;
                row.practitioner = Some(id);
            }
            Some(AgendaColumn::None) => row.practitioner = None,
            None => {}
        }
        let is_new = |duties: &Duties| !(duties.covers(&before.duties()) && before.duties().covers(duties));
        if let Some(duties) = self.duties.clone().filter(is_new) {
            check_oversees(context, &duties.units)?;
            check_units_exist(context.view, &duties.units)?;
            let proposal = DutiesProposal { duties, by: context.actor, invitation: self.invitation };
            if needs_no_second_person(context, &row, &proposal.duties)? {
                return apply_new_duties(context, row, proposal);
            }
            row.proposal = Some(proposal);
        }
        Ok(if row == before { Effects::unchanged(1) } else { Effects::row(1, rows::person_row_key(row.id), &row) })
    }
}

/// Confirms or declines the pending proposal of new duties for a person.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SettleDuties {
    #[n(0)]
    pub id: ActorId,
    /// The proposal as the caller saw it, so that nobody confirms one that replaced it meanwhile.
    #[n(1)]
    pub duties: Duties,
    /// Drops the proposal. The person who made it may do that too.
    #[n(2)]
    pub decline: bool,
}

impl Rule for SettleDuties {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let action = if self.decline { Action::Discard } else { Action::Confirm };
        Ok(Right::new(Module::People, action, Object::Person(self.id)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.duties.check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut row = load_active_person(context.view, self.id)?;
        check_oversees(context, &row.units)?;
        let proposal = row.proposal.take().filter(|one| one.duties == self.duties).ok_or(Rejection::OtherProposal)?;
        if self.decline {
            return Ok(Effects::row(1, rows::person_row_key(row.id), &row));
        }
        check_oversees(context, &proposal.duties.units)?;
        // A clinic with one manager has nobody else who could answer what an operator proposes for that manager.
        if !is_only_manager(context.view, &row)? {
            check_different_person(context, PartyBarredFromApproving::Login(row.id))?;
        }
        check_different_person(context, PartyBarredFromApproving::Caller(proposal.by))?;
        if row.role != proposal.duties.role {
            check_manager_agrees(context, proposal.by, proposal.duties.role)?;
        }
        apply_new_duties(context, row, proposal)
    }
}

/// Drops the proposals that `author` made. The author of a promotion holds its link, and could regain access once somebody
/// confirms it.
pub(crate) fn drop_duty_proposals_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in rows::people(edit)? {
        if row.proposal.as_ref().is_some_and(|proposal| proposal.by.id == author) {
            edit.put(rows::person_row_key(row.id), &PersonRow { proposal: None, ..row });
        }
    }
    Ok(())
}

/// Whether new duties apply without a second person. As with invitations, a manager decides alone about staff, and the first
/// manager needs no approval.
fn needs_no_second_person(context: &RuleContext<'_>, row: &PersonRow, duties: &Duties) -> ViewResult<bool> {
    if context.actor.id == row.id {
        return Ok(false);
    }
    let stays_staff = is_staff(row.role) && is_staff(duties.role);
    let becomes_manager = row.role != Role::Manager && duties.role == Role::Manager;
    let is_first = becomes_manager
        && !has_other_manager(context.view, row)?
        && !needs_manager_approval(context.view, duties.role)?;
    Ok(is_first || (stays_staff && context.actor.role == Role::Manager))
}

fn apply_new_duties(context: &RuleContext<'_>, mut row: PersonRow, proposal: DutiesProposal) -> RuleResult {
    let DutiesProposal { duties, by, invitation } = proposal;
    if is_staff(row.role) && !is_staff(duties.role) {
        // The new role needs a second factor, so sessions that began with only a password end.
        row.access.sessions.retain(|session| session.has_second_factor);
        if !row.access.has_authenticator() {
            row.access = Credentials::invited(context, invitation, by.id)?;
        }
    }
    let announcement = if by.id == row.id || context.actor.id == row.id {
        Some(SensitiveKind::OwnDutiesChanged)
    } else {
        [row.role, duties.role].contains(&Role::Manager).then_some(SensitiveKind::ManagerDutiesChanged)
    };
    let Duties { role, other_roles, units } = duties;
    let other_roles = (!other_roles.is_empty()).then_some(other_roles);
    let row = PersonRow { role, other_roles, units, proposal: None, ..row };
    let mut effects = Effects::row(1, rows::person_row_key(row.id), &row);
    if let Some(announcement) = announcement {
        announce_sensitive_change(context, &mut effects.changes, announcement)?;
    }
    Ok(effects)
}
