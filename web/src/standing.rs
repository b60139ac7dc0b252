//! The answer to "can we work?".

use plantao_proto::public::v1::GetConditionResponse;

/// An election takes about this long, and writes wait for it by themselves.
const ELECTION_MS: u64 = 3_000;
/// A node that is cut off for longer accepts no session.
const DATA_AGE_MS_MAX: u64 = 12 * 3_600_000;

/// The best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Standing {
    Works,
    DisksFull,
    CutOff,
    Down,
}

impl Standing {
    pub(crate) fn of(node: &GetConditionResponse) -> Self {
        let age_ms = if node.confirmed { 0 } else { node.lasting_ms.max(node.data_age_ms) };
        match age_ms {
            _ if !node.unsealed => Self::Down,
            ..ELECTION_MS if node.disks_full => Self::DisksFull,
            ..ELECTION_MS => Self::Works,
            ELECTION_MS..=DATA_AGE_MS_MAX => Self::CutOff,
            _ => Self::Down,
        }
    }

    /// The class that gives colour and icon.
    pub(crate) const fn tone(self) -> &'static str {
        match self {
            Self::Works => "good",
            Self::DisksFull | Self::CutOff => "warn",
            Self::Down => "bad",
        }
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Works => "Pode trabalhar",
            Self::DisksFull | Self::CutOff => "Só consulta",
            Self::Down => "Ligue para a TI",
        }
    }

    pub(crate) const fn meaning(self) -> &'static str {
        match self {
            Self::Works => "Agenda e prontuários funcionam normalmente.",
            Self::DisksFull => "Falta espaço em disco. Consulte a agenda, anote as mudanças em papel e avise a TI.",
            Self::CutOff => {
                "Sem contato com as outras unidades. Consulte ou imprima a agenda e anote as mudanças em papel."
            }
            Self::Down => "O sistema desta unidade não está funcionando. Anote os atendimentos em papel.",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_election_is_no_outage_and_old_data_is_no_use() {
        let node = GetConditionResponse { unsealed: true, ..Default::default() };
        let aged = |data_age_ms| Standing::of(&GetConditionResponse { data_age_ms, ..node.clone() });
        assert_eq!([2_000, 4_000, 13 * 3_600_000].map(aged), [Standing::Works, Standing::CutOff, Standing::Down]);
        assert_eq!(
            Standing::of(&GetConditionResponse { confirmed: true, disks_full: true, ..node }),
            Standing::DisksFull
        );
        assert_eq!(Standing::of(&GetConditionResponse { confirmed: true, ..Default::default() }), Standing::Down);
    }
}
