//! The admin service for the archive, its copies and drills. This server's backup service also uses it to copy the archive.

use super::archive::ArchiveSender;
use super::archive::Archiver;
use super::convert;
use super::drill::{BackupFileStream, Drills, signed_drill_report};
use super::outbox_service::OutboxServices;
use crate::backup::plugged_disk::PluggedDisk;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_net::identity::Identity;
use plantao_node_base::work;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::images::convert::error_to_status as image_status;
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Error, Requests, node_actor};
use plantao_node_raft::transport::peer_identity;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Request, Response, Status, Streaming};

/// Shorter than the caller's timeout. The caller retries while the node is still writing a snapshot.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(15);

type RpcResult<T> = Result<Response<T>, Status>;

fn respond<T>(result: Result<T, Error>) -> RpcResult<T> {
    result.map(Response::new).map_err(|error| status_of(&error))
}

/// The archive service on the admin port. Managers and auditors may read; only operators may make changes.
#[derive(Clone)]
pub struct ArchiveServices {
    requests: Requests,
    node: Arc<NodeIdentity>,
    archiver: Archiver,
    archive_sender: ArchiveSender,
    drills: Drills,
    chunk_maintenance: ChunkMaintenance,
    /// Set only when serving the local socket, where the caller is the backup service and has no certificate.
    backup_service: Option<(convert::Actor, PluggedDisk)>,
}

impl ArchiveServices {
    pub fn new(
        requests: Requests,
        node: Arc<NodeIdentity>,
        archiver: Archiver,
        archive_sender: ArchiveSender,
        drills: Drills,
        chunk_maintenance: ChunkMaintenance,
    ) -> Self {
        Self { requests, node, archiver, archive_sender, drills, chunk_maintenance, backup_service: None }
    }

    /// Adapts the service to the local socket. The caller may copy the archive, and the audit trail names it as the node `own`.
    #[must_use]
    pub fn for_backup_service(self, node_identity: &Identity, disk: PluggedDisk) -> Self {
        Self { backup_service: Some((node_actor(node_identity), disk)), ..self }
    }

    /// Returns an outbox service for the same kind of caller: on the admin port, or on the local socket.
    pub fn outbox_service(&self) -> OutboxServices {
        let services = OutboxServices::new(self.requests.clone(), self.node.clone());
        OutboxServices { is_local_socket: self.backup_service.is_some(), ..services }
    }

    /// Authorizes a caller that copies the archive, which must be an operator or the backup service.
    fn authorize_archive_copy<T>(&self, request: &Request<T>) -> Result<convert::Actor, Status> {
        self.backup_service.as_ref().map_or_else(|| self.authorize_operator(request), |(actor, _)| Ok(*actor))
    }

    fn authorize_operator<T>(&self, request: &Request<T>) -> Result<convert::Actor, Status> {
        self.requests.authorize_operator(&peer_identity(request)?.identity).map_err(|error| status_of(&error))
    }
}

impl rpc::admin::ArchiveService for ArchiveServices {
    async fn get_archive(&self, _: Request<v1::GetArchiveRequest>) -> RpcResult<v1::GetArchiveResponse> {
        respond(
            self.chunk_maintenance
                .local_report()
                .and_then(|images| convert::archive_status(&self.requests, &self.node, &self.archiver, &images)),
        )
    }

    async fn flush_archive(&self, request: Request<v1::FlushArchiveRequest>) -> RpcResult<v1::FlushArchiveResponse> {
        self.authorize_archive_copy(&request)?;
        let complete = self.archiver.flush(FLUSH_TIME_MAX).await;
        let status = self.archiver.status();
        let (series, head) = status.head.map(|head| (head.series_folder(), head.path())).unwrap_or_default();
        respond(Ok(v1::FlushArchiveResponse {
            series,
            head,
            complete,
            state: convert::archive_state_to_wire(status.state).into(),
        }))
    }

    type ReadArchiveFileStream = BoxStream<'static, Result<v1::ReadArchiveFileResponse, Status>>;

    async fn read_archive_file(
        &self,
        request: Request<v1::ReadArchiveFileRequest>,
    ) -> RpcResult<Self::ReadArchiveFileStream> {
        self.authorize_archive_copy(&request)?;
        let pieces = self.archive_sender.stream_file(request.into_inner().path, None);
        respond(Ok(pieces.map_ok(|piece| v1::ReadArchiveFileResponse { piece }).boxed()))
    }

    async fn list_image_chunks(
        &self,
        request: Request<v1::ListImageChunksRequest>,
    ) -> RpcResult<v1::ListImageChunksResponse> {
        self.authorize_archive_copy(&request)?;
        respond(convert::list_image_chunks(&self.requests, &request.get_ref().page_token))
    }

    async fn note_copy(&self, request: Request<v1::NoteCopyRequest>) -> RpcResult<v1::NoteCopyResponse> {
        let actor = self.authorize_archive_copy(&request)?;
        let proposal = async {
            let written =
                self.requests.propose_once(actor, convert::note_copy_command(request.into_inner(), &actor)?).await?;
            self.requests.wait_until_applied(written).await?.confirmed_version()?;
            Ok(v1::NoteCopyResponse {})
        };
        respond(proposal.await)
    }

    async fn note_copy_event(
        &self,
        request: Request<v1::NoteCopyEventRequest>,
    ) -> RpcResult<v1::NoteCopyEventResponse> {
        let actor = self.authorize_archive_copy(&request)?;
        let proposals = async {
            for command in convert::copy_event_commands(&self.requests, request.get_ref(), &actor)? {
                let written = self.requests.propose_once(actor, command).await?;
                self.requests.wait_until_applied(written).await?.confirmed_version()?;
            }
            Ok(v1::NoteCopyEventResponse {})
        };
        respond(proposals.await)
    }

    async fn show_disk(&self, request: Request<v1::ShowDiskRequest>) -> RpcResult<v1::ShowDiskResponse> {
        let Some((_, disk)) = &self.backup_service else { return respond(Err(Error::Denied)) };
        disk.store_report(request.into_inner());
        respond(Ok(v1::ShowDiskResponse {}))
    }

    async fn list_missing_chunks(
        &self,
        request: Request<v1::ListMissingChunksRequest>,
    ) -> RpcResult<v1::ListMissingChunksResponse> {
        self.authorize_operator(&request)?;
        let from = convert::parse_page_token(&request.get_ref().page_token).map_err(|error| status_of(&error))?;
        let chunk_maintenance = self.chunk_maintenance.clone();
        let listed = work::blocking(move || chunk_maintenance.missing_chunks(from))
            .await
            .map_err(|_| status_of(&Error::Damaged))?;
        Ok(Response::new(convert::missing_chunks_to_wire(from, listed.map_err(|error| image_status(&error))?)))
    }

    async fn return_chunk(&self, request: Request<v1::ReturnChunkRequest>) -> RpcResult<v1::ReturnChunkResponse> {
        self.authorize_operator(&request)?;
        let v1::ReturnChunkRequest { id, content } = request.into_inner();
        let id = convert::parse_chunk_id(&id).map_err(|error| status_of(&error))?;
        let intact =
            self.chunk_maintenance.store_chunk_from_backup(id, content).await.map_err(|error| image_status(&error))?;
        Ok(Response::new(v1::ReturnChunkResponse { intact }))
    }

    async fn end_image_wait(&self, request: Request<v1::EndImageWaitRequest>) -> RpcResult<v1::EndImageWaitResponse> {
        let actor = self.authorize_operator(&request)?;
        let ending = async {
            let written = self.requests.propose_once(actor, convert::END_IMAGE_WAIT).await?;
            self.requests.wait_until_applied(written).await?.confirmed_version()?;
            Ok(v1::EndImageWaitResponse {})
        };
        respond(ending.await)
    }

    async fn give_up_chunks(&self, request: Request<v1::GiveUpChunksRequest>) -> RpcResult<v1::GiveUpChunksResponse> {
        let actor = self.authorize_operator(&request)?;
        let giving_up = async {
            if let Some(command) = convert::give_up_chunks_command(&self.archive_sender, request.get_ref()).await? {
                self.requests
                    .wait_until_applied(self.requests.propose_once(actor, command).await?)
                    .await?
                    .confirmed_version()?;
            }
            Ok(v1::GiveUpChunksResponse {})
        };
        respond(giving_up.await)
    }

    async fn start_drill(&self, request: Request<v1::StartDrillRequest>) -> RpcResult<v1::StartDrillResponse> {
        let actor = self.authorize_operator(&request)?;
        let request = request.into_inner();
        let starting = async {
            let scenario = convert::parse_scenario(request.scenario())?;
            let number =
                self.drills.start_drill(actor, scenario, Some(request.copy).filter(|copy| !copy.is_empty())).await?;
            Ok(v1::StartDrillResponse { number })
        };
        respond(starting.await)
    }

    type RestoreOnTrialStream = BoxStream<'static, Result<v1::RestoreOnTrialResponse, Status>>;

    async fn restore_on_trial(
        &self,
        request: Request<Streaming<v1::RestoreOnTrialRequest>>,
    ) -> RpcResult<Self::RestoreOnTrialStream> {
        let actor = self.authorize_archive_copy(&request)?;
        let (answers, receiver) = mpsc::unbounded_channel();
        let started = self
            .drills
            .start_trial_restore(actor, BackupFileStream { pieces: request.into_inner(), responses: answers })
            .await;
        respond(started.map(|()| UnboundedReceiverStream::new(receiver).map(Ok).boxed()))
    }

    async fn list_drills(&self, _: Request<v1::ListDrillsRequest>) -> RpcResult<v1::ListDrillsResponse> {
        respond(convert::list_drills(&self.requests))
    }

    async fn get_drill_report(
        &self,
        request: Request<v1::GetDrillReportRequest>,
    ) -> RpcResult<v1::GetDrillReportResponse> {
        peer_identity(&request)?;
        respond(signed_drill_report(&self.requests, request.get_ref().number).map(|(report, signature, key)| {
            v1::GetDrillReportResponse { report: report.into(), signature: signature.into(), public_key: key.pem() }
        }))
    }
}
