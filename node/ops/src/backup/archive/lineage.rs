//! Derives the lineage in archive heads from the recoveries in the rows. Every node of a timeline has the same rows, so all nodes
//! write the same lineage, at any format level.
//!
//! The rows keep the last 16 recoveries, and an older ancestor counts as a separate branch.

use plantao_net::archive::{Fork, TimelineId};
use plantao_node_rules::base::digest;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::backup::restore_reason_tag;
use plantao_node_rules::recovery::{ClusterRow, RecoveryRow};

/// Returns the forks that led to `incarnation`. The list is empty until the node has applied the last of them.
pub(super) fn lineage_of(cluster: &ClusterRow, incarnation: u32) -> Vec<Fork> {
    let recoveries = cluster.recoveries.iter().flatten().filter(|_| cluster.incarnation() == incarnation);
    recoveries.map(fork_of).collect()
}

/// The timeline's id does not depend on the recovery's kept nodes, because a later restore adds its own node to them.
fn fork_of(RecoveryRow { recovery, at, .. }: &RecoveryRow) -> Fork {
    let incarnation = recovery.incarnation;
    let index = recovery.last_index;
    let at_ms = at.millis();
    let unique =
        [&recovery.reason.to_bytes()[..], &incarnation.to_be_bytes(), &index.to_be_bytes(), &at_ms.to_be_bytes()];
    let timeline = TimelineId::derive_from(&unique.concat());
    Fork { timeline, incarnation, index, at_ms, parent_last_index: index_in_restore_tag(recovery.reason) }
}

/// Returns the tag of a restore that read its parent timeline up to log index `known`. `random` makes the new timeline unique.
pub fn tag_of_restore(known: u64, random: [u8; 8]) -> Tag {
    let bytes = [known.to_be_bytes(), random].concat();
    restore_reason_tag(std::array::from_fn(|at| bytes[at]))
}

/// The inverse of [`tag_of_restore`]. Some stored restores share one fixed tag, which holds no index.
fn index_in_restore_tag(tag @ Tag(bytes): Tag) -> Option<u64> {
    let index = u64::from_be_bytes(std::array::from_fn(|at| bytes[16 + at]));
    let is_ours = tag == tag_of_restore(index, std::array::from_fn(|at| bytes[24 + at]));
    (is_ours && bytes != digest::of_bytes(b"restored from an archive")).then_some(index)
}
