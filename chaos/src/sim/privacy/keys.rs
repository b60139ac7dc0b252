//! What must hold of the key rows at any time: each key can still be unwrapped, unless two people agreed to destroy it.

use crate::checks::Findings;
use crate::sim::cluster::Cluster;
use plantao_client::Id;
use plantao_domain::rows::KeyOwner;
use plantao_domain::{PatientId, View, ViewFault, rows};
use serde::Serialize;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

/// How much the network has done.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(crate) struct Tally {
    /// Switches of the keys.
    rotations: u32,
    /// Patients whose keys were destroyed.
    erasures: u64,
}

/// Clones are the same watch.
#[derive(Clone, Default)]
pub(crate) struct KeyWatch(Rc<RefCell<Watched>>);

#[derive(Default)]
struct Watched {
    /// The patients whose erasure a manager may have confirmed, and nobody is known to have cancelled.
    allowed: BTreeSet<PatientId>,
    /// The keys that were reported. A lost key stays lost.
    reported: BTreeSet<KeyOwner>,
    tally: Tally,
}

impl KeyWatch {
    /// Call it before the confirmation is sent, whose answer may get lost.
    pub(super) fn allow(&self, patient: Id) {
        self.0.borrow_mut().allowed.insert(PatientId::from_bytes(*patient.as_bytes()));
    }

    pub(super) fn forbid(&self, patient: Id) {
        self.0.borrow_mut().allowed.remove(&PatientId::from_bytes(*patient.as_bytes()));
    }

    pub(crate) fn tally(&self) -> Tally {
        self.0.borrow().tally
    }

    /// Looks at the node that has applied most. The digests show that the others have the same rows.
    pub(crate) fn look(&self, cluster: &Cluster, findings: &mut Findings) -> Result<(), ViewFault> {
        let running = cluster.running.borrow();
        let newest = running.values().max_by_key(|node| node.digests().0);
        newest.map_or(Ok(()), |node| self.0.borrow_mut().look(node.view(), findings))
    }
}

impl Watched {
    fn look(&mut self, view: &dyn View, findings: &mut Findings) -> Result<(), ViewFault> {
        let Some(epoch) = rows::cluster(view)?.map(|row| row.epoch) else { return Ok(()) };
        self.tally.rotations = self.tally.rotations.max(epoch - 1);
        self.tally.erasures = self.tally.erasures.max(rows::privacy_head(view)?.listed);
        if epoch == 1 && self.tally.erasures == 0 {
            return Ok(());
        }
        let has_former = rows::data_key(view, KeyOwner::FormerEpoch)?.is_some();
        let mut from = Vec::new();
        loop {
            let page = rows::data_keys(view, &from, rows::PAGE_ROWS_MAX)?;
            for (owner, key) in &page {
                let (check, is_right) = if key.is_erased() {
                    ("unconfirmed erasure", matches!(owner, KeyOwner::Patient(id) if self.allowed.contains(id)))
                } else {
                    ("key lost", key.epoch == epoch || has_former && key.epoch + 1 == epoch)
                };
                if !is_right && self.reported.insert(*owner) {
                    findings.add(check, format!("the key of {owner:?}, of epoch {}, in epoch {epoch}", key.epoch));
                }
            }
            match page.last() {
                Some((last, _)) if page.len() == rows::PAGE_ROWS_MAX => from = rows::data_key_key(*last),
                _ => return Ok(()),
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_domain::cluster::ClusterRow;
    use plantao_domain::codec::encode_row;
    use plantao_domain::rows::WrappedKey;
    use plantao_domain::{Changes, ClusterId, ClusterTime, KeyId, MemView, NodeId, Sealed};

    #[test]
    fn a_key_without_its_epoch_and_a_key_that_nobody_agreed_to_destroy_are_found() {
        let [allowed, other] = [1, 2].map(|n| PatientId::from_bytes([n; 16]));
        let key = |epoch| WrappedKey { key_id: KeyId::default(), epoch, frame: Sealed(vec![1]) };
        let found = |keys: &[(KeyOwner, WrappedKey)]| {
            let (cluster_id, name, created_at) = (ClusterId::default(), String::new(), ClusterTime::default());
            let row = ClusterRow { cluster_id, name, created_at, next_node: NodeId(2), epoch: 2, recoveries: None };
            let keys = keys.iter().map(|(owner, key)| (rows::data_key_key(*owner), Some(encode_row(key))));
            let (mut view, mut findings) = (MemView::default(), Findings::default());
            view.write(&Changes::from_iter(keys.chain([(rows::cluster_key(), Some(encode_row(&row)))])));
            Watched { allowed: [allowed].into(), ..Watched::default() }.look(&view, &mut findings).unwrap();
            findings.violations.iter().map(|violation| violation.check).collect::<Vec<_>>()
        };
        let (allowed, other) = (KeyOwner::Patient(allowed), KeyOwner::Patient(other));
        assert!(found(&[(allowed, key(1).erased()), (other, key(1)), (KeyOwner::FormerEpoch, key(2))]).is_empty());
        assert_eq!(found(&[(allowed, key(2)), (other, key(1))]), ["key lost"]);
        assert_eq!(found(&[(other, key(2).erased())]), ["unconfirmed erasure"]);
    }
}
