//! An import stores each good line once, and reports each bad line without stopping.

use crate::fake_node::FakeNode;
use crate::transport::{TestCluster, dead_address, generous_policy, short_policy};
use plantao_client::services::LOCAL;
use plantao_import::{Importer, IssueKind, read_back, read_back_images, submit_conflicting_bookings};
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use plantao_synthetic::{CONFLICTING_FILE, SyntheticOptions};
use sha2::{Digest, Sha256};
use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn synthetic_clinic_imports_once_reads_back_and_refuses_conflicts() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let directory = tempfile::tempdir().unwrap();
    plantao_synthetic::write_clinic(directory.path(), &SyntheticOptions::default()).unwrap();
    let reported_count = AtomicU64::new(0);
    let on_progress = |progress: plantao_import::ImportProgress| {
        assert!(progress.done <= progress.total);
        if progress.done == progress.total {
            reported_count.fetch_add(progress.done, Ordering::Relaxed);
        }
    };
    let report = Importer::new(&cluster).run(directory.path(), &on_progress).await.unwrap();
    // Callers spawn these futures, so they must be `Send`.
    let send = |_: &dyn Send| {};
    send(&Importer::new(&cluster).run(directory.path(), &on_progress));
    send(&read_back(&cluster, directory.path(), LOCAL, &on_progress));
    send(&submit_conflicting_bookings(&cluster, directory.path()));
    send(&plantao_synthetic::bench::run_benchmark(&cluster, &BenchOptions::new(BenchKind::Write)));
    send(&cluster.add_record(Default::default()));
    send(&cluster.patients(Default::default()));
    assert!(report.is_clean(), "{:?}", report.issues.first());
    let new = [
        report.organizations,
        report.practitioners,
        report.locations,
        report.patients,
        report.records,
        report.consents,
        report.appointments,
    ]
    .map(|tally| tally.new);
    assert_eq!(new, [3, 12, 9, 40, 500, 40, 300]);
    assert_eq!(reported_count.load(Ordering::Relaxed), 3 + 12 + 9 + 40 + 500 + 300, "each phase reports its end once");

    let again = Importer::new(&cluster).run(directory.path(), &|_| {}).await.unwrap();
    assert!(again.nothing_changed() && !report.nothing_changed(), "{again:?}");
    assert_eq!((again.records.read, again.records.unchanged), (500, 500));

    let back = read_back(&cluster, directory.path(), LOCAL, &|_| {}).await.unwrap();
    assert!(back.all_identical() && back.consents == 40, "{back:?}");
    let conflicts = submit_conflicting_bookings(&cluster, &directory.path().join(CONFLICTING_FILE)).await.unwrap();
    assert!(conflicts.all_refused() && conflicts.submitted == 50, "{conflicts:?}");
    assert_eq!(conflicts.practitioner + conflicts.room + conflicts.patient, 50);
    // A booking of a free slot is accepted, and the report must show that.
    let free = submit_conflicting_bookings(&cluster, &directory.path().join("appointments.ndjson")).await.unwrap();
    assert!(!free.all_refused() && free.accepted == 300);

    // One byte of one stored document is changed.
    let record: serde_json::Value = serde_json::from_str(
        fs::read_to_string(directory.path().join("records.ndjson")).unwrap().lines().last().unwrap(),
    )
    .unwrap();
    let id: plantao_client::Id = record["id"].as_str().unwrap().parse().unwrap();
    let document = clinic.state.lock().unwrap().objects[&id.to_wire()].clone();
    let mut damaged = document.to_vec();
    damaged[20] ^= 1;
    clinic.state.lock().unwrap().objects.insert(id.to_wire(), damaged.into());
    let back = read_back(&cluster, directory.path(), LOCAL, &|_| {}).await.unwrap();
    assert!(!back.all_identical() && back.different == 1, "{back:?}");
    clinic.state.lock().unwrap().objects.remove(&id.to_wire());
    let back = read_back(&cluster, directory.path(), LOCAL, &|_| {}).await.unwrap();
    assert!(!back.all_identical() && back.missing == 1, "{back:?}");
}

fn write_lines(directory: &Path, file: &str, lines: &[&[u8]]) {
    fs::write(directory.join(file), lines.concat()).unwrap();
}

const SECRET: &str = "Fulana Segredo";

#[tokio::test]
async fn bad_lines_are_reported_and_good_lines_are_imported() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    write_lines(
        path,
        "organizations.ndjson",
        &[br#"{"resourceType":"Organization","id":"centro","name":"Centro"}"#, b"\n"],
    );
    let patient = |id: &str, name: &str| {
        format!(
            "{{\"resourceType\":\"Patient\",\"id\":\"{id}\",\"name\":[{{\"text\":\"{name}\"}}],\
             \"managingOrganization\":{{\"reference\":\"Organization/centro\"}}}}\n"
        )
    };
    let long = vec![b'a'; (1 << 20) + 1];
    let (good, nul) = (patient("p-1", SECRET), patient("p-2", &format!("{SECRET}\\u0000")));
    let (bidi, twice) = (patient("p-3", &format!("{SECRET}\u{202e}")), good.clone());
    let bad_id = patient("p 4", SECRET);
    let foreign = good.replace("Organization/centro", "Organization/longe").replace("p-1", "p-5");
    let shape = good.replace("[{\"text\"", "{\"text\"").replace("}]", "}").replace("p-1", "p-6");
    let wrong_type = good.replace("\"Patient\"", "\"Group\"");
    let name: &[u8] = SECRET.as_bytes();
    write_lines(
        path,
        "patients.ndjson",
        &[
            "\u{feff}".as_bytes(),
            good.as_bytes(),
            nul.as_bytes(),
            bidi.as_bytes(),
            twice.as_bytes(),
            bad_id.as_bytes(),
            foreign.as_bytes(),
            shape.as_bytes(),
            wrong_type.as_bytes(),
            b"{\"resourceType\":\"Patient\",\"id\":\"p-7\",\"x\":\"",
            name,
            b"\xff\"}\n",
            b"\n",
            &long,
            b"\n",
            b"[\"Patient\",\"p-8\"]\n",
            b"{\"name\":\"",
            name,
            b"\"}\n",
            name,
            b"\n",
            patient("p-9", "Beltrana").as_bytes(),
            &good.as_bytes()[..60],
        ],
    );
    let record = |id: &str, rest: &str| {
        format!(
            "{{\"resourceType\":\"Observation\",\"id\":\"{id}\",\"subject\":{{\"reference\":\"Patient/p-1\"}}{rest}}}\n"
        )
    };
    let huge = record("r-3", &format!(",\"valueString\":\"{}\"", "x".repeat(50 << 10)));
    write_lines(
        path,
        "records.ndjson",
        &[
            record("r-1", "").as_bytes(),
            record("r-2", ",\"date\":\"ontem\"").as_bytes(),
            huge.as_bytes(),
            record("r-4", "").replace("p-1", "p-404").as_bytes(),
            record("r-5", "").replace("Observation", "Bundle").as_bytes(),
            br#"{"resourceType":"Consent","id":"c-1","status":"draft","patient":{"reference":"Patient/p-1"}}"#,
            b"\n",
        ],
    );
    let report = Importer::new(&cluster).run(path, &|_| {}).await.unwrap();
    let mut issues: Vec<_> =
        report.issues.iter().map(|issue| (issue.file.as_str(), issue.line, issue.why.as_str())).collect();
    issues.sort_unstable();
    let expected = [
        ("patients.ndjson", 4, "seen before, on line 1"),
        ("patients.ndjson", 5, "the id is not"),
        ("patients.ndjson", 6, "no unit of this name"),
        ("patients.ndjson", 9, "not UTF-8"),
        ("patients.ndjson", 11, "longer than"),
        ("patients.ndjson", 12, "not a FHIR resource"),
        ("patients.ndjson", 13, "not a FHIR resource"),
        ("patients.ndjson", 14, "not JSON"),
        ("patients.ndjson", 16, "in the middle"),
        ("records.ndjson", 4, "refers to something"),
        ("records.ndjson", 6, "status"),
    ];
    assert_eq!(issues.len(), expected.len(), "{issues:?}");
    for (&(file, line, why), (expected_file, expected_line, reason)) in issues.iter().zip(expected) {
        assert!(
            (file, line) == (expected_file, expected_line) && why.contains(reason),
            "{file}:{line}: {why}: {reason}"
        );
    }
    assert!(report.issues.iter().all(|issue| issue.code.is_some() && !issue.help.is_empty()));
    // Marks in a name are dropped, a date is set aside, and a resource that is too large becomes a document.
    assert_eq!((report.patients.new, report.records.new, report.set_aside_count, report.documents.new), (5, 2, 1, 1));
    assert_eq!(report.absent, ["practitioners.ndjson", "locations.ndjson", "appointments.ndjson", "images.csv"]);
    assert!(!serde_json::to_string(&report).unwrap().contains("Segredo"));
    assert!(Importer::new(&cluster).run(&path.join("none"), &|_| {}).await.is_err());
}

#[tokio::test]
async fn an_import_stops_and_reports_an_unreachable_cluster() {
    let directory = tempfile::tempdir().unwrap();
    plantao_synthetic::write_clinic(directory.path(), &SyntheticOptions::default()).unwrap();
    let cluster = TestCluster::new().client("a", &[dead_address().await], short_policy());
    let report = Importer::new(&cluster).run(directory.path(), &|_| {}).await.unwrap();
    assert!(report.stopped.is_some() && !report.is_clean() && report.organizations.read == 0, "{report:?}");
}

fn write_photograph(directory: &Path, path: &str, bytes: usize, tint: u8) -> String {
    let mut content = vec![tint; bytes];
    content[..3].copy_from_slice(b"\xff\xd8\xff");
    content[bytes - 2..].copy_from_slice(b"\xff\xd9");
    fs::create_dir_all(directory.join("images")).unwrap();
    fs::write(directory.join(path), &content).unwrap();
    let digest: String = Sha256::digest(&content).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{path},PATIENT,before,image/jpeg,{bytes},{digest},2026-04-12T08:00:00-03:00\n")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn images_are_imported_once_with_their_consents_and_bad_rows_are_reported() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let addresses = [test_cluster.serve(1, &clinic).await, test_cluster.serve(2, &clinic).await];
    let cluster = test_cluster.client("a", &addresses, generous_policy());
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    write_lines(
        path,
        "organizations.ndjson",
        &[br#"{"resourceType":"Organization","id":"centro","name":"Centro"}"#, b"\n"],
    );
    let someone = |id: &str| {
        format!(
            "{{\"resourceType\":\"Patient\",\"id\":\"{id}\",\"name\":[{{\"text\":\"A\"}}],\
             \"managingOrganization\":{{\"reference\":\"Organization/centro\"}}}}\n"
        )
    };
    write_lines(path, "patients.ndjson", &[someone("p-1").as_bytes(), someone("p-2").as_bytes()]);
    let consent = |id: &str, patient: &str, category: &str, date: &str| {
        format!(
            "{{\"resourceType\":\"Consent\",\"id\":\"{id}\",\"status\":\"active\",\
             \"patient\":{{\"reference\":\"Patient/{patient}\"}},\"dateTime\":\"{date}\",\
             \"scope\":{{\"coding\":[{{\"code\":\"patient-privacy\"}}]}},\"category\":[{{\"text\":\"{category}\"}}]}}\n"
        )
    };
    let consents = [
        consent("c-1", "p-1", "care", "2026-01-01"),
        consent("c-2", "p-1", "clinical-images", "2026-02-01"),
        consent("c-3", "p-2", "marketing-images", "2026-01-01"),
        // Not valid yet.
        consent("c-4", "p-2", "clinical-images", "9000-01-01"),
    ];
    write_lines(path, "records.ndjson", &[consents.concat().as_bytes()]);
    let outside = tempfile::NamedTempFile::new().unwrap();
    fs::create_dir_all(path.join("images/directory")).unwrap();
    std::os::unix::fs::symlink(outside.path(), path.join("images/link.jpg")).unwrap();
    let for_patient = |row: String, patient: &str| row.replace("PATIENT", patient);
    let good = [
        for_patient(write_photograph(path, "images/0.jpg", 3_000_000, 1), "p-1"),
        for_patient(write_photograph(path, "images/1.jpg", 500, 2), "p-1"),
        // This row equals the previous one in every value from which an id is derived.
        for_patient(write_photograph(path, "images/2.jpg", 500, 3), "p-1"),
    ];
    let spoiled = for_patient(write_photograph(path, "images/4.jpg", 500, 4), "p-1");
    fs::write(path.join("images/4.jpg"), vec![9; 500]).unwrap();
    let short = for_patient(write_photograph(path, "images/5.jpg", 500, 5), "p-1");
    fs::write(path.join("images/5.jpg"), b"cut").unwrap();
    // The export itself listed a file that was half copied.
    let half = b"\xff\xd8\xff\xda\0\x02 half";
    fs::write(path.join("images/8.jpg"), half).unwrap();
    let digest: String = Sha256::digest(half).iter().map(|byte| format!("{byte:02x}")).collect();
    let half = format!("images/8.jpg,p-1,before,image/jpeg,{},{digest},2026-04-12T08:00:00-03:00\n", half.len());
    let bad: Vec<(String, &str)> = vec![
        (half, "its end is missing"),
        (for_patient(write_photograph(path, "images/3.jpg", 500, 3), "p-2"), "none that covers this image"),
        (spoiled, "the size or the SHA-256"),
        (short, "the size or the SHA-256"),
        (good[1].replace("1.jpg", "none.jpg"), "not there"),
        (good[1].replace("1.jpg", "directory"), "not there"),
        (good[1].replace("1.jpg", "link.jpg"), "out of the folder"),
        (good[1].replace("images/1.jpg", "../images/1.jpg"), "out of the folder"),
        (for_patient(write_photograph(path, "images/6.jpg", 500, 6), "p-404"), "refers to something"),
        (good[1].clone(), "seen before, on line 3"),
        ("images/7.jpg,p-1\n".to_owned(), "not there"),
    ];
    let head = "path,patient_id,kind,content_type,bytes,sha256,taken_at\n";
    let rows = |bad: &[(String, &str)]| {
        let bad: String = bad.iter().map(|(row, _)| row.as_str()).collect();
        format!("{head}{}{bad}", good.concat())
    };
    write_lines(path, "images.csv", &[rows(&bad).as_bytes()]);
    let report = Importer::new(&cluster).run(path, &|_| {}).await.unwrap();
    assert_eq!((report.images.read, report.images.new), (14, 3), "{report:?}");
    assert_eq!((report.issues[0].file.as_str(), report.issues[0].what), ("images/link.jpg", IssueKind::Unread));
    assert_eq!(report.issues.len(), bad.len() + 1, "{:?}", report.issues);
    let mut told: Vec<(u64, &str)> = report.issues[1..].iter().map(|issue| (issue.line, issue.why.as_str())).collect();
    told.sort_unstable();
    for ((nth, (_, reason)), (line, why)) in bad.iter().enumerate().zip(told) {
        assert!(line == nth as u64 + 5 && why.contains(reason), "{line}: {why}: {reason}");
    }
    for bad in ["3", "4", "5", "6", "8", "link"] {
        fs::remove_file(path.join(format!("images/{bad}.jpg"))).unwrap();
    }
    write_lines(path, "images.csv", &[rows(&[]).as_bytes()]);
    let again = Importer::new(&cluster).run(path, &|_| {}).await.unwrap();
    assert!(again.nothing_changed() && again.images.unchanged == 3, "{again:?}");
    let back = read_back_images(&cluster, path, LOCAL, &|_| {}).await.unwrap();
    assert!(back.all_identical() && back.identical == 3 && back.bytes == 3_001_000, "{back:?}");

    // The file's content has changed. The import neither treats it as the old image nor overwrites that image.
    let other = for_patient(write_photograph(path, "images/1.jpg", 500, 77), "p-1");
    write_lines(path, "images.csv", &[format!("{head}{}{other}{}", good[0], good[2]).as_bytes()]);
    let changed = Importer::new(&cluster).run(path, &|_| {}).await.unwrap();
    assert_eq!((changed.images.unchanged, changed.images.different, changed.issue_count), (2, 1, 1), "{changed:?}");
    let back = read_back_images(&cluster, path, LOCAL, &|_| {}).await.unwrap();
    assert_eq!((back.identical, back.different), (2, 1), "{back:?}");
    // A table without a header cannot be imported.
    write_lines(path, "images.csv", &[good[0].as_bytes(), good[1].as_bytes()]);
    let nameless = Importer::new(&cluster).run(path, &|_| {}).await.unwrap();
    assert!(nameless.images.new == 0 && nameless.issues[0].what == IssueKind::Unread, "{nameless:?}");
}
