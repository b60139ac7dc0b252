//! Units, professionals and rooms that the source marks as inactive. They are retired after the bookings are imported.
//!
//! Only entries that this import registered are retired: somebody may have put an older one back into use on purpose.

use crate::ImportRun;
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, EntryKind};
use plantao_text::code;
use serde::Deserialize;

pub(crate) struct InactiveEntry {
    kind: EntryKind,
    id: Id,
}

impl InactiveEntry {
    /// Detects an inactive entry. `Organization` and `Practitioner` use the member `active`, and `Location` uses `status`.
    pub(super) fn detect(kind: EntryKind, id: Id, document: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        struct ActivityFields {
            active: Option<bool>,
            status: Option<String>,
        }
        let body: ActivityFields = serde_json::from_slice(document).ok()?;
        (body.active == Some(false) || body.status.as_deref() == Some("inactive")).then_some(Self { kind, id })
    }
}

impl ImportRun<'_> {
    pub(crate) async fn retire_inactive_entries(&mut self) {
        for (position, InactiveEntry { kind, id }) in std::mem::take(&mut self.inactive) {
            let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), undo: false };
            if let Err(error) = self.client.write(|cluster| cluster.retire_entry(request)).await
                && error.refusal_code() != Some(code::STILL_BOOKED)
            {
                self.ledger.add_issue(position, error);
            }
        }
    }
}
