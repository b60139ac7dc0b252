//! Tracks which installation of the backup script makes a computer's backups. After a move to a new computer, the old one may
//! keep backing up under the same name, and a restore must not return the old computer's files.

use super::accounts::{load_calling_computer, save_computer};
use super::rights::right_on_computer;
use super::rows::ComputerRow;
use crate::base::view::View;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_8, level};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// Records a new installation of the script, or that another installation has reported a backup.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteInstallation {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The installation whose backups count from now on. `None` records that a second installation is writing.
    #[n(1)]
    pub installation: Option<u64>,
}

/// Whether the cluster records installations.
///
/// # Errors
/// The rows cannot be read.
pub fn can_record_installations(view: &dyn View) -> ViewResult<bool> {
    Ok(level(view)? >= LEVEL_8)
}

impl Rule for NoteInstallation {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_computer(view, &self.computer, if self.installation.is_some() { Action::Commit } else { Action::Hold })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_calling_computer(context, &self.computer)?;
        let installation = self.installation.or(row.installation);
        let second_writer_at = self.installation.is_none().then_some(context.now);
        Ok(save_computer(&row, &ComputerRow { installation, second_writer_at, ..row.clone() }))
    }
}
