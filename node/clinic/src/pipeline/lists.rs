//! Reads lists of rows that span several pages: an agenda, and the objects of one registration.

use plantao_node_rules::base::view::Order::Ascending;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaCursor, AgendaFilter, AgendaOwner, ImageCursor, PAGE_ROWS_MAX, RecordCursor};
use plantao_node_rules::{AppointmentId, ClusterTime, ConsentId, ImageId, Interval, PatientId, RecordId, View, rows};

/// A booking with its id.
pub(crate) type Booking = (AppointmentId, rows::AppointmentRow);

pub(crate) const ALL_TIMES: Interval = Interval { start: ClusterTime::MIN, end: ClusterTime::MAX };

pub(crate) fn agenda_cursor((id, row): &Booking) -> AgendaCursor {
    AgendaCursor { start: row.slot.interval.start, appointment: *id }
}

pub(crate) fn record_cursor((id, row): &(RecordId, rows::RecordRow)) -> RecordCursor {
    RecordCursor { authored_at: row.authored_at, record: *id }
}

fn file_cursor((id, row): &(ImageId, rows::ImageRow)) -> ImageCursor {
    ImageCursor { at: row.taken_at, image: *id }
}

/// Returns the first page of an agenda, with bookings in every state.
pub(crate) fn bookings_page(view: &dyn View, owner: AgendaOwner, during: Interval) -> ViewResult<Vec<Booking>> {
    rows::agenda_bookings(view, owner, during, AgendaFilter::All, None, PAGE_ROWS_MAX)
}

pub(crate) fn bookings_of(view: &dyn View, patient: PatientId) -> ViewResult<Vec<Booking>> {
    let owner = AgendaOwner::Patient(patient);
    let page = |after| rows::agenda_bookings(view, owner, ALL_TIMES, AgendaFilter::All, after, PAGE_ROWS_MAX);
    collect_pages(page, agenda_cursor)
}

pub(crate) fn records_of(view: &dyn View, patient: PatientId) -> ViewResult<Vec<(RecordId, rows::RecordRow)>> {
    collect_pages(|after| rows::records_of_patient(view, patient, None, Ascending, after, PAGE_ROWS_MAX), record_cursor)
}

pub(crate) fn consents_of(view: &dyn View, patient: PatientId) -> ViewResult<Vec<(ConsentId, rows::ConsentRow)>> {
    collect_pages(|after| rows::consents_of_patient(view, patient, after, PAGE_ROWS_MAX), |(id, _)| *id)
}

pub(crate) fn images_of(view: &dyn View, patient: PatientId) -> ViewResult<Vec<(ImageId, rows::ImageRow)>> {
    collect_pages(|after| rows::images_of_patient(view, patient, None, Ascending, after, PAGE_ROWS_MAX), file_cursor)
}

pub(crate) fn documents_of(view: &dyn View, patient: PatientId) -> ViewResult<Vec<(ImageId, rows::ImageRow)>> {
    collect_pages(|after| rows::documents_of_patient(view, patient, Ascending, after, PAGE_ROWS_MAX), file_cursor)
}

/// Collects all pages of one patient's rows of one kind.
pub(crate) fn collect_pages<T, C>(
    page: impl Fn(Option<C>) -> ViewResult<Vec<T>>,
    cursor: impl Fn(&T) -> C,
) -> ViewResult<Vec<T>> {
    let mut all = Vec::new();
    loop {
        let found = page(all.last().map(&cursor))?;
        let is_last = found.len() < PAGE_ROWS_MAX;
        all.extend(found);
        if is_last {
            return Ok(all);
        }
    }
}
