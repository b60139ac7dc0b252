//! Selects the objects of a restore.

use super::plan::BookingState;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::{ActorId, AppointmentId, Interval, PatientId, RecordId, UnitId};

/// An object is in the scope if it matches every field that is set.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct UndoScope {
    /// Selects this booking.
    pub appointment: Option<AppointmentId>,
    pub record: Option<RecordId>,
    /// Selects this patient, with their bookings and records.
    pub patient: Option<PatientId>,
    /// Selects the objects that are in this unit, now or at the restore time.
    pub unit: Option<UnitId>,
    /// Selects the objects of this module.
    pub module: Option<Module>,
    /// Selects the bookings that overlap this interval, now or at the restore time.
    pub day: Option<Interval>,
    /// Selects the objects that this identity changed after the restore time.
    pub changed_by: Option<ActorId>,
    /// Whether to cancel the bookings that were made after the restore time, regardless of their author.
    pub cancel_new: bool,
}

impl UndoScope {
    /// Whether the scope can contain objects of `module`.
    pub(super) fn covers_module(&self, module: Module) -> bool {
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

    /// Whether the scope contains a booking that was at these places.
    pub(super) fn covers_booking_states(&self, places: &[&BookingState]) -> bool {
        let is_there = |place: &&BookingState| {
            self.covers_unit(place.slot.unit) && self.day.is_none_or(|day| day.overlaps(&place.slot.interval))
        };
        places.iter().any(is_there)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scope_for_a_day_covers_only_bookings() {
        let coverage = |scope: UndoScope| {
            [Module::Agenda, Module::Patients, Module::Records, Module::Consents]
                .map(|module| scope.covers_module(module))
        };
        let day = Interval { start: Default::default(), end: Default::default() };
        assert_eq!(coverage(UndoScope::default()), [true, true, true, false]);
        assert_eq!(coverage(UndoScope { day: Some(day), ..UndoScope::default() }), [true, false, false, false]);
        assert_eq!(
            coverage(UndoScope { module: Some(Module::Records), ..UndoScope::default() }),
            [false, false, true, false]
        );
        let (record, module) = (Some(RecordId::from_bytes([1; 16])), Some(Module::Agenda));
        assert_eq!(coverage(UndoScope { record, module, ..UndoScope::default() }), [false; 4], "all of it must hold");
    }
}
