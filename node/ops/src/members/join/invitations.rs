//! Open invitations. An invitation is a mailbox on this node, which the operator's CLI and the new server both poll.
//!
//! ```text
//! CLI: Invite(key) ─►│◄─ server: Apply(request for a certificate)          both show a code; the operator compares
//! CLI: AcceptApplicant(token) ─► the server has a node id
//! CLI: Invite(key, answer) ─►│─► server: node id, certificate, roots
//! ```
//! The first server that applies keeps the invitation. Nothing is stored, and nothing changes before the operator accepts.
//! Both sides repeat their whole message in every poll, so they fill the mailbox again after a restart of this node.
//!
//! A new server cannot call a node behind NAT. The operator then gives the server's address, and this node calls the server. The
//! server is still the TLS client on that connection, so all checks stay the same.

use plantao_net::identity::Identity;
use plantao_net::pki::applicant_of;
use plantao_net::transport::{Fingerprint, Network};
use plantao_node_base::config::address;
use plantao_node_raft::transport::{ConnectionSender, TlsReloader};
use plantao_proto::admin::v1::{Applicant, InviteRequest, InviteResponse};
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse, JoinRequest, JoinResponse};
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use prost::Message;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::Status;

/// An invitation closes this long after the operator's command has ended.
const INVITATION_TTL: Duration = Duration::from_secs(10);
/// Both the timeout of a call to a new server and the pause between calls. The server listens only while it needs a connection.
const CALL_EVERY: Duration = Duration::from_secs(1);
const INVITATIONS_MAX: usize = 64;
const APPLICATION_BYTES_MAX: usize = 16 << 10;

/// The open invitations of one node, by their key.
#[derive(Clone)]
pub struct JoinInvitations {
    tls: Arc<TlsReloader>,
    /// The IP network over which this node calls new servers, and the peer port that then serves those connections.
    calls: Option<(Network, ConnectionSender)>,
    open_invitations: Arc<Mutex<BTreeMap<Vec<u8>, JoinInvitation>>>,
}

struct JoinInvitation {
    expires_at: Instant,
    next_call: Instant,
    invite: InviteRequest,
    application: Option<ApplyRequest>,
    joined: Option<JoinResponse>,
    delivered: bool,
}

impl JoinInvitation {
    fn applicant(&self) -> Option<Applicant> {
        applicant_of(self.application.as_ref()?)
    }
}

impl JoinInvitations {
    #[must_use]
    pub fn new(tls: Arc<TlsReloader>) -> Self {
        Self { tls, calls: None, open_invitations: Arc::default() }
    }

    /// Enables calls to new servers that cannot call this node. `peer_port` serves those connections.
    #[must_use]
    pub fn with_outgoing_calls(self, network: Network, peer_port: ConnectionSender) -> Self {
        Self { calls: Some((network, peer_port)), ..self }
    }

    pub(super) fn host_identity(&self) -> Identity {
        self.tls.identity()
    }

    pub(super) fn open_or_poll_invitation(&self, invite: InviteRequest) -> Result<InviteResponse, Status> {
        let key = Fingerprint::from_bytes(&invite.key).ok_or_else(|| Status::invalid_argument("key: 32 bytes"))?;
        if !invite.call_address.is_empty() {
            address::check_peer_address(&invite.call_address)
                .map_err(|fault| localized_status(tonic::Code::InvalidArgument, fault))?;
        }
        let now = Instant::now();
        let mut all = self.open_invitations();
        let expires_at = now + INVITATION_TTL;
        let mut open = match all.remove(&*invite.key) {
            Some(open) => JoinInvitation { expires_at, invite, ..open },
            None if all.len() >= INVITATIONS_MAX => {
                return Err(localized_status(
                    tonic::Code::ResourceExhausted,
                    Phrase("service-join-too-many-invitations"),
                ));
            }
            None => {
                JoinInvitation { expires_at, next_call: now, invite, application: None, joined: None, delivered: false }
            }
        };
        self.tls.server().admissions().admit_invited_key(key, expires_at);
        if !open.invite.call_address.is_empty() && !open.delivered && open.next_call <= now {
            open.next_call = now + CALL_EVERY;
            self.call_new_server(open.invite.call_address.clone());
        }
        let node_fingerprint = self.tls.client().credentials().leaf().fingerprint.as_bytes().to_vec().into();
        let node = open.application.as_ref().and_then(|application| application.node.as_ref());
        let node = node.map(Message::encode_to_vec).unwrap_or_default().into();
        let answer = InviteResponse { node_fingerprint, applicant: open.applicant(), delivered: open.delivered, node };
        all.insert(key.as_bytes().to_vec(), open);
        Ok(answer)
    }

    fn call_new_server(&self, address: String) {
        let Some((network, peer_port)) = self.calls.clone() else { return };
        plantao_node_base::work::spawn(async move {
            if let Ok(Ok(stream)) = timeout(CALL_EVERY, network.connect(&address, None)).await {
                peer_port.accept_connection(stream).await;
            }
        });
    }

    pub(super) fn is_open(&self, key: &[u8]) -> bool {
        self.open_invitations().contains_key(key)
    }

    pub(super) fn submit_application(&self, key: &[u8], application: ApplyRequest) -> Result<ApplyResponse, Status> {
        let mut all = self.open_invitations();
        let open = all.get_mut(key).ok_or_else(invitation_closed_error)?;
        let mut answer =
            ApplyResponse { keyed: open.invite.keyed, site: open.invite.site.clone(), ..ApplyResponse::default() };
        let Some(node) = &application.node else { return Ok(answer) };
        if node.name != open.invite.name || application.encoded_len() > APPLICATION_BYTES_MAX {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-join-differs-from-invitation")));
        }
        if *open.application.get_or_insert_with(|| application.clone()) != application {
            return Err(localized_status(tonic::Code::PermissionDenied, Phrase("service-invitation-used-already")));
        }
        if !open.invite.certificate_pem.is_empty() {
            let passed = ApplyResponse::decode(open.invite.answer.clone()).unwrap_or_default();
            answer.joined = passed.joined.or_else(|| open.joined.clone());
            answer.certificate_pem.clone_from(&open.invite.certificate_pem);
            answer.page_certificate_pem.clone_from(&open.invite.page_certificate_pem);
            answer.roots_pem.clone_from(&open.invite.roots_pem);
            open.delivered = answer.joined.is_some();
        }
        Ok(answer)
    }

    /// Returns the applicant's join request, if the applicant is the one that the operator saw.
    pub(super) fn confirmed_join_request(&self, key: &[u8], seen: Option<Applicant>) -> Result<JoinRequest, Status> {
        let all = self.open_invitations();
        let open = all.get(key).filter(|open| open.applicant() == seen && open.joined.is_none());
        open.and_then(|open| open.application.clone()?.node).ok_or_else(invitation_closed_error)
    }

    pub(super) fn record_join_response(&self, key: &[u8], joined: JoinResponse) -> Result<(), Status> {
        self.open_invitations().get_mut(key).ok_or_else(invitation_closed_error)?.joined = Some(joined);
        Ok(())
    }

    fn open_invitations(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, JoinInvitation>> {
        let mut all = self.open_invitations.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, open| open.expires_at > Instant::now());
        all
    }
}

fn invitation_closed_error() -> Status {
    localized_status(tonic::Code::PermissionDenied, Phrase("service-invitation-closed"))
}
