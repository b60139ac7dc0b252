//! The life of an import: it is announced, it reports its end, and its undo may begin.
//!
//! A role that may register patients may import. The trail lists each write of an import and of its undo, and so none of these notes.

use super::rows::{self, ImportRow};
use super::sources;
use crate::bounds::{hold, ids, times};
use crate::id::ImportId;
use crate::level::LEVEL_5;
use crate::outcome::{Field, Rejection, What};
use crate::row::{mark, put};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// The longest interval in which a source can be expected: 366 days.
pub const EVERY_MS_MAX: i64 = 366 * 24 * 60 * 60 * 1_000;

const SOURCE_BYTES_MAX: usize = 32;

/// Up to 32 letters, digits, hyphens and dots; may be empty.
pub fn is_source_name(name: &str) -> bool {
    name.len() <= SOURCE_BYTES_MAX && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
}

/// Announces an import, or reports its end. The first note fixes its source and whether it is an update.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteImport {
    /// Made by the importer.
    #[n(0)]
    pub import: ImportId,
    /// See [`is_source_name`].
    #[n(1)]
    pub source: String,
    /// It applies corrections.
    #[n(2)]
    pub is_update: bool,
    /// When the newest of its files was written, by the importer's clock.
    #[n(3)]
    pub exported_at: Option<ClusterTime>,
    /// The source is expected again within this time. 0 ends the expectation, and `None` keeps it as it is.
    #[n(4)]
    pub every_ms: Option<i64>,
    /// It has read its files to their end.
    #[n(5)]
    pub is_finished: bool,
    /// Rows and files that needed attention.
    #[n(6)]
    pub problems: u64,
}

impl Rule for NoteImport {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Patients, Action::Create, Object::Many))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        ids(&[self.import.is_nil()])?;
        times(self.exported_at.as_slice())?;
        let every_ms = self.every_ms.unwrap_or(0);
        hold(is_source_name(&self.source) && (0..=EVERY_MS_MAX).contains(&every_ms), Field::Source)?;
        hold(every_ms == 0 || !self.source.is_empty(), Field::Source)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let mut changes = Changes::new();
        let mut row = match rows::import(case.view, self.import)? {
            Some(row) if row.author.id != case.actor.id => return Err(Rejection::Denied.into()),
            Some(row) if row.undone_at.is_some() => return Err(Rejection::ImportClosed.into()),
            Some(row) if row.is_finished => return Ok(Done::unlisted(changes)),
            Some(row) => row,
            None => {
                mark(&mut changes, rows::import_by_time_key(case.at, self.import));
                self.announced(case)
            }
        };
        // A clock that is ahead must not silence the warning about a source that stops.
        row.exported_at = self.exported_at.map(|at| at.min(case.at)).or(row.exported_at);
        (row.is_finished, row.problems) = (self.is_finished, self.problems);
        sources::note(case, &row, self.every_ms, &mut changes)?;
        put(&mut changes, rows::import_key(self.import), &row);
        Ok(Done::unlisted(changes))
    }
}

impl NoteImport {
    fn announced(&self, case: &Case<'_>) -> ImportRow {
        ImportRow {
            source: self.source.clone(),
            is_update: self.is_update,
            author: case.actor,
            begun_at: case.at,
            exported_at: None,
            is_finished: false,
            problems: 0,
            created: 0,
            changed: 0,
            items: 0,
            units: Vec::new(),
            undone_at: None,
        }
    }
}

/// Closes an import for writes, and opens it for its undo.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BeginUndo(#[n(0)] pub ImportId);

impl Rule for BeginUndo {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Patients, Action::Withdraw, Object::Many))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let row = rows::import(case.view, self.0)?.filter(|row| row.is_seen_by(&case.actor));
        let row = row.ok_or(Rejection::Unknown { what: What::Import })?;
        let mut changes = Changes::new();
        if row.undone_at.is_none() {
            put(&mut changes, rows::import_key(self.0), &ImportRow { undone_at: Some(case.at), ..row });
        }
        Ok(Done::unlisted(changes))
    }
}
