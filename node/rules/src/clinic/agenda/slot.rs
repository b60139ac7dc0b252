//! Where and when a booking takes place, and whether it may overlap others.

use crate::base::id::{PractitionerId, RoomId, UnitId};
use crate::base::time::Interval;
use crate::model::limits::{check_encrypted_reason, check_time_range, reject_if};
use crate::model::outcome::Rejection;
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// The longest appointment: 24 hours, in milliseconds. It bounds the search for overlaps.
pub const LENGTH_MS_MAX: i64 = 24 * 60 * 60 * 1000;

/// Where and when an appointment takes place.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Slot {
    /// The unit that manages the booking.
    #[n(0)]
    pub unit: UnitId,
    #[n(1)]
    pub practitioner: PractitionerId,
    #[n(2)]
    pub room: RoomId,
    #[n(3)]
    pub interval: Interval,
}

/// Whether a booking may overlap others.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Overlap {
    /// The booking is rejected if the professional, the room or the patient is busy.
    #[n(0)]
    Refuse,
    /// *Encaixe*: deliberate overlap of professional or room, never of the patient. Needs the right and a reason.
    #[n(1)]
    Encaixe {
        /// Encrypted under the unit's key. Must not be empty.
        #[n(0)]
        reason: Sealed,
    },
}

impl Overlap {
    /// Returns `Encaixe` if the booking has an overbooking reason, and `Refuse` otherwise.
    pub(super) fn from_reason(reason: Option<Sealed>) -> Self {
        reason.map_or(Self::Refuse, |reason| Self::Encaixe { reason })
    }

    pub(super) fn reason(&self) -> Option<&Sealed> {
        match self {
            Self::Refuse => None,
            Self::Encaixe { reason } => Some(reason),
        }
    }
}

/// Rejects an out-of-range, empty or overlong interval, and an encaixe without a reason.
pub(super) fn check_slot_limits(slot: &Slot, overlap: &Overlap) -> Result<(), Rejection> {
    let Interval { start, end } = slot.interval;
    check_time_range(&[start, end])?;
    reject_if(end <= start, Rejection::EmptyInterval)?;
    reject_if(slot.interval.length_ms() > LENGTH_MS_MAX, Rejection::IntervalTooLong)?;
    overlap.reason().map_or(Ok(()), check_encrypted_reason)
}
