//! Runs the scrub as a task of the node. The task logs and counts each bad copy, and passes it to repair.

use super::{Keeper, named};
use plantao_domain::ChunkId;
use plantao_message::code;
use plantao_node_store::chunks::Fault;
use plantao_node_store::chunks::scrub::Scrub;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// Interval between checks for a chunk directory, while the node has none.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// Capacity of the queue from the scrub to the code that logs its findings.
const FOUND_MAX: usize = 64;

/// Rereads every stored chunk at the configured rate, until `stopping` is cancelled.
pub async fn scrub(keeper: Keeper, findings: mpsc::Sender<(ChunkId, Fault)>, stopping: CancellationToken) {
    let store = loop {
        match keeper.chunks.store() {
            Some(store) => break store,
            None if stopping.run_until_cancelled(sleep(LOOK_EVERY)).await.is_none() => return,
            None => {}
        }
    };
    let scrub = Scrub::new(Arc::clone(store.directory()), keeper.options.scrub, Instant::now());
    let (found, mut finding) = mpsc::channel::<(ChunkId, Fault)>(FOUND_MAX);
    let telling = async {
        while let Some((id, fault)) = finding.recv().await {
            warn!(
                chunk = named(&id),
                fault = fault.word(),
                code = code::BAD_CHUNKS,
                "a bad copy was found and set aside"
            );
            // If the queue is full, repair's next comparison finds the chunk.
            let _ = findings.try_send((id, fault));
        }
    };
    tokio::join!(scrub.run(found, stopping), telling);
}
