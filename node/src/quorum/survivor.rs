//! Reads what a quorum recovery needs from a stopped node: its identity, the membership in its log, and its last entry. This
//! module writes nothing.

use super::error::RecoverError;
use crate::common::node_directory::{load_node_identity, open_cipher, state_options};
use anyhow::Context;
use plantao_node_app::app::log_identity;
use plantao_node_app::config::Config;
use plantao_node_raft::consensus::log_store::proposal_in_payload;
use plantao_node_raft::consensus::offline::{OfflineMembership, membership_in_payload, membership_of_state};
use plantao_node_rules::ClusterTime;
use plantao_node_rules::codec;
use plantao_node_store::crypto::StorageCipher;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::recovery_markers::StoredEntryId;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::open_state::StateOrigin;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::wal::{EntryId, Wal, WalOptions, WalState};
use plantao_text::{Phrase, text};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Bytes of entries that are read at a time.
const READ_BYTES: usize = 1 << 20;

/// The opened directory of a stopped node that a quorum recovery may keep.
pub(super) struct Survivor {
    pub(super) identity: NodeIdentity,
    pub(super) seal: Arc<StorageCipher>,
    pub(super) membership: OfflineMembership,
    pub(super) log: WalState,
    /// The last entry of the log, or the last applied entry if a snapshot is ahead of the log.
    pub(super) last: Option<EntryId>,
    pub(super) applied: Option<EntryId>,
    /// The timestamp of the last command, or `None` if no entry has one.
    pub(super) last_time: Option<ClusterTime>,
    /// The reason why a recovery must not use this directory, if there is one.
    pub(super) untrusted: Option<String>,
}

/// A survivor as JSON: the output of `quorum show`, and the input of `--against`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct SurvivorJson {
    pub(super) schema_version: u32,
    pub(super) kind: String,
    pub(super) cluster: String,
    pub(super) cluster_id: String,
    pub(super) incarnation: u32,
    pub(super) node: u64,
    pub(super) name: String,
    pub(super) keyed: bool,
    pub(super) voter: bool,
    pub(super) last: Option<StoredEntryId>,
    pub(super) last_written_at: Option<String>,
    pub(super) committed_index: u64,
    pub(super) applied_index: u64,
    pub(super) purged_index: u64,
    pub(super) vote_term: u64,
    pub(super) members: Vec<SurvivorMember>,
    pub(super) changing: bool,
    pub(super) untrusted: Option<String>,
    pub(super) recovery_begun: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct SurvivorMember {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) peer_address: String,
    pub(super) voter: bool,
    pub(super) keyed: bool,
}

impl Survivor {
    /// Opens the directory; the caller holds its lock.
    pub(super) fn open(config: &Config, data: &DataDir) -> anyhow::Result<Self> {
        let identity = load_node_identity(data)?;
        let seal = open_cipher(config, data, &identity)?;
        let untrusted = |why: anyhow::Error| RecoverError::Untrusted { why: format!("{why:#}") };
        let wal = Wal::open(data, log_identity(&identity), seal.clone(), WalOptions::default())
            .context(Phrase("server-log-cannot-trusted-2"))
            .map_err(untrusted)?;
        let snapshots = SnapshotStore::open(&data.snapshots_dir(), seal.clone())
            .context(Phrase("server-snapshots-cannot-read-2"))?;
        let opened = open_state::open(&state_options(config, &identity, &seal), &snapshots)
            .context(Phrase("server-state-cannot-opened-2"))
            .map_err(untrusted)?;
        let meta = opened.store.meta();
        let log = wal.state();
        let applied = meta.applied.map(|id| EntryId { term: id.term, node: id.node, index: id.index });
        let mut survivor = Self {
            membership: membership_of_state(&meta.membership).context(Phrase("server-membership"))?.unwrap_or_default(),
            last: log.last.max(applied),
            last_time: (meta.last_time != 0).then(|| ClusterTime::saturating_from_millis(meta.last_time)),
            untrusted: None,
            identity,
            seal,
            log,
            applied,
        };
        if applied < log.purged {
            let start = match &opened.origin {
                StateOrigin::Rebuilt { reason, .. } => format!(" ({reason})"),
                StateOrigin::Created | StateOrigin::Verified | StateOrigin::Converted { .. } => String::new(),
            };
            survivor.untrusted = Some(text!("server-state-lost", start).to_string());
        }
        let runtime = tokio::runtime::Builder::new_current_thread().build()?;
        runtime.block_on(survivor.read_unapplied_entries(&wal))?;
        if survivor.untrusted.is_none() && survivor.membership.member(survivor.identity.node.get()).is_none() {
            survivor.untrusted = Some(Phrase("server-own-log-shows-not-member").to_string());
        }
        Ok(survivor)
    }

    /// Reads the entries that are not applied yet, for their memberships and the time of the last command.
    async fn read_unapplied_entries(&mut self, wal: &Wal) -> anyhow::Result<()> {
        let mut next = self.applied.map_or(0, |id| id.index + 1);
        let end = self.log.next_index();
        while next < end {
            let entries = wal.read(next..end, Some(READ_BYTES)).await.context(Phrase("server-log-cannot-read-2"))?;
            let Some(last) = entries.last() else { break };
            next = last.id.index + 1;
            for entry in &entries {
                if let Some(membership) = membership_in_payload(&entry.payload)? {
                    self.membership = membership;
                } else if let Some(envelope) = proposal_in_payload(&entry.payload)? {
                    let envelope =
                        codec::decode_envelope(&envelope).context(Phrase("server-entry-of-log-cannot-decoded-2"))?;
                    self.last_time = self.last_time.max(Some(envelope.proposed_at));
                }
            }
        }
        Ok(())
    }

    /// Builds the report of `quorum show`.
    pub(super) fn to_json(&self, recovery_begun: bool) -> SurvivorJson {
        let index = |id: Option<EntryId>| id.map_or(0, |id| id.index);
        let members = self.membership.members.iter().map(|member| SurvivorMember {
            id: member.id,
            name: member.member.name.clone(),
            peer_address: member.member.peer_address.clone(),
            voter: member.voter,
            keyed: member.member.keyed,
        });
        SurvivorJson {
            schema_version: 1,
            kind: "survivor".to_owned(),
            cluster: self.identity.cluster_name.clone(),
            cluster_id: self.identity.cluster.to_string(),
            incarnation: self.identity.incarnation,
            node: self.identity.node.get(),
            name: self.identity.name.clone(),
            keyed: self.identity.keyed,
            voter: self.membership.member(self.identity.node.get()).is_some_and(|member| member.voter),
            last: self.last.map(StoredEntryId::from),
            last_written_at: self.last_time.map(rfc3339),
            committed_index: index(self.log.committed.max(self.applied)),
            applied_index: index(self.applied),
            purged_index: index(self.log.purged),
            vote_term: self.log.vote.map_or(0, |vote| vote.term),
            members: members.collect(),
            changing: self.membership.configurations.len() > 1,
            untrusted: self.untrusted.clone(),
            recovery_begun,
        }
    }
}

fn rfc3339(time: ClusterTime) -> String {
    // The conversion cannot fail, because every cluster time is within the range of `Timestamp`.
    jiff::Timestamp::from_millisecond(time.millis()).map_or_else(|_| String::new(), |time| time.to_string())
}

impl SurvivorJson {
    /// Returns a sentence that bounds which writes a recovery from this node would lose.
    pub(super) fn describe_possible_loss(&self) -> String {
        let index = self.last.map_or(0, |last| last.index);
        match &self.last_written_at {
            Some(at) => text!("server-nothing-up-to-entry-only-writes", index, at).to_string(),
            None => text!("server-nothing-up-to-entry", index).to_string(),
        }
    }

    /// Returns the most up-to-date survivor: by highest last term, then highest last index, then lowest node id.
    pub(super) fn most_up_to_date<'a>(all: &[&'a Self]) -> Option<&'a Self> {
        let place = |survivor_json: &Self| survivor_json.last.map(EntryId::from);
        let fit = all.iter().copied().filter(|survivor_json| survivor_json.untrusted.is_none());
        fit.max_by(|a, b| place(a).cmp(&place(b)).then(b.node.cmp(&a.node)))
    }
}
