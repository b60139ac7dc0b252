//! File formats that both the client library and the importer read. This crate has no network stack, so the readers can use it.

pub mod dicom;
pub mod signatures;
pub mod text_file;
