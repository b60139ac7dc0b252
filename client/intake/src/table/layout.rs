//! Writes the lists and tables of a note as plain text, in which each item keeps its number and each value its column.

/// Bounds what one attribute can add to a text.
const SPAN_MAX: u32 = 64;
const DEPTH_MAX: usize = 9;

/// The row of a table that a reader is in.
#[derive(Default)]
pub(super) struct Grid {
    /// Where each cell of the row begins in the text.
    starts: Vec<usize>,
    /// For each column, how many rows a merged cell still covers.
    covered: Vec<u32>,
}

impl Grid {
    pub(super) fn is_in_row(&self) -> bool {
        !self.starts.is_empty()
    }

    /// Begins a cell at the end of `plain`. The places that a merged cell covers stay empty.
    pub(super) fn begin_cell(&mut self, plain: &str, rows: u32, columns: u32) {
        while self.covered.get(self.starts.len()).is_some_and(|rows| *rows > 0) {
            self.starts.push(plain.len());
        }
        for _ in 0..columns.clamp(1, SPAN_MAX) {
            self.starts.push(plain.len());
            self.covered.resize(self.covered.len().max(self.starts.len()), 0);
            self.covered[self.starts.len() - 1] = rows.min(SPAN_MAX);
        }
    }

    /// Forgets the last cell if it has no text, for a reader that learns only where a cell ends.
    pub(super) fn drop_empty_cell(&mut self, plain: &str) {
        self.starts.pop_if(|start| plain[*start..].trim().is_empty());
    }

    /// Rewrites a row of several cells as one line. The text of a merged cell stands in its last column.
    pub(super) fn end_row(&mut self, plain: &mut String) {
        let starts = std::mem::take(&mut self.starts);
        if let [first, _, ..] = starts[..] {
            let ends = starts.iter().copied().skip(1).chain([plain.len()]);
            let cells = starts.iter().zip(ends).map(|(start, end)| {
                Vec::from_iter(plain[*start..end].lines().map(str::trim).filter(|line| !line.is_empty())).join(" / ")
            });
            let row = Vec::from_iter(cells).join(" | ");
            plain.replace_range(first.., &row);
        }
        if !starts.is_empty() {
            self.covered.iter_mut().for_each(|rows| *rows = rows.saturating_sub(1));
            while self.covered.pop_if(|rows| *rows == 0).is_some() {}
        }
    }
}

/// How the items of a list begin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Marker {
    Bullet,
    Box { is_ticked: bool },
    Number,
    Letter,
    Roman,
}

impl Marker {
    /// Returns the beginning of an item's line. A dash stands for each list around its own.
    pub(super) fn text(self, number: u32, depth: usize) -> String {
        const ONES: [&str; 10] = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];
        let mark = match (self, number) {
            (Self::Bullet, _) => String::new(),
            (Self::Box { is_ticked }, _) => if is_ticked { "[x] " } else { "[ ] " }.to_owned(),
            (Self::Letter, 1..=26) => format!("{}. ", char::from(b'a' - 1 + number as u8)),
            (Self::Roman, 1..40) => format!("{}{}. ", "x".repeat(number as usize / 10), ONES[number as usize % 10]),
            _ => format!("{number}. "),
        };
        "- ".repeat(depth.min(DEPTH_MAX)) + &mark
    }
}
