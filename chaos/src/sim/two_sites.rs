//! Checks the invariants that must hold once an image is visible.

use super::chunks::{SITES_MIN, chunks_of_image};
use super::cluster::SimCluster;
use crate::checks::Findings;
use plantao_node_rules::rows::{ImageRow, PartId};
use plantao_node_rules::{ImageId, View, rows};
use std::collections::BTreeSet;

/// Checks that an image is visible only once it is durable on two sites, and that no node deletes a copy it was committed with.
#[derive(Default)]
pub(crate) struct TwoSiteImageDurabilityCheck {
    checked_images: BTreeSet<ImageId>,
    /// The node id and chunk name of each receipt that an image had when it first became visible.
    receipts: BTreeSet<(u64, String)>,
}

impl TwoSiteImageDurabilityCheck {
    /// Checks the images that appeared since the last call, and the chunks that nodes have deleted.
    pub(crate) fn check_image_durability(&mut self, cluster: &SimCluster, findings: &mut Findings) {
        for (id, node) in cluster.running.borrow().iter() {
            let view = node.view();
            // An unreadable row stops the node, and another check reports that.
            let images = rows::images(view, None, usize::MAX).unwrap_or_default();
            for (image, row) in images {
                if !self.checked_images.insert(image) {
                    continue;
                }
                self.record_receipts(view, &row);
                let chunks = chunks_of_image(view, &row);
                findings.require(!chunks.is_empty(), "two sites", || format!("n{id}: image {image} has no chunk"));
                for chunk in chunks {
                    let name = chunk.to_string();
                    let sites = cluster.servers.values().filter(|server| server.chunks.was_durable(&name)).count();
                    findings.require(sites >= SITES_MIN, "two sites", || {
                        format!("n{id} shows image {image}, of which a chunk is durable on {sites} sites")
                    });
                }
            }
        }
        for (id, server) in cluster.servers.iter() {
            for name in server.chunks.deleted_durable_files() {
                let has_receipt = self.receipts.remove(&(server.node_id(), name.clone()));
                findings.require(!has_receipt, "receipts", || {
                    format!("n{id} has deleted chunk {name}, which an image needs")
                });
            }
        }
    }

    fn record_receipts(&mut self, view: &dyn View, image: &ImageRow) {
        for (part, row) in rows::parts(view, image.upload, None, usize::MAX).unwrap_or_default() {
            let receipts = rows::receipts(view, PartId { upload: image.upload, part }).unwrap_or_default();
            // A receipt from an earlier deletion epoch guarantees nothing.
            for (node, _) in receipts.into_iter().filter(|(_, receipt)| receipt.gc_epoch >= row.epoch) {
                self.receipts.extend(row.chunks.iter().map(|entry| (node.get(), entry.chunk.to_string())));
            }
        }
    }
}
