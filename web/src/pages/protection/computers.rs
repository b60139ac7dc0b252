//! Words the state of one computer's backups for a manager.

use crate::common::time;
use crate::common::time::Zone;
use plantao_messages::protection::format_duration;
use plantao_messages::{Lang, format_size};
use plantao_proto::public::v1::{self, BackupState};

pub(super) struct ComputerCard {
    pub(super) name: String,
    pub(super) unit: String,
    pub(super) word: &'static str,
    pub(super) tone: &'static str,
    pub(super) facts: Vec<String>,
    /// The next step. Empty if nobody has to act.
    pub(super) advice: &'static str,
    pub(super) handover: Option<v1::Handover>,
}

impl ComputerCard {
    pub(super) fn new(computer: &v1::Computer, unit: &str, zone: &Zone) -> Self {
        let (word, tone, advice) = backup_verdict(computer);
        let facts = backup_facts(computer, zone);
        let handover = computer.handover.clone();
        Self { name: computer.name.clone(), unit: unit.to_owned(), word, tone, facts, advice, handover }
    }
}

/// Returns the state's label, CSS class and advice. A late backup is explained by its cause, if that has its own remedy.
fn backup_verdict(computer: &v1::Computer) -> (&'static str, &'static str, &'static str) {
    match computer.state() {
        BackupState::Removed => ("Retirado", "mute", "Se foi engano, avise a TI antes dessa data."),
        BackupState::NeedsRepair => {
            ("Precisa de reparo", "bad", "Parte do backup se perdeu. Peça à TI para repará-lo.")
        }
        _ if computer.account_expired => {
            ("Conta vencida", "bad", "Ele não faz backups desde a troca das chaves. Peça à TI para renovar a conta.")
        }
        _ if computer.failed_at_ms != 0 => {
            ("O último backup falhou", "bad", "Peça à TI para ver a causa nesse computador.")
        }
        _ if computer.needs_script => {
            ("Falta reconfigurar", "bad", "Peça à TI para instalar nele a nova configuração do backup.")
        }
        BackupState::OnlyInUnit if computer.late => {
            ("Atrasado", "warn", "Peça à TI para conferir a internet entre as unidades.")
        }
        _ if computer.late => ("Atrasado", "warn", "Veja se o computador está ligado. Se estiver, avise a TI."),
        BackupState::Protected => ("Protegido", "good", ""),
        BackupState::OnlyInUnit => ("Só nesta unidade", "booked", ""),
        BackupState::NoBackup => ("Ainda sem backup", "warn", "Pergunte à TI quando ele fará um backup."),
        BackupState::Unspecified => ("Sem informação", "mute", ""),
    }
}

fn backup_facts(computer: &v1::Computer, zone: &Zone) -> Vec<String> {
    if computer.state() == BackupState::Removed {
        return vec![format!("Os backups dele serão apagados em {}.", zone.date(computer.restorable_until_ms))];
    }
    let mut facts = vec![match computer.last_protected_ms {
        0 => "Nenhum backup protegido.".to_owned(),
        at => format!("Último backup protegido: {} ({}).", zone.format_weekday_datetime(at), time::format_age(at)),
    }];
    if computer.state() == BackupState::OnlyInUnit {
        let left = match computer.time_left_ms.map(|ms| i64::try_from(ms).unwrap_or(i64::MAX)) {
            Some(ms) => format!("Tempo estimado para a segunda cópia: {}.", format_duration(ms)),
            None => "Ainda não há previsão para a segunda cópia.".to_owned(),
        };
        let taken = zone.format_short_datetime(computer.last_backup_ms);
        facts.push(format!("O backup de {taken} está em um só local. {left}"));
    }
    if computer.failed_at_ms != 0 {
        facts.push(format!("Falhou em {}.", zone.format_short_datetime(computer.failed_at_ms)));
    }
    if computer.pruning_until_ms != 0 {
        facts
            .push(format!("A TI liberou a exclusão de backups até as {}.", zone.clock_time(computer.pruning_until_ms)));
    }
    let [used, quota] = [computer.used_bytes, computer.quota_bytes].map(|bytes| format_size(Lang::PtBr, bytes));
    facts.push(format!("Usa {used} de {quota}."));
    facts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn card(computer: &v1::Computer) -> ComputerCard {
        ComputerCard::new(computer, "Centro", &Zone::from_name("America/Sao_Paulo"))
    }

    fn in_state(state: BackupState) -> v1::Computer {
        v1::Computer { name: "caixa".into(), state: state.into(), ..Default::default() }
    }

    #[test]
    fn computer_card_shows_problems_despite_an_earlier_protected_backup() {
        let protected = || in_state(BackupState::Protected);
        assert_eq!((card(&protected()).word, card(&protected()).tone), ("Protegido", "good"));
        for (computer, word) in [
            (v1::Computer { late: true, ..protected() }, "Atrasado"),
            (v1::Computer { late: true, failed_at_ms: 1, ..protected() }, "O último backup falhou"),
            (v1::Computer { failed_at_ms: 1, account_expired: true, ..protected() }, "Conta vencida"),
            (v1::Computer { account_expired: true, ..in_state(BackupState::NeedsRepair) }, "Precisa de reparo"),
            (v1::Computer { account_expired: true, ..in_state(BackupState::Removed) }, "Retirado"),
            (v1::Computer { needs_script: true, ..protected() }, "Falta reconfigurar"),
            (in_state(BackupState::NoBackup), "Ainda sem backup"),
        ] {
            let card = card(&computer);
            assert_eq!(card.word, word);
            assert!(card.tone != "good" && !card.advice.is_empty(), "{word}");
        }
    }

    #[test]
    fn single_site_backup_shows_time_until_protected_if_known() {
        let facts = |time_left_ms| card(&v1::Computer { time_left_ms, ..in_state(BackupState::OnlyInUnit) }).facts;
        assert!(facts(Some(402_000))[1].ends_with("segunda cópia: 6 min 42 s."));
        assert!(facts(None)[1].ends_with("não há previsão para a segunda cópia."));
    }
}
