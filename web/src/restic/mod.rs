//! restic's REST protocol, version 2, under `/restic/COMPUTER/`. This module only translates. The node checks the account of
//! each request, and keeps the files.
//!
//! ```text
//! POST ─► the node admits it ─► memory is reserved ─► the whole body ─► the node stores it ─► 200
//! GET  ─► one call for each MiB, a few ahead ─► 200 or 206
//! ```
//! The body is read before the node is called, so a slow client holds none of the node's resources. Only this unit's node is
//! used, because another node would receive the backup over the internet, bypassing the limit `links.bulk`.

mod announce;
mod download;
mod refusal;
mod request;
mod upload;

pub(crate) use announce::announce_address;
pub(crate) use upload::UploadMemory;

use crate::App;
use crate::server::networks::ConnectionPeer;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::any;
use plantao_client::Cluster;
use plantao_messages::Lang;
use plantao_proto::public::v1;
use plantao_text::Phrase;
use refusal::ResticError;
use request::RepositoryTarget;
use std::sync::Arc;
use std::time::Instant;

/// The approximate size of one restic pack.
const PACK_BYTES: u64 = 16 << 20;

/// These routes take no cookie, so they need no check of the origin.
pub(crate) fn routes(app: &Arc<App>) -> Router {
    Router::new().route("/restic/{*path}", any(serve)).with_state(Arc::clone(app))
}

/// One repository, as the sender of a request may use it.
#[derive(Clone)]
struct Repository {
    node: Cluster,
    access: v1::RepositoryAccess,
}

async fn serve(State(app): State<Arc<App>>, request: Request) -> Response {
    let peer = request.extensions().get::<ConnectionPeer>().copied();
    let headers = request.headers().clone();
    let lang = requested_language(&headers);
    let mut response = match peer {
        Some(peer) if app.restic_attempts.has_attempt_left(peer, &headers, Instant::now()) => {
            let response = handle_request(&app, request).await.unwrap_or_else(|error| error.into_response(lang));
            if response.status() == StatusCode::UNAUTHORIZED {
                drop(app.restic_attempts.count_attempt(peer, &headers, Instant::now()));
            }
            response
        }
        _ => ResticError::TOO_MANY_ATTEMPTS.into_response(lang),
    };
    for (name, value) in [("cache-control", "no-store"), ("x-content-type-options", "nosniff")] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// The backup scripts ask for their own language. restic asks for none.
fn requested_language(headers: &HeaderMap) -> Lang {
    let is_portuguese = headers.get("accept-language").is_some_and(|wanted| wanted.as_bytes().starts_with(b"pt"));
    if is_portuguese { Lang::PtBr } else { Lang::En }
}

async fn handle_request(app: &App, request: Request) -> Result<Response, ResticError> {
    let (head, body) = request.into_parts();
    let (path, as_of_ms) = request::strip_as_of_time(head.uri.path());
    let (path, reports) = request::strip_reported_segment(&path);
    let (repository, target) = request::parse_target(&path).ok_or(ResticError::NO_SUCH_PATH)?;
    let (user, password) = request::basic_auth_credentials(&head.headers).ok_or(ResticError::NO_LOGIN)?;
    let installation =
        head.headers.get("plantao-installation").map(|id| id.as_bytes().to_vec()).unwrap_or_default().into();
    let access =
        v1::RepositoryAccess { repository: repository.to_owned(), user, password, as_of_ms, reports, installation };
    let repository = Repository { node: app.cluster_view.borrow().own_node.clone(), access };
    match (head.method, target) {
        (Method::GET, RepositoryTarget::List(kind)) => return repository.list_files(kind, &head.headers).await,
        (Method::HEAD, RepositoryTarget::File(file)) => return repository.file_size_response(file).await,
        (Method::GET, RepositoryTarget::File(file)) => return repository.download_file(file, &head.headers).await,
        (Method::POST, RepositoryTarget::File(file)) => {
            repository.upload_file(&app.restic, file, &head.headers, body).await?
        }
        (Method::DELETE, RepositoryTarget::File(file)) => {
            let request = v1::DeleteRepositoryFileRequest { access: Some(repository.access), file: Some(file) };
            repository.node.delete_repository_file(request).await?;
        }
        // The repository exists as soon as its account does.
        (Method::POST, RepositoryTarget::Root) => {
            drop(repository.list_files_page(v1::RepositoryFileKind::Lock, Default::default()).await?)
        }
        (Method::POST, RepositoryTarget::Failure) => return repository.report_failed_backup(&head.headers).await,
        (Method::POST, RepositoryTarget::Complete(snapshot)) => repository.report_complete_backup(snapshot).await?,
        (Method::POST, RepositoryTarget::Installation) => {
            repository
                .node
                .report_installation(v1::ReportInstallationRequest { access: Some(repository.access) })
                .await?;
        }
        (Method::DELETE, RepositoryTarget::Root) => return Err(ResticError::WHOLE_REPOSITORY),
        _ => return Err(ResticError::OTHER_METHOD),
    }
    Ok(StatusCode::OK.into_response())
}

impl Repository {
    /// Records a failed backup. restic prints only a refusal's status, so this tells the script why a pack would be refused.
    async fn report_failed_backup(&self, headers: &HeaderMap) -> Result<Response, ResticError> {
        self.node.report_failed_backup(v1::ReportFailedBackupRequest { access: Some(self.access.clone()) }).await?;
        let pack = v1::RepositoryFile { kind: v1::RepositoryFileKind::Pack.into(), name: vec![0; 32].into() };
        self.request_upload_admission(pack, PACK_BYTES).await?;
        Ok((requested_language(headers).say(Phrase("computer-restic-failure-noted")) + "\n").into_response())
    }

    async fn report_complete_backup(&self, snapshot: Vec<u8>) -> Result<(), ResticError> {
        let request = v1::ReportCompleteBackupRequest { access: Some(self.access.clone()), snapshot: snapshot.into() };
        self.node.report_complete_backup(request).await?;
        Ok(())
    }
}
