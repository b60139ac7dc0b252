//! Makes the attempts of one call, and decides after each failure whether and where to try again.
//!
//! ```text
//! answer         ─► done
//! final status   ─► Invalid | Denied | NotFound          (nothing happened)
//! silent node    ─► the other endpoints get the same request meanwhile, and the first answer counts
//! other status   ─► next endpoint, pause with jitter, again ─► out of time: Unavailable or Unknown
//! ```
//! A write ends as `Unavailable` only if **every** attempt certainly had no effect: no connection was made, or the node reported
//! that it proposed nothing. One doubtful attempt is enough for `Unknown`.

use crate::connect::Cluster;
use crate::error::{Error, ErrorStatus};
use crate::retry::{CallKind, RetriedResponse, certainly_had_no_effect, jittered};
use crate::watchdog::Watchdog;
use plantao_proto::refusal::localized_status;
use plantao_text::{Phrase, code};
use std::collections::BTreeSet;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tonic::transport::Channel;
use tonic::{Code, Response, Status};

/// The client waits this much longer than an attempt's gRPC timeout, so that the channel's own timer usually fires first.
const TIMEOUT_MARGIN: Duration = Duration::from_millis(100);

/// Whether and where to retry after an error status.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RetryDecision {
    Invalid,
    Denied,
    NotFound,
    /// Another node may succeed, but this node would fail again, so the call ends once every node has refused.
    OtherNode,
    Retry,
}

fn decide_retry(code: Code, kind: CallKind, had_no_effect: bool) -> RetryDecision {
    match (code, kind) {
        (Code::InvalidArgument | Code::OutOfRange | Code::Unimplemented, _) => RetryDecision::Invalid,
        (Code::Unauthenticated | Code::PermissionDenied, _) => RetryDecision::Denied,
        (Code::NotFound, CallKind::Read) => RetryDecision::NotFound,
        // This node lacks the root key or has damaged data, and another node may be able to respond.
        (Code::FailedPrecondition | Code::DataLoss | Code::Internal, CallKind::Read) => RetryDecision::OtherNode,
        (Code::FailedPrecondition, CallKind::Write { .. }) if had_no_effect => RetryDecision::OtherNode,
        _ => RetryDecision::Retry,
    }
}

/// Retries `send` until a response, a final status, or the deadline `until`. `send` gets a channel and the attempt's timeout.
///
/// Dropping the future leaves nothing running in the client, but a write may still be applied.
pub(crate) async fn call_with_retries<T, F, Fut>(
    cluster: &Cluster,
    kind: CallKind,
    until: Instant,
    send: F,
) -> Result<RetriedResponse<T>, Error>
where
    F: Fn(Channel, Duration) -> Fut,
    Fut: Future<Output = Result<Response<T>, Status>>,
{
    let mut retry = RetryState::new(cluster, kind, until);
    loop {
        let (channel, timeout) = retry.begin_attempt();
        let endpoint_index = retry.endpoint_index;
        let may_be_applied_elsewhere = AtomicBool::new(false);
        let attempt = |channel| {
            // Box the future at once: it has several kilobytes, and each enclosing future would copy it.
            let call_future = Box::pin(send(channel, timeout));
            // The channel's own timer starts after connecting. This timeout covers both connecting and the call.
            let timed_response = tokio::time::timeout(timeout + TIMEOUT_MARGIN, call_future);
            async {
                timed_response.await.unwrap_or_else(|_| {
                    Err(localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time")))
                })
            }
        };
        let hedged_attempt =
            hedge_on_other_endpoints(cluster, kind, endpoint_index, &may_be_applied_elsewhere, &attempt);
        let result = tokio::select! {
            biased;
            result = attempt(channel) => result,
            Some((other, result)) = hedged_attempt => {
                cluster.switch_endpoint(endpoint_index, other);
                retry.endpoint_index = other;
                retry.attempts = retry.attempts.saturating_add(1);
                result
            }
        };
        retry.may_be_applied |= may_be_applied_elsewhere.into_inner();
        match result {
            Ok(response) => return Ok(retry.on_response(response.into_inner())),
            Err(status) => tokio::time::sleep(retry.on_failure(status)?).await,
        }
    }
}

/// Makes a hedged request: once the endpoint `endpoint_index` stops responding, tries each other endpoint while the first attempt stays open.
/// Returns the first response or final status, with the index of its endpoint. Sets `may_be_applied` if an attempt is in doubt.
async fn hedge_on_other_endpoints<T, Fut>(
    cluster: &Cluster,
    kind: CallKind,
    endpoint_index: usize,
    may_be_applied: &AtomicBool,
    attempt: impl Fn(Channel) -> Fut,
) -> Option<(usize, Result<Response<T>, Status>)>
where
    Fut: Future<Output = Result<Response<T>, Status>>,
{
    Watchdog::new(cluster).wait_until_unresponsive(cluster, endpoint_index).await;
    for other in cluster.other_endpoints(endpoint_index) {
        // Set the flag before sending, because the caller's `select!` may drop this attempt in flight.
        let was_in_doubt = may_be_applied.swap(true, Ordering::Relaxed);
        match attempt(cluster.endpoint(other).channel(cluster.connection_index())).await {
            Err(status) if is_retryable(status.code(), kind) => {
                may_be_applied.store(was_in_doubt || !certainly_had_no_effect(&status), Ordering::Relaxed);
            }
            result => return Some((other, result)),
        }
    }
    None
}

/// Whether another attempt may succeed. `had_no_effect` only chooses between the two kinds of retry, so its value is irrelevant.
fn is_retryable(code: Code, kind: CallKind) -> bool {
    matches!(decide_retry(code, kind, false), RetryDecision::Retry | RetryDecision::OtherNode)
}

/// The retry state of one call. It is not generic over the message, so it is compiled once and not for each rpc.
struct RetryState<'a> {
    cluster: &'a Cluster,
    kind: CallKind,
    until: Instant,
    /// The index of the current attempt's endpoint.
    endpoint_index: usize,
    attempts: u32,
    /// Whether an earlier attempt may have been applied.
    may_be_applied: bool,
    /// The indices of the endpoints that are not worth waiting for. The call ends early once it holds all of them.
    ruled_out: BTreeSet<usize>,
    /// The most telling error that ended with [`RetryDecision::OtherNode`].
    refusal: Option<Box<ErrorStatus>>,
    /// A live node's reason why it cannot serve yet. It makes a better final error than a dead endpoint or a node without keys.
    best_error: Option<Box<ErrorStatus>>,
    pause: Duration,
}

impl<'a> RetryState<'a> {
    fn new(cluster: &'a Cluster, kind: CallKind, until: Instant) -> Self {
        let pause = cluster.policy().pause_min;
        Self {
            cluster,
            kind,
            until,
            endpoint_index: 0,
            attempts: 0,
            may_be_applied: false,
            ruled_out: BTreeSet::new(),
            refusal: None,
            best_error: None,
            pause,
        }
    }

    /// Starts the next attempt, and returns its channel and its timeout.
    fn begin_attempt(&mut self) -> (Channel, Duration) {
        self.attempts = self.attempts.saturating_add(1);
        self.endpoint_index = self.cluster.current_endpoint();
        let time_left = self.until.saturating_duration_since(Instant::now());
        // The first attempt is always made, with a full timeout. Only the cluster's clock decides if the request has expired.
        let is_already_expired = self.attempts == 1 && time_left.is_zero();
        let timeout_max = self.cluster.policy().attempt_timeout;
        let timeout = if is_already_expired { timeout_max } else { timeout_max.min(time_left) };
        (
            self.cluster.endpoint(self.endpoint_index).channel(self.cluster.connection_index()),
            timeout.max(Duration::from_millis(1)),
        )
    }

    fn on_response<T>(&self, message: T) -> RetriedResponse<T> {
        let endpoint = self.cluster.endpoint(self.endpoint_index).address().to_owned();
        let may_be_in_outbox = self.may_be_applied && self.cluster.accepts_provisional();
        RetriedResponse {
            message,
            attempts: self.attempts,
            may_be_applied: self.may_be_applied,
            may_be_in_outbox,
            endpoint,
        }
    }

    /// Returns the pause before the next attempt, or the error that ends the call.
    fn on_failure(&mut self, status: Status) -> Result<Duration, Error> {
        let Self { cluster, kind, endpoint_index, .. } = *self;
        let endpoints = u32::try_from(cluster.endpoint_count()).unwrap_or(u32::MAX);
        let last = Box::new(ErrorStatus::from_status(&status, cluster.endpoint(endpoint_index).address()));
        let had_no_effect = certainly_had_no_effect(&status);
        let decision = decide_retry(status.code(), kind, had_no_effect);
        // A final status covers only this attempt. An earlier attempt may still have been applied.
        if self.is_write_in_doubt() && matches!(decision, RetryDecision::Invalid | RetryDecision::Denied) {
            return Err(self.give_up(last));
        }
        self.may_be_applied |= !had_no_effect;
        if decision == RetryDecision::Retry && last.code.is_some() {
            self.best_error = Some(last.clone());
        } else {
            // This endpoint now fails in another way, so the reason that it gave earlier is out of date.
            self.best_error.take_if(|earlier| earlier.endpoint == last.endpoint);
        }
        match decision {
            RetryDecision::Invalid => return Err(Error::Invalid(last)),
            RetryDecision::Denied => return Err(Error::Denied(last)),
            RetryDecision::NotFound => return Err(Error::NotFound(last)),
            RetryDecision::OtherNode => {
                self.ruled_out.insert(endpoint_index);
                if !self.is_refused_by_unit() {
                    self.refusal = Some(last.clone());
                }
            }
            // A unit has judged the request, so a dead endpoint is not worth the wait.
            RetryDecision::Retry if last.code.is_none() && self.is_refused_by_unit() => {
                self.ruled_out.insert(endpoint_index);
            }
            RetryDecision::Retry => _ = self.ruled_out.remove(&endpoint_index),
        }
        // A write in doubt keeps retrying, because its outcome can still be learnt.
        if self.ruled_out.len() >= cluster.endpoint_count() && !self.is_write_in_doubt() {
            return Err(self.give_up(last));
        }
        cluster.fail_over(endpoint_index);
        let wait = jittered(self.pause);
        // Try the next endpoint at once, and back off only after each round over all endpoints.
        let is_round_over = self.attempts.is_multiple_of(endpoints.max(1));
        let wait = if is_round_over { wait } else { Duration::from_millis(1) };
        if is_round_over {
            self.pause = (self.pause * 2).min(cluster.policy().pause_max);
        }
        if Instant::now() + wait >= self.until {
            return Err(self.give_up(last));
        }
        Ok(wait)
    }

    fn is_write_in_doubt(&self) -> bool {
        self.may_be_applied && matches!(self.kind, CallKind::Write { .. })
    }

    /// Whether a node that has the root key refused the call. A node without that key says nothing about the request.
    fn is_refused_by_unit(&self) -> bool {
        self.refusal.as_ref().is_some_and(|refusal| refusal.code != Some(code::NO_ROOT_KEY))
    }

    fn give_up(&mut self, last: Box<ErrorStatus>) -> Error {
        match self.kind {
            CallKind::Write { request_id } if self.may_be_applied => Error::Unknown { request_id, last },
            _ => Error::Unavailable(self.best_error.take().or(self.refusal.take()).unwrap_or(last)),
        }
    }
}
