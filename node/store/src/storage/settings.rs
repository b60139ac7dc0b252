//! Settings of the log, the rows and the format level.

use super::state::EngineKind;
use plantao_node_base::config::parsers::{SettingParser, byte_size, one_of_words};
use plantao_node_base::config::{SettingValue, settings};
use plantao_node_types::level::{LEVEL_NEWEST, LEVEL_SERVED};
use plantao_text::text;

settings! {
    /// How the node stores its log and rows.
    pub struct StorageSettings in "storage" {
        /// Space to keep free on the disk of node.data_dir. The cluster refuses writes unless a majority of the voters have this much.
        reserve_bytes: u64 = "reserve", default("\"256 MiB\""), byte_size(0..=1 << 50);
        /// Database engine: "fjall" (units) or "sled" (off-site).
        engine: EngineKind = "engine", default("\"fjall\""), one_of_words(&[("fjall", EngineKind::Fjall), ("sled", EngineKind::Sled)]);
    }
}

settings! {
    /// Limits the format levels that this node accepts.
    pub struct UpgradeSettings in "upgrade" {
        /// Highest data format level that this node accepts; 0 means the newest that its program supports. 7 keeps the whole cluster from moving past that level.
        level_max: u32 = "level_max", default("0"), level_max();
    }
}

/// Refuses a maximum below [`LEVEL_SERVED`], because such a node would never serve requests.
fn level_max() -> SettingParser<u32> {
    SettingParser::new(text!("server-value-level", min = LEVEL_SERVED, max = LEVEL_NEWEST), |value| match *value {
        SettingValue::Integer(0) => Some(LEVEL_NEWEST),
        SettingValue::Integer(level) => {
            level.try_into().ok().filter(|level| (LEVEL_SERVED..=LEVEL_NEWEST).contains(level))
        }
        _ => None,
    })
}
