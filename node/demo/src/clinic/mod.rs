//! Fills the invented clinic with people, today's agenda, charts and privacy tasks.

mod agenda;
mod charts;
mod fhir;
pub(crate) mod people;
mod privacy;
pub(crate) mod samples;
