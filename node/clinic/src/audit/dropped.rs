//! Finds the stretches of the audit trail that a restore or a quorum recovery dropped. The sequence numbers and the hash chain
//! continue across such a stretch, so only the cluster's list of recoveries shows it.

use crate::outbox::gaps::ResponseGap;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::AuditPosition;
use plantao_node_rules::security::dpo::AffectedScope;
use plantao_node_rules::{ClusterTime, View, rows};

/// A time in which the cluster may have recorded accesses that the audit trail no longer has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DroppedStretch {
    /// The time of the last entry that was kept.
    pub since: ClusterTime,
    /// The time of the restore or the quorum recovery.
    pub until: ClusterTime,
    /// The sequence number of the first entry that the recovered cluster added.
    pub next_sequence: u64,
}

impl DroppedStretch {
    pub(crate) fn gap(self) -> ResponseGap {
        ResponseGap::DroppedTrail { since: self.since, until: self.until }
    }
}

/// Returns all stretches, oldest first.
///
/// # Errors
/// The rows cannot be read.
pub fn all_stretches(view: &dyn View) -> ViewResult<Vec<DroppedStretch>> {
    stretches_after(view, ClusterTime::MIN)
}

/// Returns the stretches that end after `start`, oldest first.
pub(super) fn stretches_after(view: &dyn View, start: ClusterTime) -> ViewResult<Vec<DroppedStretch>> {
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    let mut stretches = Vec::new();
    for row in recoveries.iter().filter(|row| row.at > start) {
        let first_dropped = AuditPosition { index: row.recovery.last_index.saturating_add(1), ordinal: 0 };
        let kept = rows::newest_audit_entries(view, Some(first_dropped), 1)?;
        let (since, sequence) = kept.first().map(|(_, entry)| (entry.at, entry.sequence)).unwrap_or_default();
        stretches.push(DroppedStretch { since, until: row.at, next_sequence: sequence.saturating_add(1) });
    }
    Ok(stretches)
}

/// Returns the stretches in which an incident may have affected further patients. A lost server or disk may hold the patients who
/// were registered in any earlier stretch.
///
/// # Errors
/// The rows cannot be read.
pub fn stretches_in_scope(view: &dyn View, scope: &AffectedScope) -> ViewResult<Vec<DroppedStretch>> {
    let start = match scope {
        AffectedScope::Actors { period, .. } => period.start,
        AffectedScope::Lost { .. } => ClusterTime::default(),
    };
    let mut stretches = stretches_after(view, start)?;
    stretches.retain(|stretch| stretch.since < scope.end());
    Ok(stretches)
}
