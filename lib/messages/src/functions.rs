//! The functions that messages may call, and the numbers and times that they format.
//!
//! | function | gives |
//! |---|---|
//! | `HAS($x)` | `yes`, or `no` for an empty value |
//! | `KEY($x)` | the value with a hyphen for each character that the key of a variant cannot have |
//! | `SIZE($bytes)`, `SPAN($ms)` | a size or a duration with its unit |
//! | `TIME($at)` | an RFC 3339 time as the reader writes it |
//! | `DAY($second)` | the day of a Unix second |

use crate::Lang;
use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentResource, FluentValue};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use std::sync::OnceLock;

static ZONE: OnceLock<TimeZone> = OnceLock::new();

/// Makes this process show the times in its messages in `zone`, in a form that `--at` reads. Until then they stay in UTC.
pub fn show_times_in(zone: TimeZone) {
    ZONE.get_or_init(|| zone);
}

/// Formats one value of a message. `None` leaves the value as it is.
type ValueFormatter = fn(Lang, &str) -> Option<String>;

pub(crate) fn register_functions(bundle: &mut FluentBundle<FluentResource>, lang: Lang) {
    let functions: [(&str, ValueFormatter); 6] = [
        ("HAS", |_, value| Some(if value.is_empty() { "no" } else { "yes" }.to_owned())),
        ("KEY", |_, value| Some(value.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_', "-"))),
        ("SIZE", |lang, bytes| Some(format_size(lang, bytes.parse().ok()?))),
        ("SPAN", |_, ms| Some(format_span(ms.parse().ok()?))),
        ("TIME", format_time),
        ("DAY", |_, second| Some(Timestamp::from_second(second.parse().ok()?).ok()?.strftime("%d/%m/%Y").to_string())),
    ];
    for (name, function) in functions {
        let added = bundle.add_function(name, move |values, _| {
            let value = match values {
                [FluentValue::String(text)] => text.to_string(),
                [FluentValue::Number(number)] => number.as_string().into_owned(),
                _ => return FluentValue::Error,
            };
            function(lang, &value).unwrap_or(value).into()
        });
        debug_assert!(added.is_ok(), "{name}");
    }
}

/// An RFC 3339 time in UTC as the reader writes it. `None` if it stays as it is, or is no such time.
pub fn format_time(lang: Lang, text: &str) -> Option<String> {
    let at: Timestamp = text.ends_with('Z').then(|| text.parse().ok())??;
    match (ZONE.get(), lang) {
        (Some(zone), _) => {
            let format = if lang == Lang::PtBr { "%d/%m/%Y %H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" };
            Some(format!("{} ({})", zone.to_datetime(at).strftime(format), zone.iana_name().unwrap_or("UTC")))
        }
        (None, Lang::PtBr) => Some(at.strftime("%d/%m/%Y %H:%M (UTC)").to_string()),
        (None, Lang::En) => None,
    }
}

/// A number with its noun, for the texts that are in Portuguese only.
pub(crate) fn count_with_noun(number: impl Into<u64>, one: &str, many: &str) -> String {
    let number = number.into();
    format!("{number} {}", if number == 1 { one } else { many })
}

pub(crate) fn capitalised(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).collect()
}

/// A number with the mark that a language puts before its fraction.
pub fn format_decimal(lang: Lang, number: f64, digits: usize) -> String {
    let text = format!("{number:.digits$}");
    if lang == Lang::PtBr { text.replace('.', ",") } else { text }
}

/// A size such as `1,8 MiB`.
pub fn format_size(lang: Lang, bytes: u64) -> String {
    let text = bytesize::ByteSize(bytes).display().iec().to_string();
    if lang == Lang::PtBr { text.replace('.', ",") } else { text }
}

/// A duration in a unit that leaves more than one, rounded down.
pub fn format_span(milliseconds: u64) -> String {
    let seconds = milliseconds.div_ceil(1_000);
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        // Whole days would take up to a third off a time of two or three days.
        7_200..345_600 => format!("{} h", seconds / 3_600),
        _ => format!("{} d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_times_follow_the_language() {
        assert_eq!([format_size(Lang::PtBr, 1_023), format_size(Lang::PtBr, 1_936_540)], ["1023 B", "1,8 MiB"]);
        assert_eq!(format_size(Lang::En, 2 << 30), "2.0 GiB");
        assert_eq!(format_time(Lang::PtBr, "2027-01-21T10:20:30Z").as_deref(), Some("21/01/2027 10:20 (UTC)"));
        assert_eq!(format_time(Lang::PtBr, "log/2027-01-21T10:20:30Z"), None);
    }
}
