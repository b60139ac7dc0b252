//! Handovers of backup clients' passwords that await a manager's decision. The menu counts them beside *Proteção*.

use crate::visit::StaffRequest;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::BTreeMap;
use std::time::Duration;

/// Timeout for the menu's count, which is not worth a slow page.
const PATIENCE: Duration = Duration::from_secs(1);

/// Returns the backup clients of all of this person's units, sorted by name.
pub(crate) async fn computers(visit: &StaffRequest) -> Result<Vec<v1::Computer>, Error> {
    let clusters = if visit.person.unit_ids.is_empty() {
        vec![visit.in_whole_network()?]
    } else {
        visit.units.iter().map(|unit| visit.acting_in(unit)).collect::<Result<_, _>>()?
    };
    // The map removes duplicates, because an operator sees all computers from each unit.
    let mut by_name = BTreeMap::new();
    for cluster in clusters {
        let list = cluster.list_computers(v1::ListComputersRequest { read: Some(LOCAL) }).await?;
        by_name.extend(list.computers.into_iter().map(|one| (one.name.clone(), one)));
    }
    Ok(by_name.into_values().collect())
}

/// Whether this person can decide a handover now. Nobody can while the unit is cut off.
pub(crate) fn decides(visit: &StaffRequest) -> bool {
    visit.has_role(Kind::Manager) && visit.works_fully()
}

/// Counts the handovers that wait for this person, and refreshes the cache.
pub(crate) fn count_among(visit: &StaffRequest, computers: &[v1::Computer]) -> usize {
    if !decides(visit) {
        return 0;
    }
    let count = computers.iter().filter(|one| one.handover.as_ref().is_some_and(|open| !open.confirmed)).count();
    visit.call.app.handovers.keep(visit, count)
}

pub(crate) async fn count(visit: &StaffRequest) -> usize {
    if !decides(visit) {
        return 0;
    }
    if let Some(count) = visit.call.app.handovers.get(visit) {
        return count;
    }
    // A timeout is cached as "no handovers", so that a slow node is not asked again for each page.
    let read = tokio::time::timeout(PATIENCE, Box::pin(computers(visit))).await;
    count_among(visit, &read.ok().and_then(Result::ok).unwrap_or_default())
}
