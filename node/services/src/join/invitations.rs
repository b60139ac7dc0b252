//! Open invitations. An invitation is a mailbox on this node, which the operator's tool and the new machine both poll.
//!
//! ```text
//! tool: Invite(key) ─►│◄─ machine: Apply(request for a certificate)          both show a code; the operator compares
//! tool: AcceptApplicant(token) ─► the machine has a number
//! tool: Invite(key, certificate) ─►│─► machine: number, certificate, roots
//! ```
//! The first machine that applies keeps the invitation. Nothing is stored, and nothing changes before the operator accepts.

use plantao_client_core::identity::Identity;
use plantao_client_core::transport::Fingerprint;
use plantao_node_raft::transport::TlsReloader;
use plantao_proto::admin::v1::{Applicant, InviteRequest, InviteResponse};
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse, JoinRequest, JoinResponse};
use prost::Message;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;
use tonic::Status;

/// An invitation closes this long after the operator's command has ended.
const OPEN_FOR: Duration = Duration::from_secs(10);
const OPEN_MAX: usize = 64;
const APPLICATION_BYTES_MAX: usize = 16 << 10;

/// The open invitations of one node, by their key.
#[derive(Clone)]
pub struct Invitations {
    tls: Arc<TlsReloader>,
    open: Arc<Mutex<BTreeMap<Vec<u8>, Open>>>,
}

struct Open {
    until: Instant,
    invite: InviteRequest,
    application: Option<ApplyRequest>,
    joined: Option<JoinResponse>,
    delivered: bool,
}

impl Open {
    fn applicant(&self) -> Option<Applicant> {
        let ApplyRequest { node, hosts, request_pem, page_request_pem } = self.application.clone()?;
        Some(Applicant { peer_address: node?.peer_address, hosts, request_pem, page_request_pem })
    }
}

impl Invitations {
    /// None are open.
    #[must_use]
    pub fn new(tls: Arc<TlsReloader>) -> Self {
        Self { tls, open: Arc::default() }
    }

    pub(super) fn host(&self) -> Identity {
        self.tls.identity()
    }

    pub(super) fn invite(&self, invite: InviteRequest) -> Result<InviteResponse, Status> {
        let key = Fingerprint::from_bytes(&invite.key).ok_or_else(|| Status::invalid_argument("key: 32 bytes"))?;
        let (mut all, until) = (self.open(), Instant::now() + OPEN_FOR);
        let open = match all.remove(&*invite.key) {
            Some(open) => Open { until, invite, ..open },
            None if all.len() >= OPEN_MAX => return Err(Status::resource_exhausted("too many invitations are open")),
            None => Open { until, invite, application: None, joined: None, delivered: false },
        };
        self.tls.server().admissions().invite(key, until);
        let node_fingerprint = self.tls.client().credentials().leaf().fingerprint.as_bytes().to_vec().into();
        let answer = InviteResponse { node_fingerprint, applicant: open.applicant(), delivered: open.delivered };
        all.insert(key.as_bytes().to_vec(), open);
        Ok(answer)
    }

    pub(super) fn is_open(&self, key: &[u8]) -> bool {
        self.open().contains_key(key)
    }

    pub(super) fn apply(&self, key: &[u8], application: ApplyRequest) -> Result<ApplyResponse, Status> {
        let mut all = self.open();
        let open = all.get_mut(key).ok_or_else(closed)?;
        let mut answer = ApplyResponse { keyed: open.invite.keyed, ..ApplyResponse::default() };
        let Some(node) = &application.node else { return Ok(answer) };
        if node.name != open.invite.name || application.encoded_len() > APPLICATION_BYTES_MAX {
            return Err(Status::invalid_argument("the application does not fit the invitation"));
        }
        if *open.application.get_or_insert_with(|| application.clone()) != application {
            return Err(Status::permission_denied(
                "this invitation was used already: refuse its code and make a new one",
            ));
        }
        if !open.invite.certificate_pem.is_empty() {
            answer.joined.clone_from(&open.joined);
            answer.certificate_pem.clone_from(&open.invite.certificate_pem);
            answer.page_certificate_pem.clone_from(&open.invite.page_certificate_pem);
            answer.roots_pem.clone_from(&open.invite.roots_pem);
            open.delivered = answer.joined.is_some();
        }
        Ok(answer)
    }

    /// What the machine said of itself, if it is the one that the operator saw.
    pub(super) fn confirmed(&self, key: &[u8], seen: Option<Applicant>) -> Result<JoinRequest, Status> {
        let all = self.open();
        let open = all.get(key).filter(|open| open.applicant() == seen && open.joined.is_none());
        open.and_then(|open| open.application.clone()?.node).ok_or_else(closed)
    }

    pub(super) fn note_joined(&self, key: &[u8], joined: JoinResponse) -> Result<(), Status> {
        self.open().get_mut(key).ok_or_else(closed)?.joined = Some(joined);
        Ok(())
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, Open>> {
        let mut all = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, open| open.until > Instant::now());
        all
    }
}

fn closed() -> Status {
    Status::permission_denied("the invitation is closed: the operator refused the code or ended the command")
}
