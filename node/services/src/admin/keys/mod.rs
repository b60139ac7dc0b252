//! The admin service for the calls that carry a recovery key.

mod convert;

use crate::api::convert::{actor_id, key_id, optional, status};
use crate::keys::RootSlots;
use plantao_node_base::work::blocking;
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::coded_status;
use plantao_proto::rpc;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::{Code, Request, Response, Status};

#[derive(Clone)]
pub struct KeyServices {
    requests: Requests,
    /// The root key slots, or `None` on the off-site node.
    slots: Option<Arc<RootSlots>>,
    /// Limits passphrase stretching to one call at a time, because each takes 64 MiB or more.
    turn: Arc<Semaphore>,
}

impl KeyServices {
    pub fn new(requests: Requests, slots: Option<Arc<RootSlots>>) -> Self {
        Self { requests, slots, turn: Arc::new(Semaphore::new(1)) }
    }

    fn slots(&self) -> Result<Arc<RootSlots>, Error> {
        self.slots.clone().ok_or(Error::Sealed)
    }
}

impl rpc::admin::KeyService for KeyServices {
    async fn propose_rotation(
        &self,
        request: Request<v1::ProposeRotationRequest>,
    ) -> Result<Response<v1::ProposeRotationResponse>, Status> {
        let operator = self.requests.operator(&peer_identity(&request)?.identity).map_err(refuse)?;
        let (asked, cost) = (request.get_ref(), self.slots().map_err(refuse)?.cost());
        let _turn = self.turn.acquire().await;
        let proposing = self.requests.propose_rotation(
            operator,
            (&asked.paper, convert::cause(asked)),
            convert::units(asked),
            cost,
        );
        let (root, paper) = proposing.await.map_err(refuse)?;
        Ok(Response::new(v1::ProposeRotationResponse {
            rotation_id: root.as_bytes().to_vec().into(),
            paper: paper.to_string(),
        }))
    }

    async fn check_paper(
        &self,
        request: Request<v1::CheckPaperRequest>,
    ) -> Result<Response<v1::CheckPaperResponse>, Status> {
        let operator = self.requests.operator(&peer_identity(&request)?.identity).map_err(refuse)?;
        let (asked, slots) = (request.get_ref(), self.slots().map_err(refuse)?);
        let proposed = optional(&asked.rotation_id, |id| key_id("rotation_id", id)).map_err(refuse)?;
        let person = optional(&asked.confirm_person_id, |id| actor_id("confirm_person_id", id)).map_err(refuse)?;
        let _turn = self.turn.acquire().await;
        let root = self.requests.open_paper(&asked.paper, proposed).await.map_err(refuse)?;
        if proposed.is_some() {
            let state = Arc::clone(self.requests.state());
            let stored = blocking(move || slots.store_next(root, &*state)).await.map_err(|_| refuse(Error::Busy))?;
            stored.map_err(|error| {
                Status::internal(format!("the new root key cannot be stored: {error:#}; check the disk"))
            })?;
        }
        self.requests.note_paper(operator, proposed).await.and_then(|noted| noted.confirmed()).map_err(refuse)?;
        if let Some(person) = person.filter(|_| proposed.is_none()) {
            self.requests.vouch_for(operator, person).await.and_then(|done| done.confirmed()).map_err(refuse)?;
        }
        Ok(Response::new(v1::CheckPaperResponse {}))
    }
}

/// Converts an error to a status. A rejection by the rules gets the same form as in the other admin services.
fn refuse(error: Error) -> Status {
    match error {
        Error::Rejected(no, _) => coded_status(Code::FailedPrecondition, &no, no.code(), true),
        other => status(&other),
    }
}
