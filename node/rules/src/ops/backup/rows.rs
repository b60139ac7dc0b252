//! Rows of backup copies and restore drills.
//!
//! ```text
//! 1c copy[16]                         CopyRow
//! 1d number u32                       DrillRow
//! b2                                  marker: a restore has left the images on the copy
//! b3 chunk[32]                        marker: an operator has accepted that the chunk is lost
//! e6 copy[16]                         CopyRow of a copy that is out of use, from format level 5 on
//! ```

use crate::base::id::{ChunkId, CopyId, NodeId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::model::audit_entry::Module;
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, decode, page_by_id, prefix, read, read_range, row_keys};
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};

/// Allows two disks for each of 50 units.
pub(super) const COPIES_MAX: usize = 100;
/// After this time a drill counts as stopped, so that a node lost during a drill does not block the next drill.
pub const DRILL_MS_MAX: i64 = 4 * 60 * 60 * 1000;

row_keys! {
    pub(super) fn image_wait_row_key() = IMAGE_WAIT;
    pub(super) fn lost_chunk_row_key(chunk: ChunkId) = GIVEN_UP;
    pub fn archive_copy_row_key(id: CopyId) = ARCHIVE_COPY;
    pub(crate) fn forgotten_copy_row_key(id: CopyId) = FORGOTTEN_COPY;
    pub fn drill_row_key(number: u32) = DRILL;
}

/// Whether a restore has left the images on the backup copy, and no operator has restored them yet.
pub fn awaits_image_restore(view: &dyn View) -> ViewResult<bool> {
    Ok(view.get(&image_wait_row_key())?.is_some())
}

/// Whether an operator has accepted that this chunk is lost. A backup copy without such a chunk still counts as complete.
pub fn is_chunk_lost(view: &dyn View, chunk: ChunkId) -> ViewResult<bool> {
    Ok(view.get(&lost_chunk_row_key(chunk))?.is_some())
}

/// Describes the backup on a disk or in a bucket.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyContent {
    /// The directory or bucket, as the operator's computer names it.
    #[n(0)]
    pub location: String,
    /// The most recent period that the copy covers without a gap.
    #[n(1)]
    pub period: Interval,
    /// The copy's size, including images.
    #[n(2)]
    pub bytes: u64,
    /// The number of image chunks that no node could supply.
    #[n(3)]
    pub missing_chunks: u64,
}

/// The state of a backup copy as of its last backup.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyRow {
    #[n(0)]
    pub content: CopyContent,
    /// The time of the last backup.
    #[n(1)]
    pub backed_up_at: ClusterTime,
    /// `None` if a release or a cluster before format level 5 recorded the copy. The fields below need that level too.
    #[n(2)]
    pub medium: Option<CopyMedium>,
    /// The cluster incarnation in which an operator last backed up to this copy. Unattended backups run only in that incarnation.
    #[n(3)]
    pub confirmed_incarnation: Option<u32>,
    /// When the copy's disk was connected. `None` once the disk was reported as unplugged.
    #[n(4)]
    pub connected_since: Option<ClusterTime>,
    /// The node whose server has the disk plugged in. That node reports when the disk is unplugged.
    #[n(5)]
    pub plugged_into: Option<NodeId>,
    /// The error code of the last backup, if that failed.
    #[n(6)]
    pub failure: Option<u32>,
    /// The results of the copy's checks, from format level 8 on.
    #[n(7)]
    pub checks: Option<CopyCheckSummary>,
}

/// Sums up those checks of a copy after which no damage remained.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyCheckSummary {
    /// Every file has been read from the medium since this time.
    #[n(0)]
    pub read_since: ClusterTime,
    /// The time of the last trial restore.
    #[n(1)]
    pub trial_restore_at: Option<ClusterTime>,
    /// The time of the last trial restore that used the recovery key.
    #[n(2)]
    pub recovery_key_trial_at: Option<ClusterTime>,
    /// How many backups had to replace damaged files.
    #[n(3)]
    pub repairs: u32,
}

impl CopyRow {
    /// Creates the row of a copy of which only the content is known.
    pub const fn new(content: CopyContent, backed_up_at: ClusterTime) -> Self {
        Self {
            content,
            backed_up_at,
            medium: None,
            confirmed_incarnation: None,
            connected_since: None,
            plugged_into: None,
            failure: None,
            checks: None,
        }
    }

    /// Returns the name written on the copy's disk, if there is one.
    pub fn name(&self) -> Option<&str> {
        self.medium.as_ref()?.name.as_deref()
    }

    /// Names the copy in messages: its name or else its location, followed by the start of its id.
    pub fn label(&self, id: CopyId) -> String {
        let location = self.content.location.strip_suffix("/.").unwrap_or(&self.content.location);
        format!("{} ({:.8})", self.name().unwrap_or(location), id.to_string())
    }

    /// Returns the file system's UUID, if plugging in the copy's disk starts a backup in this incarnation.
    pub fn auto_backup_volume(&self, incarnation: u32) -> Option<&str> {
        let medium = self.medium.as_ref().filter(|_| self.confirmed_incarnation == Some(incarnation))?;
        Some(medium.volume.as_str()).filter(|volume| !volume.is_empty())
    }
}

/// The kind of storage that holds a copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum CopyKind {
    /// An external disk.
    #[n(0)]
    Disk,
    /// A folder on the computer's own disk.
    #[n(1)]
    Folder,
    /// A folder of a file server.
    #[n(2)]
    Share,
    /// An S3 bucket.
    #[n(3)]
    Bucket,
}

/// The location of a copy, as seen by the computer that wrote it. Strings that do not apply are empty.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyMedium {
    #[n(0)]
    pub kind: CopyKind,
    /// Where the disk or the share was mounted.
    #[n(1)]
    pub mount_point: String,
    /// The UUID of the disk's file system.
    #[n(2)]
    pub volume: String,
    /// The copy's folder in that file system.
    #[n(3)]
    pub folder: String,
    /// Differs each time the disk is plugged in; 0 if the computer cannot tell.
    #[n(4)]
    pub connection: u64,
    /// The time of the copy's oldest file of patients' keys. The copy holds no key that was erased before this time.
    #[n(5)]
    pub oldest_keys_at: Option<ClusterTime>,
    /// The name written on the disk. This field and the next need format level 6.
    #[n(6)]
    pub name: Option<String>,
    /// The number of the recovery key that decrypts the copy's newest data.
    #[n(7)]
    pub recovery_key_number: Option<u32>,
}

/// The disaster that a drill simulates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum DrillScenario {
    /// A day of the agenda is cancelled.
    #[n(0)]
    Deletion,
    /// A file of the archive is damaged.
    #[n(1)]
    Corruption,
    /// Only a disk or a bucket is left.
    #[n(2)]
    Ransomware,
    /// Only this unit's copies can be reached.
    #[n(3)]
    NetworkLoss,
    /// Only another node's archive is left.
    #[n(4)]
    StorageFailure,
}

impl DrillScenario {
    pub const ALL: [Self; 5] =
        [Self::Deletion, Self::Corruption, Self::Ransomware, Self::NetworkLoss, Self::StorageFailure];

    /// Whether the scenario restores from a disk or a bucket. The other scenarios read a node's archive, and so do not test a
    /// backup.
    pub const fn reads_a_backup(self) -> bool {
        matches!(self, Self::Ransomware)
    }

    /// Returns the name used in commands and reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Deletion => "deletion",
            Self::Corruption => "corruption",
            Self::Ransomware => "ransomware",
            Self::NetworkLoss => "network-loss",
            Self::StorageFailure => "storage-failure",
        }
    }
}

/// How a drill ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum DrillVerdict {
    /// The data was restored within the RPO and RTO goals.
    #[n(0)]
    Passed,
    /// The data was restored, but the RPO or RTO goal was missed.
    #[n(1)]
    GoalMissed,
    /// The data could not be restored, or differs from the live data.
    #[n(2)]
    Failed,
    /// The drill did not finish, and proves nothing about the archive.
    #[n(3)]
    Stopped,
}

/// A drill's measurements for one module: the agenda, the records or the images.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DrillMeasurement {
    #[n(0)]
    pub module: Module,
    /// The number of items on the restored node.
    #[n(1)]
    pub restored: u64,
    /// The number of items in the live cluster.
    #[n(2)]
    pub live: u64,
    /// The number of items that the restored node served and that matched the live cluster.
    #[n(3)]
    pub compared: u64,
    /// The age of the oldest change that the restore lacked when the drill began.
    #[n(4)]
    pub rpo_ms: u64,
    /// The time from the drill's start until the restored node served the items.
    #[n(5)]
    pub rto_ms: u64,
    /// Whether `rto_ms` is extrapolated from a sample.
    #[n(6)]
    pub is_estimated: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DrillResult {
    #[n(0)]
    pub verdict: DrillVerdict,
    /// Why the drill failed or stopped, in English.
    #[n(1)]
    pub finding: String,
    /// The goal for each `rpo_ms`.
    #[n(2)]
    pub rpo_goal_ms: u64,
    /// The goal for each `rto_ms`.
    #[n(3)]
    pub rto_goal_ms: u64,
    /// Empty if the drill failed or stopped.
    #[n(4)]
    pub measures: Vec<DrillMeasurement>,
    /// The finding as an encoded message id and values, for readers of other languages. Needs format level 8.
    #[n(5)]
    pub message: Option<ByteVec>,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DrillRow {
    /// The cluster's drills are numbered from 1.
    #[n(0)]
    pub number: u32,
    #[n(1)]
    pub scenario: DrillScenario,
    /// The node that runs the drill.
    #[n(2)]
    pub node: NodeId,
    #[n(3)]
    pub started_at: ClusterTime,
    /// The drill's end time and result. Once set, the field never changes.
    #[n(4)]
    pub end: Option<(ClusterTime, DrillResult)>,
}

impl DrillRow {
    /// Returns `None` while the drill runs.
    pub fn verdict(&self, now: ClusterTime) -> Option<DrillVerdict> {
        let is_abandoned = now.millis().saturating_sub(self.started_at.millis()) > DRILL_MS_MAX;
        self.end.as_ref().map(|(_, result)| result.verdict).or(is_abandoned.then_some(DrillVerdict::Stopped))
    }
}

/// All copies that are in use.
pub fn archive_copies(view: &dyn View) -> ViewResult<Vec<(CopyId, CopyRow)>> {
    let rows = page_by_id(view, prefix::ARCHIVE_COPY, None, COPIES_MAX)?;
    rows.iter().map(|(id, key, value)| Ok((CopyId::from_bytes(*id), decode(key, value)?))).collect()
}

/// The copies that were taken out of use. They may still hold the keys of patients who are erased later.
pub fn forgotten_copies(view: &dyn View) -> ViewResult<Vec<(CopyId, CopyRow)>> {
    let rows = page_by_id(view, prefix::FORGOTTEN_COPY, None, PAGE_ROWS_MAX)?;
    rows.iter().map(|(id, key, value)| Ok((CopyId::from_bytes(*id), decode(key, value)?))).collect()
}

pub fn drill(view: &dyn View, number: u32) -> ViewResult<Option<DrillRow>> {
    read(view, &drill_row_key(number))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) drills, newest first.
pub fn drills(view: &dyn View, limit: usize) -> ViewResult<Vec<DrillRow>> {
    read_range(view, KeyRange::of_kind(prefix::DRILL), Order::Descending, limit.min(PAGE_ROWS_MAX))
}
