//! Provisional work of a cut-off unit: each request takes effect once, or waits for the right person.

use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::people::{
    AccessChange, AuthStep, Authenticate, BreakGlass, InvitePerson, ManagePerson, SecondFactor,
};
use plantao_node_rules::clinic::provisional::{
    DeliveryVerdict, HeldRequest, NoteDelivery, PENDING_REQUESTS_MAX, PendingItemTopic, RequestOrigin, Resolve,
    ServeUnit,
};
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::command::{AppointmentState, Deliver};
use plantao_node_rules::rows::{DeliveryState, KeyOwner};
use plantao_node_rules::*;

pub(crate) const REFUSALS: [Rejection; 3] = [Rejection::NeedsApproval, Rejection::Delivered, Rejection::PendingChanged];

const MADE_AT: i64 = START - 5 * HOUR;

fn id_of(n: u64) -> RequestId {
    request(1_000 + n)
}

fn request_origin(n: u64) -> RequestOrigin {
    RequestOrigin { request: id_of(n), tag: tag(7), unit: unit(1), made_at: time(MADE_AT), certificate: "0a".into() }
}

fn deliver_request(n: u64, command: Command) -> Command {
    Command::Deliver(Deliver { origin: request_origin(n), command: Box::new(command) })
}

fn note_delivery(n: u64, verdict: DeliveryVerdict) -> Command {
    Command::NoteDelivery(NoteDelivery { origin: request_origin(n), verdict, is_after_approval: false })
}

fn held_verdict(topic: PendingItemTopic, error_code: u32, joins: Option<u64>) -> DeliveryVerdict {
    DeliveryVerdict::Held(Box::new(HeldRequest {
        topic,
        code: error_code,
        author: actor_with_role(Role::Reception, Some(1)),
        patient: Some(patient(1)),
        object: Object::Appointment(appointment(1)),
        joins: joins.map(id_of),
        owner: KeyOwner::Patient(patient(1)),
        content: sealed("request"),
    }))
}

fn discard_pending(n: u64, seen_count: u32) -> Command {
    Command::ResolvePending(Resolve { id: id_of(n), seen_count, discard: true })
}

fn apply_pending(n: u64, seen_count: u32) -> Command {
    Command::ResolvePending(Resolve { id: id_of(n), seen_count, discard: false })
}

fn book_sample() -> Command {
    book(1, 1, slot(1, 1, 1, hours(1, 2)), Overlap::Refuse)
}

fn delivery_state(world: &World, n: u64) -> Option<DeliveryState> {
    rows::delivery_result(&world.rows, id_of(n)).unwrap().map(|row| row.state)
}

fn pending_item_counts(world: &World) -> Vec<(PendingItemTopic, u32)> {
    let all = rows::pending_items(&world.rows, None, None, 100).unwrap();
    assert_eq!(all, rows::pending_items(&world.rows, Some(unit(1)), None, 100).unwrap());
    all.iter().map(|item| (item.topic, item.count)).collect()
}

fn invite_clinician() -> Command {
    let (id, role, units) = (person(9), Role::Clinician, vec![unit(1)]);
    Command::InvitePerson(InvitePerson {
        id,
        role,
        units,
        profile: sealed("nome"),
        invitation: tag(9),
        other_roles: None,
    })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        deliver_request(1, book_sample()),
        deliver_request(2, add_record(1, 1, 1)),
        deliver_request(3, register_patient(9, 1, vec![tag(1)])),
        note_delivery(4, held_verdict(PendingItemTopic::Booking, 1204, None)),
        note_delivery(5, DeliveryVerdict::Confirmed(2)),
        note_delivery(6, DeliveryVerdict::Refused(1801)),
        note_delivery(7, DeliveryVerdict::Lost(time(START), Object::Node(NodeId(2)))),
        discard_pending(4, 1),
        Command::ServeUnit(ServeUnit(Some(unit(2)))),
    ]
}

#[test]
fn request_is_delivered_once_even_after_its_stored_outcome_expires() {
    let mut world = World::at_level(5);
    let amend = |seen_version| {
        Command::AmendRecord(AmendRecord {
            record: record(1),
            seen_version,
            reason: sealed("why"),
            content: sealed("new"),
            authored_at: None,
        })
    };
    world.send(add_record(1, 1, 1));
    let envelope = world.envelope(deliver_request(1, amend(1)));
    let applied = world.apply(&envelope);
    assert_eq!(
        (applied.outcome, delivery_state(&world, 1)),
        (confirmed(2), Some(DeliveryState::Confirmed { version: 2 }))
    );
    assert_eq!(applied.audit[0].made_at, Some(time(MADE_AT)));
    assert_eq!(rows::record_version(&world.rows, record(1), 2).unwrap().unwrap().made_at, Some(time(MADE_AT)));

    world.now += 400 * 24 * HOUR;
    assert_eq!(world.send(deliver_request(1, amend(2))), rejected(Rejection::Delivered));
    world.send(note_delivery(1, held_verdict(PendingItemTopic::Chart, 1203, None)));
    assert_eq!(
        (delivery_state(&world, 1), pending_item_counts(&world)),
        (Some(DeliveryState::Confirmed { version: 2 }), vec![])
    );
}

#[test]
fn provisional_booking_for_a_taken_slot_is_rejected_and_changes_no_object() {
    let mut world = World::at_level(5);
    world.send(book(2, 2, slot(1, 1, 2, hours(1, 2)), Overlap::Refuse));
    let before = world.object_rows();
    assert!(matches!(world.send(deliver_request(1, book_sample())), Outcome::Rejected(Rejection::SlotTaken { .. })));
    assert_eq!(world.object_rows(), before);
}

#[test]
fn delivery_needs_level_5_and_a_command_that_may_be_provisional() {
    assert_eq!(
        World::at_level_4().send(deliver_request(1, book_sample())),
        rejected(Rejection::LevelTooLow { needs: 5, level: 4 })
    );
    let merge = Command::MergePatients(clinic::patients::MergePatients {
        duplicate: patient(1),
        main: patient(3),
        undo: false,
    });
    let refused = World::at_level(5).send(deliver_request(1, merge));
    assert_eq!(refused, rejected(Rejection::Invalid { field: model::outcome::Field::Kind }));

    let nested = World::empty().envelope(deliver_request(1, deliver_request(2, book_sample())));
    assert!(codec::decode_envelope(&codec::encode_envelope(&nested)).is_err());
}

#[test]
fn patient_with_a_taken_cpf_is_registered_and_can_be_merged() {
    let mut world = World::at_level(5);
    assert_eq!(world.send(deliver_request(1, register_patient(9, 1, vec![tag(1), tag(200)]))), confirmed(1));
    let item = rows::pending_item(&world.rows, id_of(1)).unwrap().unwrap();
    assert_eq!(
        (item.topic, item.patient, item.other_patient),
        (PendingItemTopic::SameCpf, Some(patient(9)), Some(patient(1)))
    );
    let found = rows::patients_by_token(&world.rows, &tag(1), None, 10).unwrap();
    assert_eq!(
        Vec::from_iter(found.iter().map(|(id, row)| (*id, row.unique))),
        [(patient(1), true), (patient(9), false)]
    );

    let merge = clinic::patients::MergePatients { duplicate: patient(9), main: patient(1), undo: false };
    assert_eq!(world.send(Command::MergePatients(merge)), confirmed(0));
    world.send_as(actor_with_role(Role::Manager, Some(1)), apply_pending(1, 1));
    assert_eq!(
        (delivery_state(&world, 1), pending_item_counts(&world)),
        (Some(DeliveryState::Confirmed { version: 1 }), vec![])
    );
}

#[test]
fn dismissed_authors_additions_are_applied_but_changes_need_approval() {
    let (mut world, author) = (World::at_level(5), signed_in(9, Role::Clinician));
    world.send(invite_clinician());
    assert_eq!(world.send_as(author, deliver_request(1, book_sample())), confirmed(1));
    assert_eq!(pending_item_counts(&world), []);

    world.send(Command::ManagePerson(ManagePerson(person(9), AccessChange::End)));
    let cancel = deliver_request(2, change_state(1, 1, AppointmentState::Cancelled));
    assert_eq!(world.send_as(author, cancel), rejected(Rejection::NeedsApproval));
    assert_eq!(world.send_as(author, deliver_request(3, add_record(1, 1, 1))), confirmed(1));
    assert_eq!(world.send_as(author, deliver_request(4, add_record(2, 1, 1))), confirmed(1));
    assert_eq!(pending_item_counts(&world), [(PendingItemTopic::Review, 2)]);
}

#[test]
fn delivered_emergency_access_and_failed_sign_in_keep_their_original_time() {
    let (mut world, author) = (World::at_level(5), signed_in(9, Role::Clinician));
    world.send(invite_clinician());
    for n in 1..=2 {
        world.send_as(author, deliver_request(n, Command::BreakGlass(BreakGlass(patient(1), sealed("why")))));
    }
    let times =
        Vec::from_iter(rows::emergency_accesses(&world.rows, time(0)).unwrap().iter().map(|row| row.at.millis()));
    assert_eq!(times, [MADE_AT + 1, MADE_AT]);
    assert!(!clinic::people::may_open_chart(&world.rows, &author, patient(1), time(world.now), HOUR).unwrap());

    for n in 3..13 {
        world.send(deliver_request(n, Command::Authenticate(Authenticate(person(9), AuthStep::Fail, None))));
    }
    let row = rows::person(&world.rows, person(9)).unwrap().unwrap();
    assert!(row.is_locked(time(MADE_AT)) && !row.is_locked(time(world.now)));
    assert_eq!(
        (delivery_state(&world, 3), pending_item_counts(&world)),
        (Some(DeliveryState::Refused { code: 1801 }), vec![])
    );
}

#[test]
fn delivered_provisional_sign_in_never_counts_as_a_failed_sign_in() {
    let mut world = World::at_level(5);
    let step = |step| Command::Authenticate(Authenticate(person(9), step, None));
    let checked = secrets_digest("hash");
    let sign_in =
        |code, session| step(AuthStep::SignIn { checked, factor: SecondFactor::Code(code), session: tag(session) });
    let access = |world: &World| rows::person(&world.rows, person(9)).unwrap().unwrap().access;
    world.send(invite_clinician());
    world.send(step(AuthStep::Enrol { invitation: tag(9), secrets: sealed("hash"), recovery_codes: vec![], step: 5 }));
    world.send(sign_in(20, 60));

    assert_eq!(world.send(deliver_request(1, sign_in(10, 61))), confirmed(1));
    let sessions = Vec::from_iter(access(&world).sessions.iter().map(|one| (one.digest, one.has_second_factor)));
    assert_eq!((sessions, access(&world).last_totp_step), (vec![(tag(60), true), (tag(61), false)], 20));

    world.send(Command::ManagePerson(ManagePerson(person(9), AccessChange::End)));
    assert_eq!(world.send(deliver_request(2, sign_in(30, 62))), unchanged(1));
    assert_eq!(access(&world), rows::Credentials::default());
}

#[test]
fn dependent_requests_share_a_pending_item_and_a_stale_resolve_is_refused() {
    let mut world = World::at_level(5);
    world.send(note_delivery(1, held_verdict(PendingItemTopic::Booking, 1204, None)));
    world.send(note_delivery(2, held_verdict(PendingItemTopic::Booking, 1203, Some(1))));
    assert_eq!(
        (pending_item_counts(&world), delivery_state(&world, 2)),
        (vec![(PendingItemTopic::Booking, 2)], Some(DeliveryState::Held { pending: id_of(1), code: 1203 }))
    );

    assert_eq!(world.send(discard_pending(1, 1)), rejected(Rejection::PendingChanged));
    assert_eq!(
        world.send_as(actor_with_role(Role::Reception, Some(2)), discard_pending(1, 2)),
        rejected(Rejection::Denied)
    );
    assert_eq!(world.send_as(actor_with_role(Role::Reception, Some(1)), discard_pending(1, 2)), confirmed(2));
    assert_eq!([delivery_state(&world, 1), delivery_state(&world, 2)], [Some(DeliveryState::Discarded); 2]);
    assert_eq!((pending_item_counts(&world), rows::pending_requests(&world.rows, id_of(1)).unwrap()), (vec![], vec![]));

    for n in 10..=10 + u64::from(PENDING_REQUESTS_MAX) {
        world.send(note_delivery(n, held_verdict(PendingItemTopic::Booking, 1203, Some(10))));
    }
    assert_eq!(
        pending_item_counts(&world),
        [(PendingItemTopic::Booking, PENDING_REQUESTS_MAX), (PendingItemTopic::Booking, 1)]
    );
}

#[test]
fn pending_item_topic_decides_which_roles_resolve_it() {
    use Role::*;
    let cases: [(PendingItemTopic, u32, &[Role], &[Role]); 5] = [
        (
            PendingItemTopic::Booking,
            1204,
            &[Reception, Clinician, Manager, Integration],
            &[Reception, Clinician, Manager, Integration],
        ),
        (PendingItemTopic::Booking, 1820, &[Manager], &[Manager]),
        (PendingItemTopic::Chart, 1203, &[Clinician, Integration], &[Clinician, Integration]),
        (PendingItemTopic::Chart, 1820, &[Clinician], &[Clinician]),
        (PendingItemTopic::File, 1301, &[Clinician, Integration], &[Dpo]),
    ];
    for (topic, error_code, apply, discard) in cases {
        let mut world = World::at_level(5);
        world.send(note_delivery(1, held_verdict(topic, error_code, None)));
        for role in [Reception, Clinician, Finance, Manager, Operator, Auditor, Dpo, Integration, Node] {
            for (is_discard, allowed) in [(false, apply), (true, discard)] {
                let resolve = if is_discard { discard_pending(1, 1) } else { apply_pending(1, 1) };
                let outcome = world.clone().send_as(actor_with_role(role, Some(1)), resolve);
                assert_eq!(
                    outcome == confirmed(1),
                    allowed.contains(&role),
                    "{topic:?} {error_code} {role:?} {is_discard}"
                );
            }
        }
    }
}

#[test]
fn served_unit_defaults_to_the_nodes_name_until_declared() {
    let mut world = World::at_level(5);
    let home = |world: &World| rows::effective_served_unit(&world.rows, NodeId(1)).unwrap();
    assert_eq!(home(&world), Some(unit(1)));
    world.send(Command::ServeUnit(ServeUnit(Some(unit(2)))));
    assert_eq!(home(&world), Some(unit(2)));
    world.send(Command::ServeUnit(ServeUnit(None)));
    assert_eq!(home(&world), Some(unit(1)));
}
