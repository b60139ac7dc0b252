//! The events about managers, mail settings, key rotations, erasures, computers and the gateway. They are not warnings in
//! `status`, because the cluster is healthy.

use crate::monitoring::outages::earlier;
use plantao_domain::notices::Sensitive;
use plantao_domain::rows;
use plantao_message::{Phrase, code};
use plantao_node_data::requests::Requests;
use std::collections::BTreeMap;
use std::time::Duration;

/// A node that joins or catches up must not report old changes as news.
const RECENT: Duration = Duration::from_secs(3_600);
const READ_MAX: usize = 100;

/// Code and sentence of each recent change, by its number.
pub(super) fn recent(requests: &Requests) -> BTreeMap<u64, (u32, Phrase)> {
    let since = earlier(requests.consensus().time(), RECENT);
    let changes = rows::sensitive_changes(&**requests.state(), READ_MAX).unwrap_or_default();
    let told = |kind| match kind {
        Sensitive::ManagerEnded => (code::MANAGER_ENDED, Phrase("service-access-of-manager-ended")),
        Sensitive::ManagerReset => (code::MANAGER_RESET, Phrase("service-manager-password-and-authenticator-reset")),
        Sensitive::ManagerVouched => (code::MANAGER_RESET, Phrase("service-recovery-key-confirmed-manager-login")),
        Sensitive::ManagerWaits => (code::MANAGER_RESET, Phrase("service-manager-new-link-will-work")),
        Sensitive::OwnDutiesChanged => (code::MANAGER_DUTIES_CHANGED, Phrase("service-person-changed-their-own-roles")),
        Sensitive::ManagerDutiesChanged => (code::MANAGER_DUTIES_CHANGED, Phrase("service-roles-or-units-of-manager")),
        Sensitive::MailChanged => (code::MAIL_CHANGED, Phrase("service-mail-settings-changed")),
        Sensitive::MailEnded => (code::MAIL_CHANGED, Phrase("service-e-mail-turned-off")),
        Sensitive::RotationProposed => (code::ROTATION_EVENT, Phrase("service-operator-proposed-key-rotation")),
        Sensitive::RotationWaits => (code::ROTATION_EVENT, Phrase("service-key-rotation-confirmed")),
        Sensitive::RotationCancelled => (code::ROTATION_EVENT, Phrase("service-key-rotation-cancelled")),
        Sensitive::KeysRotated => (code::ROTATION_EVENT, Phrase("service-keys-rotated")),
        Sensitive::ErasureRequested => (code::ERASURE_EVENT, Phrase("service-erasure-requested")),
        Sensitive::ErasureWaits => (code::ERASURE_EVENT, Phrase("service-erasure-confirmed")),
        Sensitive::ErasureCancelled => (code::ERASURE_EVENT, Phrase("service-erasure-cancelled")),
        Sensitive::ErasuresListed => (code::ERASURE_EVENT, Phrase("service-erasure-list-changed")),
        Sensitive::HandoverAsked => (code::COMPUTER_EVENT, Phrase("service-operator-asked-for-passwords")),
        Sensitive::HandedOver => (code::COMPUTER_EVENT, Phrase("service-passwords-of-computer-handed-over")),
        Sensitive::ComputerRemoved => (code::COMPUTER_EVENT, Phrase("service-computer-removed")),
        Sensitive::PruningAllowed => (code::COMPUTER_EVENT, Phrase("service-operator-let-computer-delete-backups")),
        Sensitive::PruningUndone => (code::COMPUTER_EVENT, Phrase("service-computer-tried-to-delete-last")),
        Sensitive::WorkExtended => {
            (code::PROVISIONAL_WORK_EXTENDED, Phrase("service-manager-extended-unit-provisional-work"))
        }
        Sensitive::VoteMoved => (code::VOTE_MOVED, Phrase("service-leader-moved-vote-to-another")),
        Sensitive::DoorOpened => (code::GATEWAY_EVENT, Phrase("service-operator-opened-gateway")),
        Sensitive::DoorClosed => (code::GATEWAY_EVENT, Phrase("service-operator-closed-gateway")),
        Sensitive::DoorUsed => (code::GATEWAY_EVENT, Phrase("service-staff-of-unit-continued-working")),
        Sensitive::ProgramProposed => (code::PROGRAM_EVENT, Phrase("service-manager-asked-for-access")),
        Sensitive::ProgramConfirmed => (code::PROGRAM_EVENT, Phrase("service-access-of-program-confirmed")),
        Sensitive::ProgramEnded => (code::PROGRAM_EVENT, Phrase("service-access-of-program-ended")),
    };
    changes.into_iter().filter(|change| change.at >= since).map(|change| (change.number, told(change.kind))).collect()
}
