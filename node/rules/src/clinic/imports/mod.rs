//! Imports from other software: which objects an import wrote, and how it is undone (docs/decisions/application.md).
//!
//! ```text
//! NoteImport ─► Import { Write | Retract, command } … ─► NoteImport, finished
//!                   └ the command's own rule, and in the same entry: the object's mark, an item of the import
//! BeginUndo ─► for each item, newest first: `UndoPlanner::plan` ─► Import { Undo, command } ─► the mark goes back, the item goes
//! ```
//! A *mark* says which import last wrote an object, and which version it wrote. Any later version is the staff's work, so no
//! other rule needs to know about imports. An id is *superseded* when its object was retracted, or created and then undone. The
//! next import then writes to the id's *successor*, a new id derived from the old one.

mod erasure;
pub(crate) mod held;
mod labels;
mod lifecycle;
mod marking;
mod origins;
pub(crate) mod rows;
pub(crate) mod source_state;
pub(crate) mod sources;
mod undo;
mod verdict;
mod versions;
mod withdrawal;

pub(crate) use erasure::{erase_import_items, release_erased_label};
pub(crate) use held::erase_held_items;
pub(crate) use labels::copy_erased_label_links;
pub(crate) use marking::{ImportTarget, ImportedCommand};
pub(crate) use rows::load_own_import;

pub use held::HoldItem;
pub use labels::{LabelRegistrations, NoteLabel, is_erased_or_hidden, label_registrations};
pub use lifecycle::{BeginUndo, EVERY_MS_MAX, NoteImport};
pub use marking::ImportAction;
pub use origins::{NoteErasedLabel, NoteOrigin, all_label_links, patient_of_label};
pub use rows::{ImportOrigin, ImportSubject, UnversionedMarkDetail};
pub use source_state::{NoteSource, is_source_name};
pub use undo::{UndoAction, UndoPlanner, UndoSkipReason};
pub use verdict::{HeldVerdict, SettleHeld};
pub use versions::{VersionAndMark, block_version_and_mark, current_import_subject, version_and_mark};
pub use withdrawal::WithdrawPatient;
