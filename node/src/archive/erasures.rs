//! The erasure lists of `restore` and `extract`: reads `--erasures`, and reports what the lists removed and what time they cover.

use crate::common::console::{write_count, write_line};
use anyhow::Context;
use plantao_net::archive::{ErasureList, PublicKey};
use plantao_net::time::format_rfc3339;
use plantao_node_ops::backup::archive::ErasureLists;
use plantao_node_rules::ClusterId;
use plantao_node_store::storage::fs::read_bounded;
use plantao_text::text;
use std::path::PathBuf;

/// Adds the lists in these files.
///
/// # Errors
/// A file cannot be read, or is not an intact erasure list of this cluster.
pub(crate) fn add_erasure_list_files(
    erasures: &mut ErasureLists,
    files: &[PathBuf],
    cluster: ClusterId,
    key: &PublicKey,
) -> anyhow::Result<()> {
    for path in files {
        let file = read_bounded(path, ErasureList::BYTES_MAX)?;
        erasures.add_list_file(&file, cluster, key).with_context(|| path.display().to_string())?;
    }
    Ok(())
}

/// Prints the effect of the erasure lists. `erased` and `hidden` count patients in the data that was read.
///
/// # Errors
/// The standard output fails.
pub(crate) fn print_erasure_summary(erasures: &ErasureLists, erased: u64, hidden: u64) -> std::io::Result<()> {
    let until = format_rfc3339(erasures.until_ms).unwrap_or_default();
    write_count(erased, text!("server-patients-who-erased-later-stay", erased))?;
    write_count(hidden, text!("server-patients-hidden", hidden))?;
    write_line(text!("server-erasures-known-up", until))
}
