//! The state of the gateway, as `status`, `doctor` and `gateway show` print it.

use crate::time;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_messages::gateway::readiness_line;
use plantao_proto::admin::v1::{Door, DoorUnit};

/// Returns one line for all units that are ready, and one line for each requirement that other units lack.
pub(crate) fn unit_readiness_lines(gateway: &Door, lang: Lang) -> Vec<String> {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for DoorUnit { node_name, lack, .. } in &gateway.units {
        match groups.iter_mut().find(|(known, _)| known == lack) {
            Some((_, names)) => names.push(node_name),
            None => groups.push((lack, vec![node_name])),
        }
    }
    groups.iter().map(|(lack, names)| readiness_line(lang, &names.join(", "), lack)).collect()
}

pub(crate) fn gateway_json(gateway: &Door) -> Object {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let port = |port: u32| Some(port).filter(|port| gateway.open && *port != 0);
    let unit = |unit: &DoorUnit| {
        object! {
            node: &str = &unit.node_name,
            ready: bool = unit.lack.is_empty(),
            lack: Option<String> = text(&unit.lack),
            browsers: u32 = unit.browsers,
        }
    };
    object! {
        open: bool = gateway.open,
        name: Option<String> = text(&gateway.name),
        port: Option<u32> = port(gateway.port),
        programs_port: Option<u32> = port(gateway.programs_port),
        certificate_not_after: Option<String> = Some(gateway.certificate_not_after_ms)
            .filter(|ms| *ms != 0)
            .and_then(time::rfc3339),
        caa_record: Option<String> = text(&gateway.caa_record),
        units: Vec<Object> = gateway.units.iter().map(unit).collect(),
    }
}
