//! The report of an erasure: which nodes, disks and buckets are clean, and what is left to do.

use super::erasure;
use crate::common::fields::id_text;
use crate::common::problem::PageResult;
use crate::common::time;
use crate::pages::privacy::proof::SignedFiles;
use crate::pages::privacy::staff::StaffNames;
use crate::pages::privacy::words::pluralize;
use crate::pages::privacy::{check_role, privacy_problem, render_page, words};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1::{self, ErasureStage, PlaceKind, PlaceState};

#[derive(Template)]
#[template(path = "privacy/report.html")]
struct ErasureReportPage<'a> {
    req: &'a StaffRequest,
    erasure: &'a v1::Erasure,
    answer: &'a v1::GetErasureReportResponse,
    facts: Vec<(&'static str, String)>,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    // Evidence must be complete, so it does not come from a node that is cut off.
    req.require_majority()?;
    let number = req.http.fields.parsed("id")?;
    if erasure::find_erasure(&req, number).await?.stage() != ErasureStage::Erased {
        return erasure::show(req).await;
    }
    let request = v1::GetErasureReportRequest { read: Some(LINEARIZABLE), number };
    let answer = &req.client.get_erasure_report(request).await.map_err(privacy_problem)?;
    let erasure = &answer.erasure.clone().unwrap_or_default();
    let mut facts = erasure::erasure_facts(&req, &StaffNames::read(&req).await?, erasure);
    facts.push(("Relatório emitido em", req.zone.date_time(time::now_ms())));
    render_page(&req, erasure::LIST_PATH, &ErasureReportPage { req: &req, erasure, answer, facts })
}

impl ErasureReportPage<'_> {
    fn signed_files(&self) -> SignedFiles {
        let v1::GetErasureReportResponse { report, signature, public_key_pem, .. } = self.answer;
        SignedFiles::new(format!("eliminacao-{}", self.erasure.number), report, signature, public_key_pem)
    }

    fn title(&self) -> String {
        match self.answer.places.iter().filter(|place| place.state() == PlaceState::Waiting).count() {
            _ if self.answer.complete && self.answer.places.iter().any(|place| place.state() == PlaceState::Stolen) => {
                "Eliminação concluída, menos nas cópias furtadas ou perdidas".to_owned()
            }
            _ if self.answer.complete => "Eliminação concluída em todas as cópias".to_owned(),
            0 => "Dados eliminados, falta descartar pendências".to_owned(),
            waiting => {
                format!("Dados eliminados, {}", pluralize(waiting, "cópia aguarda limpeza", "cópias aguardam limpeza"))
            }
        }
    }

    /// Returns each patient's id with the description of their last chart entry.
    fn patients(&self) -> Vec<(String, String)> {
        let retention = |one: &v1::ErasurePatient| words::last_entry(&self.req.zone, one.has_chart, one.last_entry_ms);
        self.erasure.patients.iter().map(|one| (id_text(&one.patient_id), retention(one))).collect()
    }
}

fn kind(place: &v1::ErasurePlace) -> &'static str {
    match (place.kind(), place.in_use) {
        (PlaceKind::Node, true) => "computador da rede",
        (PlaceKind::Node, false) => "computador removido da rede",
        (PlaceKind::Disk, true) => "disco de backup",
        (PlaceKind::Disk, false) => "disco de backup fora de uso",
        (PlaceKind::Bucket, true) => "backup na nuvem",
        (PlaceKind::Bucket, false) => "backup na nuvem fora de uso",
        (PlaceKind::Unspecified, _) => "outra cópia",
    }
}

/// Returns the label and CSS class of the location's state.
fn state_badge(place: &v1::ErasurePlace) -> (&'static str, &'static str) {
    match place.state() {
        PlaceState::Clean => ("Limpo", "good"),
        PlaceState::Destroyed => ("Destruído", "good"),
        PlaceState::Stolen => ("Furtado ou perdido", "warn"),
        PlaceState::Waiting => ("Aguardando", "warn"),
        PlaceState::Unspecified => ("Sem informação", "mute"),
    }
}

/// Says since when the location has been clean, or else what to do.
fn advice(req: &StaffRequest, place: &v1::ErasurePlace) -> String {
    let since = req.zone.date_time(place.since_ms);
    match (place.state(), place.kind()) {
        (PlaceState::Clean, _) if place.chunks_left > 0 => {
            return format!("Desde {since}. Restam partes de fotos ou documentos, que nenhuma chave abre e que o computador apaga sozinho.");
        }
        (PlaceState::Clean, _) => return format!("Desde {since}."),
        (PlaceState::Destroyed, _) => return format!("A TI declarou a destruição em {since}."),
        (PlaceState::Stolen, _) => {
            return format!("A TI declarou o furto ou a perda em {since}. Ninguém consegue limpar esta cópia, que pode ter os dados.");
        }
        _ if !place.in_use => "Peça à TI que destrua esta cópia e declare a destruição, ou que declare o furto.",
        (_, PlaceKind::Node) => "Ele se limpa sozinho quando está ligado e conectado. Se passar de 24 horas, avise a TI.",
        (_, PlaceKind::Disk) if place.updated_ms != 0 => "Ele já foi atualizado, mas guarda cada arquivo por 30 dias. Depois disso, a TI o limpa com plantao backup attach.",
        (_, PlaceKind::Disk) => "Faça um backup neste disco agora, e outro depois de 31 dias.",
        _ => "Os backups automáticos o limpam cerca de 31 dias depois da eliminação. Se passar disso, avise a TI.",
    }
    .to_owned()
}
