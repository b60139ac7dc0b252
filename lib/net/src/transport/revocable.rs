//! Closes a connection as soon as the peer's certificate is revoked. Other code handles a connection's age, its idle
//! time and withdrawn roots.

use super::PollWrite;
use super::revocation::{CertificateId, Revocations};
use super::socket::Socket;
use plantao_text::{Phrase, Text};
use rustls::pki_types::CertificateDer;
use std::fmt;
use std::io::{self, ErrorKind, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Wraps a stream, and fails once the peer's certificate is revoked.
pub struct RevocableStream<S> {
    pub(super) stream: S,
    /// Completes on revocation. Each read polls it, and HTTP/2 always has a read pending, so it wakes the connection's task.
    revoked: Pin<Box<dyn Future<Output = ()> + Send>>,
    is_revoked: bool,
}

impl<S> fmt::Debug for RevocableStream<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Guarded").field("over", &self.is_revoked).finish_non_exhaustive()
    }
}

impl<S> RevocableStream<S> {
    /// Guards a connection whose peer presented the certificate `leaf`.
    pub fn new(stream: S, leaf: Option<&CertificateDer<'_>>, revocations: &Revocations) -> Self {
        let revoked = Box::pin(revocations.clone().revoked(leaf.and_then(CertificateId::from_der)));
        Self { stream, revoked, is_revoked: false }
    }

    fn check_not_revoked(&mut self) -> io::Result<()> {
        if self.is_revoked {
            return Err(io::Error::new(ErrorKind::ConnectionAborted, Text::from(Phrase("system-certificate-revoked"))));
        }
        Ok(())
    }
}

impl<S: Socket> Socket for RevocableStream<S> {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.peer_addr()
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for RevocableStream<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.is_revoked = self.is_revoked || self.revoked.as_mut().poll(cx).is_ready();
        self.check_not_revoked()?;
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for RevocableStream<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> PollWrite {
        self.check_not_revoked()?;
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> PollWrite {
        self.check_not_revoked()?;
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_not_revoked()?;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
