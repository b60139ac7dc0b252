//! The admin service for e-mail settings, and for the web apps that a node monitors.

use super::convert;
use crate::notices::{Notices, monitor_origin, smtp};
use crate::operator::{operator_of, propose_for_operator};
use plantao_node_rules::Command;
use plantao_proto::admin::v1;
use plantao_proto::refusal::{localized_status, refusal_status};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::{Phrase, code};
use tonic::Code;

impl rpc::admin::NoticeService for Notices {
    async fn set_mail(&self, request: call::SetMail) -> Reply<v1::SetMailResponse> {
        let wanted = request.get_ref();
        if wanted.monitor.as_ref().is_some_and(|url| !url.is_empty() && monitor_origin(url).is_none()) {
            return Err(localized_status(Code::InvalidArgument, Phrase("service-monitor-needs-url-begins")).into());
        }
        // The request keeps some of the stored settings, so this node must have the latest ones.
        self.requests.catch_up().await?;
        let mail = convert::merged_mail_settings(&**self.requests.state(), wanted)?;
        if !mail.server.is_empty() {
            smtp::check_settings(&mail).map_err(|error| localized_status(Code::InvalidArgument, error))?;
        } else if wanted.keep_server && (wanted.new_login || !wanted.keep_from || !wanted.keep_to) {
            return Err(localized_status(Code::InvalidArgument, Phrase("service-no-mail-server-set")).into());
        }
        if wanted.new_login && mail.user.is_empty() {
            return Err(localized_status(Code::InvalidArgument, Phrase("service-mail-server-no-login")).into());
        }
        operator_of(&self.requests, &request)?;
        if convert::are_settings_stored(&**self.requests.state(), &mail)? {
            return Ok(v1::SetMailResponse { unchanged: true });
        }
        propose_for_operator(&self.requests, &request, |_| Ok(Command::SetMail(mail))).await?;
        // Wait until this node has applied the change, because the caller sends a test message next.
        let _ = self.requests.catch_up().await;
        Ok(v1::SetMailResponse { unchanged: false })
    }

    async fn get_mail(&self, _: call::GetMail) -> Reply<v1::GetMailResponse> {
        Ok(convert::get_mail_response(&**self.requests.state(), &self.zone)?)
    }

    async fn send_test(&self, request: call::SendTest) -> Reply<v1::SendTestResponse> {
        operator_of(&self.requests, &request)?;
        let refused = |error: anyhow::Error| refusal_status(Code::FailedPrecondition, error, code::MAIL_NOT_SENT);
        self.send_test_mail(request.get_ref().report).await.map_err(refused)?;
        Ok(v1::SendTestResponse {})
    }

    async fn retire_pages(&self, request: call::RetirePages) -> Reply<v1::RetirePagesResponse> {
        operator_of(&self.requests, &request)?;
        let addresses = self
            .web_apps
            .forget_silent()
            .await
            .map_err(|error| localized_status(Code::Internal, format_args!("{error:#}")))?;
        if addresses.is_empty() {
            let text = Phrase("service-node-no-stopped-web-app");
            return Err(refusal_status(Code::FailedPrecondition, text, code::NO_STOPPED_WEB_APP).into());
        }
        Ok(v1::RetirePagesResponse { addresses })
    }
}
