//! What is said of upgrades: the format level, what keeps it where it is, and the next command.

use super::Lang;

/// A sentence about an upgrade.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum UpgradeSay {
    /// Whether one node reads the next level.
    Ready,
    /// It does not answer.
    Silent,
    /// It reads up to this level only.
    ReadsUpTo(u32),
    /// The level, and the newest that every node reads.
    Level {
        level: u32,
        common: Option<u32>,
    },
    /// Some node cannot yet: an older program still works here.
    GoesOn {
        waiting: Vec<String>,
    },
    /// Every node reads a newer level.
    CanEnd {
        to: u32,
    },
    /// Nothing newer is read by any node.
    Nothing,
    Plan {
        from: u32,
        to: u32,
    },
    NoWayBack {
        to: u32,
    },
    WouldDo,
    Done {
        level: u32,
    },
    AlreadySo {
        level: u32,
    },
}

impl UpgradeSay {
    /// In a language.
    pub(crate) fn say(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.pt_br(),
            Lang::En => self.en(),
        }
    }

    fn pt_br(&self) -> String {
        match self {
            Self::Ready => "pronto".to_owned(),
            Self::Silent => "não responde".to_owned(),
            Self::ReadsUpTo(level) => format!("só lê até o formato {level}"),
            Self::Level { level, common: Some(common) } => {
                format!("Formato dos dados: {level} · o mais novo que todos os nós leem: {common}")
            }
            Self::Level { level, common: None } => {
                format!("Formato dos dados: {level} · nem todos os nós respondem")
            }
            Self::GoesOn { waiting } => {
                format!("▲ Falta atualizar: {} → instale a versão nova e reinicie, um nó por vez", waiting.join(", "))
            }
            Self::CanEnd { to } => format!(
                "Todos os nós leem o formato {to}. Enquanto você não concluir, dá para voltar à versão antiga → para concluir: \
                 plantao upgrade finalize --reason TEXTO"
            ),
            Self::Nothing => "Nenhuma atualização em andamento".to_owned(),
            Self::Plan { from, to } => format!("Plano: formato dos dados {from} → {to}, em todos os nós"),
            Self::NoWayBack { to } => {
                format!(
                    "Depois disso não dá para voltar: programas que não leem o formato {to} deixam de funcionar neste cluster"
                )
            }
            Self::WouldDo => "O cluster aceitaria o comando agora. Nada foi feito.".to_owned(),
            Self::Done { level } => format!("atualização concluída, formato {level}"),
            Self::AlreadySo { level } => format!("já estava no formato {level}"),
        }
    }

    fn en(&self) -> String {
        match self {
            Self::Ready => "ready".to_owned(),
            Self::Silent => "does not answer".to_owned(),
            Self::ReadsUpTo(level) => format!("reads up to level {level} only"),
            Self::Level { level, common: Some(common) } => {
                format!("Format level: {level} · the newest that every node reads: {common}")
            }
            Self::Level { level, common: None } => format!("Format level: {level} · not every node answers"),
            Self::GoesOn { waiting } => {
                format!(
                    "▲ Not upgraded yet: {} → install the new version there and restart, one node at a time",
                    waiting.join(", ")
                )
            }
            Self::CanEnd { to } => format!(
                "Every node reads level {to}. Until you finalize the upgrade, you can go back to the old version → \
                 plantao upgrade finalize --reason TEXT"
            ),
            Self::Nothing => "No upgrade is under way".to_owned(),
            Self::Plan { from, to } => format!("Plan: format level {from} → {to}, on every node"),
            Self::NoWayBack { to } => {
                format!(
                    "This cannot be undone: versions that cannot read format level {to} will not work in this cluster \
                     or on its data directories"
                )
            }
            Self::WouldDo => "The command would be accepted now. Nothing was done.".to_owned(),
            Self::Done { level } => format!("finalized, level {level}"),
            Self::AlreadySo { level } => format!("it was at level {level} already"),
        }
    }
}
