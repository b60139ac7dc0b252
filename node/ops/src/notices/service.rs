//! The admin service for e-mail settings, and for the web apps that a node monitors.

use super::convert;
use crate::notices::{Notices, monitor_origin, smtp};
use crate::operator::propose_for_operator;
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::{localized_status, refusal_status};
use plantao_proto::rpc;
use plantao_text::{Phrase, code};
use tonic::{Code, Request, Response, Status};

impl rpc::admin::NoticeService for Notices {
    async fn set_mail(&self, request: Request<v1::SetMailRequest>) -> Result<Response<v1::SetMailResponse>, Status> {
        let wanted = request.get_ref();
        if wanted.monitor.as_ref().is_some_and(|url| !url.is_empty() && monitor_origin(url).is_none()) {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-monitor-needs-url-begins")));
        }
        // The request keeps some of the stored settings, so this node must have the latest ones.
        self.requests.catch_up().await.map_err(|error| error_to_status(&error))?;
        let mail =
            convert::merged_mail_settings(&**self.requests.state(), wanted).map_err(|error| error_to_status(&error))?;
        if !mail.server.is_empty() {
            smtp::check_settings(&mail).map_err(|error| localized_status(Code::InvalidArgument, error))?;
        } else if wanted.keep_server && (wanted.new_login || !wanted.keep_from || !wanted.keep_to) {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-no-mail-server-set")));
        }
        if wanted.new_login && mail.user.is_empty() {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-mail-server-no-login")));
        }
        self.requests
            .authorize_operator(&peer_identity(&request)?.identity)
            .map_err(|error| error_to_status(&error))?;
        if convert::are_settings_stored(&**self.requests.state(), &mail).map_err(|error| error_to_status(&error))? {
            return Ok(Response::new(v1::SetMailResponse { unchanged: true }));
        }
        propose_for_operator(&self.requests, &request, |_| Ok(convert::set_mail_command(mail))).await?;
        // Wait until this node has applied the change, because the caller sends a test message next.
        let _ = self.requests.catch_up().await;
        Ok(Response::new(v1::SetMailResponse { unchanged: false }))
    }

    async fn get_mail(&self, _: Request<v1::GetMailRequest>) -> Result<Response<v1::GetMailResponse>, Status> {
        convert::get_mail_response(&**self.requests.state(), &self.zone)
            .map(Response::new)
            .map_err(|error| error_to_status(&error))
    }

    async fn send_test(&self, request: Request<v1::SendTestRequest>) -> Result<Response<v1::SendTestResponse>, Status> {
        self.requests
            .authorize_operator(&peer_identity(&request)?.identity)
            .map_err(|error| error_to_status(&error))?;
        let refused = |error: anyhow::Error| refusal_status(Code::FailedPrecondition, error, code::MAIL_NOT_SENT);
        self.send_test_mail(request.get_ref().report).await.map_err(refused)?;
        Ok(Response::new(v1::SendTestResponse {}))
    }

    async fn retire_pages(
        &self,
        request: Request<v1::RetirePagesRequest>,
    ) -> Result<Response<v1::RetirePagesResponse>, Status> {
        self.requests
            .authorize_operator(&peer_identity(&request)?.identity)
            .map_err(|error| error_to_status(&error))?;
        let addresses = self.web_apps.forget_silent().await.map_err(|error| Status::internal(format!("{error:#}")))?;
        if addresses.is_empty() {
            let text = Phrase("service-node-no-stopped-web-app");
            return Err(refusal_status(Code::FailedPrecondition, text, code::NO_STOPPED_WEB_APP));
        }
        Ok(Response::new(v1::RetirePagesResponse { addresses }))
    }
}
