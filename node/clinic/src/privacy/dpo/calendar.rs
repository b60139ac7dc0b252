//! Brazilian business days, and ages.
//!
//! Carnival and Corpus Christi are no national holidays by law. Leaving them out can only make a deadline earlier, and a
//! clinic can add them as local ones.

use jiff::ToSpan as _;
use jiff::civil::{Date, Weekday};
use plantao_node_rules::security::dpo::Holiday;

/// The month and day of each fixed national holiday (Leis 662/1949, 6.802/1980 and 14.759/2023).
const NATIONAL_HOLIDAYS: [(i8, i8); 9] =
    [(1, 1), (4, 21), (5, 1), (9, 7), (10, 12), (11, 2), (11, 15), (11, 20), (12, 25)];

/// Returns the day that is `count` business days after `start`. `start` itself does not count.
pub(crate) fn business_days_after(start: Date, count: usize, local: &[Holiday]) -> Date {
    start.series(1.day()).skip(1).filter(|day| is_business_day(*day, local)).nth(count - 1).unwrap_or(Date::MAX)
}

fn is_business_day(day: Date, local: &[Holiday]) -> bool {
    let date = (day.month(), day.day());
    let is_local = |one: &Holiday| (one.month, one.day) == date && one.year.is_none_or(|year| year == day.year());
    !(matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday)
        || NATIONAL_HOLIDAYS.contains(&date)
        || Some(day) == good_friday(day.year())
        || local.iter().any(is_local))
}

/// Two days before Easter, by the Gregorian computus.
fn good_friday(year: i16) -> Option<Date> {
    let golden = year % 19;
    let century = year / 100;
    let rest = year % 100;
    let moon = (19 * golden + century - century / 4 - (century - (century + 8) / 25 + 1) / 3 + 15) % 30;
    let sunday = (32 + 2 * (century % 4) + 2 * (rest / 4) - moon - rest % 4) % 7;
    let after_march_22 = moon + sunday - 7 * ((golden + 11 * moon + 22 * sunday) / 451);
    Date::new(year, 3, 20).ok()?.checked_add(after_march_22.days()).ok()
}

/// Parses a holiday, either yearly as `MM-DD` or once as `YYYY-MM-DD`.
pub(crate) fn parse_holiday(text: &str) -> Option<Holiday> {
    let is_yearly = text.len() == 5;
    // Parse a yearly holiday in a leap year, so that 29 February is valid.
    let date: Date = if is_yearly { format!("2000-{text}") } else { text.to_owned() }.parse().ok()?;
    let year = (!is_yearly).then(|| date.year());
    (is_yearly || text.len() == 10).then(|| Holiday { year, month: date.month(), day: date.day() })
}

/// Returns the age in whole years on `day`, or `None` without a valid date of birth before that day.
pub fn age_on(birth_date: &str, day: Date) -> Option<i16> {
    let born = birth_date.parse::<Date>().ok().filter(|born| *born <= day)?;
    Some(day.year() - born.year() - i16::from((day.month(), day.day()) < (born.month(), born.day())))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use jiff::civil::date;

    #[test]
    fn three_business_days_skip_a_national_holiday() {
        let due = |local: &[&str]| {
            business_days_after(
                date(2027, 4, 19),
                3,
                &Vec::from_iter(local.iter().map(|text| parse_holiday(text).unwrap())),
            )
        };
        assert_eq!(due(&[]), date(2027, 4, 23), "the 21st is Tiradentes");
        assert_eq!([due(&["04-23"]), due(&["2027-04-23"])], [date(2027, 4, 26); 2]);
        assert_eq!(due(&["2026-04-23"]), date(2027, 4, 23));
        assert_eq!(business_days_after(date(2027, 3, 24), 3, &[]), date(2027, 3, 30), "over Easter");
    }

    #[test]
    fn good_friday_matches_known_dates() {
        let known = [date(2000, 4, 21), date(2008, 3, 21), date(2026, 4, 3), date(2027, 3, 26), date(2038, 4, 23)];
        assert_eq!(known.map(|day| good_friday(day.year()).unwrap()), known);
    }

    #[test]
    fn holiday_on_a_nonexistent_date_is_rejected() {
        assert_eq!(parse_holiday("02-29"), Some(Holiday { year: None, month: 2, day: 29 }));
        assert_eq!(["", "02-30", "25/01", "2027-02-29", "2027-01-25T10:00", "20270125"].map(parse_holiday), [None; 6]);
    }

    #[test]
    fn an_age_changes_on_the_birthday() {
        let on = |born| age_on(born, date(2027, 4, 19));
        assert_eq!(["2009-04-19", "2009-04-20", "2028-01-01", ""].map(on), [Some(18), Some(17), None, None]);
    }
}
