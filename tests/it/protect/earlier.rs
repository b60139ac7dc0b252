//! Reads a repository as of an earlier time: before ransomware wrote into it, and before a backup that never left its unit.

use super::{Computer, MIB, NO_LINK, NO_MANAGER, Office, SMALL_DISK, restics};
use plantao_proto::public::v1::BackupState;
use plantao_tests::network::text;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn the_last_good_backup_restores_past_junk_and_without_its_unit() {
    let Some(restic) = restics().pop() else { return };
    let mut office = Office::start(&[NO_MANAGER]).await;
    let computer = office.add("servidor", &restic).await;
    office.write("dados/banco.fdb", 2 * MIB);
    computer.does("backup dados");
    let good_ms = office.reaches(&computer, BackupState::Protected).await.last_protected_ms;
    let earlier = Computer { as_of_ms: Some(good_ms), ..computer.clone() };

    // Cut replication, so that none of the attack's writes leave the unit.
    office.restart(&["jardins", "cofre"], &[SMALL_DISK, NO_MANAGER, NO_LINK]).await;
    office.write("resgate/leia.txt", 100);
    computer.does("backup resgate");
    office.allow_pruning(&computer, 60_000).await;
    computer.does("forget --group-by= --keep-last 1 --prune");
    let junk = office.pack("junk", 300).replace("data/", "index/");
    office.answers(&computer, &format!("--data-binary @junk {junk}"), 200, "");
    let today = computer.command("restore latest --no-lock --target restored").output().unwrap();
    assert!(!today.status.success(), "restic reads every index file: {}", text(&today));
    office.restores(&earlier, "dados");
    office.answers(&earlier, &format!("--request DELETE {junk}"), 403, "PLT-1912");

    office.protect_json("undelete servidor");
    office.clinic.world.network.kill("centro").await;
    office.clinic.world.network.leader().await;
    let access = office.protect_json("restore servidor --via jardins");
    let elsewhere = earlier.through(office.page("jardins"));
    assert!(access.to_string().contains(&elsewhere.url()), "the tool chooses the last protected backup");
    office.restores(&elsewhere, "dados");
}
