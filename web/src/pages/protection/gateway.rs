//! The gateway section of *Proteção*: whether each unit's staff could keep working if its server stopped, and in which browsers.

use crate::common::problem::{Problem, refuse_if};
use crate::gateway::short_code;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_messages::gateway::UNPROVED;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "protection_door.html")]
pub(super) struct GatewaySection<'a> {
    req: &'a StaffRequest,
    units: Vec<v1::StaffedUnit>,
    /// The known browsers, with the suspended ones first.
    browsers: Vec<v1::Browser>,
    devices: Vec<v1::Device>,
}

impl<'a> GatewaySection<'a> {
    /// Returns `None` if the node does not answer.
    pub(super) async fn read(req: &'a StaffRequest) -> Option<Self> {
        let v1::ListBrowsersResponse { units, mut browsers, devices } =
            req.client.list_browsers(v1::ListBrowsersRequest {}).await.ok()?;
        browsers.sort_by_key(|browser| (!browser.suspended, browser.node_name.clone(), -browser.signed_in_ms));
        Some(Self { req, units, browsers, devices })
    }

    /// Returns the browsers that use this server and must keep working in an outage.
    pub(super) fn required_devices_at(&self, node: &str) -> impl Iterator<Item = &v1::Device> {
        self.devices.iter().filter(move |device| device.node_name == node && !device.excused)
    }

    fn may_decide(&self) -> bool {
        self.req.has_role(ClientRole::Manager)
    }

    /// A rehearsal can be started only from the web app of the unit that rehearses.
    fn can_rehearse(&self) -> bool {
        let http = &self.req.http;
        let is_ready = self.units.iter().any(|unit| {
            unit.node_name == http.cluster_view.name && ["", "unready-browser", UNPROVED].contains(&unit.lack.as_str())
        });
        self.may_decide() && is_ready && http.gateway_client().is_none() && !http.app.gateway.is_rehearsing()
    }

    fn suspended_count(&self) -> usize {
        self.browsers.iter().filter(|browser| browser.suspended).count()
    }
}

fn hexadecimal(id: &[u8]) -> String {
    HEXLOWER.encode(id)
}

/// Handles this section's forms. Returns `None` if the form belongs to another section.
pub(super) async fn handle_gateway_form(req: &StaffRequest) -> Option<Result<String, Problem>> {
    Some(match req.http.fields.get("acao") {
        "ensaiar" => start_rehearsal(req).await,
        "dispensar" | "contar" => excuse_device(req).await,
        "manter" | "encerrar" => readmit_or_end_browsers(req).await,
        _ => return None,
    })
}

async fn start_rehearsal(req: &StaffRequest) -> Result<String, Problem> {
    if !GatewaySection::read(req).await.is_some_and(|section| section.can_rehearse()) {
        return Err(Problem::conflict("O ensaio não pode começar agora.", "Veja na linha desta unidade o que falta."));
    }
    req.http.app.gateway.start_rehearsal();
    Ok("/protecao?ensaio=1".to_owned())
}

async fn excuse_device(req: &StaffRequest) -> Result<String, Problem> {
    let (fields, gateway) = (&req.http.fields, &req.http.app.gateway);
    let id = HEXLOWER.decode(fields.get("aparelho").as_bytes()).map_err(|_| Problem::bad_field("aparelho"))?;
    let excused = fields.get("acao") == "dispensar";
    req.client.excuse_device(v1::ExcuseDeviceRequest { header: None, device: id.clone().into(), excused }).await?;
    gateway.forget_device(&id);
    Ok("/protecao?salvo=1".to_owned())
}

async fn readmit_or_end_browsers(req: &StaffRequest) -> Result<String, Problem> {
    let ids = req.http.fields.get_all("navegador").map(|id| HEXLOWER.decode(id.as_bytes()).ok().map(Into::into));
    let browsers: Vec<_> = ids.collect::<Option<_>>().ok_or_else(|| Problem::bad_field("navegador"))?;
    refuse_if(browsers.is_empty(), "Marque pelo menos um navegador.")?;
    let keep = req.http.fields.get("acao") == "manter";
    req.client.judge_browsers(v1::JudgeBrowsersRequest { header: None, browsers, keep }).await?;
    Ok("/protecao?salvo=1".to_owned())
}
