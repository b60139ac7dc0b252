//! The clinic's other computers, and the restic repository of each (docs/decisions/storage.md).
//!
//! ```text
//! stored    ─► only in this unit ─► NoteBackupCopied: it and all files before it are at two sites ─► protected
//!     │               └► NoteBackupLost ─► nothing is protected ─► AllowPruning, and restic replaces every index file
//!     └► DeleteBackupFile, in an allowed hour ─► deleted ─► RestoreDeleted, or after 30 days ExpireBackupFiles
//! ```
//! Only a [complete](snapshots) snapshot counts as protected.
//! A large file is stored as a committed upload without an image, so `images` maintains its copies but never lists it. The rules
//! cannot read restic's index, so they assume that a snapshot needs every file that arrived before it.

mod accounts;
mod copies;
mod deletion;
mod files;
mod handover;
mod installation;
mod rights;
pub mod rows;
mod servers;
mod snapshots;
mod standing;

pub(crate) use deletion::end_pruning_by;
pub(crate) use handover::end_handovers_by;
pub(crate) use rights::scope;

pub use accounts::{Add, COMPUTERS_MAX, Change, QUOTA_BYTES_MIN, Remove, Renew, carry_over, check_account};
pub use copies::{LOST_MAX, NoteCopied, NoteLost, can_advance, copied_below, waiting};
pub use deletion::{AllowPruning, DeleteFile, ExpireFiles, PRUNING_MS_MAX, RestoreDeleted, is_expiry_due};
pub use files::{Admission, FILE_BYTES_MAX, NewContent, SMALL_FILE_BYTES_MAX, StoreFile, admit, first_key_number};
pub use handover::{AskHandover, CollectSecrets, DecideHandover};
pub use installation::{NoteInstallation, records_installations};
pub use rows::{Account, Arrival, ComputerRow, Content, FileKind, FileName, FileRow, Flaw, Handover, ServerRow};
pub use servers::NoteServer;
pub use snapshots::{ReportComplete, ReportFailure, Snapshot, snapshots};
pub use standing::{BackupStatus, State};
