//! A client with a valid certificate that ignores the rules of HTTP/2. It writes raw frames, including those that a library would
//! refuse to send. RFC 9113, section 6, defines the frames, and RFC 7541 the header compression.

use plantao_net::transport::{ClientConnection, ClientTls, ConnectError, ConnectTarget, ExpectedServer, connect};
use prost::Message;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncWrite, AsyncWriteExt, WriteHalf, split};

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;
const INITIAL_WINDOW_SIZE: u16 = 4;
const CANCEL: u32 = 8;
/// The largest flow-control window, which invites the node to send everything at once.
const WINDOW_MAX: u32 = (1 << 31) - 1;
/// A client's stream ids are odd numbers below 2^31.
const STREAM_MAX: u32 = WINDOW_MAX;
const CONNECT_TIME_MAX: Duration = Duration::from_secs(10);

/// The RPC that this client calls, chosen because it streams large responses.
const PATH: &[u8] = b"/plantao.public.v1.ImageService/ReadImage";

/// The node's address and the client's TLS identity.
#[derive(Clone)]
pub(super) struct TargetNode {
    pub(super) tls: ClientTls,
    /// `host:port`.
    pub(super) address: String,
}

impl TargetNode {
    /// Connects and completes the TLS handshake, without sending anything else.
    pub(super) async fn connect_tls(&self) -> Result<ClientConnection, ConnectError> {
        let target = ConnectTarget { address: self.address.clone(), expected: ExpectedServer::AnyNode };
        connect(&self.tls, &target, CONNECT_TIME_MAX).await
    }

    /// Opens an HTTP/2 connection that reads and discards all incoming data until the node closes it.
    pub(super) async fn open_http2(&self) -> Result<FrameWriter<WriteHalf<ClientConnection>>, ConnectionError> {
        let (mut answers, out) = split(self.connect_tls().await?);
        tokio::spawn(async move { tokio::io::copy(&mut answers, &mut tokio::io::sink()).await });
        FrameWriter::send_preface(out).await
    }

    /// Opens an HTTP/2 connection that never reads.
    pub(super) async fn open_http2_write_only(&self) -> Result<FrameWriter<ClientConnection>, ConnectionError> {
        FrameWriter::send_preface(self.connect_tls().await?).await
    }
}

/// The reason why a connection failed or ended.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectionError {
    #[error("not let in")]
    Connect(#[from] ConnectError),
    #[error("the connection was ended")]
    Ended(#[from] io::Error),
    #[error("no stream is left")]
    StreamsExhausted,
}

/// Writes raw HTTP/2 frames.
pub(super) struct FrameWriter<W> {
    out: W,
    frames: Vec<u8>,
    next: u32,
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    async fn send_preface(out: W) -> Result<Self, ConnectionError> {
        let mut speaker = Self { out, frames: PREFACE.to_vec(), next: 1 };
        let mut window = INITIAL_WINDOW_SIZE.to_be_bytes().to_vec();
        window.extend(WINDOW_MAX.to_be_bytes());
        speaker.queue_frame(SETTINGS, 0, 0, &window);
        // The connection's window starts at 65,535.
        speaker.queue_frame(WINDOW_UPDATE, 0, 0, &(WINDOW_MAX - 65_535).to_be_bytes());
        speaker.flush_frames().await?;
        Ok(speaker)
    }

    fn queue_frame(&mut self, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX).to_be_bytes();
        self.frames.extend(&length[1..]);
        self.frames.extend([kind, flags]);
        self.frames.extend(stream.to_be_bytes());
        self.frames.extend(payload);
    }

    async fn flush_frames(&mut self) -> io::Result<()> {
        let sent = async {
            self.out.write_all(&self.frames).await?;
            self.out.flush().await
        };
        let sent = sent.await;
        self.frames.clear();
        sent
    }

    fn queue_request_headers(&mut self) -> Result<u32, ConnectionError> {
        let stream = self.next;
        if stream >= STREAM_MAX {
            return Err(ConnectionError::StreamsExhausted);
        }
        self.next += 2;
        self.queue_frame(HEADERS, END_HEADERS, stream, &encode_request_headers());
        Ok(stream)
    }

    /// Opens a stream and resets it at once, `times` times.
    pub(super) async fn open_and_reset_streams(&mut self, times: u32) -> Result<(), ConnectionError> {
        for _ in 0..times {
            let stream = self.queue_request_headers()?;
            self.queue_frame(RST_STREAM, 0, stream, &CANCEL.to_be_bytes());
        }
        Ok(self.flush_frames().await?)
    }

    /// Opens a stream that will carry only empty frames.
    pub(super) fn open_empty_stream(&mut self) -> Result<u32, ConnectionError> {
        self.queue_request_headers()
    }

    /// Sends `times` empty DATA frames on `stream`.
    pub(super) async fn send_empty_frames(&mut self, stream: u32, times: u32) -> Result<(), ConnectionError> {
        (0..times).for_each(|_| self.queue_frame(DATA, 0, stream, &[]));
        Ok(self.flush_frames().await?)
    }

    /// Sends `times` requests that each carry `message`.
    pub(super) async fn send_requests(&mut self, message: &impl Message, times: u32) -> Result<(), ConnectionError> {
        let message = message.encode_to_vec();
        // The gRPC prefix: a zero for "not compressed", then the message length.
        let mut body = vec![0];
        body.extend(u32::try_from(message.len()).unwrap_or(u32::MAX).to_be_bytes());
        body.extend(message);
        for _ in 0..times {
            let stream = self.queue_request_headers()?;
            self.queue_frame(DATA, END_STREAM, stream, &body);
        }
        Ok(self.flush_frames().await?)
    }
}

/// Encodes `:method POST` and `:scheme http` from the static table, and the other headers as literals without indexing.
fn encode_request_headers() -> Vec<u8> {
    let mut packed = vec![0x83, 0x86];
    let text = |packed: &mut Vec<u8>, text: &[u8]| {
        packed.push(u8::try_from(text.len()).unwrap_or(0));
        packed.extend(text);
    };
    packed.push(0x04);
    text(&mut packed, PATH);
    packed.push(0x01);
    text(&mut packed, b"node");
    // `content-type` has static index 31, which does not fit in the 4-bit prefix.
    packed.extend([0x0f, 31 - 15]);
    text(&mut packed, b"application/grpc");
    packed.push(0x00);
    text(&mut packed, b"te");
    text(&mut packed, b"trailers");
    packed
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn frames_match_the_http2_wire_format() {
        let (here, mut there) = tokio::io::duplex(1 << 16);
        let mut speaker = FrameWriter::send_preface(here).await.unwrap();
        speaker.open_and_reset_streams(2).await.unwrap();
        let stream = speaker.open_empty_stream().unwrap();
        speaker.send_empty_frames(stream, 3).await.unwrap();
        drop(speaker);
        let mut written = Vec::new();
        tokio::io::AsyncReadExt::read_to_end(&mut there, &mut written).await.unwrap();
        let mut left = written.strip_prefix(PREFACE).unwrap();
        let mut parsed_frames = Vec::new();
        while let [a, b, c, kind, _, stream @ ..] = left {
            let length = usize::from(*a) << 16 | usize::from(*b) << 8 | usize::from(*c);
            parsed_frames.push((*kind, u32::from_be_bytes(stream[..4].try_into().unwrap()), length));
            left = &left[9 + length..];
        }
        let head = encode_request_headers().len();
        let expected = [
            (SETTINGS, 0, 6),
            (WINDOW_UPDATE, 0, 4),
            (HEADERS, 1, head),
            (RST_STREAM, 1, 4),
            (HEADERS, 3, head),
            (RST_STREAM, 3, 4),
            (HEADERS, 5, head),
            (DATA, 5, 0),
            (DATA, 5, 0),
            (DATA, 5, 0),
        ];
        assert_eq!(parsed_frames, expected);
    }
}
