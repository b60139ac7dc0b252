//! The public service that uploads, reads and verifies images.

use super::{Files, convert};
use crate::calls::Calls;
use crate::grpc::{PublicServices, caller_allowing_token, convert as common, header_of};
use crate::images::{ChunkSendPermit, Error, Images, NewUpload, UploadProgress};
use crate::pipeline::{self, Caller, RequestHeader};
use futures_util::{Stream, StreamExt};
use plantao_node_base::work;
use plantao_node_rules::{Actor, UploadId};
use plantao_proto::public::v1;
use plantao_proto::public::v1::put_image_request::Part;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use plantao_text::Phrase;
use prost::Message as _;
use std::pin::Pin;
use tokio::time::timeout_at;
use tonic::{Request, Status, Streaming};

#[derive(Clone)]
pub struct ImageServices {
    common: PublicServices,
    images: Images,
}

impl ImageServices {
    pub fn new(images: Images) -> Self {
        Self { common: PublicServices::new(images.requests().clone()), images }
    }

    async fn parse_permitted_upload(
        &self,
        caller: &Caller,
        message: &v1::BeginUploadRequest,
    ) -> Reply<(RequestHeader, NewUpload)> {
        let header = header_of(self.images.requests(), message)?;
        let begin = convert::parse_new_upload(message, caller.import)?;
        Calls::new(self.images.requests()).check_token_permits_upload(caller, begin.image.patient).await?;
        Ok((header, begin))
    }

    async fn actor_of<T>(&self, request: &Request<T>) -> Reply<Actor> {
        let who = &caller_allowing_token(request)?;
        Calls::new(self.images.requests()).writing_program_actor(who).await?;
        Ok(Calls::new(self.images.requests()).identify_caller(who).await?)
    }
}

pub(crate) fn to_status(error: Error) -> Status {
    match error {
        Error::Request(error) => crate::grpc::to_status(error),
        error => convert::error_to_status(&error),
    }
}

impl From<Error> for Status {
    fn from(error: Error) -> Self {
        to_status(error)
    }
}

/// Returns the next message of an upload stream, or `None` when the stream ends or its time is up.
async fn next_message<M>(stream: &mut Streaming<M>, receiver: &mut ChunkSendPermit) -> Reply<Option<M>> {
    let deadline = receiver.deadline();
    tokio::select! {
        biased;
        () = receiver.wait_until_superseded() => Err(to_status(Error::Superseded)),
        message = timeout_at(deadline, stream.message()) => message.unwrap_or(Ok(None)),
    }
}

fn invalid_status(field: &'static str, why: Phrase) -> Status {
    pipeline::Error::Invalid { field, why }.into()
}

/// Stores one chunk of `upload`. Returns whether the receiver takes more.
async fn receive_chunk(receiver: &mut ChunkSendPermit, upload: UploadId, chunk: v1::UploadRequest) -> Reply<bool> {
    if !chunk.upload_id.is_empty() && chunk.upload_id != upload.as_bytes().as_slice() {
        return Err(invalid_status("upload_id", Phrase("service-not-of-first-message")));
    }
    Ok(receiver.receive_chunk(chunk.sequence, chunk.data).await?)
}

impl rpc::public::ImageService for ImageServices {
    async fn begin_upload(&self, request: call::BeginUpload) -> Reply<v1::BeginUploadResponse> {
        let caller = caller_allowing_token(&request)?;
        let message = request.into_inner();
        let (header, begin) = self.parse_permitted_upload(&caller, &message).await?;
        let request_bytes = message.encode_to_vec();
        let (written, view) = self.images.begin_upload(&caller, header, &request_bytes, begin).await?;
        let upload = view.map(convert::upload_to_wire);
        Ok(v1::BeginUploadResponse { outcome: common::outcome_to_wire(written), upload })
    }

    async fn upload(&self, request: call::Upload) -> Reply<v1::UploadResponse> {
        let actor = self.actor_of(&request).await?;
        let mut stream = request.into_inner();
        let first = stream.message().await?.ok_or_else(|| invalid_status("upload_id", Phrase("request-missing")))?;
        let upload = common::upload_id("upload_id", &first.upload_id)?;
        let mut receiver = self.images.begin_receiving(&actor, upload).await?;
        let mut message = Some(first);
        while let Some(chunk) = message
            && receive_chunk(&mut receiver, upload, chunk).await?
        {
            message = next_message(&mut stream, &mut receiver).await?;
        }
        let view = receiver.wait_until_durable().await?;
        Ok(v1::UploadResponse { upload: Some(convert::upload_to_wire(view)) })
    }

    async fn upload_status(&self, request: call::UploadStatus) -> Reply<v1::UploadStatusResponse> {
        let actor = self.actor_of(&request).await?;
        let upload = common::upload_id("upload_id", &request.get_ref().upload_id)?;
        let view = self.images.upload_status(&actor, upload).await?;
        Ok(v1::UploadStatusResponse { upload: Some(convert::upload_to_wire(view)) })
    }

    async fn finish_upload(&self, request: call::FinishUpload) -> Reply<v1::FinishUploadResponse> {
        let actor = self.actor_of(&request).await?;
        self.commit_upload(actor, request.get_ref()).await
    }

    async fn abandon_upload(&self, request: call::AbandonUpload) -> Reply<v1::AbandonUploadResponse> {
        let caller = caller_allowing_token(&request)?;
        let message = request.into_inner();
        let header = header_of(self.images.requests(), &message)?;
        let upload = common::upload_id("upload_id", &message.upload_id)?;
        let request_bytes = message.encode_to_vec();
        Calls::new(self.images.requests()).writing_program_actor(&caller).await?;
        let written = self.images.abandon_upload(&caller, header, &request_bytes, upload).await?;
        Ok(v1::AbandonUploadResponse { outcome: common::outcome_to_wire(written) })
    }

    async fn put_image(&self, request: call::PutImage) -> Reply<v1::PutImageResponse> {
        let caller = caller_allowing_token(&request)?;
        let actor = self.actor_of(&request).await?;
        let mut stream = request.into_inner();
        let Some(v1::PutImageRequest { part: Some(Part::Begin(message)) }) = stream.message().await? else {
            return Err(out_of_order_error());
        };
        let (header, begin) = self.parse_permitted_upload(&caller, &message).await?;
        let upload = begin.upload;
        let request_bytes = message.encode_to_vec();
        let (announced, receiver) =
            self.images.begin_upload_without_waiting(&caller, header, &request_bytes, begin).await;
        let ahead = match receiver {
            Some(receiver) => Some(store_chunks(&mut stream, upload, receiver).await?),
            None => None,
        };
        let (written, view) = announced.wait_for_outcome().await?;
        let begun = common::outcome_to_wire(written);
        let Some(view) = view else { return Ok(v1::PutImageResponse { begun, finished: None }) };
        let end = match ahead {
            Some(end) => end,
            None if view.next == view.chunks => discard_chunks(&mut stream, view).await?,
            None => {
                let receiver = self.images.begin_receiving(&actor, upload).await?;
                store_chunks(&mut stream, upload, receiver).await?
            }
        };
        let finished = match end {
            StreamEnd::Finish(message) => self.commit_upload(actor, &message).await?,
            StreamEnd::Unfinished(view) => convert::unfinished_response(view),
        };
        Ok(v1::PutImageResponse { begun, finished: Some(finished) })
    }

    async fn get_image(&self, request: call::GetImage) -> Reply<v1::GetImageResponse> {
        let (requests, (actor, as_of)) = self.common.begin_read_with_view(&request).await?;
        let id = common::image_id("image_id", &request.get_ref().image_id)?;
        let (row, content) = self.images.with_requests(requests.clone()).read_metadata(&actor, id).await?;
        let image = convert::image_to_wire(id, &row, Some(&content), requests.view())?;
        Ok(v1::GetImageResponse { as_of, image: Some(image) })
    }

    async fn list_images(&self, request: call::ListImages) -> Reply<v1::ListImagesResponse> {
        let (requests, (actor, as_of)) = self.common.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let after = convert::parse_cursor(&token)?;
        let patient = common::patient_id("patient_id", &message.patient_id)?;
        let order = common::list_order(message.newest_first);
        let found = Files::new(&requests).list_images(&actor, patient, order, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, convert::image_page_token);
        let in_use = found.iter().filter(|(_, row)| row.withdrawal.is_none());
        let images = in_use.map(|(id, row)| convert::image_to_wire(*id, row, None, requests.view()));
        let images = images.collect::<Result<_, _>>()?;
        Ok(v1::ListImagesResponse { as_of, images, next_page_token })
    }

    type ReadImageStream = Pin<Box<dyn Stream<Item = Result<v1::ReadImageResponse, Status>> + Send>>;

    async fn read_image(&self, request: call::ReadImage) -> Reply<Self::ReadImageStream> {
        use v1::read_image_response::Part;
        let caller = caller_allowing_token(&request)?;
        let message = request.get_ref();
        let (requests, (actor, position)) = self.common.begin_read_as(&caller, message.read.as_ref()).await?;
        let id = common::image_id("image_id", &message.image_id)?;
        Calls::new(&requests).check_token_permits_read(&caller, id).await?;
        let variant = convert::parse_variant(message.variant)?;
        let v1::ReadImageRequest { offset, length, .. } = *message;
        let reader = match message.copy_request {
            0 => self.images.with_requests(requests.clone()).read_image(&actor, id, variant, offset, length).await?,
            number => self.images.read_for_patient_copy(&actor, id, number, (offset, length)).await?,
        };
        let as_of = common::position_to_wire(&position, requests.node());
        let header = v1::ImageHeader { as_of, ..convert::image_header(id, &reader, requests.view())? };
        let answer = |part| v1::ReadImageResponse { part: Some(part) };
        let first = futures_util::stream::iter([Ok(answer(Part::Header(header)))]);
        let rest = reader.into_stream().map(move |piece| piece.map(|data| answer(Part::Data(data))).map_err(to_status));
        Ok(Box::pin(first.chain(rest)))
    }

    async fn verify_image(&self, request: call::VerifyImage) -> Reply<v1::VerifyImageResponse> {
        let (actor, as_of) = self.common.begin_read(&request).await?;
        let id = common::image_id("image_id", &request.get_ref().image_id)?;
        let verified = self.images.verify_image(&actor, id).await?;
        let state = &**self.images.requests().state();
        let image = convert::image_to_wire(id, &verified.row, Some(&verified.content), state)?;
        Ok(v1::VerifyImageResponse {
            as_of,
            image: Some(image),
            whole: verified.is_intact,
            copies: verified.copies.into_iter().map(convert::copy_to_wire).collect(),
        })
    }
}

type ImageParts = Streaming<v1::PutImageRequest>;

/// How the stream of chunks in one call ended.
enum StreamEnd {
    /// The sender ended the stream with a `Finish` message.
    Finish(v1::FinishUploadRequest),
    /// The stream ended without a `Finish` message, or before all chunks had arrived.
    Unfinished(UploadProgress),
}

/// Stores the incoming chunks, up to the `Finish` message.
async fn store_chunks(stream: &mut ImageParts, upload: UploadId, mut receiver: ChunkSendPermit) -> Reply<StreamEnd> {
    while let Some(part) = next_message(stream, &mut receiver).await?.and_then(|message| message.part) {
        match part {
            Part::Chunk(chunk) => {
                if !receive_chunk(&mut receiver, upload, chunk).await? {
                    break;
                }
            }
            Part::Finish(message) => return Ok(StreamEnd::Finish(message)),
            Part::Begin(_) => return Err(out_of_order_error()),
        }
    }
    Ok(StreamEnd::Unfinished(receiver.wait_until_durable().await?))
}

/// Discards the incoming chunks up to the `Finish` message, because an earlier call has already delivered them all.
async fn discard_chunks(stream: &mut ImageParts, view: UploadProgress) -> Reply<StreamEnd> {
    while let Some(part) = stream.message().await?.and_then(|message| message.part) {
        match part {
            Part::Chunk(_) => {}
            Part::Finish(message) => return Ok(StreamEnd::Finish(message)),
            Part::Begin(_) => return Err(out_of_order_error()),
        }
    }
    Ok(StreamEnd::Unfinished(view))
}

fn out_of_order_error() -> Status {
    invalid_status("part", Phrase("service-out-of-order"))
}

impl ImageServices {
    async fn commit_upload(&self, actor: Actor, message: &v1::FinishUploadRequest) -> Reply<v1::FinishUploadResponse> {
        header_of(self.images.requests(), message)?;
        let upload = common::upload_id("upload_id", &message.upload_id)?;
        let sha256 = convert::parse_sha256("sha256", &message.sha256)?;
        // The commit runs in its own task, because a client that disconnects halfway would leave the outcome unknown.
        let images = self.images.clone();
        let bytes = message.bytes;
        let finishing = work::spawn(async move { images.finish_upload(actor, upload, sha256, bytes).await });
        let finished = finishing.await.map_err(|_| pipeline::Error::Unknown)??;
        Ok(convert::finished_response(finished, self.images.requests())?)
    }
}
