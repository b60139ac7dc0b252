//! The proof, the drill and the backup disk cover computers' backups, and the disk brings them back when all nodes are gone.

use super::{MIB, NO_MANAGER, ResticFixture, restics};
use plantao_proto::public::v1::{self as wire, BackupState};
use plantao_test_harness::cluster::text;
use plantao_test_harness::wait::until;
use serde_json::Value;

fn one<'a>(list: &'a Value, field: &str, value: &str) -> &'a Value {
    list.as_array()
        .into_iter()
        .flatten()
        .find(|one| one[field] == value)
        .unwrap_or_else(|| panic!("no {value}: {list}"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn one_disk_and_the_recovery_key_bring_a_computer_back_after_all_nodes_are_lost() {
    let Some(restic) = restics().into_iter().next() else { return };
    let mut fixture = ResticFixture::start(&[NO_MANAGER, "chunks.simulated_media=true"]).await;
    let computer = fixture.add("servidor", &restic).await;
    fixture.write("dados/banco.dump", 5 * MIB);
    computer.run_ok("backup dados");
    fixture.wait_for_state(&computer, BackupState::Protected).await;
    let (clinic, world) = (&fixture.clinic, &fixture.clinic.world);

    let proof = until("three copies", || async {
        let output = clinic.terminal.run(world, "plantao compliance 321 -o json");
        if output.status.success() { Ok(text(&output)) } else { Err(text(&output)) }
    })
    .await;
    assert!(proof.contains(r#""backups""#), "{proof}");
    clinic.output(0, "plantao backup attach disco && cp -r disco podre");
    let drill = clinic.json(0, "plantao drill run ransomware --from disco");
    let measure = one(&drill["drill"]["measures"], "module", "backups");
    assert!(measure["compared"].as_u64() > Some(0) && measure["restored"] == measure["live"], "{drill}");
    // The image has two whole chunks, and the packs have at least five.
    clinic.output(0, "find podre/chunks -type f -size +1000k | head -n 3 | xargs rm");
    clinic.assert_prints(9, "plantao drill run ransomware --from podre", "backups de servidor");
    clinic.assert_prints(0, "plantao drill list --lang en", "backups of servidor");

    let watch =
        wire::ChangeComputerRequest { name: computer.name.clone(), every_ms: Some(1_000), ..Default::default() };
    fixture.operator().change_computer(watch).await.unwrap();
    until("a warning of the late backup", || async {
        let expected_text = text(&clinic.terminal.run(world, "plantao status"));
        if expected_text.contains("PLT-2360") && expected_text.contains("servidor") {
            Ok(())
        } else {
            Err(expected_text)
        }
    })
    .await;

    fixture.clinic.world.cluster.kill_all().await;
    let clinic = &fixture.clinic;
    clinic.output(0, "rm -r centro/data jardins/data cofre/data jardins/tls/node.* cofre/tls/node.*");
    clinic.output(0, "plantaod extract --from disco --recovery-file papel.txt --computer servidor --out salvo");
    let local = "--no-cache --repo salvo/repository --password-file salvo/password";
    clinic.output(0, &format!("{restic} {local} check --read-data && {restic} {local} restore latest --target direto"));
    clinic.output(0, "diff -r dados direto/dados");
    clinic.output(0, &clinic.restore("inteiro", "--from disco"));
    clinic.output(
        0,
        "test $(find inteiro/chunks -type f -size +1000k | wc -l) = $(find disco/chunks -type f -size +1000k | wc -l)",
    );

    assert_eq!(
        clinic.json(0, &clinic.restore("centro/data", "--from disco --images-later"))["computers"][0],
        "servidor"
    );
    fixture.clinic.world.cluster.run_node("centro").await;
    // The leader looks for lost files every second, and must not report these files as lost.
    tokio::time::sleep(std::time::Duration::from_secs(4)).await;
    fixture.clinic.output(0, "plantao backup restore-images disco");
    fixture.restores(&computer, "dados");
    fixture.write("dados/hoje.txt", 1_000);
    computer.run_ok("backup dados");
    let alone = fixture.state_of(&computer).await;
    assert_eq!((alone.state(), alone.last_protected_ms), (BackupState::OnlyInUnit, 0), "one node is one site");

    let cluster = &mut fixture.clinic.world.cluster;
    let token = cluster.token(true).await;
    cluster.join(1, &token).await.unwrap();
    cluster.run_node("jardins").await;
    fixture.wait_for_state(&computer, BackupState::Protected).await;
}
