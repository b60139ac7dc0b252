//! Lists the objects that may belong to a selection, in its order. Nothing here decrypts content or checks a permission.

use super::selection::{BookingQuery, ResourceType, SearchToken, SelectionCursor};
use crate::drafts::search_tokens::SearchTokens;
use crate::pipeline::lists::{Booking, bookings_of, consents_of, documents_of, images_of, records_of};
use crate::pipeline::read::{page_across_registrations, readable_registrations};
use crate::pipeline::{Error, Requests, Result};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::base::view::Order::Ascending;
use plantao_node_rules::clinic::agenda::{Block, overlapping_blocks};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaCursor, AgendaFilter, AgendaOwner, AppointmentRow};
use plantao_node_rules::{AppointmentId, ClusterTime, ImageId, PatientId, UnitId, View, rows};
use plantao_text::Phrase;
use std::collections::BTreeSet;

/// Rows that one step of a long list reads.
pub(super) const BATCH_ROWS: usize = 256;
/// Limit on an agenda that is listed newest first. An agenda can only be read forwards, so all of it must be read first.
const REVERSED_MAX: usize = 10_000;

#[derive(Clone)]
pub(super) enum Candidate {
    Object(Object),
    /// A booking of the caller's unit, which may have moved to another one since.
    OwnBooking(Object),
    Block(Resource, Block),
    /// A change that may have opened a gap in this chart.
    Chart(PatientId),
    /// An entry that only advances the cursor.
    Skipped,
}

/// A part of a list, and whether it is the last.
pub(super) struct CandidateBatch {
    pub(super) candidates: Vec<(SelectionCursor, Candidate)>,
    pub(super) is_last: bool,
}

impl CandidateBatch {
    pub(super) fn whole_list(objects: impl IntoIterator<Item = (i64, Object)>) -> Self {
        let candidates =
            objects.into_iter().map(|(rank, object)| (SelectionCursor::new(rank, object), Candidate::Object(object)));
        Self { candidates: candidates.collect(), is_last: true }
    }

    /// Sorts a step that holds a whole list.
    pub(super) fn sorted(mut self, order: Order) -> Self {
        if order != Ascending {
            self.candidates.iter_mut().for_each(|(place, _)| place.rank = place.rank.saturating_neg());
        }
        self
    }
}

pub(super) fn patient_candidates(view: &dyn View, after: Option<SelectionCursor>) -> ViewResult<CandidateBatch> {
    let ids = rows::all_patient_ids(view, after.map(|after| PatientId::from_bytes(after.id)), BATCH_ROWS)?;
    let patients = ids.iter().map(|id| (0, Object::Patient(*id)));
    Ok(CandidateBatch { is_last: ids.len() < BATCH_ROWS, ..CandidateBatch::whole_list(patients) })
}

pub(super) fn booking_candidates(
    requests: &Requests,
    query: &BookingQuery,
    after: Option<SelectionCursor>,
) -> Result<CandidateBatch> {
    let mut batch = next_bookings(requests, query, after.filter(|_| query.order == Ascending))?;
    while query.order != Ascending && !batch.is_last {
        if batch.candidates.len() > REVERSED_MAX {
            return Err(Error::Invalid { field: "_sort", why: Phrase("request-reverses-at-most-10-000") });
        }
        let last = batch.candidates.iter().map(|(place, _)| *place).max();
        let CandidateBatch { candidates, is_last } = next_bookings(requests, query, last)?;
        batch.candidates.extend(candidates.into_iter().filter(|(place, _)| Some(*place) > last));
        batch.is_last = is_last;
    }
    Ok(batch.sorted(query.order))
}

fn ids_with_identifiers(requests: &Requests, identifiers: &[SearchToken]) -> Result<BTreeSet<[u8; 16]>> {
    let mut ids = BTreeSet::new();
    for token in identifiers {
        ids.extend(SearchTokens::new(requests).find_by_identifier(&token.value)?);
    }
    Ok(ids)
}

pub(super) fn files_with_identifiers(requests: &Requests, identifiers: &[SearchToken]) -> Result<Vec<DatedObject>> {
    let mut files = Vec::new();
    for id in ids_with_identifiers(requests, identifiers)?.into_iter().map(ImageId::from_bytes) {
        let row = rows::image(requests.view(), id)?;
        files.extend(row.map(|row| (Some((row.taken_at, row.unit)), row.category().audit_object(id))));
    }
    Ok(files)
}

fn next_bookings(requests: &Requests, query: &BookingQuery, last: Option<SelectionCursor>) -> Result<CandidateBatch> {
    let view = requests.view();
    let after = last.map(|SelectionCursor { rank, id }| AgendaCursor {
        start: ClusterTime::saturating_from_millis(rank),
        appointment: AppointmentId::from_bytes(id),
    });
    let is_only = |occupancy| query.states.iter().all(|state| rows::Occupancy::for_state(*state) == occupancy);
    let show = match (is_only(rows::Occupancy::Held), is_only(rows::Occupancy::Freed)) {
        (true, false) => AgendaFilter::Held,
        (false, true) => AgendaFilter::Freed,
        _ => AgendaFilter::All,
    };
    let list = |of| rows::agenda_bookings(view, of, query.start, show, after, BATCH_ROWS);
    let place = |(id, row): &Booking| SelectionCursor::new(row.slot.interval.start.millis(), Object::Appointment(*id));
    let resource = query.practitioner.map(AgendaOwner::Practitioner).or(query.room.map(AgendaOwner::Room));
    let bookings = match (query.patient, resource) {
        (Some(patient), _) => {
            page_across_registrations(view, patient, Ascending, BATCH_ROWS, |id| list(AgendaOwner::Patient(id)), place)?
        }
        (None, Some(of)) => list(of)?,
        (None, None) => {
            let mut bookings = Vec::new();
            for id in ids_with_identifiers(requests, &query.identifiers)?.into_iter().map(AppointmentId::from_bytes) {
                bookings
                    .extend(rows::appointment(view, id)?.map(|row| (id, row)).filter(|one| Some(place(one)) > last));
            }
            for unit in query.start_by_unit.keys().filter(|_| query.identifiers.is_empty()) {
                bookings.extend(list(AgendaOwner::Unit(*unit))?);
            }
            bookings.sort_by_key(place);
            bookings.truncate(BATCH_ROWS);
            bookings
        }
    };
    let has_state = |state| query.states.is_empty() || query.states.contains(&state);
    let fits = |row: &AppointmentRow| {
        let start = query.start_by_unit.get(&row.slot.unit).unwrap_or(&query.start);
        (start.start..start.end).contains(&row.slot.interval.start)
            && query.unit.is_none_or(|id| id == row.slot.unit)
            && has_state(row.state)
            && query.practitioner.is_none_or(|id| id == row.slot.practitioner)
            && query.room.is_none_or(|id| id == row.slot.room)
    };
    let candidate = |booking: &Booking| {
        let (id, row) = booking;
        (place(booking), if fits(row) { Candidate::Object(Object::Appointment(*id)) } else { Candidate::Skipped })
    };
    let mut candidates = Vec::from_iter(bookings.iter().map(candidate));
    let end = bookings.get(BATCH_ROWS - 1).map(place);
    // A holiday that began last week also covers today, so a block matches over its whole length.
    for resource in queried_resources(query).filter(|_| query.patient.is_none() && has_state(AppointmentState::Booked))
    {
        for block in overlapping_blocks(view, resource, query.start)? {
            let place = SelectionCursor::new(block.during.start.millis(), Object::Appointment(block.id));
            candidates.extend(end.is_none_or(|end| place < end).then_some((place, Candidate::Block(resource, block))));
        }
    }
    Ok(CandidateBatch { candidates, is_last: end.is_none() })
}

pub(super) fn queried_resources(query: &BookingQuery) -> impl Iterator<Item = Resource> {
    query.practitioner.map(Resource::Practitioner).into_iter().chain(query.room.map(Resource::Room))
}

/// An object of a chart, with its date and its unit. Registrations have neither.
pub(super) type DatedObject = (Option<(ClusterTime, UnitId)>, Object);

/// Returns the chart objects of all registrations of a person, including withdrawn objects.
pub(super) fn chart_objects(
    view: &dyn View,
    patient: PatientId,
    only: Option<ResourceType>,
) -> ViewResult<Vec<DatedObject>> {
    let wants = |kind| only.is_none_or(|only| only == kind);
    let mut objects = Vec::new();
    for id in readable_registrations(view, patient)? {
        objects.extend(wants(ResourceType::Patient).then_some((None, Object::Patient(id))));
        let mut add = |at, unit, object| objects.push((Some((at, unit)), object));
        if wants(ResourceType::Appointment) {
            for (id, row) in bookings_of(view, id)? {
                add(row.slot.interval.start, row.slot.unit, Object::Appointment(id));
            }
        }
        if wants(ResourceType::Consent) {
            for (id, row) in consents_of(view, id)? {
                add(row.valid_from, row.unit, Object::Consent(id));
            }
        }
        if wants(ResourceType::Document) {
            for (id, row) in images_of(view, id)?.into_iter().chain(documents_of(view, id)?) {
                add(row.taken_at, row.unit, row.category().audit_object(id));
            }
        }
        if matches!(only, None | Some(ResourceType::Document | ResourceType::Record(_))) {
            for (id, row) in records_of(view, id)? {
                if !matches!(only, Some(ResourceType::Record(kind)) if kind != row.kind) {
                    add(row.authored_at, row.unit, Object::Record(id));
                }
            }
        }
    }
    Ok(objects)
}
