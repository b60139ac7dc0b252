//! Turns the exports of other software into [`Item`]s. This crate knows no cluster, never prints, and uses blocking I/O.
//!
//! ```text
//! paths ─► inventory ─► recognise ─┬► fhir      NDJSON, arrays, Bundles ─┐
//!          folders,     by content ├► table     CSV, workbooks          ─┤
//!          ZIP, gzip               ├► calendar  ICS                     ─┼► Entry: a place, and an item or a problem
//!                                  └► media     images, DICOM, PDF      ─┘
//! ```
//! [`Export::open`] reads every file once, to say what it is and to count its items. [`Export::read`] then reads the files of one
//! [`Phase`] again, so no file has to fit into memory.

mod calendar;
mod document;
mod encoding;
mod export;
mod fault;
pub mod fhir;
mod folders;
mod inventory;
pub mod item;
mod limits;
mod media;
mod outline;
mod recognise;
mod scratch;
mod table;
pub mod values;

pub use calendar::{TitleMatch, find_patient_in_title};
pub use export::{Export, ExportOptions, PartInterrupted};
pub use fault::{Fault, Problem};
pub use fhir::{CONFIRMED_URL, PURPOSE_SYSTEM, WRITTEN_URL, is_cpf_system, is_fhir_id};
pub use folders::is_common_name;
pub use inventory::OpenError;
pub use inventory::layouts::CARRIED_FILE;
pub use item::*;
pub use limits::ExportLimits;
pub use media::{patient_in_header, read_image_file};
pub use outline::*;
pub use scratch::scratch_directory;
pub use table::{
    Corrections, CorrectionsError, CorrectionsFault, MarkAnswer, chart_alias, escape_formula, is_chart_number,
};

/// The longest line or single resource that is read, in bytes.
pub const LINE_BYTES_MAX: usize = 1 << 20;
/// The largest document of a patient, a record or a consent that a node accepts.
pub const DOCUMENT_BYTES_MAX: usize = 48 << 10;
/// The largest document of a booking that a node accepts.
pub const APPOINTMENT_DOCUMENT_BYTES_MAX: usize = 16 << 10;

/// Takes the entries of a part, each with the phase in which it is imported.
pub(crate) type Sink<'a> = &'a mut dyn FnMut(Phase, ExportEntry) -> std::ops::ControlFlow<()>;
