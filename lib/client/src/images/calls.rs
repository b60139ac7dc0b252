//! The calls of the image service that need special handling, because their response holds more than an outcome or an attempt may
//! take longer than usual.

use crate::connect::Cluster;
use crate::error::Error;
use crate::retry::{self, CallKind};
use crate::services::size_limited_call;
use futures_util::future::BoxFuture;
use plantao_net::id::Id;
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::image_service_client::ImageServiceClient;
use plantao_proto::rpc::{Decoded, Unary};
use plantao_text::Phrase;
use std::time::{Duration, Instant};
use tonic::transport::Channel;

/// Timeout of a status request, for which the node searches the chunks that an earlier attempt left.
const STATUS_TIME_MAX: Duration = Duration::from_secs(28);
/// Timeout of a verification, for which the node may read 2 GiB from a slow disk.
const VERIFY_TIME_MAX: Duration = Duration::from_secs(28);

pub(super) fn client(channel: Channel) -> ImageServiceClient<Channel> {
    ImageServiceClient::new(channel)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

impl Cluster {
    /// Begins an upload, or repeats the announcement of an existing upload. Returns the upload's status.
    ///
    /// # Errors
    /// As any write.
    pub fn begin_upload(&self, mut request: v1::BeginUploadRequest) -> BoxFuture<'_, Result<v1::Upload, Error>> {
        Box::pin(async move {
            let is_new = request.header.is_none();
            let header = self.header_or_new(request.header.take())?;
            request.header = Some(header.clone());
            let split = |answer: Decoded| {
                let answer = answer.response_to::<v1::BeginUploadRequest>();
                (answer.outcome, answer.upload)
            };
            let begun = self.write_with_response(&header, size_limited_call(request.clone()), split).await;
            if is_new && let Some(next) = self.header_with_corrected_clock(&header, &begun) {
                request.header = Some(next);
                return self.begin_upload(request).await;
            }
            let (_, upload) = begun?;
            upload.ok_or(Error::Protocol(Phrase("client-upload-missing").local()))
        })
    }

    /// Returns the status of an upload.
    ///
    /// # Errors
    /// As any read.
    pub fn upload_status(&self, upload_id: Id) -> BoxFuture<'_, Result<v1::Upload, Error>> {
        Box::pin(async move {
            let request = v1::UploadStatusRequest { upload_id: upload_id.to_wire() };
            let response = self.read_with_attempt_timeout(STATUS_TIME_MAX, request).await?;
            response.upload.ok_or(Error::Protocol(Phrase("client-upload-missing").local()))
        })
    }

    /// Abandons an upload. An upload that is already committed stays.
    ///
    /// # Errors
    /// As any write.
    pub fn abandon_upload(&self, upload_id: Id) -> BoxFuture<'_, Result<crate::WriteConfirmation, Error>> {
        Box::pin(async move {
            let header = self.new_header()?;
            let request = v1::AbandonUploadRequest { header: Some(header.clone()), upload_id: upload_id.to_wire() };
            let split = |answer: Decoded| (answer.response_to::<v1::AbandonUploadRequest>().outcome, ());
            let (confirmation, ()) = self.write_with_response(&header, size_limited_call(request), split).await?;
            Ok(confirmation)
        })
    }

    /// Checks that an image is intact and that each of its copies exists. The call is audited.
    ///
    /// # Errors
    /// As any read.
    pub fn verify_image(
        &self,
        request: v1::VerifyImageRequest,
    ) -> BoxFuture<'_, Result<v1::VerifyImageResponse, Error>> {
        Box::pin(self.read_with_attempt_timeout(VERIFY_TIME_MAX, request))
    }

    /// Runs a read with its own timeout for each attempt.
    async fn read_with_attempt_timeout<R: Unary>(&self, attempt: Duration, request: R) -> Result<R::Response, Error> {
        let policy = retry::RetryPolicy { attempt_timeout: attempt, ..self.policy().clone() };
        let until = Instant::now() + self.policy().read_deadline.max(attempt);
        Ok(self
            .with_policy(policy)
            .send_with_retries(CallKind::Read, until, size_limited_call(request))
            .await?
            .message
            .response_to::<R>())
    }
}
