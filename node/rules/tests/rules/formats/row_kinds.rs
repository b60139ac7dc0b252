//! The table of the kinds of rows agrees with the rows that the rules write, with the releases and with `docs/formats.md`.
//! `erasure/declared.rs` checks what it says about erasures, and [`World::apply`] checks the level of every row.

use crate::formats::encoding::is_value_of;
use crate::security::erasure::{clinic, send_all};
use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::audit::{NoteReads, Object, ReadNote};
use plantao_node_rules::clinic::consents::RevokeConsent;
use plantao_node_rules::clinic::imports::{BeginUndo, ImportAction, NoteImport};
use plantao_node_rules::rows::{ROW_KINDS, RowKind, prefix};
use plantao_node_rules::*;
use std::collections::BTreeSet;

/// Returns the world after each step of each sample scenario. Together the worlds have a row of every kind.
pub(crate) fn sample_worlds() -> Vec<World> {
    let mut worlds = vec![with_rare_rows()];
    for (world, commands) in crate::formats::released::scenarios() {
        let mut world = if world.index == 0 { World::new() } else { world };
        for command in commands {
            world.send(command);
            worlds.push(world.clone());
        }
    }
    worlds
}

/// Returns a world with the marker rows that no scenario writes, and a stored outcome that names a booking.
fn with_rare_rows() -> World {
    let mut world = clinic();
    let (import, source) = (ImportId::from_bytes(id(17, 1)), "antigo".to_owned());
    let begin = NoteImport {
        import,
        source,
        is_update: true,
        exported_at: None,
        every_ms: None,
        is_finished: false,
        problems: 0,
    };
    let revoke = Command::RevokeConsent(RevokeConsent { consent: consent(9), seen_version: 1, reason: sealed("why") });
    send_all(&mut world, [Command::NoteImport(begin), grant_consent(9, 4, 1).wrap_if_import_write(Some(import))]);
    send_all(&mut world, [Command::BeginUndo(BeginUndo(import)), revoke.wrap_in_import(import, ImportAction::Undo)]);

    let object = Object::Agenda { unit: unit(1), days: hours(0, 24), as_of: time(START) };
    let reads = vec![ReadNote { object, patient: None, ..read_note(1) }];
    send_all(&mut world, [Command::NoteReads(NoteReads { node: NodeId(1), journal: journal(1), reads })]);
    crate::clinic::documents::store_for_unit(&mut world);
    for n in [1, 2] {
        world.send(book(n, n, slot(1, 1, 1, hours(9, 12)), Overlap::Refuse));
    }
    world.rows.write(&ops::backup::mark_awaiting_image_restore(&world.rows).unwrap());
    world
}

#[test]
fn every_row_kind_is_written_with_its_declared_type() {
    let rows: BTreeSet<_> = sample_worlds().iter().flat_map(|world| world.rows.rows().clone()).collect();
    let mut unwritten: BTreeSet<String> = ROW_KINDS.iter().map(ToString::to_string).collect();
    for (key, value) in rows {
        let kind = RowKind::for_key(&key).unwrap();
        assert!(is_value_of(kind, &value), "{kind} has another type: {value:02x?}");
        unwritten.remove(&kind.to_string());
    }
    assert!(unwritten.is_empty(), "no sample writes {unwritten:?}");
}

#[test]
fn undeclared_key_has_no_row_kind() {
    for key in [&[][..], &[0x0f], &[0xf0, 0], &[prefix::DPO], &[prefix::DPO, 0xff]] {
        assert!(RowKind::for_key(key).is_none(), "{key:?}");
    }
}

/// A released binary does not know a new kind, so its erasures would miss those rows.
#[test]
fn row_kinds_of_released_levels_are_frozen() {
    for (level, kinds) in [(1, 51), (2, 1), (3, 4), (4, 14), (5, 53), (6, 12)] {
        assert_eq!(ROW_KINDS.iter().filter(|kind| kind.level == level).count(), kinds, "kinds of level {level}");
    }
}

#[test]
fn formats_doc_lists_each_kind_as_it_is_declared() {
    let page = include_str!("../../../../../docs/formats.md");
    let table = page.lines().skip_while(|line| *line != "| key | name | level | erasure | value |").skip(2);
    let mut lines = table.take_while(|line| line.starts_with('|'));
    for kind in ROW_KINDS {
        let second = kind.second.map(|second| format!(" {second:02x}")).unwrap_or_default();
        let start = format!("| `{:02x}{second}`", kind.prefix);
        let middle = format!(" | `{}` | {} | `{:?}` | ", kind.name, kind.level, kind.on_erasure);
        let line = lines.next().unwrap_or_default();
        let cells = line.strip_prefix(&start).and_then(|rest| rest.split_once(&middle));
        let (_, value) = cells.unwrap_or_else(|| panic!("expected\n{start} …{middle}… |\nbut the page has\n{line}"));
        assert_eq!(value.starts_with("mark"), kind.is_mark, "whether {kind} is a mark");
    }
    assert_eq!(lines.next(), None, "no kind is declared for this line");
}
