//! Reports what the rows say about a theft: which servers are locked, and who used the gateway. Only the unlock servers know
//! whether a server was unlocked, so clients ask `LockService` for that.

use super::convert_desk::name;
use super::{OversightServices as Desk, moment};
use crate::api::convert::{Checked, wire};
use crate::door::USE_NOTED_EVERY;
use plantao_domain::door::rows::{GatewayUse, VISITS_MAX, visits};
use plantao_domain::{NodeId, View, layout, lock, rows};
use plantao_proto::public::v1::{self, LockState};
use serde_json::{Value, json};

const DAY_MS: i64 = 86_400_000;
/// Gateway use is listed from this long before the incident was known, because a burglary on Friday night is noticed on Monday.
const LOOK_BACK_MS: i64 = 3 * DAY_MS;
const VISITS_SHOWN_MAX: usize = 200;

/// Lists the units' servers that are in use.
pub(super) fn computers(view: &dyn View) -> Checked<Vec<v1::ComputerLock>> {
    let computer = |node: NodeId| {
        let state = match lock::rows::lock(view, node)? {
            None => LockState::NotLocked,
            Some(row) if row.lock.may_hold_old_keys => LockState::OldKeysMayRemain,
            Some(_) => LockState::Locked,
        };
        Ok(v1::ComputerLock {
            node_id: node.0,
            name: node_name(view, node)?,
            state: state.into(),
            ..Default::default()
        })
    };
    layout::units(view)?.into_iter().map(computer).collect()
}

/// Returns `None` unless the incident's scope names a lost place.
pub(super) fn theft(desk: &Desk, incident: &v1::Incident) -> Checked<Option<v1::Theft>> {
    let Some(scope) = incident.scope.as_ref().filter(|scope| !scope.lost_place.is_empty()) else { return Ok(None) };
    let (view, since_ms) = (desk.requests().view(), incident.known_ms.min(scope.to_ms - 1));
    // A server that joined later is the replacement, which has the same name.
    let lost = rows::every_node(view)?.into_iter().filter(|(_, row)| {
        row.description.keyed && row.joined_at.millis() < scope.to_ms && names(&scope.lost_place, &row.description.name)
    });
    let (mut kept, visits_since_ms) = (visits(view)?, since_ms - LOOK_BACK_MS);
    let has_dropped = kept.len() >= VISITS_MAX && kept[0].first_at.millis() + DAY_MS >= visits_since_ms;
    let unnoted_ms = i64::try_from(USE_NOTED_EVERY.as_millis()).unwrap_or(DAY_MS);
    kept.retain(|one| one.last_at.millis() + unnoted_ms >= visits_since_ms);
    kept.sort_by_key(|one| one.first_at);
    Ok(Some(v1::Theft {
        since_ms,
        node_ids: lost.map(|(node, _)| node.0).collect(),
        visits_since_ms,
        visits_incomplete: has_dropped || kept.len() > VISITS_SHOWN_MAX,
        visits: kept.into_iter().take(VISITS_SHOWN_MAX).map(|one| visit(desk, one)).collect::<Checked<_>>()?,
    }))
}

/// Returns the gateway's use as JSON, for the incident's signed report.
pub(super) fn door_json(theft: &v1::Theft) -> Value {
    let visit = |one: &v1::DoorVisit| {
        json!({
            "person": (!one.actor_id.is_empty()).then_some(&one.person), "browser": one.browser_code,
            "browser_kind": one.browser_kind, "node": one.node_name, "first_at": moment(one.first_ms), "last_at": moment(one.last_ms),
        })
    };
    let visits: Value = theft.visits.iter().map(visit).collect();
    json!({ "since": moment(theft.visits_since_ms), "incomplete": theft.visits_incomplete, "visits": visits })
}

fn visit(desk: &Desk, GatewayUse { browser, person, first_at, last_at }: GatewayUse) -> Checked<v1::DoorVisit> {
    let [a, b, c, ..] = browser.id.0;
    Ok(v1::DoorVisit {
        actor_id: person.map(|id| wire(id.as_bytes())).unwrap_or_default(),
        person: person.map(|id| name(desk, id)).transpose()?.unwrap_or_default(),
        browser_code: format!("{a:02X}{b:02X}{c:02X}"),
        browser_kind: browser.kind,
        node_name: node_name(desk.requests().view(), browser.node)?,
        first_ms: first_at.millis(),
        last_ms: last_at.millis(),
    })
}

fn node_name(view: &dyn View, node: NodeId) -> Checked<String> {
    Ok(rows::node(view, node)?.map(|row| row.description.name).unwrap_or_default())
}

/// Whether the free text `place` names `node`. The officer may write "Computador do Centro" for the node `centro`.
fn names(place: &str, node: &str) -> bool {
    place.split(|letter: char| !letter.is_alphanumeric() && letter != '-').any(|word| word.eq_ignore_ascii_case(node))
}
