//! Handovers of backup clients' passwords that await a manager's decision. The menu counts them beside *Proteção*.

use crate::session::menu::within_timeout;
use crate::session::staff_request::StaffRequest;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use std::collections::BTreeMap;

/// Returns the backup clients of all of this person's units, sorted by name.
pub(crate) async fn list_computers(req: &StaffRequest) -> Result<Vec<v1::Computer>, Error> {
    let clusters = if req.person.unit_ids.is_empty() {
        vec![req.client_for_all_units()?]
    } else {
        req.units.iter().map(|unit| req.client_in_unit(unit)).collect::<Result<_, _>>()?
    };
    // The map removes duplicates, because an operator sees all computers from each unit.
    let mut by_name = BTreeMap::new();
    for client in clusters {
        let list = client.list_computers(v1::ListComputersRequest { read: Some(LOCAL) }).await?;
        by_name.extend(list.computers.into_iter().map(|one| (one.name.clone(), one)));
    }
    Ok(by_name.into_values().collect())
}

/// Whether this person can decide a handover now. Nobody can while the unit is cut off.
pub(crate) fn can_decide_handover(req: &StaffRequest) -> bool {
    req.can_decide_as(ClientRole::Manager)
}

/// Counts the handovers that wait for this person, and refreshes the cache.
pub(crate) fn count_and_cache(req: &StaffRequest, computers: &[v1::Computer]) -> usize {
    if !can_decide_handover(req) {
        return 0;
    }
    let count = computers.iter().filter(|one| one.handover.as_ref().is_some_and(|open| !open.confirmed)).count();
    req.http.app.handovers.insert(req, count)
}

pub(crate) async fn count_awaiting_handovers(req: &StaffRequest) -> usize {
    if !can_decide_handover(req) {
        return 0;
    }
    if let Some(count) = req.http.app.handovers.get(req) {
        return count;
    }
    // A timeout is cached as "no handovers", so that a slow node is not asked again for each page.
    count_and_cache(req, &within_timeout(Box::pin(list_computers(req))).await.unwrap_or_default())
}
