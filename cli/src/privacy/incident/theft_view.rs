//! The part of an incident's file about a theft, as lines and as JSON.

use crate::output::Formatter;
use crate::privacy::inventory::lock_word;
use crate::security::lock::view::verdict_json_name;
use crate::time::rfc3339_if_set;
use plantao_json::{Object, object};
use plantao_privacy::theft::theft_findings;
use plantao_proto::public::v1::{ComputerLock, DoorVisit, Theft};

pub(super) fn theft_lines(reader: &Formatter<'_>, theft: &Theft, lost: Option<&[ComputerLock]>) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in theft_findings(reader.lang, theft, lost, &|ms| reader.zone.format_minute(ms, reader.lang)) {
        lines.push(finding.answer);
        lines.extend(finding.events.iter().chain(&finding.remarks).map(|line| format!("    {line}")));
    }
    lines
}

pub(super) fn to_json(theft: &Theft, lost: Option<&[ComputerLock]>) -> Object {
    object! {
        since: Option<String> = rfc3339_if_set(theft.since_ms),
        computers: Option<Vec<Object>> = lost.map(|lost| Vec::from_iter(lost.iter().map(server_lock_json))),
        visits_since: Option<String> = rfc3339_if_set(theft.visits_since_ms),
        visits_incomplete: bool = theft.visits_incomplete,
        visits: Vec<Object> = theft.visits.iter().map(gateway_visit_json).collect(),
    }
}

fn server_lock_json(one: &ComputerLock) -> Object {
    object! {
        name: &str = &one.name,
        lock: &str = lock_word(one.state()),
        verdict: &str = verdict_json_name(one.verdict()),
        running: bool = one.is_running,
        last_open_at: Option<String> = rfc3339_if_set(one.last_open_ms),
    }
}

fn gateway_visit_json(one: &DoorVisit) -> Object {
    object! {
        person: Option<&String> = (!one.actor_id.is_empty()).then_some(&one.person),
        browser: &str = &one.browser_code,
        browser_kind: &str = &one.browser_kind,
        node: &str = &one.node_name,
        first_at: Option<String> = rfc3339_if_set(one.first_ms),
        last_at: Option<String> = rfc3339_if_set(one.last_ms),
    }
}
