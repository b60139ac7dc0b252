//! Requests for a clinic's daily work: agendas, charts, files, and the directory of units, professionals and rooms.

pub(super) mod allergies;
pub mod booking_service;
pub(super) mod chart;
pub mod computers;
pub mod days;
pub(super) mod directory;
pub mod files;
pub mod former_names;
pub(super) mod gaps;
pub(super) mod hidden;
mod identifiers;
pub(super) mod images;
pub(super) mod merges;
pub(super) mod patient_labels;
pub(super) mod phones;
pub mod unit_changes;
pub mod vacancies;
