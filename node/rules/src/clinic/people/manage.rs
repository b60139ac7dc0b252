//! Giving and ending access.

use super::approval::{PartyBarredFromApproving, check_different_person, check_first_approver_role};
use super::duties::{Duties, includes_units};
use super::is_staff;
use super::rows::{self, Credentials, PEOPLE_MAX, PersonRow};
use super::takeover::{self, RESTORE_APPROVER};
use crate::base::id::{ActorId, UnitId};
use crate::base::view::{Changes, View};
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_4, LEVEL_5, LEVEL_8, level};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::values::{Actor, Role, Sealed, Tag};
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use minicbor::{Decode, Encode};

/// Invites a new person or, from format level 5 on, a person who had left.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct InvitePerson {
    /// Derived from the login.
    #[n(0)]
    pub id: ActorId,
    /// The person's strictest role. It cannot be the role of a program or a node.
    #[n(1)]
    pub role: Role,
    /// A staff role needs at least one unit.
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

impl Rule for InvitePerson {
    requires_right!(Module::People, Action::Create, Object::Person(self.id));

    fn required_level(&self) -> u32 {
        if self.other_roles.is_some() { LEVEL_5 } else { LEVEL_4 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let other_roles = self.other_roles.clone().unwrap_or_default();
        Duties { role: self.role, other_roles, units: self.units.clone() }.check_limits()?;
        check_content_sizes(&[&self.profile])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_oversees(context, &self.units)?;
        let former = rows::person(context.view, self.id)?;
        match &former {
            Some(row) if may_be_reinvited(context.view, row)? => check_oversees(context, &row.units)?,
            Some(_) => return Err(Rejection::Exists { what: ObjectKind::Person }.into()),
            None => {}
        }
        check_units_exist(context.view, &self.units)?;
        require(former.is_some() || rows::people(context.view)?.len() < PEOPLE_MAX, Field::Content)?;
        let Self { id, role, units, profile, invitation, other_roles } = self.clone();
        let row = PersonRow {
            id,
            role,
            units,
            profile,
            first_approver: None,
            reviewed_at: context.now,
            ended_at: None,
            access: Credentials::default(),
            other_roles,
            practitioner: former.and_then(|row| row.practitioner),
            signed_in_at: None,
            proposal: None,
            was_manager: None,
        };
        save_invitation(context, &with_new_invitation(context, row, invitation)?, None)
    }
}

/// Confirms, resets, keeps or ends a person's access.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ManagePerson(#[n(0)] pub ActorId, #[n(1)] pub AccessChange);

/// The kinds of changes to a person's access.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum AccessChange {
    /// The second person agrees.
    #[n(0)]
    Confirm,
    /// Clears both factors and ends all sessions. The person enrols again with this invitation. From format level 5 on, a reset
    /// also brings back a person who has left.
    #[n(1)]
    Reset(#[n(0)] Tag),
    /// The quarterly review confirms that the person should keep their access.
    #[n(2)]
    Keep,
    /// The person leaves.
    #[n(3)]
    End,
    /// An operator confirms in the place of the second person. The node has checked the recovery key.
    #[n(4)]
    Vouch,
}

impl AccessChange {
    /// Returns the confirmation to propose once a node has checked the recovery key. Below level 8, the key makes no difference.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn recovery_key_confirmation(view: &dyn View) -> ViewResult<Self> {
        Ok(if level(view)? >= LEVEL_8 { Self::Vouch } else { Self::Confirm })
    }
}

impl Rule for ManagePerson {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let action = match self.1 {
            AccessChange::Confirm | AccessChange::Vouch => Action::Confirm,
            AccessChange::Reset(_) => Action::Reset,
            AccessChange::Keep => Action::Review,
            AccessChange::End => Action::Revoke,
        };
        Ok(Right::new(Module::People, action, Object::Person(self.0)))
    }

    fn required_level(&self) -> u32 {
        if self.1 == AccessChange::Vouch { LEVEL_8 } else { LEVEL_4 }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = match rows::person(context.view, self.0)? {
            Some(row) if matches!(self.1, AccessChange::Reset(_)) && may_be_reinvited(context.view, &row)? => {
                PersonRow { ended_at: None, reviewed_at: context.now, ..row }
            }
            _ => load_active_person(context.view, self.0)?,
        };
        check_oversees(context, &row.units)?;
        if self.1 != AccessChange::Keep || !is_only_manager(context.view, &row)? {
            check_different_person(context, PartyBarredFromApproving::Login(row.id))?;
        }
        let is_manager = row.role == Role::Manager;
        let (row, announcement) = match self.1 {
            AccessChange::Keep => {
                let row = PersonRow { reviewed_at: context.now, ..row };
                return Ok(Effects::row(1, rows::person_row_key(row.id), &row));
            }
            AccessChange::Reset(invitation) => {
                let announcement = is_manager.then_some(SensitiveKind::ManagerReset);
                return save_invitation(context, &with_new_invitation(context, row, invitation)?, announcement);
            }
            AccessChange::Confirm | AccessChange::Vouch => {
                if let Some(first) = row.first_approver.filter(|_| self.1 == AccessChange::Confirm) {
                    takeover::check_manager_agrees(context, first, row.role)?;
                    check_different_person(context, PartyBarredFromApproving::Caller(first))?;
                    check_first_approver_role(context.view, &first)?;
                }
                let is_announced = is_manager && self.1 == AccessChange::Vouch && row.first_approver.is_some();
                (PersonRow { first_approver: None, ..row }, is_announced.then_some(SensitiveKind::ManagerVouched))
            }
            AccessChange::End => (
                PersonRow { ended_at: Some(context.now), access: Credentials::default(), proposal: None, ..row },
                is_manager.then_some(SensitiveKind::ManagerEnded),
            ),
        };
        let mut edit = Edit::new(context.view);
        takeover::cancel_invitation_wait(&mut edit, row.id)?;
        save_person(context, edit, &row, announcement)
    }
}

/// Saves a person who has a new invitation link, and starts the link's waiting period if it needs one.
fn save_invitation(context: &RuleContext<'_>, row: &PersonRow, announcement: Option<SensitiveKind>) -> RuleResult {
    let mut edit = Edit::new(context.view);
    takeover::cancel_invitation_wait(&mut edit, row.id)?;
    let waits = takeover::start_link_wait(context, &mut edit, row)?;
    save_person(context, edit, row, if waits { Some(SensitiveKind::ManagerWaits) } else { announcement })
}

fn save_person(
    context: &RuleContext<'_>,
    mut edit: Edit<'_>,
    row: &PersonRow,
    announcement: Option<SensitiveKind>,
) -> RuleResult {
    edit.put(rows::person_row_key(row.id), row);
    announcement.map_or(Ok(()), |announcement| announce_in_edit(context, &mut edit, announcement))?;
    Ok(Effects::changed(1, edit.into_changes()))
}

/// Cancels the unused invitations and resets that `author` made, because the author holds their links.
pub(crate) fn cancel_invitations_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in rows::people(edit)? {
        let link_holder = row.access.invited_by.or(row.first_approver.map(|first| first.id));
        if row.access.invitation.is_some() && link_holder == Some(author) {
            takeover::cancel_invitation_wait(edit, row.id)?;
            let first_approver = row.first_approver.filter(|first| *first == RESTORE_APPROVER);
            let reset = PersonRow { first_approver, access: Credentials::default(), ..row };
            edit.put(rows::person_row_key(row.id), &reset);
        }
    }
    Ok(())
}

/// Records the name that a program asserted for a person. The first name stays, so that a program cannot rewrite the audit trail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteName(#[n(0)] pub ActorId, #[n(1)] pub Sealed);

impl Rule for NoteName {
    requires_right!(Module::People, Action::Amend, Object::Person(self.0));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.1])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        Ok(match rows::program_asserted_name(context.view, self.0)? {
            Some(_) => Effects::unchanged(1),
            None => Effects::row(1, rows::asserted_name_row_key(self.0), &self.1),
        })
    }
}

/// Whether the actor's units include all of `units`, where an empty list means the whole cluster. A person whom a program merely
/// asserts oversees nothing.
pub fn oversees_units(view: &dyn View, actor: &Actor, units: &[UnitId]) -> ViewResult<bool> {
    let own = match actor.via_program {
        None => Some(Vec::from_iter(actor.unit)),
        Some(via_program) => rows::person(view, actor.id)?
            .filter(|row| !via_program.is_asserted && row.ended_at.is_none())
            .map(|row| row.units),
    };
    Ok(own.is_some_and(|own| includes_units(&own, units)))
}

/// Ends all sessions and invitations. `exposure` says whether a stranger may know a person's authenticator.
pub(crate) fn sign_out_all(view: &dyn View, exposure: fn(&Credentials) -> Option<bool>) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    for row in rows::people(view)? {
        let is_exposed = exposure(&row.access);
        let access = Credentials { sessions: Vec::new(), invitation: None, is_exposed, ..row.access.clone() };
        if access != row.access {
            put(&mut changes, rows::person_row_key(row.id), &PersonRow { access, ..row });
        }
    }
    Ok(changes)
}

pub(super) fn check_oversees(context: &RuleContext<'_>, units: &[UnitId]) -> Result<(), RuleError> {
    if oversees_units(context.view, &context.actor, units)? { Ok(()) } else { Err(Rejection::Denied.into()) }
}

pub(super) fn check_units_exist(view: &dyn View, units: &[UnitId]) -> Result<(), RuleError> {
    units.iter().try_for_each(|unit| directory::check_unit_exists(view, *unit))
}

/// Returns the person's row, and rejects a person who is unknown or has left.
pub(super) fn load_active_person(view: &dyn View, id: ActorId) -> Result<PersonRow, RuleError> {
    let row = rows::person(view, id)?.filter(|row| row.ended_at.is_none());
    Ok(row.ok_or(Rejection::Unknown { what: ObjectKind::Person })?)
}

fn may_be_reinvited(view: &dyn View, row: &PersonRow) -> ViewResult<bool> {
    Ok(row.ended_at.is_some() && level(view)? >= LEVEL_5)
}

/// Returns the row with a new invitation. The holder of the link can become this person, so a reset needs the same approval as an
/// invitation.
fn with_new_invitation(context: &RuleContext<'_>, row: PersonRow, digest: Tag) -> ViewResult<PersonRow> {
    let is_enough = (is_staff(row.role) && context.actor.role == Role::Manager)
        || (is_only_manager(context.view, &row)? && !takeover::needs_manager_approval(context.view, row.role)?);
    let access = Credentials::invited(context, digest, context.actor.id)?;
    Ok(PersonRow { first_approver: (!is_enough).then_some(context.actor), access, ..row })
}

pub(super) fn is_only_manager(view: &dyn View, row: &PersonRow) -> ViewResult<bool> {
    Ok(row.role == Role::Manager && !has_other_manager(view, row)?)
}

/// Managers who await confirmation count too. Otherwise, resetting the managers one by one would make the last one the only one.
pub(super) fn has_other_manager(view: &dyn View, row: &PersonRow) -> ViewResult<bool> {
    let is_other = |one: &PersonRow| one.id != row.id && one.role == Role::Manager && one.ended_at.is_none();
    Ok(rows::people(view)?.iter().any(is_other))
}
