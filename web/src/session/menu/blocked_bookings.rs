//! The unit's future bookings that overlap a block, perhaps one made by another unit. The menu counts them as *Pendências*.

use crate::common::time::now_ms;
use crate::session::menu::within_timeout;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

/// Caches each unit's last count, with the version that the unit's pages had at that time.
#[derive(Default)]
pub(crate) struct BlockedBookingCountCache {
    counts: Mutex<HashMap<Bytes, (usize, String)>>,
}

pub(crate) async fn list_blocked_bookings(req: &StaffRequest) -> Result<Vec<v1::Appointment>, Error> {
    if !req.can_book() {
        return Ok(Vec::new());
    }
    let request =
        v1::ListBlockedBookingsRequest { read: Some(LOCAL), unit_id: req.unit.id.clone(), blocks: Vec::new() };
    Ok(req.client.list_blocked_bookings(request).await?.appointments)
}

/// Counts the blocked bookings. Only a new block can add any, so a count of 0 stays cached across new bookings.
pub(crate) async fn count_blocked_bookings(req: &StaffRequest) -> usize {
    let (cluster_view, unit) = (&req.http.cluster_view, &req.unit.id);
    let counts = || req.http.app.blocked.counts.lock().unwrap_or_else(PoisonError::into_inner);
    let version = |count| match count {
        0 => cluster_view.version(Some(unit)),
        _ => format!("{}{}", cluster_view.agenda_page_version(unit, &(0..i64::MAX)), now_ms() / 60_000),
    };
    let known = counts().get(unit).filter(|(count, seen)| *seen == version(*count)).map(|(count, _)| *count);
    if !req.can_book() || known.is_some() {
        return known.filter(|_| req.can_book()).unwrap_or(0);
    }
    let Some(found) = within_timeout(Box::pin(list_blocked_bookings(req))).await else { return 0 };
    counts().insert(unit.clone(), (found.len(), version(found.len())));
    found.len()
}
