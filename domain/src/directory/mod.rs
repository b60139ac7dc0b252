//! Units, professionals and rooms: registered once; the same again changes nothing. Contents are sealed anew each
//! time, so only structure compares.

mod commands;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::{RegisterPractitioner, RegisterRoom, RegisterUnit};
pub(crate) use rights::scope;

pub use commands::SetUnitZone;
