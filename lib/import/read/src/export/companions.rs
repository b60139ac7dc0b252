//! Finds the files that only accompany an export: other views of the same data, and texts about the export itself.

use crate::encoding;
use crate::fault::Fault;
use crate::inventory::source::ByteSource;
use crate::inventory::{InventoryFile, ancestors, layouts, split_folder_and_name};
use crate::recognise::{FileType, is_export_metadata, names};
use crate::table::Corrections;
use std::collections::{HashMap, HashSet};

/// A larger file cannot be a list of counts or a corrections file.
const SMALL_BYTES_MAX: u64 = 256 << 10;

/// Gives each accompanying file the type [`FileType::Ignored`].
pub(super) fn mark_ignored(files: &mut [InventoryFile]) {
    let layouts = PlantaoExportFolders::detect(files);
    let reasons: Vec<Option<Fault>> =
        files.iter().map(|file| layouts.ignore_reason(file).or_else(|| standalone_ignore_reason(file))).collect();
    for (file, ignore_reason) in files.iter_mut().zip(reasons) {
        file.file_type = ignore_reason.map_or(file.file_type, FileType::Ignored);
    }
}

/// The folders that hold one of Plantão's own export layouts.
struct PlantaoExportFolders<'a> {
    standard: HashSet<&'a str>,
    extracts: HashSet<&'a str>,
}

impl<'a> PlantaoExportFolders<'a> {
    fn detect(files: &'a [InventoryFile]) -> Self {
        let files =
            files.iter().filter_map(|file| Some((split_folder_and_name(&file.address.path), file.source.as_ref()?)));
        let sources: HashMap<(&str, &str), &ByteSource> = files.collect();
        let standard = sources.keys().filter(|(_, name)| layouts::phase_of_standard_file(name).is_some());
        let is_extract =
            |folder: &&str| layouts::is_extract_output(&|name| sources.get(&(*folder, name)).copied().cloned());
        let with_index = sources.keys().filter(|(_, name)| *name == "index.ndjson").map(|(folder, _)| *folder);
        let extracts = with_index.filter(is_extract).collect();
        Self { standard: standard.map(|(folder, _)| *folder).collect(), extracts }
    }

    fn ignore_reason(&self, file: &InventoryFile) -> Option<Fault> {
        let (folder, name) = split_folder_and_name(&file.address.path);
        let is_in_extract = self.extracts.contains(folder);
        let holds_views = |(above, name)| self.extracts.contains(above) && layouts::is_redundant_extract_folder(name);
        let is_view = (is_in_extract
            && file.source.as_ref().is_some_and(|source| layouts::is_redundant_view(name, source)))
            || ancestors(&file.address.path).map(split_folder_and_name).any(holds_views)
            || (layouts::is_conflicting_bookings_file(name) && self.standard.contains(folder));
        if is_view {
            return Some(Fault::SecondView);
        }
        (is_in_extract && file.file_type == FileType::Refused(Fault::Empty)).then_some(Fault::NoClinicalData)
    }
}

fn standalone_ignore_reason(file: &InventoryFile) -> Option<Fault> {
    let name = file.address.file_name();
    let is_small_text_with = |test: fn(&str) -> bool| {
        let source = file.source.as_ref().filter(|source| source.size_bytes() <= SMALL_BYTES_MAX);
        source.is_some_and(|it| it.read_head(SMALL_BYTES_MAX).is_ok_and(|head| test(&encoding::decode_sample(&head))))
    };
    let is_companion = match file.file_type {
        FileType::Json => layouts::phase_of_standard_file(name).is_none() && is_small_text_with(is_export_metadata),
        FileType::Text if names::has_extension(name, "toml") => is_small_text_with(|it| Corrections::parse(it).is_ok()),
        FileType::Text | FileType::Pdf | FileType::Document(_) | FileType::Refused(Fault::Empty) => {
            names::is_readme(name) && !names::has_extension(name, "csv")
        }
        _ => false,
    };
    is_companion.then_some(Fault::NoClinicalData)
}
