//! Imports the outboxes of directories that were set aside, as an operator would, and checks that no outbox holds plaintext.

use super::cluster::SimCluster;
use crate::checks::Findings;
use crate::checks::plaintext::{PlaintextPattern, search_directory};
use crate::checks::provisional::{OutboxDiscontinuity, OutboxDiscontinuityCause};
use crate::workload::history::HistoryRecorder;
use crate::workload::{PLAINTEXT_MARKER, clerk_number_of_node};
use anyhow::{Context, bail};
use plantao_client::{AdminNode, Cluster};
use plantao_node_rules::{RequestId, rows};
use plantao_proto::admin::v1::{ImportOutboxRequest, ImportResult};
use plantao_test_harness::command::nanos;
use std::cell::RefCell;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The outbox's path within a data directory.
pub(super) const OUTBOX_DIRECTORY: &str = "outbox";
/// Maximum number of import rounds, with a pause after each, until the cluster has every request.
const ROUNDS_MAX: u32 = 60;
const PAUSE: Duration = Duration::from_millis(500);
/// No file of the workload has more chunks.
const PARTS_MAX: u32 = 4;

impl SimCluster {
    /// Records that a node's clerk was separated from its outbox.
    pub(super) fn record_outbox_break(&self, id: u64, time: Duration, cause: OutboxDiscontinuityCause) {
        self.breaks.borrow_mut().push(OutboxDiscontinuity {
            client: clerk_number_of_node(id),
            at_ns: nanos(time),
            cause,
        });
    }

    /// Whether the leader has decided a request for which this node's clerk still waits. Must be called outside all hosts.
    pub(super) fn is_clerk_response_in_flight(&self, id: u64, recorder: &HistoryRecorder) -> bool {
        let Some((leader, request)) = self.leader().zip(recorder.request_in_flight(clerk_number_of_node(id))) else {
            return false;
        };
        let request = RequestId::from_bytes(*request.as_bytes());
        rows::outcome(self.running.borrow()[&leader].view(), request).is_ok_and(|outcome| outcome.is_some())
    }

    /// Searches the outboxes for plaintext. This must happen during the run, because outboxes are empty at its end.
    pub(super) fn search_outboxes_for_plaintext(&self, findings: &mut Findings) -> io::Result<()> {
        let needle = PlaintextPattern::new(PLAINTEXT_MARKER);
        for outbox in
            self.servers.keys().map(|id| self.data_dir(*id).join(OUTBOX_DIRECTORY)).filter(|outbox| outbox.exists())
        {
            let (matches, bytes) = search_directory(&outbox, &needle)?;
            findings.searched_bytes += bytes;
            matches.iter().for_each(|file| findings.add_violation("plaintext", file.display().to_string()));
        }
        Ok(())
    }

    /// Imports an outbox through the leader, and repeats the import until every request is delivered. Most requests are therefore
    /// also imported while they wait and after their delivery, which must change nothing.
    pub(super) async fn import_outbox(
        &self,
        operator: &Cluster,
        outbox: &Path,
        findings: &RefCell<Findings>,
    ) -> anyhow::Result<()> {
        let files = request_files(outbox)?;
        let leader = || operator.admin_nodes().get(usize::try_from(self.leader_with_majority()?).ok()? - 1);
        // Keep using the same node if leadership moves, because two outboxes would deliver the requests in no defined order.
        let mut import_node = None;
        for _ in 0..ROUNDS_MAX {
            import_node = import_node.or_else(leader);
            if let Some(node) = import_node
                && import_request_files(node, &files, findings).await?
            {
                return Ok(());
            }
            tokio::time::sleep(PAUSE).await;
        }
        bail!("the {} requests of {} are not all delivered", files.len(), outbox.display())
    }
}

/// Imports each file once. Returns whether the cluster has decided every request.
async fn import_request_files(
    node: &AdminNode,
    files: &[PathBuf],
    findings: &RefCell<Findings>,
) -> anyhow::Result<bool> {
    let mut is_delivered = true;
    for file in files {
        // Later requests must not overtake a request that got no response.
        let Some(result) = import_request_file(node, file).await? else { return Ok(false) };
        match result {
            ImportResult::Taken => findings.borrow_mut().provisional.imported += 1,
            ImportResult::AlreadyWaiting | ImportResult::AlreadyDelivered => {}
            other => bail!("{} is {other:?}", file.display()),
        }
        is_delivered &= result == ImportResult::AlreadyDelivered;
    }
    Ok(is_delivered)
}

/// Lists an outbox's request files in queue order.
fn request_files(outbox: &Path) -> io::Result<Vec<PathBuf>> {
    if !outbox.exists() {
        return Ok(Vec::new());
    }
    let mut files = fs::read_dir(outbox)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "request"));
    files.sort();
    Ok(files)
}

/// Sends one request with the parts that the node asks for. `None` if the node does not answer.
async fn import_request_file(node: &AdminNode, file: &Path) -> anyhow::Result<Option<ImportResult>> {
    let mut request = ImportOutboxRequest { request: fs::read(file)?.into(), ..Default::default() };
    for _ in 0..=PARTS_MAX {
        let Ok(answer) = node.import_outbox(request.clone()).await else { return Ok(None) };
        if answer.result() != ImportResult::NeedsPart {
            return Ok(Some(answer.result()));
        }
        let part = file.with_file_name(&answer.part_name);
        request.part = fs::read(&part).with_context(|| format!("cannot read {}", part.display()))?.into();
    }
    Ok(Some(ImportResult::NeedsPart))
}
