//! The events about managers, mail settings, key rotations, erasures, computers and the gateway. They are not warnings in
//! `status`, because the cluster is healthy.

use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_rules::ops::notices::SensitiveKind as Kind;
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
        Kind::ManagerEnded => (code::MANAGER_ENDED, Phrase("service-access-of-manager-ended")),
        Kind::ManagerReset => (code::MANAGER_RESET, Phrase("service-manager-password-and-authenticator-reset")),
        Kind::ManagerVouched => (code::MANAGER_RESET, Phrase("service-recovery-key-confirmed-manager-login")),
        Kind::ManagerWaits => (code::MANAGER_RESET, Phrase("service-manager-new-link-will-work")),
        Kind::OwnDutiesChanged => (code::MANAGER_DUTIES_CHANGED, Phrase("service-person-changed-their-own-roles")),
        Kind::ManagerDutiesChanged => (code::MANAGER_DUTIES_CHANGED, Phrase("service-roles-or-units-of-manager")),
        Kind::MailChanged => (code::MAIL_CHANGED, Phrase("service-mail-settings-changed")),
        Kind::MailEnded => (code::MAIL_CHANGED, Phrase("service-e-mail-turned-off")),
        Kind::RotationProposed => (code::ROTATION_EVENT, Phrase("service-operator-proposed-key-rotation")),
        Kind::RotationWaits => (code::ROTATION_EVENT, Phrase("service-key-rotation-confirmed")),
        Kind::RotationCancelled => (code::ROTATION_EVENT, Phrase("service-key-rotation-cancelled")),
        Kind::KeysRotated => (code::ROTATION_EVENT, Phrase("service-keys-rotated")),
        Kind::ErasureRequested => (code::ERASURE_EVENT, Phrase("service-erasure-requested")),
        Kind::ErasureWaits => (code::ERASURE_EVENT, Phrase("service-erasure-confirmed")),
        Kind::ErasureCancelled => (code::ERASURE_EVENT, Phrase("service-erasure-cancelled")),
        Kind::ErasuresListed => (code::ERASURE_EVENT, Phrase("service-erasure-list-changed")),
        Kind::HandoverAsked => (code::COMPUTER_EVENT, Phrase("service-operator-asked-for-passwords")),
        Kind::HandedOver => (code::COMPUTER_EVENT, Phrase("service-passwords-of-computer-handed-over")),
        Kind::ComputerRemoved => (code::COMPUTER_EVENT, Phrase("service-computer-removed")),
        Kind::PruningAllowed => (code::COMPUTER_EVENT, Phrase("service-operator-let-computer-delete-backups")),
        Kind::PruningUndone => (code::COMPUTER_EVENT, Phrase("service-computer-tried-to-delete-last")),
        Kind::WorkExtended => {
            (code::PROVISIONAL_WORK_EXTENDED, Phrase("service-manager-extended-unit-provisional-work"))
        }
        Kind::VoteMoved => (code::VOTE_MOVED, Phrase("service-leader-moved-vote-to-another")),
        Kind::GatewayEnabled => (code::GATEWAY_EVENT, Phrase("service-operator-opened-gateway")),
        Kind::GatewayDisabled => (code::GATEWAY_EVENT, Phrase("service-operator-closed-gateway")),
        Kind::GatewayUsed => (code::GATEWAY_EVENT, Phrase("service-staff-of-unit-continued-working")),
        Kind::ProgramProposed => (code::PROGRAM_EVENT, Phrase("service-manager-asked-for-access")),
        Kind::ProgramConfirmed => (code::PROGRAM_EVENT, Phrase("service-access-of-program-confirmed")),
        Kind::ProgramEnded => (code::PROGRAM_EVENT, Phrase("service-access-of-program-ended")),
    };
    let recent = changes.into_iter().filter(|change| change.at >= since);
    recent.map(|change| (change.number, code_and_sentence(change.kind))).collect()
}
