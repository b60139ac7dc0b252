//! The final checks of a run: replays the audit trail through the rules, and compares the result and every node's data with the
//! history. The checks use only the client API, so they work with real processes and in the simulation.

use super::replay::{AuditedRecordReads, AuditedRequest, NodeFinalState, Replay};
use super::watch::WatchedChange;
use super::{FinalCheckInput, Findings, images, provisional, replay, watch};
use crate::workload::history::{Call, Outcome};
use crate::workload::refusal;
use crate::workload::{read_full_agenda, read_record_version};
use anyhow::Context;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

/// How long a read may take to reach the audit trail. A node journals each read first, and adds it to the trail later.
const AUDIT_DELAY_MAX: Duration = Duration::from_secs(5);
/// Nodes are queried concurrently, because querying fifty in sequence would take longer than the run itself.
const NODES_AT_ONCE: usize = 10;

/// Compares the audit trail and each node's rows with the responses that clients got. The outboxes must be empty, and no request
/// of unknown outcome may still take effect. Returns the calls as [`provisional::resolve_provisional_calls`] leaves them.
///
/// # Errors
/// The cluster does not respond.
pub(crate) async fn check_final_state(end: &FinalCheckInput<'_>, findings: &mut Findings) -> anyhow::Result<Vec<Call>> {
    // The last reads may not have reached the audit trail yet.
    tokio::time::sleep(AUDIT_DELAY_MAX).await;
    let AuditTrail { entries: audit_trail, record_reads, image_reads, changes } =
        read_audit_trail(&end.auditor, end.calls).await.context("cannot read the audit trail")?;
    for call in end.calls {
        let is_invalid = matches!(call.outcome, Outcome::Refused { code: refusal::INVALID, .. });
        findings.require(!is_invalid, "fit", || format!("{:?} was refused as invalid", call.operation));
    }
    let resolved = provisional::resolve_provisional_calls(end.calls, &audit_trail);
    let replay = Replay::from_audit_trail(&resolved, &audit_trail, findings);
    replay.check_writes(&resolved, findings);
    replay.check_reads(&resolved, findings);
    provisional::check_provisional_calls(end.calls, &resolved, &replay, &end.breaks, findings);
    replay::check_reads_are_audited(end.calls, &record_reads, &end.faked_syncs, findings);
    images::check_image_reads(&end.image_ledger, &image_reads, &end.faked_syncs, findings);
    images::check_final_images(end, findings).await?;
    end.watcher.wait_and_compare(&changes, findings).await;
    let records: Vec<Id> = replay.record_ids().collect();
    let reads = end.nodes.iter().map(|(name, address)| read_node_data(end, name, address, &records));
    let mut reads = pin!(stream::iter(reads).buffered(NODES_AT_ONCE));
    while let Some(data) = reads.next().await {
        let NodeData { final_state, failed_reads, audit_trail } = data?;
        let name = &final_state.node;
        failed_reads.into_iter().for_each(|what| findings.add_violation("end", format!("{name} does not show {what}")));
        replay.check_final_state(&final_state, findings);
        findings.require(audit_trail.whole && audit_trail.entries > 0, "trail", || {
            format!("{name}: the trail is broken at {}", audit_trail.broken_at)
        });
    }
    Ok(resolved)
}

/// The data that one node returned at the end.
struct NodeData {
    final_state: NodeFinalState,
    /// The reads that failed on this node, each with its error.
    failed_reads: Vec<String>,
    audit_trail: v1::VerifyTrailResponse,
}

async fn read_node_data(
    end: &FinalCheckInput<'_>,
    name: &str,
    address: &str,
    records: &[Id],
) -> anyhow::Result<NodeData> {
    let node_client = end.client.with_only_endpoint(address).context("a node is not among the endpoints")?;
    let mut final_state = NodeFinalState { node: name.to_owned(), bookings: BTreeMap::new(), records: BTreeMap::new() };
    let mut failed_reads = Vec::new();
    for unit in end.clinic.units() {
        match read_full_agenda(&node_client, *unit, end.booking_period).await {
            Ok(mut agenda) => final_state.bookings.append(&mut agenda),
            Err(error) => failed_reads.push(format!("an agenda: {error}")),
        }
    }
    for record in records {
        match read_record_version(&node_client, *record).await {
            Ok(Some(version)) => drop(final_state.records.insert(*record, version)),
            Ok(None) => {}
            Err(error) => failed_reads.push(format!("record {record}: {error}")),
        }
    }
    let check = end.auditor.with_only_endpoint(address).context("a node is not among the endpoints")?;
    let check = check.verify_trail(v1::VerifyTrailRequest { read: Some(LINEARIZABLE) }).await;
    Ok(NodeData {
        final_state,
        failed_reads,
        audit_trail: check.with_context(|| format!("{name} does not check its trail"))?,
    })
}

/// The audit trail, split into the parts that the checks need.
#[derive(Default)]
struct AuditTrail {
    /// The requests that the cluster decided.
    entries: Vec<AuditedRequest>,
    /// The number of audited reads of each version of a record.
    record_reads: AuditedRecordReads,
    /// The number of audited reads of each image.
    image_reads: images::AuditedImageReads,
    /// The changes that a watching client must have seen.
    changes: Vec<WatchedChange>,
}

async fn read_audit_trail(auditor: &Cluster, calls: &[Call]) -> Result<AuditTrail, plantao_client::Error> {
    let request = v1::ListEntriesRequest { read: Some(LINEARIZABLE), from_sequence: 1, ..Default::default() };
    let mut entries = pin!(auditor.audit_entries(request));
    let mut audit_trail = AuditTrail::default();
    let sent_requests: BTreeSet<Id> = calls.iter().filter_map(|call| call.request).collect();
    let mut refused_registrations = RefusedRegistrations::default();
    while let Some(entry) = entries.try_next().await? {
        // A pending item only says that a request waits for a person; it decides nothing.
        if entry.module() == v1::Module::Pending {
            continue;
        }
        if entry.refusal == 0 && entry.action != "read" && watch::is_watched(&entry.object_kind) {
            let action = entry.action.clone();
            let object = entry.object_id.to_vec();
            audit_trail.changes.push(WatchedChange { index: entry.index, action, object, version: entry.version });
        }
        // Entries that nodes propose themselves also have a request id, which matches no call of the workload.
        if let Ok(mut request) = Id::from_wire(&entry.request_id) {
            if (entry.object_kind.as_str(), entry.action.as_str()) == ("patient", "create") {
                if entry.refusal == refusal::INVALID {
                    refused_registrations.add_refusal(&entry.object_id, entry.via_node_id, request);
                    continue;
                }
                if !sent_requests.contains(&request) {
                    request = refused_registrations
                        .take_retried_request(&entry.object_id, entry.via_node_id)
                        .unwrap_or(request);
                }
            }
            let v1::AuditEntry { index, at_ms, version, refusal, made_ms, .. } = entry;
            audit_trail.entries.push(AuditedRequest {
                index,
                at_ms,
                request,
                version,
                refusal,
                is_delivery: made_ms != 0,
            });
        } else if let Ok(object) = Id::from_wire(&entry.object_id)
            && (entry.action.as_str(), entry.refusal) == ("read", 0)
        {
            match entry.object_kind.as_str() {
                "record" => *audit_trail.record_reads.entry((object, entry.version)).or_default() += 1,
                "image" | "document" => *audit_trail.image_reads.entry(object).or_default() += 1,
                _ => {}
            }
        }
    }
    Ok(audit_trail)
}

/// The refused patient registrations whose retry has not appeared in the audit trail yet, by patient, each with the proposing
/// node. A node retries a registration under a new request id if a key rotation has ended the epoch of the patient's key.
#[derive(Default)]
struct RefusedRegistrations {
    by_patient: BTreeMap<Vec<u8>, Vec<(u64, Id)>>,
}

impl RefusedRegistrations {
    fn add_refusal(&mut self, patient: &[u8], node: u64, request: Id) {
        self.by_patient.entry(patient.to_vec()).or_default().push((node, request));
    }

    /// Removes and returns the refused request that `node` retries. Another node may have proposed that request, because a client
    /// that gets no response retries elsewhere.
    fn take_retried_request(&mut self, patient: &[u8], node: u64) -> Option<Id> {
        let refused = self.by_patient.get_mut(patient).filter(|refused| !refused.is_empty())?;
        let position = refused.iter().position(|(proposer, _)| *proposer == node).unwrap_or(0);
        let (_, request) = refused.remove(position);
        Some(request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retried_registration_matches_a_refused_request_of_the_patient_from_any_node() {
        let (mut refused_registrations, [one, other]) =
            (RefusedRegistrations::default(), [1, 2].map(|n| Id::from_bytes([n; 16])));
        refused_registrations.add_refusal(b"ana", 1, one);
        refused_registrations.add_refusal(b"ana", 3, other);
        assert_eq!(refused_registrations.take_retried_request(b"bia", 1), None);
        assert_eq!(
            [3, 6, 1].map(|node| refused_registrations.take_retried_request(b"ana", node)),
            [Some(other), Some(one), None]
        );
    }
}
