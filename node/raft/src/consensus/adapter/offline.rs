//! Reads and extends the log of a stopped node without Raft. It finds the membership and builds the payloads that a
//! quorum recovery appends. The caller (`recovery`) decides whether that is allowed.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use bytes::Bytes;

use super::log_store::{self, DecodeEntryError};
use super::state_machine::log_id;
use super::types::{EntryPayload, Member, Membership, Proposal, StoredMembership};
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::state::EntryId;

/// At most this many entries at the end of the log are searched for a membership. It is twice the distance between checkpoints.
const UNAPPLIED_READ_MAX: u64 = 10_000;
const READ_BYTES: usize = 4 << 20;

/// One node of a membership.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OfflineMember {
    pub id: u64,
    pub member: Member,
    /// Whether the node votes in any of the configurations.
    pub voter: bool,
}

/// A membership as read from a stopped node's log or state.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OfflineMembership {
    /// All members, ordered by node id.
    pub members: Vec<OfflineMember>,
    /// The voters of each configuration. A joint change has two configurations, and a quorum needs a majority of each.
    pub configurations: Vec<BTreeSet<u64>>,
}

impl OfflineMembership {
    fn from_membership(membership: &Membership) -> Self {
        let voters: BTreeSet<u64> = membership.voter_ids().collect();
        let members = membership.nodes().map(|(id, member)| OfflineMember {
            id: *id,
            member: member.clone(),
            voter: voters.contains(id),
        });
        Self { members: members.collect(), configurations: membership.get_joint_config().clone() }
    }

    pub fn member(&self, id: u64) -> Option<&OfflineMember> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Returns the voters of all configurations.
    pub fn voters(&self) -> BTreeSet<u64> {
        self.configurations.iter().flatten().copied().collect()
    }

    /// Whether these nodes can elect a leader and commit entries.
    pub fn is_quorum(&self, nodes: &BTreeSet<u64>) -> bool {
        let has_majority = |voters: &BTreeSet<u64>| voters.intersection(nodes).count() * 2 > voters.len();
        !self.configurations.is_empty() && self.configurations.iter().all(has_majority)
    }
}

/// Parses the membership stored in a state. Returns `None` if the state has no membership yet.
///
/// # Errors
/// Another version of the program wrote the membership.
pub fn membership_of_state(bytes: &[u8]) -> Result<Option<OfflineMembership>, serde_json::Error> {
    if bytes.is_empty() {
        return Ok(None);
    }
    let stored: StoredMembership = serde_json::from_slice(bytes)?;
    Ok(Some(OfflineMembership::from_membership(stored.membership())))
}

/// The newest membership among the last entries after `applied`: after a crash, only the log may name a recent member.
/// An entry that cannot be read ends the search; Raft reports it when it reads the same entries.
pub async fn unapplied_membership(log: &RaftLog, applied: Option<EntryId>) -> Option<OfflineMembership> {
    let end = log.state().next_index();
    let mut newest = None;
    let mut next = applied.map_or(0, |id| id.index + 1).max(end.saturating_sub(UNAPPLIED_READ_MAX));
    while next < end
        && let Ok(entries) = log.read(next..end, Some(READ_BYTES)).await
        && let Some(last) = entries.last()
    {
        next = last.id.index + 1;
        newest = entries.iter().rev().find_map(|entry| membership_in_payload(&entry.payload).ok()?).or(newest);
    }
    newest
}

/// Returns the membership in an entry's payload, if there is one.
///
/// # Errors
/// The payload does not decode.
pub fn membership_in_payload(payload: &Bytes) -> Result<Option<OfflineMembership>, DecodeEntryError> {
    Ok(match log_store::decode_payload(payload)? {
        EntryPayload::Membership(membership) => Some(OfflineMembership::from_membership(&membership)),
        EntryPayload::Blank | EntryPayload::Normal(_) => None,
    })
}

/// Builds the payload of a membership entry that makes `node` the only member and the only voter.
///
/// # Errors
/// Never for a member that was read from a membership.
pub fn sole_voter_payload(node: u64, member: &Member) -> io::Result<Bytes> {
    log_store::encode_payload(&EntryPayload::Membership(sole_voter_membership(node, member)?))
}

/// Encodes, in the state's format, a membership whose only member is the node that wrote `entry`.
///
/// # Errors
/// As [`sole_voter_payload`].
pub fn encode_sole_voter_membership(entry: EntryId, member: &Member) -> io::Result<Vec<u8>> {
    Ok(serde_json::to_vec(&StoredMembership::new(Some(log_id(entry)), sole_voter_membership(entry.node, member)?))?)
}

fn sole_voter_membership(node: u64, member: &Member) -> io::Result<Membership> {
    Membership::new(vec![BTreeSet::from([node])], BTreeMap::from([(node, member.clone())])).map_err(io::Error::other)
}

/// Builds the payload of an entry that carries this encoded envelope.
///
/// # Errors
/// Never: an envelope needs no encoding.
pub fn proposal_payload(envelope: Bytes) -> io::Result<Bytes> {
    log_store::encode_payload(&EntryPayload::Normal(Proposal { payload: envelope }))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn member(name: &str) -> Member {
        Member { name: name.to_owned(), peer_address: format!("{name}:7402"), keyed: true }
    }

    #[test]
    fn quorum_needs_a_majority_of_each_configuration() {
        let nodes = (1..=4).map(|id| (id, member("centro"))).collect::<BTreeMap<_, _>>();
        let joint = vec![BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 2, 4])];
        let payload =
            log_store::encode_payload(&EntryPayload::Membership(Membership::new(joint, nodes).unwrap())).unwrap();
        let found = membership_in_payload(&payload).unwrap().unwrap();
        assert_eq!(found.voters(), BTreeSet::from([1, 2, 3, 4]));
        for (kept, quorum) in
            [(&[1, 2][..], true), (&[1, 3], false), (&[1, 3, 4], true), (&[3, 4], false), (&[], false)]
        {
            assert_eq!(found.is_quorum(&kept.iter().copied().collect()), quorum, "{kept:?}");
        }
        assert!(!OfflineMembership::default().is_quorum(&BTreeSet::from([1])));
    }

    #[test]
    fn quorum_recovery_membership_has_one_voter_and_no_learner() {
        let found = membership_in_payload(&sole_voter_payload(3, &member("cofre")).unwrap()).unwrap().unwrap();
        assert_eq!(found.members, [OfflineMember { id: 3, member: member("cofre"), voter: true }]);
        assert_eq!(found.configurations, [BTreeSet::from([3])]);
        assert!(found.is_quorum(&BTreeSet::from([3])));
        assert_eq!(membership_in_payload(&proposal_payload(Bytes::from_static(b"x")).unwrap()).unwrap(), None);
        assert!(membership_in_payload(&Bytes::from_static(&[1, 2, b'{'])).is_err());
        assert_eq!(membership_of_state(b"").unwrap(), None);
        assert!(membership_of_state(b"{").is_err());
    }
}
