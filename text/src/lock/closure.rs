//! Why a box stays closed. The locked page, the e-mail and the terminal say the same.

#![expect(unreachable_pub, reason = "`sentences!` makes public functions")]

use crate::Lang;

macro_rules! closures {
    ($($name:ident = $word:literal, $why_pt:literal, $why_en:literal, $remedy:ident;)*) => {
        /// Why a box stays closed. Of the answers of several keepers, the greatest matters most.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Closure {
            $(#[doc = $why_en] $name,)*
        }

        impl Closure {
            /// As programs tell it to each other.
            #[must_use]
            pub const fn word(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }

            /// A word of a later version counts as no answer.
            #[must_use]
            pub fn named(word: &str) -> Self {
                match word {
                    $($word => Self::$name,)*
                    _ => Self::NoAnswer,
                }
            }

            /// One sentence.
            #[must_use]
            pub const fn why(self, lang: Lang) -> &'static str {
                match (self, lang) {
                    $((Self::$name, Lang::PtBr) => $why_pt, (Self::$name, Lang::En) => $why_en,)*
                }
            }

            /// What staff and operators can do about it.
            #[must_use]
            pub fn remedy(self, lang: Lang) -> String {
                match self { $(Self::$name => $remedy(lang),)* }
            }
        }
    };
}

closures! {
    NoKeeper = "no-keeper", "Nenhum outro computador da rede pode desbloqueá-lo.", "No other server of the cluster can unlock it.", card;
    NoAnswer = "no-answer",
        "Os computadores que podem desbloqueá-lo não respondem: a internet caiu, ou o nó externo parou ou foi trocado.",
        "The servers that can unlock it do not answer: the internet is down, or the off-site node has stopped or was replaced.", wait;
    NoRouter = "no-router", "O roteador da unidade ainda não respondeu.", "The unit's router has not answered yet.", wait;
    CardOnly = "card-only", "A clínica decidiu que só o código de desbloqueio destranca este computador.", "The clinic has decided that only the unlock code may unlock this server.", card;
    SilentTooLong = "silent-too-long", "O computador ficou desligado ou sem internet por tempo demais.", "The server was off or without internet for too long.", allow;
    OtherRouter = "other-router", "O computador foi ligado a outro roteador.", "The server was connected to another router.", allow;
    Copy = "copy", "O computador da unidade está funcionando, portanto este é uma cópia do disco dele.",
        "The unit's server is running, so this is a copy of its disk.", call;
    Blocked = "blocked", "Um gestor ou a TI suspendeu o desbloqueio automático deste computador.", "A manager or an operator has blocked automatic unlocking of this server.", unblock;
    Removed = "removed", "O computador foi retirado da rede.", "The server was removed from the cluster.", call;
    Damaged = "damaged", "O arquivo de chaves do computador está danificado.", "The server's key store is damaged.", replace;
}

crate::sentences::sentences! {
    card() = "Digite o código de desbloqueio da unidade na página dela.", "Type the unit's unlock code in its web app.";
    wait() =
        "O computador se desbloqueia sozinho quando a conexão voltar. Se isso não acontecer, ou para não esperar, digite o código de \
         desbloqueio da unidade na página dela.",
        "The server unlocks by itself when the connection is back. If it does not, or to unlock it at once, type the unit's unlock code \
         in its web app.";
    allow() =
        "Digite o código de desbloqueio da unidade na página dela. Sem o código, um gestor libera o desbloqueio \
         automático na página Proteção de outra unidade, ou a TI com plantao lock allow.",
        "Type the unit's unlock code in its web app. Without the code, a manager allows automatic unlocking on \
         Proteção in another unit's web app, or an operator with plantao lock allow.";
    unblock() =
        "Se foi engano, um gestor libera o desbloqueio automático na página Proteção de outra unidade, ou a TI com \
         plantao lock allow.",
        "If that was a mistake, a manager allows automatic unlocking on Proteção in another unit's web app, or an \
         operator with plantao lock allow.";
    call() = "Avise a TI.", "Tell the operator.";
    replace() =
        "A TI precisa substituir este nó, com plantao member replace. Os dados confirmados estão nas outras unidades.",
        "The operator must replace this node, with plantao member replace. The other units have the confirmed data.";
}
