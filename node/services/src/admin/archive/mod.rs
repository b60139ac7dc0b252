//! The admin service for the archive, its copies and drills. This server's backup service also uses it to copy the archive.

mod convert;

use crate::about::About;
use crate::api::convert::status as status_of;
use crate::api::image_status;
use crate::monitoring::plugged_disk::PluggedDisk;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client_core::identity::Identity;
use plantao_node_base::work;
use plantao_node_data::archive::ArchiveSender;
use plantao_node_data::drill::{Drills, Handover, signed_report};
use plantao_node_data::images::keeping::Keeper;
use plantao_node_data::requests::{Error, Requests, node_actor};
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Request, Response, Status, Streaming};

/// Shorter than the caller's timeout. The caller retries while the node is still writing a snapshot.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(15);

type Answer<T> = Result<Response<T>, Status>;

fn answer<T>(result: Result<T, Error>) -> Answer<T> {
    result.map(Response::new).map_err(|error| status_of(&error))
}

/// The archive service on the admin port. Managers and auditors may read; only operators may make changes.
#[derive(Clone)]
pub struct ArchiveServices {
    requests: Requests,
    about: About,
    giver: ArchiveSender,
    drills: Drills,
    keeper: Keeper,
    /// Set only when serving the local socket, where the caller is the backup service and has no certificate.
    service: Option<(convert::Actor, PluggedDisk)>,
}

impl ArchiveServices {
    pub fn new(requests: Requests, about: About, giver: ArchiveSender, drills: Drills, keeper: Keeper) -> Self {
        Self { requests, about, giver, drills, keeper, service: None }
    }

    /// Adapts the service to the local socket. The caller may copy the archive, and the audit trail names it as the node `own`.
    #[must_use]
    pub fn for_backup_service(self, own: &Identity, disk: PluggedDisk) -> Self {
        Self { service: Some((node_actor(own), disk)), ..self }
    }

    /// Returns an outbox service for the same kind of caller: on the admin port, or on the local socket.
    pub fn outbox(&self) -> super::OutboxServices {
        let services = super::OutboxServices::new(self.requests.clone(), self.about.clone());
        super::OutboxServices { is_behind_socket: self.service.is_some(), ..services }
    }

    /// Authorizes a caller that copies the archive, which must be an operator or the backup service.
    fn copier<T>(&self, request: &Request<T>) -> Result<convert::Actor, Status> {
        self.service.as_ref().map_or_else(|| self.operator(request), |(actor, _)| Ok(*actor))
    }

    fn operator<T>(&self, request: &Request<T>) -> Result<convert::Actor, Status> {
        self.requests.operator(&peer_identity(request)?.identity).map_err(|error| status_of(&error))
    }
}

impl rpc::admin::ArchiveService for ArchiveServices {
    async fn get_archive(&self, _: Request<v1::GetArchiveRequest>) -> Answer<v1::GetArchiveResponse> {
        answer(self.keeper.own_report().and_then(|images| convert::archive(&self.requests, &self.about, &images)))
    }

    async fn flush_archive(&self, request: Request<v1::FlushArchiveRequest>) -> Answer<v1::FlushArchiveResponse> {
        self.copier(&request)?;
        let complete = self.about.archiver.flush(FLUSH_TIME_MAX).await;
        let status = self.about.archiver.status();
        let (series, head) = status.head.map(|head| (head.series(), head.path())).unwrap_or_default();
        answer(Ok(v1::FlushArchiveResponse { series, head, complete, state: convert::state(status.state).into() }))
    }

    type ReadArchiveFileStream = BoxStream<'static, Result<v1::ReadArchiveFileResponse, Status>>;

    async fn read_archive_file(
        &self,
        request: Request<v1::ReadArchiveFileRequest>,
    ) -> Answer<Self::ReadArchiveFileStream> {
        self.copier(&request)?;
        let pieces = self.giver.send(request.into_inner().path, None);
        answer(Ok(pieces.map_ok(|piece| v1::ReadArchiveFileResponse { piece }).boxed()))
    }

    async fn list_image_chunks(
        &self,
        request: Request<v1::ListImageChunksRequest>,
    ) -> Answer<v1::ListImageChunksResponse> {
        self.copier(&request)?;
        answer(convert::image_chunks(&self.requests, &request.get_ref().page_token))
    }

    async fn note_copy(&self, request: Request<v1::NoteCopyRequest>) -> Answer<v1::NoteCopyResponse> {
        let actor = self.copier(&request)?;
        let noting = async {
            let written = self.requests.propose_once(actor, convert::note_copy(request.into_inner(), &actor)?).await?;
            self.requests.applied(written).await?.confirmed()?;
            Ok(v1::NoteCopyResponse {})
        };
        answer(noting.await)
    }

    async fn note_copy_event(&self, request: Request<v1::NoteCopyEventRequest>) -> Answer<v1::NoteCopyEventResponse> {
        let actor = self.copier(&request)?;
        let noting = async {
            for command in convert::note_copy_event(&self.requests, request.get_ref(), &actor)? {
                let written = self.requests.propose_once(actor, command).await?;
                self.requests.applied(written).await?.confirmed()?;
            }
            Ok(v1::NoteCopyEventResponse {})
        };
        answer(noting.await)
    }

    async fn show_disk(&self, request: Request<v1::ShowDiskRequest>) -> Answer<v1::ShowDiskResponse> {
        let Some((_, disk)) = &self.service else { return answer(Err(Error::Denied)) };
        disk.set(request.into_inner());
        answer(Ok(v1::ShowDiskResponse {}))
    }

    async fn list_missing_chunks(
        &self,
        request: Request<v1::ListMissingChunksRequest>,
    ) -> Answer<v1::ListMissingChunksResponse> {
        self.operator(&request)?;
        let from = convert::missing_from(&request.get_ref().page_token).map_err(|error| status_of(&error))?;
        let keeper = self.keeper.clone();
        let listed =
            work::blocking(move || keeper.missing_chunks(from)).await.map_err(|_| status_of(&Error::Damaged))?;
        Ok(Response::new(convert::missing_chunks(from, listed.map_err(|error| image_status(&error))?)))
    }

    async fn return_chunk(&self, request: Request<v1::ReturnChunkRequest>) -> Answer<v1::ReturnChunkResponse> {
        self.operator(&request)?;
        let v1::ReturnChunkRequest { id, content } = request.into_inner();
        let id = convert::chunk_id(&id).map_err(|error| status_of(&error))?;
        let intact = self.keeper.return_chunk(id, content).await.map_err(|error| image_status(&error))?;
        Ok(Response::new(v1::ReturnChunkResponse { intact }))
    }

    async fn end_image_wait(&self, request: Request<v1::EndImageWaitRequest>) -> Answer<v1::EndImageWaitResponse> {
        let actor = self.operator(&request)?;
        let ending = async {
            let written = self.requests.propose_once(actor, convert::END_IMAGE_WAIT).await?;
            self.requests.applied(written).await?.confirmed()?;
            Ok(v1::EndImageWaitResponse {})
        };
        answer(ending.await)
    }

    async fn give_up_chunks(&self, request: Request<v1::GiveUpChunksRequest>) -> Answer<v1::GiveUpChunksResponse> {
        let actor = self.operator(&request)?;
        let giving_up = async {
            if let Some(command) = convert::give_up(&self.giver, request.get_ref()).await? {
                self.requests.applied(self.requests.propose_once(actor, command).await?).await?.confirmed()?;
            }
            Ok(v1::GiveUpChunksResponse {})
        };
        answer(giving_up.await)
    }

    async fn start_drill(&self, request: Request<v1::StartDrillRequest>) -> Answer<v1::StartDrillResponse> {
        let (actor, request) = (self.operator(&request)?, request.into_inner());
        let starting = async {
            let scenario = convert::scenario_of(request.scenario())?;
            let number = self.drills.start(actor, scenario, Some(request.copy).filter(|copy| !copy.is_empty())).await?;
            Ok(v1::StartDrillResponse { number })
        };
        answer(starting.await)
    }

    type RestoreOnTrialStream = BoxStream<'static, Result<v1::RestoreOnTrialResponse, Status>>;

    async fn restore_on_trial(
        &self,
        request: Request<Streaming<v1::RestoreOnTrialRequest>>,
    ) -> Answer<Self::RestoreOnTrialStream> {
        let (actor, (answers, receiver)) = (self.copier(&request)?, mpsc::unbounded_channel());
        let started = self.drills.start_trial(actor, Handover { pieces: request.into_inner(), answers }).await;
        answer(started.map(|()| UnboundedReceiverStream::new(receiver).map(Ok).boxed()))
    }

    async fn list_drills(&self, _: Request<v1::ListDrillsRequest>) -> Answer<v1::ListDrillsResponse> {
        answer(convert::drills(&self.requests))
    }

    async fn get_drill_report(
        &self,
        request: Request<v1::GetDrillReportRequest>,
    ) -> Answer<v1::GetDrillReportResponse> {
        peer_identity(&request)?;
        answer(signed_report(&self.requests, request.get_ref().number).map(|(report, signature, key)| {
            v1::GetDrillReportResponse { report: report.into(), signature: signature.into(), public_key: key.pem() }
        }))
    }
}
