//! Reads the newest rows from a stopped node's directory. The directory may be a copy whose files date from different moments. A
//! node must never vote with such a log, but the entries that the log marks as committed are committed.

use crate::common::ownership::ChownOnDrop;
use anyhow::{Context, Result};
use plantao_node_app::app::{decrypt_storage_key, state_owner};
use plantao_node_app::config::Config;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_raft::consensus::log_store::proposal_in_payload;
use plantao_node_rules::codec;
use plantao_node_rules::{LogId, Overlay, rows};
use plantao_node_store::crypto::StorageCipher;
use plantao_node_store::outbox::OutboxFileName;
use plantao_node_store::storage::directory_lock::DirectoryLock;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::open_state::StateOptions;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::wal::SalvagedLog;
use plantao_node_store::storage::wal::watermark::Watermark;
use plantao_text::{Phrase, Text, text};
use std::sync::Arc;

pub(crate) struct StoppedNodeDirectory {
    pub(crate) identity: NodeIdentity,
    state: Arc<dyn StateStore>,
    data: DataDir,
    seal: Arc<StorageCipher>,
    _lock: DirectoryLock,
    _owner: ChownOnDrop,
}

/// The log entries that the returned rows do not reflect.
pub(crate) struct UnappliedLogEntries {
    /// The number of entries after the last one that is known to be committed.
    pub(crate) uncertain: u64,
    /// A message that describes the committed entries which the log lacks.
    pub(crate) gap: Option<Text>,
}

/// How much of the log is applied on top of the rows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogReplayExtent {
    Committed,
    /// Also apply the entries after the known commit index. A node records a commit only with its next sync, so after a crash
    /// these are usually committed too.
    WholeLog,
}

impl StoppedNodeDirectory {
    /// Opens the directory. `in_use` is the error message if a node is running on it.
    pub(crate) fn open(config: &Config, in_use: &'static str) -> Result<Self> {
        let data_dir = DataDir::new(&config.node.data_dir);
        let keep_owner = ChownOnDrop::for_directory(&data_dir);
        let lock = data_dir.lock().context(in_use)?;
        let identity = load_node_identity(&data_dir)?;
        let seal = open_cipher(config, &data_dir, &identity)?;
        let snapshots = SnapshotStore::open(&data_dir.snapshots_dir(), seal.clone())?;
        let options = state_options(config, &identity, &seal);
        let state = open_state::open(&options, &snapshots).context(Phrase("server-state-cannot-opened"))?.store;
        Ok(Self { identity, state, data: data_dir, seal, _lock: lock, _owner: keep_owner })
    }

    /// Counts the provisional requests and refused files, which exist only in this directory.
    pub(crate) fn outbox_request_count(&self) -> Result<usize> {
        let files = match std::fs::read_dir(self.data.outbox_dir()) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(0),
            files => files.context(Phrase("server-outbox-cannot-read"))?,
        };
        let names = files.flatten().filter_map(|file| OutboxFileName::parse(file.file_name().to_str()?));
        Ok(names.filter(|name| matches!(name, OutboxFileName::Request { .. })).count())
    }

    /// Returns the rows with the log's newer entries applied in memory, because the rows on disk may lag behind the log.
    pub(crate) fn rows_with_log_applied(
        &self,
        extent: LogReplayExtent,
    ) -> Result<(Overlay<'_, dyn StateStore>, UnappliedLogEntries)> {
        let mut view = Overlay::new(&*self.state);
        let mut next = self.state.meta().applied.map_or(0, |id| id.index + 1);
        let mark = Watermark::open(&self.data.watermark_file()).ok().map(|watermark| watermark.position());
        let log = SalvagedLog::read(&self.data.log_dir(), mark, next, &*self.seal)
            .context(Phrase("server-log-cannot-read"))?;
        while let Some(entry) =
            log.entries.get(&next).filter(|_| extent == LogReplayExtent::WholeLog || next < log.committed_end)
        {
            if let Some(payload) = proposal_in_payload(&entry.payload)? {
                let envelope =
                    codec::decode_envelope(&payload).context(Phrase("server-entry-of-log-cannot-decoded"))?;
                let applied = plantao_node_rules::apply(&view, LogId { term: entry.id.term, index: next }, &envelope);
                view.write(applied.context(Phrase("server-entry-of-log-cannot-applied"))?.changes);
            }
            next += 1;
        }
        let gap = (next < log.committed_end)
            .then(|| text!("server-entries-to-of-log", next, committed_end = log.committed_end - 1));
        Ok((view, UnappliedLogEntries { uncertain: log.end.saturating_sub(next.max(log.committed_end)), gap }))
    }
}

pub(crate) fn load_node_identity(data: &DataDir) -> Result<NodeIdentity> {
    NodeIdentity::load(&data.identity_file()).context(Phrase("server-not-node-directory"))
}

/// Opens the storage slot, and returns the cipher of the node's files.
pub(crate) fn open_cipher(config: &Config, data: &DataDir, identity: &NodeIdentity) -> Result<Arc<StorageCipher>> {
    let key = decrypt_storage_key(config, data, identity)?;
    Ok(Arc::new(StorageCipher::new(key, identity.cluster, identity.node, &SystemEntropy)))
}

pub(crate) fn state_options(config: &Config, identity: &NodeIdentity, seal: &Arc<StorageCipher>) -> StateOptions {
    let dir = DataDir::new(&config.node.data_dir).state_dir();
    let owner = state_owner(identity);
    StateOptions { dir, owner, engine: config.storage.engine, cipher: seal.clone(), schema: rows::SCHEMA }
}
