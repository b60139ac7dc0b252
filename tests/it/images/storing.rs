//! An acknowledged image is readable from each unit, byte for byte, and a read repairs a bad copy.

use bytes::Bytes;
use futures_util::StreamExt;
use plantao_client::images::{PutError, ReadError};
use plantao_node_rules::clinic::images::PART_CHUNKS_MAX;
use plantao_proto::public::v1::{self as wire, ImageStatus, MediaType};
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, begin_upload_request, chunk_files, download_image, error_code_of, get_image, image_client,
    new_image, read_request, record_image_consent, sample_dicom, sample_png, upload_image, wait_for_copies,
    wait_for_off_site_copy,
};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE, long_deadline_retry_policy};
use plantao_test_harness::wait::until;
use std::fs;
use std::path::PathBuf;

pub(crate) async fn image_is_read_back_unchanged_from_each_unit(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let centro = world.client_of("centro");
    for (seed, bytes) in [133, MIB - 1, MIB, MIB + 1, 3 * MIB + 500_000].into_iter().enumerate() {
        let bytes = sample_dicom(u8::try_from(seed).unwrap(), bytes);
        let new = new_image(world, patient, agreed, MediaType::Dicom);
        let through = if seed % 2 == 0 { "centro" } else { "jardins" };
        let committed = upload_image(&world.client_of(through), &new, &bytes).await.unwrap();
        let acknowledged = committed.image.unwrap();
        assert!(acknowledged.sites >= 2 && acknowledged.status() >= ImageStatus::Committed, "{acknowledged:?}");
        assert_reads_back(world, new.image_id, &bytes, &["centro", "jardins"]).await;
        // Repeating the upload changes nothing and returns the same result.
        let again = upload_image(&world.client_of("jardins"), &new, &bytes).await.unwrap();
        assert_eq!(again.image.unwrap().committed_ms, acknowledged.committed_ms);
    }
    let bytes = sample_dicom(9, 2 * MIB + 77);
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    upload_image(&centro, &new, &bytes).await.unwrap();
    for (offset, length) in [(0, 1), (5, 10), (MIB - 1, 2), (MIB, MIB), (2 * MIB + 76, 500), (100, 0)] {
        let request =
            wire::ReadImageRequest { offset: offset as u64, length: length as u64, ..read_request(new.image_id) };
        let end = if length == 0 { bytes.len() } else { bytes.len().min(offset + length) };
        let (_, found) = download_image(&world.client_of("jardins"), request).await.unwrap();
        assert!(found == bytes[offset..end], "{offset} and {length}");
    }
    let beyond = wire::ReadImageRequest { offset: bytes.len() as u64, ..read_request(new.image_id) };
    assert!(matches!(download_image(&centro, beyond).await, Err(ReadError::Call(error)) if error.code() == Some(1401)));

    let known = get_image(&centro, new.image_id).await;
    assert_eq!((known.name.as_str(), known.remarks.as_str()), ("joelho.dcm", "antes do tratamento"));
    assert_eq!(
        (known.bytes, known.media_type(), known.kind.as_str()),
        (bytes.len() as u64, MediaType::Dicom, "before")
    );
    let listed: Vec<_> =
        centro.images(wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() }).collect().await;
    assert_eq!(listed.len(), 6);
    for one in &listed {
        let one = one.as_ref().unwrap();
        assert!(one.name.is_empty() && one.remarks.is_empty() && one.sha256.is_empty(), "a list opens nothing");
    }
    // All copies are made automatically, including the off-site one, and each node proves what it has.
    until("the third copy", || async {
        let now = get_image(&centro, new.image_id).await;
        if now.status() == ImageStatus::Protected && now.copies == 3 { Ok(()) } else { Err(format!("{now:?}")) }
    })
    .await;
    let request = wire::VerifyImageRequest { read: None, image_id: new.image_id.to_wire() };
    until("proof of every copy", || async {
        let verified =
            world.client_of("jardins").verify_image(request.clone()).await.map_err(|error| error.to_string())?;
        let is_good = verified.copies.iter().all(|copy| (copy.good, copy.bad, copy.unknown) == (3, 0, 0));
        if verified.whole && verified.copies.len() == 3 && is_good { Ok(()) } else { Err(format!("{verified:?}")) }
    })
    .await;
    // A node without the root key stores its copy but cannot decrypt it.
    let cofre = world.client_of("cofre").with_policy(long_deadline_retry_policy());
    assert!(
        matches!(download_image(&cofre, read_request(new.image_id)).await, Err(ReadError::Call(e)) if e.code() == Some(2001))
    );
    let mut cofre = image_client(world, "cofre");
    let request =
        wire::BeginUploadRequest { header: Some(centro.new_header().unwrap()), ..begin_upload_request(&new, 10) };
    assert_eq!(error_code_of(&cofre.begin_upload(request).await.unwrap_err()), Some("2001"));
}

pub(crate) async fn thumbnail_is_served(world: &ClinicFixture) {
    let agreed = record_image_consent(world, world.patients[1]).await;
    let new = new_image(world, world.patients[1], agreed, MediaType::Png);
    let bytes = sample_png(900);
    let committed = upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    assert!(committed.image.unwrap().thumbnail);
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
    let request =
        wire::ReadImageRequest { variant: wire::ImageVariant::Thumbnail.into(), ..read_request(new.image_id) };
    let (header, small) = download_image(&world.client_of("jardins"), request).await.unwrap();
    assert_eq!(header.media_type(), MediaType::Jpeg);
    assert!(small.starts_with(b"\xff\xd8\xff") && small.len() < bytes.len() / 10, "{} bytes", small.len());
    // An image for which no thumbnail can be made is stored without one.
    let new = new_image(world, world.patients[1], agreed, MediaType::Png);
    let broken: Bytes = [&sample_png(40)[..60], &[7; 900], &sample_png(40)[960..]].concat().into();
    let committed = upload_image(&world.client_of("centro"), &new, &broken).await.unwrap();
    assert!(!committed.image.unwrap().thumbnail);
    assert_reads_back(world, new.image_id, &broken, &["jardins"]).await;
    let request =
        wire::ReadImageRequest { variant: wire::ImageVariant::Thumbnail.into(), ..read_request(new.image_id) };
    let refused = download_image(&world.client_of("jardins"), request).await;
    assert!(matches!(refused, Err(ReadError::Call(error)) if error.code() == Some(1628)));
}
/// Returns the real leading bytes of each media type. The node checks no more than these.
fn media_signatures() -> [(MediaType, &'static [u8]); 5] {
    [
        (MediaType::Jpeg, b"\xff\xd8\xff\xe0\0\x10JFIF\0"),
        (MediaType::Png, b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR"),
        (MediaType::Webp, b"RIFF\xf4\x01\0\0WEBPVP8 "),
        (MediaType::Heic, b"\0\0\0\x18ftypheic\0\0\0\0"),
        (MediaType::Dicom, &[]),
    ]
}

pub(crate) async fn media_type_must_match_the_content(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let (centro, heads) = (world.client_of("centro"), media_signatures());
    for (at, (kind, head)) in heads.into_iter().enumerate() {
        let mut bytes = sample_dicom(u8::try_from(30 + at).unwrap(), 700).to_vec();
        if kind != MediaType::Dicom {
            bytes[128..132].fill(0);
        }
        bytes[..head.len()].copy_from_slice(head);
        // The client library looks for the end of a JPEG or PNG.
        bytes.extend(b"\xff\xd9IEND\xaeB`\x82");
        let bytes = Bytes::from(bytes);
        let (other_kind, _) = heads[(at + 1) % heads.len()];
        let other = new_image(world, patient, agreed, other_kind);
        let refused = upload_image(&centro, &other, &bytes).await;
        let is_other = matches!(&refused, Err(PutError::Call(error)) if error.code() == Some(1623));
        assert!(is_other, "{kind:?} as {:?}: {refused:?}", other.media_type);
        centro.abandon_upload(other.upload_id).await.unwrap();
        let new = new_image(world, patient, agreed, kind);
        upload_image(&centro, &new, &bytes).await.unwrap();
        assert_eq!(get_image(&centro, new.image_id).await.media_type(), kind);
        let (header, found) = download_image(&world.client_of("jardins"), read_request(new.image_id)).await.unwrap();
        assert!(found == bytes && header.media_type() == kind, "{kind:?}: {header:?}");
    }
}

/// The image needs a manifest of several parts. It repeats three chunks to stay cheap, because identical chunks of one patient
/// are stored once.
pub(crate) async fn image_with_a_multi_part_manifest_reads_back_whole(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let kinds: Vec<Bytes> = (0..3).map(|seed| sample_dicom(40 + seed, MIB)).collect();
    let chunk_count = PART_CHUNKS_MAX + 2;
    let whole: Vec<&[u8]> = (0..chunk_count).map(|at| &kinds[at % 3][..]).collect();
    let bytes = Bytes::from([&whole.concat(), &kinds[1][..77]].concat());
    wait_for_copies(world).await;
    let before = chunk_files(world, "centro");
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let centro = world.client_of("centro");
    upload_image(&centro, &new, &bytes).await.unwrap();
    assert_eq!(chunk_files(world, "centro").len(), before.len() + 4);
    let known = get_image(&centro, new.image_id).await;
    assert!(known.bytes == bytes.len() as u64 && known.sites >= 2, "{known:?}");
    // Read the start, a range across the boundary between two parts, and the end.
    let border = PART_CHUNKS_MAX * MIB;
    for (from, to) in [(0, 5), (border - MIB - 7, border + MIB + 7), (bytes.len() - 100, bytes.len())] {
        let (offset, length) = (from as u64, (to - from) as u64);
        let request = wire::ReadImageRequest { offset, length, ..read_request(new.image_id) };
        let (_, found) = download_image(&world.client_of("jardins"), request).await.unwrap();
        assert!(found == bytes[from..to], "{from} to {to}");
    }
    wait_for_off_site_copy(world, new.image_id).await;
}

pub(crate) async fn read_detects_and_repairs_a_corrupt_copy(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let bytes = sample_dicom(77, 4 * MIB);
    wait_for_copies(world).await;
    let before = chunk_files(world, "jardins");
    upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    // Wait for the copy: if this unit was too busy, the off-site node was the second site.
    let fresh = until("a copy on the other unit", || async {
        let files = chunk_files(world, "jardins").into_iter();
        let mut fresh: Vec<PathBuf> = files.filter(|path| !before.contains(path)).collect();
        fresh.sort();
        if fresh.len() == 4 { Ok(fresh) } else { Err(fresh.len()) }
    })
    .await;
    // Damage four chunk files: flip bits, truncate, delete, and replace with a directory.
    let mut rotten = fs::read(&fresh[0]).unwrap();
    let whole = rotten.clone();
    rotten[500_000] ^= 4;
    fs::write(&fresh[0], rotten).unwrap();
    fs::write(&fresh[1], &fs::read(&fresh[1]).unwrap()[..1000]).unwrap();
    fs::remove_file(&fresh[2]).unwrap();
    fs::remove_file(&fresh[3]).unwrap();
    fs::create_dir(&fresh[3]).unwrap();
    // The proof reports the damage before any repair.
    let request = wire::VerifyImageRequest { read: None, image_id: new.image_id.to_wire() };
    let jardins = world.cluster.status("jardins").await.unwrap().node_id;
    let (good, bad) = until("word of every copy, of which others are good", || async {
        let verified =
            world.client_of("centro").verify_image(request.clone()).await.map_err(|error| error.to_string())?;
        let copy = verified.copies.iter().find(|copy| copy.node_id == jardins);
        match copy {
            Some(copy) if verified.whole && copy.unknown == 0 => Ok((copy.good, copy.bad)),
            _ => Err(format!("{verified:?}")),
        }
    })
    .await;
    assert_eq!((good, bad), (0, 4));
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
    until("the copies to be good again", || async {
        let whole_files = fresh.iter().filter(|path| path.is_file()).count();
        let same = fs::read(&fresh[0]).is_ok_and(|bytes| bytes == whole);
        if whole_files == 4 && same { Ok(()) } else { Err(format!("{whole_files} files")) }
    })
    .await;
}

pub(crate) async fn many_concurrent_uploads_succeed(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let both = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    let uploads = (0..100_u8).map(|seed| {
        let (cluster, new) = (both.for_nth_caller(seed.into()), new_image(world, patient, agreed, MediaType::Dicom));
        async move {
            let bytes = sample_dicom(seed, 200_000 + usize::from(seed));
            upload_image(&cluster, &new, &bytes).await.map(|_| (new.image_id, bytes))
        }
    });
    let stored: Vec<_> = futures_util::future::join_all(uploads).await;
    for one in stored.into_iter().step_by(9) {
        let (image_id, bytes) = one.unwrap();
        assert_reads_back(world, image_id, &bytes, &["jardins"]).await;
    }
}
