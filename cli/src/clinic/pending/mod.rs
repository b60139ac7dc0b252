//! `plantao pending [show|apply|discard]`: provisional work that the cluster could not apply, and that waits for a person.
//!
//! Operators and auditors read no patient's data, so their list comes from the admin plane.

#[cfg(test)]
pub(crate) mod samples;
mod view;

use super::agenda::BookingFormatter;
use super::outbox;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::calls::{ClusterCalls, WITH_CONTENT, WITHOUT_CONTENT};
use crate::session::ids::{self, unit_slug};
use crate::session::names::{Names, own_role};
use crate::session::options::WriteOptions;
use crate::session::reachability::RequiredPorts;
use crate::session::{Session, WriteTarget};
use clap::{Args, Subcommand};
use plantao_messages::say;
use plantao_net::id::{Id, LabelKind};
use plantao_net::identity::ClientRole;
use plantao_proto::admin::v1::{OutboxState, PendingSummary};
use plantao_proto::public::v1::{Pending, ResolvePendingRequest, Slot};
use plantao_text::{Phrase, text};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct PendingArgs {
    #[command(subcommand)]
    command: Option<PendingCommand>,
    #[arg(long, value_name = "UNIT", help = "help-agenda-of-whom-unit")]
    unit: Option<String>,
}

#[derive(Debug, Subcommand)]
enum PendingCommand {
    #[command(about = "help-pending-show")]
    Show {
        #[arg(value_name = "ID", help = "help-pending-which-item")]
        item: String,
    },
    #[command(about = "help-pending-apply")]
    Apply(ApplyArgs),
    #[command(about = "help-pending-discard")]
    Discard {
        #[command(flatten)]
        which: PendingItemArgs,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

#[derive(Debug, Args)]
struct PendingItemArgs {
    #[arg(value_name = "ID", help = "help-pending-which-item")]
    item: String,
    #[arg(long, value_name = "N", help = "help-pending-which-seen-count")]
    seen_count: Option<u32>,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
struct ApplyArgs {
    #[command(flatten)]
    which: PendingItemArgs,
    #[arg(long, value_name = "TIME", help = "help-pending-apply-start")]
    start: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-pending-apply-end")]
    end: Option<String>,
    #[arg(long, value_name = "PRACTITIONER", help = "help-pending-apply-practitioner")]
    practitioner: Option<String>,
    #[arg(long, value_name = "ROOM", help = "help-pending-apply-room")]
    room: Option<String>,
    #[arg(long, value_name = "REASON", value_parser = clap::builder::NonEmptyStringValueParser::new(), help = "help-agenda-slot-encaixe")]
    encaixe: Option<String>,
}

impl PendingArgs {
    pub(crate) fn required_ports(&self, session: &Session) -> RequiredPorts {
        let is_admin = self.command.is_none() && uses_admin_plane(session);
        if is_admin { RequiredPorts::AdminPorts } else { RequiredPorts::PublicPort }
    }
}

pub(crate) async fn run(args: PendingArgs, session: &Session) -> Result<Exit> {
    match args.command {
        None => list(args.unit.as_deref(), session).await,
        Some(PendingCommand::Show { item }) => show_item(&item, session).await,
        Some(PendingCommand::Apply(args)) => apply_item(args, session).await,
        Some(PendingCommand::Discard { which, yes }) => discard_item(which, yes, session).await,
    }
}

fn uses_admin_plane(session: &Session) -> bool {
    matches!(own_role(session), Some(ClientRole::Operator | ClientRole::Auditor))
}

async fn list(unit: Option<&str>, session: &Session) -> Result<Exit> {
    let lang = session.out.lang;
    let is_admin = uses_admin_plane(session);
    let mut items =
        if is_admin { list_as_operator(unit, session).await? } else { list_as_staff(unit, session).await? };
    items.sort_by_key(|item| item.made_ms);
    let mut report = view::list_report(lang, &session.zone, &items);
    let advice = if is_admin { say!(lang, "outbox-without-content") } else { say!(lang, "outbox-see-item") };
    report.table.footer.extend((!items.is_empty()).then_some(advice));
    session.print_list(&report)
}

async fn list_as_operator(unit: Option<&str>, session: &Session) -> Result<Vec<PendingSummary>> {
    let answers = outbox::fetch_outboxes(session, None).await?.answers.into_iter().map(|(_, outbox)| outbox);
    // A node that is cut off may still have items that are closed, or lack new ones.
    let best = answers.min_by_key(|outbox| (outbox.cut_off_since_ms != 0, outbox.state() != OutboxState::Ready));
    let best = best.expect("some node has answered");
    if best.cut_off_since_ms != 0 && !session.global.stale && !session.global.provisional {
        return Err(Failure::NoLeader);
    }
    let Some(unit) = unit else { return Ok(best.pending) };
    // A name that is mistyped must not look like a unit without items.
    let calls = session.cluster()?;
    let (_, units) = calls.units().await?;
    let slug = unit_slug(&units, ids::resolve_unit(&calls, unit).await?.as_bytes());
    Ok(best.pending.into_iter().filter(|item| item.unit == slug).collect())
}

async fn list_as_staff(unit: Option<&str>, session: &Session) -> Result<Vec<PendingSummary>> {
    let calls = session.cluster()?;
    let items = calls.pending_items(ids::resolve_optional_unit(&calls, unit).await?).await?;
    let (_, units) = calls.units().await?;
    Ok(items.iter().map(|item| view::to_summary(item, unit_slug(&units, &item.unit_id))).collect())
}

async fn show_item(text: &str, session: &Session) -> Result<Exit> {
    let calls = session.cluster()?;
    let item = fetch_open_item(&calls, resolve_item_id(&calls, text).await?, WITH_CONTENT).await?;
    let (_, units) = calls.units().await?;
    let names = Names::load_directory(session, &calls).await;
    let zone = session.unit_zones(&calls).await?.unit_zone(&item.unit_id);
    let formatter = BookingFormatter { lang: session.out.lang, zone: &zone, names: &names };
    session.print_list(&view::item_report(&formatter, &item, unit_slug(&units, &item.unit_id)))
}

async fn apply_item(args: ApplyArgs, session: &Session) -> Result<Exit> {
    let calls = session.cluster()?;
    let (id, seen_count) = args.which.resolve_id_and_count(&calls).await?;
    let request = ResolvePendingRequest {
        pending_id: id.to_wire(),
        seen_count,
        slot: args.slot_from_flags(&calls, id, session).await?,
        encaixe_reason: args.encaixe.unwrap_or_default(),
        ..ResolvePendingRequest::default()
    };
    let header = session.write_header(&args.which.write)?;
    let written = calls.resolve_pending(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "pending.apply", object: id }, &header, written)
}

async fn discard_item(which: PendingItemArgs, yes: bool, session: &Session) -> Result<Exit> {
    let calls = session.cluster()?;
    let (id, seen_count) = which.resolve_id_and_count(&calls).await?;
    session.confirm(yes, &text!("outbox-ask-discard", id, count = seen_count))?;
    let request = ResolvePendingRequest { pending_id: id.to_wire(), seen_count, discard: true, ..Default::default() };
    let header = session.write_header(&which.write)?;
    let written = calls.resolve_pending(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "pending.discard", object: id }, &header, written)
}

impl PendingItemArgs {
    /// Returns the item's id, and the count that the caller has seen, which defaults to the item's current count.
    async fn resolve_id_and_count(&self, calls: &ClusterCalls) -> Result<(Id, u32)> {
        let id = resolve_item_id(calls, &self.item).await?;
        match self.seen_count {
            Some(count) => Ok((id, count)),
            None => Ok((id, fetch_open_item(calls, id, WITHOUT_CONTENT).await?.count)),
        }
    }
}

impl ApplyArgs {
    /// Returns the item's wanted slot with the flags applied, or `None` if no flag changes the slot.
    async fn slot_from_flags(&self, calls: &ClusterCalls, id: Id, session: &Session) -> Result<Option<Slot>> {
        if [&self.start, &self.end, &self.practitioner, &self.room].iter().all(|flag| flag.is_none()) {
            return Ok(None);
        }
        let wanted = fetch_open_item(calls, id, WITH_CONTENT).await?.content.and_then(|content| content.wanted?.slot);
        let Some(mut slot) = wanted else {
            return Err(Failure::bad_value("ID", Phrase("cli-item-no-booking-to-move")));
        };
        let zone = session.unit_zones(calls).await?.unit_zone(&slot.unit_id);
        if let Some(start) = &self.start {
            let length_ms = slot.end_ms - slot.start_ms;
            slot.start_ms = zone.parse(start)?;
            slot.end_ms = slot.start_ms + length_ms;
        }
        if let Some(end) = &self.end {
            slot.end_ms = zone.parse(end)?;
        }
        if let Some(practitioner) = &self.practitioner {
            slot.practitioner_id = ids::resolve_practitioner(calls, practitioner).await?.to_wire();
        }
        if let Some(room) = &self.room {
            slot.room_id = ids::resolve_room(calls, room).await?.to_wire();
        }
        Ok(Some(slot))
    }
}

async fn resolve_item_id(calls: &ClusterCalls, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let items = calls.pending_items(None).await?;
    let candidates: Vec<_> =
        items.iter().filter_map(|item| Some((Id::from_wire(&item.id).ok()?, String::new()))).collect();
    // An item has no label, so the kind makes no difference.
    ids::pick_candidate(Phrase("outbox-pending"), LabelKind::Upload, text, &candidates)
}

async fn fetch_open_item(calls: &ClusterCalls, id: Id, content: bool) -> Result<Pending> {
    let item = calls.pending_item(id, content).await?;
    item.ok_or_else(|| Failure::NotFoundOnNode { why: Phrase("cli-no-pending-item-with-id").to_string() })
}
