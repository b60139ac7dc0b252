//! Converts between the admin API's protobuf messages and domain types.

use crate::health::diagnosis::node_role;
use crate::members::join::convert::token_digest;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_clinic::grpc::convert::{refusal, status};
use plantao_node_clinic::images::maintenance::ImagesReport;
use plantao_node_clinic::pipeline::handle::{Error, Requests, WriteResult};
use plantao_node_raft::consensus::MemberStatus;
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::ops::members::CreateJoinToken;
use plantao_node_rules::{ClusterTime, Command, Outcome};
use plantao_proto::admin::v1 as admin;
use plantao_proto::refusal::{coded_status, localized_status};
use std::time::Duration;
use tonic::Status;
use tonic::{Code, Request};

const TOKEN_LIFETIME_MS_DEFAULT: i64 = 3_600_000;
const TOKEN_LIFETIME_MS_MAX: i64 = 7 * 24 * 3_600_000;

/// A new join token: the text for the operator, and the command that registers it.
pub(crate) struct NewJoinToken {
    /// The secret token, which is shown to the operator only once.
    pub(crate) token: String,
    /// The last instant at which the token is accepted.
    pub(crate) not_after_ms: i64,
    /// The command contains only a digest of the token.
    pub(crate) command: Command,
}

/// Generates the join token that an operator requests.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
pub(crate) fn join_token(
    request: &admin::CreateJoinTokenRequest,
    now: ClusterTime,
    entropy: &dyn Entropy,
) -> Result<NewJoinToken, Status> {
    let lifetime_ms = match request.lifetime_ms {
        0 => TOKEN_LIFETIME_MS_DEFAULT,
        asked => i64::try_from(asked).unwrap_or(i64::MAX),
    };
    if lifetime_ms > TOKEN_LIFETIME_MS_MAX {
        return Err(Status::invalid_argument("lifetime_ms: at most 7 days"));
    }
    let bytes: [u8; 20] = random(entropy);
    let token = format!("plt-{}", data_encoding::HEXLOWER.encode(&bytes));
    let not_after = ClusterTime::saturating_from_millis(now.millis().saturating_add(lifetime_ms));
    let command = Command::CreateJoinToken(CreateJoinToken {
        token: token_digest(&token),
        not_after,
        keyed: request.keyed,
        voter: request.voter,
    });
    Ok(NewJoinToken { token, not_after_ms: not_after.millis(), command })
}

/// Returns an error status if the rules rejected an operator's request.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
pub(crate) fn ensure_accepted(written: &WriteResult) -> Result<(), Status> {
    match &written.outcome {
        Outcome::Rejected(rejection) => Err(localized_status(Code::FailedPrecondition, refusal(rejection))),
        _ => Ok(()),
    }
}

/// Proposes an operator's request, and turns a rejection by the rules into a status with its error code.
pub(crate) async fn propose_for_operator<T>(
    requests: &Requests,
    request: &Request<T>,
    command: impl FnOnce(&T) -> Result<Command, Error>,
) -> Result<(), Status> {
    let actor = requests.operator(&peer_identity(request)?.identity).map_err(|error| status(&error))?;
    let command = command(request.get_ref()).map_err(|error| status(&error))?;
    match requests.propose_once(actor, command).await.map_err(|error| status(&error))?.outcome {
        Outcome::Rejected(no) => Err(coded_status(Code::FailedPrecondition, &no, no.code(), true)),
        _ => Ok(()),
    }
}

/// Combines a member's Raft status with its row in the replicated state, which is written a moment later. `behind` is
/// how long the member has lacked an entry, as the leader sees it.
pub(crate) fn wire_member(
    member: &MemberStatus,
    described: Option<&NodeDescription>,
    leader: Option<u64>,
    behind: Option<Duration>,
) -> admin::Member {
    let text = |of: fn(&NodeDescription) -> &String| described.map(of).cloned().unwrap_or_default();
    admin::Member {
        node_id: member.id,
        name: member.member.name.clone(),
        site: text(|node| &node.site),
        country: text(|node| &node.country),
        peer_address: member.member.peer_address.clone(),
        role: node_role(leader == Some(member.id), member.voter, leader.is_some()).into(),
        keyed: member.member.keyed,
        matched_index: member.matched.unwrap_or(0),
        last_contact_ms: member.silent_for.map(|silent| u64::try_from(silent.as_millis()).unwrap_or(u64::MAX)),
        behind_ms: behind.map(|behind| u64::try_from(behind.as_millis()).unwrap_or(u64::MAX)),
        clock_offset_ms: member.clock.map(|clock| clock.offset_ms),
        clock_uncertainty_ms: member
            .clock
            .map(|clock| u64::try_from(clock.uncertainty.as_millis()).unwrap_or(u64::MAX)),
        medium: String::new(),
        disk_fails: false,
        is_locked: false,
        may_hold_old_keys: false,
        lacks_evidence: false,
        has_stand_in: false,
    }
}

pub(crate) fn image_copies(report: &ImagesReport) -> admin::ImageCopies {
    let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let nodes = report.nodes.iter().map(|copies| admin::NodeCopies {
        node_id: copies.node.0,
        medium: copies.medium.clone(),
        expected_chunks: copies.expected.chunks,
        expected_bytes: copies.expected.bytes,
        received_chunks: copies.received.chunks,
        received_bytes: copies.received.bytes,
        backlog_parts: copies.backlog.amount.parts,
        backlog_chunks: copies.backlog.amount.chunks,
        backlog_bytes: copies.backlog.amount.bytes,
        backlog_ms: copies.backlog.time.map(millis),
        held: copies.directory.map(|held| admin::CopiesHeld {
            chunks: held.chunks,
            bytes: held.bytes,
            oldest_check_age_ms: millis(held.oldest_check_age),
            bad_total: held.bad,
        }),
    });
    admin::ImageCopies {
        images: report.head.images,
        image_bytes: report.head.image_bytes,
        open_uploads: report.head.open_uploads.into(),
        tombstones: report.head.tombstones,
        nodes: nodes.collect(),
    }
}
