//! The public services for the gateway: the web app's calls, and a manager's list of browsers.

mod convert;

use crate::gateway::{AdmissionRequestReason, Gateway, WebAppReport};
use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::grpc::credentials::parse_token;
use plantao_node_clinic::grpc::{caller_of, to_status};
use plantao_node_clinic::people::convert::may_see_security_status;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use prost::Message as _;
use std::net::UdpSocket;
use tonic::{Request, Response, Status};

/// Refuses a web app on another server, which would not stop when this node does, and whose loopback port is unreachable.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
fn check_is_own_web_app<T>(request: &Request<T>) -> Result<(), Status> {
    caller_of(request)?.check_is_web_app().map_err(to_status)?;
    let from = peer_identity(request)?.remote_addr.ip().to_canonical();
    // Binding succeeds only for an address of this server.
    if from.is_loopback() || UdpSocket::bind((from, 0)).is_ok() { Ok(()) } else { Err(to_status(Error::Denied)) }
}

impl rpc::public::DoorPageService for Gateway {
    async fn report_page(
        &self,
        request: Request<v1::ReportPageRequest>,
    ) -> Result<Response<v1::ReportPageResponse>, Status> {
        check_is_own_web_app(&request)?;
        let v1::ReportPageRequest { serves_staff, visitor_port, revision } = request.into_inner();
        self.record_web_app_report(WebAppReport { serves_staff, visitor_port: visitor_port.try_into().unwrap_or(0) });
        convert::gateway_config_for_web_app(self, revision).map(Response::new).map_err(to_status)
    }

    async fn note_browser(
        &self,
        request: Request<v1::NoteBrowserRequest>,
    ) -> Result<Response<v1::NoteBrowserResponse>, Status> {
        check_is_own_web_app(&request)?;
        let message = request.into_inner();
        let (person, _) = parse_token(&message.token)
            .and_then(|token| Calls::new(self.requests()).find_session(&token))
            .map_err(to_status)?;
        let browser = convert::parse_browser_id(&message.browser).map_err(to_status)?;
        Gateway::record_browser_sign_in(self, browser, message.kind, person.id).await.map_err(to_status)?;
        Ok(Response::new(v1::NoteBrowserResponse {}))
    }

    async fn note_device(
        &self,
        request: Request<v1::NoteDeviceRequest>,
    ) -> Result<Response<v1::NoteDeviceResponse>, Status> {
        check_is_own_web_app(&request)?;
        let message = request.into_inner();
        let (person, _) = parse_token(&message.token)
            .and_then(|token| Calls::new(self.requests()).find_session(&token))
            .map_err(to_status)?;
        let excused = Gateway::record_failover_evidence(
            self,
            convert::parse_device_evidence(message, person.id).map_err(to_status)?,
        )
        .await
        .map_err(to_status)?;
        Ok(Response::new(v1::NoteDeviceResponse { excused }))
    }

    async fn locate_visitor(
        &self,
        request: Request<v1::LocateVisitorRequest>,
    ) -> Result<Response<v1::LocateVisitorResponse>, Status> {
        check_is_own_web_app(&request)?;
        let origin = self.visitor_origin(request.get_ref().port.try_into().unwrap_or(0));
        Ok(Response::new(v1::LocateVisitorResponse { beside_node_ids: origin.co_located }))
    }

    async fn check_browser(
        &self,
        request: Request<v1::CheckBrowserRequest>,
    ) -> Result<Response<v1::CheckBrowserResponse>, Status> {
        check_is_own_web_app(&request)?;
        convert::check_browser_response(self, &request.get_ref().browser).map(Response::new).map_err(to_status)
    }

    async fn admit_browser(
        &self,
        request: Request<v1::AdmitBrowserRequest>,
    ) -> Result<Response<v1::AdmitBrowserResponse>, Status> {
        check_is_own_web_app(&request)?;
        let message = request.get_ref();
        // The web app took the token from an encrypted gateway pass. Even an ended session's token still identifies the person.
        let person = parse_token(&message.token).ok().map(|token| token.person);
        let reason = if message.early {
            AdmissionRequestReason::AnswerLate { co_located: &message.beside_node_ids }
        } else {
            AdmissionRequestReason::Ordinary
        };
        let admission = self
            .admit_browser_in_outage(convert::parse_browser_id(&message.browser).map_err(to_status)?, person, reason)
            .await
            .map_err(to_status)?;
        convert::admission_to_wire(self, admission).map(Response::new).map_err(to_status)
    }
}

impl rpc::public::BrowserService for Gateway {
    async fn list_browsers(
        &self,
        request: Request<v1::ListBrowsersRequest>,
    ) -> Result<Response<v1::ListBrowsersResponse>, Status> {
        let actor = Calls::new(self.requests()).identify_caller(&caller_of(&request)?).await.map_err(to_status)?;
        if !may_see_security_status(
            self.requests().actor_in_role(&actor, may_see_security_status).map_err(to_status)?.role,
        ) {
            return Err(to_status(Error::Denied));
        }
        convert::list_browsers_response(self).map(Response::new).map_err(to_status)
    }

    async fn excuse_device(
        &self,
        request: Request<v1::ExcuseDeviceRequest>,
    ) -> Result<Response<v1::ExcuseDeviceResponse>, Status> {
        let request_caller = caller_of(&request)?;
        let message = request.get_ref();
        let requests = self.requests();
        let header = plantao_node_clinic::grpc::convert::parse_header(message.header.as_ref(), requests.clock().now())
            .map_err(to_status)?;
        let draft = convert::excuse_device_draft(message).map_err(to_status)?;
        let written = Calls::new(requests)
            .write(&request_caller, header, "ExcuseDevice", &message.encode_to_vec(), draft)
            .await
            .map_err(to_status)?;
        Ok(Response::new(v1::ExcuseDeviceResponse {
            outcome: plantao_node_clinic::grpc::convert::outcome_to_wire(written),
        }))
    }

    async fn judge_browsers(
        &self,
        request: Request<v1::JudgeBrowsersRequest>,
    ) -> Result<Response<v1::JudgeBrowsersResponse>, Status> {
        let request_caller = caller_of(&request)?;
        let message = request.get_ref();
        let requests = self.requests();
        let header = plantao_node_clinic::grpc::convert::parse_header(message.header.as_ref(), requests.clock().now())
            .map_err(to_status)?;
        let draft = convert::judge_browsers_draft(message).map_err(to_status)?;
        let written = Calls::new(requests)
            .write(&request_caller, header, "JudgeBrowsers", &message.encode_to_vec(), draft)
            .await
            .map_err(to_status)?;
        Ok(Response::new(v1::JudgeBrowsersResponse {
            outcome: plantao_node_clinic::grpc::convert::outcome_to_wire(written),
        }))
    }
}
