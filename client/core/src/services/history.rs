//! Undo: what a restore would do, and doing it. A restore whose connection is lost goes on at another node: what was done is no
//! item of the next plan.

use crate::connect::Cluster;
use crate::error::Error;
use crate::transport::MESSAGE_BYTES_MAX;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use plantao_proto::public::v1::history_service_client::HistoryServiceClient;
use std::time::{Duration, Instant};
use tonic::transport::Channel;
use tonic::{Code, Status, Streaming};

/// How long a node may say nothing: it compares everything that changed before it answers.
const SILENCE_MAX: Duration = Duration::from_secs(120);

/// What a restore would do, or has left.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct RestorePlan {
    /// In the node's order.
    pub items: Vec<v1::RestoreItem>,
    /// All of them counted.
    pub summary: v1::RestoreSummary,
}

fn client(channel: Channel) -> HistoryServiceClient<Channel> {
    HistoryServiceClient::new(channel)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// The next message; `None` at the end.
async fn next<T>(stream: &mut Streaming<T>) -> Result<Option<T>, Status> {
    let silent = |_| Status::deadline_exceeded("the node stopped sending");
    tokio::time::timeout(SILENCE_MAX, stream.message()).await.map_err(silent)?
}

/// Without a summary the stream ended early.
fn is_whole(plan: &RestorePlan) -> bool {
    !plan.summary.plan_digest.is_empty()
}

impl Cluster {
    /// What a restore would do. Nothing is written; names that are shown are audited.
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
                    match next(&mut stream).await {
                        Ok(Some(message)) => match message.part {
                            Some(Part::Item(item)) => plan.items.push(item),
                            Some(Part::Summary(summary)) => plan.summary = summary,
                            None => {}
                        },
                        Ok(None) => break Status::data_loss("the stream ended early"),
                        Err(status) => break status,
                    }
                };
                if is_whole(&plan) {
                    return Ok(plan);
                }
                self.go_on_after(&broken, until).await?;
            }
        })
    }

    /// Restores, tells what came back as it does, and gives what is left. `request` keeps its `restore_id` over all tries.
    ///
    /// # Errors
    /// As [`Cluster::plan_restore`]; or `plan_digest` is not that of the plan any more (PLT-2654). What was told is done.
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
                match next(&mut stream).await {
                    Ok(Some(message)) => match message.part {
                        Some(Part::Done(done)) => {
                            on_done(&done);
                            // The plan that the caller saw has begun: what is left of it is another one.
                            request.plan_digest.clear();
                            until = Instant::now() + self.policy().read_deadline;
                        }
                        Some(Part::Left(item)) => left.items.push(item),
                        Some(Part::Summary(summary)) => left.summary = summary,
                        None => {}
                    },
                    Ok(None) => break Status::data_loss("the stream ended early"),
                    Err(status) => break status,
                }
            };
            if is_whole(&left) {
                return Ok(left);
            }
            self.go_on_after(&broken, until).await?;
        }
    }

    /// Leaves a node whose stream broke, unless another try cannot help or comes too late.
    async fn go_on_after(&self, broken: &Status, until: Instant) -> Result<(), Error> {
        let at = self.current();
        // Aborted: the plan is another one.
        if Error::is_final(broken.code()) || broken.code() == Code::Aborted || Instant::now() >= until {
            return Err(Error::of_stream(broken, self.endpoint(at).address()));
        }
        self.leave(at);
        tokio::time::sleep(self.policy().pause_max).await;
        Ok(())
    }
}
