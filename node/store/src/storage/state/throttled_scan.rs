//! Throttles the scan of a frozen view for background work. At full speed, a scan of millions of rows takes CPU time,
//! locks and disk bandwidth from the requests that people wait for.

use super::{Error, FrozenView, StateMeta};
use plantao_node_types::view::Row;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Throttles a scan. Before each batch it sleeps for half the time that the last batch took, including the caller's
/// work on it, unless concurrent writes are about to overflow the view's buffer.
pub struct ThrottledScan {
    view: Box<dyn FrozenView>,
    /// When the last part was requested.
    last_request_at: Option<Instant>,
    sleep: fn(Duration),
}

impl ThrottledScan {
    /// `sleep` is the function that sleeps between two parts.
    pub fn new(view: Box<dyn FrozenView>, sleep: fn(Duration)) -> Self {
        Self { view, last_request_at: None, sleep }
    }
}

impl FrozenView for ThrottledScan {
    fn meta(&self) -> &Arc<StateMeta> {
        self.view.meta()
    }

    fn next_part(&mut self, bytes_max: usize) -> Result<Vec<Row>, Error> {
        if let Some(last_request_at) = self.last_request_at.filter(|_| !self.view.is_undo_buffer_filling()) {
            (self.sleep)(last_request_at.elapsed() / 2);
        }
        self.last_request_at = Some(Instant::now());
        self.view.next_part(bytes_max)
    }

    fn is_undo_buffer_filling(&self) -> bool {
        self.view.is_undo_buffer_filling()
    }

    fn report_digest_mismatch(&self) {
        self.view.report_digest_mismatch();
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::cell::Cell;
    use std::thread;

    thread_local!(static RESTS: Cell<u32> = const { Cell::new(0) });
    thread_local!(static RESTED: Cell<Duration> = const { Cell::new(Duration::ZERO) });

    /// A slow view that reports `is_undo_buffer_filling` from its third part on.
    struct SlowView {
        meta: Arc<StateMeta>,
        parts: u32,
    }

    impl FrozenView for SlowView {
        fn meta(&self) -> &Arc<StateMeta> {
            &self.meta
        }

        fn next_part(&mut self, _: usize) -> Result<Vec<Row>, Error> {
            thread::sleep(Duration::from_millis(5));
            self.parts += 1;
            Ok(Vec::new())
        }

        fn is_undo_buffer_filling(&self) -> bool {
            self.parts >= 3
        }

        fn report_digest_mismatch(&self) {}
    }

    #[test]
    fn scan_sleeps_half_its_work_time_unless_the_undo_buffer_is_filling() {
        let note = |rested| {
            RESTS.set(RESTS.get() + 1);
            RESTED.set(RESTED.get() + rested);
        };
        let mut view = ThrottledScan::new(Box::new(SlowView { meta: Arc::default(), parts: 0 }), note);
        for (parts, rests) in [(1, 0), (2, 1), (3, 2), (4, 2), (5, 2)] {
            view.next_part(1).unwrap();
            assert_eq!(RESTS.get(), rests, "after {parts} parts");
        }
        assert!(RESTED.get() >= Duration::from_millis(5));
    }
}
