//! Imported patients on real nodes: an id does not reveal the source's label, and a chart stays with its own patient.

use plantao_client::services::LINEARIZABLE;
use plantao_import::Importer;
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::public::v1::{Demographics, GetPatientRequest, ListRecordsRequest, RegisterPatientRequest};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE};
use std::fs;
use std::path::Path;

fn demographics_named(name: &str, birth_date: &str) -> Demographics {
    Demographics { name: name.to_owned(), birth_date: birth_date.to_owned(), ..Demographics::default() }
}

/// A source may number its patients by CPF. All CPFs can be hashed in minutes, so nothing on a disk may be the hash of one.
pub(crate) async fn patient_id_does_not_reveal_the_source_label(world: &ClinicFixture) {
    let label = ["39053344705".to_owned()];
    let public = id_for_label(LabelKind::Patient, &label[0]);
    let mut ids = Vec::new();
    for node in ["centro", "jardins"] {
        ids.extend(world.client_of(node).patient_ids_for_labels(&label, LINEARIZABLE).await.unwrap());
    }
    assert!(ids[0] == ids[1] && ids[0] != public, "{ids:?}");
    let register = |id: Id| RegisterPatientRequest {
        header: None,
        patient_id: id.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        demographics: Some(demographics_named("Sebastiana Arruda", "1961-07-09")),
    };
    let software = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    assert!(software.register_patient(register(ids[0])).await.unwrap().changed);
    // A program of the first version uses the label's hash as the id. A patient who already had a chart keeps it.
    assert!(software.register_patient(register(public)).await.unwrap().changed);
    assert_eq!(software.patient_ids_for_labels(&label, LINEARIZABLE).await.unwrap(), [ids[0]]);
    let older = ["11-2-b".to_owned()];
    let public = id_for_label(LabelKind::Patient, &older[0]);
    assert!(software.register_patient(register(public)).await.unwrap().changed);
    assert_eq!(software.patient_ids_for_labels(&older, LINEARIZABLE).await.unwrap(), [public]);
    // A label that is a UUID is used as the id.
    assert_eq!(software.patient_ids_for_labels(&[public.to_string()], LINEARIZABLE).await.unwrap(), [public]);
    for bad in [Vec::new(), vec![String::new()], vec!["a\nb".to_owned()], vec!["x".repeat(161)]] {
        let request = plantao_proto::public::v1::ResolvePatientLabelsRequest { read: None, labels: bad };
        assert_eq!(
            plantao_test_harness::clinic::world::refusal_code(software.resolve_patient_labels(request).await),
            1401
        );
    }
}

fn write_export(directory: &Path, name: &str, birth_date: &str, text: &str) {
    let organization = r#""managingOrganization":{"reference":"Organization/centro"}"#;
    let patient = format!(
        "{{\"resourceType\":\"Patient\",\"id\":\"1\",\"name\":[{{\"text\":\"{name}\"}}],\"birthDate\":\"{birth_date}\",{organization}}}\n"
    );
    let record = format!(
        "{{\"resourceType\":\"Observation\",\"id\":\"{birth_date}\",\"subject\":{{\"reference\":\"Patient/1\"}},\"valueString\":\"{text}\"}}\n"
    );
    fs::write(directory.join("patients.ndjson"), patient).unwrap();
    fs::write(directory.join("records.ndjson"), record).unwrap();
}

pub(crate) async fn import_spares_other_charts_and_reports_differences(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let directory = tempfile::tempdir().unwrap();
    let import = async || Importer::new(&software).run(directory.path(), &|_| {}).await.unwrap();
    write_export(directory.path(), "Otacílio Prado", "1950-02-03", "sem queixas");
    let report = import().await;
    assert!(report.is_clean() && report.records.new == 1, "{report:?}");
    assert!(import().await.nothing_changed());

    write_export(directory.path(), "Otacílio Prado Lima", "1950-02-03", "dor lombar");
    let report = import().await;
    assert_eq!((report.patients.different, report.records.different, report.issue_count), (1, 1, 2), "{report:?}");

    write_export(directory.path(), "Marinalva Teles", "1988-11-12", "gestante");
    let report = import().await;
    assert_eq!((report.patients.held_back, report.records.held_back, report.records.new), (1, 1, 0), "{report:?}");

    let id = software.patient_ids_for_labels(&["1".to_owned()], LINEARIZABLE).await.unwrap()[0];
    let request = GetPatientRequest { read: None, patient_id: id.to_wire(), version: 0 };
    let who = software.get_patient(request).await.unwrap().patient.unwrap().demographics.unwrap();
    assert_eq!(who.name, "Otacílio Prado", "nothing was replaced");
    let request = ListRecordsRequest { patient_id: id.to_wire(), ..Default::default() };
    assert_eq!(software.list_records(request).await.unwrap().records.len(), 1);
}
