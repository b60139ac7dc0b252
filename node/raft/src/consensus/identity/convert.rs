//! Converts the reports of starts, progress and objections between wire messages and this folder's types.

use plantao_node_store::storage::metadata::starts::{LostData, START_IDS_MAX};
use plantao_node_store::storage::wal::StoredVote;
use plantao_proto::peer::v1 as wire;

use super::peer_memory::Objection;
use super::peer_progress::{DiskProgress, NodeStart, PeerProgress};
use crate::consensus::convert::{parse_stored_entry_id, wire_stored_entry_id};

/// Addresses that peers report are truncated to this many characters.
const ADDRESS_CHARS_MAX: usize = 256;

pub(super) fn wire_peer_progress(progress: PeerProgress) -> wire::Standing {
    let DiskProgress { last, committed_entry, vote } = progress.progress;
    wire::Standing {
        starts: progress.starts,
        start_ids: progress.start_ids,
        last: last.map(wire_stored_entry_id),
        held: committed_entry.map(wire_stored_entry_id),
        vote: vote.map(|vote| wire::VoteState { term: vote.term, node_id: vote.node, committed: vote.committed }),
        suspended: progress.suspended,
        disputed: progress.disputed,
        led: progress.hears_leader,
        peer_address: progress.peer_address,
    }
}

/// Decodes a peer's progress report, and truncates its start ids and address to the lengths that a correct node sends.
pub(super) fn decode_peer_progress(mut report: wire::Standing) -> PeerProgress {
    report.start_ids.truncate(START_IDS_MAX);
    let vote = report.vote.map(|vote| StoredVote { term: vote.term, node: vote.node_id, committed: vote.committed });
    let last = report.last.map(parse_stored_entry_id);
    let committed_entry = report.held.map(parse_stored_entry_id);
    let progress = DiskProgress { last, committed_entry, vote };
    let peer_address = report.peer_address.chars().take(ADDRESS_CHARS_MAX).collect();
    let wire::Standing { starts, start_ids, suspended, disputed, led, .. } = report;
    PeerProgress { starts, start_ids, progress, suspended, disputed, hears_leader: led, peer_address }
}

pub(super) fn wire_node_start(NodeStart { node, starts, start_id }: NodeStart) -> wire::NodeStart {
    wire::NodeStart { node_id: node, starts, start_id }
}

pub(super) fn parse_node_start(report: &wire::NodeStart) -> NodeStart {
    NodeStart { node: report.node_id, starts: report.starts, start_id: report.start_id }
}

pub(super) fn wire_identity_refusal(start_id: u32, objection: Objection) -> wire::Objection {
    use wire::objection::Reason;
    let (reason, had, has, other_address) = match objection {
        Objection::RolledBack(LostData::Start) => (Reason::Start, 0, 0, String::new()),
        Objection::RolledBack(LostData::Entries { had, has }) => (Reason::Entries, had, has, String::new()),
        Objection::RolledBack(LostData::Vote) => (Reason::Vote, 0, 0, String::new()),
        Objection::Twice { address } => (Reason::Twice, 0, 0, address),
    };
    wire::Objection { start_id, reason: reason.into(), had, has, other_address }
}

/// Decodes an objection, and ignores a reason that only a newer version knows. The objector still refuses this node's messages.
pub(super) fn parse_start_objection(report: wire::Objection) -> Option<Objection> {
    use wire::objection::Reason;
    Some(match report.reason() {
        Reason::Start => Objection::RolledBack(LostData::Start),
        Reason::Entries => Objection::RolledBack(LostData::Entries { had: report.had, has: report.has }),
        Reason::Vote => Objection::RolledBack(LostData::Vote),
        Reason::Twice => Objection::Twice { address: report.other_address.chars().take(ADDRESS_CHARS_MAX).collect() },
        Reason::Unspecified => return None,
    })
}
