//! Reports what the rows say about a theft: which servers are locked, and who used the gateway. Only the unlock servers know
//! whether a server was unlocked, so clients ask `LockService` for that.

use super::convert_duties::actor_name;
use super::{Services, json_time};
use crate::grpc::convert::{ApiResult, id_to_wire};
use crate::privacy::dpo::USE_NOTED_EVERY;
use plantao_node_rules::ops::gateway::rows::{GATEWAY_USES_MAX, GatewayUse, gateway_uses};
use plantao_node_rules::ops::lock;
use plantao_node_rules::{NodeId, View, layout, rows};
use plantao_proto::public::v1::{self, LockState};
use serde_json::{Value, json};

const DAY_MS: i64 = 86_400_000;
/// Gateway use is listed from this long before the incident was known, because a burglary on Friday night is noticed on Monday.
const LOOK_BACK_MS: i64 = 3 * DAY_MS;
const GATEWAY_USES_SHOWN_MAX: usize = 200;

/// Lists the units' servers that are in use.
pub(super) fn unit_servers(view: &dyn View) -> ApiResult<Vec<v1::ComputerLock>> {
    let server = |node: NodeId| {
        let state = match lock::rows::server_lock(view, node)? {
            None => LockState::NotLocked,
            Some(row) if row.lock.may_hold_old_keys => LockState::OldKeysMayRemain,
            Some(_) => LockState::Locked,
        };
        let name = node_name(view, node)?;
        Ok(v1::ComputerLock { node_id: node.get(), name, state: state.into(), ..Default::default() })
    };
    layout::members_with_root_key(view)?.into_iter().map(server).collect()
}

/// Returns `None` unless the incident's scope names a lost place.
pub(super) fn theft_report(services: &Services, incident: &v1::Incident) -> ApiResult<Option<v1::Theft>> {
    let Some(scope) = incident.scope.as_ref().filter(|scope| !scope.lost_place.is_empty()) else { return Ok(None) };
    let view = services.requests().view();
    let since_ms = incident.known_ms.min(scope.to_ms - 1);
    // A server that joined later is the replacement, which has the same name.
    let lost = rows::every_node(view)?.into_iter().filter(|(_, row)| {
        row.description.keyed
            && row.joined_at.millis() < scope.to_ms
            && mentions_node(&scope.lost_place, &row.description.name)
    });
    let mut uses = gateway_uses(view)?;
    let gateway_uses_since_ms = since_ms - LOOK_BACK_MS;
    let has_dropped = uses.len() >= GATEWAY_USES_MAX && uses[0].first_at.millis() + DAY_MS >= gateway_uses_since_ms;
    let unnoted_ms = i64::try_from(USE_NOTED_EVERY.as_millis()).unwrap_or(DAY_MS);
    uses.retain(|one| one.last_at.millis() + unnoted_ms >= gateway_uses_since_ms);
    uses.sort_by_key(|one| one.first_at);
    let visits_incomplete = has_dropped || uses.len() > GATEWAY_USES_SHOWN_MAX;
    let shown = uses.into_iter().take(GATEWAY_USES_SHOWN_MAX);
    Ok(Some(v1::Theft {
        since_ms,
        node_ids: lost.map(|(node, _)| node.get()).collect(),
        visits_since_ms: gateway_uses_since_ms,
        visits_incomplete,
        visits: shown.map(|one| gateway_use_to_wire(services, one)).collect::<ApiResult<_>>()?,
    }))
}

/// Returns the gateway's use as JSON, for the incident's signed report.
pub(super) fn gateway_json(theft: &v1::Theft) -> Value {
    let gateway_use = |one: &v1::DoorVisit| {
        json!({
            "person": (!one.actor_id.is_empty()).then_some(&one.person), "browser": one.browser_code,
            "browser_kind": one.browser_kind, "node": one.node_name, "first_at": json_time(one.first_ms), "last_at": json_time(one.last_ms),
        })
    };
    let gateway_uses: Value = theft.visits.iter().map(gateway_use).collect();
    json!({ "since": json_time(theft.visits_since_ms), "incomplete": theft.visits_incomplete, "visits": gateway_uses })
}

fn gateway_use_to_wire(services: &Services, visit: GatewayUse) -> ApiResult<v1::DoorVisit> {
    let GatewayUse { browser, person, first_at, last_at } = visit;
    let [a, b, c, ..] = browser.id.to_bytes();
    Ok(v1::DoorVisit {
        actor_id: person.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
        person: person.map(|id| actor_name(services, id)).transpose()?.unwrap_or_default(),
        browser_code: format!("{a:02X}{b:02X}{c:02X}"),
        browser_kind: browser.kind,
        node_name: node_name(services.requests().view(), browser.node)?,
        first_ms: first_at.millis(),
        last_ms: last_at.millis(),
    })
}

fn node_name(view: &dyn View, node: NodeId) -> ApiResult<String> {
    Ok(rows::node(view, node)?.map(|row| row.description.name).unwrap_or_default())
}

/// Whether the free text `place` names `node`. The officer may write "Computador do Centro" for the node `centro`.
fn mentions_node(place: &str, node: &str) -> bool {
    place.split(|letter: char| !letter.is_alphanumeric() && letter != '-').any(|word| word.eq_ignore_ascii_case(node))
}
