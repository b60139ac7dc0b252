//! Finds under-replicated images: those committed before a node joined, and those placed on a node that is leaving or whose
//! directory was retired. The leader gives them a new placement, and each node then fetches what it should hold.
//!
//! The leader scans all images when the set of registered directories changes. An upload that was in progress commits
//! later with its old placement, so the leader repeats the scan after pauses that double.

use super::ChunkMaintenance;
use crate::images::chunks::placement::top_up_placement;
use crate::pipeline::{Error, Result};
use plantao_node_rules::clinic::images::{COPIES_WANTED, ChunkHolder, ChunkHolders, RePlace, SITES_MIN};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{Command, NodeId, Outcome, UploadId, View, rows};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;
use tracing::{info, warn};

/// Interval between checks of the set of registered directories.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// Limit on the images that get a new placement after one scan. The next scan finds the rest.
const PLACED_MAX: usize = 256;

/// Runs until the node stops, and acts only while the node is the leader.
pub async fn rebalance_images(maintenance: ChunkMaintenance) {
    let mut settled: Option<BTreeSet<NodeId>> = None;
    let mut quiet_checks = 0_u64;
    loop {
        sleep(CHECK_INTERVAL).await;
        if !maintenance.requests.consensus().is_leader() {
            // Scan again on becoming leader, because another leader may have left work undone.
            settled = None;
            continue;
        }
        match rebalance_once(&maintenance, settled.as_ref().filter(|_| !quiet_checks.is_power_of_two())).await {
            Ok(now) => {
                quiet_checks = if now == settled { quiet_checks + 1 } else { 1 };
                settled = now;
            }
            Err(Error::Unavailable { .. } | Error::Busy | Error::Unknown) => {}
            Err(error) => warn!(%error, "images cannot be placed anew"),
        }
    }
}

/// Gives under-replicated images a new placement. Returns the nodes that were considered, or `None` if more images remain.
async fn rebalance_once(
    maintenance: &ChunkMaintenance,
    settled: Option<&BTreeSet<NodeId>>,
) -> Result<Option<BTreeSet<NodeId>>> {
    let state = Arc::clone(maintenance.requests.state());
    let live: BTreeSet<NodeId> = ChunkHolders::read_non_leaving(&*state)?.by_node.into_keys().collect();
    if settled == Some(&live) {
        return Ok(Some(live));
    }
    // The scan reads every image, so it must not run on a thread that serves requests.
    let walk = plantao_node_base::work::blocking(move || find_under_replicated(&*state, PLACED_MAX));
    let under_replicated = walk.await.map_err(|_| Error::Unknown)??;
    let mut placed = 0;
    for (upload, placement) in &under_replicated {
        let command = Command::RePlace(RePlace { upload: *upload, placement: placement.clone() });
        match maintenance.propose_as_node(command).await? {
            Outcome::Rejected(rejection) => warn!(%rejection, "an image keeps too few places"),
            _ => placed += 1,
        }
    }
    if placed > 0 {
        info!(images = placed, "images were given places on further nodes");
    }
    Ok((under_replicated.len() < PLACED_MAX).then_some(live))
}

/// Returns up to `limit` images that are placed on fewer nodes than possible, each with its new placement.
fn find_under_replicated(view: &dyn View, limit: usize) -> ViewResult<Vec<(UploadId, Vec<NodeId>)>> {
    let holders = ChunkHolders::read_non_leaving(view)?.by_node;
    let most = usize::try_from(COPIES_WANTED).unwrap_or(usize::MAX).min(holders.len());
    let has_off_site = holders.values().any(|holder| holder.off_site);
    let sites_of = |holders: &[&ChunkHolder]| BTreeSet::from_iter(holders.iter().map(|holder| &holder.site)).len();
    let sites = sites_of(&Vec::from_iter(holders.values())).min(SITES_MIN as usize);
    let mut uploads = Vec::new();
    let mut after = None;
    loop {
        let page = rows::uploads(view, after, PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(uploads) };
        after = Some(*last);
        for (id, upload) in page.iter().filter(|(_, upload)| upload.is_committed()) {
            let kept: Vec<_> = upload.placement.iter().filter_map(|node| holders.get(node)).collect();
            let is_poor = kept.len() < most
                || sites_of(&kept) < sites
                || has_off_site && !kept.iter().any(|holder| holder.off_site);
            if !is_poor {
                continue;
            }
            let placement = top_up_placement(view, upload.image, &upload.placement)?;
            if placement != upload.placement {
                uploads.push((*id, placement));
                if uploads.len() >= limit {
                    return Ok(uploads);
                }
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::images::maintenance::testing::Rows;

    #[test]
    fn an_image_placed_before_a_node_joined_is_under_replicated_until_placed_there() {
        let mut rows = Rows::default();
        rows.add_unit(1, "centro");
        rows.add_unit(2, "jardins");
        rows.add_committed_image(1, &[NodeId(1), NodeId(2)]);
        rows.add_committed_image(2, &[NodeId(1), NodeId(2)]);
        assert_eq!(find_under_replicated(&rows.view, 9).unwrap(), []);
        rows.add_off_site(3, "cofre");
        let found = find_under_replicated(&rows.view, 9).unwrap();
        assert_eq!(found.len(), 2);
        let all = vec![NodeId(1), NodeId(2), NodeId(3)];
        assert!(found.iter().all(|(_, placement)| *placement == all), "{found:?}");
        assert_eq!(find_under_replicated(&rows.view, 1).unwrap().len(), 1);
        rows.add_committed_image(1, &all);
        rows.add_committed_image(2, &all);
        assert_eq!(find_under_replicated(&rows.view, 9).unwrap(), []);
    }
}
