//! Typed calls: one method of [`Cluster`] for each rpc of the public plane, one of [`AdminNode`] for each of the admin
//! plane. Requests are the messages of `plantao_proto`; here are the headers, deadlines, retries and the reading of
//! outcomes, and no rule.
//!
//! A request without a header gets a fresh one. A request *with* a header keeps it: that is how a program repeats a
//! write whose outcome it does not know.
//!
//! The methods return boxed futures. An `async fn` is compiled again in each crate that awaits it, a box only here.
//! A method only turns its request into a [`Call`] and its answer back, so all methods share one retry loop and one transport.
//!
//! [`AdminNode`]: crate::AdminNode

mod admin;
mod archive;
mod batches;
mod certificates;
mod computers;
mod door;
mod health;
mod history;
mod keys;
mod labels;
mod lead;
mod lock;
mod members;
mod notices;
mod once;
mod outbox;
mod oversight;
mod pages;
mod people;
mod privacy;
mod programs;
mod public;
mod quorum;
mod upgrade;
mod upkeep;
mod watch;

pub use admin::TransferError;
pub use archive::receive_file;
pub use health::{EventFollower, Followed};
pub use history::RestorePlan;
pub use people::{Acting, Amended, Invited, are_staff, roles_of, secret};
pub use watch::{WatchError, WatchEvent};

use crate::connect::Cluster;
use crate::error::{Answer, Error, Held, Refusal};
use crate::id::Id;
use crate::retry::{self, Answered, Intent, WRITE_LIFETIME_MAX};
use crate::transport::MESSAGE_BYTES_MAX;
use futures_util::future::BoxFuture;
use plantao_message::{Phrase, code};
use plantao_proto::public::v1;
use plantao_proto::rpc::{Call, Decoded, Unary};
use std::future::Future;
use std::time::{Duration, Instant, SystemTime};
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

/// A read that sees every write acknowledged before it began.
pub const LINEARIZABLE: v1::ReadOptions =
    v1::ReadOptions { consistency: v1::Consistency::Linearizable as i32, ..FRESHEST };

/// A read of whatever the node has, of any age.
pub const LOCAL: v1::ReadOptions = v1::ReadOptions { consistency: v1::Consistency::Local as i32, ..FRESHEST };

/// As [`LINEARIZABLE`]. For a cluster that accepts provisional work, a node with such work answers from its forecast instead.
pub const FRESHEST: v1::ReadOptions =
    v1::ReadOptions { consistency: v1::Consistency::Unspecified as i32, staleness_ms_max: 0, index_min: 0 };

/// A write that was done, or that found everything as it wanted it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Written {
    /// The object's version now.
    pub version: u32,
    /// False when everything was already as asked.
    pub changed: bool,
    /// Where nothing changed: whether the network has the content of the request, or other content under the same id.
    /// Unspecified where the node did not compare.
    pub kept_content: v1::KeptContent,
    /// Log index at which it was decided.
    pub index: u64,
    /// Kept, but another booking holds the slot.
    pub conflict: Option<Held>,
    /// Of the request.
    pub request_id: Id,
    /// How many tries it took.
    pub attempts: u32,
    /// It only waits in the outbox of one node: `version` is provisional, and `index` is 0.
    pub is_provisional: bool,
    /// A silent unit may have given the same slot away.
    pub unit_is_silent: bool,
}

impl Cluster {
    /// A fresh header: an id of its own ([`Id::in_order`]), and a life as the policy grants it.
    pub fn new_header(&self) -> Result<v1::RequestHeader, Error> {
        let lifetime = self.policy().write_lifetime.min(WRITE_LIFETIME_MAX);
        let lifetime_ms = i64::try_from(lifetime.as_millis()).unwrap_or(0);
        let now = SystemTime::now();
        Ok(v1::RequestHeader {
            request_id: Id::in_order(now).map_err(Error::Randomness)?.to_wire(),
            not_after_ms: self.clock().now_ms().saturating_add(lifetime_ms),
        })
    }

    /// The caller's header, or a fresh one.
    pub(crate) fn header(&self, given: Option<v1::RequestHeader>) -> Result<v1::RequestHeader, Error> {
        match given {
            Some(header) => Ok(header),
            None => self.new_header(),
        }
    }

    /// A write under the caller's header, or else under a fresh one. `call` makes the request with a header.
    pub(crate) fn write(
        &self,
        given: Option<v1::RequestHeader>,
        call: Box<dyn Fn(v1::RequestHeader) -> Call + Send + Sync>,
        outcome: fn(Decoded) -> Option<v1::WriteOutcome>,
    ) -> BoxFuture<'_, Result<Written, Error>> {
        Box::pin(async move {
            let call = &call;
            let write = |header: v1::RequestHeader| async move {
                let told = self.write_telling(&header, call(header.clone()), |answer| (outcome(answer), ()));
                Ok(told.await?.0)
            };
            match given {
                Some(header) => write(header).await,
                None => self.with_new_header(write).await,
            }
        })
    }

    /// A write under `header`, whose answer may tell more than the outcome.
    pub(crate) async fn write_telling<T>(
        &self,
        header: &v1::RequestHeader,
        call: Call,
        split: impl FnOnce(Decoded) -> (Option<v1::WriteOutcome>, T),
    ) -> Result<(Written, T), Error> {
        let (request_id, until) = self.life(header);
        let answered = self.retry(Intent::Write { request_id }, until, call).await?.map(split);
        self.note_outcome(answered.message.0.as_ref());
        decided(request_id, answered)
    }

    /// Runs a write under a fresh header, and once more if only this computer's clock was in its way.
    pub(crate) async fn with_new_header<T, Fut>(&self, write: impl Fn(v1::RequestHeader) -> Fut) -> Result<T, Error>
    where
        Fut: Future<Output = Result<T, Error>>,
    {
        let header = self.new_header()?;
        let written = write(header.clone()).await;
        match self.redated_after(&header, &written) {
            Some(next) => write(next).await,
            None => written,
        }
    }

    /// A read of a method without streams.
    pub(crate) fn read_unary(&self, call: Call) -> BoxFuture<'_, Result<Decoded, Error>> {
        Box::pin(async move {
            let until = Instant::now() + self.policy().read_deadline;
            Ok(self.retry(Intent::Read, until, call).await?.message)
        })
    }

    /// The retry loop of all public methods without streams.
    pub(crate) fn retry(
        &self,
        intent: Intent,
        until: Instant,
        call: Call,
    ) -> BoxFuture<'_, Result<Answered<Decoded>, Error>> {
        Box::pin(retry::call(self, intent, until, move |channel, timeout| call.send(channel, self.timed((), timeout))))
    }

    /// Asks the admin ports in turn, as a read is retried.
    pub(crate) fn ask_any_admin(&self, call: Call) -> BoxFuture<'_, Result<Decoded, Error>> {
        Box::pin(async move { self.admin_plane()?.read(|channel, _| call.send(channel, Request::new(()))).await })
    }

    /// A request that names who acts, and tells the node its timeout.
    pub(crate) fn timed<M>(&self, message: M, timeout: Duration) -> Request<M> {
        let mut request = self.request(message);
        request.set_timeout(timeout);
        request
    }

    /// Retries `call` as a read. This is compiled for each caller, so a method without streams uses [`Self::read_unary`].
    pub(crate) async fn read<T, F, Fut>(&self, call: F) -> Result<T, Error>
    where
        F: Fn(Channel, Duration) -> Fut,
        Fut: Future<Output = Result<Response<T>, Status>>,
    {
        let until = Instant::now() + self.policy().read_deadline;
        Ok(retry::call(self, Intent::Read, until, call).await?.message)
    }

    /// The id of a write, and until when it may be tried.
    fn life(&self, header: &v1::RequestHeader) -> (Id, Instant) {
        // An id of another length is for the node to refuse; it can have no outcome.
        let request_id = Id::from_wire(&header.request_id).unwrap_or(Id::from_bytes([0; 16]));
        let left_ms = header.not_after_ms.saturating_sub(self.clock().now_ms());
        let left = Duration::from_millis(u64::try_from(left_ms).unwrap_or(0)).min(WRITE_LIFETIME_MAX);
        (request_id, Instant::now() + left)
    }
}

/// A call whose request and answer have at most [`MESSAGE_BYTES_MAX`] each.
pub(crate) fn limited(request: impl Unary) -> Call {
    Call::new(request).message_bytes_max(MESSAGE_BYTES_MAX)
}

/// Gives the answer to an `R` its type back.
pub(crate) fn typed<R: Unary>(
    answer: BoxFuture<'_, Result<Decoded, Error>>,
) -> BoxFuture<'_, Result<R::Response, Error>> {
    Box::pin(async move { Ok(answer.await?.response_to::<R>()) })
}

fn decided<T>(request_id: Id, answered: Answered<(Option<v1::WriteOutcome>, T)>) -> Result<(Written, T), Error> {
    let (outcome, told) = answered.message;
    // "Too late" says that this try came too late; an earlier one may have been in time, and what became of it
    // is kept only until then. A node that is cut off does not know what became of it either. And an object that
    // this node lacks may wait in another node's outbox, with the earlier try behind it.
    match written(outcome, request_id, answered.attempts) {
        Err(Error::Refused(refusal))
            if ((refusal.code == code::REQUEST_EXPIRED || refusal.is_provisional) && answered.doubtful)
                || (refusal.code == code::UNKNOWN_OBJECT && answered.may_wait) =>
        {
            let last = Answer {
                grpc: Code::Ok,
                text: refusal.text,
                help_text: None,
                message: refusal.message,
                code: Some(refusal.code),
                help: Some(refusal.help),
                endpoint: answered.endpoint,
            };
            Err(Error::Unknown { request_id, last: Box::new(last) })
        }
        written => Ok((written?, told)),
    }
}

/// What an outcome says.
pub(crate) fn written(outcome: Option<v1::WriteOutcome>, request_id: Id, attempts: u32) -> Result<Written, Error> {
    let outcome = outcome.ok_or(Error::Protocol(Phrase("client-outcome-missing").local()))?;
    let index = outcome.index;
    match outcome.outcome.ok_or(Error::Protocol("an outcome of an unknown kind"))? {
        v1::write_outcome::Outcome::Confirmed(confirmed) => Ok(Written {
            version: confirmed.version,
            changed: confirmed.changed,
            kept_content: confirmed.kept_content(),
            index,
            conflict: None,
            request_id,
            attempts,
            is_provisional: false,
            unit_is_silent: confirmed.unit_is_silent,
        }),
        v1::write_outcome::Outcome::Provisional(provisional) => Ok(Written {
            version: provisional.version,
            changed: provisional.changed,
            kept_content: v1::KeptContent::Unspecified,
            index,
            conflict: None,
            request_id,
            attempts,
            is_provisional: true,
            unit_is_silent: false,
        }),
        v1::write_outcome::Outcome::Conflict(conflict) => {
            let resource = conflict.resource.ok_or(Error::Protocol("a conflict without a resource"))?;
            let id = |bytes| Id::from_wire(bytes).map_err(|_| Error::Protocol(Phrase("cli-id-wrong-length").local()));
            let held =
                Held { kind: resource.kind(), id: id(&resource.id)?, holder: id(&conflict.holder_appointment_id)? };
            Ok(Written {
                version: 1,
                changed: true,
                kept_content: v1::KeptContent::Unspecified,
                index,
                conflict: Some(held),
                request_id,
                attempts,
                is_provisional: false,
                unit_is_silent: false,
            })
        }
        v1::write_outcome::Outcome::Rejection(rejection) => {
            Err(Error::Refused(Box::new(Refusal::from_wire(rejection, index, request_id))))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_object_decides_nothing_while_an_earlier_try_may_wait_in_an_outbox() {
        let refused = |code, may_wait| {
            let rejection = v1::write_outcome::Outcome::Rejection(v1::Rejection { code, ..Default::default() });
            let message = (Some(v1::WriteOutcome { outcome: Some(rejection), ..Default::default() }), ());
            let answered = Answered { message, attempts: 2, doubtful: true, may_wait, endpoint: String::new() };
            decided(Id::from_bytes([1; 16]), answered)
        };
        assert!(matches!(refused(code::UNKNOWN_OBJECT, true), Err(Error::Unknown { .. })));
        assert!(matches!(refused(code::UNKNOWN_OBJECT, false), Err(Error::Refused(_))));
        assert!(matches!(refused(1202, true), Err(Error::Refused(_))));
    }
}
