//! Linearizable and local reads. The node checks the caller's rights, and records a read for the audit trail before it
//! returns content.

use super::content::{DemographicsContent, DirectoryContent};
use crate::journal::ReadEvent;
use crate::outbox::OutagePhase;
use crate::people::default_if_erased;
use crate::pipeline::deadline;
use crate::pipeline::handle::{Caller, Error, REQUEST_TIME_MAX, Requests};
use futures_util::future::BoxFuture;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::engine::access::{AccessDecision, check_access};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{AgendaCursor, AgendaFilter, AgendaOwner, RecordCursor};
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::Kind;
use plantao_text::Phrase;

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

/// A booking with its id.
pub(crate) type Booking = (AppointmentId, rows::AppointmentRow);

const fn lag_error(_: plantao_node_raft::consensus::NotApplied) -> Error {
    Error::Unavailable { why: Phrase("request-node-lags-behind-leader") }
}

impl Requests {
    /// Waits until this node has applied every entry that was committed when the call began. A forecast does not wait.
    pub async fn catch_up(&self) -> Result<u64, Error> {
        if self.is_local() {
            return Ok(self.consensus().progress().index);
        }
        let deadline = deadline::deadline_within(REQUEST_TIME_MAX);
        let index = self
            .0
            .parts
            .forwarder
            .read_index(deadline)
            .await
            .map_err(|_| Error::Unavailable { why: Phrase("request-no-leader-answers") })?;
        if planted(Bug::ReadWithoutWaiting) {
            return Ok(index);
        }
        self.consensus().wait_applied(index, deadline).await.map_err(lag_error)?;
        Ok(index)
    }

    /// Waits until this node has applied the log index that a write returned.
    pub(crate) async fn wait_applied(&self, index: u64) -> Result<(), Error> {
        self.consensus()
            .wait_applied(index, deadline::deadline_within(REQUEST_TIME_MAX))
            .await
            .map(drop)
            .map_err(lag_error)
    }

    /// Waits until this node is fresh enough for `consistency`.
    ///
    /// # Errors
    /// No leader answers, or this node is staler than allowed.
    pub fn wait_for_consistency(&self, consistency: Consistency) -> BoxFuture<'_, Result<ReadPosition, Error>> {
        Box::pin(async move {
            let any_age = Consistency::Local { staleness_ms_max: None, index_min: 0 };
            let consistency =
                if self.is_local() && consistency == Consistency::Linearizable { any_age } else { consistency };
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
                    let age_ms = age.map_or(u64::MAX, |age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
                    match staleness_ms_max {
                        Some(bound_ms) if age_ms > bound_ms => return Err(Error::TooStale { age_ms, bound_ms }),
                        _ => age_ms,
                    }
                }
            };
            let mut progress = self.consensus().progress();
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
    ) -> Result<(), Error> {
        let is_chart = actor.via_program.is_some()
            && actor.role == Role::Clinician
            && matches!(module, Module::Records | Module::Images | Module::Documents | Module::Consents);
        let is_allowed = match patient.filter(|_| is_chart) {
            // The erasure is checked first: nobody treats an erased patient, and a plain refusal would offer an emergency access.
            Some(patient) => self.check_not_erased(patient).and_then(|()| self.has_chart_access(actor, patient))?,
            None => check_access(actor, module, Action::Read, unit) == AccessDecision::Allowed,
        };
        // A clinician's permission depends on the patient, so that role is never a fallback.
        let may_instead = |other: &Actor| {
            other.role != Role::Clinician && check_access(other, module, Action::Read, unit) == AccessDecision::Allowed
        };
        if !is_allowed && !self.in_other_roles(actor)?.iter().any(may_instead) {
            self.audit_read(actor, object, patient, None).await?;
            return Err(Error::Denied);
        }
        // Even the list of a chart's items reveals something to a person, so it is audited.
        if is_chart && matches!(object, Object::Patient(_)) {
            self.audit_read(actor, Object::Many, patient, Some(0)).await?;
        }
        Ok(())
    }

    /// Audits a program's list. Even without content, the list reveals that and when this patient was treated, and an incident's
    /// investigation must find that.
    pub(crate) async fn audit_program_list(
        &self,
        actor: &Actor,
        object: Object,
        patient: PatientId,
    ) -> Result<(), Error> {
        if actor.via_program.is_some() {
            return Ok(());
        }
        self.audit_read(actor, object, Some(patient), Some(0)).await
    }

    /// Refuses a patient who is erased, or whom a doubted erasure hides.
    pub(crate) fn check_not_erased(&self, patient: PatientId) -> Result<(), Error> {
        if is_erased_or_hidden(self.view(), patient)? { Err(Error::Erased) } else { Ok(()) }
    }

    /// Whether this professional has access to the patient's chart today.
    pub(crate) fn has_chart_access(&self, actor: &Actor, patient: PatientId) -> Result<bool, Error> {
        let reach_ms = i64::try_from(self.0.parts.treats_within.as_millis()).unwrap_or(0);
        let now = self.consensus().cluster_time();
        if self.is_overdue_for(actor) {
            return self.is_booked_today(actor, patient);
        }
        if self.phase() == OutagePhase::Extended && !self.is_of_home_unit(actor, patient, reach_ms)? {
            return Ok(plantao_node_rules::clinic::people::has_emergency(self.view(), actor, patient, now)?);
        }
        Ok(plantao_node_rules::clinic::people::may_open_chart(self.view(), actor, patient, now, reach_ms)?
            || self.has_pending_booking(actor, patient, reach_ms)?)
    }

    /// Records a read for the audit trail. `shown` is the version that the response shows; `None` records a refused read.
    pub(crate) async fn audit_read(
        &self,
        actor: &Actor,
        object: Object,
        patient: Option<PatientId>,
        shown: Option<u32>,
    ) -> Result<(), Error> {
        if planted(Bug::ReadNotNoted) {
            return Ok(());
        }
        // All content passes here before it is shown.
        if shown.is_some() && self.is_overdue_for(actor) && !self.stays_readable(actor, object, patient)? {
            return Err(Error::CutOffTooLong);
        }
        let read = ReadEvent { actor: *actor, at: self.consensus().cluster_time(), object, patient, shown };
        Ok(self.journal().record_read(read).await?)
    }

    /// Decrypts a unit, a professional or a room. That is not patient data, so it needs a permission but no audit entry.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn directory(&self, unit: UnitId, object: &[u8; 16], frame: &Sealed) -> Result<DirectoryContent, Error> {
        self.decrypt_directory(unit, object, frame)
    }

    /// Reads one patient; `version` 0 is the current version.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn patient(&self, actor: &Actor, id: PatientId, version: u32) -> Result<DecryptedPatient, Error> {
        let row = rows::patient(self.view(), id)?;
        let unit = row.as_ref().map(|row| row.unit);
        self.authorize_read(actor, Module::Patients, unit, Object::Patient(id), Some(id)).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(id)?;
        let version = shown(ObjectKind::Patient, version, row.version)?;
        self.audit_read(actor, Object::Patient(id), Some(id), Some(version)).await?;
        let open = if version == row.version {
            self.decrypt_with_duplicates(id, &row)
        } else {
            self.decrypt_patient(id, &row, version)
        };
        Ok(open?.shown_to(actor))
    }

    /// The current version of a registration, with what its duplicates add.
    pub(crate) fn decrypt_with_duplicates(
        &self,
        id: PatientId,
        row: &rows::PatientRow,
    ) -> Result<DecryptedPatient, Error> {
        let (view, mut open) = (self.view(), self.decrypt_patient(id, row, row.version)?);
        if open.merged_into.is_some() {
            return Ok(open);
        }
        for duplicate in rows::merged_registrations(view, id)?.into_iter().skip(1) {
            let row = rows::patient(view, duplicate)?.ok_or(Error::Damaged)?;
            let other =
                default_if_erased(self.decrypt_patient(duplicate, &row, row.version).map(|other| other.content))?;
            let own = || DemographicsContent {
                document: Vec::new(),
                death: open.content.day_of_death(),
                ..open.content.clone()
            };
            open.combined.get_or_insert_with(own).fill_from(other);
            open.duplicates.push(duplicate);
        }
        Ok(open)
    }

    pub(crate) fn decrypt_patient(
        &self,
        id: PatientId,
        row: &rows::PatientRow,
        version: u32,
    ) -> Result<DecryptedPatient, Error> {
        let Some(kept) = rows::patient_version(self.view(), id, version)? else {
            return self.check_not_erased(id).and(Err(Error::NotFound(ObjectKind::Patient)));
        };
        let content = self.decrypt_demographics(id, version, &kept.content)?.with_whole_name(version);
        let merged_into = rows::merged_registrations(self.view(), id)?.first().copied().filter(|main| *main != id);
        Ok(DecryptedPatient {
            id,
            unit: row.unit,
            version,
            content,
            merged_into,
            duplicates: Vec::new(),
            combined: None,
        })
    }

    /// Lists patients without their content.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_patients(
        &self,
        actor: &Actor,
        mut after: Option<PatientId>,
        limit: usize,
    ) -> Result<Vec<(PatientId, rows::PatientRow)>, Error> {
        self.authorize_read(actor, Module::Patients, None, Object::Many, None).await?;
        let (view, mut visible) = (self.view(), Vec::new());
        // A short page would end the list, so further patients fill the places of hidden ones.
        while visible.len() < limit.min(rows::PAGE_ROWS_MAX) {
            let page = rows::patients(view, after, limit - visible.len())?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            for (id, row) in page {
                visible.extend((!rows::is_hidden(view, id)?).then_some((id, row)));
            }
        }
        Ok(visible)
    }

    /// Reads a booking. If `content` is set, includes its document and service, which need the permission to read patients.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn appointment(
        &self,
        actor: &Actor,
        id: AppointmentId,
        content: bool,
    ) -> Result<(rows::AppointmentRow, Vec<u8>, String), Error> {
        let row = rows::appointment(self.view(), id)?;
        let unit = row.as_ref().map(|row| row.slot.unit);
        self.authorize_read(actor, Module::Agenda, unit, Object::Appointment(id), None).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Appointment))?;
        if !content {
            return Ok((row, Vec::new(), String::new()));
        }
        // The document names the treatment, and often the patient.
        self.authorize_read(actor, Module::Patients, unit, Object::Appointment(id), Some(row.patient)).await?;
        self.audit_read(actor, Object::Appointment(id), Some(row.patient), Some(row.version)).await?;
        let document = self.document_for(actor, id, &row)?;
        let service = self.service_of(id, &row, row.service.as_ref())?;
        Ok((row, document, service))
    }

    /// Returns a page of an agenda without content, and its last booking if there may be more. A caller of one unit does not get
    /// other units' bookings, so a page may be shorter than requested.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn agenda(
        &self,
        actor: &Actor,
        of: AgendaOwner,
        interval: Interval,
        after: Option<AgendaCursor>,
        limit: usize,
    ) -> Result<(Vec<Booking>, Option<Booking>), Error> {
        let view = self.view();
        let unit = match of {
            AgendaOwner::Unit(unit) => Some(unit),
            AgendaOwner::Practitioner(id) => rows::practitioner(view, id)?.map(|row| row.unit),
            AgendaOwner::Room(id) => rows::room(view, id)?.map(|row| row.unit),
            // A patient's bookings may be in several units, so each booking is checked below.
            AgendaOwner::Patient(_) => actor.unit,
        };
        self.authorize_read(actor, Module::Agenda, unit, Object::Many, None).await?;
        if let (AgendaOwner::Patient(patient), None) = (of, after) {
            self.audit_program_list(actor, Object::Patient(patient), patient).await?;
        }
        // The page is read at one log index. It takes many reads, and a booking that is moved or cancelled between them could
        // appear twice, or in a state that never coexisted with the others.
        let mut page = Ok(Vec::new());
        self.read_consistently(&mut |view| {
            let list = |of| rows::agenda(view, of, interval, AgendaFilter::All, after, limit);
            page = match of {
                AgendaOwner::Patient(patient) => page_across_registrations(
                    view,
                    patient,
                    (Order::Ascending, limit),
                    |id| list(AgendaOwner::Patient(id)),
                    |(id, row)| (row.slot.interval.start, *id),
                ),
                other => list(other),
            };
        });
        #[cfg(feature = "planted")]
        if planted(Bug::AgendaOfTwoTimes) {
            let held = rows::agenda(view, of, interval, AgendaFilter::Held, after, limit)?;
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
            page = rows::agenda(view, of, interval, AgendaFilter::All, after, limit).map(|mut all| {
                all.retain(|(_, row)| rows::Occupancy::of(row.state) == rows::Occupancy::Freed);
                all.extend(held);
                all
            });
        }
        let mut found = page?;
        let last = found.last().filter(|_| found.len() == limit).cloned();
        if actor.unit.is_some() {
            // A professional may work in two units, and this caller may not see the other unit's bookings.
            found.retain(|(_, row)| {
                check_access(actor, Module::Agenda, Action::Read, Some(row.slot.unit)) == AccessDecision::Allowed
            });
        }
        Ok((found, last))
    }

    /// Reads one version of a record from this node's state; `version` 0 is the current one. The audit entry is synced before the
    /// content is decrypted.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn record(&self, actor: &Actor, id: RecordId, version: u32) -> Result<DecryptedRecord, Error> {
        let (row, version) = self.record_to_show(actor, id, version).await?;
        self.audit_read(actor, Object::Record(id), Some(row.patient), Some(version)).await?;
        self.decrypt_record(id, row, version)
    }

    /// Equivalent to [`Requests::begin`] followed by [`Requests::record`], but faster: it audits the expected version while it
    /// waits for the leader. If the record changed meanwhile, the audit trail has both versions. If no leader answers, the trail
    /// has a read that returned nothing. A real read is never missing from the trail.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_record_pipelined(
        &self,
        caller: &Caller,
        consistency: Consistency,
        id: RecordId,
        version: u32,
    ) -> Result<(DecryptedRecord, ReadPosition), Error> {
        let is_asked =
            caller.person.is_none() && consistency == Consistency::Linearizable && self.consensus().leader().is_some();
        let predicted_read = if is_asked { self.predicted_read(caller, id, version)? } else { None };
        let noting = async {
            match predicted_read {
                Some((actor, patient, version)) => {
                    self.audit_read(&actor, Object::Record(id), Some(patient), Some(version)).await
                }
                None => Ok(()),
            }
        };
        let (asked, noted) = tokio::join!(self.begin_read(caller, consistency), noting);
        let (actor, reading) = asked?;
        noted?;
        let (row, version) = self.record_to_show(&actor, id, version).await?;
        if predicted_read != Some((actor, row.patient, version)) {
            self.audit_read(&actor, Object::Record(id), Some(row.patient), Some(version)).await?;
        }
        Ok((self.decrypt_record(id, row, version)?, reading))
    }

    /// Predicts the read's actor, patient and version from this node's current rows.
    fn predicted_read(
        &self,
        caller: &Caller,
        id: RecordId,
        version: u32,
    ) -> Result<Option<(Actor, PatientId, u32)>, Error> {
        let (Ok(actor), Some(row)) = (self.actor(&caller.leaf.identity), rows::record(self.view(), id)?) else {
            return Ok(None);
        };
        let is_allowed = check_access(&actor, Module::Records, Action::Read, Some(row.unit)) == AccessDecision::Allowed;
        let version = shown(ObjectKind::Record, version, row.version).ok().filter(|_| is_allowed);
        Ok(version.map(|version| (actor, row.patient, version)))
    }

    /// Checks the caller's permission, and returns the record and the version to show.
    async fn record_to_show(&self, actor: &Actor, id: RecordId, version: u32) -> Result<(rows::RecordRow, u32), Error> {
        let row = rows::record(self.view(), id)?;
        let (unit, patient) = (row.as_ref().map(|row| row.unit), row.as_ref().map(|row| row.patient));
        self.authorize_read(actor, Module::Records, unit, Object::Record(id), patient).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Record))?;
        let mut version = shown(ObjectKind::Record, version, row.version)?;
        if planted(Bug::OlderVersionShown) && version > 1 && self.consensus().progress().index.is_multiple_of(16) {
            version -= 1;
        }
        Ok((row, version))
    }

    pub(crate) fn decrypt_record(
        &self,
        id: RecordId,
        row: rows::RecordRow,
        version: u32,
    ) -> Result<DecryptedRecord, Error> {
        let kept = rows::record_version(self.view(), id, version)?.ok_or(Error::NotFound(ObjectKind::Record))?;
        let document = self.decrypt_for_patient(row.patient, id.as_bytes(), version, Kind::Record, &kept.content)?;
        let reason = match &kept.reason {
            Some(reason) => {
                let text = self.decrypt_for_patient(row.patient, id.as_bytes(), version, Kind::Reason, reason)?;
                String::from_utf8(text).map_err(|_| Error::Damaged)?
            }
            None => String::new(),
        };
        let is_withdrawn = kept.withdrawn_in.is_some();
        let (written_at, made_at, author) = (kept.at, kept.made_at, kept.by);
        Ok(DecryptedRecord { id, row, version, written_at, made_at, author, is_withdrawn, reason, document })
    }

    /// A page of a patient's records, without content.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn records(
        &self,
        actor: &Actor,
        patient: PatientId,
        order: Order,
        after: Option<RecordCursor>,
        limit: usize,
    ) -> Result<Vec<(RecordId, rows::RecordRow)>, Error> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        self.authorize_read(actor, Module::Records, unit, Object::Patient(patient), Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        if after.is_none() {
            self.audit_program_list(actor, Object::Many, patient).await?;
        }
        let list = |id| rows::records_of_patient(self.view(), id, None, order, after, limit);
        Ok(page_across_registrations(self.view(), patient, (order, limit), list, |(id, row)| (row.authored_at, *id))?)
    }

    /// Returns the row of one record version, with its time and author. Its content stays encrypted.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn record_version_row(&self, id: RecordId, version: u32) -> Result<rows::RecordVersionRow, Error> {
        rows::record_version(self.view(), id, version)?.ok_or(Error::NotFound(ObjectKind::Record))
    }

    /// A consent with its document.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn consent(&self, actor: &Actor, id: ConsentId) -> Result<(rows::ConsentRow, Vec<u8>), Error> {
        let row = rows::consent(self.view(), id)?;
        let (unit, patient) = (row.as_ref().map(|row| row.unit), row.as_ref().map(|row| row.patient));
        self.authorize_read(actor, Module::Consents, unit, Object::Consent(id), patient).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Consent))?;
        self.audit_read(actor, Object::Consent(id), Some(row.patient), Some(row.version)).await?;
        let kept = rows::consent_version(self.view(), id, 1)?.ok_or(Error::NotFound(ObjectKind::Consent))?;
        let document = self.decrypt_for_patient(row.patient, id.as_bytes(), 1, Kind::Consent, &kept.content)?;
        Ok((row, document))
    }

    /// A page of a patient's consents, without documents.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn consents(
        &self,
        actor: &Actor,
        patient: PatientId,
        to_revoke: bool,
        after: Option<ConsentId>,
        limit: usize,
    ) -> Result<Vec<(ConsentId, rows::ConsentRow)>, Error> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        if to_revoke && clinic::consents::may_record_revocation(self.view(), actor)? {
            self.authorize_read(actor, Module::Patients, unit, Object::Patient(patient), Some(patient)).await?;
            self.audit_read(actor, Object::Patient(patient), Some(patient), Some(0)).await?;
        } else {
            self.authorize_read(actor, Module::Consents, unit, Object::Patient(patient), Some(patient)).await?;
        }
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let list = |id| rows::consents_of_patient(self.view(), id, after, limit);
        Ok(page_across_registrations(self.view(), patient, (Order::Ascending, limit), list, |(id, _)| *id)?)
    }
}

/// Whether the caller sees the texts of an agenda: names, services and reasons. Any of them may reveal a treatment.
pub(crate) fn sees_agenda_texts(actor: &Actor, unit: UnitId) -> bool {
    check_access(actor, Module::Patients, Action::Read, Some(unit)) == AccessDecision::Allowed
}

/// Returns the version that a response shows: the requested one, or the current one for 0.
fn shown(what: ObjectKind, asked: u32, current: u32) -> Result<u32, Error> {
    match asked {
        0 => Ok(current),
        // Versions count from 1 without gaps.
        asked if asked <= current => Ok(asked),
        _ => Err(Error::NotFound(what)),
    }
}

/// Returns a person's readable registrations. An erasure list may have erased or hidden only some of them.
pub(crate) fn readable_registrations(view: &dyn View, patient: PatientId) -> Result<Vec<PatientId>, ViewFault> {
    let mut readable = Vec::new();
    for id in rows::merged_registrations(view, patient)? {
        readable.extend((!is_erased_or_hidden(view, id)?).then_some(id));
    }
    Ok(readable)
}

/// Returns one page of a list over all registrations of a person. `place` gives an item's position for the list's cursor.
pub(crate) fn page_across_registrations<T, P: Ord>(
    view: &dyn View,
    patient: PatientId,
    (order, limit): (Order, usize),
    list: impl Fn(PatientId) -> Result<Vec<T>, ViewFault>,
    place: impl Fn(&T) -> P,
) -> Result<Vec<T>, ViewFault> {
    let mut all = Vec::new();
    for id in readable_registrations(view, patient)? {
        all.extend(list(id)?);
    }
    all.sort_by_key(place);
    if order == Order::Descending {
        all.reverse();
    }
    all.truncate(limit);
    Ok(all)
}
