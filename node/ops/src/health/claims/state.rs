//! The three states of a claim. The fields of [`FreshEvidence`] are private, so a claim holds only through
//! [`ClaimState::from_evidence`].

use super::causes;
use crate::signals::finding::{Finding, FindingKind, Severity};
use plantao_messages::claims::Claim;
use plantao_net::time::millis;
pub(crate) use plantao_proto::public::v1::Claim as WireClaim;
use plantao_proto::public::v1::claim;
use std::time::Duration;

#[derive(Clone, Debug)]
pub(crate) enum ClaimState {
    Holds(FreshEvidence),
    Fails(Finding),
    Unknown(Finding),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FreshEvidence {
    age: Duration,
}

impl ClaimState {
    /// Builds the state of a claim whose subject was last seen to work `age` ago.
    pub(super) fn from_evidence(claim: Claim, age: Duration) -> Self {
        if millis(age) <= claim.fresh_ms() { Self::Holds(FreshEvidence { age }) } else { Self::without_evidence() }
    }

    pub(super) fn without_evidence() -> Self {
        Self::Unknown(causes::NO_NEWS.finding())
    }

    pub(crate) const fn cause(&self) -> Option<&Finding> {
        match self {
            Self::Holds(_) => None,
            Self::Fails(cause) | Self::Unknown(cause) => Some(cause),
        }
    }

    pub(crate) fn is_due_to(&self, causes: &[&FindingKind]) -> bool {
        self.cause().is_some_and(|own| causes.iter().any(|cause| own.is_of_kind(cause)))
    }
}

/// One claim about one subject.
#[derive(Clone, Debug)]
pub(crate) struct JudgedClaim {
    pub(crate) claim: Claim,
    /// 0 unless the subject is a node.
    pub(crate) node: u64,
    pub(crate) subject: String,
    pub(crate) state: ClaimState,
    /// How long the claim has not held.
    pub(crate) lasting: Duration,
    /// The time until this state ends by itself, or zero without a deadline.
    pub(super) time_left: Duration,
    /// For a disk or a bucket, the time since its least recently verified file was read.
    pub(super) read_age: Option<Duration>,
}

impl JudgedClaim {
    pub(super) fn new(claim: Claim, node: u64, subject: &str, state: ClaimState) -> Self {
        let subject = subject.to_owned();
        Self { claim, node, subject, state, lasting: Duration::ZERO, time_left: Duration::ZERO, read_age: None }
    }

    /// Returns why the claim does not hold. A cause that stops the whole cluster has no subject.
    pub(crate) fn finding(&self) -> Option<Finding> {
        let cause = Finding { lasting: self.lasting, ..self.state.cause()?.clone() };
        let is_of_cluster = cause.is_of_kind(&causes::DISKS_STOP_WRITES) || cause.is_of_kind(&causes::NETWORK_FLAPS);
        Some(if is_of_cluster { cause } else { cause.about(self.node, &self.subject) })
    }

    pub(crate) fn to_wire(&self) -> WireClaim {
        let (state, age) = match self.state {
            ClaimState::Holds(evidence) => (claim::State::Holds, evidence.age),
            ClaimState::Fails(_) => (claim::State::Fails, self.lasting),
            ClaimState::Unknown(_) => (claim::State::Unspecified, self.lasting),
        };
        let cause = self.state.cause();
        let weight = match cause.map(|cause| cause.severity) {
            Some(Severity::Fault(_)) => claim::Weight::Alarm,
            Some(Severity::Task(_)) => claim::Weight::Task,
            Some(Severity::Missing(_) | Severity::Limit) => claim::Weight::Limit,
            _ => claim::Weight::Unspecified,
        };
        let sentences = cause.map(Finding::sentences);
        WireClaim {
            kind: self.claim.name().to_owned(),
            node_id: self.node,
            subject: self.subject.clone(),
            state: state.into(),
            age_ms: millis(age),
            left_ms: millis(self.time_left),
            read_age_ms: self.read_age.map(millis),
            cause: cause.map_or("", |cause| cause.kind.name).to_owned(),
            values: cause.map(Finding::values).unwrap_or_default(),
            weight: weight.into(),
            what: sentences.as_ref().map(|[what, _]| what.into()),
            remedy: sentences.as_ref().map(|[_, remedy]| remedy.into()),
        }
    }
}

/// Converts milliseconds. A negative number becomes zero.
pub(super) fn duration_from_ms(ms: i64) -> Duration {
    Duration::from_millis(ms.try_into().unwrap_or(0))
}
