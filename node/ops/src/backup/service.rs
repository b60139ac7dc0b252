//! The admin service for the archive, its copies and drills. This server's backup service also uses it to copy the archive.

use super::archive::ArchiveSender;
use super::archive::Archiver;
use super::convert;
use super::drill::{BackupFileStream, Drills, signed_drill_report};
use super::outbox_service::OutboxServices;
use crate::backup::plugged_disk::PluggedDisk;
use crate::operator::operator_of;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_net::identity::Identity;
use plantao_node_base::work;
use plantao_node_clinic::images::convert::error_to_status as image_status;
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Error, Requests, node_actor};
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::Command;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Request, Status};

/// Shorter than the caller's timeout. The caller retries while the node is still writing a snapshot.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(15);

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
    fn authorize_archive_copy<T>(&self, request: &Request<T>) -> Reply<convert::Actor> {
        self.backup_service.as_ref().map_or_else(|| operator_of(&self.requests, request), |(actor, _)| Ok(*actor))
    }

    async fn propose_and_wait(&self, actor: convert::Actor, command: Command) -> Result<(), Error> {
        let written = self.requests.propose_once(actor, command).await?;
        self.requests.wait_until_applied(written).await?.confirmed_version().map(drop)
    }
}

impl rpc::admin::ArchiveService for ArchiveServices {
    async fn get_archive(&self, _: call::GetArchive) -> Reply<v1::GetArchiveResponse> {
        let images = self.chunk_maintenance.local_report()?;
        Ok(convert::archive_status(&self.requests, &self.node, &self.archiver, &images)?)
    }

    async fn flush_archive(&self, request: call::FlushArchive) -> Reply<v1::FlushArchiveResponse> {
        self.authorize_archive_copy(&request)?;
        let complete = self.archiver.flush(FLUSH_TIME_MAX).await;
        let status = self.archiver.status();
        let state = convert::archive_state_to_wire(status.state).into();
        let (series, head) = status.head.map(|head| (head.series_folder(), head.path())).unwrap_or_default();
        Ok(v1::FlushArchiveResponse { series, head, complete, state })
    }

    type ReadArchiveFileStream = BoxStream<'static, Result<v1::ReadArchiveFileResponse, Status>>;

    async fn read_archive_file(&self, request: call::ReadArchiveFile) -> Reply<Self::ReadArchiveFileStream> {
        self.authorize_archive_copy(&request)?;
        let pieces = self.archive_sender.stream_file(request.into_inner().path, None);
        Ok(pieces.map_ok(|piece| v1::ReadArchiveFileResponse { piece }).boxed())
    }

    async fn list_image_chunks(&self, request: call::ListImageChunks) -> Reply<v1::ListImageChunksResponse> {
        self.authorize_archive_copy(&request)?;
        Ok(convert::list_image_chunks(&self.requests, &request.get_ref().page_token)?)
    }

    async fn note_copy(&self, request: call::NoteCopy) -> Reply<v1::NoteCopyResponse> {
        let actor = self.authorize_archive_copy(&request)?;
        self.propose_and_wait(actor, convert::note_copy_command(request.into_inner(), &actor)?).await?;
        Ok(v1::NoteCopyResponse {})
    }

    async fn note_copy_event(&self, request: call::NoteCopyEvent) -> Reply<v1::NoteCopyEventResponse> {
        let actor = self.authorize_archive_copy(&request)?;
        for command in convert::copy_event_commands(&self.requests, request.get_ref(), &actor)? {
            self.propose_and_wait(actor, command).await?;
        }
        Ok(v1::NoteCopyEventResponse {})
    }

    async fn show_disk(&self, request: call::ShowDisk) -> Reply<v1::ShowDiskResponse> {
        let Some((_, disk)) = &self.backup_service else { return Err(Error::Denied.into()) };
        disk.store_report(request.into_inner());
        Ok(v1::ShowDiskResponse {})
    }

    async fn list_missing_chunks(&self, request: call::ListMissingChunks) -> Reply<v1::ListMissingChunksResponse> {
        operator_of(&self.requests, &request)?;
        let from = convert::parse_page_token(&request.get_ref().page_token)?;
        let chunk_maintenance = self.chunk_maintenance.clone();
        let listed =
            work::blocking(move || chunk_maintenance.missing_chunks(from)).await.map_err(|_| Error::Damaged)?;
        Ok(convert::missing_chunks_to_wire(from, listed.map_err(|error| image_status(&error))?))
    }

    async fn return_chunk(&self, request: call::ReturnChunk) -> Reply<v1::ReturnChunkResponse> {
        operator_of(&self.requests, &request)?;
        let v1::ReturnChunkRequest { id, content } = request.into_inner();
        let id = convert::parse_chunk_id(&id)?;
        let intact =
            self.chunk_maintenance.store_chunk_from_backup(id, content).await.map_err(|error| image_status(&error))?;
        Ok(v1::ReturnChunkResponse { intact })
    }

    async fn end_image_wait(&self, request: call::EndImageWait) -> Reply<v1::EndImageWaitResponse> {
        let actor = operator_of(&self.requests, &request)?;
        self.propose_and_wait(actor, convert::END_IMAGE_WAIT).await?;
        Ok(v1::EndImageWaitResponse {})
    }

    async fn give_up_chunks(&self, request: call::GiveUpChunks) -> Reply<v1::GiveUpChunksResponse> {
        let actor = operator_of(&self.requests, &request)?;
        if let Some(command) = convert::give_up_chunks_command(&self.archive_sender, request.get_ref()).await? {
            self.propose_and_wait(actor, command).await?;
        }
        Ok(v1::GiveUpChunksResponse {})
    }

    async fn start_drill(&self, request: call::StartDrill) -> Reply<v1::StartDrillResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let request = request.into_inner();
        let scenario = convert::parse_scenario(request.scenario())?;
        let copy = Some(request.copy).filter(|copy| !copy.is_empty());
        Ok(v1::StartDrillResponse { number: self.drills.start_drill(actor, scenario, copy).await? })
    }

    type RestoreOnTrialStream = BoxStream<'static, Result<v1::RestoreOnTrialResponse, Status>>;

    async fn restore_on_trial(&self, request: call::RestoreOnTrial) -> Reply<Self::RestoreOnTrialStream> {
        let actor = self.authorize_archive_copy(&request)?;
        let (answers, receiver) = mpsc::unbounded_channel();
        let stream = BackupFileStream { pieces: request.into_inner(), responses: answers };
        self.drills.start_trial_restore(actor, stream).await?;
        Ok(UnboundedReceiverStream::new(receiver).map(Ok).boxed())
    }

    async fn list_drills(&self, _: call::ListDrills) -> Reply<v1::ListDrillsResponse> {
        Ok(convert::list_drills(&self.requests)?)
    }

    async fn get_drill_report(&self, request: call::GetDrillReport) -> Reply<v1::GetDrillReportResponse> {
        peer_identity(&request)?;
        let (report, signature, key) = signed_drill_report(&self.requests, request.get_ref().number)?;
        Ok(v1::GetDrillReportResponse { report: report.into(), signature: signature.into(), public_key: key.pem() })
    }
}
