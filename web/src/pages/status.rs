//! The status page *Posso atender?*, and the heartbeat that keeps open pages up to date.

use super::chart_top::current_digest;
use super::claims::ClaimView;
use crate::banner::Banner;
use crate::call::{Answer, Call, Cookie};
use crate::door::{self, Browser};
use crate::sight::ClusterView;
use crate::standing::Standing;
use crate::visit::StaffRequest;
use crate::{unit_links, when};
use askama::Template;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use plantao_proto::public::v1::{BackupDisk, CheckBrowserRequest, backup_progress::Step};
use plantao_text::Lang;
use plantao_text::claims::Claim;
use std::time::Duration;

/// The longest wait of a heartbeat request. `live.js` treats ten seconds without a response as an outage.
const PULSE: Duration = Duration::from_secs(2);
/// This timeout plus [`PULSE`] must stay below the time that `live.js` waits for a response.
const CHART_WAIT_MAX: Duration = Duration::from_secs(3);

#[derive(Template)]
#[template(path = "status.html")]
struct Status<'a> {
    call: &'a Call,
    sight: &'a ClusterView,
    /// A sentence on whether this browser could keep working without this server. Empty while that is unknown.
    readiness: String,
}

impl Status<'_> {
    /// Returns the claims that this server saves and that staff reach it. In an outage, the headline is newer and replaces them.
    fn claims(&self) -> Vec<ClaimView> {
        let is_shown = self.sight.works_fully() && self.call.through().is_none() && !self.call.is_outside();
        let all = self.call.app.address.claims();
        all.iter().filter(|claim| is_shown && claim.kind != Claim::Mail.name()).filter_map(ClaimView::of).collect()
    }

    /// Describes the progress of the running backup.
    fn progress(&self) -> Option<String> {
        let step = match self.sight.progress.step() {
            Step::Unspecified => return None,
            Step::Rereading => "Conferindo o que o disco já tem",
            Step::Copying => "Copiando",
            Step::ReadingBack => "Conferindo o que foi copiado",
            Step::Trial => return Some("Restaurando em teste.".to_owned()),
        };
        Some(format!("{step}: {} %.", self.sight.progress.percent))
    }

    /// Returns the CSS class, the state and the advice for the backup disk.
    fn disk(&self) -> Option<(&'static str, &'static str, &'static str)> {
        Some(match self.sight.disk {
            _ if self.call.through().is_some() => return None,
            BackupDisk::Unspecified => return None,
            BackupDisk::Copying => ("warn", "Backup em andamento", "Não desconecte o disco."),
            BackupDisk::Done if !self.sight.works_fully() => (
                "good",
                "Backup desta unidade concluído",
                "Ele tem o trabalho provisório daqui, mas não o que outras unidades fizeram sem contato. Pode desconectar o disco.",
            ),
            BackupDisk::Done => ("good", "Backup concluído", "Pode desconectar o disco e guardá-lo."),
            BackupDisk::Failed => {
                ("bad", "O backup falhou", "Desconecte o disco e conecte-o de novo. Se falhar outra vez, avise a TI.")
            }
            BackupDisk::Unconfirmed => (
                "bad",
                "O backup não foi feito",
                "A rede foi restaurada, e a TI precisa confirmar este disco. Desconecte-o e avise a TI.",
            ),
            BackupDisk::InUse => ("warn", "Disco de backup em uso", "Não desconecte o disco sem falar com a TI."),
        })
    }
}

pub(super) async fn show(call: Call) -> Answer {
    call.page(None, "Posso atender?", &Status { call: &call, sight: &call.sight, readiness: readiness(&call).await })
}

/// Says whether this browser could fail over. A navigation lacks the service worker's secret, so `live.js` refetches the page.
async fn readiness(call: &Call) -> String {
    const NOT_READY: &str = "Se o computador do Plantão parar, este navegador não continua";
    if let Some(through) = call.through() {
        return format!("Este navegador ({}) está usando outra unidade, pela internet.", through.code);
    }
    let unknown = format!("{NOT_READY}. Instale o certificado e entre uma vez em {}.", call.origin());
    let browser = match (call.app.door.is_open(), Browser::of(&call.head.headers)) {
        _ if call.sight.standing == Standing::Down || call.is_outside() => return String::new(),
        (None, _) => return String::new(),
        (Some(false), _) => return format!("{NOT_READY}: a TI não abriu o acesso de contingência."),
        (Some(true), None) => return unknown,
        (Some(true), Some(_)) if !door::local::reaches_the_door(&call.head.headers) => {
            return format!(
                "{NOT_READY}: ele não alcança o acesso de contingência, ou não confia no certificado desse endereço. Avise a TI."
            );
        }
        (Some(true), Some(browser)) => browser,
    };
    let request = CheckBrowserRequest { browser: browser.id() };
    match door::own_node(&call.sight, PULSE).check_browser(request).await {
        Err(_) => String::new(),
        Ok(answer) if !answer.known => unknown,
        Ok(answer) if answer.lack.is_empty() => {
            format!(
                "Se o computador do Plantão parar, este navegador ({}) continua por meio de outra unidade.",
                door::short_code(&browser.id())
            )
        }
        Ok(answer) => format!("{NOT_READY}: {}.", plantao_text::door::lack(Lang::PtBr, &answer.lack).0),
    }
}

pub(super) async fn root(call: Call) -> Answer {
    let headers = [("content-type", "application/x-pem-file"), ("content-disposition", "attachment")];
    Ok((headers, call.root_pem()?.to_owned()).into_response())
}

pub(super) async fn pulse(call: Call) -> Answer {
    let sight = next_sight(&call, None).await;
    Ok(json(&beat(&call, &sight.version(None), sight.standing)))
}

/// Answers the heartbeat of a signed-in page. The page must clear itself if its user has left or changed.
pub(super) async fn pulse_of_person(call: Call) -> Answer {
    // No node can check the session now, and the open page may be the only agenda left.
    if call.sight.standing == Standing::Down && call.app.desks.get(call.cookie(Cookie::Desk)).is_some() {
        return pulse(call).await;
    }
    let Some(mut visit) = StaffRequest::of(call).await?.filter(|visit| visit.id() == visit.call.fields.get("pessoa"))
    else {
        return Ok(StatusCode::UNAUTHORIZED.into_response());
    };
    visit.call.sight = next_sight(&visit.call, Some(&visit.unit.id)).await;
    let version = visit.call.sight.version_like(Some(&visit.unit.id), visit.call.fields.get("versao"));
    let mut beat = beat(&visit.call, &version, visit.standing());
    if visit.standing() != Standing::Down {
        let banner =
            Banner::of(&visit.call, Some(&visit)).shown.iter().map(Template::render).collect::<Result<_, _>>()?;
        beat["banner"] = unit_links::in_page(banner, &visit.unit.slug).into();
        beat["pending"] = visit.pending().into();
        beat["privacy"] = visit.privacy_tasks.into();
        beat["protection"] = visit.handover_tasks.into();
        beat["copies"] = visit.copy_tasks.into();
        let version = visit.call.fields.id("prontuario").ok().map(|id| visit.call.sight.chart_version(&id));
        if let Some(version) = version.filter(|version| version.as_str() != visit.call.fields.get("visto")) {
            match tokio::time::timeout(CHART_WAIT_MAX, Box::pin(current_digest(&visit))).await {
                Ok(Ok(digest)) => beat["chart"] = serde_json::json!({"digest": digest, "version": version}),
                // Each refusal is audited, so the page must stop asking.
                Ok(Err(problem)) if problem.status.is_client_error() => beat["chart"] = serde_json::json!({}),
                _ => {}
            }
        }
    }
    Ok(json(&beat))
}

/// Waits for the cluster's next state, and returns as soon as the open page's version is outdated.
async fn next_sight(call: &Call, unit: Option<&[u8]>) -> ClusterView {
    let (mut sight, seen) = (call.app.sight.clone(), call.fields.get("versao"));
    drop(tokio::time::timeout(PULSE, sight.wait_for(|sight| sight.version_like(unit, seen) != seen)).await);
    sight.borrow().clone()
}

fn beat(call: &Call, version: &str, standing: Standing) -> serde_json::Value {
    let door = call.app.door.is_open().filter(|_| !call.is_outside());
    let unlocked = call.through().is_some() && call.app.desks.get(call.cookie(Cookie::Desk)).is_some();
    let (tone, word) = (standing.tone(), standing.word());
    serde_json::json!({"version": version, "tone": tone, "word": word, "door": door, "unlocked": unlocked})
}

fn json(beat: &serde_json::Value) -> Response {
    ([("content-type", "application/json")], beat.to_string()).into_response()
}
