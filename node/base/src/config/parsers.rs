//! The kinds of values that settings take. Each kind has a parser, with a description for error messages. Components
//! combine these parsers for their keys.

use bytesize::ByteSize;
use plantao_text::{Phrase, Text};
use std::fmt::Debug;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml::de::DeValue;

/// The longest duration that a setting accepts: one leap year.
pub const YEAR: Duration = Duration::from_secs(366 * 86_400);

/// Parses a value. The error lists the specific faults, and is empty if the value simply does not have the expected form.
type ParseFn<T> = Box<dyn Fn(&SettingValue) -> Result<T, Vec<Text>>>;

/// A setting's value as a TOML type, before a [`SettingParser`] converts it.
#[derive(Clone, Debug)]
pub enum SettingValue {
    Text(String),
    Integer(u64),
    Boolean(bool),
    /// An inline table with one string, such as `{ key = "text" }`.
    InlineTable(String, String),
    /// A TOML value that no key accepts.
    Unsupported,
}

impl SettingValue {
    pub(super) fn from_toml(value: &DeValue<'_>) -> Self {
        match value {
            DeValue::String(text) => Self::Text(text.to_string()),
            DeValue::Boolean(value) => Self::Boolean(*value),
            DeValue::Integer(number) => match u64::from_str_radix(number.as_str(), number.radix()) {
                Ok(number) => Self::Integer(number),
                Err(_) => Self::Unsupported,
            },
            DeValue::Table(table) if table.len() == 1 => match table.iter().next() {
                Some((name, inner)) => match inner.get_ref() {
                    DeValue::String(text) => Self::InlineTable(name.get_ref().to_string(), text.to_string()),
                    _ => Self::Unsupported,
                },
                None => Self::Unsupported,
            },
            DeValue::Float(_) | DeValue::Datetime(_) | DeValue::Array(_) | DeValue::Table(_) => Self::Unsupported,
        }
    }

    /// Parses the value of a flag or an environment variable: as TOML if possible, otherwise as plain text.
    pub(super) fn from_text(text: &str) -> Self {
        match text {
            "true" => return Self::Boolean(true),
            "false" => return Self::Boolean(false),
            _ => {}
        }
        if let Ok(number) = text.parse() {
            return Self::Integer(number);
        }
        if text.starts_with('{')
            && let Ok(value) = DeValue::parse(text)
        {
            return Self::from_toml(value.get_ref());
        }
        Self::Text(text.to_string())
    }
}

/// A parser of setting values into `T`, with a description of the accepted values.
pub struct SettingParser<T> {
    /// Describes the accepted values. It completes the messages "not …" and "it must be given: …".
    pub(super) expected: Text,
    read: ParseFn<T>,
}

impl<T: 'static> SettingParser<T> {
    /// Creates a parser that accepts the values for which `read` returns `Some`.
    pub fn new(expected: impl Into<Text>, read: impl Fn(&SettingValue) -> Option<T> + 'static) -> Self {
        Self { expected: expected.into(), read: Box::new(move |value| read(value).ok_or_else(Vec::new)) }
    }

    /// See [`ParseFn`].
    pub(super) fn read(&self, value: &SettingValue) -> Result<T, Vec<Text>> {
        (self.read)(value)
    }

    /// Returns a parser that accepts the same values and converts the result with `map`.
    pub fn map<U: 'static>(self, map: impl Fn(T) -> U + 'static) -> SettingParser<U> {
        let Self { expected, read } = self;
        SettingParser { expected, read: Box::new(move |value| read(value).map(&map)) }
    }
}

/// Accepts a string for which `parse` returns `Some`.
pub fn text<T: 'static>(expected: impl Into<Text>, parse: impl Fn(&str) -> Option<T> + 'static) -> SettingParser<T> {
    SettingParser::new(expected, move |value| match value {
        SettingValue::Text(text) => parse(text),
        _ => None,
    })
}

/// Accepts a string that `parse` accepts, and reports each of the parser's error messages.
pub fn text_with_error_details<T: 'static>(
    expected: impl Into<Text>,
    parse: impl Fn(&str) -> Result<T, Vec<Text>> + 'static,
) -> SettingParser<T> {
    let read = move |value: &SettingValue| match value {
        SettingValue::Text(text) => parse(text),
        _ => Err(Vec::new()),
    };
    SettingParser { expected: expected.into(), read: Box::new(read) }
}

/// Accepts a short name: lowercase letters, digits and hyphens.
pub(crate) fn slug() -> SettingParser<String> {
    text(Phrase("server-value-slug"), |text| {
        let is_slug = (1..=32).contains(&text.len())
            && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
        is_slug.then(|| text.to_owned())
    })
}

/// Accepts an absolute path.
pub fn path() -> SettingParser<PathBuf> {
    text(Phrase("server-value-path"), |text| Path::new(text).is_absolute().then(|| text.into()))
}

/// Accepts a listen address: an IP address and a port.
pub fn address() -> SettingParser<SocketAddr> {
    text(Phrase("server-value-listen-address"), |text| text.parse().ok())
}

/// Accepts one of `words`, and returns the value that is paired with it.
pub fn one_of_words<T: Copy + 'static>(words: &'static [(&'static str, T)]) -> SettingParser<T> {
    let quoted = words.iter().map(|(word, _)| Text::Literal(format!("\"{word}\"")));
    let expected =
        quoted.reduce(|one, other| plantao_text::text!("server-value-either", one, other)).unwrap_or_default();
    text(expected, |text| words.iter().find(|(word, _)| *word == text).map(|(_, value)| *value))
}

/// Accepts `true` or `false`.
pub fn boolean() -> SettingParser<bool> {
    SettingParser::new(Phrase("server-value-boolean"), |value| match value {
        SettingValue::Boolean(value) => Some(*value),
        _ => None,
    })
}

/// Accepts a whole number within `range`.
pub fn number<T: TryFrom<u64> + 'static>(range: RangeInclusive<u64>) -> SettingParser<T> {
    let expected = plantao_text::text!("server-value-number", min = range.start(), max = range.end());
    SettingParser::new(expected, move |value| match value {
        SettingValue::Integer(number) if range.contains(number) => T::try_from(*number).ok(),
        _ => None,
    })
}

/// Accepts a duration with its unit, within `range`.
pub fn duration(range: RangeInclusive<Duration>) -> SettingParser<Duration> {
    with_unit(Phrase("server-value-duration"), "", range, plantao_net::time::parse_duration)
}

/// Accepts a size in bytes with its unit, within `range`.
pub fn byte_size(range: RangeInclusive<u64>) -> SettingParser<u64> {
    // A bare number may be meant in any unit, and a small `b` may mean bits.
    let parse = |text: &str| Some(text.parse::<ByteSize>().ok().filter(|_| text.trim().ends_with('B'))?.as_u64());
    with_unit(Phrase("server-value-size"), " B", range, parse)
}

fn with_unit<T: PartialOrd + Debug + 'static>(
    kind: Phrase,
    unit: &str,
    range: RangeInclusive<T>,
    parse: impl Fn(&str) -> Option<T> + 'static,
) -> SettingParser<T> {
    let [min, max] = [range.start(), range.end()].map(|limit| format!("{limit:?}{unit}"));
    let expected = plantao_text::text!("server-value-range", kind, min, max);
    text(expected, move |text| parse(text).filter(|value| range.contains(value)))
}
