//! The last remaining unit has missed a key rotation. The new recovery key works for it, and the former one fails visibly.

use super::charts::{self, SETTINGS};
use super::{People, wait_for_rotation};
use crate::archive::{Clinic, Process};
use plantao_tests::network::text;
use plantao_tests::wait::until;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn a_unit_that_missed_a_rotation_says_so_and_opens_with_the_new_paper_after_a_crash() {
    let mut clinic = Clinic::start(&SETTINGS).await;
    let (people, mut patients) = (People::of(&clinic.world).await, charts::register(&clinic.world, 3).await);
    clinic.world.network.digests_agree().await;
    clinic.world.network.kill("jardins").await;

    let world = &clinic.world;
    until("its silence to be known", || async {
        let links = world.network.status("centro").await.unwrap().links;
        if links.iter().any(|link| !link.reachable) { Ok(()) } else { Err(links) }
    })
    .await;
    let rotate =
        "keys rotate --recovery-file papel.txt --new-recovery-file segunda.txt --absent jardins --yes >said 2>&1";
    let mut command = Process(clinic.desk.shell(world, &charts::tool(world, rotate)).spawn().unwrap());
    people.confirm_rotation().await;
    let status = until("the command to end", || std::future::ready(command.0.try_wait().unwrap().ok_or(()))).await;
    let said = fs::read_to_string(clinic.path("said")).unwrap();
    assert!(status.success() && said.contains("plantaod unseal"), "{status}: {said}");
    wait_for_rotation(&world.network.client(charts::OPERATOR, &["centro"]), |rotation| rotation.epoch == 2).await;
    patients.extend(charts::register(world, 1).await);

    let papers = ["papel.txt", "segunda.txt"].map(|name| clinic.path(name).display().to_string());
    let network = &mut clinic.world.network;
    network.kill("centro").await;
    network.run_node("jardins").await;
    until("the unit to name the remedy", || async {
        let warnings = network.status("jardins").await.map(|status| status.warnings).unwrap_or_default();
        let is_told = warnings.iter().any(|warning| warning.code == 2002 && warning.help.contains("plantaod unseal"));
        if is_told { Ok(()) } else { Err(warnings) }
    })
    .await;

    network.kill("jardins").await;
    let [former, new] =
        papers.map(|paper| network.run("unseal", network.node("jardins"), &["--recovery-file", &paper]));
    assert!(!former.status.success() && new.status.success(), "{}{}", text(&former), text(&new));
    network.run_node("jardins").await;
    charts::all_read_back(&clinic.world.through("jardins"), &patients).await;
}
