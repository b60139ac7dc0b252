//! Asks every member what it finds wrong, and answers that question for this node.

use crate::monitoring::claims::Claims;
use crate::monitoring::links;
use crate::processes::Processes;
use futures_util::future::join_all;
use plantao_node_raft::consensus::{Affiliation, Consensus, Link, MemberStatus};
use plantao_node_raft::peer::{Caller, Gate};
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_proto::admin::v1::health_service_server::HealthService;
use plantao_proto::admin::v1::{Check, CheckVerdict, DiagnoseRequest, Warning, WatchEventsResponse};
use plantao_proto::peer::v1::{GetFindingsRequest, GetFindingsResponse};
use plantao_proto::rpc;
use plantao_text::warnings::Kind;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

/// The checks write to a disk that may hang.
const CHECKS_TIME_MAX: Duration = Duration::from_secs(5);
const ANSWER_TIME_MAX: Duration = Duration::from_secs(9);
/// A unit behind NAT calls its relay again after at most 16 s.
const RECONNECTS_WITHIN: Duration = Duration::from_secs(20);

type Health = dyn HealthService<WatchEventsStream = ReceiverStream<Result<WatchEventsResponse, Status>>>;

#[derive(Clone)]
pub struct Findings {
    pub consensus: Consensus,
    pub us: Affiliation,
    pub gate: Gate,
    pub channels: PeerChannels,
    pub warnings: Arc<dyn Fn() -> Vec<Warning> + Send + Sync>,
    pub health: Arc<Health>,
    pub claims: Claims,
    pub processes: Processes,
    pub started: Instant,
}

/// What one member said.
pub(crate) struct Heard {
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) is_unit: bool,
    pub(crate) is_voter: bool,
    pub(crate) answer: Answer,
}

pub(crate) enum Answer {
    Given(GetFindingsResponse),
    /// It runs, but it is starting or behind a cut link.
    Missing,
    /// It has had no time to find a relay that has just started.
    Awaited,
    Silent,
}

impl Heard {
    pub(super) const fn found(&self) -> Option<&GetFindingsResponse> {
        if let Answer::Given(found) = &self.answer { Some(found) } else { None }
    }

    pub(crate) fn warns(&self, kind: &Kind) -> bool {
        self.found().is_some_and(|found| found.warnings.iter().any(|it| it.code == kind.code))
    }

    pub(super) const fn has_answered(&self) -> bool {
        self.found().is_some()
    }
}

/// `doctor` takes that for good, and it is a change of the root that is not finished.
pub(super) fn has_several_roots(check: &Check) -> bool {
    (check.id.as_str(), check.case.as_str()) == ("D08", "ok") && check.values.first().is_some_and(|count| count != "1")
}

/// Whether the silence reaches back to a recent start of this node, or to the recent return of another one. Either may be the
/// relay that the silent node needs.
fn is_reconnecting(silent: &Link, own: &[Link], uptime: Duration) -> bool {
    /// A call takes this long to fail.
    const NOTICED_WITHIN: Duration = Duration::from_secs(5);
    let mut starts = own.iter().filter(|link| link.reachable).map(|link| link.lasting).chain([uptime]);
    !silent.reachable && starts.any(|ago| ago < RECONNECTS_WITHIN && ago <= silent.lasting + NOTICED_WITHIN)
}

impl Findings {
    pub(super) async fn of_all(&self) -> Vec<Heard> {
        join_all(self.consensus.status().members.into_iter().map(|member| self.hear(member))).await
    }

    async fn hear(&self, MemberStatus { id, member, voter, .. }: MemberStatus) -> Heard {
        let answer = match self.silence(id) {
            _ if id == self.consensus.node() => Answer::Given(self.own().await),
            Some(silence) => silence,
            None => match timeout(ANSWER_TIME_MAX, self.ask(id, &member.peer_address)).await {
                Ok(Ok(found)) => Answer::Given(found),
                _ => self.silence(id).unwrap_or(Answer::Missing),
            },
        };
        Heard { node: id, name: member.name, is_unit: member.keyed, is_voter: voter, answer }
    }

    fn silence(&self, node: u64) -> Option<Answer> {
        let mut own = links::known(&self.consensus, &self.consensus.status());
        own.retain(|link| link.from == self.consensus.node());
        let silent = own.iter().find(|link| link.to == node && links::is_silence(&self.consensus, link))?;
        Some(if is_reconnecting(silent, &own, self.started.elapsed()) { Answer::Awaited } else { Answer::Silent })
    }

    async fn ask(&self, node: u64, address: &str) -> anyhow::Result<GetFindingsResponse> {
        let channel = self.channels.channel(node, address, Lane::Forward)?;
        Ok(rpc::call(channel, Request::new(GetFindingsRequest { header: Some(self.us.header(node)) })).await?)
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
            // Rows that cannot be read stop the node.
            claims: self.claims.own().unwrap_or_default(),
            format_level_max: self.consensus.levels().newest(),
            checks,
            unchecked,
            outdated,
        }
    }
}

impl rpc::peer::FindingService for Findings {
    async fn get_findings(
        &self,
        request: Request<GetFindingsRequest>,
    ) -> Result<Response<GetFindingsResponse>, Status> {
        self.gate.admit(Caller::of(&request)?, request.get_ref().header.as_ref())?;
        Ok(Response::new(self.own().await))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_raft::transport::Way;

    #[test]
    fn a_unit_gets_time_to_find_a_relay_that_has_just_started() {
        let link = |reachable, seconds| Link {
            from: 1,
            to: 2,
            reachable,
            way: Way::Direct,
            lasting: Duration::from_secs(seconds),
            cut: false,
        };
        let waits = |silent, relay, uptime| {
            is_reconnecting(&link(false, silent), &[link(true, relay)], Duration::from_secs(uptime))
        };
        assert!(waits(2, 1, 3) && waits(600, 4, 9_000));
        assert!(!waits(600, 21, 9_000) && !waits(1, 15, 15) && !waits(1, 9_000, 9_000));
    }
}
