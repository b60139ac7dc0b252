//! Settings of the log and the rows, and of the formats that they are written in.

use super::state::EngineKind;
use plantao_domain::upgrade::LEVEL_NEWEST;
use plantao_node_base::config::forms::{bytes, number, word};
use plantao_node_base::config::settings;

settings! {
    /// How log and rows are kept.
    pub struct StorageSettings in "storage" {
        /// Space to keep free on the disk of node.data_dir. The cluster refuses writes unless a majority of the voters have this much.
        reserve_bytes: u64 = "reserve", default("\"256 MiB\""), bytes(0..=1 << 50);
        /// Database engine: "fjall" (units) or "sled" (off-site).
        engine: EngineKind = "engine", default("\"fjall\""), word(&[("fjall", EngineKind::Fjall), ("sled", EngineKind::Sled)]);
    }
}

settings! {
    /// Which formats this node takes part in.
    pub struct UpgradeSettings in "upgrade" {
        /// Highest data format level that this node accepts; 0 means the newest that its program supports. A lower value keeps the whole cluster from moving past that level.
        level_max: u32 = "level_max", default("0"),
            number(0..=LEVEL_NEWEST.into()).map(|level| if level == 0 { u32::MAX } else { level });
    }
}
