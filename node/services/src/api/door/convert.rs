//! Converts the gateway's state and its browsers to public API messages.

use crate::door::{Admission, Door, Lack, Readiness};
use plantao_domain::command::Tag;
use plantao_domain::door::devices::{ExcuseDevice, GatewayEvidence, NoteDevice};
use plantao_domain::door::{Browser, BrowserStatus, JudgeBrowsers};
use plantao_domain::{ActorId, ClusterTime, Command, NodeId, digest, layout, rows};
use plantao_message::Phrase;
use plantao_node_data::requests::{Draft, Error};
use plantao_proto::public::v1;
use plantao_text::Lang;

pub(super) fn id(bytes: &[u8]) -> Result<Tag, Error> {
    bytes.try_into().map(Tag).or(Err(Error::Invalid { field: "browser", why: Phrase("service-needs-32-bytes") }))
}

pub(super) fn for_page(door: &Door, known_revision: u64) -> Result<v1::ReportPageResponse, Error> {
    let now_ms = door.requests().consensus().clock_time().millis();
    let Some(open) = door.open() else {
        // Just after a start, the row is not cached yet. Reporting "closed" would make the web app remove its service workers.
        let is_open = door.row()?.is_some_and(|row| row.is_open);
        return if is_open { Err(Error::Busy) } else { Ok(v1::ReportPageResponse { now_ms, ..Default::default() }) };
    };
    let (row, (secrets, _)) = (&open.row, open.secrets.as_ref().ok_or(Error::Busy)?);
    // Each change of the row encrypts the secrets again, so a hash of the ciphertext serves as a revision.
    let revision = digest::of_bytes(&row.secrets.0).first_chunk().map_or(1, |bytes| u64::from_be_bytes(*bytes).max(1));
    let door_mark = door.mark();
    let door = (revision != known_revision).then(|| v1::OpenDoor {
        origin: match row.ports.pages {
            443 => format!("https://{}", row.name),
            port => format!("https://{}:{port}", row.name),
        },
        certificate_pem: secrets.certificate_pem.clone(),
        key_pem: secrets.key_pem.clone(),
        pass_key: secrets.pass_key.to_vec().into(),
    });
    Ok(v1::ReportPageResponse { revision, door, now_ms, door_mark })
}

pub(super) fn check(door: &Door, browser: &[u8]) -> Result<v1::CheckBrowserResponse, Error> {
    let own = door.requests().node();
    let known = door.browser(&id(browser)?)?.is_some_and(|(browser, _)| browser.node == own);
    let lack = door.readiness()?.into_iter().find(|unit| unit.node == own.0).and_then(|unit| unit.lack);
    // Problems of the unit's other browsers do not count against this browser.
    Ok(v1::CheckBrowserResponse {
        known,
        lack: case(lack.filter(|lack| !matches!(lack, Lack::Device | Lack::Evidence))),
    })
}

pub(super) fn admission(door: &Door, admission: Admission) -> Result<v1::AdmitBrowserResponse, Error> {
    let only =
        |admission: v1::Admission| v1::AdmitBrowserResponse { admission: admission.into(), ..Default::default() };
    Ok(match admission {
        Admission::Unknown => only(v1::Admission::Unspecified),
        Admission::NotNeeded => only(v1::Admission::NotNeeded),
        Admission::Suspended => only(v1::Admission::Suspended),
        Admission::Granted(Browser { node, .. }) | Admission::PageMoved(Browser { node, .. }) => {
            let has_moved = matches!(admission, Admission::PageMoved(_));
            let (view, node_name) = (&**door.requests().state(), node_name(door, node)?);
            let served = rows::home_unit(view, node)?.map(|unit| rows::unit(view, unit)).transpose()?.flatten();
            v1::AdmitBrowserResponse {
                unit: served.map_or_else(|| node_name.clone(), |unit| unit.slug),
                node_removed: layout::is_removed(view, node)?,
                node_name,
                node_id: node.0,
                ..only(if has_moved { v1::Admission::PageMoved } else { v1::Admission::Granted })
            }
        }
    })
}

pub(super) fn list(door: &Door) -> Result<v1::ListBrowsersResponse, Error> {
    let unit = |unit: Readiness| v1::StaffedUnit { node_name: unit.name, lack: case(unit.lack) };
    let browser = |(browser, standing): (Browser, BrowserStatus)| {
        Ok(v1::Browser {
            id: browser.id.0.to_vec().into(),
            node_name: node_name(door, browser.node)?,
            kind: browser.kind,
            signed_in_ms: browser.signed_in_at.millis(),
            used_door_ms: browser.used_door_at.map_or(0, ClusterTime::millis),
            suspended: standing == BrowserStatus::Suspended,
        })
    };
    let units = door.readiness()?;
    let devices = units.iter().flat_map(|unit| {
        unit.devices.iter().map(|(device, is_ready)| v1::Device {
            id: device.last.id.0.to_vec().into(),
            node_name: unit.name.clone(),
            kind: device.last.kind.clone(),
            last_user: door.last_user(device, Lang::PtBr),
            ready: *is_ready,
            excused: device.is_excused,
        })
    });
    Ok(v1::ListBrowsersResponse {
        devices: devices.collect(),
        units: units.into_iter().map(unit).collect(),
        browsers: door.browsers()?.into_iter().map(browser).collect::<Result<_, Error>>()?,
    })
}

pub(super) fn judgement(request: &v1::JudgeBrowsersRequest) -> Result<Draft, Error> {
    let browsers = request.browsers.iter().map(|bytes| id(bytes)).collect::<Result<_, _>>()?;
    Ok(Draft::Plain(Command::JudgeBrowsers(JudgeBrowsers { browsers, keeps: request.keep })))
}

pub(super) fn device(request: v1::NoteDeviceRequest, person: ActorId) -> Result<NoteDevice, Error> {
    let v1::NoteDeviceRequest { device, kind, browser, door_mark, page_mark, .. } = request;
    let browser = (!browser.is_empty()).then(|| id(&browser)).transpose()?;
    Ok(NoteDevice {
        id: id(&device)?,
        kind,
        person,
        reach: browser.map(|browser| GatewayEvidence { browser, door_mark, page_mark }),
    })
}

pub(super) fn excuse(request: &v1::ExcuseDeviceRequest) -> Result<Draft, Error> {
    Ok(Draft::Plain(Command::ExcuseDevice(ExcuseDevice { id: id(&request.device)?, is_excused: request.excused })))
}

fn node_name(door: &Door, node: NodeId) -> Result<String, Error> {
    Ok(rows::node(&**door.requests().state(), node)?.map(|row| row.description.name).unwrap_or_default())
}

fn case(lack: Option<Lack>) -> String {
    lack.map_or("", Lack::case).to_owned()
}
