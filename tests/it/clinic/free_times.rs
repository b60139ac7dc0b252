//! The free times that a node offers are exactly those that it would book, and every change of the agenda respects blocked times.

use plantao_client::{Cluster, Id};
use plantao_proto::public::v1::{self, AppointmentState, ResourceKind, Slot};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, UnitFixture, book_request, random_id};

/// All random times and lengths are multiples of a quarter of an hour, so trying each quarter finds every free time.
const QUARTER: i64 = 15 * MINUTE;
const QUARTERS: i64 = 16;

struct TestRng {
    state: u64,
}

impl TestRng {
    fn next_below(&mut self, end: usize) -> usize {
        self.state = self.state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.state >> 33) as usize % end
    }

    /// Draws a slot with any professional, in a room of this unit.
    fn random_slot(&mut self, places: &[UnitFixture], unit: usize, opens_ms: i64) -> Slot {
        let (start_ms, minutes) =
            (opens_ms + self.next_below(14) as i64 * QUARTER, 15 + 15 * self.next_below(5) as i64);
        let practitioner_id = places[self.next_below(3)].practitioners[0].to_wire();
        Slot { practitioner_id, ..places[unit].slot(self.next_below(2), start_ms, minutes) }
    }
}

fn block(kind: ResourceKind, slot: &Slot) -> v1::Block {
    let of = if kind == ResourceKind::Room { &slot.room_id } else { &slot.practitioner_id };
    let resource = Some(v1::Resource { kind: kind.into(), id: of.clone() });
    v1::Block {
        id: random_id().to_wire(),
        resource,
        start_ms: slot.start_ms,
        end_ms: slot.end_ms,
        reason: "Férias".into(),
    }
}

async fn add_block(cluster: &Cluster, block: v1::Block) {
    let request = v1::BlockTimeRequest { block: Some(block), keep_bookings: true, ..Default::default() };
    cluster.block_time(request).await.unwrap();
}

async fn change_state(cluster: &Cluster, appointment_id: bytes::Bytes, seen_version: u32, state: AppointmentState) {
    let request =
        v1::ChangeAppointmentStateRequest { appointment_id, seen_version, state: state.into(), ..Default::default() };
    cluster.change_appointment_state(request).await.unwrap();
}

async fn can_book(reception: &Cluster, patient: Id, slot: Slot) -> bool {
    let request = book_request(patient, slot);
    match reception.book(request.clone()).await {
        Ok(_) => change_state(reception, request.appointment_id, 1, AppointmentState::Cancelled).await,
        Err(refusal) if refusal.code() == Some(1204) => return false,
        Err(other) => panic!("{other}"),
    }
    true
}

#[tokio::test(flavor = "multi_thread")]
async fn every_offered_time_can_be_booked_and_no_free_time_is_hidden() {
    let world = ClinicFixture::start(&[]).await;
    let software = world.client_of("centro");
    let places = [world.centro, world.jardins, UnitFixture::register(&software, "moema").await];
    let receptions = ["centro/reception/a", "jardins/reception/b", "moema/reception/c", "rede/integration/d"];
    let (mut offered, mut full) = (0, 0);
    for seed in 1..=12 {
        let (mut rng, from_ms) = (TestRng { state: seed }, NOON + seed as i64 * DAY);
        for nth in 0..2 * seed {
            let unit = rng.next_below(3);
            let slot = rng.random_slot(&places, unit, from_ms);
            match nth % 5 {
                3 => add_block(&software, block(ResourceKind::Practitioner, &slot)).await,
                4 => add_block(&software, block(ResourceKind::Room, &slot)).await,
                _ => drop(software.book(book_request(world.patients[rng.next_below(3)], slot)).await),
            }
        }
        let (unit, patient, to_ms) =
            (rng.next_below(3), world.patients[rng.next_below(3)], from_ms + QUARTERS * QUARTER);
        let (wanted, reception) = (rng.random_slot(&places, unit, from_ms), receptions[[unit, 3][rng.next_below(2)]]);
        let (reception, length_ms) = (world.cluster.client(reception, &["centro"]), wanted.end_ms - wanted.start_ms);
        let request = v1::FindFreeTimesRequest {
            slot: Some(wanted.clone()),
            patient_id: patient.to_wire(),
            from_ms,
            to_ms,
            ..Default::default()
        };
        let stranger = world.cluster.client(receptions[(unit + 1) % 3], &["centro"]);
        assert_eq!(stranger.find_free_times(request.clone()).await.unwrap_err().code(), Some(1001));
        for room in reception.find_free_times(request).await.unwrap().rooms {
            let at = |start_ms| Slot {
                room_id: room.room_id.clone(),
                start_ms,
                end_ms: start_ms + length_ms,
                ..wanted.clone()
            };
            assert_eq!(
                can_book(&reception, patient, at(wanted.start_ms)).await,
                room.busy() == ResourceKind::Unspecified
            );
            let mut was_free = false;
            for start_ms in (0..QUARTERS).map(|nth| from_ms + nth * QUARTER) {
                let is_free = start_ms + length_ms <= to_ms && can_book(&reception, patient, at(start_ms)).await;
                let is_due = is_free && (!was_free || start_ms % (2 * QUARTER) == 0);
                assert_eq!(room.starts_ms.contains(&start_ms), is_due, "seed {seed}, at {start_ms}: {room:?}");
                was_free = is_free;
            }
            (offered, full) = (offered + room.starts_ms.len(), full + usize::from(room.starts_ms.is_empty()));
        }
    }
    assert!(offered > 20 && full > 0, "the draws must have both: {offered} times, {full} full rooms");
}

#[tokio::test(flavor = "multi_thread")]
async fn blocked_time_applies_to_other_units_and_to_undo() {
    let world = ClinicFixture::start(&[]).await;
    let (software, reception) = (world.client_of("centro"), world.cluster.client("centro/reception/a", &["centro"]));
    let practitioner_id = world.centro.practitioners[0].to_wire();
    let away = Slot { practitioner_id, ..world.jardins.slot(0, jiff::Timestamp::now().as_millisecond() + 9 * DAY, 30) };
    let (request, ill) = (book_request(world.patients[0], away.clone()), block(ResourceKind::Practitioner, &away));
    let appointment_id = request.appointment_id.clone();
    software.book(request).await.unwrap();
    let under = async |cluster: &Cluster, place: UnitFixture, blocks: &[v1::Block]| {
        let request =
            v1::ListBlockedBookingsRequest { read: None, unit_id: place.unit.to_wire(), blocks: blocks.to_vec() };
        let found = cluster.list_blocked_bookings(request).await.unwrap();
        (found.appointments.len(), found.elsewhere)
    };
    assert_eq!(under(&reception, world.centro, std::slice::from_ref(&ill)).await, (0, 1));
    assert_eq!(under(&software, world.jardins, &[]).await, (0, 0));
    add_block(&reception, ill).await;
    assert_eq!(under(&software, world.jardins, &[]).await, (1, 0));

    change_state(&software, appointment_id.clone(), 1, AppointmentState::Arrived).await;
    let get = v1::GetAppointmentRequest { appointment_id: appointment_id.clone(), ..Default::default() };
    let at_ms = software.get_appointment(get.clone()).await.unwrap().as_of.unwrap().time_ms;
    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    let slot = Some(Slot { start_ms: away.start_ms + DAY, end_ms: away.end_ms + DAY, ..away });
    let request = v1::MoveAppointmentRequest {
        appointment_id: appointment_id.clone(),
        seen_version: 2,
        slot,
        ..Default::default()
    };
    software.move_appointment(request).await.unwrap();
    assert_eq!(software.get_appointment(get).await.unwrap().appointment.unwrap().state(), AppointmentState::Booked);
    assert_eq!(under(&software, world.jardins, &[]).await, (0, 0));

    let scope = Some(v1::RestoreScope { appointment_id, ..Default::default() });
    let plan = software.plan_restore(v1::PlanRestoreRequest { scope, at_ms }).await.unwrap();
    assert_eq!(plan.items[0].obstacle(), v1::RestoreObstacle::SlotTaken);
}
