//! Renaming and retiring entries of the directory, and changing people.

use crate::world::*;
use plantao_node_rules::clinic::agenda::{Block, BlockTime, MoveAppointment, Overlap};
use plantao_node_rules::clinic::directory::{DirectoryEntryId, RegisterRoom, Rename};
use plantao_node_rules::clinic::people::*;
use plantao_node_rules::clinic::retirement::Retire;
use plantao_node_rules::command::{AppointmentState, Tag};
use plantao_node_rules::model::outcome::{ObjectKind, Resource};
use plantao_node_rules::ops::notices::SensitiveKind;
use plantao_node_rules::rows::PersonRow;
use plantao_node_rules::*;

use Role::{Clinician, Dpo, Finance, Manager, Operator, Reception};

fn rename_entry(entry: DirectoryEntryId, name: &str) -> Command {
    Command::Rename(Rename { entry, content: sealed(name) })
}

fn retire_entry(entry: DirectoryEntryId) -> Command {
    Command::Retire(Retire { entry, undo: false })
}

fn undo_retirement(entry: DirectoryEntryId) -> Command {
    Command::Retire(Retire { entry, undo: true })
}

fn duties(roles: &[Role], units: &[u8]) -> Duties {
    Duties::new(roles, units.iter().copied().map(unit).collect()).unwrap()
}

pub(crate) fn invite_person(n: u8, roles: &[Role], units: &[u8]) -> Command {
    let Duties { role, other_roles, units } = duties(roles, units);
    let other_roles = (!other_roles.is_empty()).then_some(other_roles);
    Command::InvitePerson(InvitePerson {
        id: person(n),
        role,
        units,
        profile: sealed("nome"),
        invitation: tag(n),
        other_roles,
    })
}

fn person_amendment(n: u8) -> AmendPerson {
    AmendPerson { id: person(n), profile: None, duties: None, invitation: tag(70), column: None }
}

pub(crate) fn assign_duties(n: u8, roles: &[Role], units: &[u8]) -> Command {
    Command::AmendPerson(AmendPerson { duties: Some(duties(roles, units)), ..person_amendment(n) })
}

fn decline_duties(n: u8, roles: &[Role], units: &[u8]) -> Command {
    Command::SettleDuties(SettleDuties { id: person(n), duties: duties(roles, units), decline: true })
}

pub(crate) fn confirm_duties(n: u8, roles: &[Role], units: &[u8]) -> Command {
    Command::SettleDuties(SettleDuties { id: person(n), duties: duties(roles, units), decline: false })
}

pub(crate) fn manage_person(n: u8, change: AccessChange) -> Command {
    Command::ManagePerson(ManagePerson(person(n), change))
}

fn auth_step(n: u8, step: AuthStep) -> Command {
    Command::Authenticate(Authenticate(person(n), step, None))
}

/// `code_step` 0 enrols without an authenticator.
fn enrol_person(n: u8, invitation: u8, code_step: u64) -> Command {
    auth_step(
        n,
        AuthStep::Enrol {
            invitation: tag(invitation),
            secrets: sealed("hash"),
            recovery_codes: vec![],
            step: code_step,
        },
    )
}

fn sign_in(n: u8, factor: SecondFactor, session: u8) -> Command {
    auth_step(n, AuthStep::SignIn { checked: secrets_digest("hash"), factor, session: tag(session) })
}

fn change_password(n: u8, old: &str, session: u8) -> Command {
    auth_step(
        n,
        AuthStep::ChangePassword { checked: secrets_digest(old), secrets: sealed("novo"), session: tag(session) },
    )
}

fn error_code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

fn person_row(world: &World, n: u8) -> PersonRow {
    rows::person(&world.rows, person(n)).unwrap().unwrap()
}

/// Sends each command as its actor, and compares the outcome's error code.
fn assert_error_codes(world: &mut World, table: impl IntoIterator<Item = (Actor, Command, u32)>) {
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!(error_code(world.send_as(actor, command)), expected, "line {line}");
    }
}

/// Person 1 is the only manager, of the whole cluster. Person 2 works at the reception of unit 1, without an authenticator.
fn staffed_clinic() -> World {
    let mut world = World::at_level(5);
    for command in [
        invite_person(1, &[Manager], &[]),
        enrol_person(1, 1, 5),
        invite_person(2, &[Reception], &[1]),
        enrol_person(2, 2, 0),
    ] {
        assert_eq!(error_code(world.send(command)), 0);
    }
    world
}

fn announced_changes(world: &World) -> Vec<SensitiveKind> {
    rows::sensitive_changes(&world.rows, 100).unwrap().iter().rev().map(|change| change.kind).collect()
}

pub(crate) fn samples() -> Vec<Command> {
    let column = Some(AgendaColumn::Practitioner(practitioner(1)));
    vec![
        rename_entry(DirectoryEntryId::Unit(unit(1)), "Centro"),
        retire_entry(DirectoryEntryId::Unit(unit(2))),
        retire_entry(DirectoryEntryId::Practitioner(practitioner(2))),
        retire_entry(DirectoryEntryId::Room(room(2))),
        invite_person(1, &[Manager, Clinician], &[1]),
        enrol_person(1, 1, 5),
        sign_in(1, SecondFactor::Code(6), 60),
        change_password(1, "hash", 60),
        Command::AmendPerson(AmendPerson { profile: Some(sealed("outro")), column, ..person_amendment(1) }),
        assign_duties(1, &[Manager], &[1, 2]),
        decline_duties(1, &[Manager], &[1, 2]),
    ]
}

pub(crate) fn refusals() -> [Rejection; 3] {
    [
        Rejection::Retired { what: ObjectKind::Room },
        Rejection::StillBooked { first: appointment(1) },
        Rejection::OtherProposal,
    ]
}

#[test]
fn directory_and_people_changes_need_level_5() {
    for command in samples() {
        let is_older = matches!(
            &command,
            Command::Authenticate(Authenticate(_, AuthStep::Enrol { .. } | AuthStep::SignIn { .. }, _))
        );
        assert!(is_older || error_code(World::at_level(4).send(command.clone())) == 1731, "{command:?}");
    }
    let mut world = World::at_level(4);
    let commands = [
        invite_person(2, &[Reception], &[1]),
        manage_person(2, AccessChange::End),
        invite_person(2, &[Reception], &[1]),
        manage_person(2, AccessChange::Reset(tag(2))),
    ];
    assert_eq!(commands.map(|command| error_code(world.send(command))), [0, 0, 1202, 1201]);
}

#[test]
fn manager_renames_and_retires_only_in_their_own_unit() {
    let (mut world, manager) = (World::at_level(5), actor_with_role(Manager, Some(1)));
    let (own, other) = (DirectoryEntryId::Room(room(1)), DirectoryEntryId::Room(room(3)));
    assert_error_codes(
        &mut world,
        [
            (actor_with_role(Reception, Some(1)), rename_entry(own, "Laser"), 1001),
            (actor_with_role(Clinician, Some(1)), retire_entry(own), 1001),
            (manager, rename_entry(other, "Laser"), 1001),
            (manager, retire_entry(DirectoryEntryId::Unit(unit(2))), 1001),
            (manager, rename_entry(DirectoryEntryId::Room(room(9)), "Laser"), 1201),
            (manager, rename_entry(own, "Laser"), 0),
            (actor_with_role(Operator, None), retire_entry(other), 0),
        ],
    );
    assert_eq!(rows::room(&world.rows, room(1)).unwrap().unwrap().content, sealed("Laser"));
    assert_eq!(
        [rename_entry(own, "Laser"), retire_entry(other)].map(|command| world.send(command)),
        [unchanged(1), unchanged(1)]
    );
}

#[test]
fn retired_entry_keeps_its_history_and_accepts_no_future_booking() {
    let book_at = |n, hour| book(n, 1, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse);
    for entry in [
        DirectoryEntryId::Unit(unit(1)),
        DirectoryEntryId::Practitioner(practitioner(1)),
        DirectoryEntryId::Room(room(1)),
    ] {
        let mut world = World::at_level(5);
        for command in [book_at(1, -9), book_at(2, 9_000), book_at(3, 5), change_state(3, 1, AppointmentState::NoShow)]
        {
            assert_eq!(error_code(world.send(command)), 0);
        }
        assert_eq!(world.send(retire_entry(entry)), rejected(Rejection::StillBooked { first: appointment(2) }));
        let elsewhere = book(6, 1, slot(2, 3, 3, hours(20, 21)), Overlap::Refuse);
        let moved_here = Command::MoveAppointment(MoveAppointment {
            appointment: appointment(6),
            seen_version: 1,
            slot: slot(1, 1, 1, hours(20, 21)),
            overlap: Overlap::Refuse,
        });
        let table = [
            (change_state(2, 1, AppointmentState::Cancelled), 0),
            (retire_entry(entry), 0),
            (book_at(4, 7), 1230),
            (change_state(3, 2, AppointmentState::Booked), 1230),
            (elsewhere, 0),
            (moved_here.clone(), 1230),
            (book_at(5, -5), 0),
            (change_state(1, 1, AppointmentState::Arrived), 0),
            (undo_retirement(entry), 0),
            (moved_here, 0),
        ];
        assert_error_codes(&mut world, table.map(|(command, expected)| (entitled_actor(&command), command, expected)));
    }
}

#[test]
fn manager_changes_staff_alone_and_only_within_their_own_units() {
    let (mut world, owner, local) = (staffed_clinic(), signed_in(1, Manager), signed_in(3, Manager));
    assert_error_codes(
        &mut world,
        [
            (owner, invite_person(3, &[Manager], &[1]), 0),
            (signed_in(2, Reception), assign_duties(2, &[Clinician], &[1]), 1001),
            (local, assign_duties(2, &[Reception], &[1, 2]), 1001),
            (local, assign_duties(1, &[Reception], &[1]), 1001),
            (owner, assign_duties(2, &[Reception], &[]), 1401),
            (owner, assign_duties(2, &[Reception], &[9]), 1201),
            (owner, assign_duties(2, &[Operator, Reception], &[1]), 1401),
            (owner, assign_duties(2, &[Finance, Reception], &[1, 2]), 0),
            (local, Command::AmendPerson(AmendPerson { profile: Some(sealed("x")), ..person_amendment(2) }), 1001),
            (
                owner,
                Command::AmendPerson(AmendPerson {
                    column: Some(AgendaColumn::Practitioner(practitioner(9))),
                    ..person_amendment(2)
                }),
                1201,
            ),
        ],
    );
    assert_eq!(
        (person_row(&world, 2).duties(), person_row(&world, 2).proposal),
        (duties(&[Reception, Finance], &[1, 2]), None)
    );
    assert_eq!(world.send_as(owner, assign_duties(2, &[Reception, Finance], &[2, 1])), unchanged(1));
    assert_eq!(announced_changes(&world), []);
}

#[test]
fn changing_ones_own_duties_needs_a_second_person_and_is_announced() {
    let (mut world, owner, operator) = (staffed_clinic(), signed_in(1, Manager), actor_with_role(Operator, None));
    let both = [Clinician, Manager];
    assert_error_codes(
        &mut world,
        [(owner, assign_duties(1, &both, &[]), 0), (owner, confirm_duties(1, &both, &[]), 1802)],
    );
    assert_eq!((person_row(&world, 1).duties(), announced_changes(&world)), (duties(&[Manager], &[]), vec![]));
    assert_error_codes(
        &mut world,
        [
            (operator, confirm_duties(1, &[Manager, Reception], &[]), 1810),
            (owner, decline_duties(1, &both, &[]), 0),
            (operator, confirm_duties(1, &both, &[]), 1810),
            (owner, assign_duties(1, &both, &[]), 0),
            (operator, confirm_duties(1, &both, &[]), 0),
        ],
    );
    let after = person_row(&world, 1);
    assert_eq!((after.role, after.duties().roles_by_precedence()), (Manager, both.to_vec()));
    assert_eq!(announced_changes(&world), [SensitiveKind::OwnDutiesChanged]);
    let factors = [SecondFactor::None, SecondFactor::Code(6)];
    assert_eq!(
        factors.map(|factor| error_code(world.send(sign_in(1, factor, 60)))),
        [1801, 0],
        "the strictest role decides"
    );
}

#[test]
fn two_operators_count_as_one_person_and_nobody_confirms_their_own_promotion() {
    let (mut world, owner, operator) = (staffed_clinic(), signed_in(1, Manager), actor_with_role(Operator, None));
    assert_error_codes(
        &mut world,
        [
            (operator, assign_duties(2, &[Clinician], &[1]), 0),
            (actor_with_role(Manager, None), confirm_duties(2, &[Clinician], &[1]), 1802),
            (owner, confirm_duties(2, &[Clinician], &[1]), 0),
            (owner, invite_person(3, &[Dpo], &[]), 0),
            (owner, assign_duties(3, &[Dpo, Clinician], &[]), 0),
            (signed_in(3, Dpo), confirm_duties(3, &[Dpo, Clinician], &[]), 1802),
            (owner, manage_person(3, AccessChange::End), 0),
            (operator, confirm_duties(3, &[Dpo, Clinician], &[]), 1201),
            (operator, assign_duties(1, &[Manager, Finance], &[]), 0),
            (owner, confirm_duties(1, &[Manager, Finance], &[]), 0),
        ],
    );
}

#[test]
fn promoted_person_needs_a_second_factor() {
    let (owner, operator, node) =
        (signed_in(1, Manager), actor_with_role(Operator, None), actor_with_role(Role::Node, None));
    let promote =
        |n| [(owner, assign_duties(n, &[Manager], &[1]), 0), (operator, confirm_duties(n, &[Manager], &[1]), 0)];

    let mut world = staffed_clinic();
    assert_error_codes(
        &mut world,
        [(node, sign_in(2, SecondFactor::None, 60), 0), (owner, assign_duties(2, &[Manager], &[1]), 0)],
    );
    assert_error_codes(
        &mut world,
        [(node, enrol_person(2, 70, 5), 1801), (node, sign_in(2, SecondFactor::Session, 60), 0)],
    );
    assert_error_codes(&mut world, promote(2));
    assert_error_codes(
        &mut world,
        [(node, sign_in(2, SecondFactor::Session, 60), 1801), (node, enrol_person(2, 70, 5), 0)],
    );
    assert_eq!(announced_changes(&world), [SensitiveKind::ManagerDutiesChanged]);

    assert_error_codes(
        &mut world,
        [(owner, invite_person(3, &[Clinician], &[1]), 0), (node, enrol_person(3, 3, 5), 0)],
    );
    assert_error_codes(
        &mut world,
        [(node, sign_in(3, SecondFactor::None, 60), 0), (node, sign_in(3, SecondFactor::Code(6), 61), 0)],
    );
    assert_error_codes(&mut world, promote(3));
    let attempts =
        [sign_in(3, SecondFactor::Session, 60), enrol_person(3, 70, 5), sign_in(3, SecondFactor::Session, 61)];
    assert_eq!(attempts.map(|command| error_code(world.send(command))), [1801, 1801, 0], "the own app stays");
}

#[test]
fn a_new_password_needs_the_old_one_and_ends_the_other_sessions() {
    let mut world = staffed_clinic();
    let commands = [
        sign_in(2, SecondFactor::None, 60),
        sign_in(2, SecondFactor::None, 61),
        change_password(2, "outro", 60),
        change_password(2, "hash", 62),
        change_password(2, "hash", 60),
        sign_in(2, SecondFactor::None, 63),
    ];
    assert_eq!(commands.map(|command| error_code(world.send(command))), [0, 0, 1801, 1801, 0, 1801]);
    let sessions: Vec<Tag> = person_row(&world, 2).access.sessions.iter().map(|session| session.digest).collect();
    assert_eq!(sessions, [tag(60)]);
}

#[test]
fn a_person_who_left_comes_back_under_the_rules_of_an_invitation() {
    let (mut world, owner, node) = (staffed_clinic(), signed_in(1, Manager), actor_with_role(Role::Node, None));
    assert_error_codes(
        &mut world,
        [
            (owner, invite_person(2, &[Reception], &[1]), 1202),
            (owner, manage_person(2, AccessChange::End), 0),
            (owner, assign_duties(2, &[Finance], &[1]), 1201),
            (actor_with_role(Operator, None), manage_person(2, AccessChange::Reset(tag(8))), 0),
            (node, enrol_person(2, 8, 0), 1801),
            (owner, manage_person(2, AccessChange::End), 0),
            (actor_with_role(Manager, Some(2)), invite_person(2, &[Reception], &[2]), 1001),
            (owner, invite_person(2, &[Clinician], &[2]), 0),
            (node, sign_in(2, SecondFactor::None, 60), 1801),
            (node, enrol_person(2, 2, 0), 0),
        ],
    );
}

#[test]
fn a_restore_gives_back_no_role_or_unit_that_was_taken_away() {
    let mut world = staffed_clinic();
    let first = person_row(&world, 2);
    assert_eq!(error_code(world.send(assign_duties(2, &[Reception, Clinician], &[1]))), 0);
    let wider = person_row(&world, 2);
    assert_eq!(first.clone().merge_for_restore(wider.clone()), first);
    assert_eq!(wider.merge_for_restore(first).access, Default::default());
}

#[test]
fn new_room_inherits_unit_wide_blocks() {
    let open_room = |n| Command::RegisterRoom(RegisterRoom { room: room(n), unit: unit(1), content: sealed("sala") });
    let block = |id, place, hour| {
        let block = Block { id: appointment(id), during: hours(hour, hour + 1), reason: sealed("feriado") };
        Command::BlockTime(BlockTime {
            resource: Resource::Room(room(place)),
            block,
            remove: false,
            keep_bookings: None,
        })
    };
    let is_free = |world: &World, place, hour| {
        clinic::agenda::overlapping_blocks(&world.rows, Resource::Room(room(place)), hours(hour, hour + 1))
            .unwrap()
            .is_empty()
    };
    for level in [4, 5] {
        let mut world = World::at_level(level);
        assert_eq!(error_code(world.send(open_room(10))), 0);
        let mut commands = vec![block(91, 10, 20)];
        for (id, _) in rows::rooms(&world.rows, Some(unit(1)), None, 100).unwrap() {
            let place = (1..=10).find(|n| room(*n) == id).unwrap();
            commands.push(block(90, place, 10));
        }
        for command in commands.into_iter().chain([open_room(11)]) {
            assert_eq!(error_code(world.send(command)), 0);
        }
        assert_eq!([is_free(&world, 11, 10), is_free(&world, 11, 20)], [level < 5, true], "at level {level}");
    }

    let mut world = World::at_level(5);
    let others = rows::rooms(&world.rows, Some(unit(1)), None, 100).unwrap();
    let mut commands = vec![open_room(10), retire_entry(DirectoryEntryId::Room(room(10)))];
    commands.extend((1..10).filter(|n| others.iter().any(|(id, _)| *id == room(*n))).map(|n| block(90, n, 10)));
    for command in commands.into_iter().chain([undo_retirement(DirectoryEntryId::Room(room(10)))]) {
        assert_eq!(error_code(world.send(command)), 0);
    }
    assert!(!is_free(&world, 10, 10));
}

#[test]
fn nobody_reviews_their_own_emergency_access_while_somebody_else_can() {
    let (mut world, operator) = (World::at_level(5), actor_with_role(Operator, None));
    assert_error_codes(&mut world, [(operator, invite_person(1, &[Manager, Clinician], &[]), 0)]);
    let review_own = |world: &mut World| {
        let glass = Command::BreakGlass(BreakGlass(patient(1), sealed("motivo")));
        assert_eq!(error_code(world.send_as(signed_in(1, Clinician), glass)), 0);
        let at = rows::emergency_accesses(&world.rows, time(0)).unwrap()[0].at;
        error_code(world.send_as(signed_in(1, Manager), Command::ReviewEmergency(ReviewEmergency(at, person(1)))))
    };
    assert_eq!(review_own(&mut world), 0);
    assert_error_codes(&mut world, [(operator, invite_person(2, &[Dpo], &[]), 0)]);
    assert_eq!(review_own(&mut world), Rejection::NeedsSecondPerson.code());
}

#[test]
fn proposals_are_dropped_when_their_author_leaves() {
    let (mut world, operator) = (staffed_clinic(), actor_with_role(Operator, None));
    assert_error_codes(&mut world, [(signed_in(1, Manager), assign_duties(2, &[Manager], &[1]), 0)]);
    assert!(person_row(&world, 2).proposal.is_some());
    let confirm = (operator, confirm_duties(2, &[Manager], &[1]), Rejection::OtherProposal.code());
    assert_error_codes(&mut world, [(operator, manage_person(1, AccessChange::End), 0), confirm]);
}
