//! Archive, copies and drills for operators.

mod convert;
mod warnings;

pub(super) use warnings::warnings;

use crate::admin::About;
use crate::api::convert::status as status_of;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_node_data::archive::ArchiveSender;
use plantao_node_data::drill::{Drills, signed_report};
use plantao_node_data::images::keeping::Keeper;
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use std::time::Duration;
use tonic::{Request, Response, Status};

/// Shorter than the caller's timeout. The caller retries while the node is still writing a snapshot.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(15);

type Answer<T> = Result<Response<T>, Status>;

fn answer<T>(result: Result<T, Error>) -> Answer<T> {
    result.map(Response::new).map_err(|error| status_of(&error))
}

/// Serves the admin plane. Managers and auditors may look; operators act.
#[derive(Clone)]
pub struct ArchiveServices {
    requests: Requests,
    about: About,
    giver: ArchiveSender,
    drills: Drills,
    keeper: Keeper,
}

impl ArchiveServices {
    pub fn new(requests: Requests, about: About, giver: ArchiveSender, drills: Drills, keeper: Keeper) -> Self {
        Self { requests, about, giver, drills, keeper }
    }

    fn operator<T>(&self, request: &Request<T>) -> Result<convert::Actor, Status> {
        self.requests.operator(&peer_identity(request)?.identity).map_err(|error| status_of(&error))
    }
}

#[tonic::async_trait]
impl v1::archive_service_server::ArchiveService for ArchiveServices {
    async fn get_archive(&self, _: Request<v1::GetArchiveRequest>) -> Answer<v1::GetArchiveResponse> {
        answer(self.keeper.own_report().and_then(|images| convert::archive(&self.requests, &self.about, &images)))
    }

    async fn flush_archive(&self, request: Request<v1::FlushArchiveRequest>) -> Answer<v1::FlushArchiveResponse> {
        self.operator(&request)?;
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
        self.operator(&request)?;
        let pieces = self.giver.send(request.into_inner().path, None);
        answer(Ok(pieces.map_ok(|piece| v1::ReadArchiveFileResponse { piece }).boxed()))
    }

    async fn list_image_chunks(
        &self,
        request: Request<v1::ListImageChunksRequest>,
    ) -> Answer<v1::ListImageChunksResponse> {
        self.operator(&request)?;
        answer(convert::image_chunks(&self.requests, &request.get_ref().page_token))
    }

    async fn note_copy(&self, request: Request<v1::NoteCopyRequest>) -> Answer<v1::NoteCopyResponse> {
        let actor = self.operator(&request)?;
        let noting = async {
            self.requests.propose_once(actor, convert::note_copy(request.into_inner())?).await?.confirmed()?;
            Ok(v1::NoteCopyResponse {})
        };
        answer(noting.await)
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

    async fn list_drills(&self, _: Request<v1::ListDrillsRequest>) -> Answer<v1::ListDrillsResponse> {
        answer(convert::drills(&self.requests))
    }

    async fn get_drill_report(
        &self,
        request: Request<v1::GetDrillReportRequest>,
    ) -> Answer<v1::GetDrillReportResponse> {
        answer(signed_report(&self.requests, request.get_ref().number).map(|(report, signature, key)| {
            v1::GetDrillReportResponse { report: report.into(), signature: signature.into(), public_key: key.pem() }
        }))
    }
}
