//! Every command, outcome and row that a released version wrote must decode and encode again, byte for byte. `released.golden`
//! has one per line: `command CBOR`, `outcome BYTES`, `row PREFIX VALUE`. Lines are only ever added.

use crate::clinic::booking_restore;
use crate::formats::encoding::{check_row, sample_outcomes};
use crate::ops::{layout, leadership, recovery, upgrade};
use crate::world::*;
use minicbor::{Decode, Encode};
use plantao_node_rules::codec::{decode_outcome, encode_outcome};
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::{Field, ObjectKind, Resource};
use plantao_node_rules::*;
use std::collections::{BTreeMap, BTreeSet};

const GOLDEN: &str = include_str!("../../released.golden");

fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn bytes_of(text: &str) -> Vec<u8> {
    let digits: Vec<u8> = text.chars().map(|c| c.to_digit(16).unwrap() as u8).collect();
    digits.chunks(2).map(|pair| pair[0] << 4 | pair[1]).collect()
}

/// Returns the lines of the golden file whose first word is `kind`.
fn golden_lines(kind: &str) -> Vec<&'static str> {
    GOLDEN.lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(' ')).collect()
}

/// Every command that is in the file.
pub(crate) fn released_commands() -> Vec<Vec<u8>> {
    golden_lines("command").into_iter().map(bytes_of).collect()
}

pub(crate) fn cbor<T: Encode<()>>(value: &T) -> Vec<u8> {
    minicbor::to_vec(value).unwrap()
}

/// Returns the variant numbers up to 255 that an enum has. The decoder reports an unknown variant before it reads any field.
pub(crate) fn variant_numbers<T: for<'b> Decode<'b, ()>>() -> BTreeSet<u8> {
    let is_known = |number: &u8| match minicbor::decode::<T>(&cbor(&(*number, [0_u8; 0]))) {
        Ok(_) => true,
        Err(fault) => !fault.is_unknown_variant(),
    };
    (0..=u8::MAX).filter(is_known).collect()
}

/// The number at the start of `[number, [fields…]]`.
pub(crate) fn variant_number(bytes: &[u8]) -> u8 {
    let mut decoder = minicbor::Decoder::new(bytes);
    assert_eq!(decoder.array().unwrap(), Some(2));
    decoder.u8().unwrap()
}

#[test]
fn released_values_reencode_byte_for_byte() {
    for line in golden_lines("command") {
        let bytes = bytes_of(line);
        let command: Command = minicbor::decode(&bytes).unwrap_or_else(|fault| panic!("{line}: {fault}"));
        assert_eq!(hexadecimal(&cbor(&command)), line, "{command:?}");
    }
    for line in golden_lines("outcome") {
        let outcome = decode_outcome(&bytes_of(line)).unwrap_or_else(|fault| panic!("{line}: {fault}"));
        assert_eq!(hexadecimal(&encode_outcome(&outcome)), line, "{outcome:?}");
    }
    for line in golden_lines("row") {
        let (prefix, value) = line.split_once(' ').unwrap();
        check_row(bytes_of(prefix)[0], &bytes_of(value));
    }
}

/// Nobody can add a command or a rejection without a line in the golden file, or remove one.
#[test]
fn every_command_and_rejection_has_a_golden_line() {
    assert_eq!(variant_numbers::<Command>(), released_commands().iter().map(|bytes| variant_number(bytes)).collect());
    let outcomes: Vec<Vec<u8>> = golden_lines("outcome").iter().map(|line| bytes_of(line)[1..].to_vec()).collect();
    assert_eq!(variant_numbers::<Outcome>(), outcomes.iter().map(|bytes| variant_number(bytes)).collect());
    // `[2, [rejection]]`
    let refusals = outcomes.iter().filter(|bytes| variant_number(bytes) == 2).map(|bytes| variant_number(&bytes[3..]));
    assert_eq!(variant_numbers::<Rejection>(), refusals.collect());
}

/// Returns the samples up to level 6, each list with the cluster that accepts it. `replay.golden` freezes their effects.
fn released_scenarios() -> Vec<(World, Vec<Command>)> {
    vec![
        (World::empty(), samples()),
        (image_world(), image_samples()),
        (crate::clinic::documents::world_with_stores(), crate::clinic::documents::samples()),
        (leadership::two_nodes(), leadership::leadership_samples()),
        (layout::world_with_voters(3), layout::samples()),
        (upgrade::three_node_world(), upgrade::samples_of_level()),
        (image_world(), recovery::samples()),
        (World::with_booking_versions(), booking_restore::samples()),
        (World::with_booking_versions(), crate::ops::backup::samples()),
        (World::at_level_4(), crate::ops::certificates::samples()),
        (World::at_level_4(), crate::ops::notices::samples()),
        (World::at_level(5), crate::ops::notices::samples_of_level_5()),
        (World::at_level(5), crate::clinic::chart::samples()),
        (World::at_level_4(), crate::clinic::reception::samples()),
        (World::at_level(5), crate::clinic::amendments::samples()),
        (World::at_level_4(), crate::clinic::people::samples()),
        (World::at_level(5), crate::clinic::directory_and_duties::samples()),
        (World::at_level(5), crate::clinic::provisional::samples()),
        (crate::clinic::documents::world_with_stores(), crate::clinic::imports::samples()),
        (crate::security::erasure::clinic(), crate::security::erasure::samples()),
        (crate::security::erasure::clinic(), crate::security::rotation::samples()),
        (crate::security::erasure::clinic(), crate::security::computers::samples()),
        (World::at_level(5), crate::engine::batches::samples()),
        (crate::security::erasure::clinic(), crate::security::dpo::samples()),
        crate::ops::backup::copy_report_samples(),
        (World::at_level(6), crate::security::clock_ahead::samples()),
        (World::at_level(6), crate::clinic::held_items::samples()),
        (World::at_level(6), crate::clinic::origins::samples()),
        (World::at_level(6), crate::security::computers::complete::samples()),
        (World::at_level(6), crate::ops::gateway::samples()),
        (World::at_level(6), crate::ops::lock::samples()),
        (World::at_level(6), crate::ops::todo::samples()),
        (
            crate::security::erasure::clinic_at(6),
            crate::security::rotation::rotation_steps(2, security::rotation::RotationCause::NotExposed).into(),
        ),
        (crate::security::erasure::clinic_at(6), crate::clinic::programs::samples()),
    ]
}

/// Returns all samples. Add those of an unreleased level here.
pub(crate) fn scenarios() -> Vec<(World, Vec<Command>)> {
    released_scenarios()
        .into_iter()
        .chain([
            (World::at_level(7), crate::ops::devices::samples()),
            (World::at_level(7), vec![crate::clinic::chart::tell_apart()]),
            (World::at_level(7), crate::clinic::amendments::samples_of_level_7()),
            (World::at_level(7), vec![crate::security::erasure::note_tokens(1)]),
            layout::departure_samples(),
            leadership::node_maintenance(),
            crate::clinic::takeover::scenario(),
            crate::ops::backup::copy_check_samples(),
            crate::security::computers::complete::installation_samples(),
        ])
        .collect()
}

/// A node that replays a released log must reach the same outcomes and rows as the node that wrote it.
#[test]
fn released_commands_replay_to_the_same_outcomes_and_rows() {
    let mut text = String::from("a digest of the answers and rows of each story; lines may only be added\n");
    for (mut world, commands) in released_scenarios() {
        let mut written = Vec::new();
        let furniture = if world.index == 0 { setup_commands() } else { Vec::new() };
        for command in furniture.into_iter().chain(commands) {
            let outcome = world.send(command);
            written.extend(base::digest::of_bytes(&cbor(&(outcome, world.rows.rows()))));
        }
        text += &format!("{}\n", hexadecimal(&base::digest::of_bytes(&written)));
    }
    assert!(text == include_str!("../../replay.golden"), "a released rule has changed; the digests now:\n{text}");
}

/// Returns one golden line for every command, outcome and row, as this version encodes it.
fn current_golden_lines() -> BTreeSet<String> {
    let mut items = BTreeSet::new();
    let mut rows: BTreeMap<(u8, usize), Vec<u8>> = BTreeMap::new();
    for (mut world, commands) in scenarios() {
        let furniture: Vec<Command> = if world.index == 0 { setup_commands() } else { Vec::new() };
        for command in furniture.into_iter().chain(commands) {
            items.insert(format!("command {}", hexadecimal(&cbor(&command))));
            world.now += 1000;
            let envelope = world.envelope(command);
            let applied = world.apply(&envelope);
            items.insert(format!("outcome {}", hexadecimal(&encode_outcome(&applied.outcome))));
            // Keep one value of each length: different lengths mostly mean that different optional fields are present.
            for (key, value) in applied.changes {
                if let Some(value) = value.filter(|value| !value.is_empty()) {
                    rows.entry((key[0], value.len())).or_insert(value);
                }
            }
        }
    }
    let all = sample_outcomes().into_iter().chain(more_outcomes());
    items.extend(all.map(|outcome| format!("outcome {}", hexadecimal(&encode_outcome(&outcome)))));
    items.extend(rows.iter().map(|((prefix, _), value)| format!("row {prefix:02x} {}", hexadecimal(value))));
    items
}

/// The fuzzer uses these lines as its seed corpus too.
#[test]
fn every_kind_of_row_with_a_value_has_a_golden_line() {
    let lines: Vec<Vec<u8>> = golden_lines("row").iter().map(|line| bytes_of(&line.replace(' ', ""))).collect();
    for kind in rows::ROW_KINDS.iter().filter(|kind| !kind.is_mark) {
        let is_of_kind =
            |line: &Vec<u8>| line[0] == kind.prefix && crate::formats::encoding::is_value_of(kind, &line[1..]);
        assert!(lines.iter().any(is_of_kind), "no line for {kind}");
    }
}

/// Returns outcomes that cover every value that a rejection can name.
fn more_outcomes() -> Vec<Outcome> {
    use AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow};
    use ObjectKind::*;
    let object_kinds =
        [Unit, Practitioner, Room, Patient, Appointment, Record, Consent, Node, Image, Upload, Part, Store];
    let fields = [
        Field::Slug,
        Field::Kind,
        Field::Tokens,
        Field::Purposes,
        Field::Content,
        Field::Id,
        Field::Node,
        Field::Reads,
        Field::ValidUntil,
        Field::Size,
        Field::Lease,
        Field::Placement,
        Field::Chunks,
        Field::Receipts,
        Field::Visit,
        Field::Medium,
        Field::Reason,
    ];
    let held = [Resource::Practitioner(practitioner(1)), Resource::Room(room(1)), Resource::Patient(patient(1))];
    let mut refusals: Vec<Rejection> = layout::refusals();
    refusals.extend(upgrade::refusals());
    refusals.extend(crate::clinic::documents::REFUSALS);
    refusals.extend(crate::ops::backup::REFUSALS);
    refusals.extend(crate::clinic::provisional::REFUSALS);
    refusals.extend(crate::clinic::imports::REFUSALS);
    refusals.extend([Rejection::Unknown { what: Import }, Rejection::Invalid { field: Field::Source }]);
    refusals.extend(crate::ops::certificates::REFUSALS);
    refusals.extend(crate::security::erasure::refusals());
    refusals.extend(crate::clinic::directory_and_duties::refusals());
    refusals.extend(crate::security::computers::refusals());
    refusals.extend([Rejection::BatchBroken, Rejection::FirstApproverLeft, Rejection::NeedsManager]);
    refusals.extend(crate::security::dpo::REFUSALS);
    refusals.push(Rejection::OtherMaintenance { node: NodeId(2) });
    refusals.extend([Rejection::NotOnePerson, Rejection::SignInRefused, Rejection::NeedsSecondPerson]);
    refusals.extend(object_kinds.map(|what| Rejection::Unknown { what }));
    refusals.extend(fields.map(|field| Rejection::Invalid { field }));
    refusals.extend(held.map(|resource| Rejection::SlotTaken { resource, holder: appointment(1) }));
    refusals.extend(
        [Booked, Arrived, Closed, Cancelled, NoShow].map(|to| Rejection::InvalidTransition { from: Closed, to }),
    );
    refusals.into_iter().map(rejected).collect()
}

/// To accept an addition, add the missing lines that the failing test prints.
#[test]
fn every_current_encoding_is_in_the_golden_file() {
    let known: BTreeSet<&str> = GOLDEN.lines().collect();
    let items = current_golden_lines();
    let missing: Vec<&str> = items.iter().map(String::as_str).filter(|line| !known.contains(line)).collect();
    assert!(missing.is_empty(), "add these lines:\n{}", missing.join("\n"));
}

/// All releases must accept the same entries, also those that no release writes.
#[test]
fn command_decoder_accepts_the_same_shapes_as_released_programs() {
    let is_read = |hexadecimal| minicbor::decode::<Command>(&bytes_of(hexadecimal)).is_ok();
    // `ExpireIntents` (26) skips any value. `NoteRootHanded` (3) skips further fields, and needs its first one.
    assert!(["82181a80", "82181af6", "82038101", "8203820100", "82039f01ff"].into_iter().all(is_read));
    assert!(!["81181a", "83181a8000", "9f181a80ff", "820380", "820301", "8203818101"].into_iter().any(is_read));
}
