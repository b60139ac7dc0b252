//! Assigns an id to each record, consent and booking of a batch, and asks what the cluster has under that id.
//!
//! FHIR ids are unique only within a type, and two programs or tables may both have a record 1. An item whose id is taken gets a
//! second id that also derives from its kind and patient, so both are imported. Units may each count their bookings from 1, so a
//! booking of the same patient in another unit may get an id that derives from its unit.

use super::client::parse_id;
use super::labels::short_digest;
use super::ledger::{ChartRef, ItemChange, ItemError, ItemOutcome, Tally};
use crate::ImportRun;
use crate::batches::PhaseResult;
use plantao_import_read::{ExportPosition, Fault, Phase};
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::public::v1::{self, ItemFinding};
use plantao_text::code;
use std::collections::HashMap;
use std::collections::hash_map::Entry;

/// An item, with the values that its id depends on.
pub(super) struct ItemCandidate<T> {
    pub(super) position: ExportPosition,
    pub(super) kind: Tally,
    /// The id from the item's source, or an id derived from the item.
    pub(super) id: Id,
    pub(super) has_own_id: bool,
    /// For a booking: its id is short enough to be a counter that another unit also reaches.
    pub(super) has_number: bool,
    pub(super) chart: ChartRef,
    /// The record's kind. Empty for other items.
    pub(super) record_kind: String,
    /// A content hash, which distinguishes a copy of a line from another line with the same id.
    pub(super) content: [u8; 4],
    /// The query for `CompareItems`. This module fills in its `id`.
    pub(super) query: v1::ItemQuery,
    pub(super) item: T,
}

/// An item, and what the cluster has under its id.
pub(super) struct IdentifiedItem<T> {
    pub(super) position: ExportPosition,
    pub(super) query: v1::ItemQuery,
    pub(super) finding: ItemFinding,
    pub(super) has_own_id: bool,
    /// The booking of another patient that this source had under the same id, in the same slot. An update cancels it.
    pub(super) displaced: Option<ItemFinding>,
    pub(super) item: T,
}

#[derive(Clone, Copy)]
struct IdAssignment {
    position: ExportPosition,
    /// Hashes of kind and patient, and of the content.
    owner: [u8; 4],
    content: [u8; 4],
}

/// The ids that this import has assigned.
#[derive(Default)]
pub(super) struct AssignedIds {
    /// The ids that were claimed in the current phase.
    claimed: HashMap<Id, IdAssignment>,
    /// Maps a source's id and a patient to the item's actual id, where the two ids differ.
    changed_ids: HashMap<(Id, Id), Id>,
    /// The source has used the id of one of these bookings for another patient in another unit.
    counts_by_unit: bool,
}

impl AssignedIds {
    pub(super) fn forget_previous_phase(&mut self) {
        self.claimed = HashMap::new();
    }

    pub(super) fn is_claimed(&self, id: Id) -> bool {
        self.claimed.contains_key(&id)
    }

    /// Claims a stored record's id for a line without an id. Returns `false` if another line has claimed it.
    pub(super) fn assign_id_to_unlabelled_line(&mut self, id: Id, position: ExportPosition) -> bool {
        self.claim(id, IdAssignment { position, owner: [0; 4], content: [0; 4] }).is_none()
    }

    /// Returns the cluster's id for the item that the source calls `id`.
    pub(super) fn cluster_id(&self, id: Id, patient: Id) -> Id {
        self.changed_ids.get(&(id, patient)).copied().unwrap_or(id)
    }

    pub(super) fn record_changed_id(&mut self, from: Id, patient: Id, to: Id) {
        if from != to {
            self.changed_ids.insert((from, patient), to);
        }
    }

    /// Claims the id of a unit, a professional or a room. Each file of an export may list the entry again, but only once.
    pub(super) fn reserve_directory_entry_id(&mut self, id: Id, position: ExportPosition) -> Option<ItemOutcome> {
        let first = self.claim(id, IdAssignment { position, owner: [0; 4], content: [0; 4] })?.position;
        Some(if first.part == position.part {
            Err(Fault::Duplicate { first: first.line.into() }.into())
        } else {
            Ok(ItemChange::Unchanged)
        })
    }

    /// Claims an id, and returns the earlier claim if there is one.
    fn claim(&mut self, id: Id, claim: IdAssignment) -> Option<IdAssignment> {
        match self.claimed.entry(id) {
            Entry::Occupied(first) => Some(*first.get()),
            Entry::Vacant(free) => {
                free.insert(claim);
                None
            }
        }
    }
}

impl<T> ItemCandidate<T> {
    /// Whether this source imported the stored booking for another unit.
    fn is_stored_for_other_unit(&self, stored: &ItemFinding) -> bool {
        let is_away = stored.slot.as_ref().is_some_and(|slot| slot.unit_id != self.query.unit_id);
        self.has_number && is_away && stored.is_of_source && !stored.is_same
    }

    fn id_assignment(&self) -> IdAssignment {
        let owner = short_digest(&[&[self.kind as u8], self.record_kind.as_bytes(), self.chart.patient.as_bytes()]);
        IdAssignment { position: self.position, owner, content: self.content }
    }

    pub(super) fn alternative_id_query(&self) -> v1::ItemQuery {
        let label = format!("{} {} {} {}", self.id, self.query.kind, self.record_kind, self.chart.patient);
        v1::ItemQuery { id: id_for_label(LabelKind::Record, &label).to_wire(), ..self.query.clone() }
    }

    /// Whether the earlier claim is from a different item. A second table of records may count from 1 again. But a patient's
    /// booking or consent in two files more likely means an old export beside a new one, and must not be imported twice.
    fn differs_from(&self, earlier: &IdAssignment) -> bool {
        let is_of_other_table = earlier.position.part != self.position.part && earlier.content != self.content;
        earlier.owner != self.id_assignment().owner || (self.kind == Tally::Record && is_of_other_table)
    }
}

impl ImportRun<'_> {
    /// Asks what the cluster has under the source's ids.
    pub(super) async fn compare_candidates<T>(
        &self,
        candidates: &mut [ItemCandidate<T>],
    ) -> PhaseResult<Vec<ItemFinding>> {
        candidates.iter_mut().for_each(|candidate| candidate.query.id = candidate.id.to_wire());
        Ok(self.client.compare_items(candidates.iter().map(|candidate| candidate.query.clone()).collect()).await?)
    }

    /// Assigns the final ids. Candidates that need no further work, such as repetitions, are counted and dropped.
    pub(super) async fn assign_ids<T>(
        &mut self,
        candidates: Vec<ItemCandidate<T>>,
        findings: Vec<ItemFinding>,
    ) -> PhaseResult<Vec<IdentifiedItem<T>>> {
        let client = self.client;
        let mut seconds = Vec::new();
        for (candidate, first) in candidates.iter().zip(&findings) {
            seconds.push((first.exists && !first.is_same).then(|| candidate.alternative_id_query()));
            let charts = [candidate.chart.patient, self.decisions.first_registration(candidate.chart.patient)];
            self.assigned_ids.counts_by_unit |=
                candidate.is_stored_for_other_unit(first) && !charts.map(Id::to_wire).contains(&first.patient_id);
        }
        let mut of_seconds = client.compare_items(seconds.iter().flatten().cloned().collect()).await?.into_iter();
        let mut identified = Vec::new();
        for ((mut candidate, first), asked) in candidates.into_iter().zip(findings).zip(seconds) {
            let second = asked.and_then(|_| of_seconds.next());
            // An item that another cluster has withdrawn has no version, no kind and no patient.
            let is_other_kind = first.version != 0 && first.record_kind != candidate.record_kind;
            let is_in_first_chart = first.patient_id
                == self.decisions.first_registration(candidate.chart.patient).to_wire()
                && !second.as_ref().is_some_and(|second| second.exists);
            let is_other_patient =
                first.version != 0 && first.patient_id != candidate.chart.patient.to_wire() && !is_in_first_chart;
            let is_claimed =
                self.assigned_ids.claimed.get(&candidate.id).is_some_and(|earlier| candidate.differs_from(earlier));
            // The table that owns the first id may be missing from this export.
            let has_second = second.as_ref().is_some_and(|second| second.exists && second.is_same);
            if !(is_other_kind || is_other_patient || has_second || (is_claimed && !first.is_same)) {
                if let Some(booking) = candidate.query.booking.as_mut().filter(|_| is_in_first_chart) {
                    booking.patient_id = first.patient_id.clone();
                }
                let first = self.assign_per_unit_booking_id(&mut candidate, first).await?;
                identified.extend(self.assign_final_id(candidate, first, None)?);
                continue;
            }
            candidate.query = candidate.alternative_id_query();
            let second = match second {
                Some(second) => second,
                None => client.compare_items(vec![candidate.query.clone()]).await?.swap_remove(0),
            };
            // Only the very same slot shows that the source gave a booking to another patient. A record never leaves a chart
            // for its id alone: two tables of one source may both count from 1.
            let is_displaced = is_other_patient
                && first.slot.is_some()
                && first.slot == candidate.query.booking.as_ref().and_then(|booking| booking.slot.clone())
                && client.options.is_update
                && first.is_of_source
                && !(is_claimed || first.is_changed_by_staff);
            if is_other_patient && !(is_other_kind || is_claimed || is_displaced || second.exists) {
                self.ledger.report_set_aside(candidate.position, Fault::IdTaken);
                let is_of_unit = first.slot.is_some() && !candidate.is_stored_for_other_unit(&first);
                if client.options.is_dry_run && is_of_unit && client.is_written_by_named_source(first.is_of_source) {
                    let ids = [parse_id(&first.id)?, parse_id(&first.patient_id)?];
                    self.add_stored_in_doubt(candidate.position, Phase::Appointments, ids, code::HELD_BACK);
                }
            }
            let second = self.assign_per_unit_booking_id(&mut candidate, second).await?;
            identified.extend(self.assign_final_id(candidate, second, is_displaced.then_some(first))?);
        }
        Ok(identified)
    }

    /// Gives a booking its own id if the patient has a booking with that id in another unit, unless the export shows a transfer.
    /// If it was a transfer after all, the old booking will be missing from the other unit's export.
    async fn assign_per_unit_booking_id<T>(
        &mut self,
        candidate: &mut ItemCandidate<T>,
        stored: ItemFinding,
    ) -> PhaseResult<ItemFinding> {
        if !candidate.is_stored_for_other_unit(&stored) {
            return Ok(stored);
        }
        let label = format!("{} in {}", candidate.id, parse_id(&candidate.query.unit_id)?);
        let query =
            v1::ItemQuery { id: id_for_label(LabelKind::Appointment, &label).to_wire(), ..candidate.query.clone() };
        let own = self.client.compare_items(vec![query.clone()]).await?.swap_remove(0);
        if !own.exists && !self.is_unit_transfer(candidate, &stored)? {
            self.ledger.add_issue(candidate.position, ItemError::conflict(Fault::InOtherUnit, &stored.id));
        } else if !own.exists || own.patient_id != stored.patient_id {
            return Ok(stored);
        }
        candidate.query = query;
        Ok(own)
    }

    fn is_unit_transfer<T>(&self, candidate: &ItemCandidate<T>, stored: &ItemFinding) -> PhaseResult<bool> {
        let ours = candidate.query.booking.clone().unwrap_or_default();
        let was = stored.slot.clone().unwrap_or_default();
        // A patient cannot be in two units at once, so the same start means the same visit.
        let is_same_visit = ours.state() != v1::AppointmentState::Cancelled
            && ours.slot.is_some_and(|slot| slot.start_ms == was.start_ms);
        let command_trait = || self.command_trait_digest(candidate.position, &was.unit_id);
        let speaks_for_both = self.coverage.units.contains(&parse_id(&was.unit_id)?)
            || command_trait().is_some_and(|it| self.history.had_agenda_trait(it));
        // Staff may have moved the stored booking away from this unit.
        Ok(!self.assigned_ids.counts_by_unit && (is_same_visit || speaks_for_both || stored.is_changed_by_staff))
    }

    fn assign_final_id<T>(
        &mut self,
        candidate: ItemCandidate<T>,
        mut finding: ItemFinding,
        displaced: Option<ItemFinding>,
    ) -> PhaseResult<Option<IdentifiedItem<T>>> {
        if finding.is_denied {
            // A denied booking is refused. A denied record or consent waits for a clinician.
            if candidate.kind == Tally::Booking {
                self.ledger.count_error(candidate.kind, candidate.position, Fault::Denied);
                return Ok(None);
            }
            finding.id = candidate.query.id.clone();
        }
        if self.history.may_be_truncated(candidate.position) && !(finding.exists && finding.is_same) {
            self.assigned_ids.claim(parse_id(&finding.id)?, candidate.id_assignment());
            self.refuse_candidate(&candidate, Fault::OpenLine.into());
            return Ok(None);
        }
        let asked = parse_id(&candidate.query.id)?;
        let id = parse_id(&finding.id)?;
        if let Some(first) = self.assigned_ids.claim(asked, candidate.id_assignment()) {
            let is_copy = first.content == candidate.content
                && (first.position.part != candidate.position.part || !candidate.has_own_id);
            if is_copy {
                self.ledger.count_change(candidate.kind, ItemChange::Unchanged);
            } else {
                self.refuse_candidate(&candidate, self.ledger.duplicate_error(first.position));
            }
            return Ok(None);
        }
        // The cluster's id is claimed too, because the holder of a slot is reported under that id.
        self.assigned_ids.claim(id, candidate.id_assignment());
        if candidate.has_own_id && candidate.kind != Tally::Record {
            self.assigned_ids.record_changed_id(candidate.id, candidate.chart.patient, id);
        }
        let ItemCandidate { position, query, has_own_id, item, .. } = candidate;
        Ok(Some(IdentifiedItem { position, query, finding, has_own_id, displaced, item }))
    }

    fn refuse_candidate<T>(&mut self, candidate: &ItemCandidate<T>, error: ItemError) {
        if candidate.kind == Tally::Record {
            self.mark_charts_as_incomplete(candidate.position.part, &[candidate.chart]);
        }
        self.ledger.count_error(candidate.kind, candidate.position, error);
    }
}
