//! Changes that the clinic must hear of: those with which an operator could take over a manager's login or hide that, and
//! the steps of a key rotation and of an erasure, who gets or ends a computer's backups, the use of the door, and the
//! access of programs.
//!
//! The entry that makes such a change also queues its announcement, so no later command can get in between.

use super::outbox::enqueue;
use super::rows::{self, Notice};
use crate::level::{LEVEL_5, level};
use crate::row::{Edit, delete, put};
use crate::rule::Case;
use crate::terms::Role;
use crate::time::ClusterTime;
use crate::view::{Changes, ViewFault};
use minicbor::{Decode, Encode};

/// The rows only feed `plantao events`. The audit trail is the lasting record.
const KEPT: u64 = 100;
/// Bounds the rows that one change of the mail settings writes.
const COPIES_MAX: usize = 20;

/// One change that the clinic must hear of. It names no person.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SensitiveChange {
    /// From 1 on, without gaps.
    #[n(0)]
    pub number: u64,
    /// The time of its entry in the audit trail.
    #[n(1)]
    pub at: ClusterTime,
    /// What changed.
    #[n(2)]
    pub kind: Sensitive,
    /// The role of the actor.
    #[n(3)]
    pub by: Role,
}

/// The kinds of sensitive changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Sensitive {
    /// A manager's access was ended.
    #[n(0)]
    ManagerEnded,
    /// A manager's password and app were reset.
    #[n(1)]
    ManagerReset,
    /// The server, its login, the sender or the recipients changed.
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
    /// A rotation without the paper or the stick waits. Repeated daily.
    #[n(7)]
    RotationWaits,
    /// Somebody cancelled it.
    #[n(8)]
    RotationCancelled,
    /// The new keys are in use.
    #[n(9)]
    KeysRotated,
    /// The officer asked for an erasure.
    #[n(10)]
    ErasureRequested,
    /// A confirmed erasure waits. Repeated daily.
    #[n(11)]
    ErasureWaits,
    /// A person or a change cancelled it.
    #[n(12)]
    ErasureCancelled,
    /// There is a new erasure list, which the e-mail carries.
    #[n(13)]
    ErasuresListed,
    /// An operator asked for the passwords of a computer's backups.
    #[n(14)]
    HandoverAsked,
    /// The operator got them.
    #[n(15)]
    HandedOver,
    /// A computer's backups will be deleted in 30 days.
    #[n(16)]
    ComputerRemoved,
    /// An operator lets restic delete a computer's backups.
    #[n(17)]
    PruningAllowed,
    /// An operator opened the door, or gave it another name or port.
    #[n(18)]
    DoorOpened,
    /// An operator closed it.
    #[n(19)]
    DoorClosed,
    /// The first browser of a unit came through it in an outage.
    #[n(20)]
    DoorUsed,
    /// A manager asked for a program, a new secret or a wider right.
    #[n(21)]
    ProgramProposed,
    /// A second person agreed.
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

/// As [`announce`], after the changes of `rows`.
pub(crate) fn announce_in(case: &Case<'_>, rows: &mut Edit<'_>, kind: Sensitive) -> Result<(), ViewFault> {
    let mut changes = Changes::new();
    announce(&Case { view: rows, ..*case }, &mut changes, kind)?;
    rows.write(changes);
    Ok(())
}

/// Records the change, and queues its e-mail for the recipients that the rows have before this entry.
pub(crate) fn announce(case: &Case<'_>, changes: &mut Changes, kind: Sensitive) -> Result<(), ViewFault> {
    if level(case.view)? < LEVEL_5 {
        return Ok(());
    }
    let number = rows::sensitive_changes(case.view, 1)?.first().map_or(1, |last| last.number.saturating_add(1));
    let change = SensitiveChange { number, at: case.at, kind, by: case.actor.role };
    put(changes, rows::sensitive_change_key(number), &change);
    if number > KEPT {
        delete(changes, rows::sensitive_change_key(number - KEPT));
    }
    let mail = rows::mail(case.view)?;
    if mail.server.is_empty() {
        return Ok(());
    }
    let id = format!("change-{number}.{}", case.at.millis());
    let mut notices = vec![Notice { id, at: case.at, change: Some(change), ..Notice::default() }];
    if matches!(kind, Sensitive::MailChanged | Sensitive::MailEnded) {
        // Otherwise a quick change of the settings would divert an announcement that still waits.
        let waiting = rows::outbox(case.view)?.into_iter();
        let diverted = waiting.filter(|notice| notice.change.is_some() && notice.former_mail.is_none());
        notices
            .extend(diverted.take(COPIES_MAX).map(|notice| Notice { id: format!("{}.{number}", notice.id), ..notice }));
        for notice in &mut notices {
            notice.former_mail = Some(Box::new(mail.clone()));
        }
    }
    enqueue(case.view, changes, &notices)
}
