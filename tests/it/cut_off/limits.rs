//! The limits of provisional work, and its latency as the outbox grows.

use super::{
    CUT_OFF_NODE, assert_nothing_pending, assert_results, cut_links, cut_off_and_wait, new_patient, print_measurement,
    reception, reconnect, restart, slot, wait_for_provisional_mode, with_short_timeout,
};
use plantao_client::{Cluster, Error, Id};
use plantao_proto::admin::v1::OutboxState;
use plantao_proto::public::v1::{self as wire, ResultState};
use plantao_test_harness::benchmark::workload_size;
use plantao_test_harness::clinic::world::{ClinicFixture, book_request};
use std::ops::Range;
use std::time::{Duration, Instant};

/// The number of bookings in each latency measurement.
const SAMPLE: usize = 100;

pub(super) async fn outbox_keeps_its_latency_until_full_and_then_refuses(world: &mut ClinicFixture) {
    let most = workload_size(4 * SAMPLE, 20_000);
    let (half, setting) = (most / 2, format!("outbox.requests_max={most}"));
    restart(world, &[&setting]).await;
    let (patient, reception) = (new_patient(world).await, reception(world));
    let ordinary =
        book_slots(world, &world.client_of(CUT_OFF_NODE), patient, most + 1..most + 1 + SAMPLE, &mut Vec::new()).await;
    print_measurement(&format!("an ordinary booking: {ordinary}"));

    cut_off_and_wait(world).await;
    let mut requests = Vec::new();
    let empty = book_slots(world, &reception, patient, 0..SAMPLE, &mut requests).await;
    print_measurement(&format!("a provisional booking, the outbox empty: {empty}"));
    book_slots(world, &reception, patient, SAMPLE..half, &mut requests).await;
    let began = Instant::now();
    restart(world, &[&setting]).await;
    let started = began.elapsed();
    wait_for_provisional_mode(world).await;
    book_slots(world, &reception, patient, half..half + 1, &mut requests).await;
    print_measurement(&format!(
        "a start with {half} waiting: ready after {started:.1?}, booked after {:.1?}",
        began.elapsed()
    ));
    let loaded = book_slots(world, &reception, patient, half + 1..half + 1 + SAMPLE, &mut requests).await;
    print_measurement(&format!("a provisional booking, {half} waiting: {loaded}"));
    book_slots(world, &reception, patient, half + 1 + SAMPLE..most, &mut requests).await;

    let refused = reception.book(book_request(patient, slot(world, 1, most))).await.unwrap_err();
    assert!(refused.code() == Some(2111) && refused.unknown_outcome_request_id().is_none(), "{refused}");
    let outbox = world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap();
    assert_eq!((outbox.state(), outbox.requests as usize), (OutboxState::Full, most));
    let warnings = world.cluster.status(CUT_OFF_NODE).await.unwrap().warnings;
    assert!(warnings.iter().any(|warning| warning.code == 2123), "{warnings:?}");
    let memory = world.cluster.node(CUT_OFF_NODE).resident_bytes().unwrap() >> 20;
    print_measurement(&format!(
        "{most} requests took {memory} MiB with the node, and {:.1?} to deliver",
        reconnect(world).await
    ));
    assert_results(world, &requests, ResultState::Confirmed).await;
    assert_nothing_pending(world).await;
}

/// Books one slot after another. Adds their ids to `requests`, and returns a summary of their latency.
async fn book_slots(
    world: &ClinicFixture,
    reception: &Cluster,
    patient: Id,
    slots: Range<usize>,
    requests: &mut Vec<Id>,
) -> String {
    let mut times = Vec::<Duration>::new();
    for nth in slots {
        let began = Instant::now();
        requests.push(reception.book(book_request(patient, slot(world, 1, nth))).await.unwrap().request_id);
        times.push(began.elapsed());
    }
    times.sort();
    format!("median {:.1?}, slowest {:.1?}", times[times.len() / 2], times[times.len() - 1])
}

pub(super) async fn opted_in_write_fails_normally_while_the_outbox_is_off(world: &ClinicFixture) {
    let (patient, reception) = (new_patient(world).await, reception(world));
    cut_links(world).await;
    // The last try begins well after `outbox.after`.
    for nth in 0..4 {
        let refused =
            with_short_timeout(&reception).book(book_request(patient, slot(world, 1, nth))).await.unwrap_err();
        assert!(matches!(refused, Error::Unavailable(_) | Error::Unknown { .. }), "{refused}");
        assert!(!matches!(refused.code(), Some(2110..=2112)), "{refused}");
    }
    let outbox = world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap();
    assert_eq!((outbox.state(), outbox.requests), (OutboxState::TurnedOff, 0));
    assert_eq!(reception.get_condition(wire::GetConditionRequest::default()).await.unwrap().outbox, None);
}
