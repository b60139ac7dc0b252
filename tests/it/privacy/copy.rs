//! Check 8, the patient's copy, and the list of an incident's patients from a disk. `.ci/run privacy` sets `PLANTAO_FULL_SIZE`,
//! which makes the copy 5,000 records and 1 GiB of images.

use super::People;
use super::charts::{UNITS, patient_name, read_name, register, registration};
use crate::archive::BackupFixture;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use plantao_client::images::{NewDocument, PutOptions};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_fhir::patient_copy::{CopySummary, ExportError, export_patient_copy};
use plantao_net::archive::sha256;
use plantao_net::time::format_rfc3339;
use plantao_privacy::{list_affected_patients, spreadsheets};
use plantao_proto::public::v1::{self as wire, CopyRequestStage, MediaType};
use plantao_test_harness::benchmark::{assert_benchmark_time, is_full_size};
use plantao_test_harness::clinic::gallery::{self, MIB};
use plantao_test_harness::clinic::world::{
    ClinicFixture, DAY, MINUTE, NOON, PEOPLE, book_request, random_id, refusal_code,
};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_test_needs::has_python;
use serde_json::json;
use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

const CLINICIAN: &str = "centro/clinician/doutora";
const COLLEAGUE: &str = "centro/clinician/colega";
const WITHDRAWN: &str = "escrito no prontuário errado";
/// Reads the ZIP with another implementation, checks its list of checksums, and prints the text of each entry, or its SHA-256.
const READ_ZIP: &str = r#"
import hashlib, json, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
listed = {line[66:]: line[:64] for line in archive.read("SHA256SUMS.txt").decode().splitlines()}
assert sorted([*listed, "SHA256SUMS.txt"]) == sorted(archive.namelist())
for path, digest in listed.items():
    data = archive.read(path)
    assert hashlib.sha256(data).hexdigest() == digest, path
    if path.endswith((".html", ".ndjson")):
        listed[path] = data.decode()
    else:
        assert archive.getinfo(path).compress_type == zipfile.ZIP_STORED, path
print(json.dumps(listed))
"#;

/// One person with two registrations.
struct Chart {
    main: Id,
    duplicate: Id,
    /// The number of records, not counting the corrected one.
    records: usize,
    /// The SHA-256 of each file, by its path in the copy.
    files: BTreeMap<String, String>,
}

impl Chart {
    async fn write(world: &ClinicFixture) -> Self {
        let is_full = is_full_size();
        let (records, images, image_bytes) = if is_full { (5_000, 128, 8 * MIB) } else { (300, 2, MIB + 7) };
        let (software, main, duplicate) = (world.client_of("centro"), random_id(), random_id());
        for (patient, place) in [(main, world.centro), (duplicate, world.jardins)] {
            software.register_patient(registration(place.unit, patient)).await.unwrap();
        }
        let first = book_request(duplicate, world.jardins.slot(0, NOON + DAY, 30));
        let (appointment_id, slot) = (first.appointment_id.clone(), Some(world.jardins.slot(0, NOON, 30)));
        software.book(first).await.unwrap();
        let moved = wire::MoveAppointmentRequest { appointment_id, seen_version: 1, slot, ..Default::default() };
        software.move_appointment(moved).await.unwrap();
        let mut demographics = registration(world.centro.unit, main).demographics;
        demographics.as_mut().unwrap().email = "novo@c.example".into();
        let amended =
            wire::AmendPatientRequest { header: None, patient_id: main.to_wire(), seen_version: 1, demographics };
        software.amend_patient(amended).await.unwrap();
        let mut chart = Self { main, duplicate, records, files: BTreeMap::new() };
        chart.write_records(world).await;
        chart.write_files(world, images, image_bytes).await;
        let (duplicate_id, main_id) = (duplicate.to_wire(), main.to_wire());
        software
            .merge_patients(wire::MergePatientsRequest { duplicate_id, main_id, ..Default::default() })
            .await
            .unwrap();
        chart
    }

    /// Writes the records newest first, alternating between the units.
    async fn write_records(&self, world: &ClinicFixture) {
        let software = world.client_of("centro");
        let add = async |nth: usize| {
            let (patient, place) = [(self.main, world.centro), (self.duplicate, world.jardins)][nth % 2];
            let note = format!("«{nth}» {}", "Paciente sem queixas. ".repeat(90));
            let request = wire::AddRecordRequest {
                unit_id: place.unit.to_wire(),
                authored_ms: NOON - 400 * DAY + nth as i64 * MINUTE,
                document: json!({ "resourceType": "Observation", "note": [{ "text": note }] }).to_string().into(),
                ..world.record_request(random_id(), patient)
            };
            software.add_record(request).await.unwrap();
        };
        stream::iter((0..self.records).rev()).for_each_concurrent(64, add).await;

        let (corrected, withdrawn) = (random_id(), random_id());
        for (record, text) in [(corrected, "dose de <b>50</b> mg"), (withdrawn, WITHDRAWN)] {
            let request = wire::AddRecordRequest { document: text.into(), ..world.record_request(record, self.main) };
            software.add_record(request).await.unwrap();
        }
        let (record_id, reason, document) = (corrected.to_wire(), "erro de digitação".into(), "dose de 5 mg".into());
        let request =
            wire::AmendRecordRequest { header: None, record_id, seen_version: 1, reason, document, authored_ms: None };
        software.amend_record(request).await.unwrap();
        let (record_id, reason) = (withdrawn.to_wire(), "outra paciente".into());
        let request = wire::WithdrawRecordRequest { header: None, record_id, seen_version: 1, reason, undo: false };
        software.withdraw_record(request).await.unwrap();
    }

    /// Writes images whose consent is then revoked, and a document in the other unit that is named after the patient.
    async fn write_files(&mut self, world: &ClinicFixture, images: u8, image_bytes: usize) {
        let (software, consent) = (world.client_of("centro"), gallery::record_image_consent(world, self.main).await);
        let hex = |bytes: &[u8]| sha256(bytes).map(|byte| format!("{byte:02x}")).concat();
        let pattern = gallery::sample_dicom(1, image_bytes - 1);
        for nth in 0..images {
            let image = gallery::new_image(world, self.main, consent, MediaType::Dicom);
            let bytes = Bytes::from([&pattern[..], &[nth]].concat());
            gallery::upload_image(&software, &image, &bytes).await.unwrap();
            self.files.insert(format!("imagens/{}.dcm", image.image_id), hex(&bytes));
        }
        let (consent_id, reason) = (consent.to_wire(), "a pedido".into());
        software
            .revoke_consent(wire::RevokeConsentRequest { header: None, consent_id, seen_version: 1, reason })
            .await
            .unwrap();
        let document = NewDocument {
            id: random_id(),
            patient_id: Some(self.duplicate),
            unit_id: world.jardins.unit,
            consent_id: None,
            kind: "report".into(),
            date_ms: NOON,
            name: format!("{}.pdf", patient_name(self.main)),
            remarks: String::new(),
        };
        let bytes = Bytes::from_static(b"%PDF-1.4 laudo");
        software.put_document(&document, Arc::new(bytes.clone()), &PutOptions::default(), |_| {}).await.unwrap();
        self.files.insert(format!("documentos/{}.pdf", document.id), hex(&bytes));
    }

    fn assert_complete_in(&self, world: &ClinicFixture, entries: &BTreeMap<String, String>) {
        let is_file = |path: &str| !path.ends_with(".html") && !path.ends_with(".ndjson");
        assert!(entries.iter().filter(|(path, _)| is_file(path)).eq(&self.files), "{:?}", entries.keys());
        let chart = &entries["prontuario.html"];
        let notes = chart.split('«').skip(1).map(|rest| rest.split('»').next().unwrap().parse::<usize>().unwrap());
        assert!(notes.eq(0..self.records), "the chart lacks a record, or is out of order");
        for (web_app, words) in [
            ("prontuario.html", "dose de 5 mg"),
            ("prontuario.html", "Motivo: erro de digitação"),
            ("prontuario.html", "dose de &lt;b&gt;50&lt;/b&gt; mg"),
            ("prontuario.html", "Unidade jardins"),
            ("cadastro.html", patient_name(self.main).as_str()),
            ("cadastro.html", patient_name(self.duplicate).as_str()),
            ("agendamentos.html", "01/03/2027 09:00 às 09:30</td><td>Unidade jardins</td><td>Profissional 0"),
            ("agendamentos.html", "versão anterior: 02/03/2027 09:00"),
            ("cadastro.html", "que foi substituída"),
            ("consentimentos.html", "Revogado em: "),
            ("acessos.html", "criou: registro"),
            ("acessos.html", "registrou o pedido de cópia"),
            ("fhir/patients.ndjson", "replaced-by"),
        ] {
            assert!(entries[web_app].contains(words), "{web_app} lacks {words}");
        }
        assert!(self.files.keys().all(|path| entries["arquivos.html"].contains(path)));
        let lists = entries.iter().filter(|(path, _)| path.starts_with("fhir/records"));
        let resources = lists.flat_map(|(_, list)| list.lines()).map(serde_json::from_str::<serde_json::Value>);
        // The two extra resources are the corrected record and the consent.
        assert_eq!(resources.map(Result::unwrap).count(), self.records + 2);

        let others =
            PEOPLE.map(|person| person.name.to_owned()).into_iter().chain(world.patients.map(|id| id.to_string()));
        for secret in others.chain([WITHDRAWN.to_owned()]) {
            assert!(entries.values().all(|text| !text.contains(&secret)), "the copy has {secret}");
        }
    }
}

/// Waits until the cluster has recorded a certificate, and returns its actor id.
async fn wait_for_actor_id(world: &ClinicFixture, officer: &Cluster, who: &str) -> Bytes {
    until("the network to know a certificate", || async {
        let request = wire::ListPatientsRequest { read: None, page: None };
        world.cluster.client(who, &UNITS).list_patients(request).await.map_err(|error| error.to_string())?;
        let actors = officer.list_actors(wire::ListActorsRequest { read: Some(LINEARIZABLE) }).await.unwrap().actors;
        actors.iter().find(|actor| actor.login == who).map(|actor| actor.id.clone()).ok_or(format!("{actors:?}"))
    })
    .await
}

async fn copy_request_stage(officer: &Cluster) -> CopyRequestStage {
    let request = wire::ListCopyRequestsRequest { read: Some(LINEARIZABLE), page: None };
    officer.list_copy_requests(request).await.unwrap().requests[0].stage()
}

/// Exports with the CLI. Returns the elapsed time, and the CLI's peak memory in MiB.
async fn export_with_cli(world: &ClinicFixture, number: u32, to: &Path) -> (Duration, u64) {
    let words = ["privacy", "copy", "export", &number.to_string(), "--to", to.to_str().unwrap()];
    let mut cli = crate::clinic::undo::cli_command(world, CLINICIAN, &words);
    let (mut child, started) = (cli.stdout(Stdio::null()).spawn().unwrap(), Instant::now());
    let mut peak_kib = 0;
    while child.try_wait().unwrap().is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse().ok());
        peak_kib = kib.unwrap_or(peak_kib);
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    assert!(child.wait().unwrap().success());
    (started.elapsed(), peak_kib / 1024)
}

#[tokio::test(flavor = "multi_thread")]
async fn patient_copy_is_complete_and_only_its_clinician_can_export_it() {
    let world = ClinicFixture::start(&[]).await;
    let (officer, chart) = (People::create_in(&world).await.officer().await, Chart::write(&world).await);
    super::charts::ChartEntry::add(&world, world.patients[0], NOON).await;
    let request = wire::OpenCopyRequestRequest {
        id: random_id().to_wire(),
        patient_id: chart.duplicate.to_wire(),
        clinician_id: wait_for_actor_id(&world, &officer, CLINICIAN).await,
        ..Default::default()
    };
    let number = officer.open_copy_request(request).await.unwrap().version;
    let (folder, clinician) = (tempfile::tempdir().unwrap(), world.cluster.client(CLINICIAN, &UNITS));

    for stranger in [officer.clone(), world.cluster.client(COLLEAGUE, &UNITS)] {
        let file = tempfile::tempfile().unwrap();
        let refused = export_patient_copy(stranger, number, file.try_clone().unwrap(), |_| {}).await;
        let Err(ExportError::Call(error)) = refused else { panic!("{refused:?}") };
        assert_eq!((refusal_code::<()>(Err(error)), file.metadata().unwrap().len()), (1001, 0));
    }
    let full_disk = io::Cursor::new(vec![0; MIB].into_boxed_slice());
    let failed = export_patient_copy(clinician.clone(), number, full_disk, |_| {}).await;
    assert!(
        matches!(&failed, Err(ExportError::Write(error)) if error.kind() == io::ErrorKind::WriteZero),
        "{failed:?}"
    );
    assert_eq!(copy_request_stage(&officer).await, CopyRequestStage::AwaitsExport);

    let path = folder.path().join("copia.zip");
    let (time, peak_mib) = export_with_cli(&world, number, &path).await;
    let size_mib = path.metadata().unwrap().len() >> 20;
    let figures =
        format!("a copy of {} records and {size_mib} MiB: {time:.1?}, {peak_mib} MiB of memory", chart.records);
    writeln!(io::stderr(), "{figures}").unwrap();
    assert_benchmark_time("the export", time, Duration::from_secs(60));
    assert!((1..=100).contains(&peak_mib), "{figures}");
    assert_eq!(copy_request_stage(&officer).await, CopyRequestStage::AwaitsDelivery);
    if has_python("zipfile") {
        let read = std::process::Command::new("python3").args(["-c", READ_ZIP]).arg(&path).output().unwrap();
        assert!(read.status.success(), "{}", output_text(&read));
        chart.assert_complete_in(&world, &serde_json::from_slice(&read.stdout).unwrap());
    }

    let summary = export_patient_copy(clinician, number, io::sink(), |_| {}).await.unwrap();
    let (records, images) = (chart.records as u64 + 1, chart.files.len() as u64 - 1);
    assert_eq!(
        summary,
        CopySummary { registrations: 2, bookings: 1, records, consents: 1, images, documents: 1, ..summary }
    );
    // Each record was written once, and read by the exports before this one.
    assert!(summary.accesses > 2 * records, "{summary:?}");
}

/// Sets the scope of an incident, and gives the node's table.
async fn affected_csv_from_node(officer: &Cluster, number: u32, scope: wire::IncidentScope) -> String {
    let entry =
        Some(wire::IncidentEntry { step: Some(wire::incident_entry::Step::Scope(scope)), ..Default::default() });
    let request = wire::AddIncidentEntryRequest { header: None, id: random_id().to_wire(), number, entry };
    officer.with_scan_timeouts().add_incident_entry(request).await.unwrap();
    spreadsheets::affected_patients_csv(&list_affected_patients(officer, number).await.unwrap().0)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn backup_disk_lists_the_same_incident_patients_as_the_cluster() {
    const EXTRACT: &str = "plantaod extract --from disco --recovery-file papel.txt --affected";
    let clinic = BackupFixture::start(&[]).await;
    let (world, now_ms) = (&clinic.world, || jiff::Timestamp::now().as_millisecond());
    let (officer, patients) = (People::create_in(world).await.officer().await, register(world, 5).await);
    // The main registration has no contacts of its own.
    let (duplicate_id, main_id) = (world.patients[2].to_wire(), patients[0].to_wire());
    let merge = wire::MergePatientsRequest { duplicate_id, main_id, ..Default::default() };
    world.client_of("centro").merge_patients(merge).await.unwrap();
    let (actor_ids, from_ms) = (vec![wait_for_actor_id(world, &officer, CLINICIAN).await], now_ms() - DAY);
    for patient in [world.patients[0], world.patients[2], patients[1]] {
        read_name(&world.cluster.client(CLINICIAN, &UNITS), patient).await.unwrap();
    }
    let request =
        wire::OpenIncidentRequest { id: random_id().to_wire(), title: "Senha exposta".into(), ..Default::default() };
    let (to_ms, number) = (now_ms() + 1, officer.open_incident(request).await.unwrap().version);
    let scope = wire::IncidentScope { actor_ids, from_ms, to_ms, ..Default::default() };
    let read = until("the reads to reach the trail", || async {
        let table = affected_csv_from_node(&officer, number, scope.clone()).await;
        if table.lines().count() > 3 { Ok(table) } else { Err(table) }
    })
    .await;
    let lost = wire::IncidentScope { lost_place: "jardins".into(), to_ms, ..Default::default() };
    let all = affected_csv_from_node(&officer, number, lost).await;
    assert_eq!([&read, &all].map(|table| table.lines().count() - 1), [3, 7]);
    assert!(read.contains("(48) 99876-1234"), "{read}");
    clinic.flush_archives().await;
    clinic.run_expecting(0, "mkdir disco");
    clinic.run_expecting(0, "plantao backup attach disco");

    let [since, until] = [from_ms, to_ms].map(|ms| format_rfc3339(ms).unwrap());
    let period = format!("--since {since} --until {until}");
    for (folder, flags, table, words) in [
        ("a", format!("--identity {CLINICIAN} {period}"), &read, "3 affected patients"),
        (
            "b",
            format!("--identity doutora --identity gerente --since {since}"),
            &read,
            "warning: the period ends after",
        ),
        ("c", format!("--all-patients --until {until}"), &all, "without a date of birth: 4"),
    ] {
        let text = output_text(&clinic.run_expecting(0, &format!("{EXTRACT} {flags} --out {folder}")));
        assert!(text.contains(words) && text.contains("holds what happened up to 20"), "{text}");
        assert_eq!(text.contains("warning: the period"), !flags.contains("--until"), "{text}");
        assert_eq!(std::fs::read_to_string(clinic.path(folder).join("afetados.csv")).unwrap(), *table);
        assert_eq!(std::fs::read_dir(clinic.path(folder)).unwrap().count(), 1);
    }
    for (exit, flags, words) in [
        (1, format!("--identity doutora --identity doutorra {period}"), "knows no login, certificate or id doutorra"),
        (1, format!("--identity {} {period}", random_id()), "knows no login"),
        (1, "--identity doutora --since 2999-01-01 --until 2999-02-01".to_owned(), "before the period begins"),
        (2, "--identity doutora".to_owned(), "--since"),
        (2, String::new(), "--all-patients"),
    ] {
        clinic.assert_prints(exit, &format!("{EXTRACT} {flags} --out nada"), words);
        assert_eq!(std::fs::read_dir(clinic.path("nada")).unwrap().count(), 0);
    }
    // Without `--affected`, these flags must not write every chart.
    clinic.assert_prints(
        2,
        "plantaod extract --from disco --recovery-file papel.txt --all-patients --out nada",
        "--affected",
    );
}
