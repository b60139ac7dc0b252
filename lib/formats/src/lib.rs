//! File formats that both the client library and the importer read. This crate has no network stack, so the readers can use it.

pub mod cpf;
pub mod dicom;
pub mod dicom_header;
pub mod signatures;
pub mod spelling;
pub mod text_file;
