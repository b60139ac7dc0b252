//! The lineage that heads state, derived from the recoveries in the rows. Every node of a history has the same rows, so
//! all state the same lineage, at any format level.

use plantao_client_core::archive::{Fork, HistoryId};
use plantao_domain::recovery::{ClusterRow, RecoveryRow};

/// The forks that led to `incarnation`. It is empty while the node has not yet applied the last of them.
pub(super) fn of(cluster: &ClusterRow, incarnation: u32) -> Vec<Fork> {
    let recoveries = cluster.recoveries.iter().flatten().filter(|_| cluster.incarnation() == incarnation);
    recoveries.map(fork).collect()
}

/// The kept nodes are no part of the id, because a later restore adds its own node to them.
fn fork(RecoveryRow { recovery, at, .. }: &RecoveryRow) -> Fork {
    let (incarnation, index, at_ms) = (recovery.incarnation, recovery.last_index, at.millis());
    let unique = [&recovery.reason.0[..], &incarnation.to_be_bytes(), &index.to_be_bytes(), &at_ms.to_be_bytes()];
    Fork { history: HistoryId::of(&unique.concat()), incarnation, index, at_ms }
}
