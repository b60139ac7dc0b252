//! Tells a node that has stopped from a node that is only slow with one request, which still answers health checks.
//!
//! ```text
//! a check on the call's connection is missed ─┬► a call: `attempts` also sends the request to the other endpoints
//!                                             └► a stream: another node answers a spare connection, and this one does not ─► leave
//! ```
//! A stream needs the second step because it gives its node up, and because its own bytes delay the check on a slow link.

use crate::connect::Cluster;
use futures_util::stream::{FuturesUnordered, StreamExt};
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use std::error::Error;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tonic::transport::Channel;
use tonic::{Code, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// The step stops doubling here, where the timeouts of the calls end a wait sooner.
const STEP_MAX: Duration = Duration::from_secs(30);

/// Watches the node that a call or a stream waits for.
pub(crate) struct Watchdog {
    /// The time before each health check.
    pause: Duration,
    /// A health check gets two steps.
    step: Duration,
}

impl Watchdog {
    /// Creates a watchdog that notices silence after a fifth of the client's attempt timeout.
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let step = cluster.policy().attempt_timeout / 15;
        Self { pause: step, step }
    }

    /// Creates a watchdog that checks less often, for a stream that is idle all day.
    pub(crate) fn for_idle_stream(cluster: &Cluster) -> Self {
        let usual = Self::new(cluster);
        Self { pause: usual.pause * 3, ..usual }
    }

    /// Completes when the node at `at` misses a health check. A client with one endpoint has no other node to try, so it never checks.
    pub(crate) async fn wait_until_unresponsive(&self, cluster: &Cluster, endpoint_index: usize) {
        if cluster.endpoint_count() == 1 {
            return std::future::pending().await;
        }
        loop {
            sleep(self.pause).await;
            if timeout(
                self.step * 2,
                answers_health_check(cluster.endpoint(endpoint_index).channel(cluster.connection_index())),
            )
            .await
            .is_err()
            {
                return;
            }
        }
    }

    /// Waits for `work`, or fails as soon as the node at `at` is silent while another node answers. Each such failure doubles the
    /// patience, so that a transfer over a bad link still ends.
    pub(crate) async fn run_unless_node_silent<T>(
        &mut self,
        cluster: &Cluster,
        endpoint_index: usize,
        work: impl Future<Output = T>,
    ) -> Result<T, Status> {
        let silence = async {
            loop {
                self.wait_until_unresponsive(cluster, endpoint_index).await;
                if Box::pin(self.is_only_silent_node(cluster, endpoint_index)).await {
                    return;
                }
            }
        };
        tokio::select! {
            biased;
            done = work => return Ok(done),
            () = silence => {}
        }
        self.step = (self.step * 2).min(STEP_MAX);
        Err(localized_status(Code::DeadlineExceeded, Phrase("service-no-answer-in-time")))
    }

    /// Checks all nodes at once. The node at `at` gets one step more than twice the time of the first other answer, so a slow
    /// link of this client, which delays all answers, counts against no node.
    async fn is_only_silent_node(&self, cluster: &Cluster, endpoint_index: usize) -> bool {
        // The first try may only find the handshake that an earlier check has left unfinished.
        let check = |endpoint_index| {
            let spare = cluster.endpoint(endpoint_index).health_channel();
            async move { answers_health_check(spare.clone()).await || answers_health_check(spare).await }
        };
        let started_at = Instant::now();
        let mut others = FuturesUnordered::from_iter(cluster.other_endpoints(endpoint_index).map(check));
        let another_answers = async {
            while let Some(has_answered) = others.next().await {
                if has_answered {
                    sleep(started_at.elapsed() + self.step).await;
                    return true;
                }
            }
            false
        };
        tokio::select! {
            biased;
            true = check(endpoint_index) => false,
            has_answered = another_answers => has_answered,
        }
    }
}

/// Whether a node answers a health check. A refusal is an answer too; only a failed connection gives a status with a source.
async fn answers_health_check(channel: Channel) -> bool {
    let mut health = HealthClient::new(channel);
    Box::pin(health.check(HealthCheckRequest::default())).await.err().is_none_or(|status| status.source().is_none())
}
