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
pub mod snapshots;
mod status;

pub(crate) use deletion::cancel_pruning_by;
pub(crate) use handover::cancel_handovers_by;
pub(crate) use rights::scope;

pub use accounts::{
    AddComputer, COMPUTERS_MAX, ChangeComputer, QUOTA_BYTES_MIN, RemoveComputer, RenewAccount, carry_over_accounts,
    check_backup_account_usable,
};
pub use copies::{
    LOST_FILES_MAX, NoteBackupCopied, NoteBackupLost, files_awaiting_copy, is_at_two_sites, replicated_file_number_end,
};
pub use deletion::{AllowPruning, DeleteBackupFile, ExpireBackupFiles, PRUNING_MS_MAX, RestoreDeleted, is_expiry_due};
pub use files::{
    FILE_BYTES_MAX, FileAdmission, NewFileContent, SMALL_FILE_BYTES_MAX, StoreBackupFile, check_file_admission,
    first_visible_restic_key,
};
pub use handover::{AskHandover, CollectSecrets, DecideHandover};
pub use installation::{NoteInstallation, can_record_installations};
pub use rows::{
    BackupAccount, ComputerRow, FileArrival, FileContent, FileKind, FileName, FileRow, PasswordHandover,
    ResticServerRow, SnapshotFlaw,
};
pub use servers::NoteBackupServer;
pub use snapshots::{ReportBackupComplete, ReportBackupFailure, ResticSnapshot, snapshots};
pub use status::{BackupStatus, ComputerBackupState};
