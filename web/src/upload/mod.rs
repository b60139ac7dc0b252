//! A form with files, from the browser to two sites, or to the outbox of a node that is cut off.
//!
//! ```text
//! browser ─► session checked ─► room reserved ─► form ─► spool on the disk ─► [a few at a time] ─► node ─► "saved"
//! ```
//! `upload.js` sends the same form once for each file, to show progress, and gets its answer as JSON.

mod camera;
mod form;
mod spool;

pub(crate) use form::UploadedFile;

use crate::App;
use crate::common::fields::FormFields;
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::StaffRequest;
use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use plantao_client::Id;
use plantao_client::images::{self, CheckError, IMAGE_BYTES_MAX, NewDocument, NewImage, PutError, PutOptions};
use plantao_import_read::Moment;
use plantao_net::id::{LabelKind, id_for_label};
use plantao_proto::public::v1::ImageCommitted;
use plantao_text::code;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// The header that marks a request from `upload.js`.
const SCRIPT_HEADER: &str = "plantao-upload";
/// Each upload reserves its size in slots, so the spools hold at most 5 GiB, of at most 40 uploads.
const SPOOL_SLOTS: usize = 40;
const SLOT_BYTES: u64 = 128 << 20;
/// Uploads leave this much disk space free, because the node usually shares the disk, and the agenda matters more.
const FREE_BYTES_MIN: u64 = 1 << 30;
/// Few files are stored at once, because each takes several MiB of memory, and the node makes one preview at a time.
const STORING_AT_ONCE: usize = 3;
/// The timeout for storing a file: longer than a failover, and short enough for a person who waits.
const TIMEOUT: Duration = Duration::from_secs(45);

/// The limits that all uploads share.
pub(crate) struct UploadLimits {
    slots: Arc<Semaphore>,
    storing: Semaphore,
}

impl Default for UploadLimits {
    fn default() -> Self {
        Self { slots: Arc::new(Semaphore::new(SPOOL_SLOTS)), storing: Semaphore::new(STORING_AT_ONCE) }
    }
}

/// A request of a person who is signed in, whose body is still unread.
pub(crate) struct Upload(pub(crate) StaffRequest, pub(crate) UnreadBody);

/// A document may have any format. An image must have a known one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreAs {
    Image,
    Document,
}

pub(crate) struct UnreadBody {
    body: Body,
}

/// The files of one form. Dropping the value releases their reserved disk space.
pub(crate) struct UploadedFiles {
    all: Vec<UploadedFile>,
    slots: OwnedSemaphorePermit,
}

impl FromRequest<Arc<App>> for Upload {
    type Rejection = Response;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Response> {
        let (head, body) = request.into_parts();
        Ok(Self(StaffRequest::from_request(Request::from_parts(head, Body::empty()), app).await?, UnreadBody { body }))
    }
}

impl UnreadBody {
    /// Reads the form. Its text fields become the fields of the request.
    pub(crate) async fn read(self, req: &mut StaffRequest) -> Result<UploadedFiles, Problem> {
        let (http, headers) = (&req.http, &req.http.head.headers);
        let boundary =
            multer::parse_boundary(header(headers, "content-type")).map_err(form::incomplete_upload_problem)?;
        let bytes = announced_bytes(req).unwrap_or(IMAGE_BYTES_MAX);
        let slots = reserve_spool_slots(&http.app.uploads, bytes)?;
        check_free_space(&http.app.options.dir, bytes).map_err(form::disk_full_problem)?;
        let form = form::read_multipart(self.body, boundary, &http.app.options.dir).await?;
        req.http.fields = FormFields::parse(form.texts.as_bytes(), req.http.head.uri.query().unwrap_or_default());
        req.client = req.client.for_related_files();
        Ok(UploadedFiles { all: form.files, slots })
    }
}

impl UploadedFiles {
    pub(crate) fn in_field(&self, field: &str) -> Vec<&UploadedFile> {
        self.all.iter().filter(|file| file.field == field).collect()
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.all.iter().map(|file| file.source.bytes()).sum()
    }

    /// Shrinks the reservation, for files that stay long. A form without an announced size has reserved the maximum.
    pub(crate) fn shrink_reservation(&mut self) {
        let spare = self.slots.num_permits().saturating_sub(spool_slots_for(self.bytes()) as usize);
        drop(self.slots.split(spare));
    }
}

/// Returns the form's announced size. A proxy may leave it out.
pub(crate) fn announced_bytes(req: &StaffRequest) -> Option<u64> {
    header(&req.http.head.headers, "content-length").parse().ok()
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn reserve_spool_slots(limits: &UploadLimits, bytes: u64) -> Result<OwnedSemaphorePermit, Problem> {
    if bytes > form::BODY_BYTES_MAX {
        return Err(form::too_large_problem());
    }
    Arc::clone(&limits.slots).try_acquire_many_owned(spool_slots_for(bytes)).map_err(|_| {
        let what = "Há muitos arquivos sendo enviados agora.";
        Problem::retry_later(what, "Nada foi guardado. Tente de novo em um minuto.")
    })
}

const fn spool_slots_for(bytes: u64) -> u32 {
    (bytes / SLOT_BYTES + 1) as u32
}

fn check_free_space(directory: &Path, bytes: u64) -> io::Result<()> {
    let disk = rustix::fs::statvfs(directory)?;
    let has_room = disk.f_bavail.saturating_mul(disk.f_frsize) >= bytes + FREE_BYTES_MIN;
    if has_room { Ok(()) } else { Err(io::ErrorKind::StorageFull.into()) }
}

impl UploadedFile {
    /// Derives the file's id from the form's random id, the content and `description`. So resubmitting a form stores nothing
    /// twice, and resubmitting it with another file stores that file.
    pub(crate) async fn derive_id(&self, req: &StaffRequest, description: &str) -> Result<Id, Problem> {
        Ok(self.id_deriver(req).await?(description))
    }

    /// As [`Self::derive_id`], for trying several descriptions.
    pub(crate) async fn id_deriver(&self, req: &StaffRequest) -> Result<impl Fn(&str) -> Id + use<>, Problem> {
        let form: Id = req.http.fields.parsed("novo")?;
        let _permit = acquire_permit(req).await?;
        let digest = images::digest(&self.source).await.map_err(PutError::from)?;
        Ok(move |description: &str| id_for_label(LabelKind::Image, &format!("{form} {digest:?} {description}")))
    }

    /// Refuses a file that storing would refuse, so that a form can check all files before it saves any.
    /// Returns the name in a DICOM header if the header neither confirms nor contradicts the patient.
    pub(crate) async fn check_storable(
        &self,
        req: &StaffRequest,
        store_as: StoreAs,
    ) -> Result<Option<String>, Problem> {
        let _permit = acquire_permit(req).await?;
        if store_as == StoreAs::Image {
            images::image_type(&self.source).await?;
        }
        let patient: Option<Id> = req.http.fields.optional("paciente")?;
        match req.client.check_file(&self.source, patient).await {
            Ok(checked) => Ok(checked.unconfirmed.map(|header| header.name).filter(|name| !name.is_empty())),
            Err(CheckError::Put(error)) => Err(error.into()),
            Err(CheckError::OtherPatient(header)) => {
                let what = format!(
                    "O cabeçalho deste exame é de outra pessoa: {}",
                    if header.name.is_empty() { "o CPF é outro" } else { &header.name }
                );
                let fix = "O exame não foi guardado. Confira o paciente. Se é mesmo dele, corrija os dados no aparelho, ou peça à TI.";
                Err(Problem { code: Some(code::OTHER_PATIENT), ..Problem::refused(&what, fix) })
            }
        }
    }

    /// Returns when the camera or the device created the file. A time without a zone is read in the unit's time zone.
    pub(crate) async fn taken_ms(&self, req: &StaffRequest) -> Result<Option<i64>, Problem> {
        let _permit = acquire_permit(req).await?;
        let source = Arc::clone(&self.source);
        Ok(match tokio::task::spawn_blocking(move || camera::read_capture_date(&*source)).await.unwrap_or_default() {
            Some(Moment::Instant(ms)) => Some(ms),
            Some(Moment::Local(shown)) => req.zone.to_instant_ms(shown.date(), shown.time()).ok(),
            None => None,
        })
    }

    pub(crate) async fn store_as_image(&self, req: &StaffRequest, image: &NewImage) -> Result<(), Problem> {
        let _permit = acquire_permit(req).await?;
        let stored = req.client.put_image_with(image, Arc::clone(&self.source), &file_upload_options(), |_| {}).await?;
        req.track_provisional(is_only_in_outbox(&stored));
        Ok(())
    }

    pub(crate) async fn store_as_document(&self, req: &StaffRequest, document: &NewDocument) -> Result<(), Problem> {
        let _permit = acquire_permit(req).await?;
        let stored =
            req.client.put_document(document, Arc::clone(&self.source), &file_upload_options(), |_| {}).await?;
        req.track_provisional(is_only_in_outbox(&stored));
        Ok(())
    }
}

/// The form's remark, with the name that [`UploadedFile::check_storable`] has found in the file's header.
pub(crate) fn upload_remarks(fields: &FormFields, header: Option<String>) -> String {
    let header = header.map(|name| format!("Nome no cabeçalho do exame: {name}"));
    let typed = Some(fields.get("observacao").to_owned()).filter(|text| !text.is_empty());
    Vec::from_iter(header.into_iter().chain(typed)).join(" · ").chars().take(500).collect()
}

/// Adds to a failure how many files of its form were saved before it.
pub(crate) fn mention_saved_files(saved: usize, all: usize, problem: Problem) -> Problem {
    if saved == 0 {
        problem
    } else {
        Problem { fix: format!("{} Já guardados: {saved} de {all}.", problem.fix), ..problem }
    }
}

fn is_only_in_outbox(stored: &ImageCommitted) -> bool {
    stored.image.as_ref().is_some_and(|image| image.provisional)
}

async fn acquire_permit(req: &StaffRequest) -> Result<SemaphorePermit<'_>, Problem> {
    req.http.app.uploads.storing.acquire().await.map_err(|_| Problem::unavailable())
}

pub(crate) fn file_upload_options() -> PutOptions {
    PutOptions { stall_timeout: TIMEOUT, ..PutOptions::default() }
}

/// Converts the response to JSON for `upload.js`. For any other client, returns `done` unchanged.
pub(crate) fn to_script_response(req: &StaffRequest, done: PageResult) -> PageResult {
    if !req.http.head.headers.contains_key(SCRIPT_HEADER) {
        return done;
    }
    let (status, message) = match done {
        Ok(redirect) => (StatusCode::OK, serde_json::json!({ "next": header(redirect.headers(), "location") })),
        Err(Problem { status, what, fix, code }) => {
            let help = code.and_then(crate::help::error_code_url);
            let separated = status == StatusCode::PRECONDITION_FAILED;
            (
                status,
                serde_json::json!({ "what": what, "fix": fix, "code": code, "help": help, "separated": separated }),
            )
        }
    };
    Ok((status, [("content-type", "application/json")], message.to_string()).into_response())
}

impl From<PutError> for Problem {
    fn from(error: PutError) -> Self {
        match error {
            PutError::Call(error) if error.code() == Some(code::FILE_IS_PICTURE) => Self::refused(
                "Este arquivo é uma foto.",
                "Fotos de pacientes entram em “Fotos”, com o termo. Se é a foto de um papel, escolha termo, laudo ou contrato.",
            ),
            PutError::Call(error) => error.into(),
            PutError::Empty => Self::refused("O arquivo está vazio.", "Escolha outro."),
            PutError::CutShort => Self::refused("A imagem está incompleta.", "Tire a foto ou copie o arquivo de novo."),
            PutError::UnknownType => Self::refused(
                "Este arquivo não é uma foto nem um exame de imagem em um formato aceito.",
                "Escolha JPEG, PNG, WebP, HEIC, TIFF, BMP ou DICOM. Converta GIF e AVIF em JPEG. Outros arquivos entram em \
                 “Documentos”.",
            ),
            PutError::TooLarge { .. } => form::too_large_problem(),
            PutError::Waiting { .. } => Self::new(
                StatusCode::GATEWAY_TIMEOUT,
                "O arquivo chegou, mas ainda não está em dois locais.",
                "Não o apague do aparelho. Envie de novo daqui a pouco.",
            ),
            PutError::Source(_) | PutError::OtherDigest => form::incomplete_upload_problem(()),
        }
    }
}
