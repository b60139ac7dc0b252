//! Persists the last time of day that a majority agreed on, so that a node with a dead clock battery can start, and knows that
//! its clock is wrong (docs/decisions/replication.md).

use crate::signals::outages::{OutageTracker, read_checked_number, write_checked_number};
use plantao_net::time::unix_ms;
use plantao_node_base::work::blocking;
use plantao_node_raft::consensus::Consensus;
use plantao_node_raft::transport::{TlsReloader, system_time};
use plantao_node_rules::ClusterTime;
use plantao_node_store::storage::fs::DataDir;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::time::sleep;

const SAVE_EVERY: Duration = Duration::from_secs(1);

/// Returns the time that an earlier run saved. Without that file, falls back to the last confirmed cluster time.
pub fn load_time_floor(data: &DataDir) -> Option<SystemTime> {
    let saved_ms = read_checked_number(&data.time_floor_file())
        .or_else(|| read_checked_number(&data.last_confirmed_read_time_file()))?;
    Some(system_time(ClusterTime::saturating_from_millis(saved_ms)))
}

/// Follows the clocks of a majority while there is one, and saves the result in `file`.
pub async fn save_continuously(consensus: Consensus, outages: OutageTracker, tls: Arc<TlsReloader>, file: PathBuf) {
    loop {
        if let Some(agreed) = consensus.majority_agreed_time().filter(|_| outages.availability().is_confirmed) {
            tls.set_agreed_time(system_time(agreed));
        }
        if let Some(floor) = tls.time_floor().get() {
            let file = file.clone();
            let _ = blocking(move || write_checked_number(&file, unix_ms(floor))).await;
        }
        sleep(SAVE_EVERY).await;
    }
}
