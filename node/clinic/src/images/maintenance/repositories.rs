//! The leader's maintenance of restic repositories. It records which files have reached two sites, finds files that no node has,
//! and drops deleted files after their 30 days.
//!
//! Receipts cannot show a loss. A receipt outlives a chunk that rots, and a restored node has chunks without one.
//! So a file is lost only if every member says that it lacks the same chunk.

use super::ChunkMaintenance;
use crate::images::chunks::convert::HAVE_MAX;
use crate::pipeline::Result;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts, SITES_MIN};
use plantao_node_rules::rows::PartId;
use plantao_node_rules::security::computers;
use plantao_node_rules::security::computers::{
    ComputerRow, ExpireBackupFiles, FileArrival, LOST_FILES_MAX, NoteBackupCopied, NoteBackupLost,
};
use plantao_node_rules::{ChunkId, Command, ComputerId, NodeId, rows};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::warn;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between searches for lost files among the oldest files that await a second site. A search costs a few kB on one link.
const SEARCH_INTERVAL: Duration = Duration::from_secs(20);

/// The progress of the search for lost files in one repository.
struct LostFileSearch {
    due: Instant,
    /// The file number at which to continue, while the search pages through all waiting files.
    from: Option<u64>,
}

/// Runs until the node stops, and acts only while the node is the leader.
pub async fn maintain_repositories(maintenance: ChunkMaintenance) {
    let mut holders = ChunkHolders::default();
    let mut searches = BTreeMap::new();
    loop {
        sleep(CHECK_INTERVAL).await;
        if !maintenance.requests.consensus().is_leader() {
            searches.clear();
        } else if let Err(error) = maintain_once(&maintenance, &mut holders, &mut searches).await
            && !error.is_transient()
        {
            warn!(%error, "the backups of computers cannot be looked after");
        }
    }
}

async fn maintain_once(
    maintenance: &ChunkMaintenance,
    holders: &mut ChunkHolders,
    searches: &mut BTreeMap<ComputerId, LostFileSearch>,
) -> Result {
    let view = maintenance.requests.view();
    let all = computers::rows::computers(view)?;
    if all.is_empty() {
        return Ok(());
    }
    let before = std::mem::replace(holders, ChunkHolders::read(view)?);
    searches.retain(|id, _| before == *holders && all.iter().any(|row| row.id == *id));
    for row in all {
        let computer = row.name.clone();
        if computers::is_expiry_due(view, &row, maintenance.requests.consensus().cluster_time())? {
            maintenance.propose_as_node(Command::ExpireBackupFiles(ExpireBackupFiles { computer })).await?;
            continue;
        }
        let Some(first) = computers::files_awaiting_copy(view, holders, row.id, 1)?.pop() else { continue };
        if computers::is_at_two_sites(view, holders, &first)? {
            maintenance.propose_as_node(Command::NoteBackupCopied(NoteBackupCopied { computer })).await?;
            continue;
        }
        let search = searches.entry(row.id).or_insert_with(|| LostFileSearch { due: Instant::now(), from: Some(0) });
        // After a restore, the files may still be on the backup copy.
        if Instant::now() >= search.due && !rows::awaits_image_restore(view)? {
            search.due = Instant::now() + SEARCH_INTERVAL;
            report_next_lost_files(maintenance, &row, first.number, search).await?;
        }
    }
    Ok(())
}

async fn report_next_lost_files(
    maintenance: &ChunkMaintenance,
    row: &ComputerRow,
    first: u64,
    search: &mut LostFileSearch,
) -> Result {
    let from = search.from.unwrap_or(0).max(first);
    let files = computers::rows::file_arrivals(maintenance.requests.view(), row.id, from, LOST_FILES_MAX)?;
    let Some(numbers) = find_lost_files(maintenance, &files).await? else { return Ok(()) };
    let has_more = files.len() == LOST_FILES_MAX && (search.from.is_some() || !numbers.is_empty());
    if !numbers.is_empty() {
        warn!(computer = %row.id, files = numbers.len(), "no node has these files of a computer's backups");
        let note = NoteBackupLost { computer: row.name.clone(), numbers };
        maintenance.propose_as_node(Command::NoteBackupLost(note)).await?;
    }
    search.from = files.last().filter(|_| has_more).map(|last| last.number + 1);
    if has_more {
        search.due = Instant::now();
    }
    Ok(())
}

/// Returns the numbers of the files with a chunk that no node has, or `None` if a possible holder does not answer.
async fn find_lost_files(maintenance: &ChunkMaintenance, files: &[FileArrival]) -> Result<Option<Vec<u64>>> {
    // The membership is read after the files, so it includes every node that received one of them.
    let view = maintenance.requests.view();
    let status = maintenance.requests.consensus().status();
    let holders = ChunkHolders::read(view)?;
    let mut with_receipt = BTreeSet::new();
    let mut chunks_of = BTreeMap::new();
    for file in files {
        let copies = CopyCounts::read_for(view, &holders, file.upload)?;
        let part = rows::part(view, PartId { upload: file.upload, part: 0 })?;
        if let Some(part) = part.filter(|_| copies.sites < SITES_MIN) {
            with_receipt.extend(copies.nodes);
            chunks_of.insert(file.number, Vec::from_iter(part.chunks.iter().map(|entry| entry.chunk)));
        }
    }
    let members = status.members.iter().map(|member| NodeId(member.id));
    let mut nodes = Vec::from_iter(members.chain(holders.by_node.keys().copied()).collect::<BTreeSet<_>>());
    nodes.sort_by_key(|node| !with_receipt.contains(node));
    let mut missing: BTreeSet<ChunkId> = chunks_of.values().flatten().copied().collect();
    for node in nodes {
        for batch in Vec::from_iter(missing.iter().copied()).chunks(HAVE_MAX) {
            let Some(held_chunks) = chunks_on_node(maintenance, node, batch).await else { return Ok(None) };
            missing.retain(|chunk| !held_chunks.contains(chunk));
        }
    }
    chunks_of.retain(|_, chunks| chunks.iter().any(|chunk| missing.contains(chunk)));
    Ok(Some(chunks_of.into_keys().collect()))
}

async fn chunks_on_node(maintenance: &ChunkMaintenance, node: NodeId, chunks: &[ChunkId]) -> Option<BTreeSet<ChunkId>> {
    if node == maintenance.chunks.node() {
        let directory = maintenance.chunks.store()?.directory();
        return Some(chunks.iter().copied().filter(|chunk| directory.find_in_index(chunk).is_some()).collect());
    }
    if !maintenance.peers.is_reachable(node) {
        return None;
    }
    let answers =
        maintenance.peers.stored_sizes(node, chunks).await.ok().filter(|answers| answers.len() == chunks.len())?;
    Some(chunks.iter().zip(answers).filter_map(|(chunk, bytes)| bytes.map(|_| *chunk)).collect())
}
