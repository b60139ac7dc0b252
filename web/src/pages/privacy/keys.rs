//! *Chaves*: a manager confirms or cancels the key rotation that an operator has proposed.

use super::staff::StaffNames;
use super::{check_acknowledged, check_role, privacy_problem, render_page, run_privacy_change, words};
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::response::{IntoResponse as _, Redirect};
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, RotationCause, RotationStage};
use plantao_text::code;

pub(super) const PATH: &str = "/privacidade/chaves";

#[derive(Template)]
#[template(path = "privacy/keys.html")]
struct KeysPage<'a> {
    req: &'a StaffRequest,
    keys: v1::Keys,
    staff: StaffNames,
}

pub(super) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let reading = async {
        let privacy =
            req.client.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?;
        Ok::<_, Problem>((privacy.keys.unwrap_or_default(), StaffNames::read(&req).await?))
    };
    match reading.await {
        Ok((keys, staff)) => render_page(&req, PATH, &KeysPage { req: &req, keys, staff }),
        // The switch to the new keys ends every session, often while this page loads after the confirmation.
        Err(problem) if problem.code == Some(code::NO_SESSION) => Ok(Redirect::to("/entrar").into_response()),
        Err(problem) => Err(problem),
    }
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    run_privacy_change(&req, decide_rotation(&req)).await.or_show(req, show).await
}

/// The form names the rotation that the person saw, so it never confirms a later one.
async fn decide_rotation(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let rotation_id = HEXLOWER.decode(fields.get("troca").as_bytes()).map_err(|_| Problem::bad_field("troca"))?.into();
    match fields.get("acao") {
        "confirmar" => {
            check_acknowledged(req)?;
            req.client.confirm_rotation(v1::ConfirmRotationRequest { header: None, rotation_id }).await
        }
        "cancelar" => req.client.cancel_rotation(v1::CancelRotationRequest { header: None, rotation_id }).await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(privacy_problem)?;
    Ok(PATH.to_owned())
}

/// Returns the label and CSS class of the rotation's stage.
pub(super) fn stage_badge(rotation: &v1::Rotation) -> (String, &'static str) {
    match rotation.stage() {
        RotationStage::AwaitsPaper => ("Aguarda a TI".into(), "booked"),
        RotationStage::AwaitsManager => ("Aguarda um gestor".into(), "warn"),
        RotationStage::Waiting if rotation.minutes_left > 0 => {
            (format!("Confirmada, {}", words::time_left(rotation.minutes_left)), "booked")
        }
        RotationStage::Waiting => ("Confirmada, acontece em instantes".into(), "booked"),
        RotationStage::Rewrapping => ("Chaves novas em uso, terminando".into(), "booked"),
        RotationStage::Done => ("Concluída".into(), "good"),
        RotationStage::Cancelled => ("Cancelada".into(), "mute"),
        RotationStage::Unspecified => ("Sem informação".into(), "mute"),
    }
}

fn id(rotation: &v1::Rotation) -> String {
    HEXLOWER.encode(&rotation.id)
}

/// Returns the code that the manager compares with the operator's.
fn comparison_code(rotation: &v1::Rotation) -> String {
    id(rotation).chars().take(8).collect()
}

fn is_undecided(rotation: &v1::Rotation) -> bool {
    matches!(rotation.stage(), RotationStage::AwaitsPaper | RotationStage::AwaitsManager | RotationStage::Waiting)
}

impl KeysPage<'_> {
    fn may_confirm(&self, rotation: &v1::Rotation) -> bool {
        self.req.can_decide_as(ClientRole::Manager) && rotation.stage() == RotationStage::AwaitsManager
    }

    fn rotation_facts(&self, rotation: &v1::Rotation) -> Vec<(&'static str, String)> {
        let zone = &self.req.zone;
        let proposer = self.staff.find(&rotation.proposed_by).unwrap_or("TI, com um certificado de operador");
        let cause = match rotation.cause() {
            RotationCause::Exposed => {
                "As chaves podem ter vazado: roubo, saída de alguém da TI ou chave de recuperação exposta"
            }
            RotationCause::NotExposed => "Só a chave de recuperação muda. Segundo a TI, nada foi roubado nem visto",
            RotationCause::PaperLost => "A chave de recuperação foi perdida",
            RotationCause::StickLost => "O pendrive da autoridade certificadora foi perdido",
            RotationCause::Unspecified => "Não informado",
        };
        let mut facts = vec![
            ("Pedida por", format!("{proposer}, em {}", zone.date_time(rotation.proposed_ms))),
            ("Motivo", cause.to_owned()),
        ];
        if is_undecided(rotation) {
            let units: Vec<&str> = self.keys.units.iter().map(|unit| unit.name.as_str()).collect();
            facts.push(("Computadores que recebem a chave nova", units.join(", ")));
        }
        if !rotation.confirmed_by.is_empty() {
            facts.push(("Confirmada por", self.staff.name(&rotation.confirmed_by)));
        }
        if rotation.ended_ms != 0 {
            let what = if rotation.stage() == RotationStage::Cancelled { "Cancelada em" } else { "Chaves trocadas em" };
            facts.push((what, zone.date_time(rotation.ended_ms)));
        }
        if !rotation.unpurged_nodes.is_empty() {
            facts.push(("Computadores que ainda guardam as chaves antigas", rotation.unpurged_nodes.join(", ")));
        }
        if !rotation.outdated_copies.is_empty() {
            let labels = Vec::from_iter(rotation.outdated.iter().map(|copy| copy.label.clone()));
            let copies = if labels.is_empty() { &rotation.outdated_copies } else { &labels };
            facts.push(("Backups que ainda dependem de uma chave de recuperação antiga", copies.join(", ")));
        }
        facts
    }
}
