//! Runs the attempts that `attempts` chooses, side by side, so that the caller never waits for the mail server.

use super::attempts::{Attempts, Delivery};
use super::smtp::{self, Refusal};
use super::{Notices, wording};
use crate::monitoring::mail_check::Attempt;
use futures_util::FutureExt as _;
use plantao_domain::archive::is_mail_held;
use plantao_domain::notices::{Mail, Notice};
use std::panic::AssertUnwindSafe;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tracing::warn;

#[derive(Default)]
pub(super) struct Courier {
    pub(super) attempts: Attempts,
    running: JoinSet<(Delivery, Result<(), Refusal>)>,
}

impl Courier {
    /// Starts the attempts that are due for these notices.
    pub(super) fn start(&mut self, notices: &Notices, waiting: &[&Notice], current: &Mail) {
        // Some notices carry mail settings of their own.
        if is_mail_held(notices.requests.view()).unwrap_or(true) {
            return;
        }
        let is_paused = notices.claims.mail().pauses_sending(current, notices.now().millis());
        let waiting =
            Vec::from_iter(waiting.iter().copied().filter(|notice| !is_paused || notice.former_mail.is_some()));
        for (delivery, notice) in self.attempts.due(&waiting, current, Instant::now()) {
            self.attempts.begin(delivery.clone(), Instant::now());
            let (mail, network) = (notice.mail(current).clone(), notices.identity.cluster().as_str().to_owned());
            let notice = wording::written(notice.clone(), &notices.zone);
            let list = wording::attachment(&notice, &notices.requests);
            // One full mailbox, or a former server, says nothing about this node's access to the mail server.
            let check = notice.former_mail.is_none().then(|| notices.claims.mail().clone());
            let began_ms = notices.now().millis();
            self.running.spawn(async move {
                let sending = Box::pin(smtp::send(&mail, &network, (&notice, list), &delivery.to));
                // Without an answer the attempt would count as running for ever.
                let sent = AssertUnwindSafe(sending).catch_unwind().await;
                match (check, &sent) {
                    (Some(check), Ok(Ok(()))) => check.note(&mail, Attempt::Delivered, began_ms),
                    (Some(check), Ok(Err(unsent))) if unsent.is_refused_login => {
                        check.note(&mail, Attempt::LoginRefused, began_ms);
                    }
                    (Some(check), Ok(Err(unsent))) if unsent.refusal.is_of_server => check.doubt(),
                    _ => {}
                }
                let result = match sent {
                    Ok(sent) => sent.map_err(|unsent| unsent.refusal),
                    Err(_) => Err(Refusal { is_of_server: false, is_permanent: false }),
                };
                if let Err(refusal) = result {
                    // The server's words may quote an address, so only `plantao notice test` shows them.
                    warn!(notice = notice.id, ?refusal, "the mail server did not accept a notice for one recipient");
                }
                (delivery, result)
            });
        }
    }

    /// Waits until an attempt ends, or for `time_max`, and records the results of all finished attempts.
    pub(super) async fn collect(&mut self, time_max: Duration, retry_pause: Duration) {
        let mut ended = tokio::select! {
            biased;
            Some(ended) = self.running.join_next() => Some(ended),
            () = sleep(time_max) => None,
        };
        while let Some(joined) = ended {
            if let Ok((delivery, result)) = joined {
                self.attempts.end(&delivery, result, retry_pause, Instant::now());
            }
            ended = self.running.try_join_next();
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        !self.running.is_empty()
    }
}
