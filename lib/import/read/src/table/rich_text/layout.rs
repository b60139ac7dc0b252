//! Writes the lists and tables of a note as plain text, in which each item keeps its number and each value its column.

/// Cells are merged only within so many columns, which bounds the arrows that a row adds to a text.
const MERGED_COLUMNS_MAX: usize = 24;
const DEPTH_MAX: usize = 9;

/// The row of a table that a reader is in.
#[derive(Default)]
pub(super) struct TableGrid {
    /// Where each cell of the row begins in the text.
    starts: Vec<usize>,
    /// For each column, how many rows from this one on a cell covers.
    covered: [u32; MERGED_COLUMNS_MAX],
    /// The number of further columns that the open cell covers.
    wider_by: usize,
}

impl TableGrid {
    pub(super) fn is_in_row(&self) -> bool {
        !self.starts.is_empty()
    }

    /// Begins a cell at the end of `plain`. An arrow in each place that a merged cell covers points to its text.
    pub(crate) fn begin_cell(&mut self, plain: &mut String, rows: u32, columns: u32) {
        self.end_cell(plain);
        while self.covered.get(self.starts.len()).is_some_and(|rows| *rows > 0) {
            self.add_arrow(plain, '↑');
        }
        self.covered.iter_mut().skip(self.starts.len()).take(columns.max(1) as usize).for_each(|left| *left = rows);
        self.starts.push(plain.len());
        self.widen_cell(columns.saturating_sub(1) as usize);
    }

    /// Counts a row of an HTML table, also one without cells.
    pub(super) fn begin_row(&mut self) {
        self.covered = self.covered.map(|rows| rows.saturating_sub(1));
    }

    /// Lets the open cell cover this many further columns.
    pub(super) fn widen_cell(&mut self, columns: usize) {
        self.wider_by = columns.min(MERGED_COLUMNS_MAX.saturating_sub(self.starts.len()));
    }

    fn end_cell(&mut self, plain: &mut String) {
        (0..std::mem::take(&mut self.wider_by)).for_each(|_| self.add_arrow(plain, '←'));
    }

    fn add_arrow(&mut self, plain: &mut String, arrow: char) {
        self.starts.push(plain.len());
        plain.push(arrow);
    }

    /// Marks an empty line of a cell, whose other lines then still match those of the cell beside it.
    pub(super) fn end_line(&self, plain: &mut String) {
        if let [_, .., start] = self.starts[..]
            && plain[start..].trim_end_matches([' ', '\t', '\r']).chars().last().is_none_or(|last| last == '\n')
        {
            plain.push('–');
        }
    }

    /// Forgets the last cell if it has no text, for a reader that learns only where a cell ends.
    pub(super) fn drop_empty_cell(&mut self, plain: &str) {
        self.starts.pop_if(|start| plain[*start..].trim().is_empty());
    }

    /// Rewrites a row of several cells as one line.
    pub(crate) fn end_row(&mut self, plain: &mut String) {
        self.end_cell(plain);
        let starts = std::mem::take(&mut self.starts);
        if let [first, _, ..] = starts[..] {
            let ends = starts.iter().copied().skip(1).chain([plain.len()]);
            let cells = starts.iter().zip(ends).map(|(start, end)| {
                Vec::from_iter(plain[*start..end].lines().map(str::trim).filter(|line| !line.is_empty())).join(" / ")
            });
            let row = Vec::from_iter(cells).join(" | ");
            plain.replace_range(first.., &row);
        }
    }
}

/// How the items of a list begin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ListMarker {
    None,
    Bullet,
    Box { is_ticked: bool },
    Number,
    Letter,
    Roman,
}

impl ListMarker {
    /// Returns the beginning of an item's line. A dash stands for each list around its own.
    pub(crate) fn item_prefix(self, number: u32, depth: usize) -> String {
        const ONES: [&str; 10] = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];
        let mark = match (self, number) {
            (Self::Bullet, _) if depth == 0 => "• ".to_owned(),
            (Self::Bullet | Self::None, _) => String::new(),
            (Self::Box { is_ticked }, _) => if is_ticked { "[x] " } else { "[ ] " }.to_owned(),
            (Self::Letter, 1..=26) => format!("{}. ", char::from(b'a' - 1 + number as u8)),
            (Self::Roman, 1..40) => format!("{}{}. ", "x".repeat(number as usize / 10), ONES[number as usize % 10]),
            _ => format!("{number}. "),
        };
        "- ".repeat(depth.min(DEPTH_MAX)) + &mark
    }
}
