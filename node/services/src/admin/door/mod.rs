//! The operator's calls that open and close the door.

pub(super) mod convert;

use crate::api::convert::status;
use crate::door::{Door, Obstacle};
use plantao_node_base::work;
use plantao_node_raft::refusal::error_status;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use tonic::{Code, Request, Response, Status};

impl rpc::admin::DoorService for Door {
    async fn open_door(&self, request: Request<v1::OpenDoorRequest>) -> Result<Response<v1::OpenDoorResponse>, Status> {
        let operator = self.requests().operator(&peer_identity(&request)?.identity).map_err(|error| status(&error))?;
        let (this, wish) = (self.clone(), convert::wish(request.into_inner()).map_err(|error| status(&error))?);
        // An order that stopped halfway would leave a door without a certificate.
        let opening = work::spawn(async move { Box::pin(this.open_for(operator, wish)).await });
        let opened = opening
            .await
            .map_err(|_| Status::internal("the command was interrupted; check with `plantao gateway show`"))?;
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
        Obstacle::NoGate => (2682, "start the off-site node, or add one: plantao member add NAME --off-site"),
        Obstacle::Name(_) => (
            2683,
            "point the name at the off-site node in the DNS, wait for the change to propagate, and repeat the command",
        ),
        Obstacle::Caa(_) => (2684, "add the record, wait for it to propagate, and repeat the command"),
        Obstacle::Dns(_) => (
            2684,
            "check the name servers of the unit and of the domain, add the record if it is missing, and repeat the command",
        ),
        Obstacle::Port(..) => (
            2685,
            "check that the name leads to the off-site node, and that the port is free there and open in its firewall; \
             a port below 1024 needs CAP_NET_BIND_SERVICE",
        ),
        Obstacle::Authority(_) => (2686, "fix what the CA reports, and repeat the command"),
        Obstacle::Certificate(_) => {
            (2687, "give a valid chain for that name with --certificate, and its key with --certificate-key")
        }
    };
    error_status(Code::FailedPrecondition, obstacle.to_string(), code, help, true)
}
