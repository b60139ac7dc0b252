//! Quotes, lines, sheets, and the file of refused rows.

use super::*;
use crate::LINE_BYTES_MAX;
use proptest::prelude::*;

#[test]
fn table_item_reports_the_line_number_on_which_its_row_begins() {
    let text = "sep=;\nClínica Sol\n\nNome;Obs\nAna; \"a;\n\nb\" \n;\nNOME;OBS\nBia;x\nTotal de pacientes: 2;\n";
    for end in ["\n", "\r\n", "\r"] {
        assert_eq!(read_table(&text.replace('\n', end)).summary(), ["5 Ana", "10 Bia"], "{end:?}");
    }
}

#[test]
fn an_open_quote_is_reported_and_swallows_no_row() {
    for (rows, expected) in [
        ("Ana;\"x\nBia;y\nCid;z\n", ["2 OpenQuote", "3 Bia", "4 Cid"]),
        ("Ana;\"x\nBia;y\nCid;\"z\"\n", ["2 OpenQuote", "3 Bia", "4 Cid"]),
        ("Ana;\"x\nBia;y\nCid;z\"\n", ["2 OpenQuote", "3 OpenQuote", "4 OpenQuote"]),
        ("Ana;\"Agulha 1/2\" fina\"\nBia;y\nCid;z\n", ["2 OpenQuote", "3 Bia", "4 Cid"]),
        ("\"Ana;x\nBia;y\nCid\";z\n", ["2 OpenQuote", "3 OpenQuote", "4 OpenQuote"]),
        ("Ana;\"x\nresto do texto\nCid;z\n", ["2 OpenQuote", "3 OpenQuote", "4 Cid"]),
        ("\"Ana;\"x\"\nBia;5\" de fita\nCid;z\n", ["2 OpenQuote", "3 Bia", "4 Cid"]),
    ] {
        assert_eq!(read_table(&format!("Paciente;Obs\n{rows}")).summary(), expected, "{rows}");
    }
    assert_eq!(read_table("Nome,Obs\nAna,\"um, dois\ntrês, quatro\"\n").summary(), ["2 Ana"]);
}

#[test]
fn a_note_with_an_unquoted_line_break_is_refused_whole() {
    let refused = |text: &str| {
        let lines = read_table(text).summary().into_iter().filter(|line| line.ends_with("UnquotedBreak"));
        Vec::from_iter(lines.map(|line| line.split(' ').next().unwrap().to_owned())).join(" ")
    };
    let last = "Paciente,Data,Evolução\nAna,15/01/2025,Pode usar\n\nexceto dipirona, que evita\nBia,15/01/2025,Alta\n";
    let inner = "Paciente;Evolução;Data\nAna;Pode usar\nexceto\ndipirona;15/01/2025\nBia;Alta;15/01/2025\n";
    let quoted = "Paciente;Data;Evolução\nAna;15/01/2025;\"Alta\"\nBia\nCid;15/01/2025;Alta\nDan;15/01/2025\n";
    assert_eq!([last, inner, quoted].map(refused), ["2 4", "2 3 4", ""]);
    assert_eq!(refused("Paciente;Data;Evolução;Profissional;Obs\nAna;15/01/2025;Dor\nBia;16/01/2025;Alta\n"), "");
    let ending = |line| refused(&format!("Paciente;Data;Evolução\nAna;15/01/2025;Dor\n{line}\n"));
    let ends = [
        "Não usar calor;;",
        "Total de 3 séries",
        "TENS; gelo; alongamento",
        "Março de 2025;;",
        "Maria da Silva;;",
        "Gerado em 15/01/2025 por Eva",
    ];
    assert_eq!(ends.map(ending), ["2 3", "2 3", "2 3", "", "", ""]);
}

#[test]
fn a_note_that_an_unquoted_separator_has_cut_is_refused() {
    let text = "Paciente;Data;Evolução;Profissional\nAna;15/01/2025;Dor; não usar calor;\n";
    assert_eq!(read_table(text).summary(), ["2 ExtraValues"]);
    assert_ne!(read_table(&text.replace("Dor", "\"Dor\"")).summary(), ["2 ExtraValues"]);
    assert_eq!(read_table(&text.replace("calor;", "calor")).summary(), ["2 ExtraValues"]);
    assert_ne!(read_table(&text.replace("não usar calor;", "Bia Lima")).summary(), ["2 ExtraValues"]);
}

#[test]
fn overlong_quoted_value_or_line_is_refused_at_the_size_limit() {
    let long = "x".repeat(LINE_BYTES_MAX * 2 / 3);
    let text = format!("Nome;Telefone\nAna;\"{long}\n{long}\n{long}\"\nBia;{long}{long}\nCid;\n");
    assert_eq!(read_table(&text).summary()[..2], ["2 OpenQuote", "3 OpenQuote"]);
    assert_eq!(read_table(&text).summary()[3..], ["5 TooLong", "6 Cid"]);
}

#[test]
fn a_shifted_truncated_or_non_utf8_row_is_refused() {
    let text = b"\xef\xbb\xbfNome,CPF\nAna,,,\nSouza, Bia,1\nJo\xe3o,\nCi";
    let outcome = with_csv(text, |rows| read_rows("a.csv", rows, &Corrections::default()));
    assert_eq!(outcome.summary(), ["2 Ana", "3 ExtraValues", "4 NotUtf8 { at: 2 }", "5 Truncated"]);
    let unmarked = [b"Nome,CPF\nJo\xc3,\n", "José,\nInês,\n".as_bytes()].concat();
    let outcome = with_csv(&unmarked, |rows| read_rows("a.csv", rows, &Corrections::default()));
    assert_eq!(outcome.summary(), ["2 NotUtf8 { at: 2 }", "3 José", "4 Inês"]);
}

#[test]
fn single_column_of_names_is_read_as_a_table() {
    assert_eq!(read_table("Pacientes\nNome\nSouza, Ana\nBia Page").summary(), ["3 Souza, Ana", "4 Bia Page"]);
    assert_eq!(read_table("#TYPE System.Object\n\"Nome\"\n\"Ana\"\n").summary(), ["3 Ana"]);
}

#[test]
fn a_second_table_is_not_read_under_the_titles_of_the_first() {
    assert_eq!(read_table("Nome;CPF\nAna;\n\nData;Paciente\n").entries, unread_result(Fault::SecondHeader, None, 4));
}

#[test]
fn an_escaped_cell_is_never_a_formula_and_round_trips() {
    for cell in ["=1+1", " +55 11", "\t-2", "@A1", "'=1", "''@", "'aspas'", "D'Ávila", "a=b", ""] {
        let guarded = escape_formula(cell);
        assert!(!guarded.trim_start().starts_with(['=', '+', '-', '@']), "{guarded}");
        assert_eq!(source::cells::unescape_formula(&guarded), cell);
    }
}

#[test]
fn refused_rows_reimport_as_the_same_items() {
    let refuse = |text: &str, lines: &[(u32, String)]| {
        with_csv(text.as_bytes(), |rows| {
            let (table, mut file) =
                (survey_table("a.csv", rows, &Corrections::default()).unwrap().table.unwrap(), Vec::new());
            table.write_refused_rows(rows, lines, &mut file).unwrap();
            String::from_utf8(file).unwrap()
        })
    };
    let text = "Nome,Celular,Obs\nAna,,\nBia,+55 11 98888-0101,\"=1;\n2\"\n";
    let file = refuse(text, &[(3, "Um.".into()), (3, "Dois.".into())]);
    let header = "\u{feff}Nome;Celular;Obs;Linha original;Motivo da recusa\r\n";
    assert_eq!(file, format!("{header}Bia;'+55 11 98888-0101;\"'=1;\n2\";3;Um. Dois.\r\n"));
    assert_eq!(read_table(&file).items(), read_table(text).items()[1..]);
    assert_eq!(refuse(&file, &[(2, "Três.".into())]), file.replace("3;Um. Dois.", "2;Três."));
}

#[test]
fn workbook_is_read_by_stored_values_in_the_1900_and_1904_date_systems() {
    for (properties, day) in [("", 46402), (r#"date1904="1""#, 46402 - 1462)] {
        let rows = [
            sheet_row(&["Data", "Hora", "Paciente"]),
            sheet_row(&[&number_cell(1, day), &number_cell(2, 14.5 / 24.0), r#"<c t="str"><f>A9</f><v>Ana</v></c>"#]),
            sheet_row(&[&number_cell(0, day), &number_cell(0, 14.5 / 24.0), "Bia"]),
            sheet_row(&[&number_cell(1, day), "14:30", "<c><f>A9</f><v></v></c>"]),
            sheet_row(&[r#"<c t="e"><v>#REF!</v></c>"#, "14:30", "Cid"]),
        ];
        let when = "15/01/2027 14:30 to 15/01/2027 15:00, Booked";
        let summary = read_sheet(&build_xlsx(properties, &[(r#"name="Agenda""#, rows.concat())]), 0).summary();
        assert_eq!(summary, [&format!("2 Ana, {when}"), &format!("3 Bia, {when}"), "4 CellError", "5 CellError"]);
    }
}

#[test]
fn a_hidden_sheet_is_reported_and_an_empty_sheet_is_ignored() {
    let rows = sheet_row(&["Nome"]) + &sheet_row(&["Ana"]);
    let bytes = build_xlsx("", &[(r#"name="Antigos" state="hidden""#, rows), (r#"name="Plan2""#, String::new())]);
    assert_eq!(read_sheet(&bytes, 0).entries, unread_result(Fault::HiddenSheet, None, 0));
    assert_eq!(read_sheet(&bytes, 1).entries, Err(ReadStatus::Ignored(Fault::Empty.into())));
}

#[test]
fn an_oversized_or_damaged_workbook_is_reported() {
    let open = |bytes: &[u8], bytes_max, held_max| Workbook::open(Cursor::new(bytes), bytes_max, held_max).err();
    let bytes = build_xlsx("", &[(r#"name="A""#, sheet_row(&["Nome"]).repeat(1000))]);
    assert_eq!(open(&bytes, 1 << 20, 10_000), None);
    assert_eq!([open(&bytes, 10_000, 10_000), open(&bytes, 1 << 20, 100)], [Some(Fault::TooLarge); 2]);
    assert_eq!(open(&bytes[..bytes.len() / 2], 1 << 20, 1 << 20), Some(Fault::Damaged));
    // The sheet declares 100 bytes, in its own header and in the directory.
    let mut lying = bytes.clone();
    let directory = bytes.windows(4).position(|window| window == b"PK\x01\x02").unwrap();
    [22, directory + 24].into_iter().for_each(|at| lying[at..at + 4].copy_from_slice(&100_u32.to_le_bytes()));
    assert!(open(&lying, 10_000, 10_000).is_some());
    let one_long_cell = build_xlsx("", &[(r#"name="A""#, sheet_row(&["x".repeat(2 * LINE_BYTES_MAX)]))]);
    assert_eq!(open(&one_long_cell, 1 << 30, 1 << 30), Some(Fault::TooLarge));

    let bytes = build_xlsx("", &[(r#"name="A""#, r#"<row><c t="s"><v>7</v></c></row>"#.to_owned())]);
    let mut damaged = Workbook::open(Cursor::new(bytes), 1 << 20, 1 << 20).unwrap();
    let error = damaged.rows(0).visit_rows(&mut |_| ControlFlow::Continue(())).unwrap_err();
    assert_eq!(error.downcast::<Fault>().unwrap(), Fault::Damaged);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_below_a_header_is_read_without_a_panic(
        header in prop::sample::select(vec![
            "Nome;CPF;Celular;Alergias;Autoriza fotos", "Paciente;Data;Hora;Fim;Duração;Status", "Paciente;Data;Evolução",
            "arquivo;paciente;tamanho;data", "Nome",
        ]),
        rows in "([\";,\r\n =é<>&-]|;|;|Ana|15/01/2027|14:30|0,5|1.jpg|json::\\[\\{|</p>|\u{feff}|9{1,6}){0,60}",
    ) {
        for entry in read_table(&format!("{header}\n{rows}")).entries.unwrap_or_default() {
            prop_assert!((2..=rows.len() + 1).contains(&(entry.position.line as usize)));
        }
    }
}
