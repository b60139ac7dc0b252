//! Linearizable and local reads. The node checks the caller's rights, and records a read for the audit trail before it
//! returns content.

use super::content::DemographicsContent;
use crate::journal::ReadEvent;
use crate::pipeline::provisional::time_limit::OutageTimeLimitState;
use crate::pipeline::{Error, REQUEST_TIME_MAX, Requests, Result, WriteResult, deadline, is_allowed};
use futures_util::future::BoxFuture;
use plantao_net::time::millis;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{UnitId, rows, *};
use plantao_node_store::crypto::{DataKey, FrameKind};
use plantao_text::Phrase;
use std::sync::Arc;

/// How fresh an answer must be.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Consistency {
    /// Sees every write acknowledged before the read began.
    Linearizable,
    /// Reads this node's own state, which may be stale.
    Local {
        /// The read fails unless the node has heard from a leader within this time. `None` allows any staleness.
        staleness_ms_max: Option<u64>,
        /// The node first waits until it has applied this index.
        index_min: u64,
    },
}

/// The log position that an answer reflects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadPosition {
    /// The applied log index.
    pub index: u64,
    /// The cluster time at that index.
    pub time: ClusterTime,
    /// The consistency that the caller requested.
    pub consistency: Consistency,
    /// Milliseconds since a leader was heard; 0 for linearizable.
    pub staleness_ms: u64,
    /// Whether the response includes provisional work from the forecast.
    pub is_provisional: bool,
}

/// A patient with decrypted demographics.
pub struct DecryptedPatient {
    pub id: PatientId,
    /// The unit that registered the patient.
    pub unit: UnitId,
    pub version: u32,
    pub content: DemographicsContent,
    /// The main registration, if this one is a duplicate.
    pub merged_into: Option<PatientId>,
    /// The registrations that were merged into this one.
    pub duplicates: Vec<PatientId>,
    /// `content` without its document, completed by the duplicates; `None` if there are none.
    pub combined: Option<DemographicsContent>,
}

/// A decrypted version of a record.
pub struct DecryptedRecord {
    pub id: RecordId,
    /// The record's head row.
    pub row: rows::RecordRow,
    pub version: u32,
    /// When this version was written.
    pub written_at: ClusterTime,
    pub author: ActorId,
    /// Whether the record is withdrawn from the chart at this version.
    pub is_withdrawn: bool,
    /// When a cut-off unit accepted this version, if it was provisional.
    pub made_at: Option<ClusterTime>,
    /// The reason, if this version is an amendment.
    pub reason: String,
    /// The document as the client sent it.
    pub document: Vec<u8>,
}

const fn lag_error(_: plantao_node_raft::consensus::ApplyTimeout) -> Error {
    Error::Unavailable { why: Phrase("request-node-lags-behind-leader") }
}

impl Requests {
    /// Waits until this node has applied every entry that was committed when the call began. A forecast does not wait.
    ///
    /// # Errors
    /// No leader answers, or this node lags.
    pub async fn catch_up(&self) -> Result<u64> {
        if self.skips_leader() {
            return Ok(self.applied_index());
        }
        let deadline = deadline::deadline_within(REQUEST_TIME_MAX);
        let index = self.shared.parts.forwarder.read_index(deadline).await;
        let index = index.map_err(|_| Error::Unavailable { why: Phrase("request-no-leader-answers") })?;
        if planted(Bug::ReadWithoutWaiting) {
            return Ok(index);
        }
        self.consensus().wait_until_applied(index, deadline).await.map_err(lag_error)?;
        Ok(index)
    }

    /// Waits until this node has applied the log index that a write returned.
    pub(crate) async fn wait_applied(&self, index: u64) -> Result {
        let deadline = deadline::deadline_within(REQUEST_TIME_MAX);
        self.consensus().wait_until_applied(index, deadline).await.map(drop).map_err(lag_error)
    }

    /// Waits until this node is fresh enough for `consistency`.
    ///
    /// # Errors
    /// No leader answers, or this node is staler than allowed.
    pub fn wait_for_consistency(&self, consistency: Consistency) -> BoxFuture<'_, Result<ReadPosition>> {
        Box::pin(async move {
            let any_age = Consistency::Local { staleness_ms_max: None, index_min: 0 };
            let consistency =
                if self.skips_leader() && consistency == Consistency::Linearizable { any_age } else { consistency };
            let staleness_ms = match consistency {
                Consistency::Linearizable if planted(Bug::ReadWithoutIndex) => 0,
                Consistency::Linearizable => {
                    self.catch_up().await?;
                    0
                }
                Consistency::Local { staleness_ms_max, index_min } => {
                    if index_min > 0 {
                        self.wait_applied(index_min).await?;
                    }
                    let age = self.consensus().time_since_leader_contact();
                    let age_ms = age.map_or(u64::MAX, millis);
                    match staleness_ms_max {
                        Some(bound_ms) if age_ms > bound_ms => return Err(Error::TooStale { age_ms, bound_ms }),
                        _ => age_ms,
                    }
                }
            };
            let mut progress = self.consensus().applied_progress();
            if planted(Bug::AsOfAhead) {
                progress.index += 20;
            }
            let is_provisional = self.is_provisional();
            let consistency = if is_provisional { any_age } else { consistency };
            Ok(ReadPosition { index: progress.index, time: progress.time, consistency, staleness_ms, is_provisional })
        })
    }

    /// Checks that the caller may read the object, and audits a refusal.
    ///
    /// # Errors
    /// `Denied`.
    pub async fn authorize_read(
        &self,
        actor: &Actor,
        module: Module,
        unit: Option<UnitId>,
        object: Object,
        patient: Option<PatientId>,
    ) -> Result {
        let is_chart = actor.via_program.is_some()
            && actor.role == Role::Clinician
            && matches!(module, Module::Records | Module::Images | Module::Documents | Module::Consents);
        let is_permitted = match patient.filter(|_| is_chart) {
            // The erasure is checked first: nobody treats an erased patient, and a plain refusal would offer an emergency access.
            Some(patient) => self.check_not_erased(patient).and_then(|()| self.has_chart_access(actor, patient))?,
            None => is_allowed(actor, module, Action::Read, unit),
        };
        // A clinician's permission depends on the patient, so that role is never a fallback.
        let is_allowed_as =
            |other: &Actor| other.role != Role::Clinician && is_allowed(other, module, Action::Read, unit);
        if !is_permitted && !self.actors_in_other_roles(actor)?.iter().any(is_allowed_as) {
            return self.deny(actor, object, patient).await;
        }
        // Even the list of a chart's items reveals something to a person, so it is audited.
        if is_chart && matches!(object, Object::Patient(_)) {
            self.audit_read(actor, Object::Many, patient, Some(0)).await?;
        }
        Ok(())
    }

    /// Records a refused read in the audit trail, and fails with `Denied`.
    pub(crate) async fn deny<T>(&self, actor: &Actor, object: Object, patient: Option<PatientId>) -> Result<T> {
        self.audit_read(actor, object, patient, None).await.and(Err(Error::Denied))
    }

    /// Checks that the caller may list objects of this module, and audits a refusal.
    pub(crate) async fn authorize_list(&self, actor: &Actor, module: Module, unit: Option<UnitId>) -> Result {
        self.authorize_read(actor, module, unit, Object::Many, None).await
    }

    /// Audits a program's list. Even without content, the list reveals that and when this patient was treated, and an incident's
    /// investigation must find that.
    pub(crate) async fn audit_listing_by_program(&self, actor: &Actor, object: Object, patient: PatientId) -> Result {
        if actor.via_program.is_some() {
            return Ok(());
        }
        self.audit_read(actor, object, Some(patient), Some(0)).await
    }

    /// Refuses a patient who is erased, or whom a doubted erasure hides.
    pub(crate) fn check_not_erased(&self, patient: PatientId) -> Result {
        if is_erased_or_hidden(self.view(), patient)? { Err(Error::Erased) } else { Ok(()) }
    }

    /// Whether this professional has access to the patient's chart today.
    pub(crate) fn has_chart_access(&self, actor: &Actor, patient: PatientId) -> Result<bool> {
        let reach_ms = i64::try_from(self.shared.parts.treats_within.as_millis()).unwrap_or(0);
        let now = self.consensus().cluster_time();
        if self.majority().expired_limit_restricts(actor) {
            return self.majority().is_booked_today(actor, patient);
        }
        if self.majority().outage_time_limit_state() == OutageTimeLimitState::Extended
            && !self.majority().is_patient_of_home_unit(actor, patient, reach_ms)?
        {
            return Ok(plantao_node_rules::clinic::people::has_emergency_access(self.view(), actor, patient, now)?);
        }
        Ok(plantao_node_rules::clinic::people::may_open_chart(self.view(), actor, patient, now, reach_ms)?
            || self.has_pending_booking(actor, patient, reach_ms)?)
    }

    /// Records a read for the audit trail. `version_to_show` is the version that the response shows; `None` records a refused read.
    pub(crate) async fn audit_read(
        &self,
        actor: &Actor,
        object: Object,
        patient: Option<PatientId>,
        shown: Option<u32>,
    ) -> Result {
        if planted(Bug::ReadNotNoted) {
            return Ok(());
        }
        // All content passes here before it is shown.
        if shown.is_some()
            && self.majority().expired_limit_restricts(actor)
            && !self.majority().is_readable_past_time_limit(actor, object, patient)?
        {
            return Err(Error::CutOffTooLong);
        }
        let read = ReadEvent { actor: *actor, at: self.consensus().cluster_time(), object, patient, shown };
        Ok(self.journal().record_read(read).await?)
    }

    pub(crate) fn decrypt_patient(
        &self,
        id: PatientId,
        row: &rows::PatientRow,
        version: u32,
    ) -> Result<DecryptedPatient> {
        let Some(stored) = rows::patient_version(self.view(), id, version)? else {
            return self.check_not_erased(id).and(Err(Error::NotFound(ObjectKind::Patient)));
        };
        let content = self.decrypt_demographics(id, version, &stored.content)?.with_name_suffix(version);
        let merged_into = rows::merged_registrations(self.view(), id)?.first().copied().filter(|main| *main != id);
        let unit = row.unit;
        Ok(DecryptedPatient { id, unit, version, content, merged_into, duplicates: Vec::new(), combined: None })
    }

    pub(crate) fn decrypt_record(&self, id: RecordId, row: rows::RecordRow, version: u32) -> Result<DecryptedRecord> {
        let stored = rows::record_version(self.view(), id, version)?.ok_or(Error::NotFound(ObjectKind::Record))?;
        let document =
            self.decrypt_for_patient(row.patient, id.as_bytes(), version, FrameKind::Record, &stored.content)?;
        let reason = match &stored.reason {
            Some(reason) => {
                let text = self.decrypt_for_patient(row.patient, id.as_bytes(), version, FrameKind::Reason, reason)?;
                String::from_utf8(text).map_err(|_| Error::Damaged)?
            }
            None => String::new(),
        };
        let is_withdrawn = stored.withdrawn_in.is_some();
        let (written_at, made_at, author) = (stored.at, stored.made_at, stored.by);
        Ok(DecryptedRecord { id, row, version, written_at, made_at, author, is_withdrawn, reason, document })
    }

    /// Returns the key of a patient or a unit. If this node does not know the owner, it looks again at the read index.
    pub(crate) async fn key_of_owner(&self, owner: KeyOwner) -> Result<Arc<DataKey>> {
        self.require_root_key()?;
        self.existing_key(owner).await
    }

    /// Returns the key of an existing owner. This node may lag behind the node that registered the owner, so absence is certain
    /// only at the read index.
    pub(crate) async fn existing_key(&self, owner: KeyOwner) -> Result<Arc<DataKey>> {
        if let Some(key) = self.data_key_of(owner)? {
            return Ok(key);
        }
        let index = self.catch_up().await?;
        let what = if matches!(owner, KeyOwner::Unit(_)) { ObjectKind::Unit } else { ObjectKind::Patient };
        self.data_key_of(owner)?.ok_or(Error::Rejected(Rejection::Unknown { what }, index))
    }

    /// Returns a row that must exist. If this node lacks the row, it catches up once before it rejects the request.
    pub(crate) async fn existing_row<T>(
        &self,
        what: ObjectKind,
        find: impl Fn(&dyn View) -> ViewResult<Option<T>>,
    ) -> Result<T> {
        if let Some(found) = find(self.view())? {
            return Ok(found);
        }
        let index = self.catch_up().await?;
        find(self.view())?.ok_or(Error::Rejected(Rejection::Unknown { what }, index))
    }

    /// The row of a version that the caller saw, perhaps on a node that is ahead of this one.
    pub(crate) async fn seen_version_row<T>(
        &self,
        version: u32,
        find: impl Fn(&dyn View, u32) -> ViewResult<Option<T>>,
    ) -> Result<Option<T>> {
        if let Some(found) = find(self.view(), version)? {
            return Ok(Some(found));
        }
        self.catch_up().await?;
        Ok(find(self.view(), version)?)
    }

    /// # Errors
    /// The unit is not known, or this node has no keys.
    pub fn unit_name(&self, unit: UnitId) -> Result<String> {
        let row = rows::unit(self.view(), unit)?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        Ok(self.decrypt_directory(unit, unit.as_bytes(), &row.content)?.name)
    }

    /// Waits until this node has applied the write.
    ///
    /// # Errors
    /// The wait timed out.
    pub async fn wait_until_applied(&self, written: WriteResult) -> Result<WriteResult> {
        self.wait_applied(written.index).await.map(|()| written).map_err(|_| Error::Unknown)
    }

    /// Returns a patient's key even if the patient is hidden. A hold must be able to stop a hidden patient's erasure, and that
    /// erasure needs its tokens.
    pub(crate) async fn key_even_if_hidden(&self, patient: PatientId) -> Result<Arc<DataKey>> {
        let owner = KeyOwner::Patient(patient);
        match rows::data_key(self.view(), owner)? {
            Some(wrapped) if !wrapped.is_erased() && rows::is_patient_hidden(self.view(), patient)? => {
                self.unwrap_key(owner, &wrapped)
            }
            _ => self.existing_key(owner).await,
        }
    }
}

/// Whether the caller sees the texts of an agenda: names, services and reasons. Any of them may reveal a treatment.
pub(crate) fn sees_agenda_texts(actor: &Actor, unit: UnitId) -> bool {
    is_allowed(actor, Module::Patients, Action::Read, Some(unit))
}

/// Returns the version that a response shows: the requested one, or the current one for 0.
pub(crate) fn version_to_show(what: ObjectKind, requested: u32, current: u32) -> Result<u32> {
    match requested {
        0 => Ok(current),
        // Versions count from 1 without gaps.
        requested if requested <= current => Ok(requested),
        _ => Err(Error::NotFound(what)),
    }
}

/// Returns a person's readable registrations. An erasure list may have erased or hidden only some of them.
pub(crate) fn readable_registrations(view: &dyn View, patient: PatientId) -> ViewResult<Vec<PatientId>> {
    let mut readable = Vec::new();
    for id in rows::merged_registrations(view, patient)? {
        readable.extend((!is_erased_or_hidden(view, id)?).then_some(id));
    }
    Ok(readable)
}

/// Returns one page of a list over all registrations of a person. `sort_key` gives an item's position for the list's cursor.
pub(crate) fn page_across_registrations<T, P: Ord>(
    view: &dyn View,
    patient: PatientId,
    order: Order,
    limit: usize,
    list: impl Fn(PatientId) -> ViewResult<Vec<T>>,
    sort_key: impl Fn(&T) -> P,
) -> ViewResult<Vec<T>> {
    let mut items = Vec::new();
    for id in readable_registrations(view, patient)? {
        items.extend(list(id)?);
    }
    items.sort_by_key(sort_key);
    if order == Order::Descending {
        items.reverse();
    }
    items.truncate(limit);
    Ok(items)
}
