//! *Documentos*: a patient's documents or, if the URL names no patient, the unit's own.

use super::files::{self, List};
use super::patient_header::{Header, Tab};
use super::patients;
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::upload::{self, Files, Upload};
use crate::visit::StaffRequest;
use askama::Template;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::identity::Kind;
use plantao_client::images::{KIND_OF_TERM, NewDocument};
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::ListFilesRequest;
use plantao_proto::public::v1::list_files_request::Of;

/// The key and caption of each document kind. The first is the default, under which the node refuses a photograph of a patient.
const KINDS: [(&str, &str); 4] =
    [("other", "Outro"), ("report", "Laudo ou relatório"), (KIND_OF_TERM, "Termo assinado"), ("contract", "Contrato")];

#[derive(Template)]
#[template(path = "documents.html")]
struct Page<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    /// The patient header as HTML. Empty for the unit's documents.
    header: String,
    address: String,
    duplicates: String,
    /// The list of documents. `None` while the upload form is shown.
    list: Option<List>,
}

fn may_add(visit: &StaffRequest) -> bool {
    match visit.call.fields.has("paciente") {
        true => visit.is_clinician() || visit.has_role(Kind::Reception),
        false => visit.has_role(Kind::Manager),
    }
}

impl Page<'_> {
    fn may_add(&self) -> bool {
        may_add(self.visit) && self.visit.can_write()
    }

    /// Returns each kind's key, its caption, and whether it is selected. A unit's own documents cannot be consent forms.
    fn kinds(&self) -> Vec<(&'static str, &'static str, bool)> {
        let offered = KINDS.into_iter().filter(|(key, _)| *key != KIND_OF_TERM || !self.header.is_empty());
        offered.map(|(key, caption)| (key, caption, key == self.fields.get("tipo"))).collect()
    }
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    files::suggest_upload(&mut visit)?;
    files::or_closed_chart(&visit, page(&visit).await)
}

async fn page(visit: &StaffRequest) -> Answer {
    let fields = &visit.call.fields;
    let (title, header, duplicates, address, of) = if fields.has("paciente") {
        let patient = patients::get(visit, fields.id("paciente")?).await?;
        let header = Header::new(visit, &patient, Tab::Documents).render()?;
        let address = format!("/documentos?paciente={}", patient.id);
        ("Pacientes", header, patient.duplicates(), address, Of::DocumentsOfPatientId(fields.id("paciente")?))
    } else {
        let address = format!("/documentos?unidade={}", visit.unit.slug);
        ("Unidade", String::new(), String::new(), address, Of::DocumentsOfUnitId(visit.unit.id.clone()))
    };
    let shows_form = fields.has("adicionar") && may_add(visit);
    let list = if shows_form { None } else { Some(List::read(visit, of).await?) };
    visit.page(title, &Page { visit, fields, header, address, duplicates, list })
}

pub(super) async fn add(Upload(mut visit, body): Upload) -> Answer {
    if !may_add(&visit) {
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

async fn store(visit: &StaffRequest, sent: &Files) -> Result<String, Problem> {
    Box::pin(super::separation::check_form(visit)).await?;
    let (fields, papers) = (&visit.call.fields, sent.of("arquivo"));
    let patient_id: Option<Id> = fields.has("paciente").then(|| fields.parsed("paciente")).transpose()?;
    let (kind, _) =
        KINDS.into_iter().find(|(key, _)| *key == fields.get("tipo")).ok_or_else(|| Problem::field("tipo"))?;
    let date_ms = files::typed_date(visit)?;
    if papers.is_empty() {
        return Err(Problem::invalid("Nenhum arquivo foi escolhido."));
    }
    let mut headers = Vec::new();
    for paper in &papers {
        headers.push(paper.check(visit, false).await?);
    }
    let of =
        patient_id.map_or(Of::DocumentsOfUnitId(visit.unit.id.clone()), |id| Of::DocumentsOfPatientId(id.to_wire()));
    let request = ListFilesRequest { read: Some(LOCAL), of: Some(of), ..Default::default() };
    let stored: Vec<_> = visit.cluster.files(request).try_collect().await?;
    let stored = Vec::from_iter(stored.into_iter().filter_map(|file| Some(file.stored?.id)));
    for (saved, (paper, header)) in papers.iter().zip(headers).enumerate() {
        let id_as = paper.id_by_description(visit).await?;
        let id_as = |kind| id_as(&format!("{kind} {date_ms}"));
        // Skip a file that is stored under another kind. After a later file is refused, people change the kind and resend all.
        if KINDS.into_iter().any(|(other, _)| other != kind && stored.contains(&id_as(other).to_wire())) {
            continue;
        }
        let document = NewDocument {
            id: id_as(kind),
            patient_id,
            unit_id: files::own_unit(visit)?,
            consent_id: None,
            kind: kind.to_owned(),
            date_ms,
            name: paper.name.clone(),
            remarks: upload::remarks(fields, header),
        };
        paper
            .store_as_document(visit, &document)
            .await
            .map_err(|problem| upload::after_saving(saved, papers.len(), problem))?;
    }
    let whose = patient_id.map(|patient| format!("paciente={patient}&")).unwrap_or_default();
    Ok(format!("/documentos?{whose}feito=documento&quantos={}", papers.len()))
}
