//! The gateway section of *Proteção*: whether each unit's staff could keep working if its server stopped, and in which browsers.

use crate::door::short_code;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use data_encoding::HEXLOWER;
use plantao_client::identity::Kind;
use plantao_proto::public::v1;
use plantao_text::door::UNPROVED;

#[derive(Template)]
#[template(path = "protection_door.html")]
pub(super) struct Section<'a> {
    visit: &'a StaffRequest,
    units: Vec<v1::StaffedUnit>,
    /// The known browsers, with the suspended ones first.
    browsers: Vec<v1::Browser>,
    devices: Vec<v1::Device>,
}

impl<'a> Section<'a> {
    /// Returns `None` if the node does not answer.
    pub(super) async fn of(visit: &'a StaffRequest) -> Option<Self> {
        let v1::ListBrowsersResponse { units, mut browsers, devices } =
            visit.cluster.list_browsers(v1::ListBrowsersRequest {}).await.ok()?;
        browsers.sort_by(|one, other| {
            let key = |browser: &v1::Browser| (!browser.suspended, browser.node_name.clone(), -browser.signed_in_ms);
            key(one).cmp(&key(other))
        });
        Some(Self { visit, units, browsers, devices })
    }

    /// Returns the browsers that use this server and must keep working in an outage.
    pub(super) fn needed_at(&self, node: &str) -> impl Iterator<Item = &v1::Device> {
        self.devices.iter().filter(move |device| device.node_name == node && !device.excused)
    }

    fn decides(&self) -> bool {
        self.visit.has_role(Kind::Manager)
    }

    /// A rehearsal can be started only from the web app of the unit that rehearses.
    fn can_rehearse(&self) -> bool {
        let call = &self.visit.call;
        let is_ready = self.units.iter().any(|unit| {
            unit.node_name == call.sight.name && ["", "unready-browser", UNPROVED].contains(&unit.lack.as_str())
        });
        self.decides() && is_ready && call.through().is_none() && !call.app.door.is_rehearsing()
    }

    fn suspended(&self) -> usize {
        self.browsers.iter().filter(|browser| browser.suspended).count()
    }
}

fn hexadecimal(id: &[u8]) -> String {
    HEXLOWER.encode(id)
}

/// Handles this section's forms. Returns `None` if the form belongs to another section.
pub(super) async fn change(visit: &StaffRequest) -> Option<Result<String, Problem>> {
    Some(match visit.call.fields.get("acao") {
        "ensaiar" => rehearse(visit).await,
        "dispensar" | "contar" => excuse(visit).await,
        "manter" => judge(visit, true).await,
        "encerrar" => judge(visit, false).await,
        _ => return None,
    })
}

async fn rehearse(visit: &StaffRequest) -> Result<String, Problem> {
    if !Section::of(visit).await.is_some_and(|section| section.can_rehearse()) {
        return Err(Problem::new(
            StatusCode::CONFLICT,
            "O ensaio não pode começar agora.",
            "Veja na linha desta unidade o que falta.",
        ));
    }
    visit.call.app.door.rehearse();
    Ok("/protecao?ensaio=1".to_owned())
}

async fn excuse(visit: &StaffRequest) -> Result<String, Problem> {
    let (fields, door) = (&visit.call.fields, &visit.call.app.door);
    let id = HEXLOWER.decode(fields.get("aparelho").as_bytes()).map_err(|_| Problem::field("aparelho"))?;
    let excused = fields.get("acao") == "dispensar";
    visit.cluster.excuse_device(v1::ExcuseDeviceRequest { header: None, device: id.clone().into(), excused }).await?;
    door.forget_device(&id);
    Ok("/protecao?salvo=1".to_owned())
}

async fn judge(visit: &StaffRequest, keep: bool) -> Result<String, Problem> {
    let ids = visit.call.fields.all("navegador").map(|id| HEXLOWER.decode(id.as_bytes()).ok().map(Into::into));
    let browsers: Vec<_> = ids.collect::<Option<_>>().ok_or_else(|| Problem::field("navegador"))?;
    if browsers.is_empty() {
        return Err(Problem::invalid("Marque pelo menos um navegador."));
    }
    visit.cluster.judge_browsers(v1::JudgeBrowsersRequest { header: None, browsers, keep }).await?;
    Ok("/protecao?salvo=1".to_owned())
}
