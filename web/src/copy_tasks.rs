//! The requests for a patient's copy that name a clinician. The menu shows *Cópias* only while there is one.

use crate::visit::StaffRequest;
use crate::when;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, CopyRequestStage};
use std::time::Duration;

/// Only this many of the newest requests are searched. The list includes other clinicians' only for an officer or a manager.
const SEARCHED: u32 = 200;
/// Timeout for the menu's count, which is not worth a slow page.
const PATIENCE: Duration = Duration::from_secs(1);

/// Returns the copy requests that this person may export, oldest first.
pub(crate) async fn own(visit: &StaffRequest) -> Result<Vec<v1::CopyRequest>, Error> {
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

/// Counts the requests that await export, and refreshes the cache. Returns `None` if there is no request at all.
pub(crate) fn count_among(visit: &StaffRequest, own: &[v1::CopyRequest]) -> Option<usize> {
    let waiting = own.iter().filter(|one| one.stage() == CopyRequestStage::AwaitsExport).count();
    visit.call.app.copy_requests.keep(visit, (!own.is_empty()).then_some(waiting))
}

pub(crate) async fn count(visit: &StaffRequest) -> Option<usize> {
    if !visit.is_clinician() || !visit.works_fully() {
        return None;
    }
    if let Some(count) = visit.call.app.copy_requests.get(visit) {
        return count;
    }
    // A timeout is cached as "no requests", so that a slow node is not asked again for each page.
    let read = tokio::time::timeout(PATIENCE, Box::pin(own(visit))).await;
    count_among(visit, &read.ok().and_then(Result::ok).unwrap_or_default())
}
