//! Units, professionals and rooms that the source calls inactive. They are retired after the bookings have gone in.
//!
//! Only entries that this import registered are retired: somebody may have put an older one back into use on purpose.

use super::fhir::Ask;
use super::{Phase, Run, call_issue};
use bytes::Bytes;
use plantao_proto::public::v1::{self, EntryKind};
use serde::Deserialize;

/// The network's format has no retirement yet, or the source still has coming bookings there. The entry then stays in use.
const STAYS_IN_USE: [u32; 2] = [1731, 1231];

#[derive(Clone)]
pub(super) struct Inactive {
    kind: EntryKind,
    id: Bytes,
}

impl Inactive {
    /// `Organization` and `Practitioner` say it in `active`, and `Location` in `status`.
    pub(super) fn of(ask: &Ask) -> Option<Self> {
        #[derive(Deserialize)]
        struct Body {
            active: Option<bool>,
            status: Option<String>,
        }
        let kind = match ask {
            Ask::Unit(_) => EntryKind::Unit,
            Ask::Practitioner(_) => EntryKind::Practitioner,
            Ask::Room(_) => EntryKind::Room,
            _ => return None,
        };
        let body: Body = serde_json::from_slice(ask.document()).ok()?;
        let is_inactive = body.active == Some(false) || body.status.as_deref() == Some("inactive");
        is_inactive.then(|| Self { kind, id: Bytes::copy_from_slice(ask.object_id()) })
    }
}

impl Run<'_> {
    pub(super) async fn retire(&mut self) {
        let mut unanswered = 0;
        let lines: Vec<(Phase, u64, Inactive)> = std::mem::take(&mut self.inactive);
        for (phase, line, Inactive { kind, id }) in lines {
            if self.report.stopped.is_some() {
                return;
            }
            let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id, undo: false };
            let error = self.cluster.retire_entry(request).await.err();
            unanswered = self.count_unanswered(error.as_ref(), unanswered);
            let Some(error) = error else { continue };
            if !error.is_unknown_method() && !error.code().is_some_and(|code| STAYS_IN_USE.contains(&code)) {
                self.report.issue(call_issue(phase.file(), line, &error));
            }
        }
    }
}
