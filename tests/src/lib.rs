//! The fuzz targets, which `tests/fuzz` shares with the tests, and the checker of the CLI's JSON.
#![allow(clippy::unwrap_used, reason = "what a test cannot go on from, it says where")]
#![allow(clippy::missing_panics_doc, reason = "the same")]

pub mod fuzz;
pub mod json_tables;
