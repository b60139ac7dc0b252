//! Counts the files that rely on some nodes: images, documents and the files of computers' backups. `members` in
//! `node/ops` decides from these counts whether the nodes may leave.
//!
//! A receipt counts as a copy only if its node answers and has its chunk directory. A file that the nodes do not hold never relies on them.

use super::ChunkMaintenance;
use crate::pipeline::{Error, Result};
use futures_util::future::join_all;
use plantao_node_base::work::blocking;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts, SITES_MIN};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{ChunkId, NodeId, UploadId, View, layout, rows};
use plantao_node_store::chunks::challenge::CHALLENGE_CHUNKS_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The files that would have too few copies without some nodes.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct FilesAtRisk {
    /// Files that lack two sites among the nodes that stay. If only one site stays, they lack a verified copy there.
    pub unsafe_files: u64,
    /// Files that would have one copy.
    pub single_files: u64,
    /// Files that would have no copy.
    pub lost_files: u64,
}

/// The unsafe files that lack only the verification of a copy, with the nodes that have one.
pub type UnverifiedCopies = BTreeMap<UploadId, BTreeSet<NodeId>>;

impl ChunkMaintenance {
    /// Counts the files that rely on `nodes`. It reads one row for each file of the cluster.
    ///
    /// # Errors
    /// The state cannot be read.
    pub async fn files_at_risk(
        &self,
        nodes: BTreeSet<NodeId>,
        answering: BTreeSet<NodeId>,
    ) -> Result<(FilesAtRisk, UnverifiedCopies)> {
        let has_directory = async |node: NodeId| {
            let is_there = match node == self.chunks.node() {
                true => self.chunks.store().is_some(),
                false => self.peers.stored_sizes(node, &[]).await.is_ok(),
            };
            is_there.then_some(node)
        };
        let answering = join_all(answering.into_iter().map(has_directory)).await.into_iter().flatten().collect();
        let state = Arc::clone(self.requests.state());
        Ok(blocking(move || count_files_at_risk(&*state, &nodes, &answering)).await.map_err(|_| Error::Unknown)??)
    }

    /// Whether `node` reads every chunk of a file from its disk, and finds it good. The node fetches a bad chunk again.
    pub async fn verify_copy(&self, node: NodeId, upload: UploadId) -> bool {
        let Ok(parts) = rows::parts(self.requests.view(), upload, None, PAGE_ROWS_MAX) else { return false };
        let chunks: Vec<ChunkId> = parts.into_iter().flat_map(|(_, part)| part.chunks).map(|it| it.chunk).collect();
        let mut is_good = true;
        for batch in chunks.chunks(CHALLENGE_CHUNKS_MAX) {
            let answers = match node == self.chunks.node() {
                true => self.chunks.verify_chunks(batch).await.ok().map(|(good, _)| good),
                false => self.peers.verify_chunks(node, batch).await.ok().map(|(good, _)| good),
            };
            let Some(answers) = answers else { return false };
            is_good &= !answers.contains(&false);
        }
        is_good
    }
}

fn count_files_at_risk(
    view: &dyn View,
    nodes: &BTreeSet<NodeId>,
    answering: &BTreeSet<NodeId>,
) -> ViewResult<(FilesAtRisk, UnverifiedCopies)> {
    let mut sites = layout::sites_of_staying_members(view)?;
    sites.retain(|node, _| !nodes.contains(node));
    let has_one_site = BTreeSet::from_iter(sites.values()).len() < SITES_MIN as usize;
    let with = ChunkHolders::read(view)?.filtered(|node| nodes.contains(node) || answering.contains(node));
    let without = with.filtered(|node| !nodes.contains(node));
    let staying = without.filtered(|node| sites.contains_key(node));
    let backlogs = missing_files_by_node(view, &staying)?;

    let mut files_at_risk = FilesAtRisk::default();
    let mut unverified = UnverifiedCopies::new();
    let mut after = None;
    loop {
        let page = rows::uploads(view, after, PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok((files_at_risk, unverified)) };
        after = Some(*last);
        for (id, upload) in page.iter().filter(|(_, upload)| upload.is_committed()) {
            // Nearly every file is on the nodes of its placement, so this check usually avoids reading the file's receipts.
            let holders = upload.placement.iter().filter(|node| backlogs.get(node).is_some_and(|it| !it.contains(id)));
            if BTreeSet::from_iter(holders.filter_map(|node| sites.get(node))).len() >= SITES_MIN as usize {
                continue;
            }
            let left = CopyCounts::read_for(view, &without, *id)?.copies;
            if CopyCounts::read_for(view, &with, *id)?.copies == left {
                continue;
            }
            let kept = CopyCounts::read_for(view, &staying, *id)?;
            files_at_risk.unsafe_files += u64::from(kept.sites < SITES_MIN);
            files_at_risk.single_files += u64::from(left == 1);
            files_at_risk.lost_files += u64::from(left == 0);
            if has_one_site && !kept.nodes.is_empty() {
                unverified.insert(*id, kept.nodes);
            }
        }
    }
}

/// The files that are placed on each node and lack a receipt of its directory.
fn missing_files_by_node(view: &dyn View, holders: &ChunkHolders) -> ViewResult<BTreeMap<NodeId, BTreeSet<UploadId>>> {
    let mut backlogs = BTreeMap::new();
    for (node, holder) in &holders.by_node {
        let backlog: &mut BTreeSet<UploadId> = backlogs.entry(*node).or_default();
        let mut after = None;
        while rows::live_store(view, *node)?.is_some_and(|store| store.expected != store.received) {
            let page = rows::expected_parts(view, *node, Order::Ascending, after, PAGE_ROWS_MAX)?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            let missing = page.iter().filter(|(_, row)| row.received != Some(holder.incarnation));
            backlog.extend(missing.map(|(place, _)| place.part_id.upload));
        }
    }
    Ok(backlogs)
}
