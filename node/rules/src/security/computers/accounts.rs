//! Commands that create, change, renew and close a computer's backup account.

use super::rights::{load_active_computer, load_computer, requires_right_on_computer};
use super::rows::{self, BackupAccount, ComputerRow};
use crate::base::id::{ComputerId, UnitId};
use crate::base::view::{Changes, View};
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_content_sizes, check_not_nil, is_valid_name, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::ops::members::rows::cluster;
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use crate::security::rotation::rows::first_unexposed_epoch;
use minicbor::{Decode, Encode};

/// Allows ten computers for each of 50 units, which still fit one page of rows.
pub const COMPUTERS_MAX: usize = 500;
/// A smaller quota almost certainly means that the operator used the wrong unit of measure.
pub const QUOTA_BYTES_MIN: u64 = 1 << 20;
const INTERVAL_MS_MAX: u64 = 366 * 24 * 60 * 60 * 1_000;

/// Rejects a computer whose account is closed or was ended by a key rotation, whatever password it presents.
///
/// # Errors
/// The rows cannot be read.
pub fn check_backup_account_usable(view: &dyn View, row: &ComputerRow) -> ViewResult<Result<(), Rejection>> {
    Ok(if row.removed_at.is_some() {
        Err(Rejection::ComputerRemoved)
    } else if is_account_current(view, &row.account)? {
        Ok(())
    } else {
        Err(Rejection::AccountExpired)
    })
}

pub(super) fn is_account_current(view: &dyn View, account: &BackupAccount) -> ViewResult<bool> {
    let Some(cluster_row) = cluster(view)? else { return Ok(false) };
    Ok((first_unexposed_epoch(view, cluster_row.epoch)?..=cluster_row.epoch).contains(&account.epoch))
}

/// Loads the computer's row, and checks that the command comes from that computer and that its account works.
pub(super) fn load_calling_computer(context: &RuleContext<'_>, computer: &str) -> Result<ComputerRow, RuleError> {
    let row = load_computer(context.view, computer)?;
    reject_if(context.actor != row.actor(), Rejection::Denied)?;
    check_backup_account_usable(context.view, &row)??;
    Ok(row)
}

/// Copies the newest accounts into rows that were restored to an earlier time, and closes any open handover or pruning window. So
/// a password that an operator has revoked stays revoked.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over_accounts(restored: &dyn View, newest: &dyn View) -> ViewResult<Changes> {
    let mut edit = Edit::new(restored);
    for row in rows::computers(restored)? {
        let account = match rows::computer(newest, &row.name)?.filter(|newest_row| newest_row.id == row.id) {
            Some(newest_row) if newest_row.removed_at.is_none() => newest_row.account,
            // The computer was removed since. Its backups are restored, but its account works only after a renewal.
            _ => BackupAccount { epoch: 0, ..row.account.clone() },
        };
        let row = ComputerRow { account, handover: None, pruning_until: None, ..row };
        edit.put(rows::computer_row_key(&row.name), &row);
    }
    Ok(edit.into_changes())
}

/// Writes a computer's row, unless it is unchanged.
pub(super) fn save_computer(before: &ComputerRow, row: &ComputerRow) -> Effects {
    if before == row { Effects::unchanged(1) } else { Effects::row(1, rows::computer_row_key(&row.name), row) }
}

/// Returns the changes that write a computer's row and announce it.
pub(super) fn announced_save(context: &RuleContext<'_>, row: &ComputerRow, kind: SensitiveKind) -> ViewResult<Changes> {
    let mut edit = Edit::new(context.view);
    edit.put(rows::computer_row_key(&row.name), row);
    announce_in_edit(context, &mut edit, kind)?;
    Ok(edit.into_changes())
}

fn check_quota_and_interval(quota_bytes: Option<u64>, interval_ms: Option<u64>) -> Result<(), Rejection> {
    require(quota_bytes.is_none_or(|bytes| bytes >= QUOTA_BYTES_MIN), Field::Quota)?;
    require(interval_ms.is_none_or(|ms| ms <= INTERVAL_MS_MAX), Field::Period)
}

/// Adds a computer. Adding the same name in the same unit again changes nothing, so the computer keeps its passwords.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AddComputer {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// Chosen at random.
    #[n(1)]
    pub id: ComputerId,
    #[n(2)]
    pub unit: UnitId,
    #[n(3)]
    pub account: BackupAccount,
    /// See [`ComputerRow::quota_bytes`].
    #[n(4)]
    pub quota_bytes: u64,
    /// See [`ComputerRow::interval_ms`].
    #[n(5)]
    pub interval_ms: u64,
}

impl Rule for AddComputer {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let id = rows::computer(view, &self.computer)?.map_or(self.id, |row| row.id);
        Ok(Right { unit: Some(self.unit), ..Right::new(Module::Backups, Action::Create, Object::Computer(id)) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(is_valid_name(&self.computer), Field::Slug)?;
        check_not_nil(&[self.id.is_nil()])?;
        check_content_sizes(&[&self.account.secrets])?;
        check_quota_and_interval(Some(self.quota_bytes), Some(self.interval_ms))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let all = rows::computers(context.view)?;
        match all.iter().find(|row| row.name == self.computer || row.id == self.id) {
            Some(row) if row.removed_at.is_some() => return Err(Rejection::ComputerRemoved.into()),
            Some(row) if (&row.name, row.unit) == (&self.computer, self.unit) => return Ok(Effects::unchanged(1)),
            Some(_) => return Err(Rejection::Exists { what: ObjectKind::Computer }.into()),
            None if all.len() >= COMPUTERS_MAX => return Err(Rejection::TooManyComputers.into()),
            None => {}
        }
        directory::rows::unit(context.view, self.unit)?.ok_or(Rejection::Unknown { what: ObjectKind::Unit })?;
        let row = ComputerRow {
            id: self.id,
            name: self.computer.clone(),
            unit: self.unit,
            added_at: context.now,
            account: self.account.clone(),
            quota_bytes: self.quota_bytes,
            interval_ms: self.interval_ms,
            ..ComputerRow::default()
        };
        Ok(Effects::row(1, rows::computer_row_key(&row.name), &row))
    }
}

/// Changes a computer's quota or backup interval. A quota below the current usage rejects new files, but deletes none.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeComputer {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// `None` keeps the current quota.
    #[n(1)]
    pub quota_bytes: Option<u64>,
    /// `None` keeps the current interval.
    #[n(2)]
    pub interval_ms: Option<u64>,
}

impl Rule for ChangeComputer {
    requires_right_on_computer!(Action::Amend);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_quota_and_interval(self.quota_bytes, self.interval_ms)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_active_computer(context.view, &self.computer)?;
        let quota_bytes = self.quota_bytes.unwrap_or(row.quota_bytes);
        let interval_ms = self.interval_ms.unwrap_or(row.interval_ms);
        Ok(save_computer(&row, &ComputerRow { quota_bytes, interval_ms, ..row.clone() }))
    }
}

/// Gives a computer's account a new password.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RenewAccount {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The account's next version. The restic password stays the same.
    #[n(1)]
    pub account: BackupAccount,
}

impl Rule for RenewAccount {
    requires_right_on_computer!(Action::Reset);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.account.secrets])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_active_computer(context.view, &self.computer)?;
        let current = row.account.version;
        reject_if(self.account.version != current.saturating_add(1), Rejection::StaleVersion { current })?;
        // The old password no longer works, so no existing installation of the script does either.
        let account = self.account.clone();

        Ok(save_computer(&row, &ComputerRow { account, installation: None, second_writer_at: None, ..row.clone() }))
    }
}

/// Closes the account. The repository can be restored for 30 days.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RemoveComputer {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
}

impl Rule for RemoveComputer {
    requires_right_on_computer!(Action::Withdraw);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_computer(context.view, &self.computer)?;
        if row.removed_at.is_some() {
            return Ok(Effects::unchanged(1));
        }
        let row = ComputerRow { removed_at: Some(context.now), handover: None, pruning_until: None, ..row };
        Ok(Effects::changed(1, announced_save(context, &row, SensitiveKind::ComputerRemoved)?))
    }
}
