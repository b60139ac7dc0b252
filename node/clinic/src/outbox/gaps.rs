//! Finds the reasons why a response may be incomplete: silent units, an outage, and pending items.

use super::OutboxRequests;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::{Draft, Result};
use plantao_net::time::signed_millis;
use plantao_node_rules::clinic::provisional::PendingItemTopic;
use plantao_node_rules::rows::{PAGE_ROWS_MAX, PendingRow};
use plantao_node_rules::{ClusterTime, NodeId, PatientId, UnitId, rows};
use plantao_node_store::crypto::SearchTerm;
use std::collections::BTreeSet;

/// The data that a chart may lack until people have decided the patient's pending items.
#[derive(Default)]
pub struct PendingItemChartGaps {
    /// Whether a record or a consent waits in a pending item.
    pub has_clinical_write: bool,
    /// Other registrations that may be of the same person.
    pub same_cpf: Vec<PatientId>,
}

/// One reason why a response may be incomplete. `common.proto` explains each variant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ResponseGap {
    SilentUnit {
        unit: UnitId,
        name: String,
        since: ClusterTime,
    },
    Undelivered {
        unit: UnitId,
        name: String,
    },
    CutOff {
        since: ClusterTime,
    },
    HeldImport,
    AwaitsClinician,
    UndoneAllergy,
    Pending,
    SameCpf,
    OwnUnit {
        unit: UnitId,
        name: String,
    },
    Separated {
        since: ClusterTime,
    },
    /// The main registrations of probable duplicates. No response names them without a check of the reader's permission.
    Duplicates(Vec<PatientId>),
    Unindexed,
    DroppedTrail {
        since: ClusterTime,
        until: ClusterTime,
    },
}

impl OutboxRequests<'_> {
    /// Checks the pending items of all units, because an allergy that was corrected in one unit matters in every unit.
    pub(crate) fn pending_warnings(&self, patient: PatientId) -> Result<PendingItemChartGaps> {
        let own = rows::merged_registrations(self.view(), patient)?;
        let mut warnings = PendingItemChartGaps::default();
        let mut after = None;
        loop {
            let items = rows::pending_items(self.view(), None, after, PAGE_ROWS_MAX)?;
            for item in &items {
                let other = item.other_patient.or(self.holder_of_corrected_cpf(item)?);
                let named = || item.patient.into_iter().chain(other);
                let is_of_former_registration =
                    || item.patient.map_or(Ok(false), |former| self.may_be_registered_as(former, &own));
                match item.topic {
                    PendingItemTopic::Chart if is_of_former_registration()? => warnings.has_clinical_write = true,
                    _ if !named().any(|id| own.contains(&id)) => {}
                    PendingItemTopic::Chart => warnings.has_clinical_write = true,
                    _ if other.is_some() => warnings.same_cpf.extend(named().filter(|id| !own.contains(id))),
                    _ => {}
                }
            }
            after = items.last().filter(|_| items.len() == PAGE_ROWS_MAX).map(|item| item.id);
            if after.is_none() {
                return Ok(warnings);
            }
        }
    }

    /// For a pending item about a registration, returns the other patient who has the CPF that the unit entered.
    fn holder_of_corrected_cpf(&self, item: &PendingRow) -> Result<Option<PatientId>> {
        if item.topic != PendingItemTopic::Patient {
            return Ok(None);
        }
        let last = rows::pending_requests(self.view(), item.id)?.pop();
        let last = default_if_erased(last.map(|step| self.decrypt_pending_step(&step)).transpose())?;
        match last.as_ref().and_then(OutboxEntry::draft) {
            Some(Draft::AmendPatient { id, content, .. }) => self.other_patient_with_cpf(*id, &content.cpf),
            _ => Ok(None),
        }
    }

    pub(crate) fn other_patient_with_cpf(&self, patient: PatientId, cpf: &str) -> Result<Option<PatientId>> {
        if cpf.is_empty() {
            return Ok(None);
        }
        let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, cpf))?;
        let own = rows::merged_registrations(self.view(), patient)?;
        let holders = rows::patients_by_token(self.view(), &token, None, 16)?;
        Ok(holders.into_iter().find(|(id, row)| row.unique && !own.contains(id)).map(|(id, _)| id))
    }

    /// Returns the gaps from work that may not have reached this node, for one unit or for all units.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn gaps_of_cluster(&self, of_unit: Option<UnitId>) -> Result<Vec<ResponseGap>> {
        let now = self.consensus().cluster_time().millis();
        let ago = |ms: i64| ClusterTime::saturating_from_millis(now.saturating_sub(ms));
        if self.is_isolated_from_peers() {
            return Ok(vec![ResponseGap::CutOff { since: ago(self.majority().data_age_ms()) }]);
        }
        let silent = self.all_silent_units()?;
        let mut gaps = Vec::new();
        let is_asked = |unit: &UnitId| of_unit.is_none_or(|asked| asked == *unit);
        for (unit, lasting) in silent.iter().filter(|(unit, _)| is_asked(unit)) {
            let since = ago(signed_millis(*lasting));
            gaps.push(ResponseGap::SilentUnit { unit: *unit, name: self.unit_name(*unit)?, since });
        }
        let mut nodes = self.consensus().reachability().nodes_with_undelivered_work();
        // This node's own outbox is not a gap if the read uses the forecast, which includes the outbox.
        nodes.retain(|node| NodeId(*node) != self.node() || !self.is_provisional());
        let units =
            nodes.into_iter().filter_map(|node| rows::effective_served_unit(self.view(), NodeId(node)).transpose());
        for unit in units.collect::<Result<BTreeSet<_>, _>>()? {
            if is_asked(&unit) && !silent.contains_key(&unit) {
                gaps.push(ResponseGap::Undelivered { unit, name: self.unit_name(unit)? });
            }
        }
        Ok(gaps)
    }
}
