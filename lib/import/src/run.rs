//! One import from its first call to its report: the order of the phases, and the items that each batch yields.

use super::client::ImportClient;
use super::extract::carried;
use super::holds::HeldItems;
use super::item_ids::AssignedIds;
use super::labels::SourceLabels;
use super::ledger::{OutcomeLedger, Tally};
use super::matching::chart_lookup::SeenPhones;
use super::matching::decisions::PatientDecisions;
use super::matching::patient_index::PatientIndex;
use super::matching::possible_names::NameColumnCache;
use super::matching::unlisted::ClusterPatientCache;
use super::phases::bookings::missing::AgendaCoverage;
use super::phases::consents::Objections;
use super::phases::directory::ClinicDirectory;
use super::phases::merges::SourceMerges;
use super::source::history::SourceHistory;
use super::{ImportError, ImportOptions, ImportReport, ImportRun, Issue, OnProgress};
use crate::batches::{BatchReader, HaltReason, ItemWithDoubt, PhaseResult};
use crate::extract::lines::Stage;
use plantao_client::connect::Cluster;
use plantao_client::services::LINEARIZABLE;
use plantao_import_read::{
    Export, ExportEntry, ExportPosition, Fault, Item, ItemDoubt, PartReadError, Phase, ReadStatus,
};
use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::Arc;

/// The source name for the cluster's own extract. Under a nightly source's name, the extract's origins would be recorded for that
/// source's items. This source is never expected again.
const OWN_SOURCE: &str = "outro-historico";

pub(super) async fn run_import(
    cluster: &Cluster,
    options: &ImportOptions,
    export: Arc<Export>,
    on_progress: OnProgress<'_>,
) -> Result<ImportReport, ImportError> {
    if export.outlines().iter().all(|outline| matches!(outline.status, ReadStatus::Ignored(_))) {
        return Err(ImportError::NothingThere { path: PathBuf::new() });
    }
    let mut ledger = OutcomeLedger::new(Arc::clone(&export), on_progress);
    ledger.report.is_dry_run = options.is_dry_run;
    let mut client = match ImportClient::connect(cluster, options.clone(), LINEARIZABLE, export.exported_ms()).await {
        Ok(client) => client,
        Err(error) => {
            ledger.stop_early(error.to_string(), error.code());
            return Ok(ledger.into_report());
        }
    };
    if client.options.allows_encaixes && !client.may_encaixe {
        return Err(ImportError::NoRightToEncaixe);
    }
    client.is_extract = export.extract_state_part_index().is_some();
    client.is_own_extract = Box::pin(carried::is_extract_of_cluster(&client, &export)).await;
    if client.is_own_extract {
        (client.options.source, client.options.every) = (Some(OWN_SOURCE.to_owned()), None);
    }
    // Overlapping bookings in an extract were permitted by the cluster that it came from.
    client.options.allows_encaixes |= client.is_extract && client.may_encaixe;
    let mut run = ImportRun::new(&client, export, ledger);
    if let Err(halt) = Box::pin(run.run_phases()).await {
        run.report_halt(halt)?;
    }
    if run.ledger.report.is_clean() && Phase::ALL.iter().all(|phase| run.export.entry_count(*phase) == 0) {
        // A failed export may leave tables that have only their headers.
        for table in run.export.outlines().iter().filter(|outline| outline.table.is_some()) {
            run.ledger.report.add_issue(Issue::from_fault(&table.name, 0, Fault::Empty));
        }
    }
    run.report_remapped_clinical_columns();
    let is_finished = run.ledger.report.stopped.is_none() && looks_complete(&run.export);
    match client.finish(is_finished, run.ledger.report.issue_count).await {
        Ok(id) => run.ledger.report.id = id,
        Err(error) => run.ledger.stop_early(error.to_string(), error.code()),
    }
    if let Err(error) = Box::pin(run.save_history()).await {
        run.ledger.stop_early(error.to_string(), error.code());
    }
    Ok(run.ledger.into_report())
}

/// Whether the export looks complete. A failed export leaves fresh files too, and must not count as a source's sign of life.
fn looks_complete(export: &Export) -> bool {
    let is_broken = |verdict: &ReadStatus| matches!(verdict, ReadStatus::Unread(problem, _) if matches!(problem.fault, Fault::Empty | Fault::Damaged | Fault::Garbled));
    Phase::ALL.iter().any(|phase| export.entry_count(*phase) > 0)
        && !export.outlines().iter().any(|outline| is_broken(&outline.status))
}

impl<'a> ImportRun<'a> {
    pub(super) fn new(client: &'a ImportClient, export: Arc<Export>, ledger: OutcomeLedger<'a>) -> Self {
        Self {
            client,
            export,
            ledger,
            labels: SourceLabels { source: client.options.source.clone() },
            directory: ClinicDirectory::default(),
            patient_index: PatientIndex::default(),
            cluster_patients: ClusterPatientCache::default(),
            possible_names: NameColumnCache::default(),
            seen_phones: SeenPhones::default(),
            decisions: PatientDecisions::from_options(&client.options),
            holds: HeldItems::default(),
            history: SourceHistory::default(),
            coverage: AgendaCoverage::default(),
            assigned_ids: AssignedIds::default(),
            objections: Objections::default(),
            merges: SourceMerges::default(),
            inactive: Vec::new(),
            known_by_content: HashSet::new(),
            file_resources: Default::default(),
            expected: None,
        }
    }

    async fn run_phases(&mut self) -> PhaseResult<()> {
        Box::pin(self.check_against_history()).await?;
        Box::pin(self.load_chart_markers()).await?;
        self.import_directory_and_patients().await?;
        Box::pin(self.import_records()).await?;
        Box::pin(self.import_bookings()).await?;
        Box::pin(self.merge_linked_registrations()).await;
        Box::pin(self.retire_inactive_entries()).await;
        Box::pin(self.import_attachments()).await?;
        Box::pin(self.apply_extracted_state(Stage::AfterItems)).await?;
        self.check_reachable()?;
        self.report_unused_decisions();
        Box::pin(self.finish_chart_markers()).await
    }

    /// Runs the phases for the directory and the patients, which all later phases refer to.
    pub(super) async fn import_directory_and_patients(&mut self) -> PhaseResult<()> {
        Box::pin(self.load_directory()).await?;
        Box::pin(self.index_patients()).await?;
        Box::pin(self.collect_agenda_phones()).await?;
        Box::pin(self.import_units()).await?;
        Box::pin(self.import_practitioners()).await?;
        Box::pin(self.import_rooms()).await?;
        Box::pin(self.apply_extracted_state(Stage::BeforePatients)).await?;
        Box::pin(self.import_patients()).await?;
        Box::pin(self.sample_name_columns()).await
    }

    /// Puts the reason of a halt into the report.
    pub(super) fn report_halt(&mut self, halt: HaltReason) -> Result<(), ImportError> {
        match halt {
            HaltReason::InvalidOption(error) => return Err(error),
            HaltReason::Call(error) => self.ledger.stop_early(error.to_string(), error.code()),
            HaltReason::Unreachable((why, code)) => self.ledger.stop_early(why, code),
            HaltReason::Interrupted(PartReadError { part, fault }) => self.stop_at_part(part, fault),
            HaltReason::OlderExport(part) => self.stop_at_part(part, Fault::OlderExport),
        }
        Ok(())
    }

    fn stop_at_part(&mut self, part: u32, fault: Fault) {
        self.ledger.add_issue(ExportPosition { part, line: 0 }, fault.into());
        self.ledger.stop_early(fault.to_string(), Some(fault.number()));
    }

    /// Begins a phase.
    pub(super) fn begin_phase(&mut self, phase: Phase) -> BatchReader {
        self.ledger.begin_phase(phase);
        self.assigned_ids.forget_previous_phase();
        BatchReader::spawn(&self.export, phase)
    }

    /// Returns the items of the next batch. Counts the entries that are unreadable or held, and lists set-aside values.
    pub(super) async fn next_items(&mut self, batches: &mut BatchReader) -> PhaseResult<Option<Vec<ItemWithDoubt>>> {
        if batches.in_progress > 0 {
            self.ledger.advance_progress(std::mem::take(&mut batches.in_progress));
        }
        self.check_reachable()?;
        Box::pin(self.send_markers_and_held_items()).await?;
        let Some(entries) = batches.next().await? else { return Ok(None) };
        batches.in_progress = entries.len();
        let mut items = Vec::with_capacity(entries.len());
        for ExportEntry { position, item, set_aside, doubt, affected_patients } in entries {
            let problem = match (item, doubt) {
                (Err(problem), _) => {
                    self.coverage.has_unread_rows |= batches.phase == Phase::Appointments;
                    problem
                }
                (Ok(item), Some(ItemDoubt::Meaning(problem))) => {
                    Box::pin(self.report_if_stored(position, &item, &problem.into())).await;
                    if let Item::Booking(booking) = &item {
                        self.track_held_booking(booking);
                    }
                    problem
                }
                (Ok(item), doubt) => {
                    set_aside.into_iter().for_each(|problem| self.ledger.report_set_aside(position, problem));
                    items.push((position, item, doubt));
                    continue;
                }
            };
            if self.may_be_clinical(batches.phase, position) {
                self.holds.track_refused_row(position);
            }
            self.holds.track_refused_resource(position.part, affected_patients);
            self.ledger.count_error(Tally::for_phase(batches.phase), position, problem);
        }
        Ok(Some(items))
    }

    fn check_reachable(&self) -> PhaseResult<()> {
        self.client.unreachable_reason().map_or(Ok(()), |why| Err(HaltReason::Unreachable(why.clone())))
    }
}
