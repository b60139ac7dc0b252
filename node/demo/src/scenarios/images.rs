//! The demo's image scenarios: every image is read back from every unit, every image gets its off-site copy, and an upload
//! survives the loss of the node that receives it.

use super::{Demo, all_images, damage, download_image};
use crate::clinic::{consent_request, new_image};
use crate::figures::{ImageFigures, InterruptedUpload};
use crate::node_name;
use crate::printer::print_issues;
use anyhow::Context;
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_client::images::{NewImage, UploadProgress, sha256_of};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_import::read_back_images;
use plantao_messages::{format_size, say};
use plantao_net::time::millis;
use plantao_proto::public::v1;
use plantao_text::text;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// Large enough that its upload is still under way when half of it was sent.
const LARGE_BYTES: usize = (48 << 20) + 12_345;
/// The time allowed for all off-site copies, on a computer where all nodes share one disk.
const OFF_SITE_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs the image scenarios and prints their results.
pub(super) async fn run_scenario(demo: &mut Demo<'_>) -> anyhow::Result<()> {
    let imported = demo.figures.import.as_ref().map_or(0, |import| import.images.accepted());
    let mut found = ImageFigures::default();
    if imported > 0 {
        Box::pin(read_images_back(demo, imported, &mut found)).await?;
        check_off_site_copies(demo, imported, &mut found).await?;
    }
    found.interrupted_upload = Some(Box::pin(interrupt_upload(demo)).await?);
    found.lost_directory = Some(Box::pin(damage::lose_chunk_directory(demo)).await?);
    found.rot = Some(Box::pin(damage::corrupt_chunks(demo)).await?);
    demo.figures.images = Some(found);
    Ok(())
}

async fn read_images_back(demo: &mut Demo<'_>, imported: u64, found: &mut ImageFigures) -> anyhow::Result<()> {
    let Demo { printer, lang, .. } = *demo;
    printer.print_step(text!("demo-images-step"));
    for (node, only) in demo.unit_clients()? {
        let on_progress = |progress| printer.print_progress(&node, progress);
        let report = read_back_images(&only, &demo.files, LINEARIZABLE, &on_progress).await?;
        let [identical, expected] = [report.identical, report.expected].map(|count| printer.format_number(count));
        let text =
            say!(lang, "demo-images-read-back", node, identical, expected, size = format_size(lang, report.bytes));
        printer.print_detail(printer.with_duration(&text, Duration::from_millis(report.elapsed_ms)));
        print_issues(&report.issues, printer);
        demo.figures.record_claim("images_read_back", report.all_identical() && report.identical == imported, text);
        found.read_back.insert(node, report);
    }
    Ok(())
}

async fn check_off_site_copies(demo: &mut Demo<'_>, imported: u64, found: &mut ImageFigures) -> anyhow::Result<()> {
    let started_at = Instant::now();
    (found.stored, found.protected) = loop {
        let images = all_images(&demo.client).await?;
        let protected = images.iter().filter(|image| image.status() == v1::ImageStatus::Protected).count();
        if protected == images.len() || started_at.elapsed() > OFF_SITE_MAX {
            break (images.len() as u64, protected as u64);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    let [count, all] = [found.protected, found.stored].map(|count| demo.printer.format_number(count));
    let holds = found.stored >= imported && found.protected == found.stored;
    demo.show_claim("images_protected", holds, text!("demo-images-off-site", count, all));
    Ok(())
}

/// Generates a file that starts like a DICOM file, and whose chunks all differ.
fn fake_dicom() -> Bytes {
    let mut bytes: Vec<u8> = (0..LARGE_BYTES).map(|at| (at * 31 / 7 + at / 4_096) as u8).collect();
    bytes[..128].fill(0);
    bytes[128..132].copy_from_slice(b"DICM");
    bytes.into()
}

/// Picks a patient of the cluster, records a consent for clinical images, and describes an image that it covers.
async fn image_with_consent(client: &Cluster) -> anyhow::Result<NewImage> {
    let request = v1::ListPatientsRequest { read: Some(LINEARIZABLE), page: None };
    let patients: Vec<_> = client.patients(request).try_collect().await?;
    let patient = patients.first().context("there is no patient")?;
    let consent = Id::random()?;
    let unit = Id::from_wire(&patient.unit_id)?;
    let patient = Id::from_wire(&patient.id)?;
    let request = v1::GrantConsentRequest { document: "{}".into(), ..consent_request(consent, patient, unit) };
    client.grant_consent(request).await?;
    Ok(NewImage { kind: "exam".to_owned(), media_type: v1::MediaType::Dicom, ..new_image(patient, unit, consent)? })
}

/// Kills the node that receives an upload after half of it was sent. The same call continues through the other unit.
async fn interrupt_upload(demo: &mut Demo<'_>) -> anyhow::Result<InterruptedUpload> {
    let Demo { printer, lang, .. } = *demo;
    // The endpoints are the keyed nodes, and the upload starts at the first of them.
    let at = demo.cluster.nodes().iter().position(|node| node.spec().keyed).context("there is no unit")?;
    let killed = node_name(demo.cluster, at)?;
    let bytes = LARGE_BYTES as u64;
    printer.print_step(text!("demo-upload-step", size = format_size(lang, bytes), node = killed));
    let image = image_with_consent(&demo.client).await?;
    let content = fake_dicom();
    let started_at = Instant::now();
    let (half, at_half) = oneshot::channel();
    let mut half = Some(half);
    let mut resumed_at = None;
    let sender = |progress| match progress {
        UploadProgress::Sent { bytes } if bytes >= LARGE_BYTES as u64 / 2 => {
            if let Some(half) = half.take() {
                // The send cannot fail, because the receiver outlives the upload.
                let _ = half.send(());
            }
        }
        UploadProgress::Resumed { bytes } => resumed_at = Some(bytes),
        UploadProgress::Sent { .. } | UploadProgress::Waiting { .. } => {}
    };
    let through = demo.client.for_nth_caller(0);
    let putting = through.put_image(&image, Arc::new(content.clone()), sender);
    let killing = async {
        // An upload that fails before the halfway point drops the sender, and reports its own error.
        if at_half.await.is_ok() { demo.cluster.kill(at).await } else { Ok(()) }
    };
    let (put, ended) = Box::pin(futures_util::future::join(putting, killing)).await;
    ended?;
    let took = started_at.elapsed();
    let sites = put.context("the upload did not outlive its node")?.image.map_or(0, |image| image.sites);
    let resumed_at = resumed_at.unwrap_or_default();
    let text = say!(lang, "demo-upload-resumed", node = killed, size = format_size(lang, resumed_at), sites);
    printer.print_detail(printer.with_duration(&text, took));
    demo.start_and_settle(at).await?;
    let expected = sha256_of(&content);
    let mut same = true;
    for (_, only) in demo.unit_clients()? {
        let image_id = image.image_id.to_wire();
        let request = v1::ReadImageRequest { read: Some(LINEARIZABLE), image_id, ..Default::default() };
        same &= sha256_of(&download_image(&only, request).await?) == expected;
    }
    printer.print_detail(if same { say!(lang, "demo-upload-same") } else { say!(lang, "demo-upload-differs") });
    demo.figures.record_claim("upload_resumed", same && sites >= 2, text);
    Ok(InterruptedUpload { killed, bytes, resumed_at_bytes: resumed_at, sites, elapsed_ms: millis(took) })
}
