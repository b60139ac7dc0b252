//! The public service for provisional work: its results, waiting files, silent units and pending items.

use super::PendingItems;
use super::convert;
use crate::agenda;
use crate::calls::Calls;
use crate::grpc::{PublicServices, caller_of, convert as common, to_status};
use crate::images::{Images, OutboxUploadProgress, service};
use crate::outbox::OutboxRequests;
use plantao_proto::public::v1::{self, keep_file_response::Step};
use plantao_proto::rpc;
use prost::Message as _;
use tonic::{Request, Response, Status};

#[derive(Clone)]
pub struct OutboxServices {
    common: PublicServices,
    images: Images,
}

impl OutboxServices {
    pub fn new(images: Images) -> Self {
        Self { common: PublicServices::new(images.requests().clone()), images }
    }
}

impl rpc::public::OutboxService for OutboxServices {
    async fn get_results(
        &self,
        request: Request<v1::GetResultsRequest>,
    ) -> Result<Response<v1::GetResultsResponse>, Status> {
        let ids = convert::parse_request_ids(&request.get_ref().request_ids).map_err(to_status)?;
        let (requests, (_, position)) =
            self.common.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let results = ids
            .into_iter()
            .map(|id| Ok(convert::result_to_wire(id, OutboxRequests::new(&requests).request_state(id)?)));
        let results = results.collect::<common::ApiResult<_>>().map_err(to_status)?;
        Ok(Response::new(v1::GetResultsResponse {
            as_of: common::position_to_wire(&position, requests.node()),
            results,
        }))
    }

    async fn keep_file(&self, request: Request<v1::KeepFileRequest>) -> Result<Response<v1::KeepFileResponse>, Status> {
        let who = caller_of(&request)?;
        let chunk = convert::parse_file_chunk(request.into_inner()).map_err(to_status)?;
        let id = chunk.file.image.image;
        let content = chunk.file.content.clone();
        let (step, image) = match self.images.receive_into_outbox(&who, chunk).await.map_err(service::to_status)? {
            OutboxUploadProgress::Next(sequence) => (Some(Step::NextSequence(sequence)), None),
            OutboxUploadProgress::UploadInstead => (Some(Step::UploadInstead(true)), None),
            OutboxUploadProgress::Answered(written) => {
                let image =
                    convert::queued_image_to_wire(&self.common.requests.with_view_for(&who), &written, id, &content)
                        .map_err(to_status)?;
                (common::outcome_to_wire(written).map(Step::Outcome), image)
            }
        };
        Ok(Response::new(v1::KeepFileResponse { step, image }))
    }

    async fn find_silent_units(
        &self,
        request: Request<v1::FindSilentUnitsRequest>,
    ) -> Result<Response<v1::FindSilentUnitsResponse>, Status> {
        let requests = &self.common.requests;
        let slot = agenda::convert::parse_slot(request.get_ref().slot.as_ref()).map_err(to_status)?;
        let who = caller_of(&request)?;
        let actor = Calls::new(requests).identify_caller(&who).await.map_err(to_status)?;
        let units =
            convert::silent_units_to_wire(&requests.with_view_for(&who), &actor, &slot).await.map_err(to_status)?;
        Ok(Response::new(v1::FindSilentUnitsResponse { units }))
    }

    async fn list_pending(
        &self,
        request: Request<v1::ListPendingRequest>,
    ) -> Result<Response<v1::ListPendingResponse>, Status> {
        let query = convert::parse_query(request.get_ref()).map_err(to_status)?;
        let (requests, (actor, position)) =
            self.common.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let (found, next) = PendingItems::new(&requests).list_pending(&actor, query).await.map_err(to_status)?;
        let items = found.into_iter().map(|item| convert::item_to_wire(&requests, item));
        Ok(Response::new(v1::ListPendingResponse {
            as_of: common::position_to_wire(&position, requests.node()),
            items: items.collect::<common::ApiResult<_>>().map_err(to_status)?,
            next_page_token: next.map(|id| common::id_to_wire(id.as_bytes())).unwrap_or_default(),
        }))
    }

    async fn resolve_pending(
        &self,
        request: Request<v1::ResolvePendingRequest>,
    ) -> Result<Response<v1::ResolvePendingResponse>, Status> {
        let requests = &self.common.requests;
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let header = common::parse_header(message.header.as_ref(), requests.clock().now()).map_err(to_status)?;
        let resolution = convert::parse_resolution(message).map_err(to_status)?;
        let written = PendingItems::new(requests)
            .resolve_pending(&who, header, &message.encode_to_vec(), resolution)
            .await
            .map_err(to_status)?;
        Ok(Response::new(v1::ResolvePendingResponse { outcome: common::outcome_to_wire(written) }))
    }
}
