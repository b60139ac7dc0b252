//! Checks provisional work on a healed cluster, through the admin and client APIs. Waits until the outboxes are empty, fetches
//! each result, and verifies the content: a note must be readable on another node, or in the pending item that holds it.

use super::Findings;
use super::provisional::{OutboxDiscontinuity, may_be_lost_to_rollback};
use crate::workload::history::{Call, HistoryRecorder, Operation, OutboxResult, Outcome};
use crate::workload::{ImageLedger, OutboxFile, document_number, node_of_clerk};
use anyhow::Context;
use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_client::images::provisional_request_id;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The outboxes count as stuck if they do not shrink for this long.
const STUCK_AFTER: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The most request ids that one `GetResults` call accepts.
const RESULTS_MAX: usize = 500;
const READS_AT_ONCE: usize = 10;

/// Clients of a healed cluster, after all clerks have stopped.
pub(crate) struct OutboxCheck<'a> {
    pub(crate) operator: &'a Cluster,
    pub(crate) client: &'a Cluster,
    pub(crate) breaks: &'a [OutboxDiscontinuity],
}

impl OutboxCheck<'_> {
    /// Records the final result of each call in the history, and marks the delivered files as acknowledged at `now_ns`.
    ///
    /// # Errors
    /// The cluster does not respond.
    pub(crate) async fn collect_results(
        &self,
        recorder: &HistoryRecorder,
        image_ledger: &ImageLedger,
        now_ns: impl Fn() -> u64,
        findings: &mut Findings,
    ) -> anyhow::Result<()> {
        self.wait_until_outboxes_empty(findings).await;
        let clerk_requests =
            recorder.calls().into_iter().filter(|call| call.accepts_provisional).filter_map(|call| call.request);
        let file_requests = image_ledger.outbox_files().into_iter().map(|file| provisional_request_id(file.image));
        let requests: Vec<Id> = clerk_requests.chain(file_requests).collect();
        let results = self.fetch_results(&requests, findings).await.context("cannot get the results")?;
        recorder.record_outbox_results(&results);
        self.check_outbox_files(image_ledger, &results, now_ns(), findings);
        let calls = recorder.calls();
        self.check_pending_items(&calls, findings).await.context("cannot list the pending items")?;
        self.check_confirmed_notes(&calls, findings).await;
        Ok(())
    }

    async fn wait_until_outboxes_empty(&self, findings: &mut Findings) {
        let mut fewest = u32::MAX;
        let mut shrank_at = Instant::now();
        loop {
            let answers = join_all(self.operator.admin_nodes().iter().map(|node| node.outbox())).await;
            let waiting: Vec<Option<u32>> =
                answers.iter().map(|response| response.as_ref().ok().map(|it| it.requests + it.files)).collect();
            match waiting.iter().copied().sum::<Option<u32>>() {
                Some(0) => return,
                Some(all) if all < fewest => (fewest, shrank_at) = (all, Instant::now()),
                _ if shrank_at.elapsed() > STUCK_AFTER => {
                    return findings.add_violation(
                        "outbox stuck",
                        format!("for {STUCK_AFTER:?} the nodes have had {waiting:?} requests"),
                    );
                }
                _ => {}
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn fetch_results(
        &self,
        requests: &[Id],
        findings: &mut Findings,
    ) -> anyhow::Result<BTreeMap<Id, OutboxResult>> {
        let mut results = BTreeMap::new();
        for batch in requests.chunks(RESULTS_MAX) {
            let request_ids = batch.iter().map(|request| request.to_wire()).collect();
            let response =
                self.client.get_results(v1::GetResultsRequest { read: Some(LINEARIZABLE), request_ids }).await?;
            for (request, result) in batch.iter().zip(response.results) {
                let outbox_result = match result.state() {
                    v1::ResultState::Unspecified => continue,
                    v1::ResultState::Confirmed => OutboxResult::Confirmed { version: result.version },
                    v1::ResultState::Pending => {
                        OutboxResult::Pending { item: Id::from_wire(&result.pending_id)?, code: result.code }
                    }
                    // No other state is valid, because the outboxes are empty and nobody has resolved a pending item.
                    other => {
                        findings.add_violation("result", format!("request {request} is {other:?} at the end"));
                        continue;
                    }
                };
                results.insert(*request, outbox_result);
            }
        }
        Ok(results)
    }

    /// No consent ends in this workload, so nothing can refuse a file.
    fn check_outbox_files(
        &self,
        image_ledger: &ImageLedger,
        results: &BTreeMap<Id, OutboxResult>,
        now_ns: u64,
        findings: &mut Findings,
    ) {
        for OutboxFile { image, client, started_ns, answered_ns } in image_ledger.outbox_files() {
            findings.provisional.files += 1;
            match results.get(&provisional_request_id(image)) {
                Some(OutboxResult::Confirmed { .. }) => image_ledger.mark_acknowledged(image, now_ns),
                Some(result) => findings.add_violation("pending", format!("file {image} is {result:?}")),
                None => findings.require(
                    may_be_lost_to_rollback(self.breaks, client, started_ns, answered_ns),
                    "outbox lost",
                    || format!("file {image}, kept at {answered_ns} ns, has no result"),
                ),
            }
        }
    }

    /// Checks that the open pending items hold exactly the pending requests, each with its content.
    async fn check_pending_items(&self, calls: &[Call], findings: &mut Findings) -> anyhow::Result<()> {
        let request = v1::ListPendingRequest { read: Some(LINEARIZABLE), content: true, ..Default::default() };
        let items: Vec<v1::Pending> = self.client.pending(request).try_collect().await?;
        let mut steps = BTreeMap::new();
        for item in items {
            let id = Id::from_wire(&item.id)?;
            let is_explained = item.topic() != v1::PendingTopic::Lost || !self.breaks.is_empty();
            findings.require(is_explained, "outbox lost", || format!("node {} reports lost work", item.node_id));
            for step in item.content.into_iter().flat_map(|content| content.steps) {
                let request = Id::from_wire(&step.request_id)?;
                let is_first = steps.insert(request, (id, document_number(&step.document))).is_none();
                findings.require(is_first, "once", || format!("request {request} is held twice"));
            }
        }
        for call in calls {
            let Some(request) = call.request else { continue };
            let expected = match call.fate {
                Some(OutboxResult::Pending { item, .. }) => {
                    Some((item, written_note(&call.operation).map(|(_, value)| value)))
                }
                _ => None,
            };
            let actual = steps.get(&request).copied();
            findings.require(actual == expected, "pending", || {
                format!("item and note of request {request} are {actual:?}, not {expected:?}")
            });
        }
        Ok(())
    }

    /// Reads each confirmed note, at the version that it created, through the node after the one that accepted it.
    async fn check_confirmed_notes(&self, calls: &[Call], findings: &mut Findings) {
        let addresses = self.client.addresses();
        let notes = calls.iter().filter_map(|call| {
            let (Outcome::Provisional { changed: true, .. }, Some(OutboxResult::Confirmed { version })) =
                (&call.outcome, call.fate)
            else {
                return None;
            };
            let other = self.client.with_only_endpoint(addresses.get(node_of_clerk(call.client) % addresses.len())?)?;
            Some((other, written_note(&call.operation)?, version))
        });
        let reads = notes.map(|(other, (record, value), version)| async move {
            let request = v1::GetRecordRequest { read: Some(LINEARIZABLE), record_id: record.to_wire(), version };
            match other.get_record(request).await.map(|response| document_number(&response.document)) {
                Ok(Some(shown)) if shown == value => None,
                shown => {
                    Some(format!("version {version} of record {record} is {shown:?} on another node, not {value}"))
                }
            }
        });
        let problems: Vec<Option<String>> = stream::iter(reads).buffered(READS_AT_ONCE).collect().await;
        problems.into_iter().flatten().for_each(|what| findings.add_violation("notes", what));
    }
}

/// Returns the record that a request writes, and the number in its document.
const fn written_note(operation: &Operation) -> Option<(Id, u64)> {
    match *operation {
        Operation::AddRecord { record, value, .. } | Operation::AmendRecord { record, value, .. } => {
            Some((record, value))
        }
        _ => None,
    }
}
