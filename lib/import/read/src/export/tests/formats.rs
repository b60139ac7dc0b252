//! How each kind of file is classified.

use super::*;

fn format_and_status(name: &str, bytes: &[u8]) -> (PartFormat, String) {
    let folder = ExportFolder::with_files(&[(name, bytes)]);
    let export = folder.open();
    let status = read_statuses(&export)[0].rsplit_once(": ").map(|(_, status)| status.to_owned());
    (export.outlines()[0].format, status.unwrap())
}

#[test]
fn format_is_detected_by_content_and_not_by_file_name() {
    let calendar = "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nUID:1\r\nDTSTART:20261124T170000Z\r\nDTEND:20261124T173000Z\r\n\
        SUMMARY:Maria Silva\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n";
    let in_utf16: Vec<u8> = format!("\u{feff}{PATIENT}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let array = format!("[\n {PATIENT},\n {ALLERGY}\n]");
    for name in ["x", "patients.ndjson", "Records.NDJSON", "images.csv", "foto.jpg", "a.xlsx"] {
        for (bytes, format, count) in [
            (PATIENT.as_bytes(), PartFormat::Fhir, "1"),
            (&in_utf16, PartFormat::Fhir, "1"),
            (array.as_bytes(), PartFormat::Fhir, "2"),
            (PATIENTS.as_bytes(), PartFormat::Csv, "2"),
            (calendar.as_bytes(), PartFormat::Calendar, "1"),
        ] {
            assert_eq!(format_and_status(name, bytes), (format, count.to_owned()), "{name}");
        }
    }
}

#[test]
fn a_file_in_the_code_page_of_dos_or_macintosh_is_refused_whole() {
    use crate::encoding::garbled::tests::{encode_dos, encode_macintosh, encode_windows};
    let calendar =
        "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:1\nDTSTART:20261124T170000Z\nSUMMARY:João\nEND:VEVENT\nEND:VCALENDAR\n";
    for (name, text) in [
        ("pacientes.csv", PATIENTS),
        ("titles.csv", "Código do paciente;Data;Evolução\n7;15/01/2025;Sem dor\n8;15/01/2025;Alta\n"),
        ("notes.csv", "patient_id;date;text\n7;15/01/2025;Sem dor\n8;15/01/2025;Não pode usar dipirona\n"),
        ("a.xls", "<table><tr><td>Nome<td>CPF<tr><td>Ana Lima<td><tr><td>João Lima<td></table>"),
        ("a.ndjson", &PATIENT.replace("Helena", "Conceição")),
        ("a.ics", calendar),
    ] {
        assert_eq!(format_and_status(name, &encode_windows(text)), format_and_status(name, text.as_bytes()), "{name}");
        assert!(
            format_and_status(name, &encode_windows(text)).1.parse::<u32>().is_ok_and(|entries| entries > 0),
            "{name}"
        );
        for bytes in [encode_dos(text), encode_macintosh(text)] {
            assert_eq!(format_and_status(name, &bytes).1, "unread Garbled", "{name}");
        }
    }
    // A document is stored as its bytes, and so is never garbled.
    let folder = ExportFolder::with_files(&[("1042 - Maria Silva/receita.txt", &encode_dos("Não usar dipirona"))]);
    assert_eq!(read_statuses(&folder.open()), ["1042 - Maria Silva/receita.txt: 1"]);
}

#[test]
fn fhir_resources_are_read_after_a_damaged_first_line() {
    for first in [PATIENT[30..].to_owned(), PATIENT[..30].to_owned(), "\0".repeat(40_000), "a,b;c ".repeat(9_000)] {
        let folder = ExportFolder::with_files(&[("x", format!("{first}\n{PATIENT}\n").as_bytes())]);
        let export = folder.open();
        let all: Vec<ExportEntry> = Phase::ALL.into_iter().flat_map(|phase| read_entries(&export, phase)).collect();
        let lines =
            |is_ok| all.iter().filter(|entry| entry.item.is_ok() == is_ok).map(|entry| entry.position.line).collect();
        assert_eq!((lines(false), lines(true)), (vec![1], vec![2]), "{:?}", &first[..9]);
    }
}

#[test]
fn each_bad_line_of_a_standard_layout_file_yields_a_fault() {
    assert_eq!(format_and_status("Patients.ndjson", b"nothing\nat\nall\n"), (PartFormat::Fhir, "3".to_owned()));
    assert_eq!(format_and_status("patients.ndjson", b"{\"id\":\"1\"}\n{}\n"), (PartFormat::Fhir, "2".to_owned()));
}

#[test]
fn each_unread_file_gets_a_helpful_reason() {
    let dbase = [b"\x03\x7c\x03\x0f".as_slice(), &[0; 28], b"NOME\0\0\0\0\0\0\0C", &[0; 20]].concat();
    let firebird = [b"\x01\0\x39\x30".as_slice(), &[0; 12], b"\0\x10", &[0; 50]].concat();
    let old_excel = [b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1".as_slice(), b"W\0o\0r\0k\0b\0o\0o\0k\0"].concat();
    let open_document = zip_with(
        &[("mimetype", b"application/vnd.oasis.opendocument.spreadsheet"), ("content.xml", b"")],
        zip::CompressionMethod::Stored,
    );
    let cases: [(&[u8], Fault); 20] = [
        (b"", Fault::Empty),
        (b"\xef\xbb\xbf \r\n", Fault::Empty),
        (b"GIF89a\x01\0", Fault::ImageFormat),
        (b"\0\0\0\x1cftypavif", Fault::ImageFormat),
        (b"-- dump\nSET NAMES utf8;\ncreate table pacientes (nome text, cpf text);\n", Fault::DatabaseDump),
        (b"SQLite format 3\0", Fault::DatabaseDump),
        (b"\0\x01\0\0Standard Jet DB\0", Fault::DatabaseDump),
        (&dbase, Fault::DatabaseDump),
        (&firebird, Fault::DatabaseDump),
        (b"<html><table><tr><td>Erro interno</td></tr></table></html>", Fault::SpreadsheetFormat),
        (&old_excel, Fault::SpreadsheetFormat),
        (&open_document, Fault::SpreadsheetFormat),
        (b"Rar!\x1a\x07\0", Fault::ArchiveFormat),
        (b"PK\x03\x04 and no more", Fault::Damaged),
        (br#"[{"a":"Maria"}]"#, Fault::UnknownFormat),
        (br#"{"rows":[{"a":"Maria"}]}"#, Fault::UnknownFormat),
        (br#"{"nome":"Maria","obs":"dipirona"}"#, Fault::UnknownFormat),
        (b"<Patient xmlns=\"http://hl7.org/fhir\"></Patient>", Fault::UnknownFormat),
        (b"MZ\x90\0 it may unpack a backup", Fault::UnknownFormat),
        (b"%PDF-1.7", Fault::NoOwner),
    ];
    for (bytes, fault) in cases {
        assert_eq!(
            format_and_status("x.xls", bytes).1,
            format!("unread {fault:?}"),
            "{:?}",
            String::from_utf8_lossy(bytes)
        );
    }
    assert!(format_and_status("notas.txt", "Maria tem alergia a dipirona.\n".as_bytes()).1.starts_with("unread"));
}

#[test]
fn files_that_only_accompany_an_export_are_ignored() {
    let checksums = format!("{}  a.csv\n{} *b c.csv\n", "ab".repeat(32), "0f".repeat(32));
    let corrections =
        Corrections::default().to_toml(ExportFolder::with_files(&[("p.csv", PATIENTS.as_bytes())]).open().outlines());
    for (name, text) in [
        ("._a.csv", PATIENTS),
        ("~$a.xlsx", "x"),
        (".~lock.a.csv#", "x"),
        ("THUMBS.DB", "x"),
        (".DS_Store", ""),
        ("__MACOSX/a", PATIENTS),
        ("README.md", "| nome | cpf |\n|---|---|\n| the name | the number |\n"),
        ("Leia-me.txt", "x"),
        ("DICOMDIR", "x"),
        ("counts.json", r#"{"units":["centro"],"patients":28}"#),
        ("m.json", r#"{"transactionTime":"2026-01-01","output":[{"type":"Patient","url":"a"}]}"#),
        ("sums", &checksums),
        ("colunas.toml", &corrections),
    ] {
        assert_eq!(format_and_status(name, text.as_bytes()).1, "ignored NoClinicalData", "{name}");
    }
}

#[test]
fn refused_rows_can_be_written_only_for_a_table() {
    let folder = ExportFolder::with_files(&[("a", PATIENT.as_bytes()), ("b", &gzip(PATIENTS.as_bytes()))]);
    let (export, rows, mut out) = (folder.open(), [(3, "sem CPF".to_owned())], Vec::new());
    assert!(
        export.write_refused_rows(0, &rows, &mut out).is_err()
            && export.write_refused_rows(2, &rows, &mut out).is_err()
    );
    export.write_refused_rows(1, &rows, &mut out).unwrap();
    let written = String::from_utf8(out).unwrap();
    assert!(written.contains("João Souza") && written.contains("sem CPF") && !written.contains("Maria"), "{written}");
}
