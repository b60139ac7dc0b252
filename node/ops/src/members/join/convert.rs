//! Converts join messages to and from the rules' types, for the new node and for the member that admits it.

use crate::members::peer_address;
use plantao_node_base::config::{NodeSettings, address};
use plantao_node_clinic::grpc::convert::{error_to_status, key_id, rejection_text};
use plantao_node_clinic::pipeline::{Requests, WriteResult};
use plantao_node_raft::consensus::RaftStatus as Seen;
use plantao_node_rules::cluster::{NODES_MAX, NodeDescription, NodeRow};
use plantao_node_rules::command::{Sealed, Tag};
use plantao_node_rules::ops::members::RedeemJoinToken;
use plantao_node_rules::{ClusterId, Command, NodeId, Outcome, Rejection, View, ViewFault, rows};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::level::PROGRAM_VERSION;
use plantao_proto::peer::v1;
use plantao_proto::refusal::{localized_status, refusal_status};
use plantao_text::{Phrase, code, text};
use tonic::{Code, Status};

/// Returns the digest of a join token. The replicated state stores only this digest.
pub(crate) fn token_digest(token: &str) -> Tag {
    Tag(blake3::derive_key("plantao 2026-11 join token", token.trim().as_bytes()))
}

/// Builds the request in which a new node describes itself and spends its token.
pub fn join_request(node: &NodeSettings, level_max: u32, token: &str) -> v1::JoinRequest {
    v1::JoinRequest {
        token: token.to_owned(),
        name: node.name.clone(),
        site: node.site.clone(),
        country: node.country.clone(),
        medium: node.medium.clone(),
        peer_address: node.peer_address.clone(),
        format_max: level_max,
    }
}

/// Refuses a new node whose program cannot read the cluster's format level, before it uses up a node id.
pub(crate) fn check_format_level(request: &v1::JoinRequest, level: u32) -> Result<(), Status> {
    if request.format_max >= level {
        return Ok(());
    }
    let refused = Rejection::ProgramTooOld { needs: level };
    let text = text!("service-join-program-too-old", why = rejection_text(&refused), version = PROGRAM_VERSION);
    Err(refusal_status(Code::FailedPrecondition, text, refused.code()))
}

/// Refuses a new node if the cluster has no node id left, before it spends its token.
pub(crate) fn check_node_id_available(nodes: &[(NodeId, NodeRow)]) -> Result<(), Status> {
    if nodes.len() < NODES_MAX {
        return Ok(());
    }
    Err(localized_status(Code::ResourceExhausted, text!("service-join-no-number-left", nodes_max = NODES_MAX)))
}

fn parse_slug(field: &str, text: &str) -> Result<String, Status> {
    let fits = (1..=32).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
    if fits {
        Ok(text.to_string())
    } else {
        Err(localized_status(Code::InvalidArgument, text!("service-join-not-short-name", field)))
    }
}

/// Checks that `text` looks like an address at which other nodes can call a node.
pub(super) fn check_address(text: &str) -> Result<(), Status> {
    address::check_peer_address(text)
        .map_err(|fault| localized_status(Code::InvalidArgument, format_args!("node.peer_address: {fault}")))
}

/// Whether a node may still join with this token, according to this node's rows.
///
/// # Errors
/// The rows cannot be read.
pub(super) fn is_token_unspent(view: &dyn View, token: &str) -> Result<bool, ViewFault> {
    Ok(rows::join_token(view, &token_digest(token))?.is_some())
}

/// Returns the node that this token replaces, if the token was issued for a replacement.
///
/// # Errors
/// The rows cannot be read.
pub(super) fn replaced_node(view: &dyn View, request: &v1::JoinRequest) -> Result<Option<u64>, ViewFault> {
    let row = rows::join_token(view, &token_digest(&request.token))?;
    Ok(row.and_then(|row| row.replaces).map(|replaces| replaces.node.get()))
}

/// Builds the error for a name that a running node already has.
pub(super) fn name_in_use_error(name: &str, node: u64) -> Status {
    let help = code::remedy(code::NAME_IN_USE);
    let text = text!("service-join-name-in-use", node, name, code = code::NAME_IN_USE, help);
    refusal_status(Code::FailedPrecondition, text, code::NAME_IN_USE)
}

/// Builds the command that spends a token. The token decides the node's role, whatever the node claims.
pub(crate) fn redeem_token_command(request: &v1::JoinRequest) -> Result<Command, Status> {
    let country = request.country.as_str();
    if country.len() != 2 || !country.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err(localized_status(Code::InvalidArgument, Phrase("service-join-not-country")));
    }
    check_address(&request.peer_address)?;
    let node = NodeDescription {
        name: parse_slug("name", &request.name)?,
        site: parse_slug("site", &request.site)?,
        country: country.to_string(),
        medium: parse_slug("medium", &request.medium)?,
        peer_address: request.peer_address.clone(),
        keyed: true,
        voter: true,
    };
    let token = token_digest(&request.token);
    Ok(Command::RedeemJoinToken(RedeemJoinToken { token, node, level: Some(request.format_max) }))
}

/// Returns the node id that spending the token assigned.
pub fn assigned_node_id(written: &WriteResult) -> Result<NodeId, Status> {
    match &written.outcome {
        Outcome::Confirmed { node: Some(number), .. } => Ok(*number),
        Outcome::Rejected(rejection) => Err(localized_status(Code::PermissionDenied, rejection_text(rejection))),
        _ => Err(Status::internal("the join has no number")),
    }
}

/// Builds the cluster's response to a new node, from the rows of all nodes.
pub(crate) fn join_response(
    local_identity: &NodeIdentity,
    node_id: u64,
    nodes: &[(NodeId, NodeRow)],
    seen: &Seen,
    recovery_slot: Option<Sealed>,
) -> Result<v1::JoinResponse, Status> {
    let node_id = NodeId(node_id);
    let row = nodes.iter().find(|(id, _)| *id == node_id).map(|(_, row)| row);
    let row = row.ok_or_else(|| localized_status(Code::Unavailable, Phrase("service-join-not-applied-yet")))?;
    let members = nodes.iter().filter(|(id, _)| *id != node_id).map(|(id, row)| v1::join_response::Seed {
        node_id: id.get(),
        peer_address: peer_address(seen, *id, &row.description),
    });
    Ok(v1::JoinResponse {
        cluster_id: local_identity.cluster.as_bytes().to_vec().into(),
        cluster_name: local_identity.cluster_name.clone(),
        incarnation: local_identity.incarnation,
        node_id: node_id.get(),
        keyed: row.description.keyed,
        voter: row.description.voter,
        members: members.collect(),
        recovery_slot: recovery_slot.filter(|_| row.description.keyed).unwrap_or_default().into_bytes().into(),
    })
}

/// Returns the identity of the new node `name`, or `None` if the response names no cluster.
pub fn joined_identity(answer: v1::JoinResponse, name: &str) -> Option<NodeIdentity> {
    Some(NodeIdentity {
        cluster: ClusterId::from_bytes(answer.cluster_id.as_ref().try_into().ok()?),
        cluster_name: answer.cluster_name,
        node: NodeId(answer.node_id),
        name: name.to_owned(),
        incarnation: answer.incarnation,
        keyed: answer.keyed,
        level_mark: None,
    })
}

/// Returns the root key of a rotation, if `node` may fetch it.
pub(crate) fn rotated_root_key(requests: &Requests, node: u64, root_id: &[u8]) -> Result<bytes::Bytes, Status> {
    let root = key_id("root_id", root_id).map_err(|error| error_to_status(&error))?;
    let may_fetch = crate::keys::may_fetch_root_key(&**requests.state(), NodeId(node), root);
    if !may_fetch.map_err(|fault| error_to_status(&fault.into()))? {
        return Err(Status::permission_denied(
            "this unit does not need that root key, or has reported that it holds it",
        ));
    }
    let key = requests.keyring().export_root_key_by_id(root);
    Ok(key.map_err(|_| Status::unavailable("this node lacks that root key"))?.to_vec().into())
}

/// Whether the write changed anything. Only the first record of a root key's handover does.
pub fn has_changed_state(written: &WriteResult) -> bool {
    matches!(written.outcome, Outcome::Confirmed { changed: true, .. })
}
