//! Applies a restore plan, and plans again until nothing is left to do.
//!
//! ```text
//! plan ─► bookings, entry after entry ─► patients and records, in batches ─► plan ─► … ─► nothing to do: the end
//! ```
//! Changes that others make after the restore began are kept, because the caller never saw them in a plan. If another
//! writer is faster, the rules reject the write that was planned on the old version, and the next plan uses the new
//! one. After three plans in a row without progress, the restore returns what is left.

use super::Undo;
use super::bookings::booking_to_restore;
use super::history::restore_reason_binding;
use super::plan::{PlanItem, UndoPlan, UndoSubject};
use super::scope::UndoScope;
use crate::calls::Calls;
use crate::drafts::Drafts;
use crate::pipeline::write::{new_envelope, rejection_as_outcome};
use crate::pipeline::{
    Caller, Consistency, Draft, Error, RequestHeader, Requests, Result, WriteResult, add_ms, is_allowed,
};
use plantao_node_rules::clinic::agenda::{BookingToRestore, ReturnAppointments};
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::command::Envelope;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{
    Actor, ClusterTime, Command, Outcome, PatientId, RecordId, RequestId, RestoreId, UnitId, rows,
};
use tokio::sync::mpsc;

/// Limit on consecutive plans that make no progress.
const PLANS_WITHOUT_PROGRESS_MAX: u32 = 3;
/// Patients and records that are written at once.
const WRITES_AHEAD: usize = 64;

/// A request to restore.
#[derive(Clone, Debug)]
pub struct UndoRequest {
    /// The id that the caller chose. It stays the same when the caller resumes the restore.
    pub id: RestoreId,
    pub scope: UndoScope,
    /// The time to restore to.
    pub at: ClusterTime,
    pub reason: String,
    /// The digest of the plan that the caller saw ([`UndoPlan::digest`]). `None` accepts any plan.
    pub seen: Option<[u8; 32]>,
}

/// The objects that one step has restored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RestoredObjects {
    pub module: Module,
    pub ids: Vec<[u8; 16]>,
}

impl Undo<'_> {
    /// Restores a scope to an earlier time, as far as the caller may, and returns the plan of the remaining items. Ends early if
    /// the receiver of `progress` is dropped.
    ///
    /// # Errors
    /// As [`Self::plan_restore`]; the first plan is not the one that the caller saw; or a write has an unknown outcome. The
    /// objects reported until then are restored, and the same restore resumes from there.
    pub(crate) async fn apply_restore(
        &self,
        caller: &Caller,
        restore: &UndoRequest,
        progress: &mpsc::Sender<RestoredObjects>,
    ) -> Result<UndoPlan> {
        let mut fewest = usize::MAX;
        let mut plans_without_progress = 0;
        let mut seen_digest = restore.seen;
        let mut until = None;
        for round in 0_u32.. {
            let (actor, position) = Calls::new(self).begin_read(caller, Consistency::Linearizable).await?;
            let began =
                rows::booking_restore(&**self.state(), restore.id)?.filter(|row| row.by == actor.id).map(|row| row.at);
            if began.is_some() {
                // The restore has already begun, so the plan that the caller saw cannot match any more.
                seen_digest = None;
            }
            let until = *until.get_or_insert_with(|| began.unwrap_or(position.time));
            let plan = self.plan_restore(&actor, &restore.scope, restore.at, Some(until)).await?;
            let left = plan.items.iter().filter(|item| item.needs_write()).count();
            // An empty plan is not a mismatch: somebody else has restored the same objects.
            if left > 0 && seen_digest.take().is_some_and(|seen_digest| seen_digest != plan.digest()) {
                return Err(Error::PlanChanged);
            }
            (fewest, plans_without_progress) =
                if left < fewest { (left, 0) } else { (fewest, plans_without_progress + 1) };
            if left == 0 || plans_without_progress == PLANS_WITHOUT_PROGRESS_MAX || progress.is_closed() {
                return Ok(plan);
            }
            let writer = UndoWriter { requests: self, actor, restore, round };
            writer.restore_bookings(&plan, progress).await?;
            writer.restore_documents(&plan, progress).await?;
        }
        Err(Error::Busy)
    }

    /// Builds the command that restores bookings. The key of `unit` encrypts the reason.
    pub(crate) async fn restore_bookings_command(
        &self,
        restore: RestoreId,
        unit: UnitId,
        reason: &str,
        at: ClusterTime,
        items: Vec<BookingToRestore>,
    ) -> Result<Command> {
        let key = self.existing_key(KeyOwner::Unit(unit)).await?;
        let reason = self.encrypt(&key, restore_reason_binding(&restore, unit), reason.as_bytes());
        Ok(Command::ReturnAppointments(ReturnAppointments { restore, unit, reason, at, items }))
    }

    /// Builds a new version of a record, with the document and the withdrawal state of version `to`.
    pub(crate) fn record_restore_draft(
        &self,
        patient: PatientId,
        id: RecordId,
        seen_version: u32,
        to: u32,
        reason: String,
    ) -> Result<Draft> {
        let was_withdrawn = self.was_withdrawn(id, to)?;
        Ok(if was_withdrawn == self.was_withdrawn(id, seen_version)? {
            let document = self.decrypt_record_version(patient, id, to)?;
            let authored_at = rows::former_date(self.view(), id, to)?;
            Draft::AmendRecord { id, seen_version, reason, document, authored_at }
        } else {
            Draft::WithdrawRecord { id, seen_version, reason, undo: !was_withdrawn, document_of: to }
        })
    }

    /// A new version of a patient, with the demographics of version `to`.
    pub(crate) fn patient_restore_draft(
        &self,
        id: PatientId,
        seen_version: u32,
        to: u32,
        reason: String,
    ) -> Result<Draft> {
        let mut content = self.decrypt_patient_version(id, to)?;
        // An empty name removes a social name that was added since.
        content.social_name.get_or_insert_default();
        content.death.get_or_insert_default();
        Ok(Draft::AmendPatient { id, seen_version, content, reason })
    }
}

/// Proposes the writes of one plan of an undo.
struct UndoWriter<'a> {
    requests: &'a Requests,
    actor: Actor,
    restore: &'a UndoRequest,
    round: u32,
}

impl UndoWriter<'_> {
    /// Restores the plan's bookings, entry by entry in the plan's order. Each entry is atomic.
    async fn restore_bookings(&self, plan: &UndoPlan, progress: &mpsc::Sender<RestoredObjects>) -> Result {
        for entry in &plan.entries {
            let items: Vec<&PlanItem> = entry.iter().filter_map(|at| plan.items.get(*at)).collect();
            if is_confirmed(&self.propose_bookings(&items).await?) {
                let ids = items.iter().map(|item| *item.id()).collect();
                if progress.send(RestoredObjects { module: Module::Agenda, ids }).await.is_err() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    async fn propose_bookings(&self, items: &[&PlanItem]) -> Result<WriteResult> {
        let requests = self.requests;
        // The plan has only items in whose units the caller may restore.
        let may = |unit: &_| is_allowed(&self.actor, Module::Agenda, Action::Restore, Some(*unit));
        let unit = items.iter().map(|item| item.unit).find(may).ok_or(Error::Denied)?;
        let UndoRequest { id, reason, at, .. } = self.restore;
        let booking_to_restore = items.iter().filter_map(|item| booking_to_restore(item)).collect();
        let command = Undo::new(requests).restore_bookings_command(*id, unit, reason, *at, booking_to_restore).await?;
        let (header, request_bytes) = self.derive_request_for_items(items);
        let tag = requests.content_tag(&self.actor, "ReturnAppointments", &request_bytes)?;
        rejection_as_outcome(requests.propose(new_envelope(requests.node(), header, tag, self.actor, command)).await)
    }

    /// Restores patients and records, each as a new version with the old content.
    async fn restore_documents(&self, plan: &UndoPlan, progress: &mpsc::Sender<RestoredObjects>) -> Result {
        let is_document = |item: &&PlanItem| item.needs_write() && item.module() != Module::Agenda;
        let items: Vec<&PlanItem> = plan.items.iter().filter(is_document).collect();
        for some in items.chunks(WRITES_AHEAD) {
            let (mut sent, mut commands) = (Vec::new(), Vec::new());
            for item in some {
                match Drafts::new(self.requests).build_command(self.restoring_draft(item)?).await {
                    // The next plan shows the obstacle.
                    Err(Error::Rejected(..)) => continue,
                    command => commands.push(command?),
                }
                sent.push(*item);
            }
            for (item, written) in sent.into_iter().zip(self.requests.propose_all(self.actor, commands).await?) {
                let restored = RestoredObjects { module: item.module(), ids: vec![*item.id()] };
                if is_confirmed(&written) && progress.send(restored).await.is_err() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    fn restoring_draft(&self, item: &PlanItem) -> Result<Draft> {
        let to = item.to.unwrap_or(item.seen);
        let reason = self.restore.reason.clone();
        match item.subject {
            UndoSubject::Record { id, .. } => {
                Undo::new(self.requests).record_restore_draft(item.patient, id, item.seen, to, reason)
            }
            _ => Undo::new(self.requests).patient_restore_draft(item.patient, item.seen, to, reason),
        }
    }

    /// Derives the request id from the items, so that a retry after a broken stream gets the first outcome.
    fn derive_request_for_items(&self, items: &[&PlanItem]) -> (RequestHeader, Vec<u8>) {
        let mut request_bytes = self.restore.id.as_bytes().to_vec();
        request_bytes.extend_from_slice(&self.round.to_be_bytes());
        for item in items {
            request_bytes.extend_from_slice(item.id());
            request_bytes.extend_from_slice(&item.seen.to_be_bytes());
        }
        let mut id = [0; 16];
        let mut hasher = blake3::Hasher::new_derive_key("plantao 2026-12 request of a restore");
        hasher.update(&request_bytes).finalize_xof().fill(&mut id);
        let not_after = add_ms(self.requests.consensus().cluster_time(), Envelope::LIFETIME_MS / 2);
        (RequestHeader { request_id: RequestId::from_bytes(id), not_after }, request_bytes)
    }
}

fn is_confirmed(written: &WriteResult) -> bool {
    !matches!(written.outcome, Outcome::Rejected(_))
}
