//! Plans and applies a restore that undoes changes. If the connection is lost, the restore continues at another node, whose plan
//! leaves out the items that are already done.

use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::history_service_client::HistoryServiceClient;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use std::time::{Duration, Instant};
use tonic::transport::Channel;
use tonic::{Code, Status, Streaming};

/// The stream fails after this much silence. A node compares everything that changed before it responds.
const SILENCE_MAX: Duration = Duration::from_secs(120);

/// The items that a restore would change, or that it has left undone.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct RestorePlan {
    /// The items, in the order in which the node sent them.
    pub items: Vec<v1::RestoreItem>,
    /// The counts over all items.
    pub summary: v1::RestoreSummary,
}

fn client(channel: Channel) -> HistoryServiceClient<Channel> {
    HistoryServiceClient::new(channel)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// The next message; `None` at the end.
async fn next_message<T>(stream: &mut Streaming<T>) -> Result<Option<T>, Status> {
    let silent = |_| localized_status(Code::DeadlineExceeded, Phrase("client-node-stopped-sending"));
    tokio::time::timeout(SILENCE_MAX, stream.message()).await.map_err(silent)?
}

/// A plan without a summary comes from a stream that ended early.
fn is_plan_complete(plan: &RestorePlan) -> bool {
    !plan.summary.plan_digest.is_empty()
}

impl Cluster {
    /// Returns the plan of a restore without applying it. Names that the plan shows are audited.
    ///
    /// # Errors
    /// No node answers, or the scope or the time cannot be used.
    pub fn plan_restore(&self, request: v1::PlanRestoreRequest) -> BoxFuture<'_, Result<RestorePlan, Error>> {
        Box::pin(async move {
            use v1::plan_restore_response::Part;
            let until = Instant::now() + self.policy().read_deadline;
            loop {
                let stream = self.read(|channel, _| {
                    // No deadline: it would end the stream.
                    let message = self.request(request.clone());
                    async move { client(channel).plan_restore(message).await }
                });
                let mut stream = stream.await?;
                let mut plan = RestorePlan::default();
                let broken = loop {
                    match next_message(&mut stream).await {
                        Ok(Some(message)) => match message.part {
                            Some(Part::Item(item)) => plan.items.push(item),
                            Some(Part::Summary(summary)) => plan.summary = summary,
                            None => {}
                        },
                        Ok(None) => break localized_status(Code::DataLoss, Phrase("client-stream-ended-early")),
                        Err(status) => break status,
                    }
                };
                if is_plan_complete(&plan) {
                    return Ok(plan);
                }
                self.fail_over_after_broken_stream(&broken, until).await?;
            }
        })
    }

    /// Applies a restore, reports progress to `on_done`, and returns the items left undone. Retries keep the same `restore_id`.
    ///
    /// # Errors
    /// As [`Cluster::plan_restore`], or `plan_digest` no longer matches the plan (PLT-2654). Reported items stay restored.
    pub async fn apply_restore(
        &self,
        mut request: v1::ApplyRestoreRequest,
        mut on_done: impl FnMut(&v1::apply_restore_response::Done),
    ) -> Result<RestorePlan, Error> {
        use v1::apply_restore_response::Part;
        let mut until = Instant::now() + self.policy().read_deadline;
        loop {
            let stream = self.read(|channel, _| {
                let message = self.request(request.clone());
                async move { client(channel).apply_restore(message).await }
            });
            let mut stream = stream.await?;
            let mut left = RestorePlan::default();
            let broken = loop {
                match next_message(&mut stream).await {
                    Ok(Some(message)) => match message.part {
                        Some(Part::Done(done)) => {
                            on_done(&done);
                            // The approved plan is partly applied, so the remaining plan has another digest.
                            request.plan_digest.clear();
                            until = Instant::now() + self.policy().read_deadline;
                        }
                        Some(Part::Left(item)) => left.items.push(item),
                        Some(Part::Summary(summary)) => left.summary = summary,
                        None => {}
                    },
                    Ok(None) => break localized_status(Code::DataLoss, Phrase("client-stream-ended-early")),
                    Err(status) => break status,
                }
            };
            if is_plan_complete(&left) {
                return Ok(left);
            }
            self.fail_over_after_broken_stream(&broken, until).await?;
        }
    }

    /// Fails over after a broken stream, unless a retry is useless or the deadline has passed.
    async fn fail_over_after_broken_stream(&self, broken: &Status, until: Instant) -> Result<(), Error> {
        let at = self.current_endpoint();
        // `Aborted` means that the plan has changed.
        if Error::is_final_code(broken.code()) || broken.code() == Code::Aborted || Instant::now() >= until {
            return Err(Error::from_stream_status(broken, self.endpoint(at).address()));
        }
        self.fail_over(at);
        tokio::time::sleep(self.policy().pause_max).await;
        Ok(())
    }
}
