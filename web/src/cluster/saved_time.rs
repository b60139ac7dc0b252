//! Saves the last cluster time across restarts, so that the web app can start on a server whose clock battery is empty.

use crate::common::time::TIME_FLOOR;
use crate::server::options::Options;
use futures_util::FutureExt as _;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::task::JoinHandle;

const SAVE_EVERY: Duration = Duration::from_secs(60);

pub(crate) struct SavedTime {
    file: PathBuf,
    /// The value in the file, and when it was written.
    saved: Option<(i64, Instant)>,
    /// The write in progress. Nothing waits for it, because the disk may hang.
    saving: Option<JoinHandle<io::Result<()>>>,
}

impl SavedTime {
    /// Sets the time floor from the file. Without the file, a restart trusts the clock until the node answers.
    pub(crate) fn load(options: &Options) -> Self {
        let file = options.dir.join("time");
        TIME_FLOOR.set(std::fs::read_to_string(&file).ok().and_then(|text| to_system_time(text.trim().parse().ok()?)));
        Self { file, saved: None, saving: None }
    }

    /// Adopts the time floor that a node reported, and saves it when due. A value of 0 is ignored.
    pub(crate) fn update(&mut self, floor_ms: i64) {
        let Some(floor) = to_system_time(floor_ms) else { return };
        TIME_FLOOR.set(Some(floor));
        if let Some(saving) = &mut self.saving {
            let Some(result) = saving.now_or_never() else { return };
            self.saving = None;
            self.saved = self.saved.filter(|_| matches!(result, Ok(Ok(()))));
        }
        let is_due = |(saved_ms, at): (i64, Instant)| {
            at.elapsed() >= SAVE_EVERY || Duration::from_millis(saved_ms.abs_diff(floor_ms)) > SAVE_EVERY * 2
        };
        if self.saved.is_none_or(is_due) {
            self.saved = Some((floor_ms, Instant::now()));
            let file = self.file.clone();
            self.saving = Some(tokio::task::spawn_blocking(move || save(&file, floor_ms)));
        }
    }
}

/// Sets the time floor on a locked server. If no time was saved, the last renewal of the web app's certificate is the best guess.
pub(crate) fn load_time_floor_while_locked(options: &Options) {
    drop(SavedTime::load(options));
    TIME_FLOOR.set(TIME_FLOOR.get().or_else(|| options.credentials().certificate.metadata().ok()?.modified().ok()));
}

fn save(path: &Path, floor_ms: i64) -> io::Result<()> {
    let draft = path.with_extension("new");
    let mut file = File::create(&draft)?;
    writeln!(file, "{floor_ms}")?;
    file.sync_all()?;
    std::fs::rename(draft, path)
}

fn to_system_time(ms: i64) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::from_millis(u64::try_from(ms).ok().filter(|ms| *ms > 0)?))
}
