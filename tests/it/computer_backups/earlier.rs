//! Reads a repository as of an earlier time: before ransomware wrote into it, and before a backup that never left its unit.

use super::{Computer, MIB, NO_LINK, NO_MANAGER, ResticFixture, SMALL_DISK, restics};
use plantao_proto::public::v1::BackupState;
use plantao_test_harness::cluster::text;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn the_last_good_backup_restores_past_junk_and_without_its_unit() {
    let Some(restic) = restics().pop() else { return };
    let mut fixture = ResticFixture::start(&[NO_MANAGER]).await;
    let computer = fixture.add("servidor", &restic).await;
    fixture.write("dados/banco.fdb", 2 * MIB);
    computer.run_ok("backup dados");
    let good_ms = fixture.wait_for_state(&computer, BackupState::Protected).await.last_protected_ms;
    let earlier = Computer { as_of_ms: Some(good_ms), ..computer.clone() };

    // Cut replication, so that none of the attack's writes leave the unit.
    fixture.restart(&["jardins", "cofre"], &[SMALL_DISK, NO_MANAGER, NO_LINK]).await;
    fixture.write("resgate/leia.txt", 100);
    computer.run_ok("backup resgate");
    fixture.allow_pruning(&computer, 60_000).await;
    computer.run_ok("forget --group-by= --keep-last 1 --prune");
    let junk = fixture.pack("junk", 300).replace("data/", "index/");
    fixture.assert_response(&computer, &format!("--data-binary @junk {junk}"), 200, "");
    let today = computer.command("restore latest --no-lock --target restored").output().unwrap();
    assert!(!today.status.success(), "restic reads every index file: {}", text(&today));
    fixture.restores(&earlier, "dados");
    fixture.assert_response(&earlier, &format!("--request DELETE {junk}"), 403, "PLT-1912");

    fixture.computer_json("undelete servidor");
    fixture.clinic.world.cluster.kill("centro").await;
    fixture.clinic.world.cluster.leader().await;
    let access = fixture.computer_json("restore servidor --via jardins");
    let elsewhere = earlier.through(fixture.web_app("jardins"));
    assert!(access.to_string().contains(&elsewhere.url()), "the tool chooses the last protected backup");
    fixture.restores(&elsewhere, "dados");
}
