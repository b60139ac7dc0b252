//! Applies a restore plan, and plans again until nothing is left to do.
//!
//! ```text
//! plan ─► bookings, entry after entry ─► patients and records, in batches ─► plan ─► … ─► nothing to do: the end
//! ```
//! Changes that others make after the restore began are kept, because the caller never saw them in a plan. If another
//! writer is faster, the rules reject the write that was planned on the old version, and the next plan uses the new
//! one. After three plans in a row without progress, the restore returns what is left.

use super::bookings::returned;
use super::history::reason_of;
use super::plan::{Item, Plan, Subject};
use super::scope::Scope;
use crate::requests::Caller;
use crate::requests::pipeline::write::{envelope, tag};
use crate::requests::{Consistency, Draft, Error, Header, Requests, Written};
use plantao_domain::access::{Decision, decide};
use plantao_domain::agenda::BookingToRestore;
use plantao_domain::audit::{Action, Module};
use plantao_domain::command::Envelope;
use plantao_domain::outcome::ObjectKind;
use plantao_domain::rows;
use plantao_domain::rows::KeyOwner;
use plantao_domain::{Actor, ClusterTime, Command, Outcome, PatientId, RecordId, RequestId, RestoreId, UnitId};
use tokio::sync::mpsc;

/// Limit on consecutive plans that make no progress.
const PLANS_WITHOUT_PROGRESS_MAX: u32 = 3;
/// Patients and records that are written at once.
const WRITES_AHEAD: usize = 64;

/// A request to restore.
#[derive(Clone, Debug)]
pub struct Restore {
    /// The id that the caller chose. It stays the same when the caller resumes the restore.
    pub id: RestoreId,
    pub scope: Scope,
    /// The time to restore to.
    pub at: ClusterTime,
    pub reason: String,
    /// The digest of the plan that the caller saw ([`Plan::digest`]). `None` accepts any plan.
    pub seen: Option<[u8; 32]>,
}

/// The objects that one step has restored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Restored {
    pub module: Module,
    pub ids: Vec<[u8; 16]>,
}

impl Requests {
    /// Restores a scope to an earlier time, as far as the caller may, and returns the plan of the remaining items. Ends early if
    /// the receiver of the progress channel `told` is dropped.
    ///
    /// # Errors
    /// As [`Requests::plan_restore`]; the first plan is not the one that the caller saw; or a write has an unknown outcome. The
    /// objects reported until then are restored, and the same restore resumes from there.
    pub async fn apply_restore(
        &self,
        caller: &Caller,
        restore: &Restore,
        told: &mpsc::Sender<Restored>,
    ) -> Result<Plan, Error> {
        let (mut fewest, mut vain, mut seen, mut until) = (usize::MAX, 0, restore.seen, None);
        for round in 0_u32.. {
            let (actor, reading) = self.begin(caller, Consistency::Linearizable).await?;
            let began = rows::restore(&**self.state(), restore.id)?.filter(|row| row.by == actor.id).map(|row| row.at);
            if began.is_some() {
                // The restore has already begun, so the plan that the caller saw cannot match any more.
                seen = None;
            }
            let until = *until.get_or_insert_with(|| began.unwrap_or(reading.time));
            let plan = self.plan_restore(&actor, &restore.scope, restore.at, Some(until)).await?;
            let left = plan.items.iter().filter(|item| item.is_to_do()).count();
            // An empty plan is not a mismatch: somebody else has restored the same objects.
            if left > 0 && seen.take().is_some_and(|seen| seen != plan.digest()) {
                return Err(Error::OtherPlan);
            }
            (fewest, vain) = if left < fewest { (left, 0) } else { (fewest, vain + 1) };
            if left == 0 || vain == PLANS_WITHOUT_PROGRESS_MAX || told.is_closed() {
                return Ok(plan);
            }
            let writer = Writer { requests: self, actor, restore, round };
            writer.bookings(&plan, told).await?;
            writer.documents(&plan, told).await?;
        }
        Err(Error::Busy)
    }

    /// Builds the command that restores bookings. The key of `unit` encrypts the reason.
    pub(in crate::requests) async fn returning(
        &self,
        restore: RestoreId,
        (unit, reason): (UnitId, &str),
        at: ClusterTime,
        items: Vec<BookingToRestore>,
    ) -> Result<Command, Error> {
        let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
        let reason = self.seal(&key, reason_of(&restore, unit), reason.as_bytes());
        Ok(Command::ReturnAppointments { restore, unit, reason, at, items })
    }

    /// Builds a new version of a record, with the document and the withdrawal state of version `to`.
    pub(in crate::requests) fn record_as_it_was(
        &self,
        patient: PatientId,
        id: RecordId,
        (seen_version, to): (u32, u32),
        reason: String,
    ) -> Result<Draft, Error> {
        let was_withdrawn = self.was_withdrawn(id, to)?;
        Ok(if was_withdrawn == self.was_withdrawn(id, seen_version)? {
            Draft::AmendRecord {
                id,
                seen_version,
                reason,
                document: self.old_record(patient, id, to)?,
                authored_at: plantao_domain::rows::former_date(self.view(), id, to)?,
            }
        } else {
            Draft::WithdrawRecord { id, seen_version, reason, undo: !was_withdrawn, document_of: to }
        })
    }

    /// A new version of a patient, with the demographics of version `to`.
    pub(in crate::requests) fn patient_as_it_was(
        &self,
        id: PatientId,
        (seen_version, to): (u32, u32),
        reason: String,
    ) -> Result<Draft, Error> {
        let mut content = self.old_patient(id, to)?;
        // An empty name removes a social name that was added since.
        content.social_name.get_or_insert_default();
        content.death.get_or_insert_default();
        Ok(Draft::AmendPatient { id, seen_version, content, reason })
    }
}

/// One round of writes.
struct Writer<'a> {
    requests: &'a Requests,
    actor: Actor,
    restore: &'a Restore,
    round: u32,
}

impl Writer<'_> {
    /// Restores the plan's bookings, entry by entry in the plan's order. Each entry is atomic.
    async fn bookings(&self, plan: &Plan, told: &mpsc::Sender<Restored>) -> Result<(), Error> {
        for entry in &plan.entries {
            let items: Vec<&Item> = entry.iter().filter_map(|at| plan.items.get(*at)).collect();
            if is_done(&self.return_bookings(&items).await?) {
                let ids = items.iter().map(|item| *item.id()).collect();
                if told.send(Restored { module: Module::Agenda, ids }).await.is_err() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    async fn return_bookings(&self, items: &[&Item]) -> Result<Written, Error> {
        let requests = self.requests;
        // The plan has only items in whose units the caller may restore.
        let may = |unit: &_| decide(&self.actor, Module::Agenda, Action::Restore, Some(*unit)) == Decision::Allowed;
        let unit = items.iter().map(|item| item.unit).find(may).ok_or(Error::Denied)?;
        let Restore { id, reason, at, .. } = self.restore;
        let returned = items.iter().filter_map(|item| returned(item)).collect();
        let command = requests.returning(*id, (unit, reason), *at, returned).await?;
        let (header, canonical) = self.request(items);
        let tag = requests.with_keys(|| tag(requests.keyring(), &self.actor, "ReturnAppointments", &canonical))?;
        match requests.propose(envelope(requests.node(), header, tag, self.actor, command)).await {
            Err(Error::Rejected(rejection, index)) => Ok(Written::new(Outcome::Rejected(rejection), index)),
            other => other,
        }
    }

    /// Restores patients and records, each as a new version with the old content.
    async fn documents(&self, plan: &Plan, told: &mpsc::Sender<Restored>) -> Result<(), Error> {
        let is_document = |item: &&Item| item.is_to_do() && item.module() != Module::Agenda;
        let items: Vec<&Item> = plan.items.iter().filter(is_document).collect();
        for some in items.chunks(WRITES_AHEAD) {
            let (mut sent, mut commands) = (Vec::new(), Vec::new());
            for item in some {
                match self.requests.command(self.document(item)?).await {
                    // The next plan shows the obstacle.
                    Err(Error::Rejected(..)) => continue,
                    command => commands.push(command?),
                }
                sent.push(*item);
            }
            for (item, written) in sent.into_iter().zip(self.requests.propose_each(self.actor, commands).await?) {
                let restored = Restored { module: item.module(), ids: vec![*item.id()] };
                if is_done(&written) && told.send(restored).await.is_err() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    fn document(&self, item: &Item) -> Result<Draft, Error> {
        let (versions, reason) = ((item.seen, item.to.unwrap_or(item.seen)), self.restore.reason.clone());
        match item.subject {
            Subject::Record { id, .. } => self.requests.record_as_it_was(item.patient, id, versions, reason),
            _ => self.requests.patient_as_it_was(item.patient, versions, reason),
        }
    }

    /// Derives the request id from the items, so that a retry after a broken stream gets the first outcome.
    fn request(&self, items: &[&Item]) -> (Header, Vec<u8>) {
        let mut canonical = self.restore.id.as_bytes().to_vec();
        canonical.extend_from_slice(&self.round.to_be_bytes());
        for item in items {
            canonical.extend_from_slice(item.id());
            canonical.extend_from_slice(&item.seen.to_be_bytes());
        }
        let mut id = [0; 16];
        blake3::Hasher::new_derive_key("plantao 2026-12 request of a restore")
            .update(&canonical)
            .finalize_xof()
            .fill(&mut id);
        let limit = self.requests.consensus().time().millis().saturating_add(Envelope::LIFETIME_MS / 2);
        let not_after = ClusterTime::saturating_from_millis(limit);
        (Header { request_id: RequestId::from_bytes(id), not_after }, canonical)
    }
}

fn is_done(written: &Written) -> bool {
    !matches!(written.outcome, Outcome::Rejected(_))
}
