//! Replicated state about backups: the copies on disks and in buckets, and the drills that restored them. The node crates handle
//! the files themselves, and no command deletes a file.

mod commands;
mod given_up;
mod image_wait;
mod report;
mod restore;
mod restored;
pub(crate) mod rows;

pub use commands::{BeginDrill, EndDrill, NoteCopy, PLACE_BYTES_MAX};
pub use given_up::{GIVEN_UP_MAX, GiveUpChunks, give_up};
pub use image_wait::{EndImageWait, begin_image_wait, without_image_wait};
pub use report::{COPY_NAME_BYTES_MAX, Check, CopyEvent, ReportCopy, TrialRestoreKey, records_checks};
pub use restore::{FirstNode, REAL_CLUSTER, active_mail, hold_mail, is_mail_held, prepare_restore, without_mail};
pub use restored::{reason_of_restore, restored_at};
pub use rows::{
    CopyChecks, CopyContent, CopyKind, CopyMedium, CopyRow, DRILL_MS_MAX, DrillResult, DrillRow, Measure, Scenario,
    Verdict,
};
