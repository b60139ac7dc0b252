//! Yearly statistics that identify nobody. A cell with fewer than ten patients is left out, and no totals are given.

use super::calendar::age_on;
use super::zone_of;
use crate::pipeline::{Requests, Result};
use crate::privacy::Privacy;
use crate::privacy::dpo_data::StatisticsEventKind;
use jiff::civil::Date;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{ClusterTime, Interval, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::BTreeMap;

const PATIENTS_MIN: u32 = 10;
/// The age bands, each with its lowest age.
const AGE_BANDS: [(i16, &str); 5] = [(60, "60+"), (45, "45-59"), (30, "30-44"), (18, "18-29"), (0, "0-17")];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StatisticsCell {
    pub(crate) month: i8,
    pub(crate) unit: String,
    pub(crate) band: &'static str,
    pub(crate) what: StatisticsEventKind,
}

/// Counts the items and the patients of each cell in `year`. Blocks the thread.
pub(crate) fn yearly_statistics(
    requests: &Requests,
    own: &CalendarZone,
    year: i16,
) -> Result<BTreeMap<StatisticsCell, (u32, u32)>> {
    let view = requests.view();
    let mut units = BTreeMap::new();
    for (id, row) in rows::units(view, None, PAGE_ROWS_MAX)? {
        units.insert(id, (row.slug, zone_of(view, Some(id), own)?));
    }
    // The range is wide enough to cover the year in every time zone.
    let edge = |year, month, day| {
        let midnight = Date::new(year, month, day).and_then(|day| day.to_zoned_datetime(jiff::tz::TimeZone::UTC));
        ClusterTime::saturating_from_millis(midnight.map_or(0, |time| time.timestamp().as_millisecond()))
    };
    let mut cells = BTreeMap::<StatisticsCell, (u32, u32)>::new();
    let period = Interval { start: edge(year - 1, 12, 31), end: edge(year + 1, 1, 2) };
    Privacy::new(requests).for_each_person_in(period, &mut |born, events| {
        let mut own = BTreeMap::<StatisticsCell, u32>::new();
        for (unit, at, what) in events {
            let Some((slug, zone)) = units.get(&unit) else { continue };
            let day = zone.local_time(at).date();
            if day.year() == year {
                let band = age_on(born, day).and_then(|age| AGE_BANDS.iter().find(|(first, _)| age >= *first));
                let band = band.map_or("", |(_, name)| name);
                *own.entry(StatisticsCell { month: day.month(), unit: slug.clone(), band, what }).or_default() += 1;
            }
        }
        for (cell, count) in own {
            let (items, patients) = cells.entry(cell).or_default();
            (*items, *patients) = (*items + count, *patients + 1);
        }
    })?;
    cells.retain(|_, (_, patients)| *patients >= PATIENTS_MIN);
    Ok(cells)
}
