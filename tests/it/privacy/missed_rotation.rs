//! The last remaining unit has missed a key rotation. The new recovery key works for it, and the former one fails visibly.

use super::charts::{self, SETTINGS};
use super::{People, wait_for_rotation};
use crate::archive::{BackupFixture, ChildProcess};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn unit_that_missed_a_rotation_unseals_with_the_new_recovery_key() {
    let mut clinic = BackupFixture::start(&SETTINGS).await;
    let (people, mut patients) = (People::create_in(&clinic.world).await, charts::register(&clinic.world, 3).await);
    clinic.world.cluster.assert_digests_agree().await;
    clinic.world.cluster.kill("jardins").await;

    let world = &clinic.world;
    until("its silence to be known", || async {
        let links = world.cluster.status("centro").await.unwrap().links;
        if links.iter().any(|link| !link.reachable) { Ok(()) } else { Err(links) }
    })
    .await;
    let rotate =
        "keys rotate --recovery-file papel.txt --new-recovery-file segunda.txt --absent jardins --yes >said 2>&1";
    let mut command =
        ChildProcess { child: clinic.terminal.shell(world, &charts::operator_command(world, rotate)).spawn().unwrap() };
    people.confirm_rotation().await;
    let status = until("the command to end", || std::future::ready(command.child.try_wait().unwrap().ok_or(()))).await;
    let output = fs::read_to_string(clinic.path("said")).unwrap();
    assert!(status.success() && output.contains("plantaod unseal"), "{status}: {output}");
    wait_for_rotation(&world.cluster.client(charts::OPERATOR, &["centro"]), |rotation| rotation.epoch == 2).await;
    patients.extend(charts::register(world, 1).await);

    let recovery_keys = ["papel.txt", "segunda.txt"].map(|name| clinic.path(name).display().to_string());
    let cluster = &mut clinic.world.cluster;
    cluster.kill("centro").await;
    cluster.start_node("jardins").await;
    until("the unit to name the remedy", || async {
        let warnings = cluster.status("jardins").await.map(|status| status.warnings).unwrap_or_default();
        let is_told = warnings.iter().any(|warning| warning.code == 2002 && warning.help.contains("plantaod unseal"));
        if is_told { Ok(()) } else { Err(warnings) }
    })
    .await;

    cluster.kill("jardins").await;
    let [former, new] = recovery_keys.map(|recovery_key| {
        cluster.run_subcommand("unseal", cluster.node("jardins"), &["--recovery-file", &recovery_key])
    });
    assert!(!former.status.success() && new.status.success(), "{}{}", output_text(&former), output_text(&new));
    cluster.start_node("jardins").await;
    charts::assert_all_read_back(&clinic.world.client_of("jardins"), &patients).await;
}
