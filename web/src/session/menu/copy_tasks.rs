//! The requests for a patient's copy that name a clinician. The menu shows *Cópias* only while there is one.

use crate::common::time;
use crate::session::menu::within_timeout;
use crate::session::staff_request::StaffRequest;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, CopyRequestStage};

/// Only this many of the newest requests are searched. The list includes other clinicians' only for an officer or a manager.
const SEARCHED_MAX: u32 = 200;

/// Returns the copy requests that this person may export, oldest first.
pub(crate) async fn list_exportable_copy_requests(req: &StaffRequest) -> Result<Vec<v1::CopyRequest>, Error> {
    let page = Some(v1::Page { size: SEARCHED_MAX, ..Default::default() });
    let mut all =
        req.client.list_copy_requests(v1::ListCopyRequestsRequest { read: Some(LOCAL), page }).await?.requests;
    all.retain(|one| one.clinician_id == req.person.id && is_open(one) && one.permitted_until_ms > time::now_ms());
    all.reverse();
    Ok(all)
}

pub(crate) fn is_open(request: &v1::CopyRequest) -> bool {
    matches!(request.stage(), CopyRequestStage::AwaitsExport | CopyRequestStage::AwaitsDelivery)
}

/// Counts the requests that await export, and refreshes the cache. Returns `None` if there is no request at all.
pub(crate) fn count_and_cache(req: &StaffRequest, own: &[v1::CopyRequest]) -> Option<usize> {
    let waiting = own.iter().filter(|one| one.stage() == CopyRequestStage::AwaitsExport).count();
    req.http.app.copy_requests.insert(req, (!own.is_empty()).then_some(waiting))
}

pub(crate) async fn count_awaiting_export(req: &StaffRequest) -> Option<usize> {
    if !req.is_clinician() || !req.works_fully() {
        return None;
    }
    if let Some(count) = req.http.app.copy_requests.get(req) {
        return count;
    }
    // A timeout is cached as "no requests", so that a slow node is not asked again for each page.
    count_and_cache(req, &within_timeout(Box::pin(list_exportable_copy_requests(req))).await.unwrap_or_default())
}
