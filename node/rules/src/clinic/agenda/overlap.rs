//! Finds the booking that holds a time. Bookings and blocks are both checked against it.

use super::rows::{self, AgendaEntry, Occupancy};
use crate::base::id::AppointmentId;
use crate::base::planted::{Bug, planted};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::View;
use crate::model::outcome::Resource;
use crate::model::row::ViewResult;

/// Returns the resource's earliest held booking that overlaps `interval`, ignoring `except`. Ties go to the smaller id.
pub fn first_overlapping_booking(
    view: &dyn View,
    resource: Resource,
    interval: Interval,
    except: Option<AppointmentId>,
) -> ViewResult<Option<AgendaEntry>> {
    let interval = match planted(Bug::ClosedInterval) {
        true => Interval { end: ClusterTime::saturating_from_millis(interval.end.millis() + 1), ..interval },
        false => interval,
    };
    // Two entries are fetched, because the first may be `except`.
    let first = rows::agenda_index_entries(view, resource.into(), Occupancy::Held, interval, None, 2)?;
    Ok(first.into_iter().find(|entry| Some(entry.appointment) != except))
}
