//! Rows of computers and of their repositories. Each file gets a *number* in the order of its arrival.
//!
//! ```text
//! b8 name                                             ComputerRow
//! b9 computer[16] | kind u8 | name[32]                FileRow
//! ba computer[16] | number u64                        FileArrival, for each file with chunks
//! bb computer[16] | deleted at[8] | number u64        FileName
//! bc computer[16] | kind u8 | number u64              ClusterTime of arrival, for each file in use but a pack
//! bd computer[16]                                     CopyProgress
//! be node u64                                         ResticServerRow
//! ```

use crate::base::id::{ActorId, ComputerId, NodeId, UnitId, UploadId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::images::RESTORABLE_MS;
use crate::clinic::images::rows::ChunkDirectoryRef;
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, ViewResult, key, prefix, read, read_all, read_entries, read_range, row_keys,
    trailing_node_id,
};
use crate::model::values::{Actor, Role, Sealed, Tag};
use minicbor::{Decode, Encode};
use std::ops::Range;

/// A request for a computer's passwords expires after a day, confirmed or not.
const HANDOVER_MS: i64 = 24 * 60 * 60 * 1_000;

/// A computer's account, and the totals of its repository.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ComputerRow {
    /// A computer that reuses a name gets a new id.
    #[n(0)]
    pub id: ComputerId,
    /// Lowercase letters, digits and hyphens, 1 to 32.
    #[n(1)]
    pub name: String,
    /// The unit whose key encrypts the computer's files.
    #[n(2)]
    pub unit: UnitId,
    /// The computer's first backup is due from this time on.
    #[n(3)]
    pub added_at: ClusterTime,
    #[n(4)]
    pub account: BackupAccount,
    /// The most that `used_bytes` may reach.
    #[n(5)]
    pub quota_bytes: u64,
    /// How often a backup is expected; 0 for never.
    #[n(6)]
    pub interval_ms: u64,
    /// Includes deleted files, because they are still on the disks.
    #[n(7)]
    pub used_bytes: u64,
    /// The number of deleted files that can still be restored.
    #[n(8)]
    pub deleted_files: u64,
    /// The deleted files' share of `used_bytes`.
    #[n(9)]
    pub deleted_bytes: u64,
    /// The number of the next file.
    #[n(10)]
    pub next_number: u64,
    /// The total size of all chunked files that ever arrived.
    #[n(11)]
    pub arrived_bytes: u64,
    /// Set from the loss of a file until the index is repaired.
    #[n(12)]
    pub damage: Option<RepositoryDamage>,
    /// An index file with a lower number may reference a lost pack.
    #[n(13)]
    pub intact_index_from: u64,
    /// The end of the latest pruning window, in which restic may delete files.
    #[n(14)]
    pub pruning_until: Option<ClusterTime>,
    /// Set while the computer's account is closed.
    #[n(15)]
    pub removed_at: Option<ClusterTime>,
    /// When the backup script reported a failure. The next complete snapshot clears it.
    #[n(16)]
    pub failed_at: Option<ClusterTime>,
    /// The count of password handovers requested so far, which is also the latest handover's number.
    #[n(17)]
    pub handovers: u32,
    /// The latest password handover, unless it was collected or declined.
    #[n(18)]
    pub handover: Option<PasswordHandover>,
    /// A snapshot with a lower number arrived before the last repair ended, so it may need a lost file.
    #[n(19)]
    pub repaired_from: u64,
    /// Sums up restic's deletions since an operator last allowed pruning. Set from format level 6 on.
    #[n(20)]
    pub deletions: Option<PruneDeletions>,
    /// When an operator last allowed pruning; from format level 7 on.
    #[n(21)]
    pub pruning_since: Option<ClusterTime>,
    /// Set while a pruning is being undone: files that restic deleted since this time are being restored.
    #[n(22)]
    pub undoing_since: Option<ClusterTime>,
    /// The digest of the one script installation whose backups count. Set from format level 8 on.
    #[n(23)]
    pub installation: Option<u64>,
    /// When another installation last reported a backup under this name.
    #[n(24)]
    pub second_writer_at: Option<ClusterTime>,
    /// The operator who last allowed pruning; from format level 8 on.
    #[n(25)]
    pub pruning_by: Option<ActorId>,
}

/// restic removes a pack from its index before deleting it. So if packs are deleted but no index file is, they may still be
/// needed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum PruneDeletions {
    /// restic has deleted this many packs, and no index file.
    #[n(0)]
    OnlyPacks(#[n(0)] u64),
    /// restic has deleted an index file, as it does in ordinary pruning.
    #[n(1)]
    Index,
}

impl ComputerRow {
    /// Returns the actor that represents the computer in requests and in the audit trail.
    pub const fn actor(&self) -> Actor {
        let id = ActorId::from_bytes(*self.id.as_bytes());
        Actor { id, role: Role::Integration, unit: Some(self.unit), via_program: None }
    }

    /// Whether restic may delete at this time.
    pub fn may_prune(&self, at: ClusterTime) -> bool {
        self.pruning_until.is_some_and(|until| at < until)
    }

    /// Returns the number of deleted packs that the index may still reference.
    pub const fn missing_pack_count(&self) -> u64 {
        if let Some(PruneDeletions::OnlyPacks(count)) = self.deletions { count } else { 0 }
    }

    /// When the repository of a removed computer is deleted.
    pub fn restorable_until(&self) -> Option<ClusterTime> {
        self.removed_at.map(restorable_until)
    }

    /// The handover that can still be confirmed or collected.
    pub fn unexpired_handover(&self, at: ClusterTime) -> Option<PasswordHandover> {
        self.handover.filter(|handover| at.millis().saturating_sub(handover.requested_at.millis()) < HANDOVER_MS)
    }
}

pub(super) fn restorable_until(deleted_at: ClusterTime) -> ClusterTime {
    ClusterTime::saturating_from_millis(deleted_at.millis().saturating_add(RESTORABLE_MS))
}

/// The passwords of a computer.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BackupAccount {
    /// Starts at 1. The ciphertext of `secrets` is bound to this version.
    #[n(0)]
    pub version: u32,
    /// The key epoch in which the account was created. A rotation after a key exposure or loss ends the account.
    #[n(1)]
    pub epoch: u32,
    /// The digest of the account's password, which is random and too long to guess.
    #[n(2)]
    pub digest: Tag,
    /// The account's password and restic's password, encrypted under the unit's key.
    #[n(3)]
    pub secrets: Sealed,
}

/// Records that files were lost which restic's index may still reference.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RepositoryDamage {
    /// The number of lost files.
    #[n(0)]
    pub files: u64,
    /// The index is repaired once no index file below this number is in use. The field is set when pruning is allowed, not at the
    /// loss, because a backup that ran during the loss writes more index files that reference lost packs.
    #[n(1)]
    pub replace_below: Option<u64>,
}

/// An operator's request for the passwords.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PasswordHandover {
    /// Only this operator can collect the passwords.
    #[n(0)]
    pub requested_by: ActorId,
    /// The request expires a day after this time.
    #[n(1)]
    pub requested_at: ClusterTime,
    /// The manager who confirmed the request.
    #[n(2)]
    pub confirmed_by: Option<ActorId>,
}

/// The directories of a restic repository.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum FileKind {
    #[n(0)]
    Config = 0,
    #[n(1)]
    Key = 1,
    #[n(2)]
    Lock = 2,
    #[n(3)]
    Snapshot = 3,
    #[n(4)]
    Index = 4,
    #[n(5)]
    Pack = 5,
}

impl FileKind {
    pub const ALL: [Self; 6] = [Self::Config, Self::Key, Self::Lock, Self::Snapshot, Self::Index, Self::Pack];

    /// Whether such a file's bytes are stored in its row. That way a lost disk cannot lose a key, and locks leave no chunks to
    /// delete.
    pub const fn is_small(self) -> bool {
        matches!(self, Self::Config | Self::Key | Self::Lock)
    }
}

/// Names a file within its repository.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct FileName {
    #[n(0)]
    pub kind: FileKind,
    /// The digest of the file's bytes as restic encrypted them. All zeros for the config.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub sha256: [u8; 32],
}

/// A file of a repository. Only `deleted_at` and `flaw` ever change.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FileRow {
    /// The file's position in the order of arrival.
    #[n(0)]
    pub number: u64,
    /// The file's exact size.
    #[n(1)]
    pub bytes: u64,
    #[n(2)]
    pub stored_at: ClusterTime,
    #[n(3)]
    pub content: FileContent,
    /// Set while the file is deleted, which hides it from restic.
    #[n(4)]
    pub deleted_at: Option<ClusterTime>,
    /// Set for a snapshot that counts as incomplete, from format level 6 on.
    #[n(5)]
    pub flaw: Option<SnapshotFlaw>,
}

/// Why a snapshot is incomplete.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum SnapshotFlaw {
    /// The backup script reports each complete snapshot, and has not reported this one.
    #[n(0)]
    Unreported,
    /// The backup run that wrote the snapshot failed.
    #[n(1)]
    Failed,
}

impl FileRow {
    /// Whether restic sees the file, either currently or in the repository as it was at `as_of`.
    pub fn is_visible(&self, as_of: Option<ClusterTime>) -> bool {
        match as_of {
            None => self.deleted_at.is_none(),
            Some(at) => self.stored_at <= at && self.deleted_at.is_none_or(|deleted_at| deleted_at > at),
        }
    }
}

/// The location of a file's bytes, which are encrypted under the unit's key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum FileContent {
    /// The bytes are stored in the row.
    #[n(0)]
    Small(#[n(0)] Sealed),
    /// The bytes are in the chunks of this upload.
    #[n(1)]
    Chunks(#[n(0)] UploadId),
}

/// A chunked file's entry in the index by order of arrival.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FileArrival {
    #[n(0)]
    pub number: u64,
    #[n(1)]
    pub file: FileName,
    #[n(2)]
    pub upload: UploadId,
    /// The value of [`ComputerRow::arrived_bytes`] after this file arrived.
    #[n(3)]
    pub arrived_bytes: u64,
}

/// Records how much of a repository is stored at two sites.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyProgress {
    /// Every file with a lower number is at two sites.
    #[n(0)]
    pub(super) below: u64,
    /// [`FileArrival::arrived_bytes`] of the last file that is at two sites.
    #[n(1)]
    pub(super) arrived_bytes: u64,
    /// The stores that existed at the count. The row is void once any of them is gone.
    #[n(2)]
    pub(super) stores: Vec<ChunkDirectoryRef>,
}

/// The address at which restic reaches a node's web app.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ResticServerRow {
    /// As `host:port`.
    #[n(0)]
    pub address: String,
    /// The root of the web app's certificate. Empty if the clinic supplies its own certificate.
    #[n(1)]
    pub ca_pem: String,
}

row_keys! {
    pub(super) fn computer_row_key(name: &str) = COMPUTER;
    pub(super) fn arrival_row_key(computer: ComputerId, number: u64) = REPOSITORY_ARRIVAL;
    pub(super) fn deleted_index_key(computer: ComputerId, at: ClusterTime, number: u64) = REPOSITORY_DELETED;
    pub(super) fn copy_progress_row_key(computer: ComputerId) = REPOSITORY_COPIED;
    pub(super) fn restic_server_row_key(node: NodeId) = REPOSITORY_SERVER;
}

/// Returns a computer's row, even if the computer was removed.
pub fn computer(view: &dyn View, name: &str) -> ViewResult<Option<ComputerRow>> {
    read(view, &computer_row_key(name))
}

/// All computers, by name.
pub fn computers(view: &dyn View) -> ViewResult<Vec<ComputerRow>> {
    read_all(view, prefix::COMPUTER, PAGE_ROWS_MAX)
}

pub(super) fn file_row_key(computer: ComputerId, file: FileName) -> Vec<u8> {
    key(prefix::REPOSITORY_FILE, &[computer.as_bytes(), &[file.kind as u8], &file.sha256])
}

/// Returns a file's row, even if the file is deleted.
pub fn backup_file(view: &dyn View, computer: ComputerId, file: FileName) -> ViewResult<Option<FileRow>> {
    read(view, &file_row_key(computer, file))
}

/// Files of one kind by name, deleted ones too, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn backup_files(
    view: &dyn View,
    computer: ComputerId,
    kind: FileKind,
    after: Option<[u8; 32]>,
    limit: usize,
) -> ViewResult<Vec<(FileName, FileRow)>> {
    let cursor = after.map(|sha256| file_row_key(computer, FileName { kind, sha256 }));
    let range =
        KeyRange::with_prefix(key(prefix::REPOSITORY_FILE, &[computer.as_bytes(), &[kind as u8]])).after_cursor(cursor);
    read_entries(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX), |key| {
        let sha256 = *key.last_chunk().ok_or(ViewFault::Row { prefix: prefix::REPOSITORY_FILE.byte() })?;
        Ok(FileName { kind, sha256 })
    })
}

/// Lists chunked files from number `from` on, including deleted ones, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn file_arrivals(view: &dyn View, computer: ComputerId, from: u64, limit: usize) -> ViewResult<Vec<FileArrival>> {
    let range = KeyRange { from: arrival_row_key(computer, from), to: arrival_row_key(computer, u64::MAX) };
    read_range(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX))
}

/// Lists the files that were deleted in the period `during`, ordered by deletion time.
pub(super) fn deleted_files_during(
    view: &dyn View,
    computer: ComputerId,
    during: Range<ClusterTime>,
    order: Order,
    limit: usize,
) -> ViewResult<Vec<FileName>> {
    let [from, to] = [during.start, during.end].map(|at| deleted_index_key(computer, at, 0));
    read_range(view, KeyRange { from, to }, order, limit)
}

pub(super) fn in_use_index_key(computer: ComputerId, kind: FileKind, number: u64) -> Vec<u8> {
    key(prefix::REPOSITORY_IN_USE, &[computer.as_bytes(), &[kind as u8], &number.to_be_bytes()])
}

/// Returns the arrival times of the undeleted files of one kind within `numbers`, newest first. Packs are not in this index.
pub(super) fn undeleted_file_times(
    view: &dyn View,
    computer: ComputerId,
    kind: FileKind,
    numbers: Range<u64>,
    limit: usize,
) -> ViewResult<Vec<ClusterTime>> {
    if numbers.is_empty() {
        return Ok(Vec::new());
    }
    let [from, to] = [numbers.start, numbers.end].map(|number| in_use_index_key(computer, kind, number));
    read_range(view, KeyRange { from, to }, Order::Descending, limit)
}

/// Like [`undeleted_file_times`], but returns each file's `FileArrival` instead of its time. Works only for chunked kinds.
pub(super) fn undeleted_file_arrivals(
    view: &dyn View,
    computer: ComputerId,
    kind: FileKind,
    numbers: Range<u64>,
    limit: usize,
) -> ViewResult<Vec<FileArrival>> {
    if numbers.is_empty() {
        return Ok(Vec::new());
    }
    let [from, to] = [numbers.start, numbers.end].map(|number| in_use_index_key(computer, kind, number));
    let fault = || ViewFault::Row { prefix: prefix::REPOSITORY_IN_USE.byte() };
    let arrival = |(key, _): &(Vec<u8>, Vec<u8>)| {
        let number = u64::from_be_bytes(*key.last_chunk().ok_or_else(fault)?);
        read(view, &arrival_row_key(computer, number))?.ok_or_else(fault)
    };
    view.range(&from, &to, Order::Descending, limit)?.iter().map(arrival).collect()
}

/// Returns the address of the web app that last connected to each node, including nodes that have left.
pub fn restic_servers(view: &dyn View) -> ViewResult<Vec<(NodeId, ResticServerRow)>> {
    read_entries(view, KeyRange::of_kind(prefix::REPOSITORY_SERVER), Order::Ascending, PAGE_ROWS_MAX, trailing_node_id)
}
