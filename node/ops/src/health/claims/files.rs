//! Counts the files that are at fewer than two sites.
//!
//! A file is acknowledged only once two sites have it, so the count changes only when a node's image directory comes or goes.
//! The rows are therefore read after such a change, again while files are at risk, and otherwise once a day.

use super::state::ClaimState::{self, Fails};
use super::{Claims, causes};
use crate::signals::self_checks::SelfCheck;
use plantao_messages::claims::Claim;
use plantao_node_base::work::blocking;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts, ImageStatus, SITES_MIN};
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{UploadId, View, ViewFault, rows};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const COUNT_EVERY: Duration = Duration::from_secs(86_400);
/// The pause between two counts of files at risk is this many times as long as a count takes.
const PAUSE_FACTOR: u32 = 10;

/// The result of the last count.
pub(super) struct AtRiskCount {
    /// The image directories that the count covered.
    holders: ChunkHolders,
    at_risk: usize,
}

impl Claims {
    pub(super) async fn count_at_risk_files_forever(&self) {
        let mut rest = Duration::ZERO;
        loop {
            // A read error can be ignored here, because unreadable rows stop the node.
            let holders = self.working_holders().unwrap_or_default();
            let age_max = match self.shared.files.last() {
                Some((_, last)) if last.holders != holders => Duration::ZERO,
                Some((_, last)) if last.at_risk > 0 => rest,
                _ => COUNT_EVERY,
            };
            let state = Arc::clone(self.requests().state());
            let started_at = Instant::now();
            let counting = async move {
                let count = move || Some(AtRiskCount { at_risk: at_risk(&*state, &holders).ok()?, holders });
                blocking(count).await.ok()?
            };
            let was_due = self.shared.files.last().is_none_or(|(age, _)| age > age_max);
            self.shared.files.refresh(age_max, counting).await;
            if was_due {
                rest = started_at.elapsed() * PAUSE_FACTOR;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    pub(super) fn judge_files_at_two_sites(&self) -> Result<ClaimState, ViewFault> {
        let sites =
            BTreeSet::from_iter(ChunkHolders::read(self.requests().view())?.by_node.into_values().map(|one| one.site));
        let holders = self.working_holders()?;
        Ok(match self.shared.files.last().filter(|(_, count)| count.holders == holders) {
            _ if sites.len() < SITES_MIN as usize => Fails(causes::ONE_SITE.finding()),
            Some((_, count)) if count.at_risk > 0 => Fails(causes::FILES_AT_RISK.with([&count.at_risk])),
            Some((age, _)) => ClaimState::from_evidence(Claim::TwoSites, age),
            None => ClaimState::without_evidence(),
        })
    }

    /// Returns the image directories whose copies count. A node that is switched off still has its copies.
    /// A node whose image directory fails may not.
    fn working_holders(&self) -> Result<ChunkHolders, ViewFault> {
        let status = self.consensus().status();
        let fails =
            |node: u64| self.self_checks_of(&status, node).is_some_and(|checks| checks.has(SelfCheck::RefusesImages));
        Ok(ChunkHolders::read(self.requests().view())?.filtered(|node| !fails(node.get())))
    }
}

/// Counts the files that are at fewer than two sites, except computer backups and given-up files.
/// The backups of other computers have a claim of their own, and an operator has accepted the loss of a given-up file.
fn at_risk(view: &dyn View, holders: &ChunkHolders) -> Result<usize, ViewFault> {
    let (mut count, mut after) = (0, None);
    loop {
        let page = rows::uploads(view, after, PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(count) };
        after = Some(*last);
        for (upload, _) in page.iter().filter(|(_, row)| row.is_committed() && !row.is_backup()) {
            let is_at_risk = CopyCounts::read_for(view, holders, *upload)?.status(holders) == ImageStatus::AtRisk;
            count += usize::from(is_at_risk && !is_given_up(view, *upload)?);
        }
    }
}

fn is_given_up(view: &dyn View, upload: UploadId) -> Result<bool, ViewFault> {
    for (_, part) in rows::parts(view, upload, None, PAGE_ROWS_MAX)? {
        for chunk in &part.chunks {
            if rows::is_chunk_lost(view, chunk.chunk)? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}
