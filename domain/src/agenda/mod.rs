//! Bookings: the overlap rule and the life cycle. Nothing here looks at clocks: a booking in the past is a caller's
//! affair.
//!
//! ```text
//! booked ─► arrived ─► closed        closed, cancelled and no-show are final
//!    │         │
//!    └────┬────┘
//!         ├─► cancelled              booked, arrived, closed hold the slot;
//!         └─► no-show                cancelled and no-show free it
//! ```
//! Of a professional, a room and a patient no two held bookings share an instant, in whichever units. An *encaixe* may
//! share its professional's and its room's time, never its patient's; it holds the slot like any booking, so what
//! overlaps it later must be an encaixe too. A restore leaves final states, and brings back what shared its time before.

mod amend;
mod arrival;
mod blocks;
mod commands;
mod put;
mod restore;
mod rights;
pub(crate) mod rows;
mod slot;
mod unit_blocks;
mod vacancy;

pub(crate) use blocks::block;
pub(crate) use commands::{Book, ChangeAppointmentState, MoveAppointment};
pub(crate) use restore::ReturnAppointments;
pub(crate) use rights::scope;
pub(crate) use unit_blocks::{OpenRoom, join_unit_blocks};

pub use amend::{AmendAppointment, Amendment};
pub use arrival::{check_in, is_same_visit};
pub use blocks::{Block, BlockTime, blocks};
pub use commands::is_step;
pub use put::{PutAppointment, takes_slot};
pub use restore::{Earlier, GivenBooking, RETURNED_MAX, Returned};
pub use slot::{LENGTH_MS_MAX, Overlap, Slot};
pub use vacancy::{Obstacle, first_overlap, free_starts, holders, is_retired, obstacle};
