//! Asks every member what it finds wrong, and answers that question for this node.

use crate::links;
use crate::processes::Processes;
use futures_util::future::join_all;
use plantao_node_raft::consensus::{Affiliation, Consensus, Link, MemberStatus};
use plantao_node_raft::peer::{Caller, Gate};
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_proto::admin::v1::health_service_server::HealthService;
use plantao_proto::admin::v1::{Check, CheckVerdict, DiagnoseRequest, Warning, WatchEventsResponse};
use plantao_proto::peer::v1::finding_service_client::FindingServiceClient;
use plantao_proto::peer::v1::{GetFindingsRequest, GetFindingsResponse, finding_service_server::FindingService};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

/// The checks write to a disk that may hang.
const CHECKS_TIME_MAX: Duration = Duration::from_secs(5);
const ANSWER_TIME_MAX: Duration = Duration::from_secs(9);

type Health = dyn HealthService<WatchEventsStream = ReceiverStream<Result<WatchEventsResponse, Status>>>;

#[derive(Clone)]
pub struct Findings {
    pub consensus: Consensus,
    pub us: Affiliation,
    pub gate: Gate,
    pub channels: PeerChannels,
    pub warnings: Arc<dyn Fn() -> Vec<Warning> + Send + Sync>,
    pub health: Arc<Health>,
    pub processes: Processes,
}

/// What one member said.
pub(super) struct Heard {
    pub(super) node: u64,
    pub(super) name: String,
    pub(super) is_unit: bool,
    pub(super) is_voter: bool,
    pub(super) answer: Answer,
}

pub(super) enum Answer {
    Given(GetFindingsResponse),
    /// It runs, but it is starting, older, or behind a cut link.
    Missing,
    Silent,
}

impl Heard {
    pub(super) const fn found(&self) -> Option<&GetFindingsResponse> {
        if let Answer::Given(found) = &self.answer { Some(found) } else { None }
    }

    pub(super) const fn has_answered(&self) -> bool {
        self.found().is_some()
    }
}

/// `doctor` takes that for good, and it is a change of the root that is not finished.
pub(super) fn has_several_roots(check: &Check) -> bool {
    (check.id.as_str(), check.case.as_str()) == ("D08", "ok") && check.values.first().is_some_and(|count| count != "1")
}

impl Findings {
    pub(super) async fn of_all(&self) -> Vec<Heard> {
        join_all(self.consensus.status().members.into_iter().map(|member| self.hear(member))).await
    }

    async fn hear(&self, MemberStatus { id, member, voter, .. }: MemberStatus) -> Heard {
        let answer = match id {
            _ if id == self.consensus.node() => Answer::Given(self.own().await),
            _ if self.is_silent(id) => Answer::Silent,
            _ => match timeout(ANSWER_TIME_MAX, self.ask(id, &member.peer_address)).await {
                Ok(Ok(found)) => Answer::Given(found),
                _ if self.is_silent(id) => Answer::Silent,
                _ => Answer::Missing,
            },
        };
        Heard { node: id, name: member.name, is_unit: member.keyed, is_voter: voter, answer }
    }

    fn is_silent(&self, node: u64) -> bool {
        let is_dead =
            |link: &Link| (link.from, link.to) == (self.consensus.node(), node) && !link.reachable && !link.cut;
        links::known(&self.consensus, &self.consensus.status()).iter().any(is_dead)
    }

    async fn ask(&self, node: u64, address: &str) -> anyhow::Result<GetFindingsResponse> {
        let mut client = FindingServiceClient::new(self.channels.channel(node, address, Lane::Forward)?);
        Ok(client.get_findings(GetFindingsRequest { header: Some(self.us.header(node)) }).await?.into_inner())
    }

    async fn own(&self) -> GetFindingsResponse {
        let looking = async {
            let checks = self.health.diagnose(Request::new(DiagnoseRequest {})).await.ok()?.into_inner().checks;
            Some((checks, self.processes.all(0).await.iter().any(|process| process.answers && process.outdated)))
        };
        let looked = timeout(CHECKS_TIME_MAX, looking).await.ok().flatten();
        let (unchecked, (mut checks, outdated)) = (looked.is_none(), looked.unwrap_or_default());
        checks.retain(|check| {
            matches!(check.verdict(), CheckVerdict::Attention | CheckVerdict::Bad) || has_several_roots(check)
        });
        GetFindingsResponse {
            leads: self.consensus.leads(),
            warnings: (self.warnings)(),
            format_level_max: self.consensus.levels().newest(),
            checks,
            unchecked,
            outdated,
        }
    }
}

#[tonic::async_trait]
impl FindingService for Findings {
    async fn get_findings(
        &self,
        request: Request<GetFindingsRequest>,
    ) -> Result<Response<GetFindingsResponse>, Status> {
        self.gate.admit(Caller::of(&request)?, request.get_ref().header.as_ref())?;
        Ok(Response::new(self.own().await))
    }
}
