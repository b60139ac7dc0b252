//! A majority is permanently lost, and one command orders the running survivor to continue alone.

use crate::cluster::members::run_cli;
use plantao_client::Id;
use plantao_net::identity::Identity;
use plantao_proto::admin::v1::{NodeRole, RecoverQuorumRequest};
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, appointments, book_request};
use plantao_test_harness::cluster::{CLUSTER, output_text};
use plantao_test_harness::wait::until;

const START: i64 = NOON + 230 * DAY;
const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const RECOVER: [&str; 6] = ["quorum", "recover", "--keep", "centro", "--reason", "fogo nas outras duas"];

async fn book(world: &ClinicFixture, nth: i64) -> Vec<u8> {
    let request = book_request(world.patients[0], world.centro.slot(0, START + nth * 60 * MINUTE, 30));
    let id = request.appointment_id.to_vec();
    world.client_of("centro").book(request).await.unwrap();
    id
}

fn confirmed_recover_arguments() -> Vec<&'static str> {
    [&RECOVER[..], &["--confirm", CLUSTER]].concat()
}

pub(crate) async fn quorum_recovery_is_refused_while_a_majority_answers(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    run_cli(cluster, &THREE, 6, "PLT-2641", &confirmed_recover_arguments()).await;
    cluster.kill("cofre").await;
    run_cli(cluster, &["centro", "jardins"], 6, "PLT-2641", &confirmed_recover_arguments()).await;
    cluster.start_node("cofre").await;
    let status = cluster.status("centro").await.unwrap();
    assert_eq!(status.incarnation, 1);
}

pub(crate) async fn running_survivor_recovers_with_all_its_data(world: &mut ClinicFixture) {
    let mut kept = Vec::new();
    for nth in 0..4 {
        kept.push(book(world, nth).await);
    }
    world.cluster.kill("jardins").await;
    world.cluster.kill("cofre").await;
    let cluster = &world.cluster;
    let alone = ["centro"];
    // The command is refused without a confirmation or with the wrong name. A dry run then shows the plan and changes nothing.
    run_cli(cluster, &alone, 2, "--confirm", &RECOVER).await;
    run_cli(cluster, &alone, 6, "PLT-9052", &[&RECOVER[..], &["--confirm", "outra-rede"]].concat()).await;
    let would = run_cli(cluster, &alone, 0, "", &[&RECOVER[..], &["--dry-run"]].concat()).await;
    let would = &would["quorum_recovery"];
    assert_eq!((&would["recovered"], &would["incarnation"]), (&false.into(), &2.into()), "{would}");
    let order = |node_id, name: &str, reason: &str| RecoverQuorumRequest {
        node_id,
        cluster_name: name.to_owned(),
        reason: reason.to_owned(),
        dry_run: false,
    };
    let admin = cluster.admin("centro");
    for (request, code) in
        [(order(1, "outra-rede", "x"), 2643), (order(2, CLUSTER, "x"), 2643), (order(1, CLUSTER, " "), 1401)]
    {
        assert_eq!(admin.recover_quorum(request).await.unwrap_err().code(), Some(code));
    }
    let auditor = cluster.client("rede/auditor/conselho", &["centro"]).admin_nodes()[0].clone();
    assert_eq!(auditor.recover_quorum(order(1, CLUSTER, "x")).await.unwrap_err().code(), Some(1001));
    let before = cluster.status("centro").await.unwrap();
    assert_eq!(before.incarnation, 1, "nothing of this was done");

    let pid = cluster.node("centro").pid();
    let done = run_cli(cluster, &alone, 0, "", &confirmed_recover_arguments()).await;
    let done = &done["quorum_recovery"];
    assert_eq!((&done["recovered"], &done["incarnation"]), (&true.into(), &2.into()), "{done}");
    assert!(done["last_index"].as_u64() >= Some(before.last_log_index), "{done}");
    assert_eq!(world.cluster.node("centro").pid(), pid, "its supervisor never missed it");
    assert!(!world.cluster.has_crashed("centro"));
    let after = world.cluster.status("centro").await.unwrap();
    assert_eq!((after.incarnation, after.role()), (2, NodeRole::Leader));
    assert_eq!(after.members.len(), 1, "{after:?}");

    // The survivor keeps its keys: earlier bookings are readable, and new ones succeed.
    kept.push(book(world, 9).await);
    let there = appointments(&world.client_of("centro"), world.centro.unit).await;
    let there: Vec<Id> = there.iter().map(|one| Id::from_wire(&one.id).unwrap()).collect();
    assert!(kept.iter().all(|id| there.contains(&Id::from_wire(id).unwrap())), "{there:?}");
}

pub(crate) async fn recovery_is_audited_and_old_members_are_refused(world: &mut ClinicFixture) {
    let auditor = world.cluster.client("rede/auditor/auditoria", &["centro"]);
    let mut from_sequence = 0;
    loop {
        let request = wire::ListEntriesRequest { from_sequence, page_size: 500, ..Default::default() };
        let page = auditor.list_entries(request).await.unwrap();
        let begun = |entry: &wire::AuditEntry| {
            entry.module() == wire::Module::Cluster && entry.action == "create" && entry.version == 2
        };
        if let Some(entry) = page.entries.iter().find(|entry| begun(entry)) {
            // The audit entry names the operator whose certificate the CLI used, not a node.
            let asked: Identity = format!("spiffe://{CLUSTER}/unit/rede/operator/plantonista").parse().unwrap();
            assert_eq!(entry.actor_id, asked.actor_id().to_vec(), "{entry:?}");
            break;
        }
        assert!(page.next_sequence > from_sequence, "the recovery is not in the trail");
        from_sequence = page.next_sequence;
    }
    let output = world.cluster.run_subcommand("run", world.cluster.node("jardins"), &[]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("PLT-3201"), "{text}");
    // A second recovery is refused, because the single node is already a majority.
    until("the recovered network to be refused another recovery", || async {
        let again = run_cli(&world.cluster, &["centro"], 6, "PLT-2641", &confirmed_recover_arguments()).await;
        if again.is_null() { Ok(()) } else { Err(again.to_string()) }
    })
    .await;
}
