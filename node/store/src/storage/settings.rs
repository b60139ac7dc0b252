//! Settings of the log and the rows, and of the formats that they are written in.

use super::state::EngineKind;
use plantao_domain::upgrade::{LEVEL_NEWEST, LEVEL_SERVED};
use plantao_node_base::config::forms::{Form, bytes, word};
use plantao_node_base::config::{Value, settings};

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
        /// Highest data format level that this node accepts; 0 means the newest that its program supports. 7 keeps the whole cluster from moving past that level.
        level_max: u32 = "level_max", default("0"), level_max();
    }
}

/// A node that is held below [`LEVEL_SERVED`] would never serve.
fn level_max() -> Form<u32> {
    Form::new(format!("0, or a whole number from {LEVEL_SERVED} to {LEVEL_NEWEST}"), |value| match *value {
        Value::Integer(0) => Some(LEVEL_NEWEST),
        Value::Integer(level) => level.try_into().ok().filter(|level| (LEVEL_SERVED..=LEVEL_NEWEST).contains(level)),
        _ => None,
    })
}
