//! An unlock server sends its own e-mails about locked servers, because a thief may call while there is no majority.

use super::mail_sender::MailSender;
use super::{Notices, POLL_INTERVAL};
use plantao_node_rules::ops::backup::active_mail_settings;
use tokio::time::Instant;

impl Notices {
    pub(super) async fn deliver_unlock_notices(&self) {
        let mut sender = MailSender::default();
        loop {
            sender.collect_results(POLL_INTERVAL, self.retry_pause()).await;
            let unsent = self.locks.unsent_notices();
            sender.attempts.sync_with_outbox(&unsent, Instant::now());
            let Some(Ok(mail)) = unsent.first().map(|_| active_mail_settings(&**self.requests.state())) else {
                continue;
            };
            let is_done =
                |notice: &&_| mail.server.is_empty() || sender.attempts.progress(notice, &mail, self.now()).is_done;
            let (done, waiting): (Vec<_>, Vec<_>) = unsent.iter().partition(is_done);
            sender.start_due_attempts(self, &waiting, &mail);
            for notice in done {
                self.locks.mark_notice_sent(&notice.id).await;
            }
        }
    }
}
