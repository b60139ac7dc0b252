//! Helpers for displaying a patient, shared by the web app and the CLI.

use plantao_proto::public::v1::{Appointment, AppointmentState, Demographics, Patient};

/// Returns the demographics to display. After a merge, they have the identifiers of all registrations.
#[must_use]
pub fn displayed_demographics(patient: &Patient) -> Demographics {
    let own = patient.demographics.clone().unwrap_or_default();
    match &patient.combined {
        Some(combined) => Demographics { document: own.document, ..combined.clone() },
        None => own,
    }
}

/// Returns the patient's preferred name (*nome social*), or else the legal name.
#[must_use]
pub fn display_name(demographics: &Demographics) -> &str {
    demographics.social_name.as_deref().filter(|name| !name.is_empty()).unwrap_or(&demographics.name)
}

/// Returns the day of death as precisely as it is known, or `unknown`.
#[must_use]
pub fn death_date(demographics: &Demographics) -> Option<String> {
    crate::clinical::date_of_death(demographics.death.as_deref(), &demographics.document)
}

/// Whether `one` overlaps another of the patient's open bookings.
/// The rules refuse such an overlap, but a merge can join two registrations that were booked for the same time.
#[must_use]
pub fn overlaps_another_booking(one: &Appointment, all: &[Appointment]) -> bool {
    let expected = |booking: &Appointment| {
        let is_open = matches!(booking.state(), AppointmentState::Booked | AppointmentState::Arrived);
        booking.slot.as_ref().filter(|_| is_open).map(|slot| slot.start_ms..slot.end_ms)
    };
    let Some(time) = expected(one) else { return false };
    let mut others = all.iter().filter(|other| other.id != one.id).filter_map(expected);
    others.any(|other| other.start < time.end && time.start < other.end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::public::v1::Slot;

    #[test]
    fn only_open_bookings_with_intersecting_times_count_as_overlapping() {
        use AppointmentState::{Booked, Cancelled};
        let all = [(1, 0, 30, Booked), (2, 15, 45, Booked), (3, 45, 60, Booked), (4, 45, 60, Cancelled)];
        let all = all.map(|(id, start_ms, end_ms, state)| Appointment {
            id: vec![id].into(),
            slot: Some(Slot { start_ms, end_ms, ..Slot::default() }),
            state: state.into(),
            ..Appointment::default()
        });
        assert_eq!(all.each_ref().map(|one| overlaps_another_booking(one, &all)), [true, true, false, false]);
    }
}
