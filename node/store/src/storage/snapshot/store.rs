//! A node's directory of snapshot files: it builds and receives snapshots, knows the current one, and removes the others.
//! The parent module reads and writes a single file.

use super::log_hold::ArchiveLogHold;
use super::parts::{PART_BYTES, encode_header_part, encode_rows_part};
use super::{Error, ReadDepth, SnapshotId, SnapshotReceiver, VerifiedSnapshot, snapshot_id};
use crate::storage::fs::{TEMPORARY_SUFFIX, create_dir_durably, io_error, list_dir, rename_durably, sync_dir};
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::state::{FrozenView, StateStore};
use crate::storage::threads::Parallelism;
use crate::storage::wal::WalState;
use parking_lot::Mutex;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use tokio::sync::watch;

/// Snapshot files to keep. An older snapshot is useless, because most log entries after it are purged.
const SNAPSHOTS_KEPT: usize = 1;
const SUFFIX: &str = ".snapshot";
const BAD_SUFFIX: &str = ".bad";

type SnapshotResult = Result<Arc<VerifiedSnapshot>, Error>;
type CurrentSnapshot = Option<Arc<VerifiedSnapshot>>;

/// The directory of snapshot files of one node.
pub struct SnapshotStore {
    dir: PathBuf,
    cipher: Arc<dyn RowCipher>,
    current: Mutex<CurrentSnapshot>,
    /// Allows one build at a time, because two builds of one snapshot would write the same file.
    building: Mutex<()>,
    is_cancelled: watch::Sender<bool>,
    /// True while only the header of the current snapshot has been read.
    is_unverified: AtomicBool,
    damaged_file_count: AtomicUsize,
    log_hold: ArchiveLogHold,
}

impl SnapshotStore {
    /// Opens or creates the directory, and verifies the newest snapshot in it. A damaged file is set aside as `.bad`, and the
    /// next older file is tried.
    pub fn open(dir: &Path, cipher: Arc<dyn RowCipher>) -> Result<Self, Error> {
        let snapshots = Self::open_unverified(dir, cipher)?;
        snapshots.verify_newest()?;
        Ok(snapshots)
    }

    /// Opens the directory without verifying the newest snapshot, which takes seconds for a large file. Its header is trusted
    /// until [`SnapshotStore::verify_newest`] has run.
    pub fn open_unverified(dir: &Path, cipher: Arc<dyn RowCipher>) -> Result<Self, Error> {
        create_dir_durably(dir)?;
        let snapshots = Self {
            dir: dir.to_owned(),
            cipher,
            current: Mutex::default(),
            building: Mutex::default(),
            is_cancelled: watch::Sender::new(false),
            is_unverified: AtomicBool::new(true),
            damaged_file_count: AtomicUsize::new(0),
            log_hold: ArchiveLogHold::default(),
        };
        let newest = snapshots.find_newest_readable(ReadDepth::Header)?;
        *snapshots.current.lock() = newest;
        remove_files(snapshots.files_with_suffix(&format!(".building{TEMPORARY_SUFFIX}"))?)?;
        snapshots.prune_old_files()?;
        Ok(snapshots)
    }

    /// Verifies the newest snapshot, once after a start. A damaged file is set aside, and the next older file is tried. A
    /// snapshot that is built or received during the check becomes the current one, whatever the check finds.
    pub fn verify_newest(&self) -> Result<(), Error> {
        self.verify_newest_with(|_, verified| verified)
    }

    /// As [`SnapshotStore::verify_newest`], but a damaged file stays the current one until a new one is made. Raft stops a leader that is
    /// asked for a snapshot and has none.
    pub fn verify_newest_while_serving(&self) -> Result<(), Error> {
        self.verify_newest_with(|previous, verified| {
            verified.or_else(|| previous.inspect(|snapshot| snapshot.is_damaged.store(true, Ordering::Relaxed)))
        })
    }

    /// Whether the current snapshot is damaged and must be built again.
    pub fn is_damaged(&self) -> bool {
        self.current().is_some_and(|current| current.is_damaged())
    }

    fn verify_newest_with(&self, choose: fn(CurrentSnapshot, CurrentSnapshot) -> CurrentSnapshot) -> Result<(), Error> {
        if self.is_unverified.load(Ordering::Acquire) {
            let previous = self.current();
            let newest = self.find_newest_readable(ReadDepth::AllParts);
            let mut current = self.current.lock();
            if current.as_ref().map(Arc::as_ptr) == previous.as_ref().map(Arc::as_ptr) {
                *current = choose(previous, newest?);
            }
            self.is_unverified.store(false, Ordering::Release);
        }
        Ok(())
    }

    /// Returns the newest file that is intact as far as `depth` reads it, and sets aside the newer, damaged files.
    fn find_newest_readable(&self, depth: ReadDepth) -> Result<CurrentSnapshot, Error> {
        for path in self.files_with_suffix(SUFFIX)?.into_iter().rev() {
            match VerifiedSnapshot::open(&path, &self.cipher, depth) {
                Ok(snapshot) => return Ok(Some(Arc::new(snapshot))),
                Err(Error::Damaged { .. }) => {
                    let mut bad = path.clone();
                    bad.as_mut_os_string().push(BAD_SUFFIX);
                    rename_durably(&path, &bad)?;
                    self.damaged_file_count.fetch_add(1, Ordering::Relaxed);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Lists the files whose names end in `suffix`, oldest log index first.
    fn files_with_suffix(&self, suffix: &str) -> Result<Vec<PathBuf>, Error> {
        let mut files = list_dir(&self.dir).map_err(io_error("list", &self.dir))?;
        files.retain(|path| path.to_str().is_some_and(|name| name.ends_with(suffix)));
        Ok(files)
    }

    fn prune_old_files(&self) -> Result<(), Error> {
        for suffix in [SUFFIX, BAD_SUFFIX] {
            let mut files = self.files_with_suffix(suffix)?;
            files.truncate(files.len().saturating_sub(SNAPSHOTS_KEPT));
            remove_files(files)?;
        }
        Ok(sync_dir(&self.dir)?)
    }

    /// Removes older snapshots, set-aside files and unfinished transfers.
    ///
    /// # Errors
    /// A file cannot be removed.
    pub fn remove_all_but_current(&self) -> Result<(), Error> {
        let Some(current) = self.current() else { return Ok(()) };
        let older = self.files_with_suffix(SUFFIX)?.into_iter().filter(|path| *path < current.path);
        let bad = self.files_with_suffix(BAD_SUFFIX)?;
        // A transfer that is still running has to start again.
        remove_files(older.chain(bad).chain(self.files_with_suffix(&format!(".receiving{TEMPORARY_SUFFIX}"))?))?;
        Ok(sync_dir(&self.dir)?)
    }

    /// The number of files that failed verification since the directory was opened.
    pub fn damaged_file_count(&self) -> usize {
        self.damaged_file_count.load(Ordering::Relaxed)
    }

    /// The newest verified snapshot.
    pub fn current(&self) -> Option<Arc<VerifiedSnapshot>> {
        self.current.lock().clone()
    }

    /// Writes all rows of a frozen view to a file, syncs it, reads it back, and makes it the current snapshot. This reads every
    /// row, so call it on a dedicated thread.
    pub fn build(&self, frozen: &mut dyn FrozenView) -> SnapshotResult {
        self.build_with_threads(frozen, Parallelism::One)
    }

    /// As [`SnapshotStore::build`]; with several threads, it writes a part while it reads the next one.
    pub fn build_with_threads(&self, frozen: &mut dyn FrozenView, threads: Parallelism) -> SnapshotResult {
        let _guard = self.building.lock();
        let id = snapshot_id(frozen.meta());
        if let Some(current) = self.current().filter(|current| current.id == id && !current.is_damaged()) {
            return Ok(current);
        }
        let path = self.dir.join(format!("{}.building{TEMPORARY_SUFFIX}", id_to_hex(&id)));
        let writer = SnapshotReceiver::resume(path.clone(), id, Arc::clone(&self.cipher));
        let result = writer.and_then(|writer| self.write_parts(frozen, writer, threads));
        // A leftover file would only use disk space until the next start removes it.
        result.inspect_err(|_| drop(fs::remove_file(&path)))
    }

    /// Aborts the running build at its next part and refuses later builds, so that a stopping node does not wait for a snapshot.
    pub fn cancel_builds(&self) {
        self.is_cancelled.send_replace(true);
        self.log_hold.release_all_entries();
    }

    /// Waits until [`SnapshotStore::cancel_builds`] is called.
    pub async fn wait_until_cancelled(&self) {
        let _ = self.is_cancelled.subscribe().wait_for(|is_cancelled| *is_cancelled).await;
    }

    /// Returns the hold that delays the purge of the log after a new snapshot, until the archive has the entries.
    pub fn log_hold(&self) -> &ArchiveLogHold {
        &self.log_hold
    }

    /// Builds and returns a snapshot if the current one ends before the index at which Raft will begin the log.
    ///
    /// A node applies committed entries even before its own log has synced them. After a crash its rows can thus be ahead of its
    /// log, and Raft restarts the log after the applied index. Without a snapshot at that index, a lagging follower cannot catch
    /// up.
    pub fn build_if_behind_log(&self, log: &WalState, store: &dyn StateStore) -> Result<CurrentSnapshot, Error> {
        let applied = store.meta().applied.map(|entry| entry.index);
        let is_ahead = applied > log.last.map(|entry| entry.index);
        let purged = if is_ahead { applied } else { log.purged.map(|entry| entry.index) };
        if purged <= self.current().and_then(|snapshot| snapshot.meta.applied).map(|entry| entry.index) {
            return Ok(None);
        }
        let snapshot = self.build(&mut *store.freeze().map_err(Error::State)?)?;
        store.checkpoint().map_err(Error::State)?;
        Ok(Some(snapshot))
    }

    fn write_parts(
        &self,
        frozen: &mut dyn FrozenView,
        mut writer: SnapshotReceiver,
        threads: Parallelism,
    ) -> SnapshotResult {
        // An earlier attempt may have left parts in the file. This build reads the rows from the beginning, so it discards them.
        if writer.next_part() > 0 {
            writer.discard_parts()?;
        }
        writer.accept_part(0, &encode_header_part(&writer.id, frozen.meta()))?;
        let parts = std::iter::from_fn(|| {
            if *self.is_cancelled.borrow() {
                return Some(Err(Error::Cancelled));
            }
            Some(frozen.next_part(PART_BYTES).map_err(Error::State))
                .filter(|rows| !rows.as_ref().is_ok_and(Vec::is_empty))
        });
        threads.run_pipeline(parts, |mut parts| {
            (&mut parts).try_for_each(|rows| writer.accept_part(writer.next_part(), &encode_rows_part(&rows?)))
        })?;
        let end = writer.verifier.end_part();
        let end_result = writer.accept_part(writer.next_part(), &end);
        if matches!(end_result, Err(Error::Damaged { .. })) {
            // The rows do not match their meta. A start would miss that, because the stored bytes may still match their checksum.
            frozen.report_digest_mismatch();
        }
        end_result?;
        self.finish_and_make_current(writer)
    }

    /// Starts or resumes receiving a snapshot, and removes the partial files of other snapshots.
    pub fn start_receiving(&self, id: SnapshotId) -> Result<SnapshotReceiver, Error> {
        let suffix = format!(".receiving{TEMPORARY_SUFFIX}");
        let path = self.dir.join(format!("{}{suffix}", id_to_hex(&id)));
        remove_files(self.files_with_suffix(&suffix)?.into_iter().filter(|other| *other != path))?;
        SnapshotReceiver::resume(path, id, Arc::clone(&self.cipher))
    }

    /// Syncs a complete file, reads it back, and makes it the current snapshot unless the current one is newer. A file that
    /// cannot be synced or read back is removed.
    pub fn finish_and_make_current(&self, receiver: SnapshotReceiver) -> SnapshotResult {
        let SnapshotReceiver { path, file, verifier, cipher, .. } = receiver;
        if !verifier.is_complete {
            return Err(Error::Incomplete { expected: verifier.next });
        }
        let synced = file.sync_all().map_err(io_error("sync", &path)).map_err(Error::File);
        let read_back = synced.and_then(|()| VerifiedSnapshot::open(&path, &cipher, ReadDepth::AllParts));
        let mut verified = read_back.inspect_err(|_| drop(fs::remove_file(&path)))?;
        let index = verified.meta.applied.map_or(0, |entry| entry.index);
        let target = self.dir.join(format!("{index:020}-{}{SUFFIX}", id_to_hex(&verified.id)));
        rename_durably(&path, &target)?;
        verified.path = target;
        let verified = Arc::new(verified);
        {
            let mut current = self.current.lock();
            if current.as_ref().is_none_or(|current| current.meta.applied <= verified.meta.applied) {
                *current = Some(Arc::clone(&verified));
            }
        }
        self.prune_old_files()?;
        Ok(verified)
    }
}

fn remove_files(paths: impl IntoIterator<Item = PathBuf>) -> Result<(), Error> {
    Ok(paths.into_iter().try_for_each(|path| fs::remove_file(&path).map_err(io_error("remove", &path)))?)
}

fn id_to_hex(id: &SnapshotId) -> String {
    format!("{:032x}", u128::from_be_bytes(*id))
}
