//! Units, professionals and rooms. Each is registered once, and repeating the registration changes nothing. Only plaintext fields
//! are compared, because ciphertexts differ each time. An entry can be renamed here, and retired in `retirement`. It is never
//! deleted, because bookings, records and the audit trail refer to it.

mod commands;
mod entry;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::{check_unit_exists, create_right_in_unit};
pub(crate) use rights::scope;

pub use commands::{RegisterPractitioner, RegisterRoom, RegisterUnit, SetUnitZone};
pub use entry::{DirectoryEntry, DirectoryEntryId, Rename};
