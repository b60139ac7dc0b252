//! Fuzz targets for log entries and rows: each value has one encoding, and the rules' invariants hold for any sequence of
//! commands.

use super::input::{Input, assert_stable_round_trip};
use super::world;
use plantao_node_rules::clinic::audit::ReadNote;
use plantao_node_rules::rows::{ReencodedValue, RowKind, prefix};
use plantao_node_rules::*;

/// Returns the lines `kind … hexadecimal` of the golden files that freeze the formats.
fn golden_lines(kind: &str) -> Vec<(Vec<u8>, Vec<u8>)> {
    let files = [
        include_str!("../../../node/rules/tests/formats.golden"),
        include_str!("../../../node/rules/tests/images.golden"),
        include_str!("../../../node/rules/tests/lead.golden"),
        include_str!("../../../node/rules/tests/members.golden"),
        include_str!("../../../node/rules/tests/upgrade.golden"),
        include_str!("../../../node/rules/tests/archive.golden"),
        include_str!("../../../node/rules/tests/privacy.golden"),
        include_str!("../../../node/rules/tests/computers.golden"),
        include_str!("../../../node/rules/tests/released.golden"),
    ];
    lines_of(&files, kind)
}

fn lines_of(files: &[&str], kind: &str) -> Vec<(Vec<u8>, Vec<u8>)> {
    let bytes = |text: &str| -> Vec<u8> {
        let digit = |c: &u8| char::from(*c).to_digit(16).and_then(|digit| u8::try_from(digit).ok()).unwrap_or(0);
        text.as_bytes().chunks(2).map(|pair| pair.iter().fold(0, |byte, c| byte << 4 | digit(c))).collect()
    };
    let lines =
        files.iter().flat_map(|file| file.lines()).filter_map(|line| line.strip_prefix(kind)?.strip_prefix(' '));
    lines.map(|line| line.split_once(' ').unwrap_or(("", line))).map(|(name, of)| (bytes(name), bytes(of))).collect()
}

/// The command alone, and inside each carrier that its description names.
fn with_each_carrier(command: Command, request: u64) -> Vec<Command> {
    let (described, import) = (command.description(), ImportId::from_bytes([1; 16]));
    let mut all = vec![command.clone()];
    all.extend(described.fits_a_batch.then(|| world::in_batch(command.clone())));
    all.extend(described.outbox.map(|_| world::from_outbox(request, command.clone())));
    all.extend(described.import_actions.iter().map(|deed| command.clone().wrap_in_import(import, *deed)));
    all
}

/// Fuzzes the envelope of a log entry.
pub(super) mod envelope {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let mut world = world::World::empty();
        // Every command has a line in that golden file. A command is encoded as a row is, without the row's first byte.
        let version = codec::encode_row(&0_u8)[0];
        let released = lines_of(&[include_str!("../../../node/rules/tests/released.golden")], "command").into_iter();
        let commands = released.map(|(_, bytes)| codec::decode_row(&[&[version], &bytes[..]].concat()).unwrap());
        let carried = commands.flat_map(|command| with_each_carrier(command, 1));
        let made = carried.map(|command| codec::encode_envelope(&world.envelope(command)));
        golden_lines("envelope").into_iter().map(|(_, bytes)| bytes).chain(made).collect()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(envelope) = codec::decode_envelope(data) else {
            // The leader reads the timestamp before it decodes the rest, so that read must reject inputs that are too short.
            assert!(codec::envelope_timestamp(data).is_err() || data.len() > 8);
            return;
        };
        assert!(data.len() <= codec::ENTRY_BYTES_MAX);
        let made = codec::encode_envelope(&envelope);
        assert!(made.len() <= data.len(), "it grew from {} to {} bytes", data.len(), made.len());
        assert_stable_round_trip(&made, |bytes| Some(codec::encode_envelope(&codec::decode_envelope(bytes).ok()?)));
        for end in [0, 8, made.len() / 2, made.len() - 1] {
            assert!(codec::decode_envelope(&made[..end]).is_err(), "{end} of {} bytes", made.len());
        }
        // The leader writes its timestamp in place, and nothing else in the envelope may change.
        let mut stamped = data.to_vec();
        codec::stamp_envelope(&mut stamped, ClusterTime::MAX).unwrap();
        let envelope = Envelope { proposed_at: ClusterTime::MAX, ..envelope };
        assert_eq!(codec::decode_envelope(&stamped), Ok(envelope));
    }
}

/// Fuzzes the outcome of a command.
pub(super) mod outcome {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        golden_lines("outcome").into_iter().map(|(_, bytes)| bytes).collect()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(outcome) = codec::decode_outcome(data) else { return };
        let made = codec::encode_outcome(&outcome);
        assert!(made.len() <= data.len(), "it grew from {} to {} bytes", data.len(), made.len());
        assert_stable_round_trip(&made, |bytes| Some(codec::encode_outcome(&codec::decode_outcome(bytes).ok()?)));
        if let Outcome::Rejected(rejection) = outcome {
            assert!(rejection.code() > 1000, "a refusal has a number");
        }
    }
}

/// Fuzzes the value of a row. The input is the first byte of the row's key, and then the value.
pub(super) mod row {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let rows = golden_lines("row").into_iter().filter(|(key, value)| !key.is_empty() && !value.is_empty());
        rows.map(|(key, value)| [&key[..1], &value].concat()).collect()
    }

    pub(crate) fn run(data: &[u8]) {
        let Some((first, value)) = data.split_first() else { return };
        for kind in RowKind::with_prefix(*first).filter(|kind| !kind.is_mark) {
            check(value, |bytes| kind.reencode(bytes));
        }
        // A node's journal encodes its notes like rows.
        check(value, ReencodedValue::from_bytes::<ReadNote>);
    }

    fn check(value: &[u8], reencode: impl Fn(&[u8]) -> Result<ReencodedValue, codec::DecodeError>) {
        let Ok(ReencodedValue { bytes: made, is_same_value }) = reencode(value) else { return };
        assert!(made.len() <= value.len(), "it grew from {} to {} bytes", value.len(), made.len());
        assert!(is_same_value, "another value is read back");
        assert_eq!(reencode(&made).unwrap().bytes, made);
        for end in [0, made.len() / 2, made.len() - 1] {
            assert!(reencode(&made[..end]).is_err(), "{end} of {} bytes", made.len());
        }
    }
}

/// Applies a sequence of commands to a small cluster. The input chooses authors, times and repetitions, and also damages some
/// envelopes as bytes.
pub(super) mod apply {
    use super::*;
    use std::collections::BTreeMap;
    use std::sync::OnceLock;
    use world::{World, tag};

    /// The input bytes for one step: two that choose what precedes the command, and eight from which the command is built.
    const STEP_BYTES: usize = 10;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let step = |kind: u8, n: u8| [0, 0, kind, n, n / 2, 1, n, 0, n, 1];
        let all = (0..24_u8).map(|kind| [[0; 2].as_slice(), &step(kind, 1), &step(kind, 7)].concat());
        let bookings = (0..20_u8).flat_map(|n| step(0, n)).collect::<Vec<_>>();
        let images = [8, 10, 13, 14, 17, 18, 21, 22, 23].into_iter().flat_map(|kind| step(kind, 1));
        let images = [1_u8, 3].into_iter().chain(images).collect();
        let carried = (0..20_u8).flat_map(|n| [0xa0, n, 0, n, n, 1, n, 0, n, 1]);
        let carried = [2_u8, 3].into_iter().chain(carried).collect();
        all.chain([[[0, 5].as_slice(), &bookings].concat(), images, carried]).collect()
    }

    fn worlds() -> &'static [World; 3] {
        static WORLDS: OnceLock<[World; 3]> = OnceLock::new();
        WORLDS.get_or_init(|| {
            [World::new(), world::image_world(), world::with_stores(World::at_level(ops::upgrade::LEVEL_NEWEST))]
        })
    }

    fn next_envelope(world: &mut World, input: &mut Input<'_>, log: &[Envelope]) -> Envelope {
        let [how, what] = input.array();
        let raw: [u8; STEP_BYTES - 2] = input.array();
        world.now += [0, 1, 1_000, 120_000, 3_600_000, -60_000, 700_000, 86_400_000][usize::from(how % 8)];
        let before = log.len().checked_sub(1 + usize::from(what) % 5).and_then(|at| log.get(at));
        match (how >> 4, before) {
            // Repeat an earlier request, either unchanged or with different content.
            (12, Some(before)) => Envelope { proposed_at: world::time(world.now), ..before.clone() },
            (13, Some(before)) => Envelope { content_tag: tag(77), ..before.clone() },
            // Send the command as an actor who may lack the right to it.
            (14, _) => {
                let roles =
                    [Role::Reception, Role::Clinician, Role::Manager, Role::Auditor, Role::Node, Role::Operator];
                let actor = world::actor_with_role(
                    roles[usize::from(what) % roles.len()],
                    (what > 128).then_some(1 + what % 3),
                );
                Envelope { actor, ..world.envelope(world::random_mixed_command(raw)) }
            }
            (15, _) => {
                let mut late = world.envelope(world::random_mixed_command(raw));
                late.not_after = world::time(world.now + (i64::from(what) - 128) * 20_000);
                late
            }
            // Damage some bytes of the envelope, as if in transit from another node, and use it if it still decodes.
            (11, _) => {
                let good = world.envelope(world::random_mixed_command(raw));
                let mut bytes = codec::encode_envelope(&good);
                let at = (usize::from(what) * 7 + usize::from(raw[0])) % bytes.len();
                bytes[at] ^= raw[7];
                codec::decode_envelope(&bytes).unwrap_or(good)
            }
            (10, _) => {
                let mut paths = with_each_carrier(world::random_mixed_command(raw), what.into());
                world.envelope(paths.swap_remove(usize::from(what) % paths.len()))
            }
            _ => world.envelope(world::random_mixed_command(raw)),
        }
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        let mut world = worlds()[usize::from(input.byte() % 3)].clone();
        let group = 1 + usize::from(input.byte() % 8);
        let start = world.rows.clone();
        let first = world.index + 1;
        let mut log: Vec<Envelope> = Vec::new();
        let mut link = base::digest::CHAIN_START;
        while !input.is_exhausted() {
            let envelope = next_envelope(&mut world, &mut input, &log);
            let before = world.rows.clone();
            // Rows that the rules wrote must never cause a fault, so `apply` unwraps its result.
            let applied = world.apply(&envelope);
            assert_invariants(&before, &envelope, &applied);
            link = next_chain_digest(&link, world.index, &envelope, &applied.outcome);
            log.push(envelope);
        }
        assert_no_double_booking(&world.rows);
        assert_audit_trail_is_chained(&world.rows);
        // Replay the encoded log on another replica, in groups of entries.
        let (mut rows, mut other, mut index) = (start, base::digest::CHAIN_START, first);
        for envelopes in log.chunks(group) {
            let mut overlay = Overlay::new(&rows);
            for envelope in envelopes {
                let envelope = codec::decode_envelope(&codec::encode_envelope(envelope)).unwrap();
                let applied = plantao_node_rules::apply(&overlay, LogId { term: 1, index }, &envelope).unwrap();
                other = next_chain_digest(&other, index, &envelope, &applied.outcome);
                overlay.write(applied.changes);
                index += 1;
            }
            let changes = overlay.into_changes();
            rows.write(&changes);
        }
        assert!(rows == world.rows && other == link, "two replicas of one log differ");
    }

    fn next_chain_digest(link: &[u8; 32], index: u64, envelope: &Envelope, outcome: &Outcome) -> [u8; 32] {
        let at = LogId { term: 1, index };
        base::digest::extend_chain_digest(link, at, &codec::encode_envelope(envelope), &codec::encode_outcome(outcome))
    }

    /// Asserts that nothing written is taken back, and that a refusal changes only stored outcomes and the audit trail.
    fn assert_invariants(before: &MemView, envelope: &Envelope, applied: &ApplyOutput) {
        let refused = matches!(applied.outcome, Outcome::Rejected(_));
        for (key, value) in &applied.changes {
            let kind = key.first().copied().unwrap_or(0);
            let old = before.rows().get(key);
            if refused {
                assert!((0x60..0x80).contains(&kind), "a refusal of {:?} wrote a row {kind:#04x}", envelope.command);
            }
            match kind {
                prefix::PATIENT_VERSION | prefix::RECORD_VERSION | prefix::CONSENT_VERSION | prefix::AUDIT => {
                    assert!(old.is_none() && value.is_some(), "a row {kind:#04x} was written over or deleted");
                }
                prefix::RECORD => assert!(
                    version::<rows::RecordRow>(old, |row| row.version) < {
                        version::<rows::RecordRow>(value.as_ref(), |row| row.version)
                    }
                ),
                prefix::PATIENT => assert!(
                    version::<rows::PatientRow>(old, |row| row.version) < {
                        version::<rows::PatientRow>(value.as_ref(), |row| row.version)
                    }
                ),
                prefix::CONSENT => assert!(
                    version::<rows::ConsentRow>(old, |row| row.version) < {
                        version::<rows::ConsentRow>(value.as_ref(), |row| row.version)
                    }
                ),
                prefix::APPOINTMENT => assert!(
                    version::<rows::AppointmentRow>(old, |row| row.version) < {
                        version::<rows::AppointmentRow>(value.as_ref(), |row| row.version)
                    }
                ),
                _ => {}
            }
        }
    }

    fn version<T>(row: Option<&Vec<u8>>, of: impl Fn(&T) -> u32) -> u32
    where
        T: Row,
    {
        row.map_or(0, |bytes| of(&T::read(bytes)))
    }

    /// Rows that have a version.
    trait Row {
        fn read(bytes: &[u8]) -> Self;
    }

    macro_rules! versioned {
        ($($row:ident),*) => {$(impl Row for rows::$row {
            fn read(bytes: &[u8]) -> Self {
                codec::decode_row(bytes).unwrap()
            }
        })*};
    }
    versioned!(RecordRow, PatientRow, ConsentRow, AppointmentRow);

    /// Asserts that no patient is in two places, and no professional or room is booked twice without an overbooking (encaixe).
    fn assert_no_double_booking(view: &MemView) {
        use command::AppointmentState::{Arrived, Booked, Closed};
        let held: Vec<rows::AppointmentRow> = view
            .rows()
            .iter()
            .filter(|(key, _)| key.first() == Some(&prefix::APPOINTMENT))
            .map(|(_, value)| codec::decode_row::<rows::AppointmentRow>(value).unwrap())
            .filter(|row| matches!(row.state, Booked | Arrived | Closed))
            .collect();
        for (n, one) in held.iter().enumerate() {
            for other in &held[n + 1..] {
                let (a, b) = (one.slot.interval, other.slot.interval);
                if a.end <= b.start || b.end <= a.start {
                    continue;
                }
                assert_ne!(one.patient, other.patient, "a patient in two places");
                let same = one.slot.practitioner == other.slot.practitioner || one.slot.room == other.slot.room;
                assert!(!same || one.encaixe.is_some() || other.encaixe.is_some(), "double booking");
            }
        }
    }

    /// Asserts that each entry of the audit trail follows the one before.
    fn assert_audit_trail_is_chained(view: &MemView) {
        let entries: BTreeMap<_, _> =
            view.rows().iter().filter(|(key, _)| key.first() == Some(&prefix::AUDIT)).collect();
        let mut previous = [0; 32];
        let runs = entries.values().map(|value| codec::decode_row::<clinic::audit::AuditRun>(value).unwrap());
        for (sequence, entry) in (1..).zip(runs.flat_map(|clinic::audit::AuditRun(entries)| entries)) {
            assert_eq!((entry.sequence, entry.previous), (sequence, previous), "the trail has a gap");
            previous = base::digest::of_bytes(&codec::encode_row(&entry));
        }
    }
}
