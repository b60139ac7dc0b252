//! The join service on the peer port, and the operator's side of invitations.

use super::JoinInvitations;
use super::{call_back, convert};
use crate::operator::operator_of;
use plantao_net::identity::{Identity, Slug};
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_clinic::pipeline::{Consistency, Requests, propose_as_node};
use plantao_node_raft::consensus::Forwarder;
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::ops::members::NoteRootHanded;
use plantao_node_rules::{Command, NodeId, rows};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1 as admin;
use plantao_proto::peer::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::peer::{Reply, call};
use plantao_text::{Phrase, text};
use prost::Message as _;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::{Code, Request, Status};

#[derive(Clone)]
pub struct JoinServer {
    authorizer: PeerAuthorizer,
    requests: Requests,
    forwarder: Forwarder,
    node: Arc<NodeIdentity>,
    /// The identity under which this node proposes commands.
    identity: Identity,
    /// Allows one call-back to a new node at a time.
    call_back_permit: Arc<Semaphore>,
    invitations: JoinInvitations,
}

impl JoinServer {
    /// Refuses a name that a responding member has, because operators select nodes by name, as in `switchover --to`. The name of
    /// a node that is gone or being replaced may be reused.
    async fn check_name_available(&self, message: &v1::JoinRequest) -> Reply<()> {
        let rows = &**self.requests.state();
        let replaced = convert::replaced_node(rows, message).map_err(|fault| error_to_status(&fault.into()))?;
        let seen = self.requests.consensus().status();
        let namesakes = seen.members.iter().filter(|member| member.member.name == message.name);
        for member in namesakes.filter(|member| Some(member.id) != replaced) {
            if self.forwarder.is_responding(member.id).await {
                return Err(convert::name_in_use_error(&message.name, member.id));
            }
        }
        Ok(())
    }

    pub fn new(
        authorizer: PeerAuthorizer,
        requests: Requests,
        forwarder: Forwarder,
        node: Arc<NodeIdentity>,
        invitations: JoinInvitations,
    ) -> Self {
        let identity = invitations.host_identity();
        let call_back_permit = Arc::new(Semaphore::new(1));
        Self { authorizer, requests, forwarder, node, identity, invitations, call_back_permit }
    }

    /// Spends the token, and assigns the node its id.
    async fn redeem_token(&self, message: v1::JoinRequest) -> Reply<v1::JoinResponse> {
        self.requests.wait_for_consistency(Consistency::Linearizable).await.map_err(|e| error_to_status(&e))?;
        let level = self.requests.format_level().map_err(|e| error_to_status(&e))?;
        convert::check_format_level(&message, level)?;
        convert::check_node_id_available(&self.requests.all_nodes().map_err(|e| error_to_status(&e))?)?;
        let command = convert::redeem_token_command(&message)?;
        self.check_name_available(&message).await?;
        let written =
            propose_as_node(&self.requests, &self.identity, command).await.map_err(|e| error_to_status(&e))?;
        let number = convert::assigned_node_id(&written)?.get();
        tracing::info!(node = number, "a node joins");
        self.join_response(number).await
    }

    /// Describes the cluster to the node that has got this id.
    async fn join_response(&self, number: u64) -> Reply<v1::JoinResponse> {
        self.requests.wait_for_consistency(Consistency::Linearizable).await.map_err(|e| error_to_status(&e))?;
        let nodes = self.requests.all_nodes().map_err(|e| error_to_status(&e))?;
        let slot = rows::recovery_slot(&**self.requests.state()).map_err(|fault| error_to_status(&fault.into()))?;
        convert::join_response(&self.node, number, &nodes, &self.requests.consensus().status(), slot)
    }

    /// Whether no member can hand over the root key, as after the loss of all units that had it.
    fn lacks_root_key(&self) -> bool {
        self.requests.keyring().is_sealed() && !crate::keys::has_root_key_source(&self.requests).unwrap_or(false)
    }
}

/// Returns the caller's name, and refuses any caller that is not a new node.
fn new_node_name<T>(request: &Request<T>) -> Reply<Slug> {
    match &peer_identity(request)?.identity {
        Identity::NewNode { name, .. } => Ok(name.clone()),
        _ => Err(localized_status(Code::PermissionDenied, Phrase("service-join-needs-new-node-certificate"))),
    }
}

impl rpc::peer::JoinService for JoinServer {
    async fn call_back(&self, request: call::CallBack) -> Reply<v1::CallBackResponse> {
        new_node_name(&request)?;
        let caller = peer_identity(&request)?.remote_addr.ip();
        let is_invited = self.invitations.is_open(peer_identity(&request)?.leaf.key.as_bytes());
        let v1::CallBackRequest { peer_address, word, token } = request.into_inner();
        if word.len() != call_back::NONCE_BYTES {
            return Err(Status::invalid_argument("word: 32 bytes"));
        }
        convert::check_address(&peer_address)?;
        self.requests.wait_for_consistency(Consistency::Linearizable).await.map_err(|e| error_to_status(&e))?;
        if !is_invited
            && !convert::is_token_unspent(&**self.requests.state(), &token)
                .map_err(|fault| error_to_status(&fault.into()))?
        {
            return Err(localized_status(Code::FailedPrecondition, Phrase("service-token-unknown")));
        }
        let permit = self.call_back_permit.try_acquire();
        let _one =
            permit.map_err(|_| localized_status(Code::Unavailable, Phrase("service-join-other-test-running")))?;
        Ok(call_back::call_new_node(&peer_address, &word, caller).await)
    }

    async fn join(&self, request: call::Join) -> Reply<v1::JoinResponse> {
        let name = new_node_name(&request)?;
        let message = request.into_inner();
        if name.as_str() != message.name {
            let why = text!("service-join-certificate-of-other-name", name, configured = message.name);
            return Err(localized_status(Code::PermissionDenied, why));
        }
        self.redeem_token(message).await
    }

    async fn apply(&self, request: call::Apply) -> Reply<v1::ApplyResponse> {
        let key = peer_identity(&request)?.leaf.key;
        if let Some(node) = &request.get_ref().node {
            let level = self.requests.format_level().map_err(|e| error_to_status(&e))?;
            convert::check_format_level(node, level)?;
            convert::redeem_token_command(node)?;
        }
        let answer = self.invitations.submit_application(key.as_bytes(), request.into_inner())?;
        let needs_recovery_key = answer.keyed && self.lacks_root_key();
        let now_ms = self.requests.clock().now().millis();
        let format_level = self.requests.format_level().unwrap_or_default();
        Ok(v1::ApplyResponse { needs_paper: needs_recovery_key, now_ms, format_level, has_tunnels: true, ..answer })
    }

    async fn fetch_root_key(&self, request: call::FetchRootKey) -> Reply<v1::FetchRootKeyResponse> {
        let refused = |why: &'static str| Err(Status::permission_denied(why));
        let caller = self.authorizer.authorize(&request)?;
        if self.requests.keyring().is_sealed() {
            return Err(Status::unavailable("this node has no root key itself: ask another unit's node"));
        }
        self.requests.wait_for_consistency(Consistency::Linearizable).await.map_err(|e| error_to_status(&e))?;
        let nodes = self.requests.all_nodes().map_err(|e| error_to_status(&e))?;
        let Some((_, row)) = nodes.into_iter().find(|(id, _)| id.get() == caller) else {
            return refused("this node is not known to the cluster");
        };
        if self.requests.consensus().member(caller).is_none() {
            return Err(Status::unavailable("this node is not a member yet: ask again in a moment"));
        }
        if !row.description.keyed {
            return refused("an off-site node never gets the root key");
        }
        if !request.get_ref().root_id.is_empty() {
            let key = convert::rotated_root_key(&self.requests, caller, &request.get_ref().root_id)?;
            tracing::info!(node = caller, "the root key of a rotation was handed over");
            return Ok(v1::FetchRootKeyResponse { root_key: key });
        }
        if row.root_handed {
            return refused(
                "this node has already received the root key, which is sent only once: restore it with the recovery key \
                 (`plantaod unseal`)",
            );
        }
        // Log the handover before sending the key. An unrecorded handover would be worse than having to type in the recovery key.
        let command = Command::NoteRootHanded(NoteRootHanded { node: NodeId(caller) });
        let written =
            propose_as_node(&self.requests, &self.identity, command).await.map_err(|e| error_to_status(&e))?;
        if !convert::has_changed_state(&written) {
            return refused("this node has already received the root key, which is sent only once");
        }
        self.requests.reload_keys_if_rotated().map_err(|fault| error_to_status(&fault.into()))?;
        let key = self.requests.keyring().export_root_key();
        let key = key.map_err(|_| localized_status(Code::Unavailable, Phrase("store-key-sealed")))?;
        tracing::info!(node = caller, "the root key was handed over");
        Ok(v1::FetchRootKeyResponse { root_key: key.to_vec().into() })
    }
}

impl rpc::admin::InvitationService for JoinServer {
    async fn invite(&self, request: Request<admin::InviteRequest>) -> rpc::admin::Reply<admin::InviteResponse> {
        operator_of(&self.requests, &request)?;
        Ok(self.invitations.open_or_poll_invitation(request.into_inner())?)
    }

    async fn accept_applicant(
        &self,
        request: Request<admin::AcceptApplicantRequest>,
    ) -> rpc::admin::Reply<admin::AcceptApplicantResponse> {
        operator_of(&self.requests, &request)?;
        let admin::AcceptApplicantRequest { key, applicant, token, node, node_id } = request.into_inner();
        let joined = if node_id != 0 {
            self.join_response(node_id).await?
        } else if node.is_empty() {
            let joined = self
                .redeem_token(v1::JoinRequest { token, ..self.invitations.confirmed_join_request(&key, applicant)? })
                .await?;
            self.invitations.record_join_response(&key, joined.clone())?;
            joined
        } else {
            let node =
                v1::JoinRequest::decode(node).map_err(|_| Status::invalid_argument("node: not as it was sent"))?;
            self.redeem_token(v1::JoinRequest { token, ..node }).await?
        };
        let node_id = joined.node_id;
        let needs_recovery_key = joined.keyed && self.lacks_root_key();
        let now_ms = self.requests.clock().now().millis();
        let answer =
            v1::ApplyResponse { joined: Some(joined), needs_paper: needs_recovery_key, now_ms, ..Default::default() };
        Ok(admin::AcceptApplicantResponse { node_id, answer: answer.encode_to_vec().into() })
    }
}
