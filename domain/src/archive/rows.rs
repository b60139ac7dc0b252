//! Rows of copies and drills.
//!
//! ```text
//! 1c copy[16]                         CopyRow
//! 1d number u32                       DrillRow
//! b2                                  mark: a restore has left the images on the copy
//! b3 chunk[32]                        mark: an operator has accepted that the chunk is lost
//! e6 copy[16]                         CopyRow of a copy that is out of use, from format level 5 on
//! ```

use crate::id::{ChunkId, CopyId, NodeId};
use crate::row::{KeyRange, PAGE_ROWS_MAX, by_id, decode, key, prefix, read};
use crate::time::{ClusterTime, Interval};
use crate::trail::Module;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// A disk for each of 50 units, twice over.
pub(super) const COPIES_MAX: usize = 100;
/// After this time a drill counts as stopped, so that a node that burned during one does not block the next.
pub const DRILL_MS_MAX: i64 = 4 * 60 * 60 * 1000;

pub(super) fn image_wait_key() -> Vec<u8> {
    key(prefix::IMAGE_WAIT, &[])
}

/// Whether a restore has left the images on the copy, and no operator has brought them yet.
pub fn awaits_images(view: &dyn View) -> Result<bool, ViewFault> {
    Ok(view.get(&image_wait_key())?.is_some())
}

pub(super) fn given_up_key(chunk: ChunkId) -> Vec<u8> {
    key(prefix::GIVEN_UP, &[chunk.as_bytes()])
}

/// Whether an operator has accepted that this chunk is lost. A copy without it is whole all the same.
pub fn is_given_up(view: &dyn View, chunk: ChunkId) -> Result<bool, ViewFault> {
    Ok(view.get(&given_up_key(chunk))?.is_some())
}

/// What a disk or a bucket holds.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyContent {
    /// The directory or bucket, as the operator's computer names it.
    #[n(0)]
    pub place: String,
    /// The newest time without a gap.
    #[n(1)]
    pub period: Interval,
    /// Images included.
    #[n(2)]
    pub bytes: u64,
    /// Chunks of images that no node could give.
    #[n(3)]
    pub missing_chunks: u64,
}

/// A copy as it was attached last.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyRow {
    /// What it held afterwards.
    #[n(0)]
    pub content: CopyContent,
    /// When.
    #[n(1)]
    pub seen_at: ClusterTime,
    /// `None` if a program or a network before format level 5 recorded the copy. The fields below need that level too.
    #[n(2)]
    pub medium: Option<CopyMedium>,
    /// The incarnation in which an operator last attached it. In any other one, nothing writes to it unattended.
    #[n(3)]
    pub confirmed_in: Option<u32>,
    /// Since when its disk is connected. `None` once it was seen to leave.
    #[n(4)]
    pub connected_since: Option<ClusterTime>,
    /// The node whose computer has the disk plugged in, and will report when it is unplugged.
    #[n(5)]
    pub plugged_into: Option<NodeId>,
    /// The error code of the last backup, if that failed.
    #[n(6)]
    pub failure: Option<u32>,
    /// What checks have shown; from format level 8 on.
    #[n(7)]
    pub checks: Option<CopyChecks>,
}

/// The checks of a copy that left no damage.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyChecks {
    /// Every file has been read from the medium since then.
    #[n(0)]
    pub read_since: ClusterTime,
    /// When it was last restored on trial.
    #[n(1)]
    pub tried_at: Option<ClusterTime>,
    /// When the recovery key last opened it in such a trial.
    #[n(2)]
    pub tried_with_key_at: Option<ClusterTime>,
    /// How many backups had to replace damaged files.
    #[n(3)]
    pub repairs: u32,
}

impl CopyRow {
    /// A copy of which only the content is known.
    pub const fn new(content: CopyContent, seen_at: ClusterTime) -> Self {
        Self {
            content,
            seen_at,
            medium: None,
            confirmed_in: None,
            connected_since: None,
            plugged_into: None,
            failure: None,
            checks: None,
        }
    }

    /// What is written on its disk, if it has a name.
    pub fn name(&self) -> Option<&str> {
        self.medium.as_ref()?.name.as_deref()
    }

    /// What messages call it: its name or else its place, and the start of its id.
    pub fn label(&self, id: CopyId) -> String {
        let place = self.content.place.strip_suffix("/.").unwrap_or(&self.content.place);
        format!("{} ({:.8})", self.name().unwrap_or(place), id.to_string())
    }

    /// The UUID of its file system, if plugging in its disk starts a backup in this incarnation.
    pub fn automatic_volume(&self, incarnation: u32) -> Option<&str> {
        let medium = self.medium.as_ref().filter(|_| self.confirmed_in == Some(incarnation))?;
        Some(medium.volume.as_str()).filter(|volume| !volume.is_empty())
    }
}

/// What kind of place holds a copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum CopyKind {
    /// A disk that is not one of the computer's own.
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

/// Where a copy lies, as the computer that wrote to it saw it. A text that does not apply is empty.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyMedium {
    /// What it is.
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
    /// The time of the oldest file with patients' keys that the copy holds. It has no key that was erased before then.
    #[n(5)]
    pub keys_from: Option<ClusterTime>,
    /// What is written on the disk. This and the next field need format level 6.
    #[n(6)]
    pub name: Option<String>,
    /// The number of the paper that opens its newest data.
    #[n(7)]
    pub paper: Option<u32>,
}

/// The disaster that a drill plays.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Scenario {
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

impl Scenario {
    /// Each of them.
    pub const ALL: [Self; 5] =
        [Self::Deletion, Self::Corruption, Self::Ransomware, Self::NetworkLoss, Self::StorageFailure];

    /// Whether it restores from a disk or a bucket. The others read the archive of a node, and prove no backup.
    pub const fn reads_a_backup(self) -> bool {
        matches!(self, Self::Ransomware)
    }

    /// As commands and reports name it.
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
pub enum Verdict {
    /// The data came back within the goals.
    #[n(0)]
    Passed,
    /// The data came back, but too late or too old.
    #[n(1)]
    GoalMissed,
    /// The data did not come back, or differs.
    #[n(2)]
    Failed,
    /// It did not get to its end, and shows nothing about the archive.
    #[n(3)]
    Stopped,
}

/// What a drill measured for the agenda, the records or the images.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Measure {
    /// Which of them.
    #[n(0)]
    pub module: Module,
    /// Items of the restored node.
    #[n(1)]
    pub restored: u64,
    /// Items of the network.
    #[n(2)]
    pub live: u64,
    /// Items that the restored node served as the network has them.
    #[n(3)]
    pub compared: u64,
    /// The age of the oldest change that the restore lacked when the drill began.
    #[n(4)]
    pub rpo_ms: u64,
    /// From the beginning until the restored node served them.
    #[n(5)]
    pub rto_ms: u64,
    /// Whether `rto_ms` is extrapolated from a sample.
    #[n(6)]
    pub is_estimated: bool,
}

/// What a drill found.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DrillResult {
    /// In a word.
    #[n(0)]
    pub verdict: Verdict,
    /// Why it failed or stopped.
    #[n(1)]
    pub finding: String,
    /// The goal for each `rpo_ms`.
    #[n(2)]
    pub rpo_goal_ms: u64,
    /// The goal for each `rto_ms`.
    #[n(3)]
    pub rto_goal_ms: u64,
    /// Empty if it failed or stopped.
    #[n(4)]
    pub measures: Vec<Measure>,
}

/// One drill.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DrillRow {
    /// Counts the drills of the network, from 1.
    #[n(0)]
    pub number: u32,
    /// What it plays.
    #[n(1)]
    pub scenario: Scenario,
    /// Where.
    #[n(2)]
    pub node: NodeId,
    /// Since when.
    #[n(3)]
    pub started_at: ClusterTime,
    /// When and how it ended. Once set, it never changes.
    #[n(4)]
    pub end: Option<(ClusterTime, DrillResult)>,
}

impl DrillRow {
    /// `None` while it runs.
    pub fn verdict(&self, now: ClusterTime) -> Option<Verdict> {
        let is_abandoned = now.millis().saturating_sub(self.started_at.millis()) > DRILL_MS_MAX;
        self.end.as_ref().map(|(_, result)| result.verdict).or(is_abandoned.then_some(Verdict::Stopped))
    }
}

/// Key of a copy's row.
pub fn archive_copy_key(id: CopyId) -> Vec<u8> {
    key(prefix::ARCHIVE_COPY, &[id.as_bytes()])
}

/// All copies that are in use.
pub fn archive_copies(view: &dyn View) -> Result<Vec<(CopyId, CopyRow)>, ViewFault> {
    let found = by_id(view, prefix::ARCHIVE_COPY, None, COPIES_MAX)?;
    found.iter().map(|(id, key, value)| Ok((CopyId::from_bytes(*id), decode(key, value)?))).collect()
}

pub(crate) fn forgotten_copy_key(id: CopyId) -> Vec<u8> {
    key(prefix::FORGOTTEN_COPY, &[id.as_bytes()])
}

/// The copies that were taken out of use. They may still hold the keys of patients who are erased later.
pub fn forgotten_copies(view: &dyn View) -> Result<Vec<(CopyId, CopyRow)>, ViewFault> {
    let found = by_id(view, prefix::FORGOTTEN_COPY, None, PAGE_ROWS_MAX)?;
    found.iter().map(|(id, key, value)| Ok((CopyId::from_bytes(*id), decode(key, value)?))).collect()
}

/// Key of a drill's row.
pub fn drill_key(number: u32) -> Vec<u8> {
    key(prefix::DRILL, &[&number.to_be_bytes()])
}

/// One drill.
pub fn drill(view: &dyn View, number: u32) -> Result<Option<DrillRow>, ViewFault> {
    read(view, &drill_key(number))
}

/// The newest drills first, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn drills(view: &dyn View, limit: usize) -> Result<Vec<DrillRow>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::DRILL, &[]));
    let found = view.range(&range.from, &range.to, Order::Descending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| decode(key, value)).collect()
}
