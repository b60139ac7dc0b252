//! What the tool and the page say about an import. Things are looked up by their names in JSON, so this crate needs no types of
//! the importer.

mod names;
mod problem;
pub mod say;

pub use names::{ImportWord, field, format, item_kind, meaning, status, table_kind, undo_step};
pub use problem::{Medium, Problem, remedy};
