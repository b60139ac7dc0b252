//! Settings of the log and the rows, and of the formats that they are written in.

use super::state::EngineKind;
use plantao_domain::upgrade::LEVEL_NEWEST;
use plantao_node_base::config::forms::{bytes, number, word};
use plantao_node_base::config::settings;

settings! {
    /// How log and rows are kept.
    pub struct StorageSettings in "storage" {
        /// Free space of the disk of node.data_dir below which the network writes no more.
        reserve_bytes: u64 = "reserve", default("\"256 MiB\""), bytes(0..=1 << 50);
        /// Engine of the state: "fjall" (units) or "sled" (off-site).
        engine: EngineKind = "engine", default("\"fjall\""), word(&[("fjall", EngineKind::Fjall), ("sled", EngineKind::Sled)]);
    }
}

settings! {
    /// Which formats this node takes part in.
    pub struct UpgradeSettings in "upgrade" {
        /// Newest format level that this node reads and writes; 0: its program's newest. A lower one holds the network back.
        level_max: u32 = "level_max", default("0"),
            number(0..=LEVEL_NEWEST.into()).map(|level| if level == 0 { u32::MAX } else { level });
    }
}
