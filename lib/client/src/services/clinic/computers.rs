//! The clinic's other computers and their restic repositories: `ComputerService` and `RepositoryService`.

use super::rpcs::reads;
use crate::connect::Cluster;
use crate::error::Error;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use plantao_proto::public::v1::repository_service_client::RepositoryServiceClient;
use plantao_proto::rpc::{Call, Decoded};
use plantao_text::Phrase;

reads! {
    /// Lists all computers with the state of their backups, and the web apps that serve restic.
    list_computers(ListComputersRequest) -> v1::ListComputersResponse;
    /// A computer's last complete snapshot, and the incomplete ones after it.
    list_snapshots(ListSnapshotsRequest) -> v1::ListSnapshotsResponse;
    /// Reports to the cluster the address at which restic reaches a web app.
    offer_repositories(OfferRepositoriesRequest) -> v1::OfferRepositoriesResponse;
    /// One page of a repository's files of one kind.
    list_repository(ListRepositoryRequest) -> v1::ListRepositoryResponse;
    /// Returns the size of a repository file, and at most 1 MiB of its content.
    read_repository_file(ReadRepositoryFileRequest) -> v1::ReadRepositoryFileResponse;
    /// Asks whether the node would accept a repository file.
    admit_repository_file(AdmitRepositoryFileRequest) -> v1::AdmitRepositoryFileResponse;
    /// Deletes a repository file. The call is idempotent, so it is retried like a read.
    delete_repository_file(DeleteRepositoryFileRequest) -> v1::DeleteRepositoryFileResponse;
    /// Reports that a computer's script has failed.
    report_failed_backup(ReportFailedBackupRequest) -> v1::ReportFailedBackupResponse;
    /// Reports that a snapshot leaves nothing out.
    report_complete_backup(ReportCompleteBackupRequest) -> v1::ReportCompleteBackupResponse;
    /// Reports that a computer's script was installed.
    report_installation(ReportInstallationRequest) -> v1::ReportInstallationResponse;
}

impl Cluster {
    /// Collects the passwords of a computer whose handover was confirmed.
    ///
    /// # Errors
    /// As any write.
    pub fn collect_secrets(&self, name: String) -> BoxFuture<'_, Result<v1::ComputerSecrets, Error>> {
        Box::pin(async move {
            self.with_new_header(|header| self.collect_passwords_with_header(header, name.clone())).await
        })
    }

    async fn collect_passwords_with_header(
        &self,
        header: v1::RequestHeader,
        name: String,
    ) -> Result<v1::ComputerSecrets, Error> {
        let request = v1::CollectSecretsRequest { header: Some(header.clone()), name };
        let split = |answer: Decoded| {
            let answer = answer.response_to::<v1::CollectSecretsRequest>();
            (answer.outcome, answer.secrets)
        };
        let (_, secrets) = self.write_with_response(&header, Call::new(request), split).await?;
        secrets.ok_or(Error::Protocol(Phrase("client-secrets-missing").local()))
    }

    /// Stores a file of a repository. Each of its `pieces` but the last has 1 MiB.
    ///
    /// # Errors
    /// As any read, because the call is idempotent.
    pub fn put_repository_file(
        &self,
        head: v1::AdmitRepositoryFileRequest,
        pieces: Vec<Bytes>,
    ) -> BoxFuture<'_, Result<v1::PutRepositoryFileResponse, Error>> {
        let mut head = Some(head);
        let messages: Vec<_> =
            pieces.into_iter().map(|data| v1::PutRepositoryFileRequest { head: head.take(), data }).collect();
        Box::pin(self.read(move |channel, timeout| {
            let request = self.request_with_timeout(tokio_stream::iter(messages.clone()), timeout);
            async move { RepositoryServiceClient::new(channel).put_repository_file(request).await }
        }))
    }
}
