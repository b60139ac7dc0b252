//! The audit trail: complete, chained, found by index, sequence, patient and unit.

use crate::world::*;
use plantao_node_rules::clinic::agenda::{MoveAppointment, Overlap};
use plantao_node_rules::clinic::audit::{Action, ChainFault, Module, NoteReads, ReadNote, verify_chain};
use plantao_node_rules::rows::AuditStart;
use plantao_node_rules::{rows, *};
use proptest::prelude::*;

fn all_audit_entries(world: &World) -> Vec<clinic::audit::AuditEntry> {
    let (mut entries, mut from) = (Vec::new(), AuditStart::Index(0));
    loop {
        let page = rows::audit_entries(&world.rows, from, u64::MAX, 7).unwrap();
        let Some((place, _)) = page.last() else { return entries };
        from = AuditStart::After(*place);
        entries.extend(page.into_iter().map(|(_, entry)| entry));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn all_ways_to_read_the_audit_trail_agree(raws in prop::collection::vec(any::<[u8; 8]>(), 1..60)) {
        let mut world = image_world();
        let mut reported = Vec::new();
        for raw in raws {
            world.now += 1000;
            let envelope = world.envelope(random_mixed_command(raw));
            // Leave gaps in the log index, as blank entries do.
            world.index += u64::from(raw[6] % 3);
            reported.extend(world.apply(&envelope).audit);
        }
        let entries = all_audit_entries(&world);
        prop_assert_eq!(&entries[entries.len() - reported.len()..], &reported[..]);
        let head = rows::audit_head(&world.rows).unwrap();
        prop_assert_eq!(verify_chain(&entries, 0, [0; 32]), Ok((head.sequence, head.digest)));

        for entry in &entries {
            let page = rows::audit_from_sequence(&world.rows, entry.sequence, 1).unwrap();
            prop_assert_eq!(&page[0].1, entry);
        }
        prop_assert!(rows::audit_from_sequence(&world.rows, head.sequence + 1, 1).unwrap().is_empty());
        let newest = rows::newest_audit_entries(&world.rows, None, 3).unwrap();
        prop_assert!(newest.iter().map(|(_, entry)| entry).eq(entries.iter().rev().take(3)));
        for n in 1..5 {
            let found = rows::audit_of_patient(&world.rows, patient(n), None, 1000).unwrap();
            let expected = entries.iter().filter(|entry| entry.patient == Some(patient(n)));
            prop_assert!(found.iter().map(|(_, entry)| entry).eq(expected));
        }
    }
}

#[test]
fn audit_entries_read_the_same_whether_or_not_they_share_a_row() {
    let read = |level, rows_expected| {
        let mut world = World::at_level(level);
        let (first, before) = (world.index + 1, rows::audit_head(&world.rows).unwrap().sequence);
        let read = |n: u64| ReadNote {
            patient: (!n.is_multiple_of(3)).then(|| patient(n as u8 % 3)),
            allowed: !n.is_multiple_of(5),
            ..read_note(n)
        };
        let mut reported = Vec::new();
        for sequences in [1..71, 71..72, 72..104] {
            let command = Command::NoteReads(NoteReads {
                node: NodeId(1),
                journal: journal(1),
                reads: sequences.map(read).collect(),
            });
            let envelope = world.envelope(command);
            reported.extend(world.apply(&envelope).audit);
        }
        let stored =
            world.rows.rows().range(rows::audit_row_key(rows::AuditPosition { index: first, ordinal: 0 })..vec![0x71]);
        assert_eq!(stored.count(), rows_expected);
        let (entries, head) = (all_audit_entries(&world), rows::audit_head(&world.rows).unwrap());
        assert_eq!(
            (&entries[before as usize..], verify_chain(&entries, 0, [0; 32])),
            (&reported[..], Ok((head.sequence, head.digest)))
        );
        let placed = rows::audit_entries(&world.rows, AuditStart::Index(0), u64::MAX, 1_000).unwrap();
        for (at, (place, entry)) in placed.iter().enumerate() {
            assert_eq!(
                rows::audit_from_sequence(&world.rows, entry.sequence, 40).unwrap(),
                placed[at..placed.len().min(at + 40)]
            );
            let newest = rows::newest_audit_entries(&world.rows, Some(*place), 40).unwrap();
            assert!(newest.iter().eq(placed[..at].iter().rev().take(40)));
        }
        let of_patient = rows::audit_of_patient(&world.rows, patient(2), None, 1_000).unwrap();
        assert!(of_patient.iter().eq(placed.iter().filter(|(_, entry)| entry.patient == Some(patient(2)))));
        Vec::from_iter(placed.into_iter().map(|(place, _)| place))
    };
    assert_eq!(read(ops::upgrade::LEVEL_6, 5), read(ops::upgrade::LEVEL_6 - 1, 103));
}

#[test]
fn changed_missing_or_swapped_audit_entry_is_detected() {
    let world = World::new();
    let entries = all_audit_entries(&world);
    let mut changed = entries.clone();
    changed[2].refusal = 1001;
    assert_eq!(verify_chain(&changed, 0, [0; 32]), Err(ChainFault::Broken { sequence: 4 }));
    let mut missing = entries.clone();
    missing.remove(2);
    assert_eq!(verify_chain(&missing, 0, [0; 32]), Err(ChainFault::Sequence { expected: 3, found: 4 }));
    let mut swapped = entries;
    swapped.swap(2, 3);
    assert_eq!(verify_chain(&swapped, 0, [0; 32]), Err(ChainFault::Sequence { expected: 3, found: 4 }));
}

#[test]
fn accepted_and_rejected_commands_are_audited_and_a_retry_is_not() {
    let mut world = World::new();
    let envelope = world.envelope(book(1, 1, slot(1, 1, 1, hours(9, 10)), encaixe()));
    let entries = world.apply(&envelope).audit;
    let [entry] = &entries[..] else { panic!("{entries:?}") };
    assert_eq!((entry.module, entry.action, entry.version), (Module::Agenda, Action::Encaixe, 1));
    assert_eq!((entry.unit, entry.patient, entry.refusal), (Some(unit(1)), Some(patient(1)), 0));
    assert!(world.apply(&envelope).audit.is_empty());
    let taken = world.envelope(book(2, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    assert_eq!(world.apply(&taken).audit[0].refusal, 1204);
    let denied = Envelope {
        actor: actor_with_role(Role::Finance, Some(1)),
        ..world.envelope(book(3, 1, slot(1, 1, 1, hours(1, 2)), Overlap::Refuse))
    };
    assert_eq!(world.apply(&denied).audit[0].refusal, 1001);
}

#[test]
fn move_between_units_is_audited_in_both() {
    let mut world = World::new();
    world.send(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    let to = slot(2, 1, 3, hours(9, 10));
    let command = Command::MoveAppointment(MoveAppointment {
        appointment: appointment(1),
        seen_version: 1,
        slot: to,
        overlap: Overlap::Refuse,
    });
    let envelope = world.envelope(command);
    let units: Vec<_> = world.apply(&envelope).audit.iter().map(|entry| entry.unit).collect();
    assert_eq!(units, [Some(unit(1)), Some(unit(2))]);
}

#[test]
fn reads_are_audited_once_in_order_and_without_gaps() {
    let mut world = World::new();
    let report = |sequences: &[u64]| {
        let reads = sequences.iter().map(|n| read_note(*n)).collect();
        Command::NoteReads(NoteReads { node: NodeId(1), journal: journal(1), reads })
    };
    let mut send = |sequences: &[u64]| {
        let envelope = world.envelope(report(sequences));
        let applied = world.apply(&envelope);
        let last = rows::last_journal_sequence(&world.rows, NodeId(1), journal(1)).unwrap();
        (applied.outcome, applied.audit.len(), last)
    };
    assert_eq!(send(&[2, 3]), (unchanged(0), 0, 0), "a gap at the start");
    assert_eq!(send(&[1, 2, 3]), (confirmed(0), 3, 3));
    assert_eq!(send(&[2, 3, 4]), (confirmed(0), 1, 4), "what was sent before is skipped");
    assert_eq!(send(&[5, 7, 8]), (confirmed(0), 1, 5), "up to the gap");
    assert_eq!(send(&[]), (unchanged(0), 0, 5));
    let other = Envelope { via: NodeId(2), ..world.envelope(report(&[6])) };
    let no = Rejection::Invalid { field: model::outcome::Field::Node };
    assert_eq!(world.apply(&other).outcome, rejected(no), "a node reports its own reads");
}

#[test]
fn read_audit_entry_records_the_version_shown() {
    let mut world = World::new();
    let reads = vec![
        ReadNote { version: Some(3), ..read_note(1) },
        ReadNote { allowed: false, ..read_note(2) },
        ReadNote { version: Some(u32::MAX), ..read_note(3) },
    ];
    let envelope = world.envelope(Command::NoteReads(NoteReads { node: NodeId(1), journal: journal(1), reads }));
    let entries = world.apply(&envelope).audit;
    assert_eq!(entries.iter().map(|entry| entry.version).collect::<Vec<_>>(), [3, 0, u32::MAX]);
}
