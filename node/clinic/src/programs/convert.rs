//! Converts registered programs, and the requests that manage them.

pub(super) use plantao_node_rules::clinic::people::programs::{ProgramRow, TOKEN_MS};

use super::{ProgramDetails, Programs};
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_optional, role_name, unit_id};
use crate::grpc::credentials::secret_digest;
use crate::grpc::validate::check_single_line_text;
use crate::pipeline::{Draft, Requests, role_of};
use crate::privacy::service::convert_duties::parse_country;
use plantao_node_rules::Command;
use plantao_node_rules::clinic::people::programs::{ManageProgram, ProgramGrant, ProgramStep};
use plantao_proto::public::v1;
use plantao_proto::public::v1::manage_program_request::Step;
use plantao_text::Phrase;

pub(super) fn manage_program_draft(requests: &Requests, request: &v1::ManageProgramRequest) -> ApiResult<Draft> {
    let (id, name) =
        Programs::new(requests).program_id_and_profile(&check_single_line_text("name", request.name.trim(), 3, 60)?)?;
    let step = match &request.step {
        Some(Step::Register(new)) => {
            let mut grant = parse_grant(&new.grant.clone().unwrap_or_default())?;
            let secret = secret_digest(&new.secret)?;
            grant.all_allergies.get_or_insert(true);
            ProgramStep::Register { name, country: parse_country(&new.country)?, grant, secret }
        }
        Some(Step::NewSecret(secret)) => ProgramStep::NewSecret(secret_digest(secret)?),
        Some(Step::Regrant(asked)) => ProgramStep::Regrant(parse_grant(asked)?),
        Some(Step::ConfirmVersion(version)) => ProgramStep::Confirm(*version),
        Some(Step::Decline(true)) => ProgramStep::Decline,
        Some(Step::End(true)) => ProgramStep::End,
        _ => return invalid("step", Phrase("request-missing")),
    };
    Ok(Draft::Plain(Command::ManageProgram(ManageProgram(id, step))))
}

fn parse_grant(asked: &v1::ProgramGrant) -> ApiResult<ProgramGrant> {
    let Some(role) = asked.role.parse().ok().and_then(role_of) else {
        return invalid("role", Phrase("service-must-integration-or-reception"));
    };
    Ok(ProgramGrant {
        role,
        unit: parse_optional(&asked.unit_id, |id| unit_id("unit_id", id))?,
        is_read_only: asked.read_only,
        all_allergies: asked.all_allergies,
    })
}

pub(super) fn grant_to_wire(grant: ProgramGrant) -> v1::ProgramGrant {
    let unit_id = grant.unit.map(|unit| id_to_wire(unit.as_bytes())).unwrap_or_default();
    let role = role_name(grant.role).to_owned();
    v1::ProgramGrant { role, unit_id, read_only: grant.is_read_only, all_allergies: grant.all_allergies }
}

pub(super) fn program_to_wire(details: ProgramDetails) -> v1::RegisteredProgram {
    let ProgramDetails { row, name, proposer, has_access } = details;
    let proposal = row.proposal.map(|proposed| v1::ProgramProposal {
        grant: Some(grant_to_wire(proposed.grant)),
        has_secret: proposed.secret.is_some(),
        by_id: id_to_wire(proposed.by.id.as_bytes()),
        by_name: proposer,
    });
    v1::RegisteredProgram {
        id: id_to_wire(row.id.as_bytes()),
        version: row.version,
        name,
        country: row.country,
        grant: Some(grant_to_wire(row.grant)),
        proposal,
        has_access,
        needs_new_secret: has_access && row.is_exposed.is_some(),
        ended: row.is_ended,
        used_ms: row.used_at.millis(),
    }
}
