//! Coalesces the small writes of a connection. HTTP/2 flushes the headers, the body and the end of a request
//! separately, and each flush would cost a TLS record, a system call and a packet that wakes the peer
//! (docs/decisions/replication.md).
//!
//! ```text
//! write, flush ─► gathered; the connection's task is woken once more
//! next turn:      more was written ─► gathered, too          nothing new ─► all of it leaves
//! ```
//! HTTP/2 flushes each time it polls an open connection, so no bytes stay in the buffer. It does not do so before the
//! peer has sent something, and until then writes are not coalesced.

use super::PollWrite;
use bytes::{Buf, BytesMut};
use std::fmt;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The buffer holds at most one TLS record. Larger writes bypass the buffer without a copy.
const BYTES_MAX: usize = 16 * 1024;
/// A flush is deferred at most this many times in a row: for the headers, the body, the end, and once more.
const DEFERRED_FLUSHES_MAX: u32 = 4;

/// Wraps a stream and combines its small writes into few large ones.
pub struct CoalescingStream<S> {
    stream: S,
    waiting: BytesMut,
    /// Something was written since the last flush.
    has_new_writes: bool,
    deferred_flushes: u32,
    has_read: bool,
}

impl<S> fmt::Debug for CoalescingStream<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CoalescingStream").field("waiting", &self.waiting.len()).finish_non_exhaustive()
    }
}

impl<S> CoalescingStream<S> {
    /// Wraps a connection on which nothing was sent yet.
    pub fn new(stream: S) -> Self {
        Self { stream, waiting: BytesMut::new(), has_new_writes: false, deferred_flushes: 0, has_read: false }
    }
}

impl<S: AsyncWrite + Unpin> CoalescingStream<S> {
    fn poll_send_buffered(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.waiting.has_remaining() {
            let written = ready!(Pin::new(&mut self.stream).poll_write(cx, &self.waiting))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.waiting.advance(written);
        }
        Poll::Ready(Ok(()))
    }

    /// Buffers the write and returns its length, or returns `None` if the write must bypass the buffer.
    fn buffer_write(&mut self, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> Poll<io::Result<Option<usize>>> {
        let bytes = bufs.iter().map(|buf| buf.len()).sum::<usize>();
        if !self.has_read || self.waiting.len() + bytes > BYTES_MAX {
            ready!(self.poll_send_buffered(cx))?;
        }
        if !self.has_read || bytes > BYTES_MAX {
            return Poll::Ready(Ok(None));
        }
        bufs.iter().for_each(|buf| self.waiting.extend_from_slice(buf));
        self.has_new_writes = true;
        Poll::Ready(Ok(Some(bytes)))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for CoalescingStream<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.stream).poll_read(cx, buf);
        self.has_read |= read.is_ready();
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CoalescingStream<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> PollWrite {
        match ready!(self.buffer_write(cx, &[IoSlice::new(buf)]))? {
            Some(taken) => Poll::Ready(Ok(taken)),
            None => Pin::new(&mut self.stream).poll_write(cx, buf),
        }
    }

    fn poll_write_vectored(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> PollWrite {
        match ready!(self.buffer_write(cx, bufs))? {
            Some(taken) => Poll::Ready(Ok(taken)),
            None => Pin::new(&mut self.stream).poll_write_vectored(cx, bufs),
        }
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if std::mem::take(&mut self.has_new_writes) && self.deferred_flushes < DEFERRED_FLUSHES_MAX {
            self.deferred_flushes += 1;
            cx.waker().wake_by_ref();
            return Poll::Ready(Ok(()));
        }
        ready!(self.poll_send_buffered(cx))?;
        self.deferred_flushes = 0;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_send_buffered(cx))?;
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::task::Waker;
    use tokio::io::AsyncWriteExt;

    /// A mock stream that records each write separately, and has one byte to read.
    #[derive(Default)]
    struct MockStream {
        writes: Vec<Vec<u8>>,
        is_flushed: bool,
    }

    impl AsyncRead for MockStream {
        fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
            buf.put_slice(&[1]);
            Poll::Ready(Ok(()))
        }
    }

    impl AsyncWrite for MockStream {
        fn poll_write(mut self: Pin<&mut Self>, _: &mut Context<'_>, buf: &[u8]) -> PollWrite {
            self.writes.push(buf.to_vec());
            Poll::Ready(Ok(buf.len()))
        }

        fn poll_flush(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            self.is_flushed = true;
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }

    fn write(stream: &mut CoalescingStream<MockStream>, bytes: &[u8]) {
        let cx = &mut Context::from_waker(Waker::noop());
        assert!(matches!(Pin::new(&mut *stream).poll_write(cx, bytes), Poll::Ready(Ok(taken)) if taken == bytes.len()));
    }

    fn flush(stream: &mut CoalescingStream<MockStream>) {
        assert!(Pin::new(stream).poll_flush(&mut Context::from_waker(Waker::noop())).is_ready());
    }

    fn stream_after_first_read() -> CoalescingStream<MockStream> {
        let mut stream = CoalescingStream::new(MockStream::default());
        let mut byte = [0];
        let cx = &mut Context::from_waker(Waker::noop());
        assert!(Pin::new(&mut stream).poll_read(cx, &mut ReadBuf::new(&mut byte)).is_ready());
        stream
    }

    #[test]
    fn headers_body_and_end_are_sent_in_one_write() {
        let mut stream = stream_after_first_read();
        for part in [&b"head"[..], b"body", b"end"] {
            write(&mut stream, part);
            flush(&mut stream);
            assert!(stream.stream.writes.is_empty());
        }
        flush(&mut stream);
        assert_eq!(stream.stream.writes, [b"headbodyend"]);
        assert!(stream.stream.is_flushed);
    }

    // A task that keeps writing must not keep the peer waiting.
    #[test]
    fn flush_is_deferred_a_bounded_number_of_times() {
        let mut stream = stream_after_first_read();
        for _ in 0..=DEFERRED_FLUSHES_MAX {
            write(&mut stream, b"more");
            flush(&mut stream);
        }
        assert_eq!(stream.stream.writes.len(), 1);
    }

    #[test]
    fn bytes_keep_their_order_and_large_writes_are_not_copied() {
        let mut stream = stream_after_first_read();
        let large = vec![7; BYTES_MAX + 1];
        write(&mut stream, b"small");
        write(&mut stream, &large);
        write(&mut stream, &[8; BYTES_MAX]);
        write(&mut stream, b"x");
        assert_eq!(stream.stream.writes, [b"small".to_vec(), large, vec![8; BYTES_MAX]]);
    }

    #[tokio::test]
    async fn nothing_is_buffered_before_the_first_read_or_after_shutdown() {
        let mut stream = CoalescingStream::new(MockStream::default());
        write(&mut stream, b"preface");
        assert_eq!(stream.stream.writes, [b"preface"]);
        let mut stream = stream_after_first_read();
        write(&mut stream, b"last words");
        stream.shutdown().await.unwrap();
        assert_eq!(stream.stream.writes, [b"last words"]);
    }
}
