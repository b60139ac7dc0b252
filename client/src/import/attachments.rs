//! The last phase: images and documents. Patients and consents must already be imported.
//!
//! ```text
//! whose? ─► open: size, SHA-256, camera's date ─► a DICOM header must name the same patient ─► there already?
//!        ─► an image: under a consent; or without one, if the patient never objected ─► put, a few at a time
//! ```

use super::charts::{Need, UNKNOWN};
use super::consents::{consents_of, has_objection};
use super::intake::{Attachment, Body, Content, Fault, Item, Location, Owner, Phase, Place, Who};
use super::ledger::{Change, Kind, Outcome, Trouble, Unsure};
use super::network::{Network, concurrently, id_from};
use super::roster::Chart;
use super::run::{Halt, Run};
use super::verify::Expected;
use crate::error::Error;
use crate::id::{Id, LabelKind};
use crate::images::{self, FileSource, ImageSource, NO_CONSENT, NewDocument, NewImage, PutError, PutOptions};
use crate::time::{TIME_MS_MAX, TIME_MS_MIN, unix_ms};
use bytes::Bytes;
use futures_util::{FutureExt, TryStreamExt};
use plantao_proto::public::v1;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::SystemTime;

/// The number of concurrent uploads. A few keep links and disks busy, and each holds a few MiB.
const CONCURRENCY: usize = 4;
/// Limit on the patients whose consents and images are cached. One patient's files are usually adjacent.
const PATIENTS_MAX: usize = 1_000;

/// The state that the phase keeps between its batches.
#[derive(Default)]
struct Gallery {
    patients: HashMap<Id, Arc<OfPatient>>,
    /// Counts the rows that agree in every value from which an image id is derived.
    equal: HashMap<Id, u32>,
    /// The line that first listed a file for a patient.
    listed: HashMap<(u32, Option<Id>), Place>,
}

/// One patient's consents and images in the cluster.
struct OfPatient {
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
    content: Content,
}

impl Run<'_> {
    pub(super) async fn attachments(&mut self) -> Result<(), Halt> {
        let (network, mut gallery) = (self.network, Gallery::default());
        let mut batches = self.begin(Phase::Images);
        while let Some(items) = self.next(&mut batches).await? {
            let files = items
                .into_iter()
                .filter_map(|(place, item)| if let Item::Attachment(file) = item { Some((place, file)) } else { None });
            let files: Vec<(Place, Attachment)> = files.collect();
            self.learn_labels(files.iter().flat_map(|(_, file)| references(&file.owner)).collect()).await?;
            let (mut jobs, mut sent) = (Vec::new(), Vec::new());
            for (place, file) in files {
                let mut kind = if file.is_document { Kind::Document } else { Kind::Image };
                match Box::pin(self.prepare(&mut gallery, place, file, &mut kind)).await {
                    Ok(Some(upload)) => {
                        // Such a file stands for a resource that was too large for a record.
                        let is_record = matches!(upload.file.location, Location::Inline(_));
                        let chart =
                            upload.patient.filter(|_| is_record).map(|patient| Chart { patient, unit: upload.unit });
                        let marker = chart.map(|chart| (self.labels.marker("file", &[&upload.content.sha256]), chart));
                        sent.push((kind, place, upload.consent == Some(NO_CONSENT), marker));
                        jobs.push(upload.put(network, kind).boxed());
                    }
                    Ok(None) => self.ledger.count_change(kind, Change::Unchanged),
                    Err(trouble) => self.ledger.count(kind, place, Err(trouble)),
                }
            }
            for ((kind, place, lacks_consent, marker), outcome) in
                sent.into_iter().zip(concurrently(jobs, CONCURRENCY).await)
            {
                if let Some((label, chart)) = marker.filter(|_| outcome.is_err()) {
                    self.holds.mark(&label, &[chart], v1::HeldReason::Unread);
                }
                self.ledger.report.images_without_consent +=
                    u64::from(lacks_consent && matches!(outcome, Ok(Change::New)));
                self.ledger.count(kind, place, outcome);
            }
        }
        Ok(())
    }

    /// Prepares an upload, or returns `None` if the cluster has the file. Sets `kind` from the file's content.
    async fn prepare(
        &mut self,
        gallery: &mut Gallery,
        place: Place,
        file: Attachment,
        kind: &mut Kind,
    ) -> Result<Option<Upload>, Trouble> {
        let content = self.open(&file).await?;
        *kind = if content.is_image && !file.is_document { Kind::Image } else { Kind::Document };
        let (patient, unit) = match &file.owner {
            Owner::Unit(mention) => (None, self.unit_of(place, Some(mention))?),
            owner => {
                let header = content.patient.as_ref().filter(|_| file.sha256.is_none());
                let found = self.owner(place, owner, header).await;
                let marker = || self.labels.marker("file", &[&content.sha256]);
                let chart = match found {
                    Ok(chart) => chart,
                    Err(trouble) => {
                        self.holds.mark_suspects(marker, &trouble);
                        Box::pin(self.probe(place, &Item::Attachment(file), &trouble)).await;
                        return Err(trouble);
                    }
                };
                self.holds.pass(marker);
                (Some(chart.patient), chart.unit)
            }
        };
        if let Location::Part(part) = file.location
            && let Some(first) = gallery.listed.insert((part, patient), place)
        {
            gallery.listed.insert((part, patient), first);
            return Err(Trouble::About(Fault::Duplicate { first: first.line.into() }, self.ledger.name(first)));
        }
        let moment = file.date.or(content.taken).or(content.modified);
        let own = |kind, label: &str| {
            let id = (!label.is_empty()).then(|| self.labels.own(kind, label));
            id.map(|id| patient.map_or(id, |patient| self.claims.current(id, patient)))
        };
        let (visit, consent) = (own(LabelKind::Appointment, &file.visit), own(LabelKind::Consent, &file.consent));
        let mut upload = Upload {
            id: self.labels.own(LabelKind::Image, &file.id),
            patient,
            unit,
            kind: match (file.kind.as_str(), *kind) {
                ("", Kind::Image) => "photo",
                ("", _) => "other",
                (given, _) => given,
            }
            .to_owned(),
            taken_ms: moment.map_or(TIME_MS_MIN, |moment| self.instant(unit, moment)),
            visit,
            consent,
            earlier_upload: None,
            resource: self.file_resources.remove(&self.labels.own(LabelKind::Image, &file.id)).unwrap_or_default(),
            file,
            content,
        };
        let of_patient = match patient.filter(|_| *kind == Kind::Image && self.expected.is_none()) {
            Some(patient) => Some(self.of_patient(gallery, Chart { patient, unit }).await),
            None => None,
        };
        let finding =
            self.locate(gallery, &mut upload, *kind, of_patient.as_ref().and_then(|of| of.as_deref().ok())).await?;
        if self.expected.is_some() {
            let stays_out = !finding.exists && *kind == Kind::Image && self.is_refused(gallery, &mut upload).await;
            let expected = Expected::of(*kind, place, &finding, &upload.content.sha256, upload.content.bytes);
            self.expected.get_or_insert_default().extend(expected.filter(|_| !stays_out));
            return Ok(None);
        }
        if let Some(patient) = patient {
            let marker = || self.labels.for_clinician(*kind, patient);
            match finding.is_denied {
                true => self.holds.mark(&marker(), &[Chart { patient, unit }], v1::HeldReason::Clinician),
                false => self.holds.pass(marker),
            }
        }
        self.network.check_not_withdrawn_here(&finding)?;
        match finding {
            _ if finding.is_denied => return Err(Fault::Denied.into()),
            _ if finding.exists && finding.is_same => return Ok(None),
            _ if finding.exists => return Err(Trouble::About(Fault::FileDiffers, upload.id.to_string())),
            _ => {}
        }
        if let Some((of_patient, patient)) = of_patient.transpose()?.zip(patient) {
            self.cover(&mut upload, patient, &of_patient)?;
            if upload.file.date.is_none() && upload.content.taken.is_none() {
                self.ledger.set_aside(place, Fault::NoCameraDate);
            }
        } else if upload
            .consent
            .is_some_and(|id| self.objections.consents.contains(&id) && !self.objections.revoked.contains(&id))
        {
            // The signed form of a refusal is stored without a link to a consent.
            upload.consent = None;
        }
        // The same bytes may lie in a second folder.
        Ok(self.claims.claim_entry(upload.id, place).is_none().then_some(upload))
    }

    pub(super) async fn open(&self, file: &Attachment) -> Result<Content, Fault> {
        let (export, file) = (Arc::clone(&self.export), file.clone());
        tokio::task::spawn_blocking(move || export.content(&file)).await.unwrap_or(Err(Fault::Damaged))
    }

    /// Finds the chart of a file. `header` is the patient that the file itself names.
    async fn owner(&mut self, place: Place, owner: &Owner, header: Option<&Who>) -> Result<Chart, Trouble> {
        let need = if matches!(owner, Owner::OneOf(_)) { Need::Folder } else { Need::Chart };
        let (mut found, mut doubt, mut faint): (Vec<(&Who, Chart)>, _, _) = (Vec::new(), None, None);
        for who in references(owner) {
            match self.chart_of(place, who, need).await {
                Ok(chart) => found.push((who, chart)),
                // A folder's name need not mean a patient.
                Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN => {}
                Err(Trouble::Unsure(unsure)) if unsure.is_faint => faint = Some(unsure),
                Err(trouble) => doubt = Some(trouble),
            }
        }
        let charts = || found.iter().map(|(_, chart)| *chart);
        match doubt {
            // A folder such as 2024 may also be the number of an erased patient. That must not drop another patient's file.
            Some(Trouble::Erased) if !found.is_empty() => {
                return Err(Unsure::new(Fault::AmbiguousPatient, charts()).into());
            }
            Some(Trouble::Unsure(mut unsure)) => {
                unsure.suspect(charts());
                return Err(unsure.into());
            }
            Some(trouble) => return Err(trouble),
            None => {}
        }
        let Some((reference, chart)) = found.first().copied() else {
            return Err(faint.map_or(UNKNOWN.into(), Trouble::Unsure));
        };
        if charts().any(|other| other.patient != chart.patient) {
            return Err(Unsure::new(Fault::AmbiguousPatient, charts()).into());
        }
        // The file name may mean another patient: `Lara Helena Zago/Lara Aparecida.jpg`, if Lara Aparecida Zago exists too.
        for who in references(owner).iter().filter(|who| *who != reference && who.name.contains(' ')) {
            let others = self.roster.beginning_with(&who.name);
            if !others.is_empty() && !others.contains(&chart) {
                return Err(Unsure::new(Fault::AmbiguousPatient, others.into_iter().chain([chart])).into());
            }
        }
        match header {
            Some(header) if !self.fits_header(reference, chart, header).await? => {
                Err(Unsure::new(Fault::OtherPatient, Some(chart)).into())
            }
            _ => Ok(chart),
        }
    }

    /// Assigns the upload's id, and asks what the cluster has under that id.
    async fn locate(
        &self,
        gallery: &mut Gallery,
        upload: &mut Upload,
        kind: Kind,
        of: Option<&OfPatient>,
    ) -> Result<v1::ItemFinding, Trouble> {
        let (file, content) = (&upload.file, &upload.content);
        let owner = upload.patient.unwrap_or(upload.unit);
        let first_owner = self.decisions.first_registration(owner);
        let label = |owner| super::label_by_content(&super::content_digest(owner, &content.sha256));
        let by_content = label(owner);
        // A row of the standard layout states every value from which an image id is derived.
        let is_described = file.date.is_some() && file.bytes.is_some() && file.sha256.is_some() && kind == Kind::Image;
        let first = match (file.id.is_empty(), is_described) {
            _ if self.known_by_content.contains(&upload.id) => self.network.secret_id(label(first_owner)).await?,
            (false, _) => upload.id,
            (true, false) => self.network.secret_id(by_content.clone()).await?,
            (true, true) => {
                let id = |nth| images::image_id(owner, &upload.kind, upload.taken_ms, content.bytes, nth);
                id(*gallery.equal.entry(id(0)).and_modify(|count| *count += 1).or_default())
            }
        };
        let query = |id: Bytes| v1::ItemQuery {
            kind: if kind == Kind::Image { v1::ItemKind::Image } else { v1::ItemKind::Document }.into(),
            id,
            unit_id: upload.unit.to_wire(),
            sha256: Bytes::copy_from_slice(&content.sha256),
            ..Default::default()
        };
        let mut finding = self.network.compare_one(query(first.to_wire())).await?;
        // A file that another cluster has withdrawn has neither a version nor a patient.
        let is_owners = finding.patient_id == upload.patient.map(Id::to_wire).unwrap_or_default()
            || (finding.is_same && finding.patient_id == first_owner.to_wire());
        if finding.version != 0 && !is_owners {
            finding = self.network.compare_one(query(self.network.secret_id(by_content).await?.to_wire())).await?;
        }
        // The chart may already have the file from the web app, from `image put`, or from a table.
        if let Some(of) = of.filter(|_| !finding.exists && file.id.is_empty() && !is_described) {
            let alike =
                of.images.iter().filter(|image| image.bytes == content.bytes).map(|image| query(image.id.clone()));
            let findings = self.network.ask(Box::pin(self.network.compare(alike.collect()))).await?;
            finding = findings.into_iter().find(|other| other.exists && other.is_same).unwrap_or(finding);
        }
        if !finding.is_denied {
            upload.id = id_from(&finding.id)?;
        }
        Ok(finding)
    }

    async fn of_patient(&self, gallery: &mut Gallery, chart: Chart) -> Result<Arc<OfPatient>, Trouble> {
        if let Some(known) = gallery.patients.get(&chart.patient) {
            return Ok(Arc::clone(known));
        }
        let (network, patient_id) = (self.network, chart.patient.to_wire());
        let request =
            v1::ListImagesRequest { read: Some(network.read), patient_id: patient_id.clone(), ..Default::default() };
        let images = or_none(network.ask(Box::pin(network.cluster.images(request).try_collect())).await)?;
        let mut consents = or_none(consents_of(network, &patient_id).await)?;
        let foreseen = self.objections.foreseen.get(&chart.patient).into_iter().flatten().cloned();
        for foreseen in foreseen {
            let id = self.claims.current(id_from(&foreseen.id)?, chart.patient).to_wire();
            if consents.iter().all(|stored| stored.id != id) {
                consents.push(v1::Consent { id, ..foreseen });
            }
        }
        consents.retain(|consent| consent.purposes().any(|purpose| purpose == v1::Purpose::ClinicalImages));
        let has_objection = self.objections.of_patients.contains_key(&chart.patient)
            || has_objection(network, &patient_id, &chart.unit.to_wire()).await?;
        if gallery.patients.len() >= PATIENTS_MAX {
            gallery.patients.clear();
        }
        let of_patient = Arc::new(OfPatient { consents, has_objection, images });
        gallery.patients.insert(chart.patient, Arc::clone(&of_patient));
        Ok(of_patient)
    }

    /// Whether an import skips this image because its patient has objected.
    async fn is_refused(&mut self, gallery: &mut Gallery, upload: &mut Upload) -> bool {
        let Some(patient) = upload.patient else { return false };
        let Ok(of) = self.of_patient(gallery, Chart { patient, unit: upload.unit }).await else { return false };
        matches!(self.cover(upload, patient, &of), Err(Trouble::Problem(it)) if it.fault == Fault::ImagesRefused)
    }

    /// Gives an image the consent that covers it, or [`NO_CONSENT`].
    fn cover(&self, upload: &mut Upload, patient: Id, of: &OfPatient) -> Result<(), Trouble> {
        if let Some(there) = of.images.iter().find(|image| image.id == upload.id.to_wire()) {
            (upload.earlier_upload, upload.consent) =
                (Some(id_from(&there.upload_id)?), Some(id_from(&there.consent_id)?));
            return Ok(());
        }
        let now_ms = unix_ms(SystemTime::now());
        let refused_ms = self.objections.of_patients.get(&patient).copied().flatten();
        // A later refusal ends an earlier consent. An undated refusal does not affect a consent that the row names.
        let refused_ms = refused_ms.filter(|refused_ms| *refused_ms < TIME_MS_MAX || upload.consent.is_none());
        let is_objected =
            |id: Id| self.objections.consents.iter().any(|objected| self.claims.current(*objected, patient) == id);
        let covers = |consent: &&v1::Consent| {
            !consent.revoked
                && consent.valid_from_ms <= now_ms
                && (consent.valid_until_ms == 0 || now_ms < consent.valid_until_ms)
                && refused_ms.is_none_or(|refused_ms| consent.valid_from_ms > refused_ms)
                && upload.consent.is_none_or(|named| named.to_wire() == consent.id)
                && !Id::from_wire(&consent.id).is_ok_and(|id| of.has_objection && is_objected(id))
        };
        let covering =
            of.consents.iter().filter(covers).min_by_key(|consent| (consent.valid_from_ms, consent.id.clone()));
        // A consent that has expired or has not yet begun is also a limit.
        let is_limited = of.has_objection || of.consents.iter().any(|consent| !consent.revoked);
        upload.consent = Some(match covering {
            Some(consent) => id_from(&consent.id)?,
            None if is_limited => return Err(Fault::ImagesRefused.into()),
            None if upload.consent.is_some() => return Err(Fault::UnknownReference { field: "consent" }.into()),
            None => NO_CONSENT,
        });
        Ok(())
    }
}

impl Upload {
    async fn put(self, network: &Network, kind: Kind) -> Outcome {
        let source: Arc<dyn ImageSource> = match self.content.body {
            Body::Memory(bytes) => Arc::new(bytes),
            Body::File(file) => Arc::new(FileSource::new(file).map_err(|_| Fault::NoFile)?),
        };
        let Some(writer) = network.writer().await? else { return Ok(Change::New) };
        let options = PutOptions {
            sha256: Some(self.content.sha256),
            is_there: self.earlier_upload.is_some(),
            document: self.resource,
            ..Default::default()
        };
        let Attachment { name, remarks, .. } = self.file;
        let put = match self.patient.filter(|_| kind == Kind::Image) {
            Some(patient_id) => {
                let image = NewImage {
                    upload_id: self.earlier_upload.unwrap_or_else(|| images::upload_id(self.id)),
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
                let consent_id = self.consent.filter(|_| self.kind == images::KIND_OF_TERM);
                let (id, patient_id, unit_id) = (self.id, self.patient, self.unit);
                let document = NewDocument {
                    id,
                    patient_id,
                    unit_id,
                    consent_id,
                    kind: self.kind,
                    date_ms: self.taken_ms,
                    name,
                    remarks,
                };
                Box::pin(writer.put_document(&document, source, &options, |_| {})).await
            }
        };
        network.heard(if let Err(PutError::Call(error)) = &put { Some(error) } else { None });
        Ok(if images::is_new(&put?) { Change::New } else { Change::Unchanged })
    }
}

pub(super) fn references(owner: &Owner) -> &[Who] {
    match owner {
        Owner::Patient(who) => std::slice::from_ref(who),
        Owner::OneOf(all) => all,
        Owner::Unit(_) => &[],
    }
}

/// Turns "not found" into an empty list, because a dry run has not registered its patients.
fn or_none<T>(listed: Result<Vec<T>, Trouble>) -> Result<Vec<T>, Trouble> {
    match listed {
        Err(Trouble::Call(Error::NotFound(_))) => Ok(Vec::new()),
        listed => listed,
    }
}
