//! The admin service for the calls that carry a recovery key.

use super::convert;
use crate::keys::RootKeySlots;
use plantao_node_base::work::blocking;
use plantao_node_clinic::grpc::convert::{actor_id, error_to_status, key_id, parse_optional};
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::NodeId;
use plantao_proto::admin::v1;
use plantao_proto::refusal::{localized_status, refusal_status};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::text;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::{Code, Status};

#[derive(Clone)]
pub struct KeyServices {
    requests: Requests,
    /// The root key slots, or `None` on the off-site node.
    slots: Option<Arc<RootKeySlots>>,
    /// Limits passphrase stretching to one call at a time, because each takes 64 MiB or more.
    stretching_permit: Arc<Semaphore>,
}

impl KeyServices {
    pub fn new(requests: Requests, slots: Option<Arc<RootKeySlots>>) -> Self {
        Self { requests, slots, stretching_permit: Arc::new(Semaphore::new(1)) }
    }

    fn slots(&self) -> Result<Arc<RootKeySlots>, Error> {
        self.slots.clone().ok_or(Error::Sealed)
    }
}

impl rpc::admin::KeyService for KeyServices {
    async fn propose_rotation(&self, request: call::ProposeRotation) -> Reply<v1::ProposeRotationResponse> {
        let operator = self.requests.authorize_operator(&peer_identity(&request)?.identity).map_err(to_status)?;
        let message = request.get_ref();
        let cost = self.slots().map_err(to_status)?.passphrase_cost();
        let _turn = self.stretching_permit.acquire().await;
        let privacy = Privacy::new(&self.requests);
        let cause = convert::rotation_cause(message);
        let units = message.units.iter().copied().map(NodeId).collect();
        let (root, recovery_key) =
            privacy.propose_rotation(operator, &message.paper, cause, units, cost).await.map_err(to_status)?;
        Ok(v1::ProposeRotationResponse {
            rotation_id: root.as_bytes().to_vec().into(),
            paper: recovery_key.to_string(),
        })
    }

    async fn check_paper(&self, request: call::CheckPaper) -> Reply<v1::CheckPaperResponse> {
        let operator = self.requests.authorize_operator(&peer_identity(&request)?.identity).map_err(to_status)?;
        let message = request.get_ref();
        let slots = self.slots().map_err(to_status)?;
        let proposed = parse_optional(&message.rotation_id, |id| key_id("rotation_id", id)).map_err(to_status)?;
        let person =
            parse_optional(&message.confirm_person_id, |id| actor_id("confirm_person_id", id)).map_err(to_status)?;
        let _turn = self.stretching_permit.acquire().await;
        let privacy = Privacy::new(&self.requests);
        let root = privacy.decrypt_with_recovery_key(&message.paper, proposed).await.map_err(to_status)?;
        if proposed.is_some() {
            let state = Arc::clone(self.requests.state());
            let stored =
                blocking(move || slots.store_next_key(root, &*state)).await.map_err(|_| to_status(Error::Busy))?;
            stored.map_err(|error| {
                let why = text!("service-root-key-not-stored", error = format_args!("{error:#}"));
                localized_status(Code::Internal, why)
            })?;
        }
        let noted = privacy.record_recovery_key_check(operator, proposed).await;
        noted.and_then(|noted| noted.confirmed_version()).map_err(to_status)?;
        if let Some(person) = person.filter(|_| proposed.is_none()) {
            let confirmed = privacy.confirm_person_by_recovery_key(operator, person).await;
            confirmed.and_then(|done| done.confirmed_version()).map_err(to_status)?;
        }
        Ok(v1::CheckPaperResponse {})
    }
}

/// Converts an error to a status. A rejection by the rules gets the same form as in the other admin services.
fn to_status(error: Error) -> Status {
    match error {
        Error::Rejected(no, _) => refusal_status(Code::FailedPrecondition, &no, no.code()),
        other => error_to_status(&other),
    }
}
