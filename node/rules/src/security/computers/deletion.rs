//! Backup files are deleted in two steps. restic's deletion only hides a file, and needs a pruning window that an operator has
//! opened. The leader drops the file 30 days later.
//!
//! The 30 days count from the deletion and not from the file's arrival, because a young snapshot needs old packs.
//!
//! When the rules refuse to delete the last complete snapshot, `restic forget --prune` would go on and delete its data.
//! So they also end the permission to prune, and restore what was deleted under it. If packs are deleted while no index
//! file is, the index names missing data, and the computer *needs repair*.

use super::accounts::load_calling_computer;
use super::files::{into_effects, quota_charge, remove_from_deleted_index, undelete_file};
use super::rights::{load_active_computer, load_computer, requires_right_on_computer};
use super::rows::{self, ComputerRow, FileContent, FileKind, FileName, FileRow, PruneDeletions, RepositoryDamage};
use super::snapshots::last_complete_snapshot;
use crate::base::id::ActorId;
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::images;
use crate::clinic::images::RESTORABLE_MS;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_6, LEVEL_7, LEVEL_8, level};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult, prefix};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult};
use crate::ops::backup;
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use minicbor::{Decode, Encode};

/// The longest time for which one command allows pruning.
pub const PRUNING_MS_MAX: u32 = 60 * 60 * 1_000;
/// The most files that one log entry undeletes. It is limited because bookings wait behind that entry.
const UNDELETED_FILES_MAX: usize = 256;
/// The most files that one log entry drops.
const EXPIRED_FILES_MAX: usize = 64;

/// An operator opens a pruning window, in which restic may delete files.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AllowPruning {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The window's length from now. 0 closes the window.
    #[n(1)]
    pub for_ms: u32,
}

impl Rule for AllowPruning {
    requires_right_on_computer!(Action::ChangeState);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.for_ms <= PRUNING_MS_MAX, Field::Period)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut row = load_active_computer(context.view, &self.computer)?;
        let until = ClusterTime::saturating_from_millis(context.now.millis().saturating_add(self.for_ms.into()));
        if self.for_ms > 0 && !row.may_prune(context.now) && level(context.view)? >= LEVEL_7 {
            if may_have_pruned_needed_data(context.view, &row)? {
                row.damage.get_or_insert(RepositoryDamage::default());
            }
            row.pruning_since = Some(context.now);
        }
        row.pruning_until = (self.for_ms > 0).then_some(until);
        row.pruning_by = (self.for_ms > 0 && level(context.view)? >= LEVEL_8).then_some(context.actor.id);
        let mut edit = Edit::new(context.view);
        if self.for_ms > 0 && level(context.view)? >= LEVEL_6 {
            // Record missing packs as damage before `deletions` is reset: they stay missing whatever restic deletes next.
            if row.missing_pack_count() > 0 {
                row.damage.get_or_insert(RepositoryDamage { files: row.missing_pack_count(), replace_below: None });
            }
            row.deletions = None;
            announce_in_edit(context, &mut edit, SensitiveKind::PruningAllowed)?;
        }
        if let Some(damage) = row.damage.as_mut().filter(|_| self.for_ms > 0) {
            damage.replace_below = Some(row.next_number);
        }
        clear_damage_if_repaired(context.view, &mut row)?;
        edit.put(rows::computer_row_key(&row.name), &row);
        Ok(Effects::changed(1, edit.into_changes()))
    }
}

pub(crate) fn cancel_pruning_by(context: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in rows::computers(edit)? {
        if row.pruning_by == Some(author) && row.may_prune(context.now) {
            edit.put(rows::computer_row_key(&row.name), &ComputerRow { pruning_until: None, ..row });
        }
    }
    Ok(())
}

/// Clears the damage once restic has deleted every index file that may reference a lost pack.
fn clear_damage_if_repaired(view: &dyn View, row: &mut ComputerRow) -> ViewResult {
    if let Some(below) = row.damage.and_then(|damage| damage.replace_below)
        && rows::undeleted_file_times(view, row.id, FileKind::Index, 0..below, 1)?.is_empty()
    {
        (row.damage, row.intact_index_from, row.repaired_from) = (None, below, row.next_number);
    }
    Ok(())
}

/// restic deletes a file. A lock file needs no pruning window, and is dropped at once.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeleteBackupFile {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    #[n(1)]
    pub file: FileName,
}

impl Rule for DeleteBackupFile {
    requires_right_on_computer!(Action::Revoke);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut computer = load_calling_computer(context, &self.computer)?;
        let mut edit = Edit::new(context.view);
        let FileName { kind, .. } = self.file;
        let is_pruning_without_permission = kind != FileKind::Lock && !computer.may_prune(context.now);
        reject_if(kind == FileKind::Config || is_pruning_without_permission, Rejection::AppendOnly)?;
        let in_use = rows::backup_file(context.view, computer.id, self.file)?.filter(|row| row.deleted_at.is_none());
        let Some(row) = in_use else { return Ok(Effects::unaudited(edit.into_changes())) };
        if kind == FileKind::Lock {
            delete_file_permanently(&mut edit, &mut computer, self.file)?;
            return Ok(into_effects(kind, edit));
        }
        if level(context.view)? >= LEVEL_6 {
            if kind == FileKind::Snapshot
                && last_complete_snapshot(context.view, &computer, 0..u64::MAX)?
                    .is_some_and(|last| last.number == row.number)
            {
                return refuse_and_undo_pruning(context, computer);
            }
            track_pruned_file(context.view, &mut computer, kind, row.number)?;
        }
        computer.deleted_files = computer.deleted_files.saturating_add(1);
        computer.deleted_bytes = computer.deleted_bytes.saturating_add(quota_charge(kind, row.bytes));
        remove_from_in_use_index(&mut edit, &computer, kind, &row);
        edit.put(rows::deleted_index_key(computer.id, context.now, row.number), &self.file);
        edit.put(rows::file_row_key(computer.id, self.file), &FileRow { deleted_at: Some(context.now), ..row });
        clear_damage_if_repaired(&edit, &mut computer)?;
        edit.put(rows::computer_row_key(&computer.name), &computer);
        Ok(into_effects(kind, edit))
    }
}

/// Rejects the deletion of the last complete snapshot, and undoes the pruning. `restic forget --prune` would continue after a
/// plain rejection, and delete that snapshot's data.
fn refuse_and_undo_pruning(context: &RuleContext<'_>, mut computer: ComputerRow) -> RuleResult {
    reject_if(level(context.view)? < LEVEL_7, Rejection::AppendOnly)?;
    let mut edit = Edit::new(context.view);
    (computer.pruning_until, computer.undoing_since) = (None, computer.undoing_since.or(computer.pruning_since));
    announce_in_edit(context, &mut edit, SensitiveKind::PruningUndone)?;
    Ok(Effects { refusal: Some(Rejection::AppendOnly), ..continue_prune_undo(edit, computer)? })
}

/// Undeletes the next batch of files. [`ExpireBackupFiles`] continues with the files that do not fit one log entry.
fn continue_prune_undo(mut edit: Edit<'_>, mut computer: ComputerRow) -> RuleResult {
    if let Some(since) = computer.undoing_since
        && (undelete_files_since(&mut edit, &mut computer, since)? as usize) < UNDELETED_FILES_MAX
    {
        computer.undoing_since = None;
    }
    edit.put(rows::computer_row_key(&computer.name), &computer);
    Ok(Effects::changed(0, edit.into_changes()))
}

/// Undeletes files newest first. restic deletes snapshots, then the index, then packs, so no snapshot returns before its data.
fn undelete_files_since(edit: &mut Edit<'_>, computer: &mut ComputerRow, since: ClusterTime) -> ViewResult<u32> {
    let mut restored = 0;
    for file in newest_deleted_files(edit, computer, since)? {
        let row = rows::backup_file(edit, computer.id, file)?;
        undelete_file(edit, computer, file, row.ok_or(ViewFault::Row { prefix: prefix::REPOSITORY_DELETED.byte() })?);
        restored += 1;
    }
    Ok(restored)
}

/// Lists as many files as one log entry can undelete.
fn newest_deleted_files(view: &dyn View, computer: &ComputerRow, since: ClusterTime) -> ViewResult<Vec<FileName>> {
    rows::deleted_files_during(view, computer.id, since..ClusterTime::MAX, Order::Descending, UNDELETED_FILES_MAX)
}

/// Whether restic has pruned below format level 7, at a time when it may have tried to forget the last complete snapshot.
pub(super) fn may_have_pruned_needed_data(view: &dyn View, row: &ComputerRow) -> ViewResult<bool> {
    let is_unguarded = row.pruning_since.is_none() && row.deleted_files > 0;
    let Some(last) = last_complete_snapshot(view, row, 0..u64::MAX)?.filter(|_| is_unguarded) else { return Ok(false) };
    let later =
        rows::undeleted_file_times(view, row.id, FileKind::Snapshot, last.number + 1..u64::MAX, UNDELETED_FILES_MAX)?;
    let Some(since) = later.last() else { return Ok(false) };
    let deleted = newest_deleted_files(view, row, *since)?;
    Ok(deleted.iter().any(|file| matches!(file.kind, FileKind::Index | FileKind::Pack)))
}

/// Tracks whether restic's index may reference a deleted pack.
fn track_pruned_file(view: &dyn View, computer: &mut ComputerRow, kind: FileKind, number: u64) -> ViewResult {
    match kind {
        FileKind::Index => computer.deletions = Some(PruneDeletions::Index),
        // A pack that arrived after the last index file is not in any index.
        FileKind::Pack
            if computer.deletions != Some(PruneDeletions::Index)
                && !rows::undeleted_file_times(view, computer.id, FileKind::Index, number..u64::MAX, 1)?.is_empty() =>
        {
            computer.deletions = Some(PruneDeletions::OnlyPacks(computer.missing_pack_count().saturating_add(1)));
        }
        _ => {}
    }
    Ok(())
}

fn remove_from_in_use_index(edit: &mut Edit<'_>, computer: &ComputerRow, kind: FileKind, row: &FileRow) {
    if kind != FileKind::Pack {
        edit.delete(rows::in_use_index_key(computer.id, kind, row.number));
    }
}

/// Deletes a file's rows permanently. The garbage collection in `images` then deletes its chunks.
pub(super) fn delete_file_permanently(edit: &mut Edit<'_>, computer: &mut ComputerRow, file: FileName) -> ViewResult {
    let Some(row) = rows::backup_file(edit, computer.id, file)? else { return Ok(()) };
    if let FileContent::Chunks(upload) = row.content {
        edit.write(images::discard_upload(edit, upload)?);
        edit.delete(rows::arrival_row_key(computer.id, row.number));
    }
    remove_from_in_use_index(edit, computer, file.kind, &row);
    remove_from_deleted_index(edit, computer, file.kind, &row);
    edit.delete(rows::file_row_key(computer.id, file));
    computer.used_bytes = computer.used_bytes.saturating_sub(quota_charge(file.kind, row.bytes));
    Ok(())
}

/// An operator undoes a computer's removal and recent deletions of its files. This also closes the pruning window. The outcome's
/// version is the number of undeleted files.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RestoreDeleted {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// Only files that were deleted at this time or later are restored.
    #[n(1)]
    pub since: ClusterTime,
}

impl Rule for RestoreDeleted {
    requires_right_on_computer!(Action::Restore);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let before = load_computer(context.view, &self.computer)?;
        let mut edit = Edit::new(context.view);
        let at = expiry_reference_time(context.view, context.now)?;
        reject_if(is_past_restore_window(&before, at), Rejection::Unknown { what: ObjectKind::Computer })?;
        let mut computer = ComputerRow { removed_at: None, pruning_until: None, ..before.clone() };
        let restored = undelete_files_since(&mut edit, &mut computer, self.since.max(restore_window_start(at)))?;
        if computer == before {
            return Ok(Effects::unchanged(0));
        }
        edit.put(rows::computer_row_key(&computer.name), &computer);
        Ok(Effects::changed(restored, edit.into_changes()))
    }
}

/// Returns the time against which deleted files expire. It is zero for 30 days after a cluster restore, so that files restored
/// from an old disk do not expire before an operator can undelete them.
fn expiry_reference_time(view: &dyn View, at: ClusterTime) -> ViewResult<ClusterTime> {
    let is_recent = backup::last_restored_at(view)?.is_some_and(|restored| at < rows::restorable_until(restored));
    Ok(if is_recent { ClusterTime::default() } else { at })
}

/// Returns the cut-off: files deleted before it can no longer be restored at `at`.
fn restore_window_start(at: ClusterTime) -> ClusterTime {
    ClusterTime::saturating_from_millis(at.millis().saturating_sub(RESTORABLE_MS - 1))
}

fn is_past_restore_window(computer: &ComputerRow, at: ClusterTime) -> bool {
    computer.restorable_until().is_some_and(|until| at >= until)
}

fn expired_files(view: &dyn View, computer: &ComputerRow, at: ClusterTime, limit: usize) -> ViewResult<Vec<FileName>> {
    if !is_past_restore_window(computer, at) {
        let during = ClusterTime::MIN..restore_window_start(at);
        return rows::deleted_files_during(view, computer.id, during, Order::Ascending, limit);
    }
    let mut files = Vec::new();
    for kind in FileKind::ALL {
        if files.len() < limit {
            let page = rows::backup_files(view, computer.id, kind, None, limit - files.len())?;
            files.extend(page.into_iter().map(|(file, _)| file));
        }
    }
    Ok(files)
}

/// Whether [`ExpireBackupFiles`] would change anything at this time.
///
/// # Errors
/// The rows cannot be read.
pub fn is_expiry_due(view: &dyn View, computer: &ComputerRow, at: ClusterTime) -> ViewResult<bool> {
    let at = expiry_reference_time(view, at)?;
    Ok(computer.undoing_since.is_some()
        || is_past_restore_window(computer, at)
        || computer.deleted_files > 0 && !expired_files(view, computer, at, 1)?.is_empty())
}

/// Drops a batch of files that were deleted at least 30 days ago. A removed computer's row is deleted with its last file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExpireBackupFiles {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
}

impl Rule for ExpireBackupFiles {
    requires_right_on_computer!(Action::Expire);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut computer = load_computer(context.view, &self.computer)?;
        let mut edit = Edit::new(context.view);
        if computer.undoing_since.is_some() {
            return continue_prune_undo(edit, computer);
        }
        let at = expiry_reference_time(context.view, context.now)?;
        let files = expired_files(context.view, &computer, at, EXPIRED_FILES_MAX)?;
        if !files.is_empty() && level(context.view)? >= LEVEL_7 && may_have_pruned_needed_data(context.view, &computer)?
        {
            computer.damage.get_or_insert(RepositoryDamage::default());
        }
        for file in &files {
            delete_file_permanently(&mut edit, &mut computer, *file)?;
        }
        if is_past_restore_window(&computer, at) && files.len() < EXPIRED_FILES_MAX {
            edit.delete(rows::computer_row_key(&computer.name));
            edit.delete(rows::copy_progress_row_key(computer.id));
        } else if files.is_empty() {
            return Ok(Effects::unchanged(0));
        } else {
            edit.put(rows::computer_row_key(&computer.name), &computer);
        }
        Ok(Effects::changed(0, edit.into_changes()))
    }
}
