//! The file of one incident: its deadline, who is affected, the notices, and all that was done. `write` reads its forms.

mod words;
mod write;

use super::proof::Proof;
use super::words::number;
use super::{actors, acts_as_officer, alerts, change_as_officer, check_role, export_turn, freshest, incidents};
use super::{page, problem, spreadsheet};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use data_encoding::BASE64;
use plantao_client::desk::{self, theft};
use plantao_client::identity::Kind;
use plantao_client::readable::day;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, IncidentDecision};
use plantao_text::Lang;

pub(super) const PATH: &str = "/privacidade/incidente";
/// The suggested period begins this long before the alert, or before the clinic knew.
const LOOK_BACK_MS: i64 = 24 * 60 * 60 * 1_000;

#[derive(Template)]
#[template(path = "privacy/incident.html")]
struct File<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    incident: v1::Incident,
    answer: v1::GetIncidentResponse,
    actors: Vec<v1::KnownActor>,
    /// The names of the current servers and backups.
    places: Vec<String>,
    /// The findings about a theft. Empty unless the incident's scope is a lost server or backup.
    findings: Vec<theft::Finding>,
    is_officer: bool,
}

/// An option of a form.
struct Choice {
    value: String,
    caption: String,
    is_chosen: bool,
}

pub(super) fn href(number: u32) -> String {
    format!("{PATH}?id={number}")
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let request = v1::GetIncidentRequest { read: freshest(&visit), number: visit.call.fields.parsed("id")? };
    let mut answer = visit.cluster.patiently().get_incident(request).await.map_err(problem)?;
    let (incident, is_officer) = (answer.incident.take().unwrap_or_default(), acts_as_officer(&visit));
    let mut places = Vec::new();
    visit.call.fields.suggest_new_id()?;
    if is_officer && incident.closed_ms == 0 {
        suggest(&mut visit, &incident).await?;
        let known =
            visit.cluster.get_residency(v1::GetResidencyRequest { read: Some(LOCAL) }).await.map_err(problem)?;
        places.extend(known.places.into_iter().map(|place| place.name));
    }
    let actors = actors::all(&visit).await?;
    let mut findings = Vec::new();
    if let Some(theft) = &answer.theft {
        let lost = theft::lost_computers(&visit.cluster, theft).await;
        findings = theft::findings(Lang::PtBr, theft, lost.as_deref(), &|ms| visit.zone.moment(ms));
    }
    let file =
        File { visit: &visit, fields: &visit.call.fields, incident, answer, actors, places, findings, is_officer };
    page(&visit, incidents::PATH, &file)
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match change_as_officer(&visit, write::add_entry(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// Downloads the contacts of the affected patients.
pub(super) async fn affected(visit: StaffRequest) -> Answer {
    let download = async {
        if !lists_patients(&visit) {
            return Err(Problem::denied());
        }
        visit.check_network()?;
        let (number, _turn) = (visit.call.fields.parsed("id")?, export_turn(&visit).await?);
        let patients = desk::all_affected(&visit.in_whole_network()?.patiently(), number).await.map_err(problem)?;
        Ok(spreadsheet(&visit, &format!("afetados-{number}"), desk::sheets::affected(&patients)))
    };
    match download.await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

fn lists_patients(visit: &StaffRequest) -> bool {
    visit.has_role(Kind::Dpo) && visit.person.unit_ids.is_empty()
}

/// Prefills the forms with the incident's current scope, or else with the alert's.
async fn suggest(visit: &mut StaffRequest, incident: &v1::Incident) -> Result<(), Problem> {
    let now = when::now_ms();
    let scope = incident.scope.clone().unwrap_or_default();
    let (actor_ids, from_ms, last_ms) = if scope.actor_ids.is_empty() {
        let alert = if incident.alert == 0 { None } else { alerts::find(visit, incident.alert).await? };
        let began_ms = alert.as_ref().map_or(incident.known_ms, |alert| alert.at_ms);
        (Vec::from_iter(alert.map(|alert| alert.actor_id)), began_ms - LOOK_BACK_MS, now)
    } else {
        (scope.actor_ids, scope.from_ms, scope.to_ms - 1)
    };
    let (zone, fields) = (&visit.zone, &mut visit.call.fields);
    if fields.get("acao") != "identidades" {
        actor_ids.iter().for_each(|id| fields.suggest("quem", id_text(id)));
    }
    fields.suggest("de", zone.field_moment(from_ms));
    fields.suggest("ate", zone.field_moment(last_ms));
    fields.suggest("quando", zone.field_moment(incident.known_ms));
    if scope.lost_place.is_empty() {
        fields.suggest("perdido", zone.field_moment(now));
    } else {
        fields.suggest("perdido", zone.field_moment(scope.to_ms - 1));
        fields.suggest("lugar", scope.lost_place);
        fields.suggest("chaves", if scope.keys_lost { "sim" } else { "nao" });
    }
    Ok(())
}

impl File<'_> {
    fn changes(&self) -> bool {
        self.is_officer && self.incident.closed_ms == 0
    }

    fn owes_declaration(&self) -> bool {
        !self.incident.declaration_due_day.is_empty()
    }

    /// Returns the parts that the incident's file still lacks, each with the phase whose note would supply it.
    fn missing(&self) -> Vec<(&'static str, &'static str)> {
        self.answer.missing().map(|phase| (words::lack(phase), words::phase(phase))).collect()
    }

    /// Whether the form for `action` is being shown again after a refusal.
    fn was_sent(&self, action: &str) -> bool {
        self.fields.get("acao") == action
    }

    /// Returns the refused text only for the form that sent it, because several forms have the field `texto`.
    fn text_of(&self, action: &str) -> &str {
        if self.was_sent(action) { self.fields.get("texto") } else { "" }
    }

    fn next_step(&self) -> String {
        let incident = &self.incident;
        match incidents::untold(incident) {
            "" if self.owes_declaration() => {
                "Falta declarar à ANPD que os pacientes foram avisados, e por quais meios.".to_owned()
            }
            _ if incident.closed_ms != 0 => "O registro fica guardado, e ainda aceita anotações.".to_owned(),
            _ if incident.scope.is_none() => "O próximo passo é definir quem foi afetado.".to_owned(),
            "" if incident.can_close => "Quando tudo estiver anotado, o encarregado de dados o encerra.".to_owned(),
            "" => "A ANPD espera o complemento da comunicação preliminar.".to_owned(),
            whom => format!("Falta avisar {whom}."),
        }
    }

    fn facts(&self) -> Vec<(&'static str, String)> {
        let (incident, zone) = (&self.incident, &self.visit.zone);
        let told = |ms| match ms {
            0 if incident.no_notice => "Dispensada: sem risco relevante".to_owned(),
            0 => "Ainda não".to_owned(),
            ms => zone.moment(ms),
        };
        let stated = |text: &str| if text.is_empty() { "Não informado no inventário" } else { text }.to_owned();
        let mut facts = vec![
            ("Controlador", stated(&self.answer.controller)),
            ("Encarregado de dados", stated(&self.answer.officer)),
            ("A clínica soube em", zone.moment(incident.known_ms)),
            ("Prazo para comunicar", day(&incident.due_day)),
            match incident.closed_ms {
                0 => ("Fase", words::phase(incident.phase()).to_owned()),
                ms => ("Encerrado em", zone.moment(ms)),
            },
            ("Comunicação à ANPD", told(incident.authority_told_ms)),
            ("Comunicação aos pacientes", told(incident.patients_told_ms)),
        ];
        if !incident.supplement_due_day.is_empty() {
            facts.push(("Prazo para complementar", day(&incident.supplement_due_day)));
        }
        if self.owes_declaration() {
            facts.push(("Prazo da declaração à ANPD", day(&incident.declaration_due_day)));
        } else if incident.declared_ms != 0 {
            facts.push(("Declaração à ANPD", zone.moment(incident.declared_ms)));
        }
        if incident.alert != 0 {
            facts.push(("Origem", format!("Alerta nº {}", incident.alert)));
        }
        facts
    }

    fn scope(&self) -> Option<String> {
        Some(words::scope(&self.visit.zone, &self.actors, self.incident.scope.as_ref()?))
    }

    fn counts(&self) -> [(&'static str, String); 4] {
        let count = self.incident.affected.unwrap_or_default();
        [
            ("Pacientes", count.patients),
            ("Menores de 18 anos", count.minors),
            ("Com 60 anos ou mais", count.elderly),
            ("Sem data de nascimento", count.without_age),
        ]
        .map(|(caption, count)| (caption, number(count.into())))
    }

    /// Returns the actors that the scope can name, with the ticked ones first.
    fn suspects(&self) -> Vec<Choice> {
        let choice = |actor: &v1::KnownActor| {
            let value = id_text(&actor.id);
            let about = if actor.program { "programa" } else { &actor.login };
            let caption = format!("{} ({about}{})", actor.name, if actor.ended { ", encerrado" } else { "" });
            Choice { is_chosen: self.fields.all("quem").any(|id| id == value), value, caption }
        };
        let mut all: Vec<Choice> = self.actors.iter().map(choice).collect();
        all.sort_by_key(|one| !one.is_chosen);
        all
    }

    fn phases(&self) -> Vec<Choice> {
        let chosen = self.fields.get("fase").parse().unwrap_or(self.incident.phase);
        let choice = |phase: v1::IncidentPhase| Choice {
            value: i32::from(phase).to_string(),
            caption: format!("{}: {}", words::phase(phase), words::phase_hint(phase)),
            is_chosen: chosen == i32::from(phase),
        };
        words::PHASES.map(choice).into()
    }

    /// Returns the decisions that are possible in the incident's current state.
    fn decisions(&self) -> Vec<Choice> {
        let incident = &self.incident;
        let (to_authority, to_patients) = (incident.authority_told_ms == 0, incident.patients_told_ms == 0);
        let all = [
            (IncidentDecision::AuthorityTold, to_authority),
            (IncidentDecision::AuthorityToldInPart, to_authority),
            (IncidentDecision::SupplementSent, !incident.supplement_due_day.is_empty()),
            (IncidentDecision::PatientsTold, to_patients),
            (IncidentDecision::DeclarationSent, self.owes_declaration()),
            (IncidentDecision::NoNotice, to_authority && to_patients && !incident.no_notice),
        ];
        let choice = |(decision, _): (IncidentDecision, bool)| {
            let value = i32::from(decision).to_string();
            Choice {
                is_chosen: self.fields.get("decisao") == value,
                value,
                caption: words::decision(decision).to_owned(),
            }
        };
        all.into_iter().filter(|(_, can_follow)| *can_follow).map(choice).collect()
    }

    /// Returns each draft notice's recipient, file name, text, and text in base64.
    fn drafts(&self) -> Vec<(&'static str, String, &str, String)> {
        let all = [
            ("a ANPD", "anpd", &self.answer.authority_draft),
            ("os pacientes", "pacientes", &self.answer.patients_draft),
            ("a declaração", "declaracao", &self.answer.declaration_draft),
        ];
        let (written, number) = (all.into_iter().filter(|(.., text)| !text.is_empty()), self.incident.number);
        written
            .map(|(whom, name, text)| {
                (whom, format!("incidente-{number}-{name}.txt"), text.as_str(), BASE64.encode(text.as_bytes()))
            })
            .collect()
    }

    fn lines(&self) -> Vec<words::Line<'_>> {
        self.answer.entries.iter().map(|entry| words::line(&self.visit.zone, &self.actors, entry)).collect()
    }

    fn proof(&self) -> Option<Proof> {
        Proof::of(self.visit, format!("incidente-{}", self.incident.number), self.answer.report.as_ref())
    }
}
