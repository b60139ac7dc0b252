//! An import must never put data into another person's chart, read a refusal as a consent, or report changed data as
//! unchanged. Each test uses small files of a kind that clinics have.

use crate::fake_node::{FakeNode, secret_id};
use crate::transport::{TestCluster, generous_policy};
use plantao_client::Cluster;
use plantao_client::services::LOCAL;
use plantao_import::{ImportOptions, ImportReport, Importer, IssueKind, read_back};
use plantao_net::id::{LabelKind, id_for_label};
use plantao_net::time::{TIME_MS_MIN, parse_rfc3339};
use serde_json::{Value, json};
use std::fs;
use tempfile::TempDir;

/// Starts a fake node without data, and returns it with a client.
async fn start_empty_node() -> (FakeNode, Cluster) {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    (clinic, test_cluster.client("a", &[address], generous_policy()))
}

/// A directory of files, each a list of resources.
fn export_folder(files: &[(&str, Vec<Value>)]) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (name, resources) in files {
        let lines: String = resources.iter().map(|resource| format!("{resource}\n")).collect();
        fs::write(directory.path().join(format!("{name}.ndjson")), lines).unwrap();
    }
    directory
}

async fn import(cluster: &Cluster, directory: &TempDir) -> ImportReport {
    Importer::new(cluster).run(directory.path(), &|_| {}).await.unwrap()
}

fn organization_resource(id: &str) -> Value {
    json!({"resourceType": "Organization", "id": id, "name": id})
}

fn patient_resource(id: &str, unit: &str, rest: Value) -> Value {
    let mut patient = json!({"resourceType": "Patient", "id": id, "name": [{"text": "Fulana"}],
        "managingOrganization": {"reference": format!("Organization/{unit}")}});
    patient.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
    patient
}

fn finding_resource(id: &str, patient: &str, text: &str) -> Value {
    json!({"resourceType": "Observation", "id": id, "status": "final", "valueString": text,
        "subject": {"reference": format!("Patient/{patient}")}, "effectiveDateTime": "2025-02-03T10:00:00-03:00"})
}

/// A clinic that numbers its patients from 1, with a record and a booking of patient 1.
fn numbered_export(unit_id: &str, who: Value) -> TempDir {
    let organization = json!({"reference": format!("Organization/{unit_id}")});
    let actor = |reference: String| json!({"actor": {"reference": reference}});
    let (professional, room) = (format!("{unit_id}-p"), format!("{unit_id}-s"));
    // One person may have a booking in each.
    let day = if unit_id == "norte" { "2030-01-07" } else { "2030-01-08" };
    export_folder(&[
        ("organizations", vec![organization_resource(unit_id)]),
        (
            "practitioners",
            vec![json!({"resourceType": "Practitioner", "id": professional, "name": [{"text": "Dra."}]})],
        ),
        (
            "locations",
            vec![json!({"resourceType": "Location", "id": room, "name": "1", "managingOrganization": organization})],
        ),
        ("patients", vec![patient_resource("1", unit_id, who)]),
        ("records", vec![finding_resource(&format!("{unit_id}-r"), "1", unit_id)]),
        (
            "appointments",
            vec![json!({"resourceType": "Appointment", "id": format!("{unit_id}-a"), "status": "booked",
                "start": format!("{day}T09:00:00-03:00"), "end": format!("{day}T09:30:00-03:00"), "participant": [
                    actor("Patient/1".to_owned()), actor(format!("Practitioner/{professional}")),
                    actor(format!("Location/{room}"))]})],
        ),
    ])
}

#[tokio::test]
async fn colliding_ids_of_a_second_source_never_reach_another_patients_chart() {
    let cpf = |value: &str| json!({"identifier": [{"system": "urn:oid:2.16.840.1.113883.13.237", "value": value}]});
    let named = |name: &str, birth: &str| json!({"name": [{"text": name}], "birthDate": birth});
    for (first, second, is_same) in [
        (cpf("52998224725"), cpf("11144477735"), false),
        (cpf("52998224725"), cpf("52998224725"), true),
        (named("Ana Lima", "1990-05-01"), named("Rui Reis", "1985-01-31"), false),
        (named("Ana Lima", "1990-05-01"), named("Ana Lima", "1985-01-31"), false),
        (named("Ana Lima", "1990-05-01"), named("Ana Souza", "1990-05-01"), false),
        (named("Ana Lima", "1990-05-01"), named("ÁNA  de Lima", "1990-05-01"), true),
        // No value distinguishes the two patients, and none proves that they are one person.
        (json!({}), json!({"name": [{"text": "Beltrana"}]}), false),
    ] {
        let (clinic, cluster) = start_empty_node().await;
        let north = import(&cluster, &numbered_export("norte", first.clone())).await;
        assert!(north.is_clean() && north.appointments.new == 1, "{north:?}");
        let south = import(&cluster, &numbered_export("sul", second.clone())).await;
        let case = format!("{first} {second}: {south:?}");
        assert!(!south.is_clean(), "{case}");
        let brought = [south.records.new, south.appointments.new];
        assert_eq!(brought, if is_same { [1, 1] } else { [0, 0] }, "{case}");
        if !is_same {
            let held = [south.patients, south.records, south.appointments].map(|tally| tally.held_back);
            assert_eq!(held, [1, 1, 1], "{case}");
            assert!(south.issues.iter().all(|issue| issue.what == IssueKind::HeldBack && issue.code.is_some()));
            let record = id_for_label(LabelKind::Record, "sul-r").to_wire();
            assert!(!clinic.state.lock().unwrap().objects.contains_key(&record), "{case}");
        }
    }
}

#[tokio::test]
async fn a_named_source_has_its_own_id_space() {
    let (clinic, cluster) = start_empty_node().await;
    let who = |name: &str| json!({"name": [{"text": name}]});
    import(&cluster, &numbered_export("norte", who("Ana"))).await;
    let south = numbered_export("sul", who("Rui"));
    let importer =
        Importer::new(&cluster).with_options(ImportOptions { source: Some("sul".to_owned()), ..Default::default() });
    let report = importer.run(south.path(), &|_| {}).await.unwrap();
    assert!(report.is_clean() && report.records.new == 1 && report.patients.new == 1, "{report:?}");
    assert!(importer.run(south.path(), &|_| {}).await.unwrap().nothing_changed());
    assert!(clinic.state.lock().unwrap().objects.contains_key(&secret_id("sul:1").to_wire()));
}

#[tokio::test]
async fn records_of_an_id_that_two_patients_share_are_not_imported() {
    let (_, cluster) = start_empty_node().await;
    let named = |name: &str| json!({"name": [{"text": name}], "birthDate": "1990-05-01"});
    let both = |second: &str| {
        let patients =
            vec![patient_resource("1", "norte", named("Ana")), patient_resource("1", "norte", named(second))];
        export_folder(&[
            ("organizations", vec![organization_resource("norte")]),
            ("patients", patients),
            ("records", vec![finding_resource("r", "1", "x")]),
        ])
    };
    let report = import(&cluster, &both("Rui")).await;
    assert_eq!((report.records.new, report.records.held_back), (0, 1), "{report:?}");
    // The same person twice is only a duplicate.
    let report = import(&cluster, &both("Ana Lima")).await;
    assert_eq!((report.records.new, report.records.held_back), (1, 0), "{report:?}");
}

#[tokio::test]
async fn patient_number_missing_from_the_patient_file_matches_no_chart() {
    let (_, cluster) = start_empty_node().await;
    import(&cluster, &numbered_export("norte", json!({"birthDate": "1990-05-01"}))).await;
    let other = vec![patient_resource("2", "norte", json!({}))];
    let listed = export_folder(&[("patients", other), ("records", vec![finding_resource("r", "1", "x")])]);
    let report = import(&cluster, &listed).await;
    assert_eq!((report.records.held_back, report.issues[0].code), (1, Some(9073)), "{report:?}");
    // Files without patients continue the earlier import.
    let more = export_folder(&[("records", vec![finding_resource("r", "1", "x")])]);
    assert_eq!(import(&cluster, &more).await.records.new, 1);
    assert!(read_back(&cluster, more.path(), LOCAL, &|_| {}).await.unwrap().all_identical());
}

#[tokio::test]
async fn a_refused_consent_grants_nothing_and_blocks_photographs() {
    let consent = |id: &str, rest: Value| {
        let mut consent = json!({"resourceType": "Consent", "id": id, "status": "active", "dateTime": "2025-06-01",
            "patient": {"reference": "Patient/1"}, "scope": {"coding": [{"code": "patient-privacy"}]},
            "category": [{"coding": [{"code": "clinical-images"}]}]});
        consent.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
        consent
    };
    let image = b"\xff\xd8\xff photograph \xff\xd9".to_vec();
    let digest: String = {
        use sha2::{Digest, Sha256};
        Sha256::digest(&image).iter().map(|byte| format!("{byte:02x}")).collect()
    };
    let run_naming = async |consents: Vec<Value>, named: &str| {
        let (clinic, cluster) = start_empty_node().await;
        let directory = export_folder(&[
            ("organizations", vec![organization_resource("norte")]),
            ("patients", vec![patient_resource("1", "norte", json!({}))]),
            ("records", consents),
        ]);
        fs::write(directory.path().join("a.jpg"), &image).unwrap();
        let rows = format!(
            "path,patient_id,kind,content_type,bytes,sha256,taken_at,consent_id\na.jpg,1,before,image/jpeg,{},{digest},2025-07-01T08:00:00-03:00,{named}\n",
            image.len()
        );
        fs::write(directory.path().join("images.csv"), rows).unwrap();
        let report = import(&cluster, &directory).await;
        (report, clinic.state.lock().unwrap().consents.len())
    };
    let run = async |consents: Vec<Value>| run_naming(consents, "").await;
    let (report, granted) = run(vec![consent("c", json!({"provision": {"type": "permit"}}))]).await;
    assert!(report.is_clean() && granted == 1 && report.images.new == 1, "{report:?}");
    for refusal in [
        json!({"provision": {"type": "deny"}}),
        json!({"provision": {"type": "deny", "purpose": [{"code": "TREAT"}]}}),
        json!({"provision": {"type": "permit", "provision": [{"type": "deny"}]}}),
        json!({"provision": {"provision": [{"type": "permit"}]}}),
        json!({"provision": {"provision": [{"purpose": [{"code": "HMARKT"}]}]}}),
        json!({"policyRule": {"coding": [{"code": "OPTOUT"}]}}),
        json!({"scope": {"coding": [{"code": "adr"}]}}),
        json!({"category": [{"coding": [{"code": "dnr"}]}]}),
        json!({"category": [{"text": "Não autorizo o uso de imagens"}]}),
        json!({"category": [{"coding": [{"code": "clinical-images", "display": "Recusa de imagens"}]}]}),
        json!({"status": "rejected"}),
        json!({"decision": "deny"}),
        json!({"modifierExtension": [{"url": "x", "valueBoolean": false}]}),
    ] {
        let (report, granted) = run(vec![consent("c", refusal.clone())]).await;
        assert_eq!((granted, report.images.new, report.records.refused), (0, 0, 1), "{refusal}: {report:?}");
        assert_eq!((report.issues[0].what, report.issues[0].code), (IssueKind::Refused, Some(9075)), "{refusal}");
    }
    for status in ["inactive", "draft", "entered-in-error"] {
        let (report, granted) = run(vec![consent("c", json!({"status": status}))]).await;
        assert_eq!((granted, report.images.new, report.is_clean()), (0, 0, false), "{status}");
    }
    // An earlier consent ends with a later refusal; a later one counts again. A refusal of marketing is not about photographs.
    let refused = |date: &str, code: &str| {
        let category = json!([{"coding": [{"code": code}]}]);
        consent("no", json!({"dateTime": date, "category": category, "provision": {"type": "deny"}}))
    };
    for (no, images) in [
        (refused("2025-06-02", "clinical-images"), 0),
        (refused("2025-05-31", "clinical-images"), 1),
        (refused("2025-06-02", "marketing"), 1),
    ] {
        let (report, granted) = run(vec![consent("yes", json!({})), no.clone()]).await;
        assert_eq!((granted, report.images.new), (1, images), "{no}: {report:?}");
    }
    // A row that names the earlier consent does not revive it.
    let both = || vec![consent("yes", json!({})), refused("2025-06-02", "clinical-images")];
    let (report, ..) = run_naming(both(), "yes").await;
    assert_eq!(report.images.new, 0);
}

#[tokio::test]
async fn a_changed_export_is_reported_as_different_and_replaces_nothing() {
    let (clinic, cluster) = start_empty_node().await;
    let export = |name: &str, birth: &str, text: &str| {
        export_folder(&[
            ("organizations", vec![organization_resource("norte")]),
            ("patients", vec![patient_resource("1", "norte", json!({"name": [{"text": name}], "birthDate": birth}))]),
            ("records", vec![finding_resource("r", "1", text)]),
        ])
    };
    let first = export("Concei\u{fffd}\u{fffd}o Lima", "1990-05-01", "press\u{fffd}o 12x8");
    assert!(import(&cluster, &first).await.is_clean());
    assert!(import(&cluster, &first).await.nothing_changed());
    let report = import(&cluster, &export("Conceição Lima", "1990-05-01", "pressão 12x8")).await;
    let counts = [report.patients, report.records].map(|tally| (tally.unchanged, tally.different, tally.held_back));
    assert_eq!(counts, [(0, 1, 0), (0, 1, 0)], "{report:?}");
    assert_eq!(report.issues[0].fields, ["name"]);
    assert!(report.issues.iter().all(|issue| issue.what == IssueKind::Different && !issue.help.is_empty()));
    assert!(!report.nothing_changed() && !report.is_clean());
    let record = id_for_label(LabelKind::Record, "r").to_wire();
    assert!(String::from_utf8_lossy(&clinic.state.lock().unwrap().objects[&record]).contains("press\u{fffd}o"));
    // If the birth date differs too, nothing shows that this is the same person.
    let report = import(&cluster, &export("Conceição Lima", "1991-05-01", "pressão 12x8")).await;
    assert_eq!((report.patients.different, report.patients.held_back, report.records.held_back), (1, 1, 1));
}

#[tokio::test]
async fn record_dates_are_read_in_the_clinics_time_zone() {
    let at = |text: &str| parse_rfc3339(text).unwrap();
    let ten = at("2025-02-03T10:00:00-03:00");
    let day = at("2025-02-03T00:00:00-03:00");
    let cases = [
        ("QuestionnaireResponse", "authored", json!("2025-02-03T10:00:00-03:00"), ten),
        ("ImagingStudy", "started", json!("2025-02-03T10:00:00-03:00"), ten),
        ("Media", "createdDateTime", json!("2025-02-03T10:00:00-03:00"), ten),
        ("Observation", "effectiveInstant", json!("2025-02-03T10:00:00-03:00"), ten),
        ("Communication", "sent", json!("2025-02-03T10:00:00-03:00"), ten),
        ("MedicationDispense", "whenHandedOver", json!("2025-02-03T10:00:00-03:00"), ten),
        ("MedicationStatement", "dateAsserted", json!("2025-02-03"), day),
        ("Goal", "startDate", json!("2025-02-03"), day),
        ("Condition", "onsetPeriod", json!({"start": "2025-02-03"}), day),
        ("Condition", "recordedDate", json!("2025-02-03"), day),
        ("Basic", "code", json!({}), TIME_MS_MIN),
    ];
    let records: Vec<Value> = cases
        .iter()
        .enumerate()
        .map(|(nth, (kind, field, value, _))| {
            json!({"resourceType": kind, "id": format!("r-{nth}"), "subject": {"reference": "Patient/1"}, *field: value})
        })
        .collect();
    let wrong = [
        json!({"resourceType": "Observation", "id": "e-1", "status": "entered-in-error", "subject": {"reference": "Patient/1"}}),
        json!({"resourceType": "Condition", "id": "e-2", "subject": {"reference": "Patient/1"},
            "verificationStatus": {"coding": [{"code": "entered-in-error"}]}}),
    ];
    let all = records.iter().chain(&wrong).cloned().collect();
    let directory = export_folder(&[
        ("organizations", vec![organization_resource("norte")]),
        ("patients", vec![patient_resource("1", "norte", json!({}))]),
        ("records", all),
    ]);
    let (clinic, cluster) = start_empty_node().await;
    let report = import(&cluster, &directory).await;
    assert_eq!((report.records.new, report.records.refused), (cases.len() as u64, 2), "{report:?}");
    for (nth, (kind, field, _, authored_ms)) in cases.iter().enumerate() {
        let id = id_for_label(LabelKind::Record, &format!("r-{nth}")).to_wire();
        assert_eq!(clinic.state.lock().unwrap().records[&id].authored_ms, *authored_ms, "{kind}.{field}");
    }

    // A record that the first version imported under the date that it read counts as present, not as different.
    for (nth, (_, field, ..)) in cases.iter().enumerate() {
        let before = if *field == "recordedDate" { at("2025-02-03T00:00:00Z") } else { TIME_MS_MIN };
        let id = id_for_label(LabelKind::Record, &format!("r-{nth}")).to_wire();
        clinic.state.lock().unwrap().records.get_mut(&id).unwrap().authored_ms = before;
    }
    let again = import(&cluster, &directory).await;
    assert_eq!((again.records.unchanged, again.issue_count), (cases.len() as u64, 2), "{again:?}");
}

#[tokio::test]
async fn a_patient_is_imported_with_the_current_name_and_cpf() {
    let system = |system: &str| {
        json!({"identifier": [{"system": "https://saude.gov.br/fhir/sid/cns", "value": "700"},
        {"system": system, "value": "52998224725"}]})
    };
    let names = json!({"name": [{"use": "old", "text": "Ana Lima"}, {"use": "nickname", "text": "Aninha"},
        {"use": "official", "text": "", "given": ["Ana"], "family": "Souza"}]});
    for (rest, name, cpf) in [
        (system("urn:oid:2.16.840.1.113883.13.237"), "Fulana", "52998224725"),
        (system("http://rnds.saude.gov.br/fhir/r4/NamingSystem/cpf"), "Fulana", "52998224725"),
        (system("https://saude.gov.br/fhir/sid/cpf"), "Fulana", "52998224725"),
        (names, "Ana Souza", ""),
    ] {
        let (clinic, cluster) = start_empty_node().await;
        let record =
            json!({"resourceType": "Observation", "id": "r", "subject": {"reference": "Patient/1/_history/2"}});
        let patients = vec![patient_resource("1", "norte", rest.clone())];
        let directory = export_folder(&[
            ("organizations", vec![organization_resource("norte")]),
            ("patients", patients),
            ("records", vec![record]),
        ]);
        let report = import(&cluster, &directory).await;
        assert!(report.is_clean() && report.records.new == 1, "{report:?}");
        let who = clinic.state.lock().unwrap().people[&secret_id("1").to_wire()].demographics.clone().unwrap();
        assert_eq!((who.name.as_str(), who.cpf.as_str()), (name, cpf), "{rest}");
    }
}
