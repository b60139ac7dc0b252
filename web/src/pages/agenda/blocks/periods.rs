//! Computes the time periods that the form for a block asks for.

use crate::common::fields::FormFields;
use crate::common::problem::{Problem, refuse_if};
use crate::common::time::Zone;
use jiff::Span;
use jiff::civil::Date;
use std::ops::Range;

/// Half a year. A professional can have 400 blocks, so a daily lunch block leaves room for others.
pub(super) const DAYS_MAX: usize = 184;

/// Returns the form's first and last day.
pub(super) fn first_and_last_day(fields: &FormFields) -> Result<(Date, Date), Problem> {
    let first = fields.parsed("dia")?;
    let last = fields.optional("ultimo")?.unwrap_or(first);
    refuse_if(last < first, "O último dia vem antes do primeiro.")?;
    Ok((first, last))
}

/// Returns at least one period, in time order. Without `modo`, the block runs without a break from its start to its end.
pub(super) fn periods_from_form(fields: &FormFields, zone: &Zone) -> Result<Vec<Range<i64>>, Problem> {
    let (first, last) = first_and_last_day(fields)?;
    let between = |first, last| -> Result<Range<i64>, Problem> {
        let period =
            zone.to_instant_ms(first, fields.parsed("hora")?)?..zone.to_instant_ms(last, fields.parsed("fim")?)?;
        if period.is_empty() { Err(Problem::invalid("O término precisa vir depois do início.")) } else { Ok(period) }
    };
    match fields.get("modo") {
        "inteiro" => {
            Ok(std::iter::once(zone.days_range_ms(first, 1)?.start..zone.days_range_ms(last, 1)?.end).collect())
        }
        "horas" if first != last => {
            chosen_days(fields, first, last)?.into_iter().map(|day| between(day, day)).collect()
        }
        _ => Ok(Vec::from([between(first, last)?])),
    }
}

fn chosen_days(fields: &FormFields, first: Date, last: Date) -> Result<Vec<Date>, Problem> {
    let mut days: Vec<Date> =
        first.series(Span::new().days(1)).take_while(|day| *day <= last).take(DAYS_MAX + 1).collect();
    refuse_if(days.len() > DAYS_MAX, "Um bloqueio diário cobre até seis meses de cada vez.")?;
    let weekdays: Vec<i8> = fields.get_all("semana").filter_map(|chosen| chosen.parse().ok()).collect();
    days.retain(|day| weekdays.contains(&day.weekday().to_monday_zero_offset()));
    refuse_if(days.is_empty(), "Nenhum dos dias da semana marcados cai nesse período.")?;
    Ok(days)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The length of each period in hours, from Monday to the next Monday.
    fn period_hours(more: &str) -> Option<Vec<i64>> {
        let fields = FormFields::parse(b"", &format!("{more}&dia=2026-12-21&ultimo=2026-12-28&hora=12:00&fim=13:00"));
        let periods = periods_from_form(&fields, &Zone::from_name("America/Manaus")).ok()?;
        Some(periods.iter().map(|period| (period.end - period.start) / 3_600_000).collect())
    }

    #[test]
    fn daily_block_yields_one_period_per_day_and_holiday_covers_whole_days() {
        assert_eq!(period_hours("modo=horas&semana=0&semana=4"), Some(vec![1, 1, 1]));
        assert_eq!(period_hours("modo=inteiro"), Some(vec![8 * 24]));
        assert_eq!(period_hours(""), Some(vec![7 * 24 + 1]));
        for wrong in [
            "modo=horas",
            "modo=horas&semana=0&fim=11:00",
            "modo=horas&semana=0&ultimo=2062-12-28",
            "ultimo=2025-12-28",
        ] {
            assert_eq!(period_hours(wrong), None, "{wrong}");
        }
    }
}
