//! Gets an upload onto enough sites. The commit needs two, and a node that accepts no chunks is replaced by another.
//! After the commit, this module sends the remaining copies and logs their receipts.
//!
//! The receiving node turns to the off-site node as soon as another holder's answer to a Hello is overdue.

use super::copies::{TargetSite, UploadCopies};
use super::session::UploadSession;
use crate::images::Images;
use crate::images::chunks::placement;
use crate::images::error::Result;
use crate::pipeline::WriteResult;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::clinic::images::{ChunkHolders, PutReceipts, RePlace, SITES_MIN};
use plantao_node_rules::{Command, NodeId, Outcome};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Interval between searches for a replacement, while a placed node accepts no chunks and the client waits.
const REPLACE_INTERVAL: Duration = Duration::from_secs(3);
/// Interval between searches for a replacement after the commit. It is longer: a node that only restarts should keep its copies.
const REPLACE_AFTER_COMMIT_INTERVAL: Duration = Duration::from_secs(30);
/// How long the node that received an image keeps sending the remaining copies. After that, repair makes them.
const AFTER_COMMIT_TIME_MAX: Duration = Duration::from_secs(15 * 60);

impl Images {
    pub(super) fn target_sites(&self, placement: &[NodeId]) -> Result<BTreeMap<NodeId, TargetSite>> {
        let holders = ChunkHolders::read(&**self.requests().state())?;
        let site = |node: &NodeId| {
            let holder = holders.by_node.get(node)?;
            let is_local = *node == self.node();
            let is_capped = !is_local && self.peers().bandwidth().is_capped(*node);
            Some((*node, TargetSite { name: holder.site.clone(), is_off_site: holder.off_site, is_local, is_capped }))
        };
        Ok(placement.iter().filter_map(site).collect())
    }

    /// Waits until every chunk is durable on two sites. While a node accepts no chunks, it searches for a replacement.
    pub(super) async fn wait_for_two_sites(&self, session: &Arc<UploadSession>, deadline: Instant) -> bool {
        loop {
            let until = deadline.min(Instant::now() + REPLACE_INTERVAL);
            if session.wait_until(until, |copies| copies.site_count() >= SITES_MIN || planted(Bug::OneSiteEnough)).await
            {
                return true;
            }
            if Instant::now() >= deadline || session.stop.is_cancelled() {
                return false;
            }
            self.renew_lease(session).await;
            self.replace_failing_nodes(session, REPLACE_INTERVAL).await;
        }
    }

    /// Proposes replacements for the nodes that accept no chunks, if replacements exist.
    async fn replace_failing_nodes(&self, session: &Arc<UploadSession>, every: Duration) {
        let failing = session.with_copies(UploadCopies::failing_nodes);
        if failing.is_empty() || !session.take_node_replacement_turn(every) {
            return;
        }
        let view = &**self.requests().state();
        let image = session.row.image;
        let away = |node: &NodeId| failing.contains(node);
        let chosen = match away(&self.node()) {
            true => placement::choose_nodes(view, image, away),
            false => placement::choose_nodes_including(view, image, self.node(), away),
        };
        let Ok(mut nodes) = chosen else { return };
        let before: BTreeSet<NodeId> = session.with_copies(UploadCopies::target_nodes).into_iter().collect();
        if nodes.iter().all(|node| before.contains(node)) {
            return;
        }
        // An unreachable off-site node stays in the placement. It gets its copy later, as for any other image.
        if let Ok(sites) = self.target_sites(&before.iter().copied().collect::<Vec<_>>()) {
            nodes.extend(sites.into_iter().filter(|(_, site)| site.is_off_site).map(|(node, _)| node));
        }
        nodes.sort_unstable();
        nodes.dedup();
        let command = Command::RePlace(RePlace { upload: session.upload, placement: nodes.clone() });
        match self.propose_as_node(command).await {
            Ok(WriteResult { outcome: Outcome::Confirmed { .. }, .. }) => self.set_target_nodes(session, &nodes),
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "an upload was not placed again"),
        }
    }

    /// Makes these nodes the only targets for the session's chunks.
    pub(super) fn set_target_nodes(&self, session: &Arc<UploadSession>, nodes: &[NodeId]) {
        let Ok(sites) = self.target_sites(nodes) else { return };
        let before = session.with_copies(UploadCopies::target_nodes);
        let fresh: Vec<NodeId> = sites.keys().filter(|node| !before.contains(node)).copied().collect();
        session.update_copies(|copies| copies.set_targets(sites));
        for node in fresh {
            session.send_chunks_to(self, node);
        }
    }
}

/// Sends the remaining copies of a committed image, and records their receipts in the log.
pub(super) async fn replicate_remaining(images: Images, session: Arc<UploadSession>) {
    let deadline = Instant::now() + AFTER_COMMIT_TIME_MAX;
    session.update_copies(UploadCopies::enable_all_targets);
    loop {
        session.touch();
        let unlogged = |copies: &UploadCopies| !copies.unlogged_receipts().is_empty() || copies.is_complete();
        let until = deadline.min(Instant::now() + REPLACE_AFTER_COMMIT_INTERVAL);
        let is_new = session.wait_until(until, unlogged).await;
        if session.stop.is_cancelled() || Instant::now() >= deadline {
            break;
        }
        if !is_new {
            images.replace_failing_nodes(&session, REPLACE_AFTER_COMMIT_INTERVAL).await;
            continue;
        }
        let receipts = session.with_copies(UploadCopies::unlogged_receipts);
        if receipts.is_empty() {
            break;
        }
        match images.propose_as_node(Command::PutReceipts(PutReceipts { receipts: receipts.clone() })).await {
            Ok(_) => session.update_copies(|copies| copies.mark_logged(&receipts)),
            Err(error) => {
                tracing::debug!(%error, "receipts of further copies wait");
                tokio::time::sleep(REPLACE_INTERVAL).await;
            }
        }
    }
    images.drop_session(&session);
}
