//! Changes that must be announced to the clinic: those with which an operator could take over a manager's login or hide a
//! takeover, the steps of a key rotation or an erasure, access to or deletion of a computer's backups, use of the gateway, and
//! the access of programs.
//!
//! The entry that makes such a change also queues its announcement, so no later command can get in between.
//!
//! A change of the mail settings is announced through the former server, because the new one may accept the message and
//! discard it. Server and login change only together, so an operator cannot send the stored password to another server.

use super::outbox::enqueue_notices;
use super::rows::{self, Notice};
use crate::base::time::ClusterTime;
use crate::base::view::Changes;
use crate::model::level::{LEVEL_5, level};
use crate::model::row::{Edit, ViewResult, delete, put};
use crate::model::rule::RuleContext;
use crate::model::values::Role;
use minicbor::{Decode, Encode};

/// Only this many rows are kept, because they only feed `plantao events`. The audit trail is the lasting record.
const CHANGES_KEPT: u64 = 100;
/// Bounds the rows that one change of the mail settings writes.
const COPIES_MAX: usize = 20;

/// One change that must be announced to the clinic. It names no person.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SensitiveChange {
    /// Counts from 1, without gaps.
    #[n(0)]
    pub number: u64,
    /// The time of the change's entry in the audit trail.
    #[n(1)]
    pub at: ClusterTime,
    #[n(2)]
    pub kind: SensitiveKind,
    /// The role of the actor.
    #[n(3)]
    pub by: Role,
}

/// The kinds of sensitive changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum SensitiveKind {
    /// A manager's access was ended.
    #[n(0)]
    ManagerEnded,
    /// A manager's password and authenticator app were reset.
    #[n(1)]
    ManagerReset,
    /// The mail server, its login, the sender or the recipients changed.
    #[n(2)]
    MailChanged,
    /// E-mail was turned off.
    #[n(3)]
    MailEnded,
    /// Somebody's roles or units changed at their own request.
    #[n(4)]
    OwnDutiesChanged,
    /// The roles or units of a manager changed, or a person became one.
    #[n(5)]
    ManagerDutiesChanged,
    /// An operator asked for new keys.
    #[n(6)]
    RotationProposed,
    /// A key rotation without the recovery key or the CA drive is in its waiting period. Repeated daily.
    #[n(7)]
    RotationWaits,
    /// Somebody cancelled the key rotation.
    #[n(8)]
    RotationCancelled,
    /// The new keys are in use.
    #[n(9)]
    KeysRotated,
    /// The data protection officer requested an erasure.
    #[n(10)]
    ErasureRequested,
    /// A confirmed erasure is in its waiting period. Repeated daily.
    #[n(11)]
    ErasureWaits,
    /// A person, or another change, cancelled the erasure.
    #[n(12)]
    ErasureCancelled,
    /// There is a new erasure list, which the e-mail carries.
    #[n(13)]
    ErasuresListed,
    /// An operator asked for the passwords of a computer's backups.
    #[n(14)]
    HandoverAsked,
    /// The operator received the passwords of a computer's backups.
    #[n(15)]
    HandedOver,
    /// A computer's backups will be deleted in 30 days.
    #[n(16)]
    ComputerRemoved,
    /// An operator lets restic delete a computer's backups.
    #[n(17)]
    PruningAllowed,
    /// An operator turned the gateway on, or changed its name or port.
    #[n(18)]
    GatewayEnabled,
    /// An operator turned the gateway off.
    #[n(19)]
    GatewayDisabled,
    /// A unit's first browser connected through the gateway during an outage.
    #[n(20)]
    GatewayUsed,
    /// A manager asked for a program, a new secret or a wider right.
    #[n(21)]
    ProgramProposed,
    /// A second person confirmed the request for a program.
    #[n(22)]
    ProgramConfirmed,
    /// A program's access was ended.
    #[n(23)]
    ProgramEnded,
    /// A computer tried to delete its last complete backup.
    #[n(24)]
    PruningUndone,
    /// A manager has extended a unit's provisional work.
    #[n(25)]
    WorkExtended,
    /// A learner has taken the vote of a silent voter.
    #[n(26)]
    VoteMoved,
    /// A manager's new link will work after a wait, because no manager can confirm it. Repeated daily.
    #[n(27)]
    ManagerWaits,
    /// The recovery key has confirmed a manager.
    #[n(28)]
    ManagerVouched,
}

/// Like [`announce_sensitive_change`], but reads from and writes to `rows`, so it sees their pending changes.
pub(crate) fn announce_in_edit(context: &RuleContext<'_>, rows: &mut Edit<'_>, kind: SensitiveKind) -> ViewResult {
    let mut changes = Changes::new();
    announce_sensitive_change(&RuleContext { view: rows, ..*context }, &mut changes, kind)?;
    rows.write(changes);
    Ok(())
}

/// Records the change, and queues its e-mail for the recipients that the rows have before this entry.
pub(crate) fn announce_sensitive_change(
    context: &RuleContext<'_>,
    changes: &mut Changes,
    kind: SensitiveKind,
) -> ViewResult {
    if level(context.view)? < LEVEL_5 {
        return Ok(());
    }
    let number = rows::sensitive_changes(context.view, 1)?.first().map_or(1, |last| last.number.saturating_add(1));
    let change = SensitiveChange { number, at: context.now, kind, by: context.actor.role };
    put(changes, rows::sensitive_change_row_key(number), &change);
    if number > CHANGES_KEPT {
        delete(changes, rows::sensitive_change_row_key(number - CHANGES_KEPT));
    }
    let mail = rows::mail_settings(context.view)?;
    if mail.server.is_empty() {
        return Ok(());
    }
    let id = format!("change-{number}.{}", context.now.millis());
    let mut notices = vec![Notice { id, at: context.now, change: Some(change), ..Notice::default() }];
    if matches!(kind, SensitiveKind::MailChanged | SensitiveKind::MailEnded) {
        // Waiting announcements are copied to the old recipients. Otherwise a quick change of the settings would divert them.
        let waiting = rows::unsent_notices(context.view)?.into_iter();
        let diverted = waiting.filter(|notice| notice.change.is_some() && notice.former_mail.is_none());
        notices
            .extend(diverted.take(COPIES_MAX).map(|notice| Notice { id: format!("{}.{number}", notice.id), ..notice }));
        for notice in &mut notices {
            notice.former_mail = Some(Box::new(mail.clone()));
        }
    }
    enqueue_notices(context.view, changes, &notices)
}
