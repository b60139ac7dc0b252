//! Units, professionals and rooms. Each is registered once, and the same registration again changes nothing: contents are
//! sealed anew each time, so only structure compares. An entry can be renamed here and retired in the area `retirement`.
//! It is never deleted, because bookings, records and the trail refer to it.

mod commands;
mod entry;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::{RegisterPractitioner, RegisterRoom, RegisterUnit};
pub(crate) use rights::scope;

pub use commands::SetUnitZone;
pub use entry::{Entry, EntryId, Rename};
