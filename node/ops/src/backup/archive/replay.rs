//! Rebuilds the rows at a given time. It installs the newest intact snapshot before that time, and then applies the log
//! entries with `rules::apply`.
//!
//! ```text
//! choose the period ─► install a snapshot ─► apply log files, compare with the node's totals ─► put the keys back ─► erase
//! ```
//! If a file is damaged, the replay uses another node's file or an older snapshot.

use super::content::{LogFile, RowTotals, RowsFile};
use super::error::{AnyError, ReadError};
use super::patient_keys;
use super::sources::{ArchiveSources, ListedFile};
use minicbor::Decode;
use plantao_net::archive::{Catalog, FileKind, RestorablePeriod};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_rules::base::view::Row;
use plantao_node_rules::ops::upgrade::{self, LEVEL_NEWEST};
use plantao_node_rules::security::privacy;
use plantao_node_rules::{ClusterId, ClusterTime, LogId, NodeId, Overlay, codec, rows};
use plantao_node_store::crypto::{StorageCipher, StorageKey};
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::checkpoint::StateOwner;
use plantao_node_store::storage::state::{EngineKind, EntryId, RowSource, StateBatch, StateMeta, StateStore, digest};
use plantao_node_store::storage::{open_state, state};
use plantao_text::text;
use std::path::Path;
use std::sync::Arc;

/// Entries per applied batch, the same limit as in a running node.
const BATCH_ENTRIES_MAX: usize = 512;

/// The point at which a replay ended. The store is one index further, because putting the keys back is applied as one more entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplayResult {
    /// The last replayed entry.
    pub last: LogId,
    /// The time of the last change.
    pub time: ClusterTime,
    /// The number of replayed patients who have no key: they were erased later, or their key is lost.
    pub erased_patients: u64,
    /// The number of those patients whose key is lost.
    pub lost_keys: u64,
    /// The last log index that the sources have of the replayed timeline, regardless of the requested time.
    pub known_index: u64,
}

/// Creates an empty store, encrypted with a key that is lost when the process exits.
///
/// # Errors
/// The directory cannot be used.
pub fn create_scratch_store(directory: &Path, cluster: ClusterId) -> Result<Arc<dyn StateStore>, AnyError> {
    let owner = StateOwner { cluster, incarnation: 1, node: NodeId(1) };
    let cipher =
        Arc::new(StorageCipher::new(StorageKey::generate(&SystemEntropy), cluster, owner.node, &SystemEntropy));
    let snapshots = SnapshotStore::open(&directory.join("snapshots"), cipher.clone())?;
    let dir = directory.join("state");
    let options = open_state::StateOptions { dir, owner, engine: EngineKind::Fjall, cipher, schema: rows::SCHEMA };
    Ok(open_state::open(&options, &snapshots)?.store)
}

/// Fills an empty store with the rows at `at_ms`, or with the newest rows. Records any loss in `sources`. `on_file` receives the
/// number of files read so far. Blocks.
///
/// # Errors
/// The archive does not cover that time, or has no intact snapshot for it.
pub fn replay(
    sources: &ArchiveSources,
    at_ms: Option<i64>,
    store: &dyn StateStore,
    on_file: &dyn Fn(u64),
) -> Result<ReplayResult, ReadError> {
    let (catalogs, last) = choose_timeline(sources, at_ms)?;
    let at_ms = at_ms.unwrap_or(i64::MAX);
    let mut replay = Replay {
        sources,
        store,
        at_ms,
        digest_delta: digest::EMPTY,
        replaced_delta: digest::EMPTY,
        unreadable: Vec::new(),
        files: 0,
        on_file,
    };
    replay.install_snapshot(catalogs)?;
    if !replay.apply_log(catalogs, last)? {
        let index = store.meta().applied.unwrap_or_default().index;
        let time = plantao_net::time::format_rfc3339(store.meta().last_time).unwrap_or_default();
        sources.record_loss(replay.unreadable.drain(..));
        sources.record_loss([text!("request-changes-after", time, index)]);
    }
    let meta = store.meta();
    let (erased, lost_keys) = replay.restore_keys(catalogs)?;
    let EntryId { term, index, .. } = meta.applied.unwrap_or_default();
    if upgrade::level(&store)? > LEVEL_NEWEST {
        return Err(ReadError::Diverged { index });
    }
    let last_indexes = catalogs.iter().filter_map(|catalog| catalog.files.keys().map(|name| name.last).max());
    Ok(ReplayResult {
        last: LogId { term, index },
        time: ClusterTime::saturating_from_millis(meta.last_time),
        erased_patients: erased + lost_keys,
        lost_keys,
        known_index: last_indexes.fold(index, u64::max),
    })
}

/// Finds the newest timeline that covers `at_ms`, among the restored one and its ancestors. Returns its catalogs, and the last
/// log index of the covering period.
fn choose_timeline(sources: &ArchiveSources, at_ms: Option<i64>) -> Result<(&[Catalog], u64), ReadError> {
    let mut all = Vec::new();
    for (timeline, periods) in sources.ancestry() {
        let covers = |period: &&RestorablePeriod| at_ms.is_none_or(|at| (period.from_ms..=period.to_ms).contains(&at));
        match periods.iter().rfind(covers) {
            Some(period) => return Ok((&timeline.catalogs, period.last)),
            None => all.extend(periods),
        }
    }
    all.sort_by_key(|period| period.from_ms);
    Err(match at_ms.filter(|_| !all.is_empty()) {
        Some(at_ms) => ReadError::NotCovered { at_ms, periods: all },
        None => ReadError::NoSnapshot(sources.damaged_files()),
    })
}

struct Replay<'a> {
    sources: &'a ArchiveSources,
    store: &'a dyn StateStore,
    at_ms: i64,
    /// The change to the content digest if every placeholder seen so far became its key again.
    digest_delta: [u8; 32],
    /// The part of `placeholder_digest_delta` that comes from placeholders which an erasure or a rotation has since replaced.
    replaced_delta: [u8; 32],
    unreadable: Vec<String>,
    files: u64,
    on_file: &'a dyn Fn(u64),
}

impl Replay<'_> {
    fn read_file<T: for<'b> Decode<'b, ()>>(&mut self, file: &ListedFile<'_>) -> Result<Option<T>, ReadError> {
        let content = self.sources.read(file)?;
        self.unreadable.extend(content.is_none().then(|| file.path()));
        self.files += 1;
        (self.on_file)(self.files);
        Ok(content)
    }

    fn install_snapshot(&mut self, catalogs: &[Catalog]) -> Result<(), ReadError> {
        let mut snapshots: Vec<Vec<ListedFile<'_>>> = Vec::new();
        for catalog in catalogs {
            let parts = ListedFile::all_in_catalog(catalog, FileKind::Snapshot);
            let parts = Vec::from_iter(parts.filter(|part| part.name.time_ms <= self.at_ms));
            snapshots.extend(parts.chunk_by(|a, b| a.name.last == b.name.last).map(<[_]>::to_vec));
        }
        snapshots.sort_by_key(|parts| std::cmp::Reverse(parts[0].name.last));
        for parts in snapshots {
            let last = parts[parts.len() - 1];
            let Some(end) = self.read_file::<RowsFile>(&last)?.and_then(|file| file.end) else { continue };
            let meta = StateMeta {
                applied: Some(EntryId { term: end.term, node: 0, index: last.name.last }),
                rows: end.totals.rows,
                content: end.totals.content,
                last_time: last.name.time_ms,
                ..StateMeta::default()
            };
            let store = self.store;
            let mut rows = SnapshotRows { replay: self, parts: parts.into_iter(), failure: None };
            match (store.install_snapshot(&meta, &mut rows), rows.failure) {
                (_, Some(failure)) => return Err(failure),
                (Err(state::Error::SnapshotMismatch), None) => continue,
                (installed, None) => installed?,
            }
            for (key, value) in rows::key_rows(&store)? {
                let gain = patient_keys::placeholder_digest_delta(&key, &value);
                digest::merge(&mut self.digest_delta, &gain.unwrap_or(digest::EMPTY));
            }
            return Ok(());
        }
        Err(ReadError::NoSnapshot(std::mem::take(&mut self.unreadable)))
    }

    /// Applies the log files. Returns whether the replay reached the requested time or the index `last`.
    fn apply_log(&mut self, catalogs: &[Catalog], last: u64) -> Result<bool, ReadError> {
        let mut files: Vec<ListedFile<'_>> =
            catalogs.iter().flat_map(|one| ListedFile::all_in_catalog(one, FileKind::Log)).collect();
        files.sort_by_key(|file| file.name.first);
        for file in files {
            if (file.name.first..=file.name.last).contains(&self.next_index())
                && let Some(content) = self.read_file(&file)?
                && !self.apply_log_file(file.name.first, &content)?
            {
                return Ok(true);
            }
        }
        Ok(self.next_index() > last)
    }

    fn next_index(&self) -> u64 {
        self.store.meta().applied.map_or(0, |entry| entry.index + 1)
    }

    /// Applies one log file. Returns whether none of its entries is after the requested time.
    fn apply_log_file(&mut self, first: u64, file: &LogFile) -> Result<bool, ReadError> {
        let next = self.next_index();
        let new = (first..).zip(&file.entries).filter(|(index, _)| *index >= next);
        let is_later = |envelope| codec::envelope_timestamp(envelope).is_ok_and(|at| at.millis() > self.at_ms);
        let wanted: Vec<_> = new.clone().take_while(|(_, entry)| !is_later(&entry.envelope)).collect();
        for group in wanted.chunks(BATCH_ENTRIES_MAX) {
            let mut batch = StateBatch { last_time: self.store.meta().last_time, ..StateBatch::default() };
            let mut overlay = Overlay::new(self.store);
            for &(index, entry) in group {
                batch.applied = EntryId { term: entry.term, node: 0, index };
                if entry.envelope.is_empty() {
                    continue;
                }
                let mut envelope =
                    codec::decode_envelope(&entry.envelope).map_err(|_| ReadError::Diverged { index })?;
                // As in the state machine, cluster time never goes back.
                batch.last_time = batch.last_time.max(envelope.proposed_at.millis());
                envelope.proposed_at = ClusterTime::saturating_from_millis(batch.last_time);
                overlay
                    .write(plantao_node_rules::apply(&overlay, LogId { term: entry.term, index }, &envelope)?.changes);
            }
            batch.changes = overlay.into_changes();
            for (key, value) in batch.changes.iter().filter(|(key, _)| patient_keys::holds_destroyable_key(key)) {
                for (sum, value) in [(&mut self.replaced_delta, &self.store.get(key)?), (&mut self.digest_delta, value)]
                {
                    let gain = value.as_ref().and_then(|value| patient_keys::placeholder_digest_delta(key, value));
                    digest::merge(sum, &gain.unwrap_or(digest::EMPTY));
                }
            }
            self.store.apply(batch)?;
        }
        let is_whole = wanted.len() == new.count();
        if is_whole && file.totals.is_some_and(|totals| !self.matches_totals(totals)) {
            return Err(ReadError::Diverged { index: self.next_index() - 1 });
        }
        Ok(is_whole)
    }

    /// Whether the replayed rows match the totals that the node recorded at this index.
    fn matches_totals(&self, RowTotals { rows, content: mut theirs }: RowTotals) -> bool {
        let meta = self.store.meta();
        let mut ours = meta.content;
        digest::merge(&mut ours, &self.digest_delta);
        digest::merge(&mut theirs, &self.replaced_delta);
        (meta.rows, ours) == (rows, theirs)
    }

    /// Puts the keys back and erases the patients on the verified lists. Returns the numbers of erased patients and of lost keys.
    fn restore_keys(&self, catalogs: &[Catalog]) -> Result<(u64, u64), ReadError> {
        let sources = self.sources;
        let meta = self.store.meta();
        let is_ancestor = catalogs.first().is_some_and(|one| one.head.incarnation != sources.timeline().incarnation());
        let keys = sources.archived_keys(if is_ancestor { catalogs } else { &[] })?;
        let erased = &sources.erasures().verified;
        let at = ClusterTime::saturating_from_millis(meta.last_time);
        let restored_keys =
            keys.restore_keys(&self.store, sources.cluster(), sources.root_key(), sources.erasures(), at)?;
        if restored_keys.lost_key_count > 0 {
            sources.record_loss(keys.unreadable);
            sources.record_loss([text!("request-keys-of-patients", lost = restored_keys.lost_key_count)]);
        }
        let mut rows = Overlay::new(self.store);
        rows.write(restored_keys.changes);
        let (changes, erased) = privacy::erase_listed_patients(&rows, erased)?;
        rows.write(changes);
        let applied = EntryId { index: self.next_index(), ..meta.applied.unwrap_or_default() };
        let changes = rows.into_changes();
        self.store.apply(StateBatch { changes, applied, last_time: meta.last_time, ..StateBatch::default() })?;
        Ok((erased, restored_keys.lost_key_count))
    }
}

struct SnapshotRows<'a, 'b, 'c> {
    replay: &'a mut Replay<'b>,
    parts: std::vec::IntoIter<ListedFile<'c>>,
    /// An error from reading the archive. It is kept here because the store's error type cannot carry it.
    failure: Option<ReadError>,
}

impl RowSource for SnapshotRows<'_, '_, '_> {
    fn next_rows(&mut self) -> Result<Vec<Row>, state::Error> {
        let Some(part) = self.parts.next() else { return Ok(Vec::new()) };
        let file = self.replay.read_file(&part).unwrap_or_else(|failure| {
            self.failure = Some(failure);
            None
        });
        file.map(RowsFile::into_rows).ok_or(state::Error::SnapshotMismatch)
    }
}
