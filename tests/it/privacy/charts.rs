//! The patients of these tests, and the checks that both an erasure and a rotation must pass.

use crate::archive::BackupFixture;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use plantao_client::images::NewImage;
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1::{self as wire, MediaType};
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, random_id};

pub(super) const NODES: [&str; 3] = ["centro", "jardins", "cofre"];
pub(super) const UNITS: [&str; 2] = ["centro", "jardins"];
pub(super) const OPERATOR: &str = "rede/operator/plantao";
/// A chart whose last entry is this old may be erased.
pub(super) const LONG_AGO: i64 = NOON - 22 * 366 * DAY;
/// Settings that remove the waiting periods, and count three nodes on one machine as three copies.
pub(super) const SETTINGS: [&str; 4] =
    ["privacy.minute=0ms", "chunks.simulated_media=true", "chunks.delete_after=1s", "chunks.compare_interval=2s"];
pub(super) const DRILLS: [&str; 5] = ["deletion", "corruption", "network-loss", "storage-failure", "ransomware"];
const CALLS_AT_ONCE: usize = 64;

/// A record and a photograph of one patient.
pub(super) struct ChartEntry {
    pub(super) patient: Id,
    pub(super) record: Id,
    pub(super) image: Id,
    photograph: Bytes,
}

impl ChartEntry {
    pub(super) async fn add(world: &ClinicFixture, patient: Id, at_ms: i64) -> Self {
        let (software, record) = (world.client_of("centro"), random_id());
        let request = wire::AddRecordRequest {
            authored_ms: at_ms,
            document: note_document(record),
            ..world.record_request(record, patient)
        };
        software.add_record(request).await.unwrap();
        let image =
            gallery::new_image(world, patient, gallery::record_image_consent(world, patient).await, MediaType::Dicom);
        let photograph = [&gallery::sample_dicom(1, 5_000)[..], record.as_bytes()].concat().into();
        gallery::upload_image(&software, &NewImage { taken_ms: at_ms, ..image.clone() }, &photograph).await.unwrap();
        Self { patient, record, image: image.image_id, photograph }
    }

    pub(super) async fn assert_readable(&self, world: &ClinicFixture) {
        for unit in UNITS {
            assert_eq!(read_record(&world.client_of(unit), self.record).await.unwrap(), note_document(self.record));
        }
        gallery::assert_reads_back(world, self.image, &self.photograph, &UNITS).await;
    }
}

pub(super) fn note_document(record: Id) -> Bytes {
    format!("evolução {record}").into()
}

/// Returns a name that is unique to the patient, made of letters only.
pub(super) fn patient_name(patient: Id) -> String {
    let word: String = patient.as_bytes().iter().map(|byte| char::from(b'a' + byte % 26)).collect();
    format!("Paciente {word}")
}

pub(super) fn registration(unit: Id, patient: Id) -> wire::RegisterPatientRequest {
    let document = format!(r#"{{"resourceType":"Patient","identifier":[{{"value":"n{patient}"}}]}}"#).into();
    let demographics = Some(wire::Demographics { name: patient_name(patient), document, ..Default::default() });
    wire::RegisterPatientRequest { header: None, patient_id: patient.to_wire(), unit_id: unit.to_wire(), demographics }
}

pub(super) async fn register(world: &ClinicFixture, count: usize) -> Vec<Id> {
    let software = world.client_of("centro");
    let one = async |patient| {
        software.register_patient(registration(world.centro.unit, patient)).await.unwrap();
        patient
    };
    stream::repeat_with(random_id).take(count).map(one).buffered(CALLS_AT_ONCE).collect().await
}

pub(super) async fn read_name(software: &Cluster, patient: Id) -> Result<String, Error> {
    let request = wire::GetPatientRequest { patient_id: patient.to_wire(), ..Default::default() };
    Ok(software.get_patient(request).await?.patient.unwrap().demographics.unwrap().name)
}

pub(super) async fn read_record(software: &Cluster, record: Id) -> Result<Bytes, Error> {
    let request = wire::GetRecordRequest { record_id: record.to_wire(), ..Default::default() };
    Ok(software.get_record(request).await?.document)
}

pub(super) async fn assert_all_read_back(software: &Cluster, patients: &[Id]) {
    let one = async |patient: &Id| assert_eq!(read_name(software, *patient).await.unwrap(), patient_name(*patient));
    stream::iter(patients).for_each_concurrent(CALLS_AT_ONCE, one).await;
}

/// Builds an operator's command that also needs the public plane, because the terminal knows only admin endpoints.
pub(super) fn operator_command(world: &ClinicFixture, words: &str) -> String {
    format!("plantao --endpoint {} {words}", world.cluster.node("centro").public_address())
}

pub(super) async fn assert_copies_proven(clinic: &BackupFixture) {
    for command in ["plantao digest", "plantao compliance 321"] {
        clinic.terminal.run_with_retries(&clinic.world, command).await;
    }
}

/// How many of these patients an extract with these flags shows.
pub(super) fn count_extracted(clinic: &BackupFixture, flags: &str, patients: &[Id]) -> usize {
    clinic.run_expecting(0, &format!("rm -rf extrato && plantaod extract {flags} --out extrato"));
    let list = std::fs::read_to_string(clinic.path("extrato/pacientes.csv")).unwrap();
    patients.iter().filter(|patient| list.contains(&patient_name(**patient))).count()
}
