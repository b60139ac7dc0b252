//! The time of day, for the periods in which cluster time is ahead of it and stands still (`docs/decisions/replication.md`).
//!
//! ```text
//! df      TimeOfDayRow
//! ```
//! Cluster time orders the log. A rule that checks whether something has expired uses [`time_of_day`] instead.
//!
//! Consents, blocks, retention periods, sessions, invitations, join tokens, lockouts and access to charts expire by the
//! time of day.

use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::row::{ViewResult, read, row_keys};
use minicbor::{Decode, Encode};

/// The time that a majority's clocks showed when the leader last checked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TimeOfDayRow {
    /// The cluster time that stands still. The row is obsolete once cluster time has moved on.
    #[n(0)]
    pub cluster_time: ClusterTime,
    /// The time of day, which is earlier than the cluster time.
    #[n(1)]
    pub time_of_day: ClusterTime,
}

row_keys! { pub(crate) fn time_of_day_key() = TIME_OF_DAY; }

/// Returns the time of day at the cluster time `at`. The two are equal unless the clocks of a majority were once ahead.
///
/// # Errors
/// The row cannot be read.
pub fn time_of_day(view: &dyn View, at: ClusterTime) -> ViewResult<ClusterTime> {
    let row: Option<TimeOfDayRow> = read(view, &time_of_day_key())?;
    Ok(row.filter(|row| row.cluster_time == at).map_or(at, |row| row.time_of_day))
}
