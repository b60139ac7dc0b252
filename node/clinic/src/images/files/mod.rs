//! Lists, withdraws and restores images and documents.

mod convert;
pub mod list;
mod service;
