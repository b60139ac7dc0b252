//! Collects this node's evidence about itself, and announces it. The announcement reads only memory, because the disk may be what hangs.

use super::Claims;
use crate::monitoring::mail_check::Finding;
use crate::monitoring::pages::Reach;
use crate::monitoring::signs::{Sign, Signs};
use crate::upgrade::unserved;
use plantao_node_base::work::blocking;
use plantao_node_data::images::LocalChunks;
use rustix::fs::{Access, access};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const ANNOUNCE_EVERY: Duration = Duration::from_millis(200);
const LOOK_AT_FOLDERS_EVERY: Duration = Duration::from_secs(3);
/// A node counts as up to date for this long, which covers an election and a slow voter's lag during an import.
const CURRENT_FOR: Duration = Duration::from_secs(6);

/// When this node last showed that it keeps up.
#[derive(Default)]
struct Progress {
    confirmed_at: Option<Instant>,
    /// This node has applied all entries that the leader had at this time.
    current_at: Option<Instant>,
    /// The leader's log index that this node must reach, and when it was seen.
    goal: Option<(u64, Instant)>,
}

/// The faults that the last check of the node's folders found.
#[derive(Default)]
struct Folders {
    is_log_deleted: AtomicBool,
    are_chunks_closed: AtomicBool,
}

impl Claims {
    /// Ends once the node serves its format level. Until then the other nodes must not take it for silent.
    pub(super) async fn announce_unserved(&self) {
        while !self.consensus().levels().is_served() {
            if unserved(self.consensus()).is_some() {
                Signs::default().with([(Sign::Unserved, true)]).announce(self.consensus());
            }
            sleep(ANNOUNCE_EVERY).await;
        }
    }

    pub(super) async fn witness(&self) {
        let folders = Folders::default();
        tokio::join!(
            self.announce(&folders),
            watch_log(&self.0.parts.log, &folders.is_log_deleted),
            watch_chunks(&self.0.parts.chunks, &folders.are_chunks_closed)
        );
    }

    async fn announce(&self, folders: &Folders) {
        let mut progress = Progress::default();
        loop {
            let signs = self.0.parts.door.own_signs().with(self.storing(&mut progress, folders)).with(self.pages());
            let signs = match self.0.parts.mail.finding(self.consensus().time().millis()) {
                Finding::Accepted { at_ms } => signs.with_mail_accepted(at_ms),
                other => signs
                    .with([(Sign::MailRetried, other == Finding::Retried), (Sign::MailFails, other == Finding::Fails)]),
            };
            signs.announce(self.consensus());
            sleep(ANNOUNCE_EVERY).await;
        }
    }

    fn storing(&self, progress: &mut Progress, folders: &Folders) -> [(Sign, bool); 7] {
        let is_log_deleted = folders.is_log_deleted.load(Ordering::Relaxed);
        let (consensus, leader) = (self.consensus(), self.consensus().status().leader);
        if self.0.parts.outages.condition().is_confirmed {
            progress.confirmed_at = Some(Instant::now());
        }
        let reached = progress.goal.take_if(|(index, _)| consensus.progress().index >= *index).map(|(_, at)| at);
        progress.current_at = progress.current_at.max(reached).max(progress.confirmed_at);
        progress.goal = progress.goal.or_else(|| consensus.applied_by(leader.filter(|_| !consensus.writes_stall())?));
        let is_fresh = |at: Option<Instant>| {
            at.is_some_and(|at| at.elapsed() <= CURRENT_FOR + consensus.round_trips().longest() * 2)
        };
        [
            (Sign::Attests, true),
            (
                Sign::Stores,
                is_fresh(progress.current_at) && !is_log_deleted && consensus.disk_fault(consensus.node()).is_none(),
            ),
            (Sign::LogDeleted, is_log_deleted),
            (Sign::WouldNotStart, self.0.parts.start_check.has_failed()),
            (
                Sign::RefusesImages,
                folders.are_chunks_closed.load(Ordering::Relaxed) || self.0.parts.chunks.has_refused(),
            ),
            (Sign::Confirmed, is_fresh(progress.confirmed_at)),
            (Sign::HasRootKey, !self.0.parts.requests.keyring().is_sealed()),
        ]
    }

    fn pages(&self) -> [(Sign, bool); 5] {
        let (pages, own) = (self.reach(), self.0.parts.pages.own_address(self.consensus().node()));
        let all = |is: fn(&Reach) -> bool| pages.iter().all(|(_, reach)| is(reach));
        let is_lost = |(address, reach): &(String, Reach)| {
            Some(address) == own.as_ref() && matches!(reach, Reach::LostAddress(_))
        };
        [
            (Sign::ExpectsPage, !pages.is_empty()),
            (Sign::PagesReached, all(|reach| matches!(reach, Reach::Confirmed(_)))),
            (Sign::PageUnchecked, all(|reach| matches!(reach, Reach::Confirmed(_) | Reach::Unchecked))),
            (Sign::PageFails, !all(|reach| !matches!(reach, Reach::Silent(_) | Reach::LostAddress(_)))),
            (Sign::PageLostAddress, pages.iter().any(is_lost)),
        ]
    }

    /// Lists this node's web apps by address. While its disk is bad, the node forwards their calls and does not count them.
    pub(crate) fn reach(&self) -> Vec<(String, Reach)> {
        let hears = self.consensus().disk_fault(self.consensus().node()).is_none();
        self.0
            .parts
            .pages
            .reach()
            .into_iter()
            .map(|(address, reach)| (address, if hears { reach } else { Reach::Awaited }))
            .collect()
    }
}

/// Detects a read-only folder, and its repair, without waiting for the next image.
async fn watch_chunks(chunks: &LocalChunks, are_closed: &AtomicBool) {
    loop {
        let folder = chunks.store().map(|store| store.directory().path().to_owned());
        if let Ok(answer) = blocking(move || folder.map(|folder| access(folder, Access::WRITE_OK))).await {
            // The node recreates a lost folder, or has no directory a moment later.
            let is_open = matches!(answer, Some(Ok(()) | Err(Errno::NOENT)));
            if are_closed.swap(!is_open, Ordering::Relaxed) && is_open {
                chunks.forget_refusal();
            }
        }
        sleep(LOOK_AT_FOLDERS_EVERY).await;
    }
}

/// Writes to an open file succeed after its deletion, and are lost at the next start. A later file does not bring them back.
async fn watch_log(folder: &Path, is_deleted: &AtomicBool) {
    let mut known = BTreeSet::new();
    loop {
        let folder = folder.to_owned();
        let listing = blocking(move || {
            std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<BTreeSet<_>>>()
        });
        let listed = listing
            .await
            .ok()
            .filter(|listed| listed.as_ref().err().is_none_or(|error| error.kind() == ErrorKind::NotFound));
        if let Some(mut files) = listed.map(Result::unwrap_or_default) {
            files.retain(|file| file.extension().is_some_and(|end| end == "wal"));
            let is_gone = files.is_empty() || (is_deleted.load(Ordering::Relaxed) && files.is_disjoint(&known));
            is_deleted.store(is_gone && !known.is_empty(), Ordering::Relaxed);
            if !is_gone {
                known = files;
            }
        }
        sleep(LOOK_AT_FOLDERS_EVERY).await;
    }
}
