//! The bytes of a file, wherever it lies: on a disk, in a ZIP archive, or behind gzip. No file stays open between two readings.
//!
//! Every read from a disk is followed by a check of the file's [`FileStamp`], so no byte of a changed file is returned.
//! An `io::Error` of this module carries its [`Fault`], which [`fault_of`] extracts.

use crate::fault::Fault;
use crate::item::{AttachmentBody, Moment};
use bytes::Bytes;
use flate2::Crc;
use flate2::read::{DeflateDecoder, MultiGzDecoder};
use jiff::civil::DateTime;
use std::fs::{File, Metadata};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;
use std::sync::Arc;
use zip::read::OwnedZipFileEntry;
use zip::{CompressionMethod, ZipReadOptions};

/// The metadata that changes whenever a file is written, replaced or renamed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FileStamp {
    /// Device and inode.
    pub(crate) identity: (u64, u64),
    pub(super) bytes: u64,
    modified: (i64, i64),
    changed: (i64, i64),
}

impl FileStamp {
    pub(crate) fn from_metadata(metadata: &Metadata) -> Self {
        Self {
            identity: (metadata.dev(), metadata.ino()),
            bytes: metadata.len(),
            modified: (metadata.mtime(), metadata.mtime_nsec()),
            changed: (metadata.ctime(), metadata.ctime_nsec()),
        }
    }

    /// Whether the file is unchanged. A file without readable metadata counts as changed.
    pub(crate) fn matches(&self, metadata: io::Result<Metadata>) -> bool {
        metadata.is_ok_and(|now| Self::from_metadata(&now) == *self)
    }

    pub(crate) const fn modified_ms(&self) -> i64 {
        let (seconds, nanoseconds) = self.modified;
        seconds.saturating_mul(1_000).saturating_add(nanoseconds / 1_000_000)
    }
}

/// How to get at the bytes of a file.
#[derive(Clone, Debug)]
pub(crate) enum ByteSource {
    Disk {
        path: PathBuf,
        stamp: FileStamp,
    },
    /// An upload, or the copy of an archive that lies inside another.
    Open(FileWindow),
    Member {
        archive: Arc<ByteSource>,
        entry: Arc<OwnedZipFileEntry>,
        memory_bytes_max: u64,
    },
    /// `bytes` is the measured size of `packed` after decompression.
    Gzip {
        packed: Arc<ByteSource>,
        bytes: u64,
        memory_bytes_max: u64,
    },
}

impl ByteSource {
    pub(crate) fn size_bytes(&self) -> u64 {
        match self {
            Self::Disk { stamp, .. } => stamp.bytes,
            Self::Open(window) => window.bytes,
            Self::Member { entry, .. } => entry.size(),
            Self::Gzip { bytes, .. } => *bytes,
        }
    }

    /// Returns the file's modification time. A ZIP archive stores it in the local time of the computer that made the archive.
    pub(crate) fn modified_at(&self) -> Option<Moment> {
        let of_stamp = |stamp: &FileStamp| {
            let until_the_year_9999 = 0..253_370_000_000_000;
            Some(stamp.modified_ms()).filter(|ms| until_the_year_9999.contains(ms)).map(Moment::Instant)
        };
        match self {
            Self::Disk { stamp, .. } => of_stamp(stamp),
            Self::Open(FileWindow { backing: WindowStorage::File(_, Some(stamp)), .. }) => of_stamp(stamp),
            Self::Open(_) => None,
            Self::Member { archive, entry, .. } => entry_time(entry).or_else(|| archive.modified_at()),
            Self::Gzip { packed, .. } => packed.modified_at(),
        }
    }

    /// Returns the file as it is stored, which is still compressed if it is gzip.
    pub(crate) fn as_stored(&self) -> &Self {
        if let Self::Gzip { packed, .. } = self { packed } else { self }
    }

    /// Reads the file's first bytes.
    pub(crate) fn read_head(&self, bytes_max: u64) -> io::Result<Vec<u8>> {
        let mut head = Vec::with_capacity(self.size_bytes().min(bytes_max) as usize);
        self.open_stream()?.take(bytes_max).read_to_end(&mut head)?;
        Ok(head)
    }

    /// Opens the file for sequential reading, which needs little memory.
    pub(crate) fn open_stream(&self) -> io::Result<Box<dyn Read>> {
        let (archive, entry) = match self {
            Self::Disk { .. } | Self::Open(_) => return Ok(Box::new(self.open_window()?)),
            Self::Gzip { packed, bytes, .. } => {
                return Ok(Box::new(MultiGzDecoder::new(packed.open_stream()?).take(*bytes)));
            }
            Self::Member { archive, entry, .. } => (archive, &**entry),
        };
        let is_deflated = match entry.compression() {
            CompressionMethod::Stored => false,
            CompressionMethod::Deflated => true,
            // The library's readers borrow their archive, so a member with a rarer compression method is unpacked first.
            _ => return Ok(Box::new(self.open_window()?)),
        };
        let mut archive = archive.open_window()?;
        let start =
            entry.as_ref().with_reader(&mut archive, ZipReadOptions::new()).map_err(zip_error_to_io)?.data_start();
        archive.seek(SeekFrom::Start(start.ok_or_else(|| fault_to_io_error(Fault::Damaged))?))?;
        let packed = archive.take(entry.compressed_size());
        Ok(if is_deflated {
            Box::new(VerifyingReader::new(DeflateDecoder::new(packed), entry))
        } else {
            Box::new(VerifyingReader::new(packed, entry))
        })
    }

    /// Opens the file for random access. A compressed file is unpacked first.
    pub(crate) fn open_window(&self) -> io::Result<FileWindow> {
        match self {
            Self::Disk { path, stamp } => {
                // Opening a pipe that has taken the file's place would wait for ever.
                if !stamp.matches(path.metadata()) {
                    return Err(fault_to_io_error(Fault::Changed));
                }
                Ok(FileWindow::from_file(File::open(path)?, *stamp))
            }
            Self::Open(window) => Ok(window.clone()),
            Self::Member { memory_bytes_max, .. } | Self::Gzip { memory_bytes_max, .. } => {
                ScratchSpace::new(*memory_bytes_max).copy(self)
            }
        }
    }

    fn write_to(&self, out: &mut dyn io::Write) -> io::Result<u64> {
        let Self::Member { archive, entry, .. } = self else { return io::copy(&mut self.open_stream()?, out) };
        let mut archive = archive.open_window()?;
        let entry = &**entry;
        let member = entry.as_ref().with_reader(&mut archive, ZipReadOptions::new()).map_err(zip_error_to_io)?;
        io::copy(&mut VerifyingReader::new(member, entry), out)
    }
}

fn entry_time(entry: &OwnedZipFileEntry) -> Option<Moment> {
    // 1980 is what programs write when they know no time.
    let at = entry.last_modified().filter(|at| at.year() > 1980)?;
    let [month, day, hour, minute, second] =
        [at.month(), at.day(), at.hour(), at.minute(), at.second()].map(u8::cast_signed);
    DateTime::new(at.year().cast_signed(), month, day, hour, minute, second, 0).ok().map(Moment::Local)
}

/// A range of an open file or of memory, with a position of its own.
#[derive(Clone, Debug)]
pub(crate) struct FileWindow {
    backing: WindowStorage,
    start: u64,
    pub(crate) bytes: u64,
    position: u64,
}

#[derive(Clone, Debug)]
enum WindowStorage {
    /// Our own anonymous temporary files have no stamp.
    File(Arc<File>, Option<FileStamp>),
    Memory(Bytes),
}

impl FileWindow {
    const fn new(backing: WindowStorage, start: u64, bytes: u64) -> Self {
        Self { backing, start, bytes, position: 0 }
    }

    pub(crate) fn from_file(file: File, stamp: FileStamp) -> Self {
        Self::new(WindowStorage::File(Arc::new(file), Some(stamp)), 0, stamp.bytes)
    }

    pub(crate) fn from_memory(memory: Bytes) -> Self {
        let bytes = memory.len() as u64;
        Self::new(WindowStorage::Memory(memory), 0, bytes)
    }

    /// Returns a window on the first `bytes_max` bytes, positioned at the start.
    pub(crate) fn prefix_window(&self, bytes_max: u64) -> Self {
        Self::new(self.backing.clone(), self.start, self.bytes.min(bytes_max))
    }

    /// Converts the window for a caller outside this crate. The window must cover a whole file.
    pub(crate) fn into_body(self) -> io::Result<AttachmentBody> {
        match self.backing {
            WindowStorage::Memory(memory) => Ok(AttachmentBody::Memory(memory)),
            WindowStorage::File(file, _) if file.metadata()?.len() != self.bytes => {
                Err(fault_to_io_error(Fault::Changed))
            }
            WindowStorage::File(file, _) => {
                let mut file = file.try_clone()?;
                file.rewind().map(|()| AttachmentBody::File(file))
            }
        }
    }
}

impl Read for FileWindow {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let wanted = self.bytes.saturating_sub(self.position).min(buffer.len() as u64) as usize;
        let buffer = &mut buffer[..wanted];
        let offset = self.start + self.position.min(self.bytes);
        match &self.backing {
            WindowStorage::Memory(memory) => buffer.copy_from_slice(&memory[offset as usize..][..wanted]),
            WindowStorage::File(file, stamp) => {
                let outcome = file.read_exact_at(buffer, offset);
                if stamp.is_some_and(|stamp| !stamp.matches(file.metadata())) {
                    return Err(fault_to_io_error(Fault::Changed));
                }
                outcome?;
            }
        }
        self.position += wanted as u64;
        Ok(wanted)
    }
}

impl Seek for FileWindow {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(distance) => self.bytes.checked_add_signed(distance),
            SeekFrom::Current(distance) => self.position.checked_add_signed(distance),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

/// Space for unpacked copies: memory up to a limit, then one anonymous temporary file for all of them.
pub(crate) struct ScratchSpace {
    memory_bytes_left: u64,
    file: Option<Arc<File>>,
}

impl ScratchSpace {
    pub(crate) const fn new(memory_bytes_max: u64) -> Self {
        Self { memory_bytes_left: memory_bytes_max, file: None }
    }

    pub(crate) fn copy(&mut self, source: &ByteSource) -> io::Result<FileWindow> {
        if let Some(left) = self.memory_bytes_left.checked_sub(source.size_bytes()) {
            let mut memory = Vec::with_capacity(source.size_bytes() as usize);
            source.write_to(&mut memory)?;
            self.memory_bytes_left = left;
            return Ok(FileWindow::from_memory(memory.into()));
        }
        let file = match &self.file {
            Some(file) => file.clone(),
            None => self.file.insert(Arc::new(anonymous_file()?)).clone(),
        };
        let start = (&*file).seek(SeekFrom::End(0))?;
        let bytes = source.write_to(&mut &*file)?;
        Ok(FileWindow::new(WindowStorage::File(file, None), start, bytes))
    }
}

/// Creates an anonymous temporary file. On a locked server it is in memory, because a thief could read a disk's blocks.
fn anonymous_file() -> io::Result<File> {
    let is_locked = std::fs::exists("/run/plantao-keys/socket").unwrap_or(false);
    if is_locked { tempfile::tempfile_in("/dev/shm") } else { tempfile::tempfile_in(crate::scratch_directory()) }
}

/// Reads an archive member, and checks its size and checksum against its entry. The member never expands beyond that size.
struct VerifyingReader<R> {
    unpacked: R,
    bytes_left: u64,
    crc: Crc,
    crc_wanted: u32,
}

impl<R> VerifyingReader<R> {
    fn new(unpacked: R, entry: &OwnedZipFileEntry) -> Self {
        Self { unpacked, bytes_left: entry.size(), crc: Crc::new(), crc_wanted: entry.crc32() }
    }
}

impl<R: Read> Read for VerifyingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.unpacked.read(buffer)?;
        self.crc.update(&buffer[..bytes]);
        self.bytes_left = self.bytes_left.checked_sub(bytes as u64).ok_or_else(|| fault_to_io_error(Fault::Damaged))?;
        let is_damaged = match self.bytes_left {
            0 => self.crc.sum() != self.crc_wanted,
            _ => bytes == 0 && !buffer.is_empty(),
        };
        if is_damaged { Err(fault_to_io_error(Fault::Damaged)) } else { Ok(bytes) }
    }
}

/// An error that carries a fault through a reader.
pub(crate) fn fault_to_io_error(fault: Fault) -> io::Error {
    io::Error::other(fault)
}

pub(crate) fn zip_error_to_io(failure: zip::result::ZipError) -> io::Error {
    match failure {
        zip::result::ZipError::Io(failure) => failure,
        _ => fault_to_io_error(Fault::Damaged),
    }
}

/// Converts a read error to the fault that is reported to the user.
pub(crate) fn fault_of(failure: io::Error) -> Fault {
    use io::ErrorKind::{InvalidData, InvalidInput, UnexpectedEof};
    match failure.get_ref().and_then(|inner| inner.downcast_ref::<Fault>()) {
        Some(fault) => *fault,
        None if matches!(failure.kind(), InvalidData | InvalidInput | UnexpectedEof) => Fault::Damaged,
        None => Fault::Unreadable,
    }
}
