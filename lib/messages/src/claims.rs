//! The claims that the cluster makes about itself (`docs/operations/monitoring.md`). A node judges them, and every report shows them.

use crate::{Lang, format_span, say};

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 1_440 * MINUTE_MS;

macro_rules! claims {
    ($($claim:ident = $name:literal, $fresh_ms:expr, $label:literal, $portuguese:literal, $english:literal;)*) => {
        /// A statement that holds only while there is fresh evidence.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Claim {
            $(#[doc = $english] $claim,)*
        }

        impl Claim {
            /// In the order in which reports show them.
            pub const ALL: &[Self] = &[$(Self::$claim),*];

            /// Returns the claim's name on the wire, in JSON and in metrics.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$claim => $name,)* }
            }

            /// Returns the age beyond which evidence no longer supports the claim.
            #[must_use]
            pub const fn fresh_ms(self) -> u64 {
                match self { $(Self::$claim => $fresh_ms,)* }
            }

            /// Returns a short label for a narrow column of the web app.
            #[must_use]
            pub const fn label(self) -> &'static str {
                match self { $(Self::$claim => $label,)* }
            }

            /// Returns the claim as a sentence.
            #[must_use]
            pub const fn title(self, lang: Lang) -> &'static str {
                match (self, lang) { $((Self::$claim, Lang::PtBr) => $portuguese, (Self::$claim, Lang::En) => $english,)* }
            }
        }
    };
}

claims! {
    Saves = "saves", 10_000, "Grava", "Grava", "It saves";
    Reached = "reached", MINUTE_MS, "Página", "A equipe alcança", "Its staff reach it";
    Spare = "spare", 10_000, "Reserva", "Há computador de reserva", "A server is spare";
    GoesOn = "goes_on", 14 * DAY_MS, "Se parar", "A equipe continuaria", "Its staff would go on";
    Mail = "mail", DAY_MS, "E-mail", "Envia e-mail", "It can send e-mail";
    SameData = "same_data", MINUTE_MS, "Dados", "Todos têm os mesmos dados", "All nodes hold the same data";
    // The count is repeated whenever it could have changed.
    TwoSites = "two_sites", 2 * DAY_MS, "Arquivos", "Cada arquivo está em dois locais", "Every file has two sites";
    Locked = "locked", 10_000, "Tranca", "As chaves ficam só na memória", "Its keys are in memory only";
    // Each copy has a schedule of its own.
    Restorable = "restorable", u64::MAX, "Backup", "Pode ser restaurado", "It can be restored";
}

impl Claim {
    /// Finds a claim by its name. Returns `None` for a claim of a later version.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|claim| claim.name() == name)
    }
}

/// The statement of the claim with this name.
#[must_use]
pub fn title(lang: Lang, name: &str) -> &str {
    Claim::from_name(name).map_or(name, |claim| claim.title(lang))
}

/// The answer to a claim with its age, such as "yes, checked 2 s ago". The figures are those of the message `Claim`.
#[must_use]
pub fn claim_answer_sentence(
    lang: Lang,
    status: &str,
    age_ms: u64,
    read_age_ms: Option<u64>,
    left_ms: u64,
    why: &str,
) -> String {
    let age = format_span(age_ms);
    let text = match status {
        "holds" if let Some(read_ms) = read_age_ms => say!(lang, "claim-restored", age, read = format_span(read_ms)),
        "holds" => say!(lang, "claim-holds", age),
        "limit" => say!(lang, "claim-limit", why),
        "fails" => say!(lang, "claim-fails", age, why),
        _ => say!(lang, "claim-unknown", age, why),
    };
    if left_ms == 0 { text } else { say!(lang, "claim-with-deadline", text, left = format_span(left_ms)) }
}
