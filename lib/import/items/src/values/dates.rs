//! Dates and times, as ISO 8601, Brazilians, Americans and spreadsheets write them.

use super::comparison_key;
use crate::fault::Fault;
use crate::item::Moment;
use jiff::civil::{self, Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Span, Timestamp};

/// The last millisecond of the year 9999.
pub const INSTANT_MS_MAX: i64 = 253_402_300_799_999;
/// The instants that a node accepts, from 1900 on.
const INSTANTS_MS: std::ops::RangeInclusive<i64> = -2_208_988_800_000..=INSTANT_MS_MAX;
/// Longer than "segunda-feira, 24 de novembro de 2026 14:45:00.000000000 -03:00".
const TEXT_BYTES_MAX: usize = 80;
/// A two-digit year below this value is in the 21st century, as in POSIX.
const SHORT_YEAR_PIVOT: i16 = 69;

#[rustfmt::skip]
const MONTHS: [[&str; 2]; 12] = [
    ["janeiro", "january"], ["fevereiro", "february"], ["marco", "march"], ["abril", "april"], ["maio", "may"], ["junho", "june"],
    ["julho", "july"], ["agosto", "august"], ["setembro", "september"], ["outubro", "october"], ["novembro", "november"],
    ["dezembro", "december"],
];
/// Filler words around a date, which are ignored. Their abbreviations are ignored too.
#[rustfmt::skip]
const FILLER_WORDS: [&str; 19] = [
    "de", "as", "at", "of", "feira", "domingo", "segunda", "terca", "quarta", "quinta", "sexta", "sabado",
    "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday",
];

/// The order of day and month in a date such as 04/03/1980.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, serde::Serialize, serde::Deserialize)]
pub enum DateOrder {
    /// The fourth of March, as in Brazil.
    #[default]
    DayFirst,
    /// The third of April, as in the United States.
    MonthFirst,
}

/// Returns the order that this value proves, if it is a valid date in only one order.
pub fn proven_date_order(text: &str) -> Option<DateOrder> {
    match (parse_date(text, DateOrder::DayFirst), parse_date(text, DateOrder::MonthFirst)) {
        (Some(_), None) => Some(DateOrder::DayFirst),
        (None, Some(_)) => Some(DateOrder::MonthFirst),
        _ => None,
    }
}

/// Parses a date from 1900 on, which may be followed by a time. A five-digit number is an Excel day number.
pub fn parse_date(text: &str, order: DateOrder) -> Option<Date> {
    ParsedDate::parse(text, order).map(|written| written.clock.date())
}

/// A time of day: `14:30`, `14:30:15.5`, `14h30`, `14h` or `2:30 PM`.
pub fn parse_time(text: &str) -> Option<Time> {
    let text = text.trim().to_ascii_lowercase();
    let unit_at = text.rfind(|c: char| c.is_ascii_digit())? + 1;
    let (digits, unit) = text.split_at(unit_at);
    let unit = unit.replace(|c: char| c == '.' || c.is_whitespace(), "");
    let (digits, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    let fields: Vec<i8> =
        digits.split([':', 'h', 'm']).map(|field| parse_digits(field.trim(), 2)).collect::<Option<_>>()?;
    let (hour, minute, second) = match fields[..] {
        [hour] if !unit.is_empty() && !unit.starts_with('m') && fraction.is_empty() => (hour, 0, 0),
        [hour, minute] if fraction.is_empty() => (hour, minute, 0),
        // A leap second is read as second 59.
        [hour, minute, second] => (hour, minute, if second == 60 { 59 } else { second }),
        _ => return None,
    };
    let hour = match unit.as_str() {
        "am" if hour <= 12 => hour % 12,
        "pm" if hour <= 12 => hour % 12 + 12,
        "" | "h" | "hs" | "hr" | "hrs" | "horas" | "m" | "min" | "s" => hour,
        _ => return None,
    };
    let nanoseconds = if fraction.is_empty() { 0 } else { parse_digits(&format!("{fraction:0<9.9}"), 9)? };
    Time::new(hour, minute, second, nanoseconds).ok()
}

/// Parses a date with or without a time. The result is an instant only if the text has a UTC offset.
pub fn parse_moment(text: &str, order: DateOrder) -> Option<Moment> {
    let written = ParsedDate::parse(text, order)?;
    let Some(offset) = written.offset else { return Some(Moment::Local(written.clock)) };
    let since_1970 = written.clock.duration_since(civil::date(1970, 1, 1).at(0, 0, 0, 0)) - offset;
    let ms = i64::try_from(since_1970.as_nanos().div_euclid(1_000_000)).ok()?;
    INSTANTS_MS.contains(&ms).then_some(Moment::Instant(ms))
}

/// Returns a birth date as `YYYY-MM-DD`. An empty text, or the empty mask of a form, gives the empty string. A two-digit year
/// means the latest such year that is not in the future.
///
/// # Errors
/// [`Fault::BadBirthDate`] for a text that is not a complete date, for a day in the future, and for 01/01/1900, which programs
/// write when they do not know the day.
pub fn parse_birth_date(text: &str, order: DateOrder) -> Result<String, Fault> {
    if !text.contains(char::is_alphanumeric) {
        return Ok(String::new());
    }
    let written = ParsedDate::parse(text, order).ok_or(Fault::BadBirthDate)?;
    let today = today();
    let mut day = written.clock.date();
    if day > today && written.has_short_year {
        day = day.saturating_sub(Span::new().years(100));
    }
    if day > today || day == civil::date(1900, 1, 1) { Err(Fault::BadBirthDate) } else { Ok(day.to_string()) }
}

/// Returns today's date in UTC, because a reader does not know the unit's zone.
pub fn today() -> Date {
    TimeZone::UTC.to_datetime(Timestamp::now()).date()
}

/// Adds `length` to a moment. Returns `None` past the year 9999.
pub fn add_duration(moment: Moment, length: SignedDuration) -> Option<Moment> {
    match moment {
        Moment::Local(clock) => clock.checked_add(length).ok().map(Moment::Local),
        Moment::Instant(ms) => {
            let sum = ms.checked_add(length.as_millis().try_into().ok()?)?;
            INSTANTS_MS.contains(&sum).then_some(Moment::Instant(sum))
        }
    }
}

/// A parsed date, with its time and offset if the text has them.
struct ParsedDate {
    clock: DateTime,
    offset: Option<SignedDuration>,
    has_short_year: bool,
}

impl ParsedDate {
    fn parse(text: &str, order: DateOrder) -> Option<Self> {
        let text = text.trim();
        if text.len() > TEXT_BYTES_MAX {
            return None;
        }
        if let Some(clock) = parse_serial_date(text) {
            return Some(Self { clock, offset: None, has_short_year: false });
        }
        let (day, rest) = text.split_at(start_of_time(text).unwrap_or(text.len()));
        let day = day.strip_suffix(['T', 't']).filter(|_| !rest.is_empty()).unwrap_or(day);
        let (day, has_short_year) = read_day(day, order)?;
        let (clock, offset) = split_offset(rest)?;
        let clock =
            if rest.is_empty() { Time::midnight() } else { parse_time(clock).or_else(|| parse_compact_time(clock))? };
        (day.year() >= 1900).then(|| Self { clock: day.to_datetime(clock), offset, has_short_year })
    }
}

/// A number of at most `digits_max` digits, without a sign.
fn parse_digits<T: std::str::FromStr>(text: &str, digits_max: usize) -> Option<T> {
    let is_plain = text.len() <= digits_max && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_plain)
}

/// Parses days since 30 December 1899, with the time as the fraction. Needs five digits: four look like a year, and end in 1927.
fn parse_serial_date(text: &str) -> Option<DateTime> {
    let (days, fraction) = text.split_once(['.', ',']).unwrap_or((text, "0"));
    let days: i64 = parse_digits(days, 5).filter(|days| (10_000..73_051).contains(days))?;
    let billionths: i64 = parse_digits(&format!("{fraction:0<9.9}"), 9)?;
    let seconds = days * 86_400 + (billionths * 86_400 + 500_000_000) / 1_000_000_000;
    civil::date(1899, 12, 30).at(0, 0, 0, 0).checked_add(SignedDuration::from_secs(seconds)).ok()
}

/// Returns the offset at which the hour begins: after a `T` between digits, or at the digits before the first `:` or `h`.
fn start_of_time(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let follows_digit = |at: usize| at > 0 && bytes[at - 1].is_ascii_digit();
    let mark = (0..bytes.len()).find(|&at| match bytes[at] {
        b'T' | b't' => follows_digit(at) && bytes.get(at + 1).is_some_and(u8::is_ascii_digit),
        b':' | b'h' | b'H' => follows_digit(at),
        _ => false,
    })?;
    if bytes[mark].eq_ignore_ascii_case(&b't') {
        return Some(mark + 1);
    }
    Some(text[..mark].trim_end_matches(|c: char| c.is_ascii_digit()).len())
}

/// The day, and whether its year has two digits.
fn read_day(text: &str, order: DateOrder) -> Option<(Date, bool)> {
    let key = comparison_key(text);
    let is_filler = |word: &str| word.len() > 1 && FILLER_WORDS.iter().any(|filler| filler.starts_with(word));
    let words: Vec<&str> = key.split(' ').filter(|word| !is_filler(word)).collect();
    let in_order = |first, second, year| match order {
        DateOrder::DayFirst => date_from_parts(year, second, first),
        DateOrder::MonthFirst => date_from_parts(year, first, second),
    };
    let is_year = |word: &str| parse_digits::<i16>(word, 4).is_some() && word.len() == 4;
    match words[..] {
        [digits] if digits.len() == 8 && digits.is_ascii() => {
            let is_year_first = digits.starts_with("19") || digits.starts_with("20");
            let year_first = date_from_parts(&digits[..4], &digits[4..6], &digits[6..]).filter(|_| is_year_first);
            let year_last = || in_order(&digits[..2], &digits[2..4], &digits[4..]).filter(|(day, _)| day.year() < 2100);
            year_first.or_else(year_last)
        }
        [year, month, day] if is_year(year) => date_from_parts(year, month, day),
        [day, month, year] if month_by_name(month).is_some() => date_from_parts(year, month, day),
        [month, day, year] if month_by_name(month).is_some() => date_from_parts(year, month, day),
        [first, second, year] => in_order(first, second, year),
        _ => None,
    }
}

fn date_from_parts(year: &str, month: &str, day: &str) -> Option<(Date, bool)> {
    let has_short_year = year.len() == 2;
    let year = match parse_digits::<i16>(year, 4)? {
        short if has_short_year && short < SHORT_YEAR_PIVOT => 2000 + short,
        short if has_short_year => 1900 + short,
        year => year,
    };
    let month = parse_digits(month, 2).or_else(|| month_by_name(month))?;
    // The first of a month is written "1º".
    let day = parse_digits(day.trim_end_matches('o'), 2)?;
    Some((Date::new(year, month, day).ok()?, has_short_year))
}

fn month_by_name(word: &str) -> Option<i8> {
    let is_named = |names: &[&str; 2]| word.len() >= 3 && names.iter().any(|name| name.starts_with(word));
    (1..).zip(&MONTHS).find(|(_, names)| is_named(names)).map(|(month, _)| month)
}

/// Splits `Z`, `UTC`, `-03`, `-0300` or `-03:00` off the end of a time. Returns `None` if the offset is malformed.
fn split_offset(text: &str) -> Option<(&str, Option<SignedDuration>)> {
    let without_utc = |text| ["Z", "z", "UTC", "GMT"].iter().find_map(|name| str::strip_suffix(text, name));
    let Some(sign_at) = text.find(['+', '-']) else {
        return Some(without_utc(text).map_or((text, None), |clock| (clock, Some(SignedDuration::ZERO))));
    };
    let (clock, offset) = text.split_at(sign_at);
    let digits = offset[1..].replace(':', "");
    let (hours, minutes) = match parse_digits::<i64>(&digits, 4)? {
        hours if digits.len() <= 2 => (hours, 0),
        both => (both / 100, both % 100),
    };
    let length = SignedDuration::from_mins(hours * 60 + minutes);
    let offset = if offset.starts_with('-') { -length } else { length };
    // In "08:00-08:30" the second part is the end of a booking. No place in Brazil is more than five hours from UTC.
    let is_range = clock.matches(':').count() < 2 && hours > 5;
    (hours <= 23 && minutes <= 59 && !is_range).then(|| (without_utc(clock).unwrap_or(clock), Some(offset)))
}

/// Parses a time such as `143000`, as calendars write it.
fn parse_compact_time(text: &str) -> Option<Time> {
    let digits: i32 = parse_digits(text, 6).filter(|_| text.len() == 6)?;
    parse_time(&format!("{}:{}:{}", digits / 10_000, digits / 100 % 100, digits % 100))
}
