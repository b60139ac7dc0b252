//! The explanation of each error code, from `code.ftl`. [`plantao_text::code`] declares the codes.

use crate::Lang;
use plantao_text::code;

/// The codes of changes that `plantao events` lists. No command ends with one.
pub const EVENT_CODES: [u32; 10] = [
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
    /// Returns the description of the error.
    pub fn description(self, lang: Lang) -> &'static str {
        self.message_part(lang, "").unwrap_or_default()
    }

    /// Returns the remedy.
    pub fn remedy(self, lang: Lang) -> &'static str {
        self.message_part(lang, ".fix").unwrap_or_default()
    }

    /// Returns the cause of the error, if the catalogue has one.
    pub fn cause(self, lang: Lang) -> Option<&'static str> {
        self.message_part(lang, ".why")
    }

    /// Returns the manual's further details, in English.
    pub fn details(self) -> Option<&'static str> {
        self.message_part(Lang::En, ".more")
    }

    /// The message of the code for an empty `suffix`, or else one of its attributes.
    pub(crate) fn message_part(self, lang: Lang, suffix: &str) -> Option<&'static str> {
        lang.find_phrase(&[self.id, suffix].concat())
    }
}

/// The code with this number.
pub fn find_code(number: u32) -> Option<Code> {
    all_codes().find(|code| code.number == number)
}

/// Every code, in order.
pub fn all_codes() -> impl Iterator<Item = Code> {
    code::ALL.iter().map(|&(number, id)| Code { number, id })
}
