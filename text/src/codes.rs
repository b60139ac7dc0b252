//! The explanation of each error code, from `code.ftl`. [`plantao_message::code`] declares the codes.

use crate::Lang;
use plantao_message::code;

/// The codes of changes that `plantao events` lists. No command ends with one.
pub const EVENTS: [u32; 10] = [
    code::EMERGENCY_ACCESS,
    code::MANAGER_ENDED,
    code::MANAGER_RESET,
    code::MAIL_CHANGED,
    code::MANAGER_DUTIES_CHANGED,
    code::ROTATION_EVENT,
    code::ERASURE_EVENT,
    code::COMPUTER_EVENT,
    code::GATEWAY_EVENT,
    code::PROGRAM_EVENT,
];

/// One code that this version knows.
#[derive(Clone, Copy, Debug)]
pub struct Code {
    /// The number in `PLT-nnnn`.
    pub number: u32,
    id: &'static str,
}

impl Code {
    /// What happened.
    pub fn what(self, lang: Lang) -> &'static str {
        self.part(lang, "").unwrap_or_default()
    }

    /// What to do.
    pub fn fix(self, lang: Lang) -> &'static str {
        self.part(lang, ".fix").unwrap_or_default()
    }

    /// Why it happens.
    pub fn why(self, lang: Lang) -> Option<&'static str> {
        self.part(lang, ".why")
    }

    /// What else the manual says, in English.
    pub fn more(self) -> Option<&'static str> {
        self.part(Lang::En, ".more")
    }

    /// The message of the code for an empty `suffix`, or else one of its attributes.
    pub(crate) fn part(self, lang: Lang, suffix: &str) -> Option<&'static str> {
        lang.find(&[self.id, suffix].concat())
    }
}

/// The code with this number.
pub fn find(number: u32) -> Option<Code> {
    all().find(|code| code.number == number)
}

/// Every code, in order.
pub fn all() -> impl Iterator<Item = Code> {
    code::ALL.iter().map(|&(number, id)| Code { number, id })
}
