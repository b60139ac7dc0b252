//! Blocks are time without a patient: lunch, a meeting, a holiday. They are imported after all bookings, and displace none.
//!
//! A node deletes past blocks, and keeps 400 per professional. So past blocks are skipped, and a calendar that repeats its lunch
//! for years leaves room for the staff's own blocks.

use crate::ImportRun;
use crate::batches::PhaseResult;
use crate::client::{ImportClient, item_query, run_concurrently};
use crate::ledger::{ItemChange, ItemOutcome, ItemResult, Tally};
use futures_util::FutureExt;
use plantao_import_read::{Booking, BookingStatus, ExportPosition, Fault};
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_net::time::unix_ms;
use plantao_proto::public::v1::{self, ItemFinding};
use std::collections::{HashMap, HashSet};
use std::time::SystemTime;

/// Limit on the imported blocks per professional. The nearest ones are kept.
const BLOCKS_MAX: usize = 300;
/// Limit on the blocks that are collected for all professionals before sorting.
const COLLECTED_MAX: usize = 100_000;

pub(crate) struct PendingBlock {
    position: ExportPosition,
    resource: Id,
    is_cancelled: bool,
    start_ms: i64,
    query: v1::ItemQuery,
}

impl PendingBlock {
    pub(crate) fn new(position: ExportPosition, unit: Id, resource: Id, block: v1::Block, is_cancelled: bool) -> Self {
        let start_ms = block.start_ms;
        let mut query = item_query(v1::ItemKind::Block, block.id.clone());
        (query.unit_id, query.block) = (unit.to_wire(), Some(block));
        Self { position, resource, is_cancelled, start_ms, query }
    }
}

impl ImportRun<'_> {
    pub(super) async fn collect_block(
        &mut self,
        blocks: &mut Vec<PendingBlock>,
        position: ExportPosition,
        booking: &Booking,
    ) -> ItemResult<()> {
        let unit = self.unit_of_booking(position, booking)?.ok_or(Fault::NoUnit)?;
        let (start_ms, end_ms) = (self.utc_ms_in_unit(unit, booking.start), self.utc_ms_in_unit(unit, booking.end));
        if end_ms <= start_ms {
            return Err(Fault::BadLength.into());
        }
        if end_ms <= unix_ms(SystemTime::now()) || blocks.len() >= COLLECTED_MAX {
            self.ledger.report_set_aside(position, Fault::BlockLeftOut);
            return Ok(());
        }
        let practitioner = self.resolve_practitioner(unit, booking.practitioner.as_ref()).await?;
        // A meeting has the same id in several calendars, so the label includes the professional.
        let own = if booking.id.is_empty() { start_ms.to_string() } else { self.labels.qualify_label(&booking.id) };
        let id = id_for_label(LabelKind::Appointment, &format!("block {practitioner} {own}")).to_wire();
        let resource = Some(v1::Resource { kind: v1::ResourceKind::Practitioner.into(), id: practitioner.to_wire() });
        let block = v1::Block { id, resource, start_ms, end_ms, reason: booking.service.clone() };
        let is_cancelled = booking.status == BookingStatus::Cancelled;
        blocks.push(PendingBlock::new(position, unit, practitioner, block, is_cancelled));
        Ok(())
    }

    pub(crate) async fn import_blocks(&mut self, mut blocks: Vec<PendingBlock>) -> PhaseResult<()> {
        blocks.sort_by_key(|block| (block.start_ms, block.position));
        let mut counts: HashMap<Id, usize> = HashMap::new();
        let mut ids = HashSet::new();
        blocks.retain(|block| {
            let count = counts.entry(block.resource).or_default();
            *count += 1;
            if *count > BLOCKS_MAX {
                self.ledger.report_set_aside(block.position, Fault::BlockLeftOut);
            } else if !ids.insert(block.query.id.clone()) {
                self.ledger.count_change(Tally::Block, ItemChange::Unchanged);
            } else {
                return true;
            }
            false
        });
        let client = self.client;
        let findings = client.compare_items(blocks.iter().map(|block| block.query.clone()).collect()).await?;
        let jobs = blocks.iter().zip(findings).map(|(block, finding)| write_block(client, block, finding).boxed());
        for (block, outcome) in blocks.iter().zip(run_concurrently(jobs.collect(), crate::CONCURRENCY).await) {
            let reasons = &mut self.ledger.report.block_reasons;
            let reason = block.query.block.as_ref().map(|it| &it.reason);
            let is_listed = matches!(outcome, Ok(ItemChange::New)) && reasons.len() < crate::ISSUES_MAX;
            reasons
                .extend(reason.filter(|reason| is_listed && !reason.is_empty() && !reasons.contains(reason)).cloned());
            self.ledger.count_outcome(Tally::Block, block.position, outcome);
        }
        Ok(())
    }
}

async fn write_block(client: &ImportClient, block: &PendingBlock, finding: ItemFinding) -> ItemOutcome {
    let mut id = finding.id.clone();
    match (finding.exists, block.is_cancelled) {
        _ if finding.is_denied => return Err(Fault::Denied.into()),
        (_, false) if finding.is_same => return Ok(ItemChange::Unchanged),
        (true, true) if finding.is_withdrawn => return Ok(ItemChange::Unchanged),
        (false, true) => return Ok(ItemChange::Unchanged),
        (false, false) => {}
        (true, _) => {
            client.check_update_allowed(&finding, Vec::new())?;
            id = client.retract_item(&block.query, &finding).await?;
        }
    }
    if !block.is_cancelled {
        let block = block.query.block.clone().map(|block| v1::Block { id, ..block });
        let request = v1::BlockTimeRequest { header: None, block, remove: false, keep_bookings: true };
        client.write(|cluster| cluster.block_time(request)).await?;
    }
    Ok(if finding.exists { ItemChange::Updated } else { ItemChange::New })
}
