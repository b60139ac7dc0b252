//! The top of a chart: the allergy status, warnings that the chart may be incomplete, and the medicines in one line.

use super::held_items::HeldItems;
use super::imported_columns::{ImportedColumns, is_tick_mark};
use super::record::RecordView;
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::session::staff_request::StaffRequest;
use data_encoding::HEXLOWER;
use plantao_client::clinical::AllergyStatus;
use plantao_client::images::sha256_of;
use plantao_client::services::LOCAL;
use plantao_fhir::readable::{AllergyAnswer, Fact, MEDICINE_KINDS, Medicine};
use plantao_import_read::values::{comparison_key, may_name_allergy, may_name_medicine};
use plantao_proto::fhir::ALLERGY;
use plantao_proto::public::v1::{self, GapKind};
use std::collections::BTreeSet;

/// The record kinds that stay at the top whatever their age, with their labels. If a chart has too many, the last kinds are cut.
pub(super) const PINNED_KINDS: [(&str, &str); 4] =
    [(ALLERGY, "Alergia"), ("Flag", "Atenção"), MEDICINE_KINDS[0], MEDICINE_KINDS[1]];
const HEADS_PER_PAGE: u32 = 500;

#[derive(Default)]
pub(crate) struct ChartAlerts {
    /// Allergies and warnings, each with its label.
    pub(crate) alerts: Vec<(&'static str, RecordView)>,
    /// Texts that may describe an allergy, each with the section of the page that contains it.
    pub(crate) possible_allergies: Vec<(String, &'static str)>,
    /// The allergy status to show. `None` if an allergy is listed.
    pub(crate) answer: Option<AllergyAnswer>,
    pub(super) denial_id: String,
    pub(super) offers_denial: bool,
    /// Negations that deny only some allergies.
    pub(crate) remarks: Vec<RecordView>,
    pub(crate) duplicates: Vec<DuplicateChart>,
    pub(crate) has_more: bool,
    pub(super) has_pending: bool,
    /// The other reasons why the chart may be incomplete.
    pub(crate) gaps: Vec<String>,
    pub(super) medicines: Vec<Medicine<RecordView>>,
    /// Medicines that their newest record has stopped, while an older record still lists them as in use.
    pub(crate) stopped: Vec<Medicine<RecordView>>,
    pub(super) possible_medicines: Vec<String>,
    pub(crate) is_whole: bool,
    /// See [`digest`]. Empty if the top is cut short.
    pub(crate) digest: String,
}

pub(crate) struct DuplicateChart {
    pub(crate) id: String,
    pub(super) has_same_cpf: bool,
    /// Whether the duplicate's chart lists an allergy. `None` if the reader may not open that chart.
    pub(super) has_allergy: Option<bool>,
}

impl ChartAlerts {
    pub(crate) fn new(
        req: &StaffRequest,
        chart: &v1::OpenChartResponse,
        pinned: Vec<RecordView>,
        held_items: &HeldItems,
        columns: &ImportedColumns,
    ) -> Self {
        // These kinds of gap get their own sentences, with links.
        let has_own_line =
            |gap: &v1::Gap| matches!(gap.kind(), GapKind::Pending | GapKind::SameCpf | GapKind::Duplicate);
        let other_gaps = Vec::from_iter(chart.gaps.iter().filter(|gap| !has_own_line(gap)).cloned());
        let gaps = crate::session::gaps::describe_gaps_for_staff(req, &other_gaps);
        let digest = || alerts_digest(pinned.iter().map(|it| &it.head), &chart.gaps);
        let mut top = Self {
            duplicates: duplicate_charts(chart),
            digest: if chart.more_pinned { String::new() } else { digest() },
            has_more: chart.more_pinned,
            has_pending: chart.has_pending,
            is_whole: chart.gaps.is_empty() && gaps.is_empty() && !chart.more_pinned,
            gaps,
            ..Self::default()
        };
        let (medicines, others): (Vec<_>, Vec<_>) =
            pinned.into_iter().partition(|entry| MEDICINE_KINDS.iter().any(|(kind, _)| *kind == entry.head.kind));
        let medicines = Medicine::group_records(medicines, |entry| (&entry.head, &entry.summary));
        (top.stopped, top.medicines) = medicines.into_iter().partition(|medicine| medicine.is_stopped);
        others.into_iter().filter(|entry| !entry.summary.has_ended).for_each(|entry| top.add_pinned_record(entry));
        top.add_possible_allergies(held_items, columns);
        if !top.alerts.iter().any(|(_, entry)| entry.head.kind == ALLERGY) {
            let may_have =
                !top.possible_allergies.is_empty() || top.duplicates.iter().any(|it| it.has_allergy == Some(true));
            let denial = chart.denial.as_ref();
            let is_fresh = denial.is_some_and(|it| !it.imported && !it.over_a_year_old);
            top.offers_denial = !may_have && !is_fresh && req.is_clinician();
            top.denial_id = denial.map(|it| id_text(&it.record_id)).unwrap_or_default();
            top.answer =
                Some(if may_have { AllergyAnswer::in_doubt() } else { AllergyAnswer::from_denial(denial, &req.zone) });
        } else {
            // "No drug allergy" must not stand beside penicillin.
            top.remarks.clear();
        }
        top
    }

    fn add_pinned_record(&mut self, entry: RecordView) {
        let Some((_, word)) = PINNED_KINDS.into_iter().find(|(kind, _)| *kind == entry.head.kind) else { return };
        match entry.summary.allergy {
            Some(AllergyStatus::Denied) => {}
            Some(AllergyStatus::Remark) => self.remarks.push(entry),
            _ => self.alerts.push((word, entry)),
        }
    }

    /// Adds possible allergies and medicines that appear only in held records or imported columns.
    fn add_possible_allergies(&mut self, held_items: &HeldItems, columns: &ImportedColumns) {
        let summaries = held_items.items.iter().filter_map(|item| item.summary.as_ref());
        let allergies = summaries.filter(|summary| summary.allergy == Some(AllergyStatus::Present));
        self.possible_allergies.extend(allergies.map(|summary| (summary.title.clone(), "retidos")));
        let recorded = self.alerts.iter().map(|(_, alert)| alert).chain(self.medicines.iter().map(|it| &it.newest));
        let titles = recorded.map(|it| &it.summary.title).chain(self.possible_allergies.iter().map(|(text, _)| text));
        let shown_keys =
            Vec::from_iter(titles.flat_map(|text| text.split(" · ").chain([text.as_str()])).map(comparison_key));
        let mut of_columns = Vec::new();
        for Fact { label, value } in columns.columns.iter().map(|column| &column.fact) {
            let text = if is_tick_mark(value) { format!("{label}: {value}") } else { value.clone() };
            match () {
                () if shown_keys.contains(&comparison_key(&text)) => {}
                () if may_name_allergy(label, value) => of_columns.push(text),
                () if may_name_medicine(label, value) => self.possible_medicines.push(text),
                () => {}
            }
        }
        self.possible_allergies.extend((!of_columns.is_empty()).then(|| (of_columns.join(" · "), "outros-dados")));
    }
}

/// The digest changes with the pinned records, and when records start or stop waiting outside the chart, but not on an outage.
fn alerts_digest<'a>(heads: impl Iterator<Item = &'a v1::RecordHead>, gaps: &[v1::Gap]) -> String {
    use GapKind::{AwaitsClinician, HeldImport, Pending, SameCpf};
    let pinned = heads.filter(|head| PINNED_KINDS.iter().any(|(kind, _)| *kind == head.kind));
    let versions =
        pinned.map(|it| format!("{} {};", id_text(&it.id), if it.number == 0 { it.version } else { it.number }));
    let waiting = gaps.iter().filter(|gap| matches!(gap.kind(), AwaitsClinician | HeldImport | Pending | SameCpf));
    let parts: BTreeSet<_> = versions.chain(waiting.map(|gap| format!("{};", gap.kind))).collect();
    HEXLOWER.encode(&sha256_of(String::from_iter(parts).as_bytes()))
}

/// Returns the digest for an open chart's heartbeat. This opens no record, but listing the records is an audited read.
pub(crate) async fn current_alerts_digest(req: &StaffRequest) -> Result<String, Problem> {
    let patient_id = req.http.fields.id("prontuario")?;
    let mut all = v1::ListRecordsResponse::default();
    loop {
        let page = Some(v1::Page { size: HEADS_PER_PAGE, token: all.next_page_token });
        let request =
            v1::ListRecordsRequest { read: Some(LOCAL), patient_id: patient_id.clone(), page, ..Default::default() };
        let response = req.client.list_records(request).await?;
        all.records.extend(response.records);
        all.gaps.extend(response.gaps);
        all.next_page_token = response.next_page_token;
        if all.next_page_token.is_empty() {
            return Ok(alerts_digest(all.records.iter(), &all.gaps));
        }
    }
}

/// Whether a fact of an allergy is routine, unlike its substance and danger. With eight allergies, such facts fill the screen.
pub(super) fn is_routine_allergy_fact(entry: &RecordView, fact: &Fact) -> bool {
    let is_named = entry.summary.allergy == Some(AllergyStatus::Present) && !entry.summary.title.is_empty();
    is_named && matches!((&*fact.label, &*fact.value), ("Tipo", "alergia") | ("Categoria" | "Início" | "Registro", _))
}

fn duplicate_charts(chart: &v1::OpenChartResponse) -> Vec<DuplicateChart> {
    let duplicate = |one: &v1::ProbableDuplicate| DuplicateChart {
        id: id_text(&one.patient_id),
        has_same_cpf: chart.same_cpf_patient_ids.contains(&one.patient_id),
        has_allergy: one.has_allergy,
    };
    chart.duplicates.iter().map(duplicate).collect()
}
