//! The ordinary life of a repository, with each version of restic.

use super::{Computer, MIB, NO_MANAGER, ResticFixture, restic_programs};
use crate::archive::ChildProcess;
use plantao_proto::public::v1::{self as wire, BackupState};
use plantao_test_harness::benchmark::is_full_size;
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn restic_backup_survives_a_node_kill_and_pruning_needs_permission() {
    let restics = restic_programs();
    if restics.is_empty() {
        return;
    }
    let mut fixture = ResticFixture::start(&[NO_MANAGER]).await;
    for (nth, restic) in restics.iter().enumerate() {
        let computer = fixture.add_computer(&format!("caixa-{nth}"), restic).await;
        a_backup_continues_after_its_node_was_killed(&mut fixture, &computer).await;
        pruning_needs_an_operator_and_can_be_undone(&fixture, &computer).await;
    }
    let digest = fixture.clinic.world.cluster.assert_digests_agree().await;
    assert!(digest.rows > 0);
}

async fn a_backup_continues_after_its_node_was_killed(fixture: &mut ResticFixture, computer: &Computer) {
    let (bytes, limit) = if is_full_size() { (2_000_000_000, 0) } else { (64 * MIB, 16 << 10) };
    fixture.write_random_file("dados/banco.fdb", bytes);
    fixture.write_random_file("dados/notas/março de 2027.txt", 1_000);
    let mut backup = computer.command(&format!("backup dados --pack-size 8 --limit-upload {limit}"));
    let mut backup = ChildProcess { child: backup.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap() };
    until("a part of the backup", || async {
        let used = fixture.state_of(computer).await.used_bytes;
        if used > bytes / 8 { Ok(()) } else { Err(used) }
    })
    .await;
    fixture.clinic.world.cluster.kill("centro").await;
    assert_eq!(fixture.state_of(computer).await.state(), BackupState::NoBackup, "the kill came too late");
    fixture.clinic.world.cluster.start_node("centro").await;
    assert!(backup.child.wait().unwrap().success(), "restic goes on by itself");

    let protected = fixture.wait_for_backup_state(computer, BackupState::Protected).await;
    assert_eq!((protected.last_protected_ms, protected.waiting_bytes), (protected.last_backup_ms, 0));
    // A protected backup can be restored without its unit.
    fixture.clinic.world.cluster.kill("centro").await;
    let elsewhere = computer.through_web_app(fixture.web_app("jardins"));
    elsewhere.run_ok("check --read-data");
    fixture.assert_restores(&elsewhere, "dados");
    fixture.clinic.world.cluster.start_node("centro").await;
}

async fn pruning_needs_an_operator_and_can_be_undone(fixture: &ResticFixture, computer: &Computer) {
    fixture.clinic.run_expecting(0, "mv dados antes");
    fixture.write_random_file("dados/banco.fdb", MIB);
    computer.run_ok("backup dados");
    let (prune, before) = ("forget --keep-last 1 --prune", fixture.state_of(computer).await.used_bytes);

    // restic 0.14 repeats a refused request for a minute.
    let mut refused =
        ChildProcess { child: computer.command(prune).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap() };
    let mut complaints = BufReader::new(refused.child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(complaints.any(|line| line.contains("403")), "restic was not refused");
    drop(refused);
    computer.run_ok("unlock --remove-all");
    assert_eq!((computer.snapshot_count(), fixture.state_of(computer).await.deleted_files), (2, 0));

    fixture.allow_pruning(computer, 3_600_000).await;
    computer.run_ok(prune);
    let pruned = fixture.state_of(computer).await;
    assert!(pruned.deleted_bytes > before / 2 && pruned.used_bytes >= before, "{pruned:?}");
    assert_eq!(computer.snapshot_count(), 1);
    computer.run_ok("check");

    let undo = wire::RestoreDeletedRequest { header: None, name: computer.name.clone(), since_ms: 0 };
    while fixture.operator().restore_deleted(undo.clone()).await.unwrap().changed {}
    let undone = fixture.state_of(computer).await;
    assert_eq!((computer.snapshot_count(), undone.deleted_files, undone.pruning_until_ms), (2, 0, 0));
    let snapshots: serde_json::Value =
        serde_json::from_slice(&computer.command("snapshots --json").output().unwrap().stdout).unwrap();
    let restored = computer
        .command(&format!("restore {} --target restored", snapshots[0]["id"].as_str().unwrap()))
        .output()
        .unwrap();
    assert!(restored.status.success(), "{}", output_text(&restored));
    fixture.clinic.run_expecting(0, "diff -r antes restored/dados && rm -r antes restored dados");
}
