//! *Programas*: other software that reaches the clinic through `/fhir`.

use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use plantao_client::identity::Kind;
use plantao_client::services::{LINEARIZABLE, LOCAL, secret};
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::manage_program_request::Step;

const ROLES: [(&str, &str); 2] =
    [("reception", "Cadastros e agenda"), ("integration", "Cadastros, agenda e prontuários")];

#[derive(Template)]
#[template(path = "programs.html")]
struct Programs<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    programs: Vec<v1::RegisteredProgram>,
    /// The default grant in the form for a new program.
    usual: v1::ProgramGrant,
}

#[derive(Template)]
#[template(path = "program_secret.html")]
struct Secret {
    program: v1::RegisteredProgram,
    secret: String,
    origin: String,
    has_door: bool,
}

pub(super) async fn list(visit: StaffRequest) -> Answer {
    let fields = &visit.call.fields;
    let programs = visit.cluster.list_programs(v1::ListProgramsRequest { read: Some(LOCAL) }).await?.programs;
    let narrowest = v1::ProgramGrant { role: ROLES[0].0.into(), unit_id: visit.unit.id.clone(), ..Default::default() };
    visit.page("Pessoas", &Programs { visit: &visit, fields, programs, usual: grant(fields).unwrap_or(narrowest) })
}

pub(super) async fn change(visit: StaffRequest) -> Answer {
    let answer = match visit.call.fields.get("acao") {
        "cadastrar" | "segredo" => give_secret(&visit).await,
        _ => visit.change_in_network(write(&visit)).await,
    };
    match answer {
        Err(problem) => list(visit.with(problem)).await,
        done => done,
    }
}

async fn give_secret(visit: &StaffRequest) -> Answer {
    visit.check_network()?;
    let (fields, secret) = (&visit.call.fields, secret()?);
    let (name, step) = if fields.get("acao") == "cadastrar" {
        let (country, grant) = (fields.get("pais").to_uppercase(), Some(grant(fields)?));
        (fields.get("nome"), Step::Register(v1::ProgramRegistration { country, grant, secret: secret.clone() }))
    } else {
        (fields.get("programa"), Step::NewSecret(secret.clone()))
    };
    manage(visit, name, step).await?;
    let all = visit.cluster.list_programs(v1::ListProgramsRequest { read: Some(LINEARIZABLE) }).await?.programs;
    let program = all.into_iter().find(|one| one.name == name.trim()).ok_or_else(Problem::not_found)?;
    let door = visit.call.app.door.origin();
    let (has_door, origin) = (door.is_some(), door.unwrap_or_else(|| visit.call.origin_for_others()));
    visit.page("Pessoas", &Secret { program, secret, origin, has_door })
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    let step = match fields.get("acao") {
        "alterar" => Step::Regrant(grant(fields)?),
        "confirmar" => Step::ConfirmVersion(fields.parsed("versao")?),
        "recusar" => Step::Decline(true),
        "encerrar" => Step::End(true),
        _ => return Err(Problem::not_found()),
    };
    manage(visit, fields.get("programa"), step).await?;
    Ok("/programas?salvo=1".to_owned())
}

async fn manage(visit: &StaffRequest, name: &str, step: Step) -> Result<(), Problem> {
    let request = v1::ManageProgramRequest { header: None, name: name.to_owned(), step: Some(step) };
    let refused = |what, fix| Problem::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix);
    visit.cluster.manage_program(request).await.map(drop).map_err(|error| match error.code() {
        Some(code::ALREADY_EXISTS) => refused(
            "Já existe um programa com este nome.",
            "Se o segredo dele se perdeu, clique em Alterar e crie outro.",
        ),
        Some(code::NO_LEGAL_BASIS) => refused(
            "Enviar dados a outro país exige uma base legal.",
            "Peça ao encarregado de dados para registrá-la em Privacidade, na parte Países.",
        ),
        _ => error.into(),
    })
}

fn grant(fields: &Fields) -> Result<v1::ProgramGrant, Problem> {
    let unit_id = if fields.get("alcance") == "rede" { Bytes::new() } else { fields.id("alcance")? };
    Ok(v1::ProgramGrant {
        role: fields.get("perfil").to_owned(),
        unit_id,
        read_only: fields.has("leitura"),
        all_allergies: fields.has("alergias").then(|| fields.get("alergias") == "todas"),
    })
}

impl Programs<'_> {
    fn manages(&self) -> bool {
        self.visit.has_role(Kind::Manager) && self.visit.works_fully()
    }

    fn confirms(&self) -> bool {
        self.visit.has_any_role(&[Kind::Manager, Kind::Dpo]) && self.visit.works_fully()
    }

    fn ends(&self) -> bool {
        self.visit.has_any_role(&[Kind::Manager, Kind::Operator]) && self.visit.works_fully()
    }

    fn in_words(&self, grant: &v1::ProgramGrant) -> String {
        let role = ROLES.iter().find(|(role, _)| *role == grant.role).map_or("", |(_, words)| words);
        let unit =
            self.visit.units.iter().find(|unit| unit.id == grant.unit_id).map_or("outra unidade", |unit| &unit.name);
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
    grant.role == ROLES[1].0 && !grant.unit_id.is_empty()
}

/// Returns the label and CSS class of the program's state.
const fn state(program: &v1::RegisteredProgram) -> (&'static str, &'static str) {
    match program {
        v1::RegisteredProgram { ended: true, .. } => ("Encerrado", "mute"),
        v1::RegisteredProgram { has_access: true, .. } => ("Ativo", "good"),
        v1::RegisteredProgram { proposal: Some(v1::ProgramProposal { has_secret: true, .. }), .. } => {
            ("Aguarda confirmação", "warn")
        }
        _ => ("Precisa de novo segredo", "warn"),
    }
}
