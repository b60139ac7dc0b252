//! `plantaod log-copies`: combines the reports of `plantaod verify -o json` from several stopped nodes. For each log entry that
//! one node cannot read, it lists the nodes that have an intact copy. It opens no data directory and changes nothing.

use super::LogInventory;
use super::directory::InspectionReport;
use crate::common::console::Output;
use crate::common::console::write_line;
use crate::common::exit;
use anyhow::{Context, ensure};
use plantao_node_store::storage::fs::read_bounded;
use plantao_text::text;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::ExitCode;

/// Largest report that is read.
const REPORT_BYTES_MAX: u64 = 64 << 20;

/// Puts the reports of `plantaod verify -o json` of several nodes together and shows where whole copies of damaged log
/// entries are. Exit code 9: an entry is whole nowhere.
#[derive(Debug, clap::Args)]
pub struct LogCopiesArguments {
    #[arg(required = true, value_name = "REPORT", help = "help-server-log-copies-reports")]
    reports: Vec<PathBuf>,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// An intact copy of a log entry on one node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
struct IntactCopy {
    node: u64,
    name: String,
    term: u64,
    leader: u64,
}

/// A log entry that at least one node has lost.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
struct LostEntry {
    index: u64,
    /// Nodes that had it and cannot read it.
    lost_on: Vec<u64>,
    /// The intact entries at this index. Copies of one entry share term and leader; an entry that differs was never committed, or
    /// is older.
    whole_on: Vec<IntactCopy>,
}

#[derive(Serialize)]
struct LogCopyReport {
    schema_version: u32,
    kind: &'static str,
    nodes: Vec<u64>,
    lost: Vec<LostEntry>,
}

/// Finds the intact copies of each entry that some node has lost.
fn find_intact_copies(nodes: &[(u64, String, LogInventory)]) -> Vec<LostEntry> {
    let mut lost: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for (node, _, entries) in nodes {
        for index in BTreeSet::from_iter(entries.lost.iter().flat_map(|range| range.from..=range.to)) {
            lost.entry(index).or_default().push(*node);
        }
    }
    let copies = |index| {
        nodes.iter().filter_map(move |(node, name, entries)| {
            let (term, leader) = entries.term_and_leader_at(index)?;
            Some(IntactCopy { node: *node, name: name.clone(), term, leader })
        })
    };
    lost.into_iter().map(|(index, lost_on)| LostEntry { index, lost_on, whole_on: copies(index).collect() }).collect()
}

fn read_verify_reports(paths: &[PathBuf]) -> anyhow::Result<Vec<(u64, String, LogInventory)>> {
    let mut nodes = Vec::new();
    let mut cluster = None;
    for path in paths {
        let file = path.display();
        let bytes = read_bounded(path, REPORT_BYTES_MAX).with_context(|| text!("system-cannot-read", path = file))?;
        let report: InspectionReport =
            serde_json::from_slice(&bytes).with_context(|| text!("server-not-report", file))?;
        let origin = (report.cluster_id, report.incarnation);
        let is_same_cluster = *cluster.get_or_insert_with(|| origin.clone()) == origin;
        ensure!(is_same_cluster, text!("server-from-another-cluster-or-incarnation", file));
        let entries = report.log_entries.with_context(|| text!("server-says-nothing-of-log-entries", file))?;
        ensure!(nodes.iter().all(|(node, _, _)| *node != report.node), text!("server-from-same-node-as-another", file));
        nodes.push((report.node, report.name, entries));
    }
    nodes.sort_by_key(|(node, _, _)| *node);
    Ok(nodes)
}

/// Runs the command.
///
/// # Errors
/// A report cannot be read, or the reports come from different clusters.
pub fn run(arguments: &LogCopiesArguments) -> anyhow::Result<ExitCode> {
    let nodes = read_verify_reports(&arguments.reports)?;
    let lost = find_intact_copies(&nodes);
    let nowhere = lost.iter().any(|entry| entry.whole_on.is_empty());
    if arguments.output == Output::Json {
        let nodes = nodes.iter().map(|(node, _, _)| *node).collect();
        let report = LogCopyReport { schema_version: 1, kind: "log_copies", nodes, lost };
        write_line(serde_json::to_string_pretty(&report)?)?;
    } else if lost.is_empty() {
        write_line(text!("server-no-entry-of-log-lost", count = nodes.len()))?;
    } else {
        for LostEntry { index, lost_on, whole_on } in &lost {
            let lost_on = lost_on.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
            let copy = |copy: &IntactCopy| format!("node {} ({}), term {}", copy.node, copy.name, copy.term);
            let whole_on = whole_on.iter().map(copy).collect::<Vec<_>>().join("; ");
            let whole_on = if whole_on.is_empty() { "NOWHERE" } else { &whole_on };
            write_line(text!("server-entry-lost-on-intact", index, lost_on, whole_on))?;
        }
    }
    Ok(if nowhere { ExitCode::from(exit::DAMAGED) } else { ExitCode::SUCCESS })
}

#[cfg(test)]
#[path = "log_copies_tests.rs"]
mod tests;
