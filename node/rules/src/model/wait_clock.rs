//! The wait clock measures the waiting periods before an erasure, a key rotation or a manager's new link. The leader advances it
//! from its monotonic clock, so a wrong date shortens no wait. It stands still while nothing waits, and while the cluster has no
//! leader.
//!
//! ```text
//! ee      u64: minutes
//! ```

use crate::base::view::View;
use crate::model::row::{ViewResult, read, row_keys};

pub const DAY_MINUTES: u64 = 24 * 60;
/// The waiting period of a step taken without the recovery key. It is long enough that an announcement on a Friday evening is
/// still read.
pub const ANNOUNCED_DAYS: u64 = 3;
/// The leader reports the minutes in steps of this size. A change of leader loses less than one step.
pub const STEP_MINUTES: u64 = 10;

row_keys! { pub(crate) fn wait_clock_row_key() = WAIT_CLOCK; }

/// The minutes that leaders have counted so far.
pub fn current_minute(view: &dyn View) -> ViewResult<u64> {
    Ok(read(view, &wait_clock_row_key())?.unwrap_or(0))
}

/// Returns the minute at which a wait that begins now is over. Adds one step, because the step that is being counted began
/// earlier.
pub(crate) fn due_minute_after(view: &dyn View, days: u64) -> ViewResult<u64> {
    Ok(current_minute(view)?.saturating_add(days * DAY_MINUTES + STEP_MINUTES))
}

/// Whether a wait that ends at `due` begins another of its days between two readings of the clock.
pub(crate) fn countdown_loses_a_day(due: u64, before: u64, after: u64) -> bool {
    let days_left = |now: u64| due.saturating_sub(now).saturating_sub(STEP_MINUTES).div_ceil(DAY_MINUTES);
    days_left(after) < days_left(before) && days_left(after) > 0
}
