//! Why an answer may be incomplete. Charts, agendas, lists of accesses and patients' copies all ask here, so they agree.

use crate::requests::outbox::Undecided;
use crate::requests::{Error, Requests};
use plantao_domain::audit::mixed_since;
use plantao_domain::rows::{self, HeldKey, HeldReason, HeldRow};
use plantao_domain::{ClusterTime, NodeId, PatientId, UnitId};
use std::collections::BTreeSet;

/// One reason; `common.proto` explains each.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Gap {
    SilentUnit { unit: UnitId, name: String, since: ClusterTime },
    Undelivered { unit: UnitId, name: String },
    CutOff { since: ClusterTime },
    HeldImport,
    AwaitsClinician,
    Pending,
    SameCpf,
    OwnUnit { unit: UnitId, name: String },
    Separated { since: ClusterTime },
}

impl Requests {
    /// What the chart of a person may lack. The caller has checked the reader's right.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn gaps_of_chart(&self, patient: PatientId) -> Result<Vec<Gap>, Error> {
        self.gaps_with(patient, &self.held_in_chart(patient)?, &self.undecided(patient)?)
    }

    pub(super) fn gaps_with(
        &self,
        patient: PatientId,
        held: &[(HeldKey, HeldRow)],
        undecided: &Undecided,
    ) -> Result<Vec<Gap>, Error> {
        let awaits_clinician = |(_, row): &(HeldKey, HeldRow)| row.reason == HeldReason::Clinician;
        let own = [
            (held.iter().any(|item| !awaits_clinician(item)), Gap::HeldImport),
            (held.iter().any(awaits_clinician), Gap::AwaitsClinician),
            (undecided.has_writing, Gap::Pending),
            (!undecided.same_cpf.is_empty(), Gap::SameCpf),
        ];
        let mut gaps = self.gaps_of_network(None)?;
        gaps.extend(own.into_iter().filter_map(|(is_so, gap)| is_so.then_some(gap)));
        gaps.extend(mixed_since(self.view(), patient)?.map(|since| Gap::Separated { since }));
        Ok(gaps)
    }

    /// The work that this node may not have heard of: that of one unit, or of any.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn gaps_of_network(&self, of_unit: Option<UnitId>) -> Result<Vec<Gap>, Error> {
        let now = self.consensus().time().millis();
        let ago = |ms: i64| ClusterTime::saturating_from_millis(now.saturating_sub(ms));
        if self.is_without_news() {
            return Ok(vec![Gap::CutOff { since: ago(self.data_age_ms()) }]);
        }
        let (silent, mut gaps) = (self.all_silent_units()?, Vec::new());
        let is_asked = |unit: &UnitId| of_unit.is_none_or(|asked| asked == *unit);
        for (unit, lasting) in silent.iter().filter(|(unit, _)| is_asked(unit)) {
            let since = ago(i64::try_from(lasting.as_millis()).unwrap_or(i64::MAX));
            gaps.push(Gap::SilentUnit { unit: *unit, name: self.unit_name(*unit)?, since });
        }
        let nodes = self.consensus().reachability().with_undelivered();
        let units = nodes.into_iter().filter_map(|node| rows::home_unit(self.view(), NodeId(node)).transpose());
        for unit in units.collect::<Result<BTreeSet<_>, _>>()? {
            if is_asked(&unit) && !silent.contains_key(&unit) {
                gaps.push(Gap::Undelivered { unit, name: self.unit_name(unit)? });
            }
        }
        Ok(gaps)
    }
}
