//! Moves bookings that only wait for each other's slots. Each group is cancelled and rewritten in one atomic batch, so an import
//! that dies midway leaves none of them cancelled.

use super::BookingItem;
use crate::ImportRun;
use crate::ledger::{ItemChange, Tally};
use crate::phases::bookings;
use bytes::Bytes;
use plantao_proto::limits::BATCH_WRITES_MAX;
use plantao_proto::public::v1::{self, batch_write::Write};
use std::collections::{HashMap, HashSet};

impl ImportRun<'_> {
    /// Returns the bookings that were not moved, because their group is too large for one batch or the cluster refused it.
    pub(super) async fn swap_slots(&mut self, cycles: Vec<BookingItem>) -> Vec<BookingItem> {
        let mut left = Vec::new();
        for group in independent_groups(cycles) {
            let writes = swap_writes(&group);
            if writes.len() <= BATCH_WRITES_MAX
                && self.client.write_atomically(writes).await.is_ok_and(|all| all.iter().all(Result::is_ok))
            {
                group.iter().for_each(|_| self.ledger.count_change(Tally::Booking, ItemChange::Updated));
            } else {
                left.extend(group);
            }
        }
        left
    }
}

/// Splits the bookings into groups, so that no booking holds a slot that another group wants.
fn independent_groups(cycles: Vec<BookingItem>) -> Vec<Vec<BookingItem>> {
    let mut neighbours: HashMap<Bytes, Vec<Bytes>> = HashMap::new();
    for BookingItem { finding, .. } in &cycles {
        for holder in &finding.holders {
            neighbours.entry(finding.id.clone()).or_default().push(holder.id.clone());
            neighbours.entry(holder.id.clone()).or_default().push(finding.id.clone());
        }
    }
    let order: Vec<Bytes> = cycles.iter().map(|item| item.finding.id.clone()).collect();
    let mut rest: HashMap<Bytes, BookingItem> =
        cycles.into_iter().map(|item| (item.finding.id.clone(), item)).collect();
    let group_from = |first: Bytes| {
        let mut group = Vec::new();
        let mut next = vec![first];
        while let Some(id) = next.pop() {
            group.extend(rest.remove(&id));
            next.extend(neighbours.remove(&id).unwrap_or_default());
        }
        group
    };
    order.into_iter().map(group_from).filter(|group| !group.is_empty()).collect()
}

/// Returns a group's writes: first the cancellations of the blocking bookings, then all bookings as the source has them.
fn swap_writes(group: &[BookingItem]) -> Vec<Write> {
    let in_the_way: HashSet<&Bytes> =
        group.iter().flat_map(|item| &item.finding.holders).map(|holder| &holder.id).collect();
    let put = |item: &BookingItem, seen_version, booking, document| {
        Write::PutAppointment(v1::PutAppointmentRequest {
            appointment_id: item.finding.id.clone(),
            seen_version,
            booking: Some(booking),
            document,
            replaces_document: true,
            ..Default::default()
        })
    };
    let parked = group.iter().filter(|item| in_the_way.contains(&item.finding.id));
    let parking = parked.map(|item| {
        let cancelled = bookings::cancelled_booking(&item.finding, item.wire_booking().service);
        put(item, item.finding.version, cancelled, Bytes::new())
    });
    let moving = group.iter().map(|item| {
        let seen_version = item.finding.version + u32::from(in_the_way.contains(&item.finding.id));
        put(item, seen_version, item.wire_booking(), item.item.clone())
    });
    parking.chain(moving).collect()
}
