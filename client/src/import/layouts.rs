//! The columns that a source's tables of patients and bookings had. An update replaces their values, so it must not follow an export
//! that has lost one.

use super::ImportOptions;
use super::intake::{Column, Meaning, Outline, TableKind};
use super::memory::pattern;
use super::run::Halt;
use crate::readable::column_key;
use serde::{Deserialize, Serialize};

/// The notes of a source must stay small, also if its files have another name each night.
const LAYOUTS_MAX: usize = 6;
const COLUMNS_MAX: usize = 50;

/// In the order in which they came or changed.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Layouts(Vec<Layout>);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Layout {
    /// The [`pattern`] of its files.
    name: String,
    kind: TableKind,
    /// Titles and meanings.
    columns: Vec<(String, Option<Meaning>)>,
}

impl Layouts {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes in tonight's tables, unless an update would remove the values of a column.
    pub(super) fn follow<'a>(
        &mut self,
        outlines: impl Iterator<Item = (u32, &'a Outline)>,
        options: &ImportOptions,
    ) -> Result<(), Halt> {
        let mut tonight: Vec<(u32, Layout)> = Vec::new();
        for (part, outline) in outlines {
            let Some(table) = &outline.table else { continue };
            let Some(kind @ (TableKind::Patients | TableKind::Agenda)) = table.kind else { continue };
            let name = pattern(outline);
            let columns = table.columns.iter().map(|Column { title, meaning }| (title.clone(), *meaning));
            if let Some((_, same)) = tonight.iter_mut().find(|(_, it)| (&it.name, it.kind) == (&name, kind)) {
                same.columns.extend(columns);
            } else if tonight.len() < LAYOUTS_MAX {
                tonight.push((part, Layout { name, kind, columns: columns.collect() }));
            }
        }
        let is_absent = |known: &Layout| tonight.iter().all(|(_, it)| it.name != known.name);
        let mut next = Vec::new();
        for (part, now) in &tonight {
            let of_kind = || self.0.iter().filter(|known| known.kind == now.kind);
            // A file that got another name stands for the last one that is missing.
            let renamed = || of_kind().rfind(|known| options.is_update && is_absent(known));
            let before = of_kind().find(|known| known.name == now.name).or_else(renamed);
            let lost = Vec::from_iter(before.into_iter().flat_map(|it| &it.columns).filter(|it| !now.has(it)));
            if let Some((title, _)) = lost.first().filter(|_| options.is_update && !options.trusts_export) {
                return Err(Halt::LostColumn(*part, title.clone()));
            }
            let mut layout = Layout { columns: Vec::new(), ..now.clone() };
            let kept = lost.into_iter().filter(|_| !options.is_update);
            for column in now.columns.iter().filter(|it| is_replaced(it)).chain(kept) {
                if layout.columns.len() < COLUMNS_MAX && !layout.columns.contains(column) {
                    layout.columns.push(column.clone());
                }
            }
            next.push(layout);
        }
        // An unchanged export must leave the notes as they are.
        next.retain(|layout| !self.0.contains(layout));
        self.0.retain(|known| next.iter().all(|it| (&it.name, it.kind) != (&known.name, known.kind)));
        self.0.extend(next);
        self.0.drain(..self.0.len().saturating_sub(LAYOUTS_MAX));
        Ok(())
    }
}

impl Layout {
    /// A column with a meaning of its own may get another title.
    fn has(&self, (title, meaning): &(String, Option<Meaning>)) -> bool {
        let single = meaning.filter(|meaning| !meaning.is_repeatable());
        self.columns
            .iter()
            .any(|(own, means)| column_key(own) == column_key(title) || (single.is_some() && *means == single))
    }
}

/// An update keeps the other values of a column that is missing, or they identify a row.
fn is_replaced((title, meaning): &(String, Option<Meaning>)) -> bool {
    use Meaning::*;
    let is_value = |meaning| {
        matches!(
            meaning,
            Address
                | Administrative
                | Cancellation
                | Duration
                | End
                | Insurance
                | Practitioner
                | Remarks
                | Room
                | Service
                | Sex
                | Status
        )
    };
    meaning.is_none_or(is_value) && !column_key(title).is_empty()
}
