//! Documents from the command line: stored once, withdrawn or removed, and found again in an archive.

use super::BackupFixture;
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::images::{NewDocument, PutOptions, UploadProgress, is_new_image};
use plantao_proto::public::v1::{self as wire, list_files_request::Of};
use plantao_test_harness::clinic::gallery::{self, MIB};
use plantao_test_harness::clinic::world::{SOFTWARE, random_id, refusal_code};
use std::fs;
use std::sync::Arc;
use tokio::sync::Notify;

fn sample_pdf(seed: u8, bytes: usize) -> Bytes {
    let mut content = gallery::sample_dicom(seed, bytes).to_vec();
    content[..132].fill(b' ');
    content[..8].copy_from_slice(b"%PDF-1.7");
    content.into()
}

impl BackupFixture {
    /// Builds a command line with the certificate of the clinic's software. The default certificate is an operator's, which
    /// cannot read documents.
    fn integration_command(&self, words: &str) -> String {
        let ((certificate, key), node) = (self.world.cluster.credentials(SOFTWARE), self.world.cluster.node("centro"));
        format!(
            "plantao --cert {} --key {} --endpoint {} {words}",
            certificate.display(),
            key.display(),
            node.public_address()
        )
    }

    /// Stores a file from the operator's directory, and returns the document's id.
    fn put_document(&self, name: &str, content: &[u8], flags: &str) -> Id {
        fs::write(self.path(name), content).unwrap();
        let stored = self.run_json(0, &self.integration_command(&format!("file put {name} {flags}")));
        assert_eq!(stored["file"]["outcome"], "stored", "{stored}");
        stored["file"]["id"].as_str().unwrap().parse().unwrap()
    }

    /// Lists the files, and returns the value of the JSON key `key` for each.
    fn listed_values(&self, flags: &str, key: &str) -> Vec<String> {
        let list = self.run_json(0, &self.integration_command(&format!("file list {flags}")));
        list["files"].as_array().unwrap().iter().map(|file| file[key].as_str().unwrap().to_owned()).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn documents_are_stored_withdrawn_and_restored() {
    let mut clinic = BackupFixture::start(&["archive.interval=1s"]).await;
    let report = a_patients_document_is_stored_once_and_is_no_image(&clinic).await;
    let contract = only_a_units_document_is_removed(&clinic, report).await;
    reception_opens_only_signed_consent_forms(&clinic, report).await;
    withdrawn_image_is_unlisted_but_still_stored(&clinic);
    documents_are_restored_from_an_archive(&clinic, report, contract).await;
    document_is_stored_once_if_its_node_is_killed(&mut clinic).await;
}

async fn a_patients_document_is_stored_once_and_is_no_image(clinic: &BackupFixture) -> Id {
    let (of_patient, content) = (format!("--patient {}", clinic.world.patients[0]), sample_pdf(1, 2 * MIB));
    let report = clinic.put_document("laudo.pdf", &content, &of_patient);
    let again = clinic.run_json(0, &clinic.integration_command(&format!("file put laudo.pdf {of_patient}")));
    assert_eq!([&again["file"]["outcome"], &again["file"]["id"]], ["unchanged", &report.to_string()]);
    clinic.run_expecting(
        0,
        &clinic.integration_command(&format!("file get {report} --out copia.pdf && cmp laudo.pdf copia.pdf")),
    );
    clinic.run_expecting(1, &clinic.integration_command(&format!("file get {report} --out copia.pdf")));
    gallery::assert_reads_back(&clinic.world, report, &content, &["centro", "jardins"]).await;
    gallery::wait_for_off_site_copy(&clinic.world, report).await;
    assert_eq!(clinic.listed_values(&of_patient, "name"), ["laudo.pdf"]);
    assert_eq!(
        clinic.run_json(0, &clinic.integration_command(&format!("image list {of_patient}")))["images"]
            .as_array()
            .unwrap()
            .len(),
        1
    );

    fs::write(clinic.path("rosto.png"), gallery::sample_png(8)).unwrap();
    clinic.assert_prints(2, &clinic.integration_command(&format!("file put rosto.png {of_patient}")), "PLT-1313");
    report
}

async fn only_a_units_document_is_removed(clinic: &BackupFixture, report: Id) -> Id {
    // Two files that agree in kind, date and size are two documents.
    let flags = "--unit centro --kind contract --date '2026-01-05 09:00'";
    let (contract, other) = (
        clinic.put_document("aluguel.pdf", &sample_pdf(2, 900), flags),
        clinic.put_document("luz.pdf", &sample_pdf(3, 900), flags),
    );
    gallery::wait_for_off_site_copy(&clinic.world, contract).await;
    let refused = wire::RemoveFileRequest { header: None, file_id: report.to_wire() };
    assert_eq!(refusal_code(clinic.world.client_of("centro").remove_file(refused).await), 1311);

    clinic.run_expecting(0, &clinic.integration_command(&format!("file remove {contract}")));
    clinic.run_expecting(0, &clinic.integration_command(&format!("file remove {other}")));
    clinic.assert_prints(8, &clinic.integration_command(&format!("file get {contract} --out -")), "PLT-1310");
    clinic.run_expecting(0, &clinic.integration_command(&format!("file restore {contract}")));
    assert_eq!(clinic.listed_values("--unit centro", "name"), ["aluguel.pdf"]);
    assert_eq!(clinic.listed_values("--unit centro --withdrawn", "name"), ["luz.pdf"]);
    contract
}

async fn reception_opens_only_signed_consent_forms(clinic: &BackupFixture, report: Id) {
    let patient = clinic.world.patients[0];
    fs::write(clinic.path("termo.pdf"), sample_pdf(4, 100_000)).unwrap();
    let grant =
        clinic.integration_command(&format!("consent grant --patient {patient} --unit centro --purpose treatment"));
    let consent = clinic.run_json(0, &format!("{grant} --from '2026-01-05 09:00' --term termo.pdf"));

    let reception = clinic.world.cluster.client("centro/reception/balcao", &["centro"]);
    let request =
        wire::ListFilesRequest { of: Some(Of::DocumentsOfPatientId(patient.to_wire())), ..Default::default() };
    let files: Vec<wire::File> = reception.files(request).try_collect().await.unwrap();
    let [wire::File { stored: Some(term), .. }] = files.as_slice() else { panic!("{files:?}") };
    assert_eq!(Id::from_wire(&term.consent_id).unwrap().to_string(), consent["write"]["object_id"]);
    let (_, bytes) =
        gallery::download_image(&reception, gallery::read_request(Id::from_wire(&term.id).unwrap())).await.unwrap();
    assert!(bytes == sample_pdf(4, 100_000));
    assert!(gallery::download_image(&reception, gallery::read_request(report)).await.is_err());
}

fn withdrawn_image_is_unlisted_but_still_stored(clinic: &BackupFixture) {
    let (of_patient, image) = (format!("--patient {}", clinic.world.patients[0]), clinic.image_id);
    clinic.run_expecting(0, &clinic.integration_command(&format!("file withdraw {image} --reason 'paciente errado'")));
    assert_eq!(
        clinic.run_json(0, &clinic.integration_command(&format!("image list {of_patient}")))["images"],
        serde_json::json!([])
    );
    clinic.assert_prints(8, &clinic.integration_command(&format!("image get {image}")), "PLT-1310");
    assert_eq!(clinic.listed_values(&format!("{of_patient} --withdrawn"), "reason"), ["paciente errado"]);
}

async fn documents_are_restored_from_an_archive(clinic: &BackupFixture, report: Id, contract: Id) {
    clinic.flush_archives().await;
    clinic.run_expecting(0, "plantao backup attach disco");
    clinic.run_expecting(0, "plantaod extract --from disco --recovery-file papel.txt --out tudo");
    clinic.run_expecting(
        0,
        &format!("cmp laudo.pdf tudo/documents/{report}.pdf && cmp aluguel.pdf tudo/documents/{contract}.pdf"),
    );
    assert_eq!(fs::read(clinic.path(&format!("tudo/withdrawn/{}.dcm", clinic.image_id))).unwrap(), clinic.image_bytes);
    clinic.assert_prints(0, "cat tudo/withdrawn.csv", "paciente errado");
    let drill = clinic.run_json(0, "plantao drill run ransomware --from disco");
    assert!(drill.to_string().contains(r#""compared":3"#), "the report, the contract and the term: {drill}");
}

async fn document_is_stored_once_if_its_node_is_killed(clinic: &mut BackupFixture) {
    let (patient, content) = (clinic.world.patients[1], sample_pdf(5, 25 * MIB));
    let document = NewDocument {
        id: random_id(),
        patient_id: Some(patient),
        unit_id: clinic.world.centro.unit,
        consent_id: None,
        kind: "report".to_owned(),
        date_ms: 0,
        name: "exame.pdf".to_owned(),
        remarks: String::new(),
    };
    let (both, half_sent) = (clinic.world.cluster.client(SOFTWARE, &["centro", "jardins"]), Notify::new());
    let tell = |progress| {
        if matches!(progress, UploadProgress::Sent { bytes } if bytes >= 10 * MIB as u64) {
            half_sent.notify_one();
        }
    };
    let options = PutOptions::default();
    let killing = async {
        half_sent.notified().await;
        clinic.world.cluster.kill("centro").await;
    };
    let (stored, ()) = tokio::join!(both.put_document(&document, Arc::new(content.clone()), &options, tell), killing);
    assert!(is_new_image(&stored.unwrap()));
    gallery::assert_reads_back(&clinic.world, document.id, &content, &["jardins"]).await;
    let request =
        wire::ListFilesRequest { of: Some(Of::DocumentsOfPatientId(patient.to_wire())), ..Default::default() };
    assert_eq!(both.files(request).try_collect::<Vec<_>>().await.unwrap().len(), 1);
}
