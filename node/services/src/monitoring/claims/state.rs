//! The three states of a claim. The fields of [`Evidence`] are private, so a claim holds only through [`State::from_evidence`].

pub(crate) use plantao_proto::public::v1::Claim as Wire;
use plantao_proto::public::v1::claim;
use plantao_text::cases::Case;
use plantao_text::claims::Claim;
use plantao_text::claims::causes::{self, Cause, Weight};
use std::time::Duration;

#[derive(Clone, Debug)]
pub(crate) enum State {
    Holds(Evidence),
    Fails(Case<Cause>),
    Unknown(Case<Cause>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Evidence {
    age: Duration,
}

impl State {
    /// The thing itself was seen to work this long ago.
    pub(super) fn from_evidence(claim: Claim, age: Duration) -> Self {
        if millis(age) <= claim.fresh_ms() { Self::Holds(Evidence { age }) } else { Self::without_news() }
    }

    pub(super) fn without_news() -> Self {
        Self::Unknown(causes::NO_NEWS.with([]))
    }

    pub(crate) const fn cause(&self) -> Option<&Case<Cause>> {
        match self {
            Self::Holds(_) => None,
            Self::Fails(cause) | Self::Unknown(cause) => Some(cause),
        }
    }

    pub(crate) fn is_due_to(&self, causes: &[&Cause]) -> bool {
        self.cause().is_some_and(|own| causes.iter().any(|cause| cause.name == own.kind.name))
    }
}

/// One claim about one subject.
#[derive(Clone, Debug)]
pub(crate) struct Judged {
    pub(crate) claim: Claim,
    /// 0 unless the subject is a node.
    pub(crate) node: u64,
    pub(crate) subject: String,
    pub(crate) state: State,
    /// For how long it has not held.
    pub(crate) lasting: Duration,
    /// Until this state ends by itself. Zero without a deadline.
    pub(super) left: Duration,
    /// Of a disk or a bucket: the age of the oldest read of any of its files.
    pub(super) read_age: Option<Duration>,
}

impl Judged {
    pub(super) fn new(claim: Claim, node: u64, subject: &str, state: State) -> Self {
        Self {
            claim,
            node,
            subject: subject.to_owned(),
            state,
            lasting: Duration::ZERO,
            left: Duration::ZERO,
            read_age: None,
        }
    }

    pub(super) fn wire(self) -> Wire {
        let (state, age, cause) = match self.state {
            State::Holds(evidence) => (claim::State::Holds, evidence.age, None),
            State::Fails(cause) => (claim::State::Fails, self.lasting, Some(cause)),
            State::Unknown(cause) => (claim::State::Unspecified, self.lasting, Some(cause)),
        };
        let weight = match cause.as_ref().map(|cause| cause.kind.weight) {
            None | Some(Weight::Remark) => claim::Weight::Unspecified,
            Some(Weight::Alarm) => claim::Weight::Alarm,
            Some(Weight::Task) => claim::Weight::Task,
            Some(Weight::Limit) => claim::Weight::Limit,
        };
        let (cause, values) = cause.map(|cause| (cause.kind.name.to_owned(), cause.values)).unwrap_or_default();
        Wire {
            kind: self.claim.name().to_owned(),
            node_id: self.node,
            subject: self.subject,
            state: state.into(),
            age_ms: millis(age),
            left_ms: millis(self.left),
            read_age_ms: self.read_age.map(millis),
            cause,
            values,
            weight: weight.into(),
        }
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Zero for a negative number.
pub(super) fn duration(ms: i64) -> Duration {
    Duration::from_millis(ms.try_into().unwrap_or(0))
}
