//! Gives words to the notices that the rules queued.

use plantao_domain::notices::{Notice, Sensitive};
use plantao_domain::{ClusterTime, Role};
use plantao_node_store::chunks::zone::Zone;
use plantao_text::notices as say;

/// The notice with its subject and body.
pub(crate) fn written(notice: Notice, zone: &Zone) -> Notice {
    let Some(change) = notice.change else { return notice };
    let what = match change.kind {
        Sensitive::ManagerEnded => say::MANAGER_ENDED,
        Sensitive::ManagerReset => say::MANAGER_RESET,
        Sensitive::OwnDutiesChanged => say::OWN_DUTIES_CHANGED,
        Sensitive::ManagerDutiesChanged => say::MANAGER_DUTIES_CHANGED,
        Sensitive::MailChanged => say::MAIL_CHANGED,
        Sensitive::MailEnded => say::MAIL_ENDED,
    };
    let by = match change.by {
        Role::Operator => say::BY_OPERATOR,
        Role::Dpo => say::BY_OFFICER,
        _ => say::BY_MANAGER,
    };
    let (subject, body) = say::sensitive_change(what, by, &moment(zone, change.at));
    Notice { subject, body, ..notice }
}

pub(super) fn moment(zone: &Zone, time: ClusterTime) -> String {
    zone.local(time).strftime("%d/%m/%Y às %H:%M").to_string()
}
