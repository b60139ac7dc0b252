//! The progress of a backup, for the terminal and for the unit's web app.

use crate::session::Session;
use indicatif::ProgressBar;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{BackupProgress, backup_progress::Step};
use tokio::sync::watch;

/// Dropping the display clears its progress bar from the terminal.
pub(super) struct ProgressDisplay<'a> {
    bar: ProgressBar,
    web_app_progress: Option<&'a watch::Sender<BackupProgress>>,
    lang: Lang,
}

impl<'a> ProgressDisplay<'a> {
    pub(super) fn new(session: &Session, web_app_progress: Option<&'a watch::Sender<BackupProgress>>) -> Self {
        let bar = session.out.progress_bar(0, "{msg} {wide_bar} {bytes}/{total_bytes} {eta}");
        Self { bar, web_app_progress, lang: session.out.lang }
    }

    pub(super) fn show_progress(&self, step: Step, done: u64, total: u64) {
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
        if let Some(web_app_progress) = self.web_app_progress {
            web_app_progress.send_replace(BackupProgress { step: step.into(), percent });
        }
    }
}

impl Drop for ProgressDisplay<'_> {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
        if let Some(web_app_progress) = self.web_app_progress {
            web_app_progress.send_replace(BackupProgress::default());
        }
    }
}
