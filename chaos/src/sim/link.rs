//! The uplink of one simulated host. It counts what all sockets of the host send, and may limit their rate.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::{Sleep, sleep};

/// The payload of one TCP segment, and (below) the size of its IP and TCP headers.
const SEGMENT_BYTES: usize = 1_448;
const HEADER_BYTES: usize = 52;
/// The most bytes that a rate-limited link accepts from one socket in one write.
const BURST_BYTES: usize = 4 * SEGMENT_BYTES;
/// The router's queue length. Senders wait while the queue is longer.
const QUEUE_DELAY_MAX: Duration = Duration::from_millis(50);

/// A host's link to the network. Clones share the same link.
#[derive(Clone, Default)]
pub(crate) struct Uplink {
    state: Arc<Mutex<UplinkState>>,
}

#[derive(Default)]
struct UplinkState {
    sent_bytes: u64,
    bits_per_second: Option<u64>,
    /// The simulated time at which all bytes sent so far will have left the link.
    free_at: Duration,
}

impl Uplink {
    pub(crate) fn limit_rate(&self, bits_per_second: u64) {
        self.state().bits_per_second = Some(bits_per_second);
    }

    /// Returns the bytes sent so far, with IP and TCP headers but without bare acknowledgements.
    pub(crate) fn sent_bytes(&self) -> u64 {
        self.state().sent_bytes
    }

    pub(super) fn sender(&self) -> UplinkSender {
        UplinkSender { link: self.clone(), pause: None }
    }

    fn state(&self) -> MutexGuard<'_, UplinkState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One socket's handle for sending on a link.
pub(super) struct UplinkSender {
    link: Uplink,
    pause: Option<Pin<Box<Sleep>>>,
}

impl UplinkSender {
    /// Returns how many of `bytes` may be sent now. A socket that has waited once always sends next, so no socket starves.
    pub(super) fn poll_capacity(&mut self, cx: &mut Context<'_>, bytes: usize) -> Poll<usize> {
        let UplinkState { bits_per_second: Some(_), free_at, .. } = *self.link.state() else {
            return Poll::Ready(bytes);
        };
        let wait = free_at.saturating_sub(now() + QUEUE_DELAY_MAX);
        if self.pause.is_some() || !wait.is_zero() {
            ready!(self.pause.get_or_insert_with(|| Box::pin(sleep(wait))).as_mut().poll(cx));
            self.pause = None;
        }
        Poll::Ready(bytes.min(BURST_BYTES))
    }

    pub(super) fn record_sent(&self, bytes: usize) {
        let mut state = self.link.state();
        let bytes = (bytes + bytes.div_ceil(SEGMENT_BYTES) * HEADER_BYTES) as u64;
        state.sent_bytes += bytes;
        if let Some(rate) = state.bits_per_second {
            state.free_at = state.free_at.max(now()) + Duration::from_micros(bytes * 8_000_000 / rate);
        }
    }
}

fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
