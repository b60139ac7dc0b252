//! The options of components that need settings from several sections. The components do not know [`Config`].

use super::Config;
use plantao_node_ops::backup::archive::ArchiverOptions;
use plantao_node_ops::backup::drill::DrillOptions;
use plantao_node_ops::health::findings::CheckedSettings;

impl From<&Config> for ArchiverOptions {
    fn from(config: &Config) -> Self {
        Self {
            settings: config.archive.clone(),
            data_dir: config.node.data_dir.clone(),
            revoked_file: config.tls.revoked_file(),
            // Archiving pauses for lack of disk space well before the clinic's writes would stop.
            free_bytes_min: config.storage.reserve_bytes.saturating_mul(2),
        }
    }
}

impl From<&Config> for DrillOptions {
    fn from(config: &Config) -> Self {
        Self {
            settings: config.drills.clone(),
            data_dir: config.node.data_dir.clone(),
            // A drill stops before the archive would pause.
            free_bytes_min: config.storage.reserve_bytes.saturating_mul(3).max(config.chunks.reserve_bytes),
        }
    }
}

impl From<&Config> for CheckedSettings {
    fn from(config: &Config) -> Self {
        let root = config.slots.root.iter().map(|source| ("root", source.clone()));
        Self {
            data_dir: config.node.data_dir.clone(),
            chunk_dir: config.chunk_dir(),
            chunk_reserve_bytes: config.chunks.reserve_bytes,
            medium: config.node.medium.clone(),
            simulated_media: config.chunks.simulated_media,
            scrub_interval: config.chunks.scrub_interval,
            snapshot_entries: config.raft.snapshot_entries,
            clock_skew_max: config.raft.clock_skew_max,
            peer_address: config.node.peer_address.clone(),
            peer_listen: config.listen.peer,
            tls_roots: config.tls.roots.clone(),
            slots: std::iter::once(("storage", config.slots.storage.clone())).chain(root).collect(),
        }
    }
}
