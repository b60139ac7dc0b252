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

/// Between two looks for a directory, while the node has none.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// Findings between the scrub and the log.
const FOUND_MAX: usize = 64;

/// Until it is told to stop: reads every copy again, on the budget of the configuration.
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
            // Full: the comparison finds it.
            let _ = findings.try_send((id, fault));
        }
    };
    tokio::join!(scrub.run(found, stopping), telling);
}
