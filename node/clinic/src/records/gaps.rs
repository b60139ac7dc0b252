//! Finds the reasons why a chart may be incomplete. This module adds the patient's own gaps to those of the cluster, which
//! `outbox::gaps` finds.

use super::Records;
use crate::outbox::gaps::ResponseGap;
use crate::outbox::{OutboxRequests, PendingItemChartGaps};
use crate::patients::PatientRegistry;
use crate::pipeline::Result;
use plantao_node_rules::PatientId;
use plantao_node_rules::clinic::wrong_merge::wrong_merge_since;
use plantao_node_rules::rows::{HeldItemKey, HeldItemRow, HeldReason};
use std::time::Duration;

/// After a large import, a chart opens with a gap rather than wait for the index.
const INDEX_WAIT_MAX: Duration = Duration::from_secs(2);

impl Records<'_> {
    /// Returns the reasons why a person's chart may be incomplete. The caller has checked the reader's permission.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub(crate) async fn gaps_of_chart(&self, patient: PatientId) -> Result<Vec<ResponseGap>> {
        let held = self.held_items_of(patient)?;
        self.chart_gaps_from(patient, &held, &OutboxRequests::new(self).pending_warnings(patient)?).await
    }

    pub(super) async fn chart_gaps_from(
        &self,
        patient: PatientId,
        held: &[(HeldItemKey, HeldItemRow)],
        undecided: &PendingItemChartGaps,
    ) -> Result<Vec<ResponseGap>> {
        let awaits_clinician = |(_, row): &(HeldItemKey, HeldItemRow)| row.reason == HeldReason::Clinician;
        let own = [
            (held.iter().any(|item| !awaits_clinician(item)), ResponseGap::HeldImport),
            (held.iter().any(awaits_clinician), ResponseGap::AwaitsClinician),
            (self.has_undone_allergy(patient)?, ResponseGap::UndoneAllergy),
            (undecided.has_clinical_write, ResponseGap::Pending),
            (!undecided.same_cpf.is_empty(), ResponseGap::SameCpf),
        ];
        let mut gaps = OutboxRequests::new(self).gaps_of_cluster(None)?;
        gaps.extend(own.into_iter().filter_map(|(is_so, gap)| is_so.then_some(gap)));
        gaps.extend(wrong_merge_since(self.view(), patient)?.map(|since| ResponseGap::Separated { since }));
        let registry = PatientRegistry::new(self);
        match tokio::time::timeout(INDEX_WAIT_MAX, Box::pin(registry.duplicate_pairs_of(patient))).await {
            Ok(Ok(pairs)) => {
                let others = Vec::from_iter(pairs.iter().filter(|pair| !pair.is_told_apart).map(|pair| pair.ids[1]));
                gaps.extend((!others.is_empty()).then_some(ResponseGap::Duplicates(others)));
            }
            _ => gaps.push(ResponseGap::Unindexed),
        }
        Ok(gaps)
    }
}
