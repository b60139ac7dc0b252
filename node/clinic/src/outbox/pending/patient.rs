//! The pending items of one patient: the registration that the unit wanted, and the warnings that the chart shows meanwhile.

use crate::outbox::entry::OutboxEntry;
use crate::people::default_if_erased;
use crate::pipeline::handle::{DemographicsContent, Draft, Error, Requests};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::PendingItemTopic;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{PAGE_ROWS_MAX, PendingRow};
use plantao_node_rules::{Actor, PatientId, rows};

/// The data that a chart may lack until people have decided the patient's pending items.
#[derive(Default)]
pub struct PendingWarnings {
    /// Whether a record or a consent waits in a pending item.
    pub has_clinical_write: bool,
    /// Other registrations that may be of the same person.
    pub same_cpf: Vec<PatientId>,
}

impl Requests {
    /// Checks the pending items of all units, because an allergy that was corrected in one unit matters in every unit.
    pub(crate) fn pending_warnings(&self, patient: PatientId) -> Result<PendingWarnings, Error> {
        let (own, mut found) = (rows::merged_registrations(self.view(), patient)?, PendingWarnings::default());
        let mut after = None;
        loop {
            let items = rows::pending_items(self.view(), None, after, PAGE_ROWS_MAX)?;
            for item in &items {
                let other = item.other_patient.or(self.holder_of_corrected_cpf(item)?);
                let named = || item.patient.into_iter().chain(other);
                match item.topic {
                    _ if !named().any(|id| own.contains(&id)) => {}
                    PendingItemTopic::Chart => found.has_clinical_write = true,
                    _ if other.is_some() => found.same_cpf.extend(named().filter(|id| !own.contains(id))),
                    _ => {}
                }
            }
            after = items.last().filter(|_| items.len() == PAGE_ROWS_MAX).map(|item| item.id);
            if after.is_none() {
                return Ok(found);
            }
        }
    }

    /// For a pending item about a registration, returns the other patient who has the CPF that the unit entered.
    fn holder_of_corrected_cpf(&self, item: &PendingRow) -> Result<Option<PatientId>, Error> {
        if item.topic != PendingItemTopic::Patient {
            return Ok(None);
        }
        let last = rows::pending_requests(self.view(), item.id)?.pop();
        match default_if_erased(last.map(|step| self.decrypt_step(&step)).transpose())?
            .as_ref()
            .and_then(OutboxEntry::draft)
        {
            Some(Draft::AmendPatient { id, content, .. }) => self.other_with_cpf(*id, &content.cpf),
            _ => Ok(None),
        }
    }

    /// Whether a colleague's booking in the reader's unit waits in a pending item. Such a booking grants access to the chart, as
    /// it did while the unit was cut off, because the patient may be in the room when the link returns.
    pub(crate) fn has_pending_booking(&self, reader: &Actor, patient: PatientId, reach_ms: i64) -> Result<bool, Error> {
        let (own, now) = (rows::merged_registrations(self.view(), patient)?, self.time_of_day()?.millis());
        for item in rows::pending_items(self.view(), reader.unit, None, PAGE_ROWS_MAX)? {
            let Object::Appointment(id) = item.object else { continue };
            if item.author.id == reader.id || !item.patient.is_some_and(|patient| own.contains(&patient)) {
                continue;
            }
            let steps = rows::pending_requests(self.view(), item.id)?;
            let steps: Vec<OutboxEntry> =
                default_if_erased(steps.iter().map(|step| self.decrypt_step(step)).collect())?;
            if let Some(Draft::Book { slot, .. }) = steps.first().and_then(OutboxEntry::draft)
                && slot.interval.start.millis().abs_diff(now) < reach_ms.unsigned_abs()
                && self.requested_booking(id, &steps)?.is_some_and(|wanted| wanted.state != AppointmentState::Cancelled)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the cluster's registration with the unit's corrections, if the item begins by correcting a known version.
    pub(super) fn wanted_patient(&self, steps: &[OutboxEntry]) -> Result<Option<DemographicsContent>, Error> {
        let (first, last) = (steps.first().and_then(OutboxEntry::draft), steps.last().and_then(OutboxEntry::draft));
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
    fn pick<T: PartialEq>(seen: &T, unit: T, cluster: T) -> T {
        if unit == *seen { cluster } else { unit }
    }
    fn pick_optional(seen: Option<&str>, unit: Option<String>, cluster: Option<String>) -> Option<String> {
        Some(unit.filter(|unit| unit != seen.unwrap_or_default()).or(cluster).unwrap_or_default())
    }
    DemographicsContent {
        name: pick(&seen.name, unit.name, cluster.name),
        cpf: pick(&seen.cpf, unit.cpf, cluster.cpf),
        phones: pick(&seen.phones, unit.phones, cluster.phones),
        email: pick(&seen.email, unit.email, cluster.email),
        birth_date: pick(&seen.birth_date, unit.birth_date, cluster.birth_date),
        document: pick(&seen.document, unit.document, cluster.document),
        social_name: pick_optional(seen.social_name.as_deref(), unit.social_name, cluster.social_name),
        death: pick_optional(seen.death.as_deref(), unit.death, cluster.death),
    }
}
