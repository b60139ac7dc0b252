//! Tables for people: framed on a terminal, plain columns in a pipe, TSV on request.
//!
//! ```text
//! ╭ title ─────────────╮
//! │ UNIDADE   ESTADO   │      columns marked `wide` only with `-o wide` and in TSV
//! │ ● centro  ativo    │
//! ╰────────────────────╯
//! footer
//! ```

use super::Style;
use crate::output::escape;
use comfy_table::CellAlignment;
use comfy_table::presets::NOTHING;
use plantao_messages::Lang;
use plantao_proto::provisional::is_provisional;
use plantao_text::Phrase;

/// The status that a cell expresses. Colour only repeats what the text says.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Tone {
    #[default]
    Plain,
    Good,
    /// Needs attention.
    Warn,
    /// The value exists on only one node. A table for people adds a word, and TSV has the bare value.
    Provisional,
    Bad,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cell {
    /// The raw text, which is escaped when it is printed.
    pub(crate) text: String,
    pub(crate) tone: Tone,
}

impl Cell {
    pub(crate) fn new(text: impl Into<String>, tone: Tone) -> Self {
        Self { text: text.into(), tone }
    }

    /// Says whether a write has changed anything.
    pub(crate) fn outcome(lang: Lang, changed: bool) -> Self {
        lang.localize(if changed { Phrase("confirmed") } else { Phrase("already-so") }).into()
    }

    /// A name, after the mark that shows its tone without colour.
    pub(crate) fn marked(name: &str, tone: Tone) -> Self {
        let mark = match tone {
            Tone::Good | Tone::Plain => '●',
            Tone::Warn | Tone::Provisional => '▲',
            Tone::Bad => '■',
        };
        Self::new(format!("{mark} {name}"), tone)
    }

    /// The version of an object, marked if it is provisional.
    pub(crate) fn version(version: u32) -> Self {
        Self { text: version.to_string(), tone: if is_provisional(version) { Tone::Provisional } else { Tone::Plain } }
    }

    pub(crate) fn phrase(lang: Lang, phrase: Phrase, tone: Tone) -> Self {
        Self { text: lang.localize(phrase).to_owned(), tone }
    }

    /// A count that has `tone` unless it is zero.
    pub(crate) fn count(count: u64, tone: Tone) -> Self {
        Self { text: count.to_string(), tone: if count == 0 { Tone::Plain } else { tone } }
    }

    pub(crate) fn yes_or_no(lang: Lang, yes: bool) -> Self {
        lang.localize(if yes { Phrase("yes") } else { Phrase("no") }).into()
    }

    fn display_text(&self, lang: Lang) -> String {
        let text = escape::sanitize(&self.text);
        match self.tone {
            Tone::Provisional => format!("{text} ({})", lang.localize(Phrase("outbox-provisional"))),
            _ => text,
        }
    }
}

/// Formats a value, or a dash in place of a missing value.
pub(crate) fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "–".to_owned(), |value| value.to_string())
}

impl<T: Into<String>> From<T> for Cell {
    fn from(text: T) -> Self {
        Self { text: text.into(), tone: Tone::Plain }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Column {
    pub(crate) head: Phrase,
    /// The column is shown only with `-o wide` and in TSV.
    pub(crate) wide: bool,
    /// The column is right-aligned, as for numbers.
    pub(crate) right: bool,
}

impl Column {
    /// Creates a left-aligned column.
    pub(crate) const fn left(head: Phrase) -> Self {
        Self { head, wide: false, right: false }
    }

    /// Creates a right-aligned column.
    pub(crate) const fn number(head: Phrase) -> Self {
        Self { head, wide: false, right: true }
    }

    /// Shows the column only with `-o wide` and in TSV.
    pub(crate) const fn only_if_wide(self) -> Self {
        Self { wide: true, ..self }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Table {
    /// The title is shown in the frame's upper border.
    pub(crate) title: Option<String>,
    pub(crate) columns: Vec<Column>,
    /// Each row has one cell for each of `columns`.
    pub(crate) rows: Vec<Vec<Cell>>,
    pub(crate) footer: Vec<String>,
    /// The table shows one object, with one field per row and no column titles.
    pub(crate) pairs: bool,
}

impl Table {
    pub(crate) fn new(columns: Vec<Column>, rows: Vec<Vec<Cell>>) -> Self {
        Self { columns, rows, ..Self::default() }
    }

    /// Starts a table with one row for each item.
    pub(crate) fn of<T>(items: &[T]) -> TableBuilder<'_, T> {
        TableBuilder { items, table: Self::new(Vec::new(), vec![Vec::new(); items.len()]) }
    }

    pub(crate) fn with_title(self, title: String) -> Self {
        Self { title: Some(title), ..self }
    }

    /// Replaces the footer.
    pub(crate) fn with_footer(self, lines: impl IntoIterator<Item = String>) -> Self {
        Self { footer: Vec::from_iter(lines), ..self }
    }

    /// Creates a table of one object, with one field per row. The field names are translated to `lang`.
    pub(crate) fn from_fields(lang: Lang, fields: Vec<(Phrase, Cell)>) -> Self {
        let rows = fields.into_iter().map(|(word, cell)| vec![lang.localize(word).into(), cell]).collect();
        Self { pairs: true, ..Self::new([Phrase("what"), Phrase("value")].map(Column::left).into(), rows) }
    }

    /// Renders the titles and rows as TSV, with every column.
    pub(crate) fn render_tsv(&self, lang: Lang) -> String {
        let heads = self.columns.iter().map(|column| lang.localize(column.head).to_owned()).collect::<Vec<_>>();
        let rows = self.rows.iter().map(|row| row.iter().map(|cell| escape::sanitize(&cell.text)).collect::<Vec<_>>());
        std::iter::once(heads).chain(rows).map(|row| row.join("\t") + "\n").collect()
    }

    /// Renders the table for people, without the columns of the wide format.
    pub(crate) fn render_narrow(&self, lang: Lang, style: Style) -> String {
        let wide = false;
        self.render(lang, style, wide)
    }

    /// Renders the table for people.
    pub(crate) fn render(&self, lang: Lang, style: Style, wide: bool) -> String {
        let shown_columns: Vec<usize> = (0..self.columns.len()).filter(|&i| wide || !self.columns[i].wide).collect();
        let mut grid = comfy_table::Table::new();
        grid.load_style(NOTHING);
        if !self.pairs {
            grid.set_header(shown_columns.iter().map(|&i| lang.localize(self.columns[i].head).to_uppercase()));
        }
        for row in &self.rows {
            grid.add_row(shown_columns.iter().map(|&i| row[i].display_text(lang)));
        }
        for (position, &i) in shown_columns.iter().enumerate() {
            if let Some(column) = grid.column_mut(position) {
                column.set_padding((0, if position + 1 == shown_columns.len() { 0 } else { 2 }));
                if self.columns[i].right {
                    column.set_cell_alignment(CellAlignment::Right);
                }
            }
        }
        let lines: Vec<String> =
            if grid.is_empty() && self.rows.is_empty() && self.pairs { Vec::new() } else { grid.lines().collect() };
        let title = self.title.as_deref().map(escape::sanitize);
        // `lines` pads every line to the same width, which is what the frame needs.
        let title_width = title.as_deref().map_or(0, |title| display_width(title) + 1);
        let width = lines.first().map_or(0, |line| display_width(line)).max(title_width);
        let framed = style.framed && title.is_some();
        let mut text = match title {
            Some(title) if framed => format!("╭ {title} {}╮\n", "─".repeat(width + 1 - title_width)),
            Some(title) => title + "\n",
            None => String::new(),
        };
        for (number, line) in lines.iter().enumerate() {
            let row = if self.pairs { Some(number) } else { number.checked_sub(1) };
            let cells = row.and_then(|row| self.rows.get(row)).into_iter().flatten();
            let tone = cells.map(|cell| cell.tone).find(|tone| *tone != Tone::Plain).unwrap_or_default();
            if framed {
                let fill = " ".repeat(width.saturating_sub(display_width(line)));
                text.push_str(&format!("│ {}{fill} │\n", paint(line, tone, style)));
            } else {
                text.push_str(&(paint(line.trim_end(), tone, style) + "\n"));
            }
        }
        if framed {
            text.push_str(&format!("╰{}╯\n", "─".repeat(width + 2)));
        }
        text.extend(self.footer.iter().map(|line| escape::sanitize(line) + "\n"));
        text
    }
}

/// Builds the table of a list column by column, so that each title stands beside its values.
pub(crate) struct TableBuilder<'a, T> {
    items: &'a [T],
    table: Table,
}

impl<'a, T> TableBuilder<'a, T> {
    pub(crate) fn column<C: Into<Cell>>(mut self, column: Column, cell: impl Fn(&'a T) -> C) -> Self {
        self.table.columns.push(column);
        for (row, item) in self.table.rows.iter_mut().zip(self.items) {
            row.push(cell(item).into());
        }
        self
    }

    pub(crate) fn left<C: Into<Cell>>(self, head: Phrase, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(Column::left(head), cell)
    }

    pub(crate) fn number<C: Into<Cell>>(self, head: Phrase, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(Column::number(head), cell)
    }

    /// As [`Self::left`], only with `-o wide` and in TSV.
    pub(crate) fn wide<C: Into<Cell>>(self, head: Phrase, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(Column::left(head).only_if_wide(), cell)
    }

    /// As [`Self::number`], only with `-o wide` and in TSV.
    pub(crate) fn wide_number<C: Into<Cell>>(self, head: Phrase, cell: impl Fn(&'a T) -> C) -> Self {
        self.column(Column::number(head).only_if_wide(), cell)
    }

    /// If `is_wide`, shows the column that was added last only with `-o wide` and in TSV.
    pub(crate) fn wide_if(mut self, is_wide: bool) -> Self {
        self.table.columns.last_mut().expect("a column was added").wide = is_wide;
        self
    }

    pub(crate) fn with_footer(self, lines: impl IntoIterator<Item = String>) -> Table {
        self.table.with_footer(lines)
    }
}

impl<T> From<TableBuilder<'_, T>> for Table {
    fn from(builder: TableBuilder<'_, T>) -> Self {
        builder.table
    }
}

/// Columns that a text takes on a terminal, as comfy-table counts them.
fn display_width(text: &str) -> usize {
    let mut grid = comfy_table::Table::new();
    grid.load_style(NOTHING).add_row([text]);
    if let Some(column) = grid.column_mut(0) {
        column.set_padding((0, 0));
    }
    grid.column_max_content_widths().first().map_or(0, |width| usize::from(*width))
}

fn paint(line: &str, tone: Tone, style: Style) -> String {
    let code = match tone {
        _ if !style.coloured => return line.to_owned(),
        Tone::Plain => return line.to_owned(),
        Tone::Good => "32",
        Tone::Warn | Tone::Provisional => "33",
        Tone::Bad => "31",
    };
    format!("\u{1b}[{code}m{line}\u{1b}[0m")
}
