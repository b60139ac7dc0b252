//! Formats: every encoded value decodes again, nothing else decodes, and no input panics. The golden file holds the bytes of one
//! sample of each format, and may only grow.

use crate::ops::leadership::{leadership_samples, two_nodes};
use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::audit::ReadNote;
use plantao_node_rules::clinic::images::{ChunkWithTombstoneEpoch, DropPart, FinishGc, RePlace};
use plantao_node_rules::codec::*;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::{Field, ObjectKind, Resource};
use plantao_node_rules::ops::members::CreateJoinToken;
use plantao_node_rules::rows::{ROW_KINDS, RowKind, prefix};
use plantao_node_rules::*;
use proptest::prelude::*;
use std::fmt::Write;

pub(crate) fn sample_outcomes() -> Vec<Outcome> {
    use Rejection::*;
    let mut all = vec![
        confirmed(3),
        Outcome::Confirmed { version: 0, changed: true, node: Some(NodeId(300)) },
        Outcome::ConfirmedWithConflict { resource: Resource::Room(room(1)), holder: appointment(2) },
    ];
    let rejections = [
        Denied,
        Expired,
        RequestIdReused,
        LifetimeTooLong,
        Unknown { what: ObjectKind::Patient },
        Exists { what: ObjectKind::Record },
        StaleVersion { current: 70_000 },
        SlotTaken { resource: Resource::Practitioner(practitioner(1)), holder: appointment(1) },
        EmptyInterval,
        IntervalTooLong,
        TimeOutOfRange,
        ReasonMissing,
        InvalidTransition { from: AppointmentState::Closed, to: AppointmentState::NoShow },
        Revoked,
        Invalid { field: Field::Tokens },
        WrongClusterState,
        TokenRefused,
        WrongUnit,
        Duplicate { patient: patient(1), token: tag(1) },
        NoImageConsent,
        UploadClosed,
        LeaseOver,
        ManifestIncomplete { part: 3 },
        TooFewSites { part: 300, sites: 1 },
        NoSecondSite,
        StoreRefused,
        ReceiptRefused,
        TooManyUploads,
        StillInUse,
        Drained { node: NodeId(2) },
        TooFarAhead,
        AlreadyScheduled,
        Keyless { node: NodeId(3) },
        Invalid { field: Field::Reason },
    ];
    all.extend(rejections.map(rejected));
    all
}

fn envelopes_of(commands: Vec<Command>) -> Vec<Envelope> {
    let mut world = World::empty();
    commands.into_iter().map(|command| world.envelope(command)).collect()
}

fn sample_envelopes() -> Vec<Envelope> {
    envelopes_of(samples())
}

/// Returns the world after these commands. Only the first may be rejected, because it creates a cluster that already exists.
fn world_after(mut world: World, commands: Vec<Command>) -> World {
    for (n, command) in commands.into_iter().enumerate() {
        let outcome = world.send(command.clone());
        assert!(n == 0 || matches!(outcome, Outcome::Confirmed { .. }), "{command:?}: {outcome:?}");
    }
    world
}

/// Asserts strict decoding: every truncation and an extra byte are rejected, and every flipped bit is rejected or gives another
/// complete value.
pub(crate) fn assert_strict_decoding<T: PartialEq + std::fmt::Debug>(
    bytes: &[u8],
    value: &T,
    decode: impl Fn(&[u8]) -> Result<T, DecodeError>,
) {
    assert_eq!(decode(bytes).as_ref(), Ok(value));
    for end in 0..bytes.len() {
        assert!(decode(&bytes[..end]).is_err(), "{end} of {} bytes", bytes.len());
    }
    let mut longer = bytes.to_vec();
    longer.push(0);
    assert_eq!(decode(&longer), Err(DecodeError::Trailing));
    for bit in 0..bytes.len() * 8 {
        let mut flipped = bytes.to_vec();
        flipped[bit / 8] ^= 1 << (bit % 8);
        let _ = decode(&flipped);
    }
    let mut other = bytes.to_vec();
    other[0] = 9;
    assert_eq!(decode(&other), Err(DecodeError::Version(9)));
}

#[test]
fn envelopes_and_outcomes_decode_strictly() {
    for envelope in
        sample_envelopes().into_iter().chain(envelopes_of(image_samples())).chain(envelopes_of(leadership_samples()))
    {
        assert_strict_decoding(&encode_envelope(&envelope), &envelope, decode_envelope);
    }
    for outcome in sample_outcomes() {
        assert_strict_decoding(&encode_outcome(&outcome), &outcome, decode_outcome);
    }
}

/// Read notes wait in the nodes' journals, so older notes without a version must still decode.
#[test]
fn read_note_decodes_with_and_without_a_version() {
    let old = read_note(7);
    let new = ReadNote { version: Some(2), ..read_note(7) };
    assert_eq!(encode_row(&old).len() + 1, encode_row(&new).len(), "absent, not null");
    for note in [old, new] {
        assert_strict_decoding(&encode_row(&note), &note, decode_row::<ReadNote>);
    }
}

/// Checks that a row's value has its declared type. If several kinds share the first byte, one of them must fit.
pub(crate) fn check_row(first: u8, value: &[u8]) {
    let kind = RowKind::with_prefix(first).find(|kind| is_value_of(kind, value));
    let kind = kind.unwrap_or_else(|| panic!("no kind {first:#04x} writes {}", hexadecimal(value)));
    if !kind.is_mark {
        assert_strict_decoding(value, &value.to_vec(), |bytes| Ok(kind.reencode(bytes)?.bytes));
    }
}

/// Whether the kind decodes these bytes and encodes them again unchanged.
pub(crate) fn is_value_of(kind: &RowKind, value: &[u8]) -> bool {
    kind.reencode(value).is_ok_and(|again| again.is_same_value && again.bytes == value)
}

/// Decodes rows that the rules wrote, each with the decoder of its prefix.
#[test]
fn rows_decode_strictly() {
    let mut world = world_after(World::new(), samples());
    world.send(Command::CreateJoinToken(CreateJoinToken {
        token: tag(8),
        not_after: time(world.now + HOUR),
        keyed: true,
        voter: true,
    }));
    let mut seen_prefixes = std::collections::BTreeSet::new();
    let images = world_after(image_world(), image_samples());
    let lead = world_after(two_nodes(), leadership_samples());
    let of_images = images.rows.rows().iter().filter(|(key, _)| key[0] >= 0x80);
    let of_lead = lead.rows.rows().iter().filter(|(key, _)| is_leadership_row(key[0]));
    for (key, value) in world.rows.rows().iter().chain(of_images).chain(of_lead) {
        seen_prefixes.insert(key[0]);
        check_row(key[0], value);
    }
    assert_eq!(seen_prefixes.len(), 49, "every kind was tried");
}

#[test]
fn leader_stamps_its_time_into_the_encoded_envelope() {
    let [envelope, ..] = &sample_envelopes()[..] else { panic!() };
    let mut bytes = encode_envelope(envelope);
    for millis in [ClusterTime::MIN.millis(), -1, 0, START, ClusterTime::MAX.millis()] {
        stamp_envelope(&mut bytes, time(millis)).unwrap();
        assert_eq!(envelope_timestamp(&bytes), Ok(time(millis)));
        assert_eq!(decode_envelope(&bytes), Ok(Envelope { proposed_at: time(millis), ..envelope.clone() }));
    }
    bytes[1..9].copy_from_slice(&i64::MAX.to_be_bytes());
    assert_eq!(decode_envelope(&bytes), Err(DecodeError::Time));
    assert_eq!(stamp_envelope(&mut bytes[..8], time(0)), Err(DecodeError::Truncated));
    assert_eq!(stamp_envelope(&mut [], time(0)), Err(DecodeError::Truncated));
    assert_eq!(stamp_envelope(&mut [2; 20], time(0)), Err(DecodeError::Version(2)));
}

#[test]
fn times_out_of_range_and_long_entries_do_not_decode() {
    let mut world = World::empty();
    let mut envelope = world.envelope(samples()[9].clone());
    envelope.not_after = ClusterTime::from_key([0xff; 8]);
    assert_eq!(decode_envelope(&encode_envelope(&envelope)), Err(DecodeError::Malformed));
    let long = vec![1; ENTRY_BYTES_MAX + 1];
    assert_eq!(decode_envelope(&long), Err(DecodeError::TooLong { bytes: long.len() }));
}

/// Returns the row without its last byte. A marker row has no value, so its key is cut instead.
fn truncated_row(key: &[u8], value: &[u8]) -> Changes {
    match value.split_last() {
        Some((_, rest)) => Changes::from([(key.to_vec(), Some(rest.to_vec()))]),
        None => Changes::from([(key.to_vec(), None), (key[..key.len() - 1].to_vec(), Some(Vec::new()))]),
    }
}

/// A damaged row is a fault that stops the node. It never causes a panic, and no outcome is computed from it.
#[test]
fn damaged_rows_are_faults() {
    let mut world = world_after(World::new(), samples());
    // The next entry deletes old stored outcomes.
    world.index += 32 - world.index % 32 - 1;
    let good = world.rows.rows().clone();
    let fresh = [register_patient(77, 1, vec![tag(5)]), book(99, 1, slot(2, 1, 3, hours(3, 4)), Overlap::Refuse)];
    let commands: Vec<_> = samples().into_iter().chain(fresh).collect();
    let mut faults = std::collections::BTreeSet::new();
    for (key, value) in &good {
        let mut damaged = world.clone();
        damaged.rows.write(&truncated_row(key, value));
        for command in commands.clone() {
            let envelope = damaged.envelope(command);
            let at = LogId { term: 1, index: damaged.index + 1 };
            match apply(&damaged.rows, at, &envelope) {
                Ok(_) => {}
                Err(ViewFault::Row { prefix }) => {
                    assert_eq!(prefix, key[0]);
                    faults.insert(prefix);
                }
                Err(other) => panic!("{other}"),
            }
        }
    }
    let read_by_rules = [
        prefix::CLUSTER,
        prefix::EPOCH_KEY,
        prefix::NODE,
        prefix::UNIT,
        prefix::PRACTITIONER,
        prefix::ROOM,
        prefix::PATIENT,
        prefix::PATIENT_VERSION,
        prefix::PATIENT_TOKEN,
        prefix::APPOINTMENT,
        prefix::AGENDA,
        prefix::RECORD,
        prefix::CONSENT,
        prefix::AUDIT_HEAD,
        prefix::JOURNAL,
    ];
    for prefix in read_by_rules {
        assert!(faults.contains(&prefix), "{prefix:#04x}");
    }
}

/// A rule for images also stops with a fault if it cannot read a row that it needs.
#[test]
fn damaged_rows_of_images_are_faults() {
    let chunks = two_chunks(5, 6);
    let mut world = image_world();
    for command in image_samples() {
        world.send(command);
    }
    world.send(open_upload(7, 7, 1));
    world.send(put_part(7, chunks.clone()));
    world.send(put_receipts(&[receipt(7, &chunks, 1, 1, 2), receipt(7, &chunks, 2, 2, 2)]));
    let commands = [
        open_upload(7, 7, 1),
        open_upload(8, 7, 1),
        put_part(7, chunks.clone()),
        commit_upload(7),
        put_receipts(&[receipt(7, &chunks, 3, 3, 2)]),
        Command::DropPart(DropPart { upload: upload(3), part: 0 }),
        Command::RePlace(RePlace { upload: upload(1), placement: vec![NodeId(1), NodeId(3)] }),
        Command::FinishGc(FinishGc {
            node: NodeId(1),
            chunks: vec![ChunkWithTombstoneEpoch { chunk: chunk(7), epoch: 2 }],
        }),
        register_store(4, 4),
    ];
    let mut faults = std::collections::BTreeSet::new();
    for (key, value) in world.rows.rows().iter().filter(|(key, _)| key[0] >= prefix::IMAGES_HEAD) {
        let mut damaged = world.clone();
        damaged.rows.write(&truncated_row(key, value));
        for command in &commands {
            let envelope = damaged.envelope(command.clone());
            match apply(&damaged.rows, LogId { term: 1, index: damaged.index + 1 }, &envelope) {
                Err(ViewFault::Row { prefix }) => drop(faults.insert(prefix)),
                Err(other) => panic!("{other}"),
                Ok(_) => {}
            }
        }
    }
    let read_by_rules = [
        prefix::IMAGES_HEAD,
        prefix::STORE,
        prefix::STORE_INCARNATION,
        prefix::UPLOAD,
        prefix::PART,
        prefix::RECEIPT,
        prefix::IMAGE_CLAIM,
        prefix::TOMBSTONE,
        prefix::EXPECTED,
    ];
    for prefix in read_by_rules {
        assert!(faults.contains(&prefix), "{prefix:#04x}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn decoding_random_bytes_never_panics(
        mut bytes in prop::collection::vec(any::<u8>(), 0..200),
        cut in 0_usize..400,
        kind in 0_usize..41,
    ) {
        // Random bytes seldom get past the header, so also append them to a valid beginning.
        let all = envelopes_of(samples().into_iter().chain(image_samples()).collect());
        let good = encode_envelope(&all[kind]);
        let mut grafted = good[..cut.min(good.len())].to_vec();
        grafted.extend_from_slice(&bytes);
        let _ = decode_envelope(&grafted);
        if let Some(first) = bytes.first_mut() {
            *first = 1;
        }
        let _ = decode_envelope(&bytes);
        let _ = decode_outcome(&bytes);
        for kind in ROW_KINDS {
            let _ = kind.reencode(&bytes);
        }
    }
}

/// Prints the commands and rejections of one subject for its golden file, and asserts that each decodes strictly.
pub(crate) fn golden_text(commands: Vec<Command>, refusals: Vec<Rejection>) -> String {
    let mut text = String::from(HEADING);
    let envelopes = envelopes_of(commands);
    print_envelopes(&mut text, &envelopes);
    for envelope in &envelopes {
        assert_strict_decoding(&encode_envelope(envelope), envelope, decode_envelope);
    }
    for (n, rejection) in refusals.into_iter().enumerate() {
        let outcome = rejected(rejection);
        assert_strict_decoding(&encode_outcome(&outcome), &outcome, decode_outcome);
        push_golden_line(&mut text, &format!("outcome {n}"), &encode_outcome(&outcome));
    }
    text
}

fn print_envelopes(text: &mut String, envelopes: &[Envelope]) {
    for (n, envelope) in envelopes.iter().enumerate() {
        push_golden_line(text, &format!("envelope {n}"), &encode_envelope(envelope));
    }
}

fn push_golden_line(text: &mut String, name: &str, bytes: &[u8]) {
    let _ = writeln!(text, "{name} {}", hexadecimal(bytes));
}

fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn print_rows(text: &mut String, world: &World, keep: impl Fn(u8) -> bool) {
    for (key, value) in world.rows.rows() {
        if keep(key[0]) {
            push_golden_line(text, &format!("row {}", hexadecimal(key)), value);
        }
    }
}

fn is_leadership_row(first: u8) -> bool {
    (prefix::LEADERSHIP..=prefix::LEADERSHIP_POLICY).contains(&first)
}

fn print_leadership() -> String {
    let mut text = String::from(HEADING);
    print_envelopes(&mut text, &envelopes_of(leadership_samples()));
    print_rows(&mut text, &world_after(two_nodes(), leadership_samples()), is_leadership_row);
    text
}

const HEADING: &str = "bytes of one of each, in hexadecimal; lines may only be added\n";

fn print_core_formats() -> String {
    let mut text = String::from(HEADING);
    print_envelopes(&mut text, &sample_envelopes());
    for (n, outcome) in sample_outcomes().iter().enumerate() {
        push_golden_line(&mut text, &format!("outcome {n}"), &encode_outcome(outcome));
    }
    let world = world_after(World::new(), samples());
    let unprinted = [prefix::AUDIT, prefix::OUTCOME, prefix::OUTCOME_EXPIRY];
    print_rows(&mut text, &world, |first| !unprinted.contains(&first));
    text
}

fn print_images() -> String {
    let mut text = String::from(HEADING);
    print_envelopes(&mut text, &envelopes_of(image_samples()));
    print_rows(&mut text, &world_after(image_world(), image_samples()), |first| first >= prefix::IMAGES_HEAD);
    text
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn formats_match_the_golden_files() {
    assert_eq!(print_core_formats(), include_str!("../../formats.golden"), "the file now:\n{}", print_core_formats());
    assert_eq!(print_images(), include_str!("../../images.golden"), "the file now:\n{}", print_images());
    assert_eq!(print_leadership(), include_str!("../../lead.golden"), "the file now:\n{}", print_leadership());
}
