//! Creating a cluster, joining it, handing over the root key once, and registering the directory.

use crate::world::*;
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::ops::members::{CreateCluster, CreateJoinToken, NoteRootHanded, RedeemJoinToken};
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{rows, *};

const KEYED: bool = true;
const KEYLESS: bool = false;
const VOTER: bool = true;
const LEARNER: bool = false;

fn create_join_token(n: u8, hour: i64, keyed: bool, voter: bool) -> Command {
    Command::CreateJoinToken(CreateJoinToken { token: tag(n), not_after: time(START + hour * HOUR), keyed, voter })
}

fn redeem_token(n: u8) -> Command {
    Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node: node_description("novo"), level: None })
}

fn joined_outcome(node: u64) -> Outcome {
    Outcome::Confirmed { version: 0, changed: true, node: Some(NodeId(node)) }
}

#[test]
fn commands_write_nothing_before_the_cluster_is_created() {
    let mut world = World::empty();
    for command in samples().into_iter().skip(1) {
        assert_eq!(world.send(command), rejected(Rejection::WrongClusterState));
    }
    let mut bad = create_cluster();
    if let Command::CreateCluster(CreateCluster { name, .. }) = &mut bad {
        *name = "Rede".into();
    }
    assert_eq!(world.send(bad), rejected(Rejection::Invalid { field: Field::Slug }));
    assert!(world.rows.rows().is_empty());
    assert_eq!(world.send(create_cluster()), joined_outcome(1));
    assert_eq!(world.send(create_cluster()), rejected(Rejection::WrongClusterState));
    let view = &world.rows;
    assert_eq!(rows::cluster(view).unwrap().unwrap().next_node, NodeId(2));
    assert_eq!(rows::recovery_slot(view).unwrap(), Some(sealed("slot")));
    assert_eq!(rows::epoch_key(view, 1).unwrap(), Some(sealed("epoch")));
    assert_eq!(rows::data_key(view, KeyOwner::Search).unwrap(), Some(wrapped_key(1)));
    assert_eq!(rows::data_key(view, KeyOwner::ContentTag).unwrap(), Some(wrapped_key(2)));
    assert!(rows::node(view, NodeId(1)).unwrap().unwrap().root_handed);
}

#[test]
fn join_token_admits_one_node_with_no_more_rights_than_it_grants() {
    let mut world = World::new();
    let refused = rejected(Rejection::TokenRefused);
    assert_eq!(world.send(redeem_token(1)), refused, "unknown");
    assert_eq!(world.send(create_join_token(1, 1, KEYED, LEARNER)), confirmed(0));
    assert_eq!(world.send(create_join_token(1, 1, KEYED, LEARNER)), unchanged(0));
    assert_eq!(world.send(create_join_token(1, 2, KEYED, VOTER)), refused, "the same with another content");
    assert_eq!(world.send(create_join_token(2, 1, KEYLESS, VOTER)), confirmed(0));
    assert_eq!(world.send(redeem_token(1)), joined_outcome(2));
    assert_eq!(world.send(redeem_token(1)), refused, "spent");
    assert_eq!(world.send(redeem_token(2)), joined_outcome(3));
    let nodes = rows::nodes(&world.rows, Some(NodeId(1)), 9).unwrap();
    let rights: Vec<_> = nodes.iter().map(|(NodeId(id), n)| (*id, n.description.keyed, n.description.voter)).collect();
    assert_eq!(rights, [(2, true, false), (3, false, true)]);
    assert_eq!(world.send(create_join_token(3, 1, KEYED, VOTER)), confirmed(0));
    world.now += 2 * HOUR;
    assert_eq!(world.send(redeem_token(3)), refused, "too old");
    assert_eq!(world.send(create_join_token(4, 1, KEYED, VOTER)), refused, "too old from the start");
    assert_eq!(world.send(create_join_token(5, 9, KEYED, VOTER)), confirmed(0));
    assert_eq!(rows::join_tokens(&world.rows, 99).unwrap().len(), 1, "outdated ones go");
    for n in 6..69 {
        assert_eq!(world.send(create_join_token(n, 9, KEYED, VOTER)), confirmed(0));
    }
    assert_eq!(world.send(create_join_token(69, 9, KEYED, VOTER)), refused, "no more than 64 at a time");
}

#[test]
fn root_key_is_sent_once_and_never_to_an_off_site_node() {
    let mut world = World::new();
    let note_root_handed = |n| Command::NoteRootHanded(NoteRootHanded { node: NodeId(n) });
    world.send(create_join_token(1, 1, KEYED, VOTER));
    world.send(create_join_token(2, 1, KEYLESS, VOTER));
    world.send(redeem_token(1));
    world.send(redeem_token(2));
    assert_eq!(world.send(note_root_handed(2)), confirmed(0));
    assert_eq!(world.send(note_root_handed(2)), unchanged(0));
    assert_eq!(world.send(note_root_handed(3)), rejected(Rejection::Invalid { field: Field::Node }));
    assert_eq!(world.send(note_root_handed(4)), rejected(Rejection::Unknown { what: ObjectKind::Node }));
}

#[test]
fn repeated_directory_registration_changes_nothing() {
    let mut world = World::new();
    let register_unit = |n, slug: &str| {
        Command::RegisterUnit(RegisterUnit {
            unit: unit(n),
            slug: slug.into(),
            key: wrapped_key(n),
            content: sealed("sealed anew"),
        })
    };
    let content = sealed("sealed anew");
    let register_practitioner = |n, at| {
        Command::RegisterPractitioner(RegisterPractitioner {
            practitioner: practitioner(n),
            unit: unit(at),
            content: content.clone(),
        })
    };
    let register_room =
        |n, at| Command::RegisterRoom(RegisterRoom { room: room(n), unit: unit(at), content: content.clone() });
    let exists = |what| rejected(Rejection::Exists { what });
    assert_eq!(world.send(register_unit(1, "centro")), unchanged(1));
    assert_eq!(world.send(register_unit(1, "outro")), exists(ObjectKind::Unit));
    assert_eq!(world.send(register_unit(3, "centro")), exists(ObjectKind::Unit));
    assert_eq!(world.send(register_practitioner(1, 1)), unchanged(1));
    assert_eq!(world.send(register_practitioner(1, 2)), exists(ObjectKind::Practitioner));
    assert_eq!(world.send(register_practitioner(9, 9)), rejected(Rejection::Unknown { what: ObjectKind::Unit }));
    assert_eq!(world.send(register_room(1, 1)), unchanged(1));
    assert_eq!(world.send(register_room(1, 2)), exists(ObjectKind::Room));
    let view = &world.rows;
    assert_eq!(rows::unit_by_slug(view, "centro").unwrap(), Some(unit(1)));
    assert_eq!(rows::units(view, None, 9).unwrap().len(), 2);
    assert_eq!(rows::units(view, Some(unit(1)), 9).unwrap()[0].0, unit(2));
    assert_eq!(rows::rooms(view, Some(unit(1)), None, 9).unwrap().len(), 2);
    assert_eq!(rows::rooms(view, None, Some(room(1)), 9).unwrap().len(), 2);
    assert_eq!(rows::practitioners(view, Some(unit(2)), None, 9).unwrap()[0].0, practitioner(3));
    assert_eq!(rows::practitioners(view, Some(unit(1)), Some(practitioner(1)), 9).unwrap()[0].0, practitioner(2));
    assert_eq!(rows::patients(view, Some(patient(2)), 9).unwrap().len(), 2);
}
