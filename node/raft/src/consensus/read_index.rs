//! Batches ReadIndex requests for linearizable reads: concurrent readers share one round. The caller reads the rows,
//! and `forward` finds the leader.
//!
//! ```text
//! readers ─► queue ─► round: ask once for all that wait ─► index for each
//! ```
//! A round may only serve readers that arrived before it began. Several rounds may be in flight, so that a reader
//! seldom waits for a round that cannot serve it.

use plantao_node_types::planted::{Bug, planted};
use plantao_text::Phrase;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::{LinearizerOption, ReadPolicy};
use tokio::sync::{mpsc, oneshot};
use tokio::task::AbortHandle;
use tokio::time::timeout;

use super::state_machine::StateMachineAdapter;
use super::types::Raft;
use crate::transport::RoundTrips;
use plantao_node_base::work;

/// Readers that may wait for a round.
const WAITING_MAX: usize = 8192;
/// Limit on rounds in flight. With two, new readers need not wait for an earlier round; more would each serve fewer readers.
const ROUNDS_MAX: usize = 2;

/// Why there is no read index.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadIndexError {
    /// This node is not the leader, so the caller must ask the leader.
    #[error("{}", Phrase("raft-propose-not-leader"))]
    NotLeader {
        /// The current leader, if known.
        leader: Option<u64>,
    },
    /// A majority did not confirm in time that this node leads.
    #[error("a majority of the voters did not answer")]
    NoQuorum,
    /// Neither the leader nor a voter that reaches it answers.
    #[error("the leader cannot be reached")]
    Unreachable,
    /// Too many readers wait.
    #[error("too many reads are waiting")]
    Busy,
    /// Raft has stopped.
    #[error("{}", Phrase("raft-inbound-stopped"))]
    Stopped,
}

type ReadIndexResult = Result<u64, ReadIndexError>;

/// Handle of the task that runs the ReadIndex rounds.
pub(super) struct ReadIndexBatcher {
    queue: mpsc::Sender<oneshot::Sender<ReadIndexResult>>,
    task: AbortHandle,
}

impl ReadIndexBatcher {
    /// Starts the task. Each round calls `fetch_index`, which must have its own timeout.
    pub(super) fn start(fetch_index: impl Fn() -> BoxFuture<'static, ReadIndexResult> + Send + 'static) -> Self {
        let (queue, waiting) = mpsc::channel(WAITING_MAX);
        let task = work::spawn(serve_read_rounds(fetch_index, waiting)).abort_handle();
        Self { queue, task }
    }

    /// Starts the leader's heartbeat rounds. The timeout grows by two round trips: a round waits for the heartbeat in flight,
    /// then for its own.
    pub(super) fn start_on_leader(
        raft: Raft<StateMachineAdapter>,
        round_max: Duration,
        round_trips: RoundTrips,
    ) -> Self {
        Self::start(move || {
            let raft = raft.clone();
            let round_max = round_max + round_trips.longest() * 2;
            Box::pin(async move { confirm_leadership(&raft, round_max).await })
        })
    }

    /// Returns the read index from a round that begins after this call. Cancel safe.
    pub(super) async fn fetch_read_index(&self) -> ReadIndexResult {
        let (reply, answer) = oneshot::channel();
        self.queue.try_send(reply).map_err(|refused| match refused {
            mpsc::error::TrySendError::Full(_) => ReadIndexError::Busy,
            mpsc::error::TrySendError::Closed(_) => ReadIndexError::Stopped,
        })?;
        answer.await.unwrap_or(Err(ReadIndexError::Stopped))
    }

    /// Ends the task, which may hold a handle of openraft.
    pub(super) fn stop(&self) {
        self.task.abort();
    }
}

impl Drop for ReadIndexBatcher {
    fn drop(&mut self) {
        self.stop();
    }
}

async fn serve_read_rounds(
    fetch_index: impl Fn() -> BoxFuture<'static, ReadIndexResult>,
    mut waiting: mpsc::Receiver<oneshot::Sender<ReadIndexResult>>,
) {
    let mut rounds = FuturesUnordered::new();
    loop {
        let mut readers = Vec::new();
        tokio::select! {
            count = waiting.recv_many(&mut readers, WAITING_MAX), if rounds.len() < ROUNDS_MAX => {
                if count == 0 {
                    return;
                }
                let round = fetch_index();
                rounds.push(async move {
                    // A panic fails only this round's readers; the task survives for later ones.
                    let answer = AssertUnwindSafe(round).catch_unwind().await.unwrap_or(Err(ReadIndexError::Unreachable));
                    for reader in readers {
                        // A reader that went away needs no answer.
                        let _ = reader.send(answer.clone());
                    }
                });
            }
            Some(()) = rounds.next() => {}
        }
    }
}

async fn confirm_leadership(raft: &Raft<StateMachineAdapter>, round_max: Duration) -> ReadIndexResult {
    // This check is cheaper than a request to openraft's core, and followers are asked often.
    if let Err(forward) = raft.as_leader() {
        return Err(ReadIndexError::NotLeader { leader: forward.leader_id });
    }
    if planted(Bug::ReadOnOwnWord) {
        return Ok(raft.metrics().borrow_watched().last_applied.map_or(0, |applied| applied.index));
    }
    let policy = LinearizerOption::from(ReadPolicy::ReadIndex).with_wait_timeout(round_max);
    match timeout(round_max, raft.get_read_log_id(policy)).await {
        Ok(Ok((read, _))) => Ok(read.index()),
        Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
            Err(ReadIndexError::NotLeader { leader: forward.leader_id })
        }
        Ok(Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)))) | Err(_) => {
            Err(ReadIndexError::NoQuorum)
        }
        Ok(Err(RaftError::Fatal(_))) => Err(ReadIndexError::Stopped),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use tokio::sync::Semaphore;

    /// A read is linearizable only if its round began after the reader arrived.
    #[tokio::test]
    async fn readers_share_rounds_and_no_round_serves_a_reader_that_came_later() {
        let (round, gate) = (Arc::new(AtomicU64::new(0)), Arc::new(Semaphore::new(0)));
        let rounds = Arc::new(ReadIndexBatcher::start({
            let (round, gate) = (Arc::clone(&round), Arc::clone(&gate));
            move || {
                let number = round.fetch_add(1, Ordering::SeqCst);
                let gate = Arc::clone(&gate);
                Box::pin(async move {
                    gate.acquire().await.unwrap().forget();
                    Ok(number)
                })
            }
        }));
        let spawn = || {
            tokio::spawn({
                let rounds = Arc::clone(&rounds);
                async move { rounds.fetch_read_index().await }
            })
        };
        // Start the maximum number of rounds, with one reader each.
        let mut first = Vec::new();
        for number in 1..=ROUNDS_MAX as u64 {
            first.push(spawn());
            while round.load(Ordering::SeqCst) < number {
                tokio::task::yield_now().await;
            }
        }
        let late: Vec<_> = (0..100).map(|_| spawn()).collect();
        while rounds.queue.capacity() > WAITING_MAX - 100 {
            tokio::task::yield_now().await;
        }
        assert_eq!(round.load(Ordering::SeqCst), ROUNDS_MAX as u64, "no further round starts");
        gate.add_permits(ROUNDS_MAX + 100);
        for (number, reader) in first.into_iter().enumerate() {
            assert_eq!(reader.await.unwrap(), Ok(number as u64));
        }
        for reader in late {
            assert!(reader.await.unwrap().unwrap() >= ROUNDS_MAX as u64);
        }
        assert_eq!(round.load(Ordering::SeqCst), ROUNDS_MAX as u64 + 1, "a hundred share one round");
    }
    #[tokio::test]
    async fn panic_in_one_round_does_not_affect_later_readers() {
        let round = Arc::new(AtomicU64::new(0));
        let rounds = ReadIndexBatcher::start(move || {
            let number = round.fetch_add(1, Ordering::SeqCst);
            Box::pin(async move {
                assert_ne!(number, 0, "as the test wants");
                Ok(number)
            })
        });
        assert_eq!(rounds.fetch_read_index().await, Err(ReadIndexError::Unreachable));
        assert_eq!(rounds.fetch_read_index().await, Ok(1));
    }
}
