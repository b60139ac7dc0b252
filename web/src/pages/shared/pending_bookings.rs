//! Reads the pending items of a unit, and the bookings that wait in them.

use crate::common::fields::id_text;
use crate::common::problem::{Problem, deny_unless};
use crate::pages::shared::booking_history::format_slot_time;
use crate::pages::shared::words;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole::{Clinician, Dpo, Manager, Operator, Reception};
use plantao_proto::public::v1::AppointmentState::{Cancelled, NoShow};
use plantao_proto::public::v1::{self, ListPendingResponse};

/// A booking that waits in a pending item, and so appears in no agenda.
pub(crate) struct PendingBooking {
    pub(crate) address: String,
    pub(crate) patient: String,
    pub(crate) time: String,
    pub(crate) state: &'static str,
}

/// Returns this unit's pending bookings that match `is_wanted`. Errors are ignored, because the menu counts these items too.
pub(crate) async fn list_pending_bookings(
    req: &StaffRequest,
    is_wanted: impl Fn(&Bytes, &v1::Slot) -> bool,
) -> Vec<PendingBooking> {
    if req.unit.pending == 0 {
        return Vec::new();
    }
    let items = Box::pin(read_pending(req, Bytes::new(), Bytes::new())).await.unwrap_or_default().items;
    let undecided = items.into_iter().filter_map(|item| {
        let content = item.content?;
        let wanted = content.wanted.filter(|wanted| !matches!(wanted.state(), Cancelled | NoShow))?;
        let slot = wanted.slot.as_ref().filter(|slot| is_wanted(&content.patient_id, slot))?;
        let address = format!("/pendencia?id={}", id_text(&item.id));
        let time = format_slot_time(req, slot);
        Some(PendingBooking { address, patient: content.patient_name, time, state: words::state_label(wanted.state()) })
    });
    undecided.collect()
}

/// Reads pending items in one audited read.
pub(crate) async fn read_pending(req: &StaffRequest, id: Bytes, token: Bytes) -> Result<ListPendingResponse, Problem> {
    deny_unless(req.has_any_role(&[Reception, Clinician, Manager, Dpo, Operator]))?;
    let unit_id = if req.works_in_a_unit() { req.unit.id.clone() } else { Bytes::new() };
    let page = Some(v1::Page { size: 0, token });
    let request = v1::ListPendingRequest { read: Some(LOCAL), unit_id, pending_id: id, content: true, page };
    match req.client.list_pending(request).await {
        Err(plantao_client::Error::NotFound(_)) => Ok(ListPendingResponse::default()),
        other => Ok(other?),
    }
}
