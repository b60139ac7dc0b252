//! E-mail about trouble, and the monthly report.
//!
//! ```text
//! with a majority   troubles ─► Incident::next ─► outbox (rows) ─► the leader sends ─► NoteSent
//! without           the off-site node sends by itself; what it could not send enters the outbox later
//! ```
//! A crash between sending and `NoteSent` repeats one message, with the same Message-ID.

mod settings;
pub(crate) mod smtp;
mod troubles;
mod without_majority;

pub use settings::NoticeSettings;
pub(crate) use troubles::Warnings;

use crate::outages::{Outages, earlier};
use crate::protection::Protection;
use plantao_client_core::identity::Identity;
use plantao_domain::notices::{Incident, NoteSent, Notice, QueueNotice, Turn};
use plantao_domain::{ClusterTime, Command, Interval, rows};
use plantao_node_data::requests::{Error, Requests, propose_as_node};
use plantao_node_store::chunks::zone::Zone;
use plantao_text::notices::{self as say, Trouble};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{debug, warn};

const LOOK_EVERY: Duration = Duration::from_secs(1);
const RETRY_EVERY_MAX: Duration = Duration::from_secs(30);
const OVERDUE_AFTER: Duration = Duration::from_secs(300);
/// Its row holds the start of the month that the next report covers.
const REPORT: &str = "report";

#[derive(Clone)]
pub struct Notices {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: Outages,
    pub protection: Protection,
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
            loop {
                sleep(LOOK_EVERY).await;
                if let Err(error) = self.look(&mut seen, &mut alone).await {
                    debug!(%error, "notices are queued later");
                }
            }
        };
        let deliver = async {
            loop {
                let is_done = self.deliver().await.unwrap_or(false);
                sleep(if is_done { LOOK_EVERY } else { self.retry_pause() }).await;
            }
        };
        tokio::join!(watch, deliver);
    }

    /// Sends a test message, or this month's report so far, past the outbox.
    pub(crate) async fn send_test(&self, is_report: bool) -> anyhow::Result<()> {
        let now = self.now();
        let (subject, body) = match is_report {
            true => self.report(Interval { start: self.month_start(now), end: now }).await?,
            false => (say::TEST.0.to_owned(), say::TEST.1.to_owned()),
        };
        let mail = rows::mail(&**self.requests.state())?;
        anyhow::ensure!(!mail.server.is_empty(), "no mail server is set: plantao notice set --help");
        let notice = Notice { id: format!("test-{}.{}", self.requests.node(), now.millis()), at: now, subject, body };
        smtp::send(&mail, self.identity.cluster().as_str(), &notice).await
    }

    async fn look(&self, seen: &mut TopicStates, alone: &mut without_majority::MinorityNotifier) -> Result<(), Error> {
        let view = &**self.requests.state();
        if rows::mail(view)?.server.is_empty() {
            return Ok(());
        }
        alone.look(self).await?;
        let condition = self.outages.condition();
        if !condition.is_confirmed {
            seen.retain(|_, _| condition.lasting < self.after);
            return Ok(());
        }
        let sight = troubles::look(&self.requests, &self.warnings)?;
        let open = rows::incidents(view)?.into_iter().filter(|one| one.ended.is_none() && sight.covers(&one.topic));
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
        if self.requests.consensus().leads() { self.queue_report().await } else { Ok(()) }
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
        let incident = Incident::next(topic, last, turn, self.now(), i64::try_from(self.after.as_millis()).ok()?)?;
        let moment = self.zone.local(since).strftime("%d/%m/%Y às %H:%M").to_string();
        let (subject, body) = match trouble {
            Some(trouble) => {
                (trouble.title.clone(), trouble.began(&moment) + if incident.is_relapse { say::UNSTABLE } else { "" })
            }
            None => say::ended(&incident.title, &moment, since.millis() - incident.since.millis()),
        };
        let id = format!("{topic}.{}.{}", incident.since.millis(), if trouble.is_some() { "began" } else { "ended" });
        Some((incident, Notice { id, at: self.now(), subject, body }))
    }

    async fn queue_report(&self) -> Result<(), Error> {
        let (last, month) = (rows::incident(&**self.requests.state(), REPORT)?, self.month_start(self.now()));
        let notice = match &last {
            // Leaders in other time zones start the same month some hours apart.
            Some(last) if last.since > earlier(month, Duration::from_secs(86_400)) => return Ok(()),
            Some(_) => {
                let start = self.month_start(earlier(month, Duration::from_secs(1)));
                let (subject, body) = self.report(Interval { start, end: month }).await?;
                Some(Notice { id: format!("{REPORT}.{}", month.millis()), at: self.now(), subject, body })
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

    async fn report(&self, period: Interval) -> Result<(String, String), Error> {
        let month = self.zone.local(period.start).strftime("%m/%Y").to_string();
        Ok(say::report(&month, &self.protection.facts(period).await?.lines()))
    }

    async fn queue(&self, seen: Option<Incident>, incident: Incident, notice: Option<Notice>) -> Result<(), Error> {
        let command = Command::QueueNotice(QueueNotice { seen, incident, notice });
        propose_as_node(&self.requests, &self.identity, command).await?.confirmed().map(drop)
    }

    /// Whether nothing is left to send.
    async fn deliver(&self) -> Result<bool, Error> {
        let view = &**self.requests.state();
        if !self.is_sender() || rows::mail(view)?.server.is_empty() || rows::outbox(view)?.is_empty() {
            return Ok(true);
        }
        // A deposed leader must not send what the new one sends.
        self.requests.up_to_date().await?;
        for notice in rows::outbox(view)? {
            match self.send(&notice).await {
                Ok(()) => {
                    propose_as_node(&self.requests, &self.identity, Command::NoteSent(NoteSent(notice.at, notice.id)))
                        .await?;
                }
                Err(error) if smtp::is_refusal(&error) => {}
                Err(_) => break,
            }
            if !self.is_sender() {
                break;
            }
        }
        Ok(rows::outbox(view)?.is_empty())
    }

    fn is_sender(&self) -> bool {
        let status = self.requests.consensus().status();
        let members: Vec<u64> = status.members.iter().map(|member| member.id).collect();
        match overdue(&self.requests).and_then(|_| fallback_sender(&members, self.now())) {
            Some(node) => node == status.node,
            None => self.requests.consensus().leads(),
        }
    }

    async fn send(&self, notice: &Notice) -> anyhow::Result<()> {
        let mail = rows::mail(&**self.requests.state())?;
        let sent = smtp::send_to_any(&mail, self.identity.cluster().as_str(), notice).await;
        // The server's words may quote an address, so only `plantao notice test` shows them.
        sent.inspect_err(|_| warn!(notice = notice.id, "the mail server did not accept a notice"))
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

/// How many notices wait, if the oldest has waited too long.
pub(crate) fn overdue(requests: &Requests) -> Option<usize> {
    let view = &**requests.state();
    let outbox = rows::mail(view).ok().filter(|mail| !mail.server.is_empty()).and_then(|_| rows::outbox(view).ok())?;
    (outbox.first()?.at < earlier(requests.consensus().time(), OVERDUE_AFTER)).then_some(outbox.len())
}

/// The leader's line may block SMTP, so every second minute belongs to another member while notices are overdue.
fn fallback_sender(members: &[u64], now: ClusterTime) -> Option<u64> {
    let minute = usize::try_from(now.millis() / 60_000).ok().filter(|minute| minute % 2 == 1)?;
    members.get((minute / 2).checked_rem(members.len())?).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_member_gets_a_minute_and_the_leader_those_between() {
        let senders = [0, 1, 2, 3, 5, 7]
            .map(|minute| fallback_sender(&[1, 3, 8], ClusterTime::saturating_from_millis(minute * 60_000)));
        assert_eq!(senders, [None, Some(1), None, Some(3), Some(8), Some(1)]);
    }
}
