//! The inputs and the result of `setup --restore`, with which a repeated `setup` is compared.

use plantao_json::Object;
use plantao_net::archive::{COPY_ID_FILE, ErasureList};
use plantao_net::time::format_rfc3339;
use plantao_node_store::storage::fs::read_bounded;
use plantao_text::{Text, text};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The restore that a command asks for.
pub(super) struct RequestedRestore {
    /// The flags that decide the result. Each key is the name of a flag, with `_` for `-`.
    pub(super) flags: Object,
    /// The result of [`digest_inputs`].
    pub(super) digests: BTreeMap<String, String>,
}

/// The content of `plantaod.restored`.
#[derive(Serialize, Deserialize)]
pub(super) struct RestoreRecord {
    pub(super) last_change_at: String,
    pub(super) last_index: u64,
    pub(super) digests: BTreeMap<String, String>,
}

impl RequestedRestore {
    /// Lists the differences from the installation that wrote `origin` and `record`.
    pub(super) fn differences(&self, origin: &str, record: Option<&RestoreRecord>) -> anyhow::Result<Vec<Text>> {
        let Ok(earlier) = serde_json::from_str::<BTreeMap<String, Value>>(origin) else {
            return Ok(vec![text!("install-not-restored")]);
        };
        let flags: BTreeMap<String, Value> = serde_json::from_str(&self.flags.to_string())?;
        let mut differences = Vec::new();
        for (key, value) in &flags {
            let stored = earlier.get(key).unwrap_or(&Value::Null);
            if stored != value {
                let flag = format!("--{}", key.replace('_', "-"));
                let [found, asked] = [stored, value].map(format_flag_value);
                differences.push(text!("install-restore-difference", flag, found, asked));
            }
        }
        for (path, digest) in &self.digests {
            if record.and_then(|record| record.digests.get(path)).is_some_and(|stored| stored != digest) {
                differences.push(text!("install-restore-input-differs", path));
            }
        }
        Ok(differences)
    }
}

/// Identifies each backup disk and erasure list by its content, because operators put one after another at the same path.
/// A disk that is unplugged by now has no digest, and neither has a bucket or a node's data directory.
pub(super) fn digest_inputs(copies: &[String], erasures: &[PathBuf]) -> BTreeMap<String, String> {
    let ids = copies.iter().map(|copy| Path::new(copy).join(COPY_ID_FILE));
    let digest = |file: PathBuf| {
        let bytes = read_bounded(&file, ErasureList::BYTES_MAX).ok()?;
        Some((file.display().to_string(), blake3::hash(&bytes).to_string()))
    };
    ids.chain(erasures.iter().cloned()).filter_map(digest).collect()
}

fn format_flag_value(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        // `--at` is the only flag with a number.
        Value::Number(ms) => ms.as_i64().and_then(format_rfc3339).unwrap_or_default(),
        Value::Array(items) => Vec::from_iter(items.iter().map(format_flag_value)).join(", "),
        Value::Bool(_) | Value::Object(_) => value.to_string(),
    }
}
