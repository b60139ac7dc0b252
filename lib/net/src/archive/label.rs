//! The file `label.json`, which gives a copy's name and the dates of its recovery keys, even after the cluster is lost. The file
//! is not signed, so its content is used only in messages.

use super::Error;
use super::format::source::ArchiveSource as _;
use super::location::ArchiveLocation;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

pub(super) const LABEL_FILE: &str = "label.json";
const FILE_BYTES_MAX: usize = 16 << 10;
/// The cluster has the same limit for the name of a copy.
const NAME_BYTES_MAX: usize = 64;

/// The human-readable label of a backup copy.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BackupCopyLabel {
    /// The name that is written on the disk.
    pub name: Option<String>,
    /// The creation time of each recovery key, by the key's number.
    #[serde(rename = "papers")]
    pub recovery_keys: BTreeMap<u32, i64>,
}

impl BackupCopyLabel {
    /// Whether a copy can have this name.
    pub fn is_valid_name(text: &str) -> bool {
        (1..=NAME_BYTES_MAX).contains(&text.len()) && text.trim() == text && !text.contains(char::is_control)
    }
}

impl ArchiveLocation {
    /// Reads the copy's label. Returns an empty label if the file is missing or damaged.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn label(&self) -> Result<BackupCopyLabel, Error> {
        let file = self.read(LABEL_FILE).await?.filter(|bytes| bytes.len() <= FILE_BYTES_MAX);
        let label: BackupCopyLabel = file.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
        Ok(BackupCopyLabel { name: label.name.filter(|name| BackupCopyLabel::is_valid_name(name)), ..label })
    }

    /// Writes the label, unless the copy has it already.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn put_label(&self, label: &BackupCopyLabel) -> Result<(), Error> {
        self.write_with_checksum(LABEL_FILE, format!("{:#}\n", serde_json::json!(label)).into()).await.map(drop)
    }
}
