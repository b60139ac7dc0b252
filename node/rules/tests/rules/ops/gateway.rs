//! The gateway's row, and the life cycle of a known browser.

use crate::security::erasure::{clinic_at, officer, remove_node};
use crate::world::*;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::gateway::rows::{BROWSERS_MAX, browser, browsers, gateway_uses};
use plantao_node_rules::ops::gateway::{
    BrowserStatus, GatewayConfig, GatewayPorts, JudgeBrowsers, NoteBrowser, NoteGatewayUse, RenewGateway,
    carry_over_gateway_rows,
};
use plantao_node_rules::ops::notices::SensitiveKind;
use plantao_node_rules::*;

const FIRST_USE: bool = true;
const LATER_USE: bool = false;

const DAY_MS: i64 = 86_400_000;

pub(crate) fn set_gateway_open(is_open: bool) -> Command {
    Command::SetGateway(GatewayConfig {
        is_open,
        name: "porta.example".into(),
        ports: GatewayPorts { browsers: 443, challenge: 80, programs: 0 },
        account: "https://ca.example/7".into(),
        thumbprint: "print".into(),
        caa_record: "0 issue".into(),
        needs_caa: true,
        validity: Some((time(START), time(START + 90 * DAY_MS))),
        generation: 1,
        secrets: sealed("first"),
    })
}

fn renew_gateway(seen: &str, next: &str) -> Command {
    let (seen, validity) = (secrets_digest(seen), (time(START), time(START + 150 * DAY_MS)));
    Command::RenewGateway(RenewGateway { seen, validity, secrets: sealed(next), thumbprint: None })
}

pub(crate) fn note_browser(id: Tag) -> Command {
    Command::NoteBrowser(NoteBrowser { id, kind: "Chrome, Windows".into(), person: None })
}

fn note_gateway_use(n: u8, is_first: bool) -> Command {
    Command::NoteGatewayUse(NoteGatewayUse { browser: tag(n), is_first, person: None })
}

pub(crate) fn lift_suspension(n: u8) -> Command {
    Command::JudgeBrowsers(JudgeBrowsers { browsers: vec![tag(n)], lifts_suspension: true })
}

pub(crate) fn revoke_browser(n: u8) -> Command {
    Command::JudgeBrowsers(JudgeBrowsers { browsers: vec![tag(n)], lifts_suspension: false })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        set_gateway_open(true),
        renew_gateway("first", "second"),
        note_browser(tag(1)),
        note_gateway_use(1, FIRST_USE),
        revoke_browser(1),
    ]
}

fn note_browser_at(world: &mut World, node: u64, id: Tag) {
    let envelope = Envelope { via: NodeId(node), ..world.envelope(note_browser(id)) };
    world.apply(&envelope);
}

pub(crate) fn world_with_gateway() -> World {
    let mut world = clinic_at(6);
    world.send(set_gateway_open(true));
    world
}

pub(crate) fn is_admitted(world: &mut World, n: u8) -> bool {
    world.send(note_gateway_use(n, LATER_USE)) != rejected(Rejection::Denied)
}

#[test]
fn node_removal_suspends_its_browsers_until_a_signed_in_manager_confirms_them() {
    let mut world = world_with_gateway();
    note_browser_at(&mut world, 2, tag(1));
    note_browser_at(&mut world, 1, tag(2));
    assert_eq!(world.send(lift_suspension(1)), unchanged(0), "nobody vouches for a browser in advance");
    assert!(is_admitted(&mut world, 1) && !is_admitted(&mut world, 3));
    world.send(remove_node(2));
    assert!(!is_admitted(&mut world, 1) && is_admitted(&mut world, 2));
    for other in [actor_with_role(Role::Manager, None), actor_with_role(Role::Operator, None), officer()] {
        assert_eq!(world.send_as(other, lift_suspension(1)), rejected(Rejection::Denied));
    }
    world.send(lift_suspension(1));
    assert!(is_admitted(&mut world, 1));
    let mut restored = world.clone();
    world.send(revoke_browser(1));
    assert!(!is_admitted(&mut world, 1));
    restored.rows.write(&carry_over_gateway_rows(&restored.rows, &world.rows).unwrap());
    assert!(!is_admitted(&mut restored, 1) && is_admitted(&mut restored, 2), "after a restore to an earlier time");
}

#[test]
fn gateway_use_renews_no_browser_and_only_the_first_use_is_announced() {
    let mut world = world_with_gateway();
    note_browser_at(&mut world, 2, tag(1));
    world.now += 29 * DAY_MS;
    for is_first in [true, false] {
        world.send(note_gateway_use(1, is_first));
    }
    let kinds = Vec::from_iter(rows::sensitive_changes(&world.rows, 9).unwrap().into_iter().map(|change| change.kind));
    assert_eq!(kinds, [SensitiveKind::GatewayUsed, SensitiveKind::GatewayEnabled]);
    world.now += DAY_MS;
    let known = browser(&world.rows, &tag(1)).unwrap().unwrap();
    assert_eq!(known.status(&world.rows, time(world.now)).unwrap(), BrowserStatus::Lapsed);
    assert!(!is_admitted(&mut world, 1));
}

#[test]
fn unit_cannot_evict_anothers_browsers_but_closing_the_gateway_deletes_all() {
    let mut world = world_with_gateway();
    note_browser_at(&mut world, 1, tag(1));
    for n in 0..BROWSERS_MAX + 5 {
        note_browser_at(&mut world, 2, Tag(base::digest::of_bytes(&n.to_be_bytes())));
    }
    assert!(browsers(&world.rows).unwrap().len() == BROWSERS_MAX && is_admitted(&mut world, 1));
    world.send(set_gateway_open(false));
    note_browser_at(&mut world, 1, tag(2));
    assert_eq!(browsers(&world.rows).unwrap(), []);
}

#[test]
fn daily_gateway_use_rows_outlast_the_browser_and_the_gateway() {
    let (mut world, ana) = (world_with_gateway(), Some(officer().id));
    note_browser_at(&mut world, 2, tag(1));
    for (person, pause_ms) in [(None, 1), (ana, 1), (ana, DAY_MS), (ana, 1)] {
        world.send(Command::NoteGatewayUse(NoteGatewayUse { browser: tag(1), is_first: false, person }));
        world.now += pause_ms;
    }
    world.send(revoke_browser(1));
    assert!(!is_admitted(&mut world, 1));
    world.send(set_gateway_open(false));
    let kept =
        gateway_uses(&world.rows).unwrap().into_iter().map(|visit| (visit.person, visit.first_at < visit.last_at));
    assert_eq!(Vec::from_iter(kept), [(None, false), (ana, true), (ana, false)]);
}

#[test]
fn stale_certificate_renewal_does_not_restore_replaced_secrets() {
    let mut world = world_with_gateway();
    world.send(renew_gateway("first", "second"));
    assert_eq!(world.send(renew_gateway("first", "third")), unchanged(1));
    assert_eq!(ops::gateway::rows::gateway_config(&world.rows).unwrap().unwrap().secrets, sealed("second"));
}
