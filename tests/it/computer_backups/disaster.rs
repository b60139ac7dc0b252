//! The proof, the drill and the backup disk cover computers' backups, and the disk brings them back when all nodes are gone.

use super::{MIB, NO_MANAGER, ResticFixture, restic_programs};
use plantao_proto::public::v1::{self as wire, BackupState};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use serde_json::Value;

fn find_by_field<'a>(list: &'a Value, field: &str, value: &str) -> &'a Value {
    list.as_array()
        .into_iter()
        .flatten()
        .find(|one| one[field] == value)
        .unwrap_or_else(|| panic!("no {value}: {list}"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn computer_backup_is_restored_from_one_disk_after_losing_all_nodes() {
    let Some(restic) = restic_programs().into_iter().next() else { return };
    let mut fixture = ResticFixture::start(&[NO_MANAGER, "chunks.simulated_media=true"]).await;
    let computer = fixture.add_computer("servidor", &restic).await;
    fixture.write_random_file("dados/banco.dump", 5 * MIB);
    computer.run_ok("backup dados");
    fixture.wait_for_backup_state(&computer, BackupState::Protected).await;
    let (clinic, world) = (&fixture.clinic, &fixture.clinic.world);

    let proof = until("three copies", || async {
        let output = clinic.terminal.run(world, "plantao compliance 321 -o json");
        if output.status.success() { Ok(output_text(&output)) } else { Err(output_text(&output)) }
    })
    .await;
    assert!(proof.contains(r#""backups""#), "{proof}");
    clinic.run_expecting(0, "plantao backup attach disco && cp -r disco podre");
    let drill = clinic.run_json(0, "plantao drill run ransomware --from disco");
    let measure = find_by_field(&drill["drill"]["measures"], "module", "backups");
    assert!(measure["compared"].as_u64() > Some(0) && measure["restored"] == measure["live"], "{drill}");
    // The image has two whole chunks, and the packs have at least five.
    clinic.run_expecting(0, "find podre/chunks -type f -size +1000k | head -n 3 | xargs rm");
    clinic.assert_prints(9, "plantao drill run ransomware --from podre", "backups de servidor");
    clinic.assert_prints(0, "plantao drill list --lang en", "backups of servidor");

    let watch =
        wire::ChangeComputerRequest { name: computer.name.clone(), every_ms: Some(1_000), ..Default::default() };
    fixture.operator().change_computer(watch).await.unwrap();
    until("a warning of the late backup", || async {
        let text = output_text(&clinic.terminal.run(world, "plantao status"));
        if text.contains("PLT-2360") && text.contains("servidor") { Ok(()) } else { Err(text) }
    })
    .await;

    fixture.clinic.world.cluster.kill_all().await;
    let clinic = &fixture.clinic;
    clinic.run_expecting(0, "rm -r centro/data jardins/data cofre/data jardins/tls/node.* cofre/tls/node.*");
    clinic.run_expecting(0, "plantaod extract --from disco --recovery-file papel.txt --computer servidor --out salvo");
    let local = "--no-cache --repo salvo/repository --password-file salvo/password";
    clinic.run_expecting(
        0,
        &format!("{restic} {local} check --read-data && {restic} {local} restore latest --target direto"),
    );
    clinic.run_expecting(0, "diff -r dados direto/dados");
    clinic.run_expecting(0, &clinic.restore_command("inteiro", "--from disco"));
    clinic.run_expecting(
        0,
        "test $(find inteiro/chunks -type f -size +1000k | wc -l) = $(find disco/chunks -type f -size +1000k | wc -l)",
    );

    assert_eq!(
        clinic.run_json(0, &clinic.restore_command("centro/data", "--from disco --images-later"))["computers"][0],
        "servidor"
    );
    fixture.clinic.world.cluster.start_node("centro").await;
    // The leader looks for lost files every second, and must not report these files as lost.
    tokio::time::sleep(std::time::Duration::from_secs(4)).await;
    fixture.clinic.run_expecting(0, "plantao backup restore-images disco");
    fixture.assert_restores(&computer, "dados");
    fixture.write_random_file("dados/hoje.txt", 1_000);
    computer.run_ok("backup dados");
    let alone = fixture.state_of(&computer).await;
    assert_eq!((alone.state(), alone.last_protected_ms), (BackupState::OnlyInUnit, 0), "one node is one site");

    let cluster = &mut fixture.clinic.world.cluster;
    let keyed = true;
    let token = cluster.create_join_token(keyed).await;
    cluster.join(1, &token).await.unwrap();
    cluster.start_node("jardins").await;
    fixture.wait_for_backup_state(&computer, BackupState::Protected).await;
}
