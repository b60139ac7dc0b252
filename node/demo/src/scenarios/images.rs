//! The demo's image scenarios: every image is read back from every unit, every image gets its off-site copy, and an upload
//! survives the loss of the node that receives it.

use super::{ImageScenarioOutput, all_images, damage};
use crate::figures::{DemoFigures, ImageFigures, InterruptedUpload};
use crate::node_name;
use crate::printer::{Printer, print_issues};
use anyhow::Context;
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_client::images::{NewImage, UploadProgress, first_upload_id, sha256_of};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_import::read_back_images;
use plantao_messages::{format_size, say};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// Large enough that its upload is still under way when half of it was sent.
const LARGE_BYTES: usize = (48 << 20) + 12_345;
/// The time allowed for all off-site copies, on a computer where all nodes share one disk.
const OFF_SITE_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs the image scenarios and prints their results.
pub(crate) async fn run_scenario(
    cluster: &mut LocalCluster,
    client: &Cluster,
    files: &Path,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let imported = figures.import.as_ref().map_or(0, |import| import.images.accepted());
    let mut output = ImageScenarioOutput { found: ImageFigures::default(), figures, printer };
    if imported > 0 {
        Box::pin(read_images_back(cluster, client, files, imported, &mut output)).await?;
        check_off_site_copies(client, imported, &mut output).await?;
    }
    Box::pin(interrupt_upload(cluster, client, &mut output)).await?;
    Box::pin(damage::lose_chunk_directory(cluster, client, &mut output)).await?;
    Box::pin(damage::corrupt_chunks(cluster, client, &mut output)).await?;
    output.figures.images = Some(output.found);
    Ok(())
}

async fn read_images_back(
    cluster: &LocalCluster,
    client: &Cluster,
    files: &Path,
    imported: u64,
    output: &mut ImageScenarioOutput<'_>,
) -> anyhow::Result<()> {
    let (printer, lang) = (output.printer, output.printer.lang);
    printer.print_step(&say!(lang, "demo-images-step"));
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        let on_progress = |progress| printer.print_progress(node.name(), progress);
        let report = read_back_images(&only, files, LINEARIZABLE, &on_progress).await?;
        let [identical, expected] = [report.identical, report.expected].map(|count| printer.format_number(count));
        let text = say!(
            lang,
            "demo-images-read-back",
            node = node.name(),
            identical,
            expected,
            size = format_size(lang, report.bytes)
        );
        printer.print_detail(&printer.with_duration(&text, Duration::from_millis(report.elapsed_ms)));
        print_issues(&report.issues, printer);
        let holds = report.all_identical() && report.identical == imported;
        output.figures.record_claim("images_read_back", holds, text);
        output.found.read_back.insert(node.name().to_owned(), report);
    }
    Ok(())
}

async fn check_off_site_copies(
    client: &Cluster,
    imported: u64,
    output: &mut ImageScenarioOutput<'_>,
) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let (all, off_site) = loop {
        let images = all_images(client).await?;
        let protected = images.iter().filter(|image| image.status() == v1::ImageStatus::Protected).count();
        if protected == images.len() || started_at.elapsed() > OFF_SITE_MAX {
            break (images.len() as u64, protected as u64);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    output.found.stored = all;
    output.found.protected = off_site;
    let printer = output.printer;
    let text = say!(
        printer.lang,
        "demo-images-off-site",
        count = printer.format_number(off_site),
        all = printer.format_number(all)
    );
    printer.print_detail(&text);
    output.figures.record_claim("images_protected", all >= imported && off_site == all, text);
    Ok(())
}

/// Generates a file that starts like a DICOM file, and whose chunks all differ.
fn fake_dicom() -> Bytes {
    let mut bytes: Vec<u8> = (0..LARGE_BYTES).map(|at| (at * 31 / 7 + at / 4_096) as u8).collect();
    bytes[..128].fill(0);
    bytes[128..132].copy_from_slice(b"DICM");
    bytes.into()
}

/// Picks a patient and a unit of the cluster, and records a consent for clinical images.
async fn patient_with_consent(client: &Cluster) -> anyhow::Result<(Id, Id, Id)> {
    let request = v1::ListPatientsRequest { read: Some(LINEARIZABLE), page: None };
    let patients: Vec<_> = client.patients(request).try_collect().await?;
    let patient = patients.first().context("there is no patient")?;
    let consent = Id::random()?;
    let request = v1::GrantConsentRequest {
        header: None,
        consent_id: consent.to_wire(),
        patient_id: patient.id.clone(),
        unit_id: patient.unit_id.clone(),
        purposes: vec![v1::Purpose::ClinicalImages.into()],
        valid_from_ms: 0,
        valid_until_ms: 0,
        document: Bytes::from_static(b"{}"),
    };
    client.grant_consent(request).await?;
    Ok((Id::from_wire(&patient.id)?, Id::from_wire(&patient.unit_id)?, consent))
}

/// Kills the node that receives an upload after half of it was sent. The same call continues through the other unit.
async fn interrupt_upload(
    cluster: &mut LocalCluster,
    client: &Cluster,
    output: &mut ImageScenarioOutput<'_>,
) -> anyhow::Result<()> {
    // The endpoints are the keyed nodes, and the upload starts at the first of them.
    let at = cluster.nodes().iter().position(|node| node.spec().keyed).context("there is no unit")?;
    let killed = node_name(cluster, at)?;
    let (printer, lang) = (output.printer, output.printer.lang);
    printer.print_step(&say!(lang, "demo-upload-step", size = format_size(lang, LARGE_BYTES as u64), node = killed));
    let (patient_id, unit_id, consent_id) = patient_with_consent(client).await?;
    let image_id = Id::random()?;
    let image = NewImage {
        upload_id: first_upload_id(image_id),
        image_id,
        patient_id,
        unit_id,
        visit_id: None,
        consent_id,
        kind: "exam".to_owned(),
        media_type: v1::MediaType::Dicom,
        taken_ms: 0,
        name: String::new(),
        remarks: String::new(),
    };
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
    let through = client.for_nth_caller(0);
    let putting = through.put_image(&image, Arc::new(content.clone()), sender);
    let killing = async {
        // An upload that fails before the halfway point drops the sender, and reports its own error.
        match at_half.await {
            Ok(()) => cluster.kill(at).await,
            Err(_) => Ok(()),
        }
    };
    let (put, ended) = Box::pin(futures_util::future::join(putting, killing)).await;
    ended?;
    let took = started_at.elapsed();
    let put = put.context("the upload did not outlive its node")?;
    let sites = put.image.map_or(0, |image| image.sites);
    let resumed_at = resumed_at.unwrap_or_default();
    let text = say!(lang, "demo-upload-resumed", node = killed, size = format_size(lang, resumed_at), sites);
    printer.print_detail(&printer.with_duration(&text, took));
    cluster.start(at).await?;
    cluster.wait_until_settled().await?;
    let expected = sha256_of(&content);
    let mut same = true;
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        let mut read = Vec::with_capacity(LARGE_BYTES);
        let request = v1::ReadImageRequest {
            read: Some(LINEARIZABLE),
            image_id: image_id.to_wire(),
            ..v1::ReadImageRequest::default()
        };
        only.read_image(request, |piece| {
            read.extend_from_slice(&piece);
            Ok(())
        })
        .await?;
        same &= sha256_of(&read) == expected;
    }
    printer.print_detail(&if same { say!(lang, "demo-upload-same") } else { say!(lang, "demo-upload-differs") });
    output.figures.record_claim("upload_resumed", same && sites >= 2, text);
    output.found.interrupted_upload = Some(InterruptedUpload {
        killed,
        bytes: LARGE_BYTES as u64,
        resumed_at_bytes: resumed_at,
        sites,
        elapsed_ms: millis(took),
    });
    Ok(())
}
