//! The gateway's row, and the life cycle of a known browser.

use crate::erasure::{clinic_at, officer, remove_node};
use crate::world::*;
use plantao_domain::command::Tag;
use plantao_domain::door::rows::{BROWSERS_MAX, browser, browsers, visits};
use plantao_domain::door::{BrowserStatus, Door, JudgeBrowsers, NoteBrowser, NoteDoorUse, Ports, RenewDoor};
use plantao_domain::notices::Sensitive;
use plantao_domain::*;

const DAY_MS: i64 = 86_400_000;

pub(crate) fn set(is_open: bool) -> Command {
    Command::SetDoor(Door {
        is_open,
        name: "porta.example".into(),
        ports: Ports { pages: 443, challenge: 80, programs: 0 },
        account: "https://ca.example/7".into(),
        thumbprint: "print".into(),
        caa_record: "0 issue".into(),
        needs_caa: true,
        validity: Some((time(START), time(START + 90 * DAY_MS))),
        generation: 1,
        secrets: sealed("first"),
    })
}

fn renew(seen: &str, next: &str) -> Command {
    let (seen, validity) = (Tag(digest::of_bytes(&sealed(seen).0)), (time(START), time(START + 150 * DAY_MS)));
    Command::RenewDoor(RenewDoor { seen, validity, secrets: sealed(next), thumbprint: None })
}

pub(crate) fn know(id: Tag) -> Command {
    Command::NoteBrowser(NoteBrowser { id, kind: "Chrome, Windows".into(), person: None })
}

fn enter(n: u8, is_first: bool) -> Command {
    Command::NoteDoorUse(NoteDoorUse { browser: tag(n), is_first, person: None })
}

pub(crate) fn judge(n: u8, keeps: bool) -> Command {
    Command::JudgeBrowsers(JudgeBrowsers { browsers: vec![tag(n)], keeps })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![set(true), renew("first", "second"), know(tag(1)), enter(1, true), judge(1, false)]
}

fn know_at(world: &mut World, node: u64, id: Tag) {
    let envelope = Envelope { via: NodeId(node), ..world.envelope(know(id)) };
    world.apply(&envelope);
}

pub(crate) fn opened() -> World {
    let mut world = clinic_at(6);
    world.send(set(true));
    world
}

pub(crate) fn enters(world: &mut World, n: u8) -> bool {
    world.send(enter(n, false)) != rejected(Rejection::Denied)
}

#[test]
fn node_removal_suspends_its_browsers_until_a_signed_in_manager_confirms_them() {
    let mut world = opened();
    know_at(&mut world, 2, tag(1));
    know_at(&mut world, 1, tag(2));
    assert_eq!(world.send(judge(1, true)), confirmed(0, false), "nobody vouches for a browser in advance");
    assert!(enters(&mut world, 1) && !enters(&mut world, 3));
    world.send(remove_node(2));
    assert!(!enters(&mut world, 1) && enters(&mut world, 2));
    for other in [who(Role::Manager, None), who(Role::Operator, None), officer()] {
        assert_eq!(world.send_as(other, judge(1, true)), rejected(Rejection::Denied));
    }
    world.send(judge(1, true));
    assert!(enters(&mut world, 1));
    world.send(judge(1, false));
    assert!(!enters(&mut world, 1));
}

#[test]
fn using_the_gateway_does_not_keep_a_browser_known_and_only_the_first_use_is_announced() {
    let mut world = opened();
    know_at(&mut world, 2, tag(1));
    world.now += 29 * DAY_MS;
    for is_first in [true, false] {
        world.send(enter(1, is_first));
    }
    let kinds = Vec::from_iter(rows::sensitive_changes(&world.rows, 9).unwrap().into_iter().map(|change| change.kind));
    assert_eq!(kinds, [Sensitive::DoorUsed, Sensitive::DoorOpened]);
    world.now += DAY_MS;
    let known = browser(&world.rows, &tag(1)).unwrap().unwrap();
    assert_eq!(known.standing(&world.rows, time(world.now)).unwrap(), BrowserStatus::Lapsed);
    assert!(!enters(&mut world, 1));
}

#[test]
fn one_unit_cannot_evict_anothers_browsers_and_closing_the_gateway_forgets_all() {
    let mut world = opened();
    know_at(&mut world, 1, tag(1));
    for n in 0..BROWSERS_MAX + 5 {
        know_at(&mut world, 2, Tag(digest::of_bytes(&n.to_be_bytes())));
    }
    assert!(browsers(&world.rows).unwrap().len() == BROWSERS_MAX && enters(&mut world, 1));
    world.send(set(false));
    know_at(&mut world, 1, tag(2));
    assert_eq!(browsers(&world.rows).unwrap(), []);
}

#[test]
fn visits_are_kept_by_day_and_person_and_outlast_the_browser_and_the_gateway() {
    let (mut world, ana) = (opened(), Some(officer().id));
    know_at(&mut world, 2, tag(1));
    for (person, pause_ms) in [(None, 1), (ana, 1), (ana, DAY_MS), (ana, 1)] {
        world.send(Command::NoteDoorUse(NoteDoorUse { browser: tag(1), is_first: false, person }));
        world.now += pause_ms;
    }
    world.send(judge(1, false));
    assert!(!enters(&mut world, 1));
    world.send(set(false));
    let kept = visits(&world.rows).unwrap().into_iter().map(|visit| (visit.person, visit.first_at < visit.last_at));
    assert_eq!(Vec::from_iter(kept), [(None, false), (ana, true), (ana, false)]);
}

#[test]
fn a_late_renewal_does_not_bring_replaced_secrets_back() {
    let mut world = opened();
    world.send(renew("first", "second"));
    assert_eq!(world.send(renew("first", "third")), confirmed(1, false));
    assert_eq!(door::rows::door(&world.rows).unwrap().unwrap().secrets, sealed("second"));
}
