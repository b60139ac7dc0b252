//! Remembers a named source's earlier exports, so that an import can detect a faulty one. The notes are stored encrypted.
//!
//! | in this export, a table | the import |
//! |---|---|
//! | is older than it was | with an update, does not begin |
//! | has lost the line end of its last row | holds that row, unless the cluster has it |
//! | is much older than the rest, or missing | for a regular source, reports that it has stopped |
//! | is an agenda, and has lost all its rows | with an update, reports that too |
//!
//! A table is identified by its name without numbers. The history also has the user's answers about the tables.

use super::shortfalls::{Shortfall, Shortfalls, UpdateScope};
use crate::batches::{HaltReason, PhaseResult};
use crate::client::ImportClient;
use crate::labels::{content_label, short_digest};
use crate::ledger::OutcomeLedger;
use crate::{ImportOptions, ImportRun, Issue, MissingBookingPolicy};
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::services::LINEARIZABLE;
use plantao_fhir::readable::column_key;
use plantao_import_read::values::wildcard_numbers_in_name;
use plantao_import_read::{
    ColumnMeaning, Corrections, Export, ExportPosition, Fault, PartFormat, PartOutline, Phase, ReadStatus, TableKind,
};
use plantao_net::time::unix_ms;
use plantao_proto::imports::OPEN_QUESTIONS;
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::SystemTime;

/// Limit on the remembered tables. An export with a file per resource has more, but the first ones are enough to tell its age.
const TABLES_MAX: usize = 100;
/// Tolerance for a table's age. Clocks differ, and an archive does not say in which zone it was made.
const OLDER_BY_MS_MIN: i64 = 60 * 60 * 1_000;
/// The most column titles that the cluster accepts.
const TITLES_MAX: usize = 200;
/// Four traits of two tables, for each unit of the largest cluster.
const AGENDA_TRAITS_MAX: usize = 400;
/// The default interval for a source that states none.
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// The notes that the cluster stores for a source.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct SourceNotes {
    corrections: Corrections,
    /// The source's tables, keyed by [`wildcard_numbers_in_name`].
    tables: BTreeMap<String, TableHistory>,
    /// The questions about column values have been asked for every table. Notes stored by version 0.3.0 lack this field.
    has_asked_by_values: bool,
    /// A digest of table and title for each column that was imported as allergies or deaths. No update removes those.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    lasting_columns: BTreeSet<String>,
    /// Per agenda and unit: each optional column that all rows had, and the `--unit` of the command that imported them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    agenda_traits: BTreeSet<u32>,
    #[serde(skip_serializing_if = "Shortfalls::is_empty")]
    shortfalls: Shortfalls,
}

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct TableHistory {
    modified_ms: i64,
    has_line_end: bool,
    /// The table has arrived in a newer version or unattended at least once, so its absence is reported.
    is_renewed: bool,
    /// The user has accepted that the table no longer changes.
    has_ended: bool,
    /// Some of the table's rows have been imported.
    #[serde(rename = "is_taken")]
    was_imported: bool,
    /// Whether a question about the table waits in `todo`. `None` in notes stored by version 0.3.0.
    has_deferred: Option<bool>,
}

#[derive(Default)]
pub(crate) struct SourceHistory {
    stored: v1::GetSourceResponse,
    notes: SourceNotes,
    /// Last rows that have lost their line end.
    cut: HashSet<ExportPosition>,
    stopped_tables: u32,
    every_ms: Option<i64>,
}

impl SourceHistory {
    /// Whether the export is probably truncated in this row.
    pub(crate) fn may_be_truncated(&self, position: ExportPosition) -> bool {
        self.cut.contains(&position)
    }

    pub(crate) fn has_truncated_rows(&self) -> bool {
        !self.cut.is_empty()
    }

    /// Adds this export's tables and corrections to the notes. `request` opens or closes the `todo` item about deferred questions.
    fn update_notes(&mut self, export: &Export, ledger: &OutcomeLedger<'_>, request: &mut v1::NoteSourceRequest) {
        let notes = &mut self.notes;
        // A source may be imported by several commands, so each table keeps its own state.
        for outline in export.outlines().iter().filter(|it| !matches!(it.status, ReadStatus::Unread(..))) {
            let questions = outline.table.as_ref().map(|it| &it.questions);
            let is_open = questions.is_some_and(|it| it.are_deferred && !it.table_problems.is_empty());
            notes.tables.entry(name_pattern(outline)).and_modify(|table| table.has_deferred = Some(is_open));
        }
        let has_deferred = notes.tables.values().any(|table| table.has_deferred == Some(true) && !table.has_ended);
        notes.has_asked_by_values |=
            self.stored.notes.is_empty() || notes.tables.values().all(|table| table.has_deferred == Some(false));
        match (has_deferred, self.stored.open_titles.iter().any(|title| title == OPEN_QUESTIONS)) {
            (true, false) => request.open_titles.push(OPEN_QUESTIONS.to_owned()),
            (false, true) => request.close_titles.push(OPEN_QUESTIONS.to_owned()),
            _ => {}
        }
        notes.corrections = export.corrections_for_next_export().merge_missing(&notes.corrections);
        for outline in ledger.accepted_parts.keys().filter_map(|part| ledger.outline(*part)) {
            notes.tables.entry(name_pattern(outline)).and_modify(|table| table.was_imported = true);
        }
        while notes.tables.len() > TABLES_MAX {
            let oldest = notes.tables.iter().min_by_key(|(_, table)| table.modified_ms).map(|(name, _)| name.clone());
            notes.tables.remove(&oldest.unwrap_or_default());
        }
    }

    pub(crate) fn had_agenda_trait(&self, digest: u32) -> bool {
        self.notes.agenda_traits.contains(&digest)
    }

    pub(crate) fn update_agenda_traits(&mut self, current: HashMap<u32, bool>) {
        let known = &mut self.notes.agenda_traits;
        known.retain(|digest| current.get(digest) != Some(&false));
        let present = current.into_iter().filter_map(|(digest, is_there)| is_there.then_some(digest));
        known.extend(BTreeSet::from_iter(present).into_iter().take(AGENDA_TRAITS_MAX.saturating_sub(known.len())));
    }
}

/// Reads a source's notes. They are empty if the source has no name, or the caller may not import patients.
async fn fetch_notes(
    cluster: &Cluster,
    source: Option<&String>,
) -> Result<(v1::GetSourceResponse, SourceNotes), Error> {
    let Some(name) = source.cloned() else { return Ok(Default::default()) };
    let request = v1::GetSourceRequest { read: Some(LINEARIZABLE), name, ..Default::default() };
    let stored = match cluster.get_source(request).await {
        Err(Error::Denied(_)) => Default::default(),
        stored => stored?,
    };
    // The notes may not parse, because another importer may store its own format.
    let notes = serde_json::from_slice(&stored.notes).unwrap_or_default();
    Ok((stored, notes))
}

pub(crate) async fn fetch_corrections(cluster: &Cluster, options: &ImportOptions) -> Result<Corrections, Error> {
    let (stored, mut notes) = fetch_notes(cluster, options.source.as_ref()).await?;
    notes.corrections.defers_questions = !stored.notes.is_empty() && !notes.has_asked_by_values;
    Ok(notes.corrections)
}

/// Returns the parts with patient data, keyed by name pattern. The newest part represents each pattern.
fn newest_tables(export: &Export) -> BTreeMap<String, (u32, &PartOutline)> {
    let mut tables: BTreeMap<String, (u32, &PartOutline)> = BTreeMap::new();
    for (part, outline) in (0..).zip(export.outlines()).filter(|(_, outline)| outline.status == ReadStatus::Read) {
        let phases = [Phase::Patients, Phase::Records, Phase::Appointments];
        if tables.len() < TABLES_MAX && phases.into_iter().any(|phase| outline.entries[phase as usize] > 0) {
            let newest = tables.entry(name_pattern(outline)).or_insert((part, outline));
            let (newest_part, _) = *newest;
            if export.modified_ms(part) > export.modified_ms(newest_part) {
                *newest = (part, outline);
            }
        }
    }
    tables
}

fn file_name(outline: &PartOutline) -> &str {
    outline.name.rsplit('/').next().unwrap_or_default()
}

fn name_pattern(outline: &PartOutline) -> String {
    wildcard_numbers_in_name(file_name(outline))
}

/// Returns a table's name without the export's date. Unlike the pattern, it distinguishes `agenda1.csv` from `agenda2.csv`.
fn undated_name(outline: &PartOutline) -> String {
    name_pattern(outline) + &non_date_numbers(file_name(outline)).join(" ")
}

/// The numbers in a name, such as those of a unit or a year, without the date and the time of the export.
fn non_date_numbers(name: &str) -> Vec<&str> {
    let numbers = Vec::from_iter(name.split(|c: char| !c.is_ascii_digit()).filter(|number| !number.is_empty()));
    let digits = Vec::from_iter(numbers.iter().map(|number| number.len()));
    let mut own = Vec::new();
    let mut at = 0;
    let mut has_date = false;
    while at < numbers.len() {
        let of_stamp = match digits[at..] {
            // A unit's number before a date.
            [2, 2, 2, 4, ..] => 0,
            [6 | 8.., ..] => 1,
            [4, 2, 2, ..] | [2, 2, 2 | 4, ..] => 3,
            [4, ..] if has_date => 1,
            [2, 2, ..] if has_date => 2,
            _ => 0,
        };
        own.extend((of_stamp == 0).then_some(numbers[at]));
        has_date |= of_stamp > 0;
        at += of_stamp.max(1);
    }
    own
}

fn unterminated_line(outline: &PartOutline) -> Option<u32> {
    outline.table.as_ref()?.unterminated_line
}

impl ImportRun<'_> {
    /// Compares the export with the source's earlier exports, before anything is written.
    pub(crate) async fn check_against_history(&mut self) -> PhaseResult<()> {
        let (client, options) = (self.client, &self.client.options);
        let name = options.source.clone().unwrap_or_default();
        (self.history.stored, self.history.notes) = fetch_notes(&client.cluster, Some(&name)).await?;
        if name.is_empty() || self.export.has_refused_rows() {
            return Ok(());
        }
        self.history.every_ms = expected_interval_ms(client).await?;
        let (export, known) = (&*self.export, &mut self.history.notes.tables);
        let current = newest_tables(export);
        let now_ms = unix_ms(SystemTime::now());
        for (part, outline) in (0..).zip(export.outlines()).filter(|_| !options.trusts_export) {
            let line = unterminated_line(outline)
                .filter(|_| known.get(&name_pattern(outline)).is_some_and(|table| table.has_line_end));
            self.history.cut.extend(line.map(|line| ExportPosition { part, line }));
        }
        let is_older = |(name, (part, _)): &(&String, &(u32, &PartOutline))| {
            known.get(*name).is_some_and(|table| export.modified_ms(*part) + OLDER_BY_MS_MIN < table.modified_ms)
        };
        if let Some((_, (part, _))) =
            current.iter().find(is_older).filter(|_| options.is_update && !options.trusts_export)
        {
            return Err(HaltReason::OlderExport(*part));
        }
        for (name, (part, outline)) in &current {
            let modified_ms = export.modified_ms(*part).min(now_ms);
            let table = known.entry(name.clone()).or_insert(TableHistory { modified_ms, ..TableHistory::default() });
            if modified_ms > table.modified_ms + OLDER_BY_MS_MIN {
                (table.is_renewed, table.has_ended) = (true, false);
            }
            table.is_renewed |= options.is_update && options.every.is_some();
            table.modified_ms = if options.trusts_export { modified_ms } else { modified_ms.max(table.modified_ms) };
            let has_line_end = outline.format == PartFormat::Csv && unterminated_line(outline).is_none();
            table.has_line_end = has_line_end || (table.has_line_end && !options.trusts_export);
        }
        for (part, outline) in (0..).zip(export.outlines()).filter(|(_, it)| it.status == ReadStatus::Read) {
            let name = name_pattern(outline);
            let Some(table) = known.get_mut(&name).filter(|_| !current.contains_key(&name)) else { continue };
            // A table without rows is normal on a day without notes, but an agenda is never empty.
            table.modified_ms = table.modified_ms.max(export.modified_ms(part).min(now_ms));
            table.has_ended |= options.trusts_export;
            let is_agenda = outline.table.as_ref().is_some_and(|it| it.kind == Some(TableKind::Agenda));
            if is_agenda && options.is_update && options.missing != MissingBookingPolicy::Keep && !table.has_ended {
                self.history.stopped_tables += 1;
                self.ledger.report.add_issue(Issue::from_fault(&outline.name, 0, Fault::TableStopped));
            }
        }
        let Some(every_ms) = self.history.every_ms else { return Ok(()) };
        let stale_before_ms = export.exported_ms().min(now_ms) - every_ms - every_ms / 2;
        for (name, table) in
            known.iter_mut().filter(|(_, table)| table.modified_ms < stale_before_ms && !table.has_ended)
        {
            let file = current.get(name).map(|(_, outline)| &outline.name).or(table.is_renewed.then_some(name));
            table.has_ended = options.trusts_export;
            if let Some(file) = file.filter(|_| !table.has_ended) {
                self.history.stopped_tables += 1;
                self.ledger.report.add_issue(Issue::from_fault(file, 0, Fault::TableStopped));
            }
        }
        Ok(())
    }

    /// Whether a file repeats no item of the earlier files with its name. Such a file is an increment, not a corrected export.
    pub(crate) fn is_incremental_file(&self, part: u32) -> bool {
        let table = self.ledger.outline(part).and_then(|it| self.history.notes.tables.get(&name_pattern(it)));
        table.is_some_and(|table| table.was_imported) && self.ledger.accepted_parts.get(&part) != Some(&true)
    }

    /// Reports a column whose allergies or deaths are still in the charts, although it has another meaning in this export. After
    /// an undo, its table repeats no stored item, so nothing is reported.
    pub(crate) fn report_remapped_clinical_columns(&mut self) {
        let (options, lasting) = (&self.client.options, &mut self.history.notes.lasting_columns);
        for (part, outline) in (0..).zip(self.export.outlines()) {
            let (Some(table), Some(repeats)) = (&outline.table, self.ledger.accepted_parts.get(&part)) else {
                continue;
            };
            let digest = |title: &str| {
                content_label("column", &[name_pattern(outline).as_bytes(), column_key(title).as_bytes()])
            };
            let lasts = |meaning| matches!(meaning, Some(ColumnMeaning::Allergies | ColumnMeaning::Death));
            let current =
                Vec::from_iter(table.columns.iter().filter(|it| lasts(it.meaning)).map(|it| digest(&it.title)));
            for column in table.columns.iter().map(|it| digest(&it.title)).filter(|it| !current.contains(it)) {
                if lasting.remove(&column) && *repeats && !options.trusts_export {
                    self.ledger.report.add_issue(Issue::from_fault(&outline.name, 0, Fault::FormerMeaning));
                    // Unnamed sources share one history, so they get this report only once.
                    lasting.extend(options.source.is_some().then_some(column));
                }
            }
            lasting.extend(current.into_iter().take(TITLES_MAX.saturating_sub(lasting.len())));
        }
    }

    /// Hashes a row's table, a unit, and a trait's name. Unnamed sources get `None`, because they are not one source.
    pub(crate) fn agenda_trait_digest(&self, position: ExportPosition, unit: &[u8], name: &str) -> Option<u32> {
        let outline = self.client.options.source.as_ref().and(self.export.outlines().get(position.part as usize))?;
        Some(u32::from_le_bytes(short_digest(&[undated_name(outline).as_bytes(), unit, name.as_bytes()])))
    }

    /// Returns the trait which says that this command imports bookings of the unit.
    pub(crate) fn command_trait_digest(&self, position: ExportPosition, unit: &[u8]) -> Option<u32> {
        let option = format!("--unit {}", self.client.options.unit.as_deref().unwrap_or_default());
        self.agenda_trait_digest(position, unit, &option)
    }

    /// Returns this import's scope: the source's tables that it has read, its default unit, and the units of its agenda.
    fn scope_of_this_import(&self) -> UpdateScope {
        let known =
            self.export.outlines().iter().filter(|it| self.history.notes.tables.contains_key(&name_pattern(it)));
        let mut tables = Vec::from_iter(known.map(undated_name));
        // A command without tables, such as one for photographs, has a scope of its own.
        tables.resize(tables.len().max(1), String::new());
        let units = self.coverage.units.iter().map(|unit| &unit.as_bytes()[..]);
        let names = tables.iter().chain(&self.client.options.unit).map(String::as_bytes);
        units.chain(names).map(|name| u32::from_le_bytes(short_digest(&[name]))).collect()
    }

    /// Records what this import has left out. Returns the shortfall of the whole source, unless this import does not affect it.
    fn record_what_import_left_out(&mut self) -> Option<v1::Shortfall> {
        let (options, report) = (&self.client.options, &self.ledger.report);
        let is_update = options.is_update && !self.client.is_own_extract;
        if options.source.is_none() || !(is_update || options.every.is_some()) {
            return None;
        }
        let scope = self.scope_of_this_import();
        let memory = &mut self.history;
        let now_ms = unix_ms(SystemTime::now());
        let is_retired = options.every.is_some_and(|every| every.is_zero());
        // `import --every 0` without files ends the warning, and leaves the notes as they are.
        let was_ended = memory.stored.shortfall.unwrap_or_default() == v1::Shortfall::default();
        if is_retired || was_ended {
            memory.notes.shortfalls = Shortfalls::default();
        }
        let stopped_tables = memory.stopped_tables;
        let problems = report.issue_count.saturating_sub(report.awaiting_clinician + u64::from(stopped_tables));
        let expires_ms = now_ms.saturating_add(memory.every_ms.unwrap_or(DAY_MS).saturating_mul(3) / 2);
        if !is_retired {
            // An import that stopped early counts as a problem, because it left the rest out.
            let problems = problems.max(report.stopped.is_some().into());
            memory.notes.shortfalls.insert(Shortfall { scope, problems, stopped_tables, expires_ms }, now_ms);
        }
        Some(memory.notes.shortfalls.total())
    }

    /// Stores the notes for the next import, and this import's result for `status` and e-mail.
    pub(crate) async fn save_history(&mut self) -> Result<(), Error> {
        let shortfall = self.record_what_import_left_out();
        let client = self.client;
        let options = &self.client.options;
        let memory = &mut self.history;
        if options.is_dry_run || client.unreachable_reason().is_some() {
            return Ok(());
        }
        let columns = self.export.outlines().iter().flat_map(|outline| &outline.table).flat_map(|it| &it.columns);
        let administrative = columns.filter(|it| it.meaning == Some(ColumnMeaning::Administrative));
        let titles = BTreeSet::from_iter(administrative.map(|it| column_key(&it.title)));
        let is_new = |title: &String| !title.is_empty() && !memory.stored.open_titles.contains(title);
        let open_titles = titles.into_iter().filter(is_new).take(TITLES_MAX).collect();
        let name = options.source.clone().unwrap_or_default();
        let mut request = v1::NoteSourceRequest { name, open_titles, ..Default::default() };
        if options.source.is_some() {
            request.shortfall = shortfall.filter(|it| *it != memory.stored.shortfall.unwrap_or_default());
            memory.update_notes(&self.export, &self.ledger, &mut request);
        }
        if self.ledger.report.stopped.is_some() {
            // The next import must not compare its export with an export that was not imported.
            let first = SourceNotes { has_asked_by_values: memory.notes.has_asked_by_values, ..SourceNotes::default() };
            let before = serde_json::from_slice(&memory.stored.notes).unwrap_or(first);
            memory.notes = SourceNotes { shortfalls: std::mem::take(&mut memory.notes.shortfalls), ..before };
        }
        let bytes = serde_json::to_vec(&memory.notes).unwrap_or_default();
        let is_news =
            bytes != memory.stored.notes && !(memory.stored.notes.is_empty() && memory.notes == SourceNotes::default());
        if is_news && bytes.len() <= DOCUMENT_BYTES_MAX {
            request.notes = bytes.into();
        }
        let v1::NoteSourceRequest { notes, shortfall, open_titles, close_titles, .. } = &request;
        if notes.is_empty() && shortfall.is_none() && open_titles.is_empty() && close_titles.is_empty() {
            return Ok(());
        }
        match client.cluster.note_source(request).await {
            // These are harmless: an operator's import has no patients, and an import is valid without room for its notes.
            Ok(_) | Err(Error::Denied(_) | Error::Refused(_) | Error::NotFound(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// Returns the interval within which the source is expected again, if there is one.
async fn expected_interval_ms(client: &ImportClient) -> Result<Option<i64>, Error> {
    let every_ms = match client.options.every {
        Some(every) => i64::try_from(every.as_millis()).ok(),
        None if !client.options.is_update => None,
        None => {
            let page = Some(v1::Page { size: 1, ..Default::default() });
            let request = v1::ListImportsRequest { read: Some(client.read), page };
            let sources = client.cluster.list_imports(request).await?.sources;
            sources.iter().find(|it| Some(&it.name) == client.options.source.as_ref()).map(|it| it.every_ms)
        }
    };
    Ok(every_ms.filter(|every_ms| *every_ms > 0))
}

#[cfg(test)]
mod tests {
    use super::non_date_numbers;

    #[test]
    fn table_name_keeps_its_numbers_but_drops_the_export_timestamp() {
        for (name, own) in [
            ("agenda2.csv", "2"),
            ("evolucoes_2025.csv", "2025"),
            ("agenda_2077485.csv", "2077485"),
            ("agenda_20270104_0330.csv", ""),
            ("agenda 04-01-27 03h30.csv", ""),
            ("unidade01_2027-01-04T03.30.59.csv", "01"),
            ("unidade02_04-01-2027.csv", "02"),
            ("1799031600_agenda_03.csv", "03"),
        ] {
            assert_eq!(non_date_numbers(name).concat(), own, "{name}");
        }
    }
}
