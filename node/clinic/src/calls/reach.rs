//! Limits the data that a program's token can access. Beyond its role's limits, a token of one unit reaches only the patients who
//! are registered or booked there, and a read-only token writes nothing.

use super::Calls;
use crate::pipeline::lists::bookings_of;
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{Caller, Draft, Error, Result, is_allowed};
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::clinic::people::programs::program;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{Actor, Command, ImageId, PatientId, UnitId, View, rows};
use plantao_proto::fhir::ALLERGY;

/// The facts about an object that the rows give without decryption.
#[derive(Clone, Copy)]
pub(crate) struct ObjectAccessFacts {
    pub(crate) module: Module,
    pub(crate) patient: PatientId,
    pub(crate) unit: UnitId,
    pub(crate) is_gone: bool,
    pub(crate) is_allergy: bool,
}

impl ObjectAccessFacts {
    /// Reads the facts from an object's row. Also returns `None` for an erased patient's objects, whose rows are deleted
    /// shortly after the key.
    pub(crate) fn read(view: &dyn View, object: Object) -> ViewResult<Option<Self>> {
        let facts = |module, patient, unit| Self { module, patient, unit, is_gone: false, is_allergy: false };
        let object_facts = match object {
            Object::Patient(id) => rows::patient(view, id)?
                .map(|row| Self { is_gone: row.withdrawn_at.is_some(), ..facts(Module::Patients, id, row.unit) }),
            Object::Appointment(id) => {
                rows::appointment(view, id)?.map(|row| facts(Module::Agenda, row.patient, row.slot.unit))
            }
            Object::Record(id) => rows::record(view, id)?.map(|row| Self {
                is_allergy: row.kind == ALLERGY,
                is_gone: row.withdrawn_in.is_some(),
                ..facts(Module::Records, row.patient, row.unit)
            }),
            Object::Consent(id) => rows::consent(view, id)?.map(|row| facts(Module::Consents, row.patient, row.unit)),
            Object::Image(id) | Object::Document(id) => rows::image(view, id)?.and_then(|row| {
                let facts = facts(row.category().module(), row.patient?, row.unit);
                Some(Self { is_gone: row.withdrawal.is_some(), ..facts })
            }),
            _ => None,
        };
        Ok(match object_facts {
            Some(facts) if is_erased_or_hidden(view, facts.patient)? || rows::is_withdrawn(view, facts.patient)? => {
                (facts.module == Module::Patients).then_some(Self { is_gone: true, ..facts })
            }
            object_facts => object_facts,
        })
    }

    pub(crate) fn is_readable_by_role(self, view: &dyn View, actor: &Actor) -> ViewResult<bool> {
        let is_shared =
            self.is_allergy && program(view, actor.id)?.is_some_and(|row| row.grant.all_allergies == Some(true));
        let unit = actor.unit.filter(|_| is_shared).unwrap_or(self.unit);
        Ok(is_allowed(actor, self.module, Action::Read, Some(unit)))
    }
}

pub(crate) fn reaches_patient(view: &dyn View, actor: &Actor, patient: PatientId) -> ViewResult<bool> {
    let Some(home_unit) = actor.unit else { return Ok(true) };
    for id in readable_registrations(view, patient)? {
        if rows::patient(view, id)?.is_some_and(|row| row.unit == home_unit)
            || bookings_of(view, id)?.iter().any(|(_, row)| row.slot.unit == home_unit)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether the program may have a copy of a patient whom it no longer reaches. Only the audit trail outlasts an erasure.
pub(crate) fn program_may_hold_patient_copy(view: &dyn View, actor: &Actor, patient: PatientId) -> ViewResult<bool> {
    let Some(home_unit) = actor.unit else { return Ok(true) };
    let is_match = |entry: &AuditEntry| {
        entry.actor.id == actor.id || (entry.action == Action::Create && entry.unit == Some(home_unit))
    };
    let mut after = None;
    loop {
        let page = rows::audit_of_patient(view, patient, after, PAGE_ROWS_MAX)?;
        if page.iter().any(|(_, entry)| entry.refusal == 0 && is_match(entry)) {
            return Ok(true);
        }
        let Some((last, _)) = page.last() else { return Ok(false) };
        after = Some(*last);
    }
}

impl Calls<'_> {
    /// Checks that a program's token permits a write. Other callers pass. A `None` draft is a write that no program may make.
    pub(crate) async fn check_token_permits_write(&self, caller: &Caller, draft: Option<&Draft>) -> Result {
        let Some(actor) = self.writing_program_actor(caller).await? else { return Ok(()) };
        let object = match draft {
            // The rule checks the unit of a new patient.
            Some(Draft::Patient { .. }) => return Ok(()),
            Some(Draft::Book { patient, .. } | Draft::Record { patient, .. } | Draft::Consent { patient, .. }) => {
                Object::Patient(*patient)
            }
            Some(Draft::AmendPatient { id, .. }) => Object::Patient(*id),
            Some(
                Draft::Move { id, .. }
                | Draft::ChangeState { id, .. }
                | Draft::BookingText { id, .. }
                | Draft::BookingDocument { id, .. },
            ) => Object::Appointment(*id),
            Some(Draft::Plain(Command::AmendAppointment(amend))) => Object::Appointment(amend.appointment),
            Some(Draft::AmendRecord { id, .. } | Draft::WithdrawRecord { id, .. }) => Object::Record(*id),
            Some(Draft::RevokeConsent { id, .. }) => Object::Consent(*id),
            Some(Draft::WithdrawFile(id, _)) => Object::Image(*id),
            _ => return Err(Error::Denied),
        };
        Box::pin(self.check_reach(&actor, object)).await
    }

    /// As [`Self::check_token_permits_write`], for a new file of this patient, or of a unit if `patient` is `None`.
    pub async fn check_token_permits_upload(&self, caller: &Caller, patient: Option<PatientId>) -> Result {
        let Some(actor) = self.writing_program_actor(caller).await? else { return Ok(()) };
        Box::pin(self.check_reach(&actor, Object::Patient(patient.ok_or(Error::Denied)?))).await
    }

    /// Returns the calling program's actor, and refuses a read-only token. Returns `None` for a call without a program's token.
    pub async fn writing_program_actor(&self, caller: &Caller) -> Result<Option<Actor>> {
        match self.calling_program(caller).await? {
            Some(row) if row.grant.is_read_only => Err(Error::Denied),
            found => Ok(found.map(|row| row.actor())),
        }
    }

    /// The unit in which a program writes into a chart: its own, or else the patient's.
    pub async fn unit_for_chart_write(&self, actor: &Actor, patient: PatientId) -> Result<UnitId> {
        match actor.unit {
            Some(home_unit) => Ok(home_unit),
            None => Ok(self.existing_row(ObjectKind::Patient, |view| rows::patient(view, patient)).await?.unit),
        }
    }

    /// Checks that the object is within the program's reach. A missing object passes, because its batch creates it or the rules
    /// reject the write.
    async fn check_reach(&self, actor: &Actor, object: Object) -> Result {
        let patient_and_reach = || -> Result<_> {
            let view = self.view();
            let Some(ObjectAccessFacts { patient, .. }) = ObjectAccessFacts::read(view, object)? else {
                return Ok(None);
            };
            Ok(Some((patient, rows::is_erased(view, patient)? || reaches_patient(view, actor, patient)?)))
        };
        if actor.unit.is_none() || matches!(patient_and_reach()?, Some((_, true))) {
            return Ok(());
        }
        self.catch_up().await?;
        match patient_and_reach()? {
            Some((patient, false)) => self.deny(actor, object, Some(patient)).await,
            _ => Ok(()),
        }
    }

    /// Checks that a program may download the file. Other callers always pass.
    pub async fn check_token_permits_read(&self, caller: &Caller, file: ImageId) -> Result {
        let Some(program) = self.calling_program(caller).await? else { return Ok(()) };
        Box::pin(self.authorize_object(&program.actor(), Object::Image(file), ObjectKind::Image)).await.map(drop)
    }

    /// Checks that the program may see the object, or may learn that it is gone. A refusal is audited.
    pub(crate) async fn authorize_object(
        &self,
        actor: &Actor,
        object: Object,
        what: ObjectKind,
    ) -> Result<ObjectAccessFacts> {
        let view = self.view();
        let facts = ObjectAccessFacts::read(view, object)?.ok_or(Error::NotFound(what))?;
        if facts.is_readable_by_role(view, actor)?
            && (reaches_patient(view, actor, facts.patient)?
                || (facts.is_gone && program_may_hold_patient_copy(view, actor, facts.patient)?))
        {
            return Ok(facts);
        }
        self.deny(actor, object, Some(facts.patient)).await
    }
}
