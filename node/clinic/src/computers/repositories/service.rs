//! Serves the files of restic repositories to the web app. The web app has no rights here; each call carries a computer's
//! account.

use super::Repositories;
use super::convert::{parse_access, parse_file_kind, parse_file_name, parse_restic_server, parse_snapshot_prefix};
use crate::grpc::caller_of;
use crate::grpc::convert::invalid;
use bytes::Bytes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use plantao_text::Phrase;
use tonic::Request;

#[derive(Clone)]
pub struct RepositoryServices {
    pub repositories: Repositories,
}

fn require_web_app<T>(request: Request<T>) -> Reply<T> {
    caller_of(&request)?.check_is_web_app()?;
    Ok(request.into_inner())
}

impl rpc::public::RepositoryService for RepositoryServices {
    async fn offer_repositories(&self, request: call::OfferRepositories) -> Reply<v1::OfferRepositoriesResponse> {
        self.repositories.register_server(parse_restic_server(require_web_app(request)?)).await?;
        Ok(v1::OfferRepositoriesResponse {})
    }

    async fn list_repository(&self, request: call::ListRepository) -> Reply<v1::ListRepositoryResponse> {
        let message = require_web_app(request)?;
        let after = match &*message.page_token {
            [] => None,
            token => {
                Some(token.try_into().or_else(|_| invalid("page_token", Phrase("service-not-issued-by-cluster")))?)
            }
        };
        let kind = parse_file_kind(message.kind())?;
        let page = self.repositories.list_files(&parse_access(message.access), kind, after).await?;
        let listed = |(name, bytes): &([u8; 32], u64)| v1::ListedRepositoryFile {
            name: Bytes::copy_from_slice(name),
            bytes: *bytes,
        };
        Ok(v1::ListRepositoryResponse {
            files: page.files.iter().map(listed).collect(),
            next_page_token: page.next.map(|name| Bytes::copy_from_slice(&name)).unwrap_or_default(),
        })
    }

    async fn read_repository_file(&self, request: call::ReadRepositoryFile) -> Reply<v1::ReadRepositoryFileResponse> {
        let message = require_web_app(request)?;
        let file = parse_file_name(message.file)?;
        let range = (message.offset, message.length);
        let (bytes, data) = self.repositories.read_file(&parse_access(message.access), file, range).await?;
        Ok(v1::ReadRepositoryFileResponse { bytes, data })
    }

    async fn admit_repository_file(
        &self,
        request: call::AdmitRepositoryFile,
    ) -> Reply<v1::AdmitRepositoryFileResponse> {
        let head = require_web_app(request)?;
        self.repositories.admit_file(&parse_access(head.access), parse_file_name(head.file)?, head.bytes).await?;
        Ok(v1::AdmitRepositoryFileResponse {})
    }

    async fn put_repository_file(&self, request: call::PutRepositoryFile) -> Reply<v1::PutRepositoryFileResponse> {
        let mut messages = require_web_app(request)?;
        let first = messages.message().await?.unwrap_or_default();
        let head = first.head.unwrap_or_default();
        let file = parse_file_name(head.file)?;
        let mut admitted = self.repositories.begin_file(&parse_access(head.access), file, head.bytes).await?;
        admitted.push_piece(first.data)?;
        while let Some(message) = messages.message().await? {
            admitted.push_piece(message.data)?;
        }
        self.repositories.store_file(admitted).await?;
        Ok(v1::PutRepositoryFileResponse {})
    }

    async fn delete_repository_file(
        &self,
        request: call::DeleteRepositoryFile,
    ) -> Reply<v1::DeleteRepositoryFileResponse> {
        let message = require_web_app(request)?;
        self.repositories.delete_file(&parse_access(message.access), parse_file_name(message.file)?).await?;
        Ok(v1::DeleteRepositoryFileResponse {})
    }

    async fn report_failed_backup(&self, request: call::ReportFailedBackup) -> Reply<v1::ReportFailedBackupResponse> {
        self.repositories.report_failure(&parse_access(require_web_app(request)?.access)).await?;
        Ok(v1::ReportFailedBackupResponse {})
    }

    async fn report_installation(&self, request: call::ReportInstallation) -> Reply<v1::ReportInstallationResponse> {
        self.repositories.report_installation(&parse_access(require_web_app(request)?.access)).await?;
        Ok(v1::ReportInstallationResponse {})
    }

    async fn report_complete_backup(
        &self,
        request: call::ReportCompleteBackup,
    ) -> Reply<v1::ReportCompleteBackupResponse> {
        let message = require_web_app(request)?;
        let snapshot = parse_snapshot_prefix(&message.snapshot)?;
        self.repositories.report_complete_snapshot(&parse_access(message.access), snapshot).await?;
        Ok(v1::ReportCompleteBackupResponse {})
    }
}
