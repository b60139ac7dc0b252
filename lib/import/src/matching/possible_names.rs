//! A row with only a patient number may have the patient's name in an unmatched column. The row is held if such a cell has the
//! full or shortened name of another patient, in the files or in the cluster. It is also held for any other name in a column that
//! names the right patient in most rows, or whose title abbreviates "paciente".

use super::identity::PersonIdentity;
use super::references::patients_of_item;
use super::unlisted::{CACHED_LOOKUPS_MAX, chart_of_stored};
use crate::ImportRun;
use crate::batches::{BatchReader, PhaseResult};
use crate::ledger::{ChartRef, ItemResult, UncertainPatient};
use plantao_import_read::values::comparison_key;
use plantao_import_read::{ExportPosition, Fault, PatientRef, Phase};
use plantao_proto::public::v1;
use std::collections::HashMap;

/// After this many searches without a row that names a patient, a table's unknown columns are treated as free text.
const MISSES_MAX: u32 = 1_000;
/// The number of cells that are sampled to see whether a column holds the patients' names. Each may cost a call.
const SAMPLE_CELLS: u32 = 20;

/// Cached search results for the texts in unknown columns.
#[derive(Default)]
pub(crate) struct NameColumnCache {
    patients_by_name: HashMap<String, Vec<ChartRef>>,
    /// For each table, the searches since its last row that named a patient.
    misses: HashMap<u32, u32>,
    /// The samples, keyed by table and column.
    samples: HashMap<(u32, usize), ColumnSample>,
}

#[derive(Clone, Copy, Default)]
struct ColumnSample {
    cells: u32,
    /// The number of sampled cells that name the patient of their row.
    fitting: u32,
    is_titled: bool,
}

impl NameColumnCache {
    fn column_sample(&self, part: u32, column: usize) -> ColumnSample {
        self.samples.get(&(part, column)).copied().unwrap_or_default()
    }

    fn is_column_of_names(&self, part: u32, column: usize) -> bool {
        let ColumnSample { cells, fitting, is_titled } = self.column_sample(part, column);
        is_titled || (fitting > 0 && 2 * fitting >= cells)
    }
}

/// Whether a title is a word for the patient with letters left out, as "Pcte" or "Nm. Cli" is.
fn abbreviates_patient(title: &str) -> bool {
    let is_short_for = |short: &str, word: &str| {
        let mut letters = word.chars();
        short.len() > 1
            && short.chars().next() == word.chars().next()
            && short.chars().all(|it| letters.any(|letter_of_word| letter_of_word == it))
    };
    const WORDS: [&str; 3] = ["paciente", "cliente", "nome"];
    comparison_key(title).split(' ').all(|short| WORDS.iter().any(|word| is_short_for(short, word)))
}

fn is_name_of(text: &str, patient: &v1::Patient) -> bool {
    PersonIdentity::from_name(text).name_words_occur_in(&PersonIdentity::from_stored(patient))
}

impl ImportRun<'_> {
    /// Samples the columns ahead of the import, because the row with the wrong name may be the first row.
    pub(crate) async fn sample_name_columns(&mut self) -> PhaseResult<()> {
        for phase in [Phase::Records, Phase::Appointments, Phase::Images] {
            let tables = (0..).zip(self.export.outlines()).filter(|(_, outline)| outline.entries[phase as usize] > 0);
            let columns: Vec<(u32, usize)> = tables
                .filter_map(|(part, outline)| Some((part, &outline.table.as_ref()?.questions.possible_names)))
                .flat_map(|(part, columns)| columns.iter().map(move |column| (part, *column)))
                .collect();
            let is_open = |names: &NameColumnCache| {
                columns.iter().any(|(part, column)| names.column_sample(*part, *column).cells < SAMPLE_CELLS)
            };
            if !is_open(&self.possible_names) {
                continue;
            }
            let mut batches = BatchReader::spawn(&self.export, phase);
            while is_open(&self.possible_names)
                && let Some(entries) = batches.next().await?
            {
                for entry in &entries {
                    for who in entry.item.iter().flat_map(patients_of_item) {
                        self.sample_row_names(entry.position, who).await?;
                    }
                }
            }
        }
        Ok(())
    }

    async fn sample_row_names(&mut self, position: ExportPosition, who: &PatientRef) -> PhaseResult<()> {
        for cell in who.possible_names.chunk_by(|(one, _), (other, _)| one == other) {
            let (column, _) = cell[0];
            if self.possible_names.column_sample(position.part, column).cells >= SAMPLE_CELLS {
                continue;
            }
            let numbered = PatientRef { possible_names: Vec::new(), ..who.clone() };
            self.resolve_labels(vec![&numbered]).await?;
            let [row_chart] = self.candidate_charts(position, &numbered).await[..] else { continue };
            let fits = self.any_cell_names_patient(cell, row_chart).await;
            let column_layout = self.ledger.table(position.part).and_then(|table| table.columns.get(column));
            let sample = self.possible_names.samples.entry((position.part, column)).or_default();
            sample.is_titled = column_layout.is_some_and(|it| abbreviates_patient(&it.title));
            sample.cells += 1;
            sample.fitting += u32::from(fits);
        }
        Ok(())
    }

    async fn any_cell_names_patient(&self, cells: &[(usize, String)], row_chart: ChartRef) -> bool {
        let mut listed = cells.iter().flat_map(|(_, text)| self.patient_index.with_partial_name(text));
        let is_listed =
            listed.any(|member| member.possible_chart().is_some_and(|chart| chart.patient == row_chart.patient));
        let is_holders = |holder| cells.iter().any(|(_, text)| is_name_of(text, &holder));
        is_listed || self.client.read_patient(row_chart.patient, 0).await.is_ok_and(is_holders)
    }

    /// `row_chart` is the chart that the row's number leads to.
    pub(super) async fn check_possible_names(
        &mut self,
        position: ExportPosition,
        cells: &[(usize, String)],
        row_chart: ChartRef,
    ) -> ItemResult<()> {
        let listed: Vec<_> = cells.iter().flat_map(|(_, text)| self.patient_index.with_partial_name(text)).collect();
        let is_listed = !listed.is_empty();
        let mut named = Vec::from_iter(listed.iter().filter_map(|member| member.possible_chart()));
        let has_own = |named: &[ChartRef]| named.iter().any(|chart| chart.patient == row_chart.patient);
        for (_, text) in cells {
            if !has_own(&named) {
                named.extend(self.patients_by_name(position.part, text).await?);
            }
        }
        let has_name = cells.iter().any(|(column, _)| self.possible_names.is_column_of_names(position.part, *column));
        if !is_listed && !has_name && named.is_empty() {
            return Ok(());
        }
        self.possible_names.misses.remove(&position.part);
        // A search lists only one page of namesakes, and one registration of a merged patient.
        if has_own(&named) || self.any_cell_names_patient(cells, row_chart).await {
            return Ok(());
        }
        Err(UncertainPatient::new(Fault::RivalColumns, named.into_iter().chain([row_chart])).into())
    }

    /// Returns the cluster's patients whom a text may name.
    async fn patients_by_name(&mut self, part: u32, text: &str) -> ItemResult<Vec<ChartRef>> {
        if let Some(known) = self.possible_names.patients_by_name.get(text) {
            return Ok(known.clone());
        }
        let misses = self.possible_names.misses.entry(part).or_default();
        if *misses >= MISSES_MAX {
            return Ok(Vec::new());
        }
        *misses += 1;
        let found = self.search_name(text).await?.patients;
        let patients_by_name = found.iter().filter(|patient| is_name_of(text, patient)).map(chart_of_stored);
        let patients_by_name = patients_by_name.collect::<Result<Vec<_>, _>>()?;
        if self.possible_names.patients_by_name.len() >= CACHED_LOOKUPS_MAX {
            self.possible_names.patients_by_name.clear();
        }
        self.possible_names.patients_by_name.insert(text.to_owned(), patients_by_name.clone());
        Ok(patients_by_name)
    }
}
