//! The state of the gateway, as `status`, `doctor` and `gateway show` print it.

use crate::output::group_by_key;
use crate::output::json::text_or_null;
use crate::time;
use itertools::Itertools;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_messages::gateway::readiness_line;
use plantao_proto::admin::v1::{Door, DoorUnit};

/// Returns one line for all units that are ready, and one line for each requirement that other units lack.
pub(crate) fn unit_readiness_lines(gateway: &Door, lang: Lang) -> Vec<String> {
    let line =
        |units: Vec<&DoorUnit>| readiness_line(lang, &units.iter().map(|it| &it.node_name).join(", "), &units[0].lack);
    group_by_key(&gateway.units, |unit| unit.lack.clone()).into_iter().map(line).collect()
}

pub(crate) fn gateway_json(gateway: &Door) -> Object {
    let port = |port: u32| Some(port).filter(|port| gateway.open && *port != 0);
    let unit = |unit: &DoorUnit| {
        object! {
            node: &str = &unit.node_name,
            ready: bool = unit.lack.is_empty(),
            lack: Option<String> = text_or_null(&unit.lack),
            browsers: u32 = unit.browsers,
        }
    };
    object! {
        open: bool = gateway.open,
        name: Option<String> = text_or_null(&gateway.name),
        port: Option<u32> = port(gateway.port),
        programs_port: Option<u32> = port(gateway.programs_port),
        certificate_not_after: Option<String> = time::rfc3339_if_set(gateway.certificate_not_after_ms),
        caa_record: Option<String> = text_or_null(&gateway.caa_record),
        units: Vec<Object> = gateway.units.iter().map(unit).collect(),
    }
}
