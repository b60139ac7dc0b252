//! Which browsers count as in use, and for how long their evidence lasts.

use crate::ops::gateway::{judge, note_browser, set};
use crate::security::erasure::clinic_at;
use crate::world::*;
use plantao_node_rules::ops::gateway::devices::{
    ClinicDevice, ExcuseDevice, GatewayEvidence, NoteDevice, NoteWebAppFingerprint, device,
};
use plantao_node_rules::*;

const DAY_MS: i64 = 86_400_000;
const GATEWAY: u64 = 5;
const WEB_APP: u64 = 6;

fn used(kind: &str) -> Command {
    let reach = Some(GatewayEvidence { browser: tag(1), gateway_fingerprint: GATEWAY, web_app_fingerprint: WEB_APP });
    Command::NoteDevice(NoteDevice { id: tag(9), kind: kind.into(), person: ActorId::default(), evidence: reach })
}

fn excuse() -> Command {
    Command::ExcuseDevice(ExcuseDevice { id: tag(9), is_excused: true })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![used("Firefox"), Command::NoteWebAppFingerprint(NoteWebAppFingerprint(1)), excuse()]
}

fn clinic_with(kind: &str) -> World {
    let mut world = clinic_at(7);
    for command in [set(true), note_browser(tag(1)), used(kind)] {
        world.send(command);
    }
    world
}

fn row(world: &World) -> ClinicDevice {
    device(&world.rows, &tag(9)).unwrap().unwrap()
}

fn is_ready(world: &World, gateway: u64, days_later: i64) -> bool {
    row(world).is_ready(&world.rows, gateway, time(world.now + days_later * DAY_MS)).unwrap()
}

#[test]
fn device_is_in_use_for_one_shift_or_after_three_of_fourteen_days() {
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
    let lasts = |kind| [6, 8, 15].map(|days| is_ready(&clinic_with(kind), GATEWAY, days));
    assert_eq!([lasts("Chrome, Windows"), lasts("Safari, iPhone")], [[true, true, false], [true, false, false]]);
    assert!(!is_ready(&clinic_with("Firefox"), GATEWAY + 1, 0));
    let mark = |mark| Command::NoteWebAppFingerprint(NoteWebAppFingerprint(mark));
    for (command, stays) in [(mark(WEB_APP), true), (mark(WEB_APP + 1), false), (judge(1, false), false)] {
        let mut world = clinic_with("Firefox");
        world.send(command);
        assert_eq!(is_ready(&world, GATEWAY, 0), stays);
    }
}

#[test]
fn only_a_manager_excuses_a_device_and_later_use_keeps_it_excused() {
    let mut world = clinic_with("Firefox");
    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), excuse()), rejected(Rejection::Denied));
    world.send(excuse());
    world.send(used("Firefox"));
    assert!(row(&world).is_excused);
}
