//! A day that is past or far ahead probably has a mistyped year, so a form asks for confirmation of such an *odd* day.

use crate::common::problem::Problem;
use crate::common::time;
use crate::session::staff_request::StaffRequest;
use jiff::Span;
use jiff::civil::Date;

/// The cluster accepts no earlier time.
const YEAR_MIN: i16 = 1900;

/// The form's addition for an odd day: the button that confirms the day, or the confirmation that was already given.
pub(crate) struct UnusualDayConfirmation {
    pub(crate) value: String,
    pub(crate) long_date: String,
    pub(crate) is_confirmed: bool,
}

/// Refuses an odd day, unless the field `confirmado` repeats it.
pub(crate) fn check_day_confirmed(req: &StaffRequest, day: Date) -> Result<(), Problem> {
    if day.year() < YEAR_MIN {
        return Err(Problem::invalid(&format!("O ano {} não pode estar certo.", day.year())));
    }
    let Some(UnusualDayConfirmation { long_date, is_confirmed: false, .. }) = detect_unusual_day(req, day) else {
        return Ok(());
    };
    let why = if day < req.zone.today() { "já passou" } else { "é daqui a mais de um ano" };
    let fix = "Nada foi alterado. Corrija a data, ou confirme-a no fim do formulário.";
    Err(Problem::conflict(&format!("A data {long_date} {why}: confira o ano"), fix))
}

pub(crate) fn detect_unusual_day(req: &StaffRequest, day: Date) -> Option<UnusualDayConfirmation> {
    let today = req.zone.today();
    let is_usual = (today..=today.saturating_add(Span::new().years(1))).contains(&day);
    (!is_usual && day.year() >= YEAR_MIN).then(|| UnusualDayConfirmation {
        value: day.to_string(),
        long_date: time::date_with_year(day),
        is_confirmed: req.http.fields.parsed::<Date>("confirmado").is_ok_and(|confirmed| confirmed == day),
    })
}
