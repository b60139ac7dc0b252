//! Drills that fail, and drills that start automatically.

use super::BackupFixture;
use plantao_proto::admin::v1::{DrillScenario, StartDrillRequest};
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::wait::until_within;
use std::time::Duration;

pub(crate) fn ransomware_drill_needs_a_backup_copy(clinic: &BackupFixture) {
    clinic.assert_prints(7, "plantao drill run ransomware", "PLT-2655");
    clinic.assert_prints(5, "plantao drill run deletion --node cofre", "PLT-2001");
    assert_eq!(clinic.run_json(10, "plantao drill list --overdue")["scenarios"].as_array().unwrap().len(), 5);
}

pub(crate) async fn a_drill_reports_stale_and_damaged_backups(clinic: &BackupFixture) {
    clinic.run_expecting(0, "plantao backup attach disco && cp -r disco podre");
    let chunk = clinic.corrupt_file("podre/chunks/??/*");
    clinic.assert_prints(9, "plantao backup verify podre", &chunk);
    clinic.assert_prints(9, "plantao drill run ransomware --from podre", &chunk);
    clinic.wait_for_status_text("(ransomware) não recuperou os dados").await;

    clinic.run_expecting(0, "plantao backup attach podre --verify");
    clinic.add_records(20).await;
    let request = StartDrillRequest {
        scenario: DrillScenario::Ransomware.into(),
        copy: clinic.path("podre").display().to_string(),
    };
    let nodes = ["centro", "jardins"].map(|name| clinic.world.cluster.admin(name));
    let begun = futures_util::future::join_all(nodes.iter().map(|node| node.start_drill(request.clone()))).await;
    let numbers: Vec<u32> = begun.iter().flatten().map(|begun| begun.number).collect();
    assert!(numbers.len() == 1 && format!("{begun:?}").contains("1741"), "never two at once: {begun:?}");
    let measures = nodes[0].wait_for_drill(numbers[0]).await.unwrap().measures;
    let lacks: Vec<_> = measures.iter().map(|one| (one.live - one.restored, one.rpo_ms > 0)).collect();
    assert_eq!(lacks, [(0, false), (20, true), (0, false)]);
}

pub(crate) async fn after_a_month_drills_start_and_the_backup_disk_is_overdue(clinic: &mut BackupFixture) {
    if !has_faketime() {
        return;
    }
    clinic.run_expecting(0, "plantao pki issue --dir autoridade --out longo --name longo --role operator --days 90");
    let cli = |words| format!("plantao --cert longo/longo.crt --key longo/longo.key {words}");
    // 06:10 UTC is ten past three in São Paulo.
    let ahead = 34 * 86_400 - jiff::Timestamp::now().as_second() % 86_400 + 6 * 3_600 + 600;
    let words =
        ["env", &format!("LD_PRELOAD={FAKETIME}"), &format!("FAKETIME=+{ahead}"), "FAKETIME_DONT_FAKE_MONOTONIC=1"];
    clinic.world.cluster.kill_all().await;
    clinic.world.cluster.set_settings(&["drills.rto_goal=0s"]);
    for name in ["centro", "jardins", "cofre"] {
        clinic.world.cluster.set_wrapper(name, &words);
        clinic.world.cluster.start_node(name).await;
    }
    until_within(Duration::from_secs(180), "the monthly drills", || async {
        let overdue = clinic.terminal.run(&clinic.world, &cli("drill list --overdue"));
        if overdue.status.success() { Ok(()) } else { Err(overdue) }
    })
    .await;
    clinic.assert_prints(0, &cli("drill list"), "fora da meta");
    clinic.assert_prints(0, &cli("status"), "disco não é atualizada há 3");
}
