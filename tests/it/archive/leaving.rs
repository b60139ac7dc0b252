//! Commands report what a copy lacks, and a clinic can leave with all its data.

use super::BackupFixture;
use crate::clinic::undo::amend;
use plantao_client::{Cluster, Id};
use plantao_import::{ImportOptions, ImportReport, Importer, PatientDecision, UndoMode, undo_import};
use plantao_net::id::{LabelKind, id_for_label};
use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::public::v1::{self, find_patients_request::By};
use plantao_test_harness::clinic::world::{DAY, NOON, PEOPLE, book_request, random_id};
use plantao_test_harness::cluster::{TestCluster, output_text};
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

const PATIENTS_CSV: &str = "Código;Nome;Nascimento;Tem alergia a algum remédio?\n1042;Helena Quaresma;25/01/1981;Dipirona\n;Otávio Quaresma;02/03/1975;Não\n";
const AGENDA_CSV: &str = "Código do paciente;Data;Hora;Profissional;Serviço;Situação\n1042;20/02/2024;09:00;Dra. Ilka;Retorno;Confirmado\n\
     ;20/02/2099;12:00;Dra. Ilka;Almoço;Agendado\n";
const EXPORT: [(&str, &str); 5] = [
    ("atendimentos.csv", "Código;Código do paciente;Data;Evolução\n9;1042;22/02/2024;De mais outra\n"),
    ("pacientes.csv", PATIENTS_CSV),
    (
        "evolucoes.csv",
        "Código do paciente;Data;Evolução\n1042;20/02/2024;Sem queixas\n1042;21/02/2024;De outra paciente\n",
    ),
    ("agenda.csv", AGENDA_CSV),
    ("1042 Helena Quaresma/laudo.pdf", "%PDF-1.4 laudo"),
];

async fn import(client: &Cluster, folder: &Path, source: Option<&str>) -> ImportReport {
    let (source, unit) = (source.map(str::to_owned), source.map(|_| "sul".to_owned()));
    let options = ImportOptions { is_update: source.is_some(), source, unit, ..Default::default() };
    Importer::new(client).with_options(options).run(folder, &|_| {}).await.unwrap()
}

async fn import_into_new_cluster(extract: &Path) -> TestCluster {
    let nodes = vec![NodeSpec::unit("centro"), NodeSpec::off_site("cofre")];
    let cluster = TestCluster::start(programs::daemon_path(), nodes, &[]).await;
    let software = cluster.client("rede/integration/mudanca", &["centro"]);
    // Files are refused until the second site has registered its store.
    until("the extract to go in", || async {
        let report = import(&software, extract, None).await;
        if report.is_clean() { Ok(()) } else { Err(report.issues) }
    })
    .await;
    cluster
}

async fn helenas_patient_id(software: &Cluster) -> bytes::Bytes {
    let request = v1::FindPatientsRequest { read: None, by: Some(By::Name("Helena Quaresma".into())) };
    software.find_patients(request).await.unwrap().patients.remove(0).id
}

async fn helenas_chart(software: &Cluster) -> v1::OpenChartResponse {
    software
        .open_chart(v1::OpenChartRequest { patient_id: helenas_patient_id(software).await, ..Default::default() })
        .await
        .unwrap()
}

async fn withdraw_the_later_notes_and_the_file(software: &Cluster) {
    let reason = "paciente errada".to_owned();
    let request = v1::ListRecordsRequest { patient_id: helenas_patient_id(software).await, ..Default::default() };
    let mut notes = software.list_records(request).await.unwrap().records;
    notes.sort_by_key(|note| note.authored_ms);
    for note in notes.split_off(1) {
        let request = v1::WithdrawRecordRequest {
            record_id: note.id,
            seen_version: 1,
            reason: reason.clone(),
            ..Default::default()
        };
        software.withdraw_record(request).await.unwrap();
    }
    let of = Some(v1::list_files_request::Of::DocumentsOfPatientId(helenas_patient_id(software).await));
    let file_id = software
        .list_files(v1::ListFilesRequest { of, ..Default::default() })
        .await
        .unwrap()
        .files
        .remove(0)
        .stored
        .unwrap()
        .id;
    software.withdraw_file(v1::WithdrawFileRequest { header: None, file_id, reason }).await.unwrap();
}

async fn nightly_import_changes_nothing(software: &Cluster, export: &Path) {
    let report = import(software, export, Some("antigo")).await;
    assert_eq!((report.change_count(), report.of_erased_patients), (0, 1), "{report:#?}");
    assert!(report.issues.iter().all(|issue| issue.code == Some(9320)), "{report:#?}");
}

/// Returns the folder of the export, and the report of its import.
async fn import_the_old_program(clinic: &BackupFixture) -> (PathBuf, ImportReport) {
    let (export, software) = (clinic.path("antigo"), clinic.world.client_of("centro"));
    // Use the unit id that `plantao unit add` would, because the ids of the import's rooms derive from it.
    let id = id_for_label(LabelKind::Unit, "sul").to_wire();
    let unit = Some(v1::Unit { id, slug: "sul".into(), name: "Sul".into(), ..Default::default() });
    software.register_unit(v1::RegisterUnitRequest { header: None, unit }).await.unwrap();
    fs::create_dir_all(export.join("1042 Helena Quaresma")).unwrap();
    EXPORT.iter().for_each(|(file, content)| fs::write(export.join(file), content).unwrap());
    let report = import(&software, &export, Some("antigo")).await;
    (export, report)
}

#[tokio::test(flavor = "multi_thread")]
async fn import_of_the_clusters_own_extract_adds_only_missing_items() {
    let clinic = BackupFixture::start(&[]).await;
    let (extract, software, only_named) = (clinic.path("saida"), clinic.world.client_of("centro"), random_id());
    let (export, _) = import_the_old_program(&clinic).await;
    let practitioner = r#"{"resourceType":"Practitioner","id":"7","name":[{"given":["Rui"],"family":"Prado"}]}"#;
    fs::write(export.join("rui.json"), practitioner).unwrap();
    assert_eq!(import(&software, &export, Some("antigo")).await.practitioners.new, 1);
    let request = v1::RegisterPatientRequest {
        header: None,
        patient_id: only_named.to_wire(),
        unit_id: clinic.world.centro.unit.to_wire(),
        demographics: Some(v1::Demographics { name: "Iara Sem Dados".into(), ..Default::default() }),
    };
    software.register_patient(request).await.unwrap();
    for document in ["{\n  \"resourceType\": \"Observation\",\n  \"valueDecimal\": 1.50\n}\n", "%PDF-1.4 exame"] {
        let (kind, document) = ("Observation".into(), document.into());
        software
            .add_record(v1::AddRecordRequest { kind, document, ..clinic.world.record_request(random_id(), only_named) })
            .await
            .unwrap();
    }
    let (encaixe, slot) = (Id::from_bytes([1; 16]), clinic.world.centro.slot(0, NOON + 410 * DAY, 30));
    software.book(book_request(clinic.world.patients[1], slot.clone())).await.unwrap();
    let squeezed = v1::BookRequest { encaixe_reason: "dor".into(), ..book_request(only_named, slot) };
    let clinician = clinic.world.cluster.client("centro/clinician/helena", &["centro"]);
    clinician.book(v1::BookRequest { appointment_id: encaixe.to_wire(), ..squeezed }).await.unwrap();
    clinic.run_expecting(0, "plantao backup attach disco --folder");
    clinic.run_expecting(0, "plantaod extract --from disco --recovery-file papel.txt --out saida");
    clinic.assert_prints(0, "tail -n 1 saida/appointments.ndjson", &encaixe.to_string());
    amend(&software, clinic.record).await;
    let added = |report: &ImportReport| (report.change_count(), report.issues.len());

    let report = import(&software, &extract, None).await;
    assert_eq!(added(&report), (0, 0), "{report:#?}");

    // In the other timeline, two patients had other names, and one of them had one more note.
    let note = format!(
        r#"{{"resourceType":"Observation","id":"{}","subject":{{"reference":"Patient/{}"}}}}"#,
        random_id(),
        clinic.world.patients[0]
    );
    clinic.run_expecting(0, &format!("echo '{note}' >>saida/records.ndjson"));
    clinic.run_expecting(
        0,
        &format!("sed -i 's/{}/Outra Pessoa/; s/Iara Sem/Bia Com/' saida/patients.ndjson", PEOPLE[0].name),
    );
    let held = import(&software, &extract, None).await.held;
    let chart = || software.open_chart(v1::OpenChartRequest { patient_id: only_named.to_wire(), ..Default::default() });
    assert_ne!(chart().await.unwrap().held, [], "the chart may be incomplete");
    let decisions = held.into_iter().map(|held| (held.key, PatientDecision::SamePerson)).collect();
    let importer = Importer::new(&software).with_options(ImportOptions { decisions, ..Default::default() });
    let report = importer.run(&extract, &|_| {}).await.unwrap();
    assert_eq!((added(&report), report.patients.new, report.records.new), ((3, 0), 2, 1), "{report:#?}");
    assert_eq!(chart().await.unwrap().held, []);
    let report = import(&software, &extract, None).await;
    assert_eq!(added(&report), (0, 0), "{report:#?}");

    // The other timeline corrected a record that is no FHIR resource. In this one, a later import has changed a booking.
    let [old, new] = ["%PDF-1.4 exame", "%PDF-1.4 certo"].map(|text| format!("$(printf %s '{text}' | base64)"));
    clinic.run_expecting(0, &format!("sed -i \"s|{old}|{new}|\" saida/records.ndjson"));
    fs::write(export.join("agenda.csv"), AGENDA_CSV.replace("Confirmado", "Faltou")).unwrap();
    assert_eq!(import(&software, &export, Some("antigo")).await.appointments.updated, 1);
    let report = import(&software, &extract, Some("antigo")).await;
    assert_eq!(added(&report), (0, 2), "{report:#?}");
    assert!(report.issues.iter().all(|issue| issue.code == Some(9264)), "{report:#?}");
    let request = v1::GetSourceRequest { name: "outro-historico".into(), ..Default::default() };
    let shortfall = software.get_source(request).await.unwrap().shortfall;
    assert_eq!(shortfall.unwrap_or_default(), v1::Shortfall::default(), "no night has failed");
    fs::write(export.join("agenda.csv"), AGENDA_CSV).unwrap();
    assert_eq!(import(&software, &export, Some("antigo")).await.appointments.updated, 1, "the night still decides");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_lists_what_only_the_other_timeline_has_withdrawn_erased_or_undone() {
    let clinic = BackupFixture::start(&[]).await;
    let (extract, software) = (clinic.path("saida"), clinic.world.client_of("centro"));
    let set_withdrawn = |seen_version, is_withdrawn: bool| {
        let undo = !is_withdrawn;
        let (record_id, reason) = (clinic.record.to_wire(), "paciente errada".to_owned());
        software.withdraw_record(v1::WithdrawRecordRequest { header: None, record_id, seen_version, reason, undo })
    };
    let (export, report) = import_the_old_program(&clinic).await;
    let (old_program, by_mistake) = (report.id.unwrap().to_string(), export.join("engano.csv"));
    fs::write(&by_mistake, "Código;Nome;Nascimento\n1;Eva Engano;01/02/1990\n").unwrap();
    let undone = import(&software, &by_mistake, Some("engano")).await.id.unwrap();
    undo_import(&software, undone, UndoMode::Apply, &|_| {}).await.unwrap();
    withdraw_the_later_notes_and_the_file(&software).await;
    set_withdrawn(1, true).await.unwrap();
    clinic.run_expecting(0, "plantao backup attach disco --folder");
    clinic.run_expecting(0, "plantaod extract --from disco --recovery-file papel.txt --out saida");
    clinic.assert_prints(0, "grep '\"withdrawn\"' saida/carried.ndjson", "\"document\"");
    clinic.assert_prints(0, "grep '\"undone\"' saida/carried.ndjson", &undone.to_string());
    let listed = || async {
        let every = Some(Duration::from_secs(86_400));
        let importer = Importer::new(&software).with_options(ImportOptions {
            every,
            source: Some("antigo".into()),
            ..Default::default()
        });
        let report = importer.run(&extract, &|_| {}).await.unwrap();
        assert_eq!(report.refused_rows.len(), report.issues.len(), "--refused lists them all");
        Vec::from_iter(report.issues.into_iter().map(|issue| (issue.code.unwrap(), issue.other.unwrap())))
    };
    assert_eq!(listed().await, [], "both histories have withdrawn them");

    set_withdrawn(2, false).await.unwrap();
    let [patient, record, image] = [clinic.world.patients[1], clinic.record, clinic.image_id].map(|id| id.to_string());
    for line in [
        format!(r#"{{"line":"withdrawn","kind":"document","id":"{image}"}}"#),
        format!(r#"{{"line":"undone","id":"{old_program}"}}"#),
        format!(r#"{{"line":"erased","label":"{patient}"}}"#),
        format!(r#"{{"line":"erased","label":"{}"}}"#, random_id()),
    ] {
        clinic.run_expecting(0, &format!("echo '{line}' >>saida/carried.ndjson"));
    }
    let only_there = [(9335, patient), (9336, old_program), (9334, record), (9334, image.clone())];
    assert_eq!(listed().await, only_there);

    let (file_id, reason) = (clinic.image_id.to_wire(), "tremida".to_owned());
    software.withdraw_file(v1::WithdrawFileRequest { header: None, file_id, reason }).await.unwrap();
    assert_eq!(listed().await, [&only_there[..1], &[(9337, image)], &only_there[1..3]].concat());
    assert_eq!(software.list_imports(Default::default()).await.unwrap().sources, [], "nobody expects it again");
}

#[tokio::test(flavor = "multi_thread")]
async fn nightly_import_changes_nothing_after_moving_to_a_new_cluster() {
    let mut first = BackupFixture::start(&[]).await;
    let (extract, software) = (first.path("saida"), first.world.client_of("centro"));
    let (export, report) = import_the_old_program(&first).await;
    assert_eq!((report.patients.new, report.records.new, report.documents.new), (2, 3, 1), "{report:#?}");
    withdraw_the_later_notes_and_the_file(&software).await;
    let zone = v1::UnitZone { unit_id: first.world.centro.unit.to_wire(), name: "America/Sao_Paulo".into() };
    software.set_unit_zone(v1::SetUnitZoneRequest { header: None, zone: Some(zone) }).await.unwrap();
    first.run_expecting(0, "plantao backup attach disco --folder");
    first.world.cluster.kill_all().await;
    first.assert_prints(
        0,
        "plantaod extract --from disco --recovery-file papel.txt --out saida",
        "left out: passwords",
    );
    first.assert_prints(0, "cat saida/agenda.csv", "Retorno");
    first.assert_prints(0, "grep -c integration saida/trail.ndjson saida/people.ndjson", "trail");
    let erased = "{\"line\":\"erased\",\"label\":\"antigo:7\"}";
    first.run_expecting(0, &format!("echo '{erased}' >> saida/carried.ndjson"));

    let mut second = import_into_new_cluster(&extract).await;
    let software = second.client("rede/integration/mudanca", &["centro"]);
    let chart = helenas_chart(&software).await;
    assert_eq!((chart.records.len(), chart.held.len()), (1, 1), "the possible allergy still waits");
    let request = v1::GetRecordRequest { read: None, record_id: Id::to_wire(first.record), version: 0 };
    let note = software.get_record(request).await.unwrap();
    assert!(String::from_utf8_lossy(&note.document).contains("urn:plantao:written"));
    assert_eq!(software.list_units(Default::default()).await.unwrap().zones.len(), 1);

    fs::write(export.join("pacientes.csv"), format!("{PATIENTS_CSV}7;Eliminada Quaresma;04/05/1960;Não\n")).unwrap();
    nightly_import_changes_nothing(&software, &export).await;

    second.admin("centro").flush_archive(Default::default()).await.unwrap();
    second.kill_all().await;
    let (data, recovery_key) = (second.node("centro").data_dir().display(), second.recovery_key_file());
    first.run_expecting(
        0,
        &format!("plantaod extract --from {data} --recovery-file {} --out de-novo", recovery_key.display()),
    );
    let third = import_into_new_cluster(&first.path("de-novo")).await;
    nightly_import_changes_nothing(&third.client("rede/integration/mudanca", &["centro"]), &export).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn erased_patient_is_not_reimported_after_moving_to_a_new_cluster() {
    let first = BackupFixture::start(&[crate::privacy::QUICK]).await;
    let (export, software) = (first.path("antigo"), first.world.client_of("centro"));
    let import_as = async |client: &Cluster, source: &str, number: u32| {
        let row = format!("{number};Helena Quaresma;{}", plantao_synthetic::cpf_with_check_digits(730_000_001));
        fs::create_dir_all(&export).unwrap();
        fs::write(export.join("pacientes.csv"), format!("Código;Nome;CPF\n{row}\n")).unwrap();
        let options = ImportOptions { source: Some(source.into()), unit: Some("centro".into()), ..Default::default() };
        let report = Importer::new(client).with_options(options).run(&export, &|_| {}).await.unwrap();
        (report.patients.new, report.of_erased_patients)
    };
    assert_eq!(import_as(&software, "antigo", 1).await, (1, 0));
    let erased = Id::from_wire(&helenas_patient_id(&software).await).unwrap();
    crate::privacy::People::create_in(&first.world).await.erase(&[erased]).await;
    first.world.cluster.assert_digests_agree().await;
    first.run_expecting(0, "plantao backup attach disco --folder");
    first.run_expecting(0, "plantaod extract --from disco --recovery-file papel.txt --out saida");

    let second = import_into_new_cluster(&first.path("saida")).await;
    assert_eq!(import_as(&second.client("rede/integration/mudanca", &["centro"]), "outro", 2).await, (0, 1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn lossy_restore_reports_the_old_outbox_and_later_backups_succeed() {
    let mut clinic = BackupFixture::start(&[]).await;
    clinic.assert_prints(0, "plantao backup attach disco --folder --name 'Disco azul'", "Disco azul (");
    clinic.assert_prints(2, "plantao backup attach outro --folder --name 'disco AZUL'", "outra cópia tem este nome");
    clinic.assert_prints(0, "plantao backup verify disco --lang en", "recovery key 1, of");
    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(0, "mv centro/data velho && rm -r velho/chunks jardins/data cofre/data && find disco/chunks -type f -size +1000k -delete");
    clinic.run_expecting(0, "mkdir -p velho/outbox && touch velho/outbox/0000000001-x.request");
    clinic.assert_prints(9, "plantaod verify --from disco --recovery-file papel.txt", "of image");
    clinic.assert_prints(
        0,
        &clinic.restore_command("centro/data", "--from disco --from velho --accept-loss"),
        "plantao outbox import",
    );
    clinic.world.cluster.start_node("centro").await;
    clinic.world.cluster.wait_for_leader().await;
    let pending = output_text(&clinic.terminal.run(&clinic.world, "plantao pending --lang en"));
    let period = |unit: &str| pending.lines().find_map(|line| line.strip_prefix(&format!("{unit}: Work from")));
    assert!(period("centro").is_some(), "{pending}");
    assert_eq!(period("jardins"), period("centro"), "each unit's period begins where the backup ends: {pending}");
    clinic.run_expecting(0, "plantao backup attach novo --folder");
    clinic.assert_prints(0, "plantaod verify --from novo --recovery-file papel.txt", "loss was accepted earlier");
    clinic.assert_prints(
        0,
        "plantaod extract --from novo --recovery-file papel.txt --out tudo",
        "loss was accepted earlier",
    );
}
