//! An update replaces an item's slot, status, service and further columns. So it holds a row whose table lacks a column for which
//! the stored item has a value: the export probably has another layout. An agenda without its ids, status or unit would also get
//! its new rows wrong, which no stored item shows. So the source's history records which of these columns the agenda had.
//!
//! The check asks the stored item and not a memory of the table, because file names change and units export different
//! columns.

use super::bookings::{self, AgendaState, BookingItem};
use crate::client::{ImportClient, run_concurrently};
use crate::ledger::{ItemError, ItemResult, Tally};
use crate::lost_titles::{columns_to_check, lost_titles, parse_document, refuse_if_columns_lost};
use crate::{ITEMS_AT_ONCE, ImportRun};
use futures_util::FutureExt;
use plantao_import_read::values::BOOKING_LENGTH;
use plantao_import_read::{Column, ColumnMeaning};
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, AppointmentState};

const ID_TITLE: &str = "Código";

/// A column's title, its trait, and whether a row has a value in it.
type TrackedColumn = (&'static str, u32, bool);

async fn check_booking_columns(client: &ImportClient, columns: &[Column], item: &BookingItem) -> ItemResult<()> {
    let stored = bookings::read_stored_booking(client, &item.finding.id).await?;
    let lacks = |meaning| !columns.iter().any(|it| [Some(meaning), Some(ColumnMeaning::Title)].contains(&it.meaning));
    let ours = item.wire_booking();
    let has_status = match stored.state() {
        AppointmentState::Booked => stored.confirmed,
        // The import itself cancels a booking that has vanished, and then leaves its document as it is.
        AppointmentState::Cancelled => {
            lacks(ColumnMeaning::Cancellation) && parse_document(&stored.document)["status"] == "cancelled"
        }
        _ => true,
    };
    let was = stored.slot.clone().unwrap_or_default();
    let slot = item.slot();
    // The document lists the professional, the room and the unit only if the row names them.
    let participants = |document: &[u8]| parse_document(document)["participant"].as_array().map_or(0, Vec::len);
    let names_fewer = participants(&item.item) < participants(&stored.document);
    let length = |slot: &v1::Slot| i128::from(slot.end_ms - slot.start_ms);
    let is_reset = length(&slot) != length(&was) && length(&slot) == BOOKING_LENGTH.as_millis();
    let changes = [
        (ColumnMeaning::Status, "Situação", has_status && ours.state() == AppointmentState::Booked),
        (ColumnMeaning::Service, "Serviço", !stored.service.is_empty() && ours.service.is_empty()),
        (ColumnMeaning::Unit, "Unidade", names_fewer && slot.unit_id != was.unit_id),
        (ColumnMeaning::Room, "Sala", names_fewer && slot.unit_id == was.unit_id && slot.room_id != was.room_id),
        (ColumnMeaning::Duration, "Duração", is_reset && lacks(ColumnMeaning::End)),
    ];
    let lost = changes.into_iter().filter(|(meaning, _, is_changed)| *is_changed && lacks(*meaning));
    let mut titles = Vec::from_iter(lost.map(|(_, title, _)| title.to_owned()));
    titles.extend(lost_titles(columns, [&item.item, &stored.document]));
    refuse_if_columns_lost(&titles)
}

/// Whether the row has no id and matches no stored booking. The id column may be missing, or merely empty.
fn is_unmatched_without_id(item: &BookingItem) -> bool {
    !item.has_own_id && !item.finding.exists
}

impl ImportRun<'_> {
    /// Returns the columns that the source's history tracks.
    fn tracked_columns(&self, agenda: &AgendaState, item: &BookingItem) -> Option<[TrackedColumn; 3]> {
        let table = self.ledger.table(item.position.part)?;
        let blanks = agenda.blanks.get(&item.position)?;
        let has_status =
            !blanks.status || table.columns.iter().any(|it| it.meaning == Some(ColumnMeaning::Cancellation));
        let watch = |title, is_there| {
            Some((title, self.agenda_trait_digest(item.position, &item.query.unit_id, title)?, is_there))
        };
        Some([watch(ID_TITLE, item.has_own_id)?, watch("Situação", has_status)?, watch("Unidade", !blanks.unit)?])
    }

    /// Returns the titles of the tracked columns in which this row lacks a value, although all earlier rows of its unit had one.
    fn lost_column_titles(&self, agenda: &AgendaState, item: &BookingItem) -> Vec<String> {
        let tracked_columns =
            columns_to_check(self.client, &self.export, item.position).and_then(|_| self.tracked_columns(agenda, item));
        let is_lost = |(_, it, is_there): &TrackedColumn| !is_there && self.history.had_agenda_trait(*it);
        let lost = tracked_columns.into_iter().flatten().filter(is_lost);
        lost.map(|(title, ..)| title.to_owned()).collect()
    }

    /// Whether a row without an id repeats a booking that the source has imported under an id.
    async fn repeats_booking_without_its_id(&self, item: &BookingItem) -> bool {
        if !is_unmatched_without_id(item) || columns_to_check(self.client, &self.export, item.position).is_none() {
            return false;
        }
        let visit = |slot: v1::Slot| (slot.practitioner_id, slot.start_ms);
        for holder in &item.finding.holders {
            if holder.is_of_source
                && holder.resource() == v1::ResourceKind::Patient
                && Id::from_wire(&holder.id).is_ok_and(|id| !self.assigned_ids.is_claimed(id))
                && let Ok(stored) = bookings::read_stored_booking(self.client, &holder.id).await
                && stored.slot.map(visit) == Some(visit(item.slot()))
            {
                return true;
            }
        }
        false
    }

    /// Counts the bookings that would lose a value as refused, and returns the others.
    pub(super) async fn refuse_rows_with_lost_columns(
        &mut self,
        agenda: &mut AgendaState,
        wanted: Vec<BookingItem>,
    ) -> Vec<BookingItem> {
        for item in &wanted {
            if !agenda.without_ids.contains(&item.position.part) && self.repeats_booking_without_its_id(item).await {
                agenda.without_ids.insert(item.position.part);
                self.coverage.has_unread_rows = true;
            }
        }
        // Any other new row of such a table may be a moved or a cancelled booking.
        let (copies, wanted): (Vec<_>, Vec<_>) = wanted
            .into_iter()
            .partition(|item| is_unmatched_without_id(item) && agenda.without_ids.contains(&item.position.part));
        for item in copies {
            self.coverage.add_held_row(None, item.slot().start_ms);
            self.ledger.count_error(Tally::Booking, item.position, ItemError::LostColumns(ID_TITLE.to_owned()));
        }
        let (client, export) = (self.client, &*self.export);
        let check = |item: BookingItem| async move {
            let is_updated = item.finding.version != 0 && !item.finding.is_same && !item.finding.is_changed_by_staff;
            let checked = match columns_to_check(client, export, item.position).filter(|_| is_updated) {
                Some(columns) => check_booking_columns(client, columns, &item).await,
                None => Ok(()),
            };
            (item, checked)
        };
        let jobs = wanted.into_iter().map(|item| check(item).boxed()).collect();
        let mut whole = Vec::new();
        for (item, checked) in run_concurrently(jobs, ITEMS_AT_ONCE).await {
            let lost_column_titles = self.lost_column_titles(agenda, &item);
            // Such a row cannot be matched to its booking with certainty.
            self.coverage.has_unread_rows |= !lost_column_titles.is_empty();
            if let Err(error) = checked.and_then(|()| refuse_if_columns_lost(&lost_column_titles)) {
                self.ledger.count_error(Tally::Booking, item.position, error);
                continue;
            }
            let tracked_columns =
                self.tracked_columns(agenda, &item).filter(|_| !agenda.without_ids.contains(&item.position.part));
            for (_, it, is_there) in tracked_columns.into_iter().flatten() {
                *agenda.traits.entry(it).or_insert(true) &= is_there;
            }
            whole.push(item);
        }
        whole
    }
}
