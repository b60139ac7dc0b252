//! Many writes in one call, through real nodes.

use plantao_client::services::{LINEARIZABLE, WriteConfirmation};
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::find_patients_request::By;
use plantao_proto::public::v1::{self as wire, BatchMode, KeptContent};
use plantao_test_harness::clinic::world::{
    ClinicFixture, DAY, NOON, appointments, book_request, random_id, refusal_code,
};

const START: i64 = NOON + 30 * DAY;

#[tokio::test(flavor = "multi_thread")]
async fn batch_is_atomic_or_independent_by_mode() {
    let mut world = ClinicFixture::start(&[]).await;
    atomic_batch_applies_all_writes_or_none(&world).await;
    each_batched_write_has_its_own_outcome_and_access_check(&world).await;
    write_that_depends_on_a_refused_write_is_refused(&world).await;
    a_short_name_is_found_among_many_longer_ones(&world).await;
    a_bad_batch_is_refused_and_changes_nothing(&world).await;
    two_batches_that_register_one_patient_leave_no_unreadable_record(&world).await;
    batch_retry_through_a_new_leader_returns_the_stored_outcomes(&mut world).await;
    world.cluster.assert_digests_agree().await;
}

fn batch(mode: BatchMode, writes: impl IntoIterator<Item = Write>) -> wire::WriteBatchRequest {
    let writes = writes.into_iter().map(|write| wire::BatchWrite { write: Some(write) }).collect();
    wire::WriteBatchRequest { header: None, mode: mode.into(), writes }
}

/// Returns the error code of each write, or 0 for a confirmed write.
fn error_codes(answers: &[Result<WriteConfirmation, Error>]) -> Vec<u32> {
    answers.iter().map(|answer| answer.as_ref().map_or_else(|error| error.code().unwrap(), |_| 0)).collect()
}

fn registration_write(world: &ClinicFixture, patient: Id, name: &str) -> Write {
    Write::RegisterPatient(wire::RegisterPatientRequest {
        header: None,
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        demographics: Some(wire::Demographics { name: name.to_owned(), ..Default::default() }),
    })
}

async fn read_document(cluster: &Cluster, record: Id) -> Result<Vec<u8>, Error> {
    let request = wire::GetRecordRequest { read: Some(LINEARIZABLE), record_id: record.to_wire(), version: 0 };
    Ok(cluster.get_record(request).await?.document.to_vec())
}

async fn count_patients_named(cluster: &Cluster, name: &str) -> usize {
    let request = wire::FindPatientsRequest { read: Some(LINEARIZABLE), by: Some(By::Name(name.to_owned())) };
    cluster.find_patients(request).await.unwrap().patients.len()
}

async fn atomic_batch_applies_all_writes_or_none(world: &ClinicFixture) {
    let (software, other, patient, record) =
        (world.client_of("jardins"), world.client_of("centro"), random_id(), random_id());
    software.book(book_request(world.patients[0], world.centro.slot(0, START, 30))).await.unwrap();
    let visit = |start_ms| {
        let (reason, document) = ("correção".to_owned(), b"corrigido".to_vec().into());
        let amend = wire::AmendRecordRequest {
            header: None,
            record_id: record.to_wire(),
            seen_version: 1,
            reason,
            document,
            authored_ms: None,
        };
        batch(
            BatchMode::AllOrNothing,
            [
                registration_write(world, patient, "Olegário Pimenta"),
                Write::AddRecord(world.record_request(record, patient)),
                Write::Book(book_request(patient, world.centro.slot(0, start_ms, 30))),
                Write::AmendRecord(amend),
            ],
        )
    };
    let before = world.list_all_data().await;
    assert_eq!(error_codes(&software.write_batch(visit(START)).await.unwrap()), [1104, 1104, 1204, 1104]);
    assert_eq!((world.list_all_data().await, count_patients_named(&other, "olegario").await), (before, 0));

    let answers = software.write_batch(visit(START + DAY)).await.unwrap();
    let written = Vec::from_iter(answers.into_iter().map(Result::unwrap));
    assert_eq!(Vec::from_iter(written.iter().map(|one| one.version)), [1, 1, 1, 2]);
    assert!(written.iter().all(|one| one.index == written[0].index), "one log entry");
    assert_eq!(
        (read_document(&other, record).await.unwrap(), count_patients_named(&other, "olegario").await),
        (b"corrigido".to_vec(), 1)
    );
}

async fn each_batched_write_has_its_own_outcome_and_access_check(world: &ClinicFixture) {
    let (software, record) = (world.client_of("centro"), random_id());
    let first = world.record_request(record, world.patients[1]);
    let other_text = wire::AddRecordRequest { document: b"outro".to_vec().into(), ..first.clone() };
    let writes = [world.record_request(random_id(), random_id()), first, other_text].map(Write::AddRecord);
    let answers = software.write_batch(batch(BatchMode::Each, writes)).await.unwrap();
    assert_eq!(error_codes(&answers), [1201, 0, 0]);
    let again = answers[2].as_ref().unwrap();
    assert_eq!((again.changed, again.kept_content), (false, KeptContent::Different));

    let reception = world.cluster.client("centro/reception/balcao", &["centro"]);
    let book = |place: plantao_test_harness::clinic::world::UnitFixture| {
        Write::Book(book_request(world.patients[2], place.slot(1, START + 2 * DAY, 30)))
    };
    let writes = [
        Write::AddRecord(world.record_request(random_id(), world.patients[2])),
        book(world.jardins),
        book(world.centro),
    ];
    assert_eq!(error_codes(&reception.write_batch(batch(BatchMode::Each, writes)).await.unwrap()), [1001, 1001, 0]);
}

/// When a write is refused, a later write that builds on it may still have a matching version by chance, and would change data
/// that its sender never saw.
async fn write_that_depends_on_a_refused_write_is_refused(world: &ClinicFixture) {
    let (software, record, other) = (world.client_of("centro"), random_id(), random_id());
    let amend = |seen_version, text: &'static str| {
        let (record_id, reason, document) = (record.to_wire(), "correção".to_owned(), text.as_bytes().into());
        Write::AmendRecord(wire::AmendRecordRequest {
            header: None,
            record_id,
            seen_version,
            reason,
            document,
            authored_ms: None,
        })
    };
    let send = async |writes| error_codes(&software.write_batch(batch(BatchMode::Each, writes)).await.unwrap());
    let add = |record, patient: usize| Write::AddRecord(world.record_request(record, world.patients[patient]));
    assert_eq!(send(vec![add(record, 0)]).await, [0]);
    assert_eq!(send(vec![add(record, 1), amend(1, "de outra paciente"), add(other, 1)]).await, [1202, 1104, 0]);
    assert_eq!(send(vec![amend(1, "da colega")]).await, [0]);
    assert_eq!(send(vec![amend(1, "primeira"), amend(2, "segunda"), amend(3, "terceira")]).await, [1203, 1104, 1104]);
    assert_eq!(read_document(&software, record).await.unwrap(), b"da colega");
}

async fn a_short_name_is_found_among_many_longer_ones(world: &ClinicFixture) {
    let software = world.client_of("centro");
    for round in 0..8 {
        let writes =
            (0..50).map(|number| registration_write(world, random_id(), &format!("Ana Campos Lima {round}{number}")));
        software.write_batch(batch(BatchMode::AllOrNothing, writes)).await.unwrap();
    }
    assert_eq!(count_patients_named(&software, "ana lima").await, 50);
    software.write_batch(batch(BatchMode::Each, [registration_write(world, random_id(), "Ana Lima")])).await.unwrap();
    for (typed, is_approximate) in [("ana lima", false), ("Lima, Ana", false), ("ana de lima", true)] {
        let request = wire::FindPatientsRequest { read: Some(LINEARIZABLE), by: Some(By::Text(typed.to_owned())) };
        let answer = software.find_patients(request).await.unwrap();
        let mut names = answer.patients.iter().filter_map(|one| one.demographics.as_ref()).map(|who| &who.name);
        assert!(typed.contains(',') || names.any(|name| name == "Ana Lima"), "{typed}");
        assert_eq!((answer.patients.len(), answer.more, answer.approximate), (50, true, is_approximate), "{typed}");
    }
}

async fn a_bad_batch_is_refused_and_changes_nothing(world: &ClinicFixture) {
    let (software, before) = (world.client_of("centro"), world.list_all_data().await);
    let good = || world.record_request(random_id(), world.patients[0]);
    let with_header = wire::AddRecordRequest { header: Some(software.new_header().unwrap()), ..good() };
    let each = |records: Vec<wire::AddRecordRequest>| batch(BatchMode::Each, records.into_iter().map(Write::AddRecord));
    for (request, words) in [
        (each(Vec::new()), "1 to 256"),
        (each(vec![good(); 257]), "1 to 256"),
        (each((0..200).map(|_| good()).collect()), "send two batches"),
        (each(vec![good(), wire::AddRecordRequest { record_id: b"short".to_vec().into(), ..good() }]), "writes[1]"),
        (each(vec![with_header]), "belongs to the batch"),
        (batch(BatchMode::Unspecified, [Write::AddRecord(good())]), "mode"),
    ] {
        let refused = software.write_batch(request).await.unwrap_err();
        assert!(matches!(refused, Error::Invalid(_)) && refused.to_string().contains(words), "{words}: {refused}");
    }
    assert_eq!(world.list_all_data().await, before);
}

/// Each node makes its own key for the new patient, and only one of the keys is kept.
async fn two_batches_that_register_one_patient_leave_no_unreadable_record(world: &ClinicFixture) {
    let nodes = [world.client_of("centro"), world.client_of("jardins")];
    for _ in 0..20 {
        let (patient, records) = (random_id(), [random_id(), random_id()]);
        let send = |at: usize| {
            let writes = [
                registration_write(world, patient, "Gêmea Tal"),
                Write::AddRecord(world.record_request(records[at], patient)),
            ];
            nodes[at].write_batch(batch(BatchMode::Each, writes))
        };
        let (first, second) = tokio::join!(send(0), send(1));
        for (answers, record) in [first, second].into_iter().zip(records) {
            match error_codes(&answers.unwrap())[..] {
                [0, 0] => assert_eq!(read_document(&nodes[0], record).await.unwrap(), b"{}"),
                [0, 1104] => assert_eq!(refusal_code(read_document(&nodes[0], record).await), 1201),
                ref other => panic!("{other:?}"),
            }
        }
    }
}

async fn batch_retry_through_a_new_leader_returns_the_stored_outcomes(world: &mut ClinicFixture) {
    let slot = world.jardins.slot(0, START + 5 * DAY, 30);
    let writes = [0, 1].map(|nth| Write::Book(book_request(world.patients[nth], slot.clone())));
    let header = Some(world.client_of("centro").new_header().unwrap());
    let request = wire::WriteBatchRequest { header, ..batch(BatchMode::Each, writes) };
    assert_eq!(error_codes(&world.client_of("centro").write_batch(request.clone()).await.unwrap()), [0, 1204]);
    world.cluster.kill("centro").await;
    let software = world.client_of("jardins");
    let again = software.write_batch(request.clone()).await.unwrap();
    assert!(error_codes(&again) == [0, 1204] && again[0].as_ref().unwrap().changed, "{again:?}");
    assert_eq!(appointments(&software, world.jardins.unit).await.len(), 1);
    let shorter = wire::WriteBatchRequest { writes: request.writes[..1].to_vec(), ..request };
    assert_eq!(error_codes(&software.write_batch(shorter).await.unwrap()), [1102]);
    world.cluster.start_node("centro").await;
}
