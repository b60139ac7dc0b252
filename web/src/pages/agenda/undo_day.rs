//! *Desfazer mudanças deste dia*: the person chooses a time, reads the plan, and confirms exactly that plan.

use super::changes::read_booking_histories;
use super::{occupancy, undo};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless, refuse_if};
use crate::common::time;
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::{BookingHistory, author_name, format_slot};
use crate::pages::shared::directory::Directory;
use crate::pages::shared::patient_list::PatientList;
use crate::pages::shared::words;
use crate::pages::shared::words::join_parts;
use crate::session::receipts::{Receipt, Undo};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use jiff::civil::Date;
use plantao_client::services::{LOCAL, RestorePlan};
use plantao_proto::public::v1;
use plantao_proto::public::v1::RestoreAction;
use std::cmp::Reverse;

/// Most mistakes are noticed within the hour, so the page opens with the plan for one hour ago.
const LOOK_BACK_MINUTES: i64 = 60;
/// The page offers the changes of the last 24 hours as times to go back to.
const LATEST_MS: i64 = 86_400_000;
const LATEST_MAX: usize = 50;

#[derive(Template)]
#[template(path = "undo_day.html")]
struct UndoDayPage<'a> {
    req: &'a StaffRequest,
    day: Date,
    at_ms: i64,
    /// The restore plan. `None` if the chosen time cannot be used.
    plan: Option<UndoPlan>,
    latest: Vec<RecentChange>,
}

/// A change of one booking.
struct RecentChange {
    text: String,
    /// The instant just before the change.
    before_ms: i64,
}

struct UndoPlan {
    items: Vec<PlanItem>,
    to_do: u64,
    denied: u64,
    digest: String,
}

struct PlanItem {
    id: String,
    patient: String,
    now: String,
    /// The version that the booking returns to, or the reason why it stays.
    outcome: String,
    stays: bool,
    changed: String,
}

pub(crate) async fn plan(mut req: StaffRequest) -> PageResult {
    req.require_majority()?;
    deny_unless(req.can_book())?;
    req.http.fields.set_if_empty("dia", req.zone.today());
    req.http.fields.suggest_new_id()?;
    let day = req.http.fields.parsed("dia")?;
    let (mut at_ms, mut plan) = (0, None);
    match read_day_undo_plan(&req, day).await {
        Ok((at, found)) => (at_ms, plan) = (at, Some(found)),
        Err(problem) => req = req.with_problem(problem),
    }
    if plan.is_some() {
        req.http.fields.set_if_empty("quando", req.zone.day(at_ms));
        req.http.fields.set_if_empty("momento", req.zone.clock_time(at_ms));
    }
    // Errors are ignored, because the person can still type a time, for example when there are too many changes to list.
    let latest = recent_changes(&req, day).await.unwrap_or_default();
    req.page("Agenda", &UndoDayPage { req: &req, day, at_ms, plan, latest })
}

pub(crate) async fn apply(req: StaffRequest) -> PageResult {
    req.run_majority_change(apply_day_undo_plan(&req)).await.or_show(req, plan).await
}

async fn apply_day_undo_plan(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let (day, at_ms) = (fields.parsed("dia")?, fields.parsed("instante")?);
    // Without a digest, the node would accept any plan.
    let digest = HEXLOWER.decode(fields.get("plano").as_bytes()).ok().filter(|digest| !digest.is_empty());
    let plan_digest = digest.ok_or_else(|| Problem::bad_field("plano"))?.into();
    let reason =
        Some(fields.get("motivo")).filter(|text| !text.is_empty()).ok_or_else(|| Problem::bad_field("motivo"))?;
    let before_ms = fetch_plan(req, day, at_ms).await?.summary.as_of.unwrap_or_default().time_ms;
    let scope = Some(day_restore_scope(req, day)?);
    let restore_id = fields.id("novo")?;
    let request = v1::ApplyRestoreRequest { scope, at_ms, reason: reason.to_owned(), restore_id, plan_digest };
    let (count, left) = undo::restore(req, request).await?;

    let subject = if count == 1 { "agendamento voltou" } else { "agendamentos voltaram" };
    let detail = format!("{count} {subject} a {}", req.zone.date_time(at_ms));
    let undo = (count > 0).then_some(Undo::Day { at_ms: before_ms });
    let mut receipt = Receipt { action: "Desfeito", detail, undo, ..Receipt::default() };
    let stuck = left.items.iter().filter(|item| item.obstacle() != v1::RestoreObstacle::MadeSince).count();
    if stuck > 0 {
        receipt.caveat = format!("Não puderam voltar: {stuck}. Veja quais em “Desfazer mudanças deste dia”.");
    }
    AgendaView::from_fields(fields, day).url_with_receipt(req, receipt)
}

async fn read_day_undo_plan(req: &StaffRequest, day: Date) -> Result<(i64, UndoPlan), Problem> {
    let fields = &req.http.fields;
    let at_ms = if fields.has("instante") {
        fields.parsed("instante")?
    } else if fields.has("quando") || fields.has("momento") {
        req.zone.parse_fields_ms(fields, "quando", "momento")?
    } else {
        (time::now_ms() / 60_000 - LOOK_BACK_MINUTES) * 60_000
    };
    let RestorePlan { items, summary } = fetch_plan(req, day, at_ms).await?;
    let bookings = items.iter().flat_map(|item| [&item.now, &item.then]).flatten();
    let slots = bookings.filter_map(|booking| booking.slot.as_ref()).collect();
    let directory = Directory::read_with_slots(req, slots).await?;
    let patient_ids = items.iter().map(|item| item.patient_id.clone()).collect();
    let patients = PatientList::read(req, patient_ids).await?;
    let plan = UndoPlan {
        items: items.iter().map(|item| PlanItem::new(item, req, &directory, &patients)).collect(),
        to_do: summary.returns + summary.cancels,
        denied: summary.denied.iter().map(|denied| denied.count).sum(),
        digest: HEXLOWER.encode(&summary.plan_digest),
    };
    Ok((at_ms, plan))
}

/// Returns the recent changes, newest first. Few people know the minute of a mistake, but they recognise it in this list.
async fn recent_changes(req: &StaffRequest, day: Date) -> Result<Vec<RecentChange>, Problem> {
    let unit_id = req.unit.id.clone();
    let since_ms = time::now_ms() - LATEST_MS;
    let request = v1::ListUnitChangesRequest { read: Some(LOCAL), unit_id, since_ms };
    let changes = req.client.list_unit_changes(request).await?.changes;
    let during = req.zone.days_range_ms(day, 1)?;
    let bookings = occupancy::list_bookings(req, during.clone()).await?;
    let lasts = changes.into_iter().rev().map(|change| (change.last.unwrap_or_default(), change.author_name));
    let lasts: Vec<(v1::Change, String)> = lasts.filter(|(last, _)| last.object_kind == "appointment").collect();
    let booking_on_day = |last: &v1::Change| bookings.iter().find(|booking| booking.id == last.object_id);
    // A booking that seems to have vanished was usually moved to another day.
    let changed = || lasts.iter().map(|(last, _)| last).filter(|last| last.version > 1);
    let elsewhere = changed().filter(|last| booking_on_day(last).is_none()).take(LATEST_MAX);
    let wanted = elsewhere.chain(changed().filter(|last| booking_on_day(last).is_some()).take(LATEST_MAX));
    let histories = read_booking_histories(req, &wanted.cloned().collect::<Vec<_>>()).await?;
    let was_on_day = |found: &BookingHistory| found.slots().iter().any(|slot| during.contains(&slot.start_ms));
    let has_left = |last: &v1::Change| histories.get(&last.object_id).is_some_and(was_on_day);
    let of_day = lasts.iter().filter_map(|(last, author)| match booking_on_day(last) {
        Some(booking) => Some((last, author, words::state_label(booking.state()))),
        None => has_left(last).then_some((last, author, "Foi para outro dia")),
    });
    let of_day: Vec<_> = of_day.take(LATEST_MAX).collect();
    let patient_ids = of_day.iter().map(|(last, ..)| last.patient_id.clone()).collect();
    let patients = PatientList::read(req, patient_ids).await?;
    let mut latest = Vec::new();
    for (last, author, state) in of_day {
        let patient = patients.name(&last.patient_id);
        let line = |at_ms, what, author| RecentChange {
            text: join_parts(&[&req.zone.format_short_datetime(at_ms), &patient, what, author]),
            before_ms: at_ms - 1,
        };
        latest.push(line(last.at_ms, state, author));
        // List earlier changes too: after two wrong changes, the person must go back to before the first.
        let earlier = histories.get(&last.object_id).into_iter().flat_map(|found| found.earlier_changes(since_ms));
        latest.extend(earlier.map(|(version, action)| line(version.at_ms, action, author_name(version))));
    }
    latest.sort_by_key(|one| Reverse(one.before_ms));
    Ok(latest)
}

async fn fetch_plan(req: &StaffRequest, day: Date, at_ms: i64) -> Result<RestorePlan, Problem> {
    refuse_if(at_ms > time::now_ms(), "Essa hora ainda não chegou.")?;
    Ok(req.client.plan_restore(v1::PlanRestoreRequest { scope: Some(day_restore_scope(req, day)?), at_ms }).await?)
}

fn day_restore_scope(req: &StaffRequest, day: Date) -> Result<v1::RestoreScope, Problem> {
    let during = req.zone.days_range_ms(day, 1)?;
    Ok(v1::RestoreScope {
        unit_id: req.unit.id.clone(),
        day_from_ms: during.start,
        day_to_ms: during.end,
        cancel_new: req.http.fields.has("novos"),
        ..Default::default()
    })
}

impl PlanItem {
    fn new(item: &v1::RestoreItem, req: &StaffRequest, directory: &Directory, patients: &PatientList) -> Self {
        let described = |booking: &Option<v1::Appointment>| {
            let booking = booking.clone().unwrap_or_default();
            let place = format_slot(req, directory, &booking.slot.clone().unwrap_or_default());
            join_parts(&[&place, words::state_label(booking.state())])
        };
        let (now, then) = (described(&item.now), described(&item.then));
        let outcome = match item.action() {
            RestoreAction::Return if now == then => "Volta a ter o serviço e a confirmação de antes".to_owned(),
            RestoreAction::Return => format!("Volta a ser: {then}"),
            RestoreAction::Cancel => "Será cancelado".to_owned(),
            RestoreAction::Leave | RestoreAction::Unspecified => {
                format!("Fica como está: {}", undo::obstacle_text(item))
            }
        };
        Self {
            id: id_text(&item.id),
            patient: patients.name(&item.patient_id),
            now,
            outcome,
            stays: item.action() == RestoreAction::Leave,
            changed: join_parts(&[&req.zone.date_time(item.changed_ms), &item.changed_by]),
        }
    }
}

impl UndoDayPage<'_> {
    fn target_time(&self) -> String {
        self.req.zone.date_time(self.at_ms)
    }

    fn title(&self) -> String {
        self.req.zone.long_date(self.day)
    }
}
