//! Blocks are time without a patient: lunch, a meeting, a holiday. They are imported after all bookings, and displace none.
//!
//! A node deletes past blocks, and keeps 400 per professional. So past blocks are skipped, and a calendar that repeats its lunch
//! for years leaves room for the staff's own blocks.

use super::intake::{Booking, Fault, Place, Status};
use super::ledger::{Change, Kind, Outcome, Trouble};
use super::network::{Network, concurrently};
use super::run::{Halt, Run};
use crate::id::{Id, LabelKind, id_for_label};
use crate::time::unix_ms;
use futures_util::FutureExt;
use plantao_proto::public::v1;
use std::collections::{HashMap, HashSet};
use std::time::SystemTime;

/// Limit on the imported blocks per professional. The nearest ones are kept.
const BLOCKS_MAX: usize = 300;
/// Limit on the blocks that are collected for all professionals before sorting.
const NOTED_MAX: usize = 100_000;

pub(super) struct Block {
    place: Place,
    resource: Id,
    is_cancelled: bool,
    start_ms: i64,
    query: v1::ItemQuery,
}

impl Block {
    pub(super) fn new(place: Place, (unit, resource): (Id, Id), block: v1::Block, is_cancelled: bool) -> Self {
        let (kind, id, start_ms) = (v1::ItemKind::Block.into(), block.id.clone(), block.start_ms);
        let query = v1::ItemQuery { kind, id, unit_id: unit.to_wire(), block: Some(block), ..Default::default() };
        Self { place, resource, is_cancelled, start_ms, query }
    }
}

impl Run<'_> {
    pub(super) async fn note_block(
        &mut self,
        blocks: &mut Vec<Block>,
        place: Place,
        booking: &Booking,
    ) -> Result<(), Trouble> {
        let unit = self.unit_of_booking(place, booking)?.ok_or(Fault::NoUnit)?;
        let (start_ms, end_ms) = (self.instant(unit, booking.start), self.instant(unit, booking.end));
        if end_ms <= start_ms {
            return Err(Fault::BadLength.into());
        }
        if end_ms <= unix_ms(SystemTime::now()) || blocks.len() >= NOTED_MAX {
            self.ledger.set_aside(place, Fault::BlockLeftOut);
            return Ok(());
        }
        let practitioner = self.practitioner_of(unit, booking.practitioner.as_ref()).await?;
        // A meeting has the same id in several calendars, so the label includes the professional.
        let own = if booking.id.is_empty() { start_ms.to_string() } else { self.labels.named(&booking.id) };
        let id = id_for_label(LabelKind::Appointment, &format!("block {practitioner} {own}")).to_wire();
        let resource = Some(v1::Resource { kind: v1::ResourceKind::Practitioner.into(), id: practitioner.to_wire() });
        let block = v1::Block { id, resource, start_ms, end_ms, reason: booking.service.clone() };
        blocks.push(Block::new(place, (unit, practitioner), block, booking.status == Status::Cancelled));
        Ok(())
    }

    pub(super) async fn blocks(&mut self, mut blocks: Vec<Block>) -> Result<(), Halt> {
        blocks.sort_by_key(|block| (block.start_ms, block.place));
        let mut counts: HashMap<Id, usize> = HashMap::new();
        let mut ids = HashSet::new();
        blocks.retain(|block| {
            let count = counts.entry(block.resource).or_default();
            *count += 1;
            if *count > BLOCKS_MAX {
                self.ledger.set_aside(block.place, Fault::BlockLeftOut);
            } else if !ids.insert(block.query.id.clone()) {
                self.ledger.count_change(Kind::Block, Change::Unchanged);
            } else {
                return true;
            }
            false
        });
        let network = self.network;
        let findings = network.compare(blocks.iter().map(|block| block.query.clone()).collect()).await?;
        let jobs = blocks.iter().zip(findings).map(|(block, finding)| write(network, block, finding).boxed());
        for (block, outcome) in blocks.iter().zip(concurrently(jobs.collect(), super::CONCURRENCY).await) {
            let (reasons, reason) =
                (&mut self.ledger.report.block_reasons, block.query.block.as_ref().map(|it| &it.reason));
            let is_listed = matches!(outcome, Ok(Change::New)) && reasons.len() < super::ISSUES_MAX;
            reasons
                .extend(reason.filter(|reason| is_listed && !reason.is_empty() && !reasons.contains(reason)).cloned());
            self.ledger.count(Kind::Block, block.place, outcome);
        }
        Ok(())
    }
}

async fn write(network: &Network, block: &Block, finding: v1::ItemFinding) -> Outcome {
    let mut id = finding.id.clone();
    match (finding.exists, block.is_cancelled) {
        _ if finding.is_denied => return Err(Fault::Denied.into()),
        (_, false) if finding.is_same => return Ok(Change::Unchanged),
        (true, true) if finding.is_withdrawn => return Ok(Change::Unchanged),
        (false, true) => return Ok(Change::Unchanged),
        (false, false) => {}
        (true, _) => {
            network.check_update(&finding, Vec::new())?;
            id = network.retract(&block.query, &finding).await?;
        }
    }
    if !block.is_cancelled {
        let block = block.query.block.clone().map(|block| v1::Block { id, ..block });
        let request = v1::BlockTimeRequest { header: None, block, remove: false, keep_bookings: true };
        network.write(|cluster| cluster.block_time(request)).await?;
    }
    Ok(if finding.exists { Change::Updated } else { Change::New })
}
