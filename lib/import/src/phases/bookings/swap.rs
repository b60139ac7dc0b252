//! Moves bookings that only wait for each other's slots. Each group is cancelled and rewritten in one atomic batch, so an import
//! that dies midway leaves none of them cancelled.

use super::BookingItem;
use crate::ImportRun;
use crate::ledger::{ItemChange, ItemError, TallyKind};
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
            let writes = writes_of(&group);
            if writes.len() <= BATCH_WRITES_MAX && self.write_atomically(writes).await.unwrap_or(false) {
                group.iter().for_each(|_| self.ledger.count_change(TallyKind::Booking, ItemChange::Updated));
            } else {
                left.extend(group);
            }
        }
        left
    }

    async fn write_atomically(&self, writes: Vec<v1::BatchWrite>) -> Result<bool, ItemError> {
        let Some(writer) = self.client.writer().await? else { return Ok(true) };
        let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
        Ok(self.client.call_cluster(writer.write_batch(request)).await?.iter().all(Result::is_ok))
    }
}

/// Splits the bookings into groups, so that no booking holds a slot that another group wants.
fn independent_groups(cycles: Vec<BookingItem>) -> Vec<Vec<BookingItem>> {
    let mut neighbours: HashMap<Bytes, Vec<Bytes>> = HashMap::new();
    for (one, holder) in
        cycles.iter().flat_map(|one| one.finding.holders.iter().map(move |holder| (&one.finding.id, &holder.id)))
    {
        neighbours.entry(one.clone()).or_default().push(holder.clone());
        neighbours.entry(holder.clone()).or_default().push(one.clone());
    }
    let order: Vec<Bytes> = cycles.iter().map(|one| one.finding.id.clone()).collect();
    let mut rest: HashMap<Bytes, BookingItem> = cycles.into_iter().map(|one| (one.finding.id.clone(), one)).collect();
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
fn writes_of(group: &[BookingItem]) -> Vec<v1::BatchWrite> {
    let in_the_way: HashSet<&Bytes> =
        group.iter().flat_map(|one| &one.finding.holders).map(|holder| &holder.id).collect();
    let put = |one: &BookingItem, seen_version, booking, document| {
        let appointment_id = one.finding.id.clone();
        let booking = Some(booking);
        let request = v1::PutAppointmentRequest {
            appointment_id,
            seen_version,
            booking,
            document,
            replaces_document: true,
            ..Default::default()
        };
        v1::BatchWrite { write: Some(Write::PutAppointment(request)) }
    };
    let parked = group.iter().filter(|one| in_the_way.contains(&one.finding.id));
    let parking = parked.map(|one| {
        put(one, one.finding.version, bookings::cancelled(&one.finding, one.booking().service), Bytes::new())
    });
    let moving = group.iter().map(|one| {
        let seen_version = one.finding.version + u32::from(in_the_way.contains(&one.finding.id));
        put(one, seen_version, one.booking(), one.item.clone())
    });
    parking.chain(moving).collect()
}
