//! *Importar*: a person uploads a file from another program, reads a preview of its import, and confirms.
//!
//! `/importar` takes the file and lists the cluster's imports. `/importacao` follows one file from its preview to its result, and
//! `/importar/desfazer` undoes an import.

mod findings;
mod form;
pub(super) mod job;
pub(super) mod tasks;
pub(super) mod undo;
mod words;

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::import_jobs::{FILE_BYTES_MAX, ImportChoices, ImportJob, JobStage};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use crate::upload::{self, UnreadBody, Upload};
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use std::collections::BTreeSet;
use std::sync::Arc;

const TITLE: &str = "Importar";
const LISTED_IMPORTS_MAX: u32 = 20;

#[derive(Template)]
#[template(path = "import.html")]
struct ImportPage<'a> {
    req: &'a StaffRequest,
    /// Why no file can be imported now.
    obstacle: Option<Problem>,
    /// This session's upload, if it has one.
    open: Option<Arc<ImportJob>>,
    imports: v1::ListImportsResponse,
    tasks: tasks::ClinicianTasks,
}

pub(super) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let token = HEXLOWER.decode(req.http.fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?;
    let (imports, obstacle) = match req.require_majority() {
        Ok(()) => (list_imports(&req, LISTED_IMPORTS_MAX, token.into()).await?, None),
        Err(obstacle) => (v1::ListImportsResponse::default(), Some(obstacle)),
    };
    let tasks =
        if obstacle.is_none() { Box::pin(tasks::ClinicianTasks::read(&req)).await? } else { Default::default() };
    let open = req.http.app.imports.of_session(req.token());
    req.page(TITLE, &ImportPage { req: &req, obstacle, open, imports, tasks })
}

pub(super) async fn receive_upload(Upload(mut req, unread): Upload) -> PageResult {
    let started = Box::pin(start_import_job(&mut req, unread)).await.map(|next| req.redirect(&next).into_response());
    upload::to_script_response(&req, started).or_show(req, show).await
}

async fn start_import_job(req: &mut StaffRequest, unread: UnreadBody) -> Result<String, Problem> {
    check_role(req)?;
    req.require_majority()?;
    // The rest of the form is a few hundred bytes.
    if upload::announced_bytes(req).is_some_and(|bytes| bytes > FILE_BYTES_MAX + (64 << 10)) {
        return Err(too_large_problem());
    }
    let mut files = unread.read(req).await?;
    let file = match files.in_field("arquivo")[..] {
        [file] if files.bytes() <= FILE_BYTES_MAX => file.clone(),
        [_] => return Err(too_large_problem()),
        _ => return Err(Problem::invalid("Escolha um arquivo.")),
    };
    files.shrink_reservation();
    let client = req.import_client_in(&req.unit)?;
    let job = req.http.app.imports.add(req.token(), file, files)?;
    job.start_preview(0, ImportChoices { unit: req.unit.slug.clone(), ..ImportChoices::default() }, client);
    Ok(job::job_url(&job))
}

fn check_role(req: &StaffRequest) -> Result<(), Problem> {
    deny_unless(req.offers_page("/importar"))
}

async fn list_imports(req: &StaffRequest, size: u32, token: Bytes) -> Result<v1::ListImportsResponse, Problem> {
    let request = v1::ListImportsRequest { read: Some(LOCAL), page: Some(v1::Page { size, token }) };
    Ok(req.import_client_in(&req.unit)?.list_imports(request).await?)
}

/// Returns the source names of recent imports. Errors are ignored, because the preview is useful without the names.
async fn recent_sources(req: &StaffRequest) -> Vec<String> {
    let imports = list_imports(req, LISTED_IMPORTS_MAX, Bytes::new()).await.unwrap_or_default().imports;
    let names = imports.into_iter().filter(|import| import.undone_ms == 0).map(|import| import.source);
    names.filter(|name| !name.is_empty()).collect::<BTreeSet<_>>().into_iter().collect()
}

fn too_large_problem() -> Problem {
    let fix = "Nada foi importado. Divida-o em partes, ou peça à TI que o importe.";
    Problem::new(StatusCode::PAYLOAD_TOO_LARGE, &format!("O arquivo tem mais de {} MiB.", FILE_BYTES_MAX >> 20), fix)
}

impl ImportPage<'_> {
    fn megabytes_max(&self) -> u64 {
        FILE_BYTES_MAX >> 20
    }

    fn next_page_token(&self) -> String {
        HEXLOWER.encode(&self.imports.next_page_token)
    }

    fn state_of(&self, job: &ImportJob) -> &'static str {
        match job.state().stage {
            JobStage::Done(_) => "Ver o resultado",
            stage if stage.is_confirmed() => "Ver o andamento",
            _ => "Continuar",
        }
    }
}
