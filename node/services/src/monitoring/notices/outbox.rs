//! Empties the outbox, and records in the rows who has received what.

use super::courier::Courier;
use super::{LOOK_EVERY, Notices};
use crate::monitoring::mail_check::is_overdue;
use plantao_domain::archive::active_mail;
use plantao_domain::notices::{NoteSent, NoteServed, Notice};
use plantao_domain::{ClusterTime, Command, rows};
use plantao_node_data::requests::{Error, propose_as_node};
use tokio::time::Instant;
use tracing::{debug, warn};

impl Notices {
    pub(super) async fn deliver(&self) {
        let mut courier = Courier::default();
        loop {
            courier.collect(LOOK_EVERY, self.retry_pause()).await;
            // A failure to record must not keep later notices back.
            let (recorded, started) = (self.record(&mut courier).await, self.start_due(&mut courier).await);
            if let Err(error) = recorded.and(started) {
                debug!(%error, "notices are sent later");
            }
        }
    }

    async fn record(&self, courier: &mut Courier) -> Result<(), Error> {
        let view = &**self.requests.state();
        let (outbox, current) = (rows::outbox(view)?, active_mail(view)?);
        courier.attempts.follow(&outbox, Instant::now());
        for notice in outbox {
            let progress = courier.attempts.progress(&notice, &current, self.now());
            let has_news = progress.served.iter().any(|to| !notice.has_served(to));
            let command = if progress.is_done {
                if progress.served.len() < notice.mail(&current).to.len() {
                    warn!(notice = notice.id, "a recipient has not accepted a notice for five days; it is dropped");
                }
                Command::NoteSent(NoteSent(notice.at, notice.id))
            } else if has_news {
                Command::NoteServed(NoteServed(notice.at, notice.id, progress.served))
            } else {
                continue;
            };
            propose_as_node(&self.requests, &self.identity, command).await?;
        }
        Ok(())
    }

    async fn start_due(&self, courier: &mut Courier) -> Result<(), Error> {
        let view = &**self.requests.state();
        let own = self.own_notices(courier)?;
        if courier.attempts.due(&own.iter().collect::<Vec<_>>(), &active_mail(view)?, Instant::now()).is_empty() {
            return Ok(());
        }
        // A deposed leader must not send what the new one sends.
        self.requests.up_to_date().await?;
        let (current, own) = (active_mail(view)?, self.own_notices(courier)?);
        courier.start(self, &own.iter().collect::<Vec<_>>(), &current);
        Ok(())
    }

    /// The leader sends, or the first node that the mail server accepts if the leader is not among them. Other members get their
    /// turn only with overdue notices that nobody has received.
    fn own_notices(&self, courier: &Courier) -> Result<Vec<Notice>, Error> {
        let (view, status) = (&**self.requests.state(), self.requests.consensus().status());
        let (mut outbox, current) = (rows::outbox(view)?, active_mail(view)?);
        let members: Vec<u64> = status.members.iter().map(|member| member.id).collect();
        let is_blocked = status.leader.is_some_and(|leader| self.claims.lacks_mail_server(&status, leader));
        let deputy = self.claims.first_sender(&status).filter(|_| is_blocked);
        let (fallback, sends) = (
            fallback_sender(&members, self.now()),
            deputy.map_or(self.requests.consensus().leads(), |node| node == status.node),
        );
        outbox.retain(|notice| {
            let is_stuck = is_overdue(notice, self.now()) && courier.attempts.served(notice, &current).is_empty();
            fallback.filter(|_| is_stuck).map_or(sends, |node| node == status.node)
        });
        Ok(outbox)
    }
}

/// The leader's internet provider may block SMTP, so every second minute belongs to another member while notices are overdue.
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
