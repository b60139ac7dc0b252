//! Runs the scrub as a task of the node. The task logs and counts each bad copy, and passes it to repair.

use super::{Keeper, named};
use plantao_domain::ChunkId;
use plantao_node_store::chunks::Fault;
use plantao_node_store::chunks::scrub::Scrub;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// Findings between the scrub and the log.
const FOUND_MAX: usize = 64;

/// Until it is told to stop: reads every copy again, on the budget of the configuration.
pub async fn scrub(keeper: Keeper, findings: mpsc::Sender<(ChunkId, Fault)>, stopping: CancellationToken) {
    // A node without a directory has nothing to check.
    let Some(store) = keeper.chunks.store() else { return stopping.cancelled().await };
    let scrub = Scrub::new(Arc::clone(store.directory()), keeper.options.scrub, Instant::now());
    let (found, mut finding) = mpsc::channel::<(ChunkId, Fault)>(FOUND_MAX);
    let telling = async {
        while let Some((id, fault)) = finding.recv().await {
            warn!(chunk = named(&id), fault = fault.word(), code = 3101, "a bad copy was found and set aside");
            // Full: the comparison finds it.
            let _ = findings.try_send((id, fault));
        }
    };
    tokio::join!(scrub.run(found, stopping), telling);
}
