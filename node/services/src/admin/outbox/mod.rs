//! The operator's calls about the outbox of this node. Every caller that the admin plane admits may look; only operators import.

mod convert;
mod warnings;

pub(super) use warnings::warnings;

use crate::about::About;
use crate::api::convert::status;
use plantao_node_data::requests::Requests;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use tonic::{Request, Response, Status};

/// The outbox service of one node.
#[derive(Clone)]
pub struct OutboxServices {
    requests: Requests,
    about: About,
}

impl OutboxServices {
    pub fn new(requests: Requests, about: About) -> Self {
        Self { requests, about }
    }
}

impl rpc::admin::OutboxService for OutboxServices {
    async fn get_outbox(&self, _: Request<v1::GetOutboxRequest>) -> Result<Response<v1::GetOutboxResponse>, Status> {
        convert::outbox(&self.requests, &self.about).map(Response::new).map_err(|error| status(&error))
    }

    async fn import_outbox(
        &self,
        request: Request<v1::ImportOutboxRequest>,
    ) -> Result<Response<v1::ImportOutboxResponse>, Status> {
        self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status(&error))?;
        let v1::ImportOutboxRequest { request, part } = request.into_inner();
        let imported = self.requests.import_request(request, part).await.map_err(|error| status(&error))?;
        Ok(Response::new(convert::imported(imported)))
    }
}
