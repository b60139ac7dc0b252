//! Held import items, which a person must decide; the cluster's memory of an import's source; and the consents of level 6.

use crate::clinic::imports::{import_id, import_note};
use crate::security::erasure::{clinic_at, erase_up_to_key_destruction, send_all, sweep_until_done};
use crate::world::*;
use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
use plantao_node_rules::clinic::imports::{BeginUndo, HeldVerdict, HoldItem, ImportSubject, NoteSource, SettleHeld};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::rows::{
    HeldItemCategory, HeldItemKey, HeldItemRow, HeldReason, HeldRecord, ImportOmissionCounts, NON_CLINICAL_TITLES_MAX,
    Purpose, SourceNotes,
};
use plantao_node_rules::*;

fn held_key(item: u8, patient_number: u8) -> HeldItemKey {
    HeldItemKey { patient: patient(patient_number), item: record(item) }
}

fn hold_item(key: HeldItemKey, reason: HeldReason, text: Option<&str>) -> Command {
    let record = text.map(|text| HeldRecord {
        kind: "AllergyIntolerance".into(),
        authored_at: time(START),
        content: sealed(text),
    });
    Command::HoldItem(HoldItem {
        key,
        row: HeldItemRow {
            import: import_id(1),
            unit: unit(1),
            reason,
            record,
            is_dismissed: false,
            text_digest: None,
        },
    })
}

fn settle_item(key: HeldItemKey, verdict: HeldVerdict) -> Command {
    Command::SettleHeld(SettleHeld { key, verdict })
}

fn declare_non_clinical(titles: impl IntoIterator<Item = String>) -> NoteSource {
    NoteSource { source: "antigo".into(), added_titles: titles.into_iter().collect(), ..NoteSource::default() }
}

fn grant_for(purpose: Purpose) -> Command {
    let mut command = grant_consent(9, 1, 1);
    if let Command::GrantConsent(GrantConsent { purposes, .. }) = &mut command {
        *purposes = vec![purpose];
    }
    command
}

pub(crate) fn samples() -> Vec<Command> {
    let notes = Some(SourceNotes { unit: unit(1), content: sealed("notes") });
    let shortfall = Some(ImportOmissionCounts { problems: 3, stopped_tables: 1 });
    vec![
        Command::NoteImport(import_note(1)),
        hold_item(held_key(1, 1), HeldReason::Identity, None),
        hold_item(held_key(2, 1), HeldReason::Meaning, Some("látex")),
        hold_item(held_key(3, 1), HeldReason::Clinician, Some("iodo")),
        settle_item(held_key(1, 1), HeldVerdict::Cleared),
        settle_item(held_key(2, 1), HeldVerdict::Dismissed),
        settle_item(held_key(3, 1), HeldVerdict::Approved),
        Command::NoteSource(NoteSource {
            notes,
            shortfall,
            removed_titles: vec!["obs".into()],
            ..declare_non_clinical(["bairro".into()])
        }),
        grant_for(Purpose::Publication),
    ]
}

fn world_with_import() -> World {
    let mut world = clinic_at(6);
    send_all(&mut world, [Command::NoteImport(import_note(1))]);
    world
}

fn undecided_items(world: &World) -> [Vec<HeldItemKey>; 2] {
    [HeldItemCategory::Markers, HeldItemCategory::Records].map(|shelf| {
        let items = rows::undecided_held_items(&world.rows, shelf, Some("antigo"), &[], 10).unwrap();
        items.into_iter().map(|item| item.key).collect()
    })
}

#[test]
fn held_items_need_level_6() {
    let mut world = clinic_at(5);
    send_all(&mut world, [Command::NoteImport(import_note(1))]);
    for command in samples().into_iter().skip(1) {
        let outcome = world.send(command.clone());
        assert!(matches!(outcome, Outcome::Rejected { .. }), "{command:?}: {outcome:?}");
    }
    send_all(&mut world_with_import(), samples().into_iter().skip(1));
}

#[test]
fn only_a_clinician_decides_a_held_item_and_no_later_import_asks_again() {
    let mut world = world_with_import();
    let holds = [2, 3].map(|item| hold_item(held_key(item, 1), HeldReason::Clinician, Some("iodo")));
    for command in holds.clone() {
        assert_eq!(world.send_as(actor_with_role(Role::Manager, None), command), confirmed(0));
    }
    assert_eq!(undecided_items(&world), [vec![], vec![held_key(2, 1), held_key(3, 1)]]);
    let verdicts =
        [settle_item(held_key(2, 1), HeldVerdict::Dismissed), settle_item(held_key(3, 1), HeldVerdict::Approved)];
    for stranger in [
        actor_with_role(Role::Manager, None),
        actor_with_role(Role::Reception, None),
        actor_with_role(Role::Clinician, Some(2)),
    ] {
        for command in verdicts.clone() {
            assert_eq!(world.send_as(stranger, command), rejected(Rejection::Denied), "{stranger:?}");
        }
    }
    send_all(&mut world, verdicts);
    let is_record = |item| rows::record(&world.rows, record(item)).unwrap().is_some();
    assert_eq!([2, 3].map(is_record), [false, true]);
    assert_eq!(
        rows::held_item(&world.rows, held_key(2, 1)).unwrap().unwrap().record,
        None,
        "what was dismissed is gone"
    );
    for command in holds.into_iter().chain([settle_item(held_key(2, 1), HeldVerdict::Cleared)]) {
        assert_eq!(world.send(command), unchanged(0));
    }
    assert_eq!(undecided_items(&world), [vec![], vec![]]);
}

#[test]
fn from_level_8_on_an_approved_record_belongs_to_its_import() {
    for (level, expected) in [(7, vec![]), (8, vec![ImportSubject::Record(record(3))])] {
        let mut world = clinic_at(level);
        let hold = hold_item(held_key(3, 1), HeldReason::Clinician, Some("iodo"));
        send_all(&mut world, [Command::NoteImport(import_note(1)), hold]);
        let approval = settle_item(held_key(3, 1), HeldVerdict::Approved);
        assert_eq!(world.send_as(actor_with_role(Role::Clinician, Some(1)), approval), confirmed(1));
        let items = rows::import_items(&world.rows, import_id(1), None, 10).unwrap();
        assert_eq!(Vec::from_iter(items.iter().map(|item| item.subject)), expected);
    }
}

#[test]
fn held_item_of_an_uncertain_patient_has_no_content() {
    let mut world = world_with_import();
    for reason in [HeldReason::Identity, HeldReason::Number, HeldReason::Unread] {
        let outcome = world.send(hold_item(held_key(1, 1), reason, Some("iodo")));
        assert_eq!(outcome, rejected(Rejection::Invalid { field: Field::Kind }));
    }
    send_all(
        &mut world,
        [1, 2].map(|patient_number| hold_item(held_key(1, patient_number), HeldReason::Identity, None)),
    );
    let approval = world.send(settle_item(held_key(1, 1), HeldVerdict::Approved));
    assert_eq!(approval, rejected(Rejection::Unknown { what: ObjectKind::Record }));
    send_all(
        &mut world,
        [settle_item(held_key(1, 1), HeldVerdict::Cleared), Command::BeginUndo(BeginUndo(import_id(1)))],
    );
    assert_eq!(undecided_items(&world), [vec![held_key(1, 2)], vec![]]);
    assert_eq!(world.send(hold_item(held_key(4, 1), HeldReason::Identity, None)), rejected(Rejection::ImportClosed));
}

#[test]
fn held_items_are_erased_with_their_patient() {
    let mut world = world_with_import();
    send_all(
        &mut world,
        [1, 2].map(|patient_number| {
            hold_item(held_key(patient_number, patient_number), HeldReason::Meaning, Some("látex"))
        }),
    );
    send_all(&mut world, [hold_item(held_key(3, 1), HeldReason::Identity, None)]);
    let number = erase_up_to_key_destruction(&mut world, &[1]);
    sweep_until_done(&mut world, number);
    assert_eq!(undecided_items(&world), [vec![], vec![held_key(2, 2)]]);
    assert_eq!(rows::held_items_of_patient(&world.rows, patient(1), None, 10).unwrap(), []);
}

#[test]
fn source_state_update_keeps_unset_fields_and_enforces_limits() {
    let mut world = world_with_import();
    let shortfall = ImportOmissionCounts { problems: 3, stopped_tables: 0 };
    let first = NoteSource { shortfall: Some(shortfall), ..declare_non_clinical(["bairro".into(), "obs".into()]) };
    send_all(
        &mut world,
        [first, NoteSource { removed_titles: vec!["obs".into()], ..declare_non_clinical([]) }].map(Command::NoteSource),
    );
    let memory = rows::source_state(&world.rows, "antigo").unwrap();
    assert_eq!((memory.shortfall, memory.non_clinical_titles), (shortfall, vec!["bairro".to_owned()]));
    let too_many = Command::NoteSource(declare_non_clinical((0..NON_CLINICAL_TITLES_MAX).map(|n| n.to_string())));
    assert_eq!(world.send(too_many), rejected(Rejection::Invalid { field: Field::Content }));
}

#[test]
fn from_level_6_on_a_person_of_any_unit_revokes_a_consent() {
    for (level, expected) in [(5, rejected(Rejection::Denied)), (6, confirmed(2))] {
        let mut world = clinic_at(level);
        send_all(&mut world, [grant_for(Purpose::Marketing)]);
        let revoke = Command::RevokeConsent(RevokeConsent { consent: consent(9), seen_version: 1, reason: sealed("") });
        assert_eq!(
            world.send_as(actor_with_role(Role::Clinician, Some(2)), revoke.clone()),
            rejected(Rejection::Denied),
            "a program"
        );
        assert_eq!(world.send_as(Actor { unit: Some(unit(2)), ..signed_in(9, Role::Clinician) }, revoke), expected);
    }
}
