//! Snapshot files. A snapshot holds all rows at one log index. It is built from a frozen view, sent in parts, and
//! verified before use. `parts` defines the parts, and `store` manages the directory. Other modules interpret the rows and
//! decide when a snapshot is due.
//!
//! ```text
//! file:  "PLTSNAP1" | snapshot id[16] | frame 0 (header) | frame 1 … N (rows) | frame N+1 (end)
//! frame: length u32 BE | seal(snapshot_context(id, number), part)
//! ```
//! Parts travel as plaintext inside TLS. Each node encrypts them on disk with its own key.

pub mod log_hold;

use super::fs::{FsError, io_error};
use super::keyspaces::snapshot_part_context;
use super::state::row_cipher::RowCipher;
use super::state::{Error as StateError, RowSource, StateMeta};
use parts::{END_PART, PartVerifier, ROWS_PART, add_part_to_digest, decode_header, decode_rows, end_part};
use plantao_node_types::view::Row;
use plantao_text::text;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

mod parts;
mod store;

pub use parts::{PART_BYTES_MAX, PARTS_MAX, SnapshotId, snapshot_id};
pub use parts::{encode_snapshot_parts, reencode_parts};
pub use store::SnapshotStore;

const MAGIC: &[u8; 8] = b"PLTSNAP1";
/// The file offset of the first frame.
const FIRST_FRAME_OFFSET: u64 = 24;
/// The longest frame: a part plus the overhead of encryption.
const FRAME_BYTES_MAX: usize = PART_BYTES_MAX + 1024;
/// The file is synced after this many bytes. Syncing a gigabyte at once would stall a log on the same disk for a second.
const SYNC_BYTES: u64 = 2 * 1024 * 1024;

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
    #[error("{}", text!("store-snapshot-damaged", part))]
    Damaged { part: u32 },
    /// Parts must arrive in order. The sender should continue from `expected`.
    #[error("part {offered} of the snapshot was offered where part {expected} is next")]
    OutOfOrder { expected: u32, offered: u32 },
    /// The end part has not arrived yet.
    #[error("{}", text!("store-snapshot-incomplete", expected))]
    Incomplete {
        /// The number of the next part to send.
        expected: u32,
    },
    /// See [`SnapshotStore::cancel_builds`].
    #[error("the snapshot was given up because the node stops")]
    Cancelled,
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

/// How much of a snapshot file is read when it is opened.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReadDepth {
    /// Reads the header and the lengths of the other parts.
    Header,
    /// Reads and verifies the whole file: each part decrypts under its own number, and the end part has the digest of all earlier
    /// parts. The rows were checked when the file was written, and are checked again when they are installed.
    AllParts,
}

impl VerifiedSnapshot {
    fn open(path: &Path, cipher: &Arc<dyn RowCipher>, depth: ReadDepth) -> Result<Self, Error> {
        let file = File::open(path).map_err(io_error("open", path))?;
        if depth == ReadDepth::AllParts {
            plantao_net::system::page_cache::drop_page_cache(&file);
        }
        let read_error = &io_error("read", path);
        let length = file.metadata().map_err(read_error)?.len();
        let id = read_snapshot_id(&file).map_err(read_error)?.ok_or(Error::Damaged { part: 0 })?;
        let mut frames = FrameReader { file: &file, offset: FIRST_FRAME_OFFSET, next: 0 };
        let header = frames.read(&id, &**cipher).map_err(read_error)?.ok_or(Error::Damaged { part: 0 })?;
        let meta = Arc::new(decode_header(&id, &header).ok_or(Error::Damaged { part: 0 })?);
        if depth == ReadDepth::AllParts {
            let mut digest = blake3::Hasher::new();
            add_part_to_digest(&mut digest, &header);
            loop {
                let number = frames.next;
                match frames.read(&id, &**cipher).map_err(read_error)? {
                    Some(part) if part.first() == Some(&ROWS_PART) => add_part_to_digest(&mut digest, &part),
                    Some(part) if part == end_part(number - 1, meta.rows, &digest) => break,
                    _ => return Err(Error::Damaged { part: number }),
                }
            }
        } else {
            while frames.offset < length {
                frames.skip().map_err(read_error)?.ok_or(Error::Damaged { part: frames.next })?;
            }
        }
        let parts = frames.next;
        // A snapshot has at least a header and an end part.
        if frames.offset != length || parts < 2 {
            return Err(Error::Damaged { part: parts });
        }
        Ok(Self { id, meta, path: path.to_owned(), parts, cipher: Arc::clone(cipher), file, is_damaged: false.into() })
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
        read.map_err(io_error("read", &self.path))?.ok_or(Error::Damaged { part })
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
    pub fn row_source(self: &Arc<Self>) -> Result<impl RowSource + use<>, Error> {
        self.reader(1)
    }
}

/// Fills `bytes` from `offset`. Returns `false` if the file ends first.
fn try_read_exact_at(file: &File, bytes: &mut [u8], offset: u64) -> io::Result<bool> {
    match file.read_exact_at(bytes, offset) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
        read => read.map(|()| true),
    }
}

fn read_snapshot_id(file: &File) -> io::Result<Option<SnapshotId>> {
    let mut head = [0; FIRST_FRAME_OFFSET as usize];
    let is_complete = try_read_exact_at(file, &mut head, 0)?;
    Ok(head.last_chunk().copied().filter(|_| is_complete && head.starts_with(MAGIC)))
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
        let is_complete = try_read_exact_at(self.file, &mut length, self.offset)?;
        Ok(Some(u32::from_be_bytes(length) as usize).filter(|length| is_complete && *length <= FRAME_BYTES_MAX))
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
        if !try_read_exact_at(self.file, &mut ciphertext, self.offset + 4)? {
            return Ok(None);
        }
        let Ok(part) = cipher.decrypt(&snapshot_part_context(id, self.next), &ciphertext) else { return Ok(None) };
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

impl RowSource for SnapshotReader {
    fn next_rows(&mut self) -> Result<Vec<Row>, StateError> {
        while let Some((_, part)) = self.next_part().map_err(|_| StateError::SnapshotMismatch)? {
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
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).mode(0o600).open(&path);
        let file = file.map_err(io_error("open", &path))?;
        let mut verifier = PartVerifier::default();
        let mut offset = FIRST_FRAME_OFFSET;
        if read_snapshot_id(&file).map_err(io_error("read", &path))? == Some(id) {
            let mut frames = FrameReader { file: &file, offset, next: 0 };
            while let Some(part) = frames.read(&id, &*cipher).map_err(io_error("read", &path))?
                && verifier.accept_part(&id, &part).is_some()
            {
                offset = frames.offset;
            }
        } else {
            file.write_all_at(&[MAGIC.as_slice(), &id].concat(), 0).map_err(io_error("write", &path))?;
        }
        file.set_len(offset).map_err(io_error("write", &path))?;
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
        self.file.set_len(FIRST_FRAME_OFFSET).map_err(io_error("write", &self.path))?;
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
        let length = u32::try_from(ciphertext.len()).expect("bounded by PART_BYTES_MAX");
        let frame = [&length.to_be_bytes()[..], &ciphertext].concat();
        if let Err(source) = self.file.write_all_at(&frame, self.offset) {
            self.verifier = previous;
            return Err(io_error("write", &self.path)(source).into());
        }
        self.offset += frame.len() as u64;
        if self.offset - self.synced >= SYNC_BYTES {
            if let Err(source) = self.file.sync_data() {
                // A failed sync may have lost the written data, and a later sync would not report that.
                self.discard_parts()?;
                return Err(io_error("sync", &self.path)(source).into());
            }
            self.synced = self.offset;
        }
        Ok(())
    }
}
