//! Lists the members of a ZIP archive, and measures a gzip file. A ZIP archive is judged by its directory alone, and
//! [`ByteSource`] later holds each member to the size that the directory gives it.

use super::source::{ByteSource, fault_of, zip_error_to_io};
use crate::encoding::garbled;
use crate::encoding::plausibility::CodePage;
use crate::fault::Fault;
use crate::limits::ExportLimits;
use crate::recognise::{FileType, names};
use flate2::read::MultiGzDecoder;
use std::io::{BufReader, Read};
use std::sync::Arc;
use zip::SUPPORTED_COMPRESSION_METHODS;
use zip::read::{Config, OwnedZipFileEntry};
use zip::unstable::read::ZipIterable;

/// The fixed part of the header in front of each member.
const LOCAL_HEADER_BYTES: u64 = 30;
/// The longest path that Linux accepts.
const PATH_BYTES_MAX: usize = 4_096;

/// A file in a ZIP archive.
pub(super) struct ZipMember {
    pub(super) path: String,
    /// The member's bytes, or why they are not read.
    pub(super) source: Result<ByteSource, FileType>,
}

/// The entries of a ZIP archive.
pub(super) struct ZipDirectory {
    archive: Arc<ByteSource>,
    entries: Vec<OwnedZipFileEntry>,
}

impl ZipDirectory {
    pub(super) fn read(archive: ByteSource, limits: &ExportLimits) -> Result<Self, Fault> {
        let damage = |failure| fault_of(zip_error_to_io(failure));
        // The library seeks before each entry, which empties the buffer, so the buffer need not hold more than one entry.
        let reader = BufReader::with_capacity(512, archive.open_window().map_err(fault_of)?);
        // Unlike `ZipArchive`, `ZipIterable` knows the number of entries before it reads them, and keeps duplicate names.
        let mut directory = ZipIterable::try_new(reader, Config::default()).map_err(damage)?;
        if directory.len() > limits.archive_entries_max {
            return Err(Fault::TooLarge);
        }
        let entries = directory.files().map_err(damage)?.map(|entry| entry.map(OwnedZipFileEntry::from));
        Ok(Self { entries: entries.collect::<Result<_, _>>().map_err(damage)?, archive: Arc::new(archive) })
    }

    pub(super) fn has_member(&self, name: &str) -> bool {
        self.entries.iter().any(|entry| entry.name_raw().eq_ignore_ascii_case(name.as_bytes()))
    }

    /// Returns the members sorted by path, and subtracts their sizes from `bytes_left`.
    pub(super) fn into_members(mut self, bytes_left: &mut u64, limits: &ExportLimits) -> Result<Vec<ZipMember>, Fault> {
        let bytes = self.entries.iter().fold(0, |sum: u64, entry| sum.saturating_add(entry.size()));
        *bytes_left = bytes_left.checked_sub(bytes).ok_or(Fault::TooLarge)?;
        self.entries.sort_by_key(OwnedZipFileEntry::header_start);
        let has_long_path = self.entries.iter().any(|entry| entry.name_raw().len() > PATH_BYTES_MAX);
        if has_long_path || self.entries.windows(2).any(|pair| member_end_offset(&pair[0]) > pair[1].header_start()) {
            return Err(Fault::Damaged);
        }
        let files = self.entries.into_iter().filter(|entry| !entry.is_dir());
        let mut members: Vec<ZipMember> = files.map(|entry| ZipMember::new(&self.archive, entry, limits)).collect();
        members.sort_by(|a, b| a.path.split('/').cmp(b.path.split('/')));
        if members.is_empty() { Err(Fault::Empty) } else { Ok(members) }
    }
}

/// Returns the earliest offset at which the next member may begin. Overlapping members are a way to build a ZIP bomb.
fn member_end_offset(entry: &OwnedZipFileEntry) -> u64 {
    entry.header_start().saturating_add(LOCAL_HEADER_BYTES).saturating_add(entry.compressed_size())
}

impl ZipMember {
    fn new(archive: &Arc<ByteSource>, entry: OwnedZipFileEntry, limits: &ExportLimits) -> Self {
        // Windows in Brazil writes names in code page 850. The library reads 437, which has no "ã".
        let raw = entry.name_raw();
        let (written, is_garbled) = match str::from_utf8(raw) {
            Ok(name) => (name.to_owned(), false),
            Err(_) => (raw.iter().map(|byte| CodePage::Dos.decode(*byte)).collect(), garbled::is_garbled_in_dos(raw)),
        };
        let written = written.replace('\\', "/");
        let components: Vec<&str> = written.split('/').filter(|component| !matches!(*component, "" | ".")).collect();
        let source = if names::is_absolute(&written) || components.contains(&"..") || entry.is_symlink() {
            Err(FileType::Refused(Fault::Outside))
        } else if components.iter().rev().skip(1).any(|folder| names::is_system_folder(folder)) {
            Err(FileType::Ignored(Fault::NoClinicalData))
        } else if components.len() > limits.depth_max {
            Err(FileType::Refused(Fault::TooLarge))
        } else if is_garbled {
            Err(FileType::Refused(Fault::Garbled))
        } else if entry.encrypted() {
            Err(FileType::Refused(Fault::Encrypted))
        } else if !SUPPORTED_COMPRESSION_METHODS.contains(&entry.compression()) {
            Err(FileType::Refused(Fault::ArchiveFormat))
        } else {
            let memory_bytes_max = limits.memory_bytes_max;
            Ok(ByteSource::Member { archive: archive.clone(), entry: Arc::new(entry), memory_bytes_max })
        };
        Self { path: components.join("/"), source }
    }
}

/// Returns the content of a gzip file. The file does not state its size, so this expands it once, up to `bytes_left`.
pub(super) fn gunzip(packed: &ByteSource, bytes_left: &mut u64, limits: &ExportLimits) -> Result<ByteSource, Fault> {
    let allowed = limits.expanded_bytes_allowed(packed.size_bytes()).min(*bytes_left);
    // The limit of `take` counts the packed bytes down.
    let mut unpacked = MultiGzDecoder::new(packed.open_stream().map_err(fault_of)?.take(u64::MAX));
    let mut buffer = vec![0; 64 << 10];
    let mut bytes = 0;
    loop {
        let more = unpacked.read(&mut buffer).map_err(fault_of)? as u64;
        if more == 0 {
            let memory_bytes_max = limits.memory_bytes_max;
            return Ok(ByteSource::Gzip { packed: Arc::new(packed.clone()), bytes, memory_bytes_max });
        }
        bytes += more;
        *bytes_left = bytes_left.saturating_sub(more);
        // Checking the ratio against the bytes read so far stops a large bomb as early as a small one.
        if bytes > allowed.min(limits.expanded_bytes_allowed(u64::MAX - unpacked.get_ref().limit())) {
            return Err(Fault::TooLarge);
        }
    }
}
