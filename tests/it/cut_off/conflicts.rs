//! Both sides change the same thing. The first in the log wins, and a person decides about the other.

use super::{
    CLINICIAN, CUT_OFF_NODE, MANAGER, apply_request, assert_nothing_pending, assert_results, cut_off_and_wait,
    cut_off_client, demographics, discard_request, expect_provisional, majority_client, move_request, new_booking,
    new_patient, note_request, pending_items, read_appointment, read_record, reception, reconnect, registration, slot,
    state_change_request,
};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Error, Id};
use plantao_import::{UndoMode, undo_import};
use plantao_node_local::local_cluster::checks::find_overlaps;
use plantao_proto::public::v1::{self as wire, AppointmentState, PendingAction, PendingTopic, ResultState};
use plantao_test_harness::clinic::world::{ClinicFixture, book_request, random_id, refusal_code};
use plantao_test_harness::cluster::output_text;
use serde_json::Value;
use std::fs;

const RECEPTION: &str = "jardins/reception/julia";
const EMAIL: &str = "olivia@example.org";

pub(super) async fn resolving_a_booking_does_not_reveal_its_diagnosis(world: &ClinicFixture) {
    const WHOLE: &str = r#"{"resourceType":"Appointment", "reasonCode":[{"text":"Sarcoma"}]}"#;
    let patient = new_patient(world).await;
    cut_off_and_wait(world).await;
    let booked = wire::BookRequest { document: WHOLE.into(), ..book_request(patient, slot(world, 13, 0)) };
    expect_provisional(cut_off_client(world, CLINICIAN).book(booked.clone()).await);
    new_booking(world, world.patients[0], slot(world, 13, 0)).await;
    reconnect(world).await;

    let (reception, items) = (majority_client(world, RECEPTION), pending_items(world, RECEPTION).await);
    let later = wire::ResolvePendingRequest { slot: Some(slot(world, 13, 1)), ..apply_request(&items[0]) };
    reception.resolve_pending(later).await.unwrap();
    let get = wire::GetAppointmentRequest { read: None, appointment_id: booked.appointment_id, content: true };
    for (reader, text) in [(reception, r#"{"resourceType":"Appointment"}"#), (majority_client(world, CLINICIAN), WHOLE)]
    {
        assert_eq!(reader.get_appointment(get.clone()).await.unwrap().appointment.unwrap().document, text);
    }
    assert_nothing_pending(world).await;
}

/// A check-in made by the professional would not give that professional access to the chart.
pub(super) async fn check_in_keeps_its_author_when_a_professional_resolves_the_item(world: &ClinicFixture) {
    let patient = new_patient(world).await;
    cut_off_and_wait(world).await;
    let (booked, reception) = (book_request(patient, slot(world, 14, 0)), cut_off_client(world, RECEPTION));
    let version = expect_provisional(reception.book(booked.clone()).await).version;
    expect_provisional(
        reception.change_appointment_state(state_change_request(&booked, version, AppointmentState::Arrived)).await,
    );
    new_booking(world, world.patients[0], slot(world, 14, 0)).await;
    reconnect(world).await;

    let (clinician, items) = (majority_client(world, CLINICIAN), pending_items(world, RECEPTION).await);
    let encaixe =
        wire::ResolvePendingRequest { encaixe_reason: "já está na sala".to_owned(), ..apply_request(&items[0]) };
    clinician.resolve_pending(encaixe).await.unwrap();
    let list = wire::ListAppointmentVersionsRequest { read: Some(LINEARIZABLE), appointment_id: booked.appointment_id };
    let versions = clinician.list_appointment_versions(list).await.unwrap().versions;
    let author = |state| &versions.iter().find(|version| version.state() == state).unwrap().author;
    assert!(author(AppointmentState::Booked).contains("helena"), "{versions:?}");
    assert!(author(AppointmentState::Arrived).contains("julia"), "{versions:?}");
    assert_nothing_pending(world).await;
}

pub(super) async fn only_colliding_provisional_bookings_become_pending_items(world: &ClinicFixture) {
    let (patient, rival, centro) = (new_patient(world).await, world.patients[0], world.client_of("centro"));
    cut_off_and_wait(world).await;
    let (reception, mut collided, mut free) = (cut_off_client(world, RECEPTION), Vec::new(), Vec::new());
    let (mut requests, mut holders) = (Vec::<Id>::new(), Vec::new());
    for nth in 0..100 {
        let booked = book_request(patient, slot(world, 10, nth));
        let request = expect_provisional(reception.book(booked.clone()).await).request_id;
        if nth % 10 == 3 {
            requests.push(request);
            collided.push(booked);
            holders.push(new_booking(world, rival, slot(world, 10, nth)).await);
        } else {
            free.push(request);
        }
    }
    reconnect(world).await;

    assert_results(world, &free, ResultState::Confirmed).await;
    assert_results(world, &requests, ResultState::Pending).await;
    assert!(find_overlaps(&centro).await.unwrap().passed());
    let items = pending_items(world, RECEPTION).await;
    assert_eq!(items.len(), 10);
    for ((item, booked), confirmed) in items.iter().zip(&collided).zip(&holders) {
        let content = item.content.clone().unwrap();
        assert_eq!((item.topic(), item.code, item.count), (PendingTopic::Booking, 1204, 1));
        assert_eq!((content.patient_name.as_str(), content.phones.len()), ("Olívia Sarmento", 1));
        assert_eq!(content.wanted.unwrap().slot, booked.slot);
        assert_eq!(content.holder.unwrap().slot, confirmed.slot);
        assert_eq!(read_appointment(&centro, confirmed).await.unwrap().version, 1);
    }

    // The slot is still taken, and reception may not make an encaixe.
    let (reception, clinician) = (majority_client(world, RECEPTION), majority_client(world, CLINICIAN));
    let encaixe =
        wire::ResolvePendingRequest { encaixe_reason: "já está na sala".to_owned(), ..apply_request(&items[0]) };
    assert_eq!(refusal_code(reception.resolve_pending(apply_request(&items[0])).await), 1204);
    assert_eq!(refusal_code(reception.resolve_pending(encaixe.clone()).await), 1001);
    clinician.resolve_pending(encaixe).await.unwrap();
    assert!(read_appointment(&centro, &collided[0]).await.unwrap().encaixe);

    let later = Some(slot(world, 12, 0));
    reception
        .resolve_pending(wire::ResolvePendingRequest { slot: later.clone(), ..apply_request(&items[1]) })
        .await
        .unwrap();
    assert_eq!(read_appointment(&centro, &collided[1]).await.unwrap().slot, later);

    centro.change_appointment_state(state_change_request(&holders[2], 1, AppointmentState::Cancelled)).await.unwrap();
    reception.resolve_pending(apply_request(&items[2])).await.unwrap();
    assert_eq!(read_appointment(&centro, &collided[2]).await.unwrap().slot, collided[2].slot);

    for item in &items[3..] {
        reception.resolve_pending(discard_request(item)).await.unwrap();
    }
    assert_eq!(refusal_code(reception.resolve_pending(apply_request(&items[3])).await), 1822);
    assert!(matches!(read_appointment(&centro, &collided[3]).await, Err(Error::NotFound(_))));
    assert_results(world, &requests[..3], ResultState::Resolved).await;
    assert_results(world, &requests[3..], ResultState::Discarded).await;
    assert_nothing_pending(world).await;
}

/// Both moves create a version 2, and the cancellation must not confuse the two.
pub(super) async fn committed_move_wins_over_a_provisional_move_and_cancellation(world: &ClinicFixture) {
    let booked = new_booking(world, new_patient(world).await, slot(world, 20, 0)).await;
    let (software, centro) = (reception(world), world.client_of("centro"));
    cut_off_and_wait(world).await;
    centro.move_appointment(move_request(&booked, 1, slot(world, 20, 1))).await.unwrap();
    let moved = expect_provisional(software.move_appointment(move_request(&booked, 1, slot(world, 20, 2))).await);
    expect_provisional(
        software
            .change_appointment_state(state_change_request(&booked, moved.version, AppointmentState::Cancelled))
            .await,
    );
    reconnect(world).await;

    let now = read_appointment(&software, &booked).await.unwrap();
    assert_eq!((now.version, now.state(), now.slot), (2, AppointmentState::Booked, Some(slot(world, 20, 1))));
    let [item] = &pending_items(world, RECEPTION).await[..] else { panic!("not one item") };
    let steps: Vec<_> = item.content.as_ref().unwrap().steps.iter().map(wire::PendingStep::action).collect();
    assert_eq!(steps, [PendingAction::Move, PendingAction::ChangeState]);

    let reception = majority_client(world, RECEPTION);
    let half_seen = wire::ResolvePendingRequest { seen_count: 1, ..apply_request(item) };
    assert_eq!(refusal_code(reception.resolve_pending(half_seen).await), 1822);
    reception.resolve_pending(apply_request(item)).await.unwrap();
    assert_eq!(read_appointment(&centro, &booked).await.unwrap().state(), AppointmentState::Cancelled);
    assert_nothing_pending(world).await;
}

/// Each side generates its own key for the same patient id, and only the cluster's key is kept.
pub(super) async fn notes_survive_a_patient_who_was_registered_on_both_sides(world: &ClinicFixture) {
    let (reception, centro) = (reception(world), world.client_of("centro"));
    let with_cpf = |patient, number| {
        let mut request = registration(world, patient, "Noêmia Prates");
        request.demographics.as_mut().unwrap().cpf = plantao_synthetic::cpf_with_check_digits(number);
        request
    };
    let (same_id, twins) =
        (random_id(), [(random_id(), random_id(), 314_159_265), (random_id(), random_id(), 271_828_182)]);
    cut_off_and_wait(world).await;
    centro.register_patient(registration(world, same_id, "Lauro Bittencourt")).await.unwrap();
    expect_provisional(reception.register_patient(registration(world, same_id, "Lauro Bittencourt")).await);
    for (here, there, number) in twins {
        centro.register_patient(with_cpf(there, number)).await.unwrap();
        expect_provisional(reception.register_patient(with_cpf(here, number)).await);
    }
    let [(here, there, _), (second_here, ..)] = twins;
    let notes: Vec<_> =
        (0..20).map(|nth| note_request(world, [same_id, here][nth % 2], &format!("nota {nth}"))).collect();
    for note in &notes {
        expect_provisional(reception.add_record(note.clone()).await);
    }
    reconnect(world).await;

    for note in &notes {
        let found = read_record(&centro, note).await.unwrap();
        let head = found.head.unwrap();
        assert_eq!(found.document, note.document);
        assert!(0 < head.made_ms && head.made_ms <= head.written_ms, "{head:?}");
    }
    let (items, manager) = (pending_items(world, MANAGER).await, majority_client(world, MANAGER));
    assert_eq!(items.iter().map(wire::Pending::topic).collect::<Vec<_>>(), [PendingTopic::SameCpf; 2]);
    assert_eq!(items[0].content.as_ref().unwrap().existing_patient_id, there.to_wire());
    assert_eq!(open_chart(world, here).await.same_cpf_patient_ids, [there.to_wire()]);
    assert_eq!(open_chart(world, there).await.same_cpf_patient_ids, [here.to_wire()]);
    manager.resolve_pending(apply_request(&items[0])).await.unwrap();
    manager.resolve_pending(discard_request(&items[1])).await.unwrap();
    assert!(open_chart(world, there).await.same_cpf_patient_ids.is_empty());
    assert_eq!(read_patient(world, here).await.merged_into_id, there.to_wire());
    assert!(read_patient(world, second_here).await.merged_into_id.is_empty());
    assert_nothing_pending(world).await;
}

pub(super) async fn corrections_on_both_sides_are_applied_or_discarded(world: &mut ClinicFixture) {
    let (patients, centro) = ([new_patient(world).await, new_patient(world).await], world.client_of("centro"));
    let notes = patients.map(|patient| note_request(world, patient, "primeira versão"));
    for note in &notes {
        centro.add_record(note.clone()).await.unwrap();
    }
    cut_off_and_wait(world).await;
    for (node, side) in [(&centro, "centro"), (&reception(world), CUT_OFF_NODE)] {
        for note in &notes {
            let patient_id = note.patient_id.clone();
            let mut demographics = demographics(&format!("Nome de {side}"));
            if side != CUT_OFF_NODE {
                demographics.as_mut().unwrap().email = EMAIL.to_owned();
            }
            let request = wire::AmendPatientRequest { header: None, patient_id, seen_version: 1, demographics };
            node.amend_patient(request).await.unwrap();
            let request = wire::AmendRecordRequest {
                header: None,
                record_id: note.record_id.clone(),
                seen_version: 1,
                reason: "correção".to_owned(),
                document: format!("texto de {side}").into(),
                authored_ms: None,
            };
            node.amend_record(request).await.unwrap();
        }
    }
    reconnect(world).await;

    let topics = |items: &[wire::Pending]| items.iter().map(wire::Pending::topic).collect::<Vec<_>>();
    assert_eq!(topics(&pending_items(world, RECEPTION).await), [PendingTopic::Patient; 2]);
    let (items, clinician) = (pending_items(world, CLINICIAN).await, majority_client(world, CLINICIAN));
    assert_eq!(topics(&items), [PendingTopic::Patient, PendingTopic::Chart].repeat(2));
    assert_eq!(items[1].content.as_ref().unwrap().steps[0].document, "texto de jardins");
    assert_eq!(refusal_code(majority_client(world, RECEPTION).resolve_pending(discard_request(&items[1])).await), 1001);
    assert_eq!(items[0].content.clone().unwrap().wanted_patient.unwrap().email, EMAIL);
    assert!(open_chart(world, patients[0]).await.has_pending);
    reception_reads_no_note(world).await;
    an_extract_has_the_refused_note(world).await;
    for request in
        [apply_request(&items[0]), apply_request(&items[1]), discard_request(&items[2]), discard_request(&items[3])]
    {
        clinician.resolve_pending(request).await.unwrap();
    }
    for (nth, side) in [CUT_OFF_NODE, "centro"].into_iter().enumerate() {
        let who = read_patient(world, patients[nth]).await.demographics.unwrap();
        assert_eq!((who.name, who.email.as_str()), (format!("Nome de {side}"), EMAIL));
        assert!(!open_chart(world, patients[nth]).await.has_pending);
        assert_eq!(read_record(&centro, &notes[nth]).await.unwrap().document, format!("texto de {side}"));
    }
    let reason = read_record(&centro, &notes[0]).await.unwrap().reason;
    assert!(reason.ends_with("fez sem internet (correção)"), "the text is not the decider's: {reason}");
    assert_nothing_pending(world).await;
}

pub(super) async fn note_follows_a_patient_whose_import_was_undone_and_repeated(world: &ClinicFixture) {
    const NAME: &str = "Sandra Importada";
    let software = world.client_of("centro");
    let import_patient = async |name: &str| {
        let id = random_id();
        let import = Some(wire::Import { id: id.to_wire(), source: "antigo".to_owned(), ..Default::default() });
        software.note_import(wire::NoteImportRequest { header: None, import }).await.unwrap();
        let labels = wire::ResolvePatientLabelsRequest { read: Some(LINEARIZABLE), labels: vec!["ficha-7".to_owned()] };
        let ids = software.resolve_patient_labels(labels).await.unwrap().patient_ids;
        let patient = Id::from_bytes(ids[0][..].try_into().unwrap());
        software.for_import(id).register_patient(registration(world, patient, name)).await.unwrap();
        (id, patient)
    };
    let (first, former) = import_patient(NAME).await;
    cut_off_and_wait(world).await;
    let note = note_request(world, former, "Alergia a látex");
    expect_provisional(cut_off_client(world, CLINICIAN).add_record(note).await);
    undo_import(&software, first, UndoMode::Apply, &|_| {}).await.unwrap();
    reconnect(world).await;
    let (clinician, items) = (majority_client(world, CLINICIAN), pending_items(world, CLINICIAN).await);

    // Another person who gets the same number must not get the note.
    let (second, _) = import_patient("Tereza Trocada").await;
    assert_eq!(refusal_code(clinician.resolve_pending(apply_request(&items[0])).await), 1240);
    undo_import(&software, second, UndoMode::Apply, &|_| {}).await.unwrap();

    let (_, patient) = import_patient(NAME).await;
    assert!(open_chart(world, patient).await.has_pending);
    assert!(!open_chart(world, world.patients[0]).await.has_pending);
    clinician.resolve_pending(apply_request(&items[0])).await.unwrap();
    assert_nothing_pending(world).await;
    let chart = open_chart(world, patient).await;
    assert_eq!((chart.has_pending, chart.records.len()), (false, 1));
}

/// Applying a pending item gives what the item showed: its day, its text in the chart, and the conflicting patient.
pub(super) async fn pending_item_previews_the_result_of_applying_it(world: &ClinicFixture) {
    let (reception, centro) = (reception(world), world.client_of("centro"));
    let (patient, namesake) = (new_patient(world).await, random_id());
    let (booked, allergy) =
        (new_booking(world, patient, slot(world, 40, 0)).await, note_request(world, patient, "dipirona"));
    centro.add_record(allergy.clone()).await.unwrap();
    let mut registered = registration(world, namesake, "Olívia Sarmento");
    registered.demographics.as_mut().unwrap().cpf = plantao_synthetic::cpf_with_check_digits(161_803_398);
    cut_off_and_wait(world).await;
    centro.move_appointment(move_request(&booked, 1, slot(world, 47, 0))).await.unwrap();
    expect_provisional(
        reception.change_appointment_state(state_change_request(&booked, 1, AppointmentState::Arrived)).await,
    );

    let (record_id, reason) = (allergy.record_id.clone(), "engano".to_owned());
    let withdraw = wire::WithdrawRecordRequest { header: None, record_id, seen_version: 1, reason, undo: false };
    centro.withdraw_record(withdraw).await.unwrap();
    let (record_id, reason, document) = (allergy.record_id.clone(), "nova reação".to_owned(), "penicilina".into());
    let amend =
        wire::AmendRecordRequest { header: None, record_id, seen_version: 1, reason, document, authored_ms: None };
    expect_provisional(reception.amend_record(amend).await);

    new_booking(world, patient, slot(world, 41, 0)).await;
    expect_provisional(reception.book(book_request(patient, slot(world, 41, 0))).await);

    centro.register_patient(registered.clone()).await.unwrap();
    let (patient_id, demographics) = (patient.to_wire(), registered.demographics);
    let correction = wire::AmendPatientRequest { header: None, patient_id, seen_version: 1, demographics };
    expect_provisional(reception.amend_patient(correction).await);
    reconnect(world).await;

    let clinician = majority_client(world, CLINICIAN);
    let [arrival, text, twice, cpf] = &pending_items(world, CLINICIAN).await[..] else { panic!("not four items") };
    clinician.resolve_pending(apply_request(arrival)).await.unwrap();
    let now = read_appointment(&centro, &booked).await.unwrap();
    assert_eq!((now.state(), now.slot), (AppointmentState::Arrived, booked.slot));

    clinician.resolve_pending(apply_request(text)).await.unwrap();
    let found = read_record(&centro, &allergy).await.unwrap();
    assert_eq!((found.head.unwrap().withdrawn, found.document), (false, "penicilina".into()));

    let holder = twice.content.clone().unwrap().holder.unwrap();
    assert_eq!(holder.resource.unwrap().kind(), wire::ResourceKind::Patient);

    assert_eq!(open_chart(world, namesake).await.same_cpf_patient_ids, [patient.to_wire()]);
    assert_eq!(open_chart(world, patient).await.same_cpf_patient_ids, [namesake.to_wire()]);
    for item in [twice, cpf] {
        clinician.resolve_pending(discard_request(item)).await.unwrap();
    }
    assert!(open_chart(world, namesake).await.same_cpf_patient_ids.is_empty());
    assert_nothing_pending(world).await;
}

async fn reception_reads_no_note(world: &ClinicFixture) {
    let request = wire::ListPendingRequest { content: true, ..Default::default() };
    let seen = majority_client(world, RECEPTION).list_pending(request).await.unwrap().items;
    assert!(!format!("{seen:?}").contains("texto de"), "reception reads a note: {seen:?}");
}

async fn an_extract_has_the_refused_note(world: &mut ClinicFixture) {
    world.cluster.assert_digests_agree().await;
    world.cluster.stop("cofre").await;
    let (cluster, out) = (&world.cluster, world.cluster.directory().join("extract"));
    let recovery_key = cluster.recovery_key_file();
    let arguments = ["--recovery-file", recovery_key.to_str().unwrap(), "--out", out.to_str().unwrap()];
    let text = output_text(&cluster.run_subcommand("extract", cluster.node("cofre"), &arguments));
    assert!(text.contains("4 open pending items"), "{text}");
    let lines = fs::read_to_string(out.join("pending.ndjson")).unwrap();
    let items: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let request = |topic| &items.iter().find(|item| item["topic"] == topic).unwrap()["requests"][0];
    assert_eq!(request("patient")["name"], "Nome de jardins");
    assert_eq!(fs::read(out.join(request("chart")["path"].as_str().unwrap())).unwrap(), b"texto de jardins");
    world.cluster.start_node("cofre").await;
}

async fn read_patient(world: &ClinicFixture, patient: Id) -> wire::Patient {
    let request = wire::GetPatientRequest { patient_id: patient.to_wire(), ..Default::default() };
    world.client_of("centro").get_patient(request).await.unwrap().patient.unwrap()
}

async fn open_chart(world: &ClinicFixture, patient: Id) -> wire::OpenChartResponse {
    let request = wire::OpenChartRequest { patient_id: patient.to_wire(), ..Default::default() };
    world.client_of("centro").open_chart(request).await.unwrap()
}
