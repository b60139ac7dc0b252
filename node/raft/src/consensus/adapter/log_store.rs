//! Implements openraft's log storage on our own log. `storage::wal` writes the bytes to disk, and the state machine
//! interprets the entries.
//!
//! ```text
//! payload in the log = version u8 (1) | kind u8 | content
//! kind 0 blank: nothing · kind 1 normal: the proposal's bytes · kind 2 membership: JSON
//! ```

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};

use super::pacer::ReplicationPacer;
use bytes::{BufMut, Bytes, BytesMut};
use futures_util::{Stream, stream};
use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use plantao_node_types::planted::{Bug, planted};

use super::types::{Entry, EntryPayload, LeaderId, LogId, Membership, Proposal, TypeConfig, Vote};
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::wal::{EntryId, LogEntry, StoredVote, WalError};

/// Limit on the payload bytes of one append request. A request may always carry one entry, however large.
pub const APPEND_BYTES_MAX: usize = 1024 * 1024;

const PAYLOAD_VERSION: u8 = 1;
const KIND_BLANK: u8 = 0;
const KIND_NORMAL: u8 = 1;
const KIND_MEMBERSHIP: u8 = 2;

/// openraft's handle of the log, for writing and for reading. Cheap to clone.
#[derive(Clone, Debug)]
pub struct LogStore {
    log: RaftLog,
    pacer: ReplicationPacer,
    /// Whether `read_committed` returns the saved commit index to openraft.
    is_commit_index_visible: bool,
}

impl LogStore {
    pub fn new(log: impl Into<RaftLog>) -> Self {
        Self { log: log.into(), pacer: ReplicationPacer::default(), is_commit_index_visible: true }
    }

    /// Sets whether openraft sees the saved commit index. openraft applies the log up to that index before it votes or responds,
    /// which blocks while rows are being verified. Such a node hides the index, and learns it from the next leader.
    #[must_use]
    pub fn with_commit_index_visible(self, is_visible: bool) -> Self {
        Self { is_commit_index_visible: is_visible, ..self }
    }

    /// Reports every append to the pacer.
    #[must_use]
    pub fn with_pacer(self, pacer: ReplicationPacer) -> Self {
        Self { pacer, ..self }
    }
}

/// Why an entry's payload does not decode. The entry passed authentication, so another version of the program wrote it.
#[derive(Debug, thiserror::Error)]
pub enum DecodeEntryError {
    /// The payload is too short for its version and kind bytes.
    #[error("the payload of a log entry ends early")]
    Short,
    #[error("the payload of a log entry has version {version}, and this program reads version 1")]
    Version { version: u8 },
    /// The kind is unknown to this version.
    #[error("the payload of a log entry has the unknown kind {kind}")]
    Kind { kind: u8 },
    /// A blank entry with content.
    #[error("a blank log entry has content")]
    NotBlank,
    /// A membership that does not parse.
    #[error("the membership in a log entry cannot be parsed")]
    Membership(#[source] serde_json::Error),
}

pub(crate) fn encode_payload(payload: &EntryPayload) -> io::Result<Bytes> {
    let proposal_bytes = if let EntryPayload::Normal(proposal) = payload { proposal.payload.len() } else { 0 };
    let mut bytes = BytesMut::with_capacity(2 + proposal_bytes);
    bytes.put_u8(PAYLOAD_VERSION);
    match payload {
        EntryPayload::Blank => bytes.put_u8(KIND_BLANK),
        EntryPayload::Normal(proposal) => {
            bytes.put_u8(KIND_NORMAL);
            bytes.put_slice(&proposal.payload);
        }
        EntryPayload::Membership(membership) => {
            bytes.put_u8(KIND_MEMBERSHIP);
            serde_json::to_writer((&mut bytes).writer(), membership)?;
        }
    }
    Ok(bytes.freeze())
}

/// Returns the proposal in an entry's payload, if there is one. Commands that read a stopped node's log use this.
///
/// # Errors
/// The payload does not decode.
pub fn proposal_in_payload(payload: &Bytes) -> Result<Option<Bytes>, DecodeEntryError> {
    Ok(match decode_payload(payload)? {
        EntryPayload::Normal(proposal) => Some(proposal.payload),
        EntryPayload::Blank | EntryPayload::Membership(_) => None,
    })
}

/// Decodes a payload, and never panics on any input. A proposal shares the input's bytes instead of copying them.
pub(crate) fn decode_payload(bytes: &Bytes) -> Result<EntryPayload, DecodeEntryError> {
    let &[version, kind, ref content @ ..] = bytes.as_ref() else { return Err(DecodeEntryError::Short) };
    match (version, kind) {
        (PAYLOAD_VERSION, KIND_BLANK) if content.is_empty() => Ok(EntryPayload::Blank),
        (PAYLOAD_VERSION, KIND_BLANK) => Err(DecodeEntryError::NotBlank),
        (PAYLOAD_VERSION, KIND_NORMAL) => Ok(EntryPayload::Normal(Proposal { payload: bytes.slice(2..) })),
        (PAYLOAD_VERSION, KIND_MEMBERSHIP) => serde_json::from_slice::<Membership>(content)
            .map(EntryPayload::Membership)
            .map_err(DecodeEntryError::Membership),
        (PAYLOAD_VERSION, kind) => Err(DecodeEntryError::Kind { kind }),
        (version, _) => Err(DecodeEntryError::Version { version }),
    }
}

pub(crate) fn entry_id(id: &LogId) -> EntryId {
    EntryId { term: id.leader_id.term, node: id.leader_id.node_id, index: id.index }
}

fn log_id(id: EntryId) -> LogId {
    LogId { leader_id: LeaderId { term: id.term, node_id: id.node }, index: id.index }
}

pub(crate) fn to_stored_vote(vote: &Vote) -> StoredVote {
    StoredVote { term: vote.leader_id.term, node: vote.leader_id.node_id, committed: vote.committed }
}

fn to_raft_vote(ballot: StoredVote) -> Vote {
    Vote { leader_id: LeaderId { term: ballot.term, node_id: ballot.node }, committed: ballot.committed }
}

fn io_error(error: WalError) -> io::Error {
    match error {
        WalError::Decrypt { .. } | WalError::Unreadable { .. } => io::Error::new(io::ErrorKind::InvalidData, error),
        error => io::Error::other(error),
    }
}

fn decode_entry(entry: LogEntry) -> io::Result<Entry> {
    let payload = decode_payload(&entry.payload).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok(Entry { log_id: log_id(entry.id), payload })
}

fn to_range(range: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => end.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

impl LogStore {
    async fn read_entries(&self, range: Range<u64>, bytes_max: Option<usize>) -> io::Result<Vec<Entry>> {
        let entries = self.log.read(range, bytes_max).await.map_err(io_error)?;
        entries.into_iter().map(decode_entry).collect()
    }

    /// Plants [`Bug::LastEntryDropped`]: acts like a log that mistakes its complete last entry for a torn write.
    async fn drop_last_entry(&self) -> io::Result<()> {
        let Some(last) = self.log.state().last else { return Ok(()) };
        let previous = self.log.read(last.index.saturating_sub(1)..last.index, None).await.map_err(io_error)?;
        match previous.last() {
            Some(previous) => self.log.truncate_after(Some(previous.id)).await.map_err(io_error),
            None => Ok(()),
        }
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<Entry>>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        self.read_entries(to_range(&range), None).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.log.state().vote.map(to_raft_vote).filter(|_| !planted(Bug::VoteForgotten)))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        self.read_entries(start..end, Some(APPEND_BYTES_MAX)).await
    }

    /// Reads the entries in pieces. openraft's default loads the whole backlog into memory before it applies the first entry.
    async fn entries_stream<R>(&mut self, range: R) -> impl Stream<Item = io::Result<Entry>> + OptionalSend
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let store = self.clone();
        let pieces = stream::try_unfold((store, to_range(&range)), |(store, range)| async move {
            let entries = store.read_entries(range.clone(), Some(APPEND_BYTES_MAX)).await?;
            let Some(last) = entries.last() else { return Ok::<_, io::Error>(None) };
            let rest = last.log_id.index.saturating_add(1)..range.end;
            Ok(Some((stream::iter(entries.into_iter().map(Ok)), (store, rest))))
        });
        Box::pin(futures_util::TryStreamExt::try_flatten(pieces))
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        if planted(Bug::LastEntryDropped) {
            self.drop_last_entry().await?;
        }
        let state = self.log.state();
        Ok(LogState { last_purged_log_id: state.purged.map(log_id), last_log_id: state.last.map(log_id) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        // The planted bug spares the founding node's first two votes, or openraft would stop that node before any peer votes.
        if planted(Bug::VoteNotSaved) && vote.leader_id.term > 2 {
            return Ok(());
        }
        let _write = self.pacer.disk.begin_write();
        self.log.save_vote(to_stored_vote(vote)).await.map_err(io_error)
    }

    /// Saves the commit index with the next sync of the log, so it never costs a sync of its own. The state syncs only at
    /// checkpoints, so it is behind after a restart, and openraft replays the log up to this index. A stale index costs only the
    /// wait for the leader's next message.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let committed = committed.as_ref().map(entry_id);
        let committed = if planted(Bug::CommitSavedTooFar) { self.log.state().last } else { committed };
        self.log.save_committed(committed);
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.log.state().committed.filter(|_| self.is_commit_index_visible).map(log_id))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries = entries
            .into_iter()
            .map(|entry| Ok(LogEntry { id: entry_id(&entry.log_id), payload: encode_payload(&entry.payload)? }))
            .collect::<io::Result<Vec<_>>>()?;
        let next_index = entries.last().map(|last| last.id.index + 1);
        if planted(Bug::AckBeforeFlush) {
            let result = self.log.append(entries, |_| ()).await.map_err(io_error);
            callback.io_completed(Ok(()));
            return result;
        }
        let write = self.pacer.disk.begin_write();
        let on_flushed = move |outcome: Result<(), WalError>| {
            drop(write);
            callback.io_completed(outcome.map_err(io_error));
        };
        self.log.append(entries, on_flushed).await.map_err(io_error)?;
        if let Some(next_index) = next_index {
            self.pacer.record_log_growth(next_index);
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        if planted(Bug::TruncateSkipped) {
            return Ok(());
        }
        self.log.truncate_after(last.as_ref().map(entry_id)).await.map_err(io_error)
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        self.log.purge(entry_id(&upto)).await.map_err(io_error)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::consensus::adapter::types::{ApplyResponse, Member, Snapshot, SnapshotMeta, StoredMembership};
    use futures_util::TryStreamExt;
    use openraft::StorageError;
    use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
    use openraft::testing::log::{StoreBuilder, Suite};
    use plantao_node_store::storage::wal::testing;
    use std::collections::{BTreeMap, BTreeSet};
    use std::sync::{Arc, Mutex};

    /// A stub state machine for openraft's storage test suite. It only remembers what was applied.
    #[derive(Clone, Default)]
    struct StubStateMachine {
        state: Arc<Mutex<StubState>>,
    }

    #[derive(Default)]
    struct StubState {
        applied: Option<LogId>,
        membership: StoredMembership,
        snapshot: Option<SnapshotMeta>,
    }

    impl RaftStateMachine<TypeConfig> for StubStateMachine {
        type SnapshotData = ();
        type SnapshotBuilder = Self;

        async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
            let state = self.state.lock().unwrap();
            Ok((state.applied, state.membership.clone()))
        }

        async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
        where
            S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
        {
            while let Some((entry, responder)) = entries.try_next().await? {
                let mut state = self.state.lock().unwrap();
                state.applied = Some(entry.log_id);
                if let EntryPayload::Membership(membership) = entry.payload {
                    state.membership = StoredMembership::new(Some(entry.log_id), membership);
                }
                if let Some(responder) = responder {
                    responder.send(ApplyResponse::default());
                }
            }
            Ok(())
        }

        async fn get_snapshot_builder(&mut self) -> Self {
            self.clone()
        }

        async fn install_snapshot(&mut self, meta: &SnapshotMeta, (): ()) -> io::Result<()> {
            let mut state = self.state.lock().unwrap();
            state.applied = meta.last_log_id;
            state.membership = meta.last_membership.clone();
            state.snapshot = Some(meta.clone());
            Ok(())
        }

        async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot<()>>> {
            let meta = self.state.lock().unwrap().snapshot.clone();
            Ok(meta.map(|meta| Snapshot { meta, snapshot: () }))
        }
    }

    impl RaftSnapshotBuilder<TypeConfig> for StubStateMachine {
        type SnapshotData = ();

        async fn build_snapshot(&mut self) -> io::Result<Snapshot<()>> {
            let mut state = self.state.lock().unwrap();
            let meta = SnapshotMeta { last_log_id: state.applied, last_membership: state.membership.clone() };
            state.snapshot = Some(meta.clone());
            Ok(Snapshot { meta, snapshot: () })
        }
    }

    struct TestStoreBuilder;

    impl StoreBuilder<TypeConfig, LogStore, StubStateMachine, tempfile::TempDir> for TestStoreBuilder {
        async fn build(&self) -> Result<(tempfile::TempDir, LogStore, StubStateMachine), StorageError<TypeConfig>> {
            let directory = tempfile::tempdir().unwrap();
            let wal = testing::create(directory.path());
            Ok((directory, LogStore::new(wal), StubStateMachine::default()))
        }
    }

    /// Runs openraft's own test suite for log stores, about fifty cases.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn log_store_passes_openrafts_storage_suite() {
        Suite::test_all(TestStoreBuilder).await.unwrap();
    }

    fn sample_payloads() -> Vec<EntryPayload> {
        let members = BTreeMap::from([
            (1, Member { name: "centro".into(), peer_address: "127.0.0.1:1".into(), keyed: true }),
            (2, Member { name: "cofre".into(), peer_address: "127.0.0.1:2".into(), keyed: false }),
        ]);
        vec![
            EntryPayload::Blank,
            EntryPayload::Normal(Proposal { payload: Bytes::new() }),
            EntryPayload::Normal(Proposal { payload: Bytes::from_static(&[0, 1, 2, 255]) }),
            EntryPayload::Membership(Membership::new(vec![BTreeSet::from([1])], members).unwrap()),
        ]
    }

    #[test]
    fn payloads_survive_encoding_and_decoding() {
        for payload in sample_payloads() {
            let bytes = encode_payload(&payload).unwrap();
            assert_eq!(decode_payload(&bytes).unwrap(), payload);
        }
    }

    /// Authentication stops damaged payloads before they are decoded, but a payload of another version may reach the decoder.
    #[test]
    fn truncated_or_flipped_payloads_never_panic() {
        for payload in sample_payloads() {
            let bytes = encode_payload(&payload).unwrap();
            for length in 0..bytes.len() {
                let decoded = decode_payload(&bytes.slice(..length));
                let may_be_shorter = matches!(payload, EntryPayload::Normal(_)) && length >= 2;
                assert_eq!(decoded.is_ok(), may_be_shorter, "{payload:?} cut to {length}");
            }
            for position in 0..bytes.len() {
                for bit in 0..8 {
                    let mut flipped = bytes.to_vec();
                    flipped[position] ^= 1 << bit;
                    if let Ok(decoded) = decode_payload(&flipped.into()) {
                        assert_ne!(decoded, payload);
                    }
                }
            }
        }
        assert!(matches!(decode_payload(&Bytes::from_static(&[2, 0])), Err(DecodeEntryError::Version { version: 2 })));
        assert!(matches!(decode_payload(&Bytes::from_static(&[1, 9])), Err(DecodeEntryError::Kind { kind: 9 })));
        assert!(matches!(decode_payload(&Bytes::from_static(&[1, 0, 0])), Err(DecodeEntryError::NotBlank)));
    }

    /// An append request must stay small however far the peer lags, and a stream must still return every entry.
    #[tokio::test]
    async fn replication_read_is_bounded_and_stream_returns_all_entries() {
        let directory = tempfile::tempdir().unwrap();
        let mut store = LogStore::new(testing::create(directory.path()));
        let payload = EntryPayload::Normal(Proposal { payload: vec![7; 60 * 1024].into() });
        let leader_id = LeaderId { term: 1, node_id: 1 };
        let entries = (0..100).map(|index| Entry { log_id: LogId { leader_id, index }, payload: payload.clone() });
        store.append(entries, IOFlushed::noop()).await.unwrap();

        let piece = store.limited_get_log_entries(3, 90).await.unwrap();
        assert_eq!(piece.first().unwrap().log_id.index, 3);
        assert_eq!(piece.len(), APPEND_BYTES_MAX / (60 * 1024 + 2));
        let stream = store.entries_stream(3..90).await;
        let indexes: Vec<u64> = stream.map_ok(|entry| entry.log_id.index).try_collect().await.unwrap();
        assert_eq!(indexes, (3..90).collect::<Vec<_>>());
    }
}
