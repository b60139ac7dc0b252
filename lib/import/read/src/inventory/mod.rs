//! Finds every file of an export: in folders, in ZIP archives and behind gzip. It reads only enough of each to recognise it.
//! Anything that it does not follow or unpack is listed too, with the reason.

mod archive;
mod disk;
pub(crate) mod layouts;
pub(crate) mod source;

use crate::fault::Fault;
use crate::limits::ExportLimits;
use crate::recognise::{self, FileType, names};
use crate::values;
use source::{ByteSource, FileStamp, FileWindow, ScratchSpace, fault_of};
use std::collections::HashMap;
use std::fs::File;
use std::io;
use std::path::PathBuf;

/// The longest name of a part, in characters.
const NAME_CHARS_MAX: usize = 1_000;

/// The location of a file. Both `path` and `name` use `/` separators, and treat an archive as a folder.
#[derive(Clone, Debug)]
pub(crate) struct FileAddress {
    /// The absolute path, so that files that the user gave one by one still share their folder.
    pub(crate) path: String,
    /// The offset in `path` of the file or folder that the user gave.
    pub(crate) root_offset: usize,
    /// The display name: [`PartOutline::name`](crate::PartOutline::name).
    pub(crate) name: String,
}

impl FileAddress {
    fn join(&self, below: &str) -> Self {
        let name = if self.name.is_empty() { below.to_owned() } else { format!("{}/{below}", self.name) };
        Self { path: format!("{}/{below}", self.path), root_offset: self.root_offset, name }
    }

    pub(crate) fn folder(&self) -> &str {
        let (folder, _) = split_folder_and_name(&self.path);
        folder
    }

    pub(crate) fn file_name(&self) -> &str {
        last_component(&self.path)
    }
}

/// Splits a path into its folder and its last component.
pub(crate) fn split_folder_and_name(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

pub(crate) fn last_component(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// Returns the enclosing folders of a path, innermost first.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/').map(|(end, _)| &path[..end])
}

/// A file, or a folder that is not entered.
#[derive(Debug)]
pub(crate) struct InventoryFile {
    pub(crate) address: FileAddress,
    /// `None` if the file's bytes cannot be read.
    pub(crate) source: Option<ByteSource>,
    pub(crate) file_type: FileType,
    /// The modification time of the file, or of the archive on disk that contains it.
    pub(crate) modified_ms: i64,
}

/// The files of an export, in the order of their paths.
pub(crate) struct Inventory<'a> {
    pub(crate) files: Vec<InventoryFile>,
    limits: &'a ExportLimits,
    /// The number of files and folders, including those that are not in `files`.
    count: u32,
    scratch: ScratchSpace,
    disk: disk::WalkState,
}

/// The file on the disk that is being unpacked.
struct OutermostArchive {
    modified_ms: i64,
    /// The remaining budget for the file's expanded bytes.
    bytes_left: u64,
}

impl OutermostArchive {
    fn new(stamp: &FileStamp, limits: &ExportLimits) -> Self {
        Self { modified_ms: stamp.modified_ms(), bytes_left: limits.expanded_bytes_allowed(stamp.bytes) }
    }
}

impl<'a> Inventory<'a> {
    fn new(limits: &'a ExportLimits) -> Self {
        let scratch = ScratchSpace::new(limits.memory_bytes_max);
        Self { files: Vec::new(), limits, count: 0, scratch, disk: disk::WalkState::default() }
    }

    pub(crate) fn from_upload(name: &str, file: File, limits: &'a ExportLimits) -> Result<Self, OpenError> {
        let name = name.rsplit(['/', '\\']).find(|last| !last.is_empty()).unwrap_or("upload");
        let metadata = file.metadata().map_err(|source| OpenError::Path { path: name.into(), source })?;
        let stamp = FileStamp::from_metadata(&metadata);
        let mut inventory = Self::new(limits);
        let address = FileAddress { path: format!("/{name}"), root_offset: 1, name: name.to_owned() };
        let source = ByteSource::Open(FileWindow::from_file(file, stamp));
        inventory.add_file(address, source, &mut OutermostArchive::new(&stamp, limits), 0)?;
        Ok(inventory)
    }

    /// Lists a file that lies inside `nesting` archives, and its members if it is an archive itself.
    fn add_file(
        &mut self,
        address: FileAddress,
        mut source: ByteSource,
        outer: &mut OutermostArchive,
        nesting: u8,
    ) -> Result<(), OpenError> {
        let mut members = Vec::new();
        let file_type = if names::is_system_file(address.file_name()) {
            FileType::Ignored(Fault::NoClinicalData)
        } else if names::is_disc_index(address.file_name()) {
            FileType::DicomDirectory
        } else {
            self.detect_and_unpack(&mut source, outer, nesting, &mut members).unwrap_or_else(FileType::Refused)
        };
        let archive = address.clone();
        self.push(InventoryFile { address, source: Some(source), file_type, modified_ms: outer.modified_ms })?;
        for member in members {
            match member.source {
                Ok(source) => self.add_file(archive.join(&member.path), source, outer, nesting + 1)?,
                Err(file_type) => self.add_unread(archive.join(&member.path), file_type)?,
            }
        }
        Ok(())
    }

    /// Recognises a file, and replaces `source` with its decompressed form if it is gzip.
    fn detect_and_unpack(
        &mut self,
        source: &mut ByteSource,
        outer: &mut OutermostArchive,
        nesting: u8,
        members: &mut Vec<archive::ZipMember>,
    ) -> Result<FileType, Fault> {
        let mut head = source.read_head(recognise::SAMPLE_BYTES).map_err(fault_of)?;
        if recognise::is_gzip(&head) {
            *source = archive::gunzip(source, &mut outer.bytes_left, self.limits)?;
            head = source.read_head(recognise::SAMPLE_BYTES).map_err(fault_of)?;
        }
        let file_type = recognise::detect_type(&head, source.size_bytes());
        if file_type != FileType::Archive {
            return Ok(file_type);
        }
        let seekable = match source {
            ByteSource::Disk { .. } | ByteSource::Open(_) => source.clone(),
            _ => ByteSource::Open(self.scratch.copy(source).map_err(fault_of)?),
        };
        let directory = archive::ZipDirectory::read(seekable, self.limits)?;
        if let Some(file_type) = recognise::detect_office_type(&head, &|name| directory.has_member(name)) {
            return Ok(file_type);
        }
        if nesting > 1 {
            return Err(Fault::TooLarge);
        }
        *members = directory.into_members(&mut outer.bytes_left, self.limits)?;
        Ok(FileType::Archive)
    }

    /// Lists an entry whose bytes are not read.
    fn add_unread(&mut self, address: FileAddress, file_type: FileType) -> Result<(), OpenError> {
        self.push(InventoryFile { address, source: None, file_type, modified_ms: 0 })
    }

    fn push(&mut self, found: InventoryFile) -> Result<(), OpenError> {
        self.count_toward_file_limit()?;
        self.files.push(found);
        Ok(())
    }

    fn count_toward_file_limit(&mut self) -> Result<(), OpenError> {
        self.count += 1;
        let max = self.limits.files_max;
        if self.count > max { Err(OpenError::TooManyFiles { max }) } else { Ok(()) }
    }
}

/// Generates names that are unique and safe to display.
#[derive(Default)]
pub(crate) struct UniqueNames {
    /// The number of requests for each name.
    taken: HashMap<String, u32>,
}

impl UniqueNames {
    pub(crate) fn make_unique(&mut self, wanted: &str) -> String {
        let mut name = values::single_line(wanted, NAME_CHARS_MAX);
        while let Some(count) = self.taken.get_mut(&name) {
            *count += 1;
            name = format!("{name} ({count})");
        }
        self.taken.insert(name.clone(), 1);
        name
    }
}

/// An error that prevents reading the whole export. A fault of one file is in its [`PartOutline`](crate::PartOutline) instead.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A given path does not exist, or cannot be read.
    #[error("{} cannot be read", path.display())]
    Path {
        /// The path as it was given.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// See [`ExportLimits::files_max`].
    #[error("the export has more than {max} files and folders")]
    TooManyFiles {
        /// The limit.
        max: u32,
    },
}
