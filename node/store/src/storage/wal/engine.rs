//! Wraps the log engine, `raft-log`, which handles files, syncs and the torn end that a crash leaves. `last_record_number` defines
//! the records, and `spans` maps entries to them. All calls block; the writer thread makes them, and blocking tasks
//! make the reads.
//!
//! The engine numbers our records where it would number entries. We never ask it to truncate. Instead a record says
//! where the log ends, and earlier entries beyond that end no longer count.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use raft_log::api::raft_log_writer::RaftLogWriter;
use raft_log::codeq::{Decode, Encode};
use raft_log::{DumpApi, RaftLogAction, WALRecord};

use super::record::{EntryRun, RecordPosition, RecordSlice, invalid_data_error};
use super::spans::RecordSpans;
use super::{EntryId, LogEntry, PayloadCipher, StoredVote, WalOptions, WalState};
use crate::storage::fs::list_dir;

/// The size limit for reading a file. It is far above a log file's target size, which a file exceeds only by its last record.
pub(super) const FILE_BYTES_MAX: u64 = 64 << 20;
/// The buffer for reading a log file when the log opens. The engine's default is 64 MiB.
const READ_BUFFER_BYTES: usize = 1024 * 1024;
/// The engine's cache can be small: the engine always keeps the open file's records in memory, and our own cache of decrypted
/// payloads serves the readers.
const ENGINE_CACHE_BYTES: usize = 1024 * 1024;
const ENGINE_CACHE_ITEMS: usize = 1024;

#[derive(Debug, Default, Clone, PartialEq, Eq)]
struct LogTypes;

impl raft_log::Types for LogTypes {
    type LogId = RecordPosition;
    type LogPayload = EntryRun;
    type Vote = StoredVote;
    type Callback = FlushCallback;
    type UserData = NoUserData;

    fn log_index(position: &RecordPosition) -> u64 {
        position.record
    }

    fn payload_size(run: &EntryRun) -> u64 {
        run.bytes() as u64
    }
}

/// The open engine.
#[derive(Debug)]
pub(super) struct LogEngine {
    log: raft_log::RaftLog<LogTypes>,
    spans: RecordSpans,
    /// The size at which the engine closes a file.
    file_bytes: usize,
}

type FlushFn = Box<dyn FnOnce(io::Result<()>) + Send>;

/// A callback that the engine's thread calls once: with the result of a sync, or with an error if the engine stopped first.
pub(super) struct FlushCallback {
    callback: Option<FlushFn>,
}

impl FlushCallback {
    pub(super) fn new(outcome: impl FnOnce(io::Result<()>) + Send + 'static) -> Self {
        Self { callback: Some(Box::new(outcome)) }
    }

    /// Returns a callback, and a channel that receives its result.
    pub(super) fn with_receiver() -> (Self, Receiver<io::Result<()>>) {
        let (sender, receiver) = sync_channel(1);
        (Self::new(move |outcome| drop(sender.send(outcome))), receiver)
    }
}

impl raft_log::Callback for FlushCallback {
    fn send(mut self, outcome: io::Result<()>) {
        if let Some(call) = self.callback.take() {
            call(outcome);
        }
    }
}

impl Drop for FlushCallback {
    fn drop(&mut self) {
        if let Some(call) = self.callback.take() {
            call(Err(io::Error::other("the log engine has stopped")));
        }
    }
}

impl LogEngine {
    /// Opens or creates the log in `directory`, which must exist. Drops a torn last record.
    pub(super) fn open(directory: &Path, options: &WalOptions) -> io::Result<Self> {
        let directory = directory.to_str().ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
        let config = raft_log::Config {
            wal: raft_log::chunked_wal::Config {
                dir: directory.to_owned(),
                read_buffer_size: Some(READ_BUFFER_BYTES),
                chunk_max_records: None,
                chunk_max_size: Some(options.chunk_bytes),
                truncate_incomplete_record: Some(true),
                // The writer already groups the jobs that arrive during a sync. The engine's own wait (1 ms by default) would
                // only delay each group.
                flush_batch_wait: Some(Duration::ZERO),
                flush_batch_max_items: None,
                flush_queue_max_bytes: None,
            },
            log_cache_max_items: Some(ENGINE_CACHE_ITEMS),
            log_cache_capacity: Some(ENGINE_CACHE_BYTES),
        };
        let log = raft_log::RaftLog::open(Arc::new(config))?;
        let spans = read_record_spans(&log)?;
        Ok(Self { log, spans, file_bytes: options.chunk_bytes })
    }

    /// Whether `directory` has any file of a log.
    pub(super) fn has_files(directory: &Path) -> io::Result<bool> {
        match std::fs::read_dir(directory) {
            Ok(mut entries) => entries.try_fold(false, |has_found, entry| {
                Ok(has_found || entry?.file_name().to_string_lossy().ends_with(".wal"))
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error),
        }
    }

    pub(super) fn state(&self) -> WalState {
        let state = self.log.log_state();
        WalState {
            vote: state.vote().copied(),
            last: state.last().and_then(RecordPosition::last_entry_id),
            purged: state.purged().and_then(RecordPosition::last_entry_id),
            committed: state.committed().and_then(RecordPosition::last_entry_id),
        }
    }

    /// The id of the entry at `index`, if the log holds it.
    pub(super) fn id_at(&self, index: u64) -> Option<EntryId> {
        self.spans.entry_id_at(index)
    }

    /// Whether the log holds exactly this entry.
    fn holds(&self, id: EntryId) -> bool {
        self.id_at(id.index) == Some(id)
    }

    /// Whether the log holds every entry between the purged one and the last. The engine checks that records are consecutive, but
    /// does not notice a missing first file, because the second file starts with a checkpoint.
    pub(super) fn has_no_gap(&self) -> bool {
        let state = self.state();
        let first = state.purged.map_or(0, |id| id.index.saturating_add(1));
        let last = state.last.filter(|last| Some(*last) != state.purged);
        last.is_none_or(|last| self.id_at(first).is_some() && self.holds(last))
    }

    fn last_record_number(&self) -> u64 {
        self.log.log_state().last().map_or(0, |position| position.record)
    }

    /// Appends runs, each given with the id of its first entry. A run must follow the last entry; an empty log may begin
    /// anywhere.
    pub(super) fn append(&mut self, runs: impl IntoIterator<Item = (EntryId, EntryRun)>) -> io::Result<()> {
        for (first, run) in runs {
            if self.state().last.is_some_and(|last| first <= last || first.index != last.index.saturating_add(1)) {
                return Err(io::Error::new(io::ErrorKind::InvalidInput, "an entry does not follow the last one"));
            }
            let last = EntryId { index: first.index.saturating_add(u64::from(run.count).saturating_sub(1)), ..first };
            let position = RecordPosition::new(self.last_record_number().saturating_add(1), Some(last));
            self.log.append([(position, run)])?;
            self.spans.add_record(first, position.end, position.record);
        }
        Ok(())
    }

    pub(super) fn save_vote(&mut self, vote: StoredVote) -> io::Result<()> {
        self.log.save_vote(vote).map(drop)
    }

    /// Records the commit index, and returns whether it wrote anything. The index is a hint that may overtake a queued truncation
    /// or append, so it is recorded only once the log holds exactly that entry.
    pub(super) fn save_commit_index(&mut self, committed: Option<EntryId>) -> io::Result<bool> {
        if committed <= self.state().committed || !committed.is_some_and(|id| self.holds(id)) {
            return Ok(false);
        }
        self.log.commit(RecordPosition::new(self.last_record_number(), committed)).map(|_| true)
    }

    /// Removes the entries after `keep`, or all entries for `None`.
    pub(super) fn truncate_after(&mut self, last_kept: Option<EntryId>) -> io::Result<()> {
        let state = self.state();
        if state.last <= last_kept {
            return Ok(());
        }
        // If the log begins after `keep`, all its entries are removed.
        let last_kept = last_kept.filter(|id| self.holds(*id)).max(state.purged);
        let position = RecordPosition::new(self.last_record_number().saturating_add(1), last_kept);
        self.log.append([(position, EntryRun::default())])?;
        self.spans.truncate_from(position.end);
        Ok(())
    }

    /// Pads the open file until the engine starts a new one. The engine closes only full files.
    pub(super) fn start_new_file(&mut self) -> io::Result<()> {
        loop {
            let size_before = self.log.stat().open_chunk.size;
            let position = RecordPosition::new(self.last_record_number().saturating_add(1), self.state().last);
            self.log.append([(position, EntryRun::padding())])?;
            if self.log.stat().open_chunk.size < size_before + EntryRun::padding().bytes() as u64 {
                return Ok(());
            }
        }
    }

    /// Removes the entries up to `upto`, which may be beyond the last entry. Entries that share a record with a later entry stay.
    pub(super) fn purge(&mut self, upto: EntryId) -> io::Result<()> {
        let state = self.state();
        let (record, upto) = if Some(upto) >= state.last {
            self.spans = RecordSpans::default();
            // The purge takes a new record number, because nothing else records where an empty log continues.
            (self.last_record_number().saturating_add(1), upto)
        } else {
            let Some(freed) = self.spans.purge_through(upto.index) else { return Ok(()) };
            freed
        };
        self.log.purge(RecordPosition::new(record, Some(upto))).map(drop)
    }

    /// Passes the written records to the engine's thread, which syncs them and then calls `synced`.
    pub(super) fn flush(&mut self, on_synced: FlushCallback) -> io::Result<()> {
        self.log.flush(true, Some(on_synced)).map(drop)
    }

    /// Whether `bytes` more fit into the open file. An append that fills the file creates the next one, which may be slow.
    pub(super) fn open_file_has_room(&self, bytes: usize) -> bool {
        let open = self.log.stat().open_chunk.size;
        usize::try_from(open).is_ok_and(|open| open.saturating_add(bytes) < self.file_bytes)
    }

    /// Reads the records that hold the entries `from..to`, and stops once `bytes_max` is reached. Returns at least one record if
    /// there is any.
    pub(super) fn read(&self, from: u64, to: u64, bytes_max: usize) -> io::Result<Vec<RecordSlice>> {
        let mut records = Vec::new();
        let mut bytes = 0;
        for (record, first, requested) in self.spans.records_in_range(from, to) {
            let read = self.log.read(record, record.saturating_add(1)).next();
            let (_, run) = read.unwrap_or_else(|| Err(invalid_data_error("a record is gone")))?;
            bytes += run.bytes();
            records.push(RecordSlice { first, run, requested });
            if bytes >= bytes_max {
                break;
            }
        }
        Ok(records)
    }

    /// Bytes of all files of the log.
    pub(super) fn disk_bytes(&self) -> u64 {
        self.log.on_disk_size()
    }
}

/// Lists the log's files, oldest first. Each file's name is its offset in the whole log.
pub(super) fn list_log_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(list_dir(directory)?.into_iter().filter(|path| path.extension().is_some_and(|end| end == "wal")).collect())
}

/// Builds the map from entries to records. It reads the files sequentially, because the engine would read each record separately.
fn read_record_spans(log: &raft_log::RaftLog<LogTypes>) -> io::Result<RecordSpans> {
    let purged = log.log_state().purged().map(|position| position.record);
    let mut spans = RecordSpans::default();
    log.dump().write_with(|_, _, read| {
        let (_, record) = read?;
        let WALRecord::Action(RaftLogAction::Append(position, EntryRun { count, .. })) = record else { return Ok(()) };
        match position.first_entry_id(count) {
            _ if Some(position.record) <= purged => {}
            Some(first) if spans.accepts_next_index(first.index) => {
                spans.add_record(first, position.end, position.record)
            }
            None if count == 0 => spans.truncate_from(position.end),
            _ => return Err(invalid_data_error("a record does not follow the one before it")),
        }
        Ok(())
    })?;
    Ok(spans)
}

/// The effect of one record on the log.
pub(super) enum RecordEffect {
    /// Entries of one leader, from `first` up to, not including, `end`.
    Append {
        first: EntryId,
        end: u64,
        /// `None` if the entries fail to decrypt.
        entries: Option<Vec<LogEntry>>,
    },
    TruncateAfter(Option<EntryId>),
    PurgeUpTo(EntryId),
    Commit(EntryId),
    Checkpoint {
        last: Option<EntryId>,
        purged: Option<EntryId>,
    },
    Nothing,
}

/// Decodes the record at the start of `bytes`, and returns it with its length. `None` unless the record passes every check.
pub(super) fn read_record(bytes: &[u8], cipher: &dyn PayloadCipher) -> Option<(RecordEffect, usize)> {
    // A quick test for the six record types, which fails at most offsets that a search through damaged bytes tries.
    if !matches!(bytes, [0, 0, 0, 0..=5, ..]) {
        return None;
    }
    let mut rest = bytes;
    let record = raft_log::RaftLogRecord::<LogTypes>::decode(&mut rest).ok()?;
    let effect = match record {
        WALRecord::Action(RaftLogAction::Append(position, EntryRun { count: 0, .. })) => {
            RecordEffect::TruncateAfter(position.last_entry_id())
        }
        WALRecord::Action(RaftLogAction::Append(position, run)) => {
            let first = position.first_entry_id(run.count)?;
            RecordEffect::Append { first, end: position.end, entries: run.decrypt(first, cipher).ok() }
        }
        // This is the engine's own truncation record, which we never write.
        WALRecord::Action(RaftLogAction::TruncateAfter(_)) => return None,
        WALRecord::Action(RaftLogAction::PurgeUpto(position)) => RecordEffect::PurgeUpTo(position.last_entry_id()?),
        WALRecord::Action(RaftLogAction::Commit(position)) => {
            position.last_entry_id().map_or(RecordEffect::Nothing, RecordEffect::Commit)
        }
        WALRecord::Action(RaftLogAction::SaveVote(_)) => RecordEffect::Nothing,
        WALRecord::Checkpoint(state) => RecordEffect::Checkpoint {
            last: state.last().and_then(RecordPosition::last_entry_id),
            purged: state.purged().and_then(RecordPosition::last_entry_id),
        },
    };
    Some((effect, bytes.len() - rest.len()))
}

/// The engine can store user data in its checkpoints. We store none.
#[derive(Debug, Clone, PartialEq, Eq)]
struct NoUserData;

impl Encode for NoUserData {
    fn encode<W: io::Write>(&self, _writer: W) -> io::Result<usize> {
        Err(io::Error::from(io::ErrorKind::InvalidInput))
    }
}

impl Decode for NoUserData {
    fn decode<R: io::Read>(_reader: R) -> io::Result<Self> {
        Err(invalid_data_error("a checkpoint carries what was never written"))
    }
}
