//! The timeouts and the backoff of calls, and the facts that attempts leave behind. A retry of a write carries the same request
//! header, so that the write is applied at most once.

use crate::error::{NOT_DONE, OUTCOME_KEY};
use plantao_net::id::Id;
use plantao_net::transport::ConnectError;
use std::time::Duration;
use tonic::Status;

/// The timeouts and the backoff of calls. The number of attempts follows from these times.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RetryPolicy {
    /// How long a write is retried if this library creates its header. `not_after` is the time of the first send plus this
    /// lifetime, which is capped at ten minutes.
    pub write_lifetime: Duration,
    /// How long a read is retried.
    pub read_deadline: Duration,
    /// The timeout of one attempt, which is sent to the node. If the node is silent for a fifth of it, others are tried too.
    pub attempt_timeout: Duration,
    /// The initial backoff between retries.
    pub pause_min: Duration,
    /// The backoff doubles up to this limit.
    pub pause_max: Duration,
}

impl Default for RetryPolicy {
    /// A write's minute far outlasts any failover, and a backoff of at most 250 ms adds little to a failover's delay.
    fn default() -> Self {
        Self {
            write_lifetime: Duration::from_secs(60),
            read_deadline: Duration::from_secs(20),
            attempt_timeout: Duration::from_secs(5),
            pause_min: Duration::from_millis(20),
            pause_max: Duration::from_millis(250),
        }
    }
}

/// The longest lifetime that the cluster accepts for a write request.
pub const WRITE_LIFETIME_MAX: Duration = Duration::from_secs(10 * 60);

/// Whether a call reads or writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallKind {
    Read,
    Write { request_id: Id },
}

/// A response, with facts about the attempts that led to it.
#[derive(Debug)]
pub(crate) struct RetriedResponse<T> {
    pub(crate) message: T,
    /// The number of attempts; 1 if the first attempt got the response.
    pub(crate) attempts: u32,
    /// Whether an earlier attempt may have been applied.
    pub(crate) may_be_applied: bool,
    /// Whether an earlier attempt may be waiting in a node's outbox.
    pub(crate) may_be_in_outbox: bool,
    /// The endpoint that responded, as `host:port`.
    pub(crate) endpoint: String,
}

impl<T> RetriedResponse<T> {
    pub(crate) fn map<U>(self, change: impl FnOnce(T) -> U) -> RetriedResponse<U> {
        let Self { message, attempts, may_be_applied, may_be_in_outbox, endpoint } = self;
        RetriedResponse { message: change(message), attempts, may_be_applied, may_be_in_outbox, endpoint }
    }
}

/// Whether the attempt certainly had no effect: the request was never sent, or the node reports that.
pub(crate) fn certainly_had_no_effect(status: &Status) -> bool {
    if status.metadata().get(OUTCOME_KEY).is_some_and(|value| value == NOT_DONE) {
        return true;
    }
    let mut source = std::error::Error::source(status);
    for _ in 0..8 {
        let Some(error) = source else { return false };
        if error.is::<ConnectError>() || error.is::<tonic::ConnectError>() {
            return true;
        }
        source = error.source();
    }
    false
}

/// Returns a random time between 0.5 and 1.5 times `pause`. If the system has no randomness, returns `pause` itself, because
/// jitter only spreads load.
pub(crate) fn jittered(pause: Duration) -> Duration {
    let mut bytes = [0; 2];
    match getrandom::fill(&mut bytes) {
        Ok(()) => pause / 2 + pause * u32::from(u16::from_le_bytes(bytes)) / u32::from(u16::MAX),
        Err(_) => pause,
    }
}
