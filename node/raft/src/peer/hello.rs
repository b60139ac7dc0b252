//! Answers `Hello`, the call in which two nodes exchange their log positions, their health and their link reports.

use plantao_proto::peer::v1 as wire;

use crate::consensus::convert::{parse_link_reports, wire_link_reports};
use crate::consensus::{CallerConnection, Consensus, DiskFault, DiskSpace};
use plantao_node_store::storage::metadata::level::{LEVEL_FIRST, PROGRAM_VERSION};

/// Records what the authorized caller `from` reports, and returns this node's own report.
pub(super) async fn respond_to_hello(
    consensus: &Consensus,
    from: u64,
    connection: &CallerConnection,
    mut request: wire::HelloRequest,
) -> wire::HelloResponse {
    consensus.round_trips().record_reported_longest(from, request.round_trip_ms);
    let progress = request.header.as_mut().and_then(|header| header.standing.take());
    let is_active = !progress.as_ref().is_some_and(|progress| progress.suspended);
    let status = consensus.status();
    let hears_leader = status.leader.is_some();
    let rollback_detector = consensus.rollback_detector();

    // Check that neither node was rolled back, is a clone, or has diverged.
    let committed_entry = rollback_detector.committed_entry_at_caller_index(progress.as_ref()).await;
    let start_id = progress.as_ref().and_then(|progress| progress.start_ids.first().copied());
    let objection = rollback_detector.on_hello(from, progress, request.objection, connection, hears_leader).await;
    let start_unsaved = !rollback_detector.confirm_start_saved(from, start_id).await;
    let digest_verdict = consensus.digest_comparer().compare_peer_digest(from, request.chain).await;

    // A suspended or refused caller's link reports are not trusted.
    let now = std::time::Instant::now();
    if is_active && objection.is_none() {
        let sent_at = consensus.round_trips().earliest_send_time(from, now);
        consensus.reachability().merge_reports(parse_link_reports(request.links), sent_at);
        if let Ok(source) = connection.from.parse() {
            consensus.reachability().record_caller_ip(from, source);
        }
    }

    // `peer.proto` describes each field.
    wire::HelloResponse {
        node_id: consensus.node(),
        format_min: LEVEL_FIRST,
        format_max: consensus.levels().newest_level(),
        now_ms: consensus.clocks().now_ms(),
        leader_id: consensus.leader().unwrap_or(0),
        applied_index: consensus.applied_progress().index,
        version: PROGRAM_VERSION.to_owned(),
        links: wire_link_reports(consensus.reachability().reports_for_peer(from, now)),
        low_on_room: consensus.disk_space().local_space() > DiskSpace::Enough,
        standing: rollback_detector.hello_progress_report(hears_leader),
        objection,
        in_place: committed_entry,
        chain: digest_verdict.into(),
        verified_percent: consensus.verified_percent(consensus.node()),
        works_with: if status.is_leader() { rollback_detector.accepted_starts() } else { Vec::new() },
        start_unsaved,
        disk_fault: DiskFault::to_wire(consensus.disk_fault(consensus.node())).into(),
        writes_stall: status.is_leader() && consensus.are_writes_stalled(),
        gave_up_lead: consensus.gave_up_leadership(),
        round_trip_ms: consensus.round_trips().longest_measured_ms(),
        only_relays: false,
        votes_late: consensus.votes_too_slowly(consensus.node()),
        low_on_memory: plantao_node_base::memory::is_memory_low(),
        steps: Vec::new(),
    }
}
