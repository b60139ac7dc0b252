//! The node's side of an import, through raw calls: comparing a source's items, marking imported items, and undoing an import.

use bytes::Bytes;
use plantao_client::images::sha256_of;
use plantao_client::{Cluster, Id};
use plantao_import::{ImportOptions, Importer, UndoMode};
use plantao_proto::public::v1::{self as wire, AppointmentState, ItemKind, UndoStep};
use plantao_test_harness::clinic::gallery::{new_image, sample_dicom, upload_image};
use plantao_test_harness::clinic::world::{
    ClinicFixture, DAY, MINUTE, NOON, PEOPLE, appointments, book_request, random_id, refusal_code,
};
use std::collections::BTreeMap;

const SOURCE: &str = "antigo";
const CPF: &str = "46258753906";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn imports_are_compared_with_stored_items_listed_and_undone() {
    let world = ClinicFixture::start(&[]).await;
    comparison_distinguishes_source_changes_from_staff_edits(&world).await;
    comparison_lists_the_bookings_that_occupy_a_slot(&world).await;
    an_undone_import_leaves_nothing_in_use_and_the_next_one_starts_afresh(&world).await;
    undo_reverts_an_update_within_the_callers_rights(&world).await;
    imports_are_listed_for_those_who_import_and_for_operators(&world).await;
    calls_without_an_import_or_of_a_bad_form_are_refused(&world).await;
    privacy_consent_grants_no_treatment_and_older_consents_stay(&world).await;
    world.cluster.assert_digests_agree().await;
}

fn note_import_request(import: Id) -> wire::NoteImportRequest {
    let import = wire::Import { id: import.to_wire(), source: SOURCE.to_owned(), ..Default::default() };
    wire::NoteImportRequest { header: None, import: Some(import) }
}

async fn announce_import(world: &ClinicFixture) -> (Id, Cluster) {
    let (import, software) = (random_id(), world.client_of("centro"));
    software.note_import(note_import_request(import)).await.unwrap();
    (import, software.for_import(import))
}

fn item_query(world: &ClinicFixture, kind: ItemKind, id: Id, content: &[u8]) -> wire::ItemQuery {
    let (unit_id, sha256) = (world.centro.unit.to_wire(), Bytes::copy_from_slice(&sha256_of(content)));
    wire::ItemQuery { kind: kind.into(), id: id.to_wire(), unit_id, sha256, ..Default::default() }
}

async fn compare(cluster: &Cluster, query: wire::ItemQuery) -> wire::ItemFinding {
    let request = wire::CompareItemsRequest { read: None, source: SOURCE.to_owned(), items: vec![query] };
    cluster.compare_items(request).await.unwrap().findings.remove(0)
}

/// Returns whether the stored item equals the query's, and whether staff have changed it.
async fn same_and_staff_changed(cluster: &Cluster, query: wire::ItemQuery) -> (bool, bool) {
    let found = compare(cluster, query).await;
    assert!(found.exists, "{found:?}");
    (found.is_same, found.is_changed_by_staff)
}

async fn privacy_consent_grants_no_treatment_and_older_consents_stay(world: &ClinicFixture) {
    let (software, patient, older, newer) = (world.client_of("centro"), world.patients[0], random_id(), random_id());
    let line = |consent: Id, language: &str| {
        let resource = serde_json::json!({
            "resourceType": "Consent", "id": consent.to_string(), "status": "active", "language": language,
            "patient": { "reference": format!("Patient/{patient}") }, "dateTime": "2020-01-01T00:00:00Z",
            "scope": { "coding": [{ "code": "patient-privacy" }] },
        });
        format!("{resource}\n")
    };
    let below_level_7 = wire::GrantConsentRequest {
        consent_id: older.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        purposes: vec![wire::Purpose::Treatment.into()],
        valid_from_ms: 1_577_836_800_000,
        document: line(older, "pt").into(),
        ..Default::default()
    };
    let (_, importer) = announce_import(world).await;
    importer.grant_consent(below_level_7).await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("records.ndjson"), line(older, "pt-BR") + &line(newer, "pt-BR")).unwrap();
    let options = ImportOptions { source: Some(SOURCE.to_owned()), is_update: true, ..Default::default() };
    let report = Importer::new(&software).with_options(options).run(directory.path(), &|_| {}).await.unwrap();
    assert!(report.is_clean(), "{report:?}");
    for (consent, purpose) in [(older, wire::Purpose::Treatment), (newer, wire::Purpose::Privacy)] {
        let request = wire::GetConsentRequest { read: None, consent_id: consent.to_wire() };
        let stored = software.get_consent(request).await.unwrap().consent.unwrap();
        assert_eq!((stored.purposes, stored.revoked), (vec![purpose.into()], false));
    }
}

type UndoCounts = BTreeMap<(ItemKind, UndoStep), u64>;

async fn run_undo_steps(cluster: &Cluster, import: Id, mode: UndoMode) -> UndoCounts {
    let (mut counts, mut token) = (UndoCounts::new(), Bytes::new());
    loop {
        let request = wire::UndoImportRequest { import_id: import.to_wire(), dry_run: mode == UndoMode::Count, token };
        let part = cluster.undo_import(request).await.unwrap();
        part.counts.iter().for_each(|one| *counts.entry((one.kind(), one.step())).or_default() += one.count);
        token = part.next_token;
        if token.is_empty() {
            return counts;
        }
    }
}

async fn undo(cluster: &Cluster, import: Id) -> UndoCounts {
    let foreseen = run_undo_steps(cluster, import, UndoMode::Count).await;
    assert_eq!(run_undo_steps(cluster, import, UndoMode::Apply).await, foreseen);
    foreseen
}

fn demographics(name: &str, cpf: &str) -> Option<wire::Demographics> {
    let document = Bytes::copy_from_slice(name.as_bytes());
    Some(wire::Demographics { name: name.to_owned(), cpf: cpf.to_owned(), document, ..Default::default() })
}

async fn register(world: &ClinicFixture, cluster: &Cluster, patient: Id, name: &str, cpf: &str) {
    let (patient_id, unit_id) = (patient.to_wire(), world.centro.unit.to_wire());
    let request =
        wire::RegisterPatientRequest { header: None, patient_id, unit_id, demographics: demographics(name, cpf) };
    assert!(cluster.register_patient(request).await.unwrap().changed);
}

async fn amend(cluster: &Cluster, record: Id, seen_version: u32, document: &'static [u8]) {
    let (record_id, reason, document) = (record.to_wire(), "correção".to_owned(), Bytes::from_static(document));
    cluster
        .amend_record(wire::AmendRecordRequest {
            header: None,
            record_id,
            seen_version,
            reason,
            document,
            authored_ms: None,
        })
        .await
        .unwrap();
}

fn booking_of(world: &ClinicFixture, patient: Id, start_ms: i64, service: &str) -> wire::Booking {
    wire::Booking {
        patient_id: patient.to_wire(),
        slot: Some(world.centro.slot(0, start_ms, 30)),
        state: AppointmentState::Booked.into(),
        confirmed: false,
        service: service.to_owned(),
    }
}

fn put_request(appointment: Id, seen_version: u32, booking: &wire::Booking) -> wire::PutAppointmentRequest {
    let (appointment_id, booking) = (appointment.to_wire(), Some(booking.clone()));
    wire::PutAppointmentRequest { appointment_id, seen_version, booking, ..Default::default() }
}

fn booking_query(world: &ClinicFixture, appointment: Id, booking: &wire::Booking) -> wire::ItemQuery {
    wire::ItemQuery { booking: Some(booking.clone()), ..item_query(world, ItemKind::Appointment, appointment, b"") }
}

fn block(world: &ClinicFixture, block: Id, start_ms: i64) -> wire::Block {
    let room = wire::Resource { kind: wire::ResourceKind::Room.into(), id: world.centro.rooms[0].to_wire() };
    let reason = "reforma".to_owned();
    wire::Block { id: block.to_wire(), resource: Some(room), start_ms, end_ms: start_ms + 60 * MINUTE, reason }
}

fn block_request(block: &wire::Block) -> wire::BlockTimeRequest {
    wire::BlockTimeRequest { block: Some(block.clone()), ..Default::default() }
}

async fn comparison_distinguishes_source_changes_from_staff_edits(world: &ClinicFixture) {
    let ((_, importer), staff, record) = (announce_import(world).await, world.client_of("jardins"), random_id());
    let record_query = |document: &[u8]| item_query(world, ItemKind::Record, record, document);
    assert!(!compare(&importer, record_query(b"{}")).await.exists);
    importer.add_record(world.record_request(record, world.patients[0])).await.unwrap();
    let finding = compare(&staff, record_query(b"{}")).await;
    assert_eq!((finding.is_of_source, finding.record_kind.as_str(), finding.authored_ms), (true, "Observation", NOON));
    assert_eq!(same_and_staff_changed(&staff, record_query(b"{}")).await, (true, false));
    amend(&importer, record, 1, b"[2]").await;
    assert_eq!(same_and_staff_changed(&staff, record_query(b"{}")).await, (false, false));
    amend(&staff, record, 2, b"[3]").await;
    for (document, is_same) in [(b"[2]", true), (b"[3]", true), (b"[4]", false)] {
        assert_eq!(same_and_staff_changed(&staff, record_query(document)).await, (is_same, true));
    }
    for outsider in ["centro/manager/gerente", "jardins/clinician/medica"] {
        let elsewhere = wire::ItemQuery { unit_id: world.jardins.unit.to_wire(), ..record_query(b"[3]") };
        let finding = compare(&world.cluster.client(outsider, &["centro"]), elsewhere).await;
        assert_eq!(finding, wire::ItemFinding { is_denied: true, ..Default::default() });
    }

    let (kind, reason) = (ItemKind::Record.into(), "de outro paciente".to_owned());
    let retraction = wire::RetractItemRequest { header: None, kind, id: record.to_wire(), seen_version: 3, reason };
    importer.retract_item(retraction).await.unwrap();
    let successor = compare(&staff, record_query(b"{}")).await;
    assert!(!successor.exists && successor.id != record.to_wire(), "{successor:?}");

    let namesake =
        wire::ItemQuery { cpf: PEOPLE[1].cpf.to_owned(), ..item_query(world, ItemKind::Patient, random_id(), b"") };
    assert_eq!(compare(&staff, namesake).await.cpf_holder_id, world.patients[1].to_wire());
    let objection = item_query(world, ItemKind::Objection, world.patients[2], b"");
    assert!(!compare(&staff, objection.clone()).await.exists);
    let (patient_id, unit_id) = (objection.id.clone(), objection.unit_id.clone());
    importer.note_objection(wire::NoteObjectionRequest { header: None, patient_id, unit_id }).await.unwrap();
    assert!(compare(&staff, objection).await.exists);
}

async fn comparison_lists_the_bookings_that_occupy_a_slot(world: &ClinicFixture) {
    let ((_, importer), [imported, closed]) = (announce_import(world).await, [random_id(), random_id()]);
    let first = booking_of(world, world.patients[0], NOON, "Consulta");
    importer.put_appointment(put_request(imported, 0, &first)).await.unwrap();
    assert_eq!(same_and_staff_changed(&importer, booking_query(world, imported, &first)).await, (true, false));
    let corrected = wire::Booking { service: "Retorno".to_owned(), confirmed: true, ..first };
    assert_eq!(same_and_staff_changed(&importer, booking_query(world, imported, &corrected)).await, (false, false));
    assert_eq!(importer.put_appointment(put_request(imported, 1, &corrected)).await.unwrap().version, 2);
    assert!(!importer.put_appointment(put_request(imported, 2, &corrected)).await.unwrap().changed);
    assert_eq!(same_and_staff_changed(&importer, booking_query(world, imported, &corrected)).await, (true, false));

    let by_staff = book_request(world.patients[1], world.centro.slot(0, NOON + 30 * MINUTE, 15));
    world.client_of("centro").book(by_staff.clone()).await.unwrap();
    let repair = block(world, closed, NOON + 45 * MINUTE);
    importer.block_time(block_request(&repair)).await.unwrap();
    let of_block = wire::ItemQuery { block: Some(repair), ..item_query(world, ItemKind::Block, closed, b"") };
    assert_eq!(same_and_staff_changed(&importer, of_block).await, (true, false));
    let rival = booking_of(world, world.patients[2], NOON + 20 * MINUTE, "");
    let holders = compare(&importer, booking_query(world, random_id(), &rival)).await.holders;
    let of_room = holders.iter().filter(|holder| holder.resource() == wire::ResourceKind::Room);
    let of_room: Vec<_> = of_room.map(|holder| (holder.id.clone(), holder.is_block, holder.is_of_source)).collect();
    let expected =
        [(closed.to_wire(), true, true), (imported.to_wire(), false, true), (by_staff.appointment_id, false, false)];
    assert_eq!(of_room, expected);
    assert_eq!(refusal_code(importer.put_appointment(put_request(random_id(), 0, &rival)).await), 1204);
}

async fn an_undone_import_leaves_nothing_in_use_and_the_next_one_starts_afresh(world: &ClinicFixture) {
    const RECORDS: u64 = 70;
    let (software, before) = (world.client_of("jardins"), world.list_all_data().await);
    let resolve = async || {
        let request = wire::ResolvePatientLabelsRequest { read: None, labels: vec!["ficha-7".to_owned()] };
        let ids = software.resolve_patient_labels(request).await.unwrap().patient_ids;
        Id::from_bytes(ids[0][..].try_into().unwrap())
    };
    let ((import, importer), patient, consent) = (announce_import(world).await, resolve().await, random_id());
    register(world, &importer, patient, "Odete Importada", CPF).await;
    let records = (0..RECORDS).map(|_| importer.add_record(world.record_request(random_id(), patient)));
    futures_util::future::try_join_all(records).await.unwrap();
    let grant = wire::GrantConsentRequest {
        consent_id: consent.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        purposes: vec![wire::Purpose::ClinicalImages.into()],
        document: Bytes::from_static(b"{}"),
        ..Default::default()
    };
    importer.grant_consent(grant).await.unwrap();
    let booking = random_id();
    importer.put_appointment(put_request(booking, 0, &booking_of(world, patient, NOON + DAY, ""))).await.unwrap();
    importer.block_time(block_request(&block(world, random_id(), NOON + 2 * DAY))).await.unwrap();
    // A small file goes in one call, and a large one in steps.
    for bytes in [sample_dicom(1, 300), sample_dicom(2, 9 << 20)] {
        let new = new_image(world, patient, consent, wire::MediaType::Dicom);
        upload_image(&importer, &new, &bytes).await.unwrap();
        assert_eq!(
            same_and_staff_changed(&software, item_query(world, ItemKind::Image, new.image_id, &bytes)).await,
            (true, false)
        );
    }
    assert_eq!(
        same_and_staff_changed(&software, item_query(world, ItemKind::Consent, consent, b"{}")).await,
        (true, false)
    );

    use ItemKind::{Appointment, Block, Consent, Image, Patient, Record};
    let expected = [(Patient, 1), (Record, RECORDS), (Consent, 1), (Appointment, 1), (Block, 1), (Image, 2)];
    assert_eq!(
        undo(&software, import).await,
        expected.map(|(kind, count)| ((kind, UndoStep::Withdrawn), count)).into()
    );
    assert_eq!(undo(&software, import).await, UndoCounts::new());
    assert_eq!(world.list_all_data().await, before);
    let by = Some(wire::find_patients_request::By::Name("Odete".to_owned()));
    assert_eq!(software.find_patients(wire::FindPatientsRequest { read: None, by }).await.unwrap().patients, []);
    assert_eq!(refusal_code(software.add_record(world.record_request(random_id(), patient)).await), 1240);
    let history = wire::ListAppointmentVersionsRequest { read: None, appointment_id: booking.to_wire() };
    let at_ms = software.list_appointment_versions(history).await.unwrap().versions.last().unwrap().at_ms;
    let scope = Some(wire::RestoreScope { appointment_id: booking.to_wire(), ..Default::default() });
    let plan = software.plan_restore(wire::PlanRestoreRequest { scope, at_ms }).await;
    assert_eq!(plan.err().and_then(|error| error.code()), Some(1240));
    assert_eq!(refusal_code(importer.add_record(world.record_request(random_id(), world.patients[0])).await), 1830);

    let successor = resolve().await;
    assert_eq!(compare(&software, item_query(world, Patient, patient, b"")).await.id, successor.to_wire());
    let (_, next_importer) = announce_import(world).await;
    register(world, &next_importer, successor, "Odete Importada", CPF).await;
    assert_eq!(resolve().await, successor);
}

async fn undo_reverts_an_update_within_the_callers_rights(world: &ClinicFixture) {
    let ((_, first), [patient, record, early, late]) =
        (announce_import(world).await, [random_id(), random_id(), random_id(), random_id()]);
    register(world, &first, patient, "Nair Antes", "").await;
    first.add_record(world.record_request(record, patient)).await.unwrap();
    let at = |patient, hours: i64| booking_of(world, patient, NOON + 3 * DAY + hours * 60 * MINUTE, "Consulta");
    first.put_appointment(put_request(early, 0, &at(patient, 0))).await.unwrap();
    first.put_appointment(put_request(late, 0, &at(world.patients[0], 1))).await.unwrap();
    let slots = async || {
        Vec::from_iter(appointments(&first, world.centro.unit).await.into_iter().map(|one| (one.id, one.slot)))
    };
    let before = slots().await;

    let (update, second) = announce_import(world).await;
    let (patient_id, demographics) = (patient.to_wire(), demographics("Nair Depois", ""));
    second
        .amend_patient(wire::AmendPatientRequest { header: None, patient_id, seen_version: 1, demographics })
        .await
        .unwrap();
    amend(&second, record, 1, b"[2]").await;
    let parked = wire::Booking { state: AppointmentState::Cancelled.into(), ..at(patient, 0) };
    for request in [
        put_request(early, 1, &parked),
        put_request(late, 1, &at(world.patients[0], 0)),
        put_request(early, 2, &at(patient, 1)),
    ] {
        second.put_appointment(request).await.unwrap();
    }

    let manager = world.cluster.client("centro/manager/gerente", &["jardins"]);
    let denied = ((ItemKind::Record, UndoStep::LeftDenied), 1);
    let restored = |kind, count| ((kind, UndoStep::Restored), count);
    assert_eq!(
        undo(&manager, update).await,
        [restored(ItemKind::Patient, 1), restored(ItemKind::Appointment, 2), denied].into()
    );
    assert_eq!(undo(&second, update).await, [restored(ItemKind::Record, 1)].into());
    assert_eq!(slots().await, before);
    for (kind, id, old, new) in
        [(ItemKind::Patient, patient, "Nair Antes", "Nair Depois"), (ItemKind::Record, record, "{}", "[2]")]
    {
        assert_eq!(same_and_staff_changed(&first, item_query(world, kind, id, old.as_bytes())).await, (true, false));
        assert_eq!(same_and_staff_changed(&first, item_query(world, kind, id, new.as_bytes())).await, (false, false));
    }
}

async fn imports_are_listed_for_those_who_import_and_for_operators(world: &ClinicFixture) {
    let (import, importer) = announce_import(world).await;
    importer.add_record(world.record_request(random_id(), world.patients[0])).await.unwrap();
    let exported_ms = NOON - 3_000 * DAY;
    let end = wire::Import {
        is_finished: true,
        problems: 3,
        every_ms: Some(DAY),
        exported_ms,
        ..note_import_request(import).import.unwrap()
    };
    importer.note_import(wire::NoteImportRequest { header: None, import: Some(end) }).await.unwrap();

    let list = async |identity, size, token| {
        let request = wire::ListImportsRequest { read: None, page: Some(wire::Page { size, token }) };
        world.cluster.client(identity, &["jardins"]).list_imports(request).await
    };
    let page = list("rede/operator/plantonista", 1, Bytes::new()).await.unwrap();
    let newest = &page.imports[0];
    assert_eq!((&newest.id, newest.is_finished, newest.problems, newest.created), (&import.to_wire(), true, 3, 1));
    let source = wire::RegularSource { name: SOURCE.to_owned(), every_ms: DAY, last_ms: exported_ms, is_late: true };
    assert_eq!(page.sources, [source]);
    let rest = list("centro/manager/gerente", 100, page.next_page_token).await.unwrap();
    assert_eq!((rest.imports.len(), rest.imports.iter().filter(|one| one.undone_ms > 0).count()), (6, 2));
    assert_eq!(list("jardins/manager/gerente", 100, Bytes::new()).await.unwrap().imports, []);
    assert_eq!(refusal_code(list("centro/finance/caixa", 100, Bytes::new()).await), 1001);

    let request = wire::UndoImportRequest { import_id: import.to_wire(), ..Default::default() };
    for (identity, expected) in [("rede/operator/plantonista", 1001), ("jardins/manager/gerente", 1201)] {
        assert_eq!(
            refusal_code(world.cluster.client(identity, &["centro"]).undo_import(request.clone()).await),
            expected
        );
    }
}

async fn calls_without_an_import_or_of_a_bad_form_are_refused(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let new = put_request(random_id(), 0, &booking_of(world, world.patients[0], NOON + 9 * DAY, ""));
    assert_eq!(refusal_code(software.put_appointment(new.clone()).await), 1401);
    assert_eq!(refusal_code(software.for_import(random_id()).put_appointment(new).await), 1830);

    let request = wire::AddRecordRequest {
        header: software.new_header().ok(),
        ..world.record_request(random_id(), world.patients[0])
    };
    software.add_record(request.clone()).await.unwrap();
    let (_, importer) = announce_import(world).await;
    assert_eq!(refusal_code(importer.add_record(request).await), 1102, "in an import it is another request");

    let good = item_query(world, ItemKind::Record, random_id(), b"");
    let bad = [
        vec![good.clone(); 501],
        vec![wire::ItemQuery { kind: ItemKind::Appointment.into(), ..good.clone() }],
        vec![wire::ItemQuery { sha256: Bytes::from_static(b"short"), ..good }],
    ];
    for items in bad {
        assert_eq!(
            refusal_code(software.compare_items(wire::CompareItemsRequest { items, ..Default::default() }).await),
            1401
        );
    }
    let named =
        wire::Import { source: "Maria da Silva".to_owned(), ..note_import_request(random_id()).import.unwrap() };
    assert_eq!(
        refusal_code(software.note_import(wire::NoteImportRequest { header: None, import: Some(named) }).await),
        1401
    );
    let request =
        wire::UndoImportRequest { import_id: random_id().to_wire(), dry_run: true, token: Bytes::from_static(b"x") };
    assert_eq!(refusal_code(software.undo_import(request).await), 1401);
}
