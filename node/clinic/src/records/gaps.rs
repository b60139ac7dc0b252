//! Why a response may be incomplete. Charts, agendas, lists of accesses and patients' copies all use this module, so they agree.

use crate::outbox::PendingWarnings;
use crate::pipeline::handle::{Error, Requests};
use plantao_node_rules::clinic::wrong_merge::wrong_merge_since;
use plantao_node_rules::rows::{HeldKey, HeldReason, HeldRow};
use plantao_node_rules::{ClusterTime, NodeId, PatientId, UnitId, rows};
use std::collections::BTreeSet;
use std::time::Duration;

/// After a large import, a chart opens with a gap rather than wait for the index.
const INDEX_WAIT_MAX: Duration = Duration::from_secs(2);

/// One reason why a response may be incomplete. `common.proto` explains each variant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Gap {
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
}

impl Requests {
    /// Returns the reasons why a person's chart may be incomplete. The caller has checked the reader's permission.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn gaps_of_chart(&self, patient: PatientId) -> Result<Vec<Gap>, Error> {
        self.gaps_with(patient, &self.held_in_chart(patient)?, &self.pending_warnings(patient)?).await
    }

    pub(super) async fn gaps_with(
        &self,
        patient: PatientId,
        held: &[(HeldKey, HeldRow)],
        undecided: &PendingWarnings,
    ) -> Result<Vec<Gap>, Error> {
        let awaits_clinician = |(_, row): &(HeldKey, HeldRow)| row.reason == HeldReason::Clinician;
        let own = [
            (held.iter().any(|item| !awaits_clinician(item)), Gap::HeldImport),
            (held.iter().any(awaits_clinician), Gap::AwaitsClinician),
            (undecided.has_clinical_write, Gap::Pending),
            (!undecided.same_cpf.is_empty(), Gap::SameCpf),
        ];
        let mut gaps = self.gaps_of_cluster(None)?;
        gaps.extend(own.into_iter().filter_map(|(is_so, gap)| is_so.then_some(gap)));
        gaps.extend(wrong_merge_since(self.view(), patient)?.map(|since| Gap::Separated { since }));
        match tokio::time::timeout(INDEX_WAIT_MAX, Box::pin(self.pairs_of(patient))).await {
            Ok(Ok(pairs)) => {
                let others = Vec::from_iter(pairs.iter().filter(|pair| !pair.is_told_apart).map(|pair| pair.ids[1]));
                gaps.extend((!others.is_empty()).then_some(Gap::Duplicates(others)));
            }
            _ => gaps.push(Gap::Unindexed),
        }
        Ok(gaps)
    }

    /// Returns the gaps from work that may not have reached this node, for one unit or for all units.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn gaps_of_cluster(&self, of_unit: Option<UnitId>) -> Result<Vec<Gap>, Error> {
        let now = self.consensus().cluster_time().millis();
        let ago = |ms: i64| ClusterTime::saturating_from_millis(now.saturating_sub(ms));
        if self.is_isolated_from_peers() {
            return Ok(vec![Gap::CutOff { since: ago(self.data_age_ms()) }]);
        }
        let (silent, mut gaps) = (self.all_silent_units()?, Vec::new());
        let is_asked = |unit: &UnitId| of_unit.is_none_or(|asked| asked == *unit);
        for (unit, lasting) in silent.iter().filter(|(unit, _)| is_asked(unit)) {
            let since = ago(i64::try_from(lasting.as_millis()).unwrap_or(i64::MAX));
            gaps.push(Gap::SilentUnit { unit: *unit, name: self.unit_name(*unit)?, since });
        }
        let mut nodes = self.consensus().reachability().nodes_with_undelivered_work();
        // This node's own outbox is not a gap if the read uses the forecast, which includes the outbox.
        nodes.retain(|node| NodeId(*node) != self.node() || !self.is_provisional());
        let units = nodes.into_iter().filter_map(|node| rows::home_unit(self.view(), NodeId(node)).transpose());
        for unit in units.collect::<Result<BTreeSet<_>, _>>()? {
            if is_asked(&unit) && !silent.contains_key(&unit) {
                gaps.push(Gap::Undelivered { unit, name: self.unit_name(unit)? });
            }
        }
        Ok(gaps)
    }
}
