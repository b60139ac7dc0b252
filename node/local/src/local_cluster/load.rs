//! A steady test load. It sends bookings and records at a fixed rate, whatever happens to the nodes, and remembers
//! every acknowledged write so that [`super::checks`] can look for it afterwards.
//!
//! ```text
//! nth           0        1                    2        3        4 ...
//! contended     book A   book B, same slot    record   record   book A ...
//! ordinary      book     book                 book     record   book ...
//! ```
//! Of A and B, sent through different nodes at almost the same time, at most one may ever be acknowledged.

use super::{CLUSTER_TIME_MAX, Error, sleep_or_time_out};
use bytes::Bytes;
use plantao_client::retry::RetryPolicy;
use plantao_client::services::WriteConfirmation;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};
use tokio::task::{JoinHandle, JoinSet};

/// The load books from 2100-01-01T00:00:00Z on, where a clinic's data has no bookings.
const AGENDA_START_MS: i64 = 4_102_444_800_000;
const SLOT_MS: i64 = 15 * 60 * 1_000;
/// The number of professionals, and likewise of rooms and of patients.
const COLUMNS: usize = 4;
/// A write is retried under its request id for this long, which exceeds every outage that the tests cause.
const WRITE_LIFETIME: Duration = Duration::from_secs(300);
/// The limit on the writes of one load, which bounds the ledger's memory.
const WRITES_MAX: u64 = 1_000_000;

/// The mix of writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WriteMix {
    /// Pairs of bookings that compete for one slot, and as many records. This mix looks for safety violations.
    Contended,
    /// Three bookings of free slots, then a record. This mix models an ordinary day, so its latencies can be compared.
    Ordinary,
}

/// The rate and the mix of a load.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LoadOptions {
    pub work: WriteMix,
    /// The interval at which writes start.
    pub every: Duration,
    /// The limit on writes in flight. No write starts while the limit is reached.
    pub in_flight_max: usize,
}

impl Default for LoadOptions {
    /// Starts a contended write every 5 ms, with up to 512 in flight, which covers an outage of more than two seconds.
    fn default() -> Self {
        Self { work: WriteMix::Contended, every: Duration::from_millis(5), in_flight_max: 512 }
    }
}

/// The unit, professionals, rooms and patients that the load creates for itself, so that it touches no clinic's data.
#[derive(Clone, Debug)]
pub struct LoadFixture {
    work: WriteMix,
    unit: Id,
    practitioners: Vec<Id>,
    rooms: Vec<Id>,
    patients: Vec<Id>,
}

impl LoadFixture {
    pub fn unit(&self) -> Id {
        self.unit
    }

    pub fn patients(&self) -> &[Id] {
        &self.patients
    }
}

/// The kind of object that a write created.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ObjectKind {
    /// A booking, whose slot is derived from the write's number.
    Booking,
    /// A record, whose document is derived from the write's number.
    Record,
}

/// A write that was acknowledged.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AcknowledgedWrite {
    /// The id of the created object.
    pub id: Id,
    pub object_kind: ObjectKind,
    /// The write's number in the load.
    pub nth: u64,
    /// The log index of the write.
    pub index: u64,
    /// The time of the first attempt.
    pub sent: Instant,
    /// The time of the acknowledgement.
    pub at: Instant,
    pub attempts: u32,
}

/// The outcomes of all writes so far.
#[derive(Clone, Debug, Default)]
pub struct WriteLedger {
    pub acknowledged: Vec<AcknowledgedWrite>,
    /// The number of bookings refused because the slot was taken.
    pub refused: u64,
    /// The objects of writes whose outcome was still unknown at their deadline. They may or may not be stored.
    pub undecided: Vec<Id>,
    /// The number of writes refused for another reason, or not sent. Each is a fault of the load or of the cluster.
    pub failed: u64,
    /// The error of the first failed write.
    pub first_failure: Option<String>,
}

/// A period without any acknowledgement.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Interruption {
    /// The last acknowledgement before the gap.
    pub from: Instant,
    /// The first acknowledgement after the gap.
    pub to: Instant,
}

impl Interruption {
    pub fn length(&self) -> Duration {
        self.to.saturating_duration_since(self.from)
    }
}

impl WriteLedger {
    /// Returns the longest gap between acknowledgements that ends after `since`, or `None` if there is no such gap.
    pub fn longest_interruption(&self, since: Instant) -> Option<Interruption> {
        let mut times: Vec<Instant> = self.acknowledged.iter().map(|done| done.at).collect();
        times.sort_unstable();
        let pairs = times.windows(2).filter(|pair| pair[1] > since);
        let longest = pairs.max_by_key(|pair| pair[1].duration_since(pair[0]))?;
        Some(Interruption { from: longest[0], to: longest[1] })
    }

    fn acknowledged_since(&self, since: Instant) -> usize {
        self.acknowledged.iter().rev().filter(|done| done.at > since).count()
    }
}

#[derive(Debug, Default)]
struct LoadState {
    ledger: Mutex<WriteLedger>,
    stopping: AtomicBool,
    is_paused: AtomicBool,
}

impl LoadState {
    fn with_ledger<T>(&self, look: impl FnOnce(&mut WriteLedger) -> T) -> T {
        // A poisoned lock is harmless, because each change is a single push or addition.
        look(&mut self.ledger.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// A running load. Dropping it stops it at once.
#[derive(Debug)]
pub struct WriteLoad {
    fixture: LoadFixture,
    shared: Arc<LoadState>,
    sending: JoinHandle<()>,
}

impl Drop for WriteLoad {
    fn drop(&mut self) {
        self.sending.abort();
    }
}

impl WriteLoad {
    /// Registers the load's own data, and starts sending writes round-robin through the endpoints of `client`.
    pub async fn start(client: &Cluster, options: &LoadOptions) -> Result<Self, Error> {
        let stage = Box::pin(LoadFixture::register(client, options.work)).await.map_err(Error::Call)?;
        let shared = Arc::new(LoadState::default());
        let policy = RetryPolicy { write_lifetime: WRITE_LIFETIME, ..RetryPolicy::default() };
        let endpoints = client.addresses().len();
        let clients = (0..endpoints).map(|nth| client.with_policy(policy.clone()).for_nth_caller(nth)).collect();
        let sending = tokio::spawn(send_writes(clients, stage.clone(), Arc::clone(&shared), *options));
        Ok(Self { fixture: stage, shared, sending })
    }

    pub fn fixture(&self) -> &LoadFixture {
        &self.fixture
    }

    /// Returns the outcomes of all writes so far.
    pub fn ledger(&self) -> WriteLedger {
        self.shared.with_ledger(|ledger| ledger.clone())
    }

    /// How many writes were acknowledged so far.
    pub fn acknowledged_count(&self) -> usize {
        self.shared.with_ledger(|ledger| ledger.acknowledged.len())
    }

    /// Pauses or resumes the load. Writes in flight continue during a pause.
    pub fn set_paused(&self, is_paused: bool) {
        self.shared.is_paused.store(is_paused, Ordering::Relaxed);
    }

    /// Waits until `count` writes were acknowledged after `since`.
    pub async fn wait_for_acknowledged(&self, since: Instant, count: usize) -> Result<(), Error> {
        let deadline = Instant::now() + CLUSTER_TIME_MAX;
        while self.shared.with_ledger(|ledger| ledger.acknowledged_since(since)) < count {
            sleep_or_time_out(deadline, "writes that succeed").await?;
        }
        Ok(())
    }

    /// Stops sending, and waits until every write has a response or has passed its deadline.
    pub async fn stop(mut self) -> Result<(LoadFixture, WriteLedger), Error> {
        self.shared.stopping.store(true, Ordering::Relaxed);
        let waited = WRITE_LIFETIME + CLUSTER_TIME_MAX;
        if tokio::time::timeout(waited, &mut self.sending).await.is_err() {
            return Err(Error::TimedOut { what: "answers to writes".to_owned(), waited });
        }
        Ok((self.fixture.clone(), self.ledger()))
    }
}

async fn send_writes(clients: Vec<Cluster>, stage: LoadFixture, shared: Arc<LoadState>, options: LoadOptions) {
    let stage = Arc::new(stage);
    let mut under_way = JoinSet::new();
    let mut ticks = tokio::time::interval(options.every);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut nth = 0;
    while nth < WRITES_MAX && !shared.stopping.load(Ordering::Relaxed) {
        ticks.tick().await;
        while under_way.try_join_next().is_some() {}
        if under_way.len() >= options.in_flight_max || shared.is_paused.load(Ordering::Relaxed) {
            continue;
        }
        let client = clients[nth as usize % clients.len()].clone();
        let (stage, shared) = (Arc::clone(&stage), Arc::clone(&shared));
        under_way.spawn(async move { send_write(&client, &stage, &shared, nth).await });
        nth += 1;
    }
    while under_way.join_next().await.is_some() {}
}

async fn send_write(client: &Cluster, stage: &LoadFixture, shared: &LoadState, nth: u64) {
    let Ok(id) = Id::new_time_ordered(SystemTime::now()) else {
        shared.with_ledger(|ledger| ledger.failed += 1);
        return;
    };
    let object = stage.object_kind(nth);
    let sent = Instant::now();
    let written = match object {
        ObjectKind::Booking => client.book(stage.book_request(id, nth)).await,
        ObjectKind::Record => client.add_record(stage.record_request(id, nth)).await,
    };
    let at = Instant::now();
    shared.with_ledger(|ledger| match written {
        Ok(WriteConfirmation { attempts, index, .. }) => {
            ledger.acknowledged.push(AcknowledgedWrite { id, object_kind: object, nth, index, sent, at, attempts });
        }
        Err(plantao_client::Error::Refused(refusal)) if refusal.slot_conflict.is_some() => ledger.refused += 1,
        // The client has retried under one request id until the request's deadline.
        Err(plantao_client::Error::Unknown { .. }) => ledger.undecided.push(id),
        Err(error) => {
            ledger.failed += 1;
            ledger.first_failure.get_or_insert_with(|| error.to_string());
        }
    });
}

/// The document of the `nth` write.
pub(super) fn record_document(nth: u64) -> Bytes {
    let note = "Evolução de carga: ".to_owned() + &"sem intercorrências; ".repeat(8);
    Bytes::from(format!("{{\"resourceType\":\"Observation\",\"id\":\"carga-{nth}\",\"note\":\"{note}\"}}"))
}

impl LoadFixture {
    /// Registers a unit with professionals, rooms and patients that nobody else has.
    pub async fn register(client: &Cluster, work: WriteMix) -> Result<Self, plantao_client::Error> {
        let random = || Id::random().map_err(plantao_client::Error::Randomness);
        let ids = || (0..COLUMNS).map(|_| random()).collect::<Result<Vec<_>, _>>();
        let stage = Self { work, unit: random()?, practitioners: ids()?, rooms: ids()?, patients: ids()? };
        let slug = format!("carga-{}", &stage.unit.to_string()[..8]);
        let unit_id = stage.unit.to_wire();
        let unit = v1::Unit { id: unit_id.clone(), name: format!("Teste de {slug}"), slug, ..v1::Unit::default() };
        client.register_unit(v1::RegisterUnitRequest { header: None, unit: Some(unit) }).await?;
        for (nth, id) in stage.practitioners.iter().enumerate() {
            let practitioner = v1::Practitioner {
                id: id.to_wire(),
                unit_id: unit_id.clone(),
                name: format!("Profissional de carga {nth}"),
                ..v1::Practitioner::default()
            };
            let request = v1::RegisterPractitionerRequest { header: None, practitioner: Some(practitioner) };
            client.register_practitioner(request).await?;
        }
        for (nth, id) in stage.rooms.iter().enumerate() {
            let room = v1::Room {
                id: id.to_wire(),
                unit_id: unit_id.clone(),
                name: format!("Sala de carga {nth}"),
                ..v1::Room::default()
            };
            client.register_room(v1::RegisterRoomRequest { header: None, room: Some(room) }).await?;
        }
        for (nth, id) in stage.patients.iter().enumerate() {
            let demographics =
                v1::Demographics { name: format!("Paciente de carga {nth}"), ..v1::Demographics::default() };
            let request = v1::RegisterPatientRequest {
                header: None,
                patient_id: id.to_wire(),
                unit_id: unit_id.clone(),
                demographics: Some(demographics),
            };
            client.register_patient(request).await?;
        }
        Ok(stage)
    }

    fn object_kind(&self, nth: u64) -> ObjectKind {
        let bookings = match self.work {
            WriteMix::Contended => 2,
            WriteMix::Ordinary => 3,
        };
        if nth % 4 < bookings { ObjectKind::Booking } else { ObjectKind::Record }
    }

    /// Returns the number of the slot that the `nth` write books. Under contention, two consecutive writes book the same slot.
    fn slot_number(&self, nth: u64) -> u64 {
        match self.work {
            WriteMix::Contended => nth / 4,
            WriteMix::Ordinary => nth,
        }
    }

    /// Returns the slot that the `nth` write books.
    pub(super) fn slot(&self, nth: u64) -> v1::Slot {
        let place = self.slot_number(nth);
        let column = (place % COLUMNS as u64) as usize;
        let start_ms = AGENDA_START_MS + (place / COLUMNS as u64) as i64 * SLOT_MS;
        v1::Slot {
            unit_id: self.unit.to_wire(),
            practitioner_id: self.practitioners[column].to_wire(),
            room_id: self.rooms[column].to_wire(),
            start_ms,
            end_ms: start_ms + SLOT_MS,
        }
    }

    fn book_request(&self, id: Id, nth: u64) -> v1::BookRequest {
        let column = (self.slot_number(nth) % COLUMNS as u64) as usize;
        v1::BookRequest {
            header: None,
            appointment_id: id.to_wire(),
            patient_id: self.patients[column].to_wire(),
            slot: Some(self.slot(nth)),
            encaixe_reason: String::new(),
            document: Bytes::new(),
        }
    }

    fn record_request(&self, id: Id, nth: u64) -> v1::AddRecordRequest {
        v1::AddRecordRequest {
            header: None,
            record_id: id.to_wire(),
            patient_id: self.patients[nth as usize % COLUMNS].to_wire(),
            unit_id: self.unit.to_wire(),
            kind: "Observation".to_owned(),
            authored_ms: AGENDA_START_MS,
            document: record_document(nth),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn fixture(work: WriteMix) -> LoadFixture {
        let ids = |kind: u8| (0..COLUMNS as u8).map(|nth| Id::from_bytes([kind * 16 + nth; 16])).collect();
        LoadFixture { work, unit: Id::from_bytes([1; 16]), practitioners: ids(2), rooms: ids(3), patients: ids(4) }
    }

    #[test]
    fn contended_load_sends_exactly_two_bookings_per_slot() {
        let stage = fixture(WriteMix::Contended);
        let mut taken_slots = std::collections::BTreeSet::new();
        for nth in (0..4_000).step_by(4) {
            let (a, b) = (
                stage.book_request(Id::from_bytes([5; 16]), nth),
                stage.book_request(Id::from_bytes([6; 16]), nth + 1),
            );
            assert_eq!(
                (stage.object_kind(nth), stage.object_kind(nth + 1)),
                (ObjectKind::Booking, ObjectKind::Booking)
            );
            assert_eq!((a.slot.clone(), &a.patient_id), (b.slot, &b.patient_id));
            let slot = a.slot.unwrap();
            assert!(taken_slots.insert((slot.room_id.to_vec(), slot.start_ms)));
        }
    }

    #[test]
    fn ordinary_load_has_no_overlapping_bookings() {
        let stage = fixture(WriteMix::Ordinary);
        let mut taken_slots = std::collections::BTreeSet::new();
        for nth in (0..4_000).filter(|nth| stage.object_kind(*nth) == ObjectKind::Booking) {
            let booking = stage.book_request(Id::from_bytes([5; 16]), nth);
            let slot = booking.slot.unwrap();
            for who in [&slot.room_id, &slot.practitioner_id, &booking.patient_id] {
                assert!(taken_slots.insert((who.to_vec(), slot.start_ms)));
            }
        }
        assert_eq!(taken_slots.len(), 9_000);
    }

    #[test]
    fn interruption_is_the_longest_acknowledgement_gap_after_the_fault() {
        let start = Instant::now();
        let mut ledger = WriteLedger::default();
        assert_eq!(ledger.longest_interruption(start), None);
        // Acknowledgements arrive out of order. The gap before the fault at 2,000 ms does not count.
        for ms in [0, 1_500, 1_990, 2_003, 4_400, 4_410, 2_001] {
            ledger.acknowledged.push(AcknowledgedWrite {
                id: Id::from_bytes([0; 16]),
                object_kind: ObjectKind::Record,
                nth: 0,
                index: 1,
                sent: start,
                at: start + Duration::from_millis(ms),
                attempts: 1,
            });
        }
        let found = ledger.longest_interruption(start + Duration::from_millis(2_000)).unwrap();
        assert_eq!(found.length(), Duration::from_millis(4_400 - 2_003));
        assert_eq!(ledger.acknowledged_since(start + Duration::from_millis(4_000)), 2);
    }
}
