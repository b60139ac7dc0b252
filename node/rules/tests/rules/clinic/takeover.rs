//! An operator alone cannot obtain a manager's login, a restore readmits nobody, and outsiders cannot lock anybody out inside the
//! clinic.

use crate::clinic::directory_and_duties::{assign_duties, confirm_duties, invite_person, manage_person};
use crate::clinic::people::{enrol_person, sign_in};
use crate::security::erasure::{advance_wait_clock, manager, send_all};
use crate::world::*;
use plantao_node_rules::Role::{Dpo, Manager, Operator, Reception};
use plantao_node_rules::clinic::people::{
    AccessChange, AuthStep, Authenticate, SecondFactor, manager_invitation_waits, require_readmission,
};
use plantao_node_rules::model::wait_clock::{ANNOUNCED_DAYS, DAY_MINUTES, STEP_MINUTES};
use plantao_node_rules::ops::gateway;
use plantao_node_rules::security::privacy;
use plantao_node_rules::{Command, Outcome, Rejection, rows};

const WAIT_MINUTES: u64 = ANNOUNCED_DAYS * DAY_MINUTES + STEP_MINUTES;

/// An enrolled manager (1), officer (2) and receptionist (3).
fn staffed_clinic(level: u32) -> World {
    let mut world = World::at_level(level);
    send_as_operator(&mut world, [invite_person(1, &[Manager], &[])]);
    send_all(&mut world, [enrol_person(1)]);
    for command in [invite_person(2, &[Dpo], &[]), invite_person(3, &[Reception], &[1])] {
        assert_eq!(world.send_as(manager(), command), confirmed(1));
    }
    send_as_operator(&mut world, [manage_person(2, AccessChange::Confirm)]);
    send_all(&mut world, [enrol_person(2), enrol_person(3)]);
    world
}

#[track_caller]
fn send_as_operator(world: &mut World, commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        assert_eq!(world.send_as(actor_with_role(Operator, None), command.clone()), confirmed(1), "{command:?}");
    }
}

fn invitation_works(world: &World, n: u8) -> bool {
    world.clone().send(enrol_person(n)) == confirmed(1)
}

/// Returns each way to obtain a manager's link, with the person who gets it.
fn ways_to_become_manager() -> [(Vec<Command>, u8); 4] {
    let (end, reset) = (manage_person(1, AccessChange::End), manage_person(1, AccessChange::Reset(tag(1))));
    [
        (vec![reset.clone()], 1),
        (vec![end.clone(), reset.clone(), end.clone(), reset], 1),
        (vec![end.clone(), invite_person(1, &[Manager], &[]), end.clone(), invite_person(1, &[Manager], &[])], 1),
        (vec![end, invite_person(9, &[Manager], &[])], 9),
    ]
}

pub(crate) fn scenario() -> (World, Vec<Command>) {
    let note = gateway::NoteBrowser { id: tag(1), kind: "Chrome, Windows".into(), person: Some(person(3)) };
    let mut world = staffed_clinic(8);
    send_as_operator(&mut world, [manage_person(1, AccessChange::Reset(tag(1)))]);
    let fail = Command::Authenticate(Authenticate(person(3), AuthStep::Fail, Some(true)));
    let foreign = privacy::NoteForeignTokens {
        import: crate::clinic::imports::import_id(1),
        keys: vec![(tag(1), sealed("chave"))],
        tokens: vec![tag(2)],
    };
    let commands = vec![
        manage_person(1, AccessChange::Vouch),
        fail,
        Command::NoteBrowser(note),
        Command::NoteImport(crate::clinic::imports::import_note(1)),
        Command::NoteForeignTokens(foreign),
    ];
    (world, commands)
}

pub(crate) fn takeover_refusal() -> Rejection {
    let mut world = staffed_clinic(8);
    send_as_operator(
        &mut world,
        [manage_person(1, AccessChange::End), invite_person(9, &[Manager], &[]), assign_duties(3, &[Manager], &[])],
    );
    for step in [manage_person(9, AccessChange::Confirm), confirm_duties(3, &[Manager], &[])] {
        assert_eq!(world.send_as(signed_in(2, Dpo), step), rejected(Rejection::NeedsManager));
    }
    Rejection::NeedsManager
}

#[test]
fn operators_invitation_of_a_manager_needs_the_recovery_key_or_a_wait() {
    for (steps, n) in ways_to_become_manager() {
        let (mut former, mut world) = (staffed_clinic(7), staffed_clinic(8));
        send_as_operator(&mut former, steps.clone());
        assert!(invitation_works(&former, n), "old logs replay");
        send_as_operator(&mut world, steps.clone());
        let mut vouched = world.clone();
        send_as_operator(&mut vouched, [manage_person(n, AccessChange::Vouch)]);
        assert!(invitation_works(&vouched, n) && !privacy::has_unexpired_waiting_period(&vouched.rows).unwrap());

        advance_wait_clock(&mut world, WAIT_MINUTES - 1);
        world.now += 72 * HOUR;
        assert!(!invitation_works(&world, n), "{steps:?}");
        advance_wait_clock(&mut world, 1);
        assert!(invitation_works(&world, n), "{steps:?}");
        let told = rows::sensitive_changes(&world.rows, 3).unwrap();
        assert!(
            told.iter().all(|change| change.kind == plantao_node_rules::ops::notices::SensitiveKind::ManagerWaits),
            "{told:?}"
        );
    }
}

#[test]
fn invitation_has_no_wait_if_a_manager_can_confirm_or_none_ever_enrolled() {
    let mut world = staffed_clinic(8);
    send_as_operator(&mut world, [invite_person(9, &[Manager], &[])]);
    assert!(manager_invitation_waits(&world.rows).unwrap().is_empty() && !invitation_works(&world, 9));
    assert_eq!(world.send_as(manager(), manage_person(9, AccessChange::Confirm)), confirmed(1));
    assert!(invitation_works(&world, 9));

    let mut world = World::at_level(8);
    send_as_operator(
        &mut world,
        [invite_person(8, &[Manager], &[]), manage_person(8, AccessChange::End), invite_person(1, &[Manager], &[])],
    );
    assert!(invitation_works(&world, 1));
}

#[test]
fn after_a_restore_only_the_named_manager_or_the_recovery_key_readmits_staff() {
    let mut world = staffed_clinic(8);
    let changes = require_readmission(&world.rows, Some(person(1))).unwrap();
    world.rows.write(&changes);
    let awaits =
        |world: &World| [1, 2, 3].map(|n| rows::person(&world.rows, person(n)).unwrap().unwrap().awaits_readmission());
    assert_eq!(awaits(&world), [false, true, true]);
    assert_eq!(
        world.send_as(actor_with_role(Operator, None), manage_person(3, AccessChange::Confirm)),
        rejected(Rejection::NeedsManager)
    );
    assert_eq!(world.send_as(manager(), manage_person(3, AccessChange::Confirm)), confirmed(1));
    send_as_operator(&mut world, [manage_person(2, AccessChange::Vouch)]);
    assert_eq!(awaits(&world), [false; 3]);
    assert_eq!(world.send(sign_in(3, SecondFactor::None)), confirmed(1), "the password stays");
}

#[test]
fn failed_sign_ins_lock_inside_and_outside_access_separately() {
    let from = |side, command| match command {
        Command::Authenticate(Authenticate(person, step, _)) => Command::Authenticate(Authenticate(person, step, side)),
        other => other,
    };
    for (guesser, other) in [(Some(true), None), (None, Some(true))] {
        let mut world = staffed_clinic(8);
        (0..10).for_each(|_| drop(world.send(from(guesser, crate::clinic::people::auth_step(3, AuthStep::Fail)))));
        assert_eq!(world.send(from(other, sign_in(3, SecondFactor::Code(6)))), confirmed(1));
        assert!(matches!(world.send(from(guesser, sign_in(3, SecondFactor::Code(7)))), Outcome::Rejected(_)));
    }
}
