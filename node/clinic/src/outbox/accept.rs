//! Accepts a request into the outbox. The rules first run on the forecast, and the client gets any rejection at once.

use super::OutboxRequests;
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::pipeline::provisional::draft_properties::patient_of;
use crate::pipeline::provisional::entry::{OutboxEntry, OutboxWork, ProvisionalAnswer};
use crate::pipeline::provisional::forecast::Forecast;
use crate::pipeline::provisional::queue::QueuedEntry;
use crate::pipeline::provisional::state::OutboxState;
use crate::pipeline::write::{RequestHeader, WriteResult, new_envelope};
use crate::pipeline::{Caller, DeadlineAndNow, Draft, Error, Result};
use plantao_node_base::work;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::people::{AuthStep, Authenticate};
use plantao_node_rules::clinic::provisional::{OutboxAction, RequestOrigin, VERSION_MIN};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::DeliveryState;
use plantao_node_rules::{
    Actor, Command, Outcome, Rejection, RequestId, UnitId, predict_outcome, retry_or_admission_refusal, rows,
    stays_in_unit,
};
use plantao_node_store::outbox::OutboxFiles;
use plantao_node_store::storage::fs::FsError;
use plantao_text::Phrase;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tracing::error;

/// Sign-ins have their own limit, so that an outbox full of changes locks nobody out.
const SIGN_INS_MAX: u32 = 20_000;
/// No object has this version, so the rules reject it as stale and report the current version.
const NO_VERSION: u32 = 0;

/// A write on its way to the log or into the outbox.
pub(crate) struct PreparedWrite {
    pub(crate) header: RequestHeader,
    pub(crate) tag: Tag,
    pub(crate) actor: Actor,
    pub(crate) draft: Draft,
}

pub(crate) enum AcceptResult {
    Answered(WriteResult),
    /// The outbox did not take the write, so it goes to the log like any other.
    NotQueued(Box<PreparedWrite>),
}

impl OutboxRequests<'_> {
    /// Puts the write into the outbox if its caller opts in, and this node is cut off or is still delivering earlier requests.
    pub(crate) async fn queue_if_cut_off(&self, caller: &Caller, prepared: PreparedWrite) -> Result<AcceptResult> {
        if !caller.accepts_provisional {
            return Ok(AcceptResult::NotQueued(Box::new(prepared)));
        }
        if let Some(written) = self.answer_for_retry(prepared.header.request_id, prepared.tag)? {
            return Ok(AcceptResult::Answered(written));
        }
        if !self.with_view_for(caller).skips_leader() {
            return self.decline_to_queue(prepared);
        }
        // A separate task does the work, so a disconnecting client cannot leave a request on the disk that the queue lacks.
        let requests = self.without_forecast();
        let certificate = caller.leaf.serial.clone();
        let accepting =
            work::spawn(async move { OutboxRequests::new(&requests).accept_write(prepared, certificate).await });
        accepting.await.map_err(|_| Error::Unknown)?
    }

    /// Fails at once instead of waiting for a leader, if the caller opts in and this node is cut off.
    pub fn require_majority(&self, caller: &Caller) -> Result {
        let is_cut_off = self.with_view_for(caller).skips_leader() && self.majority().is_cut_off();
        if is_cut_off { Err(Error::NeedsMajority) } else { Ok(()) }
    }

    /// Passes a write on to the log. It translates the version first, because a form may still carry a provisional version whose
    /// request has been delivered.
    fn decline_to_queue(&self, mut prepared: PreparedWrite) -> Result<AcceptResult> {
        if let Some(((_, object), seen)) = prepared.draft.action_and_object().zip(prepared.draft.seen_version())
            && let Some(maker) = self.request_of_version(object, seen)
            && let Some(version) = self.without_forecast().version_produced_by_request(maker)?
        {
            prepared.draft.set_seen_version(version);
        }
        Ok(AcceptResult::NotQueued(Box::new(prepared)))
    }

    async fn accept_write(&self, prepared: PreparedWrite, certificate: String) -> Result<AcceptResult> {
        let _accepting = self.outbox().accept_lock.lock().await;
        if let Some(written) = self.answer_for_retry(prepared.header.request_id, prepared.tag)? {
            return Ok(AcceptResult::Answered(written));
        }
        let (state, unit) = self.outbox_state()?;
        let Some(unit) = unit.filter(|_| self.is_queueing(state)) else { return self.decline_to_queue(prepared) };
        let object = prepared.draft.action_and_object().filter(|_| prepared.actor.unit.is_none_or(|own| own == unit));
        let mut answer = None;
        if let Some((action, object)) = object {
            if state == OutboxState::CutOffTooLong && action != OutboxAction::SignIn {
                return Err(Error::CutOffTooLong);
            }
            let forecast = self.outbox().queue().forecast.clone().unwrap_or_else(|| self.empty_forecast());
            let requests = self.with_forecast(&forecast);
            let outbox = OutboxRequests::new(&requests);
            answer = match outbox.check_and_append(&forecast, &prepared, unit, object, certificate).await {
                Err(Error::Rejected(rejection, _)) => Some(outbox.rejected_result(object, rejection, &prepared)),
                other => other?,
            };
        }
        match answer {
            Some(written) => Ok(AcceptResult::Answered(written)),
            None if self.majority().is_cut_off() => Err(Error::NeedsMajority),
            None => self.decline_to_queue(prepared),
        }
    }

    /// Checks a request on the forecast, and appends it to the outbox. Returns `None` if the request touches another unit.
    async fn check_and_append(
        &self,
        forecast: &Arc<Forecast>,
        prepared: &PreparedWrite,
        unit: UnitId,
        object: Object,
        certificate: String,
    ) -> Result<Option<WriteResult>> {
        let PreparedWrite { header, tag, actor, .. } = *prepared;
        // The index is read before the stored outcomes are checked, so a copy applied in between is found in the audit trail.
        let since_index = self.applied_index();
        let mut draft = prepared.draft.clone();
        if let Draft::Patient { content, .. } = &mut draft {
            content.clear_empty_fields();
        }
        let after = self.translate_version(forecast, object, &mut draft)?;
        HiddenFields::new(self).preserve(&actor, None, &mut draft).await?;
        let mut request =
            new_envelope(self.node(), header, tag, actor, Drafts::new(self).build_command(draft.clone()).await?);
        self.choose_role(&mut request)?;
        if let Some(written) = self.translate_to_cluster_time(&mut request).await? {
            return Ok(Some(written));
        }
        request.proposed_at = self.majority().time_for_expiry_check(request.not_after);
        match retry_or_admission_refusal(&**self.state(), &request)? {
            None => {}
            Some(Outcome::Rejected(rejection)) => return Err(Error::Rejected(rejection, 0)),
            Some(outcome) => return Ok(Some(WriteResult::new(outcome, self.applied_index()))),
        }
        if !stays_in_unit(self.view(), &request.command, unit)? {
            return Ok(None);
        }
        let (outcome, rows) = predict_outcome(self.view(), &request)?;
        let answer = match &outcome {
            Outcome::Rejected(Rejection::SignInRefused) => ProvisionalAnswer::SignInRefused,
            Outcome::Rejected(rejection) => return Err(Error::Rejected(rejection.clone(), 0)),
            Outcome::Confirmed { version, changed: false, .. } => self.answer_no_op_write(&draft, object, *version)?,
            _ => ProvisionalAnswer::Changed,
        };
        // Delivery trusts a stored sign-in, so a sign-in that the rules rejected here must be stored as a failure.
        if let (ProvisionalAnswer::SignInRefused, Draft::Plain(Command::Authenticate(Authenticate(_, step, _)))) =
            (&answer, &mut draft)
        {
            *step = AuthStep::Fail;
        }
        let key = if let Command::RegisterPatient(register) = request.command { Some(register.key) } else { None };
        let entry = OutboxEntry {
            origin: RequestOrigin { request: header.request_id, tag, unit, made_at: request.proposed_at, certificate },
            actor: request.actor,
            patient: patient_of(self.view(), &draft, object)?,
            not_after: request.not_after,
            since_index,
            after,
            key,
            answer,
            work: OutboxWork::Request(Box::new(draft)),
        };
        self.check_outbox_room(&entry)?;
        let waiting = self.append_entry(entry).await?;
        forecast.add_request(waiting.position, &waiting.entry, &outcome, rows);
        self.enqueue_with_forecast(forecast, &waiting);
        Ok(Some(stored_answer(&waiting)))
    }

    /// Answers a request that changed nothing. If its content differs, the cluster would silently keep the stored content.
    /// Delivery would turn that into a pending item, so the request is rejected now.
    fn answer_no_op_write(&self, draft: &Draft, object: Object, version: u32) -> Result<ProvisionalAnswer> {
        if Drafts::new(self).matches_stored_content(draft)? == Some(false) {
            return Err(Error::Rejected(exists_rejection(object), 0));
        }
        Ok(ProvisionalAnswer::Unchanged(self.version_for_client(object, version)))
    }

    /// Translates the draft's provisional version into the forecast's number. Returns the request that created this version.
    fn translate_version(&self, forecast: &Forecast, object: Object, draft: &mut Draft) -> Result<Option<RequestId>> {
        let Some(seen) = draft.seen_version() else { return Ok(None) };
        if seen >= VERSION_MIN {
            let maker = self.request_of_version(object, seen);
            let version = maker.map(|maker| self.version_produced_by_request(maker)).transpose()?.flatten();
            draft.set_seen_version(version.unwrap_or(NO_VERSION));
            return Ok(maker);
        }
        // The caller saw the cluster's version with this number, but the forecast has a different version under the same number.
        if let Some(maker) = forecast.request_of_version(object, seen)
            && self.without_forecast().version_produced_by_request(maker)? != Some(seen)
        {
            draft.set_seen_version(NO_VERSION);
        }
        Ok(None)
    }

    fn request_of_version(&self, object: Object, version: u32) -> Option<RequestId> {
        self.outbox().queue().request_at(version.checked_sub(VERSION_MIN)?, object)
    }

    fn rejected_result(&self, object: Object, rejection: Rejection, prepared: &PreparedWrite) -> WriteResult {
        let times =
            DeadlineAndNow { not_after: prepared.header.not_after, now: self.majority().provisional_timestamp() };
        let times = (rejection == Rejection::LifetimeTooLong).then_some(times);
        let rejection = match rejection {
            Rejection::StaleVersion { current } => {
                Rejection::StaleVersion { current: self.version_for_client(object, current) }
            }
            other => other,
        };
        WriteResult { wrong_clock: times, ..WriteResult::provisional(Outcome::Rejected(rejection)) }
    }

    /// Returns the response for a retry of a request that is in this outbox, or that some outbox has delivered.
    pub(super) fn answer_for_retry(&self, request: RequestId, tag: Tag) -> Result<Option<WriteResult>> {
        let reused = || WriteResult::provisional(Outcome::Rejected(Rejection::RequestIdReused));
        // The queue is read before the results, because a request leaves the queue only after it has a result.
        if let Some(waiting) = self.outbox().queue().get(request) {
            return Ok(Some(if waiting.entry.origin.tag == tag { stored_answer(&waiting) } else { reused() }));
        }
        let Some(result) = rows::delivery_result(&**self.state(), request)? else { return Ok(None) };
        let index = self.applied_index();
        Ok(Some(match result.state {
            _ if result.tag != tag => reused(),
            DeliveryState::Confirmed { version } => {
                WriteResult::new(Outcome::Confirmed { version, changed: true, node: None }, index)
            }
            DeliveryState::Refused { .. } => WriteResult::rejected(Rejection::SignInRefused, index),
            DeliveryState::Held { .. } | DeliveryState::Resolved | DeliveryState::Discarded => {
                WriteResult::provisional(Outcome::Confirmed { version: VERSION_MIN, changed: true, node: None })
            }
        }))
    }

    fn check_outbox_room(&self, entry: &OutboxEntry) -> Result {
        let queue = self.outbox().queue();
        let why = match entry.is_change() {
            true if self.has_bad_disk() => Phrase("request-on-disk-full-or-fails"),
            true if queue.is_full(&self.outbox().settings) => Phrase("request-reached-limit"),
            false if queue.sign_in_count() >= SIGN_INS_MAX => Phrase("request-holds-too-many-sign-ins"),
            _ => return Ok(()),
        };
        Err(Error::OutboxFull { why })
    }

    /// Encrypts an entry and syncs it at the next position. The caller must hold `accept_lock`, and add the entry to the queue.
    pub(super) async fn append_entry(&self, entry: OutboxEntry) -> Result<Arc<QueuedEntry>> {
        let bytes = self.encrypt_entry(&entry)?;
        let position = {
            let mut queue = self.outbox().queue();
            queue.last_position = queue.last_position.saturating_add(1);
            queue.last_position
        };
        let waiting = QueuedEntry::new(position, bytes.len(), entry);
        let name = waiting.file_name();
        let write = move |files: &OutboxFiles| files.write(name, &bytes).inspect_err(|_| files.remove(name));
        self.outbox().with_files_blocking(write).await?.map_err(disk_error)?;
        Ok(waiting)
    }

    pub(super) fn enqueue_with_forecast(&self, forecast: &Arc<Forecast>, waiting: &Arc<QueuedEntry>) {
        let mut queue = self.outbox().queue();
        queue.insert(waiting);
        queue.forecast = Some(Arc::clone(forecast));
        queue.revision += u64::from(waiting.entry.is_change());
        self.outbox().wake_delivery.notify_one();
    }
}

pub(super) fn stored_answer(waiting: &QueuedEntry) -> WriteResult {
    WriteResult::provisional(match waiting.entry.answer {
        ProvisionalAnswer::Changed => {
            Outcome::Confirmed { version: VERSION_MIN.saturating_add(waiting.position), changed: true, node: None }
        }
        ProvisionalAnswer::Unchanged(version) => Outcome::Confirmed { version, changed: false, node: None },
        ProvisionalAnswer::SignInRefused => Outcome::Rejected(Rejection::SignInRefused),
    })
}

pub(super) fn exists_rejection(object: Object) -> Rejection {
    let what = match object {
        Object::Patient(_) => ObjectKind::Patient,
        Object::Appointment(_) => ObjectKind::Appointment,
        Object::Record(_) => ObjectKind::Record,
        Object::Consent(_) => ObjectKind::Consent,
        _ => ObjectKind::Image,
    };
    Rejection::Exists { what }
}

/// Converts a disk error. It logs the cause at most once a minute, because delivery and every client keep retrying.
pub(super) fn disk_error(fault: FsError) -> Error {
    static LOGGED: Mutex<Option<Instant>> = Mutex::new(None);
    let mut logged = LOGGED.lock().unwrap_or_else(PoisonError::into_inner);
    if logged.is_none_or(|at| at.elapsed() >= Duration::from_secs(60)) {
        *logged = Some(Instant::now());
        error!(error = format!("{:#}", anyhow::Error::new(fault)), "the files of the outbox cannot be used");
    }
    Error::OutboxFull { why: Phrase("request-cannot-use-disk") }
}
