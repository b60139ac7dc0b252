//! Replays the cluster's own order of requests. The audit trail gives each request's log index, the history gives its operation,
//! and `plantao_node_rules` computes the outcome that it must have had. Every response that a client got, and every node's final
//! data, must agree with the replay. The cost is linear in the length of the log.
//!
//! ```text
//! trail   … #118 request 7, version 4   #119 request 9, refused 1204 …
//! history   request 7 = amend record r, seen 3         ─► apply ─► confirmed, version 4 ─┬─ equals the trail?
//!                                                                                         ├─ equals what was told?
//! reads and agendas                                      rows at each index ──────────────┴─ were shown so?
//! ```

use super::model::is_request_level_refusal;
use super::{FakedSyncPeriod, Findings};
use crate::workload::history::{Booking, BookingState, Call, Operation, Outcome, Slot, WriteDeadline};
use crate::workload::refusal;
use plantao_client::Id;
use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, MoveAppointment, Overlap};
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::patients::RegisterPatient;
use plantao_node_rules::clinic::records::{AddRecord, AmendRecord};
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::command::{AppointmentState, Tag};
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::rows::WrappedKey;
use plantao_node_rules::{
    Actor, ActorId, AppointmentId, ClusterId, ClusterTime, Command, Envelope, Interval, KeyId, LogId, MemView, NodeId,
    Outcome as RuleOutcome, PatientId, PractitionerId, RecordId, RequestId, Role, RoomId, Sealed, UnitId, rows,
};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The audit trail's entry for one request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AuditedRequest {
    pub(crate) index: u64,
    pub(crate) at_ms: i64,
    pub(crate) request: Id,
    pub(crate) version: u32,
    /// The refusal code, or 0 if the request succeeded.
    pub(crate) refusal: u32,
    /// Whether an outbox delivered the request, in which case the client's deadline does not apply.
    pub(crate) is_delivery: bool,
}

/// The data that one node returns at the end of a run.
#[derive(Clone, Debug)]
pub(crate) struct NodeFinalState {
    /// The node's name.
    pub(crate) node: String,
    /// Every booking of the workload's units, by id.
    pub(crate) bookings: BTreeMap<Id, Booking>,
    /// The version and the document's number of every record of the workload. The number is `None` for a document that the
    /// workload did not write.
    pub(crate) records: BTreeMap<Id, (u32, Option<u64>)>,
}

/// A log index, and the bookings that an agenda showed from that index on.
type AgendaAtIndex = (u64, Vec<Booking>);

/// One version of a record in the log.
#[derive(Clone, Copy, Debug)]
struct RecordVersion {
    /// The log index that created the version.
    index: u64,
    version: u32,
    /// The number in the version's document.
    value: u64,
}

/// The result of replaying the log through the rules.
#[derive(Debug, Default)]
pub(crate) struct Replay {
    /// The audit trail entry that decided each request.
    decided: BTreeMap<Id, AuditedRequest>,
    /// The log index at which each request changed something, and a counter that orders the requests of one batch.
    effects: BTreeMap<Id, (u64, usize)>,
    /// Every version of each record, in order.
    records: BTreeMap<Id, Vec<RecordVersion>>,
    /// Every version of every booking with its log index, in log order.
    bookings: Vec<(u64, Booking)>,
}

impl Replay {
    /// Replays every request of the workload through the rules. `audit_trail` must be in log order.
    pub(crate) fn from_audit_trail(calls: &[Call], audit_trail: &[AuditedRequest], findings: &mut Findings) -> Self {
        let operations: BTreeMap<Id, &Operation> =
            calls.iter().filter_map(|call| Some((call.request?, &call.operation))).collect();
        let mut replay = Self::default();
        let mut rules = ModelCluster::new();
        for entry in audit_trail {
            let Some(operation) = operations.get(&entry.request) else { continue };
            if let Some(previous) = replay.decided.get(&entry.request) {
                // A second entry is valid for a duplicate that was refused as late, and for a booking that changes units.
                let is_same_entry = previous.index == entry.index && previous.refusal == entry.refusal;
                if !is_same_entry
                    && !is_request_level_refusal(entry.refusal)
                    && !is_request_level_refusal(previous.refusal)
                {
                    let (one, other) = (previous.index, entry.index);
                    findings.add_violation(
                        "once",
                        format!("request {} was applied at {one} and at {other}", entry.request),
                    );
                }
                if !is_request_level_refusal(previous.refusal) {
                    continue;
                }
            }
            replay.decided.insert(entry.request, *entry);
            if is_request_level_refusal(entry.refusal) {
                continue;
            }
            findings.replayed += 1;
            match rules.decide_request(entry, operation) {
                Ok(RuleDecision { refusal, version, changed })
                    if refusal == entry.refusal && (refusal > 0 || version == entry.version) =>
                {
                    let position = (entry.index, replay.effects.len());
                    replay.effects.extend(changed.then_some((entry.request, position)));
                }
                Ok(RuleDecision { refusal, version, .. }) => findings.add_violation(
                    "rules",
                    format!(
                        "at {}: the network says refusal {} version {}, the rules say {refusal} and {version}",
                        entry.index, entry.refusal, entry.version
                    ),
                ),
                Err(reason) => findings.add_violation("rules", format!("at {}: {reason}", entry.index)),
            }
            replay.store_object_version(entry, operation, &rules, findings);
        }
        replay
    }

    fn store_object_version(
        &mut self,
        entry: &AuditedRequest,
        operation: &Operation,
        rules: &ModelCluster,
        findings: &mut Findings,
    ) {
        let result = match operation {
            Operation::AddRecord { record, .. } | Operation::AmendRecord { record, .. } => {
                rules.read_record(*record).map(|row| {
                    let versions = self.records.entry(*record).or_default();
                    match row {
                        Some((version, value)) if versions.last().map(|last| last.version) != Some(version) => {
                            versions.push(RecordVersion { index: entry.index, version, value });
                        }
                        _ => {}
                    }
                })
            }
            Operation::Book { appointment, .. }
            | Operation::Move { appointment, .. }
            | Operation::Change { appointment, .. } => rules.read_booking(*appointment).map(|row| {
                if let Some(booking) = row.filter(|_| entry.refusal == 0) {
                    self.bookings.push((entry.index, booking));
                }
            }),
            _ => Ok(()),
        };
        if let Err(reason) = result {
            findings.add_violation("rules", format!("at {}: {reason}", entry.index));
        }
    }

    /// Checks the responses to writes against the audit trail, and the order of the writes.
    pub(crate) fn check_writes(&self, calls: &[Call], findings: &mut Findings) {
        for call in calls {
            let Some(request) = call.request else { continue };
            let describe = || format!("request {request}, told {:?}", call.outcome);
            let entry = self.decided.get(&request);
            // After a clock jump the trail's timestamps are ahead of the clients' clock, so a timely response outweighs a late
            // timestamp. Only the first call of a request is checked, not its repetitions.
            if let (Some(entry), Some(deadline)) = (entry, call.deadline)
                && !is_request_level_refusal(entry.refusal)
                && !call.again
                && !entry.is_delivery
                && !got_decision_in_time(call, deadline)
                && !is_from_clock_jump(entry.at_ms, deadline)
            {
                findings.require(entry.at_ms <= deadline.not_after_ms, "late", || {
                    format!("{} was decided {} ms after its time", describe(), entry.at_ms - deadline.not_after_ms)
                });
            }
            match (&call.outcome, entry) {
                (Outcome::Confirmed { .. }, None) => {
                    findings.add_violation("acknowledged", format!("{}: lost", describe()))
                }
                (Outcome::Confirmed { version, index, .. }, Some(entry)) => {
                    let fits = entry.refusal == 0 && entry.version == *version && entry.index <= *index;
                    findings.require(fits, "acknowledged", || format!("{}: the trail says {entry:?}", describe()));
                }
                // `check_repeated_requests` compares a repetition's response with the first response.
                (Outcome::Refused { .. } | Outcome::NotDone { .. }, Some(_)) if call.again => {}
                (Outcome::Refused { code, .. }, Some(entry)) => {
                    let fits = entry.refusal == *code || entry.refusal > 0 && is_request_level_refusal(*code);
                    findings.require(fits, "honest", || format!("{}: the trail says {entry:?}", describe()));
                }
                (Outcome::NotDone { .. } | Outcome::Forecast(_), Some(entry)) => {
                    findings.add_violation("honest", format!("{}: the trail says {entry:?}", describe()));
                }
                (Outcome::Unfit { .. }, _) => {
                    findings.add_violation("fit", format!("{}: a fault of the workload", describe()))
                }
                _ => {}
            }
        }
        self.check_real_time_order(calls, findings);
        check_repeated_requests(calls, findings);
    }

    /// Checks real-time order: a write that ended before another began precedes it in the log, and a read sees every write that
    /// ended before the read began.
    fn check_real_time_order(&self, calls: &[Call], findings: &mut Findings) {
        let log_index = |call: &Call| {
            let confirmed =
                matches!(call.outcome, Outcome::Confirmed { .. } | Outcome::Delivered { .. }) && !call.again;
            self.decided.get(&call.request?).filter(|_| confirmed).map(|entry| entry.index)
        };
        let mut ended_writes: Vec<(u64, u64)> =
            calls.iter().filter_map(|call| Some((call.returned_ns?, log_index(call)?))).collect();
        ended_writes.sort_unstable();
        let mut highest = 0;
        for (_, index) in &mut ended_writes {
            highest = highest.max(*index);
            *index = highest;
        }
        for call in calls {
            let ended_count = ended_writes.partition_point(|(returned, _)| *returned < call.invoked_ns);
            let Some((_, index_min)) = ended_count.checked_sub(1).and_then(|last| ended_writes.get(last)) else {
                continue;
            };
            let reflects = match &call.outcome {
                Outcome::Record { as_of, .. } | Outcome::Agenda { as_of, .. } if !call.operation.is_local_read() => {
                    as_of.index >= *index_min
                }
                _ => log_index(call).is_none_or(|index| index > *index_min),
            };
            findings.require(reflects, "order", || {
                format!("{:?} came after {index_min} was acknowledged, and was told {:?}", call.operation, call.outcome)
            });
        }
    }

    /// Checks that every read returned a state that existed in the log, at or after the index that the response names.
    pub(crate) fn check_reads(&self, calls: &[Call], findings: &mut Findings) {
        let mut agendas: BTreeMap<(Id, i64, i64), Vec<AgendaAtIndex>> = BTreeMap::new();
        for call in calls {
            let is_in_log = match (&call.operation, &call.outcome) {
                (Operation::ReadRecord { record, .. }, Outcome::Record { version, value, as_of }) => {
                    let versions = self.records.get(record).map(Vec::as_slice).unwrap_or_default();
                    let shown_position =
                        versions.iter().position(|it| it.version == *version && Some(it.value) == *value);
                    // The next version must not have existed yet at the index that the response names.
                    shown_position
                        .is_some_and(|position| versions.get(position + 1).is_none_or(|next| next.index > as_of.index))
                }
                (Operation::ListAgenda { unit, from_ms, to_ms, .. }, Outcome::Agenda { bookings, as_of }) => {
                    let states = agendas
                        .entry((*unit, *from_ms, *to_ms))
                        .or_insert_with(|| self.agenda_history(*unit, *from_ms, *to_ms));
                    let from = states.partition_point(|(index, _)| *index <= as_of.index).saturating_sub(1);
                    states.get(from..).unwrap_or_default().iter().any(|(_, state)| state == bookings)
                }
                _ => continue,
            };
            findings.reads_found += u64::from(is_in_log);
            findings.require(is_in_log, "reads", || {
                let (operation, outcome) = (&call.operation, &call.outcome);
                let answer = serde_json::to_string(&(operation, outcome)).unwrap_or_default();
                format!("at {} ns, never so in the log: {answer}", call.invoked_ns)
            });
        }
    }

    /// Returns an agenda's state after each change, with the change's log index. The first state is empty, at index 0.
    fn agenda_history(&self, unit: Id, from_ms: i64, to_ms: i64) -> Vec<AgendaAtIndex> {
        let shows = |slot: &Slot| slot.unit == unit && slot.start_ms < to_ms && from_ms < slot.end_ms;
        let mut current: BTreeMap<Id, Booking> = BTreeMap::new();
        let mut states = vec![(0, Vec::new())];
        for (index, booking) in &self.bookings {
            let changed = if shows(&booking.slot) {
                current.insert(booking.id, *booking) != Some(*booking)
            } else {
                current.remove(&booking.id).is_some()
            };
            if changed {
                states.push((*index, current.values().copied().collect()));
            }
        }
        states
    }

    /// Checks that a node's final data equals the replay: every acknowledged write is present, and no refused one.
    pub(crate) fn check_final_state(&self, state: &NodeFinalState, findings: &mut Findings) {
        findings.compared += 1;
        let expected: BTreeMap<Id, Booking> = self.bookings.iter().map(|(_, booking)| (booking.id, *booking)).collect();
        compare_rows(&state.node, "booking", &expected, &state.bookings, findings);
        let last = |versions: &Vec<RecordVersion>| versions.last().map(|it| (it.version, Some(it.value)));
        let expected = self.records.iter().filter_map(|(record, versions)| Some((*record, last(versions)?))).collect();
        compare_rows(&state.node, "record", &expected, &state.records, findings);
        let bookings: Vec<Booking> = state.bookings.values().copied().collect();
        if let Some((one, other)) = super::model::find_double_booking(&bookings) {
            findings.add_violation("double booking", format!("{} has {} and {}", state.node, one.id, other.id));
        }
    }

    /// The log index at which a request changed something, and a number that orders the requests of one batch.
    pub(crate) fn log_position_of_effect(&self, request: Id) -> Option<(u64, usize)> {
        self.effects.get(&request).copied()
    }

    /// Whether the rules decided a request as its client sent it, and not from an outbox.
    pub(crate) fn is_decided_bypassing_outbox(&self, request: Id) -> bool {
        self.decided.get(&request).is_some_and(|entry| !entry.is_delivery && !is_request_level_refusal(entry.refusal))
    }

    /// Returns the code with which the rules refused a request.
    pub(crate) fn refusal_code(&self, request: Id) -> Option<u32> {
        let refusal = self.decided.get(&request)?.refusal;
        (refusal > 0 && !is_request_level_refusal(refusal)).then_some(refusal)
    }

    /// Whether the object of a write has what the write asked for, at one of these versions.
    pub(crate) fn has_requested_state(&self, operation: &Operation, versions: &RangeInclusive<u32>) -> bool {
        let bookings = self.bookings.iter().map(|(_, booking)| booking);
        let mut bookings = bookings.filter(|it| Some(it.id) == operation.object_id() && versions.contains(&it.version));
        match operation {
            Operation::AddRecord { record, value, .. } | Operation::AmendRecord { record, value, .. } => {
                let mut all = self.records.get(record).into_iter().flatten();
                all.any(|it| versions.contains(&it.version) && it.value == *value)
            }
            Operation::Book { slot, .. } | Operation::Move { slot, .. } => bookings.any(|it| it.slot == *slot),
            // A closed visit has also passed through the arrival.
            Operation::Change { to, .. } => {
                bookings.any(|it| it.stage == *to || (*to, it.stage) == (BookingState::Arrived, BookingState::Closed))
            }
            // Nothing amends what the workload registers.
            _ => versions.contains(&1),
        }
    }

    /// Returns the ids of the records in the log.
    pub(crate) fn record_ids(&self) -> impl Iterator<Item = Id> + '_ {
        self.records.keys().copied()
    }
}

fn compare_rows<T: PartialEq + std::fmt::Debug>(
    node: &str,
    what: &str,
    expected: &BTreeMap<Id, T>,
    actual: &BTreeMap<Id, T>,
    findings: &mut Findings,
) {
    for (id, row) in expected {
        let actual_row = actual.get(id);
        findings
            .require(actual_row == Some(row), "end", || format!("{node}: {what} {id} is {actual_row:?}, not {row:?}"));
    }
    for id in actual.keys().filter(|id| !expected.contains_key(*id)) {
        findings.add_violation("end", format!("{node}: {what} {id} is there, and was never written"));
    }
}

/// Checks that a repeated request gets the same response as the first time.
fn check_repeated_requests(calls: &[Call], findings: &mut Findings) {
    let mut first: BTreeMap<Id, &Outcome> = BTreeMap::new();
    for call in calls {
        let Some(request) = call.request else { continue };
        if !call.again {
            first.insert(request, &call.outcome);
            continue;
        }
        let same = match (first.get(&request), &call.outcome) {
            (Some(Outcome::Confirmed { version, changed, .. }), Outcome::Confirmed { version: v, changed: c, .. }) => {
                (version, changed) == (v, c)
            }
            (Some(Outcome::Refused { code, .. }), Outcome::Refused { code: again, .. }) => {
                code == again || *again == refusal::EXPIRED
            }
            (_, Outcome::Refused { code, .. }) => *code == refusal::EXPIRED,
            (_, Outcome::Unknown | Outcome::NotDone { .. }) => true,
            _ => false,
        };
        findings.require(same, "repetition", || {
            format!("request {request} was told {:?}, and again {:?}", first.get(&request), call.outcome)
        });
    }
}

/// Whether a timestamp comes from a clock jump. After all clocks have jumped ahead and returned, cluster time stands still for
/// the rest of the run, so such a timestamp does not tell when a request was decided.
fn is_from_clock_jump(at_ms: i64, deadline: WriteDeadline) -> bool {
    const TIME_FROZEN_MS_MAX: i64 = 600_000;
    crate::faults::kinds::CLOCK_JUMPS_MS
        .iter()
        .any(|jump| (jump - TIME_FROZEN_MS_MAX..=*jump).contains(&(at_ms - deadline.not_after_ms)))
}

fn got_decision_in_time(call: &Call, deadline: WriteDeadline) -> bool {
    let is_decision = match call.outcome {
        Outcome::Confirmed { .. } => true,
        Outcome::Refused { code, .. } => !is_request_level_refusal(code),
        _ => false,
    };
    let end_ns = call.invoked_ns + deadline.lifetime_ms.unsigned_abs() * 1_000_000;
    is_decision && call.returned_ns.is_some_and(|returned_ns| returned_ns <= end_ns)
}

/// The number of reads of each version of a record according to the audit trail.
pub(crate) type AuditedRecordReads = BTreeMap<(Id, u32), u64>;

/// Checks that every read of a record is in the audit trail, unless the serving node's disk faked its syncs at that time.
pub(crate) fn check_reads_are_audited(
    calls: &[Call],
    audited: &AuditedRecordReads,
    faked_syncs: &[FakedSyncPeriod],
    findings: &mut Findings,
) {
    let mut read_counts = AuditedRecordReads::new();
    for call in calls {
        if let (Operation::ReadRecord { record, .. }, Outcome::Record { version, as_of, .. }) =
            (&call.operation, &call.outcome)
            && !faked_syncs
                .iter()
                .any(|period| period.may_lose_read(Some(as_of.node), call.returned_ns.unwrap_or(call.invoked_ns)))
        {
            *read_counts.entry((*record, *version)).or_default() += 1;
        }
    }
    for ((record, version), count) in read_counts {
        let audited = audited.get(&(record, version)).copied().unwrap_or(0);
        findings.require(audited >= count, "noted", || {
            format!("record {record} was shown in version {version} {count} times, and the trail knows of {audited}")
        });
    }
}

/// The rules' decision on a request.
struct RuleDecision {
    /// The refusal code, or 0 if the request succeeded.
    refusal: u32,
    version: u32,
    changed: bool,
}

/// The in-memory rows of a model cluster, to which the workload's requests are applied in log order.
struct ModelCluster {
    view: MemView,
}

impl ModelCluster {
    /// The log index of the synthetic `CreateCluster` entry. Every real request has a higher index.
    const FIRST_INDEX: u64 = 1;

    fn new() -> Self {
        let mut rules = Self { view: MemView::default() };
        let node = NodeDescription {
            name: "caos".to_owned(),
            site: "caos".to_owned(),
            country: "BR".to_owned(),
            medium: "ssd".to_owned(),
            peer_address: "127.0.0.1:1".to_owned(),
            keyed: true,
            voter: true,
        };
        let command = Command::CreateCluster(CreateCluster {
            cluster_id: ClusterId::from_bytes([1; 16]),
            name: "caos".to_owned(),
            recovery_slot: fake_ciphertext(),
            epoch_key: fake_ciphertext(),
            search_key: fake_wrapped_key(1),
            tag_key: fake_wrapped_key(2),
            first_node: node,
            level: None,
        });
        let first_entry = AuditedRequest {
            index: Self::FIRST_INDEX,
            at_ms: 0,
            request: Id::from_bytes([1; 16]),
            version: 0,
            refusal: 0,
            is_delivery: false,
        };
        // The result is ignored: if the creation failed, every later request would be refused and reported.
        let _ = rules.apply(&first_entry, Role::Node, command);
        rules
    }

    fn decide_request(&mut self, entry: &AuditedRequest, operation: &Operation) -> Result<RuleDecision, String> {
        let command = to_command(operation).ok_or_else(|| "a read has no place in the log".to_owned())?;
        self.apply(entry, Role::Integration, command)
    }

    fn apply(&mut self, entry: &AuditedRequest, role: Role, command: Command) -> Result<RuleDecision, String> {
        let at = ClusterTime::saturating_from_millis(entry.at_ms);
        let envelope = Envelope {
            request_id: RequestId::from_bytes(*entry.request.as_bytes()),
            content_tag: Tag([1; 32]),
            actor: Actor { id: ActorId::from_bytes([1; 16]), role, unit: None, via_program: None },
            via: NodeId(1),
            not_after: ClusterTime::saturating_from_millis(entry.at_ms.saturating_add(Envelope::LIFETIME_MS)),
            proposed_at: at,
            command,
        };
        let log_id = LogId { term: 1, index: entry.index };
        let applied = plantao_node_rules::apply(&self.view, log_id, &envelope).map_err(|fault| fault.to_string())?;
        self.view.write(&applied.changes);
        Ok(match applied.outcome {
            RuleOutcome::Confirmed { version, changed, .. } => RuleDecision { refusal: 0, version, changed },
            RuleOutcome::ConfirmedWithConflict { .. } | RuleOutcome::Batch(_) => {
                RuleDecision { refusal: 0, version: 1, changed: true }
            }
            RuleOutcome::Rejected(rejection) => RuleDecision { refusal: rejection.code(), version: 0, changed: false },
        })
    }

    fn read_record(&self, record: Id) -> Result<Option<(u32, u64)>, String> {
        let id = RecordId::from_bytes(*record.as_bytes());
        let Some(row) = rows::record(&self.view, id).map_err(|fault| fault.to_string())? else { return Ok(None) };
        let version = rows::record_version(&self.view, id, row.version).map_err(|fault| fault.to_string())?;
        let number = version.and_then(|version| Some(u64::from_be_bytes(version.content.as_bytes().try_into().ok()?)));
        Ok(number.map(|number| (row.version, number)))
    }

    fn read_booking(&self, appointment: Id) -> Result<Option<Booking>, String> {
        let id = AppointmentId::from_bytes(*appointment.as_bytes());
        let row = rows::appointment(&self.view, id).map_err(|fault| fault.to_string())?;
        Ok(row.map(|row| Booking {
            id: appointment,
            patient: Id::from_bytes(*row.patient.as_bytes()),
            slot: Slot {
                unit: Id::from_bytes(*row.slot.unit.as_bytes()),
                practitioner: Id::from_bytes(*row.slot.practitioner.as_bytes()),
                room: Id::from_bytes(*row.slot.room.as_bytes()),
                start_ms: row.slot.interval.start.millis(),
                end_ms: row.slot.interval.end.millis(),
            },
            stage: match row.state {
                AppointmentState::Booked => BookingState::Booked,
                AppointmentState::Arrived => BookingState::Arrived,
                AppointmentState::Closed => BookingState::Closed,
                AppointmentState::Cancelled => BookingState::Cancelled,
                AppointmentState::NoShow => BookingState::NoShow,
            },
            version: row.version,
        }))
    }
}

fn fake_ciphertext() -> Sealed {
    Sealed(b"caos".to_vec())
}

fn fake_wrapped_key(n: u8) -> WrappedKey {
    WrappedKey { key_id: KeyId::from_bytes([n; 16]), epoch: 1, frame: fake_ciphertext() }
}

fn to_rules_slot(slot: &Slot) -> plantao_node_rules::clinic::agenda::Slot {
    plantao_node_rules::clinic::agenda::Slot {
        unit: UnitId::from_bytes(*slot.unit.as_bytes()),
        practitioner: PractitionerId::from_bytes(*slot.practitioner.as_bytes()),
        room: RoomId::from_bytes(*slot.room.as_bytes()),
        interval: Interval {
            start: ClusterTime::saturating_from_millis(slot.start_ms),
            end: ClusterTime::saturating_from_millis(slot.end_ms),
        },
    }
}

/// Converts a request to its command, with the document's number in place of encrypted content. Returns `None` for reads.
fn to_command(operation: &Operation) -> Option<Command> {
    let unit_of = |id: &Id| UnitId::from_bytes(*id.as_bytes());
    let number = |value: &u64| Sealed(value.to_be_bytes().to_vec());
    Some(match operation {
        Operation::RegisterUnit { unit, slug } => Command::RegisterUnit(RegisterUnit {
            unit: unit_of(unit),
            slug: slug.clone(),
            key: fake_wrapped_key(3),
            content: fake_ciphertext(),
        }),
        Operation::RegisterPractitioner { practitioner, unit } => Command::RegisterPractitioner(RegisterPractitioner {
            practitioner: PractitionerId::from_bytes(*practitioner.as_bytes()),
            unit: unit_of(unit),
            content: fake_ciphertext(),
        }),
        Operation::RegisterRoom { room, unit } => Command::RegisterRoom(RegisterRoom {
            room: RoomId::from_bytes(*room.as_bytes()),
            unit: unit_of(unit),
            content: fake_ciphertext(),
        }),
        Operation::RegisterPatient { patient, unit } => Command::RegisterPatient(RegisterPatient {
            patient: PatientId::from_bytes(*patient.as_bytes()),
            unit: unit_of(unit),
            key: fake_wrapped_key(4),
            tokens: Vec::new(),
            content: fake_ciphertext(),
        }),
        Operation::AddRecord { record, patient, unit, value } => Command::AddRecord(AddRecord {
            record: RecordId::from_bytes(*record.as_bytes()),
            patient: PatientId::from_bytes(*patient.as_bytes()),
            unit: unit_of(unit),
            kind: "Observation".to_owned(),
            authored_at: ClusterTime::saturating_from_millis(0),
            content: number(value),
        }),
        Operation::AmendRecord { record, seen, value } => Command::AmendRecord(AmendRecord {
            record: RecordId::from_bytes(*record.as_bytes()),
            seen_version: *seen,
            reason: fake_ciphertext(),
            content: number(value),
            authored_at: None,
        }),
        Operation::Book { appointment, patient, slot } => Command::Book(Book {
            appointment: AppointmentId::from_bytes(*appointment.as_bytes()),
            patient: PatientId::from_bytes(*patient.as_bytes()),
            slot: to_rules_slot(slot),
            overlap: Overlap::Refuse,
            content: fake_ciphertext(),
            tokens: None,
        }),
        Operation::Move { appointment, seen, slot } => Command::MoveAppointment(MoveAppointment {
            appointment: AppointmentId::from_bytes(*appointment.as_bytes()),
            seen_version: *seen,
            slot: to_rules_slot(slot),
            overlap: Overlap::Refuse,
        }),
        Operation::Change { appointment, seen, to } => Command::ChangeAppointmentState(ChangeAppointmentState {
            appointment: AppointmentId::from_bytes(*appointment.as_bytes()),
            seen_version: *seen,
            state: match to {
                BookingState::Booked => AppointmentState::Booked,
                BookingState::Arrived => AppointmentState::Arrived,
                BookingState::Closed => AppointmentState::Closed,
                BookingState::Cancelled => AppointmentState::Cancelled,
                BookingState::NoShow => AppointmentState::NoShow,
            },
            reason: Sealed(Vec::new()),
        }),
        Operation::ReadRecord { .. } | Operation::ListAgenda { .. } => return None,
    })
}

#[cfg(test)]
pub(super) mod tests;
