//! CSV as Brazilian spreadsheets expect it: a byte order mark, semicolons, and CRLF. A spreadsheet guesses the type of a cell
//! even between quotes, so text must never look like a formula, a number or a date.

use csv::{QuoteStyle, WriterBuilder};
use plantao_client::Id;
use plantao_fhir::readable;
use plantao_import_read::escape_formula;
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::public::v1::{self, statistics_cell::What};

/// Returns a row without its line end. Every cell is quoted, has one line, and cannot be taken for a formula.
#[must_use]
pub fn csv_row(cells: &[impl AsRef<str>], separator: u8) -> String {
    write_row(cells, separator, QuoteStyle::Always)
}

fn write_row(cells: &[impl AsRef<str>], separator: u8, quotes: QuoteStyle) -> String {
    let mut line = Vec::new();
    let mut writer = WriterBuilder::new().delimiter(separator).quote_style(quotes).from_writer(&mut line);
    let cells = cells.iter().map(|cell| escape_formula(cell.as_ref()).replace(['\n', '\r'], " "));
    writer.write_record(cells).expect("writing to memory does not fail");
    drop(writer);
    String::from_utf8_lossy(line.trim_ascii_end()).into_owned()
}

/// Returns the counts of one year as CSV. There are no totals, because a total would reveal the cells that the node left out.
#[must_use]
pub fn statistics_csv(year: u32, cells: &[v1::StatisticsCell]) -> String {
    let titles = ["Ano", "Mês", "Unidade", "Faixa etária", "Dado", "Situação ou tipo", "Quantidade", "Pacientes"];
    let csv_row = |cell: &v1::StatisticsCell| {
        let (class, what) = match &cell.what {
            Some(What::BookingState(state)) => {
                ("agendamentos", readable::booking_state_label((*state).try_into().unwrap_or_default()).to_owned())
            }
            Some(What::RecordKind(kind)) => ("registros", prefix_with_word("tipo", readable::record_kind_label(kind))),
            None => ("", String::new()),
        };
        let unit = prefix_with_word("unidade", &cell.unit);
        let ages = format_age_band(&cell.age_band);
        let [year, month, count, patients] = [year, cell.month, cell.count, cell.patients].map(|it| it.to_string());
        [year, month, unit, ages, class.to_owned(), what, count, patients]
    };
    csv_table(titles, cells.iter().map(csv_row))
}

/// Returns the patients to notify of an incident, with their contact details, as CSV.
#[must_use]
pub fn affected_patients_csv(patients: &[v1::AffectedPatient]) -> String {
    let csv_row = |patient: &v1::AffectedPatient| {
        let phones = patient.phones.iter().map(|digits| format_phone(digits)).collect::<Vec<_>>().join(", ");
        let id = Id::from_wire(&patient.id).map(|id| id.to_string()).unwrap_or_default();
        [&patient.name, &readable::format_date(&patient.birth_date), &phones, &patient.email, &id, &patient.civil_name]
            .map(String::clone)
    };
    let titles = ["Nome", "Nascimento", "Telefones", "E-mail", "Id", "Nome civil, se for outro"];
    csv_table(titles, patients.iter().map(csv_row))
}

/// Sorts by name, ignoring case and accents. Namesakes are sorted by id.
pub fn sort_by_name(patients: &mut [v1::AffectedPatient]) {
    patients.sort_by_cached_key(|patient| (fold_case_and_accents(&patient.name), patient.id.to_vec()));
}

fn csv_table<const N: usize>(titles: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows = std::iter::once(titles.map(str::to_owned)).chain(rows);
    rows.fold("\u{feff}".to_owned(), |table, row| table + &write_row(&row, b';', QuoteStyle::NonNumeric) + "\r\n")
}

/// A short name with a digit may look like a date (`mar-1`) or a number (`1e5`). A word in front keeps it text.
fn prefix_with_word(word: &str, name: &str) -> String {
    if name.contains(|c: char| c.is_ascii_digit()) { format!("{word} {name}") } else { name.to_owned() }
}

/// Spells out an age band, because a spreadsheet would turn `0-17` into a date.
fn format_age_band(band: &str) -> String {
    match (band.split_once('-'), band.strip_suffix('+')) {
        (Some((from, to)), _) => format!("{from} a {to} anos"),
        (_, Some(from)) => format!("{from} anos ou mais"),
        _ if band.is_empty() => "sem data de nascimento".to_owned(),
        _ => prefix_with_word("idade", band),
    }
}

/// Formats a number as text. Bare digits would lose their leading zeros, and `+55` would begin a formula.
fn format_phone(digits: &str) -> String {
    let written = readable::format_phone(digits);
    let national = written.trim_start_matches("+55 ");
    if national.starts_with('(') { national.to_owned() } else { format!("tel. {digits}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statistics_have_no_total_and_nothing_that_looks_like_a_date() {
        let cell = |unit: &str, age_band: &str, what| v1::StatisticsCell {
            month: 3,
            unit: unit.into(),
            age_band: age_band.into(),
            what: Some(what),
            count: 12,
            patients: 10,
        };
        let cells = [
            cell("centro", "0-17", What::BookingState(v1::AppointmentState::NoShow.into())),
            cell("mar-1", "60+", What::RecordKind("1E5".into())),
            cell("centro", "", What::RecordKind("AllergyIntolerance".into())),
        ];
        let expected = "\u{feff}Ano;Mês;Unidade;Faixa etária;Dado;Situação ou tipo;Quantidade;Pacientes\r\n\
            2027;3;centro;0 a 17 anos;agendamentos;faltou;12;10\r\n\
            2027;3;unidade mar-1;60 anos ou mais;registros;tipo 1E5;12;10\r\n\
            2027;3;centro;sem data de nascimento;registros;Alergia;12;10\r\n";
        assert_eq!(statistics_csv(2027, &cells).replace('"', ""), expected);
    }

    #[test]
    fn contacts_stay_text_and_never_become_a_formula() {
        let patient = |name: &str, phones: &[&str]| v1::AffectedPatient {
            name: name.into(),
            birth_date: "1970-01-31".into(),
            phones: phones.iter().map(ToString::to_string).collect(),
            email: "@a".into(),
            ..Default::default()
        };
        let mut patients = [
            patient("Zélia", &["08007771234"]),
            patient("Ângela", &["5511912345678", "1133334444"]),
            patient("=A1;\"x\"\n", &[]),
        ];
        sort_by_name(&mut patients);
        let rows = [
            r#""'=A1;""x"" ";"31/01/1970";"";"'@a";"";"""#,
            r#""Ângela";"31/01/1970";"(11) 91234-5678, (11) 3333-4444";"'@a";"";"""#,
            r#""Zélia";"31/01/1970";"tel. 08007771234";"'@a";"";"""#,
        ];
        assert_eq!(affected_patients_csv(&patients).lines().skip(1).collect::<Vec<_>>(), rows);
    }
}
