//! Events of a backup copy: an update, a check, a failed backup, or its disk being plugged in or unplugged.

use super::commands::{check_backup_copy_content, check_path};
use super::rows::{self, COPIES_MAX, CopyCheckSummary, CopyContent, CopyMedium, CopyRow};
use crate::base::id::CopyId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_6, LEVEL_8, level};
use crate::model::limits::{check_not_nil, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::ops::members::rows::cluster;
use minicbor::{Decode, Encode};

/// A copy's name must fit on a sticker.
pub const COPY_NAME_BYTES_MAX: usize = 64;

/// Reports an event of a backup copy. The sender is an operator or the backup service on a node's server.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReportCopy {
    #[n(0)]
    pub copy: CopyId,
    #[n(1)]
    pub event: CopyEvent,
    /// Set when a node reports for its backup service, which may neither register nor confirm a disk.
    #[n(2)]
    pub is_unattended: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum CopyEvent {
    /// A backup has brought the copy up to date.
    #[n(0)]
    BackedUp(#[n(0)] CopyContent, #[n(1)] CopyMedium),
    /// The backup failed with this error code. The message is not stored, because a remote server may have written it.
    #[n(1)]
    Failed(#[n(0)] u32),
    /// The copy's disk was plugged into the proposing node's server.
    #[n(2)]
    PluggedIn,
    /// The copy's disk was unplugged from the proposing node's server.
    #[n(3)]
    Unplugged,
    /// A backup or a check has finished, and no damage remains.
    #[n(4)]
    Checked(#[n(0)] CopyCheck),
    /// The copy's disk is plugged into an operator's computer again.
    #[n(5)]
    Reconnected,
}

/// The result of verifying a copy during a backup or a check.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyCheck {
    /// Every file was read at most this many milliseconds ago.
    #[n(0)]
    pub oldest_read_age_ms: u64,
    /// Set if the check included a trial restore from the copy.
    #[n(1)]
    pub trial: Option<TrialRestoreKey>,
    /// The check found damaged files and replaced them.
    #[n(2)]
    pub has_repaired: bool,
}

/// The key that decrypted a copy in a trial restore.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum TrialRestoreKey {
    /// A node's root key. Such a trial does not prove that the printed recovery key works.
    #[n(0)]
    RootKey,
    #[n(1)]
    RecoveryKey,
}

/// Whether the cluster records the checks of its copies.
///
/// # Errors
/// The rows cannot be read.
pub fn can_record_backup_checks(view: &dyn View) -> ViewResult<bool> {
    Ok(level(view)? >= LEVEL_8)
}

impl Rule for ReportCopy {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        // Only nodes have the right `ChangeState`, and only operators have `NoteCopies`.
        let action = if self.is_unattended { Action::ChangeState } else { Action::NoteCopies };
        Ok(Right::new(Module::Cluster, action, Object::Cluster))
    }

    fn required_level(&self) -> u32 {
        match &self.event {
            CopyEvent::BackedUp(_, medium) if medium.name.is_some() || medium.recovery_key_number.is_some() => LEVEL_6,
            CopyEvent::Checked(_) | CopyEvent::Reconnected => LEVEL_8,
            _ => LEVEL_5,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.copy.is_nil()])?;
        let CopyEvent::BackedUp(content, medium) = &self.event else { return Ok(()) };
        check_backup_copy_content(content)?;
        let fits = |name: &String| (1..=COPY_NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control);
        require(medium.name.as_ref().is_none_or(fits), Field::Content)?;
        [&medium.mount_point, &medium.volume, &medium.folder].into_iter().try_for_each(|path| check_path(path))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let copies = rows::archive_copies(context.view)?;
        let before = copies.iter().find(|(id, _)| *id == self.copy).map(|(_, row)| row);
        let is_here = before.is_some_and(|row| row.plugged_into == Some(context.via));
        let row = match (&self.event, before.cloned()) {
            (CopyEvent::BackedUp(..), None) if copies.len() >= COPIES_MAX => {
                return Err(Rejection::TooManyCopies.into());
            }
            (CopyEvent::BackedUp(content, medium), _) => {
                self.row_after_backup(context, &copies, before, content, medium)?
            }
            (CopyEvent::Failed(code), Some(row)) => CopyRow { failure: Some(*code), ..row },
            (CopyEvent::Checked(check), Some(row)) => {
                reject_if(check.has_used_recovery_key() && self.is_unattended, Rejection::Denied)?;
                CopyRow { checks: Some(check.added_to(row.checks.unwrap_or_default(), context.now)), ..row }
            }
            (CopyEvent::Reconnected, Some(row)) => {
                CopyRow { connected_since: row.connected_since.or(Some(context.now)), ..row }
            }
            (CopyEvent::PluggedIn, Some(row)) if !is_here => {
                CopyRow { plugged_into: Some(context.via), connected_since: Some(context.now), ..row }
            }
            (CopyEvent::Unplugged, Some(row)) if is_here => {
                CopyRow { plugged_into: None, connected_since: None, ..row }
            }
            _ => return Ok(Effects::unchanged(0)),
        };
        Ok(Effects::row(0, rows::archive_copy_row_key(self.copy), &row))
    }
}

impl ReportCopy {
    /// Builds the copy's row after a successful backup. Rejects an unattended backup to a disk that no operator has confirmed.
    fn row_after_backup(
        &self,
        context: &RuleContext<'_>,
        copies: &[(CopyId, CopyRow)],
        before: Option<&CopyRow>,
        content: &CopyContent,
        medium: &CopyMedium,
    ) -> Result<CopyRow, RuleError> {
        let incarnation = cluster(context.view)?.map_or(0, |row| row.incarnation());
        let allows = |row: &CopyRow| row.auto_backup_volume(incarnation) == Some(medium.volume.as_str());
        // An unknown copy id is accepted on a clone of a confirmed disk, which has the same file system UUID.
        let is_confirmed = before.map_or_else(|| copies.iter().any(|(_, row)| allows(row)), allows);
        reject_if(self.is_unattended && !is_confirmed, Rejection::Denied)?;
        let connection = before.and_then(|row| row.medium.as_ref()).map_or(0, |medium| medium.connection);
        let is_here = before.is_some_and(|row| row.plugged_into == Some(context.via));
        let is_same_connection =
            (connection != 0 && connection == medium.connection) || (self.is_unattended && is_here);
        let still_connected = before.filter(|_| is_same_connection);
        let unattended_node = self.is_unattended.then_some(context.via);
        // A report without a name keeps the stored name.
        let name = medium.name.clone().or(before.and_then(CopyRow::name).map(str::to_owned));
        // An earlier trial restore proves nothing about data of another timeline, or under another recovery key.
        let is_continued = |row: &CopyRow| {
            row.confirmed_incarnation == Some(incarnation)
                && row.medium.as_ref().is_some_and(|it| it.recovery_key_number == medium.recovery_key_number)
        };
        let untried = |checks| CopyCheckSummary { trial_restore_at: None, recovery_key_trial_at: None, ..checks };
        Ok(CopyRow {
            checks: before.and_then(|row| if is_continued(row) { row.checks } else { row.checks.map(untried) }),
            medium: Some(CopyMedium { name, ..medium.clone() }),
            confirmed_incarnation: Some(incarnation),
            connected_since: still_connected.and_then(|row| row.connected_since).or(Some(context.now)),
            plugged_into: unattended_node.or(still_connected.and_then(|row| row.plugged_into)),
            ..CopyRow::new(content.clone(), context.now)
        })
    }
}

impl CopyCheck {
    fn has_used_recovery_key(&self) -> bool {
        self.trial == Some(TrialRestoreKey::RecoveryKey)
    }

    /// Returns the summary of a copy's checks, including this check.
    fn added_to(&self, summary: CopyCheckSummary, now: ClusterTime) -> CopyCheckSummary {
        let read_ms = now.millis().saturating_sub_unsigned(self.oldest_read_age_ms);
        CopyCheckSummary {
            read_since: ClusterTime::saturating_from_millis(read_ms).max(summary.read_since),
            trial_restore_at: self.trial.map(|_| now).or(summary.trial_restore_at),
            recovery_key_trial_at: self.has_used_recovery_key().then_some(now).or(summary.recovery_key_trial_at),
            repairs: summary.repairs.saturating_add(self.has_repaired.into()),
        }
    }
}
