//! The leader's maintenance of restic repositories. It records which files have reached two sites, finds files that no node has,
//! and drops deleted files after their 30 days.
//!
//! Receipts cannot show a loss. A receipt outlives a chunk that rots, and a restored node has chunks without one.
//! So a file is lost only if every member says that it lacks the same chunk.

use super::Keeper;
use crate::images::peer_wire::HAVE_MAX;
use crate::requests::Error;
use plantao_domain::computers::{self, Arrival, ComputerRow, ExpireFiles, LOST_MAX, NoteCopied, NoteLost};
use plantao_domain::images::{Copies, Holders, SITES_MIN};
use plantao_domain::rows::{self, PartOf};
use plantao_domain::{ChunkId, Command, ComputerId, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::warn;

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Interval between searches for lost files among the oldest files that await a second site. A search costs a few kB on one link.
const SEARCH_EVERY: Duration = Duration::from_secs(20);

/// The progress of the search for lost files in one repository.
struct Search {
    due: Instant,
    /// The file number at which to continue, while the search pages through all waiting files.
    from: Option<u64>,
}

impl Search {
    fn of_all() -> Self {
        Self { due: Instant::now(), from: Some(0) }
    }
}

/// Runs until the node stops, and acts only while the node is the leader.
pub async fn tend_repositories(keeper: Keeper) {
    let (mut known, mut searches) = (Holders::default(), BTreeMap::new());
    loop {
        sleep(LOOK_EVERY).await;
        if !keeper.requests.consensus().leads() {
            searches.clear();
        } else if let Err(error) = step(&keeper, &mut known, &mut searches).await
            && !matches!(error, Error::Unavailable { .. } | Error::Busy | Error::Unknown)
        {
            warn!(%error, "the backups of computers cannot be looked after");
        }
    }
}

async fn step(
    keeper: &Keeper,
    holders: &mut Holders,
    searches: &mut BTreeMap<ComputerId, Search>,
) -> Result<(), Error> {
    let view = keeper.requests.view();
    let all = computers::rows::computers(view)?;
    if all.is_empty() {
        return Ok(());
    }
    let before = std::mem::replace(holders, Holders::read(view)?);
    searches.retain(|id, _| before == *holders && all.iter().any(|row| row.id == *id));
    for row in all {
        let computer = row.name.clone();
        if computers::is_expiry_due(view, &row, keeper.requests.consensus().time())? {
            keeper.propose(Command::ExpireBackupFiles(ExpireFiles { computer })).await?;
            continue;
        }
        let Some(first) = computers::waiting(view, holders, row.id, 1)?.pop() else { continue };
        if computers::can_advance(view, holders, &first)? {
            keeper.propose(Command::NoteBackupCopied(NoteCopied { computer })).await?;
            continue;
        }
        let search = searches.entry(row.id).or_insert_with(Search::of_all);
        // After a restore, the files may still be on the backup copy.
        if Instant::now() >= search.due && !rows::awaits_images(view)? {
            search.due = Instant::now() + SEARCH_EVERY;
            search_page(keeper, &row, first.number, search).await?;
        }
    }
    Ok(())
}

async fn search_page(keeper: &Keeper, row: &ComputerRow, first: u64, search: &mut Search) -> Result<(), Error> {
    let from = search.from.unwrap_or(0).max(first);
    let files = computers::rows::arrivals(keeper.requests.view(), row.id, from, LOST_MAX)?;
    let Some(numbers) = lost(keeper, &files).await? else { return Ok(()) };
    let goes_on = files.len() == LOST_MAX && (search.from.is_some() || !numbers.is_empty());
    if !numbers.is_empty() {
        warn!(computer = %row.id, files = numbers.len(), "no node has these files of a computer's backups");
        keeper.propose(Command::NoteBackupLost(NoteLost { computer: row.name.clone(), numbers })).await?;
    }
    search.from = files.last().filter(|_| goes_on).map(|last| last.number + 1);
    if goes_on {
        search.due = Instant::now();
    }
    Ok(())
}

/// Returns the numbers of the files with a chunk that no node has, or `None` if a possible holder does not answer.
async fn lost(keeper: &Keeper, files: &[Arrival]) -> Result<Option<Vec<u64>>, Error> {
    // The membership is read after the files, so it includes every node that received one of them.
    let (view, status) = (keeper.requests.view(), keeper.requests.consensus().status());
    let (holders, mut with_receipt, mut chunks_of) = (Holders::read(view)?, BTreeSet::new(), BTreeMap::new());
    for file in files {
        let copies = Copies::of(view, &holders, file.upload)?;
        let part = rows::part(view, PartOf { upload: file.upload, part: 0 })?;
        if let Some(part) = part.filter(|_| copies.sites < SITES_MIN) {
            with_receipt.extend(copies.nodes);
            chunks_of.insert(file.number, Vec::from_iter(part.chunks.iter().map(|entry| entry.chunk)));
        }
    }
    let members = status.members.iter().map(|member| NodeId(member.id));
    let mut nodes = Vec::from_iter(members.chain(holders.0.keys().copied()).collect::<BTreeSet<_>>());
    nodes.sort_by_key(|node| !with_receipt.contains(node));
    let mut missing: BTreeSet<ChunkId> = chunks_of.values().flatten().copied().collect();
    for node in nodes {
        for batch in Vec::from_iter(missing.iter().copied()).chunks(HAVE_MAX) {
            let Some(held) = held(keeper, node, batch).await else { return Ok(None) };
            missing.retain(|chunk| !held.contains(chunk));
        }
    }
    chunks_of.retain(|_, chunks| chunks.iter().any(|chunk| missing.contains(chunk)));
    Ok(Some(chunks_of.into_keys().collect()))
}

async fn held(keeper: &Keeper, node: NodeId, chunks: &[ChunkId]) -> Option<BTreeSet<ChunkId>> {
    if node == keeper.chunks.node() {
        let directory = keeper.chunks.store()?.directory();
        return Some(chunks.iter().copied().filter(|chunk| directory.held(chunk).is_some()).collect());
    }
    if !keeper.peers.is_reachable(node) {
        return None;
    }
    let answers = keeper.peers.have(node, chunks).await.ok().filter(|answers| answers.len() == chunks.len())?;
    Some(chunks.iter().zip(answers).filter_map(|(chunk, bytes)| bytes.map(|_| *chunk)).collect())
}
