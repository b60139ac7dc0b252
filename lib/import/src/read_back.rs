//! Reads imported records, consents and files back, and compares them with the source by SHA-256. A dry run finds their ids.

use super::client::{ImportClient, run_concurrently};
use super::ledger::{ItemError, ItemResult, OutcomeLedger, Tally};
use super::{CONCURRENCY, ImportError, ImportOptions, ImportRun, Importer, Issue, IssueKind, OnProgress};
use crate::batches::PhaseResult;
use crate::report::push_limited;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::images::ReadError;
use plantao_import_read::{Export, ExportPosition, Phase};
use plantao_net::id::Id;
use plantao_net::time::millis;
use plantao_proto::public::v1::{self, ItemFinding};
use plantao_text::{Phrase, code};
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

/// The number of files that are read concurrently.
const FILES_AT_ONCE: usize = 4;
/// Limit on the versions of a record that are tried: the newest ones, then the first. Staff may have amended it since the import.
const VERSIONS_MAX: usize = 16;

/// The result of a read-back.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ReadBackReport {
    /// The number of documents in the files, including consents. Lines that an import skips are not counted.
    pub expected: u64,
    /// Documents that were read and are bit-identical.
    pub identical: u64,
    /// The identical documents that are consents.
    pub consents: u64,
    /// Documents that were read and differ.
    pub different: u64,
    /// Documents that the node does not have.
    pub missing: u64,
    /// Reads that got no response.
    pub failed: u64,
    /// Lines that an import skips.
    pub skipped: u64,
    /// Bytes of the identical documents.
    pub bytes: u64,
    /// The first [`crate::ISSUES_MAX`] issues.
    pub issues: Vec<Issue>,
    /// The duration of the read-back.
    pub elapsed_ms: u64,
}

impl ReadBackReport {
    /// Whether there was at least one document, and all were bit-identical.
    pub fn all_identical(&self) -> bool {
        self.expected > 0 && self.identical == self.expected
    }

    fn count_result(&mut self, file: &str, item: &ExpectedItem, is_identical: ItemResult<bool>) {
        let line = item.position.line.into();
        match is_identical {
            Ok(true) => {
                self.identical += 1;
                self.consents += u64::from(item.kind == Tally::Consent);
                self.bytes += item.bytes;
            }
            Ok(false) => {
                self.different += 1;
                let why = "the node has other content than the file";
                let issue = Issue::new(file, line, IssueKind::Failed, why, "compare the two");
                let other = Some(item.id.to_string());
                push_limited(&mut self.issues, Issue { code: Some(code::CONTENT_DIFFERS), other, ..issue });
            }
            Err(ItemError::Call(error)) => {
                *if matches!(error, Error::NotFound(_)) { &mut self.missing } else { &mut self.failed } += 1;
                push_limited(&mut self.issues, Issue::from_call_error(file, line, &error));
            }
            Err(_) => self.failed += 1,
        }
    }
}

/// An object that the cluster should have.
pub(super) struct ExpectedItem {
    kind: Tally,
    position: ExportPosition,
    id: Id,
    /// The current version, or 0 if the node does not say.
    version: u32,
    sha256: [u8; 32],
    bytes: u64,
}

impl ExpectedItem {
    pub(super) fn from_finding(
        kind: Tally,
        position: ExportPosition,
        finding: &ItemFinding,
        sha256: &[u8],
        bytes: u64,
    ) -> Option<Self> {
        let id = Id::from_wire(&finding.id).ok()?;
        let sha256 = sha256.try_into().ok()?;
        Some(Self { kind, position, id, version: finding.version, sha256, bytes })
    }

    async fn is_identical(&self, client: &ImportClient) -> Result<bool, Error> {
        let cluster = &client.cluster;
        let read = Some(client.read);
        let id = self.id.to_wire();
        let fits = |document: &[u8]| Sha256::digest(document)[..] == self.sha256;
        match self.kind {
            Tally::Record => {
                for version in (2..=self.version).rev().take(VERSIONS_MAX).chain([1]) {
                    let request = v1::GetRecordRequest { read, record_id: id.clone(), version };
                    if fits(&cluster.get_record(request).await?.document) {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Tally::Consent => {
                let consent = cluster.get_consent(v1::GetConsentRequest { read, consent_id: id }).await?.consent;
                Ok(consent.is_some_and(|consent| fits(&consent.document)))
            }
            _ => {
                let mut hasher = Sha256::new();
                let hash = |piece: bytes::Bytes| {
                    hasher.update(&piece);
                    Ok(())
                };
                let variant = v1::ImageVariant::Original.into();
                let request = v1::ReadImageRequest { read, image_id: id, variant, ..Default::default() };
                match cluster.read_image(request, hash).await {
                    Ok(_) => Ok(hasher.finalize()[..] == self.sha256),
                    Err(ReadError::OtherDigest | ReadError::Sink(_)) => Ok(false),
                    Err(ReadError::Call(error)) => Err(error),
                }
            }
        }
    }
}

impl Importer {
    /// Reads back every record and consent of an export, and then every file. Create the importer with [`Cluster::only`] for the
    /// node to verify, and with the options of the import. Each read is audited like any other.
    ///
    /// # Errors
    /// Only if the read-back cannot begin. Missing and different items are in the reports.
    pub fn read_back<'a>(
        &'a self,
        export: Arc<Export>,
        read: v1::ReadOptions,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<[ReadBackReport; 2], ImportError>> {
        Box::pin(async move {
            let records = self.read_back_phase(Arc::clone(&export), Phase::Records, read, on_progress).await?;
            Ok([records, self.read_back_phase(export, Phase::Images, read, on_progress).await?])
        })
    }

    async fn read_back_phase(
        &self,
        export: Arc<Export>,
        phase: Phase,
        read: v1::ReadOptions,
        on_progress: OnProgress<'_>,
    ) -> Result<ReadBackReport, ImportError> {
        let started = Instant::now();
        let mut report = ReadBackReport::default();
        if export.entry_count(phase) == 0 {
            return Ok(report);
        }
        let options = ImportOptions { is_dry_run: true, ..self.options.clone() };
        let client = match ImportClient::connect(&self.cluster, options, read, 0).await {
            Ok(client) => client,
            Err(error) => {
                let issues = vec![Issue::from_call_error(phase.standard_file_name(), 0, &error)];
                return Ok(ReadBackReport { failed: 1, issues, ..report });
            }
        };
        let mut run = ImportRun::new(&client, Arc::clone(&export), OutcomeLedger::new(Arc::clone(&export), &|_| {}));
        if let Err(halt) = Box::pin(run.collect_expected_items(phase)).await {
            run.report_halt(halt)?;
        }
        if let Some(why) = run.ledger.report.stopped.take() {
            report.failed += 1;
            let issue =
                Issue::new(phase.standard_file_name(), 0, IssueKind::Failed, why, Phrase("store-try-again").local());
            push_limited(&mut report.issues, Issue { code: run.ledger.report.stopped_code, ..issue });
        }
        let expected = run.expected.take().unwrap_or_default();
        report.expected = expected.len() as u64 + report.failed;
        report.skipped = export.entry_count(phase).saturating_sub(report.expected);
        let mut ledger = OutcomeLedger::new(export, on_progress);
        ledger.begin_phase(phase);
        let width = if phase == Phase::Images { FILES_AT_ONCE } else { CONCURRENCY };
        for batch in expected.chunks(width * 8) {
            let jobs =
                batch.iter().map(|item| client.call_cluster(item.is_identical(&client).boxed()).boxed()).collect();
            for (item, answer) in batch.iter().zip(run_concurrently(jobs, width).await) {
                report.count_result(ledger.file_name(item.position), item, answer);
            }
            ledger.advance_progress(batch.len());
        }
        ledger.advance_progress(usize::try_from(report.skipped).unwrap_or(0));
        report.elapsed_ms = millis(started.elapsed());
        Ok(report)
    }
}

impl ImportRun<'_> {
    async fn collect_expected_items(&mut self, phase: Phase) -> PhaseResult<()> {
        self.expected = Some(Vec::new());
        self.import_directory_and_patients().await?;
        if phase == Phase::Images { self.import_attachments().await } else { self.import_records().await }
    }
}

/// Reads every record and consent of `directory` back: see [`Importer::read_back`].
///
/// # Errors
/// Only if the read-back cannot begin.
pub async fn read_back(
    cluster: &Cluster,
    directory: &Path,
    read: v1::ReadOptions,
    on_progress: OnProgress<'_>,
) -> Result<ReadBackReport, ImportError> {
    read_back_directory(cluster, directory, Phase::Records, read, on_progress).await
}

/// Like [`read_back`], for images and documents.
///
/// # Errors
/// Only if the read-back cannot begin.
pub async fn read_back_images(
    cluster: &Cluster,
    directory: &Path,
    read: v1::ReadOptions,
    on_progress: OnProgress<'_>,
) -> Result<ReadBackReport, ImportError> {
    read_back_directory(cluster, directory, Phase::Images, read, on_progress).await
}

fn read_back_directory<'a>(
    cluster: &'a Cluster,
    directory: &'a Path,
    phase: Phase,
    read: v1::ReadOptions,
    on_progress: OnProgress<'a>,
) -> BoxFuture<'a, Result<ReadBackReport, ImportError>> {
    Box::pin(async move {
        let export = super::open_export(directory, Default::default()).await?;
        Importer::new(cluster).read_back_phase(export, phase, read, on_progress).await
    })
}
