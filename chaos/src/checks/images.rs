//! Checks that every acknowledged image is readable, byte for byte, on nodes with the root key, and eventually has three copies.

use super::{FakedSyncPeriod, FinalCheckInput, Findings};
use crate::workload::{ImageLedger, ImageRead, ImageReadResult, read_and_compare};
use anyhow::Context;
use bytes::Bytes;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use plantao_test_harness::seed::SeededRng;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The copies that an image must eventually have, if the cluster has that many nodes.
const COPIES: usize = 3;
/// Each image is read through at most this many nodes, which rotate from image to image. This bounds the cost in large clusters.
const NODES_PER_IMAGE: usize = 5;
/// The first node returns the whole image, the others a random range of this size. `wait_for_copies` checks every chunk on each disk.
const RANGE_BYTES: usize = 4_096;
/// The random stream that picks the ranges.
const RANGE_STREAM: u64 = 1 << 36;
/// How many times an image's copies are verified, with a pause in between, before the check fails.
const VERIFY_ATTEMPTS_MAX: u32 = 180;
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// The number of reads of each image according to the audit trail.
pub(crate) type AuditedImageReads = BTreeMap<Id, u64>;

/// Checks the image reads that clients made during the faults, and that the audit trail has each successful read.
pub(crate) fn check_image_reads(
    image_ledger: &ImageLedger,
    audited: &AuditedImageReads,
    faked_syncs: &[FakedSyncPeriod],
    findings: &mut Findings,
) {
    let stored = image_ledger.stored_images();
    let mut read_counts: BTreeMap<Id, u64> = BTreeMap::new();
    for ImageRead { image, started_ns, result } in image_ledger.reads() {
        let acknowledged = stored.get(&image).and_then(|stored| stored.acknowledged_ns);
        let must_exist = acknowledged.is_some_and(|acknowledged_ns| acknowledged_ns < started_ns);
        let is_right = match result {
            ImageReadResult::Intact | ImageReadResult::Unavailable => true,
            ImageReadResult::Absent => !must_exist,
            ImageReadResult::Corrupt | ImageReadResult::Refused(_) => false,
        };
        findings.require(is_right, "images", || {
            format!("at {started_ns} ns image {image}, acknowledged at {acknowledged:?}, was {result:?}")
        });
        let may_be_lost = faked_syncs.iter().any(|period| period.may_lose_read(None, started_ns));
        *read_counts.entry(image).or_default() += u64::from(result == ImageReadResult::Intact && !may_be_lost);
    }
    for (image, count) in read_counts {
        findings.images_seen += count;
        let audited = audited.get(&image).copied().unwrap_or(0);
        findings.require(audited >= count, "noted", || {
            format!("image {image} was shown {count} times, and the trail knows of {audited}")
        });
    }
    for (image, answer) in image_ledger.unexpected_errors() {
        findings.add_violation("fit", format!("the upload of image {image} was told {answer}"));
    }
}

/// Checks every image at the end of the run. An unacknowledged image must be present on all nodes or on none.
///
/// The check stops at the first bad image. Each bad image costs a long wait, so the run would otherwise time out without naming
/// an image.
///
/// # Errors
/// A node is not among the endpoints.
pub(crate) async fn check_final_images(end: &FinalCheckInput<'_>, findings: &mut Findings) -> anyhow::Result<()> {
    let mut rng = SeededRng::new(end.seed, RANGE_STREAM);
    let violations_before = findings.count;
    for (nth, (image, stored)) in end.image_ledger.stored_images().into_iter().enumerate() {
        if findings.count > violations_before {
            break;
        }
        let bytes = stored.bytes(end.seed);
        let mut results = Vec::new();
        for (name, address) in end.nodes.iter().cycle().skip(nth).take(end.nodes.len().min(NODES_PER_IMAGE)) {
            let node_client = end.client.with_only_endpoint(address).context("a node is not among the endpoints")?;
            let range = if results.is_empty() { 0..bytes.len() } else { random_range(bytes.len(), &mut rng) };
            let result = read_image_with_retries(&node_client, image, &bytes, &range).await;
            let may_be_absent = stored.acknowledged_ns.is_none();
            findings.require(
                result == ImageReadResult::Intact || result == ImageReadResult::Absent && may_be_absent,
                "images",
                || {
                    format!(
                        "{name}: at the end image {image}, acknowledged at {:?}, is {result:?}",
                        stored.acknowledged_ns
                    )
                },
            );
            results.push(result);
        }
        let all_agree = results.windows(2).all(|pair| pair[0] == pair[1]);
        findings.require(all_agree, "images", || format!("image {image} is {results:?}"));
        if results.first() == Some(&ImageReadResult::Intact) {
            findings.images_kept += 1;
            wait_for_copies(&end.client, image, end.holder_count.min(COPIES), findings).await;
        }
    }
    Ok(())
}

fn random_range(length: usize, rng: &mut SeededRng) -> Range<usize> {
    let start = usize::try_from(rng.next_below(length as u64)).unwrap_or(0);
    start..length.min(start + RANGE_BYTES)
}

/// Reads an image, retrying while it is unavailable. Without faults, a node replaces a corrupt copy by the second try.
async fn read_image_with_retries(
    node_client: &Cluster,
    image: Id,
    stored: &Bytes,
    range: &Range<usize>,
) -> ImageReadResult {
    let mut result = ImageReadResult::Unavailable;
    for _ in 0..3 {
        result = read_and_compare(node_client, image, stored, range.clone()).await;
        if result != ImageReadResult::Unavailable {
            break;
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    result
}

/// Waits until repair has made `least` copies of the image, and each holder has reread its copy and found it good.
async fn wait_for_copies(client: &Cluster, image: Id, copies_min: usize, findings: &mut Findings) {
    let mut last_response = String::new();
    for _ in 0..VERIFY_ATTEMPTS_MAX {
        let request = v1::VerifyImageRequest { read: Some(LINEARIZABLE), image_id: image.to_wire() };
        match client.verify_image(request).await {
            Ok(response) => {
                // A copy without a receipt was only fetched to serve a read, and the node need not keep it.
                let is_good = |copy: &&v1::ImageCopy| copy.receipt && copy.good > 0 && copy.bad + copy.unknown == 0;
                let good = response.copies.iter().filter(is_good).count();
                if response.whole && good >= copies_min {
                    return;
                }
                last_response = format!("{response:?}");
            }
            Err(error) => last_response = error.to_string(),
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    findings.add_violation(
        "copies of images",
        format!("image {image} has not {copies_min} good copies in time: {last_response}"),
    );
}
