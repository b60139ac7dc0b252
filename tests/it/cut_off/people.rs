//! Who may sign in at a cut-off unit and for how long, and what happens to the work of people who lost their access meanwhile.

use super::files::queue_photograph;
use super::{
    CLINICIAN, CUT_OFF_NODE, MANAGER, apply_request, assert_nothing_pending, cut_links, cut_off_and_wait,
    cut_off_client, discard_request, expect_provisional, majority_client, new_booking, new_patient, note_request,
    pending_items, read_appointment, read_record, reception, reconnect, registration, restart, slot,
    state_change_request, wait_for_outbox, wait_for_provisional_mode,
};
use bytes::Bytes;
use plantao_client::services::{ActingPerson, new_secret};
use plantao_client::{Cluster, Error};
use plantao_proto::provisional::{KEY, OPT_IN};
use plantao_proto::public::v1::session_service_client::SessionServiceClient;
use plantao_proto::public::v1::{self as wire, AppointmentState, PendingTopic, PersonState};
use plantao_test_harness::clinic::gallery::{download_image, read_request, record_image_consent, sample_dicom};
use plantao_test_harness::clinic::world::{ClinicFixture, MINUTE, SOFTWARE, book_request, random_id, refusal_code};
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::probes::raw;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until};
use tonic::{Request, Status};

const PAGE: &str = "rede/web/pagina";
const PASSWORD: &str = "cavalo azul na ponte";

pub(super) async fn work_of_those_who_lost_their_access_is_reviewed(world: &ClinicFixture) {
    const FORMER_CLINICIAN: &str = "jardins/clinician/antigo";
    const FORMER_MANAGER: &str = "rede/manager/antiga";
    let (julia, marcos, patient) = (
        create_receptionist(world, "julia").await,
        create_receptionist(world, "marcos").await,
        new_patient(world).await,
    );
    let booked = new_booking(world, patient, slot(world, 1, 0)).await;
    let agreed = record_image_consent(world, patient).await;
    let (clinician, former_manager) = (cut_off_client(world, FORMER_CLINICIAN), cut_off_client(world, FORMER_MANAGER));
    let (centro, manager) = (world.client_of("centro"), majority_client(world, MANAGER));
    cut_off_and_wait(world).await;
    manager.manage_person(end_access_request(&julia)).await.unwrap();
    revoke(world, FORMER_CLINICIAN).await;
    revoke(world, FORMER_MANAGER).await;

    let reception = session_client(world, &sign_in(world, "julia", PASSWORD).await.unwrap());
    expect_provisional(
        reception.change_appointment_state(state_change_request(&booked, 1, AppointmentState::Cancelled)).await,
    );
    expect_provisional(reception.register_patient(registration(world, random_id(), "Telma Rios")).await);
    let noted = note_request(world, patient, "escrita depois da revogação");
    expect_provisional(clinician.add_record(noted.clone()).await);
    let (image, _) = queue_photograph(world, &clinician, patient, agreed, sample_dicom(1, 9_000)).await;
    expect_provisional(former_manager.manage_person(end_access_request(&marcos)).await);
    assert_eq!(refusal_code(sign_in(world, "marcos", PASSWORD).await), 1801, "the end of an access holds here at once");
    reconnect(world).await;

    assert!(reception.list_patients(wire::ListPatientsRequest::default()).await.is_err());
    assert_eq!(read_appointment(&centro, &booked).await.unwrap().state(), AppointmentState::Booked);
    assert_eq!(person_state(world, &marcos).await, PersonState::Active);
    assert!(download_image(&centro, read_request(image)).await.is_err());
    assert_eq!(read_record(&centro, &noted).await.unwrap().document, noted.document);
    assert_eq!(pending_items(world, "jardins/reception/outra").await, []);

    let items = pending_items(world, MANAGER).await;
    let of = |topic| items.iter().filter(move |item| item.topic() == topic);
    assert_eq!(of(PendingTopic::Review).map(|item| item.count).sum::<u32>(), 2, "{items:?}");
    for topic in [PendingTopic::Booking, PendingTopic::Access] {
        assert_eq!(of(topic).map(|item| item.code).collect::<Vec<_>>(), [1820], "{items:?}");
    }
    for item in items.iter().filter(|item| item.topic() != PendingTopic::File) {
        manager.resolve_pending(apply_request(item)).await.unwrap();
    }
    assert_eq!(read_appointment(&centro, &booked).await.unwrap().state(), AppointmentState::Cancelled);
    assert_eq!(person_state(world, &marcos).await, PersonState::Ended);
    let [file] = &pending_items(world, CLINICIAN).await[..] else { panic!("not one item") };
    assert_eq!((file.topic(), file.code), (PendingTopic::File, 1820));
    cut_off_client(world, CLINICIAN).resolve_pending(discard_request(file)).await.unwrap();
    assert_nothing_pending(world).await;
}

/// The link returns while the patient sits in the waiting room, and their time turns out to be taken.
pub(super) async fn checked_in_patient_stays_accessible_after_a_booking_conflict(world: &ClinicFixture) {
    create_person(world, "lucia", "clinician").await;
    let clinician = session_client(world, &sign_in(world, "lucia", PASSWORD).await.unwrap());
    let minute = jiff::Timestamp::now().as_millisecond() / MINUTE * MINUTE;
    let in_hours = |hours: i64| world.jardins.slot(0, minute + hours * 60 * MINUTE, 15);
    let (waiting, own, distant) = (new_patient(world).await, new_patient(world).await, new_patient(world).await);
    let slots = [in_hours(1), in_hours(2), in_hours(40 * 24)];
    cut_off_and_wait(world).await;
    for slot in &slots {
        new_booking(world, world.patients[0], slot.clone()).await;
    }
    let (reception, booked) =
        (cut_off_client(world, "jardins/reception/julia"), book_request(waiting, slots[0].clone()));
    let version = expect_provisional(reception.book(booked.clone()).await).version;
    expect_provisional(
        reception.change_appointment_state(state_change_request(&booked, version, AppointmentState::Arrived)).await,
    );
    expect_provisional(clinician.book(book_request(own, slots[1].clone())).await);
    expect_provisional(reception.book(book_request(distant, slots[2].clone())).await);
    reconnect(world).await;

    for (patient, is_open) in [(waiting, true), (own, false), (distant, false)] {
        let request = wire::OpenChartRequest { patient_id: patient.to_wire(), ..Default::default() };
        assert_eq!(clinician.open_chart(request).await.is_ok(), is_open);
    }
    let items = pending_items(world, MANAGER).await;
    reception
        .resolve_pending(wire::ResolvePendingRequest { slot: Some(in_hours(3)), ..apply_request(&items[0]) })
        .await
        .unwrap();
    assert_eq!(read_appointment(&reception, &booked).await.unwrap().state(), AppointmentState::Arrived);
    for item in &items[1..] {
        reception.resolve_pending(discard_request(item)).await.unwrap();
    }
    assert_nothing_pending(world).await;
}

pub(super) async fn ten_failed_sign_ins_lock_the_login_across_restarts(world: &mut ClinicFixture) {
    let guessed = create_receptionist(world, "paulo").await;
    create_receptionist(world, "sonia").await;
    cut_off_and_wait(world).await;
    let from_outside = wire::SignInRequest { outside: true, ..sign_in_request("sonia", PASSWORD) };
    assert_eq!(refusal_code(cut_off_client(world, PAGE).sign_in(from_outside).await), 2110);
    let token = sign_in(world, "sonia", PASSWORD).await.unwrap();
    for _ in 0..2 {
        for _ in 0..5 {
            assert_eq!(refusal_code(sign_in(world, "paulo", "uma senha errada").await), 1801);
        }
        restart(world, &[]).await;
        wait_for_provisional_mode(world).await;
    }
    assert_eq!(refusal_code(sign_in(world, "paulo", PASSWORD).await), 1801);
    session_client(world, &token).list_patients(wire::ListPatientsRequest::default()).await.unwrap();

    reconnect(world).await;
    until("the lock to reach the network", || async {
        let now = person_state(world, &guessed).await;
        if now == PersonState::Locked { Ok(()) } else { Err(now) }
    })
    .await;
    let elsewhere =
        majority_client(world, PAGE).acting_for(&ActingPerson::Session { token: &token, unit: CUT_OFF_NODE }).unwrap();
    elsewhere.list_patients(wire::ListPatientsRequest::default()).await.unwrap();
    assert_nothing_pending(world).await;
}

/// This scenario leaves the node cut off.
pub(super) async fn powered_off_time_does_not_count_toward_the_outbox_deadline(world: &mut ClinicFixture) {
    if !has_faketime() {
        return;
    }
    [PAGE, SOFTWARE].into_iter().for_each(|who| world.cluster.reissue_certificate(who, 60));
    create_receptionist(world, "vera").await;
    cut_off_and_wait(world).await;
    restart_with_clock(world, "+780h", &[]).await;
    wait_for_provisional_mode(world).await;
    let reception = session_client(world, &sign_in_later(world, "vera", 30 * 24 + 60).await.unwrap());
    let request = wire::RegisterPatientRequest {
        header: header_later(30 * 24 + 60),
        ..registration(world, random_id(), "Telma Rios")
    };
    expect_provisional(reception.register_patient(request).await);
    // Nobody has checked this node's clock, so a program whose clock is right may write too.
    let request =
        wire::RegisterPatientRequest { header: header_later(0), ..registration(world, random_id(), "Olga Paz") };
    expect_provisional(reception.register_patient(request).await);

    restart_with_clock(world, "+793h", &[]).await;
    let reception = session_client(world, &sign_in_later(world, "vera", 30 * 24 + 73).await.unwrap());
    assert_eq!(refusal_code(reception.get_patient(some_patient(world)).await), 2112);
}

/// This scenario leaves the node cut off.
pub(super) async fn setting_the_clock_back_does_not_extend_the_outbox_deadline(world: &mut ClinicFixture) {
    const SHORT: [&str; 1] = ["outbox.accept_for=8s"];
    if !has_faketime() {
        return;
    }
    create_receptionist(world, "vera").await;
    restart(world, &SHORT).await;
    cut_links(world).await;
    wait_for_provisional_mode(world).await;
    sign_in(world, "vera", PASSWORD).await.unwrap();
    wait_for_outbox(world, "the time to end", DEFAULT_TIMEOUT, |outbox| {
        outbox.overdue && outbox.extension_until_ms == 0
    })
    .await;
    let vera = session_client(world, &sign_in(world, "vera", PASSWORD).await.unwrap());
    assert_eq!(refusal_code(vera.get_patient(some_patient(world)).await), 2112);

    // The node saves its running time every few seconds.
    until("the end to be on the disk", || async {
        let alone_ms = reception(world).get_condition(wire::GetConditionRequest::default()).await.unwrap().lasting_ms;
        if alone_ms > 14_000 { Ok(()) } else { Err(alone_ms) }
    })
    .await;
    restart_with_clock(world, "-60", &SHORT).await;
    let vera = session_client(world, &sign_in(world, "vera", PASSWORD).await.unwrap());
    assert_eq!(refusal_code(vera.get_patient(some_patient(world)).await), 2112);
    assert_eq!(
        refusal_code(reception(world).register_patient(registration(world, random_id(), "Telma Rios")).await),
        2112
    );
}

fn some_patient(world: &ClinicFixture) -> wire::GetPatientRequest {
    wire::GetPatientRequest { patient_id: world.patients[0].to_wire(), ..Default::default() }
}

async fn restart_with_clock(world: &mut ClinicFixture, offset: &str, settings: &[&str]) {
    let (preload, clock) = (format!("LD_PRELOAD={FAKETIME}"), format!("FAKETIME={offset}"));
    world.cluster.set_wrapper(CUT_OFF_NODE, &["env", &preload, &clock, "FAKETIME_DONT_FAKE_MONOTONIC=1"]);
    restart(world, settings).await;
}

/// Creates a receptionist of the cut-off unit, and returns the person's id.
async fn create_receptionist(world: &ClinicFixture, login: &str) -> Bytes {
    create_person(world, login, "reception").await
}

async fn create_person(world: &ClinicFixture, login: &str, role: &str) -> Bytes {
    let request = wire::InvitePersonRequest {
        login: login.to_owned(),
        name: format!("{login} da unidade"),
        role: role.to_owned(),
        unit_ids: vec![world.jardins.unit.to_wire()],
        ..Default::default()
    };
    let invited = majority_client(world, MANAGER).invite(request).await.unwrap();
    let request = wire::EnrolRequest { token: invited.token, password: PASSWORD.to_owned(), ..Default::default() };
    majority_client(world, PAGE).enrol(request).await.unwrap();
    invited.person.id
}

fn sign_in_request(login: &str, password: &str) -> wire::SignInRequest {
    wire::SignInRequest { login: login.to_owned(), password: password.to_owned(), ..Default::default() }
}

async fn sign_in(world: &ClinicFixture, login: &str, password: &str) -> Result<String, Error> {
    cut_off_client(world, PAGE).sign_in(sign_in_request(login, password)).await
}

/// Signs in from a web app whose clock is `hours` ahead, like its node's.
async fn sign_in_later(world: &ClinicFixture, login: &str, hours: i64) -> Result<String, Status> {
    let (certificate, key) = world.cluster.credentials(PAGE);
    let channel = raw::channel_with_certificate(
        &world.cluster,
        &certificate,
        &key,
        &world.cluster.node(CUT_OFF_NODE).public_address(),
    );
    let (header, secret) = (header_later(hours), new_secret().unwrap());
    let mut request = Request::new(wire::SignInRequest { header, secret, ..sign_in_request(login, PASSWORD) });
    request.metadata_mut().insert(KEY, OPT_IN.parse().unwrap());
    Ok(SessionServiceClient::new(channel).sign_in(request).await?.into_inner().token)
}

fn header_later(hours: i64) -> Option<wire::RequestHeader> {
    let not_after_ms = jiff::Timestamp::now().as_millisecond() + (60 * hours + 1) * MINUTE;
    Some(wire::RequestHeader { request_id: random_id().to_wire(), not_after_ms })
}

fn session_client(world: &ClinicFixture, token: &str) -> Cluster {
    cut_off_client(world, PAGE).acting_for(&ActingPerson::Session { token, unit: CUT_OFF_NODE }).unwrap()
}

fn end_access_request(person: &Bytes) -> wire::ManagePersonRequest {
    wire::ManagePersonRequest {
        person_id: person.clone(),
        change: wire::PersonChange::End.into(),
        ..Default::default()
    }
}

async fn person_state(world: &ClinicFixture, person: &Bytes) -> PersonState {
    let people = majority_client(world, MANAGER).list_people(wire::ListPeopleRequest::default()).await.unwrap().people;
    people.iter().find(|one| one.id == person).unwrap().state()
}

async fn revoke(world: &ClinicFixture, who: &str) {
    let issued = world.cluster.ca().issued_certificates().unwrap();
    let certificate = issued.iter().find(|record| record.identity.ends_with(who)).unwrap();
    majority_client(world, "rede/operator/plantao").revoke_certificates(vec![certificate.into()]).await.unwrap();
}
