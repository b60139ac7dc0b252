//! One table, saved by many programs, gives the same items.

use super::*;
use jiff::civil::{Date, date};
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Value {
    Text(String),
    Day(Date),
    /// Minutes since midnight.
    Minutes(u16),
    /// A number with one decimal.
    Tenths(u16),
    Flag(bool),
    Cpf,
}

/// How a program saves a table. The default is the plainest way.
#[derive(Clone, Debug, Default)]
struct SaveFormat {
    /// An index into the separators. The last index means a workbook.
    separator: usize,
    line_end: usize,
    spelling: usize,
    first_column: usize,
    has_decorations: bool,
    has_capitals: bool,
    has_accents_apart: bool,
}

const SEPARATORS: [&str; 4] = [";", ",", "\t", "|"];

impl SaveFormat {
    fn is_workbook(&self) -> bool {
        self.separator == SEPARATORS.len()
    }

    fn text(&self, text: &str) -> String {
        let text = text.replace('\n', ["\n", "\r\n", "\r"][self.line_end]);
        let text = if self.has_accents_apart { text.replace('ã', "a\u{303}").replace('Ã', "A\u{303}") } else { text };
        match text.is_empty() {
            true => ["", "NULL", "N/A", "-"][self.spelling].to_owned(),
            false if self.has_decorations => format!(" {text} "),
            false => text,
        }
    }

    fn cell(&self, value: &Value) -> String {
        let is_typed = self.is_workbook() && self.spelling < 2;
        let style = |style: u8| if self.spelling == 0 { style } else { 0 };
        let serial = |day: &Date| day.duration_since(date(1899, 12, 30)).as_hours() / 24;
        match value {
            Value::Text(text) => self.text(text),
            Value::Day(day) if is_typed => number_cell(style(1), serial(day)),
            Value::Day(day) if self.spelling == 3 => serial(day).to_string(),
            Value::Day(day) => day.strftime(["%d/%m/%Y", "%Y-%m-%d", "%-d/%-m/%Y 00:00:00"][self.spelling]).to_string(),
            Value::Minutes(minutes) if is_typed => number_cell(style(2), f64::from(*minutes) / 1440.0),
            Value::Minutes(minutes) => {
                format!("{}:{:02}{}", minutes / 60, minutes % 60, ["", ":00", "h", ""][self.spelling])
            }
            Value::Tenths(tenths) if is_typed => number_cell(0, f64::from(*tenths) / 10.0),
            Value::Tenths(tenths) => format!("{}{}{}", tenths / 10, [",", "."][self.spelling % 2], tenths % 10),
            Value::Flag(is_so) if is_typed => format!(r#"<c t="b"><v>{}</v></c>"#, u8::from(*is_so)),
            Value::Flag(is_so) => {
                [["FALSO", "VERDADEIRO"], ["False", "True"]][self.spelling % 2][usize::from(*is_so)].into()
            }
            Value::Cpf if is_typed => number_cell(0, 1_234_567_890),
            Value::Cpf => {
                ["012.345.678-90", "1234567890", "=\"01234567890\"", "'01234567890"][self.spelling].to_owned()
            }
        }
    }

    fn save_and_read(&self, titles: &str, rows: &[Vec<Value>]) -> Vec<Item> {
        let titles = if self.has_capitals { titles.to_uppercase() } else { titles.to_owned() };
        let mut grid: Vec<Vec<String>> = vec![titles.split(';').map(|title| self.text(title)).collect()];
        grid.extend(rows.iter().map(|row| row.iter().map(|value| self.cell(value)).collect()));
        for row in &mut grid {
            let width = row.len();
            row.rotate_left(self.first_column % width);
        }
        if self.has_decorations {
            grid[0].push("Vazia".into());
            grid.iter_mut().for_each(|row| row.extend([String::new(), String::new()]));
            grid.extend([grid[0].clone(), vec![], vec!["Total".into(), rows.len().to_string()]]);
            grid.splice(0..0, [vec!["Clínica Sol".into()], vec!["Data:".into(), "15/01/2027".into()], vec![]]);
        }
        if self.is_workbook() {
            let rows = grid.iter().map(|row| sheet_row(row)).collect();
            return read_sheet(&build_xlsx("", &[(r#"name="Plan1""#, rows)]), 0).items();
        }
        let separator = SEPARATORS[self.separator];
        let quote =
            |cell: &String| match self.has_capitals || cell.contains(['"', '\r', '\n']) || cell.contains(separator) {
                true => format!("\"{}\"", cell.replace('"', "\"\"")),
                false => cell.clone(),
            };
        let lines = grid.iter().map(|row| row.iter().map(quote).collect::<Vec<_>>().join(separator));
        read_table(&lines.map(|line| line + ["\n", "\r\n", "\r"][self.line_end]).collect::<String>()).items()
    }
}

fn any_save_format() -> impl Strategy<Value = SaveFormat> {
    (0..=SEPARATORS.len(), 0..3_usize, 0..4_usize, 0..9_usize, any::<[bool; 3]>()).prop_map(
        |(separator, line_end, spelling, first_column, [has_decorations, has_capitals, has_accents_apart])| {
            SaveFormat { separator, line_end, spelling, first_column, has_decorations, has_capitals, has_accents_apart }
        },
    )
}

/// A row that fits all of [`HEADERS`].
fn any_row() -> impl Strategy<Value = Vec<Value>> {
    let day =
        || (1950..2020_i16, 1..=12_i8, 1..=28_i8).prop_map(|(year, month, day)| Value::Day(date(year, month, day)));
    let texts = ("(Ana|João) [A-Z][a-z]{2,6}", "(dor(, |; |\n| \"forte\" )mão){0,2}");
    (texts, day(), day(), 0..2000_u16, any::<bool>(), 420..1200_u16).prop_map(
        |((name, text), first, second, weight, flag, time)| {
            let (name, text) = (Value::Text(name), Value::Text(text));
            vec![name, Value::Cpf, text, first, second, Value::Tenths(weight), Value::Flag(flag), Value::Minutes(time)]
        },
    )
}

/// The last column of a row is left out if a header has no title for it.
const HEADERS: [&str; 3] = [
    "Nome;CPF;Observação;Data de Nascimento;Data de cadastro;Peso;Ativo",
    "Paciente;CPF;Observação;Data;Data de cadastro;Peso;Retorno;Hora",
    "Paciente;CPF;Profissão;Data;Data de cadastro;Peso;Retorno;Evolução",
];

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn every_save_format_of_a_table_gives_the_same_items(
        titles in prop::sample::select(&HEADERS[..]),
        mut rows in prop::collection::vec(any_row(), 1..4),
        form in any_save_format(),
    ) {
        for row in &mut rows {
            row.truncate(titles.split(';').count());
            if titles.ends_with("Evolução") {
                row[7] = Value::Text("Sem dor.\nAlta, com \"retorno\".".into());
            }
        }
        let plain = SaveFormat::default().save_and_read(titles, &rows);
        prop_assert_eq!(plain.len(), rows.len());
        prop_assert_eq!(form.save_and_read(titles, &rows), plain);
    }
}
