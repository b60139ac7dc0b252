//! Units, professionals and rooms that the source marks as inactive. They are retired after the bookings are imported.
//!
//! Only entries that this import registered are retired: somebody may have put an older one back into use on purpose.

use super::run::Run;
use crate::id::Id;
use plantao_message::code;
use plantao_proto::public::v1::{self, EntryKind};
use serde::Deserialize;

pub(super) struct Inactive {
    kind: EntryKind,
    id: Id,
}

impl Inactive {
    /// Detects an inactive entry. `Organization` and `Practitioner` use the member `active`, and `Location` uses `status`.
    pub(super) fn of(kind: EntryKind, id: Id, document: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        struct Body {
            active: Option<bool>,
            status: Option<String>,
        }
        let body: Body = serde_json::from_slice(document).ok()?;
        (body.active == Some(false) || body.status.as_deref() == Some("inactive")).then_some(Self { kind, id })
    }
}

impl Run<'_> {
    pub(super) async fn retire(&mut self) {
        for (place, Inactive { kind, id }) in std::mem::take(&mut self.inactive) {
            let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), undo: false };
            match self.network.write(|cluster| cluster.retire_entry(request)).await {
                Ok(_) => {}
                Err(trouble) if trouble.refusal() == Some(code::STILL_BOOKED) => {}
                Err(trouble) => self.ledger.remark(place, trouble),
            }
        }
    }
}
