//! The operator's calls about e-mail.

mod convert;

use super::convert::order;
use crate::api::convert::status;
use crate::notices::{Notices, smtp};
use plantao_node_raft::refusal::error_status;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use tonic::{Code, Request, Response, Status};

const NOT_SENT: u16 = 2681;

#[tonic::async_trait]
impl v1::notice_service_server::NoticeService for Notices {
    async fn set_mail(&self, request: Request<v1::SetMailRequest>) -> Result<Response<v1::SetMailResponse>, Status> {
        let mail = convert::mail(request.get_ref().mail.clone().unwrap_or_default());
        if !mail.server.is_empty() {
            smtp::check(&mail).map_err(|error| Status::invalid_argument(error.to_string()))?;
        }
        order(&self.requests, &request, |_| Ok(convert::set(mail))).await?;
        // The caller sends a test message next.
        let _ = self.requests.up_to_date().await;
        Ok(Response::new(v1::SetMailResponse {}))
    }

    async fn get_mail(&self, _: Request<v1::GetMailRequest>) -> Result<Response<v1::GetMailResponse>, Status> {
        convert::settings(&**self.requests.state()).map(Response::new).map_err(|error| status(&error))
    }

    async fn send_test(&self, request: Request<v1::SendTestRequest>) -> Result<Response<v1::SendTestResponse>, Status> {
        self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status(&error))?;
        let refused = |error: anyhow::Error| {
            error_status(
                Code::FailedPrecondition,
                error.to_string(),
                NOT_SENT,
                "check the settings: plantao notice show",
                true,
            )
        };
        self.send_test(request.get_ref().report).await.map_err(refused)?;
        Ok(Response::new(v1::SendTestResponse {}))
    }
}
