//! The state of the service for a unit's staff: the answer to "can we work?".

use plantao_client::election::WRITABLE_WITHOUT_MAJORITY;
use plantao_net::time::millis;
use plantao_proto::public::v1::GetConditionResponse;

/// A node that is cut off for longer accepts no session, unless it takes provisional work.
const DATA_AGE_MS_MAX: u64 = 12 * 3_600_000;

/// The variants are ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum ServiceState {
    Works,
    /// The node is cut off, and keeps the changes of its unit until the link returns.
    Provisional,
    DisksFull,
    CutOff,
    Down,
}

impl ServiceState {
    pub(crate) fn from_condition(node: &GetConditionResponse) -> Self {
        let age_ms = if node.confirmed { 0 } else { node.lasting_ms.max(node.data_age_ms) };
        let outbox = node.outbox.as_ref();
        let is_writable = age_ms < millis(WRITABLE_WITHOUT_MAJORITY);
        match age_ms {
            _ if !node.unsealed || node.own_disk_fails => Self::Down,
            _ if node.own_disk_full && age_ms <= DATA_AGE_MS_MAX => Self::DisksFull,
            _ if outbox.is_some_and(|outbox| outbox.accepting) => Self::Provisional,
            _ if outbox.is_some_and(|outbox| outbox.signs_in || outbox.overdue) => Self::CutOff,
            _ if is_writable && node.disks_full => Self::DisksFull,
            _ if is_writable => Self::Works,
            ..=DATA_AGE_MS_MAX => Self::CutOff,
            _ => Self::Down,
        }
    }

    /// Returns the CSS class that sets the colour and the icon.
    pub(crate) const fn css_class(self) -> &'static str {
        match self {
            Self::Works => "good",
            Self::Provisional | Self::DisksFull | Self::CutOff => "warn",
            Self::Down => "bad",
        }
    }

    pub(crate) const fn headline(self) -> &'static str {
        match self {
            Self::Works => "Pode trabalhar",
            Self::Provisional => "Pode trabalhar, provisório",
            Self::DisksFull | Self::CutOff => "Só consulta",
            Self::Down => "Ligue para a TI",
        }
    }

    pub(crate) const fn explanation(self) -> &'static str {
        match self {
            Self::Works => "Agenda e prontuários funcionam normalmente.",
            Self::Provisional => "O que você fizer fica salvo nesta unidade e segue sozinho quando a conexão voltar.",
            Self::DisksFull => "Falta espaço em disco. Consulte a agenda, anote as mudanças em papel e avise a TI.",
            Self::CutOff => "Consulte ou imprima a agenda e anote as mudanças em papel.",
            Self::Down => "O sistema desta unidade não está funcionando. Anote os atendimentos em papel.",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::public::v1::OutboxCondition;

    #[test]
    fn election_is_not_an_outage_and_stale_data_counts_as_down() {
        let node = GetConditionResponse { unsealed: true, ..Default::default() };
        let aged = |data_age_ms| ServiceState::from_condition(&GetConditionResponse { data_age_ms, ..node.clone() });
        assert_eq!(
            [2_000, 4_000, 13 * 3_600_000].map(aged),
            [ServiceState::Works, ServiceState::CutOff, ServiceState::Down]
        );
        assert_eq!(
            ServiceState::from_condition(&GetConditionResponse { confirmed: true, disks_full: true, ..node }),
            ServiceState::DisksFull
        );
        assert_eq!(
            ServiceState::from_condition(&GetConditionResponse { confirmed: true, ..Default::default() }),
            ServiceState::Down
        );
    }

    #[test]
    fn node_with_an_outbox_is_usable_while_people_can_sign_in() {
        let after_two_days = |(accepting, signs_in)| {
            let outbox = Some(OutboxCondition { accepting, signs_in, ..Default::default() });
            let data_age_ms = 48 * 3_600_000;
            ServiceState::from_condition(&GetConditionResponse {
                unsealed: true,
                data_age_ms,
                outbox,
                ..Default::default()
            })
        };
        assert_eq!(
            [(true, true), (false, true), (false, false)].map(after_two_days),
            [ServiceState::Provisional, ServiceState::CutOff, ServiceState::Down]
        );
    }
}
