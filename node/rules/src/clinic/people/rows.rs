//! Rows of people. A person's id is a keyed digest of the login, so no key names anybody.
//!
//! ```text
//! a0 person[16]                PersonRow          a2 actor[16]       encrypted name of an asserted person
//! a1 time[8] | actor[16]       EmergencyAccessRow       a3 day[8]          u32: failed sign-ins
//! ```

use super::duties::{Duties, DutiesProposal};
use crate::base::id::{ActorId, PatientId, PractitionerId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::clinic::scan::row_readers;
use crate::model::level::{LEVEL_7, level};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, key, next_key, prefix, read_all, read_range, row_keys};
use crate::model::rule::RuleContext;
use crate::model::values::{Actor, Role, Sealed, Tag};
use minicbor::{Decode, Encode};

/// An invitation stays valid long enough to outlast a weekend.
pub(super) const INVITATION_MS: i64 = 3 * 86_400_000;

/// Includes people who have left.
pub(super) const PEOPLE_MAX: usize = 20_000;
const DAY_MS: i64 = 86_400_000;
const REVIEW_EVERY_MS: i64 = 91 * DAY_MS;

/// A person. The row stays after they leave, so that the audit trail keeps their name.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PersonRow {
    /// The person's id in the audit trail.
    #[n(0)]
    pub id: ActorId,
    /// The strictest of their roles.
    #[n(1)]
    pub role: Role,
    /// Empty means the whole cluster.
    #[n(2)]
    pub units: Vec<UnitId>,
    /// Login and name.
    #[n(3)]
    pub profile: Sealed,
    /// Set until a second person confirms: the actor who invited or reset this person, or the restore that brought them back.
    #[n(4)]
    pub first_approver: Option<Actor>,
    /// The time of the last access review, or else of the invitation.
    #[n(5)]
    pub reviewed_at: ClusterTime,
    /// When the person left. Only a new invitation clears this.
    #[n(6)]
    pub ended_at: Option<ClusterTime>,
    /// A reset, or the end of the person's access, replaces this whole value.
    #[n(7)]
    pub access: Credentials,
    /// Their other roles, strictest first. This field and the following ones need format level 5.
    #[n(8)]
    pub other_roles: Option<Vec<Role>>,
    /// Their column in the agenda.
    #[n(9)]
    pub practitioner: Option<PractitionerId>,
    /// Proposed duties that await a second person's answer.
    #[n(10)]
    pub proposal: Option<DutiesProposal>,
    /// Their last sign-in. Format level 6.
    #[n(11)]
    pub signed_in_at: Option<ClusterTime>,
    /// Set when a manager who had a password loses it or the role. Format level 8.
    #[n(12)]
    pub was_manager: Option<bool>,
}

/// A person's credentials and sessions.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Credentials {
    /// Kept until the person uses the invitation.
    #[n(0)]
    pub invitation: Option<ExpiringSecret>,
    /// The password's hash and the authenticator's key; empty before enrolment.
    #[n(1)]
    pub secrets: Sealed,
    /// The digests of the unused recovery codes.
    #[n(2)]
    pub recovery_codes: Vec<Tag>,
    /// The authenticator's last accepted time step; no earlier code works.
    #[n(3)]
    pub last_totp_step: u64,
    /// The number of consecutive failed sign-ins.
    #[n(4)]
    pub failures: u32,
    /// The end of the lockout that follows ten failures.
    #[n(5)]
    pub locked_until: Option<ClusterTime>,
    /// Oldest first.
    #[n(6)]
    pub sessions: Vec<ExpiringSecret>,
    /// Set by a key rotation: the holder of the former keys may know the authenticator's key. Format level 5.
    #[n(7)]
    pub is_exposed: Option<bool>,
    /// The actor who holds the invitation's link. Format level 7.
    #[n(8)]
    pub invited_by: Option<ActorId>,
    /// As `failures` and `locked_until`, for attempts from outside the clinic. Format level 8.
    #[n(9)]
    pub outside_failures: Option<(u32, Option<ClusterTime>)>,
}

/// A secret that somebody holds: an invitation or a session.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExpiringSecret {
    #[n(0)]
    pub digest: Tag,
    /// The expiry, exclusive.
    #[n(1)]
    pub until: ClusterTime,
    /// Only a session that began with a second factor works from outside the clinic.
    #[n(2)]
    pub has_second_factor: bool,
}

/// One emergency access.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EmergencyAccessRow {
    /// The start of the access, which lasts an hour.
    #[n(0)]
    pub at: ClusterTime,
    /// The clinician.
    #[n(1)]
    pub actor: Actor,
    #[n(2)]
    pub patient: PatientId,
    /// Encrypted with the patient's key.
    #[n(3)]
    pub reason: Sealed,
    /// The reviewer. It can be the clinician only if nobody else may review.
    #[n(4)]
    pub reviewed_by: Option<ActorId>,
}

impl Credentials {
    /// The credentials of a person who has only a new invitation, whose link `invited_by` holds.
    pub(super) fn invited(context: &RuleContext<'_>, digest: Tag, invited_by: ActorId) -> ViewResult<Self> {
        let invited_by = (level(context.view)? >= LEVEL_7).then_some(invited_by);
        Ok(Self { invitation: Some(expiring_invitation(digest, context.now)), invited_by, ..Self::default() })
    }

    /// Whether the person has a password.
    #[must_use]
    pub fn is_enrolled(&self) -> bool {
        !self.secrets.as_bytes().is_empty()
    }

    /// Whether the person has an authenticator. Enrolling one proves one of its codes, which sets `last_totp_step`.
    #[must_use]
    pub const fn has_authenticator(&self) -> bool {
        self.last_totp_step > 0
    }
}

impl PersonRow {
    #[must_use]
    pub fn duties(&self) -> Duties {
        Duties { role: self.role, other_roles: self.other_roles.clone().unwrap_or_default(), units: self.units.clone() }
    }

    /// Returns the unexpired session with this digest.
    #[must_use]
    pub fn session(&self, digest: &Tag, now: ClusterTime) -> Option<ExpiringSecret> {
        self.access.sessions.iter().find(|session| session.digest == *digest && now < session.until).copied()
    }

    /// Whether this invitation can be used now.
    #[must_use]
    pub fn accepts_invitation(&self, digest: &Tag, now: ClusterTime) -> bool {
        self.first_approver.is_none()
            && self.access.invitation.is_some_and(|ticket| ticket.digest == *digest && now < ticket.until)
    }

    /// Whether the person is locked out after too many failed sign-ins.
    #[must_use]
    pub fn is_locked(&self, now: ClusterTime) -> bool {
        self.access.locked_until.is_some_and(|until| now < until)
    }

    /// Returns this row for a cluster that is restored to the row's time. Only credentials that are valid in both this row and
    /// the `newest` row still work.
    #[must_use]
    pub fn merge_for_restore(self, newest: Self) -> Self {
        let keeps_duties = newest.duties().covers(&self.duties());
        let (restored_access, mut access) = (self.access, newest.access);
        access.sessions.retain(|session| restored_access.sessions.contains(session));
        let is_unchanged = keeps_duties
            && restored_access.secrets == access.secrets
            && restored_access.invitation == access.invitation;
        let access = if is_unchanged { access } else { Credentials::default() };
        let proposal = self.proposal.filter(|waiting| newest.proposal.as_ref() == Some(waiting));
        Self { ended_at: newest.ended_at, access, proposal, ..self }
    }

    /// Whether the quarterly review is due.
    #[must_use]
    pub fn is_quarterly_review_due(&self, now: ClusterTime) -> bool {
        self.ended_at.is_none() && now.millis() - self.reviewed_at.millis() > REVIEW_EVERY_MS
    }

    /// Whether any review is due: the quarterly one, or the one after the cluster's last restore. An overdue review locks nobody
    /// out.
    #[must_use]
    pub fn needs_review(&self, now: ClusterTime, restored_at: Option<ClusterTime>) -> bool {
        self.is_quarterly_review_due(now)
            || (self.ended_at.is_none() && restored_at.is_some_and(|at| self.reviewed_at <= at))
    }
}

row_keys! {
    pub fn person_row_key(id: ActorId) = PERSON;
    pub(super) fn emergency_access_row_key(at: ClusterTime, actor: ActorId) = EMERGENCY;
    pub(super) fn asserted_name_row_key(id: ActorId) = ASSERTED_NAME;
}

row_readers! {
    pub fn person(id: ActorId) -> Option<PersonRow> = person_row_key;
    /// The name that a program first gave for a person.
    pub fn program_asserted_name(id: ActorId) -> Option<Sealed> = asserted_name_row_key;
}

/// Returns all people, including those who have left.
pub fn people(view: &dyn View) -> ViewResult<Vec<PersonRow>> {
    read_all(view, prefix::PERSON, PEOPLE_MAX)
}

/// The last thousand emergency accesses from `since` on, newest first.
pub fn emergency_accesses(view: &dyn View, since: ClusterTime) -> ViewResult<Vec<EmergencyAccessRow>> {
    let range = KeyRange::of_kind(prefix::EMERGENCY).after(&key(prefix::EMERGENCY, &[&since.to_key()]));
    read_range(view, range, Order::Descending, PAGE_ROWS_MAX)
}

pub(super) fn failed_sign_ins_row_key(at: ClusterTime) -> Vec<u8> {
    key(prefix::FAILED_SIGN_INS, &[&(at.millis() / DAY_MS).to_be_bytes()])
}

/// Failed sign-ins on the days (UTC) of `period`.
pub fn failed_sign_ins(view: &dyn View, period: Interval) -> ViewResult<u64> {
    let [from, last] = [period.start, period.end].map(failed_sign_ins_row_key);
    let range = KeyRange { from, to: next_key(&last) };
    Ok(read_range::<u32>(view, range, Order::Ascending, PAGE_ROWS_MAX)?.into_iter().map(u64::from).sum())
}

pub(super) fn add_ms(time: ClusterTime, by_ms: i64) -> ClusterTime {
    ClusterTime::saturating_from_millis(time.millis().saturating_add(by_ms))
}

pub(super) fn expiring_invitation(invitation: Tag, now: ClusterTime) -> ExpiringSecret {
    ExpiringSecret { digest: invitation, until: add_ms(now, INVITATION_MS), has_second_factor: false }
}
