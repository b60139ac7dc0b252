//! *Outros dados*: the extra columns that an import stored with a registration. An unknown column may be clinical, so it appears
//! only in the chart until somebody declares that it is not. That decision covers the column in all patients of its source.

use crate::common::problem::Problem;
use crate::pages::shared::patient_bookings::PatientBookings;
use crate::pages::shared::patients::PatientView;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_fhir::readable;
use plantao_fhir::readable::Fact;
use plantao_import_read::values;
use plantao_proto::public::v1;

/// The columns that the importer adds to the extra columns of every booking.
const OF_THE_SLOT: [&str; 3] = ["Início", "Fim", "Confirmado"];

/// A column that is not known to be administrative.
pub(crate) struct ImportedColumn {
    pub(super) fact: Fact,
    /// The id of the registration that has the column.
    owner: String,
    is_open: bool,
}

#[derive(Template)]
#[template(path = "other_data.html")]
pub(crate) struct ImportedColumns {
    patient: String,
    pub(crate) columns: Vec<ImportedColumn>,
    /// The extra columns of the patient's future bookings, each with the booking's time.
    of_bookings: Vec<(String, Fact)>,
    may_decide: bool,
}

/// The facts of a registration that reception may read, and whether it has others.
pub(crate) async fn facts_for_reception(req: &StaffRequest, registration: &PatientView) -> (Vec<Fact>, bool) {
    let all = readable::extra_facts(&registration.own_demographics().document);
    let count = all.len();
    let open = non_clinical_titles(req, registration, &all).await;
    let shown: Vec<Fact> = all.into_iter().filter(|fact| is_plain(fact) || is_open(fact, &open)).collect();
    let has_others = shown.len() < count;
    (shown, has_others)
}

impl ImportedColumns {
    /// Whether any column may be clinical. No word list finds every allergy, so the chart points to unreviewed columns.
    pub(crate) fn may_be_clinical(&self) -> bool {
        !self.of_bookings.is_empty() || self.columns.iter().any(|column| !column.is_open)
    }

    /// Returns the titles of unreviewed columns that hold a mark. "APLV" with an X is an allergy that no word list knows.
    pub(crate) fn unreviewed_ticked_titles(&self) -> String {
        let facts = self.columns.iter().filter(|column| !column.is_open).map(|column| &column.fact);
        let unknown =
            facts.filter(|fact| is_tick_mark(&fact.value) && !values::may_name_allergy(&fact.label, &fact.value));
        Vec::from_iter(unknown.map(|fact| fact.label.as_str())).join(", ")
    }

    /// Returns the other unreviewed columns, for a chart that lists no allergy. "RAM: Dipirona" must appear beside a denial.
    pub(crate) fn unreviewed_texts(&self) -> String {
        let facts = self.columns.iter().filter(|column| !column.is_open).map(|column| &column.fact);
        let texts = facts.filter(|fact| !is_tick_mark(&fact.value) && !values::denies_allergy(&fact.value));
        Vec::from_iter(texts.map(|Fact { label, value }| format!("{label}: {value}"))).join(" · ")
    }

    pub(crate) async fn read(
        req: &StaffRequest,
        patient: &PatientView,
        visits: &PatientBookings,
    ) -> Result<Self, Problem> {
        let duplicates = patient.read_duplicates(req).await?;
        let mut columns = Vec::new();
        for registration in [patient].into_iter().chain(&duplicates) {
            let all = readable::extra_facts(&registration.own_demographics().document);
            let open = non_clinical_titles(req, registration, &all).await;
            let column = |fact| ImportedColumn { is_open: is_open(&fact, &open), owner: registration.id.clone(), fact };
            columns.extend(all.into_iter().filter(|fact| !is_plain(fact)).map(column));
        }
        let kept = visits.coming.iter().flat_map(|row| row.kept.iter().map(|fact| (row.time.clone(), fact.clone())));
        let of_bookings = kept.filter(|(_, fact)| !is_plain(fact) && !OF_THE_SLOT.contains(&&*fact.label)).collect();
        Ok(Self { patient: patient.id.clone(), columns, of_bookings, may_decide: req.works_fully() })
    }
}

/// Whether a value is a mere mark, such as "X" or "sim", whose meaning lies in the column's title.
pub(super) fn is_tick_mark(value: &str) -> bool {
    matches!(values::comparison_key(value).as_str(), "" | "x" | "s" | "sim" | "1")
}

fn is_plain(fact: &Fact) -> bool {
    readable::is_readable_by_reception(&fact.label, &fact.value)
}

fn is_open(fact: &Fact, open: &[String]) -> bool {
    open.contains(&readable::column_key(&fact.label)) && !values::may_name_allergy("", &fact.value)
}

/// Returns the titles of the columns that were declared not clinical. Returns none if the node does not answer.
async fn non_clinical_titles(req: &StaffRequest, registration: &PatientView, facts: &[Fact]) -> Vec<String> {
    if facts.iter().all(is_plain) {
        return Vec::new();
    }
    let request =
        v1::GetSourceRequest { read: Some(LOCAL), patient_id: registration.stored.id.clone(), ..Default::default() };
    req.client.get_source(request).await.map(|source| source.open_titles).unwrap_or_default()
}
