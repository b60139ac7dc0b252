//! Persists the last good address of each host name across restarts, so that a node reconnects while its name servers fail.

use plantao_net::transport::dns;
use plantao_node_base::work::blocking;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::sleep;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const FILE_BYTES_MAX: u64 = 128 << 10;

/// Loads the addresses in `file` into the process's cache. A missing or damaged file only costs a lookup. Blocks the thread.
pub fn load_cache(file: &Path) {
    for (name, address) in read_cached_addresses(file) {
        dns::record_working_address(&name, address);
    }
}

/// Saves the addresses whenever one changes.
pub async fn save_continuously(file: PathBuf) {
    let mut saved = BTreeMap::new();
    loop {
        let good = dns::working_addresses();
        if good != saved {
            let file = file.clone();
            let text = String::from_iter(good.iter().map(|(name, at)| format!("{name} {at}\n")));
            // A write error can be ignored here, because other tasks report a failing disk.
            if let Ok(Ok(())) = blocking(move || write_durably(&file, text.as_bytes())).await {
                saved = good;
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn read_cached_addresses(file: &Path) -> Vec<(String, SocketAddr)> {
    let bytes = read_bounded(file, FILE_BYTES_MAX).unwrap_or_default();
    let entry = |line: &str| line.split_once(' ').and_then(|(name, at)| Some((name.to_owned(), at.parse().ok()?)));
    String::from_utf8_lossy(&bytes).lines().filter_map(entry).collect()
}
