//! Why a key store stays locked. The web app, the e-mail and the CLI give the same reason.

use crate::{Lang, say};
use plantao_text::Phrase;

macro_rules! lock_reasons {
    ($($name:ident = $word:literal, $remedy:expr;)*) => {
        /// Why a key store stays locked. If several unlock servers answer, the greatest reason counts.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum LockReason {
            $(#[doc = $word] $name,)*
        }

        impl LockReason {
            /// Returns the reason's name on the wire.
            #[must_use]
            pub const fn wire_name(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }

            /// Parses a name. A name from a later version counts as no answer.
            #[must_use]
            pub fn from_wire_name(word: &str) -> Self {
                match word {
                    $($word => Self::$name,)*
                    _ => Self::NoAnswer,
                }
            }

            /// Explains the reason in one sentence.
            #[must_use]
            pub fn explanation(self, lang: Lang) -> String {
                say!(lang, "lock-why-closed", key = self.wire_name())
            }

            /// What staff and operators can do about it.
            #[must_use]
            pub fn remedy(self, lang: Lang) -> String {
                lang.say(match self { $(Self::$name => $remedy,)* })
            }
        }
    };
}

lock_reasons! {
    NoUnlockServer = "no-keeper", Phrase("lock-card");
    NoAnswer = "no-answer", Phrase("lock-wait");
    NoRouter = "no-router", Phrase("lock-wait");
    UnlockCodeOnly = "card-only", Phrase("lock-card");
    SilentTooLong = "silent-too-long", Phrase("lock-allow");
    OtherRouter = "other-router", Phrase("lock-allow");
    Copy = "copy", Phrase("lock-call");
    Blocked = "blocked", Phrase("lock-unblock");
    Removed = "removed", Phrase("lock-call");
    Damaged = "damaged", Phrase("lock-replace");
}
