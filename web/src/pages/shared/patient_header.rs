//! The top of every page about one patient: who it is, and the tabs that the person's role may open.

use super::patient_bookings::TodaysBooking;
use super::patients::PatientView;
use super::words;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use jiff::civil::Date;
use plantao_net::identity::ClientRole;
use plantao_net::identity::ClientRole::{Clinician, Dpo, Manager, Reception};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PatientTab {
    Chart,
    Photos,
    Documents,
    Consents,
    Registration,
}

/// Each tab with its URL up to the patient's id, its caption, and the roles that see it.
const TABS: [(PatientTab, &str, &str, &[ClientRole]); 5] = [
    (PatientTab::Chart, "/prontuario?paciente=", "Prontuário", &[Clinician]),
    (PatientTab::Photos, "/fotos?paciente=", "Fotos", &[Clinician]),
    (PatientTab::Documents, "/documentos?paciente=", "Documentos", &[Clinician, Reception, Dpo]),
    (PatientTab::Consents, "/termos?paciente=", "Termos", &[Clinician, Dpo, Reception, Manager]),
    (PatientTab::Registration, "/paciente?id=", "Cadastro", &[Clinician, Reception, Manager, Dpo]),
];

#[derive(Template)]
#[template(path = "patient_header.html")]
pub(crate) struct PatientHeader<'a> {
    req: &'a StaffRequest,
    patient: &'a PatientView,
    current: PatientTab,
    pub(crate) today: Option<&'a TodaysBooking>,
}

impl<'a> PatientHeader<'a> {
    pub(crate) fn new(req: &'a StaffRequest, patient: &'a PatientView, current: PatientTab) -> Self {
        Self { req, patient, current, today: None }
    }

    /// Returns each tab's URL, its caption, and whether it is the current tab.
    fn tabs(&self) -> Vec<(String, &'static str, bool)> {
        let offered = TABS.iter().filter(|(.., roles)| self.req.has_any_role(roles));
        let id = &self.patient.id;
        offered.map(|(tab, path, caption, _)| (format!("{path}{id}"), *caption, *tab == self.current)).collect()
    }

    fn age(&self) -> Option<String> {
        age(self.patient.who.birth_date.parse().ok()?, self.req.zone.today())
    }

    fn booking_caption(&self) -> &'static str {
        if self.current == PatientTab::Chart { "Agendar retorno" } else { "Agendar" }
    }
}

fn age(born: Date, today: Date) -> Option<String> {
    let lived = born.until((jiff::Unit::Year, today)).ok().filter(|lived| !lived.is_negative())?;
    Some(match (lived.get_years(), lived.get_months()) {
        (0, 0) => "menos de 1 mês".to_owned(),
        (0, 1) => "1 mês".to_owned(),
        (0, months) => format!("{months} meses"),
        (1, _) => "1 ano".to_owned(),
        (years, _) => format!("{years} anos"),
    })
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;

    #[test]
    fn displayed_age_increases_on_the_birthday() {
        let age = |year, month, day| super::age(date(year, month, day), date(2026, 12, 4)).unwrap_or_default();
        let ages = [age(1985, 12, 4), age(1985, 12, 5), age(2026, 7, 1), age(2085, 1, 1)];
        assert_eq!(ages, ["41 anos", "40 anos", "5 meses", ""]);
    }
}
