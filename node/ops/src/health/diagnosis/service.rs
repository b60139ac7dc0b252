//! The services behind `plantao health`, `doctor` and `events`. Every caller that the admin plane admits may use them.

use super::convert::{self, node_role};
use super::events::EventRing;
use crate::health::findings::Findings;
use crate::signals::finding::Finding;
use crate::telemetry::RequestCounts;
use plantao_messages::claims::Claim;
use plantao_net::time::millis;
use plantao_node_base::work;
use plantao_node_raft::consensus::RaftRole;
use plantao_proto::admin::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

/// The number of clients that may watch events at once.
const WATCHERS_MAX: usize = 16;
/// The number of events queued for a slow client.
const QUEUED_EVENTS_MAX: usize = 64;
/// An idle stream sends its client a message at this interval.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);

type EventSender = mpsc::Sender<Result<v1::WatchEventsResponse, Status>>;

/// The components that the health services use.
pub struct HealthParts {
    pub findings: Findings,
    /// This node's events.
    pub ring: EventRing,
    /// The request counts of the public plane and of the admin plane.
    pub request_counts: (Arc<RequestCounts>, Arc<RequestCounts>),
    /// Ends the open event streams.
    pub stopping: CancellationToken,
}

/// The services of one node. Cheap to clone.
#[derive(Clone)]
pub struct HealthServices {
    parts: Arc<HealthParts>,
    watchers: Arc<Semaphore>,
}

impl HealthServices {
    pub fn new(parts: HealthParts) -> Self {
        let watchers = Arc::new(Semaphore::new(WATCHERS_MAX));
        Self { parts: Arc::new(parts), watchers }
    }

    fn now_ms(&self) -> i64 {
        self.parts.findings.parts.requests.clock().now().millis()
    }

    fn event_source(&self) -> v1::EventsOf {
        v1::EventsOf {
            node_id: self.parts.findings.parts.components.node.node.get(),
            node_name: self.parts.findings.parts.components.node.name.clone(),
            started_ms: self.parts.ring.started_ms(),
            first_sequence: self.parts.ring.oldest_sequence(),
        }
    }

    async fn stream_events(self, request: v1::WatchEventsRequest, answers: EventSender, _permit: OwnedSemaphorePermit) {
        let ring = &self.parts.ring;
        let mut last = ring.watch_sequence();
        let same = request.started_ms == 0 || request.started_ms == ring.started_ms();
        let mut sent_until = if same { request.after_sequence } else { 0 };
        let hello = || Ok(v1::WatchEventsResponse { of: Some(self.event_source()), event: None });
        if answers.send(hello()).await.is_err() {
            return;
        }
        loop {
            last.mark_unchanged();
            loop {
                let page = ring.events_after(sent_until, QUEUED_EVENTS_MAX);
                let Some(newest) = page.last() else { break };
                sent_until = newest.sequence;
                for stored in &page {
                    let event = v1::WatchEventsResponse { of: None, event: Some(convert::event_to_wire(stored)) };
                    if answers.send(Ok(event)).await.is_err() {
                        return;
                    }
                }
            }
            if !request.follow {
                return;
            }
            tokio::select! {
                () = answers.closed() => return,
                () = self.parts.stopping.cancelled() => return,
                changed = last.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(KEEPALIVE_INTERVAL) => if answers.send(hello()).await.is_err() { return },
            }
        }
    }
}

impl rpc::admin::HealthService for HealthServices {
    type WatchEventsStream = ReceiverStream<Result<v1::WatchEventsResponse, Status>>;

    async fn get_health(&self, _: call::GetHealth) -> Reply<v1::GetHealthResponse> {
        let findings = &self.parts.findings;
        let status = self.parts.findings.parts.requests.consensus().status();
        let voter = status.member(status.node).is_some_and(|member| member.voter);
        let report = findings.report()?;
        let mut faults = Vec::from_iter(findings.unaccepted_faults(&report).into_iter().map(Finding::to_wire));
        faults.retain(|one| one.claim == Claim::Saves.name() && (one.node_id == status.node || one.stops_work()));
        let faults = v1::Warning::without_symptoms(&faults);
        let (public, admin) = &self.parts.request_counts;
        Ok(v1::GetHealthResponse {
            node_id: status.node,
            node_name: self.parts.findings.parts.components.node.name.clone(),
            healthy: faults.is_empty(),
            faults,
            role: node_role(status.role == RaftRole::Leader, voter, status.leader.is_some()).into(),
            term: status.term,
            leader_id: status.leader.unwrap_or(0),
            applied_index: status.applied_index,
            now_ms: self.now_ms(),
            public_requests_total: public.total(),
            public_failures_total: public.failures(),
            admin_requests_total: admin.total(),
        })
    }

    async fn diagnose(&self, _: call::Diagnose) -> Reply<v1::DiagnoseResponse> {
        let parts = &self.parts.findings.parts;
        let started_at = Instant::now();
        let accepts_old_trials = false;
        parts.survey.refresh(accepts_old_trials).await;
        let report = self.parts.findings.report()?;
        let staff = parts.components.gateway.check_failover()?;
        Ok(v1::DiagnoseResponse {
            node_id: parts.components.node.node.get(),
            node_name: parts.components.node.name.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            now_ms: self.now_ms(),
            checks: report.doctor_checks(parts.components.node.node.get(), &staff),
            took_ms: millis(started_at.elapsed()),
        })
    }

    async fn watch_events(&self, request: call::WatchEvents) -> Reply<Self::WatchEventsStream> {
        let permit = Arc::clone(&self.watchers)
            .try_acquire_owned()
            .map_err(|_| localized_status(Code::ResourceExhausted, Phrase("service-too-many-follow-events")))?;
        let (sender, answers) = mpsc::channel(QUEUED_EVENTS_MAX);
        work::spawn(self.clone().stream_events(request.into_inner(), sender, permit));
        Ok(ReceiverStream::new(answers))
    }
}
