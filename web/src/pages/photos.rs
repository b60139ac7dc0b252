//! *Fotos*: a patient's images by visit, and the upload form. If there is no valid consent, the same form records one.

use super::files::{self, FileView, List};
use super::patient_header::{Header, Tab};
use super::{consents, history, patient_visits, patients};
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::upload::{self, Files, Upload};
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use jiff::civil::{Date, Time};
use plantao_client::Id;
use plantao_client::images::{NewImage, upload_id};
use plantao_proto::public::v1::{MediaType, Purpose, list_files_request::Of};
use std::collections::{BTreeMap, BTreeSet};

/// The key and caption of each kind of photograph.
const KINDS: [(&str, &str); 3] = [("before", "Antes"), ("after", "Depois"), ("exam", "Exame")];

#[derive(Template)]
#[template(path = "photos.html")]
struct Gallery<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    header: String,
    address: String,
    list: List,
    form: Form<'a>,
    /// The services that the patient came for, on the days of the photographs.
    services: Vec<(Date, String)>,
}

/// The photographs of one day, the oldest first. Imported ones name no booking, so the day stands for the visit.
struct Group<'a> {
    title: String,
    services: String,
    files: Vec<&'a FileView>,
}

/// The upload form, which is part of the gallery and of the chart. `camera.js` drives it.
#[derive(Template)]
#[template(path = "photos_add.html")]
pub(super) struct Form<'a> {
    pub(super) visit: &'a StaffRequest,
    pub(super) fields: &'a Fields,
    pub(super) patient: &'a str,
    pub(super) duplicates: String,
    /// The path of the page that contains the form.
    pub(super) page: &'static str,
    pub(super) has_consent: bool,
}

impl Group<'_> {
    /// Returns the URL that compares the first "before" photograph with the first "after" photograph.
    fn comparison(&self) -> Option<String> {
        let first = |kind: &str| self.files.iter().find(|file| file.may_open && file.stored.kind == kind);
        Some(format!("/foto?id={}&id={}", first("before")?.id, first("after")?.id))
    }
}

impl Gallery<'_> {
    /// Groups the photographs by day, newest first.
    fn groups(&self) -> Vec<Group<'_>> {
        let mut days = BTreeMap::<Date, Vec<&FileView>>::new();
        for file in self.list.files.iter().rev() {
            days.entry(self.visit.zone.day(file.stored.taken_ms)).or_default().push(file);
        }
        let group = |(day, files): (Date, _)| {
            let services = self.services.iter().filter(|(of, _)| *of == day).map(|(_, service)| service.as_str());
            let title = format!("{} de {}", when::spoken(day), day.year());
            Group { title, services: history::joined(&Vec::from_iter(BTreeSet::from_iter(services))), files }
        };
        days.into_iter().rev().map(group).collect()
    }

    fn has_revoked(&self) -> bool {
        self.list.files.iter().any(|file| file.is_revoked)
    }

    fn has_closed_without_consent(&self) -> bool {
        self.list.files.iter().any(|file| file.is_revoked && file.is_for_treatment_only())
    }

    fn has_treatment_only(&self) -> bool {
        self.list.files.iter().any(|file| file.may_open && file.is_for_treatment_only())
    }

    fn can_compare(&self) -> bool {
        self.list.files.iter().filter(|file| file.may_open).count() > 1
    }
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    files::suggest_upload(&mut visit)?;
    files::or_closed_chart(&visit, page(&visit).await)
}

async fn page(visit: &StaffRequest) -> Answer {
    let (fields, patient_id) = (&visit.call.fields, visit.call.fields.id("paciente")?);
    if !visit.is_clinician() {
        return Err(Problem::denied());
    }
    let patient = patients::get(visit, patient_id.clone()).await?;
    let header = Header::new(visit, &patient, Tab::Photos).render()?;
    let address = format!("/fotos?paciente={}", patient.id);
    let list = List::read(visit, Of::ImagesOfPatientId(patient_id.clone())).await?;
    let days: Vec<Date> = list.files.iter().map(|file| visit.zone.day(file.stored.taken_ms)).collect();
    // The services only complete the headings, so the gallery opens even if this read fails.
    let services = Box::pin(patient_visits::services_on(visit, &patient_id, &days)).await.unwrap_or_default();
    let has_consent = consents::for_images(visit, patient_id).await?.is_some();
    let form =
        Form { visit, fields, patient: &patient.id, duplicates: patient.duplicates(), page: "/fotos", has_consent };
    visit.page("Pacientes", &Gallery { visit, fields, header, address, list, form, services })
}

pub(super) async fn add(Upload(mut visit, body): Upload) -> Answer {
    if !visit.is_clinician() {
        return Err(Problem::denied());
    }
    let sent = body.read(&mut visit).await;
    let done = visit.change(async { store(&visit, &sent?).await }).await;
    match upload::answer_script(&visit, done) {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn store(visit: &StaffRequest, sent: &Files) -> Result<String, Problem> {
    Box::pin(super::separation::check_form(visit)).await?;
    let (fields, photos) = (&visit.call.fields, sent.of("arquivo"));
    let (patient_id, opened_ms): (Id, i64) = (fields.parsed("paciente")?, fields.parsed("agora")?);
    let typed_ms = fields.has("data").then(|| files::typed_date(visit)).transpose()?;
    let (kind, _) =
        KINDS.into_iter().find(|(key, _)| *key == fields.get("tipo")).ok_or_else(|| Problem::field("tipo"))?;
    if photos.is_empty() {
        return Err(Problem::invalid("Nenhuma foto foi escolhida."));
    }
    let mut headers = Vec::new();
    for photo in &photos {
        headers.push(photo.check(visit, true).await?);
    }
    for term in sent.of("termo") {
        term.check(visit, false).await?;
    }
    let (consent_id, is_new) = match consents::for_images(visit, patient_id.to_wire()).await? {
        Some(consent) => (consent, false),
        None if fields.has("assinado") => {
            let id = consents::id_of_form(fields, consents::revoked_count(visit).await?)?;
            let mut purposes = consents::ticked(fields);
            purposes.insert(Purpose::ClinicalImages);
            (consents::grant(visit, id, purposes, visit.zone.today(), None).await?, true)
        }
        None => {
            let what = "Não há termo válido para fotos deste paciente.";
            return Err(Problem {
                fix: "Peça a assinatura do paciente, marque a caixa do termo e salve de novo.".into(),
                ..Problem::invalid(what)
            });
        }
    };
    let mut saved = 0;
    let saving = async {
        // After a refused photograph, the consent form is resent with the next one, so its time must not depend on a photograph.
        let signed_ms = visit.zone.instant(visit.zone.today(), Time::midnight())?;
        consents::attach(visit, consent_id, &sent.of("termo"), signed_ms).await?;
        for (photo, header) in photos.iter().zip(headers) {
            let taken_ms = match typed_ms {
                Some(typed_ms) => typed_ms,
                None => photo.taken_ms(visit).await?.unwrap_or(opened_ms),
            };
            let image_id = photo.id(visit, &format!("{kind} {taken_ms} {consent_id}")).await?;
            let image = NewImage {
                upload_id: upload_id(image_id),
                image_id,
                patient_id,
                unit_id: files::own_unit(visit)?,
                visit_id: None,
                consent_id,
                kind: kind.to_owned(),
                media_type: MediaType::Unspecified,
                taken_ms,
                name: String::new(),
                remarks: upload::remarks(fields, header),
            };
            photo.store_as_image(visit, &image).await?;
            saved += 1;
        }
        Ok(format!("/fotos?paciente={patient_id}&feito=foto&quantos={}", photos.len()))
    };
    match Box::pin(saving).await.map_err(|problem| upload::after_saving(saved, photos.len(), problem)) {
        Err(problem) if is_new => Err(consents::with_what_was_saved(visit, consent_id, problem).await),
        done => done,
    }
}
