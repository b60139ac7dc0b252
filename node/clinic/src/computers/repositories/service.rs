//! Serves the files of restic repositories to the web app. The web app has no rights here; each call carries a computer's
//! account.

use super::Repositories;
use super::convert::{
    error_to_status, parse_access, parse_file_kind, parse_file_name, parse_restic_server, parse_snapshot_prefix,
};
use crate::grpc::{caller_of, to_status};
use crate::pipeline::Error;
use bytes::Bytes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_text::Phrase;
use tonic::{Request, Response, Status, Streaming};

#[derive(Clone)]
pub struct RepositoryServices {
    pub repositories: Repositories,
}

#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
fn require_web_app<T>(request: Request<T>) -> Result<T, Status> {
    caller_of(&request)?.check_is_web_app().map_err(to_status)?;
    Ok(request.into_inner())
}

impl rpc::public::RepositoryService for RepositoryServices {
    async fn offer_repositories(
        &self,
        request: Request<v1::OfferRepositoriesRequest>,
    ) -> Result<Response<v1::OfferRepositoriesResponse>, Status> {
        self.repositories
            .register_server(parse_restic_server(require_web_app(request)?))
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::OfferRepositoriesResponse {}))
    }

    async fn list_repository(
        &self,
        request: Request<v1::ListRepositoryRequest>,
    ) -> Result<Response<v1::ListRepositoryResponse>, Status> {
        let message = require_web_app(request)?;
        let after = match &*message.page_token {
            [] => None,
            token => Some(token.try_into().map_err(|_| {
                to_status(Error::Invalid { field: "page_token", why: Phrase("service-not-issued-by-cluster") })
            })?),
        };
        let kind = parse_file_kind(message.kind()).map_err(to_status)?;
        let page =
            self.repositories.list_files(&parse_access(message.access), kind, after).await.map_err(error_to_status)?;
        let listed = |(name, bytes): &([u8; 32], u64)| v1::ListedRepositoryFile {
            name: Bytes::copy_from_slice(name),
            bytes: *bytes,
        };
        Ok(Response::new(v1::ListRepositoryResponse {
            files: page.files.iter().map(listed).collect(),
            next_page_token: page.next.map(|name| Bytes::copy_from_slice(&name)).unwrap_or_default(),
        }))
    }

    async fn read_repository_file(
        &self,
        request: Request<v1::ReadRepositoryFileRequest>,
    ) -> Result<Response<v1::ReadRepositoryFileResponse>, Status> {
        let message = require_web_app(request)?;
        let file = parse_file_name(message.file).map_err(to_status)?;
        let range = (message.offset, message.length);
        let (bytes, data) =
            self.repositories.read_file(&parse_access(message.access), file, range).await.map_err(error_to_status)?;
        Ok(Response::new(v1::ReadRepositoryFileResponse { bytes, data }))
    }

    async fn admit_repository_file(
        &self,
        request: Request<v1::AdmitRepositoryFileRequest>,
    ) -> Result<Response<v1::AdmitRepositoryFileResponse>, Status> {
        let head = require_web_app(request)?;
        self.repositories
            .admit_file(&parse_access(head.access), parse_file_name(head.file).map_err(to_status)?, head.bytes)
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::AdmitRepositoryFileResponse {}))
    }

    async fn put_repository_file(
        &self,
        request: Request<Streaming<v1::PutRepositoryFileRequest>>,
    ) -> Result<Response<v1::PutRepositoryFileResponse>, Status> {
        let mut messages = require_web_app(request)?;
        let first = messages.message().await?.unwrap_or_default();
        let head = first.head.unwrap_or_default();
        let file = parse_file_name(head.file).map_err(to_status)?;
        let mut admitted = self
            .repositories
            .begin_file(&parse_access(head.access), file, head.bytes)
            .await
            .map_err(error_to_status)?;
        admitted.push_piece(first.data).map_err(error_to_status)?;
        while let Some(message) = messages.message().await? {
            admitted.push_piece(message.data).map_err(error_to_status)?;
        }
        self.repositories.store_file(admitted).await.map_err(error_to_status)?;
        Ok(Response::new(v1::PutRepositoryFileResponse {}))
    }

    async fn delete_repository_file(
        &self,
        request: Request<v1::DeleteRepositoryFileRequest>,
    ) -> Result<Response<v1::DeleteRepositoryFileResponse>, Status> {
        let message = require_web_app(request)?;
        self.repositories
            .delete_file(&parse_access(message.access), parse_file_name(message.file).map_err(to_status)?)
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::DeleteRepositoryFileResponse {}))
    }

    async fn report_failed_backup(
        &self,
        request: Request<v1::ReportFailedBackupRequest>,
    ) -> Result<Response<v1::ReportFailedBackupResponse>, Status> {
        self.repositories
            .report_failure(&parse_access(require_web_app(request)?.access))
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::ReportFailedBackupResponse {}))
    }

    async fn report_installation(
        &self,
        request: Request<v1::ReportInstallationRequest>,
    ) -> Result<Response<v1::ReportInstallationResponse>, Status> {
        self.repositories
            .report_installation(&parse_access(require_web_app(request)?.access))
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::ReportInstallationResponse {}))
    }

    async fn report_complete_backup(
        &self,
        request: Request<v1::ReportCompleteBackupRequest>,
    ) -> Result<Response<v1::ReportCompleteBackupResponse>, Status> {
        let message = require_web_app(request)?;
        let snapshot = parse_snapshot_prefix(&message.snapshot).map_err(to_status)?;
        self.repositories
            .report_complete_snapshot(&parse_access(message.access), snapshot)
            .await
            .map_err(error_to_status)?;
        Ok(Response::new(v1::ReportCompleteBackupResponse {}))
    }
}
