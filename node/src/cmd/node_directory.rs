//! Reads the newest rows from a stopped node's directory. The directory may be a copy whose files date from different moments. A
//! node must never vote with such a log, but the entries that the log marks as committed are committed.

use crate::cmd::ownership::OwnershipGuard;
use anyhow::Context;
use plantao_domain::{ClusterId, LogId, Overlay, apply, codec};
use plantao_message::{Phrase, Text, text};
use plantao_node_app::app::{owner, storage_key};
use plantao_node_app::config::Config;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_raft::consensus::log_store::proposal_of;
use plantao_node_store::crypto::StorageSeal;
use plantao_node_store::outbox::Name;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::lock::DirectoryLock;
use plantao_node_store::storage::rebuild;
use plantao_node_store::storage::snapshot::Snapshots;
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::wal::Salvage;
use plantao_node_store::storage::watermark::Watermark;
use std::sync::Arc;

pub(super) struct NodeDirectory {
    pub(super) cluster: ClusterId,
    pub(super) identity: NodeIdentity,
    state: Arc<dyn StateStore>,
    data: DataDir,
    seal: Arc<StorageSeal>,
    _lock: DirectoryLock,
    _owner: OwnershipGuard,
}

/// The log entries that the returned rows do not reflect.
pub(super) struct Tail {
    /// The number of entries after the last one that is known to be committed.
    pub(super) uncertain: u64,
    /// A message that describes the committed entries which the log lacks.
    pub(super) gap: Option<Text>,
}

/// How much of the log is applied on top of the rows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplayExtent {
    Committed,
    /// Also apply the entries after the known commit index. A node records a commit only with its next sync, so after a crash
    /// these are usually committed too.
    WholeLog,
}

impl NodeDirectory {
    /// Opens the directory. `in_use` is the error message if a node is running on it.
    pub(super) fn open(config: &Config, in_use: &'static str) -> anyhow::Result<Self> {
        let data = DataDir::new(&config.node.data_dir);
        let keep_owner = OwnershipGuard::of(&data);
        let lock = data.lock().context(in_use)?;
        let identity = NodeIdentity::load(&data.identity()).context(Phrase("server-not-node-directory"))?;
        let key = storage_key(config, &data, &identity)?;
        let seal = Arc::new(StorageSeal::new(key, identity.cluster, identity.node, &SystemEntropy));
        let snapshots = Snapshots::open(&data.snapshots(), seal.clone())?;
        let options = rebuild::Options {
            dir: data.state(),
            owner: owner(&identity),
            engine: config.storage.engine,
            seal: seal.clone(),
        };
        let state = rebuild::open(&options, &snapshots).context(Phrase("server-state-cannot-opened"))?.store;
        Ok(Self { cluster: identity.cluster, identity, state, data, seal, _lock: lock, _owner: keep_owner })
    }

    /// Counts the provisional requests and refused files, which exist only in this directory.
    pub(super) fn waiting_requests(&self) -> anyhow::Result<usize> {
        let files = match std::fs::read_dir(self.data.outbox()) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(0),
            files => files.context(Phrase("server-outbox-cannot-read"))?,
        };
        let names = files.flatten().filter_map(|file| Name::parse(file.file_name().to_str()?));
        Ok(names.filter(|name| matches!(name, Name::Request { .. })).count())
    }

    /// Returns the rows with the log's newer entries applied in memory, because the rows on disk may lag behind the log.
    pub(super) fn rows(&self, reach: ReplayExtent) -> anyhow::Result<(Overlay<'_, dyn StateStore>, Tail)> {
        let (mut view, mut next) = (Overlay::new(&*self.state), self.state.meta().applied.map_or(0, |id| id.index + 1));
        let mark = Watermark::open(&self.data.watermark()).ok().map(|watermark| watermark.mark());
        let log = Salvage::of(&self.data.log(), mark, next, &*self.seal).context(Phrase("server-log-cannot-read"))?;
        while let Some(entry) =
            log.entries.get(&next).filter(|_| reach == ReplayExtent::WholeLog || next < log.committed_end)
        {
            if let Some(payload) = proposal_of(&entry.payload)? {
                let envelope =
                    codec::decode_envelope(&payload).context(Phrase("server-entry-of-log-cannot-decoded"))?;
                let applied = apply(&view, LogId { term: entry.id.term, index: next }, &envelope);
                view.write(applied.context(Phrase("server-entry-of-log-cannot-applied"))?.changes);
            }
            next += 1;
        }
        let gap = (next < log.committed_end)
            .then(|| text!("server-entries-to-of-log", next, committed_end = log.committed_end - 1));
        Ok((view, Tail { uncertain: log.end.saturating_sub(next.max(log.committed_end)), gap }))
    }
}
