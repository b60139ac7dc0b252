//! Which browsers count as in use, and for how long their evidence lasts.

use crate::ops::gateway::{note_browser, revoke_browser, set_gateway_open};
use crate::security::erasure::clinic_at;
use crate::world::*;
use plantao_node_rules::ops::gateway::devices::{
    ClinicDevice, ExcuseDevice, GatewayReachEvidence, NoteDevice, NoteWebAppFingerprint, device,
};
use plantao_node_rules::*;

const DAY_MS: i64 = 86_400_000;
const GATEWAY: u64 = 5;
const WEB_APP: u64 = 6;

fn note_device(kind: &str) -> Command {
    let reach =
        Some(GatewayReachEvidence { browser: tag(1), gateway_fingerprint: GATEWAY, web_app_fingerprint: WEB_APP });
    Command::NoteDevice(NoteDevice { id: tag(9), kind: kind.into(), person: ActorId::default(), evidence: reach })
}

fn excuse_device() -> Command {
    Command::ExcuseDevice(ExcuseDevice { id: tag(9), is_excused: true })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_device("Firefox"), Command::NoteWebAppFingerprint(NoteWebAppFingerprint(1)), excuse_device()]
}

fn world_with_device(kind: &str) -> World {
    let mut world = clinic_at(7);
    for command in [set_gateway_open(true), note_browser(tag(1)), note_device(kind)] {
        world.send(command);
    }
    world
}

fn device_row(world: &World) -> ClinicDevice {
    device(&world.rows, &tag(9)).unwrap().unwrap()
}

fn is_ready(world: &World, gateway: u64, days_later: i64) -> bool {
    device_row(world).is_ready_for_failover(&world.rows, gateway, time(world.now + days_later * DAY_MS)).unwrap()
}

#[test]
fn device_counts_as_in_use_for_a_shift_or_if_used_on_3_of_14_days() {
    let mut world = world_with_device("Firefox");
    let counts =
        |world: &World| [0, 1, 11, 12].map(|days| device_row(world).is_in_use(time(world.now + days * DAY_MS)));
    for _ in 0..2 {
        assert_eq!(counts(&world), [true, false, false, false]);
        world.now += DAY_MS;
        world.send(note_device("Firefox"));
    }
    assert_eq!(counts(&world), [true, true, true, false]);
}

#[test]
fn device_stops_being_failover_ready_once_its_evidence_is_outdated() {
    let lasts = |kind| [6, 8, 15].map(|days| is_ready(&world_with_device(kind), GATEWAY, days));
    assert_eq!([lasts("Chrome, Windows"), lasts("Safari, iPhone")], [[true, true, false], [true, false, false]]);
    assert!(!is_ready(&world_with_device("Firefox"), GATEWAY + 1, 0));
    let mark = |mark| Command::NoteWebAppFingerprint(NoteWebAppFingerprint(mark));
    for (command, stays) in [(mark(WEB_APP), true), (mark(WEB_APP + 1), false), (revoke_browser(1), false)] {
        let mut world = world_with_device("Firefox");
        world.send(command);
        assert_eq!(is_ready(&world, GATEWAY, 0), stays);
    }
}

#[test]
fn only_a_manager_exempts_a_device_from_failover_and_later_use_keeps_that() {
    let mut world = world_with_device("Firefox");
    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), excuse_device()), rejected(Rejection::Denied));
    world.send(excuse_device());
    world.send(note_device("Firefox"));
    assert!(device_row(&world).is_excused);
}
