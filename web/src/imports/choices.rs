//! What a person decided about a file. The preview and the import itself run with the same choices.

use plantao_client::import::intake::{Corrections, Limits, MarkAnswer, Meaning, Options, Status, TableKind};
use plantao_client::import::{Decision, HeldPatient, ImportOptions, MissingBookings};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Default)]
pub(crate) struct Choices {
    /// The short name of the unit that gets the rows which name none.
    pub(crate) unit: String,
    /// Empty for a source without a name.
    pub(crate) source: String,
    pub(crate) is_update: bool,
    pub(crate) allows_encaixes: bool,
    pub(crate) trusts_export: bool,
    pub(crate) missing: MissingBookings,
    /// By the name of the table; `None` leaves it out.
    pub(crate) kinds: BTreeMap<String, Option<TableKind>>,
    /// By the name of the table, like the next.
    pub(crate) notes: BTreeMap<String, MarkAnswer>,
    pub(crate) struck: BTreeMap<String, MarkAnswer>,
    /// By the name of the table and the source's word.
    pub(crate) statuses: BTreeMap<(String, String), Status>,
    /// By the name of the table and the index of the column.
    pub(crate) meanings: BTreeMap<(String, usize), Option<Meaning>>,
    /// A report no longer lists a patient who is decided, so the pair is kept here to be shown again.
    pub(crate) decided: Vec<(HeldPatient, Decision)>,
}

impl Choices {
    /// Whether both lead to the same patients under the same ids.
    pub(crate) fn reads_like(&self, other: &Self) -> bool {
        (&self.source, &self.kinds, &self.meanings) == (&other.source, &other.kinds, &other.meanings)
    }

    /// `earlier` is what the network remembers of the source.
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
