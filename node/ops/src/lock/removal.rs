//! How a removed node learns of its removal (docs/decisions/replication.md).
//!
//! ```text
//! node without a majority ── was I removed? ──► a member that it knows, by TLS
//!        stops, locks itself  ◄── yes ──────────┘
//!                          ── locked ──────────► a posted fact
//! ```
//! The node itself asks, so this works behind NAT and at any later time, and no incoming call can lock a node. Its certificate is
//! revoked by then, so it authenticates with a farewell key that it posted while it was a member.
//!
//! A node that is removed in its first seconds has not posted its farewell key yet. It stops once its own rows say that
//! it was removed and it has no vote, but it cannot confirm that. No node confirms its removal before its web app has
//! learned of it too, and has dropped its sessions and keys.

use super::{ServerLocks, UnlockServerAddress};
use data_encoding::HEXLOWER;
use plantao_net::pki::locked_server_tls;
use plantao_net::system::key_store::UnlockRequest;
use plantao_net::transport::ClientTls;
use plantao_node_base::work::blocking;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::state_machine::is_removed;
use plantao_node_rules::{ClusterTime, NodeId, View, ViewFault, rows};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tracing::{debug, error};
use zeroize::Zeroizing;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest pause between two removal checks. The pause grows with the length of the outage.
const ASK_INTERVAL_MAX: Duration = Duration::from_secs(20);
const WEB_APP_LEARNS_WITHIN: Duration = Duration::from_secs(10);
const CONFIRMATIONS_MAX: usize = 30;

/// Returns when a removed node confirmed that it had locked itself. Ignores a server that had the same id before a restore.
pub(crate) fn removed_node_locked_at(view: &dyn View, node: NodeId) -> Result<Option<ClusterTime>, ViewFault> {
    let joined_at = rows::node(view, node)?.map(|row| row.joined_at);
    let locked_at = ReplicatedFactTopic::LockConfirmed(node).read(view)?.map(|(_, at)| at);
    Ok(locked_at.filter(|at| is_removed(view, node.get()) && Some(*at) > joined_at))
}

/// The state that a node needs to shut down and confirm, once it has learned of its removal.
pub struct RemovalShutdown {
    locks: ServerLocks,
    tls: ClientTls,
    /// Empty if this node has posted no farewell key.
    members: Vec<UnlockServerAddress>,
    /// The lowest node id that this node does not know. Nodes from this id on joined later.
    next_node: u64,
}

impl RemovalShutdown {
    /// Locks the key store, notifies the web app, runs `stop`, and only then confirms to the members.
    pub async fn lock_stop_and_confirm(self, stop: impl Future<Output = bool>) {
        let folder = self.locks.key_folder();
        let closed = blocking(move || folder.map_or(Ok(()), |folder| folder.call(&UnlockRequest::Close))).await;
        self.locks.shared.has_left.store(true, Ordering::Relaxed);
        let is_web_app_told =
            timeout(WEB_APP_LEARNS_WITHIN, self.locks.shared.parts.web_apps.wait_for_web_app_calls()).await.is_ok();
        if !(stop.await && is_web_app_told && matches!(closed, Ok(Ok(())))) {
            return error!(what_now = "switch this computer off", "this removed computer may still be open");
        }
        for _ in 0..CONFIRMATIONS_MAX {
            let has_locked = true;
            if self.members.is_empty() || self.ask_members_about_removal(has_locked).await.contains(&true) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn ask_members_about_removal(&self, has_locked: bool) -> Vec<bool> {
        let asking = self.members.iter().map(|member| self.ask_member_about_removal(member, has_locked));
        futures_util::future::join_all(asking).await.into_iter().flatten().collect()
    }

    /// Asks `member` about the removal, or else a newer node that has taken its address, as a new relay does.
    async fn ask_member_about_removal(&self, member: &UnlockServerAddress, has_locked: bool) -> Option<bool> {
        let own = self.locks.shared.parts.local_identity.incarnation;
        if let Ok((is_removed, incarnation)) = self.locks.ask_if_removed(member, &self.tls, has_locked).await {
            return (incarnation >= own).then_some(is_removed);
        }
        let node = self.tls.node_id_at(&member.address).await.filter(|node| *node >= self.next_node)?;
        let newer = UnlockServerAddress { node, ..member.clone() };
        let (is_removed, incarnation) = self.locks.ask_if_removed(&newer, &self.tls, has_locked).await.ok()?;
        // Trust only this incarnation. The rehearsal of a restore has newer nodes too, and counts every real node as removed.
        (incarnation == own).then_some(is_removed)
    }
}

impl ServerLocks {
    pub(crate) fn knows_of_own_removal(&self) -> bool {
        self.shared.has_left.load(Ordering::Relaxed)
    }

    /// Keeps this node's farewell key posted, and returns when a member reports that this node was removed.
    pub async fn wait_for_removal(self) -> RemovalShutdown {
        loop {
            match self.check_removal().await {
                Ok(Some(farewell)) => return farewell,
                Ok(None) => {}
                Err(error) => debug!(%error, "the question about a removal is repeated later"),
            }
            let outage = Some(self.shared.parts.outages.availability()).filter(|it| !it.is_confirmed);
            sleep(outage.map_or(POLL_INTERVAL, |it| (it.lasting / 5).clamp(POLL_INTERVAL, ASK_INTERVAL_MAX))).await;
        }
    }

    async fn check_removal(&self) -> anyhow::Result<Option<RemovalShutdown>> {
        let parts = &self.shared.parts;
        let own = self.requests().node();
        let is_well = self.are_rows_current() && !is_removed(self.view(), own.get());
        let identity = parts.tls.identity();
        if is_well && self.shared.posted_key_generation.load(Ordering::Relaxed) == parts.tls.server().generation() {
            return Ok(None);
        }
        // The farewell key derives from the node's private key, so the thief of a locked server cannot confirm anything.
        let this = self.clone();
        let generation = parts.tls.server().generation();
        let tls = blocking(move || {
            let parts = &this.shared.parts;
            let cluster_name = this.shared.parts.tls.identity().cluster().to_string();
            let seed =
                blake3::derive_key("plantao 2027-01 farewell key", &Zeroizing::new(std::fs::read(&parts.tls_key)?));
            locked_server_tls(&seed, &cluster_name, &parts.roots, parts.tls.time_floor().clone())
        });
        let tls = tls.await??.with_revocations(parts.tls.revocations().clone());
        if is_well {
            let key = HEXLOWER.encode(tls.credentials().leaf().key.as_bytes());
            ReplicatedFactTopic::FarewellKey(own).post(key.clone(), self.requests(), &identity).await?;
            if ReplicatedFactTopic::FarewellKey(own).read(self.view())?.is_some_and(|(posted, _)| posted == key) {
                self.shared.posted_key_generation.store(generation, Ordering::Relaxed);
            }
            return Ok(None);
        }
        let others = self.consensus().status().members.into_iter();
        let others = others.filter(|one| one.id != own.get() && !is_removed(self.view(), one.id));
        let members = others.map(UnlockServerAddress::of_member);
        let next_node = rows::cluster(self.view())?.map_or(u64::MAX, |cluster| cluster.next_node.get());
        let farewell = RemovalShutdown { locks: self.clone(), tls, members: members.collect(), next_node };
        if ReplicatedFactTopic::FarewellKey(own).read(self.view())?.is_none() {
            // No member answers a node that was removed before it had posted its key, so its own rows must do.
            let status = self.consensus().status();
            let may_vote = status.member(own.get()).is_some_and(|member| member.voter || status.is_membership_changing);
            let has_left = is_removed(self.view(), own.get()) && !may_vote;
            return Ok(has_left.then_some(RemovalShutdown { members: Vec::new(), ..farewell }));
        }
        let has_locked = false;
        let answers = farewell.ask_members_about_removal(has_locked).await;
        // The node counts as removed only if no responding member disagrees.
        Ok((answers.contains(&true) && !answers.contains(&false)).then_some(farewell))
    }

    /// Returns the farewell keys of all nodes, including removed ones.
    pub(super) fn removal_confirmation_keys(&self) -> Result<Vec<(NodeId, [u8; 32])>, ViewFault> {
        let mut keys = Vec::new();
        for (node, _) in rows::every_node(self.view())? {
            let posted = ReplicatedFactTopic::FarewellKey(node).read(self.view())?;
            let key = posted.and_then(|(key, _)| HEXLOWER.decode(key.as_bytes()).ok()?.try_into().ok());
            keys.extend(key.map(|key| (node, key)));
        }
        Ok(keys)
    }

    /// Returns this key's node if it was removed and has left Raft's membership. Until then it may have to vote on its removal.
    pub(super) async fn answer_removal_query(&self, key: &[u8; 32], has_locked: bool) -> Result<Option<NodeId>, Error> {
        let status = self.consensus().status();
        let has_left = |node: &NodeId| {
            is_removed(self.view(), node.get()) && !status.is_membership_changing && status.member(node.get()).is_none()
        };
        let owner = self.removal_confirmation_keys()?.into_iter().rfind(|(_, own)| own == key);
        let node = owner.map(|(node, _)| node).filter(has_left);
        if let Some(node) = node.filter(|_| has_locked) {
            let key = HEXLOWER.encode(key);
            ReplicatedFactTopic::LockConfirmed(node).post(key, self.requests(), &self.identity()).await?;
        }
        Ok(node)
    }
}
