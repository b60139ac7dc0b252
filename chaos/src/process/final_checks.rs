//! Compares the cluster's final state with the history of the run.

use super::testbed::Testbed;
use crate::checks::plaintext::{PlaintextPattern, search_directory};
use crate::checks::watch::WatchedChanges;
use crate::checks::{FakedSyncPeriod, FinalCheckInput, Findings, final_state};
use crate::workload::history::{Call, Outcome};
use crate::workload::{ImageLedger, PLAINTEXT_MARKER, WorkloadClinic};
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
const COMPARE_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// Everything that the clients did and saw.
pub(super) struct ClientObservations<'a> {
    pub(super) clinic: &'a WorkloadClinic,
    pub(super) calls: &'a [Call],
    pub(super) seed: u64,
    pub(super) image_ledger: ImageLedger,
    pub(super) watcher: WatchedChanges,
    /// Start and end of the range of days in which clients booked.
    pub(super) booking_period: (i64, i64),
    pub(super) faked_syncs: Vec<FakedSyncPeriod>,
}

/// Compares the audit trail, each node's rows and the digests with the responses that clients received.
pub(super) async fn check_final_state(
    testbed: &Testbed,
    observations: ClientObservations<'_>,
    write_lifetime: Duration,
    findings: &mut Findings,
) -> anyhow::Result<()> {
    let ClientObservations { clinic, calls, seed, image_ledger, watcher, booking_period, faked_syncs } = observations;
    if calls.iter().any(|call| call.outcome == Outcome::Unknown) {
        // Let all writes with unknown outcome expire, so that none is applied after the audit trail is read.
        tokio::time::sleep(write_lifetime + Duration::from_secs(1)).await;
    }
    let cluster = &testbed.cluster;
    if let Err(error) = cluster.wait_until_settled().await {
        findings.add_violation("settle", format!("the nodes do not agree after everything was healed: {error}"));
        return Ok(());
    }
    let options = ConnectOptions::default();
    let auditor = Cluster::open(&cluster.context("auditor"), &options).context("cannot open the audit trail")?;
    let client = cluster.connect(&options)?;
    let nodes = cluster.nodes().iter().filter(|node| node.spec().keyed);
    let nodes = nodes.map(|node| (node.name().to_owned(), node.public_address())).collect();
    let holders = cluster.nodes().len();
    let end = FinalCheckInput {
        auditor,
        client,
        nodes,
        clinic,
        calls,
        seed,
        image_ledger,
        holder_count: holders,
        watcher,
        booking_period,
        faked_syncs,
        breaks: Vec::new(),
    };
    let Ok(compared) = tokio::time::timeout(COMPARE_TIMEOUT, final_state::check_final_state(&end, findings)).await
    else {
        findings.add_violation(
            "answers",
            format!("the healed network did not answer everything within {COMPARE_TIMEOUT:?}"),
        );
        return Ok(());
    };
    compared?;
    let digests = cluster.digests().await?;
    let equal = digests.windows(2).all(|pair| {
        (pair[0].applied_index, &pair[0].content, &pair[0].chain, pair[0].rows)
            == (pair[1].applied_index, &pair[1].content, &pair[1].chain, pair[1].rows)
    });
    findings.require(equal && digests.len() == cluster.nodes().len(), "digests", || format!("{digests:?}"));
    Ok(())
}

/// Searches the data and logs of all nodes for plaintext that clients sent. The nodes must be stopped.
pub(super) fn search_plaintext(testbed: &Testbed, findings: &mut Findings) -> anyhow::Result<()> {
    let needle = PlaintextPattern::new(PLAINTEXT_MARKER);
    for node in testbed.cluster.nodes() {
        let (files, bytes) =
            search_directory(node.directory(), &needle).context("cannot search the files of a node")?;
        findings.searched_bytes += bytes;
        for file in files {
            let file = file.strip_prefix(node.directory()).unwrap_or(&file).to_owned();
            findings.add_violation("plaintext", format!("{}: {}", node.name(), file.display()));
        }
    }
    Ok(())
}

/// Checks that no node has logged more than the limit for a run of `seconds`.
pub(super) fn check_log_sizes(testbed: &Testbed, seconds: u64, findings: &mut Findings) -> anyhow::Result<()> {
    for node in testbed.cluster.nodes() {
        let bytes = fs::metadata(node.log_file()).context("a node has no log")?.len();
        findings.require(bytes <= LOG_BYTES_A_SECOND_MAX * seconds, "log", || {
            format!("{}: {bytes} bytes in {seconds} s", node.name())
        });
    }
    Ok(())
}

/// Returns each node's name and the tail of its log file.
pub(super) fn read_log_tails(testbed: &Testbed) -> anyhow::Result<Vec<(String, Vec<u8>)>> {
    let nodes = testbed.cluster.nodes().iter();
    let tails = nodes.map(|node| {
        let mut file = File::open(node.log_file())?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(LOG_BYTES_MAX)))?;
        let mut bytes = Vec::new();
        file.take(LOG_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok((node.name().to_owned(), bytes))
    });
    tails.collect()
}
