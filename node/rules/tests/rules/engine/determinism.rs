//! The same log must always give the same outcomes and rows. Nodes of two versions apply the same entries while a cluster is
//! upgraded, so a rule that decides differently at the same format level makes their rows diverge for good.
//!
//! The log is generated from seeds: valid commands, nonsense, repeated requests, jumps in time, and flipped bits.

use crate::formats::released::cbor;
use crate::formats::released::variant_number;
use crate::world::*;
use plantao_node_rules::clinic::audit::NoteReads;
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::codec::{decode_envelope, encode_envelope, encode_outcome, encode_row};
use plantao_node_rules::command::Tag;
use plantao_node_rules::layout::{DesiredRole, MemberChange};
use plantao_node_rules::ops::leadership::{
    BeginHandover, LeaderChangeCause, LeaderChangeKind, LeaderChangeReport, LeadershipPolicyChange, SetLeadershipPolicy,
};
use plantao_node_rules::ops::members::{
    ChangeMembers, NoteRootHanded, PlanReplacement, RedeemJoinToken, RetireStore, StageLayout, SucceedMember,
};
use plantao_node_rules::ops::upgrade::{NodeLevelSupport, RaiseLevel};
use plantao_node_rules::recovery::Recovery;
use plantao_node_rules::*;
use std::collections::BTreeSet;
use std::fmt::Write;

const LOGS: u64 = 16;
const ENTRIES: usize = 2_000;

/// SplitMix64: the same numbers on every platform.
struct SeededRng(u64);

impl SeededRng {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn next_below(&mut self, end: u64) -> u64 {
        self.next() % end
    }

    fn is_one_in(&mut self, count: u64) -> bool {
        self.next_below(count) == 0
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.next_below(all.len() as u64) as usize].clone()
    }
}

/// Generates a command of an operator or a node about the cluster itself or the directory.
fn cluster_command(rng: &mut SeededRng, now: i64) -> Command {
    let node = NodeId(1 + rng.next_below(7));
    let other_node = NodeId(1 + rng.next_below(7));
    let content = sealed("content");
    let reason = rng.pick(&["troca", "", " ", "a\u{7}"]).to_owned();
    let at = time(now + rng.pick(&[-1, 1000, HOUR, 30 * HOUR, 800 * HOUR]));
    let to = rng.pick(&[DesiredRole::Voter, DesiredRole::Voter, DesiredRole::Learner, DesiredRole::Removed]);
    let changes = vec![MemberChange { node, to }; rng.next_below(3) as usize];
    let n = rng.next_below(12) as u8;
    let number = rng.next_below(6);
    match rng.next_below(18) {
        0 | 1 => {
            let allow_fewer_voters = rng.is_one_in(2);
            Command::ChangeMembers(ChangeMembers { changes, version: number as u32, reason, allow_fewer_voters })
        }
        2 | 3 => Command::StageLayout(StageLayout { seen_version: number as u32, changes }),
        4 => Command::PlanReplacement(PlanReplacement { token: tag(n), not_after: at, node, reason }),
        5 => Command::SucceedMember(SucceedMember { old: node, new: other_node, keep_old: rng.is_one_in(2) }),
        6 | 7 => Command::NoteLeadership(LeaderChangeReport {
            term: rng.next_below(40),
            from: Some(other_node),
            to: node,
            kind: rng.pick(&[
                LeaderChangeKind::Planned,
                LeaderChangeKind::Automatic,
                LeaderChangeKind::Drill,
                LeaderChangeKind::Forced,
            ]),
            cause: rng.pick(&[LeaderChangeCause::Silence, LeaderChangeCause::HandedOver, LeaderChangeCause::Scheduled]),
            detected_ms: None,
            gap_ms: Some(number),
        }),
        8 => Command::BeginHandover(BeginHandover {
            to: node,
            term: rng.next_below(40),
            cause: LeaderChangeCause::Switchover,
            reason,
        }),
        9 | 10 => {
            let change = match rng.next_below(9) {
                0 => LeadershipPolicyChange::Prefer { node: Some(node) },
                1 => LeadershipPolicyChange::Pause { until: at },
                2 => LeadershipPolicyChange::Resume,
                3 => LeadershipPolicyChange::StartMaintenance { until: at },
                4 => LeadershipPolicyChange::StopMaintenance,
                5 => LeadershipPolicyChange::Drain { node },
                6 => LeadershipPolicyChange::Undrain { node },
                7 => LeadershipPolicyChange::Schedule { at, to: Some(node) },
                _ => LeadershipPolicyChange::CancelSchedule,
            };
            Command::SetLeadershipPolicy(SetLeadershipPolicy { change, reason })
        }
        11 => Command::NoteRootHanded(NoteRootHanded { node }),
        12 => Command::RetireStore(RetireStore { node, incarnation: incarnation(n) }),
        13 => {
            let slug = rng.pick(&["centro", "moema", "lapa", "Lapa"]).into();
            Command::RegisterUnit(RegisterUnit { unit: unit(n), slug, key: wrapped_key(n), content })
        }
        14 => Command::RegisterPractitioner(RegisterPractitioner {
            practitioner: practitioner(n),
            unit: unit(n % 4),
            content,
        }),
        15 => Command::RegisterRoom(RegisterRoom { room: room(n), unit: unit(n % 4), content }),
        16 => {
            let level = rng.pick(&[None, Some(1), Some(2)]);
            Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node: node_description("novo"), level })
        }
        _ if rng.is_one_in(8) => Command::NoteRecovery(Recovery {
            incarnation: number as u32,
            kept: vec![NodeId(1), NodeId(2), node],
            last_term: 7,
            last_index: 918_204,
            dropped_voters: vec![other_node],
            reason: Tag([9; 32]),
        }),
        _ if rng.is_one_in(2) => create_cluster(),
        _ => {
            let programs = (1..9).map(|node| NodeLevelSupport { node: NodeId(node), newest: 2 }).collect();
            Command::RaiseLevel(RaiseLevel { seen: 1, to: 2, programs, reason })
        }
    }
}

/// Returns the envelope with one bit flipped, if the binaries that wrote the golden file would still decode it.
fn with_flipped_bit(rng: &mut SeededRng, envelope: &Envelope) -> Option<Envelope> {
    let mut bytes = encode_envelope(envelope);
    let bit = 72 + rng.next_below(bytes.len() as u64 * 8 - 72) as usize;
    bytes[bit / 8] ^= 1 << (bit % 8);
    decode_envelope(&bytes).ok().filter(|envelope| match &envelope.command {
        Command::NoteReads(NoteReads { reads, .. }) => {
            use clinic::audit::Object::{AccessReview, Alert, Computer, CopyRequest, Incident};
            let is_new =
                |object| matches!(object, Computer(_) | CopyRequest(_) | Alert(_) | Incident(_) | AccessReview(_));
            !reads.iter().any(|read| is_new(read.object))
        }
        Command::ChangeMembers(ChangeMembers { changes, .. }) | Command::StageLayout(StageLayout { changes, .. }) => {
            changes.iter().all(|change| change.to != DesiredRole::Leaving)
        }
        _ => true,
    })
}

fn random_envelope(rng: &mut SeededRng, world: &mut World, before: &[Envelope]) -> Envelope {
    if !before.is_empty() && rng.is_one_in(12) {
        let again = rng.pick(before);
        let content_tag = if rng.is_one_in(3) { tag(2) } else { again.content_tag };
        let not_after = time(again.not_after.millis() + rng.pick(&[0, 0, 90_000]));
        return Envelope { content_tag, not_after, proposed_at: time(world.now), ..again };
    }
    let command = match rng.is_one_in(3) {
        true => cluster_command(rng, world.now),
        false => random_mixed_command(rng.next().to_be_bytes()),
    };
    let mut envelope = world.envelope(command);
    if rng.is_one_in(8) {
        let role = rng.pick(&[Role::Reception, Role::Manager, Role::Operator, Role::Dpo, Role::Node]);
        envelope.actor = actor_with_role(role, rng.pick(&[None, Some(1), Some(2)]));
    }
    if rng.is_one_in(30) {
        envelope.not_after = time(world.now + rng.pick(&[-1, 20 * 60_000]));
    }
    if rng.is_one_in(6) { with_flipped_bit(rng, &envelope).unwrap_or(envelope) } else { envelope }
}

/// To accept a change, replace the golden file with what the failing test prints. Only a new format level may bring a change, and
/// only for entries written at that level.
#[test]
fn same_log_gives_the_golden_outcomes_and_rows() {
    let mut text = String::from(
        "log, codes of refusals that it reached, digest of all answers, changes and entries of the trail\n",
    );
    let (mut codes, mut applied) = (BTreeSet::new(), BTreeSet::new());
    for log in 0..LOGS {
        let mut rng = SeededRng(log);
        let mut world = image_world();
        let mut digest = base::digest::CHAIN_START;
        let mut sent: Vec<Envelope> = Vec::new();
        let mut reached = BTreeSet::new();
        for _ in 0..ENTRIES {
            world.now += rng.pick(&[0, 1000, 1000, 30_000, 120_000]);
            world.index += rng.next_below(2);
            let envelope = random_envelope(&mut rng, &mut world, &sent);
            let ApplyOutput { outcome, changes, audit } = world.apply(&envelope);
            match &outcome {
                Outcome::Rejected(rejection) => {
                    reached.insert(rejection.code());
                }
                Outcome::Confirmed { changed: true, .. } => {
                    applied.insert(variant_number(&cbor(&envelope.command)));
                }
                _ => {}
            }
            let mut written = encode_outcome(&outcome);
            for (key, value) in &changes {
                written.extend_from_slice(key);
                written.extend_from_slice(value.as_deref().unwrap_or(b"deleted"));
            }
            audit.iter().for_each(|entry| written.extend(encode_row(entry)));
            let at = LogId { term: 1, index: world.index };
            digest = base::digest::extend_chain_digest(&digest, at, &encode_envelope(&envelope), &written);
            sent.push(envelope);
        }
        let hexadecimal: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
        let _ = writeln!(text, "{log} {} {hexadecimal}", reached.len());
        codes.extend(reached);
    }
    assert!(codes.len() >= 35, "only these refusals are reached: {codes:?}");
    assert!(applied.len() >= 38, "only these commands are done: {applied:?}");
    assert_eq!(text, include_str!("../../history.golden"), "the file now:\n{text}");
}
