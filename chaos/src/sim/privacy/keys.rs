//! Checks an invariant of the key rows: every key can still be unwrapped, unless two people agreed to destroy it.

use crate::checks::Findings;
use crate::sim::cluster::SimCluster;
use plantao_client::Id;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{PatientId, View, ViewFault, rows};
use serde::Serialize;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

/// Counts the key rotations and erasures that the cluster has carried out.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(crate) struct PrivacyCounts {
    rotations: u32,
    /// Patients whose keys were destroyed.
    erasures: u64,
}

/// Checks the key rows during a run. Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct KeyRowCheck {
    state: Rc<RefCell<KeyRowCheckState>>,
}

#[derive(Default)]
struct KeyRowCheckState {
    /// The patients whose erasure a manager may have confirmed, unless the erasure is known to be cancelled.
    erasable: BTreeSet<PatientId>,
    /// The keys already reported as violations. A lost key stays lost, so it is reported only once.
    reported: BTreeSet<KeyOwner>,
    counts: PrivacyCounts,
}

impl KeyRowCheck {
    /// Permits this patient's erasure. Call this before sending the confirmation, because the response may be lost.
    pub(super) fn allow_erasure(&self, patient: Id) {
        self.state.borrow_mut().erasable.insert(PatientId::from_bytes(*patient.as_bytes()));
    }

    pub(super) fn forbid_erasure(&self, patient: Id) {
        self.state.borrow_mut().erasable.remove(&PatientId::from_bytes(*patient.as_bytes()));
    }

    pub(crate) fn counts(&self) -> PrivacyCounts {
        self.state.borrow().counts
    }

    /// Checks the node with the highest applied index. The digest check ensures that the other nodes have the same rows.
    pub(crate) fn check_key_rows(&self, cluster: &SimCluster, findings: &mut Findings) -> Result<(), ViewFault> {
        let running = cluster.running.borrow();
        let newest = running.values().max_by_key(|node| node.applied_index());
        newest.map_or(Ok(()), |node| self.state.borrow_mut().check_key_rows(node.view(), findings))
    }
}

impl KeyRowCheckState {
    fn check_key_rows(&mut self, view: &dyn View, findings: &mut Findings) -> Result<(), ViewFault> {
        let Some(epoch) = rows::cluster(view)?.map(|row| row.epoch) else { return Ok(()) };
        self.counts.rotations = self.counts.rotations.max(epoch - 1);
        self.counts.erasures = self.counts.erasures.max(rows::privacy_head(view)?.list_length);
        if epoch == 1 && self.counts.erasures == 0 {
            return Ok(());
        }
        let has_former = rows::data_key(view, KeyOwner::FormerEpoch)?.is_some();
        let mut from = Vec::new();
        loop {
            let page = rows::data_keys(view, &from, rows::PAGE_ROWS_MAX)?;
            for (owner, key) in &page {
                let (check, is_right) = if key.is_erased() {
                    ("unconfirmed erasure", matches!(owner, KeyOwner::Patient(id) if self.erasable.contains(id)))
                } else {
                    ("key lost", key.epoch == epoch || has_former && key.epoch + 1 == epoch)
                };
                if !is_right && self.reported.insert(*owner) {
                    findings.add_violation(
                        check,
                        format!("the key of {owner:?}, of epoch {}, in epoch {epoch}", key.epoch),
                    );
                }
            }
            match page.last() {
                Some((last, _)) if page.len() == rows::PAGE_ROWS_MAX => from = rows::data_key_row_key(*last),
                _ => return Ok(()),
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_rules::cluster::ClusterRow;
    use plantao_node_rules::codec::encode_row;
    use plantao_node_rules::rows::WrappedKey;
    use plantao_node_rules::{Changes, ClusterId, ClusterTime, KeyId, MemView, NodeId, Sealed};

    #[test]
    fn key_with_a_lost_epoch_and_key_erased_without_confirmation_are_reported() {
        let [erasable, other] = [1, 2].map(|n| PatientId::from_bytes([n; 16]));
        let key = |epoch| WrappedKey { key_id: KeyId::default(), epoch, frame: Sealed(vec![1]) };
        let found = |keys: &[(KeyOwner, WrappedKey)]| {
            let (cluster_id, name, created_at) = (ClusterId::default(), String::new(), ClusterTime::default());
            let row = ClusterRow { cluster_id, name, created_at, next_node: NodeId(2), epoch: 2, recoveries: None };
            let keys = keys.iter().map(|(owner, key)| (rows::data_key_row_key(*owner), Some(encode_row(key))));
            let (mut view, mut findings) = (MemView::default(), Findings::default());
            view.write(&Changes::from_iter(keys.chain([(rows::cluster_row_key(), Some(encode_row(&row)))])));
            KeyRowCheckState { erasable: [erasable].into(), ..KeyRowCheckState::default() }
                .check_key_rows(&view, &mut findings)
                .unwrap();
            findings.violations.iter().map(|violation| violation.check).collect::<Vec<_>>()
        };
        let (erasable, other) = (KeyOwner::Patient(erasable), KeyOwner::Patient(other));
        assert!(found(&[(erasable, key(1).erased()), (other, key(1)), (KeyOwner::FormerEpoch, key(2))]).is_empty());
        assert_eq!(found(&[(erasable, key(2)), (other, key(1))]), ["key lost"]);
        assert_eq!(found(&[(other, key(2).erased())]), ["unconfirmed erasure"]);
    }
}
