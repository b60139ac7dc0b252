//! One run of the archive. It writes the entries that the node has applied since the last run into files.
//!
//! ```text
//! entries, with their new keys ─► a snapshot, if there is a gap or one is due ─► all keys, with a snapshot or once some are destroyed ─► revoked certificates ─► head
//! ```
//!
//! A run writes only the new keys, because a daily full set would be most of what a small cluster uploads.

use super::content::{ArchivedEntry, FILE_CONTENT_BYTES, LogFile, RowTotals, RowsFile, SnapshotEnd};
use super::error::WriteError;
use super::patient_keys;
use super::retention::{RetentionPolicy, is_snapshot_due, is_snapshot_worthwhile};
use super::series::{ArchiveSeries, StagedFile};
use minicbor::bytes::ByteVec;
use plantao_net::archive::{FileKind, FileName, RestorablePeriod, restorable_periods};
use plantao_net::transport::REVOCATION_BYTES_MAX;
use plantao_node_base::work::blocking;
use plantao_node_clinic::privacy::erased_keys;
use plantao_node_raft::consensus::log_store::proposal_in_payload;
use plantao_node_rules::base::view::Row;
use plantao_node_rules::ops::purge;
use plantao_node_rules::{NodeId, codec, rows};
use plantao_node_store::storage::fs::read_bounded;
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::state::throttled_scan::ThrottledScan;
use plantao_node_store::storage::state::{FrozenView, StateMeta, StateStore, digest};
use plantao_node_store::storage::wal::LogEntry;
use plantao_text::{Phrase, Text};
use std::path::PathBuf;
use std::sync::Arc;
use tokio::time::Instant;

type Result<T, E = WriteError> = std::result::Result<T, E>;

/// The number of keys that fill one file.
const FILE_KEYS_MAX: usize = FILE_CONTENT_BYTES / 256;
/// After a failed snapshot, the next one waits this many times as long as the failed one took.
const SNAPSHOT_BACKOFF: u32 = 20;

/// The sources from which a run reads.
#[derive(Clone)]
pub(super) struct WriterSources {
    pub(super) log: RaftLog,
    pub(super) state: Arc<dyn StateStore>,
    pub(super) revoked_file: PathBuf,
}

pub(super) struct ArchiveWriter {
    input: WriterSources,
    pub(super) series: ArchiveSeries,
    policy: RetentionPolicy,
    /// The list of revoked certificates that this process archived last.
    revoked: Vec<u8>,
    backoff: Option<SnapshotBackoff>,
    /// All key files on the disk are at least as new as this value of [`purge::PurgeRow::key_changes`].
    pub(super) key_changes: u64,
    /// Whether the current run has written a key set.
    has_replaced_keys: bool,
}

/// The pause after a failed snapshot.
#[derive(Clone, Copy)]
struct SnapshotBackoff {
    retry_at: Instant,
    lacked_space: bool,
}

impl ArchiveWriter {
    pub(super) fn new(input: WriterSources, series: ArchiveSeries, policy: RetentionPolicy) -> Self {
        Self { input, series, policy, revoked: Vec::new(), backoff: None, key_changes: 0, has_replaced_keys: false }
    }

    /// Archives the applied entries. `complete_ms` is a time up to which the caller knows that no other entry was committed.
    pub(super) async fn run(&mut self, now_ms: i64, complete_ms: Option<i64>) -> Result<()> {
        // The key changes are read before the rows, so that the rows include them.
        let wanted = purge::purge_counters(&*self.input.state)?;
        let stale_ms = (wanted.key_changes != self.key_changes).then_some(wanted.keys_changed_at.millis());
        let written = self.write_files(now_ms, stale_ms, complete_ms).await;
        if matches!(written, Err(WriteError::Rotated)) {
            return written;
        }
        let is_short_of_space = matches!(written, Err(WriteError::NoSpace));
        let policy = if is_short_of_space { RetentionPolicy { bytes_max: 0, ..self.policy } } else { self.policy };
        self.series.apply_retention(policy, now_ms);
        // Without keys, a head would look as if all patients were erased.
        if self.full_key_file_name().is_some() {
            self.publish_head(complete_ms.filter(|_| written.is_ok())).await?;
        }
        written?;
        let is_fresh = |set: &FileName| self.has_replaced_keys || Some(set.time_ms) > stale_ms;
        if let Some(stale_ms) = stale_ms.filter(|_| self.full_key_file_name().is_some_and(is_fresh)) {
            self.series.delete_unlisted_key_files(if self.has_replaced_keys { i64::MAX } else { stale_ms }).await?;
            self.key_changes = wanted.key_changes;
        }
        Ok(())
    }

    /// Writes the files of one run. A key set from `stale_ms` or earlier may hold a destroyed key, and is replaced.
    async fn write_files(&mut self, now_ms: i64, stale_ms: Option<i64>, complete_ms: Option<i64>) -> Result<()> {
        // A backup or an erasure waits for this run.
        let is_awaited = complete_ms.or(stale_ms).is_some();
        self.has_replaced_keys = false;
        if !self.series.has_space(0).await {
            return Err(WriteError::NoSpace);
        }
        let meta = self.input.state.meta();
        self.check_keys_not_rotated()?;
        let bytes_before: u64 = self.series.files().values().sum();
        self.write_entries(&meta).await?;
        let fresh_bytes = self.series.files().values().sum::<u64>().saturating_sub(bytes_before);
        let is_worthwhile = !is_awaited && is_snapshot_worthwhile(self.series.files(), fresh_bytes);
        let purged = purge::last_purge(&*self.input.state, NodeId(self.series.head().grant.node))?;
        let purged_ms = (purged.number > 0 && !is_awaited).then(|| purged.at.millis());
        let has_gap = self.last_period().is_none_or(|last_period| last_period.last < applied_index_of(&meta));
        if has_gap || is_worthwhile || is_snapshot_due(self.series.files(), meta.last_time, purged_ms) {
            if self.full_key_file_name().is_some() {
                self.publish_head(None).await?;
            }
            self.write_snapshot().await?;
            self.series.delete_old_unlisted_files(now_ms).await?;
        } else if self.full_key_file_name().is_none_or(|set| Some(set.time_ms) <= stale_ms) {
            self.replace_key_files().await?;
            self.series.delete_old_unlisted_files(now_ms).await?;
        }
        self.write_revocation_list(&meta).await
    }

    /// Fails if the keys were rotated. Call it after reading rows: no post-rotation data may be encrypted to the former key.
    fn check_keys_not_rotated(&self) -> Result<()> {
        let rotations = rows::cluster_signing_keys(&*self.input.state)?.len();
        if rotations == self.series.head().former_keys.len() { Ok(()) } else { Err(WriteError::Rotated) }
    }

    /// Publishes a head. The erasure list is read after the keys, so it names every key that the key files lack.
    async fn publish_head(&mut self, until_ms: Option<i64>) -> Result<()> {
        let state = &*self.input.state;
        if rows::privacy_head(state)?.list_length > self.series.head().erased.len() as u64 {
            self.series.set_erasure_list(erased_keys(state)?);
        }
        self.series.publish_head(until_ms).await
    }

    fn last_period(&self) -> Option<RestorablePeriod> {
        restorable_periods(self.series.files().keys(), i64::MIN).pop()
    }

    fn full_key_file_name(&self) -> Option<&FileName> {
        self.series.files().keys().find(|name| name.kind == FileKind::Keys && name.first == 0)
    }

    /// Continues the last period up to `meta`, as far as the log has the entries.
    async fn write_entries(&mut self, meta: &StateMeta) -> Result<()> {
        let (Some(end), Some(applied)) = (self.last_period(), meta.applied) else { return Ok(()) };
        // After a snapshot from the leader, the log may still hold entries that were never committed. If the log has the last
        // applied entry, all earlier entries are the committed ones.
        let last = self.read_entries(applied.index, applied.index).await?;
        if last.first().is_none_or(|last| (last.id.term, last.id.node) != (applied.term, applied.node)) {
            return Ok(());
        }
        let (mut first, mut time_ms) = (end.last + 1, end.to_ms);
        while first <= applied.index {
            let entries = self.read_entries(first, applied.index).await?;
            let Some(last) = entries.last().map(|entry| entry.id.index) else { break };
            let (entries, keys, stamped_ms) = blocking(move || split_keys_from_entries(&entries)).await??;
            time_ms = time_ms.max(stamped_ms);
            let name = FileName { kind: FileKind::Log, first, last, time_ms, part: 0 };
            let totals = (last == applied.index).then_some(RowTotals { rows: meta.rows, content: meta.content });
            let mut files = if keys.is_empty() { Vec::new() } else { self.write_key_files(name, keys).await? };
            files.push(self.series.write_encrypted_file(name, LogFile { entries, totals }).await?);
            self.series.add_files(files);
            first = last + 1;
        }
        Ok(())
    }

    /// Reads the entries for one file. Returns no entries if the log does not have `first`.
    async fn read_entries(&self, first: u64, last: u64) -> Result<Vec<LogEntry>> {
        let entries =
            self.input.log.read(first..last + 1, Some(FILE_CONTENT_BYTES)).await.map_err(WriteError::input)?;
        Ok(if entries.first().is_some_and(|entry| entry.id.index == first) { entries } else { Vec::new() })
    }

    async fn write_snapshot(&mut self) -> Result<()> {
        let started_at = Instant::now();
        if let Some(backoff) = self.backoff.filter(|backoff| started_at < backoff.retry_at) {
            let failed = || WriteError::input(Text::from(Phrase("service-last-snapshot-failed")));
            return Err(if backoff.lacked_space { WriteError::NoSpace } else { failed() });
        }
        let mut parts = Vec::new();
        let written = match self.write_snapshot_rows(&mut parts).await {
            // The keys are read after the rows, so they cover all patients in the snapshot.
            Ok(()) => self.replace_key_files().await,
            failed => failed,
        };
        match &written {
            Ok(()) => self.series.add_files(parts),
            Err(error) => {
                self.backoff = Some(SnapshotBackoff {
                    retry_at: started_at + started_at.elapsed() * SNAPSHOT_BACKOFF,
                    lacked_space: matches!(error, WriteError::NoSpace),
                });
                self.series.discard_files(parts).await?;
            }
        }
        written
    }

    async fn write_snapshot_rows(&mut self, parts: &mut Vec<StagedFile>) -> Result<()> {
        let state = Arc::clone(&self.input.state);
        let frozen = blocking(move || state.freeze()).await?.map_err(WriteError::input)?;
        self.check_keys_not_rotated()?;
        let meta = Arc::clone(frozen.meta());
        let mut view = ThrottledScan::new(frozen, plantao_node_base::work::sleep_blocking);
        // The node has applied more since this run began, and the next run continues after the snapshot.
        self.write_entries(&meta).await?;
        let mut totals = RowTotals { rows: meta.rows, content: meta.content };
        let mut rows_left = meta.rows;
        for part in 0.. {
            let rows;
            (rows, view) = blocking(move || (view.next_part(FILE_CONTENT_BYTES), view)).await?;
            let mut rows = rows.map_err(WriteError::input)?;
            for row in &mut rows {
                if let Some(key) = patient_keys::extract_key_from_row(row).map_err(WriteError::input)? {
                    let (row_key, stripped) = &*row;
                    digest::remove_row(&mut totals.content, row_key, &key);
                    digest::add_row(&mut totals.content, row_key, stripped);
                }
            }
            rows_left = rows_left.saturating_sub(rows.len() as u64);
            let term = meta.applied.map_or(0, |entry| entry.term);
            let end = (rows_left == 0 || rows.is_empty()).then_some(SnapshotEnd { term, totals });
            let name = FileName { part, ..file_name_up_to(FileKind::Snapshot, &meta) };
            parts.push(self.series.write_encrypted_file(name, RowsFile::new(rows, end)).await?);
            if end.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Replaces the key files with the keys that the rows currently have, so that an erased key leaves the archive.
    async fn replace_key_files(&mut self) -> Result<()> {
        let state = Arc::clone(&self.input.state);
        let name = file_name_up_to(FileKind::Keys, &self.input.state.meta());
        // After a power cut the rows are behind the archive until the node has applied its log again.
        if self.last_period().is_some_and(|period| period.last > name.last) {
            return Ok(());
        }
        let is_rotated = !self.series.head().former_keys.is_empty();
        let keys = blocking(move || read_key_set(&*state, is_rotated)).await??;
        self.check_keys_not_rotated()?;
        let files = self.write_key_files(name, keys).await?;
        self.series.unlist_files(|name| name.kind == FileKind::Keys);
        self.series.add_files(files);
        self.has_replaced_keys = true;
        Ok(())
    }

    /// Writes the keys to files. It writes one file even if there are no keys.
    async fn write_key_files(&self, name: FileName, mut keys: Vec<Row>) -> Result<Vec<StagedFile>> {
        let mut files = Vec::new();
        for part in 0.. {
            let some = keys.split_off(keys.len().saturating_sub(FILE_KEYS_MAX));
            let name = FileName { kind: FileKind::Keys, part, ..name };
            files.push(self.series.write_encrypted_file(name, RowsFile::new(some, None)).await?);
            if keys.is_empty() {
                break;
            }
        }
        Ok(files)
    }

    /// Archives the revocation list, which no row holds. A restored cluster must not accept the certificate that did the damage.
    async fn write_revocation_list(&mut self, meta: &StateMeta) -> Result<()> {
        let path = self.input.revoked_file.clone();
        // Most clusters have no list, and the certificate reload already reports an unreadable one.
        let Ok(Ok(list)) = blocking(move || read_bounded(&path, REVOCATION_BYTES_MAX as u64)).await else {
            return Ok(());
        };
        let is_listed = self.series.files().keys().any(|name| name.kind == FileKind::Revoked);
        if list != self.revoked || !is_listed {
            let name = file_name_up_to(FileKind::Revoked, meta);
            let file = self.series.write_encrypted_file(name, ByteVec::from(list.clone())).await?;
            self.series.unlist_files(|name| name.kind == FileKind::Revoked);
            self.series.add_files([file]);
            self.revoked = list;
        }
        Ok(())
    }
}

/// Reads the patients' keys, and after a key rotation every key row. The rows are read in pages, so the set is read again if a
/// rotation ended meanwhile: it would lack the former epoch of its first keys.
fn read_key_set(state: &dyn StateStore, is_rotated: bool) -> Result<Vec<Row>, plantao_node_rules::ViewFault> {
    loop {
        let before = purge::purge_counters(state)?;
        let mut keys = rows::key_rows(state)?;
        if !is_rotated {
            keys.retain(|(row, _)| row.starts_with(&rows::PATIENT_KEYS));
        }
        if !is_rotated || purge::purge_counters(state)?.key_changes == before.key_changes {
            return Ok(keys);
        }
    }
}

fn applied_index_of(meta: &StateMeta) -> u64 {
    meta.applied.map_or(0, |entry| entry.index)
}

/// The name of a file that covers everything up to `meta`.
fn file_name_up_to(kind: FileKind, meta: &StateMeta) -> FileName {
    FileName { kind, first: 0, last: applied_index_of(meta), time_ms: meta.last_time, part: 0 }
}

/// Returns the entries without patients' keys, the rows of those keys, and the latest time of any entry.
fn split_keys_from_entries(log: &[LogEntry]) -> Result<(Vec<ArchivedEntry>, Vec<Row>, i64)> {
    let mut entries = Vec::with_capacity(log.len());
    let mut keys = Vec::new();
    let mut time_ms = i64::MIN;
    for entry in log {
        let mut envelope = Vec::new();
        if let Some(proposal) = proposal_in_payload(&entry.payload).map_err(WriteError::input)? {
            time_ms = time_ms.max(codec::envelope_timestamp(&proposal).map_err(WriteError::input)?.millis());
            let taken;
            (envelope, taken) = patient_keys::extract_keys_from_envelope(&proposal).map_err(WriteError::input)?;
            keys.extend(taken);
        }
        entries.push(ArchivedEntry { term: entry.id.term, envelope });
    }
    Ok((entries, keys, time_ms))
}
