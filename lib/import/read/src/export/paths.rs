//! Finds the file that a table's row names. Programs write such paths as they were on their own computer, so the search gets more
//! lenient step by step. It never takes a file from the folder of a patient other than the one in the row's path.

use crate::fault::Fault;
use crate::folders;
use crate::inventory::{FileAddress, InventoryFile, split_folder_and_name};
use crate::recognise::{FileType, names};
use crate::values;
use std::cmp::Ordering;

/// The files of an export, sorted by their reversed folded paths, so that paths with the same suffix are adjacent.
#[derive(Default)]
pub(super) struct PathIndex {
    paths: Vec<IndexedPath>,
}

struct IndexedPath {
    path: String,
    root_offset: usize,
    folded: String,
    /// The index under which the file is read, or why it cannot be read.
    outcome: Result<usize, Fault>,
}

impl PathIndex {
    /// `original` maps a file's index to the index under which the file is read.
    pub(super) fn build(files: &[InventoryFile], original: &dyn Fn(usize) -> usize) -> Self {
        let listed = |(index, InventoryFile { address, .. }): (usize, &InventoryFile)| IndexedPath {
            path: address.path.clone(),
            root_offset: address.root_offset,
            folded: fold_case_and_accents(&address.path),
            outcome: match &files[original(index)] {
                InventoryFile { source: Some(_), .. } => Ok(original(index)),
                InventoryFile { file_type: FileType::Refused(fault), .. } => Err(*fault),
                _ => Err(Fault::NoFile),
            },
        };
        let mut paths: Vec<IndexedPath> = files.iter().enumerate().map(listed).collect();
        paths.sort_by(|a, b| compare_reversed(&a.folded, &b.folded));
        Self { paths }
    }

    /// Returns the index of the file that a row of `table` names as `written`, a path with `/` separators.
    pub(super) fn find(&self, table: &FileAddress, written: &str) -> Result<usize, Fault> {
        let is_absolute = names::is_absolute(written);
        let as_written = self.find_exact(&join_normalised(if is_absolute { "" } else { table.folder() }, written));
        let goes_up = written.split('/').any(|component| component == "..");
        let by_suffix = || if goes_up { None } else { self.find_by_suffix(table, &join_normalised("", written)) };
        match as_written.or_else(by_suffix) {
            Some(file) => file.outcome,
            None if is_absolute || goes_up => Err(Fault::Outside),
            None => Err(Fault::NoFile),
        }
    }

    /// Finds the only file whose path ends like `wanted`.
    fn find_by_suffix(&self, table: &FileAddress, wanted: &str) -> Option<&IndexedPath> {
        // Matches the written `1042/a.jpg` to `fotos/1042/a.jpg`.
        let folded = fold_case_and_accents(wanted);
        if let Some(file) = single_item(self.paths_ending_in(&folded)) {
            return Some(file);
        }
        // Matches the written `C:/Sistema/fotos/1042/a.jpg` to `fotos/1042/a.jpg`.
        let (folder, file_name) = split_folder_and_name(wanted);
        let mut endings = folder.match_indices('/').map(|(find_exact, _)| &wanted[find_exact..]);
        if let Some(file) = endings.find_map(|ending| self.find_exact(&format!("{}{ending}", table.folder()))) {
            return Some(file);
        }
        // Only the file name matches, so the file must not be in a folder that may be a patient's.
        single_item(self.paths_ending_in(&fold_case_and_accents(&format!("/{file_name}")))).filter(|file| {
            let below = file.path.strip_prefix(table.folder()).unwrap_or(&file.path[file.root_offset..]);
            let (folder_below, _) = split_folder_and_name(below);
            !folder_below.split('/').any(folders::may_name_patient)
        })
    }

    /// The file at exactly this path, or else the one that differs only in letter case and accents.
    fn find_exact(&self, path: &str) -> Option<&IndexedPath> {
        let folded = fold_case_and_accents(path);
        let alike = || self.paths_ending_in(&folded).take_while(|file| file.folded == folded);
        single_item(alike().filter(|file| file.path == path)).or_else(|| single_item(alike()))
    }

    fn paths_ending_in<'a>(&'a self, ending: &str) -> impl Iterator<Item = &'a IndexedPath> + use<'a> {
        let rest = &self.paths[self.paths.partition_point(|file| compare_reversed(&file.folded, ending).is_lt())..];
        rest[..rest.partition_point(|file| file.folded.ends_with(ending))].iter()
    }
}

fn compare_reversed(a: &str, b: &str) -> Ordering {
    a.bytes().rev().cmp(b.bytes().rev())
}

fn single_item<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

/// Joins two paths, and resolves `.` and `..`.
fn join_normalised(folder: &str, relative: &str) -> String {
    let mut components = Vec::new();
    for component in folder.split('/').chain(relative.split('/')) {
        match component {
            "" | "." => {}
            ".." => drop(components.pop()),
            name => components.push(name),
        }
    }
    format!("/{}", components.join("/"))
}

/// Removes letter case and accents, which file systems and archives do not preserve reliably.
fn fold_case_and_accents(path: &str) -> String {
    let mut folded = String::with_capacity(path.len());
    for c in path.chars() {
        if c.is_ascii() {
            folded.push(c.to_ascii_lowercase());
        } else {
            folded.push_str(&values::comparison_key(c.encode_utf8(&mut [0; 4])));
        }
    }
    folded
}
