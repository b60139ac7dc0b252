//! `plantao todo`: shows the list that a node collects, and sends an operator's decisions about its items.

use super::status;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Format, Formatter, Report, Table, escape};
use crate::session::Session;
use crate::time;
use clap::{Args, Subcommand};
use plantao_client::AdminNode;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say, todo as say};
use plantao_proto::admin::v1::settle_todo_request::Decision;
use plantao_proto::admin::v1::{ListTodoRequest, NodeRole, SettleTodoRequest, StepDone, TodoItem, Urgency};
use plantao_text::{Phrase, text};
use std::time::Duration;

const SUMMARY_WAIT: Duration = Duration::from_millis(1_500);

#[derive(Debug, Default, Args)]
pub(crate) struct TodoArgs {
    #[command(subcommand)]
    command: Option<TodoCommand>,
    #[arg(long, help = "help-todo-all")]
    all: bool,
    #[arg(long, help = "help-todo-check")]
    check: bool,
}

#[derive(Debug, Subcommand)]
enum TodoCommand {
    #[command(about = "help-todo-accept")]
    Accept {
        #[arg(help = "help-todo-accept-id")]
        id: String,
        #[arg(long, value_name = "TEXT", help = "help-todo-accept-reason")]
        reason: String,
    },
    #[command(about = "help-todo-done")]
    Done {
        #[arg(help = "help-todo-accept-id")]
        id: String,
    },
    #[command(about = "help-todo-reopen")]
    Reopen {
        #[arg(help = "help-todo-accept-id")]
        id: String,
    },
}

pub(crate) async fn run(args: TodoArgs, session: &Session) -> Result<Exit> {
    let todo_client = TodoClient::find(session).await?;
    let lang = if session.out.format.is_json() { Lang::En } else { session.out.lang };
    let mut items = todo_client.fetch_items(lang).await?;
    if let Some(command) = args.command {
        let request = build_request(command, &items, lang)?;
        let answer = todo_client.node.settle_todo(request.clone()).await.map_err(Failure::from_admin_error)?;
        match request.decision {
            None if !answer.was_decided => {
                return Err(Failure::NotFoundOnNode { why: say!(lang, "todo-not-decided", id = request.id) });
            }
            Some(Decision::Done(_)) => session.hint(text!("todo-ticked", id = request.id)),
            _ => {}
        }
        items = todo_client.fetch_items(lang).await?;
    }
    match session.out.format {
        Format::Table | Format::Wide => {
            session.out.write_raw(format_todo_list(&items, args.all, &session.formatter()).as_bytes())?
        }
        _ => session.out.print_report(&report(&items, lang))?,
    }
    Ok(match items.first().filter(|item| args.check && is_open(item)).map(TodoItem::urgency) {
        None => Exit::Done,
        Some(Urgency::Stopped | Urgency::Unconfirmed) => Exit::NoLeader,
        Some(_) => Exit::Degraded,
    })
}

/// The node that is asked for the list.
pub(crate) struct TodoClient {
    node: AdminNode,
    name: String,
}

impl TodoClient {
    /// Chooses a node that serves. It prefers the newest program, whose list is the most complete, and then the leader.
    pub(crate) async fn find(session: &Session) -> Result<Self> {
        let cluster = session.admin_cluster()?;
        let probes = status::poll_status(&cluster).await;
        let best = status::answering_nodes(&cluster, &probes).max_by_key(|(_, it)| {
            let serves = status::unserved_format_level_warning(it).is_none();
            (serves, it.format_level_max, it.leader_id != 0, it.term, it.role() == NodeRole::Leader)
        });
        let (node, own) = best.ok_or_else(|| status::no_answer_failure(&probes, session))?;
        Ok(Self { node: node.clone(), name: own.node_name.clone() })
    }

    pub(crate) async fn fetch_items(&self, lang: Lang) -> Result<Vec<TodoItem>> {
        let listed = self.node.list_todo(ListTodoRequest { portuguese: lang == Lang::PtBr }).await;
        Ok(listed.map_err(|error| super::servers::process_request_failure(error, &self.name, lang))?.items)
    }
}

/// Returns the last line of `status`, if the list arrives in time. A healthy cluster may still lack its backup.
pub(crate) async fn fetch_summary_line(session: &Session) -> Option<String> {
    let listing = async { TodoClient::find(session).await?.fetch_items(Lang::En).await };
    let items = tokio::time::timeout(SUMMARY_WAIT, listing).await.ok()?.ok()?;
    let open = Vec::from_iter(items.iter().filter(|item| is_open(item)));
    let lang = session.out.lang;
    let urgent = open.iter().filter(|item| item.urgency() <= Urgency::Today).count();
    Some(match open.len() {
        0 => say!(lang, "todo-nothing"),
        count => say!(lang, "todo-summary", count, urgent),
    })
}

/// Says who will need a code once the upgrade is finalized. Errors are ignored, because they must not stop the upgrade.
pub(crate) async fn warn_who_will_need_code(session: &Session) {
    session.hint(text!("cli-router-becomes-outside"));
    let listing = async { TodoClient::find(session).await?.fetch_items(session.out.lang).await };
    let mut items = listing.await.unwrap_or_default();
    items.retain(|item| item.id == say::ROUTER_USERS);
    items.iter().for_each(|item| session.print_hint(&escape::sanitize_lines(&item.what)));
    items.first().inspect(|item| session.print_hint(&format!("→ {}", item.remedy)));
}

/// Marks a to-do item as done, for a command that has performed that step itself.
pub(crate) async fn mark_item_done(id: &str, session: &Session) -> Result<()> {
    let todo_client = TodoClient::find(session).await?;
    let request = SettleTodoRequest { id: id.to_owned(), decision: Some(Decision::Done(StepDone {})) };
    todo_client.node.settle_todo(request).await.map_err(Failure::from_admin_error)?;
    Ok(())
}

/// Refuses a decision that would have no effect.
fn build_request(command: TodoCommand, items: &[TodoItem], lang: Lang) -> Result<SettleTodoRequest> {
    let (id, decision) = match command {
        TodoCommand::Accept { reason, .. } if ["MOTIVO", "WHY"].contains(&reason.as_str()) => {
            return Err(Failure::bad_value("--reason", say!(lang, "todo-placeholder")));
        }
        TodoCommand::Accept { id, reason } => (id, Decision::AcceptBecause(reason)),
        TodoCommand::Done { id } => (id, Decision::Done(StepDone {})),
        // A finished step is not in the list, so only the node can validate its id.
        TodoCommand::Reopen { id } => return Ok(SettleTodoRequest { id: id.to_lowercase(), decision: None }),
    };
    let item = items.iter().find(|item| item.id.eq_ignore_ascii_case(&id));
    let item = item.ok_or_else(|| Failure::NotFoundOnNode { why: say!(lang, "todo-not-listed", id) })?;
    let why = match decision {
        Decision::AcceptBecause(_) if !item.may_accept => say!(lang, "todo-not-acceptable", id),
        Decision::Done(_) if !item.may_tick => say!(lang, "todo-ticks-itself", id),
        _ => return Ok(SettleTodoRequest { id: item.id.clone(), decision: Some(decision) }),
    };
    Err(Failure::bad_value("ID", why))
}

const fn is_accepted(item: &TodoItem) -> bool {
    item.accepted_until_ms != 0
}

/// The list ends with the limits and the accepted risks, which ask for nothing.
fn is_open(item: &TodoItem) -> bool {
    !is_accepted(item) && item.urgency() != Urgency::Limit
}

/// Returns the JSON key, the mark and the heading of an item's urgency.
fn urgency_labels(item: &TodoItem, lang: Lang) -> (&'static str, char, String) {
    match item.urgency() {
        _ if is_accepted(item) => ("accepted", '✓', say!(lang, "todo-accepted")),
        Urgency::Stopped => ("stopped", '■', say!(lang, "todo-stopped")),
        Urgency::Unconfirmed => ("unconfirmed", '■', say!(lang, "todo-unconfirmed")),
        Urgency::Today | Urgency::Unspecified => ("today", '▲', say!(lang, "todo-today")),
        Urgency::Soon => ("soon", '○', say!(lang, "todo-soon")),
        Urgency::Risk => ("risk", '◇', say!(lang, "todo-risk")),
        Urgency::Limit => ("limit", '–', say!(lang, "todo-limit")),
    }
}

/// Sentences do not fit into columns, so people get a list.
fn format_todo_list(items: &[TodoItem], all: bool, reader: &Formatter<'_>) -> String {
    let lang = reader.lang;
    let open = items.partition_point(is_open);
    let mut blocks = Vec::from_iter((open == 0).then(|| say!(lang, "todo-nothing")));
    let listed_items = if all { items } else { &items[..open] };
    for group in listed_items.chunk_by(|one, other| urgency_labels(one, lang) == urgency_labels(other, lang)) {
        let (_, mark, heading) = urgency_labels(&group[0], lang);
        let mut lines = vec![heading];
        for same in group.chunk_by(|one, other| (&one.id, &one.remedy) == (&other.id, &other.remedy)) {
            lines.extend(same.iter().map(|item| format!("{mark} {}", finding_line(item))));
            lines.extend(advice_lines(&same[0], reader));
        }
        blocks.push(lines.join("\n"));
    }
    blocks.extend((listed_items.len() < items.len()).then(|| {
        say!(lang, "todo-accepted-count", count = items[open..].chunk_by(|one, other| one.id == other.id).count())
    }));
    escape::sanitize_lines(&blocks.join("\n\n")) + "\n"
}

fn finding_line(item: &TodoItem) -> String {
    let place = if item.nodes.is_empty() { String::new() } else { item.nodes.join(", ") + ": " };
    let code = if item.code == 0 { String::new() } else { format!(" (PLT-{})", item.code) };
    format!("{place}{}{code}", item.what)
}

fn advice_lines(item: &TodoItem, reader: &Formatter<'_>) -> Vec<String> {
    let (lang, id) = (reader.lang, &item.id);
    if is_accepted(item) {
        let until = reader.zone.format_minute(item.accepted_until_ms, lang);
        return vec![format!("  {id}, {}", say!(lang, "todo-accepted-until", until, reason = item.accepted_because))];
    }
    let next = (item.may_accept && is_open(item))
        .then(|| say!(lang, "todo-or-accept", id))
        .or(item.may_tick.then(|| say!(lang, "todo-then-tick", id)));
    let remedy = (!item.remedy.is_empty()).then(|| format!("  → {}", item.remedy));
    remedy.into_iter().chain(next.map(|next| format!("    {next}"))).collect()
}

pub(crate) fn to_json(item: &TodoItem) -> Object {
    object! {
        id: &str = &item.id,
        kind: &str = &item.kind,
        fault: bool = item.is_fault,
        urgency: &str = urgency_labels(item, Lang::En).0,
        nodes: &[String] = &item.nodes,
        what: &str = &item.what,
        remedy: &str = &item.remedy,
        code: Option<String> = (item.code != 0).then(|| format!("PLT-{}", item.code)),
        may_accept: bool = item.may_accept,
        may_tick: bool = item.may_tick,
        accepted_because: Option<&String> = is_accepted(item).then_some(&item.accepted_because),
        accepted_until: Option<String> = time::rfc3339_if_set(item.accepted_until_ms),
    }
}

fn report(items: &[TodoItem], lang: Lang) -> Report {
    let table = Table::of(items)
        .left(Phrase("id"), |item| &item.id)
        .left(Phrase("state"), |item| {
            let (.., heading) = urgency_labels(item, lang);
            heading
        })
        .left(Phrase("what"), finding_line)
        .left(Phrase("fix"), |item| &item.remedy);
    Report::many("todo", "items", items.iter().map(to_json), table)
}
