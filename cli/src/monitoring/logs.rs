//! `plantao logs`: the last lines of a node's or a web app's log.

use super::servers::PolledServers;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Report, Table, escape};
use crate::session::Session;
use clap::Args;
use plantao_messages::say;
use serde_json::{Map, Value};

#[derive(Debug, Args)]
pub(crate) struct LogsArgs {
    #[arg(value_name = "NODE", help = "help-logs-node")]
    node: String,
    #[arg(long, help = "help-logs-page")]
    page: bool,
    #[arg(long, short = 'n', value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000), help = "help-logs-lines")]
    lines: u32,
}

pub(crate) async fn run(args: LogsArgs, session: &Session) -> Result<Exit> {
    let servers = PolledServers::fetch(&session.admin_cluster()?, session).await?;
    let lang = session.out.lang;
    let server = servers.find(&args.node)?;
    let mut processes = server.fetch_processes(args.lines, lang).await?;
    processes.retain(|process| process.page.is_empty() != args.page);
    if processes.is_empty() {
        return Err(Failure::NotFoundOnNode { why: say!(lang, "process-no-page", node = server.member.name) });
    }
    if session.out.format.is_json() {
        let items = processes.iter().map(|process| server.to_json(process));
        return session.print_list(&Report::many("logs", "logs", items, Table::default()));
    }
    for process in &processes {
        let label = server.process_label(process, lang);
        session.out.print_translated_note(&if process.answers {
            format!("{label} · {}", process.version)
        } else {
            say!(lang, "process-last-report", page = label)
        });
        let lines = process.log.iter().map(|line| escape::sanitize(&format_log_line(line)) + "\n");
        session.out.write_raw(String::from_iter(lines).as_bytes())?;
    }
    Ok(Exit::Done)
}

/// Reformats a JSON log line, which is meant for a collector, so that a person can read it.
fn format_log_line(line: &str) -> String {
    let Ok(mut fields) = serde_json::from_str::<Map<String, Value>>(line) else { return line.to_owned() };
    fields.remove("target");
    let first = ["timestamp", "level", "message"].map(|key| Some(fields.remove(key)?.as_str()?.to_owned()));
    Vec::from_iter(first.into_iter().flatten().chain(fields.iter().map(|(key, value)| format!("{key}={value}"))))
        .join(" ")
}
