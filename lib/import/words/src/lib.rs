//! What the titles and values of a clinic's tables mean. The importer reads files by these words. The node and the web app judge by
//! the same ones which imported columns reception may read.

pub mod allergies;
pub mod columns;
mod meanings;
pub mod titles;

pub use meanings::{ColumnMeaning, TableKind};
