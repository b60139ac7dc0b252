//! The history of a run: each client's requests and responses, with timestamps from the real or the simulated world. The checks
//! work on this history, which knows nothing of clocks or networks.
//!
//! ```text
//! {"at_ns":1203,"client":2,"call":17,"invoked":{"amend_record":{"record":"…","seen":3,"value":8589934609}},"request":"…"}
//! {"at_ns":1950,"client":2,"call":17,"returned":{"confirmed":{"version":4,"changed":true,"index":118}}}
//! ```
//! A provisional answer leaves its call open. The call's [`OutboxResult`] closes it, and stands beside the answer as `"fate"`.
//!
//! A history file holds only opaque ids and numbers. A document is identified by the number that it contains.

use plantao_client::Id;
use serde::Serialize;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::{Arc, Mutex, PoisonError};

/// Maximum number of calls in a history, about half an hour of a fast simulation. Clients make no further calls.
pub(crate) const CALLS_MAX: usize = 1_000_000;

/// Where and when a booking takes place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub(crate) struct Slot {
    pub(crate) unit: Id,
    pub(crate) practitioner: Id,
    pub(crate) room: Id,
    /// Milliseconds since 1970 UTC. The end is exclusive.
    pub(crate) start_ms: i64,
    pub(crate) end_ms: i64,
}

impl Slot {
    /// Whether the two slots overlap in time.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.start_ms < other.end_ms && other.start_ms < self.end_ms
    }
}

/// The state of a booking.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BookingState {
    Booked,
    Arrived,
    Closed,
    Cancelled,
    NoShow,
}

impl BookingState {
    /// Whether a booking in this state occupies its slot.
    pub(crate) const fn occupies_slot(self) -> bool {
        matches!(self, Self::Booked | Self::Arrived | Self::Closed)
    }
}

/// A booking as an agenda shows it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub(crate) struct Booking {
    pub(crate) id: Id,
    pub(crate) patient: Id,
    pub(crate) slot: Slot,
    pub(crate) stage: BookingState,
    pub(crate) version: u32,
}

/// A client's request. `value` is the number inside a document, and is unique for each write.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Operation {
    RegisterUnit { unit: Id, slug: String },
    RegisterPractitioner { practitioner: Id, unit: Id },
    RegisterRoom { room: Id, unit: Id },
    RegisterPatient { patient: Id, unit: Id },
    AddRecord { record: Id, patient: Id, unit: Id, value: u64 },
    AmendRecord { record: Id, seen: u32, value: u64 },
    ReadRecord { record: Id, local: bool },
    Book { appointment: Id, patient: Id, slot: Slot },
    Move { appointment: Id, seen: u32, slot: Slot },
    Change { appointment: Id, seen: u32, to: BookingState },
    ListAgenda { unit: Id, from_ms: i64, to_ms: i64, local: bool },
}

impl Operation {
    pub(crate) const fn is_read(&self) -> bool {
        matches!(self, Self::ReadRecord { .. } | Self::ListAgenda { .. })
    }

    /// The record or booking that the operation writes.
    pub(crate) const fn object_id(&self) -> Option<Id> {
        match self {
            Self::AddRecord { record, .. } | Self::AmendRecord { record, .. } => Some(*record),
            Self::Book { appointment, .. } | Self::Move { appointment, .. } | Self::Change { appointment, .. } => {
                Some(*appointment)
            }
            _ => None,
        }
    }

    /// The version that a change expects its object to have.
    pub(crate) const fn seen_version_mut(&mut self) -> Option<&mut u32> {
        match self {
            Self::AmendRecord { seen, .. } | Self::Move { seen, .. } | Self::Change { seen, .. } => Some(seen),
            _ => None,
        }
    }

    /// Whether this is a local read, whose response may be stale.
    pub(crate) const fn is_local_read(&self) -> bool {
        matches!(self, Self::ReadRecord { local: true, .. } | Self::ListAgenda { local: true, .. })
    }
}

/// The node that answered a read, and the log index that it says the response reflects.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct AsOf {
    pub(crate) index: u64,
    pub(crate) node: u64,
}

/// The response that a client received.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    /// The write took effect. `index` is the log index of the decision, or of a later entry that repeated the response.
    Confirmed { version: u32, changed: bool, index: u64 },
    /// The cluster refused the write.
    Refused { code: u32, current_version: Option<u32>, holder: Option<Id>, index: u64 },
    /// A record that was read. `value` is `None` if this workload did not write the document.
    Record { version: u32, value: Option<u64>, as_of: AsOf },
    /// The object does not exist.
    Absent,
    /// An agenda, sorted by id.
    Agenda { bookings: Vec<Booking>, as_of: AsOf },
    /// The client library says that the write was never proposed, or a read got no response.
    NotDone { code: Option<u32> },
    /// The request or the identity is invalid, which is a bug in the workload.
    Unfit { code: Option<u32> },
    /// No response arrived. The write may have been applied, may be applied later, or may never be applied.
    Unknown,
    /// The write waits in one node's outbox. Unlike an unknown call, it must be decided exactly once.
    Provisional { version: u32, changed: bool },
    /// A refusal or a read based on one node's provisional state. The call had no effect, and says nothing about the cluster.
    Forecast(Box<Outcome>),
    /// Never sent to a client. The checks replace `Provisional` with this if the request took effect at `index`.
    Delivered { version: u32, index: u64 },
    /// Never sent to a client. The checks replace `Provisional` with this if the request had no effect.
    WithoutEffect,
}

/// The final result of a request that was in an outbox, as the cluster reports it at the end of the run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OutboxResult {
    /// The request was applied, and `version` replaces the provisional version.
    Confirmed { version: u32 },
    /// The cluster refused the request with `code`, and the pending item `item` waits for a person.
    Pending { item: Id, code: u32 },
}

/// The deadline after which a write must not be applied.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WriteDeadline {
    /// The deadline, in milliseconds since 1970 UTC.
    pub(crate) not_after_ms: i64,
    /// The time from the first attempt to the deadline.
    pub(crate) lifetime_ms: i64,
}

/// One request of a client, with its response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Call {
    pub(crate) client: u32,
    /// The request id of a write; `None` for a read.
    pub(crate) request: Option<Id>,
    /// The deadline of a write; `None` for a read.
    pub(crate) deadline: Option<WriteDeadline>,
    /// The call repeats a request that was already answered, so it is not a new write.
    pub(crate) again: bool,
    /// The client accepts provisional responses.
    pub(crate) accepts_provisional: bool,
    pub(crate) operation: Operation,
    pub(crate) invoked_ns: u64,
    /// `None` while the call is in flight, or if the run ended first.
    pub(crate) returned_ns: Option<u64>,
    pub(crate) outcome: Outcome,
    /// `None` until the run ends, and for a request that no outbox delivered.
    pub(crate) fate: Option<OutboxResult>,
}

impl Call {
    /// The log index in the call's confirmation, if the call was confirmed.
    pub(crate) const fn confirmed_index(&self) -> Option<u64> {
        match self.outcome {
            Outcome::Confirmed { index, .. } => Some(index),
            _ => None,
        }
    }
}

/// Records the calls of all clients. Clones write into the same history.
#[derive(Clone, Debug, Default)]
pub(crate) struct HistoryRecorder {
    calls: Arc<Mutex<Vec<Call>>>,
}

/// A handle to a recorded call that still awaits its response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingCall {
    position: usize,
}

impl HistoryRecorder {
    /// Records the start of a call. Returns `None` if the history is full; the client must then not make the call.
    pub(crate) fn begin_call(&self, call: Call) -> Option<PendingCall> {
        self.with_calls(|calls| {
            let index = calls.len();
            (index < CALLS_MAX).then(|| calls.push(call))?;
            Some(PendingCall { position: index })
        })
    }

    /// Records the response to a call.
    pub(crate) fn end_call(&self, pending: PendingCall, outcome: Outcome, now_ns: u64) {
        self.with_calls(|calls| {
            if let Some(call) = calls.get_mut(pending.position) {
                call.outcome = outcome;
                call.returned_ns = Some(now_ns);
            }
        });
    }

    /// Records the final results of requests that were in outboxes.
    pub(crate) fn record_outbox_results(&self, results: &BTreeMap<Id, OutboxResult>) {
        self.with_calls(|calls| {
            for call in calls {
                call.fate = call.request.and_then(|request| results.get(&request).copied());
            }
        });
    }

    /// Returns the numbers of started calls and of confirmed writes.
    pub(crate) fn started_and_confirmed_counts(&self) -> (usize, usize) {
        self.with_calls(|calls| {
            let confirmed = calls.iter().filter(|call| call.confirmed_index().is_some()).count();
            (calls.len(), confirmed)
        })
    }

    /// Counts the confirmed writes that began at `since_ns` or later.
    pub(crate) fn count_confirmed_since(&self, since_ns: u64) -> usize {
        self.with_calls(|calls| {
            let since = calls.partition_point(|call| call.invoked_ns < since_ns);
            calls.get(since..).unwrap_or_default().iter().filter(|call| call.confirmed_index().is_some()).count()
        })
    }

    /// The id of the write that this client has in flight, if any.
    pub(crate) fn request_in_flight(&self, client: u32) -> Option<Id> {
        self.with_calls(|calls| {
            let last = calls.iter().rfind(|call| call.client == client)?;
            last.request.filter(|_| last.returned_ns.is_none())
        })
    }

    /// All calls so far, in the order in which they began.
    pub(crate) fn calls(&self) -> Vec<Call> {
        self.with_calls(|calls| calls.clone())
    }

    fn with_calls<T>(&self, action: impl FnOnce(&mut Vec<Call>) -> T) -> T {
        // Each change pushes or completes one call, so the history is consistent even if the lock is poisoned.
        action(&mut self.calls.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

#[derive(Serialize)]
struct HistoryEvent<'a> {
    at_ns: u64,
    client: u32,
    call: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    invoked: Option<&'a Operation>,
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<Id>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    again: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    returned: Option<&'a Outcome>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fate: Option<OutboxResult>,
}

/// Writes one JSON line per event, ordered by time and then by call.
pub(crate) fn write_history(calls: &[Call], mut writer: impl Write) -> io::Result<()> {
    let mut lines = Vec::new();
    for (nth, call) in calls.iter().enumerate() {
        let line = HistoryEvent {
            at_ns: 0,
            client: call.client,
            call: nth,
            invoked: None,
            request: None,
            again: false,
            returned: None,
            fate: None,
        };
        let invoked = Some(&call.operation);
        let (request, again) = (call.request, call.again);
        lines.push(HistoryEvent { at_ns: call.invoked_ns, invoked, request, again, ..line });
        if let Some(returned_ns) = call.returned_ns {
            lines.push(HistoryEvent { at_ns: returned_ns, returned: Some(&call.outcome), fate: call.fate, ..line });
        }
    }
    lines.sort_by_key(|line| (line.at_ns, line.call, line.returned.is_some()));
    for line in lines {
        serde_json::to_writer(&mut writer, &line)?;
        writer.write_all(b"\n")?;
    }
    writer.flush()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn id(n: u8) -> Id {
        Id::from_bytes([n; 16])
    }

    /// A call of client 0 from `from` to `to`.
    pub(crate) fn call(from: u64, to: Option<u64>, operation: Operation, outcome: Outcome) -> Call {
        Call {
            client: 0,
            request: None,
            deadline: None,
            again: false,
            accepts_provisional: false,
            operation,
            invoked_ns: from,
            returned_ns: to,
            outcome,
            fate: None,
        }
    }

    #[test]
    fn events_are_written_in_the_order_of_time() {
        let read = || Operation::ReadRecord { record: id(1), local: false };
        let recorder = HistoryRecorder::default();
        let first = recorder.begin_call(call(10, None, read(), Outcome::Unknown)).unwrap();
        let second = recorder.begin_call(call(20, None, read(), Outcome::Unknown)).unwrap();
        recorder.end_call(second, Outcome::Absent, 30);
        recorder.end_call(first, Outcome::NotDone { code: Some(2101) }, 40);
        let mut text = Vec::new();
        write_history(&recorder.calls(), &mut text).unwrap();
        let lines: Vec<serde_json::Value> =
            text.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok()).collect();
        let order: Vec<_> = lines.iter().map(|line| (line["at_ns"].as_u64(), line["call"].as_u64())).collect();
        assert_eq!(order, [(10, 0), (20, 1), (30, 1), (40, 0)].map(|(time_ns, call)| (Some(time_ns), Some(call))));
        assert_eq!(lines[2]["returned"], "absent");
        assert_eq!(lines[3]["returned"]["not_done"]["code"], 2101);
        assert_eq!(recorder.started_and_confirmed_counts(), (2, 0));
    }

    #[test]
    fn confirmed_writes_are_counted_from_a_given_time() {
        let recorder = HistoryRecorder::default();
        let confirmed = || Outcome::Confirmed { version: 1, changed: true, index: 9 };
        let write = || Operation::RegisterRoom { room: id(1), unit: id(2) };
        for from in [5, 10, 15] {
            recorder.begin_call(call(from, Some(from + 1), write(), confirmed())).unwrap();
        }
        assert_eq!((recorder.count_confirmed_since(10), recorder.count_confirmed_since(16)), (2, 0));
    }
}
