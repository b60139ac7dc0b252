//! *Pendências*: changes that a unit made while cut off and that the cluster could not apply. A person resolves each item.
//!
//! `/pendencias` lists the cards. `/pendencia` has one card with the form for another time, an encaixe or discarding it.

mod booking;
mod card;
mod topics;

use super::agenda_view;
use super::booking::choices::Choices;
use super::booking::vacancy::with_room;
use super::booking::write::typed_slot;
use super::directory::Directory;
use super::odd_day::{self, OddDay};
use super::silent_units::{self, Warning};
use super::{blocks, history, occupancy, words};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::receipts::Receipt;
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::{Method, StatusCode};
use card::Card;
use data_encoding::HEXLOWER;
use plantao_client::identity::Kind::{Clinician, Dpo, Manager, Operator, Reception};
use plantao_client::services::LOCAL;
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{Cancelled, NoShow};
use plantao_proto::public::v1::PendingTopic::{Chart, File};
use std::sync::Arc;

const TITLE: &str = "Pendências";

#[derive(Template)]
#[template(path = "pending_list.html")]
struct List<'a> {
    visit: &'a StaffRequest,
    receipt: Option<Arc<Receipt>>,
    cards: Vec<Card>,
    /// The bookings that overlap a block.
    in_the_way: Vec<blocks::ConflictingBooking>,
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
struct Item<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    card: Card,
    /// The value of the field `ver` if the card offers that form, and empty otherwise.
    form: &'a str,
    directory: Directory,
    choices: Choices,
    odd_day: Option<OddDay>,
    silent: Option<Warning>,
}

/// A booking that waits in a pending item, and so appears in no agenda.
pub(super) struct PendingBooking {
    pub(super) address: String,
    pub(super) patient: String,
    pub(super) time: String,
    pub(super) state: &'static str,
}

/// Returns this unit's pending bookings that match `is_wanted`. Errors are ignored, because the menu counts these items too.
pub(super) async fn bookings(
    visit: &StaffRequest,
    is_wanted: impl Fn(&Bytes, &v1::Slot) -> bool,
) -> Vec<PendingBooking> {
    if visit.unit.pending == 0 {
        return Vec::new();
    }
    let items = Box::pin(read(visit, Bytes::new(), Bytes::new())).await.unwrap_or_default().items;
    let undecided = items.into_iter().filter_map(|item| {
        let content = item.content?;
        let wanted = content.wanted.filter(|wanted| !matches!(wanted.state(), Cancelled | NoShow))?;
        let slot = wanted.slot.as_ref().filter(|slot| is_wanted(&content.patient_id, slot))?;
        let (address, time) = (format!("/pendencia?id={}", id_text(&item.id)), history::time(visit, slot));
        Some(PendingBooking { address, patient: content.patient_name, time, state: words::state(wanted.state()).0 })
    });
    undecided.collect()
}

pub(super) async fn list(visit: StaffRequest) -> Answer {
    let token = HEXLOWER.decode(visit.call.fields.get("depois").as_bytes()).map_err(|_| Problem::not_found())?;
    let found = read(&visit, Bytes::new(), token.into()).await?;
    let (own, others): (Vec<_>, Vec<_>) = found.items.iter().partition(|item| item.content.is_some());
    let mut cards = Vec::new();
    for item in own {
        cards.push(Card::of(&visit, item).await?);
    }
    let is_elsewhere =
        |unit: &&v1::SessionUnit| unit.pending > 0 && unit.id != visit.unit.id && visit.works_in_a_unit();
    let page = List {
        visit: &visit,
        receipt: agenda_view::receipt(&visit),
        cards,
        in_the_way: blocks::name_bookings(&visit, &crate::blocked_tasks::list(&visit).await?).await?,
        for_others: others.len(),
        has_closed_charts: visit.is_clinician() && others.iter().any(|item| matches!(item.topic(), Chart | File)),
        elsewhere: visit.units.iter().filter(is_elsewhere).collect(),
        later: HEXLOWER.encode(&found.next_page_token),
    };
    visit.page(TITLE, &page)
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    // After a refused decision, the list is shown at this URL, and later reloads itself from here without an id.
    if !visit.call.fields.has("id") {
        return list(visit).await;
    }
    let found = read(&visit, visit.call.fields.id("id")?, Bytes::new()).await?;
    let Some(item) = found.items.first() else {
        // Keep an existing error: after an unknown outcome, the person must still be told that the outcome is unknown.
        visit.call.problem.get_or_insert_with(closed);
        return list(visit).await;
    };
    let content = item.content.as_ref().ok_or_else(Problem::denied)?;
    let card = Card::of(&visit, item).await?;
    let form = card.form(visit.call.fields.get("ver")).filter(|_| visit.works_fully()).unwrap_or_default();
    let (mut directory, mut choices) = (Directory::default(), Choices::default());
    let (mut odd_day, mut silent) = (None, None);
    if form == card::OTHER_TIME {
        booking::suggest_fields(&mut visit, content);
        let day = visit.call.fields.parsed("dia").unwrap_or_else(|_| visit.zone.today());
        directory = Directory::of(&visit).await?;
        choices = Choices::suggest(&mut visit, &directory, day, &booking::whom(content)).await?;
        odd_day = odd_day::of(&visit, day).filter(|_| visit.call.head.method == Method::POST);
        silent = Warning::about_form(&visit).await;
    }
    let page = Item { visit: &visit, fields: &visit.call.fields, card, form, directory, choices, odd_day, silent };
    visit.page(TITLE, &page)
}

pub(super) async fn resolve(mut visit: StaffRequest) -> Answer {
    let fields = &mut visit.call.fields;
    // A suggested time fills in the form for another time.
    if let Ok(start_ms) = fields.parsed::<i64>("inicio") {
        fields.replace("ver", card::OTHER_TIME);
        fields.replace("dia", visit.zone.day(start_ms));
        fields.replace("hora", visit.zone.clock(start_ms));
    }
    let only_looks = fields.has("livre") || fields.has("consultar");
    if only_looks || (fields.get("ver") == card::OTHER_TIME && silent_units::must_ask(&visit).await) {
        return show(visit).await;
    }
    match visit.change_in_network(write(&visit)).await {
        Err(problem) => {
            visit.catch_up().await;
            show(visit.with(problem)).await
        }
        done => done,
    }
}

/// Reads pending items in one audited read.
async fn read(visit: &StaffRequest, pending_id: Bytes, token: Bytes) -> Result<v1::ListPendingResponse, Problem> {
    if !visit.has_any_role(&[Reception, Clinician, Manager, Dpo, Operator]) {
        return Err(Problem::denied());
    }
    let unit_id = if visit.works_in_a_unit() { visit.unit.id.clone() } else { Bytes::new() };
    let page = Some(v1::Page { size: 0, token });
    let request = v1::ListPendingRequest { read: Some(LOCAL), unit_id, pending_id, content: true, page };
    match visit.cluster.list_pending(request).await {
        Err(plantao_client::Error::NotFound(_)) => Ok(v1::ListPendingResponse::default()),
        other => Ok(other?),
    }
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    let (pending_id, seen_count) = (fields.id("id")?, fields.parsed("versao")?);
    let mut request = v1::ResolvePendingRequest { pending_id, seen_count, ..Default::default() };
    let mut detail = "o que foi decidido já vale em todas as unidades".to_owned();
    match fields.get("ver") {
        card::OTHER_TIME => {
            let day = fields.parsed("dia")?;
            odd_day::check(visit, day)?;
            let items = read(visit, request.pending_id.clone(), Bytes::new()).await?.items;
            let content = items.first().and_then(|item| item.content.as_ref()).ok_or_else(closed)?;
            let slot = request.slot.insert(with_room(visit, typed_slot(visit, day)?, &booking::whom(content)).await?);
            detail = format!("o novo horário é {}", history::time(visit, slot));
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
    let cluster = if fields.get("ver") == card::MERGE { visit.in_whole_network()? } else { visit.cluster.clone() };
    let during = request.slot.as_ref().map_or(0..0, |slot| slot.start_ms..slot.end_ms);
    match cluster.resolve_pending(request).await {
        Ok(_) => {}
        Err(error) if error.code() == Some(code::PENDING_CHANGED) => return Err(closed()),
        Err(error) => return Err(occupancy::explain(visit, error, during).await),
    }
    let receipt = Receipt { deed: "Pendência resolvida", detail, ..Receipt::default() };
    Ok(format!("/pendencias?feito={}", agenda_view::keep_receipt(visit, receipt)?))
}

fn closed() -> Problem {
    Problem::new(
        StatusCode::CONFLICT,
        "Esta pendência já foi resolvida, ou mudou depois que você abriu.",
        "Nada foi alterado agora. Veja abaixo o que ainda falta.",
    )
}

impl Item<'_> {
    /// Gives no field the focus, because the person should read the card first.
    #[expect(clippy::unused_self, reason = "the fields of a slot call it, also on the page of a booking")]
    const fn attributes<'a>(&self, _name: &str, attributes: &'a str) -> &'a str {
        attributes
    }
}
