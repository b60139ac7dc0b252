//! Quorum recovery: which nodes are gone, whose copies no longer count, and the frozen encoding.

use crate::world::*;
use plantao_node_rules::codec::{decode_envelope, encode_envelope};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::recovery::{RECOVERIES_MAX, Recovery};
use plantao_node_rules::*;

fn recovery(incarnation: u32, kept: u64) -> Recovery {
    Recovery {
        incarnation,
        kept: vec![NodeId(kept)],
        last_term: 7,
        last_index: 918_204,
        dropped_voters: vec![NodeId(2), NodeId(3)],
        reason: Tag([9; 32]),
    }
}

fn note_recovery(incarnation: u32, kept: u64) -> Command {
    Command::NoteRecovery(recovery(incarnation, kept))
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_recovery(2, 1)]
}

fn cluster_of(world: &World) -> cluster::ClusterRow {
    rows::cluster(&world.rows).unwrap().unwrap()
}

#[test]
fn recovery_removes_every_existing_node_that_it_does_not_keep() {
    let mut world = image_world();
    assert_eq!(cluster_of(&world).incarnation(), 1);
    assert!(!cluster_of(&world).dropped_by_recovery(NodeId(2)));
    assert_eq!(world.send(note_recovery(2, 1)), confirmed(2));
    let cluster = cluster_of(&world);
    assert_eq!((cluster.incarnation(), cluster.next_node), (2, NodeId(5)));
    let left: Vec<u64> = (1..8).filter(|node| cluster.dropped_by_recovery(NodeId(*node))).collect();
    assert_eq!(left, [2, 3, 4], "and a number that is given later has not");
    // The dropped nodes cannot become members again, and do not count towards the voters that must remain.
    let standings = layout::effective_roles(&world.rows).unwrap();
    let removed = |node| standings[&NodeId(node)] == layout::DesiredRole::Removed;
    assert_eq!([1, 2, 3, 4].map(removed), [false, true, true, true]);
    assert_eq!([1, 2, 5].map(|node| layout::is_removed(&world.rows, NodeId(node)).unwrap()), [false, true, false]);
    // Their directories are retired, or an image would seem to have copies that nobody can read.
    let retired = |node| rows::chunk_store(&world.rows, NodeId(node)).unwrap().unwrap().retired_at.is_some();
    assert_eq!([1, 2, 3, 4].map(retired), [false, true, true, true]);
}

#[test]
fn recovery_with_a_used_incarnation_or_an_unknown_node_is_refused() {
    let mut world = image_world();
    let unknown = rejected(Rejection::Unknown { what: ObjectKind::Node });
    let nobody = Command::NoteRecovery(Recovery { kept: Vec::new(), ..recovery(2, 1) });
    assert_eq!(world.send(nobody), rejected(Rejection::Invalid { field: Field::Node }));
    assert_eq!(world.send(note_recovery(2, 3)), rejected(Rejection::Invalid { field: Field::Node }), "said by node 1");
    let both = |kept: &[u64]| {
        Command::NoteRecovery(Recovery { kept: kept.iter().copied().map(NodeId).collect(), ..recovery(2, 1) })
    };
    assert_eq!(world.send(both(&[1, 9])), unknown);
    assert_eq!(world.send(note_recovery(1, 1)), rejected(Rejection::WrongClusterState));
    assert_eq!(world.send(both(&[1, 2])), confirmed(2));
    assert_eq!(world.send(note_recovery(2, 1)), rejected(Rejection::WrongClusterState), "it began already");
    let gone = Command::NoteRecovery(Recovery { kept: vec![NodeId(1), NodeId(3)], ..recovery(3, 1) });
    assert_eq!(world.send(gone), unknown, "3 left with the first");
}

#[test]
fn only_the_newest_quorum_recoveries_stay_in_the_cluster_row() {
    let mut world = image_world();
    for incarnation in 2..30 {
        assert_eq!(world.send(note_recovery(incarnation, 1)), confirmed(incarnation));
    }
    let kept = cluster_of(&world).recoveries.unwrap();
    assert_eq!(kept.len(), RECOVERIES_MAX);
    assert!(kept.last().is_some_and(|row| row.recovery == recovery(29, 1) && row.next_node == NodeId(5)));
}

/// Only a node may record a recovery, and the audit trail shows the incarnation as the cluster's version.
#[test]
fn recovery_is_audited_and_no_person_may_propose_it() {
    let mut world = image_world();
    let mut envelope = world.envelope(note_recovery(2, 1));
    envelope.actor = actor_with_role(Role::Operator, None);
    assert_eq!(world.apply(&envelope).outcome, rejected(Rejection::Denied));
    let envelope = world.envelope(note_recovery(2, 1));
    let audit = world.apply(&envelope).audit;
    assert_eq!(audit.len(), 1);
    assert_eq!((audit[0].module, audit[0].action), (clinic::audit::Module::Cluster, clinic::audit::Action::Create));
    assert_eq!((audit[0].version, audit[0].refusal), (2, 0));
}

/// These bytes are in the logs and rows of recovered clusters, so they must never change.
#[test]
fn recovery_encoding_is_frozen() {
    let mut world = image_world();
    let envelope = world.envelope(note_recovery(2, 1));
    let bytes = encode_envelope(&envelope);
    assert_eq!(decode_envelope(&bytes).unwrap(), envelope);
    for end in 0..bytes.len() {
        assert!(decode_envelope(&bytes[..end]).is_err(), "cut at {end}");
    }
    let frozen = "8218268186028101071a000e02bc8202035820";
    assert!(hex(&bytes).contains(frozen), "{}", hex(&bytes));
    world.apply(&envelope);
    let row = world.rows.rows().get(&rows::cluster_row_key()).unwrap().clone();
    let frozen = "818386028101071a000e02bc8202035820";
    assert!(hex(&row).contains(frozen), "{}", hex(&row));
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
