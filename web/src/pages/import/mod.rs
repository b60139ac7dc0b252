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

use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::imports::{Choices, FILE_BYTES_MAX, Job, Stage};
use crate::problem::Problem;
use crate::upload::{self, UnreadBody, Upload};
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::BTreeSet;
use std::sync::Arc;

const TITLE: &str = "Importar";
const LISTED: u32 = 20;

#[derive(Template)]
#[template(path = "import.html")]
struct Page<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    /// Why no file can be imported now.
    obstacle: Option<Problem>,
    /// This session's upload, if it has one.
    open: Option<Arc<Job>>,
    imports: v1::ListImportsResponse,
    tasks: tasks::Tasks,
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let token = HEXLOWER.decode(visit.call.fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?;
    let (imports, obstacle) = match visit.check_network() {
        Ok(()) => (list(&visit, LISTED, token.into()).await?, None),
        Err(obstacle) => (v1::ListImportsResponse::default(), Some(obstacle)),
    };
    let tasks = if obstacle.is_none() { Box::pin(tasks::Tasks::of(&visit)).await? } else { Default::default() };
    let open = visit.call.app.imports.of_session(visit.token());
    visit.page(TITLE, &Page { visit: &visit, fields: &visit.call.fields, obstacle, open, imports, tasks })
}

pub(super) async fn receive(Upload(mut visit, unread): Upload) -> Answer {
    let started = Box::pin(start(&mut visit, unread)).await.map(|next| visit.redirect(&next).into_response());
    match upload::answer_script(&visit, started) {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn start(visit: &mut StaffRequest, unread: UnreadBody) -> Result<String, Problem> {
    check_role(visit)?;
    visit.check_network()?;
    // The rest of the form is a few hundred bytes.
    if upload::announced_bytes(visit).is_some_and(|bytes| bytes > FILE_BYTES_MAX + (64 << 10)) {
        return Err(too_large());
    }
    let mut files = unread.read(visit).await?;
    let file = match files.of("arquivo")[..] {
        [file] if files.bytes() <= FILE_BYTES_MAX => file.clone(),
        [_] => return Err(too_large()),
        _ => return Err(Problem::invalid("Escolha um arquivo.")),
    };
    files.release_spare_room();
    let cluster = visit.importing_in(&visit.unit)?;
    let job = visit.call.app.imports.add(visit.token(), file, files)?;
    job.preview(0, Choices { unit: visit.unit.slug.clone(), ..Choices::default() }, cluster);
    Ok(job::address(&job))
}

fn check_role(visit: &StaffRequest) -> Result<(), Problem> {
    if visit.offers("/importar") { Ok(()) } else { Err(Problem::denied()) }
}

async fn list(visit: &StaffRequest, size: u32, token: Bytes) -> Result<v1::ListImportsResponse, Problem> {
    let request = v1::ListImportsRequest { read: Some(LOCAL), page: Some(v1::Page { size, token }) };
    Ok(visit.importing_in(&visit.unit)?.list_imports(request).await?)
}

/// Returns the source names of recent imports. Errors are ignored, because the preview is useful without the names.
async fn recent_sources(visit: &StaffRequest) -> Vec<String> {
    let imports = list(visit, LISTED, Bytes::new()).await.unwrap_or_default().imports;
    let names = imports.into_iter().filter(|import| import.undone_ms == 0).map(|import| import.source);
    names.filter(|name| !name.is_empty()).collect::<BTreeSet<_>>().into_iter().collect()
}

fn too_large() -> Problem {
    Problem::new(
        StatusCode::PAYLOAD_TOO_LARGE,
        &format!("O arquivo tem mais de {} MiB.", FILE_BYTES_MAX >> 20),
        "Nada foi importado. Divida-o em partes, ou peça à TI que o importe.",
    )
}

impl Page<'_> {
    fn megabytes_max(&self) -> u64 {
        FILE_BYTES_MAX >> 20
    }

    fn older(&self) -> String {
        HEXLOWER.encode(&self.imports.next_page_token)
    }

    fn state_of(&self, job: &Job) -> &'static str {
        match job.state().stage {
            Stage::Done(_) => "Ver o resultado",
            stage if stage.is_confirmed() => "Ver o andamento",
            _ => "Continuar",
        }
    }
}
