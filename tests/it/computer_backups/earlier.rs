//! Reads a repository as of an earlier time: before ransomware wrote into it, and before a backup that never left its unit.

use super::{Computer, MIB, NO_LINK, NO_MANAGER, ResticFixture, SMALL_DISK, restic_programs};
use plantao_proto::public::v1::BackupState;
use plantao_test_harness::cluster::output_text;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn point_in_time_read_restores_the_backup_from_before_ransomware() {
    let Some(restic) = restic_programs().pop() else { return };
    let mut fixture = ResticFixture::start(&[NO_MANAGER]).await;
    let computer = fixture.add_computer("servidor", &restic).await;
    fixture.write_random_file("dados/banco.fdb", 2 * MIB);
    computer.run_ok("backup dados");
    let good_ms = fixture.wait_for_backup_state(&computer, BackupState::Protected).await.last_protected_ms;
    let earlier = Computer { as_of_ms: Some(good_ms), ..computer.clone() };

    // Cut replication, so that none of the attack's writes leave the unit.
    fixture.restart(&["jardins", "cofre"], &[SMALL_DISK, NO_MANAGER, NO_LINK]).await;
    fixture.write_random_file("resgate/leia.txt", 100);
    computer.run_ok("backup resgate");
    fixture.allow_pruning(&computer, 60_000).await;
    computer.run_ok("forget --group-by= --keep-last 1 --prune");
    let junk = fixture.write_pack("junk", 300).replace("data/", "index/");
    fixture.assert_response(&computer, &format!("--data-binary @junk {junk}"), 200, "");
    let today = computer.command("restore latest --no-lock --target restored").output().unwrap();
    assert!(!today.status.success(), "restic reads every index file: {}", output_text(&today));
    fixture.assert_restores(&earlier, "dados");
    fixture.assert_response(&earlier, &format!("--request DELETE {junk}"), 403, "PLT-1912");

    fixture.computer_json("undelete servidor");
    fixture.clinic.world.cluster.kill("centro").await;
    fixture.clinic.world.cluster.wait_for_leader().await;
    let access = fixture.computer_json("restore servidor --via jardins");
    let elsewhere = earlier.through_web_app(fixture.web_app("jardins"));
    assert!(access.to_string().contains(&elsewhere.url()), "the tool chooses the last protected backup");
    fixture.assert_restores(&elsewhere, "dados");
}
