//! Submits bookings that must all be refused, to check that the cluster never double-books.

use super::client::{ImportClient, run_concurrently};
use super::ledger::OutcomeLedger;
use super::phases::bookings::AgendaState;
use super::{CONCURRENCY, ImportError, ImportOptions, ImportRun, Issue, IssueKind};
use crate::batches::{HaltReason, PhaseResult};
use crate::report::push_limited;
use futures_util::future::BoxFuture;
use plantao_client::connect::Cluster;
use plantao_client::error::{CODE_SLOT_TAKEN, Error};
use plantao_client::services::{LINEARIZABLE, WriteConfirmation};
use plantao_import_read::Phase;
use plantao_proto::public::v1;
use plantao_text::Phrase;
use serde::Serialize;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// The outcome of submitting bookings that must be refused.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ConflictReport {
    /// Bookings in the file.
    pub submitted: u64,
    /// Refused as expected: the slot is taken, and the refusal names the resource and the booking that holds it.
    pub refused: u64,
    /// Expected refusals because the professional is taken.
    pub practitioner: u64,
    /// Expected refusals because the room is taken.
    pub room: u64,
    /// Expected refusals because the patient is taken.
    pub patient: u64,
    /// Accepted: somebody is booked twice.
    pub accepted: u64,
    /// Refused for another reason, unreadable, or with an unknown outcome.
    pub otherwise: u64,
    /// The first [`crate::ISSUES_MAX`] bookings that were not refused as expected.
    pub issues: Vec<Issue>,
}

impl ConflictReport {
    /// Whether there was at least one booking, and all were refused as expected.
    pub fn all_refused(&self) -> bool {
        self.submitted > 0 && self.refused == self.submitted
    }

    fn count_outcome(&mut self, file: &str, line: u64, booked: Result<WriteConfirmation, Error>) {
        match booked {
            Ok(_) => {
                self.accepted += 1;
                let why = Phrase("client-booking-accepted").local();
                let help = Phrase("client-stop-booking-and-compare-nodes").local();
                push_limited(&mut self.issues, Issue::new(file, line, IssueKind::Failed, why, help));
            }
            Err(Error::Refused(refusal)) if refusal.code == CODE_SLOT_TAKEN && refusal.slot_conflict.is_some() => {
                self.refused += 1;
                match refusal.slot_conflict.map(|held| held.kind) {
                    Some(v1::ResourceKind::Practitioner) => self.practitioner += 1,
                    Some(v1::ResourceKind::Room) => self.room += 1,
                    Some(v1::ResourceKind::Patient) => self.patient += 1,
                    Some(v1::ResourceKind::Unspecified) | None => {}
                }
            }
            Err(error) => push_limited(&mut self.issues, Issue::from_call_error(file, line, &error)),
        }
    }
}

/// Submits each booking of `file` and expects a refusal that names what is held and by which booking. Rooms,
/// professionals and patients are looked up in the cluster.
///
/// # Errors
/// When the file cannot be read.
pub async fn submit_conflicting_bookings(cluster: &Cluster, file: &Path) -> io::Result<ConflictReport> {
    submit_conflicting_for_source(cluster, file, None).await
}

/// As [`submit_conflicting_bookings`], for bookings of the source `source` ([`super::ImportOptions::source`]).
///
/// # Errors
/// When the file cannot be read.
pub fn submit_conflicting_for_source<'a>(
    cluster: &'a Cluster,
    file: &'a Path,
    source: Option<&'a str>,
) -> BoxFuture<'a, io::Result<ConflictReport>> {
    Box::pin(async move {
        let export = super::open_export(file, Default::default()).await.map_err(|error| match error {
            ImportError::Directory { source, .. } => source,
            error => io::Error::other(error),
        })?;
        let mut report = ConflictReport { submitted: export.entry_count(Phase::Appointments), ..Default::default() };
        // Only the bookings themselves are sent; nothing is registered for them.
        let options = ImportOptions { source: source.map(str::to_owned), is_dry_run: true, ..ImportOptions::default() };
        match ImportClient::connect(cluster, options, LINEARIZABLE, 0).await {
            Ok(client) => {
                let mut run = ImportRun::new(&client, Arc::clone(&export), OutcomeLedger::new(export, &|_| {}));
                if let Err(HaltReason::Call(error)) = Box::pin(run.submit_bookings(&mut report)).await {
                    push_limited(&mut report.issues, Issue::from_call_error("", 0, &error));
                }
                run.ledger.into_report().issues.into_iter().for_each(|issue| push_limited(&mut report.issues, issue));
            }
            Err(error) => push_limited(&mut report.issues, Issue::from_call_error("", 0, &error)),
        }
        report.otherwise = report.submitted - report.refused - report.accepted;
        Ok(report)
    })
}

impl ImportRun<'_> {
    async fn submit_bookings(&mut self, report: &mut ConflictReport) -> PhaseResult<()> {
        self.load_directory().await?;
        let cluster = &self.client.cluster;
        let mut agenda = AgendaState::default();
        let mut batches = self.begin_phase(Phase::Appointments);
        while let Some(items) = self.next_items(&mut batches).await? {
            let candidates = self.booking_candidates(&mut agenda, items).await?;
            let book = candidates.iter().map(|one| {
                let v1::Booking { patient_id, slot, .. } = one.query.booking.clone().unwrap_or_default();
                let appointment_id = one.id.to_wire();
                let document = one.item.clone();
                cluster.book(v1::BookRequest { appointment_id, patient_id, slot, document, ..Default::default() })
            });
            for (one, booked) in candidates.iter().zip(run_concurrently(book.collect(), CONCURRENCY).await) {
                report.count_outcome(self.ledger.file_name(one.position), one.position.line.into(), booked);
            }
        }
        Ok(())
    }
}
