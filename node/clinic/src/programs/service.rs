//! The public service for programs that sign in with a secret.

use super::{Programs, convert_selections};
use crate::calls::Calls;
use crate::grpc::credentials::parse_token;
use crate::grpc::{PublicServices, caller_allowing_token, caller_of, convert, to_status};
use crate::pipeline::{Caller, Consistency, Error};
use plantao_proto::public::v1;
use plantao_proto::rpc;
use prost::Message as _;
use tonic::{Request, Response, Status};

type RpcResult<T> = Result<Response<T>, Status>;

impl rpc::public::ProgramService for PublicServices {
    async fn manage_program(&self, request: Request<v1::ManageProgramRequest>) -> RpcResult<v1::ManageProgramResponse> {
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let header = convert::parse_header(message.header.as_ref(), self.requests.clock().now()).map_err(to_status)?;
        let draft = super::convert::manage_program_draft(&self.requests, message).map_err(to_status)?;
        let written =
            Calls::new(&self.requests).write(&who, header, "ManageProgram", &message.encode_to_vec(), draft).await;
        Ok(Response::new(v1::ManageProgramResponse { outcome: convert::outcome_to_wire(written.map_err(to_status)?) }))
    }

    async fn list_programs(&self, request: Request<v1::ListProgramsRequest>) -> RpcResult<v1::ListProgramsResponse> {
        let (requests, (actor, position)) =
            self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let programs = Programs::new(&requests)
            .list_programs(&actor)
            .await
            .map_err(to_status)?
            .into_iter()
            .map(super::convert::program_to_wire)
            .collect();
        Ok(Response::new(v1::ListProgramsResponse {
            as_of: convert::position_to_wire(&position, self.requests.node()),
            programs,
        }))
    }

    async fn issue_token(&self, request: Request<v1::IssueTokenRequest>) -> RpcResult<v1::IssueTokenResponse> {
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let (secret, token) =
            (parse_token(&message.secret).map_err(to_status)?, parse_token(&message.token).map_err(to_status)?);
        Programs::new(&self.requests).issue_token(&who, secret, token).await.map_err(to_status)?;
        Ok(Response::new(v1::IssueTokenResponse { lifetime_ms: super::convert::TOKEN_MS }))
    }

    async fn get_grant(&self, request: Request<v1::GetGrantRequest>) -> RpcResult<v1::GetGrantResponse> {
        let program = self.require_program(&caller_allowing_token(&request)?).await?;
        let grant = Some(super::convert::grant_to_wire(program.grant));
        Ok(Response::new(v1::GetGrantResponse {
            program_id: convert::id_to_wire(program.id.as_bytes()),
            grant,
            format_level: self.requests.format_level().map_err(to_status)?,
        }))
    }

    async fn locate_chart(&self, request: Request<v1::LocateChartRequest>) -> RpcResult<v1::LocateChartResponse> {
        let actor = self.require_program(&caller_allowing_token(&request)?).await?.actor();
        let patient = convert::patient_id("patient_id", &request.get_ref().patient_id).map_err(to_status)?;
        let unit = Calls::new(&self.requests).unit_for_chart_write(&actor, patient).await.map_err(to_status)?;
        Ok(Response::new(v1::LocateChartResponse { unit_id: convert::id_to_wire(unit.as_bytes()) }))
    }

    async fn select(&self, request: Request<v1::SelectRequest>) -> RpcResult<v1::SelectResponse> {
        let caller = caller_allowing_token(&request)?;
        let (selection, extent) = convert_selections::parse_selection(request.get_ref()).map_err(to_status)?;
        self.requests.wait_for_consistency(Consistency::Linearizable).await.map_err(to_status)?;
        let actor = self.require_program(&caller).await?.actor();
        let page = Programs::new(&self.requests).select(actor, selection, extent).await.map_err(to_status)?;
        convert_selections::page_to_wire(&self.requests, page).map(Response::new).map_err(to_status)
    }
}

impl PublicServices {
    async fn require_program(&self, caller: &Caller) -> Result<super::convert::ProgramRow, Status> {
        Calls::new(&self.requests)
            .calling_program(caller)
            .await
            .and_then(|found| found.ok_or(Error::Denied))
            .map_err(to_status)
    }
}
