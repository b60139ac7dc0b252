//! An operator alone cannot obtain a manager's login, a restore readmits nobody, and outsiders cannot lock anybody out inside the
//! clinic.

use crate::erasure::{count, done, manager};
use crate::people::{enrol, sign_in};
use crate::upkeep::{assign, invite, manage, settle};
use crate::world::*;
use plantao_domain::Role::{Dpo, Manager, Operator, Reception};
use plantao_domain::people::{Authenticate, Change, Factor, Step, await_readmission, waiting_managers};
use plantao_domain::waits::{ANNOUNCED_DAYS, DAY_MINUTES, STEP_MINUTES};
use plantao_domain::{Command, Outcome, Rejection, door, privacy, rows};

const WAIT_MINUTES: u64 = ANNOUNCED_DAYS * DAY_MINUTES + STEP_MINUTES;

/// An enrolled manager (1), officer (2) and receptionist (3).
fn clinic(level: u32) -> World {
    let mut world = World::begun_at(level);
    by_operator(&mut world, [invite(1, &[Manager], &[])]);
    done(&mut world, [enrol(1)]);
    for command in [invite(2, &[Dpo], &[]), invite(3, &[Reception], &[1])] {
        assert_eq!(world.send_as(manager(), command), confirmed(1, true));
    }
    by_operator(&mut world, [manage(2, Change::Confirm)]);
    done(&mut world, [enrol(2), enrol(3)]);
    world
}

#[track_caller]
fn by_operator(world: &mut World, commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        assert_eq!(world.send_as(who(Operator, None), command.clone()), confirmed(1, true), "{command:?}");
    }
}

fn link_works(world: &World, n: u8) -> bool {
    world.clone().send(enrol(n)) == confirmed(1, true)
}

/// Returns each way to obtain a manager's link, with the person who gets it.
fn takeovers() -> [(Vec<Command>, u8); 4] {
    let (end, reset) = (manage(1, Change::End), manage(1, Change::Reset(tag(1))));
    [
        (vec![reset.clone()], 1),
        (vec![end.clone(), reset.clone(), end.clone(), reset], 1),
        (vec![end.clone(), invite(1, &[Manager], &[]), end.clone(), invite(1, &[Manager], &[])], 1),
        (vec![end, invite(9, &[Manager], &[])], 9),
    ]
}

pub(crate) fn story() -> (World, Vec<Command>) {
    let note = door::NoteBrowser { id: tag(1), kind: "Chrome, Windows".into(), person: Some(person(3)) };
    let mut world = clinic(8);
    by_operator(&mut world, [manage(1, Change::Reset(tag(1)))]);
    let fail = Command::Authenticate(Authenticate(person(3), Step::Fail, Some(true)));
    let foreign = privacy::NoteForeignTokens {
        import: crate::imports::import(1),
        keys: vec![(tag(1), sealed("chave"))],
        tokens: vec![tag(2)],
    };
    let commands = vec![
        manage(1, Change::Vouch),
        fail,
        Command::NoteBrowser(note),
        Command::NoteImport(crate::imports::note(1)),
        Command::NoteForeignTokens(foreign),
    ];
    (world, commands)
}

pub(crate) fn refusal() -> Rejection {
    let mut world = clinic(8);
    by_operator(&mut world, [manage(1, Change::End), invite(9, &[Manager], &[]), assign(3, &[Manager], &[])]);
    for step in [manage(9, Change::Confirm), settle(3, &[Manager], &[], false)] {
        assert_eq!(world.send_as(signed_in(2, Dpo), step), rejected(Rejection::NeedsManager));
    }
    Rejection::NeedsManager
}

#[test]
fn an_operators_link_to_a_manager_works_only_with_the_recovery_key_or_after_the_wait() {
    for (steps, n) in takeovers() {
        let (mut former, mut world) = (clinic(7), clinic(8));
        by_operator(&mut former, steps.clone());
        assert!(link_works(&former, n), "old logs replay");
        by_operator(&mut world, steps.clone());
        let mut vouched = world.clone();
        by_operator(&mut vouched, [manage(n, Change::Vouch)]);
        assert!(link_works(&vouched, n) && !privacy::is_waiting(&vouched.rows).unwrap());

        count(&mut world, WAIT_MINUTES - 1);
        world.now += 72 * HOUR;
        assert!(!link_works(&world, n), "{steps:?}");
        count(&mut world, 1);
        assert!(link_works(&world, n), "{steps:?}");
        let told = rows::sensitive_changes(&world.rows, 3).unwrap();
        assert!(told.iter().all(|change| change.kind == plantao_domain::notices::Sensitive::ManagerWaits), "{told:?}");
    }
}

#[test]
fn no_wait_runs_while_a_manager_can_confirm_and_a_mistyped_first_manager_needs_none() {
    let mut world = clinic(8);
    by_operator(&mut world, [invite(9, &[Manager], &[])]);
    assert!(waiting_managers(&world.rows).unwrap().is_empty() && !link_works(&world, 9));
    assert_eq!(world.send_as(manager(), manage(9, Change::Confirm)), confirmed(1, true));
    assert!(link_works(&world, 9));

    let mut world = World::begun_at(8);
    by_operator(&mut world, [invite(8, &[Manager], &[]), manage(8, Change::End), invite(1, &[Manager], &[])]);
    assert!(link_works(&world, 1));
}

#[test]
fn after_a_restore_only_the_named_manager_or_the_recovery_key_readmits() {
    let mut world = clinic(8);
    let changes = await_readmission(&world.rows, Some(person(1))).unwrap();
    world.rows.write(&changes);
    let awaits =
        |world: &World| [1, 2, 3].map(|n| rows::person(&world.rows, person(n)).unwrap().unwrap().awaits_readmission());
    assert_eq!(awaits(&world), [false, true, true]);
    assert_eq!(world.send_as(who(Operator, None), manage(3, Change::Confirm)), rejected(Rejection::NeedsManager));
    assert_eq!(world.send_as(manager(), manage(3, Change::Confirm)), confirmed(1, true));
    by_operator(&mut world, [manage(2, Change::Vouch)]);
    assert_eq!(awaits(&world), [false; 3]);
    assert_eq!(world.send(sign_in(3, Factor::None)), confirmed(1, true), "the password stays");
}

#[test]
fn failed_sign_ins_lock_inside_and_outside_access_separately() {
    let from = |side, command| match command {
        Command::Authenticate(Authenticate(person, step, _)) => Command::Authenticate(Authenticate(person, step, side)),
        other => other,
    };
    for (guesser, other) in [(Some(true), None), (None, Some(true))] {
        let mut world = clinic(8);
        (0..10).for_each(|_| drop(world.send(from(guesser, crate::people::step(3, Step::Fail)))));
        assert_eq!(world.send(from(other, sign_in(3, Factor::Code(6)))), confirmed(1, true));
        assert!(matches!(world.send(from(guesser, sign_in(3, Factor::Code(7)))), Outcome::Rejected(_)));
    }
}
