//! Key rotation: who agrees to it, what the switch changes, and that the former epoch stays while any key needs it.

use crate::security::erasure::{
    advance_wait_clock, clinic, erase_up_to_key_destruction, manager, officer, send_all, send_via,
};
use crate::world::*;
use plantao_node_rules::clinic::patients::RegisterPatient;
use plantao_node_rules::clinic::people::{AuthStep, Authenticate, SecondFactor};
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::model::wait_clock::{DAY_MINUTES, STEP_MINUTES};
use plantao_node_rules::ops::members::{CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::security::rotation::*;
use plantao_node_rules::*;
use proptest::prelude::*;

/// The root key of the rotation to an epoch.
fn root_key_id(epoch: u8) -> KeyId {
    key(200 + epoch)
}

pub(crate) fn propose_rotation(epoch: u8, cause: RotationCause) -> Command {
    let units = [1, 2, 4].map(NodeId).into();
    Command::ProposeRotation(ProposeRotation {
        root: root_key_id(epoch),
        recovery_slot: sealed("new slot"),
        cause,
        units,
    })
}

pub(crate) fn type_recovery_key(epoch: u8) -> Command {
    Command::NoteRecoveryKeyCheck(NoteRecoveryKeyCheck { proposed: Some(root_key_id(epoch)) })
}

pub(crate) fn confirm_rotation(epoch: u8) -> Command {
    Command::ConfirmRotation(ConfirmRotation(root_key_id(epoch)))
}

fn cancel_rotation(epoch: u8) -> Command {
    Command::CancelRotation(CancelRotation(root_key_id(epoch)))
}

fn note_root(epoch: u8) -> Command {
    Command::NoteRoot(NoteRoot(root_key_id(epoch)))
}

fn switch_keys(epoch: u8) -> Command {
    let under_it = |n| WrappedKey { epoch: epoch.into(), ..wrapped_key(n) };
    Command::SwitchKeys(Box::new(SwitchKeys {
        root: root_key_id(epoch),
        epoch_key: sealed("new epoch"),
        former_epoch: under_it(210),
        generation: under_it(211),
        archive: under_it(212),
        signing_keys: rows::ClusterSigningKeys { before: tag(epoch - 1), after: tag(epoch) },
    }))
}

pub(crate) fn rotation_steps(epoch: u8, cause: RotationCause) -> [Command; 5] {
    [
        propose_rotation(epoch, cause),
        type_recovery_key(epoch),
        note_root(epoch),
        confirm_rotation(epoch),
        switch_keys(epoch),
    ]
}

pub(crate) fn switch_to(world: &mut World, epoch: u8) {
    send_all(world, rotation_steps(epoch, RotationCause::Exposed));
}

fn current_epoch(world: &World) -> u32 {
    rows::cluster(&world.rows).unwrap().unwrap().epoch
}

/// Returns the batch of rewrapped keys that a unit would send now.
fn next_rewrap_batch(world: &World) -> Option<Vec<(KeyOwner, WrappedKey)>> {
    let anew = |(owner, key)| (owner, WrappedKey { epoch: current_epoch(world), frame: sealed("anew"), ..key });
    Some(keys_to_rewrap(&world.rows).unwrap()?.into_iter().map(anew).collect())
}

/// Rewraps all keys, and returns the number of log entries that this took.
pub(crate) fn rewrap_all(world: &mut World) -> usize {
    let mut entries = 0;
    while let Some(keys) = next_rewrap_batch(world) {
        send_all(world, [Command::RewrapKeys(RewrapKeys(keys))]);
        assert_no_key_is_lost(world);
        entries += 1;
        assert!(entries < 100, "the rewrapping does not end");
    }
    entries
}

fn data_keys(world: &World) -> impl Iterator<Item = (KeyOwner, WrappedKey)> {
    world
        .rows
        .rows()
        .iter()
        .filter_map(|(key, value)| Some((rows::data_key_owner(key)?, codec::decode_row(value).unwrap())))
}

fn has_former_epoch(world: &World) -> bool {
    rows::data_key(&world.rows, KeyOwner::FormerEpoch).unwrap().is_some()
}

#[track_caller]
fn assert_no_key_is_lost(world: &World) {
    let (epoch, has_former) = (current_epoch(world), has_former_epoch(world));
    for (owner, key) in data_keys(world) {
        assert!(key.is_erased() || key.epoch == epoch || has_former && key.epoch + 1 == epoch, "{owner:?} {key:?}");
    }
}

/// Registers a patient whose id sorts by `n`, with a key under this epoch.
fn register_in_epoch(n: u16, epoch: u32) -> Command {
    let mut bytes = id(4, 0);
    bytes[8..10].copy_from_slice(&n.to_be_bytes());
    let key = WrappedKey { key_id: KeyId::from_bytes(bytes), epoch, frame: sealed("frame") };
    Command::RegisterPatient(RegisterPatient {
        patient: PatientId::from_bytes(bytes),
        unit: unit(1),
        key,
        tokens: vec![],
        content: sealed("who"),
    })
}

/// Returns one sample of every command, in an order in which each succeeds after [`clinic`]. The rewrapping has only begun.
pub(crate) fn samples() -> Vec<Command> {
    let first = (KeyOwner::Patient(patient(1)), WrappedKey { epoch: 2, ..wrapped_key(1) });
    let check = Command::NoteRecoveryKeyCheck(NoteRecoveryKeyCheck { proposed: None });
    let cancelled = [
        check,
        propose_rotation(9, RotationCause::RecoveryKeyLost),
        cancel_rotation(9),
        propose_rotation(8, RotationCause::CaDriveLost),
        cancel_rotation(8),
    ];
    let switched = [
        propose_rotation(2, RotationCause::Exposed),
        type_recovery_key(2),
        note_root(2),
        confirm_rotation(2),
        switch_keys(2),
    ];
    cancelled.into_iter().chain(switched).chain([Command::RewrapKeys(RewrapKeys(vec![first]))]).collect()
}

#[test]
fn key_switch_needs_the_recovery_key_a_manager_and_a_unit_with_the_new_key() {
    let (mut world, operator, node) =
        (clinic(), actor_with_role(Role::Operator, None), actor_with_role(Role::Node, None));
    let mut two_units = propose_rotation(2, RotationCause::Exposed);
    if let Command::ProposeRotation(proposal) = &mut two_units {
        proposal.units.pop();
    }
    for (actor, command, refusal) in [
        (manager(), propose_rotation(2, RotationCause::Exposed), Some(Rejection::Denied)),
        (operator, two_units, Some(Rejection::OtherUnits)),
        (operator, propose_rotation(2, RotationCause::Exposed), None),
        (operator, propose_rotation(3, RotationCause::Exposed), Some(Rejection::RotationUnderWay)),
        (manager(), confirm_rotation(2), Some(Rejection::WrongStage)),
        (operator, type_recovery_key(3), Some(Rejection::WrongStage)),
        (operator, type_recovery_key(2), None),
        (node, switch_keys(2), Some(Rejection::WrongStage)),
        (operator, confirm_rotation(2), Some(Rejection::Denied)),
        (officer(), confirm_rotation(2), Some(Rejection::Denied)),
        (actor_with_role(Role::Manager, None), confirm_rotation(2), Some(Rejection::NeedsOwnSession)),
        (manager(), confirm_rotation(3), Some(Rejection::WrongStage)),
        (manager(), confirm_rotation(2), None),
        (node, switch_keys(2), Some(Rejection::Invalid { field: Field::Node })),
        (node, note_root(2), None),
        (operator, switch_keys(2), Some(Rejection::Denied)),
        (node, switch_keys(2), None),
        (node, switch_keys(2), Some(Rejection::WrongStage)),
        (operator, cancel_rotation(2), Some(Rejection::WrongStage)),
        (operator, propose_rotation(3, RotationCause::Exposed), Some(Rejection::RotationUnderWay)),
    ] {
        let outcome = world.send_as(actor, command.clone());
        assert_eq!(
            if let Outcome::Rejected(rejection) = outcome { Some(rejection) } else { None },
            refusal,
            "{command:?}"
        );
    }
    assert_eq!((current_epoch(&world), rows::recovery_slot(&world.rows).unwrap()), (2, Some(sealed("new slot"))));
    assert_eq!([1, 2].map(|n| rows::epoch_key(&world.rows, n).unwrap()), [None, Some(sealed("new epoch"))]);
}

#[test]
fn rotation_after_a_key_loss_waits_three_days_and_can_be_cancelled() {
    for cause in [RotationCause::RecoveryKeyLost, RotationCause::CaDriveLost] {
        let mut world = clinic();
        send_all(&mut world, [propose_rotation(2, cause), type_recovery_key(2), note_root(2)]);
        advance_wait_clock(&mut world, 9 * DAY_MINUTES);
        send_all(&mut world, [confirm_rotation(2)]);
        world.now += 365 * 24 * HOUR;
        advance_wait_clock(&mut world, model::wait_clock::ANNOUNCED_DAYS * DAY_MINUTES + STEP_MINUTES - 1);
        assert_eq!(world.send(switch_keys(2)), rejected(Rejection::StillWaiting));
        advance_wait_clock(&mut world, 1);
        for actor in [actor_with_role(Role::Operator, None), manager(), officer()] {
            let mut world = world.clone();
            assert_eq!(world.send_as(actor, cancel_rotation(2)), confirmed(2));
            assert_eq!(world.send(switch_keys(2)), rejected(Rejection::WrongStage));
        }
        assert_eq!(send_via(&mut world, 2, switch_keys(2)), rejected(Rejection::Invalid { field: Field::Node }));
        send_all(&mut world, [switch_keys(2)]);
    }
}

#[test]
fn a_rotation_ends_join_tokens_sessions_invitations_and_the_trust_in_authenticators() {
    let mut world = clinic();
    let step = |step| Command::Authenticate(Authenticate(person(1), step, None));
    let checked = secrets_digest("hash");
    let sign_in = |code| step(AuthStep::SignIn { checked, factor: SecondFactor::Code(code), session: tag(60) });
    let enrol = step(AuthStep::Enrol { invitation: tag(1), secrets: sealed("hash"), recovery_codes: vec![], step: 5 });
    let token = Command::CreateJoinToken(CreateJoinToken {
        token: tag(9),
        not_after: time(START + HOUR),
        keyed: true,
        voter: false,
    });
    send_all(&mut world, [enrol, sign_in(6), token]);
    let access = |world: &World, n| rows::person(&world.rows, person(n)).unwrap().unwrap().access;
    assert!(access(&world, 1).sessions[0].has_second_factor && access(&world, 2).invitation.is_some());
    switch_to(&mut world, 2);
    assert!(access(&world, 1).sessions.is_empty() && access(&world, 2).invitation.is_none());
    let redeem =
        Command::RedeemJoinToken(RedeemJoinToken { token: tag(9), node: node_description("novo"), level: Some(5) });
    assert_eq!(world.send(redeem), rejected(Rejection::TokenRefused));
    send_all(&mut world, [sign_in(7)]);
    assert!(!access(&world, 1).sessions[0].has_second_factor);
}

#[test]
fn replacing_only_the_recovery_key_leaves_authenticator_trust_unchanged() {
    assert!(matches!(clinic().send(propose_rotation(2, RotationCause::NotExposed)), Outcome::Rejected(_)), "level 5");
    let mut world = crate::security::erasure::clinic_at(6);
    let enrol = AuthStep::Enrol { invitation: tag(1), secrets: sealed("hash"), recovery_codes: vec![], step: 5 };
    send_all(&mut world, [Command::Authenticate(Authenticate(person(1), enrol, None))]);
    for (epoch, cause, is_exposed) in [
        (2, RotationCause::NotExposed, None),
        (3, RotationCause::Exposed, Some(true)),
        (4, RotationCause::NotExposed, Some(true)),
    ] {
        send_all(&mut world, rotation_steps(epoch, cause));
        rewrap_all(&mut world);
        assert_eq!(rows::person(&world.rows, person(1)).unwrap().unwrap().access.is_exposed, is_exposed, "{epoch}");
    }
}

#[test]
fn rewrap_finds_a_key_added_behind_its_cursor() {
    let mut world = clinic();
    send_all(&mut world, (2..2_200).map(|n| register_in_epoch(n, 1)));
    switch_to(&mut world, 2);
    for _ in 0..8 {
        let keys = next_rewrap_batch(&world).unwrap();
        send_all(&mut world, [Command::RewrapKeys(RewrapKeys(keys))]);
    }
    send_all(&mut world, [register_in_epoch(1, 1)]);
    assert_eq!(ops::purge::purge_counters(&world.rows).unwrap().requested, 0);
    assert!(rewrap_all(&mut world) > 2);
    assert!(!has_former_epoch(&world) && ops::purge::purge_counters(&world.rows).unwrap().requested == 1);
    assert_eq!(world.send(register_in_epoch(3_000, 1)), rejected(Rejection::Invalid { field: Field::Content }));
    assert_eq!(world.send(Command::RewrapKeys(RewrapKeys(vec![]))), rejected(Rejection::WrongStage));
}

#[test]
fn a_restore_cancels_a_proposal_and_finishes_a_rewrapping_before_the_next_rotation() {
    let mut world = clinic();
    send_all(
        &mut world,
        [propose_rotation(2, RotationCause::Exposed), type_recovery_key(2), note_root(2), confirm_rotation(2)],
    );
    let (then, at) = (world.clone(), time(world.now));
    let mut same = then.clone();
    same.rows.write(&security::rotation::adjust_restored_rotation_rows(&same.rows, 1, at).unwrap());
    assert_eq!(rows::rotation(&same.rows).unwrap().unwrap().stage, RotationStage::Cancelled(at));

    // Combine the rows from before the switch with the newest keys.
    send_all(&mut world, [switch_keys(2)]);
    let keys = rows::key_rows(&world.rows).unwrap().into_iter().map(|(key, value)| (key, Some(value)));
    world.rows = then.rows;
    world.rows.write(&keys.chain([(rows::epoch_key_row_key(1), None)]).collect());
    world.rows.write(&security::rotation::adjust_restored_rotation_rows(&world.rows, 2, at).unwrap());
    assert_no_key_is_lost(&world);
    assert_eq!(world.send(propose_rotation(3, RotationCause::Exposed)), rejected(Rejection::RotationUnderWay));
    rewrap_all(&mut world);
    switch_to(&mut world, 3);
    rewrap_all(&mut world);
    assert!(data_keys(&world).all(|(_, key)| key.epoch == 3));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// Batches arrive late, twice, incomplete or from the previous rotation, between late registrations and erasures.
    #[test]
    fn former_epoch_key_is_kept_until_every_data_key_is_rewrapped(steps in prop::collection::vec(any::<(u8, u8)>(), 0..60)) {
        let (mut world, mut batches, mut erased) = (clinic(), vec![Vec::new()], Vec::new());
        switch_to(&mut world, 2);
        for (kind, n) in steps {
            let now = current_epoch(&world);
            match kind % 8 {
                0 | 1 => batches.extend(next_rewrap_batch(&world)),
                2..=4 => {
                    let mut keys = batches[batches.len() - 1 - usize::from(n % 3).min(batches.len() - 1)].clone();
                    if kind % 8 == 2 {
                        keys.retain(|(_, key)| key.key_id.as_bytes()[15] % 3 != n % 3);
                    }
                    world.send(Command::RewrapKeys(RewrapKeys(keys)));
                }
                5 => drop(world.send(register_in_epoch(n.into(), now - u32::from(n % 4 != 0)))),
                6 if !erased.contains(&(1 + n % 4)) => {
                    erase_up_to_key_destruction(&mut world, &[1 + n % 4]);
                    erased.push(1 + n % 4);
                }
                _ if !has_former_epoch(&world) => switch_to(&mut world, u8::try_from(now + 1).unwrap()),
                _ => {}
            }
            assert_no_key_is_lost(&world);
        }
        rewrap_all(&mut world);
        prop_assert!(!has_former_epoch(&world) && !rows::rotation(&world.rows).unwrap().unwrap().is_under_way());
        for (owner, key) in data_keys(&world) {
            prop_assert_eq!(key.is_erased(), erased.iter().any(|n| owner == KeyOwner::Patient(patient(*n))));
        }
    }
}
