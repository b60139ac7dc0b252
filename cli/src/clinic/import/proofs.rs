//! Optional checks after an import: that every document reads back byte for byte from each endpoint, and that the cluster refuses
//! double bookings.

use super::args::FileArgs;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::calls::ClusterCalls;
use plantao_import::{
    ConflictReport, ImportOptions, ImportReport, Importer, Issue, OnProgress, ReadBackReport,
    submit_conflicting_for_source,
};
use plantao_import_read::Export;
use plantao_proto::public::v1::GetConditionRequest;
use std::sync::Arc;

/// The results of the checks. A check that was not requested has an empty result.
#[derive(Default)]
pub(super) struct ImportChecks {
    /// Records and consents, by endpoint.
    pub(super) read_back: Vec<(String, ReadBackReport)>,
    /// Files, by endpoint, if the import has any.
    pub(super) images_read_back: Vec<(String, ReadBackReport)>,
    pub(super) conflicting: Option<ConflictReport>,
}

impl ImportChecks {
    pub(super) async fn run(
        args: &FileArgs,
        options: &ImportOptions,
        export: &Arc<Export>,
        calls: &ClusterCalls,
        on_progress: OnProgress<'_>,
    ) -> Result<Self> {
        let cluster = calls.client();
        let mut checks = Self::default();
        if let Some(file) = &args.conflicting {
            let report = Box::pin(submit_conflicting_for_source(cluster, file, options.source.as_deref())).await;
            checks.conflicting = Some(report.map_err(|source| Failure::ReadFile { path: file.clone(), source })?);
        }
        let addresses = if args.read_back { cluster.addresses() } else { Vec::new() };
        for address in addresses {
            let Some(one) = cluster.with_only_endpoint(address) else { continue };
            // The off-site node cannot decrypt, so it is skipped. An unreachable node is kept, so that its report shows the
            // failure.
            if one.get_condition(GetConditionRequest::default()).await.is_ok_and(|condition| !condition.unsealed) {
                continue;
            }
            let importer = Importer::new(&one).with_options(options.clone());
            let reports = Box::pin(importer.read_back(Arc::clone(export), calls.read_options(), on_progress)).await;
            let [records, images] = reports.map_err(Failure::other)?;
            checks.read_back.push((address.to_owned(), records));
            if !is_empty(&images) {
                checks.images_read_back.push((address.to_owned(), images));
            }
        }
        Ok(checks)
    }

    fn read_back_reports(&self) -> impl Iterator<Item = &ReadBackReport> {
        self.read_back.iter().chain(&self.images_read_back).map(|(_, report)| report)
    }

    pub(super) fn issues(&self) -> impl Iterator<Item = &Issue> {
        let conflicting = self.conflicting.iter().flat_map(|report| &report.issues);
        self.read_back_reports().flat_map(|report| &report.issues).chain(conflicting)
    }

    /// `--read-back` was asked for, and the files have no record and no image.
    pub(super) fn found_nothing_to_read(&self) -> bool {
        !self.read_back.is_empty() && self.read_back_reports().all(is_empty)
    }

    fn all_was_read(&self) -> bool {
        !self.found_nothing_to_read()
            && self.read_back_reports().all(|report| is_empty(report) || report.all_identical())
    }

    fn conflicts_were_refused(&self) -> bool {
        self.conflicting.as_ref().is_none_or(ConflictReport::all_refused)
    }

    pub(super) fn all_passed(&self) -> bool {
        self.all_was_read() && self.conflicts_were_refused()
    }

    /// Returns the exit code or the failure of the import command.
    pub(super) fn exit_code(&self, import: &ImportReport) -> Result<Exit> {
        let count: u64 = self.read_back_reports().map(|report| report.different.saturating_add(report.missing)).sum();
        if count > 0 {
            return Err(Failure::ReadBackDiffers { count });
        }
        if !self.conflicts_were_refused() {
            return Ok(Exit::GoalNotMet);
        }
        Ok(if import.is_clean() && self.all_was_read() { Exit::Done } else { Exit::Partial })
    }
}

fn is_empty(report: &ReadBackReport) -> bool {
    report.expected + report.skipped + report.failed == 0
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn single_node_read_back(expected: u64, different: u64) -> Vec<(String, ReadBackReport)> {
        let report = ReadBackReport { expected, identical: expected - different, different, ..Default::default() };
        vec![("127.0.0.1:7101".into(), report)]
    }

    #[test]
    fn refused_rows_or_failed_checks_never_exit_with_0() {
        let clean = ImportReport::default();
        let exit = |checks: ImportChecks| checks.exit_code(&clean).unwrap_or_else(|failure| failure.exit());
        let read = |read_back, images_read_back| exit(ImportChecks { read_back, images_read_back, conflicting: None });
        assert_eq!(exit(ImportChecks::default()), Exit::Done);
        assert_eq!(read(single_node_read_back(2, 0), Vec::new()), Exit::Done);
        assert_eq!(read(single_node_read_back(2, 1), Vec::new()), Exit::Integrity);
        assert_eq!(read(single_node_read_back(0, 0), single_node_read_back(2, 0)), Exit::Done);
        assert_eq!(read(single_node_read_back(2, 0), single_node_read_back(2, 1)), Exit::Integrity);
        assert_eq!(read(single_node_read_back(0, 0), Vec::new()), Exit::Partial);
        let accepted = ConflictReport { submitted: 1, accepted: 1, ..ConflictReport::default() };
        assert_eq!(exit(ImportChecks { conflicting: Some(accepted), ..ImportChecks::default() }), Exit::GoalNotMet);

        let with_issue = ImportReport { issue_count: 1, is_dry_run: true, ..ImportReport::default() };
        assert_eq!(ImportChecks::default().exit_code(&with_issue).unwrap(), Exit::Partial);
        let with_value_set_aside = ImportReport { set_aside_count: 1, ..ImportReport::default() };
        assert_eq!(ImportChecks::default().exit_code(&with_value_set_aside).unwrap(), Exit::Done);
    }
}
