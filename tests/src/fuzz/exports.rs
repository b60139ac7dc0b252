//! Fuzz targets for other software's exports, read as an upload to the web app is. The targets differ in their seeds and file
//! name, so that a search stays within one format. All check the same properties.

use plantao_import_read::{
    APPOINTMENT_DOCUMENT_BYTES_MAX, Corrections, DOCUMENT_BYTES_MAX, Export, ExportEntry, ExportLimits, ExportOptions,
    Item, Phase, ReadStatus, find_patient_in_title, values,
};
use std::collections::BTreeSet;
use std::io::Write;
use std::ops::ControlFlow;

const PATIENTS: &str = "Código;Nome;CPF;Nascimento;Celular;Alergias\r\n\
    1;Maria Silva;462.587.539-06;25/01/1981;(11) 91234-5678;\"dipirona;\nlátex\"\r\n2;João Souza;1;31/02/1990;;\r\n";

/// Opens `data`, checks the properties that every export must have, and returns its entries.
fn read_export(name: &str, data: &[u8], corrections: Corrections) -> (Export, Vec<ExportEntry>) {
    let mut file = tempfile::tempfile_in("/dev/shm").or_else(|_| tempfile::tempfile()).unwrap();
    file.write_all(data).unwrap();
    let limits = ExportLimits { expanded_bytes_max: 1 << 20, workbook_bytes_max: 1 << 20, ..ExportLimits::UPLOAD };
    let export = Export::from_upload(name, file, ExportOptions { corrections, limits }).unwrap();

    let names: BTreeSet<&str> = export.outlines().iter().map(|outline| outline.name.as_str()).collect();
    assert!(!names.is_empty(), "no file is passed over in silence");
    assert_eq!(names.len(), export.outlines().len(), "each part has a name of its own");
    assert!(!names.iter().any(|name| name.contains(char::is_control)));

    let all: Vec<ExportEntry> = Phase::ALL.into_iter().flat_map(|phase| entries(&export, phase)).collect();
    for entry in &all {
        assert_eq!(export.outlines()[entry.position.part as usize].status, ReadStatus::Read);
        entry.item.iter().for_each(|item| assert_acceptable(&export, item));
    }
    (export, all)
}

fn entries(export: &Export, phase: Phase) -> Vec<ExportEntry> {
    let [first, second] = [(); 2].map(|()| {
        let mut entries = Vec::new();
        let mut keep = |entry| {
            entries.push(entry);
            ControlFlow::Continue(())
        };
        export.read_phase(phase, &mut keep).expect("what was read once is read again");
        entries
    });
    assert_eq!(first, second, "each reading gives the same");
    assert_eq!(first.len() as u64, export.entry_count(phase));
    first
}

/// Nothing in an item may fail the checks of a node.
fn assert_acceptable(export: &Export, item: &Item) {
    let assert_name =
        |name: &str| assert!(!name.is_empty() && name == values::single_line(name, values::NAME_CHARS_MAX), "{name:?}");
    let assert_document =
        |document: &[u8], bytes_max| assert!(document.len() <= bytes_max && str::from_utf8(document).is_ok());
    match item {
        Item::Unit(unit) => assert_name(&unit.name),
        Item::Practitioner(practitioner) => assert_name(&practitioner.name),
        Item::Room(room) => assert_name(&room.name),
        Item::Patient(patient) => {
            assert_name(&patient.name);
            assert_eq!(values::parse_cpf(&patient.cpf).as_ref(), Ok(&patient.cpf));
            assert!(patient.id.len() <= 64 && patient.phones.len() <= values::PHONES_MAX);
            assert_document(&patient.document, DOCUMENT_BYTES_MAX);
        }
        Item::Record(record) => assert_document(&record.document, DOCUMENT_BYTES_MAX),
        Item::Consent(consent) => assert!(!consent.purposes.is_empty() && consent.purposes.is_sorted()),
        Item::Booking(booking) => {
            let title = booking.title.as_ref().map_or("", |title| &title.text);
            let named = find_patient_in_title(title, &|name| name.len() % 3 == 2);
            assert!(named.is_none_or(|named| title.contains(&named.name)));
            assert!(
                booking.service.chars().count() <= values::SERVICE_CHARS_MAX
                    && !booking.service.contains(char::is_control)
            );
            assert_document(&booking.document, APPOINTMENT_DOCUMENT_BYTES_MAX);
        }
        Item::Attachment(attachment) => {
            assert!(attachment.kind.bytes().all(|byte| byte.is_ascii_alphanumeric()));
            assert!(export.open_attachment(attachment).ok().is_none_or(|content| content.bytes > 0));
        }
    }
}

/// Checks that every entry of each seed parses as an item, which makes the seeds useful for a search.
fn good_seeds(name: &str, seeds: &[&str]) -> Vec<Vec<u8>> {
    for seed in seeds {
        let (_, entries) = read_export(name, seed.as_bytes(), Corrections::default());
        assert!(!entries.is_empty() && entries.iter().all(|entry| entry.item.is_ok()), "{seed} gives {entries:?}");
    }
    seeds.iter().map(|seed| seed.as_bytes().to_vec()).collect()
}

/// FHIR as NDJSON, as an array and as a Bundle.
pub(super) mod fhir {
    use super::*;
    use plantao_fhir::validation::ValidResource;
    use plantao_fhir_read::read_resource;

    const NAME: &str = "records.ndjson";

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let lines = [
            r#"{"resourceType":"Organization","id":"centro","name":"Clínica Centro"}"#,
            r#"{"resourceType":"Practitioner","id":"centro-prof-1","name":[{"family":"Silva","given":["Ana"]}]}"#,
            r#"{"resourceType":"Location","id":"centro-sala-1","name":"Sala 1","managingOrganization":{"reference":"Organization/centro"}}"#,
            r#"{"resourceType":"Patient","id":"p1","name":[{"text":"Bia Souza"}],"birthDate":"1981-01-25","managingOrganization":{"reference":"Organization/centro"},"telecom":[{"system":"phone","value":"+55 11 91234-5678"}],"identifier":[{"system":"urn:oid:2.16.840.1.113883.13.237","value":"46258753906"}]}"#,
            r#"{"resourceType":"Observation","id":"o1","subject":{"reference":"Patient/p1"},"effectiveDateTime":"2026-11-24T14:45:00-03:00"}"#,
            r#"{"resourceType":"Consent","id":"c1","status":"active","dateTime":"2026-01-01","patient":{"reference":"Patient/p1"},"provision":{"period":{"start":"2026-01-01"}},"scope":{"coding":[{"code":"treatment"}]}}"#,
            r#"{"resourceType":"Appointment","id":"a1","status":"booked","start":"2026-11-24T14:45:00-03:00","end":"2026-11-24T15:15:00-03:00","participant":[{"actor":{"reference":"Patient/p1"}},{"actor":{"reference":"Practitioner/centro-prof-1"}},{"actor":{"reference":"Location/centro-sala-1"}}]}"#,
        ];
        let entries = lines.map(|line| format!(r#"{{"fullUrl":"urn:uuid:{}","resource":{line}}}"#, line.len()));
        let bundle = format!(r#"{{"resourceType":"Bundle","entry":[{}]}}"#, entries.join(",\n"));
        let (ndjson, array) = (lines.join("\n"), format!("[{}]", lines.join(",")));
        good_seeds(NAME, &[lines.as_slice(), &[&ndjson, &array, &bundle]].concat())
    }

    pub(crate) fn run(data: &[u8]) {
        read_export(NAME, data, Corrections::default());
        // Whatever /fhir accepts, it must accept again unchanged in its stored form.
        if let Ok(checked) = ValidResource::new(data) {
            assert_eq!(ValidResource::new(checked.json.as_bytes()).unwrap().json, checked.json);
            drop(read_resource(checked.json.as_bytes()));
        }
    }
}

/// CSV with patients, bookings or records.
pub(super) mod table {
    use super::*;

    const NAME: &str = "tabela.csv";

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let agenda = "Agenda de novembro\n\nData,Hora,Duração,Paciente,Profissional,Status\n24/11/2026,14h30,30,Maria Silva,Ana Lima,Faltou\n";
        let records = "\u{feff}patient_id\tdate\tEvolução\n1\t2026-11-24\t\"Voltou \"\"bem\"\".\"\n";
        let rtf = "Paciente;Data;Evolução\nMaria Silva;24/11/2026;{\\rtf1{\\fonttbl Arial}Press\\'e3o\\par\\u8211?}\n";
        good_seeds(NAME, &[PATIENTS, agenda, records, rtf])
    }

    pub(crate) fn run(data: &[u8]) {
        let (export, entries) = read_export(NAME, data, Corrections::default());
        let Some(first) =
            entries.first().filter(|entry| export.outlines()[entry.position.part as usize].table.is_some())
        else {
            return;
        };
        let mut written = Vec::new();
        export
            .write_refused_rows(first.position.part, &[(first.position.line, "um motivo".into())], &mut written)
            .unwrap();
        assert!(String::from_utf8_lossy(&written).contains("um motivo"), "every row can be given back");
    }
}

/// An HTML page with the file name of a workbook.
pub(super) mod web_page {
    use super::*;

    const NAME: &str = "pacientes.xls";

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let page = "<html><style>td {}</style><table><tr><th colspan=2>Nome<th>Nascimento</tr>\
                    <tr><td>Jo&atilde;o<br>Souza<td rowspan='2'><td>25/01/1981<tr><td><s>Maria Silva</s><td></table>";
        good_seeds(NAME, &[page])
    }

    pub(crate) fn run(data: &[u8]) {
        read_export(NAME, data, Corrections::default());
    }
}

/// Calendars in iCalendar format.
pub(super) mod ics {
    use super::*;

    const NAME: &str = "Ana Lima.ics";

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let calendar = |event: &str| {
            let event = format!("BEGIN:VEVENT\nUID:1\nSUMMARY:Maria\n  Silva - Limpeza\n{event}\nEND:VEVENT");
            format!("BEGIN:VCALENDAR\nVERSION:2.0\nX-WR-CALNAME:Ana Lima\n{event}\nEND:VCALENDAR\n")
                .replace('\n', "\r\n")
        };
        let single = calendar("DTSTART:20261124T170000Z\nDTEND:20261124T173000Z\nSTATUS:CANCELLED");
        let zoned = calendar("DTSTART;TZID=America/Manaus:20261124T140000\nDURATION:PT45M\nDESCRIPTION:a\\, b\\nc");
        let weekly = calendar("DTSTART:20261124T140000\nDTEND:20261124T143000\nRRULE:FREQ=WEEKLY;COUNT=3;BYDAY=TU");
        [good_seeds(NAME, &[&single, &zoned]), vec![weekly.into_bytes()]].concat()
    }

    pub(crate) fn run(data: &[u8]) {
        read_export(NAME, data, Corrections::default());
    }
}

/// Archives, workbooks, images and DICOM from the corpus. The file name assigns an image to a patient, so that it is opened.
pub(super) mod upload {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let dicom = [[0; 128].as_slice(), b"DICM\x08\0\x20\0DA\x08\x0020240315\x10\0\x10\0PN\x0c\0SILVA^MARIA "];
        vec![dicom.concat(), b"%PDF-1.7".to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        read_export("Maria Silva", data, Corrections::default());
    }
}

/// The file that corrects how columns are matched.
pub(super) mod corrections {
    use super::*;

    const NAME: &str = "pacientes.csv";

    fn corrections_as_toml(corrections: Corrections) -> String {
        let (export, _) = read_export(NAME, PATIENTS.as_bytes(), corrections.clone());
        corrections.to_toml(export.outlines())
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![corrections_as_toml(Corrections::default()).into_bytes()]
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(corrections) = Corrections::parse(&String::from_utf8_lossy(data)) else { return };
        let written = corrections_as_toml(corrections);
        let reencode = Corrections::parse(&written).expect("what is written can be read");
        assert_eq!(corrections_as_toml(reencode), written, "and matches the columns in the same way");
    }
}
