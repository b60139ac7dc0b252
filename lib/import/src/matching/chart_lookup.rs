//! Finds a line's chart among the patients of the files first, then in the cluster. [`super::identity`] has the rules.
//!
//! | the line has | it means |
//! |---|---|
//! | an id or a CPF | its holder, unless anything else in the line says otherwise |
//! | a name and a birth date | the only patient with both |
//! | only a name | the only patient with it, unless a telephone differs. For the chart, one of the files or of this source |
//!
//! A doubtful line is looked up in [`super::decisions`] before it is held.
//!
//! While a patient of the source awaits a decision, an abbreviated name matches no chart in the cluster, because it may mean that
//! patient.

use super::identity::{PersonIdentity, Phones};
use super::names;
use crate::ImportRun;
use crate::batches::{BatchReader, PhaseResult};
use crate::labels::short_digest;
use crate::ledger::{ChartRef, ItemError, ItemResult, UncertainPatient};
use plantao_import_read::{ColumnMeaning, ExportPosition, Fault, Item, PartFormat, PartOutline, PatientRef, Phase};
use plantao_net::id::Id;
use std::collections::HashMap;

pub(crate) const UNKNOWN_PATIENT: Fault = Fault::UnknownReference { field: "patient" };

/// Limit on the names whose telephones are remembered. It exceeds the agenda of any clinic without a table of patients.
const NAMES_MAX: usize = 200_000;

/// The purpose for which a patient is looked up.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum LookupPurpose {
    /// A record, a consent or a file.
    Chart,
    /// A file whose path is all that names its patient.
    Folder,
    /// The record of a visit in this unit. An unknown patient is registered there by name.
    Visit(Id),
    /// A booking, in this unit if that is known. An unknown patient is registered.
    Booking(Option<Id>),
}

/// A line's reference to a patient, and what the chart is needed for.
#[derive(Clone, Copy)]
pub(crate) struct ChartLookup<'a> {
    pub(crate) position: ExportPosition,
    pub(crate) who: &'a PatientRef,
    pub(crate) purpose: LookupPurpose,
}

/// The telephone numbers that agendas give with a bare name. Two numbers may mean two namesakes.
#[derive(Default)]
pub(crate) struct SeenPhones {
    by_name: HashMap<[u8; 8], Phones>,
}

impl SeenPhones {
    fn name_key(who: &PatientRef) -> Option<[u8; 8]> {
        let is_bare = who.id.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty() && !who.name.is_empty();
        is_bare.then(|| short_digest(&[names::normalize_name(&who.name).as_bytes()]))
    }

    pub(crate) fn phones_for(&self, who: &PatientRef) -> Phones {
        let key = if self.by_name.is_empty() { None } else { Self::name_key(who) };
        key.and_then(|key| self.by_name.get(&key).copied()).unwrap_or_default()
    }
}

impl ImportRun<'_> {
    /// Reads the agendas ahead of the import, if they may identify a patient only by name and telephone.
    pub(crate) async fn collect_agenda_phones(&mut self) -> PhaseResult<()> {
        let has = |outline: &PartOutline, meaning| {
            outline.table.iter().flat_map(|it| &it.columns).any(|it| it.meaning == Some(meaning))
        };
        let may_have_bare_names = |outline: &PartOutline| {
            let is_by_phone = has(outline, ColumnMeaning::Phone) && !has(outline, ColumnMeaning::PatientId);
            outline.entries[Phase::Appointments as usize] > 0 && (outline.format == PartFormat::Calendar || is_by_phone)
        };
        if !self.export.outlines().iter().any(may_have_bare_names) {
            return Ok(());
        }
        let mut batches = BatchReader::spawn(&self.export, Phase::Appointments);
        while let Some(entries) = batches.next().await? {
            for entry in entries {
                if let Ok(Item::Booking(booking)) = entry.item
                    && let Some(who) = booking.patient.filter(|who| !who.phone.is_empty())
                    && let Some(key) = SeenPhones::name_key(&who).filter(|_| self.seen_phones.by_name.len() < NAMES_MAX)
                {
                    self.seen_phones.by_name.entry(key).or_default().add_number(&who.phone);
                }
            }
        }
        Ok(())
    }

    /// Finds the chart that a line refers to. Its label must have been passed to [`Self::resolve_labels`].
    pub(crate) async fn resolve_chart(&mut self, lookup: ChartLookup<'_>) -> ItemResult<ChartRef> {
        let ChartLookup { position, who, purpose } = lookup;
        if let Some(own) = self.patient_index.chart_of_row(position).filter(|_| self.ledger.is_table_row(position)) {
            return own;
        }
        let chart = match self.look_up_chart(lookup).await {
            Err(error) if error.is_fault(UNKNOWN_PATIENT) && purpose == LookupPurpose::Chart => {
                Err(Box::pin(self.unknown_number_error(position, who)).await)
            }
            chart => chart,
        };
        match chart {
            // The name of a folder need not mean a patient at all.
            Err(ItemError::UncertainPatient(ref it)) if it.is_partial_match && purpose == LookupPurpose::Folder => {
                chart
            }
            Err(ItemError::UncertainPatient(uncertain)) if !who.name.is_empty() => {
                Box::pin(self.decided_chart(lookup, uncertain)).await
            }
            chart => chart,
        }
    }

    /// Handles an unknown patient number, which may be mistyped if the rest of the reference fits somebody.
    async fn unknown_number_error(&mut self, position: ExportPosition, who: &PatientRef) -> ItemError {
        let rest = PatientRef { id: String::new(), alias: String::new(), ..who.clone() };
        if who.id.is_empty() || who.name.is_empty() {
            return UNKNOWN_PATIENT.into();
        }
        let charts = self.candidate_charts(position, &rest).await;
        if charts.is_empty() { UNKNOWN_PATIENT.into() } else { UncertainPatient::among(charts).into() }
    }

    /// Like [`Self::resolve_chart`], but ignores the user's decisions.
    pub(super) async fn look_up_chart(&mut self, lookup: ChartLookup<'_>) -> ItemResult<ChartRef> {
        let ChartLookup { position, who, purpose } = lookup;
        let listed = match purpose {
            LookupPurpose::Folder if !who.id.is_empty() => self.patient_index.find_by_any_number(who),
            _ => self.patient_index.find_patient(who, self.seen_phones.phones_for(who)),
        };
        let chart = match listed? {
            Some(member) => member.chart()?,
            None => self.find_in_cluster_cached(lookup).await?,
        };
        if !who.possible_names.is_empty() {
            Box::pin(self.check_possible_names(position, &who.possible_names, chart)).await?;
        }
        Ok(chart)
    }

    /// Returns the charts that a reference may mean. Registers no patient, and raises no question.
    pub(crate) async fn candidate_charts(&mut self, position: ExportPosition, who: &PatientRef) -> Vec<ChartRef> {
        match self.look_up_chart(ChartLookup { position, who, purpose: LookupPurpose::Chart }).await {
            Ok(chart) => vec![chart],
            Err(ItemError::UncertainPatient(uncertain)) => uncertain.possible_charts,
            Err(_) => Vec::new(),
        }
    }

    /// Whether the header of a file may be about the patient of `chart`, which `reference` led to.
    pub(crate) async fn matches_dicom_header(
        &self,
        reference: &PatientRef,
        chart: ChartRef,
        header: &PatientRef,
    ) -> ItemResult<bool> {
        let listed = self.patient_index.find_by_any_number(reference).ok().flatten();
        let identity = match listed.filter(|member| member.chart().is_ok_and(|own| own == chart)) {
            Some(member) => self.patient_index.identity(member),
            None => PersonIdentity::from_stored(&self.client.read_patient(chart.patient, 0).await?),
        };
        Ok(identity.matches_dicom_header(&PersonIdentity::from_reference(header)))
    }
}
