//! Selects the objects of a restore.

use super::plan::Place;
use plantao_domain::audit::Module;
use plantao_domain::{ActorId, AppointmentId, Interval, PatientId, RecordId, UnitId};

/// An object is in the scope if it matches every field that is set.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Scope {
    /// This booking.
    pub appointment: Option<AppointmentId>,
    pub record: Option<RecordId>,
    /// This patient, with bookings and records.
    pub patient: Option<PatientId>,
    /// What is in this unit, now or then.
    pub unit: Option<UnitId>,
    /// What is of this area.
    pub module: Option<Module>,
    /// Bookings that share an instant with it, now or then.
    pub day: Option<Interval>,
    /// What this identity changed since.
    pub changed_by: Option<ActorId>,
    /// Whether to cancel the bookings that were made since, regardless of their author.
    pub cancel_new: bool,
}

impl Scope {
    /// Whether objects of an area can be in it.
    pub(super) fn has(&self, module: Module) -> bool {
        let can_be = match module {
            Module::Agenda => self.record.is_none(),
            Module::Records => self.appointment.is_none() && self.day.is_none(),
            Module::Patients => self.appointment.is_none() && self.record.is_none() && self.day.is_none(),
            _ => false,
        };
        can_be && self.module.is_none_or(|wanted| wanted == module)
    }

    pub(super) fn covers_patient(&self, patient: PatientId) -> bool {
        self.patient.is_none_or(|wanted| wanted == patient)
    }

    pub(super) fn covers_unit(&self, unit: UnitId) -> bool {
        self.unit.is_none_or(|wanted| wanted == unit)
    }

    /// Whether a booking that was at these places is in it.
    pub(super) fn covers_places(&self, places: &[&Place]) -> bool {
        let is_there = |place: &&Place| {
            self.covers_unit(place.slot.unit) && self.day.is_none_or(|day| day.overlaps(&place.slot.interval))
        };
        places.iter().any(is_there)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_has_bookings_and_nothing_else() {
        let of = |scope: Scope| {
            [Module::Agenda, Module::Patients, Module::Records, Module::Consents].map(|module| scope.has(module))
        };
        let day = Interval { start: Default::default(), end: Default::default() };
        assert_eq!(of(Scope::default()), [true, true, true, false]);
        assert_eq!(of(Scope { day: Some(day), ..Scope::default() }), [true, false, false, false]);
        assert_eq!(of(Scope { module: Some(Module::Records), ..Scope::default() }), [false, false, true, false]);
        let (record, module) = (Some(RecordId::from_bytes([1; 16])), Some(Module::Agenda));
        assert_eq!(of(Scope { record, module, ..Scope::default() }), [false; 4], "all of it must hold");
    }
}
