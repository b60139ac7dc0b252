//! E-mail about trouble, and the monthly report.
//!
//! ```text
//! with a majority   troubles ─► Incident::next ─► outbox (rows) ─► the leader sends ─► NoteServed, NoteSent
//! without           the off-site node sends by itself; what it could not send enters the outbox later
//! ```
//! A crash between sending and recording that repeats one message, with the same Message-ID.

mod attempts;
mod courier;
mod of_keeper;
mod outbox;
mod reminder;
mod settings;
pub(crate) mod smtp;
mod stalled;
mod troubles;
mod without_majority;
pub(crate) mod wording;

pub(crate) use outbox::overdue;
pub use settings::NoticeSettings;
pub(crate) use troubles::Warnings;

use crate::links;
use crate::lock::Locks;
use crate::outages::{Outages, earlier};
use crate::pages::Pages;
use crate::todo::Todo;
use anyhow::{anyhow, ensure};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use plantao_client_core::identity::Identity;
use plantao_domain::notices::{Incident, Notice, QueueNotice, Turn};
use plantao_domain::{ClusterTime, Command, Interval, rows};
use plantao_node_data::requests::{Error, Requests, propose_as_node};
use plantao_node_store::chunks::zone::Zone;
use plantao_text::notices::{self as say, Trouble};
use stalled::DeliveryWatch;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

const LOOK_EVERY: Duration = Duration::from_secs(1);
const RETRY_EVERY_MAX: Duration = Duration::from_secs(30);
/// An operator waits for the answer.
const TEST_TIME_MAX: Duration = Duration::from_secs(100);
const TESTS_AT_ONCE: usize = 3;
/// Its row holds the start of the month that the next report covers.
const REPORT: &str = "report";

#[derive(Clone)]
pub struct Notices {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: Outages,
    pub pages: Pages,
    pub locks: Locks,
    pub todo: Todo,
    pub warnings: Warnings,
    pub zone: Zone,
    pub after: Duration,
    /// Holds an incident that began without a majority.
    pub file: PathBuf,
}

/// For each topic, whether it is in trouble and since when this node has seen that.
type TopicStates = BTreeMap<String, (bool, Instant)>;

impl Notices {
    pub async fn run(self) {
        let watch = async {
            let (mut seen, mut alone) = (TopicStates::new(), without_majority::MinorityNotifier::load(&self.file));
            let mut delivery = DeliveryWatch::default();
            loop {
                sleep(LOOK_EVERY).await;
                if let Err(error) = self.look(&mut seen, &mut alone, &mut delivery).await {
                    debug!(%error, "notices are queued later");
                }
            }
        };
        tokio::join!(watch, self.deliver(), self.deliver_for_keeper(), self.pages.run());
    }

    /// Sends a test message, or this month's report so far, past the outbox. Every recipient is tried.
    pub(crate) async fn send_test(&self, is_report: bool) -> anyhow::Result<()> {
        let now = self.now();
        let (subject, body) = match is_report {
            true => self.report(Interval { start: self.month_start(now), end: now }).await?,
            false => (say::TEST.0.to_owned(), say::TEST.1.to_owned()),
        };
        let mail = rows::mail(&**self.requests.state())?;
        ensure!(!mail.server.is_empty(), "no mail server is set: plantao notice set --help");
        let id = format!("test-{}.{}", self.requests.node(), now.millis());
        let (notice, network) = (Notice { id, at: now, subject, body, ..Notice::default() }, self.identity.cluster());
        let mut attempts = Vec::new();
        for to in &mail.to {
            attempts.push(smtp::send(&mail, network.as_str(), (&notice, None), to).boxed());
        }
        let sending = stream::iter(attempts).buffered(TESTS_AT_ONCE).collect::<Vec<_>>().boxed();
        let results = timeout(TEST_TIME_MAX, sending).await.map_err(|_| anyhow!("no answer in time"))?;
        let mut faults = Vec::new();
        for (to, result) in mail.to.iter().zip(results) {
            match result {
                Ok(()) => {}
                Err(unsent) if unsent.refusal.is_of_server => return Err(unsent.error),
                Err(unsent) => faults.push(format!("{to}: {}", unsent.error)),
            }
        }
        ensure!(faults.is_empty(), faults.join("; "));
        Ok(())
    }

    async fn look(
        &self,
        seen: &mut TopicStates,
        alone: &mut without_majority::MinorityNotifier,
        delivery: &mut DeliveryWatch,
    ) -> Result<(), Error> {
        let view = &**self.requests.state();
        if rows::mail(view)?.server.is_empty() {
            return Ok(());
        }
        alone.look(self).await?;
        let condition = self.outages.condition();
        if !condition.is_confirmed {
            *delivery = DeliveryWatch::default();
            seen.retain(|_, _| condition.lasting < self.after);
            return Ok(());
        }
        let sight = troubles::look(&self.requests, &self.warnings, &self.pages, delivery)?;
        let leads = self.requests.consensus().leads();
        // A node that has left cannot end its own incidents.
        let is_ours = |topic: &str| sight.covers(topic) || (leads && self.has_left(topic));
        let open = rows::incidents(view)?.into_iter().filter(|one| one.ended.is_none() && is_ours(&one.topic));
        let topics: BTreeSet<String> = open.map(|one| one.topic).chain(sight.troubles.keys().cloned()).collect();
        seen.retain(|topic, (is_trouble, _)| {
            topics.contains(topic) && *is_trouble == sight.troubles.contains_key(topic)
        });
        for topic in topics {
            let trouble = sight.troubles.get(&topic);
            let lasting = seen.entry(topic.clone()).or_insert((trouble.is_some(), Instant::now())).1.elapsed();
            // After a lost majority the others get their time to come back: that silence was another incident.
            let known = trouble.map_or(Duration::ZERO, |(_, known)| condition.lasting.min(*known));
            let since = earlier(self.now(), lasting.max(known));
            let last = rows::incident(view, &topic)?;
            if let Some((incident, notice)) =
                self.next_incident(&topic, last.as_ref(), trouble.map(|(trouble, _)| trouble), since)
            {
                self.queue(last, incident, Some(notice)).await?;
            }
        }
        // After a start, the first majority would report the slowest node as missing.
        let is_settled = leads && condition.lasting >= self.after;
        if is_settled { self.queue_reminder().await.and(self.queue_report().await) } else { Ok(()) }
    }

    /// The next row of a topic and its message, if one is due.
    fn next_incident(
        &self,
        topic: &str,
        last: Option<&Incident>,
        trouble: Option<&Trouble>,
        since: ClusterTime,
    ) -> Option<(Incident, Notice)> {
        let turn = trouble.map_or(Turn::Calm { since }, |trouble| Turn::Trouble { title: &trouble.title, since });
        // A node that has left cannot fail again, so the last message does not wait for an hour of calm.
        let last = last.map(|last| Incident { is_relapse: last.is_relapse && !self.has_left(topic), ..last.clone() });
        let incident =
            Incident::next(topic, last.as_ref(), turn, self.now(), i64::try_from(self.after.as_millis()).ok()?)?;
        let moment = wording::moment(&self.zone, since);
        let (subject, body) = match trouble {
            Some(trouble) => {
                (trouble.title.clone(), trouble.began(&moment) + if incident.is_relapse { say::UNSTABLE } else { "" })
            }
            None if self.has_left(topic) => say::node_left(&incident.title),
            None => match self.still_silent(&incident) {
                names if names.is_empty() => {
                    say::ended(&incident.title, &moment, since.millis() - incident.since.millis())
                }
                names => say::works_without(&incident.title, &moment, &names.join(", ")),
            },
        };
        let id = format!("{topic}.{}.{}", incident.since.millis(), if trouble.is_some() { "began" } else { "ended" });
        Some((incident, Notice { id, at: self.now(), subject, body, ..Notice::default() }))
    }

    /// Whether this topic is about a node that is no member any more.
    fn has_left(&self, topic: &str) -> bool {
        nodes_of(topic).any(|node| self.requests.consensus().member(node).is_none())
    }

    /// Of the nodes whose loss cost this one its majority, those that have not come back.
    fn still_silent(&self, incident: &Incident) -> Vec<String> {
        let (consensus, status) = (self.requests.consensus(), self.requests.consensus().status());
        let silent = links::known(consensus, &status).into_iter().filter(|link| links::is_silence(consensus, link));
        let is_named = |name: &String| {
            incident.topic.starts_with("alone-") && incident.title.split([' ', ',']).any(|word| word == name)
        };
        silent.map(|link| links::name(&status, link.to)).filter(is_named).collect()
    }

    async fn queue_report(&self) -> Result<(), Error> {
        let (last, month) = (rows::incident(&**self.requests.state(), REPORT)?, self.month_start(self.now()));
        let notice = match &last {
            Some(last) if !self.is_report_due(last) => return Ok(()),
            Some(_) => {
                let start = self.month_start(earlier(month, Duration::from_secs(1)));
                let (subject, body) = self.report(Interval { start, end: month }).await?;
                let id = format!("{REPORT}.{}", month.millis());
                Some(Notice { id, at: self.now(), subject, body, ..Notice::default() })
            }
            None => None,
        };
        let row = Incident {
            topic: REPORT.to_owned(),
            title: String::new(),
            since: month,
            ended: Some(month),
            is_relapse: false,
        };
        self.queue(last, row, notice).await
    }

    /// Leaders in other time zones start the same month some hours apart.
    fn is_report_due(&self, last: &Incident) -> bool {
        last.since <= earlier(self.month_start(self.now()), Duration::from_secs(86_400))
    }

    async fn report(&self, period: Interval) -> Result<(String, String), Error> {
        let month = self.zone.local(period.start).strftime("%m/%Y").to_string();
        Ok(say::report(&month, &self.todo.report(period).await?.monthly_lines()))
    }

    async fn queue(&self, seen: Option<Incident>, incident: Incident, notice: Option<Notice>) -> Result<(), Error> {
        let command = Command::QueueNotice(QueueNotice { seen, incident, notice });
        propose_as_node(&self.requests, &self.identity, command).await?.confirmed().map(drop)
    }

    fn retry_pause(&self) -> Duration {
        self.after.min(RETRY_EVERY_MAX)
    }

    fn month_start(&self, time: ClusterTime) -> ClusterTime {
        let start = self.zone.local(time).first_of_month().and_then(|first| first.start_of_day());
        start.map_or(time, |start| ClusterTime::saturating_from_millis(start.timestamp().as_millisecond()))
    }

    fn now(&self) -> ClusterTime {
        self.requests.consensus().time()
    }
}

/// The nodes that a topic is about.
fn nodes_of(topic: &str) -> impl Iterator<Item = u64> {
    let mut parts = topic.split('-');
    let count = match parts.next() {
        Some("link") => 2,
        Some("silent" | "alone" | "node" | "page") => 1,
        _ => 0,
    };
    parts.take(count).filter_map(|number| number.parse().ok())
}
