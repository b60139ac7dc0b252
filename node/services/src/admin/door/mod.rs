//! The admin service that opens and closes the gateway.

pub(super) mod convert;

use crate::api::convert::status;
use crate::door::{Door, Obstacle};
use plantao_message::{Phrase, code};
use plantao_node_base::work;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::error_status;
use plantao_proto::refusal::worded_status;
use plantao_proto::rpc;
use tonic::{Code, Request, Response, Status};

impl rpc::admin::DoorService for Door {
    async fn open_door(&self, request: Request<v1::OpenDoorRequest>) -> Result<Response<v1::OpenDoorResponse>, Status> {
        let operator = self.requests().operator(&peer_identity(&request)?.identity).map_err(|error| status(&error))?;
        let (this, wish) = (self.clone(), convert::wish(request.into_inner()).map_err(|error| status(&error))?);
        // Opening runs in its own task, because cancelling it halfway would leave the gateway without a certificate.
        let opening = work::spawn(async move { Box::pin(this.open_for(operator, wish)).await });
        let opened =
            opening.await.map_err(|_| worded_status(tonic::Code::Internal, Phrase("service-command-interrupted")))?;
        let not_revoked = opened.map_err(refuse)?.unwrap_or_default();
        let door = Some(convert::door(self).map_err(|error| status(&error))?);
        Ok(Response::new(v1::OpenDoorResponse { door, not_revoked }))
    }

    async fn close_door(
        &self,
        request: Request<v1::CloseDoorRequest>,
    ) -> Result<Response<v1::CloseDoorResponse>, Status> {
        let operator = self.requests().operator(&peer_identity(&request)?.identity).map_err(|error| status(&error))?;
        self.close_for(operator).await.map_err(|error| status(&error))?;
        Ok(Response::new(v1::CloseDoorResponse { door: Some(convert::door(self).map_err(|error| status(&error))?) }))
    }
}

fn refuse(obstacle: Obstacle) -> Status {
    let (code, help) = match &obstacle {
        Obstacle::Request(error) => return status(error),
        Obstacle::NoGate => (code::GATEWAY_NEEDS_OFF_SITE, Phrase("service-start-off-site-node")),
        Obstacle::Name(_) => (code::GATEWAY_NAME_WRONG, Phrase("service-point-name-at-off-site")),
        Obstacle::Caa(_) => (code::GATEWAY_CAA_MISSING, Phrase("service-add-record")),
        Obstacle::Dns(_) => (code::GATEWAY_CAA_MISSING, Phrase("service-check-name-servers-of-unit")),
        Obstacle::Port(..) => (code::GATEWAY_SILENT, Phrase("service-check-name-leads-to-off")),
        Obstacle::Authority(_) => (code::PUBLIC_CA_REFUSED, Phrase("service-fix-what-ca-reports")),
        Obstacle::Certificate(_) => (code::GATEWAY_CERTIFICATE_UNFIT, Phrase("service-give-valid-chain-for-name")),
    };
    error_status(Code::FailedPrecondition, &obstacle, code, help, true)
}
