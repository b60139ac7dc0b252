//! Delivers the waiting requests in order.
//!
//! Requests that do not depend on each other's results are first sent in one batch. Each keeps its own id, so the batch is only
//! one more copy that was applied before. The `OutboxDeliverer` then takes them one at a time, and judges those that have no result.
//!
//! # Why each request takes effect once
//! - **Repeated deliveries**: the entry that applies a request writes its result, and the rules reject a request that has a
//!   result. A request leaves the disk only after its result is applied here.
//! - **A copy that was applied before**: the audit trail is searched up to the applied index.
//! - **A copy that is still in flight**: it can be applied only until its time limit. While that limit lies ahead, the delivery
//!   has the same id and the same limit, so the later of the two gets the stored outcome of the earlier.

use super::OutboxRequests;
use super::decisions::{AuditOutcomeSearch, RuleDecision};
use crate::pipeline::batch::EntryBudget;
use crate::pipeline::clock_ahead::was_decided_by_rules;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::provisional::queue::QueuedEntry;
use crate::pipeline::{Draft, Error, Requests, Result, add_ms, node_actor, node_envelope};
use plantao_net::identity::Identity;
use plantao_node_raft::consensus::AppliedProgress;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::ServeUnit;
use plantao_node_rules::command::{Batch, BatchGrouping, BatchPart};
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::rows::{DeliveryState, KeyOwner, WrappedKey};
use plantao_node_rules::{Changes, Command, Envelope, PatientId, Rejection, codec, rows};
use plantao_node_store::outbox::OutboxFiles;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// A persistent fault is logged at this interval.
const WARN_INTERVAL: Duration = Duration::from_secs(60);
/// While the rows change, the forecast is rebuilt after this time, or after ten times the duration of the last rebuild.
const FORECAST_AGE_MIN: Duration = Duration::from_millis(500);

/// Delivers requests and keeps the forecast fresh, for as long as the node runs.
pub async fn deliver_requests(requests: Requests, identity: Identity) {
    let (decisions, forecast_keys) = Default::default();
    let mut deliverer = OutboxDeliverer { requests, identity, decisions, rebuild_at: Instant::now(), forecast_keys };
    let mut warned: Option<Instant> = None;
    // A node without the root key cannot read its outbox, but must still report that the outbox is not empty.
    let has_files = deliverer.requests.outbox().with_files_blocking(OutboxFiles::has_requests).await.unwrap_or(false);
    loop {
        deliverer.announce_undelivered(has_files);
        match deliverer.deliver_next().await {
            Ok(DeliveryStep::Delivered) => {}
            Ok(DeliveryStep::Idle) => {
                drop(timeout(CHECK_INTERVAL, deliverer.requests.outbox().wake_delivery.notified()).await)
            }
            Err(error) => {
                if !error.is_transient() && warned.is_none_or(|at| at.elapsed() >= WARN_INTERVAL) {
                    warn!(%error, code = error.code(), "provisional work is not delivered yet");
                    warned = Some(Instant::now());
                }
                sleep(RETRY_PAUSE).await;
            }
        }
    }
}

enum DeliveryStep {
    Delivered,
    Idle,
}

struct OutboxDeliverer {
    requests: Requests,
    identity: Identity,
    decisions: AuditOutcomeSearch,
    rebuild_at: Instant,
    /// Empty, except in the build with planted bugs.
    forecast_keys: BTreeMap<PatientId, WrappedKey>,
}

impl OutboxDeliverer {
    async fn deliver_next(&mut self) -> Result<DeliveryStep> {
        let requests = self.requests.clone();
        if requests.keyring().is_sealed() {
            return Ok(DeliveryStep::Idle);
        }
        OutboxRequests::new(&requests).maintain_outbox_files().await?;
        self.refresh_forecast().await?;
        if !requests.majority().has_majority() {
            return Ok(DeliveryStep::Idle);
        }
        let next = requests.outbox().queue().requests.values().next().cloned();
        let Some(waiting) = next else {
            self.decisions = AuditOutcomeSearch::default();
            OutboxRequests::new(&requests).report_damaged_files(&self.identity).await?;
            self.announce_served_unit().await?;
            return Ok(DeliveryStep::Idle);
        };
        let entry = OutboxRequests::new(&requests).with_unique_id(&waiting.entry)?;
        let is_open = || Ok::<_, Error>(rows::delivery_result(&**requests.state(), entry.origin.request)?.is_none());
        if is_open()? {
            self.send_first_batch().await?;
        }
        if is_open()? {
            self.deliver_request(&waiting, &entry).await?;
        }
        OutboxRequests::new(&requests).count_delivered(&entry)?;
        OutboxRequests::new(&requests).remove_delivered(&waiting).await?;
        Ok(DeliveryStep::Delivered)
    }

    /// Announces that this node has undelivered work, so that charts on all nodes show a warning.
    fn announce_undelivered(&self, has_files: bool) {
        let has_work = {
            let queue = self.requests.outbox().queue();
            if queue.is_loaded { queue.has_changes() } else { has_files }
        };
        self.requests.consensus().reachability().set_has_undelivered_work(has_work, Instant::now().into_std());
    }

    async fn refresh_forecast(&mut self) -> Result {
        let (forecast, is_drained) = {
            let queue = self.requests.outbox().queue();
            (queue.forecast.clone(), queue.requests.is_empty())
        };
        let Some(forecast) = forecast else { return Ok(()) };
        let has_moved = forecast.index != self.requests.applied_index();
        let has_ended = is_drained && forecast.has_requests();
        if has_ended || (has_moved && Instant::now() >= self.rebuild_at) {
            let began = Instant::now();
            OutboxRequests::new(&self.requests).rebuild_forecast().await?;
            self.rebuild_at = Instant::now() + FORECAST_AGE_MIN.max(began.elapsed() * 10);
        }
        if has_ended {
            let round = self.requests.outbox().majority_contact().round;
            info!(confirmed = round.confirmed, held = round.held, "the waiting requests are delivered");
        }
        Ok(())
    }

    /// Proposes the first waiting requests as one batch, if there are several that can go together.
    async fn send_first_batch(&mut self) -> Result {
        let requests = self.requests.clone();
        let first = Vec::from_iter(requests.outbox().queue().requests.values().take(Batch::PARTS_MAX).cloned());
        let mut room = EntryBudget::default();
        let mut objects = BTreeSet::new();
        let mut run = Vec::new();
        for waiting in &first {
            let entry = &waiting.entry;
            // The batch ends before a request whose encryption or verdict would read an object that the batch changes.
            let needs_earlier = entry.patient.is_some_and(|patient| objects.contains(&Object::Patient(patient)));
            if needs_earlier || !objects.insert(entry.object()) {
                break;
            }
            let Some(delivery) = self.batchable_envelope(waiting).await?.filter(|delivery| room.try_add(delivery))
            else {
                break;
            };
            run.push(delivery);
        }
        let [first, _, ..] = &run[..] else { return Ok(()) };
        let outer = requests.one_time_envelope(first.actor, first.command.clone());
        let batch =
            Batch { grouping: BatchGrouping::Each, parts: run.into_iter().map(BatchPart::request_from).collect() };
        let answer = requests.propose_batch(&outer, batch).await?.pop().ok_or(Error::Unknown)?;
        requests.wait_until_applied(answer).await.map(drop)
    }

    /// Returns the envelope for a request that the cluster has never decided, or `None` if it must be delivered on its own.
    async fn batchable_envelope(&mut self, waiting: &QueuedEntry) -> Result<Option<Envelope>> {
        let requests = self.requests.clone();
        let entry = &waiting.entry;
        if rows::delivery_result(&**requests.state(), entry.origin.request)?.is_some() {
            return Ok(None);
        }
        let Ok(draft) = self.draft_with_real_version(entry)? else { return Ok(None) };
        let progress = requests.consensus().applied_progress();
        if self.earlier_decision(waiting, entry, progress).await?.is_some() {
            return Ok(None);
        }
        match self.delivery_envelope(entry, draft, progress).await {
            Ok(mut delivery) => requests.choose_role(&mut delivery).map(|()| Some(delivery)),
            Err(error) if error.is_permanent() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the draft with the real version that it builds on. If the request that was to create that version was not
    /// confirmed, returns that request's delivery state, if any.
    fn draft_with_real_version(&self, entry: &OutboxEntry) -> Result<Result<Draft, Option<DeliveryState>>> {
        let mut draft = entry.draft().ok_or(Error::Damaged)?.clone();
        if let Some(after) = entry.after.filter(|_| !planted(Bug::ProvisionalVersionPlain)) {
            match rows::delivery_result(&**self.requests.state(), after)?.map(|row| row.state) {
                Some(DeliveryState::Confirmed { version }) => draft.set_seen_version(version),
                failed => return Ok(Err(failed)),
            }
        }
        Ok(Ok(draft))
    }

    /// Delivers one request, and returns once this node's rows have its result.
    async fn deliver_request(&mut self, waiting: &Arc<QueuedEntry>, entry: &OutboxEntry) -> Result {
        let requests = self.requests.clone();
        let outbox = OutboxRequests::new(&requests);
        let draft = match self.draft_with_real_version(entry)? {
            Ok(draft) => draft,
            Err(failed) => {
                let verdict = outbox.hold_dependent(entry, failed)?;
                return outbox.record_verdict(&self.identity, entry, verdict).await;
            }
        };
        let decision = match self.obtain_decision(waiting, entry, &draft).await {
            Err(error) if error.is_permanent() => RuleDecision::Refused { code: error.code() },
            other => other?,
        };
        if rows::delivery_result(&**requests.state(), entry.origin.request)?.is_some() {
            return Ok(());
        }
        let verdict = match outbox.verdict_for_delivery(entry, &draft, decision) {
            // The cluster's stored content cannot be decrypted. The request is held, so it does not block later ones.
            Err(error) if error.is_permanent() => outbox.hold_as_pending(entry, error.code(), None)?,
            other => other?,
        };
        outbox.record_verdict(&self.identity, entry, verdict).await
    }

    async fn obtain_decision(
        &mut self,
        waiting: &QueuedEntry,
        entry: &OutboxEntry,
        draft: &Draft,
    ) -> Result<RuleDecision> {
        let requests = self.requests.clone();
        let progress = requests.consensus().applied_progress();
        let now = requests.consensus().cluster_time();
        let outbox = OutboxRequests::new(&requests);
        let decision = match self.earlier_decision(waiting, entry, progress).await? {
            Some(decision) => decision,
            None => outbox.propose_and_apply(self.delivery_envelope(entry, draft.clone(), progress).await?).await?,
        };
        // A rejection as a duplicate was the outcome of a copy from before the cut. A delivery registers the patient anyway.
        let duplicate = Rejection::Duplicate { patient: PatientId::default(), token: Default::default() };
        // This rejection means that a rotation ended the epoch of the patient's key. This node has applied it by now.
        let old_key = Rejection::Invalid { field: Field::Content };
        let is_mended = [duplicate, old_key].iter().any(|it| decision == (RuleDecision::Refused { code: it.code() }));
        if matches!(draft, Draft::Patient { .. }) && is_mended {
            let command = outbox.build_delivery(entry, draft.clone(), now).await?.command;
            let again = node_envelope(requests.node(), entry.actor, command, now, requests.entropy());
            return outbox.propose_and_apply(again).await;
        }
        Ok(decision)
    }

    /// Returns the rules' decision about an earlier copy of the request, searching up to `progress`.
    async fn earlier_decision(
        &mut self,
        waiting: &QueuedEntry,
        entry: &OutboxEntry,
        progress: AppliedProgress,
    ) -> Result<Option<RuleDecision>> {
        let is_searched = entry.origin.request == waiting.entry.origin.request && !planted(Bug::TrailNotSearched);
        if is_searched { self.decisions.find_decision(&self.requests, waiting, progress.index).await } else { Ok(None) }
    }

    /// Builds the envelope for a delivery. `progress` is the point up to which the audit trail was searched.
    async fn delivery_envelope(
        &mut self,
        entry: &OutboxEntry,
        draft: Draft,
        progress: AppliedProgress,
    ) -> Result<Envelope> {
        let now = self.requests.consensus().cluster_time();
        let is_alive = (progress.time..=add_ms(now, Envelope::AHEAD_MS_MAX)).contains(&entry.not_after);
        let not_after = if is_alive { entry.not_after } else { add_ms(now, Envelope::LIFETIME_MS / 2) };
        OutboxRequests::new(&self.requests_for_encryption(entry)).build_delivery(entry, draft, not_after).await
    }

    /// A delivery uses the cluster's keys, because the unit and the cluster may each have a different key for one patient.
    fn requests_for_encryption(&mut self, entry: &OutboxEntry) -> Requests {
        if planted(Bug::ForecastKeyKept)
            && let Some(patient) = entry.patient
        {
            self.forecast_keys.extend(entry.key.clone().map(|key| (patient, key)));
            let forecast = self.requests.empty_forecast();
            let row = |key| (rows::data_key_row_key(KeyOwner::Patient(patient)), Some(codec::encode_row(key)));
            forecast.add_rows(self.forecast_keys.get(&patient).map(row).into_iter().collect::<Changes>());
            return self.requests.with_forecast(&forecast);
        }
        self.requests.clone()
    }

    /// Announces this node's home unit. Other nodes must know it, to warn before they book for that unit.
    async fn announce_served_unit(&self) -> Result {
        let requests = &self.requests;
        let view = &**self.requests.state();
        let named = requests.outbox().settings.unit.as_deref();
        let unit = named.map(|slug| rows::unit_by_slug(view, slug)).transpose()?.flatten();
        if rows::declared_served_unit(view, requests.node())? != unit {
            requests.propose_confirmed(node_actor(&self.identity), Command::ServeUnit(ServeUnit(unit))).await?;
        }
        Ok(())
    }
}

impl OutboxRequests<'_> {
    async fn propose_and_apply(&self, envelope: Envelope) -> Result<RuleDecision> {
        match RuleDecision::from(&self.wait_until_applied(self.propose(envelope).await?).await?.outcome) {
            // An expiry is not a decision. Its entry has advanced cluster time, so the next attempt gets a new time limit.
            RuleDecision::Refused { code }
                if !was_decided_by_rules(code) && code != Rejection::RequestIdReused.code() =>
            {
                Err(Error::Busy)
            }
            decision => Ok(decision),
        }
    }

    pub(crate) fn count_delivered(&self, entry: &OutboxEntry) -> Result {
        let result = rows::delivery_result(&**self.state(), entry.origin.request)?.ok_or(Error::Unknown)?;
        let round = &mut self.outbox().majority_contact().round;
        match result.state {
            DeliveryState::Confirmed { .. } if entry.is_change() => round.confirmed += 1,
            DeliveryState::Held { .. } => round.held += 1,
            _ => {}
        }
        Ok(())
    }
}
