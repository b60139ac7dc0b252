//! The agenda phase. A booking whose slot is free is written at once. A booking that overlaps another waits for the end of the
//! phase, because a later line may move or cancel the other. [`super::overlaps`] then decides.

pub(crate) mod blocks;
pub(crate) mod missing;
mod overlaps;
mod swap;

use crate::batches::{ItemWithDoubt, PhaseResult};
use crate::client::{ImportClient, item_query, parse_id, run_concurrently};
use crate::item_ids::{IdentifiedItem, ItemCandidate};
use crate::labels::{sha256, short_digest};
use crate::ledger::{ItemChange, ItemOutcome, ItemResult, Tally};
use crate::matching::chart_lookup::{ChartLookup, LookupPurpose, UNKNOWN_PATIENT};
use crate::matching::event_titles::SearchedWordPairs;
use crate::{ITEMS_AT_ONCE, ImportRun};
use blocks::PendingBlock;
use bytes::Bytes;
use futures_util::FutureExt;
use overlaps::SlotOccupancy;
use plantao_import_read::{Booking, BookingStatus, ExportPosition, Fault, Item, ItemDoubt, PatientRef, Phase};
use plantao_import_words::columns::booking_details;
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::imports::ENCAIXE_REASON;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, AppointmentState, ItemFinding};
use std::collections::{HashMap, HashSet};

/// Limit on the bookings that wait for the end of the phase. Above it, they are decided earlier.
const WAITING_MAX: usize = 20_000;
/// A longer id, such as a UUID or a calendar event's id, is not a counter that two units could both reach.
const NUMBER_BYTES_MAX: usize = 16;
/// The longest booking that a node accepts.
pub(super) const LENGTH_MS_MAX: i64 = 24 * 60 * 60 * 1000;

/// A booking with its document, before it has its final id.
pub(crate) type BookingCandidate = ItemCandidate<Bytes>;
/// A booking with its document.
pub(crate) type BookingItem = IdentifiedItem<Bytes>;

/// The state that the phase keeps between its batches.
#[derive(Default)]
pub(crate) struct AgendaState {
    /// Slots that this import has assigned, and that the cluster's last responses do not show.
    pub(super) occupancy: SlotOccupancy,
    pub(crate) waiting: Vec<BookingItem>,
    pub(crate) blocks: Vec<PendingBlock>,
    /// The parts whose table has lost its ids.
    pub(super) without_ids: HashSet<u32>,
    /// The missing values of each row in the current batch.
    pub(super) blanks: HashMap<ExportPosition, BlankFields>,
    /// For the source's history: whether every accepted row had each trait.
    pub(super) traits: HashMap<u32, bool>,
    /// The allergies that events mention, and their digests.
    possible_allergies: Vec<ItemWithDoubt>,
    mentioned: HashSet<[u8; 12]>,
    searched: SearchedWordPairs,
    /// Counts the rows without an id that share patient, professional and start. One may be cancelled, and the next booked.
    alike: HashMap<[u8; 12], u16>,
}

/// The values that a row lacks.
#[derive(Clone, Copy)]
pub(super) struct BlankFields {
    pub(crate) status: bool,
    pub(crate) unit: bool,
}

impl AgendaState {
    /// Notes an event's possible allergy once, because a series mentions the same allergy on each of its days.
    fn add_possible_allergy(&mut self, position: ExportPosition, booking: &Booking) {
        let document = booking.title.as_ref().and_then(|title| title.possible_allergy.clone());
        let (Some(document), Some(patient)) = (document, booking.patient.clone()) else { return };
        if self.mentioned.insert(short_digest(&[patient.name.as_bytes(), patient.phone.as_bytes(), &document])) {
            let record = plantao_import_read::Record {
                id: String::new(),
                patient,
                kind: "AllergyIntolerance".to_owned(),
                authored: None,
                is_entered_in_error: false,
                document,
                legacy_document: None,
                unit: None,
                visit: Some(plantao_import_read::VisitUnit { unit: booking.unit.clone() }),
            };
            let doubt = ItemDoubt::Possible { problem: Fault::PossibleAllergy.into(), is_answered: false };
            self.possible_allergies.push((position, Item::Record(record), Some(doubt)));
        }
    }
}

impl BookingItem {
    pub(crate) fn wire_booking(&self) -> v1::Booking {
        self.query.booking.clone().unwrap_or_default()
    }

    pub(crate) fn slot(&self) -> v1::Slot {
        self.wire_booking().slot.unwrap_or_default()
    }

    pub(super) fn occupies_slot(&self) -> bool {
        !matches!(self.wire_booking().state(), AppointmentState::Cancelled | AppointmentState::NoShow)
    }

    /// Whether the booking needs a slot that it does not hold yet.
    pub(super) fn needs_slot(&self) -> bool {
        self.occupies_slot() && (self.finding.slot != Some(self.slot()) || !self.finding.holders.is_empty())
    }
}

impl ImportRun<'_> {
    pub(crate) async fn import_bookings(&mut self) -> PhaseResult<()> {
        let mut agenda = AgendaState::default();
        let mut batches = self.begin_phase(Phase::Appointments);
        while let Some(items) = self.next_items(&mut batches).await? {
            let mut candidates = self.booking_candidates(&mut agenda, items).await?;
            let findings = self.compare_candidates(&mut candidates).await?;
            let wanted = self.assign_ids(candidates, findings).await?;
            let mut wanted = Box::pin(self.refuse_rows_with_lost_columns(&mut agenda, wanted)).await;
            for item in &mut wanted {
                let command_trait = self.command_trait_digest(item.position, &item.query.unit_id);
                agenda.traits.extend(command_trait.map(|it| (it, true)));
                if let Err(error) = self.cancel_displaced_booking(&mut agenda, item).await {
                    self.ledger.add_issue(item.position, error);
                }
            }
            self.write_or_queue_bookings(&mut agenda, wanted).await;
            Box::pin(self.import_late_records(std::mem::take(&mut agenda.possible_allergies))).await?;
            if agenda.waiting.len() >= WAITING_MAX {
                Box::pin(self.resolve_overlaps(&mut agenda)).await?;
            }
        }
        self.history.update_agenda_traits(std::mem::take(&mut agenda.traits));
        Box::pin(self.reconcile_missing_bookings(&mut agenda)).await?;
        Box::pin(self.resolve_overlaps(&mut agenda)).await?;
        Box::pin(self.import_blocks(agenda.blocks)).await
    }

    /// Returns the bookings of a batch, and adds its blocks to `agenda`.
    pub(crate) async fn booking_candidates(
        &mut self,
        agenda: &mut AgendaState,
        items: Vec<ItemWithDoubt>,
    ) -> PhaseResult<Vec<BookingCandidate>> {
        let bookings = Vec::from_iter(items.into_iter().filter_map(|(position, item, _)| {
            if let Item::Booking(booking) = item { Some((position, booking)) } else { None }
        }));
        self.resolve_labels(bookings.iter().filter_map(|(_, booking)| booking.patient.as_ref()).collect()).await?;
        let (mut candidates, mut legacy_ids) = (Vec::new(), Vec::new());
        let blanks = |it: &Booking| BlankFields { status: it.lacks_status, unit: it.unit.is_none() };
        agenda.blanks = bookings.iter().map(|(position, booking)| (*position, blanks(booking))).collect();
        for (position, mut booking) in bookings {
            let drafted = match Box::pin(self.resolve_event_title(&mut agenda.searched, position, &mut booking)).await {
                Err(error) => Err(error),
                Ok(()) => match &booking.patient {
                    Some(who) if self.is_placeholder_patient(who) && booking.service.is_empty() => Ok(()),
                    Some(who) if !self.is_placeholder_patient(who) => {
                        self.booking_candidate(agenda, position, &booking).await.map(|candidate| {
                            if !booking.legacy_id.is_empty() {
                                let id = self.labels.item_id(LabelKind::Appointment, &booking.legacy_id);
                                legacy_ids.push((candidates.len(), id));
                            }
                            agenda.add_possible_allergy(position, &booking);
                            candidates.push(candidate);
                        })
                    }
                    _ => self.collect_block(&mut agenda.blocks, position, &booking).await,
                },
            };
            if let Err(error) = drafted {
                self.track_held_booking(&booking);
                Box::pin(self.report_if_stored(position, &Item::Booking(booking), &error)).await;
                self.ledger.count_error(Tally::Booking, position, error);
            }
        }
        self.keep_legacy_ids(&mut candidates, legacy_ids).await?;
        Ok(candidates)
    }

    /// Early imports stored a patient's first booking under the patient's number. That booking keeps its id.
    async fn keep_legacy_ids(&self, candidates: &mut [BookingCandidate], ids: Vec<(usize, Id)>) -> PhaseResult<()> {
        let queries = ids.iter().map(|(at, id)| v1::ItemQuery { id: id.to_wire(), ..candidates[*at].query.clone() });
        for ((at, id), finding) in ids.iter().zip(self.client.compare_items(queries.collect()).await?) {
            let item = &mut candidates[*at];
            let start_ms = finding.slot.map(|slot| slot.start_ms);
            let wanted = item.query.booking.as_ref().and_then(|booking| booking.slot.as_ref());
            if finding.patient_id == item.chart.patient.to_wire() && start_ms == wanted.map(|slot| slot.start_ms) {
                item.id = *id;
            }
        }
        Ok(())
    }

    /// Notes a row that is not imported, so that its booking does not count as vanished.
    pub(crate) fn track_held_booking(&mut self, booking: &Booking) {
        let id = (!booking.id.is_empty()).then(|| self.labels.item_id(LabelKind::Appointment, &booking.id));
        let unit =
            booking.unit.as_ref().and_then(|unit| self.directory.find_unit_by_ref(unit)).or(self.directory.default);
        let start_ms = self.utc_ms_in_unit(unit.unwrap_or(Id::from_bytes([0; 16])), booking.start);
        self.coverage.add_held_row(id, start_ms);
    }

    /// Databases write 0 for "no patient", but a list may also count its patients from 0.
    fn is_placeholder_patient(&self, who: &PatientRef) -> bool {
        who.id == "0" && who.name.is_empty() && who.cpf.is_empty() && self.patient_index.by_label("0").is_none()
    }

    async fn booking_candidate(
        &mut self,
        agenda: &mut AgendaState,
        position: ExportPosition,
        booking: &Booking,
    ) -> ItemResult<BookingCandidate> {
        let unit = self.unit_of_booking(position, booking)?;
        // A refused row must not leave a patient behind, so the row is validated before its patient is registered.
        let clock = unit.unwrap_or(Id::from_bytes([0; 16]));
        let length_ms = self.utc_ms_in_unit(clock, booking.end) - self.utc_ms_in_unit(clock, booking.start);
        if !(1..=LENGTH_MS_MAX).contains(&length_ms) {
            return Err(Fault::BadLength.into());
        }
        if let Some(unit) = unit.filter(|_| booking.practitioner.is_none()) {
            self.resolve_practitioner(unit, None).await?;
        }
        let nobody = PatientRef::default();
        let who = booking.patient.as_ref().unwrap_or(&nobody);
        let lookup = ChartLookup { position, who, purpose: LookupPurpose::Booking(unit) };
        let chart = match self.resolve_chart(lookup).await {
            Err(error) if unit.is_none() && error.is_fault(UNKNOWN_PATIENT) => return Err(Fault::NoUnit.into()),
            chart => chart?,
        };
        let unit = unit.unwrap_or(chart.unit);
        let practitioner = self.resolve_practitioner(unit, booking.practitioner.as_ref()).await?;
        let room = self.resolve_room(unit, practitioner, booking.room.as_ref()).await?;
        let (start_ms, end_ms) = (self.utc_ms_in_unit(unit, booking.start), self.utc_ms_in_unit(unit, booking.end));
        let id = match booking.id.as_str() {
            "" => {
                let label = format!("{} {practitioner} {start_ms}", chart.patient);
                let alike = agenda.alike.entry(short_digest(&[label.as_bytes()]));
                let nth = alike.and_modify(|count| *count = count.saturating_add(1)).or_default();
                id_for_label(LabelKind::Appointment, &format!("{label} {nth}"))
            }
            label => self.labels.item_id(LabelKind::Appointment, label),
        };
        let [unit_id, practitioner_id, room_id] = [unit, practitioner, room].map(Id::to_wire);
        let wanted = v1::Booking {
            patient_id: chart.patient.to_wire(),
            slot: Some(v1::Slot { unit_id, practitioner_id, room_id, start_ms, end_ms }),
            state: state_for_status(booking.status).into(),
            confirmed: booking.status == BookingStatus::Confirmed,
            service: booking.service.clone(),
        };
        self.coverage.add_practitioner(unit, practitioner);
        let details = sha256(booking_details(&booking.document).as_bytes());
        Ok(ItemCandidate {
            position,
            kind: Tally::Booking,
            id,
            has_own_id: !booking.id.is_empty(),
            has_number: (1..=NUMBER_BYTES_MAX).contains(&booking.id.len()),
            chart,
            record_kind: String::new(),
            content: short_digest(&[&booking.document]),
            query: v1::ItemQuery { details_sha256: details, ..booking_query(unit, wanted) },
            item: booking.document.clone(),
        })
    }

    /// Cancels the old booking if the source gave its id to another patient, because a booking's patient cannot change.
    async fn cancel_displaced_booking(&self, agenda: &mut AgendaState, item: &mut BookingItem) -> ItemResult<()> {
        let Some(old) = item.displaced.take() else { return Ok(()) };
        let booking = build_cancellation(self.client, &old).await?;
        let cancelled = v1::ItemQuery { id: old.id.clone(), ..booking_query(parse_id(&old.unit_id)?, booking) };
        let finding = self.client.compare_item(cancelled.clone()).await?;
        if !finding.is_same {
            agenda.occupancy.vacate(&finding.id);
            put_booking(self.client, &finding, cancelled.booking, Bytes::new(), OverlapPolicy::Refuse).await?;
        }
        Ok(())
    }

    /// Writes the bookings whose slots are free, and queues the others.
    pub(super) async fn write_or_queue_bookings(&mut self, agenda: &mut AgendaState, wanted: Vec<BookingItem>) {
        agenda.occupancy.reset(self.client);
        let mut free = Vec::new();
        for item in wanted {
            if item.finding.exists {
                let is_moved = item.finding.slot != Some(item.slot());
                let fields = vec![if is_moved { "start" } else { "status" }];
                if item.finding.is_same {
                    self.ledger.count_outcome(Tally::Booking, item.position, Ok(ItemChange::Unchanged));
                    continue;
                }
                if let Err(error) = self.client.check_update_allowed(&item.finding, fields) {
                    self.ledger.count_error(Tally::Booking, item.position, error);
                    continue;
                }
            }
            if agenda.occupancy.is_free(&item) {
                agenda.occupancy.occupy(&item);
                free.push(item);
            } else {
                agenda.waiting.push(item);
            }
        }
        self.write_bookings(free, OverlapPolicy::Refuse).await;
    }

    pub(super) async fn write_bookings(&mut self, wanted: Vec<BookingItem>, overlap: OverlapPolicy) {
        let client = self.client;
        let write = |item: BookingItem| async move {
            let outcome = put_booking(client, &item.finding, item.query.booking.clone(), item.item, overlap).await;
            (item.position, client.ignore_concurrent_duplicate(outcome, &item.query).await)
        };
        let jobs = wanted.into_iter().map(|item| write(item).boxed()).collect();
        for (position, outcome) in run_concurrently(jobs, ITEMS_AT_ONCE).await {
            let is_written = matches!(outcome, Ok(ItemChange::New | ItemChange::Updated));
            self.ledger.report.encaixes += u64::from(is_written && overlap == OverlapPolicy::Encaixe);
            self.ledger.count_outcome(Tally::Booking, position, outcome);
        }
    }
}

/// Whether a booking may share its time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OverlapPolicy {
    Refuse,
    Encaixe,
}

pub(super) async fn put_booking(
    client: &ImportClient,
    finding: &ItemFinding,
    booking: Option<v1::Booking>,
    document: Bytes,
    overlap: OverlapPolicy,
) -> ItemOutcome {
    let request = v1::PutAppointmentRequest {
        header: None,
        appointment_id: finding.id.clone(),
        seen_version: finding.version,
        booking,
        encaixe_reason: if overlap == OverlapPolicy::Encaixe { ENCAIXE_REASON } else { "" }.to_owned(),
        document,
        replaces_document: finding.exists,
    };
    let change = client.create_batched(Write::PutAppointment(request)).await?;
    Ok(if finding.exists && change == ItemChange::New { ItemChange::Updated } else { change })
}

/// Reads a booking from the cluster, with its service and its document.
pub(crate) async fn read_stored_booking(client: &ImportClient, id: &Bytes) -> ItemResult<v1::Appointment> {
    let request = v1::GetAppointmentRequest { read: Some(client.read), appointment_id: id.clone(), content: true };
    Ok(client.call_cluster(client.cluster.get_appointment(request)).await?.appointment.unwrap_or_default())
}

/// Builds the cancellation of a stored booking, which keeps its service.
async fn build_cancellation(client: &ImportClient, finding: &ItemFinding) -> ItemResult<v1::Booking> {
    Ok(cancelled_booking(finding, read_stored_booking(client, &finding.id).await?.service))
}

/// Cancels a booking, which keeps its document.
pub(super) async fn cancel_booking(client: &ImportClient, finding: &ItemFinding) -> ItemOutcome {
    put_booking(client, finding, Some(build_cancellation(client, finding).await?), Bytes::new(), OverlapPolicy::Refuse)
        .await
}

/// Builds a cancelled booking with the stored patient and slot.
pub(super) fn cancelled_booking(finding: &ItemFinding, service: String) -> v1::Booking {
    let (patient_id, slot) = (finding.patient_id.clone(), finding.slot.clone());
    v1::Booking { patient_id, slot, state: AppointmentState::Cancelled.into(), confirmed: false, service }
}

pub(crate) fn booking_query(unit: Id, booking: v1::Booking) -> v1::ItemQuery {
    let query = item_query(v1::ItemKind::Appointment, Bytes::new());
    v1::ItemQuery { unit_id: unit.to_wire(), booking: Some(booking), ..query }
}

/// The state of a booking with this status.
pub const fn state_for_status(status: BookingStatus) -> AppointmentState {
    match status {
        BookingStatus::Booked | BookingStatus::Confirmed => AppointmentState::Booked,
        BookingStatus::Arrived => AppointmentState::Arrived,
        BookingStatus::Closed => AppointmentState::Closed,
        BookingStatus::Cancelled => AppointmentState::Cancelled,
        BookingStatus::NoShow => AppointmentState::NoShow,
    }
}
