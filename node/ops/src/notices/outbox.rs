//! Empties the outbox, and records in the rows who has received what.

use super::mail_sender::MailSender;
use super::{Notices, POLL_INTERVAL};
use crate::signals::mail_check::is_notice_overdue;
use plantao_node_clinic::pipeline::{Error, propose_as_node};
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::notices::{NoteSent, NoteServed, Notice};
use plantao_node_rules::{ClusterTime, Command, rows};
use tokio::time::Instant;
use tracing::{debug, warn};

impl Notices {
    pub(super) async fn run_delivery(&self) {
        let mut sender = MailSender::default();
        loop {
            sender.collect_results(POLL_INTERVAL, self.retry_pause()).await;
            // A failure to record must not keep later notices back.
            let recorded = self.record_deliveries(&mut sender).await;
            let started = self.start_due_deliveries(&mut sender).await;
            if let Err(error) = recorded.and(started) {
                debug!(%error, "notices are sent later");
            }
        }
    }

    async fn record_deliveries(&self, sender: &mut MailSender) -> Result<(), Error> {
        let view = &**self.requests.state();
        let outbox = rows::unsent_notices(view)?;
        let current = active_mail_settings(view)?;
        sender.attempts.sync_with_outbox(&outbox, Instant::now());
        for notice in outbox {
            let progress = sender.attempts.progress(&notice, &current, self.now());
            let has_news = progress.served_recipients.iter().any(|to| !notice.is_done_for(to));
            let command = if progress.is_done {
                if progress.served_recipients.len() < notice.mail_settings(&current).to.len() {
                    warn!(notice = notice.id, "a recipient has not accepted a notice for five days; it is dropped");
                }
                Command::NoteSent(NoteSent(notice.at, notice.id))
            } else if has_news {
                Command::NoteServed(NoteServed(notice.at, notice.id, progress.served_recipients))
            } else {
                continue;
            };
            propose_as_node(&self.requests, &self.identity, command).await?;
        }
        Ok(())
    }

    async fn start_due_deliveries(&self, sender: &mut MailSender) -> Result<(), Error> {
        let view = &**self.requests.state();
        let own = self.notices_to_send_here(sender)?;
        let settings = active_mail_settings(view)?;
        if sender.attempts.due_deliveries(&Vec::from_iter(&own), &settings, Instant::now()).is_empty() {
            return Ok(());
        }
        // A deposed leader must not send what the new one sends.
        self.requests.catch_up().await?;
        let current = active_mail_settings(view)?;
        let own = self.notices_to_send_here(sender)?;
        sender.start_due_attempts(self, &own.iter().collect::<Vec<_>>(), &current);
        Ok(())
    }

    /// The leader sends, or the first node that the mail server accepts if the leader is not among them. Other members get their
    /// turn only with overdue notices that nobody has received.
    fn notices_to_send_here(&self, sender: &MailSender) -> Result<Vec<Notice>, Error> {
        let view = &**self.requests.state();
        let status = self.requests.consensus().status();
        let mut outbox = rows::unsent_notices(view)?;
        let current = active_mail_settings(view)?;
        let members: Vec<u64> = status.members.iter().map(|member| member.id).collect();
        let is_blocked = status.leader.is_some_and(|leader| self.claims.lacks_mail_server(&status, leader));
        let deputy = self.claims.first_mail_sender(&status).filter(|_| is_blocked);
        let fallback = fallback_sender(&members, self.now());
        let sends = deputy.map_or(self.requests.consensus().is_leader(), |node| node == status.node);
        outbox.retain(|notice| {
            let is_stuck =
                is_notice_overdue(notice, self.now()) && sender.attempts.served_recipients(notice, &current).is_empty();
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
    fn fallback_sender_alternates_between_leader_and_members() {
        let senders = [0, 1, 2, 3, 5, 7]
            .map(|minute| fallback_sender(&[1, 3, 8], ClusterTime::saturating_from_millis(minute * 60_000)));
        assert_eq!(senders, [None, Some(1), None, Some(3), Some(8), Some(1)]);
    }
}
