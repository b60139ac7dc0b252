//! Tests of the ZIP with invented items. `tests/it/privacy/copy.rs` exports from real nodes.
#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::io::{Cursor, Read as _, Seek as _, SeekFrom};
use v1::copy_item::Item;
use zip::ZipArchive;

/// 2026-12-04, 10:00 in São Paulo.
const AT_MS: i64 = 1_796_389_200_000;
const HOSTILE_HTML: &str = "<script>\"&";

fn wire_id(number: u128) -> Bytes {
    Id::from_bytes(number.to_be_bytes()).to_wire()
}

fn patient() -> Item {
    let demographics =
        Some(v1::Demographics { name: HOSTILE_HTML.into(), email: HOSTILE_HTML.into(), ..Default::default() });
    Item::Patient(v1::Patient { id: wire_id(1), unit_id: wire_id(2), demographics, ..Default::default() })
}

fn record(id: u128, version: u32, authored_ms: i64, document: &str) -> Item {
    let (id, patient_id, unit_id, kind) = (wire_id(id), wire_id(1), wire_id(2), "nota".to_owned());
    Item::Record(v1::ChartRecord {
        head: Some(v1::RecordHead { id, patient_id, unit_id, kind, authored_ms, version, ..Default::default() }),
        document: document.to_owned().into(),
        reason: if version > 1 { format!("engano {HOSTILE_HTML}") } else { String::new() },
        author_name: HOSTILE_HTML.into(),
        ..Default::default()
    })
}

/// The bytes that `write` sends, and its result.
fn capture_zip<T>(write: impl FnOnce(ZipStream) -> T) -> (Vec<u8>, T) {
    let (sender, pieces) = mpsc::sync_channel::<Vec<u8>>(PIECES_WAITING_MAX);
    let collecting = std::thread::spawn(move || Vec::from_iter(pieces).concat());
    let result = write(ZipStream::new(sender));
    (collecting.join().unwrap(), result)
}

/// The entries of the copy of these items, without the originals.
fn zip_entries_of(items: Vec<Item>) -> Result<BTreeMap<String, String>, ExportError> {
    zip_entries_with_gaps(items, Vec::new())
}

fn zip_entries_with_gaps(items: Vec<Item>, gaps: Vec<v1::Gap>) -> Result<BTreeMap<String, String>, ExportError> {
    let (bytes, size) = capture_zip(|mut archive| {
        let mut contents = CopyContents::new(7, AT_MS, &mut archive);
        let unit = v1::NamedEntry { id: wire_id(2), name: HOSTILE_HTML.into(), time_zone: "America/Manaus".into() };
        let items = items.into_iter().map(|item| v1::CopyItem { item: Some(item), earlier: Vec::new() });
        contents.add_gaps(gaps);
        contents.add(vec![unit], items.collect())?;
        contents.finish()?;
        Ok::<_, ExportError>(archive.finish()?)
    });
    assert_eq!(size?, bytes.len() as u64);
    let mut zip = ZipArchive::new(Cursor::new(bytes)).unwrap();
    let count = zip.len();
    let read = |at| {
        let (mut entry, mut text) = (zip.by_index(at).unwrap(), String::new());
        entry.read_to_string(&mut text).unwrap();
        (String::from_utf8(entry.name_raw().to_vec()).unwrap(), text)
    };
    Ok((0..count).map(read).collect())
}

#[test]
fn copy_pages_are_chronological_escaped_and_have_no_broken_links() {
    let slot = v1::Slot {
        unit_id: wire_id(2),
        practitioner_id: wire_id(3),
        room_id: wire_id(4),
        start_ms: AT_MS,
        end_ms: AT_MS,
    };
    let (id, patient_id, unit_id, text) = (wire_id(5), wire_id(1), wire_id(2), || HOSTILE_HTML.to_owned());
    let entries = zip_entries_of(vec![
        patient(),
        Item::Access(v1::Access { name: text(), program: text(), ..Default::default() }),
        Item::Appointment(v1::Appointment {
            id: id.clone(),
            patient_id: wire_id(1),
            slot: Some(slot),
            service: text(),
            ..Default::default()
        }),
        Item::Consent(v1::Consent {
            id,
            patient_id,
            unit_id,
            revoked: true,
            document: text().into(),
            ..Default::default()
        }),
        record(10, 1, AT_MS + 1, "«antiga»"),
        record(10, 2, AT_MS + 1, "«corrigida»"),
        record(11, 1, AT_MS, "«primeira»"),
        record(12, 1, AT_MS + 2, "%PDF-1.4"),
    ])
    .unwrap();
    let chart = &entries["prontuario.html"];
    let places = ["04/12/2026 09:00", "«primeira»", "«corrigida»", "Motivo: engano", "«antiga»", "anexos/"];
    assert!(places.map(|text| chart.find(text).unwrap()).is_sorted(), "{chart}");
    assert_eq!(entries["fhir/records.ndjson"].lines().count(), 4);
    assert!(entries["consentimentos.html"].contains("revogado") && entries["arquivos.html"].contains("Nada consta"));
    for (path, page) in entries.iter().filter(|(path, _)| path.ends_with(".html")) {
        assert!(!page.contains("<script") && page.contains("&lt;script&gt;&quot;&amp;"), "{path}");
        for link in page.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
            assert!(entries.contains_key(link), "{path} links {link}");
        }
    }
    let listed = entries.iter().filter(|(path, _)| *path != zip_writer::CHECKSUMS);
    let mut sums: Vec<_> =
        listed.map(|(path, text)| format!("{}  {path}", HEXLOWER.encode(&Sha256::digest(text)))).collect();
    let mut lines: Vec<_> = entries[zip_writer::CHECKSUMS].lines().collect();
    sums.sort();
    lines.sort_unstable();
    assert_eq!(lines, sums);
}

#[test]
fn the_list_of_accesses_names_each_dropped_stretch_once() {
    let kind = i32::from(v1::GapKind::DroppedTrail);
    let stretch = |since_ms: i64| v1::Gap { kind, since_ms, until_ms: since_ms + 60_000, ..Default::default() };
    let gaps = vec![stretch(AT_MS), stretch(AT_MS + 3_600_000), stretch(AT_MS)];
    let entries = zip_entries_with_gaps(vec![patient()], gaps).unwrap();
    for page in [&entries["index.html"], &entries["acessos.html"]] {
        assert_eq!(page.matches("descartou a trilha").count(), 2, "{page}");
        assert!(page.contains("04/12/2026 09:01") && page.contains("04/12/2026 10:01"), "{page}");
        assert!(!page.contains("plantaod") && !page.contains("Peça uma nova cópia"), "{page}");
    }
    assert!(entries["index.html"].contains("pode estar incompleta"));
}

#[test]
fn a_chart_above_the_memory_limit_is_split_into_parts_without_loss() {
    let records = (100..900).map(|id| record(id, 1, AT_MS, &format!("«{id}» {}", "x".repeat(48_000))));
    let entries = zip_entries_of(std::iter::once(patient()).chain(records).collect()).unwrap();
    let count = |name: &str, mark: &str| -> usize {
        entries.iter().filter(|(path, _)| path.starts_with(name)).map(|(_, text)| text.matches(mark).count()).sum()
    };
    assert_eq!((count("prontuario", "«"), count("fhir/records", "\n")), (800, 800));
    assert!(entries.contains_key("prontuario-2.html") && entries["index.html"].contains("prontuario-2.html"));
}

#[test]
fn another_patient_or_a_missing_version_stops_the_export() {
    let file = v1::Image { id: wire_id(9), patient_id: wire_id(8), unit_id: wire_id(2), ..Default::default() };
    for items in [vec![patient(), Item::Image(file)], vec![patient(), record(10, 2, AT_MS, "a")], vec![]] {
        assert!(matches!(zip_entries_of(items), Err(ExportError::Call(Error::Protocol(_)))));
    }
}

#[test]
fn an_abandoned_archive_cannot_be_opened_as_a_zip() {
    let (small, ()) = capture_zip(|mut archive| archive.add_compressed("a", [&b"a"[..]]).unwrap());
    assert!(small.is_empty());
    // The archive's last entry is itself a ZIP.
    let (empty_zip, _) = capture_zip(|archive| archive.finish().unwrap());
    let inner = [vec![1; 1 << 20], empty_zip].concat();
    let (bytes, ()) = capture_zip(|mut archive| {
        archive.begin_uncompressed("a.docx", &[0; 32]).unwrap();
        archive.append(&inner).unwrap();
    });
    let ends = |bytes: &[u8]| bytes.windows(4).filter(|mark| *mark == b"PK\x05\x06").count();
    assert_eq!((ends(&bytes), ends(&bytes[bytes.len() - 66_000..])), (1, 0));
}

#[test]
fn an_archive_above_4_gib_can_be_read() {
    let (sender, pieces) = mpsc::sync_channel::<Vec<u8>>(PIECES_WAITING_MAX);
    let zeros = vec![0; 1 << 20];
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut archive = ZipStream::new(sender);
            for path in ["a", "b", "c"] {
                archive.begin_uncompressed(path, &[0; 32]).unwrap();
                (0..1_400).for_each(|_| archive.append(&zeros).unwrap());
            }
            archive.finish().unwrap();
        });
        // The zeros become holes, so the test needs no disk space.
        let mut file = tempfile::tempfile().unwrap();
        for piece in pieces {
            if piece == zeros {
                file.seek(SeekFrom::Current(1 << 20)).unwrap();
            } else {
                file.write_all(&piece).unwrap();
            }
        }
        let (mut zip, mut sums) = (ZipArchive::new(file).unwrap(), String::new());
        zip.by_name(zip_writer::CHECKSUMS).unwrap().read_to_string(&mut sums).unwrap();
        assert_eq!((sums.lines().count(), zip.by_name("c").unwrap().size()), (3, 1_400 << 20));
    });
}
