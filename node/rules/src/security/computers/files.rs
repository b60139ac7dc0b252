//! Stores a file of a restic repository. The node has already checked the file's digest against its name, and has its chunks on
//! disk.

use super::accounts::load_calling_computer;
use super::rights::requires_right_on_computer;
use super::rows::{
    self, ComputerRow, FileArrival, FileContent, FileKind, FileName, FileRow, PruneDeletions, RepositoryDamage,
    SnapshotFlaw,
};
use crate::base::view::View;
use crate::clinic::images;
use crate::clinic::images::ResticFileUpload;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_5, LEVEL_6};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// A pack of restic's `--pack-size 64` may end with one more blob of 8 MiB.
pub const FILE_BYTES_MAX: u64 = 80 << 20;
/// The config, a key and a lock have a few hundred bytes.
pub const SMALL_FILE_BYTES_MAX: u64 = 4 << 10;
/// The least that a file counts against the quota. Each file has rows on every node, so the quota must limit their number too.
const CHARGE_BYTES_MIN: u64 = 64 << 10;
/// restic tries 20 keys and then gives up, so more keys could hide the right one.
const KEYS_MAX: usize = 16;
/// Each backup that was killed leaves a lock.
const LOCKS_MAX: usize = 256;

/// Returns the bytes that a file counts against the quota. Locks are free, so a computer with a full quota can still restore and
/// prune.
pub(super) fn quota_charge(kind: FileKind, bytes: u64) -> u64 {
    if kind == FileKind::Lock { 0 } else { bytes.max(CHARGE_BYTES_MIN) }
}

/// The result of offering a file to a repository.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FileAdmission {
    /// The file is new, and the repository has room for it.
    New,
    /// The repository already has a file of this name, which may be deleted.
    Known(FileRow),
}

/// Checks whether a repository accepts a file of this name and size.
///
/// # Errors
/// The rows cannot be read.
pub fn check_file_admission(
    view: &dyn View,
    computer: &ComputerRow,
    file: FileName,
    bytes: u64,
) -> ViewResult<Result<FileAdmission, Rejection>> {
    if let Some(row) = rows::backup_file(view, computer.id, file)? {
        return Ok(Ok(FileAdmission::Known(row)));
    }
    let count_max = match file.kind {
        FileKind::Key => Some(KEYS_MAX),
        FileKind::Lock => Some(LOCKS_MAX),
        _ => None,
    };
    if let Some(count_max) = count_max
        && rows::undeleted_file_times(view, computer.id, file.kind, 0..u64::MAX, count_max)?.len() >= count_max
    {
        return Ok(Err(Rejection::TooManyKeysOrLocks));
    }
    let quota_charge = quota_charge(file.kind, bytes);
    let fits = quota_charge == 0 || computer.used_bytes.saturating_add(quota_charge) <= computer.quota_bytes;
    Ok(if fits { Ok(FileAdmission::New) } else { Err(Rejection::QuotaFull) })
}

/// The bytes of a new file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum NewFileContent {
    /// The bytes themselves, for the kinds of [`FileKind::is_small`].
    #[n(0)]
    Small(#[n(0)] Sealed),
    /// An upload of chunks, for all other kinds.
    #[n(1)]
    Chunks(#[n(0)] ResticFileUpload),
    /// No bytes are sent, because the node found the name among the deleted files.
    #[n(2)]
    Known,
}

/// Adds a file. A file's name is the digest of its bytes, so storing a known name changes nothing, or undeletes the file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoreBackupFile {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    #[n(1)]
    pub file: FileName,
    /// The file's exact size.
    #[n(2)]
    pub bytes: u64,
    #[n(3)]
    pub content: NewFileContent,
    /// Set for a snapshot that counts as incomplete until the backup script reports it complete.
    #[n(4)]
    pub flaw: Option<SnapshotFlaw>,
}

impl Rule for StoreBackupFile {
    requires_right_on_computer!(Action::Commit);

    fn required_level(&self) -> u32 {
        if self.flaw.is_some() { LEVEL_6 } else { LEVEL_5 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let is_small = self.file.kind.is_small();
        require((1..=if is_small { SMALL_FILE_BYTES_MAX } else { FILE_BYTES_MAX }).contains(&self.bytes), Field::Size)?;
        require(self.file.kind != FileKind::Config || self.file.sha256 == [0; 32], Field::Id)?;
        require(self.flaw.is_none() || self.file.kind == FileKind::Snapshot, Field::Kind)?;
        match &self.content {
            NewFileContent::Small(frame) => require(is_small, Field::Content).and(check_content_sizes(&[frame])),
            NewFileContent::Chunks(upload) => require(!is_small, Field::Content).and(upload.check_limits()),
            NewFileContent::Known => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut computer = load_calling_computer(context, &self.computer)?;
        let mut edit = Edit::new(context.view);
        let FileName { kind, .. } = self.file;
        match check_file_admission(context.view, &computer, self.file, self.bytes)?? {
            // The config's name is not a digest, so the offered bytes may differ from the stored ones.
            FileAdmission::Known(_) if kind == FileKind::Config => return Err(Rejection::AppendOnly.into()),
            FileAdmission::Known(row) if row.deleted_at.is_none() => {
                return Ok(Effects::unaudited(edit.into_changes()));
            }
            _ if kind == FileKind::Key && !accepts_key_files(context, &computer)? => {
                return Err(Rejection::AppendOnly.into());
            }
            FileAdmission::Known(row) => undelete_file(&mut edit, &mut computer, self.file, row),
            FileAdmission::New => {
                let number = computer.next_number;
                let content = match &self.content {
                    NewFileContent::Known => return Err(Rejection::WrongStage.into()),
                    NewFileContent::Small(frame) => FileContent::Small(frame.clone()),
                    NewFileContent::Chunks(new) => {
                        edit.write(images::store_restic_file(context, new, computer.unit, self.bytes)?);
                        computer.arrived_bytes = computer.arrived_bytes.saturating_add(self.bytes);
                        let (upload, arrived_bytes) = (new.upload, computer.arrived_bytes);
                        let arrival = FileArrival { number, file: self.file, upload, arrived_bytes };
                        edit.put(rows::arrival_row_key(computer.id, number), &arrival);
                        FileContent::Chunks(upload)
                    }
                };
                let Self { bytes, flaw, .. } = *self;
                let row = FileRow { number, bytes, stored_at: context.now, content, deleted_at: None, flaw };
                put_undeleted_file(&mut edit, &computer, self.file, &row);
                computer.next_number = number.saturating_add(1);
                computer.used_bytes = computer.used_bytes.saturating_add(quota_charge(kind, self.bytes));
                computer.failed_at = computer.failed_at.filter(|_| kind != FileKind::Snapshot || flaw.is_some());
            }
        }
        edit.put(rows::computer_row_key(&computer.name), &computer);
        Ok(into_effects(kind, edit))
    }
}

/// Whether a key file may be added. restic stops at the first key that it cannot parse, so one more key could hide every
/// snapshot. `restic init` stores its key before the config, and any later key needs a pruning window.
fn accepts_key_files(context: &RuleContext<'_>, computer: &ComputerRow) -> ViewResult<bool> {
    Ok(computer.may_prune(context.now)
        || rows::undeleted_file_times(context.view, computer.id, FileKind::Config, 0..u64::MAX, 1)?.is_empty())
}

/// Returns the lowest file number of a key that restic may see. An older key is left from a `restic init` that was interrupted
/// before it wrote the config. That key decrypts nothing, and would keep the next `restic init` from starting.
///
/// # Errors
/// The rows cannot be read.
pub fn first_visible_restic_key(view: &dyn View, computer: &ComputerRow) -> ViewResult<u64> {
    let config = FileName { kind: FileKind::Config, sha256: [0; 32] };
    let Some(config) = rows::backup_file(view, computer.id, config)? else { return Ok(u64::MAX) };
    let keys = rows::backup_files(view, computer.id, FileKind::Key, None, PAGE_ROWS_MAX)?;
    Ok(keys.iter().map(|(_, key)| key.number).filter(|number| *number < config.number).max().unwrap_or(0))
}

pub(super) fn put_undeleted_file(edit: &mut Edit<'_>, computer: &ComputerRow, file: FileName, row: &FileRow) {
    edit.put(rows::file_row_key(computer.id, file), row);
    if file.kind != FileKind::Pack {
        edit.put(rows::in_use_index_key(computer.id, file.kind, row.number), &row.stored_at);
    }
}

/// Finishes a file command. Only configs, keys and snapshots get audit entries, not the thousands of other files.
pub(super) fn into_effects(kind: FileKind, edit: Edit<'_>) -> Effects {
    match kind {
        FileKind::Config | FileKind::Key | FileKind::Snapshot => Effects::changed(1, edit.into_changes()),
        FileKind::Lock | FileKind::Index | FileKind::Pack => Effects::unaudited(edit.into_changes()),
    }
}

pub(super) fn remove_from_deleted_index(
    edit: &mut Edit<'_>,
    computer: &mut ComputerRow,
    kind: FileKind,
    row: &FileRow,
) {
    let Some(at) = row.deleted_at else { return };
    edit.delete(rows::deleted_index_key(computer.id, at, row.number));
    computer.deleted_files = computer.deleted_files.saturating_sub(1);
    computer.deleted_bytes = computer.deleted_bytes.saturating_sub(quota_charge(kind, row.bytes));
}

/// Makes a deleted file visible to restic again. An index file from before a repair marks the repository as damaged again.
pub(super) fn undelete_file(edit: &mut Edit<'_>, computer: &mut ComputerRow, file: FileName, row: FileRow) {
    if file.kind == FileKind::Index && row.number < computer.intact_index_from {
        computer.damage.get_or_insert(RepositoryDamage::default());
    }
    if file.kind == FileKind::Pack && computer.missing_pack_count() > 0 {
        computer.deletions =
            Some(computer.missing_pack_count() - 1).filter(|left| *left > 0).map(PruneDeletions::OnlyPacks);
    }
    remove_from_deleted_index(edit, computer, file.kind, &row);
    put_undeleted_file(edit, computer, file, &FileRow { deleted_at: None, ..row });
}
