//! Who notices that a unit is cut off, how soon, and who notices nothing.

use super::{
    CUT_OFF_NODE, assert_nothing_pending, assert_results, cut_off_and_wait, cut_off_client, expect_provisional,
    new_patient, print_measurement, read_appointment, reception, reconnect, slot, with_short_timeout,
};
use crate::cluster::faults::remove_root_slot;
use crate::cluster::server::move_leadership_to;
use plantao_client::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_proto::public::v1::{self as wire, ResultState};
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::clinic::world::{ClinicFixture, NOON, book_request, random_id, refusal_code};
use plantao_test_harness::wait::until;
use std::time::{Duration, Instant};

const NOTICED_WITHIN: Duration = Duration::from_secs(15);

pub(super) async fn cut_off_node_takes_writes_and_peers_warn_within_15_seconds(world: &ClinicFixture) {
    let (patient, other) = (new_patient(world).await, world.client_of("centro").accepting_provisional());
    let silent_units = async |slot: wire::Slot| {
        other.find_silent_units(wire::FindSilentUnitsRequest { slot: Some(slot) }).await.unwrap().units
    };
    for (day, leader) in [(1, "centro"), (2, CUT_OFF_NODE)] {
        move_leadership_to(&world.cluster, leader).await;
        until("no unit to be silent", || async {
            let units = silent_units(slot(world, day, 0)).await;
            if units.is_empty() { Ok(()) } else { Err(units) }
        })
        .await;
        let began = Instant::now();
        cut_off_and_wait(world).await;
        let booked = book_request(patient, slot(world, day, 0));
        let written = expect_provisional(reception(world).book(booked.clone()).await);
        let seen = read_appointment(&cut_off_client(world, "jardins/reception/julia"), &booked).await.unwrap();
        assert_eq!(seen.version, written.version, "a second desk sees it with its first read");
        let worked = began.elapsed();

        let silent = until("the warning", || async { silent_units(slot(world, day, 1)).await.pop().ok_or(()) }).await;
        assert_eq!(silent.unit_id, world.jardins.unit.to_wire());
        let warned = began.elapsed();
        print_measurement(&format!(
            "{leader} led: booked after {worked:.1?}, the other unit was warned after {warned:.1?}"
        ));
        assert_benchmark_time("the warning", warned, NOTICED_WITHIN);
        assert_eq!(silent_units(world.centro.slot(0, NOON, 15)).await, []);
        let confirmed = other.book(book_request(patient, slot(world, day, 1))).await.unwrap();
        assert!(confirmed.unit_is_silent && !confirmed.is_provisional, "{confirmed:?}");

        assert_results(world, &[written.request_id], ResultState::Waiting).await;
        reconnect(world).await;
        assert_results(world, &[written.request_id], ResultState::Confirmed).await;
        assert_eq!(read_appointment(&other, &booked).await.unwrap().version, 1);
    }
    assert_nothing_pending(world).await;
}

pub(super) async fn callers_who_do_not_opt_in_see_no_provisional_work(world: &ClinicFixture) {
    let patient = patient_without_namesake(world).await;
    cut_off_and_wait(world).await;
    let (reception, plain) = (reception(world), with_short_timeout(&world.client_of(CUT_OFF_NODE)));
    let booked = book_request(patient, slot(world, 1, 0));
    expect_provisional(reception.book(booked.clone()).await);
    for (reader, kind) in [(&reception, wire::GapKind::CutOff), (&world.client_of("centro"), wire::GapKind::SilentUnit)]
    {
        until("a chart to say what it may lack", || async {
            let request = wire::ListRecordsRequest { patient_id: patient.to_wire(), ..Default::default() };
            let gaps = reader.list_records(request).await.unwrap().gaps;
            if gaps.iter().map(wire::Gap::kind).eq([kind]) { Ok(()) } else { Err(gaps) }
        })
        .await;
    }

    let read =
        |read| wire::GetAppointmentRequest { read, appointment_id: booked.appointment_id.clone(), content: false };
    assert!(reception.get_appointment(read(Some(LOCAL))).await.unwrap().as_of.unwrap().provisional);
    assert!(matches!(plain.get_appointment(read(Some(LOCAL))).await, Err(Error::NotFound(_))));
    assert!(matches!(plain.get_appointment(read(None)).await, Err(Error::Unavailable(_))));
    assert!(with_short_timeout(&reception).get_appointment(read(Some(LINEARIZABLE))).await.is_err());
    let refused = plain.book(book_request(patient, slot(world, 1, 1))).await.unwrap_err();
    assert!(matches!(refused, Error::Unavailable(_) | Error::Unknown { .. }), "{refused}");
    assert!(!matches!(refused.code(), Some(2110..=2112)), "{refused}");

    // The forecast applies the real rules, and accepts only commands that may be provisional.
    let taken = reception.book(book_request(world.patients[0], slot(world, 1, 0))).await;
    assert!(matches!(&taken, Err(Error::Refused(it)) if it.code == 1204 && it.is_provisional), "{taken:?}");
    assert_eq!(refusal_code(reception.book(book_request(patient, world.centro.slot(0, NOON, 15))).await), 2110);
    let room = wire::Room {
        id: random_id().to_wire(),
        unit_id: world.jardins.unit.to_wire(),
        name: "Anexo".to_owned(),
        ..Default::default()
    };
    assert_eq!(
        refusal_code(reception.register_room(wire::RegisterRoomRequest { header: None, room: Some(room) }).await),
        2110
    );
    assert_eq!(world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap().requests, 1);

    reconnect(world).await;
    assert!(!reception.book(book_request(patient, slot(world, 1, 2))).await.unwrap().is_provisional);
    assert_nothing_pending(world).await;
}

pub(super) async fn charts_warn_while_a_reachable_unit_cannot_deliver_its_outbox(world: &mut ClinicFixture) {
    let patient = patient_without_namesake(world).await;
    let charts_show = async |world: &ClinicFixture, expected: &[wire::GapKind]| {
        until("a chart to say what it may lack", || async {
            let request = wire::ListRecordsRequest { patient_id: patient.to_wire(), ..Default::default() };
            let gaps = world.client_of("centro").list_records(request).await.map_err(|error| error.to_string())?.gaps;
            if gaps.iter().map(wire::Gap::kind).eq(expected.to_vec()) { Ok(()) } else { Err(format!("{gaps:?}")) }
        })
        .await;
    };
    cut_off_and_wait(world).await;
    expect_provisional(reception(world).book(book_request(patient, slot(world, 3, 0))).await);
    world.cluster.stop(CUT_OFF_NODE).await;
    let config = world.cluster.node(CUT_OFF_NODE).config_file().to_owned();
    let whole = remove_root_slot(&config);
    world.cluster.links().restore_all();
    world.cluster.start_node(CUT_OFF_NODE).await;
    charts_show(world, &[wire::GapKind::Undelivered]).await;

    world.cluster.stop(CUT_OFF_NODE).await;
    std::fs::write(&config, whole).unwrap();
    world.cluster.start_node(CUT_OFF_NODE).await;
    reconnect(world).await;
    charts_show(world, &[]).await;
}

/// Registers a patient with a unique name, because a namesake would add one more gap warning to the chart.
async fn patient_without_namesake(world: &ClinicFixture) -> plantao_client::Id {
    let patient = random_id();
    world
        .client_of("centro")
        .register_patient(super::registration(world, patient, "Perpétua Valadares"))
        .await
        .unwrap();
    patient
}
