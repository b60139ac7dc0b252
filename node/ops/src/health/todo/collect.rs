//! Asks every member for its findings, and answers that question for this node.

use crate::health::claims::causes::MEMBER_SILENT;
use crate::health::findings::Findings;
use crate::health::node_components::NodeComponents;
use crate::processes::control::ProcessControl;
use crate::signals::finding::{Finding, kinds};
use crate::signals::links;
use futures_util::future::join_all;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::consensus::{Consensus, DiskFault, Link, LocalIdentity, MemberStatus};
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_proto::admin::v1::Warning;
use plantao_proto::peer::v1::{GetFindingsRequest, GetFindingsResponse, ReportFailureRequest, ReportFailureResponse};
use plantao_proto::rpc;
use plantao_proto::rpc::peer::{Reply, call};
use plantao_text::Text;
use std::time::Duration;
use tokio::time::timeout;
use tonic::{Request, Status};

const ANSWER_TIME_MAX: Duration = Duration::from_secs(9);
/// A web app that does not say which program it runs has a finding of its own.
const PROCESSES_TIME_MAX: Duration = Duration::from_secs(5);
/// The node that has failed waits for this before it exits.
const FORWARD_TIME_MAX: Duration = Duration::from_secs(2);
/// A unit behind NAT calls its relay again after at most 16 s.
const RECONNECTS_WITHIN: Duration = Duration::from_secs(20);

kinds! {
    UNANSWERED(name): Task(Today) => { scope: Leader, id: "incomplete", mail: NotSent, task: tasks::LIST_INCOMPLETE };
    AWAITED(name): Task(Today) => { scope: Leader, id: "incomplete", mail: NotSent, task: tasks::LIST_INCOMPLETE };
    OUTDATED(): Task(Soon) => { id: "restart", task: tasks::FINISH_UPGRADE };
    UNFINISHED_UPGRADE(): Task(Soon) => { scope: Leader, id: "upgrade", task: tasks::FINISH_UPGRADE };
}

#[derive(Clone)]
pub struct FindingsCollector {
    pub local_identity: LocalIdentity,
    pub authorizer: PeerAuthorizer,
    pub channels: PeerChannels,
    pub findings: Findings,
    pub processes: ProcessControl,
}

/// One member, and its answer to the request for its findings.
pub(crate) struct MemberFindings {
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) is_unit: bool,
    pub(crate) is_voter: bool,
    pub(crate) has_hung_disk: bool,
    pub(crate) answer: Answer,
}

pub(crate) enum Answer {
    Given(GetFindingsResponse),
    /// The member runs, but it is starting or behind a cut link.
    Missing,
    /// The member has had no time to find a relay that has just started.
    Awaited,
    Silent,
}

impl MemberFindings {
    pub(super) const fn response(&self) -> Option<&GetFindingsResponse> {
        if let Answer::Given(found) = &self.answer { Some(found) } else { None }
    }

    pub(super) const fn has_answered(&self) -> bool {
        self.response().is_some()
    }

    /// Returns the findings that follow from the member's answer or its absence. Silence is already the cause of a claim.
    fn findings_about_answer(&self) -> Vec<Finding> {
        let name = &self.name;
        let findings = match &self.answer {
            Answer::Given(found) => {
                [found.unchecked.then(|| UNANSWERED.with([name])), found.outdated.then(|| OUTDATED.finding())]
            }
            Answer::Missing => [Some(UNANSWERED.with([name])), None],
            Answer::Awaited => [Some(AWAITED.with([name])), None],
            Answer::Silent => [None, None],
        };
        findings.into_iter().flatten().map(|remark| remark.about(self.node, name)).collect()
    }
}

/// Whether the silence reaches back to a recent start of this node, or to the recent return of another one. Either may be the
/// relay that the silent node needs.
fn is_reconnecting(silent: &Link, own_links: &[Link], uptime: Duration) -> bool {
    /// A call takes this long to fail.
    const NOTICED_WITHIN: Duration = Duration::from_secs(5);
    let mut starts = own_links.iter().filter(|link| link.reachable).map(|link| link.state_age).chain([uptime]);
    !silent.reachable && starts.any(|ago| ago < RECONNECTS_WITHIN && ago <= silent.state_age + NOTICED_WITHIN)
}

impl FindingsCollector {
    pub(crate) fn components(&self) -> &NodeComponents {
        &self.findings.parts.components
    }

    pub(super) async fn query_all_members(&self, accepts_old_trials: bool) -> Vec<MemberFindings> {
        let members = self.consensus().status().members.into_iter();
        join_all(members.map(|member| self.query_member(member, accepts_old_trials))).await
    }

    /// Joins the members' findings, and adds what is missing from them.
    pub(super) fn merge_findings(&self, members: &[MemberFindings]) -> Result<Vec<Warning>, Error> {
        let answers = || members.iter().filter_map(|one| Some((one, one.response()?)));
        // A leader whose disk hangs does not learn of its successor, and finds that nothing is confirmed.
        let has_stopped =
            |found: &GetFindingsResponse| found.warnings.iter().chain(&found.others).any(Warning::stops_work);
        let leaders = answers().filter(|(_, found)| found.leads);
        let leader = leaders.min_by_key(|(_, found)| has_stopped(found)).map(|(one, _)| one.node);
        let reports = answers().map(|(one, found)| {
            // A node of version 0.4.0 hides a warning by sending it without a remedy.
            let shown = found.warnings.iter().filter(|warning| !warning.help.is_empty());
            (one.node, one.name.as_str(), Vec::from_iter(shown.chain(&found.others).cloned()))
        });
        let mut all = Warning::merge_reports(leader.unwrap_or_else(|| self.consensus().node()), reports);
        let is_awaited = |node| members.iter().any(|one| one.node == node && matches!(one.answer, Answer::Awaited));
        all.retain(|one| one.code != MEMBER_SILENT.code || !is_awaited(one.node_id));
        let mut more = Vec::from_iter(members.iter().flat_map(MemberFindings::findings_about_answer));
        // Only a leader looks at backups, drills and keys.
        if leader.is_none() && self.findings.parts.outages.availability().is_confirmed {
            more.push(UNANSWERED.with([&self.components().node.name]));
        }
        let level = self.findings.parts.requests.format_level()?;
        if members.iter().all(|one| one.response().is_some_and(|found| found.format_level_max > level)) {
            more.push(UNFINISHED_UPGRADE.finding());
        }
        all.extend(more.iter().map(Finding::to_wire));
        Ok(all)
    }

    async fn query_member(&self, member: MemberStatus, accepts_old_trials: bool) -> MemberFindings {
        let MemberStatus { id, member, voter, .. } = member;
        let answer = match self.answer_if_silent(id) {
            _ if id == self.consensus().node() => {
                self.own_findings(accepts_old_trials).await.map_or(Answer::Missing, Answer::Given)
            }
            Some(silence) => silence,
            None => {
                let request = GetFindingsRequest { header: Some(self.local_identity.header(id)), accepts_old_trials };
                let asking = async {
                    let channel = self.channels.channel(id, &member.peer_address, Lane::Forward).ok()?;
                    rpc::call(channel, Request::new(request)).await.ok()
                };
                match timeout(ANSWER_TIME_MAX, asking).await {
                    Ok(Some(found)) => Answer::Given(found),
                    _ => self.answer_if_silent(id).unwrap_or(Answer::Missing),
                }
            }
        };
        let has_hung_disk = self.consensus().disk_fault(id) == Some(DiskFault::Hangs);
        MemberFindings { node: id, name: member.name, is_unit: member.keyed, is_voter: voter, has_hung_disk, answer }
    }

    fn answer_if_silent(&self, node: u64) -> Option<Answer> {
        let consensus = self.consensus();
        let mut own_links = links::known_links(consensus, &consensus.status());
        own_links.retain(|link| link.from == consensus.node());
        let silent = own_links.iter().find(|link| link.to == node && links::leads_to_down_node(consensus, link))?;
        let is_awaited = is_reconnecting(silent, &own_links, self.components().started_at.elapsed());
        Some(if is_awaited { Answer::Awaited } else { Answer::Silent })
    }

    async fn own_findings(&self, accepts_old_trials: bool) -> Result<GetFindingsResponse, Error> {
        let (is_surveyed, processes) = tokio::join!(
            self.findings.parts.survey.refresh(accepts_old_trials),
            timeout(PROCESSES_TIME_MAX, self.processes.list_with_logs(0))
        );
        let report = self.findings.report()?;
        let (warnings, others) = report.todo_warnings().partition(|one| one.code != 0 && !one.is_task);
        Ok(GetFindingsResponse {
            leads: self.consensus().is_leader(),
            warnings,
            others,
            claims: self.components().claims.own_among(&report.claims),
            format_level_max: self.consensus().levels().newest_level(),
            checks: Vec::new(),
            unchecked: !is_surveyed || processes.is_err(),
            outdated: processes.iter().flatten().any(|process| process.answers && process.outdated),
        })
    }

    /// Forwards a failure report to the voters, one of which leads and sends the e-mail.
    async fn forward_failure(&self, report: &ReportFailureRequest) {
        let members = self.consensus().status().members.into_iter();
        let voters = members.filter(|one| one.voter && ![self.local_identity.node, report.node_id].contains(&one.id));
        let tell = async |voter: MemberStatus| {
            let channel = self.channels.channel(voter.id, &voter.member.peer_address, Lane::Forward).ok()?;
            let request = ReportFailureRequest { header: Some(self.local_identity.header(voter.id)), ..report.clone() };
            rpc::call(channel, Request::new(request)).await.ok()
        };
        // A node that keeps failing reports again.
        let _ = timeout(FORWARD_TIME_MAX, join_all(voters.map(tell))).await;
    }

    fn consensus(&self) -> &Consensus {
        self.findings.parts.requests.consensus()
    }
}

impl rpc::peer::FindingService for FindingsCollector {
    async fn get_findings(&self, request: call::GetFindings) -> Reply<GetFindingsResponse> {
        self.authorizer.authorize(&request)?;
        let own = self.own_findings(request.get_ref().accepts_old_trials).await;
        own.map_err(|error| Status::unavailable(error.to_string()))
    }

    async fn report_failure(&self, request: call::ReportFailure) -> Reply<ReportFailureResponse> {
        let caller = self.authorizer.authorize(&request)?;
        let mut report = request.into_inner();
        let is_first_hand = report.node_id == 0;
        if is_first_hand {
            report.node_id = caller;
        }
        if self.consensus().member(report.node_id).is_some() {
            let text = Box::new(report.text.as_ref().map(Text::from).unwrap_or_default());
            let why = Text::Received { text, english: report.message.clone() };
            self.components().claims.record_node_failure(report.node_id, why);
            if is_first_hand {
                self.forward_failure(&report).await;
            }
        }
        Ok(ReportFailureResponse {})
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_raft::transport::RouteKind;

    #[test]
    fn silent_unit_counts_as_reconnecting_after_its_relay_starts() {
        let link = |reachable, seconds| Link {
            from: 1,
            to: 2,
            reachable,
            route: RouteKind::Direct,
            state_age: Duration::from_secs(seconds),
            is_cut: false,
        };
        let waits = |silent, relay, uptime| {
            is_reconnecting(&link(false, silent), &[link(true, relay)], Duration::from_secs(uptime))
        };
        assert!(waits(2, 1, 3) && waits(600, 4, 9_000));
        assert!(!waits(600, 21, 9_000) && !waits(1, 15, 15) && !waits(1, 9_000, 9_000));
    }
}
