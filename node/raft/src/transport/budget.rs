//! A budget of memory for requests that have not arrived whole, for each identity and for the port.
//!
//! ```text
//! a request begins ─► a base charge ─► a message announces its length ─► that length is charged ─► the decoder sees it
//!                                                                        no room: the request ends with RESOURCE_EXHAUSTED
//! ```
//! The decoder reserves the announced length at once, so the charge must come first. A request that finds no room is refused
//! and does not wait, because HTTP/2 would hold a whole window for each one that waits.
//!
//! Large messages may use only seven eighths of a budget, so a program with stuck uploads can still book.

use crate::locked::Locked as _;
use bytes::Bytes;
use http_body::{Body as HttpBody, Frame};
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::refusal::{refusal_status, unknown_outcome_status};
use plantao_text::{Phrase, code};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use tonic::body::Body;
use tonic::{Code, Status};

/// The base charge for a request's task, headers and first buffer. Messages up to this size cost nothing extra.
const BASE_BYTES: usize = 32 << 10;
/// Each limit divided by this number is reserved for small messages.
const SMALL_MESSAGE_RESERVE_DIVISOR: usize = 8;
/// Limit on one caller's long-lived streams. A peer needs four, and a flapping link leaves stale ones behind for a while.
const STREAMS_MAX: usize = 20;
/// Size of a gRPC message's prefix: one byte for the compression flag and four for the length.
const PREFIX_BYTES: usize = 5;

type CallerId = [u8; 16];

/// Limits on the memory that unfinished requests may hold.
#[derive(Clone, Copy, Debug)]
pub struct BudgetLimits {
    pub identity_bytes: usize,
    pub total_bytes: usize,
}

/// Tracks the bytes that are currently charged to each caller. Cheap to clone.
#[derive(Clone)]
pub struct RequestMemoryBudget {
    limits: BudgetLimits,
    used: Arc<Mutex<BudgetUsage>>,
    /// Each long-lived stream holds a clone of its caller's token, so the reference count counts the streams.
    streams: Arc<Mutex<BTreeMap<CallerId, Arc<()>>>>,
}

#[derive(Default)]
struct BudgetUsage {
    total: usize,
    by_caller: BTreeMap<CallerId, usize>,
}

impl RequestMemoryBudget {
    pub fn new(limits: BudgetLimits) -> Self {
        Self { limits, used: Arc::default(), streams: Arc::default() }
    }

    /// Wraps `body`, so that its memory is charged to `caller` until it is dropped.
    ///
    /// # Errors
    /// There is no room for one more request.
    #[allow(clippy::result_large_err)]
    pub fn charge_request(&self, caller: CallerId, body: Body) -> Result<Body, Status> {
        self.wrap_body(caller, body, None)
    }

    /// As `charge_request`, for a stream that stays open for months. The stream is charged only while a message arrives, although its
    /// decoder keeps the buffer, so the number of such streams is limited instead.
    ///
    /// # Errors
    /// The caller has too many streams, or the budget is exhausted.
    #[allow(clippy::result_large_err)]
    pub fn charge_long_lived_stream(&self, caller: CallerId, body: Body) -> Result<Body, Status> {
        let mut streams = self.streams.locked();
        streams.retain(|_, token| Arc::strong_count(token) > 1);
        let token = streams.entry(caller).or_default();
        if Arc::strong_count(token) > STREAMS_MAX {
            return Err(too_many_requests_status(0));
        }
        self.wrap_body(caller, body, Some(token.clone()))
    }

    #[allow(clippy::result_large_err)]
    fn wrap_body(&self, caller: CallerId, body: Body, stream_token: Option<Arc<()>>) -> Result<Body, Status> {
        let mut charge = MemoryCharge { budget: self.clone(), caller, bytes: 0 };
        if !charge.try_set_bytes(BASE_BYTES) {
            return Err(too_many_requests_status(0));
        }
        Ok(Body::new(MeteredBody { body, charge, framing: MessageFraming::default(), stream_token }))
    }
}

struct MemoryCharge {
    budget: RequestMemoryBudget,
    caller: CallerId,
    bytes: usize,
}

impl MemoryCharge {
    /// Changes the charge to `bytes`, and returns `false` if the budget has no room. Lowering a charge always succeeds.
    fn try_set_bytes(&mut self, bytes: usize) -> bool {
        let BudgetLimits { identity_bytes, total_bytes } = self.budget.limits;
        let mut used = self.budget.used.locked();
        let caller_bytes = used.by_caller.get(&self.caller).copied().unwrap_or(0) - self.bytes + bytes;
        let total = used.total - self.bytes + bytes;
        let usable_limit =
            |limit: usize| if bytes > BASE_BYTES { limit - limit / SMALL_MESSAGE_RESERVE_DIVISOR } else { limit };
        if bytes > self.bytes && (caller_bytes > usable_limit(identity_bytes) || total > usable_limit(total_bytes)) {
            return false;
        }
        if caller_bytes == 0 {
            used.by_caller.remove(&self.caller);
        } else {
            used.by_caller.insert(self.caller, caller_bytes);
        }
        (used.total, self.bytes) = (total, bytes);
        true
    }
}

impl Drop for MemoryCharge {
    fn drop(&mut self) {
        self.try_set_bytes(0);
    }
}

/// Follows the lengths of gRPC messages through the frames of a body.
#[derive(Default, Debug)]
struct MessageFraming {
    prefix: Vec<u8>,
    /// Bytes that the current message still lacks.
    missing_bytes: usize,
    messages_started: usize,
}

impl MessageFraming {
    /// Returns the length of the longest message that begins in `data`.
    fn scan_frame(&mut self, mut data: &[u8]) -> usize {
        let mut longest = 0;
        loop {
            let skipped = self.missing_bytes.min(data.len());
            self.missing_bytes -= skipped;
            let rest = &data[skipped..];
            let (part, rest) = rest.split_at(rest.len().min(PREFIX_BYTES - self.prefix.len()));
            self.prefix.extend_from_slice(part);
            let [_, a, b, c, d] = self.prefix[..] else { return longest };
            self.prefix.clear();
            self.missing_bytes = usize::try_from(u32::from_be_bytes([a, b, c, d])).unwrap_or(usize::MAX);
            self.messages_started = self.messages_started.saturating_add(1);
            (longest, data) = (longest.max(self.missing_bytes), rest);
        }
    }
}

struct MeteredBody {
    body: Body,
    charge: MemoryCharge,
    framing: MessageFraming,
    stream_token: Option<Arc<()>>,
}

impl HttpBody for MeteredBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Self { body, charge, framing, stream_token } = self.get_mut();
        if framing.missing_bytes == 0 && charge.bytes > BASE_BYTES && stream_token.is_some() {
            charge.try_set_bytes(BASE_BYTES);
        }
        let frame = ready!(Pin::new(body).poll_frame(context));
        if let Some(Ok(frame)) = &frame
            && let Some(data) = frame.data_ref()
        {
            let messages_started = framing.messages_started;
            let longest = framing.scan_frame(data);
            // The decoder refuses an oversized message before it reserves memory, and that refusal is final, so nothing is
            // charged.
            if (charge.bytes + 1..=MESSAGE_BYTES_MAX).contains(&longest) && !charge.try_set_bytes(longest) {
                return Poll::Ready(Some(Err(too_many_requests_status(messages_started))));
            }
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

/// Builds the refusal. A service may already have acted on the request's `earlier` messages.
fn too_many_requests_status(earlier: usize) -> Status {
    let build_status = if earlier == 0 { refusal_status } else { unknown_outcome_status };
    build_status(Code::ResourceExhausted, Phrase("raft-too-many-unfinished-requests"), code::BUSY)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn message_lengths_are_found_however_the_frames_are_split() {
        let lengths = [0_u32, 3, 700, 0, 12];
        let message = |length: u32| [&[0][..], &length.to_be_bytes(), &vec![0xff; length as usize]].concat();
        let bytes = lengths.map(message).concat();
        for size in 1..bytes.len() + 1 {
            let mut framing = MessageFraming::default();
            let longest = bytes.chunks(size).map(|frame| framing.scan_frame(frame)).max();
            assert_eq!(
                (longest, framing.messages_started, framing.missing_bytes),
                (Some(700), lengths.len(), 0),
                "frames of {size}"
            );
        }
    }

    #[test]
    fn framing_never_panics_on_arbitrary_bytes() {
        let (mut framing, mut seed) = (MessageFraming::default(), 1_u32);
        for _ in 0..20_000 {
            seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let bytes = [0, 0, 0, 0, (seed >> 24) as u8 % 9, 0, 0, (seed >> 16) as u8];
            framing.scan_frame(&bytes[..(seed >> 8) as usize % 9]);
            assert!(framing.prefix.len() < PREFIX_BYTES);
            framing.missing_bytes %= 64;
        }
    }

    #[test]
    fn long_lived_streams_count_against_their_caller_until_they_end() {
        let budget = RequestMemoryBudget::new(BudgetLimits { identity_bytes: 16 * MIB, total_bytes: 24 * MIB });
        let fill = |caller| {
            Vec::from_iter(std::iter::from_fn(|| {
                budget.charge_long_lived_stream([caller; 16], Body::new(String::from("open"))).ok()
            }))
        };
        let held = [fill(1), fill(2), fill(1)];
        assert_eq!(held.each_ref().map(Vec::len), [STREAMS_MAX, STREAMS_MAX, 0]);
        drop(held);
        assert_eq!(fill(1).len(), STREAMS_MAX);
    }

    #[test]
    fn large_requests_are_limited_per_caller_and_leave_room_for_small_ones() {
        let limits = BudgetLimits { identity_bytes: 16 * MIB, total_bytes: 24 * MIB };
        let budget = RequestMemoryBudget::new(limits);
        let consume = |caller: u8, bytes| {
            let mut charge = MemoryCharge { budget: budget.clone(), caller: [caller; 16], bytes: 0 };
            charge.try_set_bytes(bytes).then_some(charge)
        };
        let fill = |caller| Vec::from_iter(std::iter::from_fn(|| consume(caller, 4 * MIB)));
        let (first, second) = (fill(1), fill(2));
        assert_eq!([first.len(), second.len(), fill(3).len()], [3, 2, 0]);
        assert!(consume(1, BASE_BYTES).is_some() && consume(3, BASE_BYTES).is_some());
        drop((first, second));
        assert_eq!(fill(3).len(), 3);
        assert!(budget.used.lock().unwrap().by_caller.is_empty());
    }
}
