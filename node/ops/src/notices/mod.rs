//! E-mail about trouble, and the monthly report.
//!
//! ```text
//! with a majority   problem_scan ─► downtime ─► Incident::next ─► outbox (rows) ─► the leader sends ─► NoteServed, NoteSent
//! without           the off-site node sends by itself; what it could not send enters the outbox later
//! ```
//! A crash between sending and recording that repeats one message, with the same Message-ID.

mod alarm_checks;
mod attempts;
mod convert;
mod deadlines;
mod downtime;
mod mail_sender;
mod outbox;
mod problem_scan;
mod reminder;
mod service;
mod settings;
pub(crate) mod smtp;
mod stalled;
mod unlock_server;
mod without_majority;
pub(crate) mod wording;

pub(crate) use alarm_checks::monitor_origin;
pub use settings::NoticeSettings;

use crate::health::claims::Claims;
use crate::health::todo::{TodoList, TodoReader};
use crate::lock::ServerLocks;
use crate::signals::links;
use crate::signals::outages::OutageTracker;
use crate::signals::web_apps::WebAppMonitor;
use downtime::{Downtime, TopicHealth};
use plantao_messages::notices as say;
use plantao_messages::notices::ProblemNotice;
use plantao_net::identity::Identity;
use plantao_node_clinic::pipeline::board::{ReplicatedFactTopic, subtract_duration};
use plantao_node_clinic::pipeline::provisional::majority::MajorityStatus;
use plantao_node_clinic::pipeline::{Error, Requests, propose_as_node};
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::notices::{Notice, NoticeIncident, NoticeTopicHealth, QueueNotice};
use plantao_node_rules::{ClusterTime, Command, Interval, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use problem_scan::ProblemScan;
use stalled::OutboxStallDetector;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::debug;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_EVERY_MAX: Duration = Duration::from_secs(30);
/// The row of this topic holds the start of the month that the next report covers.
const MONTHLY_REPORT_TOPIC: &str = "report";

#[derive(Clone)]
pub struct Notices {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: OutageTracker,
    pub web_apps: WebAppMonitor,
    pub locks: ServerLocks,
    pub claims: Claims,
    pub todo: TodoList,
    pub zone: CalendarZone,
    pub after: Duration,
    /// Holds an incident that began without a majority.
    pub file: PathBuf,
}

impl Notices {
    pub async fn run(self) {
        let watch = async {
            let mut downtimes = BTreeMap::new();
            let mut minority = without_majority::MinorityNotifier::load(&self.file);
            let mut delivery = OutboxStallDetector::default();
            loop {
                sleep(POLL_INTERVAL).await;
                let queued = self.run_once(&mut downtimes, &mut minority, &mut delivery).await;
                if let Err(error) = queued.and(self.post_unit_facts().await) {
                    debug!(%error, "notices are queued later");
                }
            }
        };
        tokio::join!(
            watch,
            self.run_delivery(),
            self.deliver_unlock_notices(),
            self.web_apps.run(),
            self.check_mail_server(),
            self.check_internet(),
            self.announce_deadlines(),
            self.run_monitor_calls()
        );
    }

    async fn run_once(
        &self,
        downtimes: &mut BTreeMap<String, Downtime>,
        minority: &mut without_majority::MinorityNotifier,
        delivery: &mut OutboxStallDetector,
    ) -> Result<(), Error> {
        let view = &**self.requests.state();
        if active_mail_settings(view)?.server.is_empty() {
            downtimes.clear();
            return Ok(());
        }
        minority.run_once(self).await?;
        let condition = self.outages.availability();
        if !condition.is_confirmed {
            *delivery = OutboxStallDetector::default();
            downtimes.retain(|_, _| condition.lasting < self.after);
            downtimes.values_mut().for_each(|downtime| downtime.record(TopicHealth::Muted, Instant::now()));
            return Ok(());
        }
        let scan = ProblemScan::collect(self, delivery)?;
        let leads = self.requests.consensus().is_leader();
        // A node that has left cannot end its own incidents.
        let is_ours = |topic: &str| scan.watches_topic(topic) || (leads && self.is_about_removed_node(topic));
        let open = rows::incidents(view)?.into_iter().filter(|one| one.ended.is_none() && is_ours(&one.topic));
        let current: BTreeSet<String> = open.map(|one| one.topic).chain(scan.troubles.keys().cloned()).collect();
        downtimes.retain(|topic, downtime| current.contains(topic) || !downtime.is_empty());
        current.into_iter().for_each(|topic| _ = downtimes.entry(topic).or_default());
        let mut due = Vec::new();
        for (topic, downtime) in downtimes {
            let problem = scan.troubles.get(topic);
            let last = rows::incident(view, topic)?;
            let now = Instant::now();
            let quiet = if scan.muted.contains(topic) { TopicHealth::Muted } else { TopicHealth::Healthy };
            // After a lost majority the others get their time to come back: that silence was another incident.
            let health = problem.map_or(quiet, |problem| TopicHealth::Trouble(problem.lasting.min(condition.lasting)));
            downtime.record(health, now);
            if let Some(ended) = last.as_ref().and_then(|last| last.ended) {
                downtime
                    .forget_resolved_downtime(Duration::from_millis(self.now().millis().abs_diff(ended.millis())), now);
            }
            let ago = match problem {
                Some(problem) => downtime.alarm_due(problem.threshold, now),
                None => downtime.all_clear_due(self.after, now),
            };
            let Some(since) = ago.filter(|_| is_ours(topic)).map(|ago| subtract_duration(self.now(), ago)) else {
                continue;
            };
            let trouble = problem.map(|problem| &problem.trouble);
            if let Some((incident, mut notice)) = self.next_incident(topic, last.as_ref(), trouble, since) {
                if problem.is_some() && !incident.is_relapse && downtime.is_intermittent(self.after) {
                    notice.body += say::INTERMITTENT_NOTE;
                }
                due.push(QueueNotice { seen: last, incident, notice: Some(notice) });
            }
        }
        for entry in due {
            self.queue(entry).await?;
        }
        // After a start, the first majority would report the slowest node as missing.
        let is_settled = leads && condition.lasting >= self.after;
        if is_settled { self.queue_reminder().await.and(self.queue_monthly_report().await) } else { Ok(()) }
    }

    /// Posts the facts that other nodes need to announce this unit's deadline, and to list the tasks after its move.
    async fn post_unit_facts(&self) -> Result<(), Error> {
        let requests = &self.requests;
        let node = self.requests.node();
        if !self.outages.availability().is_confirmed {
            return Ok(());
        }
        let term = MajorityStatus::new(requests).accept_for_ms().map(|ms| ms.to_string()).unwrap_or_default();
        ReplicatedFactTopic::OutboxTimeLimit(node).post(term, requests, &self.identity).await?;
        let (posted, _) = ReplicatedFactTopic::WebAppAddress(node).read(requests.view())?.unwrap_or_default();
        let former = posted.split(' ').next().unwrap_or_default();
        let Some(address) = self.web_apps.own_address(node.get()).filter(|address| address != former) else {
            return Ok(());
        };
        let addresses = format!("{address} {former}").trim().to_owned();
        ReplicatedFactTopic::WebAppAddress(node).post(addresses, requests, &self.identity).await
    }

    /// The next row of a topic and its message, for trouble or calm that has lasted long enough. `None` if the row says so already.
    fn next_incident(
        &self,
        topic: &str,
        last: Option<&NoticeIncident>,
        trouble: Option<&ProblemNotice>,
        since: ClusterTime,
    ) -> Option<(NoticeIncident, Notice)> {
        let failing = trouble.map(|trouble| NoticeTopicHealth::Failing { title: &trouble.title, since });
        let turn = failing.unwrap_or(NoticeTopicHealth::Healthy { since });
        // A node that has left cannot fail again, so the last message does not wait for an hour of calm.
        let is_relapse = last.is_some_and(|last| last.is_relapse && !self.is_about_removed_node(topic));
        let last = last.map(|last| NoticeIncident { is_relapse, ..last.clone() });
        let incident = NoticeIncident::next_incident(topic, last.as_ref(), turn, self.now(), 0)?;
        let moment = wording::format_time(&self.zone, since);
        let (subject, body) = match trouble {
            Some(trouble) => {
                let deadlines = self.incident_deadlines_text(topic, since).unwrap_or_default();
                let relapse = if incident.is_relapse { say::RELAPSE_NOTE } else { "" };
                (trouble.title.clone(), trouble.first_mail_body(&moment) + &deadlines + relapse)
            }
            None if self.is_about_removed_node(topic) => say::node_removed_mail(&incident.title),
            None => match self.still_silent_nodes(&incident) {
                names if names.is_empty() => {
                    say::incident_ended_mail(&incident.title, &moment, since.millis() - incident.since.millis())
                }
                names => say::majority_back_mail(&incident.title, &moment, &names.join(", ")),
            },
        };
        let id = format!("{topic}.{}.{}", incident.since.millis(), if trouble.is_some() { "began" } else { "ended" });
        Some((incident, Notice { id, at: self.now(), subject, body, ..Notice::default() }))
    }

    /// Whether this topic is about a node that is no member any more.
    fn is_about_removed_node(&self, topic: &str) -> bool {
        nodes_of_topic(topic).any(|node| self.requests.consensus().member(node).is_none())
    }

    /// Lists the nodes whose loss cost this node its majority, and that have not come back.
    fn still_silent_nodes(&self, incident: &NoticeIncident) -> Vec<String> {
        let consensus = self.requests.consensus();
        let status = self.requests.consensus().status();
        let links = links::known_links(consensus, &status);
        let silent = links.into_iter().filter(|link| links::leads_to_down_node(consensus, link));
        let is_named = |name: &String| {
            incident.topic.starts_with("alone-") && incident.title.split([' ', ',']).any(|word| word == name)
        };
        silent.map(|link| links::member_name(&status, link.to)).filter(is_named).collect()
    }

    async fn queue_monthly_report(&self) -> Result<(), Error> {
        let last = rows::incident(&**self.requests.state(), MONTHLY_REPORT_TOPIC)?;
        let month = self.month_start(self.now());
        let notice = match &last {
            Some(last) if !self.is_monthly_report_due(last) => return Ok(()),
            Some(_) => {
                let start = self.month_start(subtract_duration(month, Duration::from_secs(1)));
                let (subject, body) = self.monthly_report_text(Interval { start, end: month }).await?;
                let id = format!("{MONTHLY_REPORT_TOPIC}.{}", month.millis());
                Some(Notice { id, at: self.now(), subject, body, ..Notice::default() })
            }
            None => None,
        };
        self.queue(QueueNotice { seen: last, incident: schedule_row(MONTHLY_REPORT_TOPIC, month), notice }).await
    }

    /// Whether the next monthly report is due. The check allows for leaders in other time zones, whose month starts hours apart.
    fn is_monthly_report_due(&self, last: &NoticeIncident) -> bool {
        last.since <= subtract_duration(self.month_start(self.now()), Duration::from_secs(86_400))
    }

    async fn monthly_report_text(&self, period: Interval) -> Result<(String, String), Error> {
        let month = self.zone.local_time(period.start).strftime("%m/%Y").to_string();
        Ok(say::monthly_report_mail(&month, &self.todo.report(TodoReader::Owner, period).await?.monthly_report_lines()))
    }

    async fn queue(&self, entry: QueueNotice) -> Result<(), Error> {
        let command = Command::QueueNotice(entry);
        propose_as_node(&self.requests, &self.identity, command).await?.confirmed_version().map(drop)
    }

    fn retry_pause(&self) -> Duration {
        self.after.min(RETRY_EVERY_MAX)
    }

    fn month_start(&self, time: ClusterTime) -> ClusterTime {
        let start = self.zone.local_time(time).first_of_month().and_then(|first| first.start_of_day());
        start.map_or(time, |start| ClusterTime::saturating_from_millis(start.timestamp().as_millisecond()))
    }

    fn now(&self) -> ClusterTime {
        self.requests.consensus().cluster_time()
    }
}

/// The row of a topic that is no trouble, and only remembers when its last e-mail was due.
fn schedule_row(topic: &str, at: ClusterTime) -> NoticeIncident {
    NoticeIncident { topic: topic.to_owned(), title: String::new(), since: at, ended: Some(at), is_relapse: false }
}

/// The nodes that a topic is about.
fn nodes_of_topic(topic: &str) -> impl Iterator<Item = u64> {
    let mut parts = topic.split('-');
    let count = match parts.next() {
        Some("link") => 2,
        Some("silent" | "failed" | "alone" | "node" | "page" | "mail") => 1,
        _ => 0,
    };
    parts.take(count).filter_map(|number| number.parse().ok())
}
