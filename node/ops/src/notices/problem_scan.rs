//! Chooses the findings that get an e-mail now, by their kinds' rules. The leader reports the cluster, and each node reports itself.

use super::stalled::{OutboxBacklog, OutboxStallDetector};
use super::{Notices, nodes_of_topic};
use crate::gateway::readiness::DOOR_UNREACHED;
use crate::health::claims::causes::MAIL_FAILS;
use crate::health::claims::{ClaimState, JudgedClaim};
use crate::health::findings::node::UNDELIVERED_WORK;
use crate::signals::finding::{Finding, MailRule};
use crate::signals::self_checks::SelfCheck;
use crate::signals::web_apps::{PAGE_SILENT, Reachability};
use crate::signals::{links, mail_check};
use plantao_messages::claims::Claim;
use plantao_messages::notices::ProblemNotice;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_raft::consensus::{MemberStatus, RaftStatus};
use plantao_node_rules::{NodeId, rows};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// An operator starts a node some time after it has joined.
const FIRST_START_WITHIN: Duration = Duration::from_secs(3_600);

pub(super) struct OngoingProblem {
    pub(super) trouble: ProblemNotice,
    /// How long the trouble is known to have lasted.
    pub(super) lasting: Duration,
    /// Trouble that lasts less than this gets no e-mail.
    pub(super) threshold: Duration,
}

pub(super) struct ProblemScan<'a> {
    notices: &'a Notices,
    status: RaftStatus,
    /// The current troubles, keyed by topic.
    pub(super) troubles: BTreeMap<String, OngoingProblem>,
    /// The prefixes of the topics that this node reports now.
    watched: Vec<String>,
    /// Topics that neither begin nor end an incident now.
    pub(super) muted: BTreeSet<String>,
}

impl<'a> ProblemScan<'a> {
    pub(super) fn collect(notices: &'a Notices, delivery: &mut OutboxStallDetector) -> Result<Self, Error> {
        let requests = &notices.requests;
        let status = notices.requests.consensus().status();
        let report = notices.todo.collector.findings.recent_report()?;
        let policy = requests.leadership_policy()?;
        let watched = vec![format!("node-{}-", status.node)];
        let mut scan = Self { notices, status, troubles: BTreeMap::new(), watched, muted: BTreeSet::new() };
        if !policy.is_in_maintenance(notices.now()) {
            scan.add_web_app_problems();
            scan.add_failed_claims(&report.claims);
            if scan.status.is_leader() {
                scan.watched.extend(["network-", "silent-", "failed-", "link-", "mail-"].map(str::to_owned));
            }
        }
        for finding in &report.all {
            // Every node keeps count of the others' absence, so that a new leader does not begin at zero.
            let is_counted = !policy.is_in_maintenance(notices.now()) && !finding.topic().starts_with("node-");
            if finding.urgency().is_some() && (is_counted || scan.watches_topic(&finding.topic())) {
                scan.add_finding(finding, &report.all)?;
            }
        }
        let undelivered = scan.about_this_node(UNDELIVERED_WORK.with([&0, &0]));
        match delivery.overdue_for(outbox_backlog(requests)?, Instant::now()) {
            Some(overdue) if overdue >= notices.after => {
                scan.add_problem(undelivered.topic(), &undelivered).lasting = overdue
            }
            Some(_) => scan.mute(undelivered.topic()),
            None => {}
        }
        if let Some(node) = policy.node_in_maintenance(notices.now()) {
            scan.mute_topics_of_offline_node(node.get());
        }
        Ok(scan)
    }

    /// Mutes what follows from switching this node's server off: its silence, its links, its web app and its gateway.
    fn mute_topics_of_offline_node(&mut self, node: u64) {
        let has_gateway = self.status.member(node).is_some_and(|member| !member.member.keyed);
        let follows = |topic: &String, _: &mut OngoingProblem| match topic.split('-').next() {
            Some("silent" | "failed" | "link" | "page") => nodes_of_topic(topic).any(|named| named == node),
            Some("node") => has_gateway && topic.ends_with(&format!("-{}", DOOR_UNREACHED.code)),
            _ => false,
        };
        self.muted.extend(self.troubles.extract_if(.., follows).map(|(topic, _)| topic));
    }

    pub(super) fn watches_topic(&self, topic: &str) -> bool {
        self.watched.iter().any(|start| topic.starts_with(start))
    }

    fn about_this_node(&self, finding: Finding) -> Finding {
        finding.about(self.status.node, &links::member_name(&self.status, self.status.node))
    }

    fn add_problem(&mut self, topic: String, finding: &Finding) -> &mut OngoingProblem {
        let found =
            || OngoingProblem { trouble: finding.notice(), lasting: finding.lasting, threshold: self.notices.after };
        self.troubles.entry(topic).or_insert_with(found)
    }

    fn mute(&mut self, topic: String) {
        self.muted.insert(topic);
    }

    fn add_finding(&mut self, finding: &Finding, all: &[Finding]) -> Result<(), Error> {
        let is_cause = |other: &Finding| {
            let is_about = (other.kind.claim, &other.subject) == (finding.kind.claim, &finding.subject);
            is_about && !other.kind.is_symptom && other.kind.mail == MailRule::Sent
        };
        let is_muted = finding.is_hidden
            || (finding.kind.is_symptom && all.iter().any(is_cause))
            || self.notices.todo.collector.findings.is_accepted(finding)
            || (finding.topic().starts_with("silent-") && self.awaits_first_start(finding.node)?);
        match finding.kind.mail {
            MailRule::Separately | MailRule::Reminded | MailRule::NotSent => {}
            _ if is_muted => self.mute(finding.topic()),
            MailRule::After(seconds) if finding.lasting < Duration::from_secs(seconds) => self.mute(finding.topic()),
            MailRule::Sent | MailRule::After(_) => _ = self.add_problem(finding.topic(), finding),
            MailRule::AtOnce => self.add_problem(finding.topic(), finding).threshold = Duration::ZERO,
        }
        Ok(())
    }

    fn add_web_app_problems(&mut self) {
        let topics = format!("page-{}-", self.status.node);
        let notices = self.notices;
        for (address, reach) in notices.claims.web_app_reachability() {
            let topic = format!("{topics}{:08x}", crc32fast::hash(address.as_bytes()));
            match reach {
                Reachability::Confirmed(_) | Reachability::Unchecked => {}
                Reachability::Awaited => self.mute(topic),
                Reachability::LostAddress(cause) => _ = self.add_problem(topic, &self.about_this_node(cause)),
                Reachability::Late(lasting) | Reachability::Silent(lasting) => {
                    let found = self.add_problem(topic, &self.about_this_node(PAGE_SILENT.with([&address])));
                    (found.lasting, found.threshold) = (lasting, notices.after.max(notices.web_apps.silence_max()));
                }
            }
        }
        self.watched.push(topics);
    }

    /// A node's incidents end only when its claims hold again, and not when one cause gives way to another.
    fn add_failed_claims(&mut self, claims: &[JudgedClaim]) {
        let can_report = claims.iter().any(|one| one.claim == Claim::Mail && one.state.cause().is_none());
        for judged in claims {
            let Some(cause) = judged.finding().filter(|_| judged.to_wire().status() != "limit") else { continue };
            match (judged.claim, &judged.state) {
                (Claim::Mail, ClaimState::Fails(_)) if can_report => {
                    self.add_problem(cause.topic(), &cause).threshold = mail_check::OUTAGE_TOLERANCE;
                }
                (Claim::Mail, _) => self.mute(MAIL_FAILS.finding().about(judged.node, &judged.subject).topic()),
                // A unit is back only when its staff reach it too.
                (Claim::Saves | Claim::Reached, _) => {
                    self.muted.extend(["silent", "failed"].map(|it| format!("{it}-{}", judged.node)))
                }
                _ => {}
            }
        }
    }

    /// Whether `node` has joined recently and has never run. It gets no e-mail, because a replacement has the lost server's name, and
    /// its first start would read as that server's return.
    fn awaits_first_start(&self, node: u64) -> Result<bool, Error> {
        let requests = &self.notices.requests;
        let joined_at = rows::node(requests.view(), NodeId(node))?.map(|row| row.joined_at);
        let offers = requests.consensus().reachability().offer_flags(node, std::time::Instant::now());
        let has_stored = offers.is_some_and(|(checks, _)| checks & SelfCheck::CanStore as u32 != 0);
        let has_never_run =
            |one: &MemberStatus| !has_stored && !one.voter && one.matched.is_none_or(|index| index == 0);
        Ok(joined_at > Some(subtract_duration(self.notices.now(), FIRST_START_WITHIN))
            && self.status.member(node).is_some_and(has_never_run))
    }
}

fn outbox_backlog(requests: &Requests) -> Result<OutboxBacklog, Error> {
    let report = OutboxRequests::new(requests).outbox_report()?;
    let delivered = report.round.confirmed + report.round.held;
    Ok(OutboxBacklog { requests: report.requests, files: report.files, file_bytes: report.file_bytes, delivered })
}
