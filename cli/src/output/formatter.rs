//! Formats times and names in the user's language and time zone.

use crate::time::Zone;
use plantao_messages::{Lang, format_span, say};

/// The user's language and time zone.
pub(crate) struct Formatter<'a> {
    pub(crate) lang: Lang,
    pub(crate) zone: &'a Zone,
}

impl Formatter<'_> {
    pub(crate) fn format_time(&self, ms: i64) -> String {
        self.zone.format_second(ms, self.lang)
    }

    /// Returns the name that messages use for a recovery key. `made_ms` is 0 if the key's date is unknown.
    pub(crate) fn recovery_key_name(&self, number: u32, made_ms: i64) -> String {
        if made_ms == 0 {
            return say!(self.lang, "keys-paper-without-date", number);
        }
        let minute = self.zone.format_minute(made_ms, self.lang);
        say!(self.lang, "keys-paper-name", number, date = minute.split(' ').next().unwrap_or_default())
    }
}

/// Days are rounded to the nearest, so that a wait of seven days does not show as six in its first minute.
pub(crate) fn format_wait(minutes: u64) -> String {
    let rounded = if minutes > 2 * 24 * 60 { minutes.saturating_add(12 * 60) } else { minutes };
    format_span(rounded.saturating_mul(60_000))
}
