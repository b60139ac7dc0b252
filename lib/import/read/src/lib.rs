//! Turns the exports of other software into [`Item`]s. This crate knows no cluster, never prints, and uses blocking I/O.
//!
//! ```text
//! paths ─► inventory ─► recognise ─┬► FHIR      `plantao-fhir-read`     ─┐
//!          folders,     by content ├► table     CSV, workbooks          ─┤
//!          ZIP, gzip               ├► calendar  ICS                     ─┼► Entry: a place, and an item or a problem
//!                                  └► media     images, DICOM, PDF      ─┘
//! ```
//! [`Export::open`] reads every file once, to say what it is and to count its items. [`Export::read_phase`] then reads the files of one
//! [`Phase`] again, so no file has to fit into memory.

mod calendar;
mod document;
mod encoding;
mod export;
mod folders;
mod inventory;
mod limits;
mod media;
mod outline;
mod recognise;
mod scratch;
mod table;

pub use calendar::{TitleMatch, find_patient_in_title};
pub use export::{Export, ExportOptions, PartReadError};
pub use fault::{Fault, SourceProblem};
pub use folders::is_common_name;
pub use inventory::OpenError;
pub use inventory::layouts::CARRIED_FILE;
pub use item::*;
pub use limits::ExportLimits;
pub use media::read_image_file;
pub use outline::*;
pub use plantao_import_items::*;
pub use scratch::scratch_directory;
pub use table::{
    Corrections, CorrectionsError, CorrectionsFault, NoteOrStrikeAnswer, chart_number_alias, escape_formula,
    is_chart_number,
};
