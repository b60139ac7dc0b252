//! The file of one incident: its deadline, who is affected, the notices, and all that was done. `write` reads its forms.

mod words;
mod write;

use super::proof::SignedFiles;
use super::words::format_count;
use super::{
    actors, acts_as_officer, alerts, change_as_officer, check_role, csv_response, export_permit, freshest_read_options,
    incidents, privacy_problem, render_page,
};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::common::time;
use crate::session::gaps::describe_reported_gaps;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::BASE64;
use plantao_client::services::LOCAL;
use plantao_fhir::readable::format_date;
use plantao_messages::Lang;
use plantao_net::identity::ClientRole;
use plantao_privacy::{spreadsheets, theft};
use plantao_proto::public::v1::{self, IncidentDecision};

/// The suggested period begins this long before the alert, or before the clinic knew.
const LOOK_BACK_MS: i64 = 24 * 60 * 60 * 1_000;

#[derive(Template)]
#[template(path = "privacy/incident.html")]
struct IncidentPage<'a> {
    req: &'a StaffRequest,
    incident: v1::Incident,
    answer: v1::GetIncidentResponse,
    actors: Vec<v1::KnownActor>,
    /// The names of the current servers and backups.
    places: Vec<String>,
    /// The findings about a theft. Empty unless the incident's scope is a lost server or backup.
    findings: Vec<theft::TheftFinding>,
    is_officer: bool,
}

/// One option of a select or of a group of checkboxes.
struct FormOption {
    value: String,
    caption: String,
    is_chosen: bool,
}

pub(super) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::GetIncidentRequest { read: freshest_read_options(&req), number: req.http.fields.parsed("id")? };
    let mut answer = req.client.with_scan_timeouts().get_incident(request).await.map_err(privacy_problem)?;
    let incident = answer.incident.take().unwrap_or_default();
    let is_officer = acts_as_officer(&req);
    let mut places = Vec::new();
    req.http.fields.suggest_new_id()?;
    if is_officer && incident.closed_ms == 0 {
        prefill_forms(&mut req, &incident).await?;
        let known =
            req.client.get_residency(v1::GetResidencyRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?;
        places.extend(known.places.into_iter().map(|place| place.name));
    }
    let actors = actors::list_actors(&req).await?;
    let mut findings = Vec::new();
    if let Some(theft) = &answer.theft {
        let lost = theft::fetch_lost_server_locks(&req.client, theft).await;
        findings = theft::theft_findings(Lang::PtBr, theft, lost.as_deref(), &|ms| req.zone.date_time(ms));
    }
    let file = IncidentPage { req: &req, incident, answer, actors, places, findings, is_officer };
    render_page(&req, incidents::PATH, &file)
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, write::add_entry(&req)).await.or_show(req, show).await
}

/// Downloads the contacts of the affected patients.
pub(super) async fn download_affected_contacts(req: StaffRequest) -> PageResult {
    let download = async {
        deny_unless(may_list_patients(&req))?;
        req.require_majority()?;
        let number = req.http.fields.parsed("id")?;
        let _permit = export_permit(&req).await?;
        let client = req.client_for_all_units()?.with_scan_timeouts();
        // The incident's page shows the gaps above the link to this file.
        let (patients, _) = plantao_privacy::list_affected_patients(&client, number).await.map_err(privacy_problem)?;
        Ok(csv_response(&req, &format!("afetados-{number}"), spreadsheets::affected_patients_csv(&patients)))
    };
    download.await.or_show(req, show).await
}

fn may_list_patients(req: &StaffRequest) -> bool {
    req.has_role(ClientRole::Dpo) && req.person.unit_ids.is_empty()
}

/// Prefills the forms with the incident's current scope, or else with the alert's.
async fn prefill_forms(req: &mut StaffRequest, incident: &v1::Incident) -> Result<(), Problem> {
    let now = time::now_ms();
    let scope = incident.scope.clone().unwrap_or_default();
    let (actor_ids, from_ms, last_ms) = if scope.actor_ids.is_empty() {
        let alert = if incident.alert == 0 { None } else { alerts::find_alert(req, incident.alert).await? };
        let began_ms = alert.as_ref().map_or(incident.known_ms, |alert| alert.at_ms);
        (Vec::from_iter(alert.map(|alert| alert.actor_id)), began_ms - LOOK_BACK_MS, now)
    } else {
        (scope.actor_ids, scope.from_ms, scope.to_ms - 1)
    };
    let (zone, fields) = (&req.zone, &mut req.http.fields);
    if fields.get("acao") != "identidades" {
        actor_ids.iter().for_each(|id| fields.set_if_empty("quem", id_text(id)));
    }
    fields.set_if_empty("de", zone.datetime_local_value(from_ms));
    fields.set_if_empty("ate", zone.datetime_local_value(last_ms));
    fields.set_if_empty("quando", zone.datetime_local_value(incident.known_ms));
    if scope.lost_place.is_empty() {
        fields.set_if_empty("perdido", zone.datetime_local_value(now));
    } else {
        fields.set_if_empty("perdido", zone.datetime_local_value(scope.to_ms - 1));
        fields.set_if_empty("lugar", scope.lost_place);
        fields.set_if_empty("chaves", if scope.keys_lost { "sim" } else { "nao" });
    }
    Ok(())
}

impl IncidentPage<'_> {
    fn may_edit(&self) -> bool {
        self.is_officer && self.incident.closed_ms == 0
    }

    fn owes_declaration(&self) -> bool {
        !self.incident.declaration_due_day.is_empty()
    }

    /// Returns the parts that the incident's file still lacks, each with the phase whose note would supply it.
    fn missing_parts(&self) -> Vec<(&'static str, &'static str)> {
        self.answer.missing().map(|phase| (words::missing_note_description(phase), words::phase_label(phase))).collect()
    }

    /// Whether the form for `action` is being shown again after a refusal.
    fn was_sent(&self, action: &str) -> bool {
        self.req.http.fields.get("acao") == action
    }

    /// Returns the refused text only for the form that sent it, because several forms have the field `texto`.
    fn text_of(&self, action: &str) -> &str {
        if self.was_sent(action) { self.req.http.fields.get("texto") } else { "" }
    }

    fn next_step(&self) -> String {
        let incident = &self.incident;
        match incidents::parties_to_notify(incident) {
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

    fn incident_facts(&self) -> Vec<(&'static str, String)> {
        let (incident, zone) = (&self.incident, &self.req.zone);
        let describe_notice = |ms| match ms {
            0 if incident.no_notice => "Dispensada: sem risco relevante".to_owned(),
            0 => "Ainda não".to_owned(),
            ms => zone.date_time(ms),
        };
        let stated = |text: &str| if text.is_empty() { "Não informado no inventário" } else { text }.to_owned();
        let mut facts = vec![
            ("Controlador", stated(&self.answer.controller)),
            ("Encarregado de dados", stated(&self.answer.officer)),
            ("A clínica soube em", zone.date_time(incident.known_ms)),
            ("Prazo para comunicar", format_date(&incident.due_day)),
            match incident.closed_ms {
                0 => ("Fase", words::phase_label(incident.phase()).to_owned()),
                ms => ("Encerrado em", zone.date_time(ms)),
            },
            ("Comunicação à ANPD", describe_notice(incident.authority_told_ms)),
            ("Comunicação aos pacientes", describe_notice(incident.patients_told_ms)),
        ];
        if !incident.supplement_due_day.is_empty() {
            facts.push(("Prazo para complementar", format_date(&incident.supplement_due_day)));
        }
        if self.owes_declaration() {
            facts.push(("Prazo da declaração à ANPD", format_date(&incident.declaration_due_day)));
        } else if incident.declared_ms != 0 {
            facts.push(("Declaração à ANPD", zone.date_time(incident.declared_ms)));
        }
        if incident.alert != 0 {
            facts.push(("Origem", format!("Alerta nº {}", incident.alert)));
        }
        facts
    }

    fn scope_text(&self) -> Option<String> {
        Some(words::describe_scope(&self.req.zone, &self.actors, self.incident.scope.as_ref()?))
    }

    fn gap_warning(&self) -> Option<String> {
        Some(describe_reported_gaps(self.req, &self.incident.gaps).join(" ")).filter(|sentences| !sentences.is_empty())
    }

    fn affected_counts(&self) -> [(&'static str, String); 4] {
        let count = self.incident.affected.unwrap_or_default();
        [
            ("Pacientes", count.patients),
            ("Menores de 18 anos", count.minors),
            ("Com 60 anos ou mais", count.elderly),
            ("Sem data de nascimento", count.without_age),
        ]
        .map(|(caption, count)| (caption, format_count(count.into())))
    }

    /// Returns the actors that the scope can name, with the ticked ones first.
    fn actor_choices(&self) -> Vec<FormOption> {
        let choice = |actor: &v1::KnownActor| {
            let value = id_text(&actor.id);
            let about = if actor.program { "programa" } else { &actor.login };
            let caption = format!("{} ({about}{})", actor.name, if actor.ended { ", encerrado" } else { "" });
            FormOption { is_chosen: self.req.http.fields.get_all("quem").any(|id| id == value), value, caption }
        };
        let mut all: Vec<FormOption> = self.actors.iter().map(choice).collect();
        all.sort_by_key(|one| !one.is_chosen);
        all
    }

    fn phases(&self) -> Vec<FormOption> {
        let chosen = self.req.http.fields.get("fase").parse().unwrap_or(self.incident.phase);
        let choice = |phase: v1::IncidentPhase| FormOption {
            value: i32::from(phase).to_string(),
            caption: format!("{}: {}", words::phase_label(phase), words::incident_stage_hint(phase)),
            is_chosen: chosen == i32::from(phase),
        };
        words::PHASES.map(choice).into()
    }

    /// Returns the decisions that are possible in the incident's current state.
    fn decisions(&self) -> Vec<FormOption> {
        let incident = &self.incident;
        let (to_regulator, to_patients) = (incident.authority_told_ms == 0, incident.patients_told_ms == 0);
        let all = [
            (IncidentDecision::AuthorityTold, to_regulator),
            (IncidentDecision::AuthorityToldInPart, to_regulator),
            (IncidentDecision::SupplementSent, !incident.supplement_due_day.is_empty()),
            (IncidentDecision::PatientsTold, to_patients),
            (IncidentDecision::DeclarationSent, self.owes_declaration()),
            (IncidentDecision::NoNotice, to_regulator && to_patients && !incident.no_notice),
        ];
        let choice = |(decision, _): (IncidentDecision, bool)| {
            let value = i32::from(decision).to_string();
            let is_chosen = self.req.http.fields.get("decisao") == value;
            FormOption { value, caption: words::decision_label(decision).to_owned(), is_chosen }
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
        let written = all.into_iter().filter(|(.., text)| !text.is_empty());
        let file_name = |name| format!("incidente-{}-{name}.txt", self.incident.number);
        written.map(|(whom, name, text)| (whom, file_name(name), &text[..], BASE64.encode(text.as_bytes()))).collect()
    }

    fn entry_rows(&self) -> Vec<words::EntryRow<'_>> {
        self.answer.entries.iter().map(|entry| words::entry_row(&self.req.zone, &self.actors, entry)).collect()
    }

    fn signed_files(&self) -> Option<SignedFiles> {
        SignedFiles::from_report(self.req, format!("incidente-{}", self.incident.number), self.answer.report.as_ref())
    }
}
