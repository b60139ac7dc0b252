//! Points in time that a row spreads over several cells.

use super::fields::{CellValue, RowFields};
use crate::fault::{Fault, SourceProblem};
use crate::item::Moment;
use crate::outline::ColumnMeaning::{Date, Duration, End, Start};
use crate::table::source::cells;
use crate::values::{self, DateOrder};
use jiff::SignedDuration;
use jiff::civil::{DateTime, Time};
use plantao_import_words::titles::ColumnDetail;

const DAY: SignedDuration = SignedDuration::from_hours(24);
/// An end before its start means the next day, if the booking then lasts at most this long. Otherwise it is a mistake.
const OVERNIGHT_MAX: SignedDuration = SignedDuration::from_hours(6);

/// Parses a time of day, also in the forms `14.30`, `1430`, `14` or as a fraction of a day.
fn parse_clock_time(text: &str) -> Option<Time> {
    // Access and Excel put their day zero before a time.
    let days_zero = ["30/12/1899", "1899-12-30", "31/12/1899", "1899-12-31"];
    let text = days_zero.iter().find_map(|day| text.strip_prefix(day)).unwrap_or(text).trim_start_matches(['T', ' ']);
    if text == "24:00" || text == "24:00:00" {
        return Some(Time::midnight());
    }
    if let Some(length) = fraction_of_day(text) {
        return Time::midnight().checked_add(length).ok();
    }
    match text.len() {
        1 | 2 if cells::is_digits(text) => values::parse_time(&format!("{text}h")),
        3 | 4 if cells::is_digits(text) => {
            values::parse_time(&format!("{}:{}", &text[..text.len() - 2], &text[text.len() - 2..]))
        }
        4 | 5 if text.find(['.', ',']) == Some(text.len() - 3) => values::parse_time(&text.replace(['.', ','], ":")),
        _ => values::parse_time(text),
    }
}

fn fraction_of_day(text: &str) -> Option<SignedDuration> {
    let fraction = cells::parse_number(text).filter(|number| *number < 1.0 && text.contains(['.', ',']))?;
    Some(SignedDuration::from_mins((fraction * 1440.0).round() as i64))
}

/// Splits "14:00 - 14:30" or "24/11/2026 14h às 14h30" into the start's text and the end's time.
fn split_range(text: &str) -> Option<(&str, Time)> {
    ["-", "–", "—", " às ", " ÀS ", " as ", " a ", " até ", " to ", "/"].iter().find_map(|between| {
        let (start, end) = text.rsplit_once(between)?;
        // In "2026-11-24T14:00:00-03:00" and "2026-11-24 14:00:00-03:00", the last part is a UTC offset and not an end.
        let is_offset = *between == "-" && !start.ends_with(' ') && start.contains('-');
        let has_clock = start.contains([':', 'h', 'H']);
        Some((start.trim(), values::parse_time(end).filter(|_| has_clock && !is_offset)?))
    })
}

/// Combines a date cell and a time cell into a moment. Either cell may hold both.
fn combine_date_and_time(day: Option<&str>, time: Option<&str>, order: DateOrder) -> Option<Moment> {
    match (day, time.map(|text| (text, parse_clock_time(text)))) {
        (Some(day), Some((_, Some(clock)))) => Some(Moment::Local(values::parse_date(day, order)?.to_datetime(clock))),
        (_, Some((text, _))) | (Some(text), None) => {
            text.parse().ok().and_then(timestamp_to_moment).or_else(|| values::parse_moment(text, order))
        }
        (None, None) => None,
    }
}

fn timestamp_to_moment(at: jiff::Timestamp) -> Option<Moment> {
    values::parse_moment(&at.to_string(), DateOrder::DayFirst)
}

/// Takes the time at which a record was written or a file was made. Unreadable values are set aside.
pub(super) fn take_optional_moment(fields: &mut RowFields) -> Option<Moment> {
    let (day, time) = (fields.take(Date), fields.take(Start));
    let day_text = day.as_ref().map(|field| field.text.as_str());
    let time_text = time.as_ref().map(|field| split_range(&field.text).map_or(field.text.as_str(), |(start, _)| start));
    if let Some(moment) = combine_date_and_time(day_text, time_text, fields.date_order()) {
        return Some(moment);
    }
    let moment = combine_date_and_time(day_text, None, fields.date_order());
    match (day.filter(|_| moment.is_none()), time) {
        (Some(day), time) => {
            fields.set_aside(day, Fault::BadDate);
            time.into_iter().for_each(|time| fields.put_back(time));
        }
        (None, Some(time)) => fields.set_aside(time, Fault::BadDate),
        (None, None) => {}
    }
    moment
}

/// The start and the end of a booking.
pub(super) fn take_interval(fields: &mut RowFields, is_all_day: bool) -> Result<(Moment, Moment), SourceProblem> {
    let order = fields.date_order();
    let (day, time) = (fields.take(Date), fields.take(Start));
    let Some(last) = time.as_ref().or(day.as_ref()) else {
        return Err(fields.missing(&[Date, Start], "date"));
    };
    let first = day.as_ref().unwrap_or(last);
    if is_all_day {
        return take_whole_days(fields, first);
    }
    let range = split_range(&last.text);
    let start_text = range.map_or(last.text.as_str(), |(start, _)| start);
    let day_text = day.as_ref().filter(|_| time.is_some()).map(|field| field.text.as_str());
    let start = combine_date_and_time(day_text, Some(start_text), order).ok_or_else(|| match day_text {
        Some(text) if values::parse_date(text, order).is_none() => first.problem(Fault::BadTime { field: "date" }),
        None if time.is_some() && parse_clock_time(start_text).is_some() => fields.missing(&[Date], "date"),
        _ => last.problem(Fault::BadTime { field: "start" }),
    })?;
    if matches!(start, Moment::Local(at) if at.time() == Time::midnight()) && parse_clock_time(start_text).is_none() {
        return Err(fields.missing(&[Start, Date], "start"));
    }
    // An end without a day uses the same clock as the start, whatever the start's offset.
    let start_clock = match start {
        Moment::Local(at) => Some(at),
        Moment::Instant(_) => start_text.parse::<DateTime>().ok(),
    };
    let end_day = fields.take_exact(End, ColumnDetail::Day);
    let end_time = fields.take(End);
    let bad_end = end_time.as_ref().or(end_day.as_ref()).unwrap_or(last).problem(Fault::BadTime { field: "end" });
    let end_text = end_time.as_ref().map(|field| field.text.as_str());
    let end_day =
        end_day.as_ref().map(|field| field.text.as_str()).filter(|day| end_text.is_some() || day.contains(':'));
    let end = match (end_day, end_text.map_or(range.map(|(_, end)| end), parse_clock_time)) {
        (None, Some(end)) => start_clock.and_then(|from| add_duration(start, duration_until(from.time(), end)?)),
        (None, None) if end_text.is_none() => Some(start),
        _ => combine_date_and_time(end_day, end_text, order),
    };
    let end = match end.ok_or(bad_end)? {
        end if end == start => add_duration(start, take_duration(fields)?).ok_or(bad_end)?,
        end => end,
    };
    match (start, end) {
        (Moment::Local(start), Moment::Local(end)) if end < start => Err(bad_end),
        (Moment::Instant(start), Moment::Instant(end)) if end < start => Err(bad_end),
        _ => Ok((start, end)),
    }
}

fn take_whole_days(fields: &mut RowFields, first: &CellValue) -> Result<(Moment, Moment), SourceProblem> {
    let order = fields.date_order();
    let start = values::parse_date(&first.text, order).ok_or(first.problem(Fault::BadTime { field: "date" }))?;
    let ends = fields.take_all(End);
    let last = ends.iter().filter_map(|end| values::parse_date(&end.text, order)).fold(start, Ord::max);
    let end = add_duration(Moment::Local(last.into()), DAY).ok_or(first.problem(Fault::BadTime { field: "end" }))?;
    Ok((Moment::Local(start.into()), end))
}

fn duration_until(start: Time, end: Time) -> Option<SignedDuration> {
    let length = end.duration_since(start);
    if length.is_negative() { Some(length + DAY).filter(|length| *length <= OVERNIGHT_MAX) } else { Some(length) }
}

fn add_duration(start: Moment, length: SignedDuration) -> Option<Moment> {
    match start {
        Moment::Local(at) => at.checked_add(length).ok().map(Moment::Local),
        Moment::Instant(ms) => {
            timestamp_to_moment(jiff::Timestamp::from_millisecond(ms).ok()?.checked_add(length).ok()?)
        }
    }
}

/// Takes a duration such as "30", "30 min", "00:30" or "1h30". The default comes from the corrections.
fn take_duration(fields: &mut RowFields) -> Result<SignedDuration, SourceProblem> {
    let usual = SignedDuration::from_mins(fields.table.corrections.booking_minutes().into());
    let Some(field) = fields.take(Duration) else { return Ok(usual) };
    let text = field.text.to_lowercase().replace("horas", "h").replace("hora", "h");
    let minutes = ["minutos", "minutes", "mins", "min", "m", "'"].iter().find_map(|unit| text.strip_suffix(unit));
    let length = match cells::parse_number(minutes.unwrap_or(&text).trim()) {
        // A bare "1" may be an hour, or one slot of the program.
        Some(1.0..5.0) if minutes.is_none() => None,
        Some(minutes) if minutes.fract() == 0.0 && minutes <= 1440.0 => Some(SignedDuration::from_mins(minutes as i64)),
        // "0,5" may be half an hour or half a day.
        Some(_) => fraction_of_day(&text).filter(|_| text.len() > 4),
        None => values::parse_time(&text).map(|time| time.duration_since(Time::midnight())),
    };
    let length = length.ok_or(field.problem(Fault::BadDuration))?;
    Ok(if length.is_zero() { usual } else { length })
}
