//! Rules of the clinic's daily work: patients, the agenda, charts, images, staff, imports and the audit trail.
//! Each area has its commands, rights and rows.

pub mod agenda;
pub mod audit;
pub mod consents;
pub mod directory;
mod effects;
pub(crate) mod erasure_rows;
pub mod identifiers;
pub mod images;
pub mod imports;
pub mod patients;
pub mod people;
pub mod provisional;
pub mod records;
pub mod retirement;
mod scan;
pub mod wrong_merge;
