//! Snapshot files. A snapshot holds all rows at one log index. It is built from a frozen view, sent in parts, and
//! verified before use. `parts` defines the parts. Other modules interpret the rows and decide when a snapshot is due.
//!
//! ```text
//! file:  "PLTSNAP1" | snapshot id[16] | frame 0 (header) | frame 1 … N (rows) | frame N+1 (end)
//! frame: length u32 BE | seal(snapshot_context(id, number), part)
//! ```
//! Parts travel as plaintext inside TLS. Each node encrypts them on disk with its own key.

pub mod log_hold;

use super::fs::{FsError, TEMPORARY_SUFFIX, create_dir_durably, rename_durably, sync_dir};
use super::keyspaces::snapshot_part_context;
use super::snapshot::log_hold::ArchiveLogHold;
use super::state::meta::FieldReader;
use super::state::row_cipher::RowCipher;
use super::state::{Error as StateError, FrozenView, RowSource, StateMeta, StateStore};
use super::threads::Parallelism;
use super::wal::WalState;
use parts::{
    END_PART, HEADER_PART, PART_BYTES, PartVerifier, ROWS_PART, add_part_to_digest, decode_header, decode_rows,
    encode_header_part, encode_rows_part, end_part,
};
use plantao_node_types::view::Row;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::watch;

mod parts;

pub use parts::{PART_BYTES_MAX, PARTS_MAX, SnapshotId, snapshot_id};
pub use parts::{encode_snapshot_parts, reencode_parts};

const MAGIC: &[u8; 8] = b"PLTSNAP1";
/// The file offset of the first frame.
const FIRST_FRAME_OFFSET: u64 = 24;
/// The longest frame: a part plus the overhead of encryption.
const FRAME_BYTES_MAX: usize = PART_BYTES_MAX + 1024;
/// The file is synced after this many bytes. Syncing a gigabyte at once would stall a log on the same disk for a second.
const SYNC_BYTES: u64 = 2 * 1024 * 1024;
/// Snapshot files to keep. An older snapshot is useless, because most log entries after it are purged.
const SNAPSHOTS_KEPT: usize = 1;
const SUFFIX: &str = ".snapshot";
const BAD_SUFFIX: &str = ".bad";

/// Why a snapshot could not be made, read or received.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
    /// The rows could not be read.
    #[error(transparent)]
    State(StateError),
    /// A part differs from what its sender, or this node, wrote. The part is discarded.
    #[error("part {part} of the snapshot is damaged")]
    Damaged { part: u32 },
    /// Parts must arrive in order. The sender should continue from `expected`.
    #[error("part {offered} of the snapshot was offered where part {expected} is next")]
    OutOfOrder { expected: u32, offered: u32 },
    /// The end part has not arrived yet.
    #[error("the snapshot is not complete: part {expected} is next")]
    Incomplete {
        /// The number of the next part to send.
        expected: u32,
    },
    /// See [`SnapshotStore::cancel_builds`].
    #[error("the snapshot was given up because the node stops")]
    Cancelled,
}

fn file_error<'a>(operation: &'static str, path: &'a Path) -> impl Fn(io::Error) -> Error + 'a {
    move |source| Error::File(FsError::Io { operation, path: path.to_owned(), source })
}

/// A complete snapshot whose every byte was read back and checked. After a start, [`SnapshotStore::verify_newest`] does that for the newest
/// file. The file stays readable while this value lives, even after a newer snapshot has replaced it.
pub struct VerifiedSnapshot {
    id: SnapshotId,
    meta: Arc<StateMeta>,
    file: File,
    path: PathBuf,
    parts: u32,
    cipher: Arc<dyn RowCipher>,
    is_damaged: AtomicBool,
}

impl std::fmt::Debug for VerifiedSnapshot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("VerifiedSnapshot").field("applied", &self.meta.applied).field("parts", &self.parts).finish()
    }
}

impl VerifiedSnapshot {
    /// Reads and verifies a whole file: each part decrypts under its own number, and the end part has the digest of all earlier
    /// parts. The rows were checked when the file was written, and are checked again when they are installed.
    fn verify(path: &Path, cipher: &Arc<dyn RowCipher>) -> Result<Self, Error> {
        let file = File::open(path).map_err(file_error("open", path))?;
        plantao_net::system::page_cache::drop_page_cache(&file);
        let length = file.metadata().map_err(file_error("read", path))?.len();
        let id = read_snapshot_id(&file).map_err(file_error("read", path))?.ok_or(Error::Damaged { part: 0 })?;
        let mut frames = FrameReader { file: &file, offset: FIRST_FRAME_OFFSET, next: 0 };
        let mut digest = blake3::Hasher::new();
        let mut header = None;
        let meta = loop {
            let number = frames.next;
            let damaged = Error::Damaged { part: number };
            let Some(part) = frames.read(&id, &**cipher).map_err(file_error("read", path))? else {
                return Err(damaged);
            };
            match (part.first(), &header) {
                (Some(&HEADER_PART), None) => header = Some(decode_header(&id, &part).ok_or(damaged)?),
                (Some(&ROWS_PART), Some(_)) => {}
                (Some(&END_PART), Some(meta)) if part == end_part(number - 1, meta.rows, &digest) => {
                    break meta.clone();
                }
                _ => return Err(damaged),
            }
            add_part_to_digest(&mut digest, &part);
        };
        let parts = frames.next;
        if frames.offset != length {
            return Err(Error::Damaged { part: parts });
        }
        Ok(Self {
            id,
            meta: Arc::new(meta),
            path: path.to_owned(),
            parts,
            cipher: Arc::clone(cipher),
            file,
            is_damaged: false.into(),
        })
    }

    /// Reads the header and the lengths of the other parts.
    fn read_header(path: &Path, cipher: &Arc<dyn RowCipher>) -> Result<Self, Error> {
        let file = File::open(path).map_err(file_error("open", path))?;
        let length = file.metadata().map_err(file_error("read", path))?.len();
        let id = read_snapshot_id(&file).map_err(file_error("read", path))?.ok_or(Error::Damaged { part: 0 })?;
        let mut frames = FrameReader { file: &file, offset: FIRST_FRAME_OFFSET, next: 0 };
        let header = frames.read(&id, &**cipher).map_err(file_error("read", path))?;
        let header = header.filter(|part| part.first() == Some(&HEADER_PART));
        let meta = header.and_then(|part| decode_header(&id, &part)).ok_or(Error::Damaged { part: 0 })?;
        while frames.offset < length {
            frames.skip().map_err(file_error("read", path))?.ok_or(Error::Damaged { part: frames.next })?;
        }
        let parts = frames.next;
        // A snapshot has at least a header and an end part.
        if frames.offset != length || parts < 2 {
            return Err(Error::Damaged { part: parts });
        }
        Ok(Self {
            id,
            meta: Arc::new(meta),
            path: path.to_owned(),
            parts,
            cipher: Arc::clone(cipher),
            file,
            is_damaged: false.into(),
        })
    }

    /// The snapshot's id, which is the same on every node.
    pub fn id(&self) -> &SnapshotId {
        &self.id
    }

    /// The log position and the digests of the snapshot's rows.
    pub fn meta(&self) -> &Arc<StateMeta> {
        &self.meta
    }

    /// The number of parts, including the header and the end part.
    pub fn parts(&self) -> u32 {
        self.parts
    }

    /// Whether a read has failed since the snapshot was verified.
    pub fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    /// Converts the result of reading a part, and marks the snapshot as damaged if the read failed.
    fn mark_damaged_if_failed<T>(&self, read: io::Result<Option<T>>, part: u32) -> Result<T, Error> {
        self.is_damaged.fetch_or(!matches!(read, Ok(Some(_))), Ordering::Relaxed);
        read.map_err(file_error("read", &self.path))?.ok_or(Error::Damaged { part })
    }

    /// Returns a reader of the plaintext parts from number `first` on, for sending to a peer.
    pub fn reader(self: &Arc<Self>, first: u32) -> Result<SnapshotReader, Error> {
        let mut frames = FrameReader { file: &self.file, offset: FIRST_FRAME_OFFSET, next: 0 };
        while frames.next < first.min(self.parts) {
            self.mark_damaged_if_failed(frames.skip(), frames.next)?;
        }
        Ok(SnapshotReader { offset: frames.offset, next: frames.next, snapshot: Arc::clone(self) })
    }

    /// Returns the snapshot's rows, for installing them in a state store.
    pub fn row_source(self: &Arc<Self>) -> Result<SnapshotRows, Error> {
        Ok(SnapshotRows { reader: self.reader(1)? })
    }
}

fn read_snapshot_id(file: &File) -> io::Result<Option<SnapshotId>> {
    let mut head = [0; FIRST_FRAME_OFFSET as usize];
    match file.read_exact_at(&mut head, 0) {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        Err(error) => return Err(error),
    }
    let mut reader = FieldReader(&head);
    Ok((reader.take_array::<8>() == Some(*MAGIC)).then(|| reader.take_array()).flatten())
}

/// Iterates over the frames of a file. `Ok(None)` means that a frame is incomplete or fails to decrypt.
struct FrameReader<'a> {
    file: &'a File,
    offset: u64,
    next: u32,
}

impl FrameReader<'_> {
    fn next_frame_length(&self) -> io::Result<Option<usize>> {
        let mut length = [0; 4];
        match self.file.read_exact_at(&mut length, self.offset) {
            Ok(()) => Ok(Some(u32::from_be_bytes(length) as usize).filter(|length| *length <= FRAME_BYTES_MAX)),
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn skip(&mut self) -> io::Result<Option<()>> {
        let Some(length) = self.next_frame_length()? else { return Ok(None) };
        self.offset += 4 + length as u64;
        self.next += 1;
        Ok(Some(()))
    }

    fn read(&mut self, id: &SnapshotId, cipher: &dyn RowCipher) -> io::Result<Option<Vec<u8>>> {
        let Some(length) = self.next_frame_length()? else { return Ok(None) };
        let mut ciphertext = vec![0; length];
        match self.file.read_exact_at(&mut ciphertext, self.offset + 4) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
            Err(error) => return Err(error),
        }
        let Ok(part) = cipher.decrypt(&snapshot_part_context(id, self.next), &ciphertext) else {
            return Ok(None);
        };
        self.offset += 4 + length as u64;
        self.next += 1;
        Ok(Some(part))
    }
}

/// Yields the plaintext parts of a snapshot, in order.
pub struct SnapshotReader {
    snapshot: Arc<VerifiedSnapshot>,
    offset: u64,
    next: u32,
}

impl SnapshotReader {
    /// Returns the next part, at most [`PART_BYTES_MAX`] long, with its number. `None` after the end part.
    pub fn next_part(&mut self) -> Result<Option<(u32, Vec<u8>)>, Error> {
        let number = self.next;
        if number >= self.snapshot.parts {
            return Ok(None);
        }
        let mut frames = FrameReader { file: &self.snapshot.file, offset: self.offset, next: number };
        let part =
            self.snapshot.mark_damaged_if_failed(frames.read(&self.snapshot.id, &*self.snapshot.cipher), number)?;
        (self.offset, self.next) = (frames.offset, frames.next);
        Ok(Some((number, part)))
    }
}

/// The rows of a snapshot, part by part.
pub struct SnapshotRows {
    reader: SnapshotReader,
}

impl RowSource for SnapshotRows {
    fn next_rows(&mut self) -> Result<Vec<Row>, StateError> {
        while let Some((_, part)) = self.reader.next_part().map_err(|_| StateError::SnapshotMismatch)? {
            if let Some((&ROWS_PART, rows)) = part.split_first() {
                let rows = decode_rows(rows).ok_or(StateError::SnapshotMismatch)?;
                if !rows.is_empty() {
                    return Ok(rows);
                }
            }
        }
        Ok(Vec::new())
    }
}

/// Receives the parts of one snapshot in order, and resumes an interrupted transfer. Dropping it keeps the received parts.
pub struct SnapshotReceiver {
    id: SnapshotId,
    path: PathBuf,
    file: File,
    offset: u64,
    /// The file offset up to which the file is synced.
    synced: u64,
    verifier: PartVerifier,
    cipher: Arc<dyn RowCipher>,
}

impl std::fmt::Debug for SnapshotReceiver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SnapshotReceiver").field("next", &self.verifier.next).finish()
    }
}

impl SnapshotReceiver {
    /// Opens the file at `path`, keeps its leading valid parts, and drops the rest.
    fn resume(path: PathBuf, id: SnapshotId, cipher: Arc<dyn RowCipher>) -> Result<Self, Error> {
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .mode(0o600)
            .open(&path)
            .map_err(file_error("open", &path))?;
        let mut verifier = PartVerifier::default();
        let mut offset = FIRST_FRAME_OFFSET;
        if read_snapshot_id(&file).map_err(file_error("read", &path))? == Some(id) {
            let mut frames = FrameReader { file: &file, offset, next: 0 };
            while let Some(part) = frames.read(&id, &*cipher).map_err(file_error("read", &path))? {
                if verifier.accept_part(&id, &part).is_none() {
                    break;
                }
                offset = frames.offset;
            }
        } else {
            file.write_all_at(&[MAGIC.as_slice(), &id].concat(), 0).map_err(file_error("write", &path))?;
        }
        file.set_len(offset).map_err(file_error("write", &path))?;
        Ok(Self { id, path, file, offset, synced: FIRST_FRAME_OFFSET, verifier, cipher })
    }

    pub fn id(&self) -> &SnapshotId {
        &self.id
    }

    /// The number of the next part to request from the sender.
    pub fn next_part(&self) -> u32 {
        self.verifier.next
    }

    /// Whether the end part has arrived.
    pub fn is_complete(&self) -> bool {
        self.verifier.is_complete
    }

    fn discard_parts(&mut self) -> Result<(), Error> {
        self.file.set_len(FIRST_FRAME_OFFSET).map_err(file_error("write", &self.path))?;
        self.verifier = PartVerifier::default();
        (self.offset, self.synced) = (FIRST_FRAME_OFFSET, FIRST_FRAME_OFFSET);
        Ok(())
    }

    /// Verifies and stores one part, and ignores a duplicate. A refused part changes nothing, except that a refused end part
    /// restarts the transfer from part 0.
    pub fn accept_part(&mut self, number: u32, part: &[u8]) -> Result<(), Error> {
        let expected = self.verifier.next;
        if number < expected {
            return Ok(());
        }
        if number > expected {
            return Err(Error::OutOfOrder { expected, offered: number });
        }
        let previous = self.verifier.clone();
        if self.verifier.accept_part(&self.id, part).is_none() {
            if part.first() == Some(&END_PART) {
                // A refused end part means that some earlier part was altered, so the transfer must start over.
                self.discard_parts()?;
            }
            return Err(Error::Damaged { part: number });
        }
        let ciphertext = self.cipher.encrypt(&snapshot_part_context(&self.id, number), part);
        let mut frame = Vec::with_capacity(ciphertext.len() + 4);
        frame.extend_from_slice(&u32::try_from(ciphertext.len()).expect("bounded by PART_BYTES_MAX").to_be_bytes());
        frame.extend_from_slice(&ciphertext);
        if let Err(source) = self.file.write_all_at(&frame, self.offset) {
            self.verifier = previous;
            return Err(file_error("write", &self.path)(source));
        }
        self.offset += frame.len() as u64;
        if self.offset - self.synced >= SYNC_BYTES {
            if let Err(source) = self.file.sync_data() {
                // A failed sync may have lost the written data, and a later sync would not report that.
                self.discard_parts()?;
                return Err(file_error("sync", &self.path)(source));
            }
            self.synced = self.offset;
        }
        Ok(())
    }
}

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
        let newest = snapshots.find_newest_readable(VerifiedSnapshot::read_header)?;
        *snapshots.lock() = newest;
        for path in snapshots.files_with_suffix(&format!(".building{TEMPORARY_SUFFIX}"))? {
            fs::remove_file(&path).map_err(file_error("remove", &path))?;
        }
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
            verified.or_else(|| previous.inspect(|it| it.is_damaged.store(true, Ordering::Relaxed)))
        })
    }

    /// Whether the current snapshot is damaged and must be built again.
    pub fn is_damaged(&self) -> bool {
        self.current().is_some_and(|current| current.is_damaged())
    }

    fn verify_newest_with(&self, choose: fn(CurrentSnapshot, CurrentSnapshot) -> CurrentSnapshot) -> Result<(), Error> {
        if self.is_unverified.load(Ordering::Acquire) {
            let previous = self.current();
            let newest = self.find_newest_readable(VerifiedSnapshot::verify);
            let mut current = self.lock();
            if current.as_ref().map(Arc::as_ptr) == previous.as_ref().map(Arc::as_ptr) {
                *current = choose(previous, newest?);
            }
            self.is_unverified.store(false, Ordering::Release);
        }
        Ok(())
    }

    /// Returns the newest file that `read` accepts, and sets aside the newer, damaged files.
    fn find_newest_readable(
        &self,
        read: fn(&Path, &Arc<dyn RowCipher>) -> Result<VerifiedSnapshot, Error>,
    ) -> Result<Option<Arc<VerifiedSnapshot>>, Error> {
        for path in self.files_with_suffix(SUFFIX)?.into_iter().rev() {
            match read(&path, &self.cipher) {
                Ok(snapshot) => return Ok(Some(Arc::new(snapshot))),
                Err(Error::Damaged { .. }) => {
                    let mut bad = path.clone().into_os_string();
                    bad.push(BAD_SUFFIX);
                    rename_durably(&path, Path::new(&bad))?;
                    self.damaged_file_count.fetch_add(1, Ordering::Relaxed);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Option<Arc<VerifiedSnapshot>>> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lists the files whose names end in `suffix`, oldest log index first.
    fn files_with_suffix(&self, suffix: &str) -> Result<Vec<PathBuf>, Error> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.dir).map_err(file_error("list", &self.dir))? {
            let path = entry.map_err(file_error("list", &self.dir))?.path();
            if path.to_str().is_some_and(|name| name.ends_with(suffix)) {
                files.push(path);
            }
        }
        files.sort();
        Ok(files)
    }

    fn prune_old_files(&self) -> Result<(), Error> {
        for suffix in [SUFFIX, BAD_SUFFIX] {
            let files = self.files_with_suffix(suffix)?;
            for path in files.iter().take(files.len().saturating_sub(SNAPSHOTS_KEPT)) {
                fs::remove_file(path).map_err(file_error("remove", path))?;
            }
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
        // A transfer that is still running has to start again.
        for path in older
            .chain(self.files_with_suffix(BAD_SUFFIX)?)
            .chain(self.files_with_suffix(&format!(".receiving{TEMPORARY_SUFFIX}"))?)
        {
            fs::remove_file(&path).map_err(file_error("remove", &path))?;
        }
        Ok(sync_dir(&self.dir)?)
    }

    /// The number of files that failed verification since the directory was opened.
    pub fn damaged_file_count(&self) -> usize {
        self.damaged_file_count.load(Ordering::Relaxed)
    }

    /// The newest verified snapshot.
    pub fn current(&self) -> Option<Arc<VerifiedSnapshot>> {
        self.lock().clone()
    }

    /// Writes all rows of a frozen view to a file, syncs it, reads it back, and makes it the current snapshot. This reads every
    /// row, so call it on a dedicated thread.
    pub fn build(&self, frozen: &mut dyn FrozenView) -> Result<Arc<VerifiedSnapshot>, Error> {
        self.build_with_threads(frozen, Parallelism::One)
    }

    /// As [`SnapshotStore::build`]; with several threads, it writes a part while it reads the next one.
    pub fn build_with_threads(
        &self,
        frozen: &mut dyn FrozenView,
        threads: Parallelism,
    ) -> Result<Arc<VerifiedSnapshot>, Error> {
        let _guard = self.building.lock().unwrap_or_else(PoisonError::into_inner);
        let id = snapshot_id(frozen.meta());
        if let Some(current) = self.current().filter(|current| current.id == id && !current.is_damaged()) {
            return Ok(current);
        }
        let path = self.dir.join(format!("{}.building{TEMPORARY_SUFFIX}", id_to_hex(&id)));
        let result = self.write_snapshot_file(frozen, id, path.clone(), threads);
        if result.is_err() {
            // A leftover file would only use disk space until the next start removes it.
            let _ = fs::remove_file(&path);
        }
        result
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
    pub fn build_if_behind_log(
        &self,
        log: &WalState,
        store: &dyn StateStore,
    ) -> Result<Option<Arc<VerifiedSnapshot>>, Error> {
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

    fn write_snapshot_file(
        &self,
        frozen: &mut dyn FrozenView,
        id: SnapshotId,
        path: PathBuf,
        threads: Parallelism,
    ) -> Result<Arc<VerifiedSnapshot>, Error> {
        let mut writer = SnapshotReceiver::resume(path, id, Arc::clone(&self.cipher))?;
        // An earlier attempt may have left parts in the file. This build reads the rows from the beginning, so it discards them.
        if writer.next_part() > 0 {
            writer.discard_parts()?;
        }
        writer.accept_part(0, &encode_header_part(&id, frozen.meta()))?;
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
        for other in self.files_with_suffix(&suffix)? {
            if other != path {
                fs::remove_file(&other).map_err(file_error("remove", &other))?;
            }
        }
        SnapshotReceiver::resume(path, id, Arc::clone(&self.cipher))
    }

    /// Syncs a complete file, reads it back, and makes it the current snapshot unless the current one is newer. A file that
    /// cannot be synced or read back is removed.
    pub fn finish_and_make_current(&self, receiver: SnapshotReceiver) -> Result<Arc<VerifiedSnapshot>, Error> {
        let SnapshotReceiver { path, file, verifier, cipher, .. } = receiver;
        if !verifier.is_complete {
            return Err(Error::Incomplete { expected: verifier.next });
        }
        let synced = file.sync_all().map_err(file_error("sync", &path));
        let mut verified = match synced.and_then(|()| VerifiedSnapshot::verify(&path, &cipher)) {
            Ok(verified) => verified,
            Err(error) => {
                let _ = fs::remove_file(&path);
                return Err(error);
            }
        };
        let index = verified.meta.applied.map_or(0, |entry| entry.index);
        let target = self.dir.join(format!("{index:020}-{}{SUFFIX}", id_to_hex(&verified.id)));
        rename_durably(&path, &target)?;
        verified.path = target;
        let verified = Arc::new(verified);
        {
            let mut current = self.lock();
            if current.as_ref().is_none_or(|current| current.meta.applied <= verified.meta.applied) {
                *current = Some(Arc::clone(&verified));
            }
        }
        self.prune_old_files()?;
        Ok(verified)
    }
}

fn id_to_hex(id: &SnapshotId) -> String {
    format!("{:032x}", u128::from_be_bytes(*id))
}
