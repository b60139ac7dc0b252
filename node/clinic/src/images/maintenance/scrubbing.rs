//! Runs the scrub as a task of the node. The task logs and counts each bad copy, and passes it to repair.

use super::{ChunkMaintenance, chunk_log_field};
use plantao_node_rules::ChunkId;
use plantao_node_store::chunks::ChunkFault;
use plantao_node_store::chunks::scrub::Scrubber;
use plantao_text::code;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// Interval between checks for a chunk directory, while the node has none.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Capacity of the queue from the scrub to the code that logs its findings.
const FINDINGS_QUEUE_MAX: usize = 64;

/// Rereads every stored chunk at the configured rate, until `stopping` is cancelled.
pub async fn run_scrub(
    maintenance: ChunkMaintenance,
    findings: mpsc::Sender<(ChunkId, ChunkFault)>,
    stopping: CancellationToken,
) {
    let store = loop {
        match maintenance.chunks.store() {
            Some(store) => break store,
            None if stopping.run_until_cancelled(sleep(CHECK_INTERVAL)).await.is_none() => return,
            None => {}
        }
    };
    let scrub = Scrubber::new(Arc::clone(store.directory()), maintenance.options.scrub, Instant::now());
    let (found, mut finding) = mpsc::channel::<(ChunkId, ChunkFault)>(FINDINGS_QUEUE_MAX);
    let reporting = async {
        while let Some((id, fault)) = finding.recv().await {
            let chunk = chunk_log_field(&id);
            warn!(chunk, fault = fault.label(), code = code::BAD_CHUNKS, "a bad copy was found and set aside");
            // If the queue is full, repair's next comparison finds the chunk.
            let _ = findings.try_send((id, fault));
        }
    };
    tokio::join!(scrub.run(found, stopping), reporting);
}
