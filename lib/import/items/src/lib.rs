//! The result that every reader of an export produces, whatever the format: an [`item`], or the [`fault`] that prevents it.
//! [`values`] parses the names, dates and numbers in the items.

pub mod fault;
pub mod item;
pub mod values;

use item::{ExportEntry, Phase};

/// The longest line or single resource that is read, in bytes.
pub const LINE_BYTES_MAX: usize = 1 << 20;
/// The largest document of a patient, a record or a consent that a node accepts.
pub const DOCUMENT_BYTES_MAX: usize = 48 << 10;
/// The largest document of a booking that a node accepts.
pub const APPOINTMENT_DOCUMENT_BYTES_MAX: usize = 16 << 10;

/// Takes the entries of a part, each with the phase in which it is imported.
pub type EntrySink<'a> = &'a mut dyn FnMut(Phase, ExportEntry) -> std::ops::ControlFlow<()>;
