//! *Fotos*: a patient's images, and the form that adds some. Without a valid consent, the same form takes one.

use super::files::{self, List};
use super::patient_header::{Header, Tab};
use super::{consents, patients};
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::upload::{self, Files, Upload};
use crate::visit::Visit;
use askama::Template;
use plantao_client::Id;
use plantao_client::images::{NewImage, upload_id};
use plantao_proto::public::v1::{MediaType, Purpose, list_files_request::Of};

/// Key and caption.
const KINDS: [(&str, &str); 3] = [("before", "Antes"), ("after", "Depois"), ("exam", "Exame")];

#[derive(Template)]
#[template(path = "photos.html")]
struct Gallery<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    header: String,
    address: String,
    list: List,
}

#[derive(Template)]
#[template(path = "photos_add.html")]
struct Form<'a> {
    fields: &'a Fields,
    header: String,
    address: String,
    has_consent: bool,
}

impl Form<'_> {
    /// Key, caption, and whether it is chosen.
    fn kinds(&self) -> Vec<(&'static str, &'static str, bool)> {
        KINDS.iter().map(|(key, caption)| (*key, *caption, *key == self.fields.get("tipo"))).collect()
    }
}

impl Gallery<'_> {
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

pub(super) async fn show(mut visit: Visit) -> Answer {
    // The date stays empty, so that each photograph keeps its own.
    visit.call.fields.suggest("data", "");
    files::suggest_upload(&mut visit)?;
    files::or_closed_chart(&visit, page(&visit).await)
}

async fn page(visit: &Visit) -> Answer {
    let (fields, patient_id) = (&visit.call.fields, visit.call.fields.id("paciente")?);
    if !visit.is_clinician() {
        return Err(Problem::denied());
    }
    let patient = patients::get(visit, patient_id.clone()).await?;
    let header = Header::new(visit, &patient, Tab::Photos).render()?;
    let address = format!("/fotos?paciente={}", patient.id);
    if fields.has("adicionar") {
        let has_consent = consents::for_images(visit, patient_id).await?.is_some();
        return visit.page("Pacientes", &Form { fields, header, address, has_consent });
    }
    let list = List::read(visit, Of::ImagesOfPatientId(patient_id)).await?;
    visit.page("Pacientes", &Gallery { visit, fields, header, address, list })
}

pub(super) async fn add(Upload(mut visit, body): Upload) -> Answer {
    if !visit.is_clinician() {
        return Err(Problem::denied());
    }
    let sent = body.read(&mut visit).await;
    let done = visit.change(async { store(&visit, &sent?).await }).await;
    match upload::answer_script(&visit, done) {
        Err(problem) => {
            visit.call.fields.suggest("adicionar", 1);
            show(visit.with(problem)).await
        }
        done => done,
    }
}

async fn store(visit: &Visit, sent: &Files) -> Result<String, Problem> {
    let (fields, photos) = (&visit.call.fields, sent.of("arquivo"));
    let (patient_id, opened_ms): (Id, i64) = (fields.parsed("paciente")?, fields.parsed("agora")?);
    let typed_ms = fields.has("data").then(|| files::typed_date(visit)).transpose()?;
    let (kind, _) =
        KINDS.into_iter().find(|(key, _)| *key == fields.get("tipo")).ok_or_else(|| Problem::field("tipo"))?;
    if photos.is_empty() {
        return Err(Problem::invalid("Nenhuma foto foi escolhida."));
    }
    let consent_id = match consents::for_images(visit, patient_id.to_wire()).await? {
        Some(consent) => consent,
        None if fields.has("assinado") => {
            let mut purposes = consents::ticked(fields);
            purposes.insert(Purpose::ClinicalImages);
            consents::grant(visit, purposes, visit.zone.day(opened_ms), None).await?
        }
        None => {
            let what = "Não há termo válido para fotos deste paciente.";
            return Err(Problem {
                fix: "Abra “Adicionar fotos” de novo e registre o termo.".into(),
                ..Problem::invalid(what)
            });
        }
    };
    consents::attach(visit, consent_id, &sent.of("termo")).await?;
    for photo in &photos {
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
            remarks: fields.get("observacao").to_owned(),
        };
        photo.store_as_image(visit, &image).await?;
    }
    Ok(format!("/fotos?paciente={patient_id}&feito=foto&quantos={}", photos.len()))
}
