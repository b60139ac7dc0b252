//! State that the cluster keeps about a source between its imports: a person's answers, and what the last import left out.
//!
//! ```text
//! c8 name    SourceState
//! ```
//!
//! The web app reads the titles of non-clinical columns whenever it shows a registration. So declaring a column non-clinical also
//! applies to earlier imports, without changing any stored document.

use crate::base::id::UnitId;
use crate::base::view::{Changes, Order, View};
use crate::clinic::scan::PageResult;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{KeyRange, Prefix, ViewResult, prefix, put, read, read_entries, row_keys};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// The most sources that the cluster remembers. A new source evicts the oldest one that is not expected again.
pub const SOURCES_MAX: usize = 256;

const SOURCE_BYTES_MAX: usize = 32;

/// The most non-clinical columns of one source. A table of patients has a few dozen columns.
pub const NON_CLINICAL_TITLES_MAX: usize = 200;
/// The longest column title.
pub const TITLE_BYTES_MAX: usize = 200;

/// Notes that an importer leaves for its next run. No rule reads them.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SourceNotes {
    /// The unit whose key encrypts the notes.
    #[n(0)]
    pub unit: UnitId,
    /// Encrypted because the notes hold table names, and a table may be named after a person.
    #[n(1)]
    pub content: Sealed,
}

/// Counts what the newest unattended import of a source left out.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImportOmissionCounts {
    /// Rows and files that need attention.
    #[n(0)]
    pub problems: u64,
    /// Tables that are much older than the rest of the export, or are missing in it.
    #[n(1)]
    pub stopped_tables: u32,
}

/// The row of a source. All sources without a name share one.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SourceState {
    #[n(0)]
    pub notes: Option<SourceNotes>,
    #[n(1)]
    pub shortfall: ImportOmissionCounts,
    /// The sorted titles of the columns that a person has declared non-clinical. Reception may read their values.
    #[n(2)]
    pub non_clinical_titles: Vec<String>,
}

/// Updates the stored state of a source. Fields that the command does not set stay unchanged.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteSource {
    /// See [`is_source_name`].
    #[n(0)]
    pub source: String,
    /// Replaces the notes.
    #[n(1)]
    pub notes: Option<SourceNotes>,
    /// Replaces the shortfall.
    #[n(2)]
    pub shortfall: Option<ImportOmissionCounts>,
    /// Column titles that are declared non-clinical.
    #[n(3)]
    pub added_titles: Vec<String>,
    /// Column titles that no longer count as non-clinical.
    #[n(4)]
    pub removed_titles: Vec<String>,
}

impl Rule for NoteSource {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { is_for_any_unit: true, ..Right::new(Module::Patients, Action::Amend, Object::Many) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(is_source_name(&self.source), Field::Source)?;
        let fit = |titles: &[String]| {
            titles.len() <= NON_CLINICAL_TITLES_MAX
                && titles.iter().all(|title| (1..=TITLE_BYTES_MAX).contains(&title.len()))
        };
        require(fit(&self.added_titles) && fit(&self.removed_titles), Field::Content)?;
        self.notes.as_ref().map_or(Ok(()), |notes| check_content_sizes(&[&notes.content]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let stored: Option<SourceState> = read(context.view, &source_state_row_key(&self.source))?;
        require(stored.is_some() || source_states(context.view)?.len() < SOURCES_MAX, Field::Source)?;
        let before = stored.unwrap_or_default();
        let mut non_clinical_titles: Vec<String> =
            before.non_clinical_titles.iter().chain(&self.added_titles).cloned().collect();
        non_clinical_titles.retain(|title| !self.removed_titles.contains(title));
        non_clinical_titles.sort();
        non_clinical_titles.dedup();
        require(non_clinical_titles.len() <= NON_CLINICAL_TITLES_MAX, Field::Content)?;
        let is_audited = non_clinical_titles != before.non_clinical_titles;
        let notes = self.notes.clone().or(before.notes);
        let row = SourceState { notes, shortfall: self.shortfall.unwrap_or(before.shortfall), non_clinical_titles };
        let mut changes = Changes::new();
        put(&mut changes, source_state_row_key(&self.source), &row);
        Ok(if is_audited { Effects::changed(0, changes) } else { Effects::unaudited(changes) })
    }
}

row_keys! { pub(super) fn source_state_row_key(name: &str) = IMPORT_MEMORY; }

/// Returns a source's stored state, or the default if there is none.
pub fn source_state(view: &dyn View, name: &str) -> ViewResult<SourceState> {
    Ok(read(view, &source_state_row_key(name))?.unwrap_or_default())
}

/// Returns the stored state of all sources, ordered by name.
pub fn source_states(view: &dyn View) -> ViewResult<Vec<(String, SourceState)>> {
    rows_by_source(view, prefix::IMPORT_MEMORY)
}

/// Returns the rows of a kind whose key is a source's name, ordered by name.
pub(super) fn rows_by_source<T: for<'b> Decode<'b, ()>>(view: &dyn View, kind: Prefix) -> PageResult<String, T> {
    let name = |key: &[u8]| Ok(String::from_utf8_lossy(key.get(1..).unwrap_or_default()).into_owned());
    read_entries(view, KeyRange::of_kind(kind), Order::Ascending, SOURCES_MAX, name)
}

/// Whether `name` consists of up to 32 letters, digits, hyphens and dots. It may be empty.
pub fn is_source_name(name: &str) -> bool {
    name.len() <= SOURCE_BYTES_MAX && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
}
