//! Cancels the pending actions of an actor who loses a right (docs/decisions/security.md). `apply` calls this module after every
//! successful command, so the log entry that ends a right also ends what its holder had begun.
//!
//! ```text
//! a person's access ends, is reset or is narrowed ─┬► every step of `PENDING_ACTIONS` that this actor began ends
//! a certificate is revoked ────────────────────────┘
//! a person stops being a manager ─► the programs' secrets that they saw are marked for replacement
//! ```
//!
//! Below format level 8 fewer steps end, because a replay must give the same answers. So each approval also checks that
//! its first person still has the role.

use crate::base::id::ActorId;
use crate::base::view::{Changes, View};
use crate::clinic::people;
use crate::clinic::people::rows::PersonRow;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, LEVEL_8, level};
use crate::model::row::{Edit, Prefix, ViewResult, decode, prefix, read};
use crate::model::rule::{Effects, Right, RuleContext};
use crate::model::values::Role;
use crate::ops::certificates::rows::CertificateRow;
use crate::ops::{leadership, members};
use crate::security::{computers, privacy, rotation};
use minicbor::Decode;
use std::collections::BTreeSet;

/// Cancels an actor's pending actions of one kind.
type CancelPending = fn(&RuleContext<'_>, &mut Edit<'_>, ActorId) -> ViewResult;

/// Lists every kind of action that takes effect later, or gives its author a secret to use later.
const PENDING_ACTIONS: [CancelPending; 11] = [
    people::cancel_invitations_by,
    people::drop_duty_proposals_by,
    people::programs::drop_grant_proposals_by,
    rotation::revoke_rotation_steps_by,
    privacy::cancel_erasures_by,
    privacy::drop_cancel_approvals_by,
    privacy::drop_lift_approvals_by,
    computers::cancel_handovers_by,
    computers::cancel_pruning_by,
    leadership::cancel_policy_changes_by,
    members::cluster::revoke_join_tokens_by,
];

/// Adds to `effects` the cancellation of the pending actions of each actor who loses a right through those effects.
pub(crate) fn cancel_actions_on_lost_rights(
    context: &RuleContext<'_>,
    right: &Right,
    effects: &mut Effects,
) -> ViewResult {
    let people = changed_rows::<PersonRow>(context.view, &effects.changes, prefix::PERSON)?;
    let certificates = changed_rows::<CertificateRow>(context.view, &effects.changes, prefix::CERTIFICATE)?;
    if people.is_empty() && certificates.is_empty() && right.module != Module::People {
        return Ok(());
    }
    let mut edit = Edit::new(context.view);
    edit.write(std::mem::take(&mut effects.changes));
    if level(context.view)? < LEVEL_8 {
        cancel_below_level_8(context, right, effects.changed, &people, &mut edit)?;
    } else {
        let mut authors = BTreeSet::new();
        for (before, after) in &people {
            let Some(before) = before.as_ref().filter(|before| has_lost_a_right(before, after)) else { continue };
            authors.insert(after.id);
            people::mark_former_manager(&mut edit, before, after);
            if manages_units_of(before, before) && !manages_units_of(after, before) {
                people::programs::mark_secrets_exposed(&mut edit, after.id)?;
            }
        }
        let is_revoked = |row: &CertificateRow| row.revoked_at.is_some();
        for (before, after) in &certificates {
            authors.extend((is_revoked(after) && !before.as_ref().is_some_and(is_revoked)).then(|| after.actor()));
        }
        for author in authors {
            PENDING_ACTIONS.iter().try_for_each(|end| end(context, &mut edit, author))?;
        }
    }
    effects.changes = edit.into_changes();
    Ok(())
}

/// A reset counts, because somebody else may have used the login. So does a return to the clinic, because the person may have
/// left below format level 8, which cancelled fewer actions.
fn has_lost_a_right(before: &PersonRow, after: &PersonRow) -> bool {
    let is_reset = before.access.is_enrolled() && !after.access.is_enrolled();
    is_reset || before.ended_at != after.ended_at || !after.duties().covers(&before.duties())
}

/// Whether `row` is a manager of all the units that `former` had.
fn manages_units_of(row: &PersonRow, former: &PersonRow) -> bool {
    row.ended_at.is_none() && row.role == Role::Manager && people::includes_units(&row.units, &former.units)
}

/// Keeps the behaviour of format levels below 8, which cancel only three kinds of actions, so that old logs replay identically.
fn cancel_below_level_8(
    context: &RuleContext<'_>,
    right: &Right,
    is_changed: bool,
    people: &[(Option<PersonRow>, PersonRow)],
    edit: &mut Edit<'_>,
) -> ViewResult {
    for (before, after) in people {
        if before.as_ref().is_some_and(|before| before.ended_at.is_none()) && after.ended_at.is_some() {
            people::drop_duty_proposals_by(context, edit, after.id)?;
        }
    }
    let (Module::People, Object::Person(person)) = (right.module, right.object) else { return Ok(()) };
    if matches!(right.action, Action::Reset | Action::Revoke) && is_changed && context.actor.role != Role::Node {
        privacy::cancel_erasures_by(context, edit, person)?;
    }
    if matches!(right.action, Action::Create | Action::Reset | Action::Revoke) && level(context.view)? >= LEVEL_6 {
        privacy::drop_lift_approvals_by(context, edit, person)?;
    }
    Ok(())
}

/// Returns the rows of one kind that `changes` writes, as pairs of the old row and the new row.
fn changed_rows<T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    changes: &Changes,
    kind: Prefix,
) -> ViewResult<Vec<(Option<T>, T)>> {
    let written = changes.iter().filter_map(|(key, value)| Some((key, value.as_ref()?)));
    let of_kind = written.filter(|(key, _)| key.first() == Some(&kind.byte()));
    of_kind.map(|(key, value)| Ok((read(view, key)?, decode(key, value)?))).collect()
}
