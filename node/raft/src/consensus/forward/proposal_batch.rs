//! Batches the proposals that this node forwards to another one. Proposals that arrive while enough calls are in flight
//! share the next call. `forward` chooses the target and handles lost calls.
//!
//! ```text
//! proposals ─► queue ─► call: all that wait, up to BATCH_PROPOSALS_MAX ─► an answer for each
//! ```
//! One call per proposal would cost both nodes more than the proposal itself. A proposal that finds fewer than
//! [`CALLS_MAX`] calls in flight is sent at once, so a lone proposal never waits.

use std::panic::AssertUnwindSafe;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::FuturesUnordered;
use tokio::sync::{mpsc, oneshot};
use tokio::task::AbortHandle;

use crate::consensus::adapter::types::{ApplyResponse, ProposeError};
use plantao_node_base::work;

/// Limit on the proposals in one call. At up to 64 KiB each, they fill half of the largest message.
pub const BATCH_PROPOSALS_MAX: usize = 32;
/// Limit on calls in flight. Fewer would delay proposals that the log has capacity for; more would make the batches smaller.
const CALLS_MAX: usize = 4;
/// Proposals that may wait for a call.
const WAITING_MAX: usize = 4096;

/// The call ended without a response. `may_have_arrived` is set if the other node may have accepted its proposals.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NoResponse {
    pub(super) may_have_arrived: bool,
}

pub(crate) type ProposalResult = Result<ApplyResponse, ProposeError>;
/// One answer for each proposal of a call, in order.
pub(crate) type BatchResult = Result<Vec<ProposalResult>, NoResponse>;

struct QueuedProposal {
    envelope: Bytes,
    reply: oneshot::Sender<Result<ProposalResult, NoResponse>>,
}

/// Handle of the task that sends batches of proposals to one node.
pub(super) struct ProposalBatcher {
    queue: mpsc::Sender<QueuedProposal>,
    task: AbortHandle,
}

impl ProposalBatcher {
    /// Starts the task that sends batches with `call`, which must have its own timeout. Must be called on a Tokio runtime.
    pub(crate) fn start(call: impl Fn(Vec<Bytes>) -> BoxFuture<'static, BatchResult> + Send + 'static) -> Self {
        let (queue, queued) = mpsc::channel(WAITING_MAX);
        let task = work::spawn(send_batches(call, queued)).abort_handle();
        Self { queue, task }
    }

    /// Queues a proposal. If the future is dropped, a queued proposal is not sent, but a proposal in flight may still be
    /// accepted.
    pub(crate) async fn propose(&self, envelope: Bytes) -> Result<ProposalResult, NoResponse> {
        let (reply, answer) = oneshot::channel();
        match self.queue.try_send(QueuedProposal { envelope, reply }) {
            Ok(()) => answer.await.unwrap_or(Err(NoResponse { may_have_arrived: true })),
            Err(mpsc::error::TrySendError::Full(_)) => Ok(Err(ProposeError::Busy)),
            Err(mpsc::error::TrySendError::Closed(_)) => Err(NoResponse { may_have_arrived: false }),
        }
    }
}

impl Drop for ProposalBatcher {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn send_batches(
    call: impl Fn(Vec<Bytes>) -> BoxFuture<'static, BatchResult>,
    mut queued: mpsc::Receiver<QueuedProposal>,
) {
    let mut calls = FuturesUnordered::new();
    loop {
        let mut group = Vec::new();
        tokio::select! {
            count = queued.recv_many(&mut group, BATCH_PROPOSALS_MAX), if calls.len() < CALLS_MAX => {
                if count == 0 {
                    return;
                }
                // A proposer that stopped waiting is already trying another route.
                group.retain(|proposal| !proposal.reply.is_closed());
                if group.is_empty() {
                    continue;
                }
                let (envelopes, replies): (Vec<_>, Vec<_>) =
                    group.into_iter().map(|proposal| (proposal.envelope, proposal.reply)).unzip();
                let batch_call = call(envelopes);
                // A panic fails only this call's proposals; the task survives for later ones.
                let batch_call = AssertUnwindSafe(batch_call).catch_unwind();
                calls.push(async move { deliver_results(batch_call.await.unwrap_or(Err(NoResponse { may_have_arrived: true })), replies) });
            }
            Some(()) = calls.next() => {}
        }
    }
}

fn deliver_results(answers: BatchResult, replies: Vec<oneshot::Sender<Result<ProposalResult, NoResponse>>>) {
    // If the numbers of answers and proposals differ, the outcome of every proposal is unknown.
    let answers = answers.and_then(|answers| {
        if answers.len() == replies.len() { Ok(answers) } else { Err(NoResponse { may_have_arrived: true }) }
    });
    // A proposer that went away needs no answer.
    match answers {
        Ok(answers) => {
            for (reply, answer) in replies.into_iter().zip(answers) {
                let _ = reply.send(Ok(answer));
            }
        }
        Err(no_response) => {
            for reply in replies {
                let _ = reply.send(Err(no_response));
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::{Arc, Mutex};
    use tokio::sync::Semaphore;

    type Groups = Arc<Mutex<Vec<Vec<Bytes>>>>;

    /// A fake node that echoes each proposal's bytes. Each call consumes one permit.
    fn echo_batcher(gate: &Arc<Semaphore>) -> (Arc<ProposalBatcher>, Groups) {
        let groups = Groups::default();
        let (seen, gate) = (Arc::clone(&groups), Arc::clone(gate));
        let batcher = ProposalBatcher::start(move |envelopes| {
            seen.lock().unwrap().push(envelopes.clone());
            let gate = Arc::clone(&gate);
            Box::pin(async move {
                gate.acquire().await.unwrap().forget();
                Ok(envelopes
                    .into_iter()
                    .map(|outcome| Ok(ApplyResponse { outcome, index: 7, committed: None }))
                    .collect())
            })
        });
        (Arc::new(batcher), groups)
    }

    fn number(number: usize) -> Bytes {
        Bytes::copy_from_slice(&number.to_be_bytes())
    }

    #[tokio::test]
    async fn queued_proposals_share_a_call_and_each_gets_its_own_answer() {
        let gate = Arc::new(Semaphore::new(0));
        let (batcher, groups) = echo_batcher(&gate);
        let propose = |nth: usize| {
            let batcher = Arc::clone(&batcher);
            tokio::spawn(async move { batcher.propose(number(nth)).await })
        };
        let mut proposals = Vec::new();
        // Start the maximum number of calls, with one proposal each.
        for nth in 0..CALLS_MAX {
            proposals.push(propose(nth));
            while groups.lock().unwrap().len() <= nth {
                tokio::task::yield_now().await;
            }
        }
        let late = BATCH_PROPOSALS_MAX + 8;
        proposals.extend((CALLS_MAX..CALLS_MAX + late).map(propose));
        while batcher.queue.capacity() > WAITING_MAX - late {
            tokio::task::yield_now().await;
        }
        assert_eq!(groups.lock().unwrap().len(), CALLS_MAX, "no further call starts");
        gate.add_permits(CALLS_MAX + 2);
        for (nth, proposal) in proposals.into_iter().enumerate() {
            let answer = proposal.await.unwrap().unwrap().unwrap();
            assert_eq!((answer.outcome, answer.index), (number(nth), 7));
        }
        let sizes: Vec<_> = groups.lock().unwrap().iter().skip(CALLS_MAX).map(Vec::len).collect();
        assert_eq!(sizes, [BATCH_PROPOSALS_MAX, 8]);
    }

    // A proposal that is cancelled in the queue must not be sent, because the proposer has already tried another route.
    #[tokio::test]
    async fn cancelled_proposal_is_not_sent() {
        let gate = Arc::new(Semaphore::new(0));
        let (batcher, groups) = echo_batcher(&gate);
        let propose = |nth: usize| {
            let batcher = Arc::clone(&batcher);
            tokio::spawn(async move { batcher.propose(number(nth)).await })
        };
        let mut first = Vec::new();
        for nth in 0..CALLS_MAX {
            first.push(propose(nth));
            while groups.lock().unwrap().len() <= nth {
                tokio::task::yield_now().await;
            }
        }
        let given_up = propose(100);
        while batcher.queue.capacity() == WAITING_MAX {
            tokio::task::yield_now().await;
        }
        given_up.abort();
        assert!(given_up.await.unwrap_err().is_cancelled());
        let waited_for = propose(101);
        while batcher.queue.capacity() > WAITING_MAX - 2 {
            tokio::task::yield_now().await;
        }
        gate.add_permits(CALLS_MAX + 2);
        assert!(waited_for.await.unwrap().unwrap().is_ok());
        assert_eq!(groups.lock().unwrap().last().unwrap(), &[number(101)]);
    }

    // A lost call, or a response with the wrong number of answers, fails every proposal of the batch.
    #[tokio::test]
    async fn failed_or_incomplete_call_fails_every_proposal_in_the_batch() {
        for (answers, may_have_arrived) in
            [(Ok(Vec::new()), true), (Err(NoResponse { may_have_arrived: false }), false)]
        {
            let batcher = ProposalBatcher::start(move |_| {
                let answers: BatchResult = answers.clone();
                Box::pin(async move { answers })
            });
            assert_eq!(batcher.propose(number(1)).await, Err(NoResponse { may_have_arrived }));
        }
    }

    #[tokio::test]
    async fn panic_in_one_call_does_not_stop_later_calls() {
        let batcher = ProposalBatcher::start(|envelopes: Vec<Bytes>| {
            Box::pin(async move {
                assert_ne!(envelopes, [number(1)], "as the test wants");
                Err(NoResponse { may_have_arrived: false })
            })
        });
        assert_eq!(batcher.propose(number(1)).await, Err(NoResponse { may_have_arrived: true }));
        assert_eq!(batcher.propose(number(2)).await, Err(NoResponse { may_have_arrived: false }));
    }
}
