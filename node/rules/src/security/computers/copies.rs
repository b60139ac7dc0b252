//! Tracks how much of a repository is stored at two sites, and records files that no site has.

use super::deletion::delete_file_permanently;
use super::rights::{load_computer, requires_right_on_computer};
use super::rows::{self, CopyProgress, FileArrival, FileKind, RepositoryDamage};
use crate::base::id::ComputerId;
use crate::base::view::View;
use crate::clinic::images::rows::ChunkDirectoryRef;
use crate::clinic::images::{ChunkHolders, CopyCounts, SITES_MIN};
use crate::model::audit_entry::Action;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, ViewResult, read};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// The most files whose receipts one log entry checks.
const FILES_PER_COUNT_MAX: usize = 256;
/// The most files that one log entry declares lost.
pub const LOST_FILES_MAX: usize = 64;

/// Returns how far the repository is stored at two sites. After the loss of a store, the count starts again from zero.
pub(super) fn copy_progress(view: &dyn View, holders: &ChunkHolders, computer: ComputerId) -> ViewResult<CopyProgress> {
    let counts = |store: &ChunkDirectoryRef| {
        holders.by_node.get(&store.node).is_some_and(|holder| holder.incarnation == store.incarnation)
    };
    let row = read::<CopyProgress>(view, &rows::copy_progress_row_key(computer))?;
    Ok(row.filter(|row| row.stores.iter().all(counts)).unwrap_or_default())
}

/// Returns a file number below which every file has reached two sites, though a store may have been lost since.
///
/// # Errors
/// The rows cannot be read.
pub fn replicated_file_number_end(view: &dyn View, computer: ComputerId) -> ViewResult<u64> {
    Ok(read::<CopyProgress>(view, &rows::copy_progress_row_key(computer))?.map_or(0, |row| row.below))
}

/// Lists up to `limit` files, starting with the first that is not known to be at two sites.
///
/// # Errors
/// The rows cannot be read.
pub fn files_awaiting_copy(
    view: &dyn View,
    holders: &ChunkHolders,
    computer: ComputerId,
    limit: usize,
) -> ViewResult<Vec<FileArrival>> {
    rows::file_arrivals(view, computer, copy_progress(view, holders, computer)?.below, limit)
}

/// Whether the file is at two sites, so that [`NoteBackupCopied`] would advance past it.
///
/// # Errors
/// The rows cannot be read.
pub fn is_at_two_sites(view: &dyn View, holders: &ChunkHolders, file: &FileArrival) -> ViewResult<bool> {
    Ok(CopyCounts::read_for(view, holders, file.upload)?.sites >= SITES_MIN)
}

/// Advances the count of files that are at two sites, by checking the next files' receipts. The leader proposes it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteBackupCopied {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
}

impl Rule for NoteBackupCopied {
    requires_right_on_computer!(Action::NoteCopies);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let computer = load_computer(context.view, &self.computer)?.id;
        let holders = ChunkHolders::read(context.view)?;
        let mut last = None;
        for file in files_awaiting_copy(context.view, &holders, computer, FILES_PER_COUNT_MAX)? {
            if !is_at_two_sites(context.view, &holders, &file)? {
                break;
            }
            last = Some(file);
        }
        let mut edit = Edit::new(context.view);
        if let Some(FileArrival { number, arrived_bytes, .. }) = last {
            let by_node = holders.by_node.iter();
            let stores = by_node.map(|(&node, holder)| ChunkDirectoryRef { node, incarnation: holder.incarnation });
            let row = CopyProgress { below: number.saturating_add(1), arrived_bytes, stores: stores.collect() };
            edit.put(rows::copy_progress_row_key(computer), &row);
        }
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// Declares files lost, after the leader has asked every member and none has them intact. The files are dropped from the
/// repository, so that restic sees that they are missing.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteBackupLost {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The lost files' arrival numbers.
    #[n(1)]
    pub numbers: Vec<u64>,
}

impl Rule for NoteBackupLost {
    requires_right_on_computer!(Action::Expire);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.numbers.len() <= LOST_FILES_MAX, Field::Chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut computer = load_computer(context.view, &self.computer)?;
        let mut edit = Edit::new(context.view);
        let mut lost = 0;
        for number in &self.numbers {
            let Some(FileArrival { file, .. }) = read(&edit, &rows::arrival_row_key(computer.id, *number))? else {
                continue;
            };
            delete_file_permanently(&mut edit, &mut computer, file)?;
            lost += 1;
            // A lost snapshot is no damage, because no other file references it. A lost file that was already deleted does count,
            // because an undo would bring back the files that reference it.
            if file.kind != FileKind::Snapshot {
                let files = computer.damage.map_or(0, |damage| damage.files).saturating_add(1);
                computer.damage = Some(RepositoryDamage { files, replace_below: None });
            }
        }
        if lost == 0 {
            return Ok(Effects::unchanged(0));
        }
        edit.put(rows::computer_row_key(&computer.name), &computer);
        Ok(Effects::changed(lost, edit.into_changes()))
    }
}
