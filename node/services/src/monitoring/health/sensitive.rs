//! The events about managers, mail settings, key rotations, erasures, computers and the door. They are no warnings of `status`, because the network is in order.

use crate::monitoring::outages::earlier;
use plantao_domain::notices::Sensitive;
use plantao_domain::rows;
use plantao_node_data::requests::Requests;
use std::collections::BTreeMap;
use std::time::Duration;

const MANAGER_ENDED: u32 = 2343;
const MANAGER_RESET: u32 = 2344;
const MAIL_CHANGED: u32 = 2345;
const DUTIES_CHANGED: u32 = 2349;
const ROTATION: u32 = 2355;
const ERASURE: u32 = 2356;
const COMPUTER: u32 = 2365;
const DOOR: u32 = 2378;
const WORK_EXTENDED: u32 = 2113;
const VOTE_MOVED: u32 = 2114;
const PROGRAM: u32 = 2379;
/// A node that joins or catches up must not report old changes as news.
const RECENT: Duration = Duration::from_secs(3_600);
const READ_MAX: usize = 100;

/// Code and sentence of each recent change, by its number.
pub(super) fn recent(requests: &Requests) -> BTreeMap<u64, (u32, &'static str)> {
    let since = earlier(requests.consensus().time(), RECENT);
    let changes = rows::sensitive_changes(&**requests.state(), READ_MAX).unwrap_or_default();
    let told = |kind| match kind {
        Sensitive::ManagerEnded => (MANAGER_ENDED, "the access of a manager was ended"),
        Sensitive::ManagerReset => (MANAGER_RESET, "a manager's password and authenticator were reset"),
        Sensitive::ManagerVouched => (MANAGER_RESET, "the recovery key has confirmed a manager's login"),
        Sensitive::ManagerWaits => (MANAGER_RESET, "a manager's new link will work after its waiting period"),
        Sensitive::OwnDutiesChanged => (DUTIES_CHANGED, "a person changed their own roles or units"),
        Sensitive::ManagerDutiesChanged => (DUTIES_CHANGED, "the roles or units of a manager were changed"),
        Sensitive::MailChanged => (MAIL_CHANGED, "the mail settings were changed"),
        Sensitive::MailEnded => (MAIL_CHANGED, "e-mail was turned off"),
        Sensitive::RotationProposed => (ROTATION, "an operator proposed a key rotation"),
        Sensitive::RotationWaits => (ROTATION, "a key rotation was confirmed, and its waiting period has begun"),
        Sensitive::RotationCancelled => (ROTATION, "a key rotation was cancelled"),
        Sensitive::KeysRotated => (ROTATION, "the keys were rotated"),
        Sensitive::ErasureRequested => (ERASURE, "an erasure was requested"),
        Sensitive::ErasureWaits => (ERASURE, "an erasure was confirmed, and its waiting period has begun"),
        Sensitive::ErasureCancelled => (ERASURE, "an erasure was cancelled"),
        Sensitive::ErasuresListed => (ERASURE, "the erasure list has changed"),
        Sensitive::HandoverAsked => (COMPUTER, "an operator asked for the passwords of a computer"),
        Sensitive::HandedOver => (COMPUTER, "the passwords of a computer were handed over"),
        Sensitive::ComputerRemoved => (COMPUTER, "a computer was removed"),
        Sensitive::PruningAllowed => (COMPUTER, "an operator let a computer delete its backups"),
        Sensitive::PruningUndone => (COMPUTER, "a computer tried to delete its last complete backup"),
        Sensitive::WorkExtended => (WORK_EXTENDED, "a manager extended a unit's provisional work"),
        Sensitive::VoteMoved => (VOTE_MOVED, "the leader moved a vote to another node"),
        Sensitive::DoorOpened => (DOOR, "an operator opened the gateway"),
        Sensitive::DoorClosed => (DOOR, "an operator closed the gateway"),
        Sensitive::DoorUsed => (DOOR, "the staff of a unit continued working through the gateway"),
        Sensitive::ProgramProposed => (PROGRAM, "a manager asked for the access of a program"),
        Sensitive::ProgramConfirmed => (PROGRAM, "the access of a program was confirmed"),
        Sensitive::ProgramEnded => (PROGRAM, "the access of a program was ended"),
    };
    changes.into_iter().filter(|change| change.at >= since).map(|change| (change.number, told(change.kind))).collect()
}
