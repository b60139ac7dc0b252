//! Combines concurrent writes into batches. Each item's code makes one write and gets one response, unaware of the others.

use super::batch_size::{BatchResult, BatchSizer};
use futures_util::stream::{FuturesUnordered, StreamExt};
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::services::WriteConfirmation;
use plantao_proto::limits::{BATCH_WRITE_OVERHEAD_BYTES, BATCH_WRITES_MAX};
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{BatchMode, BatchWrite, GetConditionRequest, WriteBatchRequest};
use plantao_text::code;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout};

/// The interval between checks for a lagging voter, and the timeout of one check.
const LAG_CHECK_INTERVAL: Duration = Duration::from_millis(500);
const LAG_CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// `None` means that the write must be retried alone, because the node's refusal may be due to another write.
pub(crate) type BatchReply = Option<Result<WriteConfirmation, Error>>;
type QueuedWrite = (Write, oneshot::Sender<BatchReply>);

/// The handle of the task that sends the batches. The task ends when the handle is dropped.
pub(super) struct WriteBatcher {
    queue: mpsc::Sender<QueuedWrite>,
}

impl WriteBatcher {
    pub(crate) fn start(cluster: Cluster) -> Self {
        let (queue, waiting) = mpsc::channel(BATCH_WRITES_MAX);
        let (voters, is_paused) = watch::channel(false);
        tokio::spawn(async move {
            tokio::select! {
                () = run_batcher(&cluster, waiting, &is_paused) => {}
                () = pause_while_voters_lag(cluster.for_nth_caller(0), voters) => {}
            }
        });
        Self { queue }
    }

    pub(crate) async fn write(&self, write: Write) -> BatchReply {
        let (reply, answer) = oneshot::channel();
        self.queue.send((write, reply)).await.ok()?;
        answer.await.ok()?
    }
}

/// Pauses batches while a voter lags in applying them. A voter that fell ever further behind would be useless as a spare.
async fn pause_while_voters_lag(cluster: Cluster, is_paused: watch::Sender<bool>) {
    loop {
        sleep(LAG_CHECK_INTERVAL).await;
        let answer = timeout(LAG_CHECK_TIMEOUT, cluster.get_condition(GetConditionRequest::default())).await;
        is_paused.send_replace(matches!(answer, Ok(Ok(condition)) if !condition.slow_voter.is_empty()));
    }
}

async fn run_batcher(cluster: &Cluster, mut queue: mpsc::Receiver<QueuedWrite>, is_paused: &watch::Receiver<bool>) {
    let (mut waiting, mut calls, mut pace) = (VecDeque::new(), FuturesUnordered::new(), BatchSizer::new());
    loop {
        let mut arrived = Vec::new();
        tokio::select! {
            count = queue.recv_many(&mut arrived, BATCH_WRITES_MAX), if waiting.len() < BATCH_WRITES_MAX => {
                if count == 0 {
                    return;
                }
                waiting.extend(arrived);
            }
            Some(sent) = calls.next() => match sent {
                Ok(Some(batch)) => pace.adjust(&batch, calls.len(), Instant::now()),
                // The cluster has not responded for a write's whole lifetime. The queued writes would only wait as long again.
                Err(Error::Unavailable(last) | Error::Unknown { last, .. }) => {
                    reply_to_all(waiting.drain(..).map(|(_, reply)| reply), &Some(Err(Error::Unavailable(last))));
                }
                Ok(None) | Err(_) => {}
            },
        }
        waiting.retain(|(_, reply)| !reply.is_closed());
        while calls.len() < pace.calls_max(Instant::now()) && !waiting.is_empty() {
            let (count, bytes) = count_writes_that_fit(&waiting, pace.bytes_max);
            let batch = waiting.drain(..count).collect();
            let mut is_paused = is_paused.clone();
            calls.push(async move {
                drop(is_paused.wait_for(|is_paused| !is_paused).await.map(drop));
                send_batch(cluster, batch, bytes).await
            });
        }
    }
}

/// Returns how many of the first writes fit into a batch, and their total bytes. The first write always fits.
fn count_writes_that_fit(waiting: &VecDeque<QueuedWrite>, bytes_max: usize) -> (usize, usize) {
    let sums = waiting.iter().take(BATCH_WRITES_MAX).scan(0, |sum, (write, _)| {
        *sum += write.encoded_len() + BATCH_WRITE_OVERHEAD_BYTES;
        Some(*sum)
    });
    (1..).zip(sums).take_while(|(count, sum)| *count == 1 || *sum <= bytes_max).last().unwrap_or_default()
}

/// Sends a batch. Returns `None` if the cluster stored none of its writes.
async fn send_batch(cluster: &Cluster, batch: Vec<QueuedWrite>, bytes: usize) -> Result<Option<BatchResult>, Error> {
    let (writes, replies): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|(write, reply)| (BatchWrite { write: Some(write) }, reply)).unzip();
    let began = Instant::now();
    match cluster.write_batch(WriteBatchRequest { header: None, mode: BatchMode::Each.into(), writes }).await {
        Ok(answers) => {
            let index = answers.iter().flatten().map(|written| written.index).max();
            for (reply, answer) in replies.into_iter().zip(answers) {
                let is_own = !answer.as_ref().is_err_and(|error| error.code() == Some(code::BATCH_BROKEN));
                drop(reply.send(is_own.then_some(answer)));
            }
            Ok(index.map(|index| BatchResult { bytes, latency: began.elapsed(), index }))
        }
        Err(Error::Invalid(_)) => {
            reply_to_all(replies, &None);
            Ok(None)
        }
        Err(error) => {
            reply_to_all(replies, &Some(Err(error.clone())));
            Err(error)
        }
    }
}

/// Sends `answer` to every waiter. Waiters that have gone are ignored.
fn reply_to_all(replies: impl IntoIterator<Item = oneshot::Sender<BatchReply>>, answer: &BatchReply) {
    replies.into_iter().for_each(|reply| drop(reply.send(answer.clone())));
}
