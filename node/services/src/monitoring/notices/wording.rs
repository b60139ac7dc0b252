//! Writes the subject and body of the notices that the rules queued.
//!
//! The state machine has no message texts, so such a notice holds only the kind of change, its time and the actor's role. A
//! notice of changed mail settings also carries the former settings, with their password, until it leaves the queue.

use plantao_domain::notices::{Notice, Sensitive};
use plantao_domain::{ClusterTime, Role};
use plantao_node_data::requests::Requests;
use plantao_node_store::chunks::zone::Zone;
use plantao_text::notices as say;

/// The notice with its subject and body.
pub(crate) fn written(notice: Notice, zone: &Zone) -> Notice {
    let Some(change) = notice.change else { return notice };
    let at = moment(zone, change.at);
    let by = match change.by {
        Role::Operator => say::BY_OPERATOR,
        Role::Dpo => say::BY_OFFICER,
        _ => say::BY_MANAGER,
    };
    let (subject, body) = match change.kind {
        Sensitive::ManagerEnded => say::sensitive_change(say::MANAGER_ENDED, by, &at),
        Sensitive::ManagerReset => say::sensitive_change(say::MANAGER_RESET, by, &at),
        Sensitive::OwnDutiesChanged => say::sensitive_change(say::OWN_DUTIES_CHANGED, by, &at),
        Sensitive::ManagerDutiesChanged => say::sensitive_change(say::MANAGER_DUTIES_CHANGED, by, &at),
        Sensitive::MailChanged => say::sensitive_change(say::MAIL_CHANGED, by, &at),
        Sensitive::MailEnded => say::sensitive_change(say::MAIL_ENDED, by, &at),
        Sensitive::RotationProposed => say::step(say::ROTATION_PROPOSED, &at),
        Sensitive::RotationWaits => say::step(say::ROTATION_WAITS, &at),
        Sensitive::RotationCancelled => say::step(say::ROTATION_CANCELLED, &at),
        Sensitive::KeysRotated => say::step(say::KEYS_ROTATED, &at),
        Sensitive::ErasureRequested => say::step(say::ERASURE_REQUESTED, &at),
        Sensitive::ErasureWaits => say::step(say::ERASURE_WAITS, &at),
        Sensitive::ErasureCancelled => say::step(say::ERASURE_CANCELLED, &at),
        Sensitive::ErasuresListed => say::step(say::ERASURES_LISTED, &at),
        Sensitive::HandoverAsked => say::step(say::HANDOVER_ASKED, &at),
        Sensitive::HandedOver => say::step(say::HANDED_OVER, &at),
        Sensitive::ComputerRemoved => say::step(say::COMPUTER_REMOVED, &at),
        Sensitive::PruningAllowed => say::step(say::PRUNING_ALLOWED, &at),
        Sensitive::PruningUndone => say::step(say::PRUNING_UNDONE, &at),
        Sensitive::WorkExtended => say::step(say::WORK_EXTENDED, &at),
        Sensitive::ManagerVouched => say::step(say::MANAGER_VOUCHED, &at),
        Sensitive::ManagerWaits => say::step(say::MANAGER_WAITS, &at),
        Sensitive::VoteMoved => say::step(say::VOTE_MOVED, &at),
        Sensitive::DoorOpened => say::step(say::DOOR_OPENED, &at),
        Sensitive::DoorClosed => say::step(say::DOOR_CLOSED, &at),
        Sensitive::DoorUsed => say::step(say::DOOR_USED, &at),
        Sensitive::ProgramProposed => say::step(say::PROGRAM_PROPOSED, &at),
        Sensitive::ProgramConfirmed => say::step(say::PROGRAM_CONFIRMED, &at),
        Sensitive::ProgramEnded => say::step(say::PROGRAM_ENDED, &at),
    };
    Notice { subject, body, ..notice }
}

/// The signed erasure list, for the notice that announces it.
pub(super) fn attachment(notice: &Notice, requests: &Requests) -> Option<String> {
    notice.change.filter(|change| change.kind == Sensitive::ErasuresListed)?;
    Some(requests.signed_erasure_list().ok()??.text())
}

pub(super) fn moment(zone: &Zone, time: ClusterTime) -> String {
    zone.local(time).strftime("%d/%m/%Y às %H:%M").to_string()
}
