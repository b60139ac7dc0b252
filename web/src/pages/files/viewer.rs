//! One photograph or document, or two photographs to compare, on a page that names the patient and locks like any other.

use super::list::FileView;
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, MediaType, list_files_request::Of};

#[derive(Template)]
#[template(path = "viewer.html")]
struct FileViewerPage {
    header: String,
    /// The patient's name is repeated, because full-screen mode hides the header.
    patient_name: String,
    /// The address of the list that these files are in.
    list: String,
    /// The files shown, oldest first.
    files: Vec<FileView>,
    /// Ids of the neighbours of a single photograph.
    earlier: Option<String>,
    later: Option<String>,
}

impl FileViewerPage {
    /// Whether these are photographs that the browser can show.
    fn has_lightbox(&self) -> bool {
        self.files.iter().all(|file| !file.is_document() && file.picture_url().is_some())
    }
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let ids = fields.get_all("id").map(str::parse).collect::<Result<Vec<Id>, _>>().map_err(|_| Problem::not_found())?;
    // A request that names the patient comes from the form "Comparar", which needs exactly two photographs.
    if fields.has("paciente") && ids.len() != 2 {
        let gallery = format!("/fotos?paciente={}&marque=2", fields.parsed::<Id>("paciente")?);
        return Ok(req.redirect(&gallery).into_response());
    }
    let mut opened = Vec::new();
    for id in ids.iter().take(2) {
        let request = v1::GetImageRequest { read: Some(LOCAL), image_id: id.to_wire() };
        opened.extend(req.client.get_image(request).await?.image);
    }
    let first = opened.first().ok_or_else(Problem::not_found)?;

    let patient_id = first.patient_id.clone();
    let is_document = first.media_type() == MediaType::Document;
    let (header, patient_name, list, of) = if patient_id.is_empty() {
        (String::new(), String::new(), "/documentos".to_owned(), Of::DocumentsOfUnitId(first.unit_id.clone()))
    } else {
        let patient = read_patient(&req, patient_id.clone()).await?;
        let (tab, page, of) = match is_document {
            true => (PatientTab::Documents, "documentos", Of::DocumentsOfPatientId(patient_id)),
            false => (PatientTab::Photos, "fotos", Of::ImagesOfPatientId(patient_id)),
        };
        let header = PatientHeader::new(&req, &patient, tab).render()?;
        (header, patient.name.clone(), format!("/{page}?paciente={}", patient.id), of)
    };

    // Only files of that list are shown, so no picture stands under the name of another patient.
    let request = v1::ListFilesRequest { read: Some(LOCAL), of: Some(of), ..Default::default() };
    let listed: Vec<v1::File> = req.client.files(request).try_collect().await?;
    let all: Vec<FileView> =
        listed.into_iter().map(|file| FileView::new(&req, file)).filter(|file| file.may_open).collect();
    let place = all.iter().position(|file| file.stored.id == first.id).filter(|_| opened.len() == 1 && !is_document);
    let neighbour = |step| Some(all.get(place?.checked_add_signed(step)?)?.id.clone());
    let earlier = neighbour(-1);
    let later = neighbour(1);
    let with_remarks = |file: FileView| {
        let stored = opened.iter().find(|image| image.id == file.stored.id)?.clone();
        Some(FileView { stored: v1::Image { replaced_by_id: file.stored.replaced_by_id.clone(), ..stored }, ..file })
    };
    let mut files: Vec<FileView> = all.into_iter().filter_map(with_remarks).collect();
    // Photographs with a typed date have no order within their day.
    files.sort_by_key(|file| (req.zone.day(file.stored.taken_ms), file.stored.kind != "before"));
    if files.len() != opened.len() {
        return Err(Problem::not_found());
    }
    let title = if header.is_empty() { "Unidade" } else { "Pacientes" };
    req.page(title, &FileViewerPage { header, patient_name, list, files, earlier, later })
}
