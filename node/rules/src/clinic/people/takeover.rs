//! A manager can admit a clinician, so the holder of a manager's link can read charts. From format level 8 on, once the clinic has
//! had a manager, such a link works only after one of these:
//!
//! ```text
//! a manager has invited or confirmed in their own session │ the recovery key has confirmed │ three days have passed
//!
//! ee person[16]     u64: the minute of the wait clock at which the link begins to work
//! ```
//! The waiting period applies only if no manager could confirm. After a restore, every login also waits for a manager or the
//! recovery key. A restore reuses the mark of an unconfirmed invitation for that, so that a cluster at level 7 can store it. At
//! that level an operator can confirm too.

use super::approval::is_signed_in;
use super::rows::{self, Credentials, PersonRow, expiring_invitation};
use crate::base::id::ActorId;
use crate::base::view::{Changes, View};
use crate::model::level::{LEVEL_8, level};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{Edit, KeyRange, ViewResult, decode, for_each_row, row_keys, trailing_id};
use crate::model::rule::{RuleContext, RuleError};
use crate::model::values::{Actor, Role, ViaProgram};
use crate::model::wait_clock;

/// The placeholder for the first approver of the logins that await confirmation after a restore. It looks like a person whom a
/// program asserts, because the rules below level 8 then let the operator confirm, who has the recovery key on that day.
pub(super) const RESTORE_APPROVER: Actor = {
    let nobody = ActorId::from_bytes([0; 16]);
    let via_program = Some(ViaProgram { program: nobody, is_asserted: true });
    Actor { id: nobody, role: Role::Node, unit: None, via_program }
};

/// Whether an invitation link for this role needs more than an operator's approval.
pub(super) fn needs_manager_approval(view: &dyn View, role: Role) -> ViewResult<bool> {
    Ok(role == Role::Manager && level(view)? >= LEVEL_8 && rows::people(view)?.iter().any(has_been_manager))
}

fn has_been_manager(row: &PersonRow) -> bool {
    row.was_manager.is_some() || row.role == Role::Manager && (row.access.is_enrolled() || row.signed_in_at.is_some())
}

/// Records that the person was a manager. Otherwise an operator could end the only manager's access, and invite a "first" one.
pub(crate) fn mark_former_manager(edit: &mut Edit<'_>, before: &PersonRow, after: &PersonRow) {
    if has_been_manager(before) {
        edit.put(rows::person_row_key(after.id), &PersonRow { was_manager: Some(true), ..after.clone() });
    }
}

/// Refuses the confirmation of a login of this role, if it needs a manager and neither of the two people is one.
pub(super) fn check_manager_agrees(context: &RuleContext<'_>, first: Actor, role: Role) -> Result<(), RuleError> {
    let is_needed =
        needs_manager_approval(context.view, role)? || first == RESTORE_APPROVER && level(context.view)? >= LEVEL_8;
    Ok(reject_if(is_needed && !is_manager(&first) && !is_manager(&context.actor), Rejection::NeedsManager)?)
}

fn is_manager(actor: &Actor) -> bool {
    actor.role == Role::Manager && is_signed_in(actor)
}

/// Starts the waiting period of a new link if it needs one, and returns whether it does.
pub(super) fn start_link_wait(context: &RuleContext<'_>, edit: &mut Edit<'_>, row: &PersonRow) -> ViewResult<bool> {
    let could_confirm =
        |other: &PersonRow| other.id != row.id && other.role == Role::Manager && other.is_enrolled_and_confirmed();
    let waits =
        needs_manager_approval(context.view, row.role)? && !rows::people(context.view)?.iter().any(could_confirm);
    if waits {
        let due_minute = wait_clock::due_minute_after(context.view, wait_clock::ANNOUNCED_DAYS)?;
        edit.put(invitation_wait_row_key(row.id), &due_minute);
    }
    Ok(waits)
}

pub(super) fn cancel_invitation_wait(edit: &mut Edit<'_>, person: ActorId) -> ViewResult {
    if edit.get(&invitation_wait_row_key(person))?.is_some() {
        edit.delete(invitation_wait_row_key(person));
    }
    Ok(())
}

/// Activates the links whose waiting period is over at this minute.
pub(crate) fn activate_due_invitations(context: &RuleContext<'_>, edit: &mut Edit<'_>, minute: u64) -> ViewResult {
    for (person, _) in manager_invitation_waits(context.view)?.into_iter().filter(|(_, due)| *due <= minute) {
        edit.delete(invitation_wait_row_key(person));
        let Some(row) = rows::person(context.view, person)?.filter(|row| row.role == Role::Manager) else { continue };
        let invitation = row.access.invitation.map(|waiting| expiring_invitation(waiting.digest, context.now));
        let access = Credentials { invitation, ..row.access.clone() };
        edit.put(rows::person_row_key(person), &PersonRow { first_approver: None, access, ..row });
    }
    Ok(())
}

/// Returns the managers whose links are in their waiting period, each with the minute at which it ends.
///
/// # Errors
/// The rows cannot be read.
pub fn manager_invitation_waits(view: &dyn View) -> ViewResult<Vec<(ActorId, u64)>> {
    let mut waits = Vec::new();
    let clock_key = wait_clock::wait_clock_row_key();
    for_each_row(view, KeyRange::with_prefix(clock_key.clone()).after(&clock_key), &mut |key, due| {
        waits.push((ActorId::from_bytes(trailing_id(key)?), decode(key, due)?));
        Ok(())
    })?;
    Ok(waits)
}

row_keys! { fn invitation_wait_row_key(person: ActorId) = WAIT_CLOCK; }

/// Returns the changes that make everybody but `manager` await a confirmation after a restore. A backup cannot know who left
/// after it was made.
///
/// # Errors
/// The rows cannot be read.
pub fn require_readmission(restored: &dyn View, manager: Option<ActorId>) -> ViewResult<Changes> {
    let mut edit = Edit::new(restored);
    for row in rows::people(restored)? {
        cancel_invitation_wait(&mut edit, row.id)?;
        let first = row.first_approver.filter(|first| *first != RESTORE_APPROVER);
        let has_way_in = row.access.is_enrolled() || row.access.invitation.is_some();
        let first_approver = first.or((has_way_in && Some(row.id) != manager).then_some(RESTORE_APPROVER));
        edit.put(rows::person_row_key(row.id), &PersonRow { first_approver, ..row });
    }
    Ok(edit.into_changes())
}

impl PersonRow {
    /// Whether nobody has confirmed since the last restore that this person still works at the clinic.
    #[must_use]
    pub fn awaits_readmission(&self) -> bool {
        self.ended_at.is_none() && self.first_approver == Some(RESTORE_APPROVER)
    }

    fn is_enrolled_and_confirmed(&self) -> bool {
        self.access.is_enrolled() && self.first_approver.is_none()
    }
}
