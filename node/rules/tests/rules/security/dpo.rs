//! The data protection officer's work: copy requests, alerts, incidents, reviews and countries.

use crate::security::erasure::{clinic, clinic_at, manager, officer, send_all};
use crate::world::*;
use plantao_node_rules::clinic::agenda::{MoveAppointment, Overlap};
use plantao_node_rules::clinic::audit::{NoteReads, Object, ReadNote};
use plantao_node_rules::ops::members::{CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::security::dpo::*;
use plantao_node_rules::security::privacy::KeyHolder;
use plantao_node_rules::{
    Actor, ActorId, ClusterTime, Command, Interval, MatterId, NodeId, Rejection, Role, cluster, rows,
};
use std::collections::BTreeSet;

const DAY: i64 = 86_400_000;

pub(crate) const REFUSALS: [Rejection; 3] =
    [Rejection::IncidentIncomplete, Rejection::NoTransferBasis, Rejection::NoClinician];

fn case_id(n: u8) -> MatterId {
    MatterId::from_bytes(id(0xa8, n))
}

fn open_copy(n: u8, clinician: ActorId) -> Command {
    Command::OpenCopy(OpenCopy { id: case_id(n), patient: patient(1), clinician, received_at: ClusterTime::MAX })
}

pub(crate) fn raise_alert(n: u8, who: u8, at: i64) -> Command {
    let found = UnusualUse { kind: AlertKind::ManyCharts, actor: Some(person(who)), at: time(at), count: 51 };
    let alert = Some(NewAlert { id: case_id(n), usage: found, mail: ("assunto".into(), "texto".into()) });
    Command::NoteUse(NoteUse {
        from: 7,
        peaks: vec![ProgramBusiestHour { program: actor(1), day: 100, charts: 9 }],
        alert,
    })
}

fn open_incident(n: u8, alert: Option<u32>) -> Command {
    let (title, known_at) = (sealed("furto"), time(START));
    Command::OpenIncident(OpenIncident { id: case_id(n), title, known_at, is_practice: false, alert })
}

fn add_incident_entry(n: u8, step: IncidentStep) -> Command {
    Command::AddIncidentEntry(AddIncidentEntry { id: case_id(n), number: 1, step, text: sealed("texto") })
}

fn lost_server_scope() -> IncidentStep {
    IncidentStep::Scope(
        AffectedScope::Lost { place: "cofre".into(), until: time(START), keys_lost: true },
        AffectedCounts::default(),
    )
}

fn declare_country(country: &str) -> Command {
    Command::DeclareCountry(DeclareCountry(KeyHolder::Node(NodeId(1)), country.into()))
}

fn set_transfer_basis(country: &str, basis: &str) -> Command {
    Command::SetTransferBasis(SetTransferBasis { country: country.into(), basis: basis.into() })
}

pub(crate) fn samples() -> Vec<Command> {
    let holidays = vec![Holiday { year: None, month: 1, day: 25 }];
    let period = Interval { start: time(START), end: time(START + DAY) };
    vec![
        Command::SetPrivacySettings(SetPrivacySettings(PrivacySettings { holidays, ..PrivacySettings::default() })),
        Command::SetStatement(SetStatement { content: sealed("clínica"), missing: 3 }),
        open_copy(1, actor(1)),
        Command::NoteExported(NoteExported(1)),
        Command::EndCopy(EndCopy { number: 1, is_delivered: true }),
        raise_alert(2, 9, START),
        Command::ReviewAlert(ReviewAlert(1, sealed("mutirão"))),
        open_incident(3, Some(1)),
        add_incident_entry(4, IncidentStep::Note(ResponsePhase::Containment)),
        add_incident_entry(
            5,
            IncidentStep::Scope(AffectedScope::Actors { ids: vec![person(9)], period }, AffectedCounts::default()),
        ),
        add_incident_entry(6, lost_server_scope()),
        add_incident_entry(7, IncidentStep::Known(time(START))),
        add_incident_entry(8, IncidentStep::Decide(IncidentDutyStep::NoNotice)),
        Command::SignReview(SignReview { id: case_id(9), remarks: sealed("ok") }),
        set_transfer_basis("PT", "Resolução 32/2026"),
        declare_country("PT"),
    ]
}

/// Provokes each rejection that is specific to this area.
pub(crate) fn provoke_rejections() -> [Rejection; 3] {
    let mut world = clinic();
    send_all(&mut world, [open_incident(1, None)]);
    let commands = [
        add_incident_entry(2, IncidentStep::Decide(IncidentDutyStep::Closed)),
        declare_country("US"),
        open_copy(3, manager().id),
    ];
    assert_eq!(commands.map(|command| world.send(command)), REFUSALS.map(rejected));
    REFUSALS
}

#[test]
fn restore_to_an_earlier_time_keeps_later_cases_and_their_numbers() {
    let (mut then, mut world) = (clinic(), clinic());
    let note = add_incident_entry(4, IncidentStep::Note(ResponsePhase::Containment));
    send_all(&mut world, [open_copy(1, actor(1)), raise_alert(2, 9, START), open_incident(3, None), note]);
    then.rows.write(&carry_over_privacy_cases(&then.rows, &world.rows).unwrap());
    assert_eq!(incident_entries(&then.rows, 1).unwrap().len(), 1);
    assert_eq!(alert_scan(&then.rows).unwrap(), AlertScanProgress { from: 0, waiting: 1 });
    let next = [open_incident(5, None), open_copy(6, actor(1))];
    assert_eq!(next.map(|command| then.send(command)), [confirmed(2), confirmed(2)]);
}

#[test]
fn only_the_named_clinician_exports_and_only_for_thirty_days() {
    let (mut world, exported) = (clinic(), Command::NoteExported(NoteExported(1)));
    let (named, other) = (signed_in(8, Role::Clinician), signed_in(9, Role::Clinician));
    assert_eq!(world.send_as(manager(), open_copy(1, named.id)), rejected(Rejection::Denied));
    assert_eq!([(); 2].map(|()| world.send(open_copy(1, named.id))), [confirmed(1), unchanged(1)]);
    let deliver = Command::EndCopy(EndCopy { number: 1, is_delivered: true });
    assert_eq!(world.send(deliver.clone()), rejected(Rejection::WrongStage));
    for actor in [other, officer(), Actor { role: Role::Reception, ..named }] {
        assert_eq!(world.send_as(actor, exported.clone()), rejected(Rejection::Denied));
    }
    let mut later = World { now: world.now + 30 * DAY, ..world.clone() };
    assert_eq!(later.send_as(named, exported.clone()), rejected(Rejection::Denied));
    assert_eq!([world.send_as(named, exported.clone()), world.send(deliver)], [confirmed(1), confirmed(1)]);
    assert_eq!(world.send_as(named, exported), rejected(Rejection::Denied));
}

#[test]
fn an_alert_is_raised_once_and_reviewed_by_somebody_else() {
    let mut world = clinic();
    // The next leader finds the first use again. A unit that was cut off reports the third use late.
    send_all(
        &mut world,
        [
            raise_alert(1, 2, START),
            raise_alert(2, 2, START + 60_000),
            raise_alert(3, 2, START - DAY),
            raise_alert(4, 9, START),
        ],
    );
    assert_eq!(alert_scan(&world.rows).unwrap(), AlertScanProgress { from: 7, waiting: 3 });
    let review = Command::ReviewAlert(ReviewAlert(1, sealed("fui eu")));
    assert_eq!(world.send_as(officer(), review.clone()), rejected(Rejection::NeedsSecondPerson));
    assert_eq!(world.send_as(officer(), open_incident(5, Some(1))), confirmed(1));
    assert_eq!(alert_scan(&world.rows).unwrap().waiting, 3, "an incident about herself settles nothing");
    assert_eq!(world.send_as(manager(), review), confirmed(1));
    assert_eq!(world.send_as(officer(), open_incident(6, Some(3))), confirmed(2));
    assert_eq!(alert_scan(&world.rows).unwrap().waiting, 1);
    let peaks = [100, 101, 130, 131].map(|day| recent_hourly_charts_max(&world.rows, actor(1), day).unwrap());
    assert_eq!(peaks, [0, 9, 9, 0]);
}

#[test]
fn incident_closes_only_when_no_notice_is_owed_and_then_accepts_only_notes() {
    use IncidentDutyStep::*;
    let (mut world, mut n) = (clinic(), 10);
    send_all(&mut world, [open_incident(1, None)]);
    let (incomplete, not_next) = (Some(Rejection::IncidentIncomplete), Some(Rejection::WrongStage));
    for (step, refusal) in [
        (IncidentStep::Decide(SupplementSent), not_next.clone()),
        (IncidentStep::Decide(NoNotice), None),
        (IncidentStep::Decide(Closed), incomplete.clone()),
        (lost_server_scope(), None),
        (lost_server_scope(), None),
        (IncidentStep::Decide(Closed), incomplete.clone()),
        (IncidentStep::Decide(NoNotice), None),
        (IncidentStep::Decide(RegulatorNotifiedInPart), None),
        (IncidentStep::Decide(RegulatorNotified), not_next),
        (IncidentStep::Decide(Closed), incomplete.clone()),
        (IncidentStep::Decide(PatientsNotified), None),
        (IncidentStep::Decide(Closed), incomplete.clone()),
        (IncidentStep::Decide(SupplementSent), None),
        (IncidentStep::Decide(Closed), None),
        (lost_server_scope(), incomplete),
        (IncidentStep::Note(ResponsePhase::Recovery), None),
    ] {
        n += 1;
        assert_eq!(world.send(add_incident_entry(n, step.clone())), refusal.map_or(confirmed(1), rejected), "{step:?}");
    }
    assert_eq!(world.send(add_incident_entry(n, IncidentStep::Note(ResponsePhase::Recovery))), unchanged(1));
    assert_eq!(incident_entries(&world.rows, 1).unwrap().len(), 9);
}

#[test]
fn wider_incident_scope_requires_a_new_notice_to_patients() {
    let scope = |ids: &[u8], until, patients| {
        let scope = AffectedScope::Actors { ids: ids.iter().map(|n| actor(*n)).collect(), period: hours(0, until) };
        IncidentStep::Scope(scope, AffectedCounts { patients, ..AffectedCounts::default() })
    };
    let misused = || scope(&[1, 2], 5, 9);
    let locked = || {
        IncidentStep::Scope(
            AffectedScope::Lost { place: "cofre".into(), until: time(START), keys_lost: false },
            AffectedCounts::default(),
        )
    };
    for (first, next, is_owed) in [
        (misused(), misused(), false),
        (misused(), scope(&[2], 4, 3), false),
        (misused(), scope(&[1, 2], 5, 10), true),
        (misused(), scope(&[1, 2], 6, 9), true),
        (misused(), scope(&[3], 5, 1), true),
        (misused(), lost_server_scope(), true),
        (lost_server_scope(), locked(), false),
        (locked(), locked(), false),
        (locked(), lost_server_scope(), true),
    ] {
        let mut world = clinic();
        let told = [IncidentDutyStep::RegulatorNotified, IncidentDutyStep::PatientsNotified].map(IncidentStep::Decide);
        let steps = [first].into_iter().chain(told).chain([next.clone()]);
        send_all(&mut world, [open_incident(1, None)]);
        (11..).zip(steps).for_each(|(n, step)| send_all(&mut world, [add_incident_entry(n, step)]));
        let closed = world.send(add_incident_entry(20, IncidentStep::Decide(IncidentDutyStep::Closed)));
        assert_eq!(closed == rejected(Rejection::IncidentIncomplete), is_owed, "{next:?}");
        let row: IncidentRow = privacy_case(&world.rows, 1).unwrap().unwrap();
        let found = (row.owes_notices(), row.owes_supplement_since().is_some(), row.settings_at_close.is_none());
        assert_eq!(found, (is_owed, is_owed, is_owed), "{next:?}");
    }
}

#[test]
fn alert_count_grows_while_the_use_continues() {
    for (level, count) in [(5, 51), (6, 137)] {
        let mut world = clinic_at(level);
        for (n, count) in [(1, 51), (2, 137), (3, 60)] {
            let Command::NoteUse(mut noted) = raise_alert(n, 2, START + i64::from(n) * 60_000) else { unreachable!() };
            noted.alert.as_mut().unwrap().usage.count = count;
            send_all(&mut world, [Command::NoteUse(noted)]);
        }
        let all: Vec<AlertRow> = privacy_cases(&world.rows, None, 9).unwrap();
        assert_eq!(Vec::from_iter(all.iter().map(|row| row.usage.count)), [count]);
    }
}

#[test]
fn first_incident_scope_makes_notices_due_again_and_declaration_may_follow_closing() {
    use IncidentDutyStep::*;
    let (mut world, IncidentStep::Scope(scope, _)) = (clinic_at(6), lost_server_scope()) else { unreachable!() };
    let row = |world: &World| privacy_case::<IncidentRow>(&world.rows, 1).unwrap().unwrap();
    send_all(
        &mut world,
        [
            open_incident(1, None),
            add_incident_entry(2, IncidentStep::Decide(RegulatorNotified)),
            add_incident_entry(3, IncidentStep::Decide(PatientsNotified)),
        ],
    );
    send_all(
        &mut world,
        [add_incident_entry(
            4,
            IncidentStep::Scope(scope, AffectedCounts { patients: 9, ..AffectedCounts::default() }),
        )],
    );
    assert!(row(&world).owes_notices());
    assert_eq!(
        world.send(add_incident_entry(5, IncidentStep::Decide(DeclarationSent))),
        rejected(Rejection::WrongStage)
    );
    let told = IncidentStep::Decided(PatientsNotified, time(START - DAY));
    send_all(
        &mut world,
        [
            add_incident_entry(6, told),
            add_incident_entry(7, IncidentStep::Decide(SupplementSent)),
            add_incident_entry(8, IncidentStep::Decide(Closed)),
        ],
    );
    assert_eq!(
        (row(&world).decided_at(PatientsNotified), row(&world).owes_anpd_declaration()),
        (Some(time(START - DAY)), true)
    );
    send_all(&mut world, [add_incident_entry(9, IncidentStep::Decide(DeclarationSent))]);
    assert!(!row(&world).owes_anpd_declaration());
}

#[test]
fn incident_scope_includes_patients_shown_in_an_opened_agenda() {
    let (mut world, reader) = (clinic(), signed_in(9, Role::Reception));
    let booked = |n, hour| book(n, n, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse);
    send_all(&mut world, [booked(1, 9), booked(2, 30)]);
    let object = Object::Agenda { unit: unit(1), days: hours(0, 24), as_of: time(world.now) };
    let read = ReadNote { actor: reader, at: time(world.now), object, patient: None, allowed: true, ..read_note(1) };
    let refused = ReadNote { sequence: 2, object: Object::Many, patient: Some(patient(2)), allowed: false, ..read };
    let journal = plantao_node_rules::JournalId::from_bytes(id(0x73, 1));
    let moved = |n, hour| {
        Command::MoveAppointment(MoveAppointment {
            appointment: appointment(n),
            seen_version: 1,
            slot: slot(1, 1, 1, hours(hour, hour + 1)),
            overlap: Overlap::Refuse,
        })
    };
    // The unit reports the read two days late, when the two patients have swapped days.
    world.now += 2 * DAY;
    send_all(
        &mut world,
        [
            moved(1, 40),
            moved(2, 10),
            Command::NoteReads(NoteReads { node: NodeId(1), journal, reads: vec![read, refused] }),
        ],
    );
    let found = |id, start, end| {
        affected_patients(
            &world.rows,
            &AffectedScope::Actors { ids: vec![id], period: Interval { start: time(start), end: time(end) } },
        )
        .unwrap()
    };
    assert_eq!(found(reader.id, START, START + DAY), BTreeSet::from([patient(1)]));
    assert_eq!(found(person(0), START, START + DAY), BTreeSet::from([patient(1)]), "through that page");
    assert!(found(reader.id, START + DAY, START + 9 * DAY).is_empty());
}

#[test]
fn overdue_access_review_records_every_grantee() {
    let mut world = clinic();
    world.now += 92 * DAY;
    send_all(&mut world, [Command::SignReview(SignReview { id: case_id(1), remarks: sealed("") })]);
    let recorded = reviewed_grantees(&world.rows, 1).unwrap();
    assert_eq!(recorded.len(), rows::people(&world.rows).unwrap().len());
    assert!(recorded.iter().all(|one| matches!(one, Grantee::Person { is_unreviewed: true, .. })), "{recorded:?}");
}

#[test]
fn node_abroad_joins_only_with_a_legal_transfer_basis() {
    let join = |world: &mut World, n: u8| {
        let token = Command::CreateJoinToken(CreateJoinToken {
            token: tag(n),
            not_after: time(world.now + DAY),
            keyed: false,
            voter: true,
        });
        send_all(world, [token]);
        let node = cluster::NodeDescription { country: "US".into(), ..node_description("longe") };
        world.send(Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node, level: Some(5) }))
    };
    let (mut world, no_basis) = (World::at_level(5), rejected(Rejection::NoTransferBasis));
    send_all(&mut world, [set_transfer_basis("PT", "adequação")]);
    assert_eq!(join(&mut world, 1), no_basis);
    send_all(&mut world, [set_transfer_basis("US", "cláusulas-padrão")]);
    assert!(matches!(join(&mut world, 2), plantao_node_rules::Outcome::Confirmed { .. }));
    send_all(&mut world, [set_transfer_basis("US", "")]);
    assert_eq!([join(&mut world, 3), world.send(declare_country("US"))], [no_basis.clone(), no_basis.clone()]);
    assert_ne!(join(&mut World::at_level_4(), 1), no_basis, "a released network decides as before");
}
