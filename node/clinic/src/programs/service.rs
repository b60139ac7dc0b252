//! The public service for programs that sign in with a secret.

use super::{Programs, convert_selections};
use crate::calls::Calls;
use crate::grpc::credentials::parse_token;
use crate::grpc::{PublicServices, caller_allowing_token, caller_of, convert, submit_draft};
use crate::pipeline::{Caller, Consistency, Error};
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::ProgramService for PublicServices {
    async fn manage_program(&self, request: call::ManageProgram) -> Reply<v1::ManageProgramResponse> {
        let parse = |message: &_| super::convert::manage_program_draft(&self.requests, message);
        let written = submit_draft(&self.requests, &request, parse).await?;
        Ok(v1::ManageProgramResponse { outcome: convert::outcome_to_wire(written) })
    }

    async fn list_programs(&self, request: call::ListPrograms) -> Reply<v1::ListProgramsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let found = Programs::new(&requests).list_programs(&actor).await?;
        Ok(v1::ListProgramsResponse {
            as_of,
            programs: found.into_iter().map(super::convert::program_to_wire).collect(),
        })
    }

    async fn issue_token(&self, request: call::IssueToken) -> Reply<v1::IssueTokenResponse> {
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let (secret, token) = (parse_token(&message.secret)?, parse_token(&message.token)?);
        Programs::new(&self.requests).issue_token(&who, secret, token).await?;
        Ok(v1::IssueTokenResponse { lifetime_ms: super::convert::TOKEN_MS })
    }

    async fn get_grant(&self, request: call::GetGrant) -> Reply<v1::GetGrantResponse> {
        let program = self.require_program(&caller_allowing_token(&request)?).await?;
        let grant = Some(super::convert::grant_to_wire(program.grant));
        Ok(v1::GetGrantResponse {
            program_id: convert::id_to_wire(program.id.as_bytes()),
            grant,
            format_level: self.requests.format_level()?,
        })
    }

    async fn locate_chart(&self, request: call::LocateChart) -> Reply<v1::LocateChartResponse> {
        let actor = self.require_program(&caller_allowing_token(&request)?).await?.actor();
        let patient = convert::patient_id("patient_id", &request.get_ref().patient_id)?;
        let unit = Calls::new(&self.requests).unit_for_chart_write(&actor, patient).await?;
        Ok(v1::LocateChartResponse { unit_id: convert::id_to_wire(unit.as_bytes()) })
    }

    async fn select(&self, request: call::Select) -> Reply<v1::SelectResponse> {
        let caller = caller_allowing_token(&request)?;
        let (selection, extent) = convert_selections::parse_selection(request.get_ref())?;
        self.requests.wait_for_consistency(Consistency::Linearizable).await?;
        let actor = self.require_program(&caller).await?.actor();
        let page = Programs::new(&self.requests).select(actor, selection, extent).await?;
        Ok(convert_selections::page_to_wire(&self.requests, page)?)
    }
}

impl PublicServices {
    async fn require_program(&self, caller: &Caller) -> Reply<super::convert::ProgramRow> {
        Ok(Calls::new(&self.requests).calling_program(caller).await?.ok_or(Error::Denied)?)
    }
}
