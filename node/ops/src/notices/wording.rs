//! Writes the subject and body of the notices that the rules queued.
//!
//! The state machine has no message texts, so such a notice holds only the kind of change, its time and the actor's role. A
//! notice of changed mail settings also carries the former settings, with their password, until it leaves the queue.

use plantao_messages::notices as say;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::privacy::Privacy;
use plantao_node_rules::ops::notices::{Notice, SensitiveKind};
use plantao_node_rules::{ClusterTime, Role};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;

/// The notice with its subject and body.
pub(crate) fn with_subject_and_body(notice: Notice, zone: &CalendarZone) -> Notice {
    let Some(change) = notice.change else { return notice };
    let at = format_time(zone, change.at);
    let by = match change.by {
        Role::Operator => say::BY_OPERATOR,
        Role::Dpo => say::BY_OFFICER,
        _ => say::BY_MANAGER,
    };
    let (subject, body) = match change.kind {
        SensitiveKind::ManagerEnded => say::sensitive_change_mail(say::MANAGER_ENDED, by, &at),
        SensitiveKind::ManagerReset => say::sensitive_change_mail(say::MANAGER_RESET, by, &at),
        SensitiveKind::OwnDutiesChanged => say::sensitive_change_mail(say::OWN_DUTIES_CHANGED, by, &at),
        SensitiveKind::ManagerDutiesChanged => say::sensitive_change_mail(say::MANAGER_DUTIES_CHANGED, by, &at),
        SensitiveKind::MailChanged => say::sensitive_change_mail(say::MAIL_CHANGED, by, &at),
        SensitiveKind::MailEnded => say::sensitive_change_mail(say::MAIL_ENDED, by, &at),
        SensitiveKind::RotationProposed => say::step_mail(say::ROTATION_PROPOSED, &at),
        SensitiveKind::RotationWaits => say::step_mail(say::ROTATION_WAITS, &at),
        SensitiveKind::RotationCancelled => say::step_mail(say::ROTATION_CANCELLED, &at),
        SensitiveKind::KeysRotated => say::step_mail(say::KEYS_ROTATED, &at),
        SensitiveKind::ErasureRequested => say::step_mail(say::ERASURE_REQUESTED, &at),
        SensitiveKind::ErasureWaits => say::step_mail(say::ERASURE_WAITS, &at),
        SensitiveKind::ErasureCancelled => say::step_mail(say::ERASURE_CANCELLED, &at),
        SensitiveKind::ErasuresListed => say::step_mail(say::ERASURES_LISTED, &at),
        SensitiveKind::HandoverAsked => say::step_mail(say::BACKUP_PASSWORDS_REQUESTED, &at),
        SensitiveKind::HandedOver => say::step_mail(say::BACKUP_PASSWORDS_RELEASED, &at),
        SensitiveKind::ComputerRemoved => say::step_mail(say::COMPUTER_REMOVED, &at),
        SensitiveKind::PruningAllowed => say::step_mail(say::PRUNING_ALLOWED, &at),
        SensitiveKind::PruningUndone => say::step_mail(say::PRUNING_UNDONE, &at),
        SensitiveKind::WorkExtended => say::step_mail(say::WORK_EXTENDED, &at),
        SensitiveKind::ManagerVouched => say::step_mail(say::MANAGER_CONFIRMED_BY_KEY, &at),
        SensitiveKind::ManagerWaits => say::step_mail(say::MANAGER_WAITS, &at),
        SensitiveKind::VoteMoved => say::step_mail(say::VOTE_MOVED, &at),
        SensitiveKind::GatewayEnabled => say::step_mail(say::GATEWAY_ENABLED, &at),
        SensitiveKind::GatewayDisabled => say::step_mail(say::GATEWAY_DISABLED, &at),
        SensitiveKind::GatewayUsed => say::step_mail(say::GATEWAY_USED, &at),
        SensitiveKind::ProgramProposed => say::step_mail(say::PROGRAM_PROPOSED, &at),
        SensitiveKind::ProgramConfirmed => say::step_mail(say::PROGRAM_CONFIRMED, &at),
        SensitiveKind::ProgramEnded => say::step_mail(say::PROGRAM_ENDED, &at),
    };
    Notice { subject, body, ..notice }
}

/// The signed erasure list, for the notice that announces it.
pub(super) fn erasure_list_attachment(notice: &Notice, requests: &Requests) -> Option<String> {
    notice.change.filter(|change| change.kind == SensitiveKind::ErasuresListed)?;
    Some(Privacy::new(requests).signed_erasure_list().ok()??.text())
}

pub(super) fn format_time(zone: &CalendarZone, time: ClusterTime) -> String {
    zone.local_time(time).strftime("%d/%m/%Y às %H:%M").to_string()
}
