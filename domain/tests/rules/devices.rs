//! Which browsers count as in use, and for how long their evidence lasts.

use crate::door::{judge, know, set};
use crate::erasure::clinic_at;
use crate::world::*;
use plantao_domain::door::devices::{Device, ExcuseDevice, GatewayEvidence, NoteDevice, NotePageMark, device};
use plantao_domain::*;

const DAY_MS: i64 = 86_400_000;
const DOOR: u64 = 5;
const PAGE: u64 = 6;

fn used(kind: &str) -> Command {
    let reach = Some(GatewayEvidence { browser: tag(1), door_mark: DOOR, page_mark: PAGE });
    Command::NoteDevice(NoteDevice { id: tag(9), kind: kind.into(), person: ActorId::default(), reach })
}

fn excuse() -> Command {
    Command::ExcuseDevice(ExcuseDevice { id: tag(9), is_excused: true })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![used("Firefox"), Command::NotePageMark(NotePageMark(1)), excuse()]
}

fn clinic_with(kind: &str) -> World {
    let mut world = clinic_at(7);
    for command in [set(true), know(tag(1)), used(kind)] {
        world.send(command);
    }
    world
}

fn row(world: &World) -> Device {
    device(&world.rows, &tag(9)).unwrap().unwrap()
}

fn is_ready(world: &World, door: u64, days_later: i64) -> bool {
    row(world).is_ready(&world.rows, door, time(world.now + days_later * DAY_MS)).unwrap()
}

#[test]
fn a_browser_counts_for_its_shift_and_for_longer_once_it_is_used_on_three_of_fourteen_days() {
    let mut world = clinic_with("Firefox");
    let counts = |world: &World| [0, 1, 11, 12].map(|days| row(world).is_in_use(time(world.now + days * DAY_MS)));
    for _ in 0..2 {
        assert_eq!(counts(&world), [true, false, false, false]);
        world.now += DAY_MS;
        world.send(used("Firefox"));
    }
    assert_eq!(counts(&world), [true, true, true, false]);
}

#[test]
fn readiness_evidence_ends_with_time_a_gateway_change_a_new_web_app_root_or_the_browser() {
    let lasts = |kind| [6, 8, 15].map(|days| is_ready(&clinic_with(kind), DOOR, days));
    assert_eq!([lasts("Chrome, Windows"), lasts("Safari, iPhone")], [[true, true, false], [true, false, false]]);
    assert!(!is_ready(&clinic_with("Firefox"), DOOR + 1, 0));
    let mark = |mark| Command::NotePageMark(NotePageMark(mark));
    for (command, stays) in [(mark(PAGE), true), (mark(PAGE + 1), false), (judge(1, false), false)] {
        let mut world = clinic_with("Firefox");
        world.send(command);
        assert_eq!(is_ready(&world, DOOR, 0), stays);
    }
}

#[test]
fn only_a_manager_excuses_a_browser_and_its_next_use_keeps_that() {
    let mut world = clinic_with("Firefox");
    assert_eq!(world.send_as(who(Role::Manager, None), excuse()), rejected(Rejection::Denied));
    world.send(excuse());
    world.send(used("Firefox"));
    assert!(row(&world).is_excused);
}
