//! The checks that all approvals by two people share: "another person" and "still entitled" (docs/decisions/security.md).
//! Each rule keeps its own steps and rows.

use super::rows::{self, PersonRow};
use crate::base::id::ActorId;
use crate::base::view::View;
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::ViewResult;
use crate::model::rule::{RuleContext, RuleError};
use crate::model::values::{Actor, Role};

/// The roles that review other people's access and lift legal holds.
pub(crate) const SUPERVISORS: &[Role] = &[Role::Manager, Role::Dpo];

/// The person from whom an approver must differ.
#[derive(Clone, Copy)]
pub(crate) enum PartyBarredFromApproving {
    /// The person concerned, or a person who agreed in their own session.
    Login(ActorId),
    /// A caller who may have used a certificate. One human can hold two certificates, or an operator's certificate and an
    /// operator's login, so all of those count as one person.
    Caller(Actor),
}

/// Rejects the command if its actor is the same person as `party`.
pub(crate) fn check_different_person(
    context: &RuleContext<'_>,
    party: PartyBarredFromApproving,
) -> Result<(), Rejection> {
    let holds_certificates = |actor: Actor| actor.via_program.is_none() || actor.role == Role::Operator;
    let is_same = match party {
        PartyBarredFromApproving::Login(id) => id == context.actor.id,
        PartyBarredFromApproving::Caller(first) => {
            first.id == context.actor.id || (holds_certificates(first) && holds_certificates(context.actor))
        }
    };
    if is_same { Err(Rejection::NeedsSecondPerson) } else { Ok(()) }
}

/// Rejects a review of the actor's own conduct while another supervisor is `in_charge`. An owner who works alone may review
/// herself, because the warning could otherwise never end.
pub(crate) fn check_different_reviewer(
    context: &RuleContext<'_>,
    reviewed: ActorId,
    in_charge: impl Fn(&PersonRow) -> bool,
) -> Result<(), RuleError> {
    let could_review = |row: &PersonRow| row.id != reviewed && has_any_role(row, SUPERVISORS) && in_charge(row);
    match check_different_person(context, PartyBarredFromApproving::Login(reviewed)) {
        Err(refusal) if rows::people(context.view)?.iter().any(could_review) => Err(refusal.into()),
        _ => Ok(()),
    }
}

/// Whether a person has not left, and still has one of these roles.
pub(crate) fn still_has_role(view: &dyn View, id: ActorId, roles: &[Role]) -> ViewResult<bool> {
    Ok(rows::person(view, id)?.is_some_and(|row| has_any_role(&row, roles)))
}

/// Refuses the second step if the first person is no longer entitled. A step by a certificate has no person to check.
pub(crate) fn check_first_approver_role(view: &dyn View, first: &Actor) -> Result<(), RuleError> {
    let has_lapsed = is_signed_in(first) && level(view)? >= LEVEL_6 && !still_has_role(view, first.id, &[first.role])?;
    if has_lapsed { Err(Rejection::FirstApproverLeft.into()) } else { Ok(()) }
}

/// Refuses a person who is no longer entitled to their role. Also refuses a certificate, and a person whom a program
/// names: one human can hold several of those.
pub(crate) fn check_signed_in_person(view: &dyn View, actor: &Actor) -> Result<(), RuleError> {
    reject_if(!is_signed_in(actor), Rejection::NeedsOwnSession)?;
    if still_has_role(view, actor.id, &[actor.role])? { Ok(()) } else { Err(Rejection::Denied.into()) }
}

pub(super) fn is_signed_in(actor: &Actor) -> bool {
    actor.via_program.is_some_and(|via_program| !via_program.is_asserted)
}

fn has_any_role(row: &PersonRow, roles: &[Role]) -> bool {
    row.ended_at.is_none() && row.duties().roles().iter().any(|role| roles.contains(role))
}
