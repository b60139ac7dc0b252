//! The background work that carries out an erasure (docs/decisions/security.md). The rules are in `rules::security::privacy`.
//!
//! ```text
//! completion    the leader counts the wait, erases and sweeps; each unit reports its empty outbox
//! purger        each node removes the destroyed keys from its files
//! key_holders   which nodes and copies may still have the keys, and the signed report
//! ```
//!
//! Each backup reports its copy's oldest key file, which shows the erasures that the copy has received. A removed node
//! or copy stays in the erasure's report until the operator declares it destroyed.

mod completion;
mod key_holders;
mod purger;
mod settings;

pub use completion::ErasureDriver;
pub(crate) use key_holders::{ErasureReport, KeyLocation, KeyLocationState};
pub use purger::KeyPurger;
pub use settings::PrivacySettings;

use plantao_node_base::config::address::is_loopback;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_rules::ops::upgrade::{LEVEL_5, level_reached_at};
use plantao_node_rules::security::rotation;
use plantao_node_rules::{ActorId, ClusterTime, NodeId, Role, View, ViewFault, rows};

/// Whether the officer must still confirm that no erasure list is newer than the archive or node from which the cluster was
/// recovered. A cluster that never had an officer has erased nobody.
pub(crate) fn is_erasure_list_unconfirmed(view: &dyn View) -> Result<bool, ViewFault> {
    let (Some(cluster), Some(since), head) =
        (rows::cluster(view)?, level_reached_at(view, LEVEL_5)?, rows::privacy_head(view)?)
    else {
        return Ok(false);
    };
    let is_recent = cluster.recoveries.iter().flatten().any(|recovery| recovery.at >= since);
    if !is_recent || head.list_checked_incarnation == cluster.incarnation() {
        return Ok(false);
    }
    Ok(head.list_length > 0 || rows::people(view)?.iter().any(|row| row.duties().roles().contains(&Role::Dpo)))
}

/// Returns the time up to which the erasure list is complete. A recovered cluster may lack erasures, so until that is settled,
/// this is the time of the last erasure that it knows.
pub(crate) fn erasure_list_complete_until(view: &dyn View, now: ClusterTime) -> Result<ClusterTime, ViewFault> {
    if !is_erasure_list_unconfirmed(view)? && rows::privacy_head(view)?.hiding.is_empty() {
        return Ok(now);
    }
    let Some(cluster) = rows::cluster(view)? else { return Ok(now) };
    let end = cluster.recoveries.iter().flatten().last().map_or(now, |recovery| recovery.at);
    let known = rows::erasure_list(view)?.into_iter().map(|(_, at)| at).filter(|at| *at <= end).max();
    Ok(known.unwrap_or(cluster.created_at))
}

/// Returns when a key rotation began `epoch`. For all but the latest rotation, only the time of the proposal is known.
pub(crate) fn key_epoch_began_at(view: &dyn View, epoch: u32) -> Result<Option<ClusterTime>, ViewFault> {
    match rows::rotation(view)?.filter(|row| row.epoch == epoch).map(|row| row.stage) {
        Some(rotation::RotationStage::Switched { at, .. }) => Ok(Some(at)),
        _ if epoch > 1 => rows::recovery_key_made_at(view, epoch),
        _ => Ok(None),
    }
}

/// The time of the last rotation that followed an exposure or a loss.
pub(crate) fn exposure_ended_at(view: &dyn View) -> Result<Option<ClusterTime>, ViewFault> {
    key_epoch_began_at(view, rows::first_unexposed_epoch(view, rows::cluster(view)?.map_or(0, |row| row.epoch))?)
}

/// Returns when an operator removed the node, or when a restore or a quorum recovery dropped it.
pub(crate) fn node_left_at(view: &dyn View, node: NodeId) -> Result<Option<ClusterTime>, ViewFault> {
    let removal = rows::desired_role(view, node)?.filter(|row| row.role == rows::DesiredRole::Removed);
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    let recovery = recoveries.iter().find(|row| node < row.next_node && !row.recovery.kept.contains(&node));
    Ok(removal.map(|row| row.changed_at).into_iter().chain(recovery.map(|row| row.at)).min())
}

/// The people whose authenticator is older than the last rotation.
pub(crate) fn people_with_exposed_authenticator(view: &dyn View) -> Result<Vec<ActorId>, ViewFault> {
    if rows::cluster_signing_keys(view)?.is_empty() {
        return Ok(Vec::new());
    }
    Ok(rows::people(view)?.into_iter().filter(|row| row.access.is_exposed.is_some()).map(|row| row.id).collect())
}

/// Whether every member has a loopback address, as in the demo. No single node of a real cluster can make this true.
pub(crate) fn is_on_one_server(requests: &Requests) -> bool {
    requests.consensus().status().members.iter().all(|member| is_loopback(&member.member.peer_address))
}
