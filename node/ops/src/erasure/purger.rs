//! The task that removes destroyed keys and deleted rows from this node's files. It stores no progress, so after a crash it
//! starts over.
//!
//! ```text
//! memory ─► archive: new keys ─► close the log file ─► snapshot, purge the log ─► older snapshots ─► rewrite the rows ─► report
//! ```
//!
//! Nodes take turns, and one that was away purges when it returns.

use crate::backup::archive::Archiver;
use crate::signals::links;
use anyhow::ensure;
use plantao_net::identity::Identity;
use plantao_node_base::work::blocking;
use plantao_node_clinic::pipeline::{Requests, propose_as_node};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_raft::consensus::{DiskSpace, MemberStatus};
use plantao_node_rules::ops::purge::{self, NotePurged, PurgeRow};
use plantao_node_rules::{Command, NodeId};
use plantao_node_store::storage::fs::{DataDir, sync_dir};
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::snapshot::SnapshotStore;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Timeout of the wait for nodes that purge first, and of each of this node's own steps.
const STEP_TIME_MAX: Duration = Duration::from_secs(30 * 60);
/// The retry delay doubles after each failure, up to this limit.
const RETRY_MAX: Duration = Duration::from_secs(10 * 60);
/// A follower that lacks an entry after the purge of the log needs a whole snapshot, so a leader lets it catch up first.
const FOLLOWERS_WAIT_MAX: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub struct KeyPurger {
    pub requests: Requests,
    pub identity: Identity,
    pub archiver: Archiver,
    pub log: RaftLog,
    pub snapshots: Arc<SnapshotStore>,
    pub data: DataDir,
    pub stopping: CancellationToken,
}

impl KeyPurger {
    pub async fn run(self) {
        let mut pause = POLL_INTERVAL;
        loop {
            sleep(pause).await;
            pause = match self.run_once().await {
                Ok(()) => POLL_INTERVAL,
                Err(error) => {
                    warn!(error = format!("{error:#}"), "the purge is repeated");
                    RETRY_MAX.min(pause * 2)
                }
            };
        }
    }

    async fn run_once(&self) -> anyhow::Result<()> {
        let view = &**self.requests.state();
        let last_purge = purge::last_purge(view, self.requests.node())?.number;
        // Without a leader the node could not report, and would do the work again.
        if purge::purge_counters(view)?.requested <= last_purge || self.requests.catch_up().await.is_err() {
            return Ok(());
        }
        Privacy::new(&self.requests).wipe_patients_from_memory().await?;
        self.wait_until(STEP_TIME_MAX, || Ok(!self.waits_for_lower_id_purge()?)).await?;
        let wanted = purge::purge_counters(view)?;
        self.purge_destroyed_keys(wanted, last_purge).await?;
        self.report_purge(wanted.requested).await?;
        info!(purge = wanted.requested, "no file of this node holds a destroyed key");
        Ok(())
    }

    async fn purge_destroyed_keys(&self, wanted: PurgeRow, last_purge: u64) -> anyhow::Result<()> {
        let consensus = self.requests.consensus();
        let has_room = consensus.disk_space().local_space() <= DiskSpace::Enough;
        ensure!(has_room, "the disk has no room for a new copy of the database");
        let is_refreshed = self.archiver.refresh_key_files(wanted.key_changes, STEP_TIME_MAX).await;
        ensure!(is_refreshed, "the archive has not replaced its keys; if it is turned off, remove its folder");

        self.log.start_new_file().await?;
        let old_files = self.closed_log_files()?;
        // A log file is deleted only when a later entry is purged, so append one.
        let mut index = self.report_purge(last_purge).await?;
        let has_it =
            |member: &MemberStatus| member.matched >= Some(index) || !links::is_reachable(consensus, member.id);
        let have_caught_up = || Ok(!consensus.is_leader() || consensus.status().members.iter().all(has_it));
        self.wait_until(FOLLOWERS_WAIT_MAX, have_caught_up).await?;
        let started_at = Instant::now();
        let mut term = consensus.status().term;
        while !consensus.advance_log_purge(index).await? {
            ensure!(started_at.elapsed() < STEP_TIME_MAX, "the Raft log has not been compacted yet");
            sleep(POLL_INTERVAL).await;
            // openraft never runs a purge that it deferred as leader of an earlier term, and accepts no index twice. Use a new
            // index.
            if consensus.status().term != term {
                term = consensus.status().term;
                index = self.report_purge(last_purge).await?;
            }
        }

        let (snapshots, state, stopping) =
            (Arc::clone(&self.snapshots), Arc::clone(self.requests.state()), self.stopping.clone());
        let rewriting = blocking(move || {
            snapshots.remove_all_but_current()?;
            anyhow::Ok(state.rewrite_to_new_directory(&|| !stopping.is_cancelled())?)
        });
        let old_rows = rewriting.await??;
        let is_gone = || Ok(old_files.iter().chain([&old_rows]).all(|path| !path.exists()));
        let are_deleted = self.wait_until(STEP_TIME_MAX, is_gone).await?;
        ensure!(are_deleted, "old files of the log or of the database are still there");
        let folders = [self.data.log_dir(), self.data.state_dir()];
        blocking(move || folders.iter().filter(|folder| folder.exists()).try_for_each(|folder| sync_dir(folder)))
            .await??;
        Ok(Privacy::new(&self.requests).wipe_patients_from_memory().await?)
    }

    /// Whether a responding member with a lower node id has not purged yet.
    fn waits_for_lower_id_purge(&self) -> anyhow::Result<bool> {
        let view = &**self.requests.state();
        let consensus = self.requests.consensus();
        for member in consensus.status().members.iter().filter(|member| member.id < consensus.node()) {
            if purge::last_purge(view, NodeId(member.id))?.number < purge::purge_counters(view)?.requested
                && links::is_reachable(consensus, member.id)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Lists all Raft log files except the newest. Their names sort by age.
    fn closed_log_files(&self) -> std::io::Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        if matches!(self.log, RaftLog::Wal(_)) {
            for entry in std::fs::read_dir(self.data.log_dir())? {
                files.extend(Some(entry?.path()).filter(|path| path.extension().is_some_and(|end| end == "wal")));
            }
        }
        files.sort();
        files.pop();
        Ok(files)
    }

    /// Proposes a purge report, and returns its log index once this node has applied it.
    async fn report_purge(&self, number: u64) -> anyhow::Result<u64> {
        let written = propose_as_node(&self.requests, &self.identity, Command::NotePurged(NotePurged(number))).await?;
        Ok(self.requests.wait_until_applied(written).await?.index)
    }

    /// Waits until `holds` returns `true`. Returns `false` on a timeout.
    async fn wait_until(&self, timeout: Duration, holds: impl Fn() -> anyhow::Result<bool>) -> anyhow::Result<bool> {
        let started_at = Instant::now();
        while !holds()? {
            if started_at.elapsed() >= timeout {
                return Ok(false);
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(true)
    }
}
