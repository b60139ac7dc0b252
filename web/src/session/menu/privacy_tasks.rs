//! The decisions and duties on *Privacidade* that wait for an officer or a manager. The menu of every page counts them.
//!
//! A legal hold that one person has agreed to lift is not counted, because each read of the holds enters the audit trail.

use crate::session::menu::within_timeout;
use crate::session::staff_request::StaffRequest;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, DutyKind, ErasureStage, RotationStage};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// This many of the newest erasures are searched for open ones: twice as many as can be open.
const SEARCHED_MAX: u32 = 100;
/// The count is cached for this long, because each open page requests it every two seconds.
const LIFETIME: Duration = Duration::from_secs(5);

/// The open privacy matters. All officers and managers share one value, because their rights here cover the whole cluster.
#[derive(Default)]
pub(crate) struct OpenPrivacyMatters {
    pub(crate) privacy: v1::GetPrivacyResponse,
    /// The erasures that are neither carried out nor cancelled, newest first.
    pub(crate) erasures: Vec<v1::Erasure>,
    pub(crate) dpo_tasks: v1::GetDeskResponse,
}

#[derive(Default)]
pub(crate) struct PrivacyTaskCache {
    cached: Mutex<Option<(Instant, Arc<OpenPrivacyMatters>)>>,
}

impl OpenPrivacyMatters {
    /// Reads the open matters from the node, and refreshes the cache.
    pub(crate) async fn read(req: &StaffRequest) -> Result<Arc<Self>, Error> {
        let privacy = req.client.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await?;
        let page = Some(v1::Page { size: SEARCHED_MAX, ..Default::default() });
        let mut erasures =
            req.client.list_erasures(v1::ListErasuresRequest { read: Some(LOCAL), page }).await?.erasures;
        erasures.retain(is_open);
        let dpo_tasks = req.client.get_desk(v1::GetDeskRequest { read: Some(LOCAL) }).await?;
        Ok(req.http.app.privacy.store(Self { privacy, erasures, dpo_tasks }))
    }

    /// Returns the duties, most urgent first.
    pub(crate) fn duties(&self) -> &[v1::Duty] {
        &self.dpo_tasks.duties
    }

    pub(crate) fn rotation(&self) -> Option<&v1::Rotation> {
        self.privacy.keys.as_ref()?.rotation.as_ref()
    }

    pub(crate) fn rotation_awaits_person(&self, req: &StaffRequest) -> bool {
        req.has_role(ClientRole::Manager)
            && self.rotation().is_some_and(|one| one.stage() == RotationStage::AwaitsManager)
    }

    pub(crate) fn erasure_list_awaits_person(&self, req: &StaffRequest) -> bool {
        req.has_role(ClientRole::Dpo) && self.privacy.list_unchecked
    }

    pub(crate) fn count_for(&self, req: &StaffRequest) -> usize {
        let erasures = self.erasures.iter().filter(|one| erasure_awaits_person(req, one)).count();
        let duties = self.duties().iter().filter(|one| duty_awaits_person(req, one)).count();
        let others = [self.rotation_awaits_person(req), self.erasure_list_awaits_person(req)];
        erasures + duties + others.into_iter().filter(|awaits| *awaits).count()
    }
}

impl PrivacyTaskCache {
    /// Clears the cache after a change, so that the next page reads from the node.
    pub(crate) fn clear(&self) {
        *self.lock_cached() = None;
    }

    fn get_unexpired(&self) -> Option<Arc<OpenPrivacyMatters>> {
        self.lock_cached().as_ref().filter(|(since, _)| since.elapsed() < LIFETIME).map(|(_, open)| Arc::clone(open))
    }

    fn store(&self, open: OpenPrivacyMatters) -> Arc<OpenPrivacyMatters> {
        let open = Arc::new(open);
        *self.lock_cached() = Some((Instant::now(), Arc::clone(&open)));
        open
    }

    fn lock_cached(&self) -> MutexGuard<'_, Option<(Instant, Arc<OpenPrivacyMatters>)>> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the menu's count. It is 0 while the unit is cut off, because nobody can decide anything there.
pub(crate) async fn count_privacy_tasks(req: &StaffRequest) -> usize {
    if !req.offers_page("/privacidade") || !req.works_fully() {
        return 0;
    }
    let cache = &req.http.app.privacy;
    if let Some(open) = cache.get_unexpired() {
        return open.count_for(req);
    }
    let read = within_timeout(Box::pin(OpenPrivacyMatters::read(req))).await;
    // A failure is cached as "nothing open", so that a slow node is not asked again for each page.
    read.unwrap_or_else(|| cache.store(OpenPrivacyMatters::default())).count_for(req)
}

pub(crate) fn is_open(erasure: &v1::Erasure) -> bool {
    !matches!(erasure.stage(), ErasureStage::Erased | ErasureStage::Cancelled)
}

/// Whether this person can take the erasure's next step.
pub(crate) fn erasure_awaits_person(req: &StaffRequest, erasure: &v1::Erasure) -> bool {
    match erasure.stage() {
        ErasureStage::AwaitsOfficer if erasure.cancelled_by.is_empty() => req.has_role(ClientRole::Dpo),
        ErasureStage::AwaitsOfficer => erasure.cancelled_by != req.person.id,
        ErasureStage::AwaitsManager => req.has_role(ClientRole::Manager) && erasure.requested_by != req.person.id,
        _ => false,
    }
}

/// Whether the duty is due, and this person can act on it.
pub(crate) fn duty_awaits_person(req: &StaffRequest, duty: &v1::Duty) -> bool {
    duty.due && (req.has_role(ClientRole::Dpo) || matches!(duty.kind(), DutyKind::Alerts | DutyKind::AccessReview))
}
