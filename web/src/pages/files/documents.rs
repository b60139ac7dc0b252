//! *Documentos*: a patient's documents or, if the URL names no patient, the unit's own.

use super::list;
use super::list::FileList;
use crate::common::problem::{PageResult, Problem, deny_unless, refuse_if};
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::separation::check_patients_still_merged;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use crate::upload::{self, StoreAs, Upload, UploadedFiles};
use askama::Template;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::images::{KIND_CONSENT_FORM, NewDocument};
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::ListFilesRequest;
use plantao_proto::public::v1::list_files_request::Of;

/// The key and caption of each document kind. The first is the default, under which the node refuses a photograph of a patient.
const KINDS: [(&str, &str); 4] = [
    ("other", "Outro"),
    ("report", "Laudo ou relatório"),
    (KIND_CONSENT_FORM, "Termo assinado"),
    ("contract", "Contrato"),
];

#[derive(Template)]
#[template(path = "documents.html")]
struct DocumentsPage<'a> {
    req: &'a StaffRequest,
    /// The patient header as HTML. Empty for the unit's documents.
    header: String,
    address: String,
    duplicates: String,
    /// The list of documents. `None` while the upload form is shown.
    list: Option<FileList>,
}

fn may_add(req: &StaffRequest) -> bool {
    match req.http.fields.has("paciente") {
        true => req.is_clinician() || req.has_role(ClientRole::Reception),
        false => req.has_role(ClientRole::Manager),
    }
}

impl DocumentsPage<'_> {
    fn may_add(&self) -> bool {
        may_add(self.req) && self.req.can_write()
    }

    /// Returns each kind's key, its caption, and whether it is selected. A unit's own documents cannot be consent forms.
    fn kind_options(&self) -> Vec<(&'static str, &'static str, bool)> {
        let offered = KINDS.into_iter().filter(|(key, _)| *key != KIND_CONSENT_FORM || !self.header.is_empty());
        offered.map(|(key, caption)| (key, caption, key == self.req.http.fields.get("tipo"))).collect()
    }
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    list::prefill_upload_form(&mut req)?;
    list::redirect_if_chart_closed(&req, render_page(&req).await)
}

async fn render_page(req: &StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let (title, header, duplicates, address, of) = if fields.has("paciente") {
        let patient = read_patient(req, fields.id("paciente")?).await?;
        let header = PatientHeader::new(req, &patient, PatientTab::Documents).render()?;
        let address = format!("/documentos?paciente={}", patient.id);
        ("Pacientes", header, patient.merged_ids(), address, Of::DocumentsOfPatientId(fields.id("paciente")?))
    } else {
        let address = format!("/documentos?unidade={}", req.unit.slug);
        ("Unidade", String::new(), String::new(), address, Of::DocumentsOfUnitId(req.unit.id.clone()))
    };
    let shows_form = fields.has("adicionar") && may_add(req);
    let list = if shows_form { None } else { Some(FileList::read(req, of).await?) };
    req.page(title, &DocumentsPage { req, header, address, duplicates, list })
}

pub(crate) async fn add(Upload(mut req, body): Upload) -> PageResult {
    deny_unless(may_add(&req))?;
    let sent = body.read(&mut req).await;
    let outcome = req.run_change(async { store_documents(&req, &sent?).await }).await;
    let outcome = upload::to_script_response(&req, outcome);
    if outcome.is_err() {
        req.http.fields.set_if_empty("adicionar", 1);
    }
    outcome.or_show(req, show).await
}

async fn store_documents(req: &StaffRequest, sent: &UploadedFiles) -> Result<String, Problem> {
    Box::pin(check_patients_still_merged(req)).await?;
    let fields = &req.http.fields;
    let uploads = sent.in_field("arquivo");
    let patient_id: Option<Id> = fields.optional("paciente")?;
    let (kind, _) =
        KINDS.into_iter().find(|(key, _)| *key == fields.get("tipo")).ok_or_else(|| Problem::bad_field("tipo"))?;
    let date_ms = list::form_date_ms(req)?;
    refuse_if(uploads.is_empty(), "Nenhum arquivo foi escolhido.")?;
    let mut headers = Vec::new();
    for upload in &uploads {
        headers.push(upload.check_storable(req, StoreAs::Document).await?);
    }
    let of = patient_id.map_or(Of::DocumentsOfUnitId(req.unit.id.clone()), |id| Of::DocumentsOfPatientId(id.to_wire()));
    let request = ListFilesRequest { read: Some(LOCAL), of: Some(of), ..Default::default() };
    let stored: Vec<_> = req.client.files(request).try_collect().await?;
    let stored = Vec::from_iter(stored.into_iter().filter_map(|file| Some(file.stored?.id)));
    for (saved, (upload, header)) in uploads.iter().zip(headers).enumerate() {
        let id_as = upload.id_deriver(req).await?;
        let id_as = |kind| id_as(&format!("{kind} {date_ms}"));
        // Skip a file that is stored under another kind. After a later file is refused, people change the kind and resend all.
        if KINDS.into_iter().any(|(other, _)| other != kind && stored.contains(&id_as(other).to_wire())) {
            continue;
        }
        let document = NewDocument {
            id: id_as(kind),
            patient_id,
            unit_id: list::owning_unit(req)?,
            consent_id: None,
            kind: kind.to_owned(),
            date_ms,
            name: upload.name.clone(),
            remarks: upload::upload_remarks(fields, header),
        };
        let outcome = upload.store_as_document(req, &document).await;
        outcome.map_err(|problem| upload::mention_saved_files(saved, uploads.len(), problem))?;
    }
    let whose = patient_id.map(|patient| format!("paciente={patient}&")).unwrap_or_default();
    Ok(format!("/documentos?{whose}feito=documento&quantos={}", uploads.len()))
}
