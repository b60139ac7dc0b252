//! Gets an upload onto enough sites. The commit needs two, and a node that accepts no chunks is replaced by another.
//! After the commit, this module sends the remaining copies and logs their receipts.

use super::copies::{Copies, Site};
use super::error::Error;
use super::session::Session;
use super::{Images, placement};
use crate::requests::Written;
use plantao_domain::images::{Holders, SITES_MIN};
use plantao_domain::planted::{Bug, planted};
use plantao_domain::{Command, NodeId, Outcome};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Interval between searches for a replacement, while a placed node accepts no chunks and the client waits.
const PLACE_EVERY: Duration = Duration::from_secs(3);
/// Interval between searches for a replacement after the commit. It is longer: a node that only restarts should keep its copies.
const PLACE_AFTER_COMMIT_EVERY: Duration = Duration::from_secs(30);
/// How long the node that received an image keeps sending the remaining copies. After that, repair makes them.
const AFTER_COMMIT_TIME_MAX: Duration = Duration::from_secs(15 * 60);

impl Images {
    pub(super) fn sites_of(&self, placement: &[NodeId]) -> Result<BTreeMap<NodeId, Site>, Error> {
        let holders = Holders::read(&**self.requests().state())?;
        let site = |node: &NodeId| {
            let holder = holders.0.get(node)?;
            let is_local = *node == self.node();
            let site = Site {
                name: holder.site.clone(),
                is_off_site: holder.off_site,
                is_local,
                is_thin: !is_local && self.peers().bandwidth().is_thin(*node),
            };
            Some((*node, site))
        };
        Ok(placement.iter().filter_map(site).collect())
    }

    /// Waits until every chunk is durable on two sites. While a node accepts no chunks, it searches for a replacement.
    pub(super) async fn wait_for_two_sites(&self, session: &Arc<Session>, deadline: Instant) -> bool {
        loop {
            let until = deadline.min(Instant::now() + PLACE_EVERY);
            if session.wait_until(until, |copies| copies.sites() >= SITES_MIN || planted(Bug::OneSiteEnough)).await {
                return true;
            }
            if Instant::now() >= deadline || session.stop.is_cancelled() {
                return false;
            }
            self.keep_alive(session).await;
            self.place_again(session, PLACE_EVERY).await;
        }
    }

    /// Proposes replacements for the nodes that accept no chunks, if replacements exist.
    async fn place_again(&self, session: &Arc<Session>, every: Duration) {
        let failing = session.with_copies(Copies::failing);
        if failing.is_empty() || !session.is_placing_due(every) {
            return;
        }
        let view = &**self.requests().state();
        let (image, away) = (session.row.image, |node: &NodeId| failing.contains(node));
        let chosen = match away(&self.node()) {
            true => placement::choose_nodes(view, image, away),
            false => placement::choose_nodes_with(view, (image, self.node()), away),
        };
        let Ok(mut nodes) = chosen else { return };
        let before: BTreeSet<NodeId> = session.with_copies(Copies::nodes).into_iter().collect();
        if nodes.iter().all(|node| before.contains(node)) {
            return;
        }
        // An unreachable off-site node stays in the placement. It gets its copy later, as for any other image.
        if let Ok(sites) = self.sites_of(&before.iter().copied().collect::<Vec<_>>()) {
            nodes.extend(sites.into_iter().filter(|(_, site)| site.is_off_site).map(|(node, _)| node));
        }
        nodes.sort_unstable();
        nodes.dedup();
        let command = Command::RePlace { upload: session.upload, placement: nodes.clone() };
        match self.propose(command).await {
            Ok(Written { outcome: Outcome::Confirmed { .. }, .. }) => self.set_target_nodes(session, &nodes),
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "an upload was not placed again"),
        }
    }

    /// Makes these nodes the only targets for the session's chunks.
    pub(super) fn set_target_nodes(&self, session: &Arc<Session>, nodes: &[NodeId]) {
        let Ok(sites) = self.sites_of(nodes) else { return };
        let before = session.with_copies(Copies::nodes);
        let fresh: Vec<NodeId> = sites.keys().filter(|node| !before.contains(node)).copied().collect();
        session.change(|copies| copies.place_again(sites));
        for node in fresh {
            session.feed(self, node);
        }
    }
}

/// Sends the remaining copies of a committed image, and records their receipts in the log.
pub(super) async fn replicate_remaining(images: Images, session: Arc<Session>) {
    let deadline = Instant::now() + AFTER_COMMIT_TIME_MAX;
    session.change(Copies::feed_all);
    loop {
        session.touch();
        let news = |copies: &Copies| !copies.unlogged_receipts().is_empty() || copies.is_complete();
        let until = deadline.min(Instant::now() + PLACE_AFTER_COMMIT_EVERY);
        let is_new = session.wait_until(until, news).await;
        if session.stop.is_cancelled() || Instant::now() >= deadline {
            break;
        }
        if !is_new {
            images.place_again(&session, PLACE_AFTER_COMMIT_EVERY).await;
            continue;
        }
        let receipts = session.with_copies(Copies::unlogged_receipts);
        if receipts.is_empty() {
            break;
        }
        match images.propose(Command::PutReceipts { receipts: receipts.clone() }).await {
            Ok(_) => session.change(|copies| copies.mark_logged(&receipts)),
            Err(error) => {
                tracing::debug!(%error, "receipts of further copies wait");
                tokio::time::sleep(PLACE_EVERY).await;
            }
        }
    }
    images.drop_session(&session);
}
