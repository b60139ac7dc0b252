//! The leader's cleanup of uploads. It expires abandoned uploads, and drops the parts of uploads that ended without an
//! image.
//!
//! Any node could propose these commands, and each is harmless when it comes twice; the leader does, because its view of
//! the rows is the latest. A leader that is cut off proposes in vain.

use super::ChunkMaintenance;
use crate::pipeline::Result;
use plantao_node_rules::clinic::images::{DropPart, ExpireIntents};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{Command, Outcome, Rejection, UploadId, View, rows};
use std::time::Duration;
use tokio::time::sleep;
use tracing::{info, warn};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// How long cluster time may stand still while tombstones wait for it.
const STANDSTILL_MAX: Duration = Duration::from_secs(10 * 60);
/// Limit on the parts that one pass drops. Each may create 512 tombstones, which share the log with bookings.
const DROPS_MAX: usize = 8;
/// Limit on the closed uploads that one pass lists.
const CLOSED_MAX: usize = 32;

/// Runs until the node stops, and acts only while the node is the leader.
pub async fn expire_uploads(maintenance: ChunkMaintenance) {
    loop {
        sleep(CHECK_INTERVAL).await;
        if !maintenance.requests.consensus().is_leader() {
            continue;
        }
        if let Err(error) = propose_upload_expiry_if_due(&maintenance).await
            && !error.is_transient()
        {
            warn!(%error, "uploads that are over cannot be ended");
        }
    }
}

async fn propose_upload_expiry_if_due(maintenance: &ChunkMaintenance) -> Result {
    let progress = maintenance.requests.consensus().applied_progress();
    // The leader stamps the next entry with at least this time.
    let now = maintenance.requests.consensus().cluster_time();
    let state = maintenance.requests.state();
    if !rows::expired_uploads(&**state, now, 1)?.is_empty() {
        maintenance.propose_as_node(Command::ExpireIntents(ExpireIntents)).await?;
        info!("uploads that nobody went on with were ended");
    } else if rows::image_counters(&**state)?.tombstones > 0 {
        // Tombstones wait for days of cluster time, which stands still while nobody writes. This entry expires no upload and only
        // advances the time.
        let behind_ms = u64::try_from(now.millis().saturating_sub(progress.time.millis())).unwrap_or(0);
        if Duration::from_millis(behind_ms) >= STANDSTILL_MAX.min(maintenance.options.delete_after) {
            maintenance.propose_as_node(Command::ExpireIntents(ExpireIntents)).await?;
        }
    }
    for (upload, part) in parts_to_drop(&**state)? {
        match maintenance.propose_as_node(Command::DropPart(DropPart { upload, part })).await? {
            // Somebody began an upload for this patient meanwhile, so a later pass retries.
            Outcome::Rejected(Rejection::StillInUse | Rejection::Unknown { .. }) => {}
            Outcome::Rejected(rejection) => warn!(%rejection, "a part of an ended upload was not dropped"),
            _ => {}
        }
    }
    Ok(())
}

/// Returns the parts of closed uploads whose patient has no open upload. An open upload might refer to the same chunks.
fn parts_to_drop(view: &dyn View) -> ViewResult<Vec<(UploadId, u32)>> {
    let mut parts = Vec::new();
    for (upload, row) in rows::closed_uploads(view, CLOSED_MAX)? {
        if rows::has_open_upload(view, row.patient)? {
            continue;
        }
        for (part, _) in rows::parts(view, upload, None, PAGE_ROWS_MAX)? {
            parts.push((upload, part));
            if parts.len() == DROPS_MAX {
                return Ok(parts);
            }
        }
    }
    Ok(parts)
}
