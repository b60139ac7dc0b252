//! The part of an incident's file about a theft, as lines and as JSON.

use crate::backup::view::Formatter;
use crate::privacy::inventory::lock_word;
use crate::time::rfc3339_if_set;
use plantao_privacy::theft::findings;
use plantao_proto::public::v1::{ComputerLock, DoorVisit, LockVerdict, Theft};
use serde_json::{Value, json};

pub(super) fn lines(reader: &Formatter<'_>, theft: &Theft, lost: Option<&[ComputerLock]>) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in findings(reader.lang, theft, lost, &|ms| reader.zone.format_minute(ms, reader.lang)) {
        lines.push(finding.answer);
        lines.extend(finding.events.iter().chain(&finding.remarks).map(|line| format!("    {line}")));
    }
    lines
}

pub(super) fn to_json(theft: &Theft, lost: Option<&[ComputerLock]>) -> Value {
    json!({
        "since": rfc3339_if_set(theft.since_ms), "computers": lost.map(|lost| Value::from_iter(lost.iter().map(server_lock_json))),
        "visits_since": rfc3339_if_set(theft.visits_since_ms), "visits_incomplete": theft.visits_incomplete,
        "visits": Value::from_iter(theft.visits.iter().map(gateway_visit_json)),
    })
}

fn server_lock_json(one: &ComputerLock) -> Value {
    let verdict = match one.verdict() {
        LockVerdict::NotOpened => "not_opened",
        LockVerdict::Opened => "opened",
        LockVerdict::Unknown | LockVerdict::Unspecified => "unknown",
    };
    json!({
        "name": one.name, "lock": lock_word(one.state()), "verdict": verdict, "running": one.is_running,
        "last_open_at": rfc3339_if_set(one.last_open_ms),
    })
}

fn gateway_visit_json(one: &DoorVisit) -> Value {
    json!({
        "person": (!one.actor_id.is_empty()).then_some(&one.person), "browser": one.browser_code, "browser_kind": one.browser_kind,
        "node": one.node_name, "first_at": rfc3339_if_set(one.first_ms), "last_at": rfc3339_if_set(one.last_ms),
    })
}
