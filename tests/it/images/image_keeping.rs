//! A node regains the chunks that it should hold after bit rot, a removed file, a lost directory or days offline. Chunks that no
//! image references are deleted.

use bytes::Bytes;
use plantao_client::Id;
use plantao_proto::admin::v1::{ImageCopies, NodeCopies};
use plantao_proto::public::v1::MediaType;
use plantao_test_harness::clinic::gallery::{
    assert_reads_back, image_client, new_image, record_image_consent, sample_dicom, send_chunks, split_into_chunks,
    start_upload, upload_image,
};
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::wait::until;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Settings that make scrub, comparison and deletion run within seconds instead of days.
pub(crate) const SETTINGS: [&str; 5] = [
    "chunks.scrub_interval=2s",
    "chunks.scrub_rate=64 MiB",
    "chunks.compare_interval=2s",
    "chunks.delete_after=2s",
    "chunks.orphan_after=5s",
];
const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

type Files = BTreeMap<PathBuf, Vec<u8>>;

fn chunk_contents(world: &ClinicFixture, node: &str) -> Files {
    let root = world.cluster.node(node).data_dir().join("chunks");
    // Directories and files come and go during the listing, so an unreadable one counts as absent.
    let entries = |path: &Path| fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    let partitions = entries(&root).filter(|path| path.file_name().is_some_and(|name| name.len() == 2));
    let chunks = partitions.flat_map(|path| entries(&path).collect::<Vec<_>>());
    let chunks = chunks.filter(|path| path.file_name().is_some_and(|name| name.len() >= 60));
    chunks.filter_map(|path| Some((path.clone(), fs::read(path).ok()?))).collect()
}

async fn image_copies(world: &ClinicFixture, through: &str) -> Result<ImageCopies, String> {
    let status = world.cluster.status(through).await.map_err(|error| error.to_string())?;
    status.images.ok_or_else(|| "no word of images".to_owned())
}

fn copies_of_node(world: &ClinicFixture, copies: &ImageCopies, node: &str) -> NodeCopies {
    let node = world.cluster.node(node).id();
    copies.nodes.iter().find(|copies| copies.node_id == node).unwrap().clone()
}

/// Waits until every node has a receipt for everything that is placed on it.
async fn wait_for_receipts(world: &ClinicFixture, chunks_min: u64) {
    until("receipts of every node", || async {
        let copies = image_copies(world, "centro").await?;
        let done = copies.nodes.iter().all(|node| node.backlog_chunks == 0 && node.expected_chunks >= chunks_min);
        if done && copies.nodes.len() == NODES.len() { Ok(()) } else { Err(format!("{copies:?}")) }
    })
    .await;
}

/// Waits until the node's chunk directory has these files again, byte for byte.
async fn wait_for_chunk_files(world: &ClinicFixture, node: &str, wanted: &Files) {
    until("every copy to be there", || async {
        let found = chunk_contents(world, node);
        let missing: Vec<_> = wanted.iter().filter(|(path, bytes)| found.get(*path) != Some(bytes)).collect();
        if missing.is_empty() { Ok(()) } else { Err(format!("{node} lacks {} of {}", missing.len(), wanted.len())) }
    })
    .await;
}

/// Stores images of one and of three chunks, through both units.
async fn store_images(world: &ClinicFixture, first: u8, count: u8) -> Vec<(Id, Bytes)> {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let mut brought = Vec::new();
    for seed in first..first + count {
        let bytes = sample_dicom(seed, if seed % 4 == 0 { 2_500_000 } else { 40_000 + usize::from(seed) });
        let new = new_image(world, patient, agreed, MediaType::Dicom);
        upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
        brought.push((new.image_id, bytes));
    }
    brought
}

pub(crate) async fn bit_rot_in_ten_chunk_files_is_detected_and_repaired(world: &ClinicFixture) {
    // The first image may arrive before the last node is eligible. It is then placed on that node later.
    store_images(world, 100, 12).await;
    wait_for_receipts(world, 18).await;
    let whole = chunk_contents(world, "jardins");
    let before =
        copies_of_node(world, &image_copies(world, "jardins").await.unwrap(), "jardins").held.unwrap().bad_total;
    for (n, (path, bytes)) in whole.iter().take(10).enumerate() {
        let mut flipped = bytes.clone();
        let at = (n * 7_919) % flipped.len();
        flipped[at] ^= 1 << (n % 8);
        fs::write(path, flipped).unwrap();
    }
    wait_for_chunk_files(world, "jardins", &whole).await;
    let aside = fs::read_dir(world.cluster.node("jardins").data_dir().join("chunks/quarantine")).unwrap().count();
    assert!(aside >= 10, "{aside} were set aside");
    let held = copies_of_node(world, &image_copies(world, "jardins").await.unwrap(), "jardins").held.unwrap();
    assert!(held.bad_total >= before + 10, "{held:?}");
    until("a warning", || async {
        let status = world.cluster.status("jardins").await.map_err(|error| error.to_string())?;
        let is_told = status.warnings.iter().any(|warning| warning.code == 3101);
        if is_told { Ok(()) } else { Err(format!("{:?}", status.warnings)) }
    })
    .await;
    assert!(world.cluster.log("jardins").contains("a bad copy was found and set aside"));
}

pub(crate) async fn deleted_chunk_file_is_fetched_again(world: &ClinicFixture) {
    let whole = chunk_contents(world, "centro");
    for path in whole.keys().step_by(5) {
        fs::remove_file(path).unwrap();
    }
    wait_for_chunk_files(world, "centro", &whole).await;
}

pub(crate) async fn a_directory_that_is_lost_while_its_node_runs_is_filled_again(world: &ClinicFixture) {
    let whole = chunk_contents(world, "cofre");
    assert!(whole.len() >= 18);
    let data = world.cluster.node("cofre").data_dir();
    // Rename the directory atomically. During a removal file by file, the node would already be recreating it.
    fs::rename(data.join("chunks"), data.join("lost")).unwrap();
    wait_for_chunk_files(world, "cofre", &whole).await;
    wait_for_receipts(world, 18).await;
}

pub(crate) async fn a_node_that_was_away_and_lost_its_disk_catches_up(world: &mut ClinicFixture) {
    let whole = chunk_contents(world, "jardins");
    world.cluster.stop("jardins").await;
    fs::remove_dir_all(world.cluster.node("jardins").data_dir().join("chunks")).unwrap();
    let missed = store_images(world, 150, 4).await;
    world.cluster.start_node("jardins").await;
    wait_for_chunk_files(world, "jardins", &whole).await;
    wait_for_receipts(world, 18).await;
    for (image, bytes) in missed {
        assert_reads_back(world, image, &bytes, &["jardins"]).await;
    }
}

pub(crate) async fn only_unreferenced_chunks_are_deleted(world: &ClinicFixture) {
    wait_for_receipts(world, 18).await;
    let named: Vec<Files> = NODES.iter().map(|node| chunk_contents(world, node)).collect();
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let bytes = sample_dicom(200, 3 * 1024 * 1024);
    start_upload(world, &new, bytes.len() as u64).await.unwrap();
    let some = split_into_chunks(&bytes).into_iter().take(2).collect();
    send_chunks(&mut image_client(world, "centro"), new.upload_id, some).await.unwrap();
    let left_over = || chunk_contents(world, "centro").len() - named[0].len();
    assert!(left_over() >= 2, "chunks of the upload are there");
    world.client_of("centro").abandon_upload(new.upload_id).await.unwrap();
    until("its chunks to be deleted", || async {
        let counts: Vec<usize> = NODES.iter().map(|node| chunk_contents(world, node).len()).collect();
        let wanted: Vec<usize> = named.iter().map(BTreeMap::len).collect();
        if counts == wanted { Ok(()) } else { Err(format!("{counts:?} files, {wanted:?} of images")) }
    })
    .await;
    for (node, named) in NODES.iter().zip(&named) {
        assert!(chunk_contents(world, node) == *named, "{node} deleted what an image names");
    }
    until("the tombstones to end", || async {
        let copies = image_copies(world, "centro").await?;
        if copies.tombstones == 0 { Ok(()) } else { Err(format!("{} tombstones", copies.tombstones)) }
    })
    .await;
}
