//! A person's decisions about an uploaded file. The preview and the import itself run with the same choices.

use plantao_import::{HeldPatient, ImportOptions, MissingBookingPolicy, PatientDecision};
use plantao_import_read::{
    BookingStatus, ColumnMeaning, Corrections, ExportLimits, ExportOptions, NoteOrStrikeAnswer, TableKind,
};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Default)]
pub(crate) struct ImportChoices {
    /// The short name of the unit that receives the rows that name no unit.
    pub(crate) unit: String,
    /// The name of the source, or empty if it has none.
    pub(crate) source: String,
    pub(crate) is_update: bool,
    pub(crate) allows_encaixes: bool,
    pub(crate) trusts_export: bool,
    pub(crate) missing: MissingBookingPolicy,
    /// The kind of each table, by table name. `None` skips the table.
    pub(crate) kinds: BTreeMap<String, Option<TableKind>>,
    /// The answer about notes on cells, by table name. `struck` has the answer about struck-through rows.
    pub(crate) notes: BTreeMap<String, NoteOrStrikeAnswer>,
    pub(crate) struck: BTreeMap<String, NoteOrStrikeAnswer>,
    /// The meaning of each status word, by table name and the source's word.
    pub(crate) statuses: BTreeMap<(String, String), BookingStatus>,
    /// The meaning of each column, by table name and column index.
    pub(crate) meanings: BTreeMap<(String, usize), Option<ColumnMeaning>>,
    /// The decisions about held patients. A new report omits a decided patient, so the patient is kept here to be shown again.
    pub(crate) decided: Vec<(HeldPatient, PatientDecision)>,
}

impl ImportChoices {
    /// Whether both sets of choices produce the same patients with the same ids.
    pub(crate) fn yields_same_patients(&self, other: &Self) -> bool {
        (&self.source, &self.kinds, &self.meanings) == (&other.source, &other.kinds, &other.meanings)
    }

    /// Returns the options for reading the file. `earlier` has the corrections that the cluster has stored for the source.
    pub(super) fn read_options(&self, earlier: Corrections) -> ExportOptions {
        let mut corrections = Corrections::default().layer_over(earlier);
        for (table, kind) in &self.kinds {
            match kind {
                Some(kind) => corrections.set_kind(table, *kind),
                None => corrections.set_ignored(table),
            }
        }
        self.notes.iter().for_each(|(table, answer)| corrections.set_notes_answer(table, *answer));
        self.struck.iter().for_each(|(table, answer)| corrections.set_struck_rows_answer(table, *answer));
        self.statuses.iter().for_each(|((table, word), status)| corrections.set_status(table, word, *status));
        for ((table, column), meaning) in &self.meanings {
            corrections.set_meaning(table, *column, *meaning);
        }
        ExportOptions { corrections, limits: ExportLimits::UPLOAD }
    }

    pub(super) fn dry_run_options(&self) -> ImportOptions {
        ImportOptions { is_dry_run: true, ..self.write_options() }
    }

    pub(super) fn write_options(&self) -> ImportOptions {
        ImportOptions {
            source: Some(self.source.clone()).filter(|name| !name.is_empty()),
            unit: Some(self.unit.clone()),
            is_update: self.is_update,
            allows_encaixes: self.allows_encaixes,
            trusts_export: self.trusts_export,
            missing: self.missing,
            decisions: self.decided.iter().map(|(held, decision)| (held.key.clone(), *decision)).collect(),
            ..ImportOptions::default()
        }
    }
}
