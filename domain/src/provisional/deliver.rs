//! Delivers one provisional request. The wrapped command's own rule decides, as if the command had just been sent.

use super::rows::{self, Fate, PendingRow, ResultRow, Topic};
use crate::bounds::{NO_TOKEN, hold, ids};
use crate::id::{PatientId, RequestId, UnitId};
use crate::level::LEVEL_5;
use crate::outcome::{Field, Rejection};
use crate::patients::{RegisterPatient, TOKENS_MAX};
use crate::row::put;
use crate::rule::{Case, Done, Right, Rule, Ruling, Stop};
use crate::terms::{Actor, Tag};
use crate::time::ClusterTime;
use crate::trail::Object;
use crate::view::{Changes, View, ViewFault};
use crate::{certificates, digest, people};
use minicbor::{Decode, Encode};

/// An X.509 serial number has up to twenty bytes, written here in hexadecimal.
const SERIAL_BYTES_MAX: usize = 42;

/// Where and when a provisional request was made.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Origin {
    /// The id that the client gave the request.
    #[n(0)]
    pub request: RequestId,
    /// Identifies the request's content.
    #[n(1)]
    pub tag: Tag,
    /// The unit that was cut off.
    #[n(2)]
    pub unit: UnitId,
    /// Read from that unit's unchecked clock, so it never decides the order of requests.
    #[n(3)]
    pub made_at: ClusterTime,
    /// The serial number of the certificate that the client presented.
    #[n(4)]
    pub certificate: String,
}

impl Origin {
    pub(super) fn check_limits(&self) -> Result<(), Rejection> {
        ids(&[self.request.is_nil()])?;
        hold(self.certificate.len() <= SERIAL_BYTES_MAX, Field::Id)
    }

    pub(super) fn put_result(&self, changes: &mut Changes, at: ClusterTime, fate: Fate) {
        let row = ResultRow { tag: self.tag, made_at: self.made_at.min(at), decided_at: at, fate };
        put(changes, rows::result_key(self.request), &row);
    }

    /// Builds a pending item for this request alone.
    pub(super) fn item(&self, case: &Case<'_>, topic: Topic, object: Object) -> PendingRow {
        let made_at = self.made_at.min(case.at);
        PendingRow {
            id: self.request,
            unit: self.unit,
            topic,
            code: 0,
            made_at,
            last_made_at: made_at,
            opened_at: case.at,
            node: case.via,
            author: case.actor,
            patient: None,
            object,
            other_patient: None,
            count: 1,
        }
    }
}

/// How delivery treats a command whose author has lost their access in the meantime.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LostAccessPolicy {
    /// The command only adds data, or protects a patient. It is applied, and a manager reviews it.
    Adds,
    /// The command replaces data, so it waits for approval.
    Changes,
    /// The command records an event that the node saw, such as a sign-in. It never needs a person's decision.
    Records,
}

pub(crate) struct Deliver<'a> {
    pub(crate) origin: &'a Origin,
    pub(crate) rule: &'a dyn Rule,
    /// `None` for a command that is never provisional.
    pub(crate) manner: Option<LostAccessPolicy>,
    /// The same command as `rule`, if it registers a patient.
    pub(crate) registration: Option<RegisterPatient<'a>>,
}

impl Rule for Deliver<'_> {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        self.rule.right(view)
    }

    // Inlined, this makes `Command::level` call itself, and Rust 1.95 then drops a `max` in release builds (docs/testing.md).
    #[inline(never)]
    fn level(&self) -> u32 {
        self.rule.level().max(LEVEL_5)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold(self.manner.is_some(), Field::Kind)?;
        self.origin.check_limits()?;
        self.rule.check_limits()
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        if rows::request_result(case.view, self.origin.request)?.is_some() {
            return Err(Rejection::Delivered.into());
        }
        let has_left = self.manner != Some(LostAccessPolicy::Records)
            && has_lost_access(case.view, &case.actor, &self.origin.certificate)?;
        if has_left && self.manner == Some(LostAccessPolicy::Changes) {
            return Err(Rejection::NeedsApproval.into());
        }
        let mut done = match (self.rule.decide(case), &self.registration) {
            (Err(Stop::Rejected(Rejection::Duplicate { patient, .. })), Some(new)) => {
                self.register_despite_duplicate(case, new, patient)?
            }
            (ruling, _) => ruling?,
        };
        let fate = match &done.refusal {
            Some(rejection) => Fate::Refused { code: rejection.code() },
            None if done.changed => Fate::Confirmed { version: done.version },
            // The rules cannot compare encrypted contents. The node compares them, and then records the result.
            None => return Ok(done),
        };
        self.origin.put_result(&mut done.changes, case.at, fate);
        if has_left {
            self.count_for_review(case, &mut done.changes)?;
        }
        Ok(done)
    }
}

impl Deliver<'_> {
    /// Registers a patient whose CPF another patient has, and opens a pending item. A rejection would strand the patient's notes.
    /// The CPF's token moves to the second place, where it is searchable but need not be unique.
    fn register_despite_duplicate(&self, case: &Case<'_>, new: &RegisterPatient<'_>, other: PatientId) -> Ruling {
        let tokens: Vec<Tag> = [NO_TOKEN].iter().chain(new.tokens).copied().take(TOKENS_MAX).collect();
        let mut done: Done = RegisterPatient { tokens: &tokens, ..*new }.decide(case)?;
        let item = self.origin.item(case, Topic::SameCpf, Object::Patient(*new.patient));
        let item = PendingRow { patient: Some(*new.patient), other_patient: Some(other), ..item };
        rows::put_pending(&mut done.changes, &item);
        Ok(done)
    }

    /// Counts this request in a review item. All additions by one author in one unit share one item.
    fn count_for_review(&self, case: &Case<'_>, changes: &mut Changes) -> Result<(), ViewFault> {
        let of = digest::of_bytes(&[b"review", &case.actor.id.as_bytes()[..], self.origin.unit.as_bytes()].concat());
        let id = RequestId::from_bytes(of.first_chunk().copied().unwrap_or_default());
        let new = self.origin.item(case, Topic::Review, Object::Person(case.actor.id));
        let item = match rows::pending_item(case.view, id)? {
            Some(open) => PendingRow { count: open.count.saturating_add(1), last_made_at: new.made_at, ..open },
            None => PendingRow { id, code: Rejection::NeedsApproval.code(), ..new },
        };
        rows::put_pending(changes, &item);
        Ok(())
    }
}

/// Whether the certificate was revoked, or the person no longer has this role in this unit. The table of rights knows only the
/// role that an actor had when the request was made.
///
/// # Errors
/// The rows cannot be read.
pub fn has_lost_access(view: &dyn View, actor: &Actor, certificate: &str) -> Result<bool, ViewFault> {
    if certificates::rows::certificate(view, certificate)?.is_some_and(|row| row.revoked_at.is_some()) {
        return Ok(true);
    }
    if actor.through.is_none_or(|through| through.is_asserted) {
        return Ok(false);
    }
    let Some(person) = people::rows::person(view, actor.id)?.filter(|row| row.ended_at.is_none()) else {
        return Ok(true);
    };
    let works_there = person.units.is_empty() || actor.unit.is_some_and(|unit| person.units.contains(&unit));
    Ok(!works_there || !person.duties().roles().contains(&actor.role))
}
