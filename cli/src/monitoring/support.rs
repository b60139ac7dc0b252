//! `plantao support`: one JSON file with the status, the to-do list, and each node's checks, events and logs.
//! It uses only admin calls that decrypt no content, and leaves out the reasons that operators have typed.

use super::servers::{PolledServers, Server};
use super::status::StatusFormatter;
use super::todo::{self, TodoClient};
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::files::PrivateOutputFile;
use crate::output::{Report, SCHEMA_VERSION, Table, json as documents};
use crate::session::Session;
use crate::time;
use clap::Args;
use futures_util::future::join_all;
use plantao_client::AdminNode;
use plantao_client::services::EventItem;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::TodoItem;
use plantao_text::Phrase;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct SupportArgs {
    #[arg(long, value_name = "FILE", help = "help-support-to")]
    to: Option<PathBuf>,
}

pub(crate) async fn run(args: SupportArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let now_ms = time::now_ms();
    let lang = session.out.lang;
    let time = time::rfc3339(now_ms).unwrap_or_default();
    let default_name = || format!("plantao-support-{:.15}.json", time.replace(['-', ':'], "")).into();
    let file = PrivateOutputFile::create(&args.to.unwrap_or_else(default_name))?;
    let servers = PolledServers::fetch(&cluster, session).await?;
    let mut status = servers.status.report(&StatusFormatter { lang: Lang::En, zone: &session.zone, label: "", now_ms });
    status.head.remove("lead");

    let mut missing = Vec::new();
    let mut part = |name: String, result: Result<Vec<Object>>| {
        missing.extend(result.is_err().then_some(name));
        result
            .map_or_else(|failure| SupportSection::Failed(documents::failure_json(&failure)), SupportSection::Collected)
    };
    let (list, answers) =
        tokio::join!(collect_todo_items(session), join_all(servers.all.iter().map(collect_logs_checks_and_events)));
    let nodes = servers.all.iter().zip(answers).map(|(server, parts)| {
        let name = &server.member.name;
        (name.clone(), BTreeMap::from_iter(parts.map(|(key, result)| (key, part(format!("{name}/{key}"), result)))))
    });
    let nodes = BTreeMap::from_iter(nodes);
    let content = object! {
        schema_version: u32 = SCHEMA_VERSION,
        collected_at: &str = &time,
        tool_version: &str = env!("CARGO_PKG_VERSION"),
        status: Object = documents::report_json(&status),
        todo: SupportSection = part("todo".to_owned(), list),
        nodes: &BTreeMap<String, BTreeMap<&str, SupportSection>> = &nodes,
    };
    let path = file.write_and_persist(format!("{content:#}\n").as_bytes())?;

    let mut footer = vec![say!(lang, "process-support-written")];
    footer.extend((!missing.is_empty()).then(|| say!(lang, "process-support-lacks", parts = missing.join(", "))));
    let item = object! { file: &str = &path, missing: &[String] = &missing };
    let table = Table::from_fields(lang, vec![(Phrase("file"), path.into())]).with_footer(footer);
    session.out.print_report(&Report::one("support", "support", item, table))?;
    Ok(if missing.is_empty() { Exit::Done } else { Exit::Partial })
}

/// A part of the support file: its items, or the reason why they could not be collected.
#[derive(Serialize)]
#[serde(untagged)]
enum SupportSection {
    Collected(Vec<Object>),
    Failed(Object),
}

async fn collect_todo_items(session: &Session) -> Result<Vec<Object>> {
    let items = TodoClient::find(session).await?.fetch_items(Lang::En).await?.into_iter();
    Ok(items.map(|item| todo::to_json(&TodoItem { accepted_because: String::new(), ..item })).collect())
}

async fn collect_logs_checks_and_events(server: &Server) -> [(&'static str, Result<Vec<Object>>); 3] {
    let logs = server.fetch_processes(u32::MAX, Lang::En).await;
    [
        ("logs", logs.map(|all| all.iter().map(|process| server.to_json(process)).collect())),
        ("checks", async { collect_checks(server.admin_node(Lang::En)?).await }.await),
        ("events", async { collect_events(server.admin_node(Lang::En)?).await }.await),
    ]
}

async fn collect_checks(node: &AdminNode) -> Result<Vec<Object>> {
    let checks = node.diagnose().await?.checks.into_iter();
    Ok(checks.map(|it| object! { id: &str = &it.id, case: &str = &it.case, seen: &str = &it.seen }).collect())
}

async fn collect_events(node: &AdminNode) -> Result<Vec<Object>> {
    let follow = false;
    let mut follower = node.stream_events(follow);
    let mut events = Vec::new();
    while let Some(item) = follower.next().await {
        match item {
            EventItem::Source(_) => {}
            EventItem::Lost(error) => return Err(error.into()),
            EventItem::Event(event) => events.push(object! {
                at: Option<String> = time::rfc3339(event.at_ms),
                event: &str = super::events::event_json_name(event.kind()),
                node: &str = &event.node_name,
                other_node: &str = &event.other_node_name,
                code: u32 = event.code,
                message: &str = &event.message,
            }),
        }
    }
    Ok(events)
}
