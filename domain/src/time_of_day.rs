//! The time of day while network time is ahead of it and stands still (`docs/decisions/replication.md`).
//!
//! ```text
//! df      TimeOfDayRow
//! ```
//! Network time orders the log. A rule that asks whether a term has ended asks [`time_of_day`] instead.

use crate::row::{key, prefix, read};
use crate::time::ClusterTime;
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// What the clocks of a majority showed when the leader last looked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TimeOfDayRow {
    /// The network time that stands still. The row means nothing once network time has moved on.
    #[n(0)]
    pub network: ClusterTime,
    /// Earlier than `network`.
    #[n(1)]
    pub day: ClusterTime,
}

pub(crate) fn row_key() -> Vec<u8> {
    key(prefix::TIME_OF_DAY, &[])
}

/// The time of day at the network time `at`. The two are equal unless the clocks of a majority were once ahead.
///
/// # Errors
/// The row cannot be read.
pub fn time_of_day(view: &dyn View, at: ClusterTime) -> Result<ClusterTime, ViewFault> {
    let row: Option<TimeOfDayRow> = read(view, &row_key())?;
    Ok(row.filter(|row| row.network == at).map_or(at, |row| row.day))
}
