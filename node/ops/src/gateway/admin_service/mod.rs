//! The admin service that opens and closes the gateway.

pub(crate) mod convert;

use crate::gateway::{Gateway, OpenError};
use crate::operator::operator_of;
use plantao_node_base::work;
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_proto::admin::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::refusal::refusal_with_help;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::{Phrase, code};
use tonic::{Code, Status};

impl rpc::admin::DoorService for Gateway {
    async fn open_door(&self, request: call::OpenDoor) -> Reply<v1::OpenDoorResponse> {
        let operator = operator_of(self.requests(), &request)?;
        let this = self.clone();
        let open_request = convert::parse_open_request(request.into_inner())?;
        // Opening runs in its own task, because cancelling it halfway would leave the gateway without a certificate.
        let opening = work::spawn(async move { Box::pin(this.open(operator, open_request)).await });
        let opened =
            opening.await.map_err(|_| localized_status(Code::Internal, Phrase("service-command-interrupted")))?;
        let not_revoked = opened.map_err(to_status)?.unwrap_or_default();
        let gateway = Some(convert::gateway_to_wire(self)?);
        Ok(v1::OpenDoorResponse { door: gateway, not_revoked })
    }

    async fn close_door(&self, request: call::CloseDoor) -> Reply<v1::CloseDoorResponse> {
        let operator = operator_of(self.requests(), &request)?;
        self.close(operator).await?;
        Ok(v1::CloseDoorResponse { door: Some(convert::gateway_to_wire(self)?) })
    }
}

fn to_status(obstacle: OpenError) -> Status {
    let (code, help) = match &obstacle {
        OpenError::Request(error) => return error_to_status(error),
        OpenError::NoOffSiteNode => (code::GATEWAY_NEEDS_OFF_SITE, Phrase("service-start-off-site-node")),
        OpenError::Name(_) => (code::GATEWAY_NAME_WRONG, Phrase("service-point-name-at-off-site")),
        OpenError::Caa(_) => (code::GATEWAY_CAA_MISSING, Phrase("service-add-record")),
        OpenError::Dns(_) => (code::GATEWAY_CAA_MISSING, Phrase("service-check-name-servers-of-unit")),
        OpenError::Port(..) => (code::GATEWAY_SILENT, Phrase("service-check-name-leads-to-off")),
        OpenError::CertificateAuthority(_) => (code::PUBLIC_CA_REFUSED, Phrase("service-fix-what-ca-reports")),
        OpenError::Certificate(_) => (code::GATEWAY_CERTIFICATE_UNFIT, Phrase("service-give-valid-chain-for-name")),
    };
    refusal_with_help(Code::FailedPrecondition, &obstacle, code, help)
}
