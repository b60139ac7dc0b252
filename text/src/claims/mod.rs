//! The claims that the network makes about itself (`docs/operations/claims.md`). A node judges them, and every report shows them.

pub mod causes;

use crate::{Lang, span};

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

            /// As it travels, and in JSON and metrics.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$claim => $name,)* }
            }

            /// The age beyond which evidence shows nothing.
            #[must_use]
            pub const fn fresh_ms(self) -> u64 {
                match self { $(Self::$claim => $fresh_ms,)* }
            }

            /// For a narrow column of a page.
            #[must_use]
            pub const fn label(self) -> &'static str {
                match self { $(Self::$claim => $label,)* }
            }

            /// The statement.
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
    // Each copy has a schedule of its own.
    Restorable = "restorable", u64::MAX, "Backup", "Pode ser restaurado", "It can be restored";
}

impl Claim {
    /// `None` for a claim of a later version.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|claim| claim.name() == name)
    }
}

/// The statement of the claim with this name.
#[must_use]
pub fn title(lang: Lang, name: &str) -> &str {
    Claim::named(name).map_or(name, |claim| claim.title(lang))
}

/// The answer to a claim with its age, such as "yes, checked 2 s ago". The figures are those of the message `Claim`.
#[must_use]
pub fn answer(
    lang: Lang,
    standing: &str,
    (age_ms, read_age_ms): (u64, Option<u64>),
    left_ms: u64,
    why: &str,
) -> String {
    let age = span(age_ms);
    let text = match standing {
        "holds" => read_age_ms.map_or_else(|| holds(lang, &age), |read_ms| restored(lang, &age, span(read_ms))),
        "limit" => limit(lang, why),
        "fails" => fails(lang, age, why),
        _ => unknown(lang, age, why),
    };
    if left_ms == 0 { text } else { with_deadline(lang, text, span(left_ms)) }
}

crate::sentences::sentences! {
    heads() = "AFIRMAÇÃO\nSOBRE\nEVIDÊNCIA", "CLAIM\nABOUT\nEVIDENCE";
    network() = "cluster", "cluster";
    many(count) = "{count} ao todo", "{count} in all";
    holds(age) = "sim, conferido há {age}", "yes, checked {age} ago";
    restored(age, read) =
        "sim, restaurado em teste há {age}; leitura mais antiga há {read}", "yes, restored on trial {age} ago; oldest read {read} ago";
    fails(age, why) = "NÃO, há {age}: {why}", "NO, for {age}: {why}";
    unknown(age, why) = "não se sabe, há {age}: {why}", "unknown, for {age}: {why}";
    limit(why) = "sem garantia: {why}", "not assured: {why}";
    with_deadline(text, left) = "{text}; vale por mais {left}", "{text}; ends in {left}";
    unready_device(kind, person) =
        "o navegador de {person} ({kind}) não continua se o computador da unidade parar\n\
         nele, instale o certificado da unidade e abra Posso atender?, que diz o que falta; um gestor pode \
         dispensá-lo na página Proteção",
        "the browser of {person} ({kind}) could not keep working if the unit's server stopped\n\
         in it, install the unit's certificate and open Posso atender?, which says what is missing; a manager can \
         mark it as not needed on the page Proteção";
    somebody() = "alguém da equipe", "a member of staff";
    monitor(address) = "Monitor externo: {address}", "Outside monitor: {address}";
    test_failed(node) = "{node} NÃO enviou o e-mail de teste.", "{node} did NOT send the test e-mail.";
    untested(node) =
        "{node} não responde, e o envio de lá não foi testado → plantao status",
        "{node} does not answer, so its e-mail was not tested → plantao status";
}
