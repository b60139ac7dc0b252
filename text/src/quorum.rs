//! What is said while a survivor is told to go on alone.

use super::Lang;

/// A sentence about a recovered quorum.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum QuorumSay {
    Plan { keep: String, incarnation: u32 },
    Silent { names: Vec<String> },
    Loss { index: u64, at: String },
    WouldDo,
    Accepted,
    Done { incarnation: u32 },
    Next,
}

impl QuorumSay {
    /// In a language.
    pub(crate) fn say(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.pt_br(),
            Lang::En => self.en(),
        }
    }

    fn pt_br(&self) -> String {
        match self {
            Self::Plan { keep, incarnation } => format!(
                "Plano: o cluster continua só com {keep} (recuperação nº {incarnation}); todos os outros nós são \
                 recusados para sempre e precisam entrar como novos"
            ),
            Self::Silent { names } => {
                format!("■ Não respondem: {} → antes de continuar, desligue esses servidores", names.join(", "))
            }
            Self::Loss { index, at } => format!(
                "Nada do que foi confirmado até {at} (índice {index}) se perde. Você perde o que só os outros nós receberam \
                 depois disso"
            ),
            Self::WouldDo => "O cluster aceitaria o comando agora. Nada foi feito.".to_owned(),
            Self::Accepted => "Aceito. O nó reinicia sozinho com os dados recuperados.".to_owned(),
            Self::Done { incarnation } => format!("cluster recuperado (recuperação nº {incarnation})"),
            Self::Next => {
                "Agora só há uma cópia dos dados → para cada servidor novo: plantao member add NOME".to_owned()
            }
        }
    }

    fn en(&self) -> String {
        match self {
            Self::Plan { keep, incarnation } => format!(
                "Plan: the cluster goes on with {keep} alone, as incarnation {incarnation}; every other node is \
                 refused for good and joins as a new one"
            ),
            Self::Silent { names } => {
                format!("■ These nodes do not answer: {} → switch off their servers before you go on", names.join(", "))
            }
            Self::Loss { index, at } => format!(
                "Nothing up to entry {index} is lost. You lose later entries that only the other nodes had. Nothing \
                 that was acknowledged before {at} is lost"
            ),
            Self::WouldDo => "the recovery would be accepted now; nothing was done".to_owned(),
            Self::Accepted => "Accepted. The node stops, rewrites its directory and comes back by itself.".to_owned(),
            Self::Done { incarnation } => format!("recovered, incarnation {incarnation}"),
            Self::Next => {
                "Only one copy of the data exists now → plantao member add NAME for each new server".to_owned()
            }
        }
    }
}
