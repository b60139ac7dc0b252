//! Converts between wire messages and openraft's types, in both directions. It is the only file that names both. A peer
//! may send anything, so no input causes a panic. `inbound` checks that the node numbers in a message belong to its
//! sender.

use super::adapter::log_store;
use super::adapter::log_store::DecodeEntryError;
use super::adapter::raft_config::APPEND_ENTRIES_MAX;
use super::adapter::types::{ApplyResponse, Entry, LeaderId, LogId, ProposeError, TypeConfig, Vote};
use crate::consensus::time::clocks::ClockReadings;
use plantao_net::time::millis;
use plantao_node_types::ClusterId;
use plantao_text::text;
use std::io;
use std::time::Duration;

use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use plantao_proto::peer::v1::{self as wire, PeerHeader};

use crate::consensus::links::reachability::LinkReport;
use crate::consensus::read_index::ReadIndexError;
use crate::transport::RouteKind;
use plantao_node_store::storage::wal::EntryId;

/// Limit on the entries in a received message. It is higher than the number that any node sends.
const ENTRIES_MAX: usize = 4 * APPEND_ENTRIES_MAX as usize;

type Parsed<T> = Result<T, ConvertError>;
type TransferRequest = TransferLeaderRequest<TypeConfig>;
type TransferResponse = TransferLeaderResponse<TypeConfig>;

/// Why a peer's message is refused.
#[derive(Debug, thiserror::Error)]
pub enum ConvertError {
    /// A required field is missing.
    #[error("{}", text!("raft-convert-missing", field))]
    Missing { field: &'static str },
    /// The message has far more entries than [`APPEND_ENTRIES_MAX`].
    #[error("{count} entries are more than one message may carry")]
    TooManyEntries { count: usize },
    /// The entries' indexes are not consecutive.
    #[error("entry {index} of the message does not follow the one before it")]
    Gap { index: u64 },
    /// An entry's payload does not decode.
    #[error("entry {index} of the message cannot be decoded")]
    Entry {
        index: u64,
        #[source]
        source: DecodeEntryError,
    },
}

/// Identifies this node and its cluster. Every call between nodes carries it in its header.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LocalIdentity {
    pub cluster: ClusterId,
    /// Each quorum recovery increments this number. Members of an older incarnation are refused.
    pub incarnation: u32,
    pub node: u64,
}

/// Why this node refuses the header of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HeaderError {
    #[error("the call does not say which cluster it is for")]
    Missing,
    /// The caller belongs to another cluster, so an address points into the wrong cluster.
    #[error("the call is for another cluster")]
    Cluster,
    /// The incarnations differ: one of the two nodes was left out of a quorum recovery.
    #[error("the call is for incarnation {theirs}, and this node is of incarnation {ours}")]
    Incarnation { theirs: u32, ours: u32 },
    /// An address points to the wrong node.
    #[error("the call is for node {wanted}, and this is node {node}")]
    WrongReceiver {
        /// The node that the caller meant to reach.
        wanted: u64,
        /// The node that received the call.
        node: u64,
    },
    /// The caller's node id differs from the id in its certificate.
    #[error("the call says it comes from node {claimed}, and its certificate says otherwise")]
    WrongSender { claimed: u64 },
}

impl LocalIdentity {
    /// The header of a call to node `to`.
    pub fn header(&self, to: u64) -> PeerHeader {
        PeerHeader {
            cluster_id: bytes::Bytes::copy_from_slice(self.cluster.as_bytes()),
            incarnation: self.incarnation,
            from_node_id: self.node,
            to_node_id: to,
            standing: None,
        }
    }

    /// Checks a call's header and returns the caller's node id. `certified` is the node id in the caller's certificate.
    ///
    /// # Errors
    /// The first header field that does not match.
    pub fn check_header(&self, header: Option<&PeerHeader>, certificate_node: Option<u64>) -> Result<u64, HeaderError> {
        let header = header.ok_or(HeaderError::Missing)?;
        if header.cluster_id != self.cluster.as_bytes().as_slice() {
            return Err(HeaderError::Cluster);
        }
        if header.incarnation != self.incarnation {
            let (theirs, ours) = (header.incarnation, self.incarnation);
            return Err(HeaderError::Incarnation { theirs, ours });
        }
        if header.to_node_id != self.node {
            return Err(HeaderError::WrongReceiver { wanted: header.to_node_id, node: self.node });
        }
        if certificate_node != Some(header.from_node_id) {
            return Err(HeaderError::WrongSender { claimed: header.from_node_id });
        }
        Ok(header.from_node_id)
    }
}

pub(super) fn log_id(id: wire::EntryId) -> LogId {
    LogId { leader_id: LeaderId { term: id.term, node_id: id.leader_id }, index: id.index }
}

pub(super) fn wire_log_id(id: &LogId) -> wire::EntryId {
    wire::EntryId { term: id.leader_id.term, leader_id: id.leader_id.node_id, index: id.index }
}

pub(super) fn parse_vote(vote: Option<wire::VoteState>, field: &'static str) -> Parsed<Vote> {
    let wire::VoteState { term, node_id, committed } = vote.ok_or(ConvertError::Missing { field })?;
    Ok(Vote { leader_id: LeaderId { term, node_id }, committed })
}

pub(super) fn wire_vote(vote: &Vote) -> wire::VoteState {
    wire::VoteState { term: vote.leader_id.term, node_id: vote.leader_id.node_id, committed: vote.committed }
}

pub(super) fn wire_entry(entry: &Entry) -> io::Result<wire::Entry> {
    let id = Some(wire_log_id(&entry.log_id));
    Ok(wire::Entry { id, payload: log_store::encode_payload(&entry.payload)? })
}

fn parse_entry(entry: wire::Entry) -> Parsed<Entry> {
    let log_id = log_id(entry.id.ok_or(ConvertError::Missing { field: "entries.id" })?);
    let payload = log_store::decode_payload(&entry.payload)
        .map_err(|source| ConvertError::Entry { index: log_id.index, source })?;
    Ok(Entry { log_id, payload })
}

/// Encodes an append request. The caller encodes `entries` itself, because it limits their size.
pub(super) fn wire_append_request(
    request: &AppendEntriesRequest<TypeConfig>,
    header: PeerHeader,
    entries: Vec<wire::Entry>,
    clocks: ClockReadings,
) -> wire::AppendRequest {
    wire::AppendRequest {
        header: Some(header),
        vote: Some(wire_vote(&request.vote)),
        previous: request.prev_log_id.as_ref().map(wire_log_id),
        entries,
        committed: request.leader_commit.as_ref().map(wire_log_id),
        now_ms: clocks.wall_ms,
        network_ms: clocks.steady_ms,
        ..wire::AppendRequest::default()
    }
}

pub(super) fn parse_append_request(request: wire::AppendRequest) -> Parsed<AppendEntriesRequest<TypeConfig>> {
    if request.entries.len() > ENTRIES_MAX {
        return Err(ConvertError::TooManyEntries { count: request.entries.len() });
    }
    let prev_log_id = request.previous.map(log_id);
    let entries = request.entries.into_iter().map(parse_entry).collect::<Result<Vec<_>, _>>()?;
    let mut previous_index = prev_log_id.as_ref().map(|id| id.index);
    for index in entries.iter().map(|entry| entry.log_id.index) {
        if previous_index.is_some_and(|previous_index| previous_index.checked_add(1) != Some(index)) {
            return Err(ConvertError::Gap { index });
        }
        previous_index = Some(index);
    }
    let vote = parse_vote(request.vote, "vote")?;
    Ok(AppendEntriesRequest { vote, prev_log_id, entries, leader_commit: request.committed.map(log_id) })
}

/// Encodes an append response. A follower accepts all entries of a request or none, so the response names no entry.
pub(super) fn wire_append_response(result: &AppendResult<TypeConfig>, clocks: ClockReadings) -> wire::AppendResponse {
    use wire::append_response::{Result, Success};
    let result = match result {
        Ok(_) => Result::Success(Success {}),
        Err(AppendError::Conflict { .. }) => Result::Conflict(true),
        Err(AppendError::HigherVote(vote)) => Result::HigherVote(wire_vote(vote)),
    };
    wire::AppendResponse {
        result: Some(result),
        now_ms: clocks.wall_ms,
        network_ms: clocks.steady_ms,
        reads_steps: true,
        ..Default::default()
    }
}

/// Reads the answer to a request that carried the entries after `previous` up to `last`.
pub(super) fn parse_append_result(
    response: wire::AppendResponse,
    previous: Option<LogId>,
    last: Option<LogId>,
) -> Parsed<AppendResult<TypeConfig>> {
    use wire::append_response::Result;
    Ok(match response.result.ok_or(ConvertError::Missing { field: "result" })? {
        Result::Success(_) => Ok(last),
        Result::Partial(_) => return Err(ConvertError::Missing { field: "success" }),
        Result::Conflict(_) => Err(AppendError::Conflict {
            log_id: previous.ok_or(ConvertError::Missing { field: "previous" })?,
            hint: None,
        }),
        Result::HigherVote(higher) => Err(AppendError::HigherVote(parse_vote(Some(higher), "higher_vote")?)),
    })
}

pub(super) fn wire_vote_request(request: &VoteRequest<TypeConfig>, header: PeerHeader) -> wire::VoteRequest {
    wire::VoteRequest {
        header: Some(header),
        vote: Some(wire_vote(&request.vote)),
        last: request.last_log_id.as_ref().map(wire_log_id),
        leadership_transfer: request.leadership_transfer_from.is_some(),
    }
}

/// Decodes a vote request; `leader` is the node that this node follows. A transfer starts the term after its leader's term, so a
/// delayed request of an earlier transfer names an outdated vote, and the current leader keeps its lease.
pub(super) fn parse_vote_request(request: wire::VoteRequest, leader: u64) -> Parsed<VoteRequest<TypeConfig>> {
    let vote = parse_vote(request.vote, "vote")?;
    let handed_over_in = vote.leader_id.term.checked_sub(1).filter(|_| request.leadership_transfer);
    let leadership_transfer_from = handed_over_in.map(|term| Vote::new_committed(term, leader));
    Ok(VoteRequest { vote, last_log_id: request.last.map(log_id), leadership_transfer_from })
}

pub(super) fn wire_vote_response(response: &VoteResponse<TypeConfig>) -> wire::VoteResponse {
    wire::VoteResponse {
        vote: Some(wire_vote(&response.vote)),
        granted: response.vote_granted,
        last: response.last_log_id.as_ref().map(wire_log_id),
        standing: None,
    }
}

pub(super) fn parse_vote_response(response: wire::VoteResponse) -> Parsed<VoteResponse<TypeConfig>> {
    let granted_by = parse_vote(response.vote, "vote")?;
    Ok(VoteResponse::new(granted_by, response.last.map(log_id), response.granted))
}

pub(super) fn wire_transfer_request(request: &TransferRequest, header: PeerHeader) -> wire::TransferLeaderRequest {
    wire::TransferLeaderRequest {
        header: Some(header),
        from_leader: Some(wire_vote(request.from_leader())),
        to_node_id: *request.to_node_id(),
        last: request.last_log_id().map(wire_log_id),
    }
}

pub(super) fn parse_transfer_request(request: wire::TransferLeaderRequest) -> Parsed<TransferRequest> {
    let from = parse_vote(request.from_leader, "from_leader")?;
    Ok(TransferLeaderRequest::new(from, request.to_node_id, request.last.map(log_id)))
}

pub(super) fn wire_transfer_response(response: TransferResponse) -> wire::TransferLeaderResponse {
    use wire::transfer_leader_response::{LogNotFlushed, Result, VoteChanged};
    let result = match response {
        Ok(()) => Result::Accepted(true),
        Err(TransferLeaderError::VoteChanged { expected, actual }) => {
            let (expected, actual) = (Some(wire_vote(&expected)), Some(wire_vote(&actual)));
            Result::VoteChanged(VoteChanged { expected, actual })
        }
        Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
            let expected = expected.as_ref().map(wire_log_id);
            Result::LogNotFlushed(LogNotFlushed { expected, actual: actual.as_ref().map(wire_log_id) })
        }
    };
    wire::TransferLeaderResponse { result: Some(result) }
}

pub(super) fn parse_transfer_response(response: wire::TransferLeaderResponse) -> Parsed<TransferResponse> {
    use wire::transfer_leader_response::Result;
    Ok(match response.result.ok_or(ConvertError::Missing { field: "result" })? {
        Result::Accepted(_) => Ok(()),
        Result::VoteChanged(changed) => Err(TransferLeaderError::VoteChanged {
            expected: parse_vote(changed.expected, "expected")?,
            actual: parse_vote(changed.actual, "actual")?,
        }),
        Result::LogNotFlushed(behind) => Err(TransferLeaderError::LogNotFlushed {
            expected: behind.expected.map(log_id),
            actual: behind.actual.map(log_id),
        }),
    })
}

pub(super) fn wire_install_response(response: &SnapshotResponse<TypeConfig>) -> wire::InstallSnapshotResponse {
    wire::InstallSnapshotResponse { vote: Some(wire_vote(&response.vote)) }
}

pub(super) fn parse_install_response(response: wire::InstallSnapshotResponse) -> Parsed<SnapshotResponse<TypeConfig>> {
    Ok(SnapshotResponse::new(parse_vote(response.vote, "vote")?))
}

pub(super) fn parse_stored_entry_id(id: wire::EntryId) -> EntryId {
    EntryId { term: id.term, node: id.leader_id, index: id.index }
}

pub(super) fn wire_stored_entry_id(id: EntryId) -> wire::EntryId {
    wire::EntryId { term: id.term, leader_id: id.node, index: id.index }
}

/// A busy node asks the caller to wait this long before it retries.
const RETRY_AFTER_MS: u64 = 50;

pub(crate) fn wire_propose_result(result: Result<ApplyResponse, ProposeError>) -> wire::ProposeResponse {
    use wire::propose_response as answer;
    let result = match result {
        Ok(ApplyResponse { outcome, index, committed }) => {
            answer::Result::Applied(answer::Applied { outcome, index, committed: committed.as_ref().map(wire_log_id) })
        }
        Err(ProposeError::NotLeader { leader }) => {
            answer::Result::NotLeader(answer::NotLeader { leader_id: leader.unwrap_or(0) })
        }
        Err(ProposeError::Busy) => answer::Result::Busy(answer::Busy { retry_after_ms: RETRY_AFTER_MS }),
        // Malformed proposals were already refused with a gRPC status. `Unknown` is never a false answer, so it is safe here.
        Err(error @ (ProposeError::Unknown | ProposeError::Malformed(_))) => {
            answer::Result::Unknown(answer::Unknown { reason: error.to_string() })
        }
    };
    wire::ProposeResponse { result: Some(result) }
}

/// Decodes the response to a proposal. An empty response means that the outcome is unknown.
pub(super) fn parse_propose_result(response: wire::ProposeResponse) -> Result<ApplyResponse, ProposeError> {
    use wire::propose_response::Result;
    match response.result {
        Some(Result::Applied(wire::propose_response::Applied { outcome, index, committed })) => {
            Ok(ApplyResponse { outcome, index, committed: committed.map(log_id) })
        }
        Some(Result::NotLeader(not)) => Err(ProposeError::NotLeader { leader: optional_node_id(not.leader_id) }),
        Some(Result::Busy(_)) => Err(ProposeError::Busy),
        Some(Result::Unknown(_)) | None => Err(ProposeError::Unknown),
    }
}

pub(crate) fn wire_read_index_result(result: Result<u64, ReadIndexError>) -> wire::ReadIndexResponse {
    use wire::read_index_response::Result;
    let result = match result {
        Ok(index) => Result::Index(index),
        Err(ReadIndexError::NotLeader { leader }) => {
            let leader_id = leader.unwrap_or(0);
            Result::NotLeader(wire::propose_response::NotLeader { leader_id })
        }
        Err(error) => Result::Unavailable(error.to_string()),
    };
    wire::ReadIndexResponse { result: Some(result) }
}

pub(super) fn parse_read_index_result(response: wire::ReadIndexResponse) -> Result<u64, ReadIndexError> {
    use wire::read_index_response::Result;
    match response.result {
        Some(Result::Index(index)) => Ok(index),
        Some(Result::NotLeader(not)) => Err(ReadIndexError::NotLeader { leader: optional_node_id(not.leader_id) }),
        Some(Result::Unavailable(_)) | None => Err(ReadIndexError::Unreachable),
    }
}

pub(crate) fn wire_link_reports(reports: Vec<LinkReport>) -> Vec<wire::LinkReport> {
    let place = |(node_id, address)| wire::link_report::Place { node_id, address };
    let report = |report: LinkReport| {
        let LinkReport { node, age, address, peers, detours, moved_addresses, has_undelivered, offer_flags } = report;
        let peer = |(node_id, reachable, lasting): (u64, bool, Duration)| {
            let route = detours.get(&node_id).copied().unwrap_or_default();
            let reverse = route == RouteKind::Reverse;
            let relay_node_id = route.relay().unwrap_or(0);
            wire::link_report::Peer { node_id, reachable, lasting_ms: millis(lasting), reverse, relay_node_id }
        };
        wire::LinkReport {
            node_id: node,
            age_ms: millis(age),
            peers: peers.into_iter().map(peer).collect(),
            address: address.unwrap_or_default(),
            elsewhere: moved_addresses.into_iter().map(place).collect(),
            has_undelivered,
            offers: offer_flags,
        }
    };
    reports.into_iter().map(report).collect()
}

pub(crate) fn parse_link_reports(reports: Vec<wire::LinkReport>) -> Vec<LinkReport> {
    let peer = |peer: wire::link_report::Peer| (peer.node_id, peer.reachable, Duration::from_millis(peer.lasting_ms));
    let detour = |peer: &wire::link_report::Peer| {
        let route =
            optional_node_id(peer.relay_node_id).map(RouteKind::Relayed).or(peer.reverse.then_some(RouteKind::Reverse));
        Some((peer.node_id, route?))
    };
    let report = |report: wire::LinkReport| LinkReport {
        node: report.node_id,
        age: Duration::from_millis(report.age_ms),
        address: Some(report.address).filter(|address| !address.is_empty()),
        detours: report.peers.iter().filter_map(detour).collect(),
        peers: report.peers.into_iter().map(peer).collect(),
        moved_addresses: report.elsewhere.into_iter().map(|place| (place.node_id, place.address)).collect(),
        has_undelivered: report.has_undelivered,
        offer_flags: report.offers,
    };
    reports.into_iter().map(report).collect()
}

/// Node ids start at 1. On the wire, 0 means no node.
fn optional_node_id(id: u64) -> Option<u64> {
    (id != 0).then_some(id)
}

/// Decodes `bytes` as an append request and as a vote request, and encodes each again, for `plantao_node::fuzzing`.
pub fn reencode_for_fuzzing(bytes: &[u8]) -> [Option<Vec<u8>>; 2] {
    use prost::Message;
    let reencode_append = || {
        let request = wire::AppendRequest::decode(bytes).ok()?;
        let header = request.header.clone();
        let clocks = ClockReadings { wall_ms: request.now_ms, steady_ms: request.network_ms };
        let read = parse_append_request(request).ok()?;
        let entries = read.entries.iter().map(wire_entry).collect::<Result<_, _>>().ok()?;
        Some(wire_append_request(&read, header.unwrap_or_default(), entries, clocks).encode_to_vec())
    };
    let reencode_vote = || {
        let request = wire::VoteRequest::decode(bytes).ok()?;
        let header = request.header.clone();
        Some(wire_vote_request(&parse_vote_request(request, 1).ok()?, header.unwrap_or_default()).encode_to_vec())
    };
    [reencode_append(), reencode_vote()]
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::consensus::adapter::types::{EntryPayload, Proposal};
    use bytes::Bytes;
    use prost::Message;

    fn id(term: u64, node_id: u64, index: u64) -> LogId {
        LogId { leader_id: LeaderId { term, node_id }, index }
    }

    fn local_identity() -> LocalIdentity {
        LocalIdentity { cluster: ClusterId::from_bytes([7; 16]), incarnation: 3, node: 1 }
    }

    fn sample_append() -> AppendEntriesRequest<TypeConfig> {
        let payload = EntryPayload::Normal(Proposal { payload: Bytes::from_static(b"\x00x\xff") });
        AppendEntriesRequest {
            vote: Vote::new_committed(5, 2),
            prev_log_id: Some(id(4, 1, 9)),
            entries: vec![
                Entry { log_id: id(5, 2, 10), payload: EntryPayload::Blank },
                Entry { log_id: id(5, 2, 11), payload },
            ],
            leader_commit: Some(id(4, 1, 8)),
        }
    }

    fn encode_append(request: &AppendEntriesRequest<TypeConfig>) -> wire::AppendRequest {
        let entries = request.entries.iter().map(|entry| wire_entry(entry).unwrap()).collect();
        wire_append_request(request, local_identity().header(2), entries, ClockReadings { wall_ms: 42, steady_ms: 43 })
    }

    #[test]
    fn messages_survive_a_wire_round_trip() {
        let request = sample_append();
        let back = parse_append_request(encode_append(&request)).unwrap();
        assert_eq!(back.vote, request.vote);
        assert_eq!(back.prev_log_id, request.prev_log_id);
        assert_eq!(back.leader_commit, request.leader_commit);
        assert_eq!(format!("{:?}", back.entries), format!("{:?}", request.entries));
        assert_eq!(back.entries[1].payload, request.entries[1].payload);

        let (previous, last) = (id(1, 2, 3), Some(id(1, 2, 5)));
        let conflict = AppendError::Conflict { log_id: previous, hint: None };
        for result in [Ok(last), Err(conflict), Err(AppendError::HigherVote(Vote::new(9, 3)))] {
            assert_eq!(
                parse_append_result(wire_append_response(&result, ClockReadings::default()), Some(previous), last)
                    .unwrap(),
                result
            );
        }
        for leadership_transfer_from in [None, Some(Vote::new_committed(8, 2))] {
            let request = VoteRequest { vote: Vote::new(9, 3), last_log_id: last, leadership_transfer_from };
            assert_eq!(
                parse_vote_request(wire_vote_request(&request, local_identity().header(2)), 2).unwrap(),
                request
            );
        }
        // A refused vote must stay refused: an unset field must never decode as a grant.
        for granted in [true, false] {
            let response = VoteResponse::new(Vote::new(9, 3), None, granted);
            assert_eq!(parse_vote_response(wire_vote_response(&response)).unwrap(), response);
        }
        assert!(
            !parse_vote_response(wire::VoteResponse { vote: Some(wire_vote(&Vote::new(1, 1))), ..Default::default() })
                .unwrap()
                .vote_granted
        );
        let request = TransferLeaderRequest::new(Vote::new_committed(2, 1), 3, Some(id(1, 2, 3)));
        assert_eq!(
            parse_transfer_request(wire_transfer_request(&request, local_identity().header(3))).unwrap(),
            request
        );
        for response in [
            Ok(()),
            Err(TransferLeaderError::VoteChanged { expected: Vote::new(1, 1), actual: Vote::new(2, 2) }),
            Err(TransferLeaderError::LogNotFlushed { expected: Some(id(1, 2, 3)), actual: None }),
        ] {
            assert_eq!(parse_transfer_response(wire_transfer_response(response.clone())).unwrap(), response);
        }
    }

    /// Truncated messages and flipped bits must not cause a panic.
    #[test]
    fn damaged_append_requests_never_panic() {
        let bytes = encode_append(&sample_append()).encode_to_vec();
        let read = |bytes: &[u8]| wire::AppendRequest::decode(bytes).map(parse_append_request).is_ok();
        assert!(read(&bytes));
        for end in 0..bytes.len() {
            read(&bytes[..end]);
        }
        for bit in 0..bytes.len() * 8 {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            read(&bytes);
        }
        assert!(matches!(
            parse_append_request(wire::AppendRequest::default()),
            Err(ConvertError::Missing { field: "vote" })
        ));
        let many = vec![wire::Entry::default(); ENTRIES_MAX + 1];
        let request = wire::AppendRequest { entries: many, ..encode_append(&sample_append()) };
        assert!(matches!(parse_append_request(request), Err(ConvertError::TooManyEntries { .. })));
    }

    #[test]
    fn header_must_match_cluster_incarnation_receiver_and_certificate() {
        let caller = LocalIdentity { node: 2, ..local_identity() };
        let header = caller.header(1);
        assert_eq!(local_identity().check_header(Some(&header), Some(2)), Ok(2));
        assert_eq!(local_identity().check_header(None, Some(2)), Err(HeaderError::Missing));
        assert_eq!(local_identity().check_header(Some(&header), Some(3)), Err(HeaderError::WrongSender { claimed: 2 }));
        assert_eq!(local_identity().check_header(Some(&header), None), Err(HeaderError::WrongSender { claimed: 2 }));
        let wrong = caller.header(3);
        assert_eq!(
            local_identity().check_header(Some(&wrong), Some(2)),
            Err(HeaderError::WrongReceiver { wanted: 3, node: 1 })
        );
        let old = LocalIdentity { incarnation: 2, ..caller }.header(1);
        assert_eq!(
            local_identity().check_header(Some(&old), Some(2)),
            Err(HeaderError::Incarnation { theirs: 2, ours: 3 })
        );
        for cluster_id in [Bytes::new(), Bytes::from_static(&[7; 15]), Bytes::from_static(&[8; 16])] {
            let other = PeerHeader { cluster_id, ..header.clone() };
            assert_eq!(local_identity().check_header(Some(&other), Some(2)), Err(HeaderError::Cluster));
        }
    }
}
