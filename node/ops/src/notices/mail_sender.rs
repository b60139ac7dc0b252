//! Runs the attempts that `attempts` chooses, side by side, so that the caller never waits for the mail server.

use super::attempts::{DeliverySchedule, NoticeDelivery, SendResult};
use super::smtp::{self, SmtpRefusal};
use super::{Notices, wording};
use crate::signals::mail_check::MailAttempt;
use futures_util::FutureExt as _;
use plantao_node_rules::ops::backup::is_mail_held;
use plantao_node_rules::ops::notices::{MailSettings, Notice};
use std::panic::AssertUnwindSafe;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tracing::warn;

#[derive(Default)]
pub(super) struct MailSender {
    pub(super) attempts: DeliverySchedule,
    running: JoinSet<(NoticeDelivery, SendResult)>,
}

impl MailSender {
    /// Starts the attempts that are due for these notices.
    pub(super) fn start_due_attempts(&mut self, notices: &Notices, waiting: &[&Notice], current: &MailSettings) {
        // Some notices carry mail settings of their own.
        if is_mail_held(notices.requests.view()).unwrap_or(true) {
            return;
        }
        let is_paused = notices.claims.mail_check().is_sending_paused(current, notices.now().millis());
        let waiting =
            Vec::from_iter(waiting.iter().copied().filter(|notice| !is_paused || notice.former_mail.is_some()));
        for (delivery, notice) in self.attempts.due_deliveries(&waiting, current, Instant::now()) {
            self.attempts.begin_attempt(delivery.clone(), Instant::now());
            let mail = notice.mail_settings(current).clone();
            let cluster = notices.identity.cluster().as_str().to_owned();
            let notice = wording::with_subject_and_body(notice.clone(), &notices.zone);
            let list = wording::erasure_list_attachment(&notice, &notices.requests);
            // One full mailbox, or a former server, says nothing about this node's access to the mail server.
            let check = notice.former_mail.is_none().then(|| notices.claims.mail_check().clone());
            let began_ms = notices.now().millis();
            self.running.spawn(async move {
                let sending = Box::pin(smtp::send_notice(&mail, &cluster, &notice, list, &delivery.to));
                // Without an answer the attempt would count as running for ever.
                let sent = AssertUnwindSafe(sending).catch_unwind().await;
                match (check, &sent) {
                    (Some(check), Ok(Ok(()))) => check.record_attempt(&mail, MailAttempt::Delivered, began_ms),
                    (Some(check), Ok(Err(unsent))) if unsent.is_refused_login => {
                        check.record_attempt(&mail, MailAttempt::LoginRefused, began_ms);
                    }
                    (Some(check), Ok(Err(unsent))) if unsent.refusal.is_server_wide => check.recheck_soon(),
                    _ => {}
                }
                let result = match sent {
                    Ok(sent) => sent.map_err(|unsent| unsent.refusal),
                    Err(_) => Err(SmtpRefusal { is_server_wide: false, is_permanent: false }),
                };
                if let Err(refusal) = result {
                    // The server's words may quote an address, so only `plantao notice test` shows them.
                    warn!(notice = notice.id, ?refusal, "the mail server did not accept a notice for one recipient");
                }
                (delivery, result)
            });
        }
    }

    /// Waits until an attempt ends, or for `seed_timeout`, and records the results of all finished attempts.
    pub(super) async fn collect_results(&mut self, time_max: Duration, retry_pause: Duration) {
        let mut ended = tokio::select! {
            biased;
            Some(ended) = self.running.join_next() => Some(ended),
            () = sleep(time_max) => None,
        };
        while let Some(joined) = ended {
            if let Ok((delivery, result)) = joined {
                self.attempts.end_attempt(&delivery, result, retry_pause, Instant::now());
            }
            ended = self.running.try_join_next();
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        !self.running.is_empty()
    }
}
