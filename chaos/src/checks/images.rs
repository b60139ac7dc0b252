//! Checks that every acknowledged image is readable, byte for byte, on nodes with the root key, and eventually has three copies.

use super::{FakedSyncPeriod, FinalCheck, Findings};
use crate::workload::{ImageLedger, ImageRead, ReadResult, look};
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
const STREAM: u64 = 1 << 36;
/// How many times an image's copies are verified, with a pause in between, before the check fails.
const TRIES: u32 = 180;
const PAUSE: Duration = Duration::from_millis(500);

/// The number of reads of each image according to the audit trail.
pub(crate) type AuditedImageReads = BTreeMap<Id, u64>;

/// Checks the image reads that clients made during the faults, and that the audit trail has each successful read.
pub(crate) fn check_image_reads(
    image_ledger: &ImageLedger,
    audited: &AuditedImageReads,
    faked_syncs: &[FakedSyncPeriod],
    findings: &mut Findings,
) {
    let stored = image_ledger.stored();
    let mut shown: BTreeMap<Id, u64> = BTreeMap::new();
    for ImageRead { image, started_ns, result } in image_ledger.reads() {
        let acknowledged = stored.get(&image).and_then(|stored| stored.acknowledged_ns);
        let was_there = acknowledged.is_some_and(|at| at < started_ns);
        let is_right = match result {
            ReadResult::Intact | ReadResult::Unavailable => true,
            ReadResult::Absent => !was_there,
            ReadResult::Corrupt | ReadResult::Refused(_) => false,
        };
        findings.require(is_right, "images", || {
            format!("at {started_ns} ns image {image}, acknowledged at {acknowledged:?}, was {result:?}")
        });
        let may_be_lost = faked_syncs.iter().any(|period| period.covers(None, started_ns));
        *shown.entry(image).or_default() += u64::from(result == ReadResult::Intact && !may_be_lost);
    }
    for (image, count) in shown {
        findings.images_seen += count;
        let audited = audited.get(&image).copied().unwrap_or(0);
        findings.require(audited >= count, "noted", || {
            format!("image {image} was shown {count} times, and the trail knows of {audited}")
        });
    }
    for (image, answer) in image_ledger.unexpected_errors() {
        findings.add("fit", format!("the upload of image {image} was told {answer}"));
    }
}

/// Checks every image at the end of the run. An unacknowledged image must be present on all nodes or on none.
///
/// The check stops at the first bad image. Each bad image costs a long wait, so the run would otherwise time out without naming
/// an image.
///
/// # Errors
/// A node is not among the endpoints.
pub(crate) async fn check_all(end: &FinalCheck<'_>, findings: &mut Findings) -> anyhow::Result<()> {
    let mut rng = SeededRng::new(end.seed, STREAM);
    let violations_before = findings.count;
    for (nth, (image, stored)) in end.image_ledger.stored().into_iter().enumerate() {
        if findings.count > violations_before {
            break;
        }
        let bytes = stored.bytes(end.seed);
        let mut results = Vec::new();
        for (name, address) in end.nodes.iter().cycle().skip(nth).take(end.nodes.len().min(NODES_PER_IMAGE)) {
            let only = end.client.only(address).context("a node is not among the endpoints")?;
            let part = if results.is_empty() { 0..bytes.len() } else { random_range(bytes.len(), &mut rng) };
            let result = read_image_with_retries(&only, image, &bytes, &part).await;
            let may_lack = stored.acknowledged_ns.is_none();
            findings.require(
                result == ReadResult::Intact || result == ReadResult::Absent && may_lack,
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
        let is_one = results.windows(2).all(|pair| pair[0] == pair[1]);
        findings.require(is_one, "images", || format!("image {image} is {results:?}"));
        if results.first() == Some(&ReadResult::Intact) {
            findings.images_kept += 1;
            wait_for_copies(&end.client, image, end.holder_count.min(COPIES), findings).await;
        }
    }
    Ok(())
}

fn random_range(length: usize, rng: &mut SeededRng) -> Range<usize> {
    let start = usize::try_from(rng.below(length as u64)).unwrap_or(0);
    start..length.min(start + RANGE_BYTES)
}

/// Reads an image, retrying while it is unavailable. Without faults, a node replaces a corrupt copy by the second try.
async fn read_image_with_retries(only: &Cluster, image: Id, stored: &Bytes, part: &Range<usize>) -> ReadResult {
    let mut result = ReadResult::Unavailable;
    for _ in 0..3 {
        result = look(only, image, stored, part.clone()).await;
        if result != ReadResult::Unavailable {
            break;
        }
        tokio::time::sleep(PAUSE).await;
    }
    result
}

/// Waits until repair has made `least` copies of the image, and each holder has reread its copy and found it good.
async fn wait_for_copies(client: &Cluster, image: Id, least: usize, findings: &mut Findings) {
    let mut last = String::new();
    for _ in 0..TRIES {
        let request = v1::VerifyImageRequest { read: Some(LINEARIZABLE), image_id: image.to_wire() };
        match client.verify_image(request).await {
            Ok(response) => {
                // A copy without a receipt was only fetched to serve a read, and the node need not keep it.
                let is_good = |copy: &&v1::ImageCopy| copy.receipt && copy.good > 0 && copy.bad + copy.unknown == 0;
                let good = response.copies.iter().filter(is_good).count();
                if response.whole && good >= least {
                    return;
                }
                last = format!("{response:?}");
            }
            Err(error) => last = error.to_string(),
        }
        tokio::time::sleep(PAUSE).await;
    }
    findings.add("copies of images", format!("image {image} has not {least} good copies in time: {last}"));
}
