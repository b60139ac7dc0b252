//! Blocks and releases the time of a professional, a room or the whole unit.
//!
//! The cluster stores only single blocks of one professional or room. Related ids mark the blocks of one group:
//! ```text
//! the whole unit    the same id in every room; each booking needs a room, and the professionals stay free for other units
//! each day          ids that differ in their last byte
//! ```

mod periods;
mod write;

pub(super) use write::{OverlapPolicy, add_blocks, remove_blocks};

use super::occupancy;
use super::occupancy::whole_unit_block_ids;
use super::odd_day::UnusualDayConfirmation;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::agenda::odd_day::{check_day_confirmed, detect_unusual_day};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::format_slot;
use crate::pages::shared::directory::Directory;
use crate::pages::shared::patient_list::PatientList;
use crate::pages::shared::words;
use crate::session::receipts::{Receipt, Undo};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::http::StatusCode;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, Appointment, Block};
use std::collections::BTreeSet;

/// The value of the field `de` for the whole unit.
const WHOLE_UNIT: &str = "unidade";
/// Enough for half a year of lunch breaks in ten rooms.
const BLOCKS_MAX: usize = 2_000;
/// At most this many conflicting bookings show their patient's name, because each name is an audited read.
const NAMES_MAX: usize = 100;
const WEEKDAYS: [&str; 7] = ["seg", "ter", "qua", "qui", "sex", "sáb", "dom"];

#[derive(Template)]
#[template(path = "block.html")]
struct BlockForm<'a> {
    req: &'a StaffRequest,
    directory: Directory,
    existing: Option<ExistingBlock>,
    odd_day: Option<UnusualDayConfirmation>,
    conflicting: Vec<ConflictingBooking>,
    /// The number of conflicting bookings in units where this person does not work.
    unseen: usize,
    /// Bookings conflict with the block, perhaps ones that this person cannot see, so the form offers to keep them.
    offers_to_keep: bool,
    back: String,
}

struct ExistingBlock {
    reason: String,
    summary: String,
    /// The number of days in the block's series.
    days: usize,
}

pub(super) struct ConflictingBooking {
    pub(crate) id: String,
    pub(crate) patient: String,
    pub(crate) phones: String,
    pub(crate) place: String,
}

pub(crate) async fn form(mut req: StaffRequest) -> PageResult {
    let fields = &mut req.http.fields;
    if !fields.has("novo") {
        fields.set_if_empty("dia", req.zone.today());
        fields.set_if_empty("modo", "horas");
        (0..WEEKDAYS.len()).for_each(|weekday| fields.set_if_empty("semana", weekday));
    }
    fields.suggest_new_id()?;
    let fields = &req.http.fields;
    let directory = Directory::read(&req).await?;
    let mut existing = None;
    let mut conflicting = Vec::new();
    let mut unseen = 0;
    if fields.has("id") {
        let (blocks, series) = find_block_series(&req).await?;
        let summary = describe_blocks(&req, &directory, &blocks);
        existing = Some(ExistingBlock { reason: blocks[0].reason.clone(), summary, days: count_days(&series) });
    }
    let is_conflict = req.http.problem.as_ref().is_some_and(|problem| problem.status == StatusCode::CONFLICT);
    let odd_day = find_likely_mistyped_day(&req).and_then(|day| detect_unusual_day(&req, day));
    let odd_day = odd_day.filter(|_| req.http.problem.is_some());
    let offers_to_keep = is_conflict && odd_day.as_ref().is_none_or(|day| day.is_confirmed) && existing.is_none();
    if offers_to_keep {
        let (seen, count) = overlapping_bookings(&req, &blocks_from_form(&req, &directory)?).await?;
        (conflicting, unseen) = (describe_conflicting_bookings(&req, &seen).await?, count.saturating_sub(seen.len()));
    }
    let back = AgendaView::from_fields(fields, fields.parsed("dia").unwrap_or_else(|_| req.zone.today())).href();
    let page = BlockForm { req: &req, directory, existing, odd_day, conflicting, unseen, offers_to_keep, back };
    req.page("Agenda", &page)
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    let change =
        async { if req.http.fields.has("id") { release_blocks(&req).await } else { add_blocks_from_form(&req).await } };
    req.run_majority_change(change).await.or_show(req, form).await
}

async fn add_blocks_from_form(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    periods::first_and_last_day(fields)?;
    if let Some(day) = find_likely_mistyped_day(req) {
        check_day_confirmed(req, day)?;
    }
    let directory = Directory::read(req).await?;
    let blocks = blocks_from_form(req, &directory)?;
    let (_, count) = overlapping_bookings(req, &blocks).await?;
    let bookings = if fields.has("manter") { OverlapPolicy::Keep } else { OverlapPolicy::Refuse };
    if count > 0 && bookings == OverlapPolicy::Refuse {
        let fix = "Nada foi alterado. Remarque esses pacientes antes, ou bloqueie agora e remarque depois.";
        return Err(Problem::conflict(&format!("Há {} nesse período", format_booking_count(count)), fix));
    }
    add_blocks(req, &blocks, bookings).await?;

    let mut view = AgendaView::from_fields(fields, req.zone.day(blocks[0].start_ms));
    let is_one_room = directory.rooms.iter().any(|room| room.has_id(fields.get("de")));
    if fields.get("de") != WHOLE_UNIT && is_one_room != view.by_room {
        view = view.with_other_grouping();
    }
    let mut receipt =
        Receipt { action: "Bloqueado", detail: describe_blocks(req, &directory, &blocks), ..Receipt::default() };
    if count > 0 {
        let bookings = format_booking_count(count);
        receipt.caveat =
            format!("Falta remarcar ou cancelar {bookings} nesse período. Cada unidade vê os seus em Pendências.");
    }
    view.url_with_receipt(req, Receipt { undo: Some(Undo::RemoveBlocks(blocks)), ..receipt })
}

async fn release_blocks(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let (one_day, series) = find_block_series(req).await?;
    let blocks = if fields.has("todos") { series } else { one_day };
    let detail = describe_blocks(req, &Directory::read(req).await?, &blocks);
    remove_blocks(req, &blocks).await?;
    let receipt = Receipt { action: "Liberado", detail, undo: Some(Undo::AddBlocks(blocks)), ..Receipt::default() };
    AgendaView::from_fields(fields, fields.parsed("dia")?).url_with_receipt(req, receipt)
}

/// Returns the form's first or last day if it is probably a typo.
fn find_likely_mistyped_day(req: &StaffRequest) -> Option<Date> {
    let (first, last) = periods::first_and_last_day(&req.http.fields).ok()?;
    let is_odd = |day| detect_unusual_day(req, day).is_some() || check_day_confirmed(req, day).is_err();
    [first, last].into_iter().find(|day| is_odd(*day))
}

/// Returns the blocks that the form asks for, in time order. There is at least one.
fn blocks_from_form(req: &StaffRequest, directory: &Directory) -> Result<Vec<Block>, Problem> {
    let fields = &req.http.fields;
    let entries = match fields.get("de") {
        WHOLE_UNIT => directory.rooms.iter().collect(),
        _ => Vec::from_iter(directory.find(&fields.id("de")?)),
    };
    let periods = periods::periods_from_form(fields, &req.zone)?;
    if entries.is_empty() {
        return Err(Problem::bad_field("de"));
    }
    let count = entries.len() * periods.len();
    refuse_if(count > BLOCKS_MAX, "São horários demais de uma vez. Escolha um período mais curto.")?;
    let mut blocks = Vec::new();
    for (nth, period) in (0..=u8::MAX).zip(periods) {
        let id = fields.nth_new_id(nth)?;
        let reason = fields.get("motivo").to_owned();
        let block = Block { id, resource: None, start_ms: period.start, end_ms: period.end, reason };
        blocks.extend(entries.iter().map(|entry| Block { resource: Some(entry.resource.clone()), ..block.clone() }));
    }
    Ok(blocks)
}

/// Returns the blocks with the id in the URL, of which there is at least one, and all blocks of their series.
async fn find_block_series(req: &StaffRequest) -> Result<(Vec<Block>, Vec<Block>), Problem> {
    let id = req.http.fields.id("id")?;
    let day = req.zone.days_range_ms(req.http.fields.parsed("dia")?, 1)?;
    // The address may name any day of the week in which the block was shown.
    let reach_ms = (periods::DAYS_MAX as i64 + 7) * 86_400_000;
    let mut series = occupancy::list_blocks(req, day.start - reach_ms..day.end + reach_ms).await?;
    let blocks: Vec<Block> = series.iter().filter(|block| block.id == id).cloned().collect();
    let reason = &blocks.first().ok_or_else(Problem::not_found)?.reason;
    series.retain(|block| block.id.starts_with(&id[..id.len() - 1]) && block.reason == *reason);
    series.sort_by_key(|block| block.start_ms);
    Ok((blocks, series))
}

/// Returns the bookings that overlap `blocks` in this person's units, and the number of overlapping bookings in all units.
async fn overlapping_bookings(req: &StaffRequest, blocks: &[Block]) -> Result<(Vec<Appointment>, usize), Problem> {
    let request = |unit: &v1::SessionUnit| {
        let unit_id = unit.id.clone();
        v1::ListBlockedBookingsRequest { read: Some(LOCAL), unit_id, blocks: blocks.to_vec() }
    };
    let here = req.client.list_blocked_bookings(request(&req.unit)).await?;
    let count = here.appointments.len() + here.elsewhere as usize;
    let mut bookings = here.appointments;
    for unit in req.units.iter().filter(|unit| unit.id != req.unit.id) {
        if bookings.len() < count {
            bookings.extend(req.client_in_unit(unit)?.list_blocked_bookings(request(unit)).await?.appointments);
        }
    }
    Ok((bookings, count))
}

pub(super) async fn describe_conflicting_bookings(
    req: &StaffRequest,
    bookings: &[Appointment],
) -> Result<Vec<ConflictingBooking>, Problem> {
    if bookings.is_empty() {
        return Ok(Vec::new());
    }
    let slots = bookings.iter().filter_map(|booking| booking.slot.as_ref());
    let directory = Directory::read_with_slots(req, slots.collect()).await?;
    let shown = &bookings[..bookings.len().min(NAMES_MAX)];
    let patient_ids = shown.iter().map(|booking| booking.patient_id.clone()).collect();
    let patients = PatientList::read(req, patient_ids).await?;
    let named = shown.iter().map(|booking| ConflictingBooking {
        id: id_text(&booking.id),
        patient: patients.name(&booking.patient_id),
        phones: patients.get(&booking.patient_id).map(|one| words::format_phones(&one.who.phones)).unwrap_or_default(),
        place: format_slot(req, &directory, &booking.slot.clone().unwrap_or_default()),
    });
    Ok(named.collect())
}

/// "Camila Duarte, 12:00–13:00 em 5 dias, de 21/12/2026 a 25/12/2026"
fn describe_blocks(req: &StaffRequest, directory: &Directory, blocks: &[Block]) -> String {
    let (Some(first), Some(last)) = (blocks.first(), blocks.last()) else { return String::new() };
    let whose = if whole_unit_block_ids(blocks, directory).contains(&first.id) {
        "Toda a unidade"
    } else {
        directory.name(&first.resource.clone().unwrap_or_default().id)
    };
    let zone = &req.zone;
    let from = zone.day(first.start_ms);
    let to = zone.day(last.end_ms - 1);
    let hours = zone.time_range(first.start_ms, first.end_ms);
    let dates = [from, to].map(|day| day.strftime("%d/%m/%Y").to_string());
    let is_whole = [first.start_ms, last.end_ms].iter().all(|ms| zone.clock_time(*ms) == "00:00");
    let time = match (count_days(blocks), is_whole, from == to) {
        (1, true, true) => format!("{}, o dia inteiro", zone.long_date(from)),
        (1, true, false) => format!("dias inteiros, de {} a {}", dates[0], dates[1]),
        (1, false, true) => format!("{}, {hours}", zone.long_date(from)),
        (1, false, false) => {
            format!("sem parar, de {} a {}", zone.date_time(first.start_ms), zone.date_time(last.end_ms))
        }
        (days, ..) => format!("{hours} em {days} dias, de {} a {}", dates[0], dates[1]),
    };
    format!("{whose}, {time}")
}

fn count_days(blocks: &[Block]) -> usize {
    blocks.iter().map(|block| &block.id).collect::<BTreeSet<_>>().len()
}

fn format_booking_count(count: usize) -> String {
    format!("{count} agendamento{}", if count == 1 { "" } else { "s" })
}

impl BlockForm<'_> {
    /// Returns each weekday's form value, its name, and whether it is ticked.
    fn weekdays(&self) -> Vec<(usize, &'static str, bool)> {
        let is_ticked = |nth: usize| self.req.http.fields.get_all("semana").any(|chosen| chosen.parse() == Ok(nth));
        WEEKDAYS.into_iter().enumerate().map(|(nth, name)| (nth, name, is_ticked(nth))).collect()
    }

    /// Returns each mode's form value, its caption, and whether it is selected.
    fn mode_options(&self) -> [(&'static str, &'static str, bool); 3] {
        let modes = [
            ("horas", "Algumas horas, em cada dia"),
            ("inteiro", "O dia inteiro"),
            ("continuo", "Sem parar, do início no primeiro dia ao término no último"),
        ];
        modes.map(|(value, caption)| (value, caption, self.req.http.fields.get("modo") == value))
    }
}
