//! ZIP and gzip files, both valid and forged.

use super::*;
use proptest::prelude::*;
use std::cell::Cell;

/// A hand-built archive entry, whose fields may be false.
#[derive(Clone, Default)]
struct ForgedEntry {
    name: Vec<u8>,
    flags: u16,
    method: u16,
    data: Vec<u8>,
    crc: u32,
    bytes: u32,
    /// The entry points at the bytes of the first entry.
    overlaps: bool,
}

impl ForgedEntry {
    fn stored(name: &[u8], data: &[u8]) -> Self {
        let mut crc = flate2::Crc::new();
        crc.update(data);
        Self { name: name.to_vec(), data: data.to_vec(), crc: crc.sum(), bytes: data.len() as u32, ..Self::default() }
    }

    /// Returns the fields that the local header and the central directory share.
    fn header_fields(&self) -> Vec<u8> {
        let shorts = [20, self.flags, self.method, 0, 0x21].map(u16::to_le_bytes).concat();
        let longs = [self.crc, self.data.len() as u32, self.bytes].map(u32::to_le_bytes).concat();
        [shorts, longs, [self.name.len() as u16, 0].map(u16::to_le_bytes).concat()].concat()
    }
}

fn forge_zip(entries: &[ForgedEntry]) -> Vec<u8> {
    let (mut archive, mut directory) = (Vec::new(), Vec::new());
    for entry in entries {
        let (start, fields) = (if entry.overlaps { 0 } else { archive.len() as u32 }, entry.header_fields());
        if !entry.overlaps {
            archive.extend([b"PK\x03\x04".as_slice(), &fields, &entry.name, &entry.data].concat());
        }
        directory
            .extend([b"PK\x01\x02\x14\0".as_slice(), &fields, &[0; 10], &start.to_le_bytes(), &entry.name].concat());
    }
    let (count, bytes, start) = (entries.len() as u64, directory.len() as u64, archive.len() as u64);
    let end = [b"PK\x06\x06".as_slice(), &44_u64.to_le_bytes(), b"\x2d\0\x2d\0", &[0; 8]].concat();
    let numbers = [count, count, bytes, start].map(u64::to_le_bytes).concat();
    let locator = [b"PK\x06\x07\0\0\0\0".as_slice(), &(start + bytes).to_le_bytes(), &[1, 0, 0, 0]].concat();
    [archive, directory, end, numbers, locator, b"PK\x05\x06\0\0\0\0".to_vec(), vec![0xff; 12], vec![0; 2]].concat()
}

fn read_statuses_of(name: &str, bytes: &[u8]) -> Vec<String> {
    read_statuses(&ExportFolder::with_files(&[(name, bytes)]).open())
}

#[test]
fn zip_and_a_zip_nested_in_it_are_read_like_folders() {
    let third = zip(&[("x.ndjson", PATIENT.as_bytes())]);
    let inner = zip(&[("alergias.ndjson.gz", &gzip(ALLERGY.as_bytes())), ("mais.zip", &third)]);
    let outer = zip(&[("z/pacientes.csv", PATIENTS.as_bytes()), ("__MACOSX/z/a", b"x"), ("dentro.zip", &inner)]);
    let folder = ExportFolder::with_files(&[("a.zip", &outer)]);
    // With no memory to spare, the inner archive goes into a temporary file.
    for memory_bytes_max in [0, 1 << 20] {
        let export = folder.open_with(ExportLimits { memory_bytes_max, ..ExportLimits::default() }).unwrap();
        let wanted = [
            "a.zip: 0",
            "a.zip/__MACOSX/z/a: ignored NoClinicalData",
            "a.zip/dentro.zip: 0",
            "a.zip/dentro.zip/alergias.ndjson.gz: 1",
            "a.zip/dentro.zip/mais.zip: unread TooLarge",
            "a.zip/z/pacientes.csv: 2",
        ];
        assert_eq!(read_statuses(&export), wanted);
        assert_eq!((read_entries(&export, Phase::Patients).len(), read_entries(&export, Phase::Records).len()), (2, 1));
    }
}

#[test]
fn members_with_escaping_paths_or_passwords_are_reported_and_the_others_are_read() {
    let patient = |name: &[u8]| ForgedEntry::stored(name, PATIENT.as_bytes());
    let archive = forge_zip(&[
        patient(b"../a.ndjson"),
        patient(b"b\\..\\..\\b.ndjson"),
        patient(b"/etc/c.ndjson"),
        patient(b"C:\\d.ndjson"),
        ForgedEntry { flags: 1, ..patient(b"f.ndjson") },
        ForgedEntry { method: 12, ..patient(b"g.ndjson") },
        patient(b"h\\Jo\xc6o e Jos\x82.ndjson"),
        patient(b"h\\Jo\xe3o.ndjson"),
        patient(b"h\\\x82poca de Mu\xa4oz.ndjson"),
        patient(b"i\n.ndjson"),
        patient(b"i\n.ndjson"),
    ]);
    let wanted = [
        "a.zip: 0",
        "a.zip/../a.ndjson: unread Outside",
        "a.zip/C:/d.ndjson: unread Outside",
        "a.zip/b/../../b.ndjson: unread Outside",
        "a.zip/etc/c.ndjson: unread Outside",
        "a.zip/f.ndjson: unread Encrypted",
        "a.zip/g.ndjson: unread ArchiveFormat",
        "a.zip/h/JoÒo.ndjson: unread Garbled",
        "a.zip/h/João e José.ndjson: 1",
        "a.zip/h/época de Muñoz.ndjson: 1",
        "a.zip/i .ndjson: 1",
        "a.zip/i .ndjson (2): 1",
    ];
    assert_eq!(read_statuses_of("a.zip", &archive), wanted);
}

#[test]
fn an_archive_of_100_000_entries_is_refused_as_a_whole() {
    let entries = vec![ForgedEntry::stored(b"a", b"x"); 100_000];
    assert_eq!(read_statuses_of("a.zip", &forge_zip(&entries)), ["a.zip: unread TooLarge"]);
}

#[test]
fn zip_that_claims_100_gb_or_has_overlapping_members_is_refused() {
    let large = ForgedEntry { method: 8, bytes: 4_000_000_000, ..ForgedEntry::stored(b"a.csv", b"never read") };
    assert_eq!(read_statuses_of("a.zip", &forge_zip(&vec![large; 25])), ["a.zip: unread TooLarge"]);
    let first = ForgedEntry::stored(b"a.ndjson", PATIENT.as_bytes());
    let second = ForgedEntry { overlaps: true, ..first.clone() };
    assert_eq!(read_statuses_of("a.zip", &forge_zip(&[first, second])), ["a.zip: unread Damaged"]);
}

#[test]
fn a_member_that_expands_beyond_its_stated_size_or_fails_its_checksum_gives_no_entry() {
    let lines = patient_lines(2_000);
    let honest = ForgedEntry::stored(b"a.ndjson", lines.as_bytes());
    let packed = gzip(lines.as_bytes());
    let deflated = ForgedEntry { method: 8, data: packed[10..packed.len() - 8].to_vec(), ..honest.clone() };
    assert_eq!(read_statuses_of("a.zip", &forge_zip(std::slice::from_ref(&deflated)))[1], "a.zip/a.ndjson: 2000");
    for entry in [
        ForgedEntry { bytes: 100_000, ..deflated.clone() },
        ForgedEntry { bytes: deflated.bytes + 1, ..deflated },
        ForgedEntry { crc: honest.crc ^ 1, ..honest },
    ] {
        assert_eq!(read_statuses_of("a.zip", &forge_zip(&[entry]))[1], "a.zip/a.ndjson: unread Damaged");
    }
}

#[test]
fn multi_member_gzip_is_read_and_truncated_gzip_is_refused() {
    let both = [gzip(format!("{PATIENT}\n").as_bytes()), gzip(ALLERGY.as_bytes())].concat();
    assert_eq!(read_statuses_of("a", &both), ["a: 2"]);
    assert_eq!(read_statuses_of("a", &both[..both.len() - 9]), ["a: unread Damaged"]);
    assert_eq!(read_statuses_of("a", &gzip(b"")), ["a: unread Empty"]);
    assert_eq!(read_statuses_of("a", &gzip(&both)), ["a: unread ArchiveFormat"]);
}

#[test]
fn gzip_bombs_in_one_archive_share_one_expansion_limit() {
    let mebibyte = gzip(&vec![b'\n'; 1 << 20]);
    let limits = ExportLimits { expanded_bytes_free: 3 << 20, expansion_max: 10, ..ExportLimits::default() };
    let two = mebibyte.repeat(2);
    let folder = ExportFolder::with_files(&[
        ("a.gz", &mebibyte.repeat(10_000)),
        ("b.zip", &zip(&[("1.gz", &two), ("2.gz", &two)])),
    ]);
    let verdicts = read_statuses(&folder.open_with(limits).unwrap());
    assert_eq!([&verdicts[0], &verdicts[3]], ["a.gz: unread TooLarge", "b.zip/2.gz: unread TooLarge"]);
    assert_ne!(verdicts[2], "b.zip/1.gz: unread TooLarge");
}

#[test]
fn a_small_member_is_opened_in_memory_and_a_large_one_in_a_file() {
    let large = [JPEG, &[7; 2_000]].concat();
    let folder = ExportFolder::with_files(&[("a.zip", &zip(&[("1042/a.jpg", JPEG), ("1042/b.jpg", &large)]))]);
    let export = folder.open_with(ExportLimits { memory_bytes_max: 1_000, ..ExportLimits::default() }).unwrap();
    let bodies: Vec<AttachmentBody> =
        attachments(&export).iter().flatten().map(|file| export.open_attachment(file).unwrap().body).collect();
    let [AttachmentBody::Memory(small), AttachmentBody::File(file)] = &bodies[..] else { panic!("{bodies:?}") };
    let mut copied = Vec::new();
    std::io::Read::read_to_end(&mut &*file, &mut copied).unwrap();
    assert_eq!((&small[..], copied), (JPEG, large));
}

#[test]
fn an_upload_is_read_without_a_path_and_progress_counts_up() {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(&zip(&[("p.csv", PATIENTS.as_bytes())])).unwrap();
    let options = ExportOptions { limits: ExportLimits::UPLOAD, ..ExportOptions::default() };
    let export = Export::from_upload("C:\\fakepath\\a.zip", file, options).unwrap();
    assert_eq!(read_statuses(&export), ["a.zip: 0", "a.zip/p.csv: 2"]);

    let (lines, last, calls) = (patient_lines(3_000), Cell::new(0), Cell::new(0));
    let on_read = |bytes| {
        assert!(bytes >= last.replace(bytes));
        calls.set(calls.get() + 1);
    };
    Export::open(&[ExportFolder::with_files(&[("a", lines.as_bytes())]).path()], ExportOptions::default(), &on_read)
        .unwrap();
    assert!(last.get() >= lines.len() as u64 && calls.get() > 3);
}

proptest! {
    #![proptest_config(seeded_config(200))]

    #[test]
    fn damage_to_an_archive_never_changes_an_entry(damage in prop::collection::vec((any::<prop::sample::Index>(), 1..=255_u8), 1..4)) {
        let members: [(&str, &[u8]); 2] = [("a", PATIENT.as_bytes()), ("b", &gzip(PATIENT.as_bytes()))];
        let mut archive = zip_with(&members, zip::CompressionMethod::Stored);
        for (at, bits) in damage {
            let at = 4 + at.index(archive.len() - 4);
            archive[at] ^= bits;
        }
        let folder = ExportFolder::with_files(&[("a.zip", &archive)]);
        for entry in read_entries(&folder.open(), Phase::Patients) {
            prop_assert!(matches!(entry.item, Ok(Item::Patient(patient)) if patient.document == PATIENT.as_bytes()));
        }
    }
}
