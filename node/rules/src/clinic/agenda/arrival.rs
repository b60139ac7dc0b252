//! When the patient of a booking checked in, and who noted it.

use super::rows::{self, AppointmentRow, AppointmentVersionRow};
use crate::base::id::AppointmentId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::row::ViewResult;
use crate::model::values::AppointmentState::{Arrived, Closed};

/// Returns the booking version that recorded the check-in. `None` if the patient has not arrived, the check-in was undone, or
/// that version is not stored.
///
/// # Errors
/// The rows cannot be read.
pub fn arrival_booking_version(
    view: &dyn View,
    id: AppointmentId,
    row: &AppointmentRow,
) -> ViewResult<Option<AppointmentVersionRow>> {
    let mut earliest = None;
    for number in (1..=row.version).rev() {
        match rows::appointment_version(view, id, number)? {
            Some(version) if matches!(version.state, Arrived | Closed) => earliest = Some(version),
            Some(_) => return Ok(earliest),
            None => break,
        }
    }
    Ok(None)
}

/// Whether two times are close enough (under 12 hours) that a check-in for one also counts for the other.
pub const fn is_same_visit(one: ClusterTime, other: ClusterTime) -> bool {
    one.millis().abs_diff(other.millis()) < 12 * 3_600_000
}
