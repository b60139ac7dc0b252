//! The journal's writer thread. All entries that queue up during one sync share the next one.

use super::segment::Segments;
use super::{JournalProgress, JournalWriteError, ReadEvent};
use plantao_node_base::work::QueueWorker;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{mpsc, oneshot, watch};

/// Maximum number of entries that share one sync.
const GROUP_MAX: usize = 1024;

pub(super) struct WriteRequest {
    pub(super) read: ReadEvent,
    pub(super) answer: oneshot::Sender<Result<(), JournalWriteError>>,
}

pub(super) fn start_writer(
    segments: Arc<Mutex<Segments>>,
    backlog: Arc<watch::Sender<JournalProgress>>,
    requests: mpsc::Receiver<WriteRequest>,
) -> io::Result<()> {
    let work = move |group: &mut Vec<WriteRequest>| {
        if catch_unwind(AssertUnwindSafe(|| append_group(&segments, &backlog, group))).is_err() {
            // After a panic the journal's state is unknown. The waiting callers get an error, and the node stops.
            backlog.send_modify(|backlog| backlog.broken = true);
            group.clear();
        }
    };
    QueueWorker::start("journal", requests, GROUP_MAX, work).map(drop)
}

fn append_group(segments: &Mutex<Segments>, backlog: &watch::Sender<JournalProgress>, group: &mut Vec<WriteRequest>) {
    let mut segments = segments.lock().unwrap_or_else(PoisonError::into_inner);
    if segments.is_full() {
        for request in group.drain(..) {
            let _ = request.answer.send(Err(JournalWriteError::Full));
        }
        return;
    }
    let result =
        if segments.is_broken() { Err(()) } else { segments.append(group.iter().map(|request| &request.read)) };
    let last = segments.last_sequence();
    drop(segments);
    let answer = match result {
        Ok(()) => {
            backlog.send_modify(|backlog| backlog.written = backlog.written.max(last));
            Ok(())
        }
        Err(()) => {
            // A failed sync may have lost pages that look written. The journal refuses all further notes, which stops all reads.
            backlog.send_modify(|backlog| backlog.broken = true);
            Err(JournalWriteError::Broken)
        }
    };
    for request in group.drain(..) {
        // The send fails only if the caller has gone, and needs no answer.
        let _ = request.answer.send(answer);
    }
}
