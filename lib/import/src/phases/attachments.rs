//! The last phase: images and documents. Patients and consents must already be imported.
//!
//! ```text
//! whose? ─► open: size, SHA-256, camera's date ─► a DICOM header must name the same patient ─► there already?
//!        ─► an image: under a consent; or without one, if the patient never objected ─► put, a few at a time
//! ```

use super::consents::{has_objection, list_consents};
use crate::ImportRun;
use crate::batches::PhaseResult;
use crate::client::{ImportClient, item_query, parse_id, run_concurrently};
use crate::ledger::{ChartRef, ItemChange, ItemError, ItemOutcome, ItemResult, Tally, UncertainPatient};
use crate::matching::chart_lookup::{ChartLookup, LookupPurpose, UNKNOWN_PATIENT};
use crate::matching::references::patients_of_owner;
use crate::read_back::ExpectedItem;
use bytes::Bytes;
use futures_util::{FutureExt, TryStreamExt};
use plantao_client::error::Error;
use plantao_client::images;
use plantao_client::images::{FileSource, ImageSource, NO_CONSENT, NewDocument, NewImage, PutError, PutOptions};
use plantao_import_read::{
    Attachment, AttachmentBody, AttachmentContent, AttachmentLocation, AttachmentOwner, ExportPosition, Fault, Item,
    PatientRef, Phase,
};
use plantao_net::id::{Id, LabelKind};
use plantao_net::time::{TIME_MS_MAX, TIME_MS_MIN, unix_ms};
use plantao_proto::public::v1::{self, ItemFinding};
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::time::SystemTime;

/// The number of concurrent uploads. A few keep links and disks busy, and each holds a few MiB.
const UPLOADS_AT_ONCE: usize = 4;
/// Limit on the patients whose consents and images are cached. One patient's files are usually adjacent.
const PATIENTS_MAX: usize = 1_000;

/// The state that the phase keeps between its batches.
#[derive(Default)]
struct AttachmentState {
    patients: HashMap<Id, Arc<PatientFiles>>,
    /// Counts the rows that agree in every value from which an image id is derived.
    id_collisions: HashMap<Id, u32>,
    /// The line that first listed a file for a patient.
    listed: HashMap<(u32, Option<Id>), ExportPosition>,
}

/// One patient's consents and images in the cluster.
struct PatientFiles {
    /// The consents to clinical images.
    consents: Vec<v1::Consent>,
    has_objection: bool,
    images: Vec<v1::Image>,
}

/// A file that is ready to be sent.
struct Upload {
    id: Id,
    patient: Option<Id>,
    unit: Id,
    kind: String,
    taken_ms: i64,
    visit: Option<Id>,
    consent: Option<Id>,
    /// The upload id of an image that a node without `CompareItems` already has. That node does the comparison.
    earlier_upload: Option<Id>,
    /// The file's FHIR resource from an extract. It may be empty.
    resource: bytes::Bytes,
    file: Attachment,
    content: AttachmentContent,
}

impl ImportRun<'_> {
    pub(crate) async fn import_attachments(&mut self) -> PhaseResult<()> {
        let client = self.client;
        let mut state = AttachmentState::default();
        let mut batches = self.begin_phase(Phase::Images);
        while let Some(items) = self.next_items(&mut batches).await? {
            let files = Vec::from_iter(items.into_iter().filter_map(|(position, item, _)| {
                if let Item::Attachment(file) = item { Some((position, file)) } else { None }
            }));
            self.resolve_labels(files.iter().flat_map(|(_, file)| patients_of_owner(&file.owner)).collect()).await?;
            let (mut jobs, mut sent) = (Vec::new(), Vec::new());
            for (position, file) in files {
                let mut kind = if file.is_document { Tally::Document } else { Tally::Image };
                match Box::pin(self.prepare_upload(&mut state, position, file, &mut kind)).await {
                    Ok(Some(upload)) => {
                        // Such a file stands for a resource that was too large for a record.
                        let is_record = matches!(upload.file.location, AttachmentLocation::Inline(_));
                        let chart =
                            upload.patient.filter(|_| is_record).map(|patient| ChartRef { patient, unit: upload.unit });
                        let marker =
                            chart.map(|chart| (self.labels.marker_label("file", &[&upload.content.sha256]), chart));
                        sent.push((kind, position, upload.consent == Some(NO_CONSENT), marker));
                        jobs.push(upload.send(client, kind).boxed());
                    }
                    Ok(None) => self.ledger.count_change(kind, ItemChange::Unchanged),
                    Err(error) => self.ledger.count_error(kind, position, error),
                }
            }
            let outcomes = run_concurrently(jobs, UPLOADS_AT_ONCE).await;
            for ((kind, position, lacks_consent, marker), outcome) in sent.into_iter().zip(outcomes) {
                if let Some((label, chart)) = marker.filter(|_| outcome.is_err()) {
                    self.holds.queue_markers(&label, &[chart], v1::HeldReason::Unread);
                }
                self.ledger.report.images_without_consent +=
                    u64::from(lacks_consent && matches!(outcome, Ok(ItemChange::New)));
                self.ledger.count_outcome(kind, position, outcome);
            }
        }
        Ok(())
    }

    /// Prepares an upload, or returns `None` if the cluster has the file. Sets `kind` from the file's content.
    async fn prepare_upload(
        &mut self,
        state: &mut AttachmentState,
        position: ExportPosition,
        file: Attachment,
        kind: &mut Tally,
    ) -> ItemResult<Option<Upload>> {
        let content = self.open_attachment(&file).await?;
        *kind = if content.is_image && !file.is_document { Tally::Image } else { Tally::Document };
        let (patient, unit) = match &file.owner {
            AttachmentOwner::Unit(mention) => (None, self.resolve_unit(position, Some(mention))?),
            owner => {
                let header = content.patient.as_ref().filter(|_| !ignores_dicom_patient(&file));
                let resolved = self.resolve_owner_chart(position, owner, header).await;
                let marker = || self.labels.marker_label("file", &[&content.sha256]);
                let chart = match resolved {
                    Ok(chart) => chart,
                    Err(error) => {
                        self.holds.mark_possible_charts(marker, &error);
                        Box::pin(self.report_if_stored(position, &Item::Attachment(file), &error)).await;
                        return Err(error);
                    }
                };
                self.holds.note_obsolete_marker(marker);
                (Some(chart.patient), chart.unit)
            }
        };
        if let AttachmentLocation::Part(part) = file.location {
            match state.listed.entry((part, patient)) {
                Entry::Vacant(unlisted) => _ = unlisted.insert(position),
                Entry::Occupied(listed) => return Err(self.ledger.duplicate_error(*listed.get())),
            }
        }
        let mut upload = self.new_upload(patient, unit, *kind, file, content);
        let patient_files = match patient.filter(|_| *kind == Tally::Image && self.expected.is_none()) {
            Some(patient) => Some(self.patient_files(state, ChartRef { patient, unit }).await),
            None => None,
        };
        let chart_files = patient_files.as_ref().and_then(|files| files.as_deref().ok());
        let finding = self.assign_id(state, &mut upload, *kind, chart_files).await?;
        if self.expected.is_some() {
            let stays_out =
                !finding.exists && *kind == Tally::Image && self.has_patient_refused_images(state, &mut upload).await;
            let expected =
                ExpectedItem::from_finding(*kind, position, &finding, &upload.content.sha256, upload.content.bytes);
            self.expected.get_or_insert_default().extend(expected.filter(|_| !stays_out));
            return Ok(None);
        }
        if let Some(patient) = patient {
            let marker = || self.labels.clinician_marker_label(*kind, patient);
            if finding.is_denied {
                self.holds.queue_markers(&marker(), &[ChartRef { patient, unit }], v1::HeldReason::Clinician);
            } else {
                self.holds.note_obsolete_marker(marker);
            }
        }
        self.client.check_not_withdrawn_here(&finding)?;
        if finding.is_denied {
            return Err(Fault::Denied.into());
        }
        if finding.exists {
            let differs = || ItemError::ConflictsWith(Fault::FileDiffers, upload.id.to_string());
            return if finding.is_same { Ok(None) } else { Err(differs()) };
        }
        let objections = &self.objections;
        if let Some((patient_files, patient)) = patient_files.transpose()?.zip(patient) {
            self.assign_consent(&mut upload, patient, &patient_files)?;
            if upload.file.date.is_none() && upload.content.taken.is_none() {
                self.ledger.report_set_aside(position, Fault::NoCameraDate);
            }
        } else if upload
            .consent
            .is_some_and(|id| objections.consents.contains(&id) && !objections.revoked.contains(&id))
        {
            // The signed form of a refusal is stored without a link to a consent.
            upload.consent = None;
        }
        // The same bytes may lie in a second folder.
        Ok(self.assigned_ids.reserve_directory_entry_id(upload.id, position).is_none().then_some(upload))
    }

    /// Builds an upload with the source's id, which [`Self::assign_id`] may replace.
    fn new_upload(
        &mut self,
        patient: Option<Id>,
        unit: Id,
        kind: Tally,
        file: Attachment,
        content: AttachmentContent,
    ) -> Upload {
        let moment = file.date.or(content.taken).or(content.modified);
        let linked_id = |kind, label: &str| {
            let id = (!label.is_empty()).then(|| self.labels.item_id(kind, label));
            id.map(|id| patient.map_or(id, |patient| self.assigned_ids.cluster_id(id, patient)))
        };
        let (visit, consent) =
            (linked_id(LabelKind::Appointment, &file.visit), linked_id(LabelKind::Consent, &file.consent));
        Upload {
            id: self.labels.item_id(LabelKind::Image, &file.id),
            patient,
            unit,
            kind: match (file.kind.as_str(), kind) {
                ("", Tally::Image) => "photo",
                ("", _) => "other",
                (given, _) => given,
            }
            .to_owned(),
            taken_ms: moment.map_or(TIME_MS_MIN, |moment| self.utc_ms_in_unit(unit, moment)),
            visit,
            consent,
            earlier_upload: None,
            resource: self.file_resources.remove(&self.labels.item_id(LabelKind::Image, &file.id)).unwrap_or_default(),
            file,
            content,
        }
    }

    pub(crate) async fn open_attachment(&self, file: &Attachment) -> Result<AttachmentContent, Fault> {
        let (export, file) = (Arc::clone(&self.export), file.clone());
        tokio::task::spawn_blocking(move || export.open_attachment(&file)).await.unwrap_or(Err(Fault::Damaged))
    }

    /// Finds the chart of a file. `header` is the patient that the file itself names.
    async fn resolve_owner_chart(
        &mut self,
        position: ExportPosition,
        owner: &AttachmentOwner,
        header: Option<&PatientRef>,
    ) -> ItemResult<ChartRef> {
        let purpose =
            if matches!(owner, AttachmentOwner::OneOf(_)) { LookupPurpose::Folder } else { LookupPurpose::Chart };
        let (mut found, mut doubt, mut faint): (Vec<(&PatientRef, ChartRef)>, _, _) = (Vec::new(), None, None);
        for who in patients_of_owner(owner) {
            match self.resolve_chart(ChartLookup { position, who, purpose }).await {
                Ok(chart) => found.push((who, chart)),
                // A folder's name need not mean a patient.
                Err(error) if error.is_fault(UNKNOWN_PATIENT) => {}
                Err(ItemError::UncertainPatient(uncertain)) if uncertain.is_partial_match => faint = Some(uncertain),
                Err(error) => doubt = Some(error),
            }
        }
        let charts = || found.iter().map(|(_, chart)| *chart);
        let ambiguous = || UncertainPatient::new(Fault::AmbiguousPatient, charts()).into();
        match doubt {
            // A folder such as 2024 may also be the number of an erased patient. That must not drop another patient's file.
            Some(ItemError::Erased) if !found.is_empty() => return Err(ambiguous()),
            Some(ItemError::UncertainPatient(mut uncertain)) => {
                uncertain.add_possible_charts(charts());
                return Err(uncertain.into());
            }
            Some(error) => return Err(error),
            None => {}
        }
        let Some((reference, chart)) = found.first().copied() else {
            return Err(faint.map_or(UNKNOWN_PATIENT.into(), ItemError::UncertainPatient));
        };
        if charts().any(|other| other.patient != chart.patient) {
            return Err(ambiguous());
        }
        // The file name may mean another patient: `Lara Helena Zago/Lara Aparecida.jpg`, if Lara Aparecida Zago exists too.
        for who in patients_of_owner(owner).iter().filter(|who| *who != reference && who.name.contains(' ')) {
            let others = self.patient_index.charts_by_name_prefix(&who.name);
            if !others.is_empty() && !others.contains(&chart) {
                return Err(UncertainPatient::new(Fault::AmbiguousPatient, others.into_iter().chain([chart])).into());
            }
        }
        match header {
            Some(header) if !self.matches_dicom_header(reference, chart, header).await? => {
                Err(UncertainPatient::new(Fault::OtherPatient, Some(chart)).into())
            }
            _ => Ok(chart),
        }
    }

    /// Assigns the upload's id, and asks what the cluster has under that id.
    async fn assign_id(
        &self,
        state: &mut AttachmentState,
        upload: &mut Upload,
        kind: Tally,
        chart_files: Option<&PatientFiles>,
    ) -> ItemResult<ItemFinding> {
        let (file, content) = (&upload.file, &upload.content);
        let owner = upload.patient.unwrap_or(upload.unit);
        let first_owner = self.decisions.first_registration(owner);
        let label = |owner| crate::label_by_content(&crate::content_digest(owner, &content.sha256));
        let by_content = label(owner);
        // A row of the standard layout states every value from which an image id is derived.
        let is_described = file.date.is_some() && file.bytes.is_some() && file.sha256.is_some() && kind == Tally::Image;
        let first = match (file.id.is_empty(), is_described) {
            _ if self.known_by_content.contains(&upload.id) => self.client.secret_id(label(first_owner)).await?,
            (false, _) => upload.id,
            (true, false) => self.client.secret_id(by_content.clone()).await?,
            (true, true) => {
                let id = |nth| images::image_id(owner, &upload.kind, upload.taken_ms, content.bytes, nth);
                id(*state.id_collisions.entry(id(0)).and_modify(|count| *count += 1).or_default())
            }
        };
        let item_kind = if kind == Tally::Image { v1::ItemKind::Image } else { v1::ItemKind::Document };
        let sha256 = Bytes::copy_from_slice(&content.sha256);
        let query =
            |id| v1::ItemQuery { unit_id: upload.unit.to_wire(), sha256: sha256.clone(), ..item_query(item_kind, id) };
        let mut finding = self.client.compare_item(query(first.to_wire())).await?;
        // A file that another cluster has withdrawn has neither a version nor a patient.
        let is_owners = finding.patient_id == upload.patient.map(Id::to_wire).unwrap_or_default()
            || (finding.is_same && finding.patient_id == first_owner.to_wire());
        if finding.version != 0 && !is_owners {
            finding = self.client.compare_item(query(self.client.secret_id(by_content).await?.to_wire())).await?;
        }
        // The chart may already have the file from the web app, from `image put`, or from a table.
        if let Some(chart_files) = chart_files.filter(|_| !finding.exists && file.id.is_empty() && !is_described) {
            let alike = chart_files.images.iter().filter(|it| it.bytes == content.bytes).map(|it| query(it.id.clone()));
            let findings = self.client.call_cluster(Box::pin(self.client.compare_items(alike.collect()))).await?;
            finding = findings.into_iter().find(|other| other.exists && other.is_same).unwrap_or(finding);
        }
        if !finding.is_denied {
            upload.id = parse_id(&finding.id)?;
        }
        Ok(finding)
    }

    async fn patient_files(&self, state: &mut AttachmentState, chart: ChartRef) -> ItemResult<Arc<PatientFiles>> {
        if let Some(known) = state.patients.get(&chart.patient) {
            return Ok(Arc::clone(known));
        }
        let client = self.client;
        let patient_id = chart.patient.to_wire();
        let request =
            v1::ListImagesRequest { read: Some(client.read), patient_id: patient_id.clone(), ..Default::default() };
        let images =
            empty_if_not_found(client.call_cluster(Box::pin(client.cluster.images(request).try_collect())).await)?;
        let mut consents = empty_if_not_found(list_consents(client, &patient_id).await)?;
        for foreseen in self.objections.dry_run_consents.get(&chart.patient).into_iter().flatten().cloned() {
            let id = self.assigned_ids.cluster_id(parse_id(&foreseen.id)?, chart.patient).to_wire();
            if consents.iter().all(|stored| stored.id != id) {
                consents.push(v1::Consent { id, ..foreseen });
            }
        }
        consents.retain(|consent| consent.purposes().any(|purpose| purpose == v1::Purpose::ClinicalImages));
        let has_objection = self.objections.by_patient.contains_key(&chart.patient)
            || has_objection(client, &patient_id, &chart.unit.to_wire()).await?;
        if state.patients.len() >= PATIENTS_MAX {
            state.patients.clear();
        }
        let patient_files = Arc::new(PatientFiles { consents, has_objection, images });
        state.patients.insert(chart.patient, Arc::clone(&patient_files));
        Ok(patient_files)
    }

    /// Whether an import skips this image because its patient has objected.
    async fn has_patient_refused_images(&mut self, state: &mut AttachmentState, upload: &mut Upload) -> bool {
        let Some(patient) = upload.patient else { return false };
        let Ok(chart_files) = self.patient_files(state, ChartRef { patient, unit: upload.unit }).await else {
            return false;
        };
        self.assign_consent(upload, patient, &chart_files).is_err_and(|error| error.is_fault(Fault::ImagesRefused))
    }

    /// Gives an image the consent that covers it, or [`NO_CONSENT`].
    fn assign_consent(&self, upload: &mut Upload, patient: Id, chart_files: &PatientFiles) -> ItemResult<()> {
        if let Some(there) = chart_files.images.iter().find(|image| image.id == upload.id.to_wire()) {
            (upload.earlier_upload, upload.consent) =
                (Some(parse_id(&there.upload_id)?), Some(parse_id(&there.consent_id)?));
            return Ok(());
        }
        let now_ms = unix_ms(SystemTime::now());
        let refused_ms = self.objections.by_patient.get(&patient).copied().flatten();
        // A later refusal ends an earlier consent. An undated refusal does not affect a consent that the row names.
        let refused_ms = refused_ms.filter(|refused_ms| *refused_ms < TIME_MS_MAX || upload.consent.is_none());
        let is_objected = |id: Id| {
            self.objections.consents.iter().any(|objected| self.assigned_ids.cluster_id(*objected, patient) == id)
        };
        let covers = |consent: &&v1::Consent| {
            !consent.revoked
                && consent.valid_from_ms <= now_ms
                && (consent.valid_until_ms == 0 || now_ms < consent.valid_until_ms)
                && refused_ms.is_none_or(|refused_ms| consent.valid_from_ms > refused_ms)
                && upload.consent.is_none_or(|named| named.to_wire() == consent.id)
                && !Id::from_wire(&consent.id).is_ok_and(|id| chart_files.has_objection && is_objected(id))
        };
        let covering = chart_files.consents.iter().filter(covers).min_by_key(|it| (it.valid_from_ms, it.id.clone()));
        // A consent that has expired or has not yet begun is also a limit.
        let is_limited = chart_files.has_objection || chart_files.consents.iter().any(|consent| !consent.revoked);
        upload.consent = Some(match covering {
            Some(consent) => parse_id(&consent.id)?,
            None if is_limited => return Err(Fault::ImagesRefused.into()),
            None if upload.consent.is_some() => return Err(Fault::UnknownReference { field: "consent" }.into()),
            None => NO_CONSENT,
        });
        Ok(())
    }
}

impl Upload {
    async fn send(self, client: &ImportClient, kind: Tally) -> ItemOutcome {
        let ignores_header = ignores_dicom_patient(&self.file);
        let source: Arc<dyn ImageSource> = match self.content.body {
            AttachmentBody::Memory(bytes) => Arc::new(bytes),
            AttachmentBody::File(file) => Arc::new(FileSource::new(file).map_err(|_| Fault::NoFile)?),
        };
        let Some(writer) = client.cluster_for_writes().await? else { return Ok(ItemChange::New) };
        let writer = if ignores_header { writer.ignoring_dicom_patient() } else { writer.clone() };
        let options = PutOptions {
            sha256: Some(self.content.sha256),
            is_already_stored: self.earlier_upload.is_some(),
            document: self.resource,
            ..Default::default()
        };
        let Attachment { name, remarks, .. } = self.file;
        let put = match self.patient.filter(|_| kind == Tally::Image) {
            Some(patient_id) => {
                let image = NewImage {
                    upload_id: self.earlier_upload.unwrap_or_else(|| images::first_upload_id(self.id)),
                    image_id: self.id,
                    patient_id,
                    unit_id: self.unit,
                    visit_id: self.visit,
                    consent_id: self.consent.unwrap_or(NO_CONSENT),
                    kind: self.kind,
                    media_type: v1::MediaType::Unspecified,
                    taken_ms: self.taken_ms,
                    name,
                    remarks,
                };
                Box::pin(writer.put_image_with(&image, source, &options, |_| {})).await
            }
            None => {
                let consent_id = self.consent.filter(|_| self.kind == images::KIND_CONSENT_FORM);
                let Self { id, patient: patient_id, unit: unit_id, kind, taken_ms: date_ms, .. } = self;
                let document = NewDocument { id, patient_id, unit_id, consent_id, kind, date_ms, name, remarks };
                Box::pin(writer.put_document(&document, source, &options, |_| {})).await
            }
        };
        client.track_unanswered_calls(if let Err(PutError::Call(error)) = &put { Some(error) } else { None });
        Ok(if images::is_new_image(&put?) { ItemChange::New } else { ItemChange::Unchanged })
    }
}

/// A row with a SHA-256 assigns these very bytes to its patient. An extract has such rows, and must bring back an exam that somebody
/// stored in spite of its header.
fn ignores_dicom_patient(file: &Attachment) -> bool {
    file.sha256.is_some()
}

/// Turns "not found" into an empty list, because a dry run has not registered its patients.
fn empty_if_not_found<T>(listed: ItemResult<Vec<T>>) -> ItemResult<Vec<T>> {
    match listed {
        Err(ItemError::Call(Error::NotFound(_))) => Ok(Vec::new()),
        listed => listed,
    }
}
