//! The pending items of one patient: the registration that the unit wanted, and the warnings that the chart shows meanwhile.

use super::PendingItems;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::{DemographicsContent, Draft, Result};
use plantao_node_rules::rows;

impl PendingItems<'_> {
    /// Returns the cluster's registration with the unit's corrections, if the item begins by correcting a known version.
    pub(crate) fn requested_demographics(&self, steps: &[OutboxEntry]) -> Result<Option<DemographicsContent>> {
        let first = steps.first().and_then(OutboxEntry::draft);
        let last = steps.last().and_then(OutboxEntry::draft);
        let (Some(Draft::AmendPatient { id, seen_version, .. }), Some(Draft::AmendPatient { content, .. })) =
            (first, last)
        else {
            return Ok(None);
        };
        let Some(row) = rows::patient(self.view(), *id)?.filter(|row| (1..=row.version).contains(seen_version)) else {
            return Ok(None);
        };
        let [seen, current] = [*seen_version, row.version].map(|version| self.decrypt_patient(*id, &row, version));
        Ok(Some(merge_demographics(&seen?.content, content.clone(), current?.content)))
    }
}

fn merge_demographics(
    seen: &DemographicsContent,
    unit: DemographicsContent,
    cluster: DemographicsContent,
) -> DemographicsContent {
    fn merge_field<T: PartialEq>(seen: &T, unit: T, cluster: T) -> T {
        if unit == *seen { cluster } else { unit }
    }
    fn merge_optional_field(seen: Option<&str>, unit: Option<String>, cluster: Option<String>) -> Option<String> {
        Some(unit.filter(|unit| unit != seen.unwrap_or_default()).or(cluster).unwrap_or_default())
    }
    DemographicsContent {
        name: merge_field(&seen.name, unit.name, cluster.name),
        cpf: merge_field(&seen.cpf, unit.cpf, cluster.cpf),
        phones: merge_field(&seen.phones, unit.phones, cluster.phones),
        email: merge_field(&seen.email, unit.email, cluster.email),
        birth_date: merge_field(&seen.birth_date, unit.birth_date, cluster.birth_date),
        document: merge_field(&seen.document, unit.document, cluster.document),
        social_name: merge_optional_field(seen.social_name.as_deref(), unit.social_name, cluster.social_name),
        death: merge_optional_field(seen.death.as_deref(), unit.death, cluster.death),
    }
}
