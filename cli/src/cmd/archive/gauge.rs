//! The progress of a backup, for the terminal and for the unit's web app.

use crate::session::Session;
use indicatif::ProgressBar;
use plantao_proto::public::v1::{BackupProgress, backup_progress::Step};
use plantao_text::{Lang, say};
use tokio::sync::watch;

/// Dropping the gauge clears its progress bar from the terminal.
pub(super) struct Gauge<'a> {
    bar: ProgressBar,
    page: Option<&'a watch::Sender<BackupProgress>>,
    lang: Lang,
}

impl<'a> Gauge<'a> {
    pub(super) fn new(session: &Session, page: Option<&'a watch::Sender<BackupProgress>>) -> Self {
        Self {
            bar: session.out.progress(0, "{msg} {wide_bar} {bytes}/{total_bytes} {eta}"),
            page,
            lang: session.out.lang,
        }
    }

    pub(super) fn show(&self, step: Step, done: u64, total: u64) {
        let total = total.max(done);
        self.bar.set_length(total);
        self.bar.set_position(done);
        self.bar.set_message(match step {
            Step::Rereading => say!(self.lang, "backup-rereading"),
            Step::ReadingBack => say!(self.lang, "backup-reading-back"),
            Step::Trial => say!(self.lang, "backup-restoring-on-trial"),
            Step::Copying | Step::Unspecified => say!(self.lang, "backup-copying-files"),
        });
        let percent = u32::try_from(done.saturating_mul(100) / total.max(1)).unwrap_or(100);
        if let Some(page) = self.page {
            page.send_replace(BackupProgress { step: step.into(), percent });
        }
    }
}

impl Drop for Gauge<'_> {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
        if let Some(page) = self.page {
            page.send_replace(BackupProgress::default());
        }
    }
}
