//! Collects this node's evidence about itself, and announces it. The announcement reads only memory, because the disk may be what hangs.

use super::Claims;
use crate::signals::mail_check::MailStatus;
use crate::signals::self_checks::{SelfCheck, SelfCheckFlags};
use crate::signals::web_apps::Reachability::{self, Awaited, Confirmed, LostAddress, Silent, Unchecked};
use crate::upgrade::level::unsupported_format_finding;
use plantao_node_base::work::blocking;
use plantao_node_clinic::images::LocalChunks;
use rustix::fs::{Access, access};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const ANNOUNCE_EVERY: Duration = Duration::from_millis(200);
const FOLDER_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// A node counts as up to date for this long, which covers an election and a slow voter's lag during an import.
const UP_TO_DATE_FOR: Duration = Duration::from_secs(6);

/// When this node last showed that it keeps up.
#[derive(Default)]
struct ReplicationProgress {
    confirmed_at: Option<Instant>,
    /// This node has applied all entries that the leader had at this time.
    current_at: Option<Instant>,
    /// The leader's log index that this node must reach, and when it was seen.
    leader_index: Option<(u64, Instant)>,
}

/// The faults that the last check of the node's folders found.
#[derive(Default)]
struct FolderFaults {
    is_log_deleted: AtomicBool,
    are_chunks_unwritable: AtomicBool,
}

impl Claims {
    /// Ends once the node serves its format level. Until then the other nodes must not take it for silent.
    pub(super) async fn announce_unsupported_format(&self) {
        while !self.consensus().levels().is_level_served() {
            if unsupported_format_finding(self.consensus()).is_some() {
                SelfCheckFlags::default().with([(SelfCheck::Unserved, true)]).announce(self.consensus());
            }
            sleep(ANNOUNCE_EVERY).await;
        }
    }

    pub(super) async fn collect_evidence(&self) {
        let folders = FolderFaults::default();
        tokio::join!(
            self.announce_self_checks(&folders),
            watch_log_folder(&self.shared.parts.log, &folders.is_log_deleted),
            watch_chunk_folder(&self.shared.parts.chunks, &folders.are_chunks_unwritable)
        );
    }

    async fn announce_self_checks(&self, folders: &FolderFaults) {
        let mut progress = ReplicationProgress::default();
        loop {
            let checks = self.shared.parts.gateway.own_gateway_self_checks();
            let checks = checks.with(self.storage_checks(&mut progress, folders)).with(self.web_apps());
            let checks = match self.shared.parts.mail_check.status(self.consensus().cluster_time().millis()) {
                MailStatus::Accepted { at_ms } => checks.with_mail_accepted(at_ms),
                MailStatus::Retried => checks.with([(SelfCheck::MailRetried, true)]),
                MailStatus::Fails => checks.with([(SelfCheck::MailFails, true)]),
                MailStatus::Untried => checks,
            };
            checks.announce(self.consensus());
            sleep(ANNOUNCE_EVERY).await;
        }
    }

    fn storage_checks(&self, progress: &mut ReplicationProgress, folders: &FolderFaults) -> [(SelfCheck, bool); 7] {
        let is_log_deleted = folders.is_log_deleted.load(Ordering::Relaxed);
        let consensus = self.consensus();
        let leader = self.consensus().status().leader;
        if self.shared.parts.outages.availability().is_confirmed {
            progress.confirmed_at = Some(Instant::now());
        }
        let reached =
            progress.leader_index.take_if(|(index, _)| consensus.applied_progress().index >= *index).map(|(_, at)| at);
        progress.current_at = progress.current_at.max(reached).max(progress.confirmed_at);
        let leader_index = || consensus.last_reported_applied(leader.filter(|_| !consensus.are_writes_stalled())?);
        progress.leader_index = progress.leader_index.or_else(leader_index);
        let is_fresh = |at: Option<Instant>| {
            at.is_some_and(|at| at.elapsed() <= UP_TO_DATE_FOR + consensus.round_trips().longest() * 2)
        };
        let has_sound_disk = !is_log_deleted && consensus.disk_fault(consensus.node()).is_none();
        let is_unwritable = folders.are_chunks_unwritable.load(Ordering::Relaxed);
        [
            (SelfCheck::SelfChecked, true),
            (SelfCheck::CanStore, is_fresh(progress.current_at) && has_sound_disk),
            (SelfCheck::LogDeleted, is_log_deleted),
            (SelfCheck::WouldNotStart, self.shared.parts.start_check.has_failed()),
            (SelfCheck::RefusesImages, is_unwritable || self.shared.parts.chunks.last_put_failed()),
            (SelfCheck::Confirmed, is_fresh(progress.confirmed_at)),
            (SelfCheck::HasRootKey, !self.shared.parts.requests.keyring().is_sealed()),
        ]
    }

    fn web_apps(&self) -> [(SelfCheck, bool); 5] {
        let web_apps = self.web_app_reachability();
        let own = self.shared.parts.web_apps.own_address(self.consensus().node());
        let states = || web_apps.iter().map(|(_, reach)| reach);
        let is_lost = |(address, reach): &(String, _)| Some(address) == own.as_ref() && matches!(reach, LostAddress(_));
        [
            (SelfCheck::ExpectsWebApp, !web_apps.is_empty()),
            (SelfCheck::WebAppsReached, states().all(|reach| matches!(reach, Confirmed(_)))),
            (SelfCheck::WebAppUnchecked, states().all(|reach| matches!(reach, Confirmed(_) | Unchecked))),
            (SelfCheck::WebAppFails, states().any(|reach| matches!(reach, Silent(_) | LostAddress(_)))),
            (SelfCheck::WebAppLostAddress, web_apps.iter().any(is_lost)),
        ]
    }

    /// Lists this node's web apps by address. While its disk is bad, the node forwards their calls and does not count them.
    pub(crate) fn web_app_reachability(&self) -> Vec<(String, Reachability)> {
        let hears = self.consensus().disk_fault(self.consensus().node()).is_none();
        let all = self.shared.parts.web_apps.reachability().into_iter();
        all.map(|(address, reach)| (address, if hears { reach } else { Awaited })).collect()
    }
}

/// Detects a read-only folder, and its repair, without waiting for the next image.
async fn watch_chunk_folder(chunks: &LocalChunks, is_unwritable: &AtomicBool) {
    loop {
        let folder = chunks.store().map(|store| store.directory().path().to_owned());
        if let Ok(answer) = blocking(move || folder.map(|folder| access(folder, Access::WRITE_OK))).await {
            // The node recreates a lost folder, or has no directory a moment later.
            let is_open = matches!(answer, Some(Ok(()) | Err(Errno::NOENT)));
            if is_unwritable.swap(!is_open, Ordering::Relaxed) && is_open {
                chunks.clear_put_failure();
            }
        }
        sleep(FOLDER_CHECK_INTERVAL).await;
    }
}

/// Writes to an open file succeed after its deletion, and are lost at the next start. A later file does not bring them back.
async fn watch_log_folder(folder: &Path, is_deleted: &AtomicBool) {
    let mut last_files = BTreeSet::new();
    loop {
        let folder = folder.to_owned();
        let list =
            move || std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<BTreeSet<_>>>();
        let is_gone = |error: &io::Error| error.kind() == ErrorKind::NotFound;
        let listed = blocking(list).await.ok().filter(|listed| listed.as_ref().err().is_none_or(is_gone));
        if let Some(mut files) = listed.map(Result::unwrap_or_default) {
            files.retain(|file| file.extension().is_some_and(|end| end == "wal"));
            let is_gone = files.is_empty() || (is_deleted.load(Ordering::Relaxed) && files.is_disjoint(&last_files));
            is_deleted.store(is_gone && !last_files.is_empty(), Ordering::Relaxed);
            if !is_gone {
                last_files = files;
            }
        }
        sleep(FOLDER_CHECK_INTERVAL).await;
    }
}
