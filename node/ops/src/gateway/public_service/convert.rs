//! Converts the gateway's state and its browsers to public API messages.

use crate::gateway::{Admission as Verdict, FailoverProblem, FailoverReadiness, Gateway};
use plantao_messages::Lang;
use plantao_node_clinic::grpc::convert::ApiResult;
use plantao_node_clinic::pipeline::{Draft, Error};
use plantao_node_rules::base::digest;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::gateway::devices::{ExcuseDevice, GatewayReachEvidence, NoteDevice};
use plantao_node_rules::ops::gateway::{Browser, BrowserStatus, JudgeBrowsers};
use plantao_node_rules::{ActorId, ClusterTime, Command, NodeId, layout, rows};
use plantao_proto::public::v1;
use plantao_text::Phrase;

pub(super) fn parse_browser_id(bytes: &[u8]) -> ApiResult<Tag> {
    bytes.try_into().map(Tag).or(Err(Error::Invalid { field: "browser", why: Phrase("service-needs-32-bytes") }))
}

pub(super) fn gateway_config_for_web_app(gateway: &Gateway, known_revision: u64) -> ApiResult<v1::ReportPageResponse> {
    let now_ms = gateway.requests().consensus().corrected_clock_time().millis();
    let Some(open) = gateway.open_state() else {
        // Just after a start, the row is not cached yet. Reporting "closed" would make the web app remove its service workers.
        let is_open = gateway.config_row()?.is_some_and(|row| row.is_open);
        return if is_open { Err(Error::Busy) } else { Ok(v1::ReportPageResponse { now_ms, ..Default::default() }) };
    };
    let row = &open.row;
    let (secrets, _) = open.secrets.as_ref().ok_or(Error::Busy)?;
    // Each change of the row encrypts the secrets again, so a hash of the ciphertext serves as a revision.
    let revision =
        digest::of_bytes(row.secrets.as_bytes()).first_chunk().map_or(1, |bytes| u64::from_be_bytes(*bytes).max(1));
    let gateway_mark = gateway.config_fingerprint();
    let gateway = (revision != known_revision).then(|| v1::OpenDoor {
        origin: match row.ports.browsers {
            443 => format!("https://{}", row.name),
            port => format!("https://{}:{port}", row.name),
        },
        certificate_pem: secrets.certificate_pem.clone(),
        key_pem: secrets.key_pem.clone(),
        pass_key: secrets.gateway_token_key.to_vec().into(),
    });
    Ok(v1::ReportPageResponse { revision, door: gateway, now_ms, door_mark: gateway_mark })
}

pub(super) fn check_browser_response(gateway: &Gateway, browser: &[u8]) -> ApiResult<v1::CheckBrowserResponse> {
    let own = gateway.requests().node();
    let known =
        gateway.browser_with_status(&parse_browser_id(browser)?)?.is_some_and(|(browser, _)| browser.node == own);
    let problem =
        gateway.failover_readiness()?.into_iter().find(|unit| unit.node == own.get()).and_then(|unit| unit.problem);
    // Problems of the unit's other browsers do not count against this browser.
    let problem = problem.filter(|problem| !matches!(problem, FailoverProblem::Device | FailoverProblem::Evidence));
    Ok(v1::CheckBrowserResponse { known, lack: problem_name(problem) })
}

pub(super) fn admission_to_wire(gateway: &Gateway, admission: Verdict) -> ApiResult<v1::AdmitBrowserResponse> {
    let only =
        |admission: v1::Admission| v1::AdmitBrowserResponse { admission: admission.into(), ..Default::default() };
    Ok(match admission {
        Verdict::Unknown => only(v1::Admission::Unspecified),
        Verdict::NotNeeded => only(v1::Admission::NotNeeded),
        Verdict::Suspended => only(v1::Admission::Suspended),
        Verdict::Granted(Browser { node, .. }) | Verdict::WebAppMoved(Browser { node, .. }) => {
            let has_moved = matches!(admission, Verdict::WebAppMoved(_));
            let view = &**gateway.requests().state();
            let node_name = node_name(gateway, node)?;
            let served =
                rows::effective_served_unit(view, node)?.map(|unit| rows::unit(view, unit)).transpose()?.flatten();
            v1::AdmitBrowserResponse {
                unit: served.map_or_else(|| node_name.clone(), |unit| unit.slug),
                node_removed: layout::is_removed(view, node)?,
                node_name,
                node_id: node.get(),
                ..only(if has_moved { v1::Admission::PageMoved } else { v1::Admission::Granted })
            }
        }
    })
}

pub(super) fn list_browsers_response(gateway: &Gateway) -> ApiResult<v1::ListBrowsersResponse> {
    let unit = |unit: FailoverReadiness| v1::StaffedUnit { node_name: unit.name, lack: problem_name(unit.problem) };
    let browser = |(browser, standing): (Browser, BrowserStatus)| {
        Ok(v1::Browser {
            id: browser.id.to_bytes().to_vec().into(),
            node_name: node_name(gateway, browser.node)?,
            kind: browser.kind,
            signed_in_ms: browser.signed_in_at.millis(),
            used_door_ms: browser.used_gateway_at.map_or(0, ClusterTime::millis),
            suspended: standing == BrowserStatus::Suspended,
        })
    };
    let units = gateway.failover_readiness()?;
    let devices = units.iter().flat_map(|unit| {
        unit.devices.iter().map(|(device, is_ready)| v1::Device {
            id: device.last_use.id.to_bytes().to_vec().into(),
            node_name: unit.name.clone(),
            kind: device.last_use.kind.clone(),
            last_user: gateway.last_user_name(device, Lang::PtBr),
            ready: *is_ready,
            excused: device.is_excused,
        })
    });
    Ok(v1::ListBrowsersResponse {
        devices: devices.collect(),
        units: units.into_iter().map(unit).collect(),
        browsers: gateway.list_browsers_in_use()?.into_iter().map(browser).collect::<Result<_, Error>>()?,
    })
}

pub(super) fn judge_browsers_draft(request: &v1::JudgeBrowsersRequest) -> ApiResult<Draft> {
    let browsers = request.browsers.iter().map(|bytes| parse_browser_id(bytes)).collect::<Result<_, _>>()?;
    Ok(Draft::Plain(Command::JudgeBrowsers(JudgeBrowsers { browsers, lifts_suspension: request.keep })))
}

pub(super) fn parse_device_evidence(request: v1::NoteDeviceRequest, person: ActorId) -> ApiResult<NoteDevice> {
    let v1::NoteDeviceRequest { device, kind, browser, door_mark, page_mark, .. } = request;
    let browser = (!browser.is_empty()).then(|| parse_browser_id(&browser)).transpose()?;
    let evidence =
        |browser| GatewayReachEvidence { browser, gateway_fingerprint: door_mark, web_app_fingerprint: page_mark };
    Ok(NoteDevice { id: parse_browser_id(&device)?, kind, person, evidence: browser.map(evidence) })
}

pub(super) fn excuse_device_draft(request: &v1::ExcuseDeviceRequest) -> ApiResult<Draft> {
    let id = parse_browser_id(&request.device)?;
    Ok(Draft::Plain(Command::ExcuseDevice(ExcuseDevice { id, is_excused: request.excused })))
}

fn node_name(gateway: &Gateway, node: NodeId) -> ApiResult<String> {
    Ok(rows::node(&**gateway.requests().state(), node)?.map(|row| row.description.name).unwrap_or_default())
}

fn problem_name(problem: Option<FailoverProblem>) -> String {
    problem.map_or("", FailoverProblem::case_name).to_owned()
}
