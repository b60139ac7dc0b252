//! Every provisional request is applied once, in order.

use super::{
    CUT_OFF_NODE, OTHERS, assert_nothing_pending, assert_results, audit_trail, cut_off_and_wait, expect_provisional,
    move_request, new_booking, new_patient, note_request, print_measurement, read_appointment, read_record, reception,
    reconnect, registration, request_results, set_round_trip, slot, state_change_request,
};
use crate::cluster::server::move_leadership_to;
use plantao_client::Id;
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1::{self as wire, AppointmentState, ResultState};
use plantao_test_harness::benchmark::{assert_benchmark_time, workload_size};
use plantao_test_harness::clinic::world::{ClinicFixture, book_request, random_id, refusal_code};
use plantao_test_harness::wait::until;
use std::collections::BTreeSet;
use std::time::Duration;

/// A form that was opened without internet is sent after the link is back.
pub(super) async fn a_provisional_version_is_valid_after_its_delivery(world: &ClinicFixture) {
    let (patient, reception) = (new_patient(world).await, reception(world));
    cut_off_and_wait(world).await;
    let booked = book_request(patient, slot(world, 2, 0));
    let seen_version = expect_provisional(reception.book(booked.clone()).await).version;
    reconnect(world).await;

    let moved = reception.move_appointment(move_request(&booked, seen_version, slot(world, 2, 1))).await.unwrap();
    assert_eq!((moved.is_provisional, moved.version), (false, 2));
    let stale = reception
        .change_appointment_state(state_change_request(&booked, seen_version, AppointmentState::Cancelled))
        .await;
    assert_eq!(refusal_code(stale), 1203);
}

/// The links are cut while the leader's response travels to the cut-off node. The client's retry then enters the outbox.
pub(super) async fn write_whose_response_is_lost_takes_effect_once(world: &ClinicFixture) {
    let (patient, centro) = (new_patient(world).await, world.client_of("centro"));
    let (booked, request) = until("a cut between a commit and its answer", || lose_a_response(world, patient)).await;
    // After a further move, the rows no longer show that the first move happened.
    centro.move_appointment(move_request(&booked, 2, slot(world, 3, 0))).await.unwrap();
    assert_results(world, &[request], ResultState::Waiting).await;
    reconnect(world).await;

    let result = &request_results(world, &[request]).await[0];
    assert_eq!((result.state(), result.version), (ResultState::Confirmed, 2), "{result:?}");
    let now = read_appointment(&centro, &booked).await.unwrap();
    assert_eq!((now.version, now.slot), (3, Some(slot(world, 3, 0))));
    assert_eq!(
        audit_trail(world, patient).await.iter().filter(|entry| entry.request_id == request.to_wire()).count(),
        1
    );
    assert_nothing_pending(world).await;
}

/// Returns a booking, and the id of a move that the cluster has committed while the cut-off node holds it as provisional. On a
/// busy machine the cut can come too early or too late; the function then restores the links and fails.
async fn lose_a_response(world: &ClinicFixture, patient: Id) -> Result<(wire::BookRequest, Id), &'static str> {
    let (reception, centro) = (reception(world), world.client_of("centro"));
    let booked = new_booking(world, patient, slot(world, 3, 1)).await;
    move_leadership_to(&world.cluster, "centro").await;
    set_round_trip(world, Duration::from_millis(400));
    read_appointment(&world.client_of(CUT_OFF_NODE), &booked).await.unwrap();
    let cut_after_the_commit = async {
        until("the commit", || async {
            let version = read_appointment(&centro, &booked).await.unwrap().version;
            if version == 2 { Ok(()) } else { Err(version) }
        })
        .await;
        OTHERS.iter().for_each(|other| world.cluster.links().cut(CUT_OFF_NODE, other));
    };
    let (answer, ()) =
        tokio::join!(reception.move_appointment(move_request(&booked, 1, slot(world, 3, 2))), cut_after_the_commit);
    set_round_trip(world, Duration::ZERO);

    let written = answer.unwrap();
    let entries = audit_trail(world, patient).await;
    let was_ordinary = entries.iter().any(|it| it.request_id == written.request_id.to_wire() && it.made_ms == 0);
    if written.is_provisional && was_ordinary {
        return Ok((booked, written.request_id));
    }
    reconnect(world).await;
    centro.change_appointment_state(state_change_request(&booked, 2, AppointmentState::Cancelled)).await.unwrap();
    Err("the cut missed the answer")
}

/// The first attempt goes through the other unit, and the cluster drops its stored outcome before the outbox is delivered.
pub(super) async fn write_whose_stored_outcome_expired_is_not_applied_twice(world: &ClinicFixture) {
    const WRITES: usize = 50;
    let (patient, reception, centro) = (new_patient(world).await, reception(world), world.client_of("centro"));
    let mut bookings = Vec::new();
    for nth in 0..WRITES {
        bookings.push(new_booking(world, patient, slot(world, 4, nth)).await);
    }
    cut_off_and_wait(world).await;
    let short_lived = centro.with_policy(RetryPolicy { write_lifetime: Duration::from_secs(4), ..Default::default() });
    let (mut requests, mut last) = (Vec::new(), wire::MoveAppointmentRequest::default());
    for (nth, booked) in bookings.iter().enumerate() {
        let header = Some(short_lived.new_header().unwrap());
        last = wire::MoveAppointmentRequest { header, ..move_request(booked, 1, slot(world, 5, nth)) };
        centro.move_appointment(last.clone()).await.unwrap();
        requests.push(expect_provisional(reception.move_appointment(last.clone()).await).request_id);
        // After a further move, the rows no longer show that the first move happened.
        centro.move_appointment(move_request(booked, 2, slot(world, 6, nth))).await.unwrap();
    }
    // The cluster drops stored outcomes only when it applies new log entries.
    until("the network to forget the last answer", || async {
        for _ in 0..8 {
            centro.add_record(world.record_request(random_id(), world.patients[0])).await.unwrap();
        }
        match centro.move_appointment(last.clone()).await {
            Err(error) if error.code() == Some(1101) => Ok(()),
            other => Err(other),
        }
    })
    .await;
    reconnect(world).await;

    for result in request_results(world, &requests).await {
        assert_eq!((result.state(), result.version), (ResultState::Confirmed, 2), "{result:?}");
    }
    for (nth, booked) in bookings.iter().enumerate() {
        let now = read_appointment(&centro, booked).await.unwrap();
        assert_eq!((now.version, now.slot), (3, Some(slot(world, 6, nth))));
    }
    assert_nothing_pending(world).await;
}

pub(super) async fn mixed_requests_cross_a_slow_link(world: &ClinicFixture) {
    const REQUESTS_OF_A_VISIT: usize = 5;
    let (count, reception, centro) = (workload_size(50, 1_000), reception(world), world.client_of("centro"));
    cut_off_and_wait(world).await;
    let mut visits = Vec::new();
    for nth in 0..count / REQUESTS_OF_A_VISIT {
        let patient = random_id();
        let (booked, noted) =
            (book_request(patient, slot(world, 10, nth)), note_request(world, patient, &format!("visita {nth}")));
        let registered =
            expect_provisional(reception.register_patient(registration(world, patient, "Ivo Nogueira")).await);
        let first = expect_provisional(reception.book(booked.clone()).await);
        let moved = expect_provisional(
            reception.move_appointment(move_request(&booked, first.version, slot(world, 20, nth))).await,
        );
        let arrival = state_change_request(&booked, moved.version, AppointmentState::Arrived);
        let arrived = expect_provisional(reception.change_appointment_state(arrival).await);
        let written = expect_provisional(reception.add_record(noted.clone()).await);
        let requests = [registered, first, moved, arrived, written].map(|written| written.request_id);
        visits.push((patient, booked, noted, requests));
    }
    set_round_trip(world, Duration::from_millis(50));
    let took = reconnect(world).await;
    print_measurement(&format!("{count} mixed requests crossed a link of 50 ms in {took:.1?}"));
    assert_benchmark_time("the delivery", took, Duration::from_secs(180));
    set_round_trip(world, Duration::ZERO);

    for (patient, booked, noted, requests) in &visits {
        assert_results(world, requests, ResultState::Confirmed).await;
        let sent: BTreeSet<_> = requests.iter().map(|request| request.to_wire()).collect();
        let mut entries = audit_trail(world, *patient).await;
        // An attempt may arrive just after it expires. That refusal is not final, and the node retries.
        entries.retain(|entry| sent.contains(&entry.request_id) && entry.refusal != 1101);
        let order: Vec<_> = entries.iter().map(|entry| entry.request_id.clone()).collect();
        assert_eq!(order, requests.map(|request| request.to_wire()), "{entries:?}");
        assert!(entries.iter().all(|entry| entry.made_ms > 0 && entry.refusal == 0), "{entries:?}");
        let now = read_appointment(&centro, booked).await.unwrap();
        assert_eq!((now.version, now.state()), (3, AppointmentState::Arrived));
        assert_eq!(read_record(&centro, noted).await.unwrap().document, noted.document);
    }
    assert_nothing_pending(world).await;
}
