//! After the loss of all nodes the clinic works before its images have arrived, and booked patients get theirs first.

use super::BackupFixture;
use plantao_proto::admin::v1::ListMissingChunksRequest;
use plantao_proto::public::v1::{ListAccessesRequest, MediaType};
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::clinic::world::{DAY, book_request, random_id};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use std::time::SystemTime;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn restored_cluster_serves_at_once_and_loads_booked_patients_images_first() {
    let mut clinic = BackupFixture::start(&[]).await;
    let (world, tomorrow) = (&clinic.world, clinic.world.patients[2]);
    let image =
        gallery::new_image(world, tomorrow, gallery::record_image_consent(world, tomorrow).await, MediaType::Dicom);
    let bytes = gallery::sample_dicom(2, 5_000);
    gallery::upload_image(&world.client_of("centro"), &image, &bytes).await.unwrap();
    clinic.run_expecting(0, "plantao backup attach disco && cp -r disco ferido && mkdir vazio");
    clinic.run_expecting(0, "for f in $(find ferido/chunks -type f -size +1000k); do printf 1234 | dd of=$f bs=1 seek=999 conv=notrunc; done");

    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(0, "rm -r centro/data jardins/data cofre/data");
    clinic.run_expecting(0, "cp -r disco furado && find furado/chunks -type f -size +1000k -delete");
    let holed = clinic.run_json(0, &clinic.restore_command("ensaio", "--from furado --images-later"));
    assert_eq!(holed["images_not_on_copy"], 1, "{holed}");
    clinic.assert_prints(
        0,
        &clinic.restore_command("centro/data", "--from disco --images-later"),
        "plantao backup restore-images disco",
    );
    clinic.world.cluster.start_node("centro").await;
    let (world, node) = (&clinic.world, clinic.world.cluster.admin("centro"));
    let software = world.client_of("centro");
    let now_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    software.book(book_request(tomorrow, world.centro.slot(0, now_ms + DAY, 30))).await.unwrap();
    software.add_record(world.record_request(random_id(), tomorrow)).await.unwrap();
    clinic.wait_for_status_text("PLT-2339").await;
    let first = node.list_missing_chunks(ListMissingChunksRequest::default()).await.unwrap();
    let sizes = Vec::from_iter(first.chunks.iter().map(|chunk| chunk.bytes / 1_000));
    assert_eq!((first.of_booked_patients, sizes), (true, vec![5]), "only the small image is of a booked patient");

    let refused = gallery::download_image(&software, gallery::read_request(image.image_id)).await.unwrap_err();
    assert!(format!("{refused:?}").contains("2405"), "{refused:?}");
    clinic.assert_prints(3, "plantao backup attach novo --folder", "plantao backup restore-images");
    let empty = clinic.terminal.run(world, "plantao backup restore-images vazio --accept-loss");
    assert!(!empty.status.success(), "{}", output_text(&empty));
    let mut stranger = BackupFixture::start(&[]).await;
    stranger.run_expecting(0, "plantao backup attach disco");
    stranger.world.cluster.kill_all().await;
    let disk = output_text(&stranger.run_expecting(0, "echo $PWD/disco"));
    let foreign = format!("plantao backup restore-images {} --accept-loss", disk.trim());
    let foreign = clinic.terminal.run(world, &foreign);
    assert!(!foreign.status.success() && output_text(&foreign).contains("PLT-9082"), "{}", output_text(&foreign));
    let damaged = &clinic.run_json(9, "plantao backup restore-images ferido")["images"];
    assert!(damaged["chunks"] == 2 && damaged["missing_chunks"] == 2, "{damaged}");
    gallery::assert_reads_back(world, image.image_id, &bytes, &["centro"]).await;
    let officer = world.cluster.client("rede/dpo/encarregada", &["centro"]);
    until("one read in the trail, and none for the refused try", || async {
        let request = ListAccessesRequest { patient_id: tomorrow.to_wire(), ..Default::default() };
        let entries =
            officer.patient_accesses_with_gaps(request).await.unwrap().0.into_iter().filter_map(|access| access.entry);
        let reads = entries.filter(|entry| entry.action == "read" && entry.object_kind == "image").count();
        if reads == 1 { Ok(()) } else { Err(format!("{reads} reads")) }
    })
    .await;
    clinic.wait_for_status_text("PLT-2339").await;

    let rest = &clinic.run_json(0, "plantao backup restore-images ferido disco")["images"];
    assert!(rest["chunks"] == 2 && rest["missing_chunks"] == 0, "{rest}");
    gallery::assert_reads_back(world, clinic.image_id, &clinic.image_bytes, &["centro"]).await;
    until("the end of the warning", || async {
        let text = output_text(&clinic.terminal.run(world, "plantao status"));
        if text.contains("PLT-2339") { Err(text) } else { Ok(()) }
    })
    .await;
    assert_eq!(clinic.run_json(0, "plantao backup restore-images disco")["images"]["chunks"], 0);
}
