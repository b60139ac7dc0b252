//! A person's decisions about an uploaded file. The preview and the import itself run with the same choices.

use plantao_client::import::intake::{Corrections, Limits, MarkAnswer, Meaning, Options, Status, TableKind};
use plantao_client::import::{Decision, HeldPatient, ImportOptions, MissingBookings};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Default)]
pub(crate) struct Choices {
    /// The short name of the unit that receives the rows that name no unit.
    pub(crate) unit: String,
    /// The name of the source, or empty if it has none.
    pub(crate) source: String,
    pub(crate) is_update: bool,
    pub(crate) allows_encaixes: bool,
    pub(crate) trusts_export: bool,
    pub(crate) missing: MissingBookings,
    /// The kind of each table, by table name. `None` skips the table.
    pub(crate) kinds: BTreeMap<String, Option<TableKind>>,
    /// The answer about notes on cells, by table name. `struck` has the answer about struck-through rows.
    pub(crate) notes: BTreeMap<String, MarkAnswer>,
    pub(crate) struck: BTreeMap<String, MarkAnswer>,
    /// The meaning of each status word, by table name and the source's word.
    pub(crate) statuses: BTreeMap<(String, String), Status>,
    /// The meaning of each column, by table name and column index.
    pub(crate) meanings: BTreeMap<(String, usize), Option<Meaning>>,
    /// The decisions about held patients. A new report omits a decided patient, so the patient is kept here to be shown again.
    pub(crate) decided: Vec<(HeldPatient, Decision)>,
}

impl Choices {
    /// Whether both sets of choices produce the same patients with the same ids.
    pub(crate) fn reads_like(&self, other: &Self) -> bool {
        (&self.source, &self.kinds, &self.meanings) == (&other.source, &other.kinds, &other.meanings)
    }

    /// Returns the options for reading the file. `earlier` has the corrections that the cluster has stored for the source.
    pub(super) fn reading(&self, earlier: Corrections) -> Options {
        let mut corrections = Corrections::default().over(earlier);
        for (table, kind) in &self.kinds {
            match kind {
                Some(kind) => corrections.set_kind(table, *kind),
                None => corrections.set_ignored(table),
            }
        }
        self.notes.iter().for_each(|(table, answer)| corrections.set_notes(table, *answer));
        self.struck.iter().for_each(|(table, answer)| corrections.set_struck(table, *answer));
        self.statuses.iter().for_each(|((table, word), status)| corrections.set_status(table, word, *status));
        for ((table, column), meaning) in &self.meanings {
            corrections.set_meaning(table, *column, *meaning);
        }
        Options { corrections, limits: Limits::UPLOAD }
    }

    pub(super) fn dry_run(&self) -> ImportOptions {
        ImportOptions { is_dry_run: true, ..self.writing() }
    }

    pub(super) fn writing(&self) -> ImportOptions {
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
