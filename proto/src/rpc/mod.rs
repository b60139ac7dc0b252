//! The gRPC transport of our own programs, compiled once for all methods.
//!
//! tonic's generated clients and servers are generic over their messages, so each method that a crate uses compiles its own
//! framing, limits and statuses. Here a message travels as a trait object, and only a thin shell around it has a type:
//!
//! ```text
//! client   request ─► Call ─► tonic, once ─► Decoded ─► response
//! server   path ─► Router ─► tonic, once ─► Decoded ─► the service's trait ─► Outgoing ─► tonic, once
//! ```
//! A message is still read inside tonic's decoder, by [`crate::strict`], and written straight into tonic's buffer. So the bytes,
//! the limits and the refusals are those of the generated code, which other programs still use.
//!
//! A response that cannot be decoded fails its attempt, so the client treats the outcome of a write as unknown. Clients of
//! streams, of Raft, of chunks, of the peers' archive and of the installation use the generated code. This module is not a stable
//! API.

mod client;
mod server;

pub use client::{Call, call};
pub use server::{Methods, Router};

use crate::strict::Received;
use bytes::{Buf as _, Bytes};
use std::any::Any;
use std::sync::Arc;
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

include!(concat!(env!("OUT_DIR"), "/rpc.rs"));

/// A request or response message. The generated implementations are not generic, so prost's code for each message is compiled in
/// this crate alone.
pub trait Wire: Send + Sync + 'static {
    /// Appends the message to tonic's buffer.
    fn write(&self, to: &mut EncodeBuf<'_>) -> Result<(), prost::EncodeError>;

    /// Reads a message of this type, strictly where [`Received::FORM`] says so.
    fn read(from: Bytes) -> Result<Decoded, Status>
    where
        Self: Sized;
}

/// The request of a unary method. No other unary method takes this type, so the type identifies the method.
pub trait Unary: Wire {
    /// `/package.Service/Method`.
    const PATH: &'static str;
    /// The method's response type.
    type Response: Wire;
}

/// A request that chooses the consistency of its read.
pub trait ReadRequest {
    fn read_options(&self) -> Option<&crate::public::v1::ReadOptions>;
}

/// A request that a client may repeat under the same request id.
pub trait WriteRequest: prost::Message {
    /// The method's name, such as `Book`.
    const METHOD: &'static str;
    fn header(&self) -> Option<&crate::public::v1::RequestHeader>;
}

/// A request from one member to another.
pub trait PeerRequest {
    fn header(&self) -> Option<&crate::peer::v1::PeerHeader>;
}

/// The error of an admin method. It has its own type so that `?` can convert a node's error differently than on the public
/// plane, where the conversion also logs faults of the node's data.
#[derive(Debug)]
pub struct AdminStatus(pub Status);

impl From<Status> for AdminStatus {
    fn from(status: Status) -> Self {
        Self(status)
    }
}

impl From<AdminStatus> for Status {
    fn from(AdminStatus(status): AdminStatus) -> Self {
        status
    }
}

/// A decoded, type-erased message.
#[derive(Debug)]
pub struct Decoded(Box<dyn Any + Send + Sync>);

impl Decoded {
    fn read<M: Received + Sync>(from: Bytes) -> Result<Self, Status> {
        Ok(Self(Box::new(crate::strict::read::<M>(from)?)))
    }

    /// Downcasts to the response of a [`Call`] that was made from an `R`.
    ///
    /// # Panics
    /// The call was made from another type. Received bytes cannot cause this panic.
    pub fn response_to<R: Unary>(self) -> R::Response {
        self.into_message()
    }

    fn into_message<M: Wire>(self) -> M {
        *self.0.downcast().expect("the reader of the same method has made the message")
    }
}

/// A message to be sent. It is shared, so that each retry of a call sends the same request without a copy.
type Outgoing = Arc<dyn Wire>;

/// A codec that encodes any message, and decodes with `D`.
struct AnyCodec<D> {
    decoder: D,
}

impl<D: Decoder<Error = Status, Item: Send> + Clone + Send + 'static> Codec for AnyCodec<D> {
    type Encode = Outgoing;
    type Decode = D::Item;
    type Encoder = MessageEncoder;
    type Decoder = D;

    fn encoder(&mut self) -> MessageEncoder {
        MessageEncoder
    }

    fn decoder(&mut self) -> D {
        self.decoder.clone()
    }
}

/// Returns small buffer settings: each call allocates two buffers, and most messages are far below tonic's 8 KiB. The second
/// number is tonic's default.
fn small_buffer() -> BufferSettings {
    BufferSettings::new(1 << 10, 32 << 10)
}

struct MessageEncoder;

impl Encoder for MessageEncoder {
    type Item = Outgoing;
    type Error = Status;

    fn encode(&mut self, message: Outgoing, to: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.write(to).map_err(|error| Status::internal(error.to_string()))
    }

    fn buffer_settings(&self) -> BufferSettings {
        small_buffer()
    }
}

/// A decoder that calls [`Wire::read`] of one message type.
#[derive(Clone, Copy)]
struct MessageDecoder {
    read: fn(Bytes) -> Result<Decoded, Status>,
}

impl Decoder for MessageDecoder {
    type Item = Decoded;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Decoded>, Status> {
        (self.read)(from.copy_to_bytes(from.remaining())).map(Some)
    }

    fn buffer_settings(&self) -> BufferSettings {
        small_buffer()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
