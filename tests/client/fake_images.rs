//! The fake node's image service: uploads with chunks in memory, and a script with a fault for each call.

use crate::fake_node::FakeNode;
use bytes::Bytes;
use plantao_client::error::CODE_KEY;
use plantao_proto::public::v1::{self, UploadState, write_outcome::Outcome};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, VecDeque};
use std::pin::Pin;
use tokio_stream::{Stream, StreamExt};
use tonic::{Code, Request, Response, Status, Streaming};

const CHUNK: usize = 1 << 20;

/// A fault that is injected into one call that uploads, finishes or downloads an image.
#[derive(Clone, Copy, Debug)]
pub enum TransferFault {
    /// The call succeeds.
    None,
    /// The connection ends after this many chunks.
    After(u32),
    /// Like `After`, but the node that takes over has only the second number of chunks.
    LosesAllBut(u32, u32),
    /// The node applies the call, but the response is lost.
    LostAnswer,
    /// The upload waits for a copy at another site.
    Waits,
    /// The upload's lease has expired, so the upload is closed.
    Expires,
    /// One chunk of the response is corrupted.
    CorruptsChunk,
}

pub struct Upload {
    pub begin: v1::BeginUploadRequest,
    pub chunks: Vec<Bytes>,
    pub state: UploadState,
}

#[derive(Default)]
pub struct FakeImageStore {
    pub uploads: HashMap<Bytes, Upload>,
    /// Maps an image id to its upload id.
    pub images: HashMap<Bytes, Bytes>,
    pub script: VecDeque<TransferFault>,
    pub chunks_received: u32,
}

type Answer<T> = Result<Response<T>, Status>;

fn resume_status(code: u32) -> Status {
    let mut status = Status::failed_precondition("go on from somewhere else");
    status.metadata_mut().insert(CODE_KEY, code.into());
    status
}

fn rejection(code: u32) -> v1::Rejection {
    v1::Rejection { code, message: "because".into(), help: "do so".into(), ..Default::default() }
}

fn some_outcome(outcome: Outcome) -> Option<v1::WriteOutcome> {
    Some(v1::WriteOutcome { outcome: Some(outcome), index: 1 })
}

impl FakeImageStore {
    fn next_fault(&mut self) -> TransferFault {
        self.script.pop_front().unwrap_or(TransferFault::None)
    }

    fn upload_status_of(&self, id: &Bytes) -> Result<v1::Upload, Status> {
        let upload = self.uploads.get(id).ok_or_else(|| Status::not_found("no such upload"))?;
        Ok(v1::Upload {
            id: id.clone(),
            image_id: upload.begin.image_id.clone(),
            state: upload.state.into(),
            chunk_bytes: CHUNK as u32,
            chunk_count: upload.begin.bytes.div_ceil(CHUNK as u64) as u32,
            next_sequence: upload.chunks.len() as u32,
            ..Default::default()
        })
    }

    fn begin(&mut self, begin: &v1::BeginUploadRequest) -> Option<v1::WriteOutcome> {
        let unchanged = v1::Confirmed { version: 1, ..Default::default() };
        if let Some(upload) = self.uploads.get(&begin.upload_id) {
            return match upload.state {
                UploadState::Closed => some_outcome(Outcome::Rejection(rejection(1601))),
                _ => some_outcome(Outcome::Confirmed(unchanged)),
            };
        }
        if self.images.contains_key(&begin.image_id) {
            return some_outcome(Outcome::Rejection(rejection(1202)));
        }
        if begin.kind == "refused" {
            return some_outcome(Outcome::Rejection(rejection(1302)));
        }
        let upload = Upload { begin: begin.clone(), chunks: Vec::new(), state: UploadState::Open };
        self.uploads.insert(begin.upload_id.clone(), upload);
        some_outcome(Outcome::Confirmed(v1::Confirmed { changed: true, ..unchanged }))
    }

    fn receive_chunk(&mut self, id: &Bytes, sequence: u32, data: Bytes) -> Result<(), Status> {
        let upload = self.uploads.get_mut(id).ok_or_else(|| Status::not_found("no such upload"))?;
        match upload.state {
            UploadState::Open => {}
            _ => return Err(resume_status(1601)),
        }
        let next = upload.chunks.len() as u32;
        if sequence > next {
            return Err(resume_status(1620));
        }
        if sequence == next {
            upload.chunks.push(data);
            self.chunks_received += 1;
        }
        Ok(())
    }

    fn finish(&mut self, finish: &v1::FinishUploadRequest) -> Result<v1::FinishUploadResponse, Status> {
        use v1::finish_upload_response::Result as Finish;
        let id = &finish.upload_id;
        let before = self.upload_status_of(id)?;
        let upload = self.uploads.get_mut(id).unwrap();
        let digest = Sha256::digest(upload.chunks.concat());
        let state = upload.state;
        if state == UploadState::Closed {
            return Ok(v1::FinishUploadResponse { result: Some(Finish::Rejection(rejection(1601))) });
        }
        if before.next_sequence < before.chunk_count {
            return Err(resume_status(1626));
        }
        if digest.as_slice() != finish.sha256 || upload.begin.bytes != finish.bytes {
            return Err(Status::invalid_argument("another digest"));
        }
        upload.state = UploadState::Committed;
        let image_id = upload.begin.image_id.clone();
        self.images.insert(image_id.clone(), id.clone());
        let confirmed = v1::Confirmed { version: 1, changed: state == UploadState::Open, ..Default::default() };
        let committed = v1::ImageCommitted {
            as_of: None,
            outcome: some_outcome(Outcome::Confirmed(confirmed)),
            image: Some(self.image(&image_id)?),
        };
        Ok(v1::FinishUploadResponse { result: Some(Finish::Committed(committed)) })
    }

    pub fn image(&self, id: &Bytes) -> Result<v1::Image, Status> {
        let upload_id = self.images.get(id).ok_or_else(|| Status::not_found("no such image"))?.clone();
        let upload = &self.uploads[&upload_id];
        let begin = &upload.begin;
        Ok(v1::Image {
            id: id.clone(),
            patient_id: begin.patient_id.clone(),
            unit_id: begin.unit_id.clone(),
            consent_id: begin.consent_id.clone(),
            kind: begin.kind.clone(),
            media_type: begin.media_type,
            bytes: begin.bytes,
            taken_ms: begin.taken_ms,
            sha256: Sha256::digest(upload.chunks.concat()).to_vec().into(),
            upload_id,
            ..Default::default()
        })
    }
}

impl FakeNode {
    fn with_images<T>(&self, look: impl FnOnce(&mut FakeImageStore) -> T) -> T {
        look(&mut self.state.lock().unwrap().images)
    }

    /// Ends a call as the script says, after `taken` chunks.
    #[allow(clippy::result_large_err)]
    fn apply_fault(&self, cut: TransferFault, id: &Bytes, taken: u32) -> Result<(), Status> {
        match cut {
            TransferFault::After(count) if taken >= count => Err(Status::unavailable("cut")),
            TransferFault::LosesAllBut(count, kept) if taken >= count => {
                self.with_images(|store| store.uploads.get_mut(id).unwrap().chunks.truncate(kept as usize));
                Err(Status::unavailable("cut, and another node goes on"))
            }
            _ => Ok(()),
        }
    }

    #[allow(clippy::result_large_err)]
    fn finish(&self, cut: TransferFault, finish: &v1::FinishUploadRequest) -> Result<v1::FinishUploadResponse, Status> {
        use v1::finish_upload_response::Result as Finish;
        match cut {
            TransferFault::Waits => {
                let upload = self.with_images(|store| store.upload_status_of(&finish.upload_id))?;
                let upload = Some(v1::Upload { waiting_for_off_site: true, ..upload });
                let message = "waiting for off-site".into();
                let waiting = v1::ImageWaiting { upload, retry_after_ms: 1, message };
                return Ok(v1::FinishUploadResponse { result: Some(Finish::Waiting(waiting)) });
            }
            TransferFault::Expires => self.with_images(|store| {
                if let Some(upload) = store.uploads.get_mut(&finish.upload_id) {
                    upload.state = UploadState::Closed;
                }
            }),
            _ => {}
        }
        let finished = self.with_images(|store| store.finish(finish))?;
        if matches!(cut, TransferFault::LostAnswer) { Err(Status::unavailable("lost")) } else { Ok(finished) }
    }
}

#[tonic::async_trait]
impl v1::image_service_server::ImageService for FakeNode {
    type ReadImageStream = Pin<Box<dyn Stream<Item = Result<v1::ReadImageResponse, Status>> + Send>>;

    async fn begin_upload(&self, request: Request<v1::BeginUploadRequest>) -> Answer<v1::BeginUploadResponse> {
        let request = request.into_inner();
        self.with_images(|store| {
            let outcome = store.begin(&request);
            let upload = store.upload_status_of(&request.upload_id).ok();
            Ok(Response::new(v1::BeginUploadResponse { outcome, upload }))
        })
    }

    async fn upload(&self, request: Request<Streaming<v1::UploadRequest>>) -> Answer<v1::UploadResponse> {
        let mut chunks = request.into_inner();
        let cut = self.with_images(FakeImageStore::next_fault);
        let (mut id, mut taken) = (Bytes::new(), 0);
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk?;
            if id.is_empty() {
                id = chunk.upload_id.clone();
            }
            self.apply_fault(cut, &id, taken)?;
            self.with_images(|store| store.receive_chunk(&id, chunk.sequence, chunk.data))?;
            taken += 1;
        }
        self.apply_fault(cut, &id, taken)?;
        let upload = self.with_images(|store| store.upload_status_of(&id))?;
        Ok(Response::new(v1::UploadResponse { upload: Some(upload) }))
    }

    async fn upload_status(&self, request: Request<v1::UploadStatusRequest>) -> Answer<v1::UploadStatusResponse> {
        let upload = self.with_images(|store| store.upload_status_of(&request.into_inner().upload_id))?;
        Ok(Response::new(v1::UploadStatusResponse { upload: Some(upload) }))
    }

    async fn finish_upload(&self, request: Request<v1::FinishUploadRequest>) -> Answer<v1::FinishUploadResponse> {
        let cut = self.with_images(FakeImageStore::next_fault);
        Ok(Response::new(self.finish(cut, &request.into_inner())?))
    }

    async fn abandon_upload(&self, request: Request<v1::AbandonUploadRequest>) -> Answer<v1::AbandonUploadResponse> {
        let id = request.into_inner().upload_id;
        self.with_images(|store| {
            if let Some(upload) = store.uploads.get_mut(&id) {
                upload.state = UploadState::Closed;
            }
        });
        let outcome =
            some_outcome(Outcome::Confirmed(v1::Confirmed { version: 1, changed: true, ..Default::default() }));
        Ok(Response::new(v1::AbandonUploadResponse { outcome }))
    }

    async fn put_image(&self, request: Request<Streaming<v1::PutImageRequest>>) -> Answer<v1::PutImageResponse> {
        use v1::put_image_request::Part;
        let mut parts = request.into_inner();
        let cut = self.with_images(FakeImageStore::next_fault);
        let (mut id, mut taken, mut begun) = (Bytes::new(), 0, None);
        while let Some(part) = parts.next().await {
            match part?.part.unwrap() {
                Part::Begin(begin) => {
                    id = begin.upload_id.clone();
                    let outcome = self.with_images(|store| store.begin(&begin));
                    if matches!(outcome.as_ref().unwrap().outcome, Some(Outcome::Rejection(_))) {
                        return Ok(Response::new(v1::PutImageResponse { begun: outcome, finished: None }));
                    }
                    begun = outcome;
                }
                Part::Chunk(chunk) => {
                    self.apply_fault(cut, &id, taken)?;
                    self.with_images(|store| store.receive_chunk(&id, chunk.sequence, chunk.data))?;
                    taken += 1;
                }
                Part::Finish(finish) => {
                    self.apply_fault(cut, &id, taken)?;
                    let finished = self.finish(cut, &finish)?;
                    return Ok(Response::new(v1::PutImageResponse { begun, finished: Some(finished) }));
                }
            }
        }
        Err(resume_status(1626))
    }

    async fn get_image(&self, request: Request<v1::GetImageRequest>) -> Answer<v1::GetImageResponse> {
        let image = self.with_images(|store| store.image(&request.into_inner().image_id))?;
        Ok(Response::new(v1::GetImageResponse { as_of: None, image: Some(image) }))
    }

    async fn list_images(&self, request: Request<v1::ListImagesRequest>) -> Answer<v1::ListImagesResponse> {
        let patient = request.into_inner().patient_id;
        let images = self.with_images(|store| {
            let ids: Vec<Bytes> = store.images.keys().cloned().collect();
            let images = ids.iter().map(|id| store.image(id)).collect::<Result<Vec<_>, _>>();
            images.map(|images| images.into_iter().filter(|image| image.patient_id == patient).collect())
        })?;
        Ok(Response::new(v1::ListImagesResponse { images, ..Default::default() }))
    }

    async fn read_image(&self, request: Request<v1::ReadImageRequest>) -> Answer<Self::ReadImageStream> {
        use v1::read_image_response::Part;
        let request = request.into_inner();
        let (image, content, cut) = self.with_images(|store| {
            let image = store.image(&request.image_id)?;
            Ok::<_, Status>((image.clone(), store.uploads[&image.upload_id].chunks.concat(), store.next_fault()))
        })?;
        let from = request.offset as usize;
        if from >= content.len() {
            return Err(Status::new(Code::OutOfRange, "beyond the end"));
        }
        let left = content.len() - from;
        let length = if request.length == 0 { left } else { left.min(request.length as usize) };
        let header = v1::ImageHeader {
            as_of: None,
            media_type: image.media_type,
            bytes: content.len() as u64,
            offset: request.offset,
            length: length as u64,
            image: Some(image),
        };
        let message = |part| Ok(v1::ReadImageResponse { part: Some(part) });
        let mut messages = vec![message(Part::Header(header))];
        for (at, data) in content[from..from + length].chunks(300_000).enumerate() {
            let mut chunk = data.to_vec();
            if matches!(cut, TransferFault::CorruptsChunk) {
                chunk[0] ^= 1;
            }
            if matches!(cut, TransferFault::After(count) if at as u32 >= count) {
                messages.push(Err(Status::data_loss("cut")));
                break;
            }
            messages.push(message(Part::Data(chunk.into())));
        }
        Ok(Response::new(Box::pin(tokio_stream::iter(messages))))
    }

    async fn verify_image(&self, _: Request<v1::VerifyImageRequest>) -> Answer<v1::VerifyImageResponse> {
        Err(Status::unimplemented("not in this node"))
    }
}
