//! The public services for people and their sessions.

use super::sessions::RetryableCall;
use super::{People, convert};
use crate::grpc::convert::outcome_to_wire;
use crate::grpc::credentials::parse_token;
use crate::grpc::{PublicServices, caller_of, header_of};
use crate::outbox::OutboxRequests;
use crate::pipeline::Caller;
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::WriteRequest;
use plantao_proto::rpc::public::{Reply, call};
use tonic::Request;

impl rpc::public::PeopleService for PublicServices {
    writes! {
        invite_person: InvitePersonRequest => convert::invite_draft;
        manage_person: ManagePersonRequest => convert::manage_person_draft;
        amend_person: AmendPersonRequest => convert::amend_person_draft;
        settle_duties: SettleDutiesRequest => convert::settle_duties_draft;
        break_glass: BreakGlassRequest => convert::emergency_access_draft;
        review_emergency: ReviewEmergencyRequest => convert::review_emergency_draft;
    }

    async fn list_people(&self, request: call::ListPeople) -> Reply<v1::ListPeopleResponse> {
        let (requests, (actor, _)) = self.begin_read_with_view(&request).await?;
        let found = People::new(&requests).list_people(&actor).await?;
        let people = found.into_iter().map(|(row, profile)| convert::person_to_wire(&row, profile, &requests));
        let people = people.collect::<Result<_, _>>()?;
        Ok(v1::ListPeopleResponse { people })
    }

    async fn list_emergencies(&self, request: call::ListEmergencies) -> Reply<v1::ListEmergenciesResponse> {
        let (requests, (actor, _)) = self.begin_read_with_view(&request).await?;
        let found = People::new(&requests).list_emergencies(&actor).await?;
        Ok(v1::ListEmergenciesResponse { emergencies: found.into_iter().map(convert::emergency_to_wire).collect() })
    }
}

fn web_app_caller<T>(request: &Request<T>) -> Reply<Caller> {
    let caller = caller_of(request)?;
    caller.check_is_web_app()?;
    Ok(caller)
}

impl PublicServices {
    fn retryable_call(&self, request: &Request<impl WriteRequest>) -> Reply<RetryableCall> {
        let caller = web_app_caller(request)?;
        let header = header_of(&self.requests, request.get_ref())?;
        Ok(RetryableCall { caller, header, canonical: request.get_ref().encode_to_vec() })
    }
}

impl rpc::public::SessionService for PublicServices {
    async fn get_invitation(&self, request: call::GetInvitation) -> Reply<v1::GetInvitationResponse> {
        OutboxRequests::new(&self.requests).require_majority(&web_app_caller(&request)?)?;
        let row = People::new(&self.requests).find_invited_person(&parse_token(&request.get_ref().token)?).await?;
        Ok(convert::invitation_response(&self.requests, &row)?)
    }

    async fn enrol(&self, request: call::Enrol) -> Reply<v1::EnrolResponse> {
        let message = request.get_ref();
        let call = self.retryable_call(&request)?;
        let written = People::new(&self.requests).enrol(&call, convert::parse_enrolment(message)?).await?;
        Ok(v1::EnrolResponse { outcome: outcome_to_wire(written) })
    }

    async fn sign_in(&self, request: call::SignIn) -> Reply<v1::SignInResponse> {
        let message = request.get_ref();
        let call = self.retryable_call(&request)?;
        let (written, id) = People::new(&self.requests).sign_in(&call, convert::parse_sign_in(message)?).await?;
        let answer = convert::sign_in_response(message, written, id);
        if !answer.token.is_empty() && message.code.is_empty() {
            convert::record_sign_in_via_router(&self.requests, &call.caller, id, &message.router_address).await;
        }
        Ok(answer)
    }

    async fn change_password(&self, request: call::ChangePassword) -> Reply<v1::ChangePasswordResponse> {
        let message = request.get_ref();
        let call = self.retryable_call(&request)?;
        let change = convert::parse_password_change(message)?;
        let written = People::new(&self.requests).change_password(&call, change).await?;
        Ok(v1::ChangePasswordResponse { outcome: outcome_to_wire(written) })
    }

    async fn sign_out(&self, request: call::SignOut) -> Reply<v1::SignOutResponse> {
        let message = request.get_ref();
        let call = self.retryable_call(&request)?;
        let written = People::new(&self.requests).sign_out(&call, parse_token(&message.token)?).await?;
        Ok(v1::SignOutResponse { outcome: outcome_to_wire(written) })
    }

    async fn get_session(&self, request: call::GetSession) -> Reply<v1::GetSessionResponse> {
        let read = request.get_ref().read.as_ref();
        let requests = self.request_layer_for(&web_app_caller(&request)?, read);
        requests.wait_for_consistency(convert::parse_consistency(read)?).await?;
        Ok(convert::session_response(&requests, &request.get_ref().token)?)
    }
}
