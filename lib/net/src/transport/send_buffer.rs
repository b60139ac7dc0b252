//! Keeps the queue in a router short, so that an image does not delay the heartbeats of other connections.
//!
//! TCP sends until the router drops a packet, and the router of a slow link may queue seconds of data before it does. A
//! connection cannot have more bytes in flight than its send buffer holds, so each connection sizes that buffer itself:
//!
//! ```text
//! buffer = the rate at which a full buffer drains × (2.5 × the round trip of the TLS handshake + 30 ms, or 100 ms)
//! ```
//! While the link has spare capacity, bytes are acknowledged sooner than that, and the buffer grows. Once a queue forms, they are
//! acknowledged later, and it shrinks. Several connections on one link settle at the same delay as one does.
//!
//! The delay may also come from another program, or from a radio link. Shrinking then helps no heartbeat and starves the
//! upload. So a connection whose buffer stays at its minimum competes for a while, as any other does.
//!
//! A new connection assumes 1 Mbit/s, and TCP's slow start after a pause does not shrink the buffer. `libc` supplies
//! two flags for the socket.

use super::PollWrite;
use socket2::SockRef;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};
use tokio::net::TcpStream;

/// The queueing delay that a connection may add to a long round trip.
const QUEUE_TIME: Duration = Duration::from_millis(30);
/// The target delay on a link with a short round trip. A heartbeat must be answered within 187 ms.
const DELAY_MIN: Duration = Duration::from_millis(100);
/// The initial buffer size. It drains in about a quarter of a second at 1 Mbit/s, which is too short to start an election.
const BYTES_FIRST: u32 = 32 << 10;
/// That rate in bytes a second. A link with a long round trip begins with the larger buffer that it would settle at there.
const RATE_FIRST: u128 = 125_000;
/// After a pause, TCP's slow start limits the rate for about this many round trips, so the rate shows no queue.
const SLOW_START_ROUND_TRIPS: u32 = 4;
/// The smallest send buffer that Linux allows: about two packets.
const BYTES_MIN: u32 = 4_608;
/// The largest send buffer that Linux's autotuning gives a socket.
const BYTES_MAX: u32 = 4 << 20;
/// One measurement changes the buffer by this factor at most.
const STEP_MAX: u32 = 4;
/// A buffer stays at its minimum for this long before it competes. Any queue that this connection caused has drained by then.
const YIELD_FOR: Duration = Duration::from_secs(2);
/// How long a connection competes, before it tests whether that is still needed.
const COMPETE_FOR: Duration = Duration::from_secs(30);
/// The buffer size while a connection competes.
const BYTES_COMPETING: u32 = 512 << 10;

/// A TCP connection to another computer, with an adaptive send buffer.
pub struct PacedTcpStream {
    tcp: TcpStream,
    buffer: SendBuffer,
}

impl PacedTcpStream {
    /// `bytes_max` bounds the send buffer further.
    pub(super) fn new(tcp: TcpStream, bytes_max: Option<u32>) -> Self {
        let stream = Self { tcp, buffer: SendBuffer::new(bytes_max.unwrap_or(BYTES_MAX).max(BYTES_MIN)) };
        stream.resize(stream.buffer.bytes);
        stream
    }

    pub(super) fn tcp(&self) -> &TcpStream {
        &self.tcp
    }

    /// Linux doubles the requested size. If the call fails, the connection keeps its current buffer.
    fn resize(&self, bytes: u32) {
        let _ = SockRef::from(&self.tcp).set_send_buffer_size(bytes as usize / 2);
    }

    /// Linux adds to an unsent packet, up to 64 KiB, without looking at the size of the buffer. `MSG_EOR` closes the packet.
    fn poll_send(&self, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> PollWrite {
        let flags = libc::MSG_EOR | libc::MSG_NOSIGNAL;
        loop {
            ready!(self.tcp.poll_write_ready(cx))?;
            let send = || SockRef::from(&self.tcp).send_vectored_with_flags(bufs, flags);
            match self.tcp.try_io(Interest::WRITABLE, send) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                sent => return Poll::Ready(sent),
            }
        }
    }

    fn record_write_result(&mut self, written: PollWrite) -> PollWrite {
        let size = match &written {
            Poll::Ready(Ok(bytes)) => self.buffer.record_write(*bytes, Instant::now()),
            Poll::Ready(Err(_)) => None,
            Poll::Pending => self.buffer.record_buffer_full(Instant::now()),
        };
        if let Some(bytes) = size {
            self.resize(bytes);
        }
        written
    }
}

impl AsyncRead for PacedTcpStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.tcp).poll_read(cx, buf);
        if read.is_ready()
            && self.buffer.round_trip.is_none()
            && let Some(at) = self.buffer.first_write
        {
            let bytes = self.buffer.record_round_trip(at.elapsed());
            self.resize(bytes);
        }
        read
    }
}

impl AsyncWrite for PacedTcpStream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> PollWrite {
        self.poll_write_vectored(cx, &[IoSlice::new(buf)])
    }

    fn poll_write_vectored(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> PollWrite {
        let bytes_max = self.buffer.bytes as usize / 4;
        let is_large = bufs.iter().map(|buf| buf.len()).sum::<usize>() > bytes_max;
        let written = match bufs.iter().find(|buf| !buf.is_empty()) {
            Some(first) if is_large => self.poll_send(cx, &[IoSlice::new(first.get(..bytes_max).unwrap_or(first))]),
            _ => self.poll_send(cx, bufs),
        };
        self.record_write_result(written)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_shutdown(cx)
    }
}

/// Decides the size of a send buffer from the times at which it is full.
#[derive(Default)]
struct SendBuffer {
    bytes: u32,
    bytes_max: u32,
    first_write: Option<Instant>,
    /// The time from the first write to the next read. In a TLS handshake that is one round trip at either end.
    round_trip: Option<Duration>,
    /// `None` while the writer waits for room, because that wait is no pause.
    last_write: Option<Instant>,
    slow_start_until: Option<Instant>,
    mode: SizingMode,
    /// `None` after a change of size, because the next refill then says nothing about the link's rate.
    refill: Option<RefillInterval>,
    drained_bytes: u64,
    drained_time: Duration,
}

#[derive(Clone, Copy, Default)]
enum SizingMode {
    /// The buffer size follows the measured rate.
    #[default]
    Following,
    /// The buffer can shrink no further.
    AtMinimum { since: Instant },
    /// Other traffic causes the delay, so the connection uses a large buffer for a while.
    Competing { until: Instant },
}

/// The interval between two moments at which the buffer is full. The bytes written in it equal the bytes delivered.
struct RefillInterval {
    full_at: Instant,
    first_write: Option<Instant>,
    bytes: u64,
}

impl SendBuffer {
    fn new(bytes_max: u32) -> Self {
        Self { bytes: BYTES_FIRST.min(bytes_max), bytes_max, ..Self::default() }
    }

    /// Returns the size to begin with.
    fn record_round_trip(&mut self, round_trip: Duration) -> u32 {
        self.round_trip = Some(round_trip);
        self.set(self.buffer_bytes_for_rate(RATE_FIRST).max(BYTES_FIRST), SizingMode::Following)
    }

    /// Returns the time in which a full buffer should drain.
    fn target_delay(&self) -> Duration {
        // The factor is above 1, because Linux counts its bookkeeping into the buffer, which takes almost half on a slow link.
        (self.round_trip.unwrap_or_default() * 5 / 2 + QUEUE_TIME).max(DELAY_MIN)
    }

    fn buffer_bytes_for_rate(&self, rate: u128) -> u32 {
        u32::try_from(rate * self.target_delay().as_millis() / 1_000).unwrap_or(u32::MAX)
    }

    /// Returns the new size when the time to compete has ended.
    fn record_write(&mut self, bytes: usize, now: Instant) -> Option<u32> {
        self.first_write.get_or_insert(now);
        if let (Some(before), Some(round_trip)) = (self.last_write.replace(now), self.round_trip)
            && now - before > self.target_delay()
        {
            self.slow_start_until = Some(now + round_trip * SLOW_START_ROUND_TRIPS);
        }
        if let Some(refill) = &mut self.refill {
            refill.first_write.get_or_insert(now);
            refill.bytes += bytes as u64;
        }
        let has_ended = matches!(self.mode, SizingMode::Competing { until } if until <= now);
        has_ended.then(|| self.set(BYTES_FIRST, SizingMode::Following))
    }

    /// Returns the new size when enough has been measured.
    fn record_buffer_full(&mut self, now: Instant) -> Option<u32> {
        self.last_write = None;
        if let Some(refill) = &self.refill {
            let waited = refill.first_write? - refill.full_at;
            let took = now - refill.full_at;
            // If the writer was mostly idle, the interval measures the writer and not the link.
            if waited * 2 >= took {
                self.drained_bytes += refill.bytes;
                self.drained_time += took;
            }
        }
        self.refill = Some(RefillInterval { full_at: now, first_write: None, bytes: 0 });
        let rate = (u128::from(self.drained_bytes) * 1_000_000).checked_div(self.drained_time.as_micros())?;
        let wanted = self.buffer_bytes_for_rate(rate);
        let delay = self.target_delay();
        // Spare capacity shows sooner, so measure for less time. A new connection should not start slowly.
        let time_needed = if wanted > self.bytes * 3 / 2 { delay / 2 } else { delay };
        (self.drained_time >= time_needed).then(|| self.choose_size(wanted, now))
    }

    fn choose_size(&mut self, wanted: u32, now: Instant) -> u32 {
        let is_starting = self.slow_start_until.is_some_and(|until| now < until);
        let wanted = wanted.clamp(if is_starting { self.bytes } else { self.bytes / STEP_MAX }, self.bytes * STEP_MAX);
        let (bytes, mode) = match self.mode {
            SizingMode::Competing { .. } => (self.bytes, self.mode),
            _ if wanted > BYTES_MIN => (wanted, SizingMode::Following),
            SizingMode::Following => (BYTES_MIN, SizingMode::AtMinimum { since: now }),
            SizingMode::AtMinimum { since } if now - since < YIELD_FOR => (BYTES_MIN, self.mode),
            SizingMode::AtMinimum { .. } => (BYTES_COMPETING, SizingMode::Competing { until: now + COMPETE_FOR }),
        };
        self.set(bytes, mode)
    }

    fn set(&mut self, bytes: u32, mode: SizingMode) -> u32 {
        (self.refill, self.drained_bytes, self.drained_time) = (None, 0, Duration::ZERO);
        (self.bytes, self.mode) = (bytes.clamp(BYTES_MIN, self.bytes_max), mode);
        self.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND_TRIP: Duration = Duration::from_millis(20);

    /// Simulates sending for `seconds` over a link of `rate` bytes a second, where other programs cause a queueing delay of
    /// `foreign`. Returns the bytes that arrived.
    fn send(buffer: &mut SendBuffer, now: &mut Instant, seconds: u64, rate: u64, foreign: Duration) -> u64 {
        let (end, mut arrived) = (*now + Duration::from_secs(seconds), 0);
        while *now < end {
            let under_way = Duration::from_micros(u64::from(buffer.bytes) * 1_000_000 / rate).max(ROUND_TRIP + foreign);
            // The system wakes the writer when a third of the buffer is free.
            let third = buffer.bytes / 3;
            *now += under_way / 3;
            arrived += u64::from(third);
            buffer.record_write(third as usize, *now);
            buffer.record_buffer_full(*now);
        }
        arrived
    }

    fn connected_buffer() -> (SendBuffer, Instant) {
        (SendBuffer { round_trip: Some(ROUND_TRIP), ..SendBuffer::new(BYTES_MAX) }, Instant::now())
    }

    #[test]
    fn link_of_any_speed_is_used_fully_and_its_queue_stays_short() {
        let (mut buffer, mut now) = connected_buffer();
        for rate in [250_000, 25_000_000, 70_000, 6_000_000] {
            send(&mut buffer, &mut now, 40, rate, Duration::ZERO);
            let arrived = send(&mut buffer, &mut now, 10, rate, Duration::ZERO);
            let delay_ms = u64::from(buffer.bytes) * 1_000 / rate;
            assert!(arrived > rate * 9 && delay_ms <= 120, "at {rate} B/s: {arrived} bytes in 10 s, {delay_ms} ms");
        }
    }

    #[test]
    fn competing_traffic_does_not_starve_an_upload_and_has_no_lasting_effect() {
        for foreign_ms in [50, 100, 200, 500] {
            let (mut buffer, mut now) = connected_buffer();
            let arrived = send(&mut buffer, &mut now, 100, 1_000_000, Duration::from_millis(foreign_ms));
            assert!(arrived > 80_000_000, "behind {foreign_ms} ms: {arrived} bytes in 100 s");
            send(&mut buffer, &mut now, 35, 1_000_000, Duration::ZERO);
            assert!(buffer.bytes <= 110_000, "after {foreign_ms} ms: {} bytes", buffer.bytes);
        }
    }

    #[test]
    fn initial_send_buffer_is_larger_only_for_a_long_round_trip() {
        let first = |ms| SendBuffer::new(BYTES_MAX).record_round_trip(Duration::from_millis(ms));
        assert_eq!([1, 80, 200].map(first), [BYTES_FIRST, BYTES_FIRST, 66_250]);
    }

    #[test]
    fn slow_start_after_a_pause_does_not_count_as_a_slow_link() {
        let (mut buffer, mut now, round_trip) = (SendBuffer::new(BYTES_MAX), Instant::now(), ROUND_TRIP * 10);
        let first = buffer.record_round_trip(round_trip);
        buffer.record_write(100, now);
        now += Duration::from_secs(60);
        let mut sizes = Vec::new();
        for _ in 0..8 {
            buffer.record_write(10_000, now);
            buffer.record_buffer_full(now);
            sizes.push(buffer.bytes);
            now += round_trip;
        }
        assert!(sizes[..4] == [first; 4] && sizes[7] < first / 2, "a rate that stays low does count: {sizes:?}");
    }

    #[test]
    fn writer_pause_does_not_count_as_a_slow_link() {
        let (mut buffer, mut now) = connected_buffer();
        send(&mut buffer, &mut now, 10, 6_000_000, Duration::ZERO);
        let before = buffer.bytes;
        for _ in 0..5 {
            buffer.record_write(1_000, now + Duration::from_millis(1));
            now += Duration::from_secs(60);
            buffer.record_buffer_full(now);
        }
        assert_eq!(buffer.bytes, before);
    }
}
