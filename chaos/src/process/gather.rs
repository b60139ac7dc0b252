//! Compares the cluster's final state with the history of the run.

use super::site::Site;
use crate::checks::end::{self, FinalCheck};
use crate::checks::needles::{Needle, search as search_files};
use crate::checks::watch::WatchedChanges;
use crate::checks::{FakedSyncPeriod, Findings};
use crate::history::{Call, Outcome};
use crate::workload::{Clinic, ImageLedger, NEEDLE};
use anyhow::Context;
use plantao_client::{Cluster, ConnectOptions};
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::time::Duration;

/// How much of the end of each node's log file is saved.
const LOG_BYTES_MAX: u64 = 1 << 20;
/// Limit on a node's log output under any fault. People must read the log, and this rate is 44 MB per day.
const LOG_BYTES_A_SECOND_MAX: u64 = 512;
/// Timeout of the final comparison, in case a node never returns. A ten-minute run takes less than one minute to compare.
const COMPARED_MAX: Duration = Duration::from_secs(5 * 60);

/// Everything that the clients did and saw.
pub(super) struct ClientRecords<'a> {
    pub(super) clinic: &'a Clinic,
    pub(super) calls: &'a [Call],
    pub(super) seed: u64,
    pub(super) image_ledger: ImageLedger,
    pub(super) screen: WatchedChanges,
    /// Start and end of the range of days in which clients booked.
    pub(super) whole: (i64, i64),
    pub(super) faked_syncs: Vec<FakedSyncPeriod>,
}

/// Compares the audit trail, each node's rows and the digests with the responses that clients received.
pub(super) async fn compare(
    site: &Site,
    gathered: ClientRecords<'_>,
    write_life: Duration,
    findings: &mut Findings,
) -> anyhow::Result<()> {
    let ClientRecords { clinic, calls, seed, image_ledger, screen, whole, faked_syncs } = gathered;
    if calls.iter().any(|call| call.outcome == Outcome::Unknown) {
        // Let all writes with unknown outcome expire, so that none is applied after the audit trail is read.
        tokio::time::sleep(write_life + Duration::from_secs(1)).await;
    }
    let network = &site.network;
    if let Err(error) = network.settle().await {
        findings.add("settle", format!("the nodes do not agree after everything was healed: {error}"));
        return Ok(());
    }
    let options = ConnectOptions::default();
    let auditor = Cluster::open(&network.context("auditor"), &options).context("cannot open the audit trail")?;
    let programs = network.connect(&options)?;
    let nodes = network.nodes().iter().filter(|node| node.spec().keyed);
    let nodes = nodes.map(|node| (node.name().to_owned(), node.public())).collect();
    let holders = network.nodes().len();
    let end = FinalCheck {
        auditor,
        programs,
        nodes,
        clinic,
        calls,
        seed,
        image_ledger,
        holders,
        screen,
        whole,
        faked_syncs,
        breaks: Vec::new(),
    };
    let Ok(compared) = tokio::time::timeout(COMPARED_MAX, end::compare(&end, findings)).await else {
        findings.add("answers", format!("the healed network did not answer everything within {COMPARED_MAX:?}"));
        return Ok(());
    };
    compared?;
    let digests = network.digests().await?;
    let equal = digests.windows(2).all(|pair| {
        (pair[0].applied_index, &pair[0].content, &pair[0].chain, pair[0].rows)
            == (pair[1].applied_index, &pair[1].content, &pair[1].chain, pair[1].rows)
    });
    findings.require(equal && digests.len() == network.nodes().len(), "digests", || format!("{digests:?}"));
    Ok(())
}

/// Searches the data and logs of all nodes for plaintext that clients sent. The nodes must be stopped.
pub(super) fn search(site: &Site, findings: &mut Findings) -> anyhow::Result<()> {
    let needle = Needle::of(NEEDLE);
    for node in site.network.nodes() {
        let (found, bytes) = search_files(node.directory(), &needle).context("cannot search the files of a node")?;
        findings.searched_bytes += bytes;
        for file in found {
            let file = file.strip_prefix(node.directory()).unwrap_or(&file).to_owned();
            findings.add("plaintext", format!("{}: {}", node.name(), file.display()));
        }
    }
    Ok(())
}

/// Checks that no node has logged more than the limit for a run of `seconds`.
pub(super) fn measure_logs(site: &Site, seconds: u64, findings: &mut Findings) -> anyhow::Result<()> {
    for node in site.network.nodes() {
        let bytes = fs::metadata(node.log()).context("a node has no log")?.len();
        findings.require(bytes <= LOG_BYTES_A_SECOND_MAX * seconds, "log", || {
            format!("{}: {bytes} bytes in {seconds} s", node.name())
        });
    }
    Ok(())
}

/// Returns each node's name and the tail of its log file.
pub(super) fn logs(site: &Site) -> anyhow::Result<Vec<(String, Vec<u8>)>> {
    let nodes = site.network.nodes().iter();
    let tails = nodes.map(|node| {
        let mut file = File::open(node.log())?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(LOG_BYTES_MAX)))?;
        let mut bytes = Vec::new();
        file.take(LOG_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok((node.name().to_owned(), bytes))
    });
    tails.collect()
}
