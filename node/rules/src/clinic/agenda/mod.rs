//! Bookings: the overlap rule and the life cycle. The rules accept a booking in the past; refusing one is up to the caller.
//!
//! ```text
//! booked ─► arrived ─► closed        closed is final; cancelled and no-show can be booked again if the slot is free
//!    │         │
//!    └────┬────┘
//!         ├─► cancelled              booked, arrived, closed hold the slot;
//!         └─► no-show                cancelled and no-show free it
//! ```
//! Two held bookings of the same professional, room or patient never overlap, even across units. An *encaixe* (deliberate
//! overbooking) may overlap for the professional and the room, but never for the patient. It holds its slot like any booking, so
//! a later booking that overlaps it must be an encaixe too. A restore may leave a final state, and may bring back an earlier
//! overlap.

mod amend;
mod arrival;
pub mod blocks;
mod commands;
mod overlap;
mod put;
mod restore;
mod rights;
pub(crate) mod rows;
mod slot;
mod texts;
mod unit_blocks;
mod vacancy;

pub(crate) use blocks::block;
pub(crate) use rights::scope;
pub(crate) use unit_blocks::copy_unit_blocks;

pub use amend::{AmendAppointment, BookingAmendment};
pub use arrival::{arrival_booking_version, is_same_visit};
pub use blocks::{Block, BlockTime, overlapping_blocks};
pub use commands::{Book, ChangeAppointmentState, MoveAppointment, is_allowed_transition};
pub use overlap::first_overlapping_booking;
pub use put::PutAppointment;
pub use restore::{ArchivedBookingVersion, BookingToRestore, RESTORE_BOOKINGS_MAX, RestoreTarget, ReturnAppointments};
pub use slot::{LENGTH_MS_MAX, Overlap, Slot};
pub use texts::{BookingTexts, TextKind};
pub use vacancy::{
    SlotConflict, booking_restore_conflicts, first_conflict, free_start_times, is_slot_retired, needs_free_slot,
};
