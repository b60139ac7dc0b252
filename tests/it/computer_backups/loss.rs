//! A pack is lost before it has left its unit. restic does not know that, and goes on relying on it.

use super::{Computer, FULL_DISK, MIB, NO_LINK, NO_MANAGER, ResticFixture, SMALL_DISK, restic_programs};
use plantao_proto::public::v1::BackupState;
use plantao_test_harness::cluster::output_text;
use std::fs;
use std::time::Duration;

const OTHERS: [&str; 2] = ["jardins", "cofre"];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn lost_restic_pack_leaves_backups_unprotected_until_index_repair() {
    let Some(restic) = restic_programs().pop() else { return };
    let mut fixture = ResticFixture::start(&[NO_MANAGER]).await;
    let computer = fixture.add_computer("servidor", &restic).await;
    fixture.write_random_file("dados/segunda", 2 * MIB);
    computer.run_ok("backup dados");

    // The packs are lost, and the index that references them survives.
    back_up_without_replication(&mut fixture, &computer, "dados/terca", &[SMALL_DISK, NO_LINK]).await;
    fixture.clinic.run_expecting(0, "find centro/data/chunks -type f -newer antes -size +1000k | xargs rm");
    fixture.restart(&OTHERS, &[SMALL_DISK]).await;
    assert!(fixture.wait_for_backup_state(&computer, BackupState::NeedsRepair).await.lost_files > 0);
    computer.run_ok("backup dados");
    let checked = computer.command("check").output().unwrap();
    assert!(!checked.status.success(), "the new snapshot relies on the lost pack: {}", output_text(&checked));
    let copied = plantao_test_harness::wait::until("the new snapshot at two sites", || async {
        let found = fixture.state_of(&computer).await;
        if found.waiting_bytes == 0 { Ok(found) } else { Err(found) }
    })
    .await;
    assert_eq!((copied.state(), copied.last_protected_ms), (BackupState::NeedsRepair, 0));
    let status = output_text(&fixture.clinic.terminal.run(&fixture.clinic.world, "plantao status"));
    assert!(status.contains("PLT-2361") && status.contains("servidor"), "{status}");
    repair_and_a_new_backup_restore_protection(&fixture, &computer).await;

    // The other nodes have no room for backups, and the unit's whole disk is lost.
    back_up_without_replication(&mut fixture, &computer, "dados/quarta", &[FULL_DISK]).await;
    let data = fixture.clinic.world.cluster.node("centro").data_dir().to_owned();
    fs::rename(data.join("chunks"), data.join("lost")).unwrap();
    fixture.restart(&OTHERS, &[SMALL_DISK]).await;
    assert_eq!(fixture.wait_for_backup_state(&computer, BackupState::NeedsRepair).await.last_protected_ms, 0);
    repair_and_a_new_backup_restore_protection(&fixture, &computer).await;
}

async fn back_up_without_replication(fixture: &mut ResticFixture, computer: &Computer, file: &str, of_others: &[&str]) {
    let protected = fixture.wait_for_backup_state(computer, BackupState::Protected).await;
    fixture.restart(&OTHERS, of_others).await;
    fixture.clinic.run_expecting(0, "touch antes");
    fixture.write_random_file(file, 3 * MIB);
    computer.run_ok("backup dados");
    // Wait long enough for any node that would fetch the backup to do so.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let waiting = fixture.state_of(computer).await;
    assert_eq!((waiting.state(), waiting.last_protected_ms), (BackupState::OnlyInUnit, protected.last_protected_ms));
    assert!(waiting.waiting_bytes > 3 * MIB && waiting.last_backup_ms > protected.last_backup_ms, "{waiting:?}");
}

async fn repair_and_a_new_backup_restore_protection(fixture: &ResticFixture, computer: &Computer) {
    fixture.allow_pruning(computer, 3_600_000).await;
    assert_eq!(fixture.state_of(computer).await.state(), BackupState::NeedsRepair, "the hour alone repairs nothing");
    computer.run_ok("rebuild-index --read-all-packs");
    let repaired = fixture.state_of(computer).await;
    assert_eq!((repaired.state(), repaired.last_protected_ms), (BackupState::NoBackup, 0));
    computer.run_ok("backup dados --force");
    fixture.wait_for_backup_state(computer, BackupState::Protected).await;
    fixture.assert_restores(&computer.through_web_app(fixture.web_app("jardins")), "dados");
}
