//! The public service for provisional work: its results, waiting files, silent units and pending items.

use super::PendingItems;
use super::convert;
use crate::agenda;
use crate::calls::Calls;
use crate::grpc::{PublicServices, caller_of, convert as common, header_of};
use crate::images::{Images, OutboxUploadProgress};
use crate::outbox::OutboxRequests;
use plantao_proto::public::v1::{self, keep_file_response::Step};
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use prost::Message as _;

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
    async fn get_results(&self, request: call::GetResults) -> Reply<v1::GetResultsResponse> {
        let ids = convert::parse_request_ids(&request.get_ref().request_ids)?;
        let (requests, (_, as_of)) = self.common.begin_read_with_view(&request).await?;
        let outbox = OutboxRequests::new(&requests);
        let results = ids.into_iter().map(|id| Ok(convert::result_to_wire(id, outbox.request_state(id)?)));
        let results = results.collect::<common::ApiResult<_>>()?;
        Ok(v1::GetResultsResponse { as_of, results })
    }

    async fn keep_file(&self, request: call::KeepFile) -> Reply<v1::KeepFileResponse> {
        let who = caller_of(&request)?;
        let chunk = convert::parse_file_chunk(request.into_inner())?;
        let id = chunk.file.image.image;
        let content = chunk.file.content.clone();
        let (step, image) = match self.images.receive_into_outbox(&who, chunk).await? {
            OutboxUploadProgress::Next(sequence) => (Some(Step::NextSequence(sequence)), None),
            OutboxUploadProgress::UploadInstead => (Some(Step::UploadInstead(true)), None),
            OutboxUploadProgress::Answered(written) => {
                let image =
                    convert::queued_image_to_wire(&self.common.requests.with_view_for(&who), &written, id, &content)?;
                (common::outcome_to_wire(written).map(Step::Outcome), image)
            }
        };
        Ok(v1::KeepFileResponse { step, image })
    }

    async fn find_silent_units(&self, request: call::FindSilentUnits) -> Reply<v1::FindSilentUnitsResponse> {
        let requests = &self.common.requests;
        let slot = agenda::convert::parse_slot(request.get_ref().slot.as_ref())?;
        let who = caller_of(&request)?;
        let actor = Calls::new(requests).identify_caller(&who).await?;
        let units = convert::silent_units(&requests.with_view_for(&who), &actor, &slot).await?;
        Ok(v1::FindSilentUnitsResponse { units })
    }

    async fn list_pending(&self, request: call::ListPending) -> Reply<v1::ListPendingResponse> {
        let query = convert::parse_query(request.get_ref())?;
        let (requests, (actor, as_of)) = self.common.begin_read_with_view(&request).await?;
        let (found, next) = PendingItems::new(&requests).list_pending(&actor, query).await?;
        let items = found.into_iter().map(|item| convert::item_to_wire(&requests, item));
        Ok(v1::ListPendingResponse {
            as_of,
            items: items.collect::<common::ApiResult<_>>()?,
            next_page_token: next.map(|id| common::id_to_wire(id.as_bytes())).unwrap_or_default(),
        })
    }

    async fn resolve_pending(&self, request: call::ResolvePending) -> Reply<v1::ResolvePendingResponse> {
        let requests = &self.common.requests;
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let header = header_of(requests, message)?;
        let resolution = convert::parse_resolution(message)?;
        let written =
            PendingItems::new(requests).resolve_pending(&who, header, &message.encode_to_vec(), resolution).await?;
        Ok(v1::ResolvePendingResponse { outcome: common::outcome_to_wire(written) })
    }
}
