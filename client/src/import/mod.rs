//! Imports what other software exported. [`intake`] reads the files; this module decides who is who, asks the network what it
//! has, and writes the rest. A bad line is reported and passed over. Nothing that a file holds can stop the other lines.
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
//! Two sources may both have a patient 1, so an id alone never says who somebody is. What belongs to a patient in doubt is held
//! back until a person decides, and so is what may mean something else. `identity` has the rule, and `holds` tells the charts.
//! What belongs to an erased patient is only counted.

mod arrival;
mod attachments;
mod blocks;
mod bookings;
mod carried;
mod charts;
mod conflicting;
mod consents;
mod decisions;
mod directory;
mod exchange;
mod gather;
mod holds;
mod identify;
mod identity;
mod inactive;
mod labels;
mod ledger;
mod lost_columns;
mod memory;
mod merges;
mod names;
mod network;
mod newcomers;
mod overlaps;
mod own;
mod pace;
mod patients;
mod places;
mod possible_names;
mod record;
mod records;
mod removed;
mod report;
mod roster;
mod run;
mod shortfalls;
mod stored;
mod strangers;
mod titles;
mod undo;
mod vanished;
mod verify;
mod zone;

pub use bookings::state as booking_state;
pub use carried::{Carried, CarriedRecord, NETWORK_LABEL, content_digest, label_by_content, possible_labels};
pub use conflicting::{ConflictReport, submit_conflicting, submit_conflicting_of};
pub use consents::wire as wire_purpose;
pub use identity::{SharedKey, is_other_person, is_same_person};
pub use intake::{Fault, LINE_BYTES_MAX, PURPOSE_SYSTEM, Phase, guard_cell, is_cpf_system, is_fhir_id};
pub use plantao_client_core::essence::essence;
pub use plantao_client_intake as intake;
pub use report::{
    Cause, FileReport, HeldPatient, ISSUES_MAX, ImportReport, Issue, IssueKind, Person, ProbableDuplicate, RefusedRow,
    StoredInDoubt, Tally,
};
pub use undo::{UndoMode, undo_import};
pub use verify::{ReadBackReport, read_back, read_back_images, read_back_images_of, read_back_of};
pub use zone::Zone;

use crate::connect::Cluster;
use futures_util::future::BoxFuture;
use intake::{Corrections, Export, OpenError};
use plantao_message::{Phrase, text};
use plantao_proto::limits;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Requests at a time.
pub const CONCURRENCY: usize = 64;
/// Items that are worked on at a time: enough to fill the batches that are under way, and the next one.
const ITEMS_AT_ONCE: usize = 256;

const _: () = assert!(intake::DOCUMENT_BYTES_MAX == limits::DOCUMENT_BYTES_MAX);
const _: () = assert!(intake::APPOINTMENT_DOCUMENT_BYTES_MAX == limits::APPOINTMENT_DOCUMENT_BYTES_MAX);

/// How far it is.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Progress {
    /// Of what.
    pub phase: Phase,
    /// Entries done with.
    pub done: u64,
    /// Entries of this phase.
    pub total: u64,
    /// Entries a second, since the phase began.
    pub rate: f64,
}

/// Called at the beginning of each phase, and after each batch of entries; must be quick.
pub type OnProgress<'a> = &'a (dyn Fn(Progress) + Send + Sync);

/// Why an import could not begin. What goes wrong later is in its report.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// A path is not there, or cannot be opened.
    #[error("{}", text!("system-cannot-read", path))]
    Directory {
        /// Where.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// There is no file, or none that could hold a clinic's data.
    #[error("{}", text!("client-import-nothing-there", path))]
    NothingThere {
        /// Where.
        path: PathBuf,
    },
    /// The folders hold more files than one import takes.
    #[error("{}", text!("client-import-too-many-files", max))]
    TooManyFiles {
        /// The limit.
        max: u64,
    },
    /// [`ImportOptions::unit`] is neither in the network nor in the files.
    #[error("{}", Phrase("client-import-unknown-unit"))]
    UnknownUnit {
        /// The short names of the network's units.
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

/// What a person says about a patient who was held back.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Decision {
    /// The network's patient is this one.
    SamePerson,
    /// The source's patient needs a chart of their own.
    OtherPerson,
}

/// What an update does with coming bookings that the source has brought before, and lacks now.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub enum MissingBookings {
    /// Each is an issue.
    #[default]
    Report,
    /// The source has deleted them.
    Cancel,
    /// The export is only a part of the agenda.
    Keep,
}

/// How to import.
#[derive(Clone, Debug, Default)]
pub struct ImportOptions {
    /// The source's name keeps its ids apart from those of others. A UUID stays what it is. Every import of one source needs
    /// the same name.
    pub source: Option<String>,
    /// The unit of everything that names none of the network's: its short name, its name or its id.
    pub unit: Option<String>,
    /// Overrules the zones of the units for times without an offset.
    pub zone: Option<Zone>,
    /// Write nothing, and report what would happen.
    pub is_dry_run: bool,
    /// Apply what the source changed, unless staff changed it too.
    pub is_update: bool,
    /// A booking that overlaps only bookings of this source becomes an *encaixe*.
    pub allows_encaixes: bool,
    /// The source is expected again within this time. Zero ends the expectation.
    pub every: Option<Duration>,
    /// By [`HeldPatient::key`], or by the patient's id in the source.
    pub decisions: BTreeMap<String, Decision>,
    /// A person has checked the export: it may be older than the last one, lack a table, or end without a line end.
    pub trusts_export: bool,
    /// Only for an update of a named source.
    pub missing: MissingBookings,
}

/// Imports into one cluster.
#[derive(Clone, Debug)]
pub struct Importer {
    cluster: Cluster,
    options: ImportOptions,
}

impl Importer {
    /// For `cluster`, with the longest patience that a write may have: an import outlasts a failover.
    pub fn new(cluster: &Cluster) -> Self {
        let mut policy = cluster.policy().clone();
        policy.write_lifetime = policy.write_lifetime.max(Duration::from_secs(120));
        Self { cluster: cluster.with_policy(policy), options: ImportOptions::default() }
    }

    /// Replaces all options.
    #[must_use]
    pub fn with(self, options: ImportOptions) -> Self {
        Self { options, ..self }
    }

    /// Sets [`ImportOptions::source`].
    #[must_use]
    pub fn of_source(mut self, name: Option<String>) -> Self {
        self.options.source = name;
        self
    }

    /// What people have said about the tables of this source before. Open an export with them: see [`Corrections::over`].
    ///
    /// # Errors
    /// The network does not answer. An import without them could misread a table.
    pub fn remembered_corrections(&self) -> BoxFuture<'_, Result<Corrections, crate::error::Error>> {
        Box::pin(memory::corrections(&self.cluster, &self.options))
    }

    /// Imports a folder, a file or an archive.
    ///
    /// # Errors
    /// Only when there is nothing to begin with; bad lines, refusals and a lost cluster are in the report.
    pub fn run<'a>(
        &'a self,
        path: &'a Path,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
        Box::pin(async move {
            let corrections = match self.remembered_corrections().await {
                Ok(earlier) => Corrections::default().over(earlier),
                Err(error) => return Ok(ImportReport::not_begun(&self.options, &error)),
            };
            self.run_export(open_with(path, corrections).await?, on_progress).await.map_err(|error| match error {
                ImportError::NothingThere { .. } => ImportError::NothingThere { path: path.to_owned() },
                error => error,
            })
        })
    }

    /// As [`Self::run`], of files that the caller has opened.
    ///
    /// # Errors
    /// As there. The path of [`ImportError::NothingThere`] is empty.
    pub fn run_export<'a>(
        &'a self,
        export: Arc<Export>,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
        Box::pin(run::import(&self.cluster, &self.options, export, on_progress))
    }
}

async fn open(path: &Path) -> Result<Arc<Export>, ImportError> {
    open_with(path, Corrections::default()).await
}

async fn open_with(path: &Path, corrections: Corrections) -> Result<Arc<Export>, ImportError> {
    let (paths, options) = ([path.to_owned()], intake::Options { corrections, ..intake::Options::default() });
    let opened = tokio::task::spawn_blocking(move || Export::open(&paths, options, &|_| {})).await;
    let export =
        opened.map_err(|error| ImportError::Directory { path: path.to_owned(), source: io::Error::other(error) })??;
    Ok(Arc::new(export))
}
