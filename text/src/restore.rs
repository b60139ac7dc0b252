//! What is said of undo: what goes back, what is left and why, and the next command.

use super::Lang;

/// Things of each kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Counts {
    /// Bookings.
    pub appointments: u64,
    /// Patients.
    pub patients: u64,
    /// Patient records.
    pub records: u64,
}

impl Counts {
    /// `2 appointments and 1 record`; `None` for nothing.
    fn told(self, lang: Lang) -> Option<String> {
        let (words, and) = match lang {
            Lang::PtBr => {
                ([("agendamento", "agendamentos"), ("paciente", "pacientes"), ("registro", "registros")], " e ")
            }
            Lang::En => ([("appointment", "appointments"), ("patient", "patients"), ("record", "records")], " and "),
        };
        let counts = [self.appointments, self.patients, self.records];
        let told = counts.into_iter().zip(words).filter(|(count, _)| *count > 0);
        let mut told: Vec<String> =
            told.map(|(count, (one, many))| format!("{count} {}", if count == 1 { one } else { many })).collect();
        let last = told.pop()?;
        Some(if told.is_empty() { last } else { format!("{}{and}{last}", told.join(", ")) })
    }
}

/// Why something stays as it is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the sentences say it")]
pub enum Obstacle {
    Unknown,
    ChangedLater,
    MadeSince,
    SlotTaken,
    WaitsForAnother,
    CircleTooLarge,
    DuplicatePatient,
    NotKept,
    Retired,
}

/// A sentence about a restore.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the sentences say it")]
pub enum RestoreSay {
    /// Over the table: the time that is restored.
    Title {
        at: String,
    },
    /// What stays, and why.
    Left(Obstacle),
    /// Under another version.
    AsInVersion(u32),
    Version(u32),
    /// A booking that goes away again.
    WillBeCancelled,
    /// What a plan would do.
    WouldReturn(Counts),
    WouldCancel(u64),
    Stays(u64),
    NothingToDo,
    /// What the caller may not change.
    Denied {
        what: Counts,
        roles: Vec<String>,
    },
    Next {
        command: String,
    },
    /// What came back.
    Returned(Counts),
    NothingLeft,
    /// Still to be done: others changed it at the same time.
    TryAgain(u64),
    /// Of a booking, below its versions.
    OlderMissing,
    Restored {
        version: u32,
    },
}

impl RestoreSay {
    /// In a language.
    pub(super) fn say(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.pt_br(),
            Lang::En => self.en(),
        }
    }

    fn pt_br(&self) -> String {
        let counts = |what: &Counts| what.told(Lang::PtBr).unwrap_or_else(|| "nada".to_owned());
        match self {
            Self::Title { at } => format!("Como era em {at}"),
            Self::Left(obstacle) => match obstacle {
                Obstacle::Unknown => "fica como está",
                Obstacle::ChangedLater => "fica: outra pessoa mudou depois",
                Obstacle::MadeSince => "fica: foi criado depois",
                Obstacle::SlotTaken => "fica: o horário antigo está ocupado",
                Obstacle::WaitsForAnother => "fica: um agendamento que fica ocupa o horário antigo",
                Obstacle::CircleTooLarge => "fica: agendamentos demais trocariam de horário entre si",
                Obstacle::DuplicatePatient => "fica: o CPF agora é de outro paciente",
                Obstacle::Retired => "fica: a unidade, a sala ou o profissional saiu de uso",
                Obstacle::NotKept => "fica: a versão antiga não foi guardada",
            }
            .to_owned(),
            Self::AsInVersion(version) => format!("como na versão {version}"),
            Self::Version(version) => format!("versão {version}"),
            Self::WillBeCancelled => "cancelado".to_owned(),
            Self::WouldReturn(what) => format!("Volta ao que era: {}", counts(what)),
            Self::WouldCancel(1) => "Será cancelado: 1 agendamento criado depois".to_owned(),
            Self::WouldCancel(count) => format!("Serão cancelados: {count} agendamentos criados depois"),
            Self::Stays(1) => "Fica como está: 1 item, pelo motivo na tabela".to_owned(),
            Self::Stays(count) => format!("Ficam como estão: {count} itens, pelo motivo na tabela"),
            Self::NothingToDo => "Nada a desfazer.".to_owned(),
            Self::Denied { what, roles } => format!(
                "▲ Seu perfil não pode alterar: {}. Peça a alguém com acesso a essa unidade e com o perfil {}",
                counts(what),
                roles.join(" ou ")
            ),
            Self::Next { command } => format!("Nada foi alterado. Para desfazer → {command} --reason TEXTO"),
            Self::Returned(what) => format!("Restaurado: {}", counts(what)),
            Self::NothingLeft => "Nada ficou para trás.".to_owned(),
            Self::TryAgain(count) => {
                format!(
                    "▲ Itens ainda não restaurados, porque alguém os alterou ao mesmo tempo: {count}. Repita o comando; nada é feito duas vezes"
                )
            }
            Self::OlderMissing => {
                "As versões anteriores não foram guardadas: o cluster ainda não usava o formato 3".to_owned()
            }
            Self::Restored { version } => format!("restaurada da versão {version}"),
        }
    }

    fn en(&self) -> String {
        let counts = |what: &Counts| what.told(Lang::En).unwrap_or_else(|| "nothing".to_owned());
        match self {
            Self::Title { at } => format!("As it was on {at}"),
            Self::Left(obstacle) => match obstacle {
                Obstacle::Unknown => "stays as it is",
                Obstacle::ChangedLater => "stays: somebody else changed it later",
                Obstacle::MadeSince => "stays: it was made since",
                Obstacle::SlotTaken => "stays: its old slot is taken",
                Obstacle::WaitsForAnother => "stays: a booking that stays holds its old slot",
                Obstacle::CircleTooLarge => "stays: too many bookings would swap slots at once",
                Obstacle::DuplicatePatient => "stays: another patient has the CPF now",
                Obstacle::Retired => "stays: its unit, room or professional is retired",
                Obstacle::NotKept => "stays: the old version was not kept",
            }
            .to_owned(),
            Self::AsInVersion(version) => format!("as in version {version}"),
            Self::Version(version) => format!("version {version}"),
            Self::WillBeCancelled => "cancelled".to_owned(),
            Self::WouldReturn(what) => format!("Goes back: {}", counts(what)),
            Self::WouldCancel(1) => "Will be cancelled: 1 appointment that was made since".to_owned(),
            Self::WouldCancel(count) => format!("Will be cancelled: {count} appointments that were made since"),
            Self::Stays(1) => "Stays as it is: 1 item, for the reason in the table".to_owned(),
            Self::Stays(count) => format!("Stay as they are: {count} items, for the reason in the table"),
            Self::NothingToDo => "Nothing to undo.".to_owned(),
            Self::Denied { what, roles } => format!(
                "▲ Your role may not change: {}. Ask somebody who has access to that unit and the role {}",
                counts(what),
                roles.join(" or ")
            ),
            Self::Next { command } => format!("Nothing was changed. To undo → {command} --reason TEXT"),
            Self::Returned(what) => format!("Restored: {}", counts(what)),
            Self::NothingLeft => "Nothing was left behind.".to_owned(),
            Self::TryAgain(count) => {
                format!(
                    "▲ Items not restored yet, because somebody changed them at the same time: {count}. Repeat the command; nothing is done twice"
                )
            }
            Self::OlderMissing => {
                "Earlier versions were not kept: the cluster was not at format level 3 yet".to_owned()
            }
            Self::Restored { version } => format!("restored from version {version}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn things_are_counted_as_people_say_it() {
        let counts = |appointments, patients, records| Counts { appointments, patients, records };
        assert_eq!(counts(0, 0, 0).told(Lang::PtBr), None);
        assert_eq!(counts(1, 0, 2).told(Lang::PtBr).as_deref(), Some("1 agendamento e 2 registros"));
        assert_eq!(counts(357, 3, 1).told(Lang::En).as_deref(), Some("357 appointments, 3 patients and 1 record"));
    }
}
