//! *Programas*: other software that reaches the clinic through `/fhir`.

use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use plantao_client::services::{LINEARIZABLE, LOCAL, new_secret};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_proto::public::v1::manage_program_request::Step;
use plantao_text::code;

const ROLES: [(&str, &str); 2] =
    [("reception", "Cadastros e agenda"), ("integration", "Cadastros, agenda e prontuários")];

#[derive(Template)]
#[template(path = "programs.html")]
struct ProgramsPage<'a> {
    req: &'a StaffRequest,
    programs: Vec<v1::RegisteredProgram>,
    /// The default grant in the form for a new program.
    usual: v1::ProgramGrant,
}

#[derive(Template)]
#[template(path = "program_secret.html")]
struct NewSecretPage {
    program: v1::RegisteredProgram,
    secret: String,
    origin: String,
    has_gateway: bool,
}

pub(crate) async fn list(req: StaffRequest) -> PageResult {
    let programs = req.client.list_programs(v1::ListProgramsRequest { read: Some(LOCAL) }).await?.programs;
    let [(narrowest_role, _), _] = ROLES;
    let narrowest =
        v1::ProgramGrant { role: narrowest_role.into(), unit_id: req.unit.id.clone(), ..Default::default() };
    let usual = grant_from_form(&req.http.fields).unwrap_or(narrowest);
    req.page("Pessoas", &ProgramsPage { req: &req, programs, usual })
}

pub(crate) async fn change(req: StaffRequest) -> PageResult {
    let answer = match req.http.fields.get("acao") {
        "cadastrar" | "segredo" => issue_secret(&req).await,
        _ => req.run_majority_change(apply_program_action(&req)).await,
    };
    answer.or_show(req, list).await
}

async fn issue_secret(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let fields = &req.http.fields;
    let secret = new_secret()?;
    let (name, step) = if fields.get("acao") == "cadastrar" {
        let country = fields.get("pais").to_uppercase();
        let grant = Some(grant_from_form(fields)?);
        (fields.get("nome"), Step::Register(v1::ProgramRegistration { country, grant, secret: secret.clone() }))
    } else {
        (fields.get("programa"), Step::NewSecret(secret.clone()))
    };
    change_program(req, name, step).await?;
    let all = req.client.list_programs(v1::ListProgramsRequest { read: Some(LINEARIZABLE) }).await?.programs;
    let program = all.into_iter().find(|one| one.name == name.trim()).ok_or_else(Problem::not_found)?;
    let gateway = req.http.app.gateway.origin();
    let has_gateway = gateway.is_some();
    let origin = gateway.unwrap_or_else(|| req.http.origin_for_links());
    req.page("Pessoas", &NewSecretPage { program, secret, origin, has_gateway })
}

async fn apply_program_action(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let step = match fields.get("acao") {
        "alterar" => Step::Regrant(grant_from_form(fields)?),
        "confirmar" => Step::ConfirmVersion(fields.parsed("versao")?),
        "recusar" => Step::Decline(true),
        "encerrar" => Step::End(true),
        _ => return Err(Problem::not_found()),
    };
    change_program(req, fields.get("programa"), step).await?;
    Ok("/programas?salvo=1".to_owned())
}

async fn change_program(req: &StaffRequest, name: &str, step: Step) -> Result<(), Problem> {
    let request = v1::ManageProgramRequest { header: None, name: name.to_owned(), step: Some(step) };
    req.client.manage_program(request).await.map(drop).map_err(|error| match error.code() {
        Some(code::ALREADY_EXISTS) => Problem::refused(
            "Já existe um programa com este nome.",
            "Se o segredo dele se perdeu, clique em Alterar e crie outro.",
        ),
        Some(code::NO_LEGAL_BASIS) => Problem::refused(
            "Enviar dados a outro país exige uma base legal.",
            "Peça ao encarregado de dados para registrá-la em Privacidade, na parte Países.",
        ),
        _ => error.into(),
    })
}

fn grant_from_form(fields: &FormFields) -> Result<v1::ProgramGrant, Problem> {
    let unit_id = if fields.get("alcance") == "rede" { Bytes::new() } else { fields.id("alcance")? };
    Ok(v1::ProgramGrant {
        role: fields.get("perfil").to_owned(),
        unit_id,
        read_only: fields.has("leitura"),
        all_allergies: fields.has("alergias").then(|| fields.get("alergias") == "todas"),
    })
}

impl ProgramsPage<'_> {
    fn may_manage(&self) -> bool {
        self.req.can_decide_as(ClientRole::Manager)
    }

    fn may_confirm(&self) -> bool {
        self.req.has_any_role(&[ClientRole::Manager, ClientRole::Dpo]) && self.req.works_fully()
    }

    fn may_end(&self) -> bool {
        self.req.has_any_role(&[ClientRole::Manager, ClientRole::Operator]) && self.req.works_fully()
    }

    fn in_words(&self, grant: &v1::ProgramGrant) -> String {
        let role = ROLES.iter().find(|(role, _)| *role == grant.role).map_or("", |(_, words)| words);
        let unit = self.req.own_unit(&grant.unit_id).map_or("outra unidade", |unit| &unit.name);
        let reach = if grant.unit_id.is_empty() { "toda a rede" } else { unit };
        let allergies = match grant.all_allergies {
            _ if !reads_charts_of_a_unit(grant) => "",
            Some(true) => ", com as alergias de todas as unidades",
            _ => ", sem as alergias das outras unidades",
        };
        format!("{role} · {reach}{allergies} · {}", if grant.read_only { "só lê" } else { "lê e grava" })
    }
}

fn reads_charts_of_a_unit(grant: &v1::ProgramGrant) -> bool {
    let [_, (chart_role, _)] = ROLES;
    grant.role == chart_role && !grant.unit_id.is_empty()
}

/// Returns the label and CSS class of the program's state.
const fn state_badge(program: &v1::RegisteredProgram) -> (&'static str, &'static str) {
    match program {
        v1::RegisteredProgram { ended: true, .. } => ("Encerrado", "mute"),
        v1::RegisteredProgram { has_access: true, .. } => ("Ativo", "good"),
        v1::RegisteredProgram { proposal: Some(v1::ProgramProposal { has_secret: true, .. }), .. } => {
            ("Aguarda confirmação", "warn")
        }
        _ => ("Precisa de novo segredo", "warn"),
    }
}
