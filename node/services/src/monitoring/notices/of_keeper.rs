//! An unlock server sends its own e-mails about locked servers, because a thief may call while there is no majority.

use super::courier::Courier;
use super::{LOOK_EVERY, Notices};
use plantao_domain::archive::active_mail;
use tokio::time::Instant;

impl Notices {
    pub(super) async fn deliver_for_keeper(&self) {
        let mut courier = Courier::default();
        loop {
            courier.collect(LOOK_EVERY, self.retry_pause()).await;
            let unsent = self.locks.unsent();
            courier.attempts.follow(&unsent, Instant::now());
            let Some(Ok(mail)) = unsent.first().map(|_| active_mail(&**self.requests.state())) else { continue };
            let is_done =
                |notice: &&_| mail.server.is_empty() || courier.attempts.progress(notice, &mail, self.now()).is_done;
            let (done, waiting): (Vec<_>, Vec<_>) = unsent.iter().partition(is_done);
            courier.start(self, &waiting, &mail);
            for notice in done {
                self.locks.note_sent(&notice.id).await;
            }
        }
    }
}
