//! The quarterly review of access. The rule itself records who has access, so a review cannot leave anybody out.

use super::cases::{Attribution, PrivacyCase, check_case_id, next_case_number, save_case};
use crate::base::id::{ActorId, MatterId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::clinic::people::programs::ProgramGrant;
use crate::clinic::people::rows::people;
use crate::clinic::people::{Duties, programs};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::check_content_sizes;
use crate::model::outcome::Rejection;
use crate::model::row::{KeyRange, ViewResult, key, prefix, put, read_range};
use crate::model::rule::{Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Sealed;
use crate::ops::backup::last_restored_at;
use crate::ops::certificates::rows::{CertificateValidity, Lease, certificates, lease_clock};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The most people and certificates that a cluster can have.
const GRANTEES_MAX: usize = 30_000;

/// One signed review.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReviewRow {
    /// See [`PrivacyCase`].
    #[n(0)]
    pub number: u32,
    #[n(1)]
    pub review: SignReview,
    #[n(2)]
    pub signed: Attribution,
}

impl PrivacyCase for ReviewRow {
    const KIND: u8 = 3;

    fn number(&self) -> u32 {
        self.number
    }

    fn object(&self) -> Object {
        Object::AccessReview(self.review.id)
    }
}

/// A person or a program that has access, or had it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Grantee {
    #[n(0)]
    Person {
        #[n(0)]
        id: ActorId,
        #[n(1)]
        duties: Duties,
        #[n(2)]
        is_unreviewed: bool,
        /// Days since the last recorded sign-in. This field and the next need level 6.
        #[n(3)]
        idle_days: Option<u32>,
        /// The person's invitation is not yet confirmed or not yet used.
        #[n(4)]
        is_invited: Option<bool>,
    },
    /// All certificates with one identity.
    #[n(1)]
    Program {
        #[n(0)]
        identity: String,
        /// `None` if the cluster does not record the use of these certificates.
        #[n(1)]
        idle_days: Option<u32>,
    },
    /// A program that signs in with a secret. Level 6.
    #[n(2)]
    SecretHolder {
        #[n(0)]
        id: ActorId,
        #[n(1)]
        grant: ProgramGrant,
        #[n(2)]
        country: String,
        #[n(3)]
        idle_days: u32,
    },
}

/// Returns every person and program, each with whether it has access now. Nodes are not included.
pub fn grantees(view: &dyn View, now: ClusterTime) -> ViewResult<Vec<(Grantee, bool)>> {
    let clock = lease_clock(view)?.advanced_to(now);
    let mut programs = BTreeMap::<_, (bool, Option<u32>)>::new();
    for row in certificates(view)?.into_iter().filter(|row| row.certificate.identity.split('/').nth(3) == Some("unit"))
    {
        let is_valid = row.validity(&clock) == CertificateValidity::Valid && now < row.certificate.not_after;
        let used_day = (row.certificate.lease == Lease::Program).then_some(row.used_day);
        let (is_any_valid, last_used_day) = programs.entry(row.certificate.identity).or_default();
        (*is_any_valid, *last_used_day) = (*is_any_valid || is_valid, used_day.max(*last_used_day));
    }
    let is_detailed = level(view)? >= LEVEL_6;
    let restored_at = last_restored_at(view)?.filter(|_| is_detailed);
    let days_since =
        |at: ClusterTime| u32::try_from(now.millis().saturating_sub(at.millis()) / 86_400_000).unwrap_or(0);
    let people = people(view)?.into_iter().map(|row| {
        let person = Grantee::Person {
            id: row.id,
            duties: row.duties(),
            is_unreviewed: row.needs_review(now, restored_at),
            idle_days: row.signed_in_at.map(days_since),
            is_invited: is_detailed.then_some(row.access.secrets.as_bytes().is_empty()),
        };
        (person, row.ended_at.is_none())
    });
    let programs = programs.into_iter().map(|(identity, (is_valid, used_day))| {
        (Grantee::Program { identity, idle_days: used_day.map(|day| clock.day.saturating_sub(day)) }, is_valid)
    });
    let holders = programs::programs(view)?.into_iter().map(|row| {
        let idle_days = row.idle_days(now);
        let has_access = row.has_access(now);
        (Grantee::SecretHolder { id: row.id, grant: row.grant, country: row.country, idle_days }, has_access)
    });
    Ok(people.chain(programs).chain(holders).collect())
}

/// Returns everybody who had access when the review with this number was signed.
pub fn reviewed_grantees(view: &dyn View, number: u32) -> ViewResult<Vec<Grantee>> {
    let range = KeyRange::with_prefix(key(prefix::REVIEWED, &[&number.to_be_bytes()]));
    read_range(view, range, Order::Ascending, GRANTEES_MAX)
}

/// The officer or a manager signs a review.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignReview {
    /// Chosen at random.
    #[n(0)]
    pub id: MatterId,
    /// Encrypted, or empty.
    #[n(1)]
    pub remarks: Sealed,
}

impl Rule for SignReview {
    requires_right!(Module::Privacy, Action::Review, Object::AccessReview(self.id));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_case_id(self.id).and(check_content_sizes(&[&self.remarks]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let number = match next_case_number::<ReviewRow>(context.view, Object::AccessReview(self.id))? {
            Ok(number) => number,
            Err(effects) => return Ok(effects),
        };
        let mut effects =
            save_case(&ReviewRow { number, review: self.clone(), signed: Attribution::from_context(context) });
        let current = grantees(context.view, context.now)?.into_iter().filter(|(_, has_access)| *has_access);
        for (place, (grantee, _)) in (0_u32..).zip(current) {
            put(&mut effects.changes, key(prefix::REVIEWED, &[&number.to_be_bytes(), &place.to_be_bytes()]), &grantee);
        }
        Ok(effects)
    }
}
