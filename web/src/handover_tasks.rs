//! The handovers of computers' passwords that wait for a manager. The menu of every page counts them beside *Proteção*.

use crate::visit::Visit;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::BTreeMap;
use std::time::Duration;

/// The count is not worth a slow page.
const PATIENCE: Duration = Duration::from_secs(1);

/// The computers of all of this person's units, by name.
pub(crate) async fn computers(visit: &Visit) -> Result<Vec<v1::Computer>, Error> {
    let clusters = if visit.person.unit_ids.is_empty() {
        vec![visit.in_whole_network()?]
    } else {
        visit.units.iter().map(|unit| visit.acting_in(unit)).collect::<Result<_, _>>()?
    };
    // An operator sees every computer from each unit.
    let mut by_name = BTreeMap::new();
    for cluster in clusters {
        let list = cluster.list_computers(v1::ListComputersRequest { read: Some(LOCAL) }).await?;
        by_name.extend(list.computers.into_iter().map(|one| (one.name.clone(), one)));
    }
    Ok(by_name.into_values().collect())
}

/// Whether this person can decide a handover now. Nobody can while the unit is cut off.
pub(crate) fn decides(visit: &Visit) -> bool {
    visit.has_role(Kind::Manager) && visit.works_fully()
}

/// Counts those that wait for this person, and renews the cache.
pub(crate) fn count_among(visit: &Visit, computers: &[v1::Computer]) -> usize {
    if !decides(visit) {
        return 0;
    }
    let count = computers.iter().filter(|one| one.handover.as_ref().is_some_and(|open| !open.confirmed)).count();
    visit.call.app.handovers.keep(visit, count)
}

/// For the menu.
pub(crate) async fn count(visit: &Visit) -> usize {
    if !decides(visit) {
        return 0;
    }
    if let Some(count) = visit.call.app.handovers.get(visit) {
        return count;
    }
    // A slow node counts as one without handovers, so that it is not asked again for each page.
    let read = tokio::time::timeout(PATIENCE, Box::pin(computers(visit))).await;
    count_among(visit, &read.ok().and_then(Result::ok).unwrap_or_default())
}
