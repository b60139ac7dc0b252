//! One import from its first call to its report: the order of the phases, and the batches in which files are read.

use super::carried::{self, Stage};
use super::charts::SeenPhones;
use super::consents::Objections;
use super::decisions::Decisions;
use super::directory::Directory;
use super::holds::Holds;
use super::identify::Claims;
use super::inactive::Inactive;
use super::intake::{Doubt, Entry, Export, Fault, Interrupted, Item, Location, Phase, Place, Verdict};
use super::labels::Labels;
use super::ledger::{Kind, Ledger, Trouble};
use super::memory::Memory;
use super::merges::Merges;
use super::network::{Lost, Network};
use super::possible_names::PossibleNames;
use super::roster::Roster;
use super::strangers::Strangers;
use super::vanished::Coverage;
use super::verify::Expected;
use super::{ImportError, ImportOptions, ImportReport, Issue, OnProgress};
use crate::connect::Cluster;
use crate::error::Error;
use crate::id::Id;
use crate::services::LINEARIZABLE;
use plantao_proto::imports::COMPARED_MAX;
use std::collections::HashSet;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::mpsc;

/// The number of files in a batch. A batch is awaited as a whole, and its progress is reported at its end.
const FILES_IN_BATCH: usize = 16;
/// The source name for the cluster's own extract. Under a nightly source's name, the extract's origins would be recorded for that
/// source's items. This source is never expected again.
const OWN_SOURCE: &str = "outro-historico";

/// Why the remaining phases do not run.
#[derive(Debug)]
pub(super) enum Halt {
    /// An option is invalid. Nothing was written.
    Refused(ImportError),
    /// A call that a whole batch needs has failed.
    Call(Error),
    /// Too many calls had no answer.
    Lost(Lost),
    /// A file has changed or become unreadable since the import began.
    Interrupted(Interrupted),
    /// This part is older than the source's last export. Nothing was written.
    Older(u32),
}

impl From<Error> for Halt {
    fn from(error: Error) -> Self {
        Self::Call(error)
    }
}

/// An item with its place, and with the reader's doubt whether the source means it.
pub(super) type Doubted = (Place, Item, Option<Doubt>);

pub(super) struct Run<'a> {
    pub(super) network: &'a Network,
    pub(super) export: Arc<Export>,
    pub(super) ledger: Ledger<'a>,
    pub(super) labels: Labels,
    pub(super) directory: Directory,
    pub(super) roster: Roster,
    pub(super) strangers: Strangers,
    pub(super) possible_names: PossibleNames,
    pub(super) seen_phones: SeenPhones,
    pub(super) decisions: Decisions,
    pub(super) holds: Holds,
    pub(super) memory: Memory,
    pub(super) coverage: Coverage,
    pub(super) claims: Claims,
    pub(super) objections: Objections,
    pub(super) merges: Merges,
    pub(super) inactive: Vec<(Place, Inactive)>,
    /// The extract's ids of files that must get the ids which an import of their source would give them in this cluster.
    pub(super) known_by_content: HashSet<Id>,
    pub(super) file_resources: std::collections::HashMap<Id, bytes::Bytes>,
    /// Set for a read-back, in which records, consents and files are only collected here and not written.
    pub(super) expected: Option<Vec<Expected>>,
}

pub(super) async fn import(
    cluster: &Cluster,
    options: &ImportOptions,
    export: Arc<Export>,
    on_progress: OnProgress<'_>,
) -> Result<ImportReport, ImportError> {
    if export.outlines().iter().all(|outline| matches!(outline.verdict, Verdict::Ignored(_))) {
        return Err(ImportError::NothingThere { path: PathBuf::new() });
    }
    let mut ledger = Ledger::new(Arc::clone(&export), on_progress);
    ledger.report.is_dry_run = options.is_dry_run;
    let mut network = match Network::connect(cluster, options.clone(), LINEARIZABLE, export.exported_ms()).await {
        Ok(network) => network,
        Err(error) => {
            ledger.stop(error.to_string(), error.code());
            return Ok(ledger.close());
        }
    };
    check_options(&network)?;
    network.is_extract = export.carried().is_some();
    network.is_own_extract = Box::pin(carried::is_of(&network, &export)).await;
    if network.is_own_extract {
        (network.options.source, network.options.every) = (Some(OWN_SOURCE.to_owned()), None);
    }
    // Overlapping bookings in an extract were permitted by the cluster that it came from.
    network.options.allows_encaixes |= network.is_extract && network.caller.may_encaixe;
    let mut run = Run::new(&network, export, ledger);
    if let Err(halt) = Box::pin(run.phases()).await {
        run.halt(halt)?;
    }
    if run.ledger.report.is_clean() && Phase::ALL.iter().all(|phase| run.export.count(*phase) == 0) {
        // A failed export may leave tables that have only their headers.
        for table in run.export.outlines().iter().filter(|outline| outline.table.is_some()) {
            run.ledger.report.issue(Issue::of_fault(&table.name, 0, Fault::Empty));
        }
    }
    run.check_lasting_columns();
    let is_finished = run.ledger.report.stopped.is_none() && is_whole(&run.export);
    match network.finish(is_finished, run.ledger.report.issue_count).await {
        Ok(id) => run.ledger.report.id = id,
        Err(error) => run.ledger.stop(error.to_string(), error.code()),
    }
    if let Err(error) = Box::pin(run.remember_source()).await {
        run.ledger.stop(error.to_string(), error.code());
    }
    Ok(run.ledger.close())
}

fn check_options(network: &Network) -> Result<(), ImportError> {
    if network.options.allows_encaixes && !network.caller.may_encaixe {
        return Err(ImportError::NoRightToEncaixe);
    }
    Ok(())
}

/// Whether the export looks complete. A failed export leaves fresh files too, and must not count as a source's sign of life.
fn is_whole(export: &Export) -> bool {
    let is_broken = |verdict: &Verdict| matches!(verdict, Verdict::Unread(problem, _) if matches!(problem.fault, Fault::Empty | Fault::Damaged | Fault::Garbled));
    Phase::ALL.iter().any(|phase| export.count(*phase) > 0)
        && !export.outlines().iter().any(|outline| is_broken(&outline.verdict))
}

impl<'a> Run<'a> {
    pub(super) fn new(network: &'a Network, export: Arc<Export>, ledger: Ledger<'a>) -> Self {
        Self {
            network,
            export,
            ledger,
            labels: Labels::of_source(network.options.source.clone()),
            directory: Directory::default(),
            roster: Roster::default(),
            strangers: Strangers::default(),
            possible_names: PossibleNames::default(),
            seen_phones: SeenPhones::default(),
            decisions: Decisions::of(&network.options),
            holds: Holds::default(),
            memory: Memory::default(),
            coverage: Coverage::default(),
            claims: Claims::default(),
            objections: Objections::default(),
            merges: Merges::default(),
            inactive: Vec::new(),
            known_by_content: HashSet::new(),
            file_resources: Default::default(),
            expected: None,
        }
    }

    async fn phases(&mut self) -> Result<(), Halt> {
        Box::pin(self.recall_source()).await?;
        Box::pin(self.load_markers()).await?;
        self.people_and_places().await?;
        Box::pin(self.records()).await?;
        Box::pin(self.bookings()).await?;
        Box::pin(self.merge()).await;
        Box::pin(self.retire()).await;
        Box::pin(self.attachments()).await?;
        Box::pin(self.carry(Stage::AfterItems)).await?;
        self.check_contact()?;
        self.report_unused_decisions();
        Box::pin(self.finish_holds()).await
    }

    /// Runs the phases for the directory and the patients, which all later phases refer to.
    pub(super) async fn people_and_places(&mut self) -> Result<(), Halt> {
        Box::pin(self.load_directory()).await?;
        Box::pin(self.survey_patients()).await?;
        Box::pin(self.survey_phones()).await?;
        Box::pin(self.units()).await?;
        Box::pin(self.practitioners()).await?;
        Box::pin(self.rooms()).await?;
        Box::pin(self.carry(Stage::BeforePatients)).await?;
        Box::pin(self.patients()).await?;
        Box::pin(self.survey_possible_names()).await
    }

    /// Puts the reason of a halt into the report.
    pub(super) fn halt(&mut self, halt: Halt) -> Result<(), ImportError> {
        match halt {
            Halt::Refused(error) => return Err(error),
            Halt::Call(error) => self.ledger.stop(error.to_string(), error.code()),
            Halt::Lost((why, code)) => self.ledger.stop(why, code),
            Halt::Interrupted(Interrupted { part, fault }) => self.stop_at(part, fault),
            Halt::Older(part) => self.stop_at(part, Fault::OlderExport),
        }
        Ok(())
    }

    fn stop_at(&mut self, part: u32, fault: Fault) {
        self.ledger.remark(Place { part, line: 0 }, fault.into());
        self.ledger.stop(fault.to_string(), Some(fault.number()));
    }

    /// Begins a phase.
    pub(super) fn begin(&mut self, phase: Phase) -> Batches {
        self.ledger.begin(phase);
        self.claims.begin_phase();
        Batches::read(&self.export, phase)
    }

    /// Returns the items of the next batch. Counts the entries that are unreadable or held, and lists set-aside values.
    pub(super) async fn next(&mut self, batches: &mut Batches) -> Result<Option<Vec<(Place, Item)>>, Halt> {
        let items = self.next_with_doubts(batches).await?;
        Ok(items.map(|items| items.into_iter().map(|(place, item, _)| (place, item)).collect()))
    }

    /// Like [`Self::next`], but keeps each item's doubt, for the phase whose items may need confirmation.
    pub(super) async fn next_with_doubts(&mut self, batches: &mut Batches) -> Result<Option<Vec<Doubted>>, Halt> {
        if batches.handed_out > 0 {
            self.ledger.advance(std::mem::take(&mut batches.handed_out));
        }
        self.check_contact()?;
        Box::pin(self.send_holds()).await?;
        let Some(entries) = batches.next().await? else { return Ok(None) };
        batches.handed_out = entries.len();
        let mut items = Vec::with_capacity(entries.len());
        for Entry { place, item, set_aside, doubt, unread_for } in entries {
            let problem = match (item, doubt) {
                (Err(problem), _) => {
                    self.coverage.has_holes |= batches.phase == Phase::Appointments;
                    problem
                }
                (Ok(item), Some(Doubt::Meaning(problem))) => {
                    Box::pin(self.probe(place, &item, &Trouble::Problem(problem))).await;
                    if let Item::Booking(booking) = &item {
                        self.cover_held(booking);
                    }
                    problem
                }
                (Ok(item), doubt) => {
                    set_aside.into_iter().for_each(|problem| self.ledger.set_aside(place, problem));
                    items.push((place, item, doubt));
                    continue;
                }
            };
            if self.may_be_clinical(batches.phase, place) {
                self.holds.miss(place);
            }
            self.holds.miss_for(place.part, unread_for);
            self.ledger.count(Kind::of_phase(batches.phase), place, Err(Trouble::Problem(problem)));
        }
        Ok(Some(items))
    }

    fn check_contact(&self) -> Result<(), Halt> {
        self.network.lost().map_or(Ok(()), |why| Err(Halt::Lost(why.clone())))
    }
}

/// The entries of one phase. A thread reads one batch ahead, and ends when this is dropped.
pub(super) struct Batches {
    phase: Phase,
    receiver: mpsc::Receiver<Vec<Entry>>,
    reader: Option<tokio::task::JoinHandle<Result<(), Interrupted>>>,
    /// The number of entries in the batch that is being processed.
    handed_out: usize,
}

impl Batches {
    pub(super) fn read(export: &Arc<Export>, phase: Phase) -> Self {
        let (sender, receiver) = mpsc::channel(1);
        let export = Arc::clone(export);
        let size = if phase == Phase::Images { FILES_IN_BATCH } else { COMPARED_MAX };
        let reader = tokio::task::spawn_blocking(move || {
            let mut batch = Vec::new();
            export.read(phase, &mut |entry| {
                let is_large = matches!(&entry.item, Ok(Item::Attachment(file))
                    if matches!(&file.location, Location::Inline(bytes) if bytes.len() > super::LINE_BYTES_MAX));
                batch.push(entry);
                if (is_large || batch.len() >= size) && sender.blocking_send(std::mem::take(&mut batch)).is_err() {
                    return ControlFlow::Break(());
                }
                ControlFlow::Continue(())
            })?;
            // The send fails only if the import has ended.
            let _ = sender.blocking_send(batch);
            Ok(())
        });
        Self { phase, receiver, reader: Some(reader), handed_out: 0 }
    }

    pub(super) async fn next(&mut self) -> Result<Option<Vec<Entry>>, Halt> {
        if let Some(batch) = self.receiver.recv().await {
            return Ok(Some(batch));
        }
        let Some(reader) = self.reader.take() else { return Ok(None) };
        // A reader that panicked has not reached the end of its files.
        let ended = reader.await.unwrap_or(Err(Interrupted { part: u32::MAX, fault: Fault::Damaged }));
        ended.map(|()| None).map_err(Halt::Interrupted)
    }
}
