//! Reads days of a unit's agenda for reception, and finds out which days have changed.

use super::Agenda;
use crate::outbox::OutboxRequests;
use crate::outbox::gaps::ResponseGap;
use crate::patients::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::lists::{ALL_TIMES, Booking, agenda_cursor, bookings_page};
use crate::pipeline::read::sees_agenda_texts;
use crate::pipeline::{Error, Result};
use plantao_node_rules::clinic::agenda::{Block, BookingTexts, Slot, arrival_booking_version, overlapping_blocks};
use plantao_node_rules::clinic::audit::{Action, Module, OPENED_AGENDA_MS_MAX, Object};
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaFilter, AgendaOwner, AuditStart, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, AppointmentId, ClusterTime, Interval, PatientId, UnitId, View, rows};
use plantao_text::Phrase;
use std::collections::{BTreeMap, BTreeSet};

const BOOKINGS_MAX: usize = 3 * PAGE_ROWS_MAX;
const CHANGES_MAX: usize = 256;

pub type BlockWithReason = (Resource, Block, String);

#[derive(Default)]
pub struct AgendaDays {
    /// The bookings, each with its texts, and with the arrival time while the patient is in the clinic.
    pub bookings: Vec<(Booking, BookingTexts, Option<ClusterTime>)>,
    /// The bookings that an import has made an encaixe (an overbooking).
    pub imported_encaixes: BTreeSet<AppointmentId>,
    pub patients: BTreeMap<PatientId, PatientContact>,
    pub blocks: Vec<BlockWithReason>,
    pub has_more: bool,
    pub gaps: Vec<ResponseGap>,
}

/// The open pages of the web app that must reload.
#[derive(Default)]
pub struct WebPagesToReload {
    /// Every page of these units. `None` stands for all units.
    pub units: BTreeSet<Option<UnitId>>,
    /// The agendas that show one of these hours must reload. Hours are counted from 1970.
    pub hours: BTreeMap<UnitId, BTreeSet<i64>>,
    /// Charts to reload, by the last byte of the patient's id. One byte identifies nobody, and bounds the web app's counters.
    pub charts: BTreeSet<u8>,
}

impl WebPagesToReload {
    fn mark_slot_stale(&mut self, slot: &Slot) {
        let Interval { start, end } = slot.interval;
        let hours = [start.millis(), end.millis() - 1].map(|ms| ms.div_euclid(3_600_000));
        self.hours.entry(slot.unit).or_default().extend(hours);
    }
}

/// The details that staff need before they telephone a patient.
#[derive(Clone, Default)]
pub struct PatientContact {
    pub name: String,
    pub phones: Vec<String>,
    pub has_died: bool,
}

impl Agenda<'_> {
    pub async fn open_agenda(&self, actor: &Actor, unit: UnitId, days: Interval) -> Result<AgendaDays> {
        if days.length_ms() > OPENED_AGENDA_MS_MAX {
            return Err(Error::Invalid { field: "to_ms", why: Phrase("request-more-than-week-after") });
        }
        self.authorize_list(actor, Module::Agenda, Some(unit)).await?;
        let mut read = Ok(Default::default());
        let made_at = self.read_consistently(&mut |view| read = unit_bookings(view, unit, days));
        let (bookings, decided_at) = read?;
        let as_of = decided_at.max(made_at);
        let shows_names = sees_agenda_texts(actor, unit);
        if shows_names && !bookings.is_empty() {
            self.audit_read(actor, Object::Agenda { unit, days, as_of }, None, Some(0)).await?;
        }
        let blocks = self.decrypt_blocks(actor, unit, days)?;
        let gaps = OutboxRequests::new(self).gaps_of_cluster(Some(unit))?;
        let mut open = AgendaDays { has_more: bookings.len() >= BOOKINGS_MAX, blocks, gaps, ..AgendaDays::default() };
        for (id, row) in bookings {
            // An erased patient's rows are deleted shortly after the key, and open pages are not notified of that. A hidden
            // patient keeps the slot, without a name.
            if rows::is_erased(self.view(), row.patient)? {
                continue;
            }
            let mut texts = BookingTexts::default();
            if shows_names {
                texts = self.booking_texts(id, &row, &row.corrections)?;
                if let std::collections::btree_map::Entry::Vacant(unknown) = open.patients.entry(row.patient) {
                    unknown.insert(default_if_erased(self.contact_of(row.patient))?);
                }
            }
            if self.is_imported_encaixe(unit, id, row.encaixe.as_ref()) {
                open.imported_encaixes.insert(id);
            }
            let is_here = row.state == AppointmentState::Arrived;
            let arrival = if is_here { arrival_booking_version(self.view(), id, &row)? } else { None };
            open.bookings.push(((id, row), texts, arrival.map(|version| version.made_at.unwrap_or(version.at))));
            tokio::task::consume_budget().await;
        }
        Ok(open)
    }

    pub(crate) fn contact_of(&self, patient: PatientId) -> Result<PatientContact> {
        let main = rows::merged_registrations(self.view(), patient)?.first().copied().unwrap_or(patient);
        let row = rows::patient(self.view(), main)?.ok_or(Error::Damaged)?;
        let open = PatientRegistry::new(self).decrypt_with_duplicates(main, &row)?;
        let who = open.combined.unwrap_or(open.content);
        let name = who.display_name().to_owned();
        Ok(PatientContact { name, has_died: who.day_of_death().is_some(), phones: who.phones })
    }

    /// The blocks of a unit's professionals and rooms, each with its reason.
    pub async fn list_blocks(&self, actor: &Actor, unit: UnitId, days: Interval) -> Result<Vec<BlockWithReason>> {
        self.authorize_list(actor, Module::Agenda, Some(unit)).await?;
        self.decrypt_blocks(actor, unit, days)
    }

    fn decrypt_blocks(&self, actor: &Actor, unit: UnitId, days: Interval) -> Result<Vec<BlockWithReason>> {
        let view = self.view();
        let mut blocks = Vec::new();
        let people = rows::practitioners(view, Some(unit), None, PAGE_ROWS_MAX)?.into_iter();
        let rooms = rows::rooms(view, Some(unit), None, PAGE_ROWS_MAX)?.into_iter().map(|(id, _)| Resource::Room(id));
        for resource in people.map(|(id, _)| Resource::Practitioner(id)).chain(rooms) {
            for block in overlapping_blocks(view, resource, days)? {
                let reason = if sees_agenda_texts(actor, unit) {
                    self.decrypt_directory(unit, block.id.as_bytes(), &block.reason)?.name
                } else {
                    String::new()
                };
                blocks.push((resource, block, reason));
            }
        }
        Ok(blocks)
    }

    /// Returns the open pages that the entries after `after` and up to `index` have made stale.
    pub fn web_pages_to_reload(&self, after: u64, index: u64) -> Result<WebPagesToReload> {
        let view = self.view();
        let mut outdated = WebPagesToReload::default();
        let from = AuditStart::Index(after.saturating_add(1));
        let entries = rows::audit_entries(view, from, index.saturating_add(1), CHANGES_MAX)?;
        let writes = entries.iter().map(|(_, entry)| entry).filter(|it| it.refusal == 0 && it.action != Action::Read);
        // After a separation, one registration no longer leads to the other.
        if entries.len() == CHANGES_MAX || writes.clone().any(|it| it.action == Action::Separate) {
            return Ok(WebPagesToReload { units: [None].into(), charts: (0..=u8::MAX).collect(), ..outdated });
        }
        for entry in writes {
            let registrations =
                entry.patient.map(|id| rows::merged_registrations(view, id)).transpose()?.unwrap_or_default();
            if entry.module != Module::Agenda {
                outdated.charts.extend(registrations.iter().filter_map(|id| id.as_bytes().last().copied()));
            }
            match (entry.module, entry.action, entry.object) {
                (Module::Agenda, _, Object::Appointment(id)) => {
                    for number in entry.version.saturating_sub(1).max(1)..=entry.version.max(1) {
                        match rows::appointment_version(view, id, number)? {
                            Some(version) => outdated.mark_slot_stale(&version.slot),
                            None => outdated.units.extend([entry.unit]),
                        }
                    }
                }
                (Module::Patients, Action::Amend, _) => {
                    for patient in registrations {
                        let bookings = bookings_page(view, AgendaOwner::Patient(patient), ALL_TIMES)?;
                        bookings.iter().for_each(|(_, row)| outdated.mark_slot_stale(&row.slot));
                    }
                }
                // A professional's block applies in every unit.
                (Module::Agenda, Action::Block, Object::Practitioner(_))
                | (Module::Patients, Action::Merge, _)
                | (Module::People, Action::Revoke | Action::Reset | Action::ChangeState | Action::Confirm, _) => {
                    outdated.units.insert(None);
                }
                (Module::Agenda | Module::Directory | Module::Pending, ..) => outdated.units.extend([entry.unit]),
                // These actions are an erasure, a list that erases or hides patients, and the end of their hiding.
                (Module::Privacy, Action::Erase | Action::Restore | Action::Discard, _) => {
                    outdated.units.extend(entry.patient.map(|_| None));
                }
                _ => {}
            }
        }
        Ok(outdated)
    }
}

/// Returns a unit's bookings in `days`, and the cluster time of the last audit trail entry.
fn unit_bookings(view: &dyn View, unit: UnitId, days: Interval) -> ViewResult<(Vec<Booking>, ClusterTime)> {
    let owner = AgendaOwner::Unit(unit);
    let mut bookings = Vec::new();
    for full_pages in 1..=BOOKINGS_MAX / PAGE_ROWS_MAX {
        let after = bookings.last().map(agenda_cursor);
        bookings.extend(rows::agenda_bookings(view, owner, days, AgendaFilter::All, after, PAGE_ROWS_MAX)?);
        if bookings.len() < full_pages * PAGE_ROWS_MAX {
            break;
        }
    }
    Ok((bookings, rows::audit_head(view)?.last_time.unwrap_or_default()))
}
