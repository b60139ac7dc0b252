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
            (Lang::PtBr, None) => format!("  {id}  a rede original; última alteração em {last_change}"),
            (Lang::En, None) => format!("  {id}  the original network; last change at {last_change}"),
            (Lang::PtBr, Some(began)) => format!("  {id}  restaurada em {began}; última alteração em {last_change}"),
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
                "O backup tem estes históricos. Cada restauração, mesmo um ensaio, começa um novo:".into(),
                "The archive holds these histories. Every restore, also a rehearsal, begins a new one:".into(),
            ),
            Self::Which => (
                "Em qual deles a clínica trabalhou? Digite o id".into(),
                "In which did the clinic work? Type its id".into(),
            ),
            Self::Others => (
                "O backup também tem estes históricos. Cada um só é restaurado com --history ID e com o papel que valia no fim dele:".into(),
                "The archive also holds these histories. To restore one, you need --history ID and the paper that was valid at its end:".into(),
            ),
            Self::Restored { began, before: Some(before) } => (
                format!(
                    "Esta cópia vem de uma rede restaurada em {began}. Se aquilo foi só um ensaio, o trabalho da clínica nesta cópia termina em {before}."
                ),
                format!(
                    "This copy comes from a network that was restored at {began}. If that was only a rehearsal, the clinic's work on this copy ends at {before}."
                ),
            ),
            Self::Restored { began, before: None } => (
                format!("Esta cópia vem de uma rede restaurada em {began}. Se aquilo foi só um ensaio, use outra cópia."),
                format!(
                    "This copy comes from a network that was restored at {began}. If that was only a rehearsal, use another copy."
                ),
            ),
            Self::NotOurs => (
                "Estes históricos da cópia têm alterações que esta rede não tem:".into(),
                "These histories on the copy hold changes that this network does not have:".into(),
            ),
            Self::ChooseWithFlag { place } => (
                format!(
                    "Uma restauração vai perguntar qual usar. Para que valha o da rede em uso: plantao backup attach --take-over {place}"
                ),
                format!(
                    "A restore will ask which one to use. To choose that of the running network: plantao backup attach --take-over {place}"
                ),
            ),
            Self::Gives { time } => (
                format!("Uma restauração desta cópia traz os dados de {time}."),
                format!("A restore from this copy gives the data of {time}."),
            ),
            Self::Continuous => ("O histórico é contínuo.".into(), "The history is continuous.".into()),
            Self::Gap { from, to } => (
                format!("O histórico tem uma lacuna de {from} a {to}: esta cópia não restaura esses horários."),
                format!("The history has a gap from {from} to {to}: this copy cannot restore those times."),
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
                    "Arquivos antigos danificados que este nó não tem mais: {files}. Para listá-los: plantao backup verify {place}"
                ),
                format!(
                    "Older damaged files that this node does not have: {files}. To list them: plantao backup verify {place}"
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
                "Sem a senha de papel, foram conferidos só os arquivos, as assinaturas e a continuidade do histórico.".into(),
                "Without the paper passphrase, this checked only the files, the signatures and the continuity of the history.".into(),
            ),
            Self::ReplayNext { place } => (
                format!("Para também reconstruir os dados: plantao backup verify {place} --recovery-file papel.txt"),
                format!("To replay it as a restore would: plantao backup verify {place} --recovery-file papel.txt"),
            ),
            Self::Replayed { counts } => (
                format!("A senha de papel abre a cópia, e os dados foram reconstruídos: {counts}."),
                format!("The paper passphrase opens the copy, and the replay rebuilt {counts}."),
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
