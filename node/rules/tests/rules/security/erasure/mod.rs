//! Retention, holds and erasure: who may erase whom and when, and what cancels an erasure.

mod declared;
mod lists;
mod rows_left;

use crate::formats::encoding::{check_row, golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::consents::RevokeConsent;
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::clinic::people::{
    AccessChange, AgendaColumn, AmendPerson, Duties, InvitePerson, ManagePerson, SettleDuties,
};
use plantao_node_rules::clinic::provisional::{
    DeliveryVerdict, HeldRequest, NoteDelivery, PendingItemTopic, RequestOrigin,
};
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::command::{AppointmentState, Deliver, ViaProgram};
use plantao_node_rules::layout::{DesiredRole, MemberChange};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::model::wait_clock::{DAY_MINUTES, STEP_MINUTES};
use plantao_node_rules::ops::backup::{CopyContent, NoteCopy};
use plantao_node_rules::ops::members::ChangeMembers;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::security::privacy::*;
use plantao_node_rules::*;

const IN_USE: bool = true;
const RETIRED: bool = false;

const DAY: i64 = 24 * HOUR;
/// From 23 November 2026 to the same date of 2046.
const TWENTY_YEARS: i64 = (20 * 365 + 5) * DAY;
const UNITS: [u64; 3] = [1, 2, 4];

pub(crate) fn manager() -> Actor {
    signed_in(1, Role::Manager)
}

pub(crate) fn officer() -> Actor {
    signed_in(2, Role::Dpo)
}

/// The cluster of [`with_stores`] with a manager (1), an officer (2), and a person who is both (3).
pub(crate) fn clinic() -> World {
    clinic_at(5)
}

pub(crate) fn clinic_at(level: u32) -> World {
    let mut world = with_stores(World::at_level(level));
    for (n, role, other_roles) in
        [(1, Role::Manager, None), (2, Role::Dpo, None), (3, Role::Manager, Some(vec![Role::Dpo]))]
    {
        let invite = InvitePerson {
            id: person(n),
            role,
            units: vec![],
            profile: sealed("nome"),
            invitation: tag(n),
            other_roles,
        };
        send_all(&mut world, [Command::InvitePerson(invite)]);
    }
    world
}

#[track_caller]
pub(crate) fn send_all(world: &mut World, commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        let outcome = world.send(command.clone());
        assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{command:?}: {outcome:?}");
    }
}

pub(crate) fn send_via(world: &mut World, node: u64, command: Command) -> Outcome {
    let envelope = Envelope { via: NodeId(node), ..world.envelope(command) };
    world.apply(&envelope).outcome
}

/// Advances the wait clock by these minutes, as the leader would.
pub(crate) fn advance_wait_clock(world: &mut World, mut minutes: u64) {
    while minutes > 0 {
        let step = CountMinutes {
            seen: model::wait_clock::current_minute(&world.rows).unwrap(),
            minutes: minutes.min(DAY_MINUTES),
        };
        send_all(world, [Command::CountMinutes(step)]);
        minutes -= step.minutes;
    }
}

fn report_outboxes_drained(world: &mut World, units: &[u64]) {
    let minute = model::wait_clock::current_minute(&world.rows).unwrap();
    for unit in units {
        assert_eq!(send_via(world, *unit, Command::NoteDrained(NoteDrained(minute))), confirmed(0));
    }
}

fn finish_wait(world: &mut World) {
    advance_wait_clock(world, WAIT_DAYS * DAY_MINUTES + STEP_MINUTES);
    report_outboxes_drained(world, &UNITS);
}

pub(crate) fn request_erasure(patients: &[u8], basis: ErasureReason) -> Command {
    Command::RequestErasure(RequestErasure { patients: patients.iter().copied().map(patient).collect(), basis })
}

pub(crate) fn confirm_erasure(number: u32) -> Command {
    Command::ConfirmErasure(ConfirmErasure(number))
}

pub(crate) fn cancel_erasure(number: u32) -> Command {
    Command::CancelErasure(CancelErasure(number))
}

pub(crate) fn note_tokens(n: u8) -> Command {
    Command::NoteErasureTokens(NoteErasureTokens { patient: patient(n), tokens: vec![tag(n)], is_listed: false })
}

fn erase_patients(number: u32) -> Command {
    Command::Erase(Erase(number))
}

pub(crate) fn set_hold(n: u8) -> Command {
    Command::SetHold(SetHold(patient(n), sealed("processo")))
}

/// Requests and confirms an erasure, and returns its number.
fn begin_erasure(world: &mut World, patients: &[u8], basis: ErasureReason) -> u32 {
    send_all(world, [request_erasure(patients, basis)]);
    let number = rows::privacy_head(&world.rows).unwrap().last_number;
    send_all(world, [confirm_erasure(number)]);
    number
}

/// Runs an erasure up to the destruction of the keys.
pub(crate) fn erase_up_to_key_destruction(world: &mut World, patients: &[u8]) -> u32 {
    let number = begin_erasure(world, patients, ErasureReason::Request);
    finish_wait(world);
    send_all(world, [erase_patients(number)]);
    number
}

/// Sweeps the erasure to its end, and returns the number of log entries that this took.
pub(crate) fn sweep_until_done(world: &mut World, number: u32) -> usize {
    let mut entries = 0;
    while matches!(erasure_stage(world, number), ErasureProgress::Erased { purge: None, .. }) {
        send_all(world, [Command::Sweep(Sweep(number))]);
        entries += 1;
        assert!(entries < 100, "the sweep does not end");
    }
    entries
}

fn erasure_stage(world: &World, number: u32) -> ErasureProgress {
    rows::erasure(&world.rows, number).unwrap().unwrap().stage
}

fn cancellation_cause(world: &World, number: u32) -> Option<CancellationCause> {
    if let ErasureProgress::Cancelled(_, cause) = erasure_stage(world, number) { Some(cause) } else { None }
}

fn has_key(view: &MemView, n: u8) -> bool {
    !rows::data_key(view, KeyOwner::Patient(patient(n))).unwrap().unwrap().is_erased()
}

fn retained_until(world: &World, n: u8) -> i64 {
    retention_period(&world.rows, patient(n)).unwrap().unwrap().until.millis()
}

fn book_at(n: u8, patient_number: u8, hour: i64) -> Command {
    book(n, patient_number, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse)
}

pub(crate) fn remove_node(node: u64) -> Command {
    let changes = vec![MemberChange { node: NodeId(node), to: DesiredRole::Removed }];
    Command::ChangeMembers(ChangeMembers { changes, version: 0, reason: "roubado".into(), allow_fewer_voters: true })
}

#[test]
fn erasing_a_chart_is_refused_one_day_before_its_twenty_years_are_over() {
    let mut world = clinic();
    send_all(&mut world, [add_record(1, 4, 1)]);
    let end = START + HOUR + TWENTY_YEARS;
    for early in [DAY, 1_001] {
        for basis in [ErasureReason::Expired, ErasureReason::Request] {
            let mut world = World { now: end - early, ..world.clone() };
            let kept = Rejection::StillRetained { patient: patient(4), until: time(end) };
            assert_eq!(world.send(request_erasure(&[4], basis)), rejected(kept));
            assert_eq!(expired_retentions(&world.rows, &[patient(4)], time(world.now)).unwrap(), []);
        }
    }
    world.now = end - 1_000;
    assert_eq!(expired_retentions(&world.rows, &[patient(4)], time(end)).unwrap().len(), 1);
    assert_eq!(world.send(request_erasure(&[4], ErasureReason::Expired)), confirmed(1));
}

#[test]
fn retention_counts_from_the_last_entry_of_any_registration() {
    let mut world = clinic();
    send_all(&mut world, [register_patient(5, 1, vec![]), book_at(1, 4, 9)]);
    assert_eq!(retained_until(&world, 4), START + 9 * HOUR + (5 * 365 + 1) * DAY, "five years without a chart");
    send_all(&mut world, [change_state(1, 1, AppointmentState::Arrived)]);
    assert_eq!(retained_until(&world, 4), START + 9 * HOUR + TWENTY_YEARS);
    send_all(&mut world, [add_record(20, 5, 1), merge_patients(5, 4)]);
    assert_eq!([4, 5].map(|n| retained_until(&world, n)), [START + 20 * HOUR + TWENTY_YEARS; 2]);
    world.now += 10 * DAY;
    let (reason, content) = (sealed("why"), sealed("new"));
    send_all(
        &mut world,
        [Command::AmendRecord(AmendRecord { record: record(20), seen_version: 1, reason, content, authored_at: None })],
    );
    assert_eq!(retained_until(&world, 4), world.now + TWENTY_YEARS, "an amendment counts when it was written");

    let years = |years| Command::SetRetention(SetRetention(years));
    assert_eq!(world.send(years(19)), rejected(Rejection::Invalid { field: Field::Years }));
    let before = retained_until(&world, 4);
    send_all(&mut world, [years(21)]);
    assert_eq!(retained_until(&world, 4), before + 365 * DAY);
}

#[test]
fn patient_request_erases_early_only_without_a_future_booking_or_pending_item() {
    let mut world = clinic();
    send_all(&mut world, [book_at(1, 4, 9)]);
    assert_eq!(
        world.send(request_erasure(&[4], ErasureReason::Request)),
        rejected(Rejection::StillBooked { first: appointment(1) })
    );
    send_all(&mut world, [change_state(1, 1, AppointmentState::Cancelled)]);
    assert!(matches!(
        world.send(request_erasure(&[4], ErasureReason::Expired)),
        Outcome::Rejected(Rejection::StillRetained { .. })
    ));
    send_all(&mut world, [request_erasure(&[4], ErasureReason::Request), pending_item(3)]);
    assert_eq!(
        world.send(request_erasure(&[2, 4], ErasureReason::Request)),
        rejected(Rejection::AlreadyRequested { patient: patient(4) })
    );
    assert_eq!(
        world.send(request_erasure(&[3], ErasureReason::Request)),
        rejected(Rejection::HasPendingItem { patient: patient(3) })
    );
    assert_eq!(
        world.send(request_erasure(&[77], ErasureReason::Request)),
        rejected(Rejection::Unknown { what: ObjectKind::Patient })
    );
    assert_eq!(
        world.send(request_erasure(&[2], ErasureReason::Listed)),
        rejected(Rejection::Invalid { field: Field::Kind })
    );
}

#[test]
fn open_erasures_and_patients_per_erasure_are_limited_in_number() {
    let mut world = clinic();
    send_all(
        &mut world,
        (10..60).flat_map(|n| [register_patient(n, 1, vec![]), request_erasure(&[n], ErasureReason::Request)]),
    );
    assert_eq!(world.send(request_erasure(&[4], ErasureReason::Request)), rejected(Rejection::TooManyErasures));
    send_all(&mut world, [cancel_erasure(1)]);
    let too_many = rejected(Rejection::Invalid { field: Field::Patients });
    assert_eq!(world.send(request_erasure(&[4; PATIENTS_MAX + 1], ErasureReason::Request)), too_many);
    send_all(&mut world, [request_erasure(&[4; PATIENTS_MAX], ErasureReason::Request)]);
}

fn pending_item(n: u8) -> Command {
    let origin = RequestOrigin {
        request: request(9_000),
        tag: tag(7),
        unit: unit(1),
        made_at: time(START),
        certificate: "0a".into(),
    };
    let held = HeldRequest {
        topic: PendingItemTopic::Chart,
        code: 1203,
        author: actor_with_role(Role::Clinician, Some(1)),
        patient: Some(patient(n)),
        object: clinic::audit::Object::Record(record(1)),
        joins: None,
        owner: KeyOwner::Patient(patient(n)),
        content: sealed("request"),
    };
    Command::NoteDelivery(NoteDelivery {
        origin,
        verdict: DeliveryVerdict::Held(Box::new(held)),
        is_after_approval: false,
    })
}

#[test]
fn a_hold_covers_the_whole_person_until_two_people_lift_it() {
    let (mut world, lift) = (clinic(), Command::LiftHold(LiftHold(patient(5))));
    send_all(&mut world, [register_patient(5, 1, vec![]), set_hold(5), merge_patients(5, 4), lift.clone()]);
    assert_eq!(world.send(lift.clone()), rejected(Rejection::NeedsSecondPerson));
    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), lift.clone()), rejected(Rejection::NeedsOwnSession));
    assert_eq!(
        world.send(request_erasure(&[4], ErasureReason::Request)),
        rejected(Rejection::OnHold { patient: patient(4) })
    );
    assert_eq!(world.send_as(manager(), lift), confirmed(2));
    erase_up_to_key_destruction(&mut world, &[4]);
    assert_eq!([3, 4, 5].map(|n| has_key(&world.rows, n)), [true, false, false]);
}

#[test]
fn one_person_with_two_roles_or_a_certificate_erases_nobody() {
    let mut world = clinic();
    let asserted = |actor| Actor { via_program: Some(ViaProgram { program: person(0), is_asserted: true }), ..actor };
    let request = request_erasure(&[4], ErasureReason::Request);
    for (actor, command, refusal) in [
        (actor_with_role(Role::Dpo, None), request.clone(), Some(Rejection::NeedsOwnSession)),
        (asserted(officer()), request.clone(), Some(Rejection::NeedsOwnSession)),
        (manager(), request.clone(), Some(Rejection::Denied)),
        (signed_in(1, Role::Dpo), request.clone(), Some(Rejection::Denied)),
        (signed_in(3, Role::Dpo), request, None),
        (signed_in(3, Role::Manager), confirm_erasure(1), Some(Rejection::NeedsSecondPerson)),
        (actor_with_role(Role::Manager, None), confirm_erasure(1), Some(Rejection::NeedsOwnSession)),
        (asserted(manager()), confirm_erasure(1), Some(Rejection::NeedsOwnSession)),
        (officer(), confirm_erasure(1), Some(Rejection::NeedsSecondPerson)),
        (actor_with_role(Role::Operator, None), confirm_erasure(1), Some(Rejection::Denied)),
        (manager(), erase_patients(1), Some(Rejection::Denied)),
    ] {
        assert_eq!(
            world.send_as(actor, command.clone()),
            refusal.map_or(confirmed(1), rejected),
            "{actor:?} {command:?}"
        );
    }
    finish_wait(&mut world);
    assert_eq!(world.send(erase_patients(1)), rejected(Rejection::WrongStage));
    assert!(has_key(&world.rows, 4));
}

#[test]
fn erasure_wait_is_not_over_after_six_days_even_with_clocks_a_year_ahead() {
    let mut world = clinic();
    advance_wait_clock(&mut world, 30 * DAY_MINUTES);
    let number = begin_erasure(&mut world, &[4], ErasureReason::Request);
    world.now += 365 * DAY;
    for minutes in [0, 6 * DAY_MINUTES, DAY_MINUTES + STEP_MINUTES - 1] {
        advance_wait_clock(&mut world, minutes);
        report_outboxes_drained(&mut world, &UNITS);
        assert_eq!(world.send(erase_patients(number)), rejected(Rejection::StillWaiting));
        assert!(has_unexpired_waiting_period(&world.rows).unwrap());
    }
    let late = Command::CountMinutes(CountMinutes { seen: 30 * DAY_MINUTES, minutes: DAY_MINUTES });
    assert_eq!(world.send(late), unchanged(0), "a former leader's count");
    let changes = rows::sensitive_changes(&world.rows, 100).unwrap();
    assert_eq!(changes.iter().filter(|change| change.kind == ops::notices::SensitiveKind::ErasureWaits).count(), 7);
    advance_wait_clock(&mut world, 1);
    report_outboxes_drained(&mut world, &UNITS);
    send_all(&mut world, [erase_patients(number)]);
    assert!(!has_key(&world.rows, 4) && !has_unexpired_waiting_period(&world.rows).unwrap());
}

#[test]
fn erasure_waits_until_each_unit_has_recently_reported_an_empty_outbox() {
    let mut world = clinic();
    let number = begin_erasure(&mut world, &[4], ErasureReason::Request);
    let due = WAIT_DAYS * DAY_MINUTES + STEP_MINUTES;
    let awaited = |world: &World| units_lacking_outbox_report(&world.rows, due, time(world.now)).unwrap();
    report_outboxes_drained(&mut world, &UNITS);
    assert_eq!(
        world.send(Command::NoteDrained(NoteDrained(due))),
        rejected(Rejection::Invalid { field: Field::Content })
    );
    advance_wait_clock(&mut world, due);
    assert_eq!(awaited(&world), UNITS.map(NodeId), "their words are older than the end of the wait");
    report_outboxes_drained(&mut world, &[4]);
    world.now += DRAINED_REPORT_TTL_MS + 1;
    report_outboxes_drained(&mut world, &[1, 2]);
    assert_eq!(awaited(&world), [NodeId(4)]);
    assert_eq!(world.send(erase_patients(number)), rejected(Rejection::StillWaiting));
    send_all(&mut world, [remove_node(4), erase_patients(number)]);
}

#[test]
fn erasure_is_cancelled_by_a_person_a_hold_or_a_change_of_the_patient_or_a_login() {
    use CancellationCause::{AccessChanged, Hold, PatientChanged, Person};
    let manage = |n, change| Command::ManagePerson(ManagePerson(person(n), change));
    let amend = Command::AmendPatient(AmendPatient {
        patient: patient(3),
        seen_version: 1,
        tokens: vec![],
        content: sealed("new"),
        reason: None,
    });
    let origin = RequestOrigin {
        request: request(9_000),
        tag: tag(7),
        unit: unit(1),
        made_at: time(START),
        certificate: "0a".into(),
    };
    let mut waiting = clinic();
    send_all(&mut waiting, [register_patient(5, 1, vec![])]);
    let number = begin_erasure(&mut waiting, &[3, 4], ErasureReason::Request);
    for (actor, command, cause) in [
        (Some(officer()), cancel_erasure(number), Some(Person)),
        (Some(manager()), cancel_erasure(number), Some(Person)),
        (Some(actor_with_role(Role::Operator, None)), cancel_erasure(number), Some(Person)),
        (None, set_hold(3), Some(Hold)),
        (None, add_record(1, 3, 1), Some(PatientChanged)),
        (None, Command::Deliver(Deliver { origin, command: Box::new(add_record(1, 3, 1)) }), Some(PatientChanged)),
        (None, book_at(1, 3, 9), Some(PatientChanged)),
        (None, grant_consent(9, 3, 1), Some(PatientChanged)),
        (None, open_upload(1, 1, 3), Some(PatientChanged)),
        (None, amend, Some(PatientChanged)),
        (None, merge_patients(5, 3), Some(PatientChanged)),
        (None, merge_patients(3, 5), Some(PatientChanged)),
        (None, manage(1, AccessChange::Reset(tag(9))), Some(AccessChanged)),
        (None, manage(2, AccessChange::Reset(tag(9))), Some(AccessChanged)),
        (None, manage(2, AccessChange::End), Some(AccessChanged)),
        (None, manage(3, AccessChange::End), None),
        (None, add_record(1, 2, 1), None),
        (
            None,
            Command::RevokeConsent(RevokeConsent { consent: consent(3), seen_version: 1, reason: sealed("") }),
            None,
        ),
    ] {
        let mut world = waiting.clone();
        let outcome = world.send_as(actor.unwrap_or(entitled_actor(&command)), command.clone());
        assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{command:?}: {outcome:?}");
        assert_eq!(cancellation_cause(&world, number), cause, "{command:?}");
        finish_wait(&mut world);
        world.send(erase_patients(number));
        assert_eq!([3, 4].map(|n| has_key(&world.rows, n)), [cause.is_some(); 2], "{command:?}");
        assert_eq!(rows::undecided_erasure_of(&world.rows, patient(4)).unwrap(), None);
    }
}

#[test]
fn erase_command_rechecks_all_conditions() {
    let mut waiting = clinic();
    send_all(&mut waiting, [add_record(1, 4, 1)]);
    waiting.now += TWENTY_YEARS + DAY;
    let number = begin_erasure(&mut waiting, &[4], ErasureReason::Expired);
    let duties = Duties::new(&[Role::Auditor], vec![]).unwrap();
    let demotion = vec![
        Command::AmendPerson(AmendPerson {
            id: person(2),
            profile: None,
            duties: Some(duties.clone()),
            invitation: tag(9),
            column: Some(AgendaColumn::None),
        }),
        Command::SettleDuties(SettleDuties { id: person(2), duties, decline: false }),
    ];
    for (commands, cause) in [
        (vec![Command::SetRetention(SetRetention(21))], CancellationCause::PatientChanged),
        (vec![pending_item(4)], CancellationCause::PatientChanged),
        (demotion, CancellationCause::AccessChanged),
    ] {
        let mut world = waiting.clone();
        for command in commands {
            let actor = if matches!(command, Command::SettleDuties(_)) { manager() } else { entitled_actor(&command) };
            assert!(matches!(world.send_as(actor, command), Outcome::Confirmed { .. }));
        }
        finish_wait(&mut world);
        assert_eq!(world.send(erase_patients(number)), rejected(Rejection::WrongStage));
        assert_eq!((cancellation_cause(&world, number), has_key(&world.rows, 4)), (Some(cause), true));
    }
}

#[test]
fn erased_patient_accepts_no_write_and_frees_the_cpf() {
    let mut world = clinic();
    let number = erase_up_to_key_destruction(&mut world, &[3]);
    for is_swept in [false, true] {
        let writes = [
            register_patient(3, 2, vec![tag(3), tag(200)]),
            add_record(1, 3, 1),
            book_at(1, 3, 9),
            grant_consent(9, 3, 1),
        ];
        for command in writes.into_iter().chain([
            open_upload(1, 1, 3),
            merge_patients(3, 4),
            set_hold(3),
            request_erasure(&[3], ErasureReason::Request),
        ]) {
            assert_eq!(world.send(command.clone()), rejected(Rejection::PatientErased), "{command:?} {is_swept}");
        }
        assert_eq!(world.send(cancel_erasure(number)), rejected(Rejection::WrongStage));
        sweep_until_done(&mut world, number);
    }
    send_all(&mut world, [register_patient(9, 1, vec![tag(3)])]);
}

#[test]
fn unrequested_purge_or_declaring_a_node_or_copy_in_use_destroyed_is_refused() {
    let (mut world, purged) = (clinic(), Command::NotePurged(ops::purge::NotePurged(1)));
    let number = erase_up_to_key_destruction(&mut world, &[4]);
    assert_eq!(world.send(purged.clone()), rejected(Rejection::WrongStage));
    sweep_until_done(&mut world, number);
    send_via(&mut world, 2, purged);
    assert_eq!([1, 2].map(|node| ops::purge::last_purge(&world.rows, NodeId(node)).unwrap().number), [0, 1]);

    send_all(&mut world, [note_copy(IN_USE)]);
    for (holder, leaves) in
        [(KeyHolder::Node(NodeId(4)), remove_node(4)), (KeyHolder::Copy(copy_id()), note_copy(RETIRED))]
    {
        let declare = Command::DeclareDestroyed(DeclareDestroyed(holder));
        assert_eq!(world.send(declare.clone()), rejected(Rejection::StillAMember));
        send_all(&mut world, [leaves, declare]);
        assert_eq!(rows::declared_destroyed_at(&world.rows, holder).unwrap(), Some(time(world.now)));
    }
}

fn copy_id() -> CopyId {
    CopyId::from_bytes(id(0x1c, 1))
}

fn note_copy(is_used: bool) -> Command {
    let content =
        is_used.then(|| CopyContent { location: "/d".into(), period: hours(0, 1), bytes: 7, missing_chunks: 0 });
    Command::NoteCopy(NoteCopy { copy: copy_id(), content })
}

/// Returns one sample of every command, in an order in which each succeeds after [`clinic`]. Only node 1 sends them.
pub(crate) fn samples() -> Vec<Command> {
    let changes = [2, 4].map(|node| MemberChange { node: NodeId(node), to: DesiredRole::Removed }).into();
    let signature = rows::ListSignature { list_length: 1, until: time(START), cluster_key: tag(5), signature: [6; 64] };
    let line = |n| ErasureListEntry { key: key(n), at: time(START), patient: Some(patient(n)) };
    let days = (0..=WAIT_DAYS)
        .map(|day| Command::CountMinutes(CountMinutes { seen: day * DAY_MINUTES, minutes: DAY_MINUTES }));
    let mut commands = vec![
        Command::ChangeMembers(ChangeMembers {
            changes,
            version: 0,
            reason: "roubados".into(),
            allow_fewer_voters: true,
        }),
        Command::SetRetention(SetRetention(25)),
        set_hold(1),
        Command::LiftHold(LiftHold(patient(1))),
        request_erasure(&[3], ErasureReason::Request),
        cancel_erasure(1),
        request_erasure(&[4], ErasureReason::Request),
        confirm_erasure(2),
    ];
    commands.extend(days);
    commands.extend([
        Command::NoteDrained(NoteDrained(8 * DAY_MINUTES)),
        erase_patients(2),
        Command::Sweep(Sweep(2)),
        Command::NotePurged(ops::purge::NotePurged(1)),
        Command::SignErasureList(SignErasureList(signature)),
        Command::ReleasePatient(ReleasePatient(patient(4))),
        Command::LoadErasureList(LoadErasureList { entries: vec![line(2)], is_verified: false }),
        note_copy(IN_USE),
        note_copy(RETIRED),
        Command::DeclareDestroyed(DeclareDestroyed(KeyHolder::Copy(copy_id()))),
        Command::DeclareDestroyed(DeclareDestroyed(KeyHolder::Node(NodeId(4)))),
    ]);
    commands
}

/// The refusals of erasures and of rotations.
pub(crate) fn refusals() -> Vec<Rejection> {
    use Rejection::*;
    let patient = patient(4);
    vec![
        PatientErased,
        StillRetained { patient, until: time(START) },
        OnHold { patient },
        AlreadyRequested { patient },
        HasPendingItem { patient },
        TooManyErasures,
        NeedsOwnSession,
        WrongStage,
        StillWaiting,
        RotationUnderWay,
        OtherUnits,
        StillAMember,
        Unknown { what: ObjectKind::Erasure },
        Unknown { what: ObjectKind::Copy },
        Invalid { field: Field::Patients },
        Invalid { field: Field::Years },
    ]
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn erasures_and_rotations_decode_strictly_and_match_the_golden_file() {
    let commands = [samples(), crate::security::rotation::samples()].concat();
    for command in commands
        .iter()
        .filter(|command| crate::formats::released::variant_number(&crate::formats::released::cbor(command)) >= 110)
    {
        assert_eq!(World::at_level_4().send(command.clone()), rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
    }
    let (mut text, mut world) = (golden_text(commands, refusals()), clinic());
    send_all(&mut world, crate::security::rotation::samples());
    let mut erased = clinic();
    send_all(&mut erased, samples());
    let mut kinds = std::collections::BTreeSet::new();
    for world in [erased, world] {
        print_rows(&mut text, &world, |first| first >= rows::prefix::HOLD || first == rows::prefix::DATA_KEY);
        world.rows.rows().iter().for_each(|(key, value)| check_row(key[0], value));
        kinds.extend(world.rows.rows().keys().map(|key| key[0]).filter(|first| *first >= rows::prefix::HOLD));
    }
    assert_eq!(kinds.len(), 16, "every kind was tried");
    assert_eq!(text, include_str!("../../../privacy.golden"), "the file now:\n{text}");
}
