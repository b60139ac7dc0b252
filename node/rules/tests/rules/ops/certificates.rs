//! Leases of certificates.

use crate::formats::encoding::{golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::ops::certificates::*;
use plantao_node_rules::rows::prefix;
use plantao_node_rules::*;

pub(crate) const REFUSALS: [Rejection; 2] = [Rejection::CertificateEnded, Rejection::TooManyCertificates];
const LEASES: [Lease; 4] = [Lease::Program, Lease::Program, Lease::Node, Lease::Operator];

fn certificate(n: usize) -> Certificate {
    Certificate {
        serial: format!("4{n}"),
        identity: format!("spiffe://rede/{n}"),
        not_after: time(START * 2),
        lease: LEASES[n],
    }
}

fn admit_certificate(n: usize) -> Command {
    Command::AdmitCertificate(AdmitCertificate(certificate(n)))
}

fn note_use(n: usize) -> Command {
    Command::NoteCertificateUse(NoteCertificateUse(vec![certificate(n)]))
}

fn revoke_certificate(n: usize) -> Command {
    Command::RevokeCertificates(RevokeCertificates(vec![certificate(n)]))
}

pub(crate) fn samples() -> Vec<Command> {
    vec![admit_certificate(0), revoke_certificate(1), note_use(0)]
}

fn validities(world: &World) -> Vec<CertificateValidity> {
    let clock = rows::lease_clock(&world.rows).unwrap();
    rows::certificates(&world.rows).unwrap().iter().map(|row| row.validity(&clock)).collect()
}

fn world_with_certificates() -> World {
    let mut world = World::at_level_4();
    (0..4).for_each(|n| assert_eq!(world.send(admit_certificate(n)), confirmed(0)));
    world
}

#[test]
fn use_extends_a_certificate_lease_and_only_an_operator_restarts_it() {
    use CertificateValidity::{Lapsed, Valid};
    let mut world = world_with_certificates();
    for day in 1..=LEASE_DAYS {
        assert_eq!(validities(&world), [Valid; 4], "before day {day}");
        world.now += 24 * HOUR;
        world.send(note_use(0));
    }
    world.send(note_use(1));
    assert_eq!(validities(&world), [Valid, Lapsed, Lapsed, Valid]);
    assert_eq!(world.send_as(actor_with_role(Role::Node, None), admit_certificate(1)), rejected(Rejection::Denied));
    assert_eq!(world.send(admit_certificate(2)), rejected(Rejection::CertificateEnded));
    world.send(admit_certificate(1));
    assert_eq!(validities(&world), [Valid, Valid, Lapsed, Valid]);
}

#[test]
fn clock_jump_of_years_ends_no_certificate_lease() {
    let mut world = world_with_certificates();
    world.now += 5 * 365 * 24 * HOUR;
    (0..10).for_each(|_| assert_eq!(world.send(note_use(0)), confirmed(0)));
    assert_eq!(validities(&world), [CertificateValidity::Valid; 4]);
}

#[test]
fn using_a_certificate_neither_admits_it_nor_undoes_its_revocation() {
    let mut world = World::at_level_4();
    for command in [note_use(0), note_use(2), revoke_certificate(1), note_use(1)] {
        world.send(command);
    }
    assert_eq!(world.send(admit_certificate(1)), rejected(Rejection::CertificateEnded));
    assert_eq!(validities(&world), [CertificateValidity::Revoked]);
}

#[test]
fn certificates_decode_strictly_and_match_the_golden_file() {
    let (mut text, mut world) = (golden_text(samples(), REFUSALS.into()), World::at_level_4());
    samples().into_iter().for_each(|command| assert_eq!(world.send(command), confirmed(0)));
    print_rows(&mut text, &world, |first| [prefix::LEASE_CLOCK, prefix::CERTIFICATE].contains(&first));
    assert_eq!(text, include_str!("../../certificates.golden"), "the file now:\n{text}");
}
