//! When a call is tried again, where, and what is said when it never worked. A retry of a write carries the same
//! request header, so that it can only ever be done once.
//!
//! ```text
//! answer         ─► done
//! final status   ─► Invalid | Denied | NotFound          (nothing happened)
//! silent node    ─► the other endpoints get the same request meanwhile, and the first answer counts
//! other status   ─► next endpoint, pause with jitter, again ─► out of time: Unavailable or Unknown
//! ```
//! A write ends as `Unavailable` only when **every** try certainly did nothing: no connection was made, or the node
//! said that it proposed nothing. One doubtful try is enough for `Unknown`.

use crate::connect::Cluster;
use crate::error::{Answer, Error, NOT_DONE, OUTCOME_KEY};
use crate::id::Id;
use crate::transport::ConnectError;
use plantao_message::Phrase;
use plantao_proto::refusal::worded_status;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tonic::transport::Channel;
use tonic::{Code, Response, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// How long and how often. All times are bounded; the number of tries follows from them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RetryPolicy {
    /// Life of a write whose header this library makes: `not_after` is the first send plus this, at most ten minutes.
    /// Retries end with it.
    pub write_lifetime: Duration,
    /// How long a read goes on.
    pub read_deadline: Duration,
    /// Deadline of one try; the node knows it. After a fifth of it without a sign of life, other nodes are tried too.
    pub attempt_timeout: Duration,
    /// First pause.
    pub pause_min: Duration,
    /// Pauses double up to this.
    pub pause_max: Duration,
}

impl Default for RetryPolicy {
    /// A minute for a write outlives every failover by far; a pause of at most 250 ms adds little to one.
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

/// Longest life that the cluster grants a write.
pub const WRITE_LIFETIME_MAX: Duration = Duration::from_secs(10 * 60);

/// What a call does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Intent {
    Read,
    Write { request_id: Id },
}

/// An answer and how it was got.
#[derive(Debug)]
pub(crate) struct Answered<T> {
    pub(crate) message: T,
    /// 1 for an answer to the first try.
    pub(crate) attempts: u32,
    /// Whether an earlier try may have been done.
    pub(crate) doubtful: bool,
    /// Whether such a try may wait in a node's outbox.
    pub(crate) may_wait: bool,
    /// `host:port`.
    pub(crate) endpoint: String,
}

impl<T> Answered<T> {
    pub(crate) fn map<U>(self, change: impl FnOnce(T) -> U) -> Answered<U> {
        let Self { message, attempts, doubtful, may_wait, endpoint } = self;
        Answered { message: change(message), attempts, doubtful, may_wait, endpoint }
    }
}

/// What a status means for going on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Verdict {
    Invalid,
    Denied,
    NotFound,
    /// Another node may do better, but the same one will say the same: once round is enough.
    Elsewhere,
    Again,
}

fn judge(code: Code, intent: Intent, not_done: bool) -> Verdict {
    match (code, intent) {
        (Code::InvalidArgument | Code::OutOfRange | Code::Unimplemented, _) => Verdict::Invalid,
        (Code::Unauthenticated | Code::PermissionDenied, _) => Verdict::Denied,
        (Code::NotFound, Intent::Read) => Verdict::NotFound,
        // A sealed node, or damage on one: the others may answer.
        (Code::FailedPrecondition | Code::DataLoss | Code::Internal, Intent::Read) => Verdict::Elsewhere,
        (Code::FailedPrecondition, Intent::Write { .. }) if not_done => Verdict::Elsewhere,
        _ => Verdict::Again,
    }
}

/// Whether the try certainly did nothing: the request never left, or the node says so.
pub(crate) fn certainly_not_done(status: &Status) -> bool {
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

/// Half to one and a half of `pause`. Without randomness (which would have failed the request id before) the pause
/// itself: it only spreads load.
pub(crate) fn jittered(pause: Duration) -> Duration {
    let mut bytes = [0; 2];
    match getrandom::fill(&mut bytes) {
        Ok(()) => pause / 2 + pause * u32::from(u16::from_le_bytes(bytes)) / u32::from(u16::MAX),
        Err(_) => pause,
    }
}

/// Calls until there is an answer, a final status, or `until`. `call` gets a channel and the time for this try.
///
/// Cancel safe in that a dropped call leaves nothing running here; a write may still be done.
pub(crate) async fn call<T, F, Fut>(
    cluster: &Cluster,
    intent: Intent,
    until: Instant,
    call: F,
) -> Result<Answered<T>, Error>
where
    F: Fn(Channel, Duration) -> Fut,
    Fut: Future<Output = Result<Response<T>, Status>>,
{
    let mut tries = Tries::new(cluster, intent, until);
    loop {
        let (channel, timeout) = tries.begin();
        let (at, is_open_elsewhere) = (tries.at, AtomicBool::new(false));
        let attempt = |channel| {
            // On the heap, and at once: a call is some kilobytes, and would be copied with each future around it.
            let called = Box::pin(call(channel, timeout));
            // The channel's own timer starts after connecting; this one bounds both.
            let bounded = tokio::time::timeout(timeout + Duration::from_millis(100), called);
            async {
                bounded.await.unwrap_or_else(|_| {
                    Err(worded_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time")))
                })
            }
        };
        let elsewhere = async {
            for other in others_once_silent(cluster, at).await {
                let was_open = is_open_elsewhere.swap(true, Ordering::Relaxed);
                match attempt(cluster.endpoint(other).channel(cluster.lane())).await {
                    Err(status)
                        if matches!(judge(status.code(), intent, false), Verdict::Again | Verdict::Elsewhere) =>
                    {
                        is_open_elsewhere.store(was_open || !certainly_not_done(&status), Ordering::Relaxed);
                    }
                    ended => return Some((other, ended)),
                }
            }
            None
        };
        let ended = tokio::select! {
            biased;
            ended = attempt(channel) => ended,
            Some((other, ended)) = elsewhere => {
                cluster.go(at, other);
                (tries.at, tries.attempts) = (other, tries.attempts.saturating_add(1));
                ended
            }
        };
        tries.doubtful |= is_open_elsewhere.into_inner();
        match ended {
            Ok(response) => return Ok(tries.answered(response.into_inner())),
            Err(status) => tokio::time::sleep(tries.failed(status)?).await,
        }
    }
}

/// Waits until the node at `at` leaves a health check unanswered, and returns the other endpoints in turn. A node that only works
/// long on a request answers these checks.
async fn others_once_silent(cluster: &Cluster, at: usize) -> Vec<usize> {
    let (count, step) = (cluster.endpoint_count(), cluster.policy().attempt_timeout / 15);
    let check = async || {
        tokio::time::sleep(step).await;
        let mut health = HealthClient::new(cluster.endpoint(at).channel(cluster.lane()));
        tokio::time::timeout(step * 2, Box::pin(health.check(HealthCheckRequest::default()))).await.is_ok()
    };
    while count > 1 && check().await {}
    (1..count).map(|distance| (at + distance) % count).collect()
}

/// The tries of one call. It does not depend on the type of the message, so it is compiled once and not for each rpc.
struct Tries<'a> {
    cluster: &'a Cluster,
    intent: Intent,
    until: Instant,
    /// The endpoint of the current try.
    at: usize,
    attempts: u32,
    /// Whether an earlier try may have been done.
    doubtful: bool,
    /// Tries that ended with [`Verdict::Elsewhere`].
    elsewhere: u32,
    /// Why a node that would otherwise serve cannot do so now. That tells more than a dead endpoint or a node without keys.
    hindrance: Option<Box<Answer>>,
    pause: Duration,
}

impl<'a> Tries<'a> {
    fn new(cluster: &'a Cluster, intent: Intent, until: Instant) -> Self {
        let pause = cluster.policy().pause_min;
        Self { cluster, intent, until, at: 0, attempts: 0, doubtful: false, elsewhere: 0, hindrance: None, pause }
    }

    /// Starts the next try, and returns its channel and its timeout.
    fn begin(&mut self) -> (Channel, Duration) {
        self.attempts = self.attempts.saturating_add(1);
        self.at = self.cluster.current();
        let left = self.until.saturating_duration_since(Instant::now());
        // The first try is made in any case, and with time for an answer: whether it is too late is for the network to judge, by
        // its clock.
        let is_late = self.attempts == 1 && left.is_zero();
        let timeout_max = self.cluster.policy().attempt_timeout;
        let timeout = if is_late { timeout_max } else { timeout_max.min(left) };
        (self.cluster.endpoint(self.at).channel(self.cluster.lane()), timeout.max(Duration::from_millis(1)))
    }

    fn answered<T>(&self, message: T) -> Answered<T> {
        let endpoint = self.cluster.endpoint(self.at).address().to_owned();
        let may_wait = self.doubtful && self.cluster.accepts_provisional();
        Answered { message, attempts: self.attempts, doubtful: self.doubtful, may_wait, endpoint }
    }

    /// Returns the pause before the next try, or the error that ends the call.
    fn failed(&mut self, status: Status) -> Result<Duration, Error> {
        let Self { cluster, intent, at, .. } = *self;
        let endpoints = u32::try_from(cluster.endpoint_count()).unwrap_or(u32::MAX);
        let last = Box::new(Answer::from_status(&status, cluster.endpoint(at).address()));
        let not_done = certainly_not_done(&status);
        let verdict = judge(status.code(), intent, not_done);
        // A final status speaks of this try only: an earlier one may have been done.
        let doubtful_before = self.doubtful && matches!(intent, Intent::Write { .. });
        if doubtful_before && matches!(verdict, Verdict::Invalid | Verdict::Denied) {
            return Err(self.give_up(last));
        }
        self.doubtful |= !not_done;
        if verdict == Verdict::Again && last.code.is_some() {
            self.hindrance = Some(last.clone());
        } else {
            self.hindrance.take_if(|earlier| earlier.endpoint == last.endpoint);
        }
        match verdict {
            Verdict::Invalid => return Err(Error::Invalid(last)),
            Verdict::Denied => return Err(Error::Denied(last)),
            Verdict::NotFound => return Err(Error::NotFound(last)),
            // Whether the earlier try was done can still be learnt.
            Verdict::Elsewhere if doubtful_before => {}
            Verdict::Elsewhere => {
                self.elsewhere += 1;
                if self.elsewhere >= endpoints {
                    return Err(self.give_up(last));
                }
            }
            Verdict::Again => {}
        }
        cluster.leave(at);
        let wait = jittered(self.pause);
        // The next endpoint at once; a pause only after each round over all of them.
        let round_over = self.attempts.is_multiple_of(endpoints.max(1));
        let wait = if round_over { wait } else { Duration::from_millis(1) };
        if round_over {
            self.pause = (self.pause * 2).min(cluster.policy().pause_max);
        }
        if Instant::now() + wait >= self.until {
            return Err(self.give_up(last));
        }
        Ok(wait)
    }

    fn give_up(&mut self, last: Box<Answer>) -> Error {
        match self.intent {
            Intent::Write { request_id } if self.doubtful => Error::Unknown { request_id, last },
            Intent::Write { .. } | Intent::Read => Error::Unavailable(self.hindrance.take().unwrap_or(last)),
        }
    }
}
