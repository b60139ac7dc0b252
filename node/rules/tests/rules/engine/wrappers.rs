//! One sample of each command, sent alone, in a batch, from an outbox and in an import.

use crate::formats::released::cbor;
use crate::formats::released::{scenarios, variant_number, variant_numbers};
use crate::world::*;
use plantao_node_rules::clinic::imports::ImportAction;
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::ops::upgrade::{LEVEL_NEWEST, LevelRow};
use plantao_node_rules::*;
use std::collections::BTreeSet;

const IMPORT_ACTIONS: [ImportAction; 3] = [ImportAction::Write, ImportAction::Retract, ImportAction::Undo];

/// Calls `check` for each sample, with the cluster just before it, raised to the newest level.
fn for_each_sample(mut check: impl FnMut(&World, &Command)) {
    let mut seen_variants = BTreeSet::new();
    let level = LevelRow { level: LEVEL_NEWEST, raised_at: time(START), by: actor(1), reason: String::new() };
    for (world, commands) in scenarios() {
        let mut world = if world.index == 0 { World::new() } else { world };
        for command in commands {
            let mut raised = world.clone();
            raised.rows.write(&Changes::from([(rows::level_key(), Some(codec::encode_row(&level)))]));
            check(&raised, &command);
            if let Some(opposite) = with_opposite_flag(command.clone()) {
                check(&raised, &opposite);
            }
            seen_variants.insert(variant_number(&cbor(&command)));
            world.send(command);
        }
    }
    assert_eq!(seen_variants, variant_numbers::<Command>(), "each command needs a sample in `scenarios`");
}

/// The other form of a command whose paths depend on a field.
fn with_opposite_flag(mut command: Command) -> Option<Command> {
    match &mut command {
        Command::MergePatients(merge) => merge.undo ^= true,
        Command::WithdrawRecord(withdraw) => withdraw.undo ^= true,
        Command::BlockTime(blocking) => blocking.remove ^= true,
        Command::ManagePerson(clinic::people::ManagePerson(_, change)) => *change = clinic::people::AccessChange::End,
        _ => return None,
    }
    Some(command)
}

/// Returns the outcome of the command wrapped by `wrap`, or `None` if the wrapper does not accept such a command.
fn wrapped_outcome(world: &World, command: &Command, wrap: impl FnOnce(Command) -> Command) -> Option<Outcome> {
    let outcome = world.clone().send_as(entitled_actor(command), wrap(command.clone()));
    assert_ne!(outcome, rejected(Rejection::Denied), "{command:?}");
    (outcome != rejected(Rejection::Invalid { field: Field::Kind })).then_some(outcome)
}

fn wrap_in_delivery(command: Command) -> Command {
    from_outbox(u64::MAX, command)
}

fn accepted_import_actions(world: &World, command: &Command) -> Vec<ImportAction> {
    let import = ImportId::from_bytes([0xee; 16]);
    IMPORT_ACTIONS
        .into_iter()
        .filter(|action| wrapped_outcome(world, command, |it| it.wrap_in_import(import, *action)).is_some())
        .collect()
}

/// Old and new nodes must agree on which commands a batch, a delivery and an import accept.
#[test]
fn allowed_wrappers_of_each_command_match_the_golden_file() {
    let mut lines = BTreeSet::new();
    for_each_sample(|world, command| {
        let mut line: String = format!("{command:?}").chars().take_while(char::is_ascii_alphabetic).collect();
        line.extend(wrapped_outcome(world, command, in_batch).map(|_| " batch"));
        let policy = wrapped_outcome(world, command, wrap_in_delivery).and(command.lost_access_policy());
        line.extend(policy.map(|policy| format!(" outbox:{policy:?}")));
        line.extend(accepted_import_actions(world, command).iter().map(|action| format!(" import:{action:?}")));
        lines.insert(line + "\n");
    });
    let text = format!("what may carry each command; lines may only be added\n{}", String::from_iter(lines));
    assert!(text == include_str!("../../paths.golden"), "the file now:\n{text}");
}

#[test]
fn wrapped_command_gets_the_same_outcome_as_the_command_alone() {
    for_each_sample(|world, command| {
        let (described, alone) = (command.description(), world.clone().send(command.clone()));
        let batched = wrapped_outcome(world, command, in_batch).map(|outcome| match outcome {
            Outcome::Batch(mut parts) => parts.remove(0).into(),
            other => other,
        });
        assert_eq!(batched.as_ref(), described.fits_a_batch.then_some(&alone), "{command:?}");
        assert_eq!(
            wrapped_outcome(world, command, wrap_in_delivery).as_ref(),
            described.outbox.and(Some(&alone)),
            "{command:?}"
        );
        assert_eq!(accepted_import_actions(world, command), described.import_actions, "{command:?}");
    });
}

#[test]
fn command_description_matches_its_audit_entry_and_resulting_version() {
    for_each_sample(|world, command| {
        let (mut world, described) = (world.clone(), command.description());
        assert!(described.outbox.is_none() || described.object.is_some(), "{command:?}");
        let Some(object) = described.object else { return };
        let envelope = world.envelope(command.clone());
        let ApplyOutput { outcome, audit, .. } = world.apply(&envelope);
        let entry = audit.iter().find(|entry| entry.object == object).unwrap_or_else(|| panic!("{command:?}"));
        assert!(described.patient.is_none() || described.patient == entry.patient, "{command:?}");
        let before = described.seen_version.or(described.is_creation.then_some(0));
        if let (Outcome::Confirmed { version, changed: true, .. }, Some(before)) = (outcome, before) {
            assert_eq!(version, before + 1, "{command:?}");
        }
    });
}
