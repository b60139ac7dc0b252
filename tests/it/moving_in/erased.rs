//! The source keeps exporting an erased patient. No import brings the patient back, and no read fails because of the erasure.

use super::*;
use crate::privacy::{People, QUICK, wait_for_report};
use futures_util::StreamExt;
use plantao_client::services::WatchEvent;
use plantao_import::{PatientDecision, UndoMode, undo_import};
use plantao_net::archive::{ArchiveSigner, ErasedKey, ErasureList};
use plantao_synthetic::cpf_with_check_digits;
use plantao_test_harness::clinic::world::refusal_code;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until};

const ERASED: u32 = 1212;
/// These notes are old enough to allow an erasure.
const NOTES: &str = "Código;Código do paciente;Data;Evolução\n\
                     a;1;20/02/2001;Pressão 12x8\nb;2;20/02/2001;Asma\nc;3;20/02/2001;Rinite\n";
const AGENDA: &str = "Código;Data;Hora;Código do paciente;Profissional;Status\n\
                      a;20/02/2001;09:00;1;Dr. Antigo;Atendido\nb;20/02/2001;10:00;3;Dr. Antigo;Atendido\n";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn import_never_brings_back_an_erased_patient() {
    let world = ClinicFixture::start(&[QUICK, "outbox.after=2s"]).await;
    let (software, people, options) =
        (world.client_of("centro"), People::create_in(&world).await, source_options("antigo"));
    let began = software.list_units(v1::ListUnitsRequest::default()).await.unwrap().as_of.unwrap();
    // Reception has already registered number 2, so the import finds her by her CPF. The source has used number 4 for two people.
    let by_hand = register(&world, "Berta Quintela", cpf_with_check_digits(720_000_002)).await;
    let patients = format!(
        "Código;Nome;CPF;Data de Nascimento\n1;Anselmo Pirajá;{};01/01/1950\n2;Berta Quintela;{};02/02/1952\n\
         3;Cassiano Roriz;;03/03/1953\n4;Dalva Sucupira;;04/04/1954\n",
        cpf_with_check_digits(720_000_001),
        cpf_with_check_digits(720_000_002)
    );
    let folder = ExportFolder::with(&[("pacientes.csv", &patients), ("evolucoes.csv", NOTES), ("agenda.csv", AGENDA)]);
    let first = folder.import(&software, &options).await;
    assert!(first.is_clean() && (first.patients.new, first.records.new) == (3, 3), "{first:#?}");
    let reused = ExportFolder::with(&[("p.csv", "Código;Nome;Data de Nascimento\n4;Edgar Tamandaré;05/05/1995\n")]);
    let decisions = [("4".to_owned(), PatientDecision::OtherPerson)].into();
    assert_eq!(reused.import(&software, &ImportOptions { decisions, ..options.clone() }).await.patients.new, 1);

    let (anselmo, dalva) = (patient_id_of(&software, "Anselmo").await, patient_id_of(&software, "Dalva").await);
    let number = people.erase(&[anselmo, by_hand, dalva]).await;
    let officer = people.officer().await;
    wait_for_report(&officer, number, |report| {
        report.erasure.as_ref().is_some_and(|erasure| erasure.sources == ["antigo"])
    })
    .await;
    until("the deletion of the rows", || async {
        let left = plantao_test_harness::clinic::world::appointments(&software, world.centro.unit).await;
        if left.iter().any(|one| one.patient_id == anselmo.to_wire()) { Err("a booking is left") } else { Ok(()) }
    })
    .await;
    assert_reads_succeed(&world, &officer, anselmo, &began).await;

    // The source also exports new data about the erased patients.
    folder.write("evolucoes.csv", format!("{NOTES}d;1;21/02/2001;Retorno\n"));
    folder.write("documentos/1/laudo.pdf", "%PDF-1.4\n%%EOF\n");
    for is_update in [false, true] {
        let options = ImportOptions { is_update, ..options.clone() };
        let foretold = folder.run(&software, &ImportOptions { is_dry_run: true, ..options.clone() }).await;
        for report in [foretold, folder.run(&software, &options).await] {
            // Three patients, three notes, a booking and a file.
            assert!(report.nothing_changed() && report.of_erased_patients == 8, "{report:#?}");
        }
    }
    let report =
        ExportFolder::with(&[("evolucoes.csv", NOTES), ("agenda.csv", AGENDA)]).import(&software, &options).await;
    assert!(report.nothing_changed() && report.of_erased_patients == 3, "without the patients: {report:#?}");
    assert_eq!(report.erased_places.iter().filter(|place| place.starts_with("evolucoes.csv:")).count(), 2);
    let report = reused.import(&software, &options).await;
    assert_eq!((report.patients.unchanged, report.of_erased_patients), (1, 0), "the other person stays");

    // Another program knows Anselmo under another number, beside a namesake.
    let other = format!(
        "Código;Nome;CPF\n77;ANSELMO PIRAJA;{}\n78;Anselmo Tobias;{}\n",
        cpf_with_check_digits(720_000_001),
        cpf_with_check_digits(720_000_009)
    );
    let elsewhere = ImportOptions { is_dry_run: true, ..source_options("outro") };
    let report = ExportFolder::with(&[("pacientes.csv", &other)]).run(&software, &elsewhere).await;
    assert_eq!((report.patients.new, report.of_erased_patients), (1, 1), "{report:#?}");

    let returned = register(&world, "Berta Quintela", cpf_with_check_digits(720_000_002)).await;
    assert_eq!(folder.import(&software, &options).await.of_erased_patients, 8);
    assert!(chart_documents(&software, returned).await.is_empty());

    let counts = undo_import(&software, first.id.unwrap(), UndoMode::Apply, &|_| {}).await.unwrap();
    let counts: Vec<_> = counts.iter().map(|count| (count.step(), count.count)).collect();
    assert_eq!(counts, [(v1::UndoStep::Withdrawn, 1); 3], "only Cassiano, his note and his booking");

    for label in ["antigo:1", "antigo:4"] {
        let [id] = software.patient_ids_for_labels(&[label.to_owned()], Default::default()).await.unwrap()[..] else {
            panic!()
        };
        officer.release_patient(v1::ReleasePatientRequest { header: None, patient_id: id.to_wire() }).await.unwrap();
    }
    let report = folder.import(&software, &options).await;
    assert!(report.is_clean() && report.of_erased_patients == 2, "Berta and her note: {report:#?}");
    let (again, _) = find_patient(&software, "Anselmo").await;
    assert!(again != anselmo && chart_documents(&software, again).await.len() == 2);
    assert!(reused.import(&software, &options).await.nothing_changed(), "the decision outlives the release");
    a_hidden_patient_counts_as_erased(&world, &officer, &folder, &options).await;
    world.cluster.assert_digests_agree().await;
}

/// An erasure list that the cluster has not signed hides Anselmo, while a cut-off unit writes a note about him.
async fn a_hidden_patient_counts_as_erased(
    world: &ClinicFixture,
    officer: &Cluster,
    folder: &ExportFolder,
    options: &ImportOptions,
) {
    let (software, cut_off_client) = (world.client_of("centro"), world.client_of("jardins").accepting_provisional());
    let (anselmo, _) = find_patient(&software, "Anselmo").await;
    let text = officer.get_erasure_list(Default::default()).await.unwrap().list;
    let mut list = ErasureList::parse(text.as_bytes()).unwrap();
    list.keys.push(ErasedKey {
        key: until("his file", || async { key_of_only_file(world).ok_or(()) }).await,
        at_ms: list.until_ms,
    });
    let stranger = ArchiveSigner::from_seed(&[7; 32]);
    list.cluster_key = stranger.public_key();
    list.signature = stranger.sign(list.signed_text().as_bytes());
    world.cluster.assert_digests_agree().await;
    ["centro", "cofre"].iter().for_each(|other| world.cluster.links().cut("jardins", other));
    until("provisional work to be taken", || async {
        let outbox = cut_off_client.get_condition(Default::default()).await.map(|condition| condition.outbox);
        if matches!(&outbox, Ok(Some(outbox)) if outbox.accepting) { Ok(()) } else { Err(outbox) }
    })
    .await;
    let note = v1::AddRecordRequest {
        unit_id: world.jardins.unit.to_wire(),
        ..world.record_request(plantao_test_harness::clinic::world::random_id(), anselmo)
    };
    assert!(cut_off_client.add_record(note).await.unwrap().is_provisional);
    let load = v1::LoadErasureListRequest { list: list.text().into() };
    let loaded = until("the majority to load it", || officer.load_erasure_list(load.clone())).await;
    assert!(!loaded.verified);
    world.cluster.links().restore_all();

    let item = until("the note to be held", || async {
        let request = v1::ListPendingRequest { content: true, ..Default::default() };
        software.list_pending(request).await.map_err(|error| error.to_string())?.items.pop().ok_or(String::new())
    })
    .await;
    assert_eq!((item.code, item.content.unwrap().steps.len()), (1241, 1));
    let apply = v1::ResolvePendingRequest { pending_id: item.id.clone(), seen_count: 1, ..Default::default() };
    assert_eq!(refusal_code(software.resolve_pending(apply.clone()).await), 1241);
    software.resolve_pending(v1::ResolvePendingRequest { discard: true, ..apply }).await.unwrap();

    assert_unreadable(&software, anselmo).await;
    let listed: Vec<_> = software.patients(Default::default()).try_collect().await.unwrap();
    assert!(listed.len() > 3 && listed.iter().all(|one| one.id != anselmo.to_wire()));
    assert_eq!(names_of_the_day(world).await, ["", "Cassiano Roriz"], "he keeps his slot");
    let report = folder.import(&software, options).await;
    assert!(report.nothing_changed() && report.of_erased_patients == 7, "{report:#?}");
}

/// A chunk begins with the id of its patient's key (docs/formats.md).
fn key_of_only_file(world: &ClinicFixture) -> Option<[u8; 16]> {
    let folders = fs::read_dir(world.cluster.node("centro").data_dir().join("chunks")).ok()?.flatten();
    let mut files = folders.flat_map(|folder| fs::read_dir(folder.path()).into_iter().flatten().flatten());
    let chunk = fs::read(files.find(|file| file.file_name().len() == 64)?.path()).ok()?;
    chunk.get(6..22)?.try_into().ok()
}

async fn register(world: &ClinicFixture, name: &str, cpf: String) -> Id {
    let (id, birth_date) = (plantao_test_harness::clinic::world::random_id(), "1952-02-02".to_owned());
    let demographics = Some(v1::Demographics { name: name.to_owned(), cpf, birth_date, ..Default::default() });
    let (patient_id, unit_id) = (id.to_wire(), world.centro.unit.to_wire());
    let request = v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics };
    world.client_of("centro").register_patient(request).await.unwrap();
    id
}

async fn assert_unreadable(software: &Cluster, anselmo: Id) {
    let id = || anselmo.to_wire();
    let get = v1::GetPatientRequest { patient_id: id(), ..Default::default() };
    assert_eq!(refusal_code(software.get_patient(get).await), ERASED);
    let open = v1::OpenChartRequest { patient_id: id(), ..Default::default() };
    assert_eq!(refusal_code(software.open_chart(open).await), ERASED);
    let consents = v1::ListConsentsRequest { patient_id: id(), ..Default::default() };
    assert_eq!(refusal_code(software.list_consents(consents).await), ERASED);
    assert!(patients_named(software, "Anselmo").await.is_empty());
    let by_cpf = v1::FindPatientsRequest { read: None, by: Some(By::Cpf(cpf_with_check_digits(720_000_001))) };
    assert!(software.find_patients(by_cpf).await.unwrap().patients.is_empty());
}

async fn names_of_the_day(world: &ClinicFixture) -> Vec<String> {
    let from_ms = parse_time_ms("2001-02-20T00:00:00Z");
    let day = v1::OpenAgendaRequest { read: None, unit_id: world.centro.unit.to_wire(), from_ms, to_ms: from_ms + DAY };
    world.client_of("centro").open_agenda(day).await.unwrap().items.into_iter().map(|item| item.patient_name).collect()
}

async fn assert_reads_succeed(world: &ClinicFixture, officer: &Cluster, erased: Id, began: &v1::AsOf) {
    let (software, unit_id, id) = (world.client_of("centro"), world.centro.unit.to_wire(), || erased.to_wire());
    assert_unreadable(&software, erased).await;
    assert_eq!(names_of_the_day(world).await, ["Cassiano Roriz"]);
    let accesses = v1::ListAccessesRequest { patient_id: id(), ..Default::default() };
    assert!(!officer.list_accesses(accesses).await.unwrap().accesses.is_empty());
    // An empty page must not make the erased patient an unknown one.
    let none = v1::ListAccessesRequest { patient_id: id(), after_sequence: 1 << 40, ..Default::default() };
    assert!(officer.list_accesses(none).await.unwrap().accesses.is_empty());
    for (from_sequence, is_empty) in [(0, false), (1 << 40, true)] {
        let request = v1::ListEntriesRequest { patient_id: id(), from_sequence, ..Default::default() };
        assert_eq!(officer.list_entries(request).await.unwrap().entries.is_empty(), is_empty);
    }

    let scope = Some(v1::RestoreScope { unit_id: unit_id.clone(), ..Default::default() });
    let plan = software.plan_restore(v1::PlanRestoreRequest { scope, at_ms: began.time_ms }).await.unwrap();
    let names: Vec<_> = plan.items.iter().map(|item| item.patient_name.as_str()).collect();
    assert!(names.contains(&"Cassiano Roriz") && plan.items.iter().all(|item| item.patient_id != id()), "{names:?}");

    let watch = v1::WatchRequest { from_index: began.index, unit_id, modules: vec![v1::Module::Patients.into()] };
    let mut erasures = Box::pin(software.watch(watch).filter(|event| {
        let is_told = |change: &v1::Change| change.action == "erase" && change.object_id == id();
        std::future::ready(matches!(event, Ok(WatchEvent::Change(change)) if is_told(change)))
    }));
    assert!(
        tokio::time::timeout(DEFAULT_TIMEOUT, erasures.next()).await.expect("a watch reports the erasure").is_some()
    );
}
