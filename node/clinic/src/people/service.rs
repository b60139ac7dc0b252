//! The public services for people and their sessions.

use super::sessions::RetryableCall;
use super::{People, convert};
use crate::grpc::{PublicServices, caller_of, to_status};
use crate::outbox::OutboxRequests;
use crate::pipeline::{Caller, RequestHeader};
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use prost::Message as _;
use tonic::{Request, Response, Status};

writes! {
    PeopleService for PublicServices;
    invite_person: InvitePersonRequest -> InvitePersonResponse, "InvitePerson", convert::invite_draft;
    manage_person: ManagePersonRequest -> ManagePersonResponse, "ManagePerson", convert::manage_person_draft;
    amend_person: AmendPersonRequest -> AmendPersonResponse, "AmendPerson", convert::amend_person_draft;
    settle_duties: SettleDutiesRequest -> SettleDutiesResponse, "SettleDuties", convert::settle_duties_draft;
    break_glass: BreakGlassRequest -> BreakGlassResponse, "BreakGlass", convert::emergency_access_draft;
    review_emergency: ReviewEmergencyRequest -> ReviewEmergencyResponse, "ReviewEmergency", convert::review_emergency_draft;
    ;
    async fn list_people(
        &self,
        request: Request<v1::ListPeopleRequest>,
    ) -> Result<Response<v1::ListPeopleResponse>, Status> {
        let (requests, (actor, _)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let found = People::new(&requests).list_people(&actor).await.map_err(to_status)?;
        let people = found.into_iter().map(|(row, profile)| convert::person_to_wire(&row, profile, &requests));
        let people = people.collect::<Result<_, _>>().map_err(to_status)?;
        Ok(Response::new(v1::ListPeopleResponse { people }))
    }

    async fn list_emergencies(
        &self,
        request: Request<v1::ListEmergenciesRequest>,
    ) -> Result<Response<v1::ListEmergenciesResponse>, Status> {
        let (requests, (actor, _)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let emergencies = People::new(&requests).list_emergencies(&actor).await.map_err(to_status)?.into_iter().map(convert::emergency_to_wire).collect();
        Ok(Response::new(v1::ListEmergenciesResponse { emergencies }))
    }
}

fn web_app_caller<T>(request: &Request<T>) -> Result<Caller, Status> {
    let caller = caller_of(request)?;
    caller.check_is_web_app().map_err(to_status)?;
    Ok(caller)
}

impl PublicServices {
    fn parse_header(&self, header: Option<&v1::RequestHeader>) -> Result<RequestHeader, Status> {
        convert::parse_header(header, self.requests.clock().now()).map_err(to_status)
    }
}

impl rpc::public::SessionService for PublicServices {
    async fn get_invitation(
        &self,
        request: Request<v1::GetInvitationRequest>,
    ) -> Result<Response<v1::GetInvitationResponse>, Status> {
        OutboxRequests::new(&self.requests).require_majority(&web_app_caller(&request)?).map_err(to_status)?;
        let row = People::new(&self.requests)
            .find_invited_person(&crate::grpc::credentials::parse_token(&request.get_ref().token).map_err(to_status)?)
            .await
            .map_err(to_status)?;
        convert::invitation_response(&self.requests, &row).map(Response::new).map_err(to_status)
    }

    async fn enrol(&self, request: Request<v1::EnrolRequest>) -> Result<Response<v1::EnrolResponse>, Status> {
        let message = request.get_ref();
        let call = RetryableCall {
            caller: &web_app_caller(&request)?,
            header: self.parse_header(message.header.as_ref())?,
            canonical: &message.encode_to_vec(),
        };
        let written = People::new(&self.requests)
            .enrol(call, convert::parse_enrolment(message).map_err(to_status)?)
            .await
            .map_err(to_status)?;
        Ok(Response::new(v1::EnrolResponse { outcome: crate::grpc::convert::outcome_to_wire(written) }))
    }

    async fn sign_in(&self, request: Request<v1::SignInRequest>) -> Result<Response<v1::SignInResponse>, Status> {
        let message = request.get_ref();
        let call = RetryableCall {
            caller: &web_app_caller(&request)?,
            header: self.parse_header(message.header.as_ref())?,
            canonical: &message.encode_to_vec(),
        };
        let (written, id) = People::new(&self.requests)
            .sign_in(call, convert::parse_sign_in(message).map_err(to_status)?)
            .await
            .map_err(to_status)?;
        let answer = convert::sign_in_response(message, written, id);
        if !answer.token.is_empty() && message.code.is_empty() {
            convert::record_sign_in_via_router(&self.requests, call.caller, id, &message.router_address).await;
        }
        Ok(Response::new(answer))
    }

    async fn change_password(
        &self,
        request: Request<v1::ChangePasswordRequest>,
    ) -> Result<Response<v1::ChangePasswordResponse>, Status> {
        let message = request.get_ref();
        let call = RetryableCall {
            caller: &web_app_caller(&request)?,
            header: self.parse_header(message.header.as_ref())?,
            canonical: &message.encode_to_vec(),
        };
        let change = convert::parse_password_change(message).map_err(to_status)?;
        let written = People::new(&self.requests).change_password(call, change).await.map_err(to_status)?;
        Ok(Response::new(v1::ChangePasswordResponse { outcome: crate::grpc::convert::outcome_to_wire(written) }))
    }

    async fn sign_out(&self, request: Request<v1::SignOutRequest>) -> Result<Response<v1::SignOutResponse>, Status> {
        let message = request.get_ref();
        let call = RetryableCall {
            caller: &web_app_caller(&request)?,
            header: self.parse_header(message.header.as_ref())?,
            canonical: &message.encode_to_vec(),
        };
        let written = People::new(&self.requests)
            .sign_out(call, crate::grpc::credentials::parse_token(&message.token).map_err(to_status)?)
            .await
            .map_err(to_status)?;
        Ok(Response::new(v1::SignOutResponse { outcome: crate::grpc::convert::outcome_to_wire(written) }))
    }

    async fn get_session(
        &self,
        request: Request<v1::GetSessionRequest>,
    ) -> Result<Response<v1::GetSessionResponse>, Status> {
        let read = request.get_ref().read.as_ref();
        let requests = self.request_layer_for(&web_app_caller(&request)?, read);
        requests.wait_for_consistency(convert::parse_consistency(read).map_err(to_status)?).await.map_err(to_status)?;
        convert::session_response(&requests, &request.get_ref().token).map(Response::new).map_err(to_status)
    }
}
