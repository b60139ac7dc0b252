//! Bandwidth caps for bulk transfers, by link and time of day. This module parses them from text. The caller passes the
//! time, in minutes of the local day. Raft traffic is never capped.
//!
//! ```text
//! caps     = part (";" part)*            part = [link "="] calendar        link: a node's name, or * for all others
//! calendar = entry ("," entry)*          entry = HH:MM "-" HH:MM rate | "else" rate
//! rate     = "unlimited" | "none" | number ("kbit/s" | "Mbit/s" | "Gbit/s")
//!
//! cofre = 07:00-20:00 1 Mbit/s, else unlimited; * = 08:00-18:00 20 Mbit/s
//! ```
//! A window may span midnight, and excludes its end. Windows must not overlap. There is no cap outside the windows of a calendar
//! without `else`, nor on a link that no calendar covers.

use plantao_text::{Phrase, text};
use std::fmt;
use std::time::Duration;

pub const DAY_MINUTES: u16 = 24 * 60;
/// Maximum number of windows in a calendar: one per hour.
const WINDOWS_MAX: usize = 24;
/// Maximum number of named links: one per node of the largest cluster.
const LINKS_MAX: usize = 64;

/// A bandwidth limit for bulk transfers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BandwidthCap {
    Unlimited,
    /// Bits per second; 0 stops all bulk transfers.
    Bits(u64),
}

impl BandwidthCap {
    /// Bytes a second; `None` is unlimited.
    pub const fn bytes_per_second(self) -> Option<u64> {
        match self {
            Self::Unlimited => None,
            Self::Bits(bits) => Some(bits / 8),
        }
    }
}

impl fmt::Display for BandwidthCap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Unlimited => f.write_str("unlimited"),
            Self::Bits(0) => f.write_str("none"),
            Self::Bits(bits) if bits.is_multiple_of(1_000_000_000) => write!(f, "{} Gbit/s", bits / 1_000_000_000),
            Self::Bits(bits) if bits.is_multiple_of(1_000_000) => write!(f, "{} Mbit/s", bits / 1_000_000),
            Self::Bits(bits) => write!(f, "{} kbit/s", bits / 1_000),
        }
    }
}

/// A minute of the local day, 0 to 1,439.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, derive_more::Display)]
#[display("{:02}:{:02}", _0 / 60, _0 % 60)]
pub struct DayMinute(u16);

impl DayMinute {
    /// Returns `None` if `minute` is 1,440 or more.
    pub const fn new(minute: u16) -> Option<Self> {
        if minute < DAY_MINUTES { Some(Self(minute)) } else { None }
    }

    /// Minutes since midnight.
    pub const fn minutes(self) -> u16 {
        self.0
    }

    fn plus_minutes(self, minutes: u16) -> Self {
        Self((self.0 + minutes) % DAY_MINUTES)
    }
}

/// The period from `start` to `end`, excluding `end`. The window spans midnight if `end` is not after `start`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct CapWindow {
    start: DayMinute,
    end: DayMinute,
    cap: BandwidthCap,
}

impl CapWindow {
    fn contains(&self, minute_of_day: DayMinute) -> bool {
        if self.start < self.end {
            self.start <= minute_of_day && minute_of_day < self.end
        } else {
            self.start <= minute_of_day || minute_of_day < self.end
        }
    }
}

/// The bandwidth caps of one link, by time of day.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BandwidthCalendar {
    windows: Vec<CapWindow>,
    default_cap: BandwidthCap,
}

impl BandwidthCalendar {
    /// No cap at any hour.
    pub const UNLIMITED: Self = Self { windows: Vec::new(), default_cap: BandwidthCap::Unlimited };

    /// Parses a calendar in the grammar of the module comment.
    ///
    /// # Errors
    /// Returns all syntax errors, in the order of the text.
    pub fn parse(text: &str) -> Result<Self, Vec<CalendarError>> {
        let (mut windows, mut default_cap, mut faults): (Vec<CapWindow>, Option<BandwidthCap>, _) =
            (Vec::new(), None, Vec::new());
        for entry in text.split(',').map(str::trim) {
            match parse_entry(entry) {
                Ok(CalendarEntry::Otherwise(cap)) => {
                    if default_cap.replace(cap).is_some() {
                        faults.push(CalendarError::TwoElse);
                    }
                }
                Ok(CalendarEntry::CapWindow(window)) => {
                    // Two windows overlap exactly if one of them starts inside the other.
                    if windows.iter().any(|other| other.contains(window.start) || window.contains(other.start)) {
                        faults.push(CalendarError::Overlap { entry: entry.to_owned() });
                    }
                    windows.push(window);
                }
                Err(fault) => faults.push(fault),
            }
        }
        if windows.len() > WINDOWS_MAX {
            faults.push(CalendarError::TooMany { what: "windows", most: WINDOWS_MAX });
        }
        windows.sort_by_key(|window| window.start);
        let calendar = Self { windows, default_cap: default_cap.unwrap_or(BandwidthCap::Unlimited) };
        if faults.is_empty() { Ok(calendar) } else { Err(faults) }
    }

    pub fn cap(&self, minute_of_day: DayMinute) -> BandwidthCap {
        self.windows.iter().find(|window| window.contains(minute_of_day)).map_or(self.default_cap, |window| window.cap)
    }

    /// Estimates how long a transfer of `bytes` takes if it starts at `at` on a link of `link_bytes_per_second`. Returns `None`
    /// if the transfer never ends or takes more than ten years.
    pub fn estimate_transfer_time(&self, at: DayMinute, bytes: u64, link_bytes_per_second: u64) -> Option<Duration> {
        const LONGEST: Duration = Duration::from_secs(10 * 365 * 86_400);
        let rate = |minute| self.cap(minute).bytes_per_second().unwrap_or(u64::MAX).min(link_bytes_per_second);
        let per_day =
            (0..DAY_MINUTES).fold(0_u64, |sum, minute| sum.saturating_add(rate(DayMinute(minute)).saturating_mul(60)));
        if bytes == 0 {
            return Some(Duration::ZERO);
        }
        let days = bytes.checked_div(per_day)?;
        let mut rest = bytes % per_day;
        let mut time = Duration::from_secs(days.saturating_mul(86_400));
        for minute in 0..DAY_MINUTES {
            if rest == 0 {
                break;
            }
            let rate = rate(at.plus_minutes(minute));
            let whole = rate.saturating_mul(60);
            time += Duration::from_secs(if rest < whole { rest.div_ceil(rate) } else { 60 });
            rest = rest.saturating_sub(whole);
        }
        (time <= LONGEST).then_some(time)
    }
}

impl fmt::Display for BandwidthCalendar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for window in &self.windows {
            match window.end.0 {
                0 => write!(f, "{}-24:00 {}, ", window.start, window.cap)?,
                _ => write!(f, "{}-{} {}, ", window.start, window.end, window.cap)?,
            }
        }
        write!(f, "else {}", self.default_cap)
    }
}

/// The calendars of all links of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LinkBandwidthCalendars {
    named: Vec<(String, BandwidthCalendar)>,
    others: BandwidthCalendar,
}

impl Default for LinkBandwidthCalendars {
    /// No caps.
    fn default() -> Self {
        Self { named: Vec::new(), others: BandwidthCalendar::UNLIMITED }
    }
}

impl LinkBandwidthCalendars {
    /// Parses the caps of all links, in the grammar of the module comment.
    ///
    /// # Errors
    /// Returns all syntax errors, in the order of the text.
    pub fn parse(text: &str) -> Result<Self, Vec<CalendarError>> {
        let (mut named, mut others, mut faults): (Vec<(String, BandwidthCalendar)>, Option<BandwidthCalendar>, _) =
            (Vec::new(), None, Vec::new());
        for part in text.split(';').map(str::trim) {
            let (link, calendar) = part.split_once('=').map_or(("*", part), |(link, calendar)| (link.trim(), calendar));
            let calendar = BandwidthCalendar::parse(calendar.trim()).unwrap_or_else(|more| {
                faults.extend(more);
                BandwidthCalendar::UNLIMITED
            });
            if link == "*" {
                if others.replace(calendar).is_some() {
                    faults.push(CalendarError::SameLink { link: link.to_owned() });
                }
            } else if !is_node_name(link) {
                faults.push(CalendarError::Link { link: link.to_owned() });
            } else if named.iter().any(|(other, _)| other == link) {
                faults.push(CalendarError::SameLink { link: link.to_owned() });
            } else {
                named.push((link.to_owned(), calendar));
            }
        }
        if named.len() > LINKS_MAX {
            faults.push(CalendarError::TooMany { what: "links", most: LINKS_MAX });
        }
        let caps = Self { named, others: others.unwrap_or(BandwidthCalendar::UNLIMITED) };
        if faults.is_empty() { Ok(caps) } else { Err(faults) }
    }

    /// The calendar of the link to a node.
    pub fn calendar_for(&self, node_name: &str) -> &BandwidthCalendar {
        self.named.iter().find(|(name, _)| name == node_name).map_or(&self.others, |(_, calendar)| calendar)
    }
}

/// An error in the text of a calendar. The string fields quote the offending text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CalendarError {
    /// The entry is neither a window nor `else`.
    #[error("{}", text!("store-calendar-entry", entry))]
    Entry { entry: String },
    /// The text is not a time of day.
    #[error("{}", text!("store-calendar-time", time))]
    Time { time: String },
    /// The window is empty. A whole day is written 00:00-24:00.
    #[error("{}", text!("store-calendar-empty", entry))]
    Empty { entry: String },
    #[error("{}", text!("store-calendar-rate", rate))]
    Rate { rate: String },
    /// Two windows share a minute.
    #[error("{}", text!("store-calendar-overlap", entry))]
    Overlap {
        /// The second of the two entries in the text.
        entry: String,
    },
    /// The calendar has two `else` entries.
    #[error("{}", Phrase("store-calendar-two-else"))]
    TwoElse,
    /// The link's name is not a valid node name.
    #[error("{}", text!("store-calendar-link", link))]
    Link { link: String },
    /// A link has two calendars.
    #[error("{}", text!("store-calendar-same-link", link))]
    SameLink { link: String },
    /// The text has too many windows or links.
    #[error("{}", text!("store-calendar-too-many", most, what))]
    TooMany { what: &'static str, most: usize },
}

enum CalendarEntry {
    CapWindow(CapWindow),
    Otherwise(BandwidthCap),
}

fn parse_entry(entry: &str) -> Result<CalendarEntry, CalendarError> {
    let malformed = || CalendarError::Entry { entry: entry.to_owned() };
    let (hours, rate) = entry.split_once(char::is_whitespace).ok_or_else(malformed)?;
    if hours == "else" {
        return Ok(CalendarEntry::Otherwise(parse_rate(rate)?));
    }
    let (start, end) = hours.split_once('-').ok_or_else(malformed)?;
    let (start, end) = (parse_time(start)?, parse_time(end)?);
    let cap = parse_rate(rate)?;
    if start == end || start == DAY_MINUTES {
        return Err(CalendarError::Empty { entry: entry.to_owned() });
    }
    Ok(CalendarEntry::CapWindow(CapWindow { start: DayMinute(start), end: DayMinute(end % DAY_MINUTES), cap }))
}

/// Parses `HH:MM` into minutes since midnight. Accepts 24:00.
fn parse_time(text: &str) -> Result<u16, CalendarError> {
    let digits = |text: &str| -> Option<u16> {
        if text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_digit()) { text.parse().ok() } else { None }
    };
    let minutes = text.split_once(':').and_then(|(hours, minutes)| Some((digits(hours)?, digits(minutes)?)));
    match minutes {
        Some((hours, minutes)) if minutes < 60 && hours * 60 + minutes <= DAY_MINUTES => Ok(hours * 60 + minutes),
        _ => Err(CalendarError::Time { time: text.to_owned() }),
    }
}

fn parse_rate(text: &str) -> Result<BandwidthCap, CalendarError> {
    let text = text.trim();
    let refused = || CalendarError::Rate { rate: text.to_owned() };
    match text {
        "unlimited" => return Ok(BandwidthCap::Unlimited),
        "none" => return Ok(BandwidthCap::Bits(0)),
        _ => {}
    }
    let (number, unit) = text.split_once(char::is_whitespace).ok_or_else(refused)?;
    let factor = match unit.trim() {
        "kbit/s" => 1_000,
        "Mbit/s" => 1_000_000,
        "Gbit/s" => 1_000_000_000,
        _ => return Err(refused()),
    };
    if !number.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(refused());
    }
    match number.parse::<u64>().ok().and_then(|number| number.checked_mul(factor)) {
        // A rate of 0 is as likely a typo as intended, so stopping transfers requires the word `none`.
        Some(0) | None => Err(refused()),
        Some(bits) => Ok(BandwidthCap::Bits(bits)),
    }
}

fn is_node_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=32).contains(&text.len()) && text.bytes().all(allowed)
}

#[cfg(test)]
#[path = "calendar_tests.rs"]
mod tests;
