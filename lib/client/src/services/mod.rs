//! Typed calls: one method of [`Cluster`] for each rpc of the public plane, and one of [`AdminNode`] for each rpc of the admin
//! plane. Requests are the messages of `plantao_proto`. This module adds headers, deadlines and retries, and interprets outcomes.
//! It contains no business rule.
//!
//! A request without a header gets a fresh one. A request *with* a header keeps it: that is how a program repeats a
//! write whose outcome it does not know.
//!
//! The methods return boxed futures. An `async fn` is compiled again in each crate that awaits it, a box only here.
//! A method only turns its request into a [`Call`] and its answer back, so all methods share one retry loop and one transport.
//!
//! [`AdminNode`]: crate::AdminNode

mod clinic;
mod ops;
mod pagination;

pub use clinic::people::{ActingPerson, AmendedPerson, InvitedPerson, are_password_only_roles, new_secret, roles_of};
pub use clinic::undo::RestorePlan;
pub use clinic::watch::{WatchError, WatchEvent};
pub use ops::archive::receive_file;
pub use ops::health::{EventFollower, EventItem};
pub use ops::status::TransferError;
pub use pagination::PAGES_MAX;

use crate::attempts;
use crate::connect::Cluster;
use crate::error::{Error, ErrorStatus, Refusal, SlotConflict};
use crate::retry::{CallKind, RetriedResponse, WRITE_LIFETIME_MAX};
use futures_util::future::BoxFuture;
use plantao_net::id::Id;
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_proto::rpc::{Call, Decoded, Unary};
use plantao_text::{Phrase, code};
use std::future::Future;
use std::time::{Duration, Instant, SystemTime};
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

/// Options for a read that sees every write that was acknowledged before the read began.
pub const LINEARIZABLE: v1::ReadOptions =
    v1::ReadOptions { consistency: v1::Consistency::Linearizable as i32, ..FRESHEST };

/// Options for a read of the node's local state, however stale.
pub const LOCAL: v1::ReadOptions = v1::ReadOptions { consistency: v1::Consistency::Local as i32, ..FRESHEST };

/// Options that leave the consistency unspecified, which a node treats as [`LINEARIZABLE`]. The exception is a client that
/// accepts provisional work: for that client, a node with such work reads its provisional state.
pub const FRESHEST: v1::ReadOptions =
    v1::ReadOptions { consistency: v1::Consistency::Unspecified as i32, staleness_ms_max: 0, index_min: 0 };

/// The result of a successful write, including a write that had nothing to change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WriteConfirmation {
    /// The object's version after the write. A write that makes a numbered object, such as an incident, a copy request or an
    /// access review, returns that number.
    pub version: u32,
    /// False when everything was already as asked.
    pub changed: bool,
    /// If nothing changed, whether the cluster already has the request's content or other content under the same id. Unspecified
    /// if the node did not compare.
    pub kept_content: v1::KeptContent,
    /// The log index at which the write was decided.
    pub index: u64,
    /// Set if the booking was kept although another booking holds the slot.
    pub conflict: Option<SlotConflict>,
    /// The id of the request.
    pub request_id: Id,
    /// The number of attempts that the write took.
    pub attempts: u32,
    /// True if the write is only in one node's outbox. Then `version` is provisional, and `index` is 0.
    pub is_provisional: bool,
    /// True if a unit that is out of contact may have booked the same slot.
    pub unit_is_silent: bool,
}

impl Cluster {
    /// Returns read options that see the writes of this client and its clones without asking the leader; `None` before a write.
    pub fn read_your_writes_options(&self) -> Option<v1::ReadOptions> {
        let index_min = self.last_written_index();
        (index_min > 0).then_some(v1::ReadOptions { index_min, ..LOCAL })
    }

    /// Returns a new request header, with an id from [`Id::new_time_ordered`] and a deadline from the retry policy.
    pub fn new_header(&self) -> Result<v1::RequestHeader, Error> {
        let lifetime = self.policy().write_lifetime.min(WRITE_LIFETIME_MAX);
        let lifetime_ms = i64::try_from(lifetime.as_millis()).unwrap_or(0);
        let now = SystemTime::now();
        Ok(v1::RequestHeader {
            request_id: Id::new_time_ordered(now).map_err(Error::Randomness)?.to_wire(),
            not_after_ms: self.clock().now_ms().saturating_add(lifetime_ms),
        })
    }

    /// The caller's header, or a fresh one.
    pub(crate) fn header_or_new(&self, caller_header: Option<v1::RequestHeader>) -> Result<v1::RequestHeader, Error> {
        match caller_header {
            Some(header) => Ok(header),
            None => self.new_header(),
        }
    }

    /// Runs a write with the caller's header, or else with a new header. `call` builds the request from the header.
    pub fn write(
        &self,
        caller_header: Option<v1::RequestHeader>,
        call: Box<dyn Fn(v1::RequestHeader) -> Call + Send + Sync>,
        outcome: fn(Decoded) -> Option<v1::WriteOutcome>,
    ) -> BoxFuture<'_, Result<WriteConfirmation, Error>> {
        Box::pin(async move {
            let call = &call;
            let write = |header: v1::RequestHeader| async move {
                let response = self.write_with_response(&header, call(header.clone()), |answer| (outcome(answer), ()));
                let (confirmation, ()) = response.await?;
                Ok(confirmation)
            };
            match caller_header {
                Some(header) => write(header).await,
                None => self.with_new_header(write).await,
            }
        })
    }

    /// Runs a write with `header_or_new`, for a response that carries more than the outcome.
    pub(crate) async fn write_with_response<T>(
        &self,
        header: &v1::RequestHeader,
        call: Call,
        split: impl FnOnce(Decoded) -> (Option<v1::WriteOutcome>, T),
    ) -> Result<(WriteConfirmation, T), Error> {
        let (request_id, until) = self.id_and_deadline(header);
        let response = self.send_with_retries(CallKind::Write { request_id }, until, call).await?.map(split);
        let (outcome, _) = &response.message;
        self.record_written_index(outcome.as_ref());
        into_write_result(request_id, response)
    }

    /// Runs a write with a new header, and retries once if it was refused only because this computer's clock is wrong.
    pub(crate) async fn with_new_header<T, Fut>(&self, write: impl Fn(v1::RequestHeader) -> Fut) -> Result<T, Error>
    where
        Fut: Future<Output = Result<T, Error>>,
    {
        let header = self.new_header()?;
        let result = write(header.clone()).await;
        match self.header_with_corrected_clock(&header, &result) {
            Some(next) => write(next).await,
            None => result,
        }
    }

    /// Runs a unary read with retries.
    pub(crate) fn read_unary(&self, call: Call) -> BoxFuture<'_, Result<Decoded, Error>> {
        Box::pin(async move {
            let until = Instant::now() + self.policy().read_deadline;
            Ok(self.send_with_retries(CallKind::Read, until, call).await?.message)
        })
    }

    /// Runs the retry loop that all unary methods of the public plane share.
    pub(crate) fn send_with_retries(
        &self,
        kind: CallKind,
        until: Instant,
        call: Call,
    ) -> BoxFuture<'_, Result<RetriedResponse<Decoded>, Error>> {
        Box::pin(attempts::call_with_retries(self, kind, until, move |channel, timeout| {
            call.send(channel, self.request_with_timeout((), timeout))
        }))
    }

    /// Sends a call to the admin endpoints, with the retries and failover of a read.
    pub(crate) fn call_any_admin_node(&self, call: Call) -> BoxFuture<'_, Result<Decoded, Error>> {
        Box::pin(async move { self.admin_plane()?.read(|channel, _| call.send(channel, Request::new(()))).await })
    }

    /// Wraps a message in a request with the caller's metadata and a gRPC timeout.
    pub(crate) fn request_with_timeout<M>(&self, message: M, timeout: Duration) -> Request<M> {
        let mut request = self.request(message);
        request.set_timeout(timeout);
        request
    }

    /// Retries `call` as a read. This is compiled for each caller, so a method without streams uses [`Self::read_unary`].
    pub async fn read<T, F, Fut>(&self, call: F) -> Result<T, Error>
    where
        F: Fn(Channel, Duration) -> Fut,
        Fut: Future<Output = Result<Response<T>, Status>>,
    {
        self.read_with_endpoint(call).await.map(|(_, message)| message)
    }

    /// As [`Self::read`], and also returns the index of the endpoint that answered, because a stream stays with that endpoint.
    pub(crate) async fn read_with_endpoint<T, F, Fut>(&self, call: F) -> Result<(usize, T), Error>
    where
        F: Fn(Channel, Duration) -> Fut,
        Fut: Future<Output = Result<Response<T>, Status>>,
    {
        let until = Instant::now() + self.policy().read_deadline;
        let response = attempts::call_with_retries(self, CallKind::Read, until, call).await?;
        let endpoint_index = self.addresses().iter().position(|address| *address == response.endpoint);
        Ok((endpoint_index.expect("the answer came from one of the endpoints"), response.message))
    }

    /// Returns a write's request id, and the deadline for its retries.
    fn id_and_deadline(&self, header: &v1::RequestHeader) -> (Id, Instant) {
        // The node refuses an id of the wrong length, so the placeholder never stands for a real outcome.
        let request_id = Id::from_wire(&header.request_id).unwrap_or(Id::from_bytes([0; 16]));
        let left_ms = header.not_after_ms.saturating_sub(self.clock().now_ms());
        let time_left = Duration::from_millis(u64::try_from(left_ms).unwrap_or(0)).min(WRITE_LIFETIME_MAX);
        (request_id, Instant::now() + time_left)
    }
}

/// Builds a call whose request and response are each limited to [`MESSAGE_BYTES_MAX`].
pub(crate) fn size_limited_call(request: impl Unary) -> Call {
    Call::new(request).message_bytes_max(MESSAGE_BYTES_MAX)
}

/// Converts an untyped response into the response type of `R`.
pub(crate) fn typed_response<R: Unary>(
    answer: BoxFuture<'_, Result<Decoded, Error>>,
) -> BoxFuture<'_, Result<R::Response, Error>> {
    Box::pin(async move { Ok(answer.await?.response_to::<R>()) })
}

fn into_write_result<T>(
    request_id: Id,
    response: RetriedResponse<(Option<v1::WriteOutcome>, T)>,
) -> Result<(WriteConfirmation, T), Error> {
    let (outcome, extra) = response.message;
    // Three refusals leave the outcome of an earlier attempt unknown.
    let hides_earlier_attempt = |refusal: &Refusal| {
        // An expired request may have been applied in time, and its outcome is kept only until the deadline. A cut-off node
        // does not know the outcome either.
        let node_cannot_know = refusal.code == code::REQUEST_EXPIRED || refusal.is_provisional;
        // An object that this node lacks may wait in another node's outbox, and the earlier attempt may be queued after it.
        let lacks_object = refusal.code == code::UNKNOWN_OBJECT;
        (node_cannot_know && response.may_be_applied) || (lacks_object && response.may_be_in_outbox)
    };
    match parse_outcome(outcome, request_id, response.attempts) {
        Err(Error::Refused(refusal)) if hides_earlier_attempt(&refusal) => {
            let last = ErrorStatus {
                // The rpc itself succeeded, and its response carried the refusal.
                grpc: Code::Ok,
                text: refusal.text,
                help_text: None,
                message: refusal.message,
                code: Some(refusal.code),
                help: Some(refusal.help),
                endpoint: response.endpoint,
            };
            Err(Error::Unknown { request_id, last: Box::new(last) })
        }
        result => Ok((result?, extra)),
    }
}

/// Converts a write's outcome from the wire into a result.
pub(crate) fn parse_outcome(
    outcome: Option<v1::WriteOutcome>,
    request_id: Id,
    attempts: u32,
) -> Result<WriteConfirmation, Error> {
    let outcome = outcome.ok_or(Error::Protocol(Phrase("client-outcome-missing").local()))?;
    let index = outcome.index;
    match outcome.outcome.ok_or(Error::Protocol(Phrase("client-outcome-unknown-kind").local()))? {
        v1::write_outcome::Outcome::Confirmed(confirmed) => Ok(WriteConfirmation {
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
        v1::write_outcome::Outcome::Provisional(provisional) => Ok(WriteConfirmation {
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
            let resource =
                conflict.resource.ok_or(Error::Protocol(Phrase("client-conflict-without-resource").local()))?;
            let id = |bytes| Id::from_wire(bytes).map_err(|_| Error::Protocol(Phrase("cli-id-wrong-length").local()));
            let slot_conflict = SlotConflict {
                kind: resource.kind(),
                id: id(&resource.id)?,
                holder: id(&conflict.holder_appointment_id)?,
            };
            Ok(WriteConfirmation {
                version: 1,
                changed: true,
                kept_content: v1::KeptContent::Unspecified,
                index,
                conflict: Some(slot_conflict),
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
    fn missing_object_is_an_unknown_outcome_if_an_earlier_attempt_may_be_in_an_outbox() {
        let refused = |code, may_be_in_outbox| {
            let rejection = v1::write_outcome::Outcome::Rejection(v1::Rejection { code, ..Default::default() });
            let message = (Some(v1::WriteOutcome { outcome: Some(rejection), ..Default::default() }), ());
            let response = RetriedResponse {
                message,
                attempts: 2,
                may_be_applied: true,
                may_be_in_outbox,
                endpoint: String::new(),
            };
            into_write_result(Id::from_bytes([1; 16]), response)
        };
        assert!(matches!(refused(code::UNKNOWN_OBJECT, true), Err(Error::Unknown { .. })));
        assert!(matches!(refused(code::UNKNOWN_OBJECT, false), Err(Error::Refused(_))));
        assert!(matches!(refused(1202, true), Err(Error::Refused(_))));
    }
}
