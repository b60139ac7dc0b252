//! An import's access to the cluster. Every write passes [`ImportClient::write`], which announces the import before the first write,
//! and skips all writes in a dry run.
//!
//! If the node rejects a whole batch as invalid, the import sends its writes singly, so that only the faulty one fails.

mod batch_size;
mod batcher;

use super::client::batcher::WriteBatcher;
use super::ledger::{ItemChange, ItemError, ItemOutcome, ItemResult};
use super::{CONCURRENCY, ImportOptions};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt};
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::images::{PutError, embedded_images};
use plantao_client::services::WriteConfirmation;
use plantao_import_read::Fault;
use plantao_net::id::Id;
use plantao_net::time::signed_millis;
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, ItemFinding};
use plantao_text::{Phrase, code, text};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::SystemTime;
use tokio::sync::{OnceCell, Semaphore};

/// This many consecutive unanswered calls end the import: the cluster is gone, and each further line would wait a minute.
const UNANSWERED_MAX: usize = CONCURRENCY;

type WriteResult = Result<WriteConfirmation, Error>;

/// Why the import gave up on the cluster: the message in English, and its error code.
pub(super) type UnreachableReason = (String, Option<u32>);

pub(super) struct ImportClient {
    pub(super) options: ImportOptions,
    // The rights of the caller's role.
    pub(super) may_encaixe: bool,
    pub(super) may_register_places: bool,
    pub(super) own_unit: Option<Id>,

    /// The export is a `plantaod extract` of this cluster, possibly from another of its timelines.
    pub(super) is_own_extract: bool,
    /// The export is the output of `extract`, of any cluster.
    pub(super) is_extract: bool,
    /// The handle for reads.
    pub(super) cluster: Cluster,
    pub(super) read: v1::ReadOptions,
    /// The handle for writes, which tags them with the id of this import.
    writer: Cluster,
    batcher: WriteBatcher,
    /// Bounds the concurrent calls that are not batched.
    calls: Semaphore,
    id: Id,
    exported_ms: i64,
    announced: OnceCell<()>,
    unanswered: AtomicUsize,
    /// Once this is set, no further call is made.
    unreachable_reason: OnceLock<UnreachableReason>,
}

impl ImportClient {
    pub(super) async fn connect(
        cluster: &Cluster,
        options: ImportOptions,
        read: v1::ReadOptions,
        exported_ms: i64,
    ) -> Result<Self, Error> {
        let request = v1::CompareItemsRequest { read: Some(read), ..Default::default() };
        let answer = cluster.compare_items(request).await?;
        let id = Id::new_time_ordered(SystemTime::now()).map_err(Error::Randomness)?;
        let writer = cluster.for_import(id).for_related_files();
        Ok(Self {
            options,
            batcher: WriteBatcher::start(writer.clone()),
            calls: Semaphore::new(CONCURRENCY),
            may_encaixe: answer.may_encaixe,
            may_register_places: answer.may_register_places,
            own_unit: Id::from_wire(&answer.own_unit_id).ok(),
            is_own_extract: false,
            is_extract: false,
            cluster: cluster.clone(),
            read,
            writer,
            id,
            exported_ms,
            announced: OnceCell::new(),
            unanswered: AtomicUsize::new(0),
            unreachable_reason: OnceLock::new(),
        })
    }

    /// Returns why the import has to end, if the cluster has stopped responding.
    pub(super) fn unreachable_reason(&self) -> Option<&UnreachableReason> {
        self.unreachable_reason.get()
    }

    /// Makes a call, unless the cluster has been given up as unreachable.
    pub(super) async fn call_cluster<T>(&self, call: BoxFuture<'_, Result<T, Error>>) -> ItemResult<T> {
        let _turn = self.calls.acquire().await;
        if self.unreachable_reason().is_some() {
            return Err(ItemError::NotTried);
        }
        let answer = call.await;
        self.track_unanswered_calls(answer.as_ref().err());
        Ok(answer?)
    }

    /// Counts consecutive unanswered calls, and gives up on the cluster at the limit or when the session has ended.
    pub(super) fn track_unanswered_calls(&self, error: Option<&Error>) {
        if let Some(error) = error.filter(|error| error.code() == Some(code::NO_SESSION)) {
            self.unreachable_reason.get_or_init(|| (error.to_string(), error.code()));
        }
        let Some(error @ (Error::Unavailable(_) | Error::Unknown { .. })) = error else {
            return self.unanswered.store(0, Ordering::Relaxed);
        };
        if self.unanswered.fetch_add(1, Ordering::Relaxed) + 1 >= UNANSWERED_MAX {
            self.unreachable_reason.get_or_init(|| {
                (text!("client-requests-in-row-had", unanswered_max = UNANSWERED_MAX, error).to_string(), error.code())
            });
        }
    }

    /// Returns the handle for writes, or `None` in a dry run. The first call announces the import.
    pub(super) async fn cluster_for_writes(&self) -> ItemResult<Option<&Cluster>> {
        if self.options.is_dry_run {
            return Ok(None);
        }
        if self.unreachable_reason().is_some() {
            return Err(ItemError::NotTried);
        }
        let announce = async || self.call_cluster(self.note_import(self.import_description())).await.map(drop);
        self.announced.get_or_try_init(announce).await?;
        Ok(Some(&self.writer))
    }

    /// Asks the client library whether the images inside a record or a consent may enter the chart. An extract is not checked,
    /// because it must bring back everything that its cluster held.
    pub(super) async fn check_embedded_images(&self, document: &[u8], patient: &Bytes) -> ItemResult<()> {
        if self.is_extract {
            return Ok(());
        }
        for image in embedded_images(document, &[]) {
            let Some(writer) = self.cluster_for_writes().await? else { break };
            let checked = writer.check_file(&image, Id::from_wire(patient).ok()).await.map_err(PutError::from);
            if let Err(PutError::Call(error)) = &checked {
                self.track_unanswered_calls(Some(error));
            }
            checked?;
        }
        Ok(())
    }

    /// Makes a write. Returns `None` in a dry run.
    pub(super) async fn write<'a>(
        &'a self,
        call: impl FnOnce(&'a Cluster) -> BoxFuture<'a, WriteResult> + Send,
    ) -> ItemResult<Option<WriteConfirmation>> {
        match self.cluster_for_writes().await? {
            Some(writer) => self.call_cluster(call(writer)).await.map(Some),
            None => Ok(None),
        }
    }

    /// As [`Self::write`], in one batch with the writes of other items.
    pub(super) async fn write_batched(&self, write: Write) -> ItemResult<Option<WriteConfirmation>> {
        let Some(writer) = self.cluster_for_writes().await? else { return Ok(None) };
        if let Some(answer) = self.batcher.write(write.clone()).await {
            self.track_unanswered_calls(answer.as_ref().err());
            return Ok(Some(answer?));
        }
        self.call_cluster(writer.write_unbatched(write)).await.map(Some)
    }

    /// Makes the writes in one log entry, all or none. Returns their outcomes, or none in a dry run.
    pub(super) async fn write_atomically(&self, writes: Vec<Write>) -> ItemResult<Vec<WriteResult>> {
        let Some(writer) = self.cluster_for_writes().await? else { return Ok(Vec::new()) };
        let writes = writes.into_iter().map(|write| v1::BatchWrite { write: Some(write) }).collect();
        let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
        self.call_cluster(writer.write_batch(request)).await
    }

    /// Creates an item that the last comparison found absent, in one batch with the writes of other items.
    pub(super) async fn create_batched(&self, write: Write) -> ItemOutcome {
        creation_outcome(self.write_batched(write).await?)
    }

    /// Turns a refusal into "unchanged" if a concurrent import has made the same write.
    pub(super) async fn ignore_concurrent_duplicate(&self, outcome: ItemOutcome, query: &v1::ItemQuery) -> ItemOutcome {
        if matches!(outcome, Err(ItemError::Call(Error::Refused(_)))) {
            let finding = self.compare_item(query.clone()).await?;
            if finding.exists && finding.is_same {
                return Ok(ItemChange::Unchanged);
            }
        }
        outcome
    }

    /// Compares items with the cluster, and returns one finding per query, in the same order.
    pub(super) async fn compare_items(&self, queries: Vec<v1::ItemQuery>) -> Result<Vec<ItemFinding>, Error> {
        let mut findings = Vec::with_capacity(queries.len());
        for items in queries.chunks(COMPARED_MAX) {
            let source = self.options.source.clone().unwrap_or_default();
            let request = v1::CompareItemsRequest { read: Some(self.read), source, items: items.to_vec() };
            findings.extend(self.cluster.compare_items(request).await?.findings);
        }
        if findings.len() != queries.len() {
            return Err(Error::Protocol(Phrase("client-answer-not-one-result").local()));
        }
        // Nothing says which of two timelines has the newer version, so the cluster's version stays.
        findings.iter_mut().for_each(|finding| finding.is_changed_by_staff |= self.is_own_extract && finding.exists);
        Ok(findings)
    }

    pub(super) async fn compare_item(&self, query: v1::ItemQuery) -> ItemResult<ItemFinding> {
        Ok(self.call_cluster(Box::pin(self.compare_items(vec![query]))).await?.swap_remove(0))
    }

    /// Returns the ids that the cluster derives from labels with its secret key. They reveal nothing about the labels.
    pub(super) async fn keyed_ids_for_labels(&self, labels: &[String]) -> Result<Vec<Id>, Error> {
        self.cluster.patient_ids_for_labels(labels, self.read).await
    }

    pub(super) async fn secret_id(&self, label: String) -> ItemResult<Id> {
        Ok(self.call_cluster(Box::pin(self.keyed_ids_for_labels(&[label]))).await?.swap_remove(0))
    }

    /// Reads a version of a patient, where 0 is the current version. The read is audited.
    pub(super) async fn read_patient(&self, id: Id, version: u32) -> ItemResult<v1::Patient> {
        let request = v1::GetPatientRequest { read: Some(self.read), patient_id: id.to_wire(), version };
        let patient = self.call_cluster(self.cluster.get_patient(request)).await?.patient;
        Ok(patient.ok_or(Error::Protocol(Phrase("client-patient-missing-in-answer").local()))?)
    }

    /// Reads the document of a version of a record, where 0 is the current version.
    pub(super) async fn read_record(&self, id: &Bytes, version: u32) -> ItemResult<Bytes> {
        let request = v1::GetRecordRequest { read: Some(self.read), record_id: id.clone(), version };
        Ok(self.call_cluster(self.cluster.get_record(request)).await?.document)
    }

    pub(super) async fn read_consent(&self, id: &Bytes) -> ItemResult<v1::Consent> {
        let request = v1::GetConsentRequest { read: Some(self.read), consent_id: id.clone() };
        Ok(self.call_cluster(self.cluster.get_consent(request)).await?.consent.unwrap_or_default())
    }

    pub(super) async fn main_registration(&self, id: Id) -> ItemResult<Id> {
        Ok(Id::from_wire(&self.read_patient(id, 0).await?.merged_into_id).unwrap_or(id))
    }

    /// Whether an item that differs from the source's may be replaced.
    pub(super) fn check_update_allowed(&self, finding: &ItemFinding, fields: Vec<&'static str>) -> ItemResult<()> {
        if !self.options.is_update && !self.is_own_extract {
            Err(ItemError::Different(fields))
        } else if finding.is_changed_by_staff {
            Err(ItemError::conflict(Fault::ChangedByStaff, &finding.id))
        } else {
            Ok(())
        }
    }

    /// Whether the source has a name, and an import under that name wrote the item. Unnamed sources do not count as one source.
    pub(super) fn is_written_by_named_source(&self, is_of_source: bool) -> bool {
        is_of_source && self.options.source.is_some()
    }

    /// Retracts an item, and returns the id of its successor.
    pub(super) async fn retract_item(&self, query: &v1::ItemQuery, finding: &ItemFinding) -> ItemResult<Bytes> {
        let (id, reason) = (finding.id.clone(), REASON_CORRECTED.to_owned());
        let request =
            v1::RetractItemRequest { header: None, kind: query.kind, id, seen_version: finding.version, reason };
        self.write(|cluster| cluster.retract_item(request)).await?;
        Ok(self.compare_item(query.clone()).await?.id)
    }

    /// Notes that the label of `finding` leads to `read_patient`, unless the cluster already knows that.
    pub(super) async fn link_label(&self, finding: &ItemFinding, patient: Id) -> ItemResult<()> {
        let import_id = self.id.to_wire();
        let label_id = finding.id.clone();
        let patient_id = patient.to_wire();
        if label_id != patient_id && !finding.noted_patient_ids.contains(&patient_id) {
            let request = v1::NoteLabelRequest { header: None, import_id, label_id, patient_id };
            self.write(|cluster| cluster.note_label(request)).await?;
        }
        Ok(())
    }

    /// Records in this cluster the sources from which the extracted cluster had got the imported items.
    pub(super) async fn record_origins(&self, request: v1::NoteOriginsRequest) -> ItemResult<()> {
        if self.cluster_for_writes().await?.is_some() {
            let request = v1::NoteOriginsRequest { import_id: self.id.to_wire(), ..request };
            self.call_cluster(self.cluster.note_origins(request)).await?;
        }
        Ok(())
    }

    /// Stores held items in the cluster, for a person to decide.
    pub(super) async fn store_held_items(&self, items: Vec<v1::HeldItem>) -> Result<(), Error> {
        match self.cluster_for_writes().await {
            Ok(Some(_)) => {
                self.cluster.hold_items(v1::HoldItemsRequest { import_id: self.id.to_wire(), items }).await.map(drop)
            }
            Err(ItemError::Call(error)) => Err(error),
            // If the cluster is unreachable, the import ends anyway.
            Ok(None) | Err(_) => Ok(()),
        }
    }

    /// Records the import's end, if it wrote something or a regular source needs a sign of life. Returns the id for an undo.
    pub(super) async fn finish(&self, is_finished: bool, problems: u64) -> Result<Option<Id>, Error> {
        let ImportOptions { source, is_update, is_dry_run, every, .. } = &self.options;
        let has_written = self.announced.initialized();
        let is_watched = source.is_some() && (*is_update || every.is_some());
        if !is_dry_run && self.unreachable_reason().is_none() && (has_written || is_watched) {
            self.note_import(v1::Import { is_finished, problems, ..self.import_description() }).await?;
        }
        Ok(has_written.then_some(self.id))
    }

    fn import_description(&self) -> v1::Import {
        v1::Import {
            id: self.id.to_wire(),
            source: self.options.source.clone().unwrap_or_default(),
            is_update: self.options.is_update,
            exported_ms: self.exported_ms,
            every_ms: self.options.every.map(signed_millis),
            ..Default::default()
        }
    }

    fn note_import(&self, import: v1::Import) -> BoxFuture<'_, WriteResult> {
        self.cluster.note_import(v1::NoteImportRequest { header: None, import: Some(import) })
    }
}

/// Returns the outcome of the write of an item that the last comparison found absent.
pub(super) fn creation_outcome(written: Option<WriteConfirmation>) -> ItemOutcome {
    match written {
        Some(written) if written.changed => Ok(ItemChange::New),
        Some(written) if written.kept_content == v1::KeptContent::Different => Err(ItemError::Different(Vec::new())),
        Some(_) => Ok(ItemChange::Unchanged),
        None => Ok(ItemChange::New),
    }
}

/// The reason that staff read in the history of an item.
pub(super) const REASON_CORRECTED: &str = "Corrigido no programa de origem (importação)";

/// Refuses a document that is the stored one with a piece missing. Used for the last row of a file without a line end: a
/// truncated export must not turn "100 mg. Não usar AAS." into "100".
pub(super) fn check_not_truncated(ours: &[u8], stored: &[u8]) -> Result<(), Fault> {
    let front = ours.iter().zip(stored).take_while(|(ours, stored)| ours == stored).count();
    let is_cut = ours.len() < stored.len() && stored.ends_with(&ours[front..]);
    if is_cut { Err(Fault::Truncated) } else { Ok(()) }
}

pub(super) fn item_query(kind: v1::ItemKind, id: Bytes) -> v1::ItemQuery {
    v1::ItemQuery { kind: kind.into(), id, ..Default::default() }
}

pub(super) fn parse_id(wire: &[u8]) -> Result<Id, Error> {
    Id::from_wire(wire).map_err(|_| Error::Protocol(Phrase("cli-id-wrong-length").local()))
}

/// Runs `width` of the jobs at a time. The results keep the order of the jobs.
pub(super) async fn run_concurrently<T>(jobs: Vec<BoxFuture<'_, T>>, width: usize) -> Vec<T> {
    let mut results = Vec::with_capacity(jobs.len());
    let mut running = FuturesUnordered::new();
    for (position, job) in jobs.into_iter().enumerate() {
        if running.len() >= width {
            results.extend(running.next().await);
        }
        running.push(async move { (position, job.await) });
    }
    results.extend(running.collect::<Vec<_>>().await);
    results.sort_by_key(|(position, _)| *position);
    results.into_iter().map(|(_, result)| result).collect()
}

pub(super) fn patient_query(id: Id) -> v1::ItemQuery {
    item_query(v1::ItemKind::Patient, id.to_wire())
}
