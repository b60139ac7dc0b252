//! *Pendências*: changes that a unit made while cut off and that the cluster could not apply. A person resolves each item.
//!
//! `/pendencias` lists the cards. `/pendencia` has one card with the form for another time, an encaixe or discarding it.

mod booking;
mod card;
mod topics;

use super::booking::choices::BookingChoices;
use super::booking::vacancy::{ensure_room, slot_from_form};
use super::odd_day::UnusualDayConfirmation;
use super::silent_units::SilentUnitWarning;
use super::{blocks, occupancy, odd_day, silent_units};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::booking_history::format_slot_time;
use crate::pages::shared::directory::Directory;
use crate::pages::shared::pending_bookings::read_pending;
use crate::pages::shared::{agenda_view, words};
use crate::session::menu::blocked_bookings::list_blocked_bookings;
use crate::session::receipts::Receipt;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::Method;
use card::{PendingCard, PendingCase};
use data_encoding::HEXLOWER;
use plantao_proto::public::v1;
use plantao_proto::public::v1::PendingTopic;
use plantao_proto::public::v1::PendingTopic::{Chart, File};
use plantao_text::code;
use std::sync::Arc;

const TITLE: &str = "Pendências";

#[derive(Template)]
#[template(path = "pending_list.html")]
struct PendingListPage<'a> {
    req: &'a StaffRequest,
    receipt: Option<Arc<Receipt>>,
    cards: Vec<PendingCard>,
    /// The bookings that overlap a block.
    conflicting: Vec<blocks::ConflictingBooking>,
    /// The number of items that this person cannot decide.
    for_others: usize,
    /// Some of the items in `for_others` concern a chart that is closed to this professional.
    has_closed_charts: bool,
    /// The person's other units that have items.
    elsewhere: Vec<&'a v1::SessionUnit>,
    /// The token of the next page; empty on the last one.
    later: String,
}

#[derive(Template)]
#[template(path = "pending_item.html")]
struct PendingItemPage<'a> {
    req: &'a StaffRequest,
    card: PendingCard,
    /// The value of the field `ver` if the card offers that form, and empty otherwise.
    form: &'a str,
    directory: Directory,
    choices: BookingChoices,
    odd_day: Option<UnusualDayConfirmation>,
    silent: Option<SilentUnitWarning>,
}

pub(crate) async fn list(req: StaffRequest) -> PageResult {
    let token = HEXLOWER.decode(req.http.fields.get("depois").as_bytes()).map_err(|_| Problem::not_found())?;
    let response = read_pending(&req, Bytes::new(), token.into()).await?;
    let (own, others): (Vec<_>, Vec<_>) = response.items.iter().partition(|item| item.content.is_some());
    let mut cards = Vec::new();
    for item in own {
        cards.push(PendingCard::fetch(&req, item).await?);
    }
    let is_elsewhere = |unit: &&v1::SessionUnit| unit.pending > 0 && unit.id != req.unit.id && req.works_in_a_unit();
    let page = PendingListPage {
        req: &req,
        receipt: agenda_view::requested_receipt(&req),
        cards,
        conflicting: blocks::describe_conflicting_bookings(&req, &list_blocked_bookings(&req).await?).await?,
        for_others: others.len(),
        has_closed_charts: req.is_clinician() && others.iter().any(|item| matches!(item.topic(), Chart | File)),
        elsewhere: req.units.iter().filter(is_elsewhere).collect(),
        later: HEXLOWER.encode(&response.next_page_token),
    };
    req.page(TITLE, &page)
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    // After a refused decision, the list is shown at this URL, and later reloads itself from here without an id.
    if !req.http.fields.has("id") {
        return list(req).await;
    }
    let response = read_pending(&req, req.http.fields.id("id")?, Bytes::new()).await?;
    let Some(item) = response.items.first() else {
        // Keep an existing error: after an unknown outcome, the person must still be told that the outcome is unknown.
        req.http.problem.get_or_insert_with(already_resolved_problem);
        return list(req).await;
    };
    let content = item.content.as_ref().ok_or_else(Problem::denied)?;
    let card = PendingCard::fetch(&req, item).await?;
    let form = card.offered_form(req.http.fields.get("ver")).filter(|_| req.works_fully()).unwrap_or_default();
    let (mut directory, mut choices) = (Directory::default(), BookingChoices::default());
    let (mut odd_day, mut silent) = (None, None);
    if form == card::OTHER_TIME {
        booking::prefill_rebooking_form(&mut req, content);
        let day = req.http.fields.parsed("dia").unwrap_or_else(|_| req.zone.today());
        directory = Directory::read(&req).await?;
        choices =
            BookingChoices::load_and_prefill(&mut req, &directory, day, &booking::booking_subject(content)).await?;
        odd_day = odd_day::detect_unusual_day(&req, day).filter(|_| req.http.head.method == Method::POST);
        silent = SilentUnitWarning::for_form(&req).await;
    }
    let page = PendingItemPage { req: &req, card, form, directory, choices, odd_day, silent };
    req.page(TITLE, &page)
}

pub(crate) async fn resolve_item(mut req: StaffRequest) -> PageResult {
    let fields = &mut req.http.fields;
    // A suggested time fills in the form for another time.
    if let Ok(start_ms) = fields.parsed::<i64>("inicio") {
        fields.replace("ver", card::OTHER_TIME);
        fields.replace("dia", req.zone.day(start_ms));
        fields.replace("hora", req.zone.clock_time(start_ms));
    }
    let only_looks = fields.has("livre") || fields.has("consultar");
    if only_looks || (fields.get("ver") == card::OTHER_TIME && silent_units::must_show_warning(&req).await) {
        return show(req).await;
    }
    match req.run_majority_change(apply_decision(&req)).await {
        Err(problem) => {
            req.wait_for_confirmed_writes().await;
            show(req.with_problem(problem)).await
        }
        done => done,
    }
}

async fn apply_decision(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let pending_id = fields.id("id")?;
    let seen_count = fields.parsed("versao")?;
    let mut request = v1::ResolvePendingRequest { pending_id, seen_count, ..Default::default() };
    let mut detail = "o que foi decidido já vale em todas as unidades".to_owned();
    match fields.get("ver") {
        card::OTHER_TIME => {
            let day = fields.parsed("dia")?;
            odd_day::check_day_confirmed(req, day)?;
            let items = read_pending(req, request.pending_id.clone(), Bytes::new()).await?.items;
            let content = items.first().and_then(|item| item.content.as_ref()).ok_or_else(already_resolved_problem)?;
            let subject = booking::booking_subject(content);
            let slot = request.slot.insert(ensure_room(req, slot_from_form(req, day)?, &subject).await?);
            detail = format!("o novo horário é {}", format_slot_time(req, slot));
        }
        card::ENCAIXE if !fields.has("encaixe") => return Err(Problem::invalid("Falta o motivo do encaixe.")),
        card::ENCAIXE => {
            fields.get("encaixe").clone_into(&mut request.encaixe_reason);
            "o paciente entrou como encaixe".clone_into(&mut detail);
        }
        card::DISCARD => {
            request.discard = true;
            "tudo fica como já estava confirmado".clone_into(&mut detail);
        }
        card::APPLY | card::MERGE => {}
        _ => return Err(Problem::not_found()),
    }
    // Two registrations are often of two units, and a call in one unit's name has no right in the other.
    let client = if fields.get("ver") == card::MERGE { req.client_for_all_units()? } else { req.client.clone() };
    let during = request.slot.as_ref().map_or(0..0, |slot| slot.start_ms..slot.end_ms);
    match client.resolve_pending(request).await {
        Ok(_) => {}
        Err(error) if error.code() == Some(code::PENDING_CHANGED) => return Err(already_resolved_problem()),
        Err(error) => return Err(occupancy::explain_booking_error(req, error, during).await),
    }
    let receipt = Receipt { action: "Pendência resolvida", detail, ..Receipt::default() };
    Ok(format!("/pendencias?feito={}", agenda_view::store_receipt(req, receipt)?))
}

fn already_resolved_problem() -> Problem {
    let fix = "Nada foi alterado agora. Veja abaixo o que ainda falta.";
    Problem::conflict("Esta pendência já foi resolvida, ou mudou depois que você abriu.", fix)
}

impl PendingItemPage<'_> {
    /// Gives no field the focus, because the person should read the card first.
    #[expect(clippy::unused_self, reason = "the fields of a slot call it, also on the page of a booking")]
    const fn attributes<'a>(&self, _name: &str, attributes: &'a str) -> &'a str {
        attributes
    }
}

impl PendingCard {
    async fn fetch(req: &StaffRequest, item: &v1::Pending) -> Result<Self, Problem> {
        let case = PendingCase { req, item, content: item.content.as_ref().ok_or_else(Problem::denied)? };
        let mut card = match item.topic() {
            PendingTopic::Booking => Box::pin(booking::booking_card(&case)).await?,
            PendingTopic::Patient => Box::pin(topics::patient_card(&case)).await,
            PendingTopic::SameCpf => Box::pin(topics::same_cpf_card(&case)).await,
            PendingTopic::Chart => Box::pin(topics::chart_card(&case)).await,
            PendingTopic::File => Box::pin(topics::file_card(&case)).await,
            PendingTopic::Access => Box::pin(topics::access_card(&case)).await,
            PendingTopic::Review => topics::review_card(&case),
            PendingTopic::Lost => topics::lost_work_card(&case),
            PendingTopic::Unspecified => topics::unknown_topic_card(&case),
        };
        (card.id, card.count) = (id_text(&item.id), item.count);
        card.apply = card.apply.filter(|_| item.may_apply);
        card.rebooking = card.rebooking.filter(|_| item.may_apply);
        card.discard = card.discard.filter(|_| item.may_discard);
        Ok(card)
    }
}
