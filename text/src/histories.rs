//! What `attach`, `verify` and a restore say about the histories on a copy and about what it can rebuild.

use super::Lang;

/// One history in a list. Times arrive as text in the reader's zone.
#[derive(Clone, Debug)]
pub struct Summary {
    /// What `--history` takes.
    pub id: String,
    /// When a restore or a quorum recovery began it; `None` for the first history.
    pub began: Option<String>,
    /// The time of its last entry.
    pub last_change: String,
}

impl Summary {
    /// Its line.
    pub fn say(&self, lang: Lang) -> String {
        let Self { id, began, last_change } = self;
        match (lang, began) {
            (Lang::PtBr, None) => format!("  {id}  o cluster original; última alteração em {last_change}"),
            (Lang::En, None) => format!("  {id}  the original cluster; last change at {last_change}"),
            (Lang::PtBr, Some(began)) => format!("  {id}  restaurado em {began}; última alteração em {last_change}"),
            (Lang::En, Some(began)) => format!("  {id}  restored at {began}; last change at {last_change}"),
        }
    }
}

/// A sentence. Times arrive as text in the reader's zone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum HistorySay<'a> {
    Several,
    Which,
    Others,
    NotOurs,
    Restored { began: &'a str, before: Option<&'a str> },
    ChooseWithFlag { place: &'a str },
    Gives { time: &'a str },
    Continuous,
    Gap { from: &'a str, to: &'a str },
    Filled { node: &'a str },
    Repaired(u64),
    DamageRemains { files: usize, place: &'a str },
    LacksImages { chunks: u64, place: &'a str },
    WithoutPaper,
    ReplayNext { place: &'a str },
    Replayed { counts: &'a str },
    NotReplayed,
}

impl HistorySay<'_> {
    /// In a language.
    pub fn say(self, lang: Lang) -> String {
        let (pt_br, en) = match self {
            Self::Several => (
                "O backup tem estas linhas do tempo. Cada restauração, mesmo um ensaio, começa uma nova:".into(),
                "The archive holds these timelines. Every restore, also a rehearsal, begins a new one:".into(),
            ),
            Self::Which => (
                "Em qual linha do tempo a clínica trabalhou? Digite o id".into(),
                "In which timeline did the clinic work? Type its id".into(),
            ),
            Self::Others => (
                "O backup também tem estas linhas do tempo. Para restaurar uma delas, use --history ID e a chave de \
                 recuperação que valia no fim dela:".into(),
                "The archive also holds these timelines. To restore one, you need --history ID and the recovery key \
                 that was valid at its end:".into(),
            ),
            Self::Restored { began, before: Some(before) } => (
                format!(
                    "Esta cópia vem de um cluster restaurado em {began}. Se aquilo foi só um ensaio, o trabalho da \
                     clínica nesta cópia termina em {before}."
                ),
                format!(
                    "This copy comes from a cluster that was restored at {began}. If that was only a rehearsal, the \
                     clinic's work on this copy ends at {before}."
                ),
            ),
            Self::Restored { began, before: None } => (
                format!("Esta cópia vem de um cluster restaurado em {began}. Se aquilo foi só um ensaio, use outra cópia."),
                format!(
                    "This copy comes from a cluster that was restored at {began}. If that was only a rehearsal, use \
                     another copy."
                ),
            ),
            Self::NotOurs => (
                "Estas linhas do tempo da cópia têm alterações que este cluster não tem:".into(),
                "These timelines on the copy hold changes that this cluster does not have:".into(),
            ),
            Self::ChooseWithFlag { place } => (
                format!(
                    "Uma restauração vai perguntar qual linha do tempo usar. Para escolher desde já a do \
                     cluster em uso: \
                     plantao backup attach --take-over {place}"
                ),
                format!(
                    "A restore will ask which timeline to use. To choose that of the running cluster: plantao backup \
                     attach --take-over {place}"
                ),
            ),
            Self::Gives { time } => (
                format!("Uma restauração desta cópia traz os dados de {time}."),
                format!("A restore from this copy gives the data of {time}."),
            ),
            Self::Continuous => ("A linha do tempo é contínua.".into(), "The timeline is continuous.".into()),
            Self::Gap { from, to } => (
                format!("A linha do tempo tem uma lacuna de {from} a {to}: esta cópia não restaura esses horários."),
                format!("The timeline has a gap from {from} to {to}: this copy cannot restore those times."),
            ),
            Self::Filled { node } => (
                format!("O backup de {node} completou um intervalo que faltava."),
                format!("The archive of {node} supplied a period that was missing."),
            ),
            Self::Repaired(files) => (
                format!("Arquivos danificados que foram substituídos: {files}. Se isso se repetir, troque o disco."),
                format!("Damaged files that were replaced: {files}. If this happens again, replace the disk."),
            ),
            Self::DamageRemains { files, place } => (
                format!(
                    "O backup deixou arquivos danificados que nenhum nó tem mais: {files}. Comece um disco novo, e guarde este. \
                     Para listá-los: plantao backup verify {place}"
                ),
                format!(
                    "The backup has left damaged files that no node has any more: {files}. Start a new disk, and keep this one. \
                     To list them: plantao backup verify {place}"
                ),
            ),
            Self::LacksImages { chunks, place } => (
                format!(
                    "Blocos de imagens que faltam nesta cópia: {chunks}. Ligue todos os nós e execute: plantao backup attach {place}"
                ),
                format!(
                    "Chunks of images that this copy lacks: {chunks}. Start all nodes, and run: plantao backup attach {place}"
                ),
            ),
            Self::WithoutPaper => (
                "Sem a chave de recuperação, foram conferidos só os arquivos, as assinaturas e a continuidade da linha do tempo.".into(),
                "Without the recovery key, this checked only the files, the signatures and the continuity of the timeline.".into(),
            ),
            Self::ReplayNext { place } => (
                format!("Para também reconstruir os dados: plantao backup verify {place} --recovery-file papel.txt"),
                format!("To replay it as a restore would: plantao backup verify {place} --recovery-file papel.txt"),
            ),
            Self::Replayed { counts } => (
                format!("A chave de recuperação abre a cópia, e os dados foram reconstruídos: {counts}."),
                format!("The recovery key opens the copy, and the replay rebuilt {counts}."),
            ),
            Self::NotReplayed => (
                "Os dados NÃO foram reconstruídos. O motivo está acima.".into(),
                "The replay did NOT rebuild the data. The reason is above.".into(),
            ),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}
