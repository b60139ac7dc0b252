//! Chooses the nodes from which a backup copy gets its files. `plantao_client::archive` transfers the files.
//!
//! ```text
//! the first node that works ─► each other node that can fill a gap or repair its own files ─► check the copy
//! ```

use super::progress::ProgressDisplay;
use super::timelines::{RestorableTimeline, timeline_summaries};
use crate::failure::{Failure, Result};
use crate::session::Session;
use plantao_client::AdminNode;
use plantao_net::archive::{
    ArchiveCopy, ArchiveHead, ArchiveLocation, BackupProgress, Catalog, CopyVerification, Error, OtherTimelinePolicy,
    Timeline,
};
use plantao_proto::admin::v1::{self, ArchiveState, GetArchiveResponse};
use plantao_proto::public::v1::backup_progress::Step;
use plantao_text::text;
use std::collections::BTreeSet;
use std::time::Duration;

/// Retries are needed because a node replaces damaged files, and removes files that expire during a long backup.
const TRIES_PER_NODE: usize = 3;
/// Each flush waits 15 s for a snapshot; together they wait ten minutes.
const FLUSHES_MAX: usize = 40;
const FLUSH_PAUSE: Duration = Duration::from_millis(250);

/// The size of nearly every chunk of a backup.
const CHUNK_BYTES: u64 = 1 << 20;

/// The state of a backup copy after a run.
pub(super) struct BackupResult {
    /// The first node that supplied files.
    pub(super) node: AdminNode,
    /// The last catalog that the copy received.
    pub(super) catalog: Catalog,
    pub(super) progress: BackupProgress,
    /// Sentences for the report.
    pub(super) remarks: Vec<String>,
}

/// Prefers the node of the last run: each node has its own series, so a change of node means copying all rows again.
pub(super) async fn copy_from_any_node(
    copy: &mut ArchiveCopy,
    mut nodes: Vec<(AdminNode, GetArchiveResponse)>,
    others: OtherTimelinePolicy,
    display: &ProgressDisplay<'_>,
    session: &Session,
) -> Result<BackupResult> {
    let last = copy.newest_catalog().map(|catalog| catalog.head.grant.node);
    nodes.sort_by_key(|(_, one)| (!one.has_leader, Some(one.node_id) != last, !one.unsealed));
    let mut run = ArchiveTransfer { copy, others, display, session };
    let mut first_error = None;
    for (nth, (node, archive)) in nodes.iter().enumerate() {
        match run.copy_with_retries(node, archive).await {
            Ok(Some((catalog, progress))) => {
                let backup = BackupResult { node: node.clone(), catalog, progress, remarks: Vec::new() };
                return Ok(run.fill_gaps(backup, &nodes[nth + 1..]).await?);
            }
            Ok(None) => {}
            Err(error) if is_node_specific(&error) => first_error = first_error.or(Some(error)),
            Err(error) => {
                if let Error::OtherTimeline { timelines, .. } = &error
                    && !session.out.format.is_json()
                {
                    let lines = timeline_summaries(text!("backup-not-ours"), timelines, &session.formatter());
                    session.out.print_stderr(&lines.join("\n"));
                }
                return Err(error.into());
            }
        }
    }
    Err(first_error.map_or(Failure::NoArchive, Failure::from))
}

fn chunk_ids(wire: &[impl AsRef<[u8]>]) -> Vec<[u8; 32]> {
    wire.iter().filter_map(|id| id.as_ref().try_into().ok()).collect()
}

/// Whether the error is specific to one node, so that another node may succeed.
fn is_node_specific(error: &Error) -> bool {
    matches!(error, Error::Damaged { .. } | Error::Rewound { .. } | Error::Node(_))
}

/// Whether `archive` may cover `gap`. The last period of a running archive counts as open, because a flush extends it.
fn may_cover_gap(archive: &GetArchiveResponse, gap: &v1::ArchivePeriod) -> bool {
    let growing = archive.periods.last().filter(|_| archive.state() == ArchiveState::Running);
    let overlaps = |period: &v1::ArchivePeriod| gap.from_ms < period.to_ms || Some(period) == growing;
    archive.periods.iter().any(|period| period.from_ms < gap.to_ms && overlaps(period))
}

/// The catalog and the progress of one node's transfer. `None` if the node's archive does not follow its log.
type NodeTransfer = Option<(Catalog, BackupProgress)>;

struct ArchiveTransfer<'a> {
    copy: &'a mut ArchiveCopy,
    others: OtherTimelinePolicy,
    display: &'a ProgressDisplay<'a>,
    session: &'a Session,
}

impl ArchiveTransfer<'_> {
    /// Fills gaps from other nodes. A node has no archived entries from before it joined, or from a time when it was far behind.
    async fn fill_gaps(
        &mut self,
        mut backup: BackupResult,
        nodes: &[(AdminNode, GetArchiveResponse)],
    ) -> Result<BackupResult, Error> {
        // The first node has determined which timeline the copy holds.
        self.others = OtherTimelinePolicy::Refuse;
        let mut verification = None;
        for (node, archive) in nodes {
            let (timeline, damaged) = match &verification {
                Some(verification) => verification,
                None => {
                    let files = self.copy.verify_copy().await?;
                    &*verification.insert(restorable_timeline(self.copy.location(), files, &backup.catalog)?)
                }
            };
            let fills_a_gap = timeline.gaps.iter().any(|gap| may_cover_gap(archive, gap));
            let has_damage = damaged.iter().any(|path| path.starts_with(&format!("archive/node-{}-", archive.node_id)));
            if !(fills_a_gap || has_damage) {
                continue;
            }
            match self.copy_with_retries(node, archive).await {
                Ok(Some((catalog, progress))) => {
                    (backup.catalog, backup.progress, verification) = (catalog, progress, None);
                    let filled = text!("backup-filled", node = archive.node_name);
                    backup.remarks.extend(fills_a_gap.then(|| self.session.out.lang.say(filled)));
                }
                // The report names what is still missing.
                Ok(None) | Err(Error::OtherTimeline { .. }) => {}
                Err(error) if is_node_specific(&error) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(backup)
    }

    async fn copy_with_retries(
        &mut self,
        node: &AdminNode,
        archive: &GetArchiveResponse,
    ) -> Result<NodeTransfer, Error> {
        let first = self.copy_from_node(node, archive).await;
        let must_retry = |backup: &Result<_, Error>| matches!(backup, Err(Error::Damaged { .. } | Error::Node(_)));
        if !must_retry(&first) {
            return first;
        }
        for _ in 1..TRIES_PER_NODE {
            let backup = self.copy_from_node(node, archive).await;
            if !must_retry(&backup) {
                return backup;
            }
        }
        first
    }

    /// Copies one node's archive. Returns `None` if that archive does not follow the node's log.
    async fn copy_from_node(&mut self, node: &AdminNode, archive: &GetArchiveResponse) -> Result<NodeTransfer, Error> {
        let Some(flushed) = flush_node_archive(node, &archive.node_name, self.session).await? else { return Ok(None) };
        let catalog = Catalog::load(node, &flushed.series, &flushed.head).await?;
        self.copy.check_same_timeline(&catalog, self.others)?;
        let (display, total) = (self.display, archive.bytes + archive.image_bytes);
        let on_progress = |progress: BackupProgress| display.show_progress(Step::Copying, progress.held_bytes, total);
        self.copy.add_files(&catalog, node, &on_progress).await?;
        // The chunks are listed after the head was written, so they include every image that the head's rows refer to.
        let mut request = v1::ListImageChunksRequest::default();
        let mut of_backups = Vec::new();
        let mut named = BTreeSet::new();
        loop {
            let page = node.list_image_chunks(request).await?;
            let listed = [&page.chunk_ids, &page.lost_chunk_ids, &page.backup_chunk_ids];
            named.extend(listed.into_iter().flat_map(|ids| chunk_ids(ids)));
            self.copy.add_chunks(&chunk_ids(&page.chunk_ids), node, &on_progress).await?;
            self.copy.add_lost_chunks(&chunk_ids(&page.lost_chunk_ids), node).await?;
            of_backups.extend(chunk_ids(&page.backup_chunk_ids));
            if page.next_page_token.is_empty() {
                break;
            }
            request = v1::ListImageChunksRequest { page_token: page.next_page_token };
        }
        let total = total + of_backups.len() as u64 * CHUNK_BYTES;
        let on_progress = |progress: BackupProgress| display.show_progress(Step::Copying, progress.held_bytes, total);
        self.copy.add_chunks_after_head(&catalog, &of_backups, node, &on_progress).await?;
        let on_read_back = |done, total| display.show_progress(Step::ReadingBack, done, total);
        let progress = self.copy.commit(&catalog, &on_read_back).await?;
        self.copy.record_unreferenced_chunks(&named, crate::time::now_ms()).await?;
        if self.others == OtherTimelinePolicy::SetAside {
            self.copy.set_other_timelines_aside(&catalog).await?;
        }
        Ok(Some((catalog, progress)))
    }
}

/// Returns the restorable periods of the copy, and the damaged files that the rows of `catalog` do not need.
pub(super) fn restorable_timeline(
    place: &ArchiveLocation,
    verification: CopyVerification,
    catalog: &Catalog,
) -> Result<(RestorableTimeline, Vec<String>), Error> {
    let series = catalog.head.series_folder();
    let is_ours = |one: &&Timeline| one.catalogs.iter().any(|ours| ours.head == catalog.head);
    let lost_head = || Error::Damaged { path: format!("{series}/{}", catalog.head.path()) };
    let ours = verification.timelines.all().iter().find(is_ours).ok_or_else(lost_head)?;
    if !verification.timelines.choose(None).is_ok_and(|chosen| chosen.id == ours.id) {
        let timelines = verification.timelines.not_continued_by(ours).into_iter().cloned().collect();
        return Err(Error::OtherTimeline { location: place.to_string(), timelines });
    }
    // A restore refuses to go past a damaged head that claims to be newer.
    let is_needed =
        |path: &&String| path.starts_with(&series) || ArchiveHead::time_in_path(path) > Some(catalog.head.until_ms);
    match verification.damaged.iter().find(is_needed) {
        Some(path) => Err(Error::Damaged { path: path.clone() }),
        None => Ok((RestorableTimeline::new(&verification.timelines, ours), verification.damaged)),
    }
}

async fn flush_node_archive(
    node: &AdminNode,
    name: &str,
    session: &Session,
) -> Result<Option<v1::FlushArchiveResponse>, Error> {
    for nth in 0..FLUSHES_MAX {
        let flushed = node.flush_archive(v1::FlushArchiveRequest {}).await?;
        if flushed.complete || !matches!(flushed.state(), ArchiveState::Starting | ArchiveState::Running) {
            return Ok(flushed.complete.then_some(flushed));
        }
        if nth == 0 {
            session.note(text!("backup-preparing", node = name));
        }
        tokio::time::sleep(FLUSH_PAUSE).await;
    }
    Ok(None)
}
