//! After the loss of all nodes the clinic works before its images have arrived, and booked patients get theirs first.

use super::Clinic;
use crate::support::gallery;
use crate::support::world::{DAY, booking, id};
use plantao_proto::admin::v1::ListMissingChunksRequest;
use plantao_proto::public::v1::{ListAccessesRequest, MediaType};
use plantao_tests::network::text;
use plantao_tests::wait::until;
use std::time::SystemTime;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn the_clinic_works_while_its_images_are_on_the_disk_and_booked_patients_get_theirs_first() {
    let mut clinic = Clinic::start(&[]).await;
    let (world, tomorrow) = (&clinic.world, clinic.world.patients[2]);
    let image = gallery::image(world, tomorrow, gallery::consent(world, tomorrow).await, MediaType::Dicom);
    let bytes = gallery::dicom(2, 5_000);
    gallery::put(&world.through("centro"), &image, &bytes).await.unwrap();
    clinic.output(0, "plantao backup attach disco && cp -r disco ferido && mkdir vazio");
    clinic.output(0, "for f in $(find ferido/chunks -type f -size +1000k); do printf 1234 | dd of=$f bs=1 seek=999 conv=notrunc; done");

    clinic.world.network.kill_all().await;
    clinic.output(0, "rm -r centro/data jardins/data cofre/data");
    clinic.output(0, "cp -r disco furado && find furado/chunks -type f -size +1000k -delete");
    let holed = clinic.json(0, &clinic.restore("ensaio", "--from furado --images-later"));
    assert_eq!(holed["images_not_on_copy"], 1, "{holed}");
    clinic.says(
        0,
        &clinic.restore("centro/data", "--from disco --images-later"),
        "plantao backup restore-images disco",
    );
    clinic.world.network.run_node("centro").await;
    let (world, node) = (&clinic.world, clinic.world.network.admin("centro"));
    let software = world.through("centro");
    let now_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    software.book(booking(tomorrow, world.centro.slot(0, now_ms + DAY, 30))).await.unwrap();
    software.add_record(world.record(id(), tomorrow)).await.unwrap();
    clinic.status_says("PLT-2339").await;
    let first = node.list_missing_chunks(ListMissingChunksRequest::default()).await.unwrap();
    let sizes = Vec::from_iter(first.chunks.iter().map(|chunk| chunk.bytes / 1_000));
    assert_eq!((first.of_booked_patients, sizes), (true, vec![5]), "only the small image is of a booked patient");

    let refused = gallery::get(&software, gallery::read_request(image.image_id)).await.unwrap_err();
    assert!(format!("{refused:?}").contains("2405"), "{refused:?}");
    clinic.says(3, "plantao backup attach novo --folder", "plantao backup restore-images");
    let empty = clinic.desk.run(world, "plantao backup restore-images vazio --accept-loss");
    assert!(!empty.status.success(), "{}", text(&empty));
    let mut stranger = Clinic::start(&[]).await;
    stranger.output(0, "plantao backup attach disco");
    stranger.world.network.kill_all().await;
    let disk = text(&stranger.output(0, "echo $PWD/disco"));
    let foreign = format!("plantao backup restore-images {} --accept-loss", disk.trim());
    let foreign = clinic.desk.run(world, &foreign);
    assert!(!foreign.status.success() && text(&foreign).contains("PLT-9082"), "{}", text(&foreign));
    let damaged = &clinic.json(9, "plantao backup restore-images ferido")["images"];
    assert!(damaged["chunks"] == 2 && damaged["missing_chunks"] == 2, "{damaged}");
    gallery::reads_back(world, image.image_id, &bytes, &["centro"]).await;
    let officer = world.network.client("rede/dpo/encarregada", &["centro"]);
    until("one read in the trail, and none for the refused try", || async {
        let request = ListAccessesRequest { patient_id: tomorrow.to_wire(), ..Default::default() };
        let entries = officer.accesses(request).await.unwrap().into_iter().filter_map(|access| access.entry);
        let reads = entries.filter(|entry| entry.action == "read" && entry.object_kind == "image").count();
        if reads == 1 { Ok(()) } else { Err(format!("{reads} reads")) }
    })
    .await;
    clinic.status_says("PLT-2339").await;

    let rest = &clinic.json(0, "plantao backup restore-images ferido disco")["images"];
    assert!(rest["chunks"] == 2 && rest["missing_chunks"] == 0, "{rest}");
    gallery::reads_back(world, clinic.image.0, &clinic.image.1, &["centro"]).await;
    until("the end of the warning", || async {
        let said = text(&clinic.desk.run(world, "plantao status"));
        if said.contains("PLT-2339") { Err(said) } else { Ok(()) }
    })
    .await;
    assert_eq!(clinic.json(0, "plantao backup restore-images disco")["images"]["chunks"], 0);
}
