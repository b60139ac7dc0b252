//! Rows of the agenda: bookings, and their index by time.
//!
//! ```text
//! 40 appointment[16]                                             AppointmentRow
//! 41 of u8 | id[16] | occupancy u8 | length class u8
//!    | start[8] | appointment[16] | end[8]                       marker
//! 42 of u8 | id[16] | length class u8                            u64: held bookings
//! 43, 44                                                         see `versions`
//! 45 of u8 | id[16]                                              blocks of a professional or room
//! ```
//!
//! The keys of the rows `41` contain all that the check for overlapping bookings needs, so that check decrypts no row.

mod versions;

use super::slot::{LENGTH_MS_MAX, Slot};
use super::texts::BookingTexts;
use crate::base::id::{ActorId, AppointmentId, PatientId, PractitionerId, RoomId, UnitId};
use crate::base::planted::{Bug, planted};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Changes, Order, View, ViewFault};
use crate::clinic::scan::{paged, row_readers};
use crate::model::outcome::Resource;
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, ViewResult, delete, for_each_patient_key, key, prefix, prefix_of, put, put_marker,
    row_keys,
};
use crate::model::rule::RuleContext;
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

pub(super) use versions::ensure_version_row;
pub use versions::{
    AppointmentVersionRow, RestoreRow, appointment_version, appointment_version_key, booking_restore, restore_row_key,
};

/// Rows fetched per scan: more than a busy professional has in a day.
const SCAN_ROWS: usize = 64;

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AppointmentRow {
    #[n(0)]
    pub patient: PatientId,
    #[n(1)]
    pub slot: Slot,
    /// The overbooking reason, if the booking is an *encaixe*. Encrypted under the unit's key.
    #[n(2)]
    pub encaixe: Option<Sealed>,
    #[n(3)]
    pub state: AppointmentState,
    /// Starts at 1 and grows by one with each change.
    #[n(4)]
    pub version: u32,
    #[n(5)]
    pub booked_at: ClusterTime,
    #[n(6)]
    pub booked_by: ActorId,
    #[n(7)]
    pub changed_at: ClusterTime,
    #[n(8)]
    pub changed_by: ActorId,
    /// The service and remarks, encrypted under the patient's key.
    #[n(9)]
    pub content: Sealed,
    /// The reason for the last state change, encrypted under the patient's key. `None` if no reason was given.
    #[n(10)]
    pub state_reason: Option<Sealed>,
    /// The corrected texts, which override those in `content`.
    #[n(11)]
    pub corrections: BookingTexts<Option<Correction>>,
    /// When the patient confirmed the booking. Moving it to another time clears the confirmation.
    #[n(12)]
    pub confirmed_at: Option<ClusterTime>,
    /// A corrected document, which overrides everything in `content` except the texts.
    #[n(13)]
    pub document: Option<Correction>,
}

impl AppointmentRow {
    /// Returns the version that a document's ciphertext is bound to, and the ciphertext. `corrected` is the wanted version's
    /// correction.
    pub fn document_ciphertext<'a>(&'a self, corrected: Option<&'a Correction>) -> (u32, &'a Sealed) {
        corrected.map_or((1, &self.content), |it| (it.version, &it.text))
    }

    /// Returns a copy of the booking as the next version, which the command's actor writes.
    pub(super) fn next_version(&self, context: &RuleContext<'_>) -> Self {
        let version = self.version.saturating_add(1);
        Self { version, changed_at: context.now, changed_by: context.actor.id, ..self.clone() }
    }
}

/// A text or the document of a booking, as somebody corrected it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Correction {
    /// The booking version that wrote the text. The ciphertext is bound to that version.
    #[n(0)]
    pub version: u32,
    /// Encrypted under the patient's key.
    #[n(1)]
    pub text: Sealed,
}

/// Whether a booking holds its slot. The discriminants are stored in index keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Occupancy {
    /// Booked, arrived or closed.
    Held = 0,
    /// Cancelled or no-show.
    Freed = 1,
}

impl Occupancy {
    pub fn for_state(state: AppointmentState) -> Self {
        match state {
            AppointmentState::Cancelled if planted(Bug::CancelledHolds) => Self::Held,
            AppointmentState::Booked | AppointmentState::Arrived | AppointmentState::Closed => Self::Held,
            AppointmentState::Cancelled | AppointmentState::NoShow => Self::Freed,
        }
    }
}

/// The owner of an agenda.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum AgendaOwner {
    /// All bookings of a unit.
    Unit(UnitId),
    /// A professional's bookings in all units.
    Practitioner(PractitionerId),
    Room(RoomId),
    /// A patient's bookings in all units.
    Patient(PatientId),
}

impl AgendaOwner {
    fn key_parts(&self) -> (u8, &[u8; 16]) {
        match self {
            Self::Unit(id) => (0, id.as_bytes()),
            Self::Practitioner(id) => (1, id.as_bytes()),
            Self::Room(id) => (2, id.as_bytes()),
            Self::Patient(id) => (3, id.as_bytes()),
        }
    }
}

impl From<Resource> for AgendaOwner {
    fn from(resource: Resource) -> Self {
        match resource {
            Resource::Practitioner(id) => Self::Practitioner(id),
            Resource::Room(id) => Self::Room(id),
            Resource::Patient(id) => Self::Patient(id),
        }
    }
}

/// Groups bookings by duration. The class is part of the index key, so an overlap search looks back only by the class's longest
/// duration. Nearly all bookings are short; without classes, each search would read a whole day of them. The
/// discriminants are stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum LengthClass {
    /// At most an hour.
    Hour = 0,
    /// At most four hours.
    FourHours = 1,
    /// At most [`LENGTH_MS_MAX`].
    Day = 2,
}

impl LengthClass {
    /// Ordered from short to long.
    pub const ALL: [Self; 3] = [Self::Hour, Self::FourHours, Self::Day];

    pub const fn for_interval(interval: Interval) -> Self {
        match interval.length_ms() {
            length if length <= Self::Hour.length_ms_max() => Self::Hour,
            length if length <= Self::FourHours.length_ms_max() => Self::FourHours,
            _ => Self::Day,
        }
    }

    /// The longest booking of the class, in milliseconds.
    pub const fn length_ms_max(self) -> i64 {
        match self {
            Self::Hour => 60 * 60 * 1000,
            Self::FourHours => 4 * 60 * 60 * 1000,
            Self::Day => LENGTH_MS_MAX,
        }
    }

    /// Whether bookings of this class are counted ([`long_booking_count`]). They are rare, so a count of zero saves most searches a
    /// scan.
    pub const fn is_long(self) -> bool {
        !matches!(self, Self::Hour)
    }
}

row_keys! { pub fn appointment_row_key(id: AppointmentId) = APPOINTMENT; }

row_readers! {
    pub fn appointment(id: AppointmentId) -> Option<AppointmentRow> = appointment_row_key;
    /// Returns how many held bookings of a long class an agenda has. Every search reads this row, so it stays in memory, whereas even
    /// an empty range scan would cost the storage engine as much as many row reads.
    pub fn long_booking_count(owner: AgendaOwner, class: LengthClass) -> u64 =
        long_booking_count_key, unwrap_or_default;
}

/// Builds an agenda index key up to the start time, with spare capacity for the rest of the key.
fn agenda_prefix(agenda: AgendaOwner, occupancy: Occupancy, class: LengthClass, start: ClusterTime) -> Vec<u8> {
    let (kind, owner) = agenda.key_parts();
    let mut key = Vec::with_capacity(AGENDA_KEY_BYTES);
    key.extend([prefix::AGENDA.byte(), kind]);
    key.extend(owner);
    key.extend([occupancy as u8, class as u8]);
    key.extend(start.to_key());
    key
}

/// Builds a booking's agenda index key. The key holds everything that an overlap search needs.
pub fn agenda_key(owner: AgendaOwner, occupancy: Occupancy, interval: Interval, id: AppointmentId) -> Vec<u8> {
    let mut key = agenda_prefix(owner, occupancy, LengthClass::for_interval(interval), interval.start);
    key.extend(id.as_bytes());
    key.extend(interval.end.to_key());
    key
}

/// Key of the number of held bookings of a long class in an agenda.
pub fn long_booking_count_key(agenda: AgendaOwner, class: LengthClass) -> Vec<u8> {
    let (kind, owner) = agenda.key_parts();
    key(prefix::LONG_BOOKINGS, &[&[kind], owner, &[class as u8]])
}

/// Returns the index range of the bookings in one agenda and length class that may overlap `interval`. The range looks back by
/// the class's longest duration, because any booking that starts earlier has already ended.
pub fn agenda_range(owner: AgendaOwner, occupancy: Occupancy, class: LengthClass, interval: Interval) -> KeyRange {
    let start = interval.start.millis().saturating_sub(class.length_ms_max()).saturating_add(1);
    let bound = |at| agenda_prefix(owner, occupancy, class, at);
    KeyRange { from: bound(ClusterTime::saturating_from_millis(start)), to: bound(interval.end) }
}

/// The key's parts are prefix, owner, occupancy, length class, start, booking id and end.
const AGENDA_KEY_BYTES: usize = 1 + 17 + 1 + 1 + 8 + 16 + 8;

/// Length of the key prefix that nearby bookings share. It ends with the start time's fifth byte, and spans about 4.5 hours.
const WINDOW_BYTES: usize = 1 + 17 + 1 + 1 + 5;

/// Returns the length of the prefix that identifies the key's *window*: a group of index rows that overlap searches read
/// repeatedly, and that a store may therefore cache. `None` for rows that are not searched that way. Keys that share the prefix
/// are in one window, and every row in a window is a marker (a key without a value).
pub fn cacheable_prefix_length(key: &[u8]) -> Option<usize> {
    (prefix_of(key) == prefix::AGENDA.byte() && key.len() >= WINDOW_BYTES).then_some(WINDOW_BYTES)
}

/// Returns the key of the row that must exist for `key` to exist. An agenda index row needs its booking, so a store that lacks
/// the booking can skip the look-up of its index rows. `None` for rows that depend on no other row.
pub fn owner_key(key: &[u8]) -> Option<Vec<u8>> {
    if prefix_of(key) != prefix::AGENDA.byte() {
        return None;
    }
    AgendaEntry::from_key(key).ok().map(|entry| appointment_row_key(entry.appointment))
}

/// One booking in an agenda's index.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct AgendaEntry {
    pub start: ClusterTime,
    pub appointment: AppointmentId,
    pub end: ClusterTime,
}

impl AgendaEntry {
    /// Parses an agenda index key.
    ///
    /// # Errors
    /// The key is not an agenda index key.
    pub fn from_key(key: &[u8]) -> ViewResult<Self> {
        let fault = || ViewFault::Row { prefix: prefix_of(key) };
        if key.len() != AGENDA_KEY_BYTES {
            return Err(fault());
        }
        let (key, end) = key.split_last_chunk::<8>().ok_or_else(fault)?;
        let (key, id) = key.split_last_chunk::<16>().ok_or_else(fault)?;
        let start = key.last_chunk::<8>().ok_or_else(fault)?;
        let (start, end) = (ClusterTime::from_key(*start), ClusterTime::from_key(*end));
        Ok(Self { start, appointment: AppointmentId::from_bytes(*id), end })
    }
}

type EntriesResult = ViewResult<Vec<AgendaEntry>>;

/// A pagination cursor: the last booking of the previous page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct AgendaCursor {
    pub start: ClusterTime,
    pub appointment: AppointmentId,
}

/// Selects the bookings that an agenda query returns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AgendaFilter {
    /// Bookings that hold their slot.
    Held,
    /// Cancelled bookings and no-shows.
    Freed,
    All,
}

/// Returns the bookings that overlap `interval`, ordered by start and id, from the cursor `after` on. A page has at most `limit`
/// (and [`PAGE_ROWS_MAX`]) bookings, and a shorter page is the last one.
pub fn agenda_bookings(
    view: &dyn View,
    owner: AgendaOwner,
    interval: Interval,
    filter: AgendaFilter,
    after: Option<AgendaCursor>,
    limit: usize,
) -> ViewResult<Vec<(AppointmentId, AppointmentRow)>> {
    let mut entries = Vec::new();
    for (occupancy, hidden_by) in [(Occupancy::Held, AgendaFilter::Freed), (Occupancy::Freed, AgendaFilter::Held)] {
        if filter != hidden_by {
            entries.extend(agenda_index_entries(view, owner, occupancy, interval, after, limit)?);
        }
    }
    entries.sort_unstable();
    let with_row = |AgendaEntry { appointment: id, .. }| {
        Ok((id, appointment(view, id)?.ok_or(ViewFault::Row { prefix: prefix::AGENDA.byte() })?))
    };
    entries.into_iter().take(limit.min(PAGE_ROWS_MAX)).map(with_row).collect()
}

/// Iterates over all bookings of one registration, in the order of [`agenda_bookings`].
pub(crate) fn all_bookings_of_patient(
    view: &dyn View,
    patient: PatientId,
) -> impl Iterator<Item = ViewResult<(AppointmentId, AppointmentRow)>> {
    let ever = Interval { start: ClusterTime::MIN, end: ClusterTime::MAX };
    let owner = AgendaOwner::Patient(patient);
    let read_page = move |after, limit| agenda_bookings(view, owner, ever, AgendaFilter::All, after, limit);
    paged(PAGE_ROWS_MAX, read_page, |(id, row)| AgendaCursor { start: row.slot.interval.start, appointment: *id })
}

/// Calls `visit` for every booking of these patients. One pass costs far less than a search for each patient.
pub fn for_each_patient_booking(
    view: &dyn View,
    patients: &RangeInclusive<PatientId>,
    visit: &mut dyn FnMut(PatientId, AgendaEntry),
) -> ViewResult {
    let (kind, _) = AgendaOwner::Patient(*patients.start()).key_parts();
    for_each_patient_key(view, &[prefix::AGENDA.byte(), kind], patients, |patient, key| {
        AgendaEntry::from_key(key).map(|entry| visit(patient, entry))
    })
}

/// Like [`agenda_bookings`], but for one occupancy and without loading the bookings' rows.
pub fn agenda_index_entries(
    view: &dyn View,
    owner: AgendaOwner,
    occupancy: Occupancy,
    interval: Interval,
    after: Option<AgendaCursor>,
    limit: usize,
) -> ViewResult<Vec<AgendaEntry>> {
    let limit = limit.min(PAGE_ROWS_MAX);
    let mut entries = Vec::new();
    // The first `limit` entries overall are among the first `limit` entries of each class.
    for class in LengthClass::ALL {
        if occupancy == Occupancy::Held && class.is_long() && long_booking_count(view, owner, class)? == 0 {
            continue;
        }
        let mut range = agenda_range(owner, occupancy, class, interval);
        if let Some(AgendaCursor { start, appointment }) = after {
            let last = [&agenda_prefix(owner, occupancy, class, start)[..], appointment.as_bytes()].concat();
            range = range.after_prefix(&last);
        }
        entries.extend(scan_overlapping(view, range, interval, limit)?);
    }
    entries.sort_unstable();
    entries.truncate(limit);
    Ok(entries)
}

/// The first `limit` bookings of a range that end inside the interval or after it.
fn scan_overlapping(view: &dyn View, mut range: KeyRange, interval: Interval, limit: usize) -> EntriesResult {
    let mut entries = Vec::new();
    // Bookings that end before the interval are skipped, so a page may take several scans.
    while entries.len() < limit {
        let scan = PAGE_ROWS_MAX.min(limit.max(SCAN_ROWS));
        let rows = view.range(&range.from, &range.to, Order::Ascending, scan)?;
        for (key, _) in &rows {
            let entry = AgendaEntry::from_key(key)?;
            if entry.end > interval.start && entries.len() < limit {
                entries.push(entry);
            }
        }
        match rows.last() {
            Some((last, _)) if rows.len() == scan => range = range.after(last),
            _ => break,
        }
    }
    Ok(entries)
}

/// The four agendas that show a booking.
fn agenda_owners(row: &AppointmentRow) -> [AgendaOwner; 4] {
    use AgendaOwner::{Patient, Practitioner, Room, Unit};
    [Unit(row.slot.unit), Practitioner(row.slot.practitioner), Room(row.slot.room), Patient(row.patient)]
}

fn index_keys(id: AppointmentId, row: &AppointmentRow) -> [Vec<u8>; 4] {
    agenda_owners(row).map(|owner| agenda_key(owner, Occupancy::for_state(row.state), row.slot.interval, id))
}

/// Returns the long-booking counters that include this booking.
fn long_booking_counters(row: &AppointmentRow) -> BTreeSet<(AgendaOwner, LengthClass)> {
    let class = LengthClass::for_interval(row.slot.interval);
    let counts = class.is_long() && Occupancy::for_state(row.state) == Occupancy::Held;
    agenda_owners(row).into_iter().filter(|_| counts).map(|owner| (owner, class)).collect()
}

/// Returns the changes that replace a booking's index rows, and update the long-booking counters that searches rely on.
fn update_indexes(
    view: &dyn View,
    id: AppointmentId,
    before: Option<&AppointmentRow>,
    after: Option<&AppointmentRow>,
) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    before.into_iter().flat_map(|row| index_keys(id, row)).for_each(|key| delete(&mut changes, key));
    after.into_iter().flat_map(|row| index_keys(id, row)).for_each(|key| put_marker(&mut changes, key));
    let [old, new] = [before, after].map(|row| row.map(long_booking_counters).unwrap_or_default());
    for &(owner, class) in old.symmetric_difference(&new) {
        let count = long_booking_count(view, owner, class)?;
        let count = if new.contains(&(owner, class)) { count.saturating_add(1) } else { count.saturating_sub(1) };
        match count {
            0 => delete(&mut changes, long_booking_count_key(owner, class)),
            count => put(&mut changes, long_booking_count_key(owner, class), &count),
        }
    }
    Ok(changes)
}

/// Returns the changes that write a booking: its row, its index rows and its version.
pub(super) fn write_booking(
    context: &RuleContext<'_>,
    id: AppointmentId,
    before: Option<&AppointmentRow>,
    after: &AppointmentRow,
) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let place = |row: &AppointmentRow| (row.slot, Occupancy::for_state(row.state));
    if before.map(place) != Some(place(after)) {
        changes = update_indexes(context.view, id, before.filter(|_| !planted(Bug::MoveKeepsOldSlot)), Some(after))?;
    }
    put(&mut changes, appointment_row_key(id), after);
    versions::put_version_row(context, &mut changes, id, before, after)?;
    Ok(changes)
}

/// Returns the changes that free a booking's slot, before the booking takes another one ([`take_slot`]).
pub(super) fn free_slot(view: &dyn View, id: AppointmentId, row: &AppointmentRow) -> ViewResult<Changes> {
    update_indexes(view, id, Some(row), None)
}

/// Deletes a booking with its versions.
pub(crate) fn erase_booking(view: &dyn View, id: AppointmentId, row: &AppointmentRow) -> ViewResult<Changes> {
    let mut changes = free_slot(view, id, row)?;
    delete(&mut changes, appointment_row_key(id));
    (1..=row.version).for_each(|version| delete(&mut changes, appointment_version_key(id, version)));
    Ok(changes)
}

/// Removes a cancelled booking from the agendas of its unit, professional and room. It stays in the patient's agenda, which the
/// audit trail uses to find out who has seen the patient's name.
pub(crate) fn remove_from_unit_agendas(view: &dyn View, id: AppointmentId) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let Some(row) = appointment(view, id)? else { return Ok(changes) };
    for owner in agenda_owners(&row).into_iter().filter(|owner| !matches!(owner, AgendaOwner::Patient(_))) {
        delete(&mut changes, agenda_key(owner, Occupancy::Freed, row.slot.interval, id));
    }
    Ok(changes)
}

/// Returns the changes that give a booking a slot after [`free_slot`]. The caller must add the version row.
pub(super) fn take_slot(view: &dyn View, id: AppointmentId, row: &AppointmentRow) -> ViewResult<Changes> {
    let mut changes = update_indexes(view, id, None, Some(row))?;
    put(&mut changes, appointment_row_key(id), row);
    Ok(changes)
}
