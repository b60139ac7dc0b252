//! File formats that both the client library and the importer read. This crate has no network stack, so the readers can use it.
#![warn(missing_docs)]

pub mod dicom;
pub mod signatures;
pub mod text_file;
