//! The status page *Posso atender?*, and the heartbeat that keeps open pages up to date.

use crate::cluster::service_state::ServiceState;
use crate::cluster::view::{ClusterView, own_node};
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::gateway;
use crate::gateway::BrowserId;
use crate::pages::chart::alerts::current_alerts_digest;
use crate::pages::shared::claims::ClaimView;
use crate::session::banner::Banner;
use crate::session::browser_request::BrowserRequest;
use crate::session::staff_request::StaffRequest;
use crate::session::unit_links;
use askama::Template;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use plantao_messages::Lang;
use plantao_messages::claims::Claim;
use plantao_proto::public::v1::{BackupDisk, CheckBrowserRequest, backup_progress::Step};
use std::time::Duration;

/// The longest wait of a heartbeat request. `live.js` treats ten seconds without a response as an outage.
const HEARTBEAT_WAIT: Duration = Duration::from_secs(2);
/// This timeout plus [`HEARTBEAT_WAIT`] must stay below the time that `live.js` waits for a response.
const CHART_WAIT_MAX: Duration = Duration::from_secs(3);

#[derive(Template)]
#[template(path = "status.html")]
struct StatusPage<'a> {
    http: &'a BrowserRequest,
    cluster_view: &'a ClusterView,
    /// A sentence on whether this browser could keep working without this server. Empty while that is unknown.
    readiness: String,
}

impl StatusPage<'_> {
    /// Returns the claims that this server saves and that staff reach it. In an outage, the headline is newer and replaces them.
    fn claims(&self) -> Vec<ClaimView> {
        let is_shown =
            self.cluster_view.works_fully() && self.http.gateway_client().is_none() && !self.http.is_outside();
        let all = self.http.app.address.claims();
        let shown = all.iter().filter(|claim| is_shown && claim.kind != Claim::Mail.name());
        shown.filter_map(ClaimView::from_claim).collect()
    }

    /// Describes the progress of the running backup.
    fn backup_progress(&self) -> Option<String> {
        let step = match self.cluster_view.progress.step() {
            Step::Unspecified => return None,
            Step::Rereading => "Conferindo o que o disco já tem",
            Step::Copying => "Copiando",
            Step::ReadingBack => "Conferindo o que foi copiado",
            Step::Trial => return Some("Restaurando em teste.".to_owned()),
        };
        Some(format!("{step}: {} %.", self.cluster_view.progress.percent))
    }

    /// Returns the CSS class, the state and the advice for the backup disk.
    fn backup_disk_status(&self) -> Option<(&'static str, &'static str, &'static str)> {
        Some(match self.cluster_view.disk {
            _ if self.http.gateway_client().is_some() => return None,
            BackupDisk::Unspecified => return None,
            BackupDisk::Copying => ("warn", "Backup em andamento", "Não desconecte o disco."),
            BackupDisk::Done if !self.cluster_view.works_fully() => (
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

pub(crate) async fn show(mut http: BrowserRequest) -> PageResult {
    // The service stopped while the person was waiting for a save. The status stays 200, so that `live.js` keeps refreshing the page.
    if http.fields.has("conferir") {
        http.problem = Some(Problem { status: StatusCode::OK, ..Problem::maybe_saved() });
    }
    let readiness = failover_readiness(&http).await;
    http.page(None, "Posso atender?", &StatusPage { http: &http, cluster_view: &http.cluster_view, readiness })
}

/// Says whether this browser could fail over. A navigation lacks the service worker's secret, so `live.js` refetches the page.
async fn failover_readiness(http: &BrowserRequest) -> String {
    const NOT_READY: &str = "Se o computador do Plantão parar, este navegador não continua";
    if let Some(gateway_client) = http.gateway_client() {
        return format!("Este navegador ({}) está usando outra unidade, pela internet.", gateway_client.code);
    }
    let unknown = format!("{NOT_READY}. Instale o certificado e entre uma vez em {}.", http.origin());
    let browser = match (http.app.gateway.is_enabled(), BrowserId::from_headers(&http.head.headers)) {
        _ if http.cluster_view.service_state == ServiceState::Down || http.is_outside() => return String::new(),
        (None, _) => return String::new(),
        (Some(false), _) => return format!("{NOT_READY}: a TI não abriu o acesso de contingência."),
        (Some(true), None) => return unknown,
        (Some(true), Some(_)) if !gateway::browser::reaches_gateway(&http.head.headers) => {
            return format!(
                "{NOT_READY}: ele não alcança o acesso de contingência, ou não confia no certificado desse endereço. Avise a TI."
            );
        }
        (Some(true), Some(browser)) => browser,
    };
    let request = CheckBrowserRequest { browser: browser.id() };
    match own_node(&http.cluster_view, HEARTBEAT_WAIT).check_browser(request).await {
        Err(_) => String::new(),
        Ok(answer) if !answer.known => unknown,
        Ok(answer) if answer.lack.is_empty() => {
            let code = gateway::short_code(&browser.id());
            format!("Se o computador do Plantão parar, este navegador ({code}) continua por meio de outra unidade.")
        }
        Ok(answer) => {
            format!("{NOT_READY}: {}.", plantao_messages::gateway::problem_and_remedy(Lang::PtBr, &answer.lack).0)
        }
    }
}

pub(crate) async fn download_root_certificate(http: BrowserRequest) -> PageResult {
    let headers = [("content-type", "application/x-pem-file"), ("content-disposition", "attachment")];
    Ok((headers, http.root_pem()?.to_owned()).into_response())
}

pub(crate) async fn heartbeat(http: BrowserRequest) -> PageResult {
    let cluster_view = wait_for_view_change(&http, None).await;
    Ok(json_response(&heartbeat_body(&http, &cluster_view.version(None), cluster_view.service_state)))
}

/// Answers the heartbeat of a signed-in page. The page must clear itself if its user has left or changed.
pub(crate) async fn answer_signed_in_heartbeat(http: BrowserRequest) -> PageResult {
    // No node can check the session now, and the open page may be the only agenda left.
    if http.cluster_view.service_state == ServiceState::Down && http.has_unlocked_session() {
        return heartbeat(http).await;
    }
    let Some(mut req) = StaffRequest::authenticate(http).await?.filter(|req| req.id() == req.http.fields.get("pessoa"))
    else {
        return Ok(StatusCode::UNAUTHORIZED.into_response());
    };
    req.http.cluster_view = wait_for_view_change(&req.http, Some(&req.unit.id)).await;
    let version = req.http.cluster_view.current_page_version(Some(&req.unit.id), req.http.fields.get("versao"));
    let mut heartbeat_body = heartbeat_body(&req.http, &version, req.service_state());
    if req.service_state() != ServiceState::Down {
        let banner = Banner::new(&req.http, Some(&req)).shown.iter().map(Template::render).collect::<Result<_, _>>()?;
        heartbeat_body["banner"] = unit_links::add_unit_to_page(banner, &req.unit.slug).into();
        heartbeat_body["pending"] = req.pending_count().into();
        heartbeat_body["privacy"] = req.privacy_tasks.into();
        heartbeat_body["protection"] = req.handover_tasks.into();
        heartbeat_body["copies"] = req.copy_tasks.into();
        let version = req.http.fields.id("prontuario").ok().map(|id| req.http.cluster_view.chart_version(&id));
        if let Some(version) = version.filter(|version| version.as_str() != req.http.fields.get("visto")) {
            match tokio::time::timeout(CHART_WAIT_MAX, Box::pin(current_alerts_digest(&req))).await {
                Ok(Ok(digest)) => heartbeat_body["chart"] = serde_json::json!({"digest": digest, "version": version}),
                // Each refusal is audited, so the page must stop asking.
                Ok(Err(problem)) if problem.status.is_client_error() => heartbeat_body["chart"] = serde_json::json!({}),
                _ => {}
            }
        }
    }
    Ok(json_response(&heartbeat_body))
}

/// Waits for the cluster's next state, and returns as soon as the open page's version is outdated.
async fn wait_for_view_change(http: &BrowserRequest, unit: Option<&[u8]>) -> ClusterView {
    let mut cluster_view = http.app.cluster_view.clone();
    let seen = http.fields.get("versao");
    let change = cluster_view.wait_for(|view| view.current_page_version(unit, seen) != seen);
    drop(tokio::time::timeout(HEARTBEAT_WAIT, change).await);
    cluster_view.borrow().clone()
}

fn heartbeat_body(http: &BrowserRequest, version: &str, service_state: ServiceState) -> serde_json::Value {
    let gateway = http.app.gateway.is_enabled().filter(|_| !http.is_outside());
    let unlocked = http.gateway_client().is_some() && http.has_unlocked_session();
    let tone = service_state.css_class();
    let word = service_state.headline();
    serde_json::json!({"version": version, "tone": tone, "word": word, "door": gateway, "unlocked": unlocked})
}

fn json_response(heartbeat_body: &serde_json::Value) -> Response {
    ([("content-type", "application/json")], heartbeat_body.to_string()).into_response()
}
