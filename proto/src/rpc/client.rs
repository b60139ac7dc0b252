//! One attempt at a unary gRPC call. Retries and deadlines belong to the caller.

use super::{AnyCodec, Decoded, MessageDecoder, Outgoing, Unary, Wire as _};
use std::sync::Arc;
use tonic::client::Grpc;
use tonic::codegen::BoxFuture;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

/// A type-erased request and the decoder of its response. It can be sent any number of times.
pub struct Call {
    path: &'static str,
    request: Outgoing,
    reader: MessageDecoder,
    message_bytes_max: Option<usize>,
}

impl Call {
    /// Creates a call with tonic's size limits: none for the request, and 4 MiB for the response.
    pub fn new<R: Unary>(request: R) -> Self {
        Self {
            path: R::PATH,
            request: Arc::new(request),
            reader: MessageDecoder { read: R::Response::read },
            message_bytes_max: None,
        }
    }

    /// Limits the request and the response to this size.
    #[must_use]
    pub fn message_bytes_max(self, bytes: usize) -> Self {
        Self { message_bytes_max: Some(bytes), ..self }
    }

    /// Sends the request with the metadata and the timeout of `envelope`.
    pub fn send(&self, channel: Channel, envelope: Request<()>) -> BoxFuture<Response<Decoded>, Status> {
        let mut grpc = Grpc::new(channel);
        if let Some(bytes) = self.message_bytes_max {
            grpc = grpc.max_decoding_message_size(bytes).max_encoding_message_size(bytes);
        }
        let request = envelope.map(|()| Arc::clone(&self.request));
        let path = PathAndQuery::from_static(self.path);
        let codec = AnyCodec { decoder: self.reader };
        Box::pin(async move {
            grpc.ready().await.map_err(|error| Status::unknown(format!("Service was not ready: {error}")))?;
            grpc.unary(request, path, codec).await
        })
    }
}

/// Calls a method once, as its generated client would.
pub async fn call<R: Unary>(channel: Channel, request: Request<R>) -> Result<R::Response, Status> {
    let (metadata, extensions, message) = request.into_parts();
    let sent = Call::new(message).send(channel, Request::from_parts(metadata, extensions, ()));
    Ok(sent.await?.into_inner().response_to::<R>())
}
