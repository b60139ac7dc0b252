//! The leases and open invitations that a listener checks besides a caller's certificate chain. `leases` and `join`
//! keep them current.

use plantao_client_core::identity::Identity;
use plantao_client_core::transport::{DoorKey, Fingerprint, Leaf, TimeFloor};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::time::Instant;

/// Limit on certificates whose use waits to be reported. A certificate that does not fit is recorded at a later request.
const USED_MAX: usize = 4_096;

/// The leases, invitations and pinned keys that the three ports of a node share.
#[derive(Clone, Default, Debug)]
pub struct Admissions(Arc<Mutex<AdmissionState>>);

#[derive(Default, Debug)]
struct AdmissionState {
    /// Serial numbers of certificates with a current lease. `None` while the rows are verified after a start: this node then only
    /// votes, and the node to which it forwards requests checks their certificates.
    valid: Option<BTreeSet<String>>,
    /// The leader, and the relay through which this node reaches it. Empty without a leader.
    route_to_leader: Vec<u64>,
    used: BTreeMap<String, Arc<Leaf>>,
    invited: Vec<(Fingerprint, Instant)>,
    /// The keys of the locked servers for which this node is an unlock server.
    locked: BTreeSet<[u8; 32]>,
    floor: TimeFloor,
    /// Set while the gateway admits clients.
    door: Option<DoorKey>,
}

impl Admissions {
    /// Returns the time floor. Callers' certificates are never checked against an earlier time.
    pub(super) fn floor(&self) -> TimeFloor {
        self.known().floor.clone()
    }

    /// Returns whether a request with this certificate may pass, and records the use of a client's certificate.
    pub(super) fn admit(&self, leaf: &Arc<Leaf>) -> bool {
        let mut known = self.known();
        let lacks_lease = leaf.marks.leased && known.valid.as_ref().is_some_and(|valid| !valid.contains(&leaf.serial));
        if let Identity::Node { id, .. } = leaf.identity {
            // A node that is behind lacks the row of a newer member, and may need that member to catch up.
            return !lacks_lease || known.route_to_leader.is_empty() || known.route_to_leader.contains(&id);
        }
        if !leaf.identity.is_node() && known.used.len() < USED_MAX && !known.used.contains_key(&leaf.serial) {
            known.used.insert(leaf.serial.clone(), Arc::clone(leaf));
        }
        !lacks_lease
    }

    pub fn set_door(&self, door: Option<DoorKey>) {
        self.known().door = door;
    }

    pub(super) fn door(&self) -> Option<DoorKey> {
        self.known().door.clone()
    }

    pub fn set_valid(&self, valid: BTreeSet<String>) {
        self.known().valid = Some(valid);
    }

    pub fn set_route_to_leader(&self, nodes: Vec<u64>) {
        self.known().route_to_leader = nodes;
    }

    /// Returns the certificates with which people and programs have called, and forgets those that `is_wanted` rejects.
    pub fn used(&self, mut is_wanted: impl FnMut(&Leaf) -> bool) -> Vec<Arc<Leaf>> {
        let mut known = self.known();
        known.used.retain(|_, leaf| is_wanted(leaf));
        known.used.values().cloned().collect()
    }

    /// Lets the holder of this key through the handshake, as a joining node that has no id yet.
    pub fn invite(&self, key: Fingerprint, until: Instant) {
        let (mut known, now) = (self.known(), Instant::now());
        known.invited.retain(|(other, until)| *other != key && *until > now);
        known.invited.push((key, until));
    }

    pub(super) fn is_invited(&self, leaf: &Leaf) -> bool {
        matches!(leaf.identity, Identity::NewNode { .. })
            && self.known().invited.iter().any(|(key, until)| *key == leaf.key && *until > Instant::now())
    }

    /// Lets the holder of this key through the handshake, to ask to unlock its key store or to ask about its removal.
    pub fn pin_locked(&self, key: [u8; 32]) {
        self.known().locked.insert(key);
    }

    pub(super) fn is_locked(&self, leaf: &Leaf) -> bool {
        matches!(leaf.identity, Identity::NewNode { .. }) && self.known().locked.contains(leaf.key.as_bytes())
    }

    fn known(&self) -> MutexGuard<'_, AdmissionState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
