//! No professional, room or patient is booked twice, through any node and in any unit.

use plantao_client::{Error, Id};
use plantao_proto::public::v1::{MoveAppointmentRequest, ResourceKind, Slot};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, appointments, book_request, refusal_code};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

fn slot_conflict(result: Result<plantao_client::WriteConfirmation, Error>) -> (ResourceKind, Id, Id) {
    match result {
        Err(Error::Refused(refusal)) if refusal.code == 1204 => {
            let held = refusal.slot_conflict.expect("a taken slot names what is held and by whom");
            (held.kind, held.id, held.holder)
        }
        other => panic!("not refused as taken: {other:?}"),
    }
}

pub(crate) async fn a_taken_slot_is_refused_through_every_node(world: &ClinicFixture) {
    let (centro, jardins) = (world.client_of("centro"), world.client_of("jardins"));
    let [anna, bruno, _] = world.patients;
    let unit = world.centro;
    let first = book_request(anna, unit.slot(0, NOON, 30));
    let holder = Id::from_wire(&first.appointment_id).unwrap();
    centro.book(first).await.unwrap();

    let before = world.list_all_data().await;
    let late = NOON + 20 * MINUTE;
    let practitioner = Slot { room_id: unit.rooms[1].to_wire(), ..unit.slot(0, late, 30) };
    let refused = slot_conflict(jardins.book(book_request(bruno, practitioner)).await);
    assert_eq!(refused, (ResourceKind::Practitioner, unit.practitioners[0], holder));
    let room = Slot { practitioner_id: unit.practitioners[1].to_wire(), ..unit.slot(0, late, 30) };
    let refused = slot_conflict(jardins.book(book_request(bruno, room)).await);
    assert_eq!(refused, (ResourceKind::Room, unit.rooms[0], holder));
    // A patient can be in only one place at a time, even with another unit, professional and room.
    let refused = slot_conflict(jardins.book(book_request(anna, world.jardins.slot(0, late, 30))).await);
    assert_eq!(refused, (ResourceKind::Patient, anna, holder));
    assert_eq!(world.list_all_data().await, before, "a refusal changed something");

    // Intervals are half-open, so a booking may begin when another ends.
    jardins.book(book_request(anna, unit.slot(0, NOON + 30 * MINUTE, 30))).await.unwrap();
    jardins.book(book_request(anna, unit.slot(0, NOON - 30 * MINUTE, 30))).await.unwrap();
}

pub(crate) async fn exactly_one_concurrent_booking_wins_a_slot(world: &ClinicFixture) {
    let clients = Arc::new([world.client_of("centro"), world.client_of("jardins")]);
    let start = NOON + DAY;
    let mut wishes = tokio::task::JoinSet::new();
    for n in 0..24 {
        let (clients, request) =
            (Arc::clone(&clients), book_request(world.patients[n % 3], world.centro.slot(1, start, 30)));
        wishes.spawn(async move { clients[n % 2].book(request).await });
    }
    let mut confirmed = 0;
    while let Some(result) = wishes.join_next().await {
        match result.unwrap() {
            Ok(_) => confirmed += 1,
            refused => drop(slot_conflict(refused)),
        }
    }
    assert_eq!(confirmed, 1);
    let there = appointments(&clients[1], world.centro.unit).await;
    let at_that_time = there.iter().filter(|one| one.slot.as_ref().is_some_and(|slot| slot.start_ms == start));
    assert_eq!(at_that_time.count(), 1);
}

pub(crate) async fn an_encaixe_needs_a_right_and_a_reason_and_never_doubles_a_patient(world: &ClinicFixture) {
    let start = NOON + 2 * DAY;
    let [anna, bruno, caio] = world.patients;
    world.client_of("centro").book(book_request(anna, world.centro.slot(0, start, 30))).await.unwrap();
    let manager = world.cluster.client("centro/manager/gerencia", &["jardins"]);
    let reception = world.cluster.client("centro/reception/balcao", &["jardins"]);
    let wish = |patient, reason: &str| {
        let mut request = book_request(patient, world.centro.slot(0, start, 30));
        request.encaixe_reason = reason.to_owned();
        request
    };
    let before = world.list_all_data().await;
    assert_eq!(refusal_code(reception.book(wish(bruno, "dor aguda")).await), 1001);
    // No program may overbook on its own authority.
    assert_eq!(refusal_code(world.client_of("centro").book(wish(bruno, "dor aguda")).await), 1001);
    let (resource, ..) = slot_conflict(manager.book(wish(anna, "retorno")).await);
    assert_eq!(resource, ResourceKind::Patient);
    assert_eq!(world.list_all_data().await, before, "a refusal changed something");
    manager.book(wish(bruno, "dor aguda")).await.unwrap();
    // A booking that overlaps an overbooking (encaixe) must be an overbooking too.
    slot_conflict(world.client_of("centro").book(book_request(caio, world.centro.slot(0, start, 30))).await);
}

pub(crate) async fn change_based_on_an_outdated_version_is_refused(world: &ClinicFixture) {
    let start = NOON + 3 * DAY;
    let (centro, jardins) = (world.client_of("centro"), world.client_of("jardins"));
    let request = book_request(world.patients[0], world.centro.slot(0, start, 30));
    let appointment = request.appointment_id.clone();
    let booked = centro.book(request).await.unwrap();
    assert_eq!(booked.version, 1);
    let to = |seen_version, hour: i64| MoveAppointmentRequest {
        header: None,
        appointment_id: appointment.clone(),
        seen_version,
        slot: Some(world.centro.slot(0, start + hour * 60 * MINUTE, 30)),
        encaixe_reason: String::new(),
    };
    assert_eq!(jardins.move_appointment(to(1, 1)).await.unwrap().version, 2);
    let before = world.list_all_data().await;
    match centro.move_appointment(to(1, 2)).await {
        Err(Error::Refused(refusal)) => {
            assert_eq!((refusal.code, refusal.current_version), (1203, Some(2)));
            assert!(!refusal.help.is_empty());
        }
        other => panic!("not refused: {other:?}"),
    }
    assert_eq!(world.list_all_data().await, before, "a refusal changed something");
}

/// A booking that keeps moving between a short and a long slot must appear exactly once in each page of the agenda. A page that
/// was read at several moments would show it twice, or not at all.
pub(crate) async fn agenda_page_is_a_consistent_snapshot(world: &ClinicFixture) {
    let (centro, jardins) = (world.client_of("centro"), world.client_of("jardins"));
    let (start, unit) = (NOON + 5 * DAY, world.centro.unit);
    for nth in 0..20 {
        centro
            .book(book_request(world.patients[1], world.centro.slot(0, start + nth * 30 * MINUTE, 30)))
            .await
            .unwrap();
    }
    let request = book_request(world.patients[2], world.centro.slot(1, start, 30));
    let moved = request.appointment_id.clone();
    centro.book(request).await.unwrap();
    let over = Arc::new(AtomicBool::new(false));
    let mut readers = tokio::task::JoinSet::new();
    for _ in 0..4 {
        let (centro, moved, over) = (centro.clone(), moved.clone(), Arc::clone(&over));
        readers.spawn(async move {
            while !over.load(Ordering::Relaxed) {
                let page = appointments(&centro, unit).await;
                let shown: Vec<_> = page.iter().filter(|one| one.id == moved).map(|one| one.slot.clone()).collect();
                assert_eq!(shown.len(), 1, "{shown:?}");
            }
        });
    }
    for nth in 0_i64..80 {
        // Alternately early and short, and late and long.
        let (after, minutes) = if nth % 2 == 0 { (4 * 60, 300) } else { (0, 30) };
        let request = MoveAppointmentRequest {
            header: None,
            appointment_id: moved.clone(),
            seen_version: u32::try_from(nth).unwrap() + 1,
            slot: Some(world.centro.slot(1, start + after * MINUTE, minutes)),
            encaixe_reason: String::new(),
        };
        jardins.move_appointment(request).await.unwrap();
    }
    over.store(true, Ordering::Relaxed);
    while let Some(ended) = readers.join_next().await {
        ended.unwrap();
    }
}
