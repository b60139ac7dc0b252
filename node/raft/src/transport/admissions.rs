//! The leases and open invitations that a listener checks besides a caller's certificate chain. `leases` and `join`
//! keep them current.

use crate::locked::Locked as _;
use plantao_net::identity::Identity;
use plantao_net::transport::{Fingerprint, GatewayCertificate, Leaf, TimeFloor};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use tokio::time::Instant;

/// Limit on certificates whose use waits to be reported. A certificate that does not fit is recorded at a later request.
const USED_CERTIFICATES_MAX: usize = 4_096;

/// The leases, invitations and pinned keys that the three ports of a node share.
#[derive(Clone, Default, Debug)]
pub struct AdmissionLists {
    state: Arc<Mutex<AdmissionState>>,
}

#[derive(Default, Debug)]
struct AdmissionState {
    /// Serial numbers of certificates with a current lease. `None` while the rows are verified after a start: this node then only
    /// votes, and the node to which it forwards requests checks their certificates.
    valid_leases: Option<BTreeSet<String>>,
    /// The leader, and the relay through which this node reaches it. Empty without a leader.
    route_to_leader: Vec<u64>,
    used_certificates: BTreeMap<String, Arc<Leaf>>,
    invitations: Vec<(Fingerprint, Instant)>,
    /// The keys of the locked servers for which this node is an unlock server.
    locked_server_keys: BTreeSet<[u8; 32]>,
    time_floor: TimeFloor,
    /// Set while the gateway admits clients.
    gateway_key: Option<GatewayCertificate>,
}

impl AdmissionLists {
    /// Returns the time floor. Callers' certificates are never checked against an earlier time.
    pub(super) fn time_floor(&self) -> TimeFloor {
        self.state.locked().time_floor.clone()
    }

    /// Returns whether a request with this certificate may pass, and records the use of a client's certificate.
    pub(super) fn check_lease_and_record_use(&self, leaf: &Arc<Leaf>) -> bool {
        let mut state = self.state.locked();
        let lacks_lease = leaf.marks.leased
            && state.valid_leases.as_ref().is_some_and(|valid_leases| !valid_leases.contains(&leaf.serial));
        if let Identity::Node { id, .. } = leaf.identity {
            // A node that is behind lacks the row of a newer member, and may need that member to catch up.
            return !lacks_lease || state.route_to_leader.is_empty() || state.route_to_leader.contains(&id);
        }
        if !leaf.identity.is_node()
            && state.used_certificates.len() < USED_CERTIFICATES_MAX
            && !state.used_certificates.contains_key(&leaf.serial)
        {
            state.used_certificates.insert(leaf.serial.clone(), Arc::clone(leaf));
        }
        !lacks_lease
    }

    pub fn set_gateway_key(&self, gateway_key: Option<GatewayCertificate>) {
        self.state.locked().gateway_key = gateway_key;
    }

    pub(super) fn gateway_key(&self) -> Option<GatewayCertificate> {
        self.state.locked().gateway_key.clone()
    }

    pub fn set_valid_leases(&self, valid_leases: BTreeSet<String>) {
        self.state.locked().valid_leases = Some(valid_leases);
    }

    pub fn set_route_to_leader(&self, nodes: Vec<u64>) {
        self.state.locked().route_to_leader = nodes;
    }

    /// Returns the certificates with which people and programs have called, and forgets those that `is_wanted` rejects.
    pub fn used_certificates(&self, mut is_wanted: impl FnMut(&Leaf) -> bool) -> Vec<Arc<Leaf>> {
        let mut state = self.state.locked();
        state.used_certificates.retain(|_, leaf| is_wanted(leaf));
        state.used_certificates.values().cloned().collect()
    }

    /// Lets the holder of this key through the handshake, as a joining node that has no id yet.
    pub fn admit_invited_key(&self, key: Fingerprint, until: Instant) {
        let mut state = self.state.locked();
        let now = Instant::now();
        state.invitations.retain(|(other, until)| *other != key && *until > now);
        state.invitations.push((key, until));
    }

    pub(super) fn is_invited(&self, leaf: &Leaf) -> bool {
        matches!(leaf.identity, Identity::NewNode { .. })
            && self.state.locked().invitations.iter().any(|(key, until)| *key == leaf.key && *until > Instant::now())
    }

    /// Lets the holder of this key through the handshake, to ask to unlock its key store or to ask about its removal.
    pub fn admit_locked_server_key(&self, key: [u8; 32]) {
        self.state.locked().locked_server_keys.insert(key);
    }

    pub(super) fn is_locked_server(&self, leaf: &Leaf) -> bool {
        matches!(leaf.identity, Identity::NewNode { .. })
            && self.state.locked().locked_server_keys.contains(leaf.key.as_bytes())
    }
}
