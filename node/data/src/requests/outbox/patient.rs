//! The pending items of one patient: the registration that the unit wanted, and the warnings that the chart shows meanwhile.

use super::entry::Entry;
use crate::requests::people::or_erased;
use crate::requests::{DemographicsContent, Draft, Error, Requests};
use plantao_domain::audit::Object;
use plantao_domain::command::AppointmentState;
use plantao_domain::provisional::Topic;
use plantao_domain::rows::{self, PAGE_ROWS_MAX, PendingRow};
use plantao_domain::{Actor, PatientId};

/// The data that a chart may lack until people have decided the patient's pending items.
#[derive(Default)]
pub struct Undecided {
    /// Whether a record or a consent waits in a pending item.
    pub has_writing: bool,
    /// Other registrations that may be of the same person.
    pub same_cpf: Vec<PatientId>,
}

impl Requests {
    /// Checks the pending items of all units, because an allergy that was corrected in one unit matters in every unit.
    pub(in crate::requests) fn undecided(&self, patient: PatientId) -> Result<Undecided, Error> {
        let (own, mut found) = (rows::same_person(self.view(), patient)?, Undecided::default());
        let mut after = None;
        loop {
            let items = rows::pending_items(self.view(), None, after, PAGE_ROWS_MAX)?;
            for item in &items {
                let other = item.other_patient.or(self.holder_of_corrected_cpf(item)?);
                let named = || item.patient.into_iter().chain(other);
                match item.topic {
                    _ if !named().any(|id| own.contains(&id)) => {}
                    Topic::Chart => found.has_writing = true,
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
        if item.topic != Topic::Patient {
            return Ok(None);
        }
        let last = rows::pending_steps(self.view(), item.id)?.pop();
        match or_erased(last.map(|step| self.open_step(&step)).transpose())?.as_ref().and_then(Entry::draft) {
            Some(Draft::AmendPatient { id, content, .. }) => self.other_with_cpf(*id, &content.cpf),
            _ => Ok(None),
        }
    }

    /// Whether a colleague's booking in the reader's unit waits in a pending item. Such a booking grants access to the chart, as
    /// it did while the unit was cut off, because the patient may be in the room when the link returns.
    pub(in crate::requests) fn has_pending_booking(
        &self,
        reader: &Actor,
        patient: PatientId,
        reach_ms: i64,
    ) -> Result<bool, Error> {
        let (own, now) = (rows::same_person(self.view(), patient)?, self.time_of_day()?.millis());
        for item in rows::pending_items(self.view(), reader.unit, None, PAGE_ROWS_MAX)? {
            let Object::Appointment(id) = item.object else { continue };
            if item.author.id == reader.id || !item.patient.is_some_and(|patient| own.contains(&patient)) {
                continue;
            }
            let steps = rows::pending_steps(self.view(), item.id)?;
            let steps: Vec<Entry> = or_erased(steps.iter().map(|step| self.open_step(step)).collect())?;
            if let Some(Draft::Book { slot, .. }) = steps.first().and_then(Entry::draft)
                && slot.interval.start.millis().abs_diff(now) < reach_ms.unsigned_abs()
                && self.wanted(id, &steps)?.is_some_and(|wanted| wanted.state != AppointmentState::Cancelled)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the cluster's registration with the unit's corrections, if the item begins by correcting a known version.
    pub(super) fn wanted_patient(&self, steps: &[Entry]) -> Result<Option<DemographicsContent>, Error> {
        let (first, last) = (steps.first().and_then(Entry::draft), steps.last().and_then(Entry::draft));
        let (Some(Draft::AmendPatient { id, seen_version, .. }), Some(Draft::AmendPatient { content, .. })) =
            (first, last)
        else {
            return Ok(None);
        };
        let Some(row) = rows::patient(self.view(), *id)?.filter(|row| (1..=row.version).contains(seen_version)) else {
            return Ok(None);
        };
        let [seen, current] = [*seen_version, row.version].map(|version| self.open_patient(*id, &row, version));
        Ok(Some(merged(&seen?.content, content.clone(), current?.content)))
    }
}

fn merged(seen: &DemographicsContent, unit: DemographicsContent, network: DemographicsContent) -> DemographicsContent {
    fn pick<T: PartialEq>(seen: &T, unit: T, network: T) -> T {
        if unit == *seen { network } else { unit }
    }
    fn pick_optional(seen: Option<&str>, unit: Option<String>, network: Option<String>) -> Option<String> {
        Some(unit.filter(|unit| unit != seen.unwrap_or_default()).or(network).unwrap_or_default())
    }
    DemographicsContent {
        name: pick(&seen.name, unit.name, network.name),
        cpf: pick(&seen.cpf, unit.cpf, network.cpf),
        phones: pick(&seen.phones, unit.phones, network.phones),
        email: pick(&seen.email, unit.email, network.email),
        birth_date: pick(&seen.birth_date, unit.birth_date, network.birth_date),
        document: pick(&seen.document, unit.document, network.document),
        social_name: pick_optional(seen.social_name.as_deref(), unit.social_name, network.social_name),
        death: pick_optional(seen.death.as_deref(), unit.death, network.death),
    }
}
