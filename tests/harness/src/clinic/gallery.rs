//! Helpers for tests of images: sample images, consents, raw upload calls, and the resulting chunk files.

use crate::clinic::world::{ClinicFixture, DAY, NOON, SOFTWARE, random_id};
use crate::probes::raw;
use crate::wait::until;
use bytes::Bytes;
use futures_util::stream;
use plantao_client::error::CODE_KEY;
use plantao_client::images::{CHUNK_BYTES, NewImage, PutError, ReadError};
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1::image_service_client::ImageServiceClient;
use plantao_proto::public::v1::{self as wire, ImageStatus, MediaType};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use tonic::transport::Channel;
use tonic::{Request, Status};

pub const MIB: usize = CHUNK_BYTES as usize;

/// Generates bytes that start like a DICOM file, and differ for each `seed`.
pub fn sample_dicom(seed: u8, bytes: usize) -> Bytes {
    let mut image: Vec<u8> = (0..bytes).map(|at| (at * 31 / 7 + at / 4096 + usize::from(seed)) as u8).collect();
    image[..132].fill(0);
    image[128..132].copy_from_slice(b"DICM");
    image.into()
}

/// Generates a valid, uncompressed grey PNG of `edge` by `edge` pixels.
pub fn sample_png(edge: u32) -> Bytes {
    fn crc(bytes: &[u8]) -> u32 {
        !bytes.iter().fold(!0_u32, |crc, byte| {
            (0..8).fold(crc ^ u32::from(*byte), |crc, _| if crc & 1 == 1 { crc >> 1 ^ 0xedb8_8320 } else { crc >> 1 })
        })
    }
    fn png_block(kind: &[u8], body: &[u8]) -> Vec<u8> {
        let named = [kind, body].concat();
        [&u32::try_from(body.len()).unwrap().to_be_bytes()[..], &named, &crc(&named).to_be_bytes()].concat()
    }
    let rows: Vec<u8> =
        (0..edge).flat_map(|y| std::iter::once(0).chain((0..edge).map(move |x| (x ^ y) as u8))).collect();
    let mut pixels = vec![0x78, 0x01];
    let mut pieces = rows.chunks(65_535).peekable();
    while let Some(piece) = pieces.next() {
        let length = u16::try_from(piece.len()).unwrap();
        pixels.push(u8::from(pieces.peek().is_none()));
        pixels.extend_from_slice(&[length.to_le_bytes(), (!length).to_le_bytes()].concat());
        pixels.extend_from_slice(piece);
    }
    let (a, b) = rows.iter().fold((1_u32, 0_u32), |(a, b), byte| {
        let a = (a + u32::from(*byte)) % 65_521;
        (a, (a + b) % 65_521)
    });
    pixels.extend_from_slice(&(b << 16 | a).to_be_bytes());
    let head = [&edge.to_be_bytes()[..], &edge.to_be_bytes(), &[8, 0, 0, 0, 0]].concat();
    [&b"\x89PNG\r\n\x1a\n"[..], &png_block(b"IHDR", &head), &png_block(b"IDAT", &pixels), &png_block(b"IEND", b"")]
        .concat()
        .into()
}

/// Records a patient's consent to clinical images.
pub async fn record_image_consent(world: &ClinicFixture, patient: Id) -> Id {
    let consent = random_id();
    let request = wire::GrantConsentRequest {
        header: None,
        consent_id: consent.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        purposes: vec![wire::Purpose::ClinicalImages.into()],
        valid_from_ms: NOON - 3650 * DAY,
        valid_until_ms: 0,
        document: b"{}".to_vec().into(),
    };
    world.client_of("centro").grant_consent(request).await.unwrap();
    consent
}

pub fn new_image(world: &ClinicFixture, patient: Id, consent_id: Id, media_type: MediaType) -> NewImage {
    NewImage {
        upload_id: random_id(),
        image_id: random_id(),
        patient_id: patient,
        unit_id: world.centro.unit,
        visit_id: None,
        consent_id,
        kind: "before".to_owned(),
        media_type,
        taken_ms: NOON,
        name: "joelho.dcm".to_owned(),
        remarks: "antes do tratamento".to_owned(),
    }
}

pub async fn upload_image(
    cluster: &Cluster,
    image: &NewImage,
    bytes: &Bytes,
) -> Result<wire::ImageCommitted, PutError> {
    cluster.put_image(image, Arc::new(bytes.clone()), |_| {}).await
}

pub fn read_request(image_id: Id) -> wire::ReadImageRequest {
    wire::ReadImageRequest { image_id: image_id.to_wire(), ..Default::default() }
}

pub async fn download_image(
    cluster: &Cluster,
    request: wire::ReadImageRequest,
) -> Result<(wire::ImageHeader, Vec<u8>), ReadError> {
    let mut all = Vec::new();
    let header = cluster
        .read_image(request, |piece| {
            all.extend_from_slice(&piece);
            Ok(())
        })
        .await?;
    Ok((header, all))
}

pub async fn assert_reads_back(world: &ClinicFixture, image_id: Id, bytes: &Bytes, from: &[&str]) {
    for node in from {
        let (header, found) = download_image(&world.client_of(node), read_request(image_id)).await.unwrap();
        assert!(found == *bytes, "{node} gives other bytes");
        assert_eq!(header.bytes, bytes.len() as u64);
    }
}

pub async fn get_image(cluster: &Cluster, image_id: Id) -> wire::Image {
    let request = wire::GetImageRequest { read: None, image_id: image_id.to_wire() };
    cluster.get_image(request).await.unwrap().image.unwrap()
}

pub fn image_client(world: &ClinicFixture, node: &str) -> ImageServiceClient<Channel> {
    let (certificate, key) = world.cluster.credentials(SOFTWARE);
    ImageServiceClient::new(raw::channel_with_certificate(
        &world.cluster,
        &certificate,
        &key,
        &world.cluster.node(node).public_address(),
    ))
}

/// Sends these chunks unchanged in one call.
pub async fn send_chunks(
    client: &mut ImageServiceClient<Channel>,
    upload: Id,
    chunks: Vec<(u32, Bytes)>,
) -> Result<wire::Upload, Status> {
    let messages = chunks.into_iter().map(move |(sequence, data)| wire::UploadRequest {
        upload_id: upload.to_wire(),
        sequence,
        data,
    });
    Ok(client.upload(Request::new(stream::iter(messages))).await?.into_inner().upload.unwrap())
}

pub fn split_into_chunks(bytes: &Bytes) -> Vec<(u32, Bytes)> {
    let starts = (0..bytes.len()).step_by(MIB);
    (0..).zip(starts.map(|start| bytes.slice(start..bytes.len().min(start + MIB)))).collect()
}

pub async fn start_upload(
    world: &ClinicFixture,
    new: &NewImage,
    bytes: u64,
) -> Result<wire::Upload, plantao_client::Error> {
    world.client_of("centro").begin_upload(begin_upload_request(new, bytes)).await
}

pub fn begin_upload_request(new: &NewImage, bytes: u64) -> wire::BeginUploadRequest {
    wire::BeginUploadRequest {
        header: None,
        document: Default::default(),
        upload_id: new.upload_id.to_wire(),
        image_id: new.image_id.to_wire(),
        patient_id: new.patient_id.to_wire(),
        unit_id: new.unit_id.to_wire(),
        visit_id: Bytes::new(),
        consent_id: new.consent_id.to_wire(),
        kind: new.kind.clone(),
        media_type: new.media_type.into(),
        bytes,
        taken_ms: new.taken_ms,
        sha256: Bytes::new(),
        name: new.name.clone(),
        remarks: new.remarks.clone(),
    }
}

pub fn error_code_of(status: &Status) -> Option<&str> {
    status.metadata().get(CODE_KEY)?.to_str().ok()
}
pub fn chunk_files(world: &ClinicFixture, node: &str) -> Vec<PathBuf> {
    let root = world.cluster.node(node).data_dir().join("chunks");
    let mut files = Vec::new();
    for partition in fs::read_dir(&root).unwrap().map(|entry| entry.unwrap().path()) {
        let is_partition = partition.file_name().is_some_and(|name| name.len() == 2);
        if is_partition && partition.is_dir() {
            files.extend(
                fs::read_dir(partition)
                    .unwrap()
                    .map(|entry| entry.unwrap().path())
                    .filter(|path| path.file_name().is_some_and(|name| name.to_string_lossy().len() >= 60)),
            );
        }
    }
    files
}
/// Waits until each node has all chunks that are placed on it, after which no new files appear.
pub async fn wait_for_copies(world: &ClinicFixture) {
    until("every copy in its place", || async {
        let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
        let nodes = status.images.map(|images| images.nodes).unwrap_or_default();
        let done = !nodes.is_empty() && nodes.iter().all(|node| node.backlog_chunks == 0);
        if done { Ok(()) } else { Err(format!("{nodes:?}")) }
    })
    .await;
}

/// Waits for the copy that is off-site, the last of the three.
pub async fn wait_for_off_site_copy(world: &ClinicFixture, image_id: Id) {
    until("the off-site copy", || async {
        let now = get_image(&world.client_of("centro"), image_id).await;
        if now.status() == ImageStatus::Protected { Ok(()) } else { Err(format!("{:?}", now.status())) }
    })
    .await;
}

/// Stores an image whose bytes, name and remarks contain identifying text.
pub async fn store_identifying_image(world: &ClinicFixture, patient: Id, text: &str) {
    let agreed = record_image_consent(world, patient).await;
    let mut bytes = sample_dicom(5, MIB + 300).to_vec();
    bytes[200..200 + text.len()].copy_from_slice(text.as_bytes());
    let new = NewImage {
        name: text.to_owned(),
        remarks: text.to_owned(),
        ..new_image(world, patient, agreed, MediaType::Dicom)
    };
    upload_image(&world.client_of("centro"), &new, &bytes.into()).await.unwrap();
    wait_for_off_site_copy(world, new.image_id).await;
}
