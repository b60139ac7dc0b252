//! The requests for a patient's copy that name a clinician. The menu shows *Cópias* only while there is one.

use crate::visit::Visit;
use crate::when;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, CopyRequestStage};
use std::time::Duration;

/// The newest requests that are searched. Only a clinician who is also an officer or a manager gets those of others.
const SEARCHED: u32 = 200;
/// The count is not worth a slow page.
const PATIENCE: Duration = Duration::from_secs(1);

/// Those that this person may export now, the oldest first.
pub(crate) async fn own(visit: &Visit) -> Result<Vec<v1::CopyRequest>, Error> {
    let page = Some(v1::Page { size: SEARCHED, ..Default::default() });
    let mut all =
        visit.cluster.list_copy_requests(v1::ListCopyRequestsRequest { read: Some(LOCAL), page }).await?.requests;
    all.retain(|one| one.clinician_id == visit.person.id && is_open(one) && one.permitted_until_ms > when::now_ms());
    all.reverse();
    Ok(all)
}

pub(crate) fn is_open(request: &v1::CopyRequest) -> bool {
    matches!(request.stage(), CopyRequestStage::AwaitsExport | CopyRequestStage::AwaitsDelivery)
}

/// Counts those that wait for their export, and renews the cache. `None` without any request.
pub(crate) fn count_among(visit: &Visit, own: &[v1::CopyRequest]) -> Option<usize> {
    let waiting = own.iter().filter(|one| one.stage() == CopyRequestStage::AwaitsExport).count();
    visit.call.app.copy_requests.keep(visit, (!own.is_empty()).then_some(waiting))
}

/// For the menu.
pub(crate) async fn count(visit: &Visit) -> Option<usize> {
    if !visit.is_clinician() || !visit.works_fully() {
        return None;
    }
    if let Some(count) = visit.call.app.copy_requests.get(visit) {
        return count;
    }
    // A slow node counts as one without requests, so that it is not asked again for each page.
    let read = tokio::time::timeout(PATIENCE, Box::pin(own(visit))).await;
    count_among(visit, &read.ok().and_then(Result::ok).unwrap_or_default())
}
