//! The events about managers, mail settings, key rotations, erasures, computers and the gateway. They are not warnings in
//! `status`, because the cluster is healthy.

use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_rules::ops::notices::SensitiveKind;
use plantao_node_rules::rows;
use plantao_text::{Phrase, code};
use std::collections::BTreeMap;
use std::time::Duration;

/// A node that joins or catches up must not report old changes as news.
const NEWS_AGE_MAX: Duration = Duration::from_secs(3_600);
const READ_MAX: usize = 100;

/// Code and sentence of each recent change, by its number.
pub(super) fn recent_sensitive_changes(requests: &Requests) -> BTreeMap<u64, (u32, Phrase)> {
    let since = subtract_duration(requests.consensus().cluster_time(), NEWS_AGE_MAX);
    let changes = rows::sensitive_changes(&**requests.state(), READ_MAX).unwrap_or_default();
    let code_and_sentence = |kind| match kind {
        SensitiveKind::ManagerEnded => (code::MANAGER_ENDED, Phrase("service-access-of-manager-ended")),
        SensitiveKind::ManagerReset => {
            (code::MANAGER_RESET, Phrase("service-manager-password-and-authenticator-reset"))
        }
        SensitiveKind::ManagerVouched => (code::MANAGER_RESET, Phrase("service-recovery-key-confirmed-manager-login")),
        SensitiveKind::ManagerWaits => (code::MANAGER_RESET, Phrase("service-manager-new-link-will-work")),
        SensitiveKind::OwnDutiesChanged => {
            (code::MANAGER_DUTIES_CHANGED, Phrase("service-person-changed-their-own-roles"))
        }
        SensitiveKind::ManagerDutiesChanged => {
            (code::MANAGER_DUTIES_CHANGED, Phrase("service-roles-or-units-of-manager"))
        }
        SensitiveKind::MailChanged => (code::MAIL_CHANGED, Phrase("service-mail-settings-changed")),
        SensitiveKind::MailEnded => (code::MAIL_CHANGED, Phrase("service-e-mail-turned-off")),
        SensitiveKind::RotationProposed => (code::ROTATION_EVENT, Phrase("service-operator-proposed-key-rotation")),
        SensitiveKind::RotationWaits => (code::ROTATION_EVENT, Phrase("service-key-rotation-confirmed")),
        SensitiveKind::RotationCancelled => (code::ROTATION_EVENT, Phrase("service-key-rotation-cancelled")),
        SensitiveKind::KeysRotated => (code::ROTATION_EVENT, Phrase("service-keys-rotated")),
        SensitiveKind::ErasureRequested => (code::ERASURE_EVENT, Phrase("service-erasure-requested")),
        SensitiveKind::ErasureWaits => (code::ERASURE_EVENT, Phrase("service-erasure-confirmed")),
        SensitiveKind::ErasureCancelled => (code::ERASURE_EVENT, Phrase("service-erasure-cancelled")),
        SensitiveKind::ErasuresListed => (code::ERASURE_EVENT, Phrase("service-erasure-list-changed")),
        SensitiveKind::HandoverAsked => (code::COMPUTER_EVENT, Phrase("service-operator-asked-for-passwords")),
        SensitiveKind::HandedOver => (code::COMPUTER_EVENT, Phrase("service-passwords-of-computer-handed-over")),
        SensitiveKind::ComputerRemoved => (code::COMPUTER_EVENT, Phrase("service-computer-removed")),
        SensitiveKind::PruningAllowed => (code::COMPUTER_EVENT, Phrase("service-operator-let-computer-delete-backups")),
        SensitiveKind::PruningUndone => (code::COMPUTER_EVENT, Phrase("service-computer-tried-to-delete-last")),
        SensitiveKind::WorkExtended => {
            (code::PROVISIONAL_WORK_EXTENDED, Phrase("service-manager-extended-unit-provisional-work"))
        }
        SensitiveKind::VoteMoved => (code::VOTE_MOVED, Phrase("service-leader-moved-vote-to-another")),
        SensitiveKind::GatewayEnabled => (code::GATEWAY_EVENT, Phrase("service-operator-opened-gateway")),
        SensitiveKind::GatewayDisabled => (code::GATEWAY_EVENT, Phrase("service-operator-closed-gateway")),
        SensitiveKind::GatewayUsed => (code::GATEWAY_EVENT, Phrase("service-staff-of-unit-continued-working")),
        SensitiveKind::ProgramProposed => (code::PROGRAM_EVENT, Phrase("service-manager-asked-for-access")),
        SensitiveKind::ProgramConfirmed => (code::PROGRAM_EVENT, Phrase("service-access-of-program-confirmed")),
        SensitiveKind::ProgramEnded => (code::PROGRAM_EVENT, Phrase("service-access-of-program-ended")),
    };
    changes
        .into_iter()
        .filter(|change| change.at >= since)
        .map(|change| (change.number, code_and_sentence(change.kind)))
        .collect()
}
