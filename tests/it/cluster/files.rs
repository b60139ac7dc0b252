//! No change of servers or disks loses a file: a node that leaves hands its files over, and a missing folder is not taken for an
//! empty one.

use crate::cluster::members::{member_named, run_cli, wait_for_voters};
use crate::cluster::rollbacks::wait_for_warning;
use bytes::Bytes;
use plantao_client::Id;
use plantao_proto::admin::v1::{GetArchiveRequest, GetArchiveResponse, Standing};
use plantao_proto::public::v1::{AddRecordRequest, MediaType};
use plantao_test_harness::clinic::gallery::{
    assert_reads_back, chunk_files, new_image, record_image_consent, sample_dicom, upload_image, wait_for_copies,
};
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::site::SimulatedSite;
use plantao_test_harness::wait::until;
use serde_json::{Value, json};
use std::fs;

const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const NO_DIRECTORY: u32 = 3103;

async fn store_images(world: &ClinicFixture, seeds: std::ops::Range<u8>) -> Vec<(Id, Bytes)> {
    let (patient, mut images) = (world.patients[0], Vec::new());
    let agreed = record_image_consent(world, patient).await;
    for seed in seeds {
        let (new, bytes) = (new_image(world, patient, agreed, MediaType::Dicom), sample_dicom(seed, 50_000));
        upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
        images.push((new.image_id, bytes));
    }
    images
}

/// Restarts a node with its chunk directory on a "disk" of its own, and returns that path.
async fn move_chunks(world: &mut ClinicFixture, name: &str) -> std::path::PathBuf {
    let disk = world.cluster.directory().join(format!("disk-of-{name}"));
    world.cluster.stop(name).await;
    fs::rename(world.cluster.node(name).data_dir().join("chunks"), &disk).unwrap();
    world.cluster.set_settings(&[&format!("chunks.directory={}", disk.display())]);
    world.cluster.start_node(name).await;
    disk
}

async fn wait_until_warning_ends(world: &ClinicFixture, node: &str, code: u32) {
    until(&format!("{node} to end PLT-{code}"), || async {
        let warnings = world.cluster.status(node).await.map_err(|error| error.to_string())?.warnings;
        if warnings.iter().any(|warning| warning.code == code) { Err(format!("{warnings:?}")) } else { Ok(()) }
    })
    .await;
}

async fn wait_for_removal_step(world: &ClinicFixture, state: &str, files: u64) {
    until(&format!("a step that is {state}"), || async {
        let steps = run_cli(&world.cluster, &THREE, 0, "", &["member", "diff"]).await["steps"].take();
        let is_so = (&steps[0]["state"], &steps[0]["files"]) == (&json!(state), &json!(files));
        if is_so { Ok(()) } else { Err(steps.to_string()) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn node_removal_waits_until_its_files_are_copied_elsewhere() {
    let mut world = ClinicFixture::start(&[]).await;
    let disk = move_chunks(&mut world, "cofre").await;
    let unmounted = disk.with_extension("unmounted");
    fs::rename(&disk, &unmounted).unwrap();
    wait_for_warning(&world, "cofre", NO_DIRECTORY).await;
    let images = store_images(&world, 0..3).await;

    // Without jardins, the images would be on centro alone.
    let remove = |name| ["member", "remove", name, "--reason", "x", "--allow-fewer-voters", "--confirm", name];
    let remove_jardins = remove("jardins");
    let leaving = run_cli(&world.cluster, &THREE, 0, "files with one copy: 3; with none: 0", &remove_jardins);
    let repairing = async {
        wait_for_removal_step(&world, "copying", 3).await;
        let members = world.cluster.admin("centro").get_members().await.unwrap();
        assert_eq!(
            (member_named(&members, "jardins").standing(), member_named(&members, "jardins").voter),
            (Standing::Leaving, false)
        );
        fs::rename(&unmounted, &disk).unwrap();
    };
    tokio::join!(leaving, repairing);
    let two = ["centro", "cofre"];
    assert!(!member_named(&wait_for_voters(&world.cluster, &two, &two).await, "jardins").member);
    for file in chunk_files(&world, "centro") {
        let below = file.strip_prefix(world.cluster.node("centro").data_dir().join("chunks")).unwrap();
        assert!(disk.join(below).exists(), "cofre lacks a chunk");
    }

    // A receipt does not count as a copy while its chunk directory is missing.
    fs::rename(&disk, &unmounted).unwrap();
    wait_for_warning(&world, "cofre", NO_DIRECTORY).await;
    let now = [&remove("centro")[..], &["--now"]].concat();
    run_cli(&world.cluster, &two, 2, "with none: 3", &now).await;
    fs::rename(&unmounted, &disk).unwrap();
    wait_until_warning_ends(&world, "cofre", NO_DIRECTORY).await;

    // With one site left, a receipt is not enough: the copy there must be read.
    let lost = chunk_files(&world, "centro").remove(0);
    fs::write(&lost, b"rotten").unwrap();
    run_cli(&world.cluster, &two, 0, "", &remove("cofre")).await;
    for (image, bytes) in &images {
        assert_reads_back(&world, *image, bytes, &["centro"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_chunk_directory_is_recreated_only_on_request() {
    let mut world = ClinicFixture::start(&[]).await;
    store_images(&world, 0..1).await;
    let disk = move_chunks(&mut world, "jardins").await;
    let unmounted = disk.with_extension("unmounted");
    world.cluster.stop("jardins").await;
    fs::rename(&disk, &unmounted).unwrap();
    fs::create_dir(&disk).unwrap();
    world.cluster.start_node("jardins").await;
    until("the reason", || async {
        let (what, _) = wait_for_warning(&world, "jardins", NO_DIRECTORY).await;
        if what.contains("is missing or empty") { Ok(()) } else { Err(what) }
    })
    .await;
    assert_eq!(fs::read_dir(&disk).unwrap().count(), 0, "the mount point stays empty");

    fs::write(disk.join("start-empty"), "").unwrap();
    wait_until_warning_ends(&world, "jardins", NO_DIRECTORY).await;
    world.cluster.assert_digests_agree().await;
    wait_for_copies(&world).await;

    // The first disk returns, after the cluster has given it up.
    world.cluster.stop("jardins").await;
    fs::remove_dir_all(&disk).unwrap();
    fs::rename(&unmounted, &disk).unwrap();
    world.cluster.start_node("jardins").await;
    store_images(&world, 1..2).await;
    wait_for_copies(&world).await;
}

async fn wait_for_archive(
    world: &ClinicFixture,
    what: &str,
    holds: impl Fn(&GetArchiveResponse) -> bool,
) -> GetArchiveResponse {
    until(what, || async {
        let archive =
            world.cluster.admin("centro").get_archive(GetArchiveRequest {}).await.map_err(|it| it.to_string())?;
        if holds(&archive) { Ok(archive) } else { Err(format!("{:?}", archive.periods)) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn archive_has_no_gap_after_a_snapshot_and_restarts_if_deleted() {
    let mut world = ClinicFixture::start(&["archive.interval=1s"]).await;
    let (software, folder) = (world.client_of("centro"), world.cluster.node("centro").data_dir().join("archive"));
    let snapshots = || {
        let series = fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path();
        fs::read_dir(series.join("snapshots")).unwrap().count()
    };
    wait_for_archive(&world, "a first snapshot", |archive| !archive.periods.is_empty()).await;
    // A snapshot is worthwhile after 64 MiB, once the writes are small again.
    for _ in 0..1_500 {
        let document = vec![b'x'; 48_000].into();
        software
            .add_record(AddRecordRequest { document, ..world.record_request(random_id(), world.patients[0]) })
            .await
            .unwrap();
    }
    let write = async || {
        loop {
            software.add_record(world.record_request(random_id(), world.patients[0])).await.unwrap();
        }
    };
    let is_made = until("a second snapshot", || async { if snapshots() > 1 { Ok(()) } else { Err(String::new()) } });
    tokio::select! {
        _ = async { tokio::join!(write(), write()) } => {}
        () = is_made => {}
    }
    let ended_ms = wait_for_archive(&world, "an answer", |_| true).await.now_ms;
    let is_current = |archive: &GetArchiveResponse| archive.periods.last().is_some_and(|last| last.to_ms >= ended_ms);
    let before = wait_for_archive(&world, "the last entry", is_current).await.periods;
    assert_eq!(before.len(), 1, "{before:?}");

    let copy = world.cluster.directory().join("copy");
    let attach = ["backup", "attach", copy.to_str().unwrap(), "--folder", "--node", "centro"];
    run_cli(&world.cluster, &THREE, 0, "", &attach).await;
    // A deletion could fail at a file that the archiver has just written.
    fs::rename(&folder, world.cluster.directory().join("deleted")).unwrap();
    wait_for_warning(&world, "centro", 2330).await;
    // An installed node may write only within its data directory.
    assert!(world.cluster.node("centro").data_dir().join("archive.mark").exists());
    wait_for_archive(&world, "a new period", |archive| {
        archive.periods.first().is_some_and(|it| it.from_ms > before[0].from_ms)
    })
    .await;
    run_cli(&world.cluster, &THREE, 0, "", &attach).await;

    // The warning survives a restart, and also appears after a deletion while the node is off.
    for name in ["centro", "jardins"] {
        world.cluster.stop(name).await;
        if name == "jardins" {
            fs::remove_dir_all(world.cluster.node(name).data_dir().join("archive")).unwrap();
        }
        world.cluster.start_node(name).await;
        wait_for_warning(&world, name, 2330).await;
    }
}

#[test]
#[ignore = "tier long"]
fn replacement_node_inherits_the_site_but_needs_its_country_confirmed() {
    let mut site = SimulatedSite::with_three_servers();
    let entry_named =
        |list: Value, name: &str| list.as_array().unwrap().iter().rfind(|one| one["name"] == name).unwrap().clone();
    site.join(site.spawn("centro", "plantao member add reserva"), "reserva", "--site centro");
    for (server, flags, wanted) in [("nova", "--country BR", "centro"), ("outra", "--site anexo", "anexo")] {
        let inviting = site.spawn("centro", "plantao member replace reserva --invite --reason troca --confirm reserva");
        site.join(inviting, server, flags);
        assert_eq!(
            entry_named(site.run_json("centro", "plantao member list")["members"].take(), "reserva")["site"],
            wanted
        );
        let place = entry_named(site.run_json("centro", "plantao privacy residency")["places"].take(), "reserva");
        assert_eq!(place["confirmed_at"].is_string(), server == "nova", "{place}");
    }
}
