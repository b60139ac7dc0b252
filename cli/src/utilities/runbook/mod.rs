//! `plantao runbook`: printable pages for the person on duty, filled in with this cluster's names: which node leads, which takes
//! over, what to do, how to validate, how to go back, and what to tell the staff. The pages are always in Portuguese, whatever
//! `--lang` says, because they are for the people of a clinic in Brazil.
//!
//! ```text
//! GetStatus of every node ─► cluster description (nodes, sites, voters) ─► pages (pure) ─► files, or the standard output
//! ```

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status;
use crate::output::files::write_failure;
use crate::output::pages::RunbookPage;
use crate::output::{Report, Table, pages as output};
use crate::session::{Session, ids};
use crate::time;
use clap::Args;
use plantao_json::object;
use plantao_messages::Lang;
use plantao_messages::runbook::{self, RunbookCluster, RunbookNode};
use plantao_messages::todo::RUNBOOKS;
use plantao_proto::admin::v1::settle_todo_request::Decision;
use plantao_proto::admin::v1::{GetStatusResponse, Member, NodeRole, SettleTodoRequest, StepDone};
use plantao_text::{Phrase, text};
use std::fs;
use std::path::{Path, PathBuf};

/// Limits on the number and size of contacts, so that they fit on a page that somebody reads at night.
const CONTACTS_MAX: usize = 12;
const CONTACT_BYTES_MAX: usize = 120;

#[derive(Debug, Args)]
pub(crate) struct RunbookArgs {
    #[arg(long, value_name = "DIR", help = "help-runbook-out")]
    out: Option<PathBuf>,
    #[arg(long, value_name = "WHO: WHERE", help = "help-runbook-contact")]
    contact: Vec<String>,
    #[arg(long, help = "help-runbook-force")]
    force: bool,
}

pub(crate) async fn run(args: RunbookArgs, session: &Session) -> Result<Exit> {
    let contacts = args.contact.iter().map(|text| validate_contact(text)).collect::<Result<Vec<_>, _>>()?;
    if contacts.len() > CONTACTS_MAX {
        return Err(Failure::bad_value("--contact", text!("cli-at-most-contacts-fit", contacts_max = CONTACTS_MAX)));
    }
    let (cluster, label) = session.admin_cluster_and_label()?;
    let probes = status::poll_status(&cluster).await;
    let answers: Vec<GetStatusResponse> = probes.iter().filter_map(|one| one.answer.as_ref().ok()).cloned().collect();
    let Some(mut description) = describe_cluster(&answers) else {
        return Err(status::connect_failure(&probes));
    };
    let known = crate::session::context::resolve_context(&session.global)?.context.nodes;
    let seen = status::ClusterStatus::merge(&probes);
    let relays = seen.iter().flat_map(|seen| seen.critical_relays()).filter(|relay| relay.dependent_nodes.is_none());
    let named = relays.filter_map(|relay| Some(seen.as_ref()?.find_member(&relay.name)?.node_id)).next();
    description.relay = named.or(seen.and_then(|seen| seen.find_lost_relay(&known)));
    description.label = label;
    description.contacts = contacts;
    description.printed_at = session.zone.format_second(time::now_ms(), Lang::PtBr);
    let listed = crate::session::leader_todo::fetch_leader_todo(session).await;
    let lines = listed.iter().flat_map(|(_, list)| &list.inventory);
    description.inventory =
        lines.map(|line| line.replace(|c: char| c.is_control() || "|`<>".contains(c), " ")).collect();
    let pages = runbook::runbook_pages(&description);
    match args.out {
        Some(directory) => {
            let is_current = |page: &RunbookPage| {
                fs::read_to_string(directory.join(&page.file))
                    .is_ok_and(|text| lines_without_date(&text).eq(lines_without_date(&page.text)))
            };
            let mut changed = !pages.iter().all(is_current);
            let report = match changed {
                true => output::write_pages("runbook", &directory, &pages, args.force)?,
                false => output::page_paths_report("runbook", &directory, &pages),
            };
            if args.force {
                changed |=
                    delete_stale_pages(&directory, &pages, &description.name).map_err(write_failure(&directory))?;
            }
            session.report_change(report, changed)?;
        }
        None if session.out.format.is_json() => session.out.print_report(&runbook_report(&pages))?,
        None => session.out.write_raw(join_pages(&pages).as_bytes())?,
    }
    if let Some((leader, _)) = listed.filter(|_| !description.inventory.is_empty()) {
        // Marks the to-do item as done. Only printing by an operator is recorded, so errors are ignored.
        let request = SettleTodoRequest { id: RUNBOOKS.to_owned(), decision: Some(Decision::Done(StepDone {})) };
        let _ = leader.settle_todo(request).await;
    }
    Ok(Exit::Done)
}

/// Returns the lines of a page, without the time at which it was written.
fn lines_without_date(page: &str) -> impl Iterator<Item = &str> {
    page.lines().map(|line| line.split_once(" Gerado em ").map_or(line, |(start, _)| start))
}

/// Deletes the pages of nodes that have left, and returns whether there were any.
/// A file counts only if its third line says that this command wrote it for this
/// cluster: the operator's own `queda-de-energia.md` stays.
fn delete_stale_pages(directory: &Path, pages: &[RunbookPage], cluster: &str) -> std::io::Result<bool> {
    let mut has_deleted = false;
    let is_ours = |line: &str| line.contains(&format!(" {cluster} (")) && line.contains("`plantao runbook`");
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.starts_with("queda-")
            && path.extension().is_some_and(|extension| extension == "md")
            && pages.iter().all(|page| page.file != name)
            && fs::read_to_string(&path).is_ok_and(|text| text.lines().nth(2).is_some_and(is_ours))
        {
            fs::remove_file(&path)?;
            has_deleted = true;
        }
    }
    Ok(has_deleted)
}

/// Validates a contact: one line of bounded length, so that it cannot break a page.
fn validate_contact(text: &str) -> Result<String> {
    let why = if text.trim().is_empty() {
        Phrase("cli-empty").local()
    } else if text.len() > CONTACT_BYTES_MAX {
        Phrase("cli-longer-than-120-bytes").local()
    } else if text.chars().any(char::is_control) {
        Phrase("cli-line-break-or-control-character").local()
    } else {
        return Ok(text.trim().to_owned());
    };
    Err(Failure::bad_value("--contact", why))
}

/// Concatenates all pages.
fn join_pages(pages: &[RunbookPage]) -> String {
    pages.iter().map(|page| page.text.as_str()).collect::<Vec<_>>().join("\n---\n\n")
}

fn runbook_report(pages: &[RunbookPage]) -> Report {
    let item =
        |page: &RunbookPage| object! { file: &str = &page.file, title: &str = &page.title, text: &str = &page.text };
    Report::many("runbook", "pages", pages.iter().map(item), Table::default())
}

/// Builds the cluster's description from the responses. `None` if no node answered, or none knows a member.
fn describe_cluster(answers: &[GetStatusResponse]) -> Option<RunbookCluster> {
    // A deposed leader may still claim leadership, so the higher term wins.
    let leading = answers.iter().filter(|one| one.role() == NodeRole::Leader).max_by_key(|one| one.term);
    let source = leading.or_else(|| answers.iter().max_by_key(|one| one.applied_index))?;
    let mut places: Vec<RunbookNode> = source.members.iter().map(describe_member).collect();
    places.sort_by_key(|place| place.number);
    (!places.is_empty()).then(|| RunbookCluster {
        name: sanitize(&source.cluster_name),
        id: ids::hex(&source.cluster_id).chars().take(8).collect(),
        label: String::new(),
        printed_at: String::new(),
        contacts: Vec::new(),
        leader: leading.map(|leader| leader.node_id),
        relay: None,
        inventory: Vec::new(),
        nodes: places,
    })
}

fn describe_member(member: &Member) -> RunbookNode {
    let safe_name: String = member.name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(32).collect();
    let name = safe_name.trim_matches('-').to_owned();
    RunbookNode {
        number: member.node_id,
        name: if name.is_empty() { format!("no-{}", member.node_id) } else { name },
        site: sanitize(&member.site),
        country: sanitize(&member.country),
        medium: sanitize(&member.medium),
        address: sanitize(&member.peer_address),
        votes: matches!(member.role(), NodeRole::Leader | NodeRole::Voter | NodeRole::Candidate),
        keyed: member.keyed,
    }
}

/// Sanitises a word from a node's response, so that it cannot act as a command or as markup.
fn sanitize(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '.' | ':' | '[' | ']')).take(64).collect()
}
