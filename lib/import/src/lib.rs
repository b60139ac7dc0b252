//! Imports the exports of other software. `plantao-import-read` reads the files. This crate identifies the patients, asks the
//! cluster what it has, and writes the rest. A bad line is reported and skipped, and no file can stop the other lines.
//!
//! ```text
//! units ─► professionals ─► rooms ─► patients ─► records, consents ─► bookings ─► merges ─► images, documents
//!
//! each batch of a phase:   whose is it? ─► its id ─► CompareItems ─┬► absent ──────────────────► write
//!                                                                  ├► the same ────────────────► nothing
//!                                                                  ├► differs, with an update ─► write, unless staff changed it
//!                                                                  └► differs ─────────────────► report
//! ```
//! Ids derive from the source, so a second import finds everything again. A dry run is the same code without the writes.
//!
//! Two sources may both have a patient 1, so an id alone never identifies a patient. An item whose patient or meaning is in doubt
//! is held until the user decides. `matching::identity` has the rules, and `holds` puts warnings on the charts.
//! Items of an erased patient are only counted.

mod batches;
mod client;
mod conflict_check;
mod extract;
mod holds;
mod item_ids;
mod labels;
mod ledger;
mod lost_titles;
mod matching;
mod own_items;
mod phases;
mod read_back;
mod report;
mod run;
mod source;
mod stored_in_doubt;
mod undo;

pub use conflict_check::{ConflictReport, submit_conflicting_bookings, submit_conflicting_for_source};
pub use extract::carried::{CLUSTER_LABEL, possible_patient_labels};
pub use extract::lines::{ExtractedHeldRecord, ExtractedStateLine};
pub use labels::{content_digest, label_by_content};
pub use matching::identity::{SharedIdentifier, is_other_person, is_same_person};
pub use phases::bookings::state_for_status as booking_state;
pub use phases::consents::purpose_to_wire as wire_purpose;
pub use read_back::{ReadBackReport, read_back, read_back_images};
pub use report::{
    DoubtfulStoredItem, FileReport, HeldPatient, ISSUES_MAX, ImportReport, Issue, IssueCause, IssueKind, ItemCounts,
    PersonDetails, ProbableDuplicate, RefusedRow,
};
pub use undo::{UndoMode, undo_import};

use client::ImportClient;
use futures_util::future::BoxFuture;
use holds::HeldItems;
use item_ids::AssignedIds;
use labels::SourceLabels;
use ledger::OutcomeLedger;
use matching::chart_lookup::SeenPhones;
use matching::decisions::PatientDecisions;
use matching::patient_index::PatientIndex;
use matching::possible_names::NameColumnCache;
use matching::unlisted::ClusterPatientCache;
use phases::bookings::missing::AgendaCoverage;
use phases::consents::Objections;
use phases::directory::ClinicDirectory;
use phases::directory::inactive::InactiveEntry;
use phases::merges::SourceMerges;
use plantao_client::connect::Cluster;
use plantao_fhir::zone::SourceZone;
use plantao_import_read::{Corrections, Export, ExportPosition, OpenError, Phase};
use plantao_net::id::Id;
use plantao_proto::limits;
use plantao_text::{Phrase, text};
use read_back::ExpectedItem;
use source::history::SourceHistory;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The maximum number of concurrent requests.
pub const CONCURRENCY: usize = 64;
/// The number of items in progress at a time: enough to fill the batches in flight, and the next batch.
const ITEMS_AT_ONCE: usize = 256;

const _: () = assert!(plantao_import_read::DOCUMENT_BYTES_MAX == limits::DOCUMENT_BYTES_MAX);
const _: () = assert!(plantao_import_read::APPOINTMENT_DOCUMENT_BYTES_MAX == limits::APPOINTMENT_DOCUMENT_BYTES_MAX);

/// The progress of an import.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ImportProgress {
    /// The current phase.
    pub phase: Phase,
    /// The number of finished entries in this phase.
    pub done: u64,
    /// The total number of entries in this phase.
    pub total: u64,
    /// Entries per second, since the phase began.
    pub rate: f64,
}

/// Called at the beginning of each phase, and after each batch of entries; must be quick.
pub type OnProgress<'a> = &'a (dyn Fn(ImportProgress) + Send + Sync);

/// Why an import could not begin. Later problems are in its report.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// A path does not exist, or cannot be opened.
    #[error("{}", text!("system-cannot-read", path))]
    Directory {
        /// The failing path.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        source: io::Error,
    },
    /// There is no file, or none that could hold a clinic's data.
    #[error("{}", text!("client-import-nothing-there", path))]
    NothingThere {
        /// The path that was searched.
        path: PathBuf,
    },
    /// The folders hold more files than one import takes.
    #[error("{}", text!("client-import-too-many-files", max))]
    TooManyFiles {
        /// The limit.
        max: u64,
    },
    /// [`ImportOptions::unit`] is neither in the cluster nor in the files.
    #[error("{}", Phrase("client-import-unknown-unit"))]
    UnknownUnit {
        /// The short names of the cluster's units.
        known: Vec<String>,
    },
    /// [`ImportOptions::allows_encaixes`] needs a right that this identity lacks.
    #[error("{}", Phrase("client-import-no-right-to-encaixe"))]
    NoRightToEncaixe,
}

impl From<OpenError> for ImportError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Path { path, source } => Self::Directory { path, source },
            OpenError::TooManyFiles { max } => Self::TooManyFiles { max: max as u64 },
        }
    }
}

/// The user's decision about a held patient.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PatientDecision {
    /// The source's patient is the same person as the cluster's patient.
    SamePerson,
    /// The source's patient needs a chart of their own.
    OtherPerson,
}

/// How an update treats future bookings that the source imported earlier and that its export lacks.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub enum MissingBookingPolicy {
    /// Report each as an issue.
    #[default]
    Report,
    /// Cancel them, because the source has deleted them.
    Cancel,
    /// Keep them, because the export is only a part of the agenda.
    Keep,
}

/// The options of an import.
#[derive(Clone, Debug, Default)]
pub struct ImportOptions {
    /// The source's name, which keeps its ids apart from those of other sources. UUIDs are unaffected. Every import of one source
    /// needs the same name.
    pub source: Option<String>,
    /// The unit for items that name none of the cluster's units, given by its short name, its name or its id.
    pub unit: Option<String>,
    /// Overrides the units' zones for times without an offset.
    pub zone: Option<SourceZone>,
    /// Write nothing, and report what would happen.
    pub is_dry_run: bool,
    /// Apply what the source changed, unless staff changed it too.
    pub is_update: bool,
    /// A booking that overlaps only bookings of this source becomes an *encaixe*.
    pub allows_encaixes: bool,
    /// The source is expected again within this time. Zero ends the expectation.
    pub every: Option<Duration>,
    /// Decisions about held patients, keyed by [`HeldPatient::key`] or by the patient's id in the source.
    pub decisions: BTreeMap<String, PatientDecision>,
    /// The user has checked the export, so it may be older than the last one, lack a table, or end without a line end.
    pub trusts_export: bool,
    /// How to treat missing bookings. Applies only to an update of a named source.
    pub missing: MissingBookingPolicy,
}

/// Imports into one cluster.
#[derive(Clone, Debug)]
pub struct Importer {
    cluster: Cluster,
    options: ImportOptions,
}

impl Importer {
    /// Creates an importer for `cluster`, with the longest allowed write lifetime, so that an import outlasts a failover.
    pub fn new(cluster: &Cluster) -> Self {
        let mut policy = cluster.policy().clone();
        policy.write_lifetime = policy.write_lifetime.max(Duration::from_secs(120));
        Self { cluster: cluster.with_policy(policy), options: ImportOptions::default() }
    }

    /// Replaces all options.
    #[must_use]
    pub fn with_options(self, options: ImportOptions) -> Self {
        Self { options, ..self }
    }

    /// Returns the corrections from this source's earlier imports. Open an export with them: see [`Corrections::layer_over`].
    ///
    /// # Errors
    /// The cluster does not respond. An import without the corrections could misread a table.
    pub fn remembered_corrections(&self) -> BoxFuture<'_, Result<Corrections, plantao_client::error::Error>> {
        Box::pin(source::history::fetch_corrections(&self.cluster, &self.options))
    }

    /// Imports a folder, a file or an archive.
    ///
    /// # Errors
    /// Only if the import cannot begin. Bad lines, refusals and an unreachable cluster are in the report.
    pub fn run<'a>(
        &'a self,
        path: &'a Path,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
        Box::pin(async move {
            let corrections = match self.remembered_corrections().await {
                Ok(earlier) => Corrections::default().layer_over(earlier),
                Err(error) => return Ok(ImportReport::for_unreachable(&self.options, &error)),
            };
            match self.run_export(open_export(path, corrections).await?, on_progress).await {
                Err(ImportError::NothingThere { .. }) => Err(ImportError::NothingThere { path: path.to_owned() }),
                result => result,
            }
        })
    }

    /// Like [`Self::run`], for an export that the caller has opened.
    ///
    /// # Errors
    /// The same as for `run`, but the path of [`ImportError::NothingThere`] is empty.
    pub fn run_export<'a>(
        &'a self,
        export: Arc<Export>,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
        Box::pin(run::run_import(&self.cluster, &self.options, export, on_progress))
    }
}

/// The state of one import. Each module adds its steps as methods, and `run` calls them in order.
struct ImportRun<'a> {
    client: &'a ImportClient,
    export: Arc<Export>,
    ledger: OutcomeLedger<'a>,
    labels: SourceLabels,
    directory: ClinicDirectory,
    patient_index: PatientIndex,
    cluster_patients: ClusterPatientCache,
    possible_names: NameColumnCache,
    seen_phones: SeenPhones,
    decisions: PatientDecisions,
    holds: HeldItems,
    history: SourceHistory,
    coverage: AgendaCoverage,
    assigned_ids: AssignedIds,
    objections: Objections,
    merges: SourceMerges,
    inactive: Vec<(ExportPosition, InactiveEntry)>,
    /// The extract's ids of files that must get the ids which an import of their source would give them in this cluster.
    known_by_content: HashSet<Id>,
    file_resources: HashMap<Id, bytes::Bytes>,
    /// Set for a read-back, in which records, consents and files are only collected here and not written.
    expected: Option<Vec<ExpectedItem>>,
}

async fn open_export(path: &Path, corrections: Corrections) -> Result<Arc<Export>, ImportError> {
    let paths = [path.to_owned()];
    let options = plantao_import_read::ExportOptions { corrections, ..plantao_import_read::ExportOptions::default() };
    let opened = tokio::task::spawn_blocking(move || Export::open(&paths, options, &|_| {})).await;
    let export =
        opened.map_err(|error| ImportError::Directory { path: path.to_owned(), source: io::Error::other(error) })??;
    Ok(Arc::new(export))
}
