//! Every provisional request is applied once, in order.

use super::{
    appointment, assert_nothing_pending, assert_results, changing, cut, delay, desk, moving, new_booking, new_patient,
    note, provisional, reconnect, record, registration, report, results, size, slot, trail,
};
use crate::world::{World, booking, code, id};
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1::{self as wire, AppointmentState, ResultState};
use plantao_tests::wait::until;
use std::collections::BTreeSet;
use std::time::Duration;

/// A form that was opened without internet is sent after the link is back.
pub(super) async fn a_provisional_version_is_valid_after_its_delivery(world: &World) {
    let (patient, desk) = (new_patient(world).await, desk(world));
    cut(world).await;
    let booked = booking(patient, slot(world, 2, 0));
    let seen = provisional(desk.book(booked.clone()).await).version;
    reconnect(world).await;

    let moved = desk.move_appointment(moving(&booked, seen, slot(world, 2, 1))).await.unwrap();
    assert_eq!((moved.is_provisional, moved.version), (false, 2));
    let stale = desk.change_appointment_state(changing(&booked, seen, AppointmentState::Cancelled)).await;
    assert_eq!(code(stale), 1203);
}

/// The first try goes through the other unit, so the island knows as little of it as if its answer had been lost.
pub(super) async fn a_write_whose_answer_was_lost_is_not_repeated(world: &World) {
    const WRITES: usize = 50;
    let (patient, desk, centro) = (new_patient(world).await, desk(world), world.through("centro"));
    let mut bookings = Vec::new();
    for nth in 0..WRITES {
        bookings.push(new_booking(world, patient, slot(world, 4, nth)).await);
    }
    cut(world).await;
    let short_lived = centro.with_policy(RetryPolicy { write_lifetime: Duration::from_secs(4), ..Default::default() });
    let (mut requests, mut last) = (Vec::new(), wire::MoveAppointmentRequest::default());
    for (nth, booked) in bookings.iter().enumerate() {
        let header = Some(short_lived.new_header().unwrap());
        last = wire::MoveAppointmentRequest { header, ..moving(booked, 1, slot(world, 5, nth)) };
        centro.move_appointment(last.clone()).await.unwrap();
        requests.push(provisional(desk.move_appointment(last.clone()).await).request_id);
        // With a further move, the rows no longer show that the first one was done.
        centro.move_appointment(moving(booked, 2, slot(world, 6, nth))).await.unwrap();
    }
    // Only entries of the log make the network forget its answers.
    until("the network to forget the last answer", || async {
        for _ in 0..8 {
            centro.add_record(world.record(id(), world.patients[0])).await.unwrap();
        }
        match centro.move_appointment(last.clone()).await {
            Err(error) if error.code() == Some(1101) => Ok(()),
            other => Err(other),
        }
    })
    .await;
    reconnect(world).await;

    for result in results(world, &requests).await {
        assert_eq!((result.state(), result.version), (ResultState::Confirmed, 2), "{result:?}");
    }
    for (nth, booked) in bookings.iter().enumerate() {
        let now = appointment(&centro, booked).await.unwrap();
        assert_eq!((now.version, now.slot), (3, Some(slot(world, 6, nth))));
    }
    assert_nothing_pending(world).await;
}

pub(super) async fn mixed_requests_cross_a_slow_link(world: &World) {
    const REQUESTS_OF_A_VISIT: usize = 5;
    let (count, desk, centro) = (size(50, 1_000), desk(world), world.through("centro"));
    cut(world).await;
    let mut visits = Vec::new();
    for nth in 0..count / REQUESTS_OF_A_VISIT {
        let patient = id();
        let (booked, noted) = (booking(patient, slot(world, 10, nth)), note(world, patient, &format!("visita {nth}")));
        let registered = provisional(desk.register_patient(registration(world, patient, "Ivo Nogueira")).await);
        let first = provisional(desk.book(booked.clone()).await);
        let moved = provisional(desk.move_appointment(moving(&booked, first.version, slot(world, 20, nth))).await);
        let arrival = changing(&booked, moved.version, AppointmentState::Arrived);
        let arrived = provisional(desk.change_appointment_state(arrival).await);
        let written = provisional(desk.add_record(noted.clone()).await);
        let requests = [registered, first, moved, arrived, written].map(|written| written.request_id);
        visits.push((patient, booked, noted, requests));
    }
    delay(world, Duration::from_millis(50));
    let took = reconnect(world).await;
    report(&format!("{count} mixed requests crossed a link of 50 ms in {took:.1?}"));
    assert!(took < Duration::from_secs(180), "{took:?}");
    delay(world, Duration::ZERO);

    for (patient, booked, noted, requests) in &visits {
        assert_results(world, requests, ResultState::Confirmed).await;
        let sent: BTreeSet<_> = requests.iter().map(|request| request.to_wire()).collect();
        let mut entries = trail(world, *patient).await;
        // A try may arrive just after its time limit. That is no decision, and the node tries again.
        entries.retain(|entry| sent.contains(&entry.request_id) && entry.refusal != 1101);
        let order: Vec<_> = entries.iter().map(|entry| entry.request_id.clone()).collect();
        assert_eq!(order, requests.map(|request| request.to_wire()), "{entries:?}");
        assert!(entries.iter().all(|entry| entry.made_ms > 0 && entry.refusal == 0), "{entries:?}");
        let now = appointment(&centro, booked).await.unwrap();
        assert_eq!((now.version, now.state()), (3, AppointmentState::Arrived));
        assert_eq!(record(&centro, noted).await.unwrap().document, noted.document);
    }
    assert_nothing_pending(world).await;
}
