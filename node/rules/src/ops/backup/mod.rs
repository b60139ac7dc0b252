//! Replicated state about backups: the copies on disks and in buckets, and the drills that restored them. The node crates handle
//! the files themselves, and no command deletes a file.

mod commands;
mod image_wait;
mod lost_chunks;
mod report;
mod restore;
mod restore_marker;
pub(crate) mod rows;

pub use commands::{BeginDrill, EndDrill, LOCATION_BYTES_MAX, NoteCopy};
pub use image_wait::{EndImageWait, clear_awaiting_image_restore, mark_awaiting_image_restore};
pub use lost_chunks::{GiveUpChunks, LOST_CHUNKS_MAX, mark_chunks_lost};
pub use report::{COPY_NAME_BYTES_MAX, CopyCheck, CopyEvent, ReportCopy, TrialRestoreKey, can_record_backup_checks};
pub use restore::{
    FirstRestoredNode, REAL_CLUSTER, active_mail_settings, carry_over_backup_rows, disable_mail, is_mail_held,
    pause_mail_after_restore, prepare_restore,
};
pub use restore_marker::{last_restored_at, restore_reason_tag};
pub use rows::{
    CopyCheckSummary, CopyContent, CopyKind, CopyMedium, CopyRow, DRILL_MS_MAX, DrillMeasurement, DrillResult,
    DrillRow, DrillScenario, DrillVerdict,
};
