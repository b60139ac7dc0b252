//! The public services for the gateway: the web app's calls, and a manager's list of browsers.

mod convert;

use crate::gateway::{AdmissionReason, Gateway, WebAppReport};
use crate::operator::authorize_role;
use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::grpc::convert::outcome_to_wire;
use plantao_node_clinic::grpc::credentials::parse_token;
use plantao_node_clinic::grpc::{caller_of, submit_draft, to_status};
use plantao_node_clinic::people::convert::may_see_security_status;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

use std::net::UdpSocket;
use tonic::Request;

/// Refuses a web app on another server, which would not stop when this node does, and whose loopback port is unreachable.
fn check_is_own_web_app<T>(request: &Request<T>) -> Reply<()> {
    caller_of(request)?.check_is_web_app()?;
    let from = peer_identity(request)?.remote_addr.ip().to_canonical();
    // Binding succeeds only for an address of this server.
    if from.is_loopback() || UdpSocket::bind((from, 0)).is_ok() { Ok(()) } else { Err(to_status(Error::Denied)) }
}

impl rpc::public::DoorPageService for Gateway {
    async fn report_page(&self, request: call::ReportPage) -> Reply<v1::ReportPageResponse> {
        check_is_own_web_app(&request)?;
        let v1::ReportPageRequest { serves_staff, visitor_port, revision } = request.into_inner();
        self.record_web_app_report(WebAppReport { serves_staff, visitor_port: visitor_port.try_into().unwrap_or(0) });
        Ok(convert::gateway_config_for_web_app(self, revision)?)
    }

    async fn note_browser(&self, request: call::NoteBrowser) -> Reply<v1::NoteBrowserResponse> {
        check_is_own_web_app(&request)?;
        let message = request.into_inner();
        let (person, _) = Calls::new(self.requests()).find_session(&parse_token(&message.token)?)?;
        let browser = convert::parse_browser_id(&message.browser)?;
        Gateway::record_browser_sign_in(self, browser, message.kind, person.id).await?;
        Ok(v1::NoteBrowserResponse {})
    }

    async fn note_device(&self, request: call::NoteDevice) -> Reply<v1::NoteDeviceResponse> {
        check_is_own_web_app(&request)?;
        let message = request.into_inner();
        let (person, _) = Calls::new(self.requests()).find_session(&parse_token(&message.token)?)?;
        let excused =
            Gateway::record_failover_evidence(self, convert::parse_device_evidence(message, person.id)?).await?;
        Ok(v1::NoteDeviceResponse { excused })
    }

    async fn locate_visitor(&self, request: call::LocateVisitor) -> Reply<v1::LocateVisitorResponse> {
        check_is_own_web_app(&request)?;
        let origin = self.visitor_origin(request.get_ref().port.try_into().unwrap_or(0));
        Ok(v1::LocateVisitorResponse { beside_node_ids: origin.co_located })
    }

    async fn check_browser(&self, request: call::CheckBrowser) -> Reply<v1::CheckBrowserResponse> {
        check_is_own_web_app(&request)?;
        Ok(convert::check_browser_response(self, &request.get_ref().browser)?)
    }

    async fn admit_browser(&self, request: call::AdmitBrowser) -> Reply<v1::AdmitBrowserResponse> {
        check_is_own_web_app(&request)?;
        let message = request.get_ref();
        // The web app took the token from an encrypted gateway pass. Even an ended session's token still identifies the person.
        let person = parse_token(&message.token).ok().map(|token| token.person);
        let reason = if message.early {
            AdmissionReason::AnswerLate { co_located: &message.beside_node_ids }
        } else {
            AdmissionReason::Ordinary
        };
        let admission =
            self.admit_browser_in_outage(convert::parse_browser_id(&message.browser)?, person, reason).await?;
        Ok(convert::admission_to_wire(self, admission)?)
    }
}

impl rpc::public::BrowserService for Gateway {
    async fn list_browsers(&self, request: call::ListBrowsers) -> Reply<v1::ListBrowsersResponse> {
        authorize_role(self.requests(), &caller_of(&request)?, may_see_security_status).await?;
        Ok(convert::list_browsers_response(self)?)
    }

    async fn excuse_device(&self, request: call::ExcuseDevice) -> Reply<v1::ExcuseDeviceResponse> {
        let written = submit_draft(self.requests(), &request, convert::excuse_device_draft).await?;
        Ok(v1::ExcuseDeviceResponse { outcome: outcome_to_wire(written) })
    }

    async fn judge_browsers(&self, request: call::JudgeBrowsers) -> Reply<v1::JudgeBrowsersResponse> {
        let written = submit_draft(self.requests(), &request, convert::judge_browsers_draft).await?;
        Ok(v1::JudgeBrowsersResponse { outcome: outcome_to_wire(written) })
    }
}
