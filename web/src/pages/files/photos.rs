//! *Fotos*: a patient's images by visit, and the upload form. If there is no valid consent, the same form records one.

use super::list::{FileList, FileView};
use super::{consents, list};
use crate::common::problem::{PageResult, Problem, deny_unless, refuse_if};
use crate::common::time;
use crate::pages::shared::patient_bookings;
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::separation::check_patients_still_merged;
use crate::pages::shared::words::join_parts;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use crate::upload::{self, StoreAs, Upload, UploadedFiles};
use askama::Template;
use jiff::civil::{Date, Time};
use plantao_client::Id;
use plantao_client::images::{NewImage, first_upload_id};
use plantao_proto::public::v1::{MediaType, Purpose, list_files_request::Of};
use std::collections::{BTreeMap, BTreeSet};

/// The key and caption of each kind of photograph.
const KINDS: [(&str, &str); 3] = [("before", "Antes"), ("after", "Depois"), ("exam", "Exame")];

#[derive(Template)]
#[template(path = "photos.html")]
struct Gallery<'a> {
    req: &'a StaffRequest,
    header: String,
    address: String,
    list: FileList,
    form: PhotoUploadForm<'a>,
    /// The services that the patient came for, on the days of the photographs.
    services: Vec<(Date, String)>,
}

/// The photographs of one day, the oldest first. Imported ones name no booking, so the day stands for the visit.
struct PhotoDay<'a> {
    title: String,
    services: String,
    files: Vec<&'a FileView>,
}

/// The upload form, which is part of the gallery and of the chart. `camera.js` drives it.
#[derive(Template)]
#[template(path = "photos_add.html")]
pub(crate) struct PhotoUploadForm<'a> {
    pub(crate) req: &'a StaffRequest,
    pub(crate) patient: &'a str,
    pub(crate) duplicates: String,
    /// The path of the page that contains the form.
    pub(crate) page: &'static str,
    pub(crate) has_consent: bool,
}

impl PhotoDay<'_> {
    /// Returns the URL that compares the first "before" photograph with the first "after" photograph.
    fn comparison_url(&self) -> Option<String> {
        let first = |kind: &str| self.files.iter().find(|file| file.may_open && file.stored.kind == kind);
        Some(format!("/foto?id={}&id={}", first("before")?.id, first("after")?.id))
    }
}

impl Gallery<'_> {
    /// Groups the photographs by day, newest first.
    fn photos_by_day(&self) -> Vec<PhotoDay<'_>> {
        let mut days = BTreeMap::<Date, Vec<&FileView>>::new();
        for file in self.list.files.iter().rev() {
            days.entry(self.req.zone.day(file.stored.taken_ms)).or_default().push(file);
        }
        let group = |(day, files): (Date, _)| {
            let services = self.services.iter().filter(|(of, _)| *of == day).map(|(_, service)| service.as_str());
            let services = join_parts(&Vec::from_iter(BTreeSet::from_iter(services)));
            PhotoDay { title: time::date_with_year(day), services, files }
        };
        days.into_iter().rev().map(group).collect()
    }

    fn has_revoked(&self) -> bool {
        self.list.files.iter().any(|file| file.is_revoked)
    }

    fn has_revoked_treatment_photo(&self) -> bool {
        self.list.files.iter().any(|file| file.is_revoked && file.is_for_treatment_only())
    }

    fn has_treatment_only_photo(&self) -> bool {
        self.list.files.iter().any(|file| file.may_open && file.is_for_treatment_only())
    }

    fn can_compare(&self) -> bool {
        self.list.files.iter().filter(|file| file.may_open).count() > 1
    }
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    list::prefill_upload_form(&mut req)?;
    list::redirect_if_chart_closed(&req, page(&req).await)
}

async fn page(req: &StaffRequest) -> PageResult {
    let patient_id = req.http.fields.id("paciente")?;
    deny_unless(req.is_clinician())?;
    let patient = read_patient(req, patient_id.clone()).await?;
    let header = PatientHeader::new(req, &patient, PatientTab::Photos).render()?;
    let address = format!("/fotos?paciente={}", patient.id);
    let list = FileList::read(req, Of::ImagesOfPatientId(patient_id.clone())).await?;
    let days: Vec<Date> = list.files.iter().map(|file| req.zone.day(file.stored.taken_ms)).collect();
    // The services only complete the headings, so the gallery opens even if this read fails.
    let services = Box::pin(patient_bookings::read_services(req, &patient_id, &days)).await.unwrap_or_default();
    let has_consent = consents::find_image_consent(req, patient_id).await?.is_some();
    let form =
        PhotoUploadForm { req, patient: &patient.id, duplicates: patient.merged_ids(), page: "/fotos", has_consent };
    req.page("Pacientes", &Gallery { req, header, address, list, form, services })
}

pub(crate) async fn add(Upload(mut req, body): Upload) -> PageResult {
    deny_unless(req.is_clinician())?;
    let sent = body.read(&mut req).await;
    let done = req.run_change(async { store_photos(&req, &sent?).await }).await;
    upload::to_script_response(&req, done).or_show(req, show).await
}

async fn store_photos(req: &StaffRequest, sent: &UploadedFiles) -> Result<String, Problem> {
    Box::pin(check_patients_still_merged(req)).await?;
    let fields = &req.http.fields;
    let photos = sent.in_field("arquivo");
    let (patient_id, opened_ms): (Id, i64) = (fields.parsed("paciente")?, fields.parsed("agora")?);
    let typed_ms = fields.has("data").then(|| list::form_date_ms(req)).transpose()?;
    let (kind, _) =
        KINDS.into_iter().find(|(key, _)| *key == fields.get("tipo")).ok_or_else(|| Problem::bad_field("tipo"))?;
    refuse_if(photos.is_empty(), "Nenhuma foto foi escolhida.")?;
    let mut headers = Vec::new();
    for photo in &photos {
        headers.push(photo.check_storable(req, StoreAs::Image).await?);
    }
    for term in sent.in_field("termo") {
        term.check_storable(req, StoreAs::Document).await?;
    }
    let (consent_id, is_new) = match consents::find_image_consent(req, patient_id.to_wire()).await? {
        Some(consent) => (consent, false),
        None if fields.has("assinado") => {
            let id = consents::derive_consent_id(fields, consents::revoked_count(req).await?)?;
            let mut purposes = consents::ticked_purposes(fields);
            purposes.insert(Purpose::ClinicalImages);
            (consents::grant_consent(req, id, purposes, req.zone.today(), None).await?, true)
        }
        None => {
            let what = "Não há termo válido para fotos deste paciente.";
            let fix = "Peça a assinatura do paciente, marque a caixa do termo e salve de novo.";
            return Err(Problem::refused(what, fix));
        }
    };
    let mut saved = 0;
    let saving = async {
        // After a refused photograph, the consent form is resent with the next one, so its time must not depend on a photograph.
        let signed_ms = req.zone.to_instant_ms(req.zone.today(), Time::midnight())?;
        consents::attach_consent_forms(req, consent_id, &sent.in_field("termo"), signed_ms).await?;
        for (photo, header) in photos.iter().zip(headers) {
            let taken_ms = match typed_ms {
                Some(typed_ms) => typed_ms,
                None => photo.taken_ms(req).await?.unwrap_or(opened_ms),
            };
            let image_id = photo.derive_id(req, &format!("{kind} {taken_ms} {consent_id}")).await?;
            let image = NewImage {
                upload_id: first_upload_id(image_id),
                image_id,
                patient_id,
                unit_id: list::owning_unit(req)?,
                visit_id: None,
                consent_id,
                kind: kind.to_owned(),
                media_type: MediaType::Unspecified,
                taken_ms,
                name: String::new(),
                remarks: upload::upload_remarks(fields, header),
            };
            photo.store_as_image(req, &image).await?;
            saved += 1;
        }
        Ok(format!("/fotos?paciente={patient_id}&feito=foto&quantos={}", photos.len()))
    };
    match Box::pin(saving).await.map_err(|problem| upload::mention_saved_files(saved, photos.len(), problem)) {
        Err(problem) if is_new => Err(consents::mention_saved_consent(req, consent_id, problem).await),
        done => done,
    }
}
