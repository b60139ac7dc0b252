//! Normalises patient numbers across sheets. One sheet may hold the number 1 and show it as `00001`, and another the text
//! `00001`. The library gives no cell format, so the tables of patients decide the spelling for all other sheets.

use crate::outline::{ColumnMeaning, TableKind};
use crate::table::Table;
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::values::ID_BYTES_MAX;

/// How patients' numbers are written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct PatientNumberFormat {
    /// The minimum and maximum number of digits.
    widths: Option<(usize, usize)>,
    has_leading_zeros: bool,
}

impl PatientNumberFormat {
    /// Notes the numbers in a row of patients.
    pub(crate) fn observe_row(&mut self, table: &Table, row: &Row) {
        for (heading, cell) in table.headings.iter().zip(&row.cells) {
            if matches!(heading.meaning(), Some(ColumnMeaning::Id | ColumnMeaning::PatientId))
                && let number = cells::clean_cell(cell)
                && cells::is_digits(&number)
            {
                let has_leading_zeros = number.len() > 1 && number.starts_with('0');
                *self = self.merge(Self { widths: Some((number.len(), number.len())), has_leading_zeros });
            }
        }
    }

    fn merge(self, other: Self) -> Self {
        let widest = |((min, max), (other_min, other_max))| (usize::min(min, other_min), usize::max(max, other_max));
        let both = self.widths.zip(other.widths).map(widest);
        let has_leading_zeros = self.has_leading_zeros || other.has_leading_zeros;
        Self { widths: both.or(self.widths).or(other.widths), has_leading_zeros }
    }

    /// Spells a number as the tables of patients would. Returns `None` if "01" and "1" may be two patients.
    fn format_number(self, digits: &str) -> Option<String> {
        let (shortest, longest) = self.widths?;
        let width = if self.has_leading_zeros { (shortest == longest).then_some(longest)? } else { 1 };
        (width <= ID_BYTES_MAX).then(|| format!("{:0>width$}", digits.trim_start_matches('0')))
    }
}

/// Copies the numbering of an export's tables of patients to its other tables.
pub(crate) fn copy_patient_number_format<'a>(tables: impl Iterator<Item = &'a mut Table>) {
    let (patients, others): (Vec<_>, Vec<_>) = tables.partition(|table| table.kind == TableKind::Patients);
    let numbering = patients.iter().fold(PatientNumberFormat::default(), |all, table| all.merge(table.numbering));
    // In a table with digests, the numbers are FHIR ids.
    for table in others.into_iter().filter(|table| !table.has_titles(&["sha256"])) {
        (table.numbering, table.is_without_patients) = (numbering, patients.is_empty());
    }
}

impl Table {
    /// Rewrites the patient's number in a sheet's row to the spelling of the tables of patients.
    pub(crate) fn normalise_patient_number(&self, row: &mut Row) {
        for (heading, cell) in self.headings.iter().zip(&mut row.cells) {
            if self.kind != TableKind::Patients
                && heading.means(ColumnMeaning::PatientId)
                && cells::is_digits(cell)
                && let Some(number) = self.numbering.format_number(cell)
            {
                *cell = number;
            }
        }
    }
}
