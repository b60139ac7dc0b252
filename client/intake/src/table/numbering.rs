//! A workbook may hold the number 1 and show it as `00001`, beside a sheet that holds the text `00001`. Its library does not give
//! a cell's format, so the tables of patients decide how all other sheets spell a patient's number.

use super::fields::ID_BYTES_MAX;
use super::rows::Row;
use super::{Table, cells};
use crate::outline::{Meaning, TableKind};

/// How patients' numbers are written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Numbering {
    /// The fewest digits of a number, and the most.
    widths: Option<(usize, usize)>,
    has_leading_zeros: bool,
}

impl Numbering {
    /// Notes the numbers in a row of patients.
    pub(super) fn add(&mut self, table: &Table, row: &Row) {
        for (heading, cell) in table.headings.iter().zip(&row.cells) {
            if matches!(heading.meaning(), Some(Meaning::Id | Meaning::PatientId))
                && let number = cells::clean(cell)
                && cells::is_digits(&number)
            {
                let has_leading_zeros = number.len() > 1 && number.starts_with('0');
                *self = self.with(Self { widths: Some((number.len(), number.len())), has_leading_zeros });
            }
        }
    }

    fn with(self, other: Self) -> Self {
        let both = self.widths.zip(other.widths).map(|(own, other)| (own.0.min(other.0), own.1.max(other.1)));
        let has_leading_zeros = self.has_leading_zeros || other.has_leading_zeros;
        Self { widths: both.or(self.widths).or(other.widths), has_leading_zeros }
    }

    /// The one way in which the patients could have this number. `None` if "01" and "1" may be two patients.
    fn spell(self, digits: &str) -> Option<String> {
        let (shortest, longest) = self.widths?;
        let width = if self.has_leading_zeros { (shortest == longest).then_some(longest)? } else { 1 };
        (width <= ID_BYTES_MAX).then(|| format!("{:0>width$}", digits.trim_start_matches('0')))
    }
}

/// Tells the tables of an export how its tables of patients write their numbers.
pub(crate) fn share_numbering<'a>(tables: impl Iterator<Item = &'a mut Table>) {
    let (patients, others): (Vec<_>, Vec<_>) = tables.partition(|table| table.kind == TableKind::Patients);
    let numbering = patients.iter().fold(Numbering::default(), |all, table| all.with(table.numbering));
    // Beside a digest, the numbers are ids of FHIR.
    for table in others.into_iter().filter(|table| !table.has_titles(&["sha256"])) {
        (table.numbering, table.is_without_patients) = (numbering, patients.is_empty());
    }
}

impl Table {
    /// Spells the patient's number in a row of a sheet as the patients do.
    pub(super) fn respell(&self, row: &mut Row) {
        for (heading, cell) in self.headings.iter().zip(&mut row.cells) {
            if self.kind != TableKind::Patients
                && heading.meaning() == Some(Meaning::PatientId)
                && cells::is_digits(cell)
                && let Some(number) = self.numbering.spell(cell)
            {
                *cell = number;
            }
        }
    }
}
