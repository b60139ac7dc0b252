//! Checks every two-person approval, from one table.

use crate::clinic::directory_and_duties::{assign_duties, confirm_duties, invite_person, manage_person};
use crate::ops::upgrade::finalize_level;
use crate::security::erasure::{manager, officer, send_all};
use crate::security::{computers, dpo, erasure, rotation};
use crate::world::*;
use plantao_node_rules::Role::{Clinician, Dpo, Manager, Operator, Reception};
use plantao_node_rules::clinic::people::{AccessChange, BreakGlass, ManagePerson, ReviewEmergency};
use plantao_node_rules::ops::certificates::RevokeCertificates;
use plantao_node_rules::ops::leadership::{LeadershipPolicyChange, SetLeadershipPolicy};
use plantao_node_rules::ops::members::CreateJoinToken;
use plantao_node_rules::security::dpo::ReviewAlert;
use plantao_node_rules::security::privacy;
use plantao_node_rules::security::privacy::{ErasureReason, LiftHold};
use plantao_node_rules::security::rotation::RotationCause;
use plantao_node_rules::{Actor, Command, Outcome, Rejection, rows};

const LEVELS: [u32; 2] = [5, 6];
/// A person who is manager, officer and clinician at once, and so has the rights for both steps of an approval.
const OWNER: u8 = 4;
const OPERATOR: u8 = 5;

struct Approval {
    /// The cluster after the first step.
    world: World,
    first: Actor,
    second_step: Command,
    /// The level from which the first step stops counting when its author leaves.
    lapses_from: Option<u32>,
}

fn staffed_clinic(level: u32) -> World {
    let mut world = computers::world_with_computer();
    let people = [invite_person(OWNER, &[Manager, Dpo, Clinician], &[]), invite_person(OPERATOR, &[Operator], &[])];
    send_all(&mut world, people.into_iter().chain([erasure::set_hold(1), dpo::raise_alert(1, OWNER, START)]));
    // Erasure 1 is a doubted erasure.
    let (hidden, _) = privacy::hide_listed_patients(&world.rows, &[(key(3), time(START))].into(), time(START)).unwrap();
    world.rows.write(&hidden);
    if level > 5 {
        finalize_level(&mut world, level);
    }
    world
}

fn lift_hold() -> Command {
    Command::LiftHold(LiftHold(patient(1)))
}

fn approvals(level: u32) -> Vec<Approval> {
    let clinic = staffed_clinic(level);
    let glass = Command::BreakGlass(BreakGlass(patient(2), sealed("motivo")));
    let review_glass = Command::ReviewEmergency(ReviewEmergency(time(clinic.now + 1000), person(OWNER)));
    let new_keys = vec![rotation::propose_rotation(2, RotationCause::Exposed), rotation::type_recovery_key(2)];
    let table = [
        (Manager, vec![invite_person(9, &[Dpo], &[])], manage_person(9, AccessChange::Confirm), Some(6)),
        (
            Manager,
            vec![manage_person(2, AccessChange::Reset(tag(9)))],
            manage_person(2, AccessChange::Confirm),
            Some(6),
        ),
        (Manager, vec![assign_duties(2, &[Manager], &[])], confirm_duties(2, &[Manager], &[]), Some(5)),
        (Dpo, vec![lift_hold()], lift_hold(), Some(6)),
        (Dpo, vec![erasure::request_erasure(&[4], ErasureReason::Request)], erasure::confirm_erasure(2), Some(5)),
        (Dpo, vec![erasure::confirm_erasure(1)], erasure::confirm_erasure(1), Some(5)),
        (Dpo, vec![erasure::cancel_erasure(1)], erasure::cancel_erasure(1), None),
        (Manager, vec![], manage_person(OWNER, AccessChange::Keep), Some(5)),
        (Clinician, vec![glass], review_glass, None),
        (Clinician, vec![], Command::ReviewAlert(ReviewAlert(1, sealed("motivo"))), None),
        (Operator, new_keys, rotation::confirm_rotation(2), Some(6)),
        (Operator, vec![computers::request_handover()], computers::confirm_handover(1), None),
    ];
    let begun = table.map(|(role, first_steps, second_step, lapses_from)| {
        let (mut world, first) = (clinic.clone(), signed_in(if role == Operator { OPERATOR } else { OWNER }, role));
        for step in first_steps {
            let outcome = world.send_as(first, step.clone());
            assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{step:?}: {outcome:?}");
        }
        Approval { world, first, second_step, lapses_from }
    });
    begun.into()
}

fn end_access(world: &mut World, actor: Actor) {
    send_all(world, [Command::ManagePerson(ManagePerson(actor.id, AccessChange::End))]);
}

#[test]
fn every_approval_needs_another_person() {
    for Approval { mut world, first, second_step, .. } in LEVELS.into_iter().flat_map(approvals) {
        let refusal = if first.role == Operator { Rejection::Denied } else { Rejection::NeedsSecondPerson };
        let own = world.send_as(Actor { role: Manager, ..first }, second_step.clone());
        assert_eq!(own, rejected(refusal), "{second_step:?}");
        let other = world.send_as(manager(), second_step.clone());
        assert!(matches!(other, Outcome::Confirmed { changed: true, .. }), "{second_step:?}: {other:?}");
    }
}

#[test]
fn dismissed_person_cannot_give_the_second_approval() {
    for Approval { mut world, second_step, .. } in LEVELS.into_iter().flat_map(approvals) {
        end_access(&mut world, manager());
        // For the review of an alert, the node does this check: it refuses the ended session.
        let is_checked = !matches!(second_step, Command::ReviewAlert(_));
        let outcome = world.send_as(manager(), second_step.clone());
        assert_eq!(outcome == rejected(Rejection::Denied), is_checked, "{second_step:?}");
    }
}

#[test]
fn first_approval_lapses_when_its_author_is_dismissed() {
    for level in LEVELS {
        for Approval { mut world, first, second_step, lapses_from } in approvals(level) {
            let approved = world.clone().send_as(manager(), second_step.clone());
            end_access(&mut world, first);
            let has_lapsed = world.send_as(manager(), second_step.clone()) != approved;
            assert_eq!(has_lapsed, lapses_from.is_some_and(|from| level >= from), "level {level}: {second_step:?}");
        }
    }
}

/// Returns each way in which `first` can lose the right, as commands that two other people send.
fn ways_to_lose_the_right(first: Actor) -> Vec<Vec<Command>> {
    let n = if first.role == Operator { OPERATOR } else { OWNER };
    vec![
        vec![manage_person(n, AccessChange::End)],
        vec![assign_duties(n, &[Reception], &[1]), confirm_duties(n, &[Reception], &[1])],
    ]
}

#[test]
fn from_level_8_a_first_approval_is_cancelled_when_its_author_loses_the_right() {
    // Reviews have no first step that could lapse.
    let has_first_step = |approval: &Approval| {
        !matches!(
            approval.second_step,
            Command::ReviewAlert(_)
                | Command::ReviewEmergency(_)
                | Command::ManagePerson(ManagePerson(_, AccessChange::Keep))
        )
    };
    for Approval { world, first, second_step, .. } in approvals(8).into_iter().filter(has_first_step) {
        for loss in ways_to_lose_the_right(first) {
            let mut lost = world.clone();
            for (by, command) in [1, 3].into_iter().zip(loss.clone()) {
                assert_eq!(lost.send_as(signed_in(by, Manager), command), confirmed(1));
            }
            let after = |mut world: World| {
                let outcome = world.send_as(manager(), second_step.clone());
                let links = rows::people(&world.rows).unwrap().into_iter().filter(|row| row.id != first.id);
                let open = rows::open_erasures(&world.rows).unwrap().len();
                (outcome, open, links.filter(|row| row.access.invitation.is_some()).count())
            };
            assert_ne!(after(lost), after(world.clone()), "{second_step:?} after {loss:?}");
        }
    }
}

#[test]
fn revoking_an_operator_cancels_only_that_operators_pending_actions() {
    let mut world = staffed_clinic(8);
    let certificate = |name: &str| rows::Certificate {
        serial: format!("{:x}", name.len()),
        identity: format!("spiffe://rede/unit/rede/operator/{name}"),
        not_after: time(START * 2),
        lease: rows::Lease::Operator,
    };
    let [leaving, staying] = ["notebook", "ti"].map(|name| {
        let row =
            rows::CertificateRow { certificate: certificate(name), used_day: 0, revoked_at: None, admitted_by: None };
        Actor { id: row.actor(), ..actor_with_role(Operator, None) }
    });
    for (n, operator) in [(8, leaving), (9, staying)] {
        let token = Command::CreateJoinToken(CreateJoinToken {
            token: tag(n),
            not_after: time(START + HOUR),
            keyed: true,
            voter: false,
        });
        if n == 8 {
            world.send_as(operator, rotation::propose_rotation(2, RotationCause::Exposed));
            world.send_as(operator, computers::allow_pruning(60_000));
            let until = time(START + HOUR);
            for change in [
                LeadershipPolicyChange::Schedule { at: until, to: None },
                LeadershipPolicyChange::Pause { until },
                LeadershipPolicyChange::StartMaintenance { until },
                LeadershipPolicyChange::StartNodeMaintenance { node: plantao_node_rules::NodeId(1), until },
            ] {
                world.send_as(
                    operator,
                    Command::SetLeadershipPolicy(SetLeadershipPolicy { change, reason: "obra".into() }),
                );
            }
        }
        for command in [invite_person(n, &[Reception], &[1]), token] {
            assert!(matches!(world.send_as(operator, command), Outcome::Confirmed { changed: true, .. }));
        }
    }
    assert!(rows::rotation(&world.rows).unwrap().unwrap().is_under_way());
    let orders = |world: &World| {
        let (lead, computer) = (rows::leadership_policy(&world.rows).unwrap(), computers::computer_row(world));
        [
            computer.pruning_until.is_some(),
            lead.schedule.is_some(),
            lead.pause.is_some(),
            lead.maintenance.is_some(),
            lead.node_maintenance.is_some(),
        ]
    };
    send_all(&mut world, [Command::RevokeCertificates(RevokeCertificates(vec![certificate("visitante")]))]);
    assert_eq!(orders(&world), [true; 5]);
    send_all(&mut world, [Command::RevokeCertificates(RevokeCertificates(vec![certificate("notebook")]))]);
    assert_eq!(orders(&world), [false; 5]);
    let is_open = |n| {
        let link = rows::person(&world.rows, person(n)).unwrap().unwrap().access.invitation;
        (link.is_some(), rows::join_token(&world.rows, &tag(n)).unwrap().is_some())
    };
    assert_eq!([is_open(8), is_open(9)], [(false, false), (true, true)]);
    assert!(!rows::rotation(&world.rows).unwrap().unwrap().is_under_way());
}

/// Returns the rejection for confirming an invitation whose author was dismissed.
pub(crate) fn lapsed_invitation() -> Rejection {
    let (mut world, inviter) = (staffed_clinic(6), signed_in(OWNER, Manager));
    assert_eq!(world.send_as(inviter, invite_person(9, &[Dpo], &[])), confirmed(1));
    end_access(&mut world, inviter);
    assert_eq!(
        world.send_as(manager(), manage_person(9, AccessChange::Confirm)),
        rejected(Rejection::FirstApproverLeft)
    );
    // Apply the remedy that the rejection's message names.
    assert_eq!(world.send_as(manager(), manage_person(9, AccessChange::Reset(tag(8)))), confirmed(1));
    assert_eq!(world.send_as(signed_in(3, Manager), manage_person(9, AccessChange::Confirm)), confirmed(1));
    Rejection::FirstApproverLeft
}

#[test]
fn from_level_6_lifting_a_hold_ignores_approvers_who_lost_their_role() {
    let (end, reset) = (manage_person(2, AccessChange::End), manage_person(2, AccessChange::Reset(tag(9))));
    let becomes = |role| vec![assign_duties(2, &[role], &[1]), confirm_duties(2, &[role], &[1])];
    // Each case has the commands at level 5, the commands at level 6, and whether the officer's agreement counts afterwards.
    for (before, after, counts) in [
        (vec![], vec![manage_person(OWNER, AccessChange::End)], true),
        (vec![], becomes(Manager), true),
        (vec![], becomes(Reception), false),
        (vec![], vec![reset.clone()], false),
        (vec![], vec![end.clone(), reset], false),
        (vec![end.clone()], vec![], false),
        (vec![end], vec![invite_person(2, &[Dpo], &[])], false),
    ] {
        let first_approver = |world: &World| {
            privacy::first_lift_approver(&world.rows, &rows::legal_hold(&world.rows, patient(1)).unwrap().unwrap())
                .unwrap()
        };
        let (mut world, case) = (staffed_clinic(5), format!("{before:?}, then {after:?}"));
        send_all(&mut world, [lift_hold()].into_iter().chain(before));
        assert_eq!(first_approver(&world), Some(officer()), "{case}");
        finalize_level(&mut world, 6);
        for (by, command) in [1, 3].into_iter().zip(after) {
            assert_eq!(world.send_as(signed_in(by, Manager), command), confirmed(1), "{case}");
        }
        assert_eq!(first_approver(&world), counts.then(officer), "{case}");
        if !counts {
            assert_eq!(world.send_as(signed_in(3, Dpo), lift_hold()), confirmed(1), "{case}");
        }
        assert_eq!(world.send_as(manager(), lift_hold()), confirmed(2), "{case}");
        assert_eq!(rows::legal_hold(&world.rows, patient(1)).unwrap(), None);
    }
}
