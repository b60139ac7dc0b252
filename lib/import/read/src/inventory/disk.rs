//! Walks the folders that a user named. It follows no link that it finds there: a link either leads to something that the walk
//! reaches anyway, or out of the export.

use super::source::{ByteSource, FileStamp};
use super::{FileAddress, Inventory, OpenError, OutermostArchive, UniqueNames, layouts};
use crate::fault::Fault;
use crate::limits::ExportLimits;
use crate::recognise::{FileType, SAMPLE_BYTES, names};
use plantao_text::{Phrase, Text};
use std::collections::{HashMap, HashSet};
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};

/// The state of the directory walk.
#[derive(Default)]
pub(super) struct WalkState {
    /// The paths that the user gave, with symbolic links resolved.
    roots: Vec<PathBuf>,
    paths: HashSet<PathBuf>,
    /// The index of each file in the inventory, by its device and inode.
    files: HashMap<(u64, u64), usize>,
    /// The inventory index of each additional path to a file, with that file's device and inode.
    duplicate_paths: Vec<(usize, (u64, u64))>,
    folders: Vec<(PathBuf, FileAddress, FileStamp)>,
}

impl<'a> Inventory<'a> {
    pub(crate) fn from_paths(
        paths: &[PathBuf],
        limits: &'a ExportLimits,
        on_read: &dyn Fn(u64),
    ) -> Result<Self, OpenError> {
        let mut inventory = Self::new(limits);
        let mut roots = Vec::new();
        for path in paths {
            let (real, metadata) = open_root(path).map_err(|source| OpenError::Path { path: path.clone(), source })?;
            inventory.disk.roots.push(real.clone());
            roots.push((path, real, metadata));
        }
        let mut root_names = UniqueNames::default();
        for (written, real, metadata) in &roots {
            if inventory.disk.paths.contains(real) {
                continue;
            }
            // A link that the user names keeps its own name and place, beside the other files of its folder.
            let place = resolve_parent(written).unwrap_or_else(|| real.clone());
            let path = place.to_string_lossy().trim_end_matches('/').to_owned();
            let last = super::last_component(&path);
            let is_only_folder = paths.len() == 1 && metadata.is_dir();
            let name = if is_only_folder { String::new() } else { root_names.make_unique(last) };
            let address = FileAddress { root_offset: path.len() - last.len(), name, path };
            inventory.visit_path(real, address, metadata, 0, on_read)?;
        }
        Ok(inventory)
    }

    fn visit_path(
        &mut self,
        path: &Path,
        address: FileAddress,
        metadata: &Metadata,
        depth: usize,
        on_read: &dyn Fn(u64),
    ) -> Result<(), OpenError> {
        if !self.disk.paths.insert(path.to_owned()) {
            return Ok(());
        }
        let stamp = FileStamp::from_metadata(metadata);
        if metadata.is_dir() {
            self.visit_folder(path, address, stamp, depth, on_read)
        } else if metadata.is_symlink() {
            self.visit_link(path, address)
        } else if !metadata.is_file() {
            self.add_unread(address, FileType::Refused(Fault::NoFile))
        } else if self.disk.files.contains_key(&stamp.identity) {
            self.add_duplicate_path(address, &stamp)
        } else {
            on_read(metadata.len().min(SAMPLE_BYTES));
            self.disk.files.insert(stamp.identity, self.files.len());
            let source = ByteSource::Disk { path: path.to_owned(), stamp };
            self.add_file(address, source, &mut OutermostArchive::new(&stamp, self.limits), 0)
        }
    }

    fn visit_folder(
        &mut self,
        path: &Path,
        address: FileAddress,
        stamp: FileStamp,
        depth: usize,
        on_read: &dyn Fn(u64),
    ) -> Result<(), OpenError> {
        if depth > 0 && names::is_system_folder(address.file_name()) {
            return self.add_unread(address, FileType::Ignored(Fault::NoClinicalData));
        }
        // These folders hold a file per record, which can be millions of files.
        if layouts::is_redundant_extract_folder(address.file_name()) && path.parent().is_some_and(is_extract_output) {
            return self.add_unread(with_display_name(address), FileType::Ignored(Fault::SecondView));
        }
        if depth > self.limits.depth_max {
            return self.add_unread(address, FileType::Refused(Fault::TooLarge));
        }
        let Ok(children) = self.list_children(path) else {
            return self.add_unread(with_display_name(address), FileType::Refused(Fault::Unreadable));
        };
        if children.len() > self.limits.files_max as usize {
            return Err(OpenError::TooManyFiles { max: self.limits.files_max });
        }
        self.count_toward_file_limit()?;
        for child in children {
            let path = path.join(&child);
            let address = address.join(&child.to_string_lossy());
            match path.symlink_metadata() {
                Ok(metadata) => self.visit_path(&path, address, &metadata, depth + 1, on_read)?,
                Err(_) => {
                    self.disk.paths.insert(path);
                    self.add_unread(address, FileType::Refused(Fault::Unreadable))?;
                }
            }
        }
        self.disk.folders.push((path.to_owned(), address, stamp));
        Ok(())
    }

    /// Returns the sorted names in a folder. Stops at one more than the export's file limit.
    fn list_children(&self, folder: &Path) -> io::Result<Vec<OsString>> {
        let entries = fs::read_dir(folder)?.take(self.limits.files_max as usize + 1);
        let mut children = entries.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
        children.sort();
        Ok(children)
    }

    fn visit_link(&mut self, path: &Path, address: FileAddress) -> Result<(), OpenError> {
        let (Ok(target), Ok(metadata)) = (path.canonicalize(), path.metadata()) else {
            return self.add_unread(address, FileType::Refused(Fault::NoFile));
        };
        if self.disk.roots.iter().any(|root| target.starts_with(root)) {
            self.add_duplicate_path(address, &FileStamp::from_metadata(&metadata))
        } else {
            self.add_unread(address, FileType::Refused(Fault::Outside))
        }
    }

    fn add_duplicate_path(&mut self, address: FileAddress, stamp: &FileStamp) -> Result<(), OpenError> {
        self.disk.duplicate_paths.push((self.files.len(), stamp.identity));
        self.add_unread(address, FileType::Ignored(Fault::SecondView))
    }

    /// Returns the index under which the file at `index` is read. It differs if `index` is an additional path to the file.
    pub(crate) fn original_index(&self, index: usize) -> usize {
        let repeat = self.disk.duplicate_paths.binary_search_by_key(&index, |(repeat, _)| *repeat).ok();
        let duplicate = repeat.map(|at| &self.disk.duplicate_paths[at]);
        duplicate.and_then(|(_, file)| self.disk.files.get(file)).copied().unwrap_or(index)
    }

    /// The folder of the file at `index`, if the user named that file itself.
    pub(crate) fn folder_of_file_argument(&self, index: usize) -> Option<PathBuf> {
        let ByteSource::Disk { path, .. } = self.files[index].source.as_ref()?.as_stored() else { return None };
        path.parent().filter(|_| self.disk.roots.contains(path)).map(Path::to_owned)
    }

    /// Adds the file at `path`, which lies below the `folder` of the file at `index`.
    pub(crate) fn add_file_beside(&mut self, index: usize, folder: &Path, path: &Path) -> Result<(), OpenError> {
        let (Ok(below), Ok(metadata)) = (path.strip_prefix(folder), path.metadata()) else { return Ok(()) };
        let named = &self.files[index].address;
        let beside = FileAddress { path: named.folder().into(), name: String::new(), root_offset: named.root_offset };
        self.visit_path(path, beside.join(&below.to_string_lossy()), &metadata, 0, &|_| ())
    }

    /// Returns the names of files that have appeared since their folder was listed, which means that the export was unfinished.
    pub(crate) fn files_added_since_listing(&self) -> Vec<String> {
        let mut late_files = Vec::new();
        for (folder, address, stamp) in &self.disk.folders {
            if stamp.matches(folder.metadata()) {
                continue;
            }
            for child in self.list_children(folder).unwrap_or_default() {
                let name = child.to_string_lossy();
                if !self.disk.paths.contains(&folder.join(&child)) && !names::is_system_file(&name) {
                    late_files.push(address.join(&name).name);
                }
            }
        }
        late_files
    }
}

fn open_root(path: &Path) -> io::Result<(PathBuf, Metadata)> {
    let metadata = path.metadata()?;
    if metadata.is_dir() {
        fs::read_dir(path)?;
    } else if !metadata.is_file() {
        return Err(io::Error::new(
            io::ErrorKind::InvalidInput,
            Text::from(Phrase("client-import-not-file-or-folder")),
        ));
    }
    Ok((path.canonicalize()?, metadata))
}

/// Resolves symbolic links in the path's folders, but not in its last component.
fn resolve_parent(written: &Path) -> Option<PathBuf> {
    let written = std::path::absolute(written).ok()?;
    Some(written.parent()?.canonicalize().ok()?.join(written.file_name()?))
}

/// Names are relative to a single given folder, so that folder's own name is empty. This shows its file name instead.
fn with_display_name(address: FileAddress) -> FileAddress {
    if address.name.is_empty() { FileAddress { name: address.file_name().to_owned(), ..address } } else { address }
}

fn is_extract_output(folder: &Path) -> bool {
    layouts::is_extract_output(&|name| {
        let path = folder.join(name);
        let metadata = path.symlink_metadata().ok().filter(Metadata::is_file)?;
        Some(ByteSource::Disk { path, stamp: FileStamp::from_metadata(&metadata) })
    })
}
