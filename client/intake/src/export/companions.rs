//! Finds the files that only accompany an export: other views of the same data, and texts about the export itself.

use crate::fault::Fault;
use crate::inventory::source::Source;
use crate::inventory::{Found, ancestors, split_last};
use crate::recognise::{self, Shape, layouts, names};
use crate::table::Corrections;
use crate::text;
use std::collections::{HashMap, HashSet};

/// A larger file cannot be a list of counts or a corrections file.
const SMALL_BYTES_MAX: u64 = 256 << 10;

/// Gives each accompanying file the shape [`Shape::Ignored`].
pub(super) fn mark(files: &mut [Found]) {
    let layouts = Layouts::of(files);
    let reasons: Vec<Option<Fault>> =
        files.iter().map(|file| layouts.reason(file).or_else(|| own_reason(file))).collect();
    for (file, reason) in files.iter_mut().zip(reasons) {
        file.shape = reason.map_or(file.shape, Shape::Ignored);
    }
}

/// The folders that hold one of Plantão's own export layouts.
struct Layouts<'a> {
    standard: HashSet<&'a str>,
    extracts: HashSet<&'a str>,
}

impl<'a> Layouts<'a> {
    fn of(files: &'a [Found]) -> Self {
        let sources: HashMap<(&str, &str), &Source> =
            files.iter().filter_map(|file| Some((split_last(&file.address.path), file.source.as_ref()?))).collect();
        let standard = sources.keys().filter(|(_, name)| layouts::standard_phase(name).is_some());
        let is_extract = |folder: &&str| layouts::is_extract(&|name| sources.get(&(*folder, name)).copied().cloned());
        let with_index = sources.keys().filter(|(_, name)| *name == "index.ndjson").map(|(folder, _)| *folder);
        Self {
            standard: standard.map(|(folder, _)| *folder).collect(),
            extracts: with_index.filter(is_extract).collect(),
        }
    }

    fn reason(&self, file: &Found) -> Option<Fault> {
        let (folder, name) = split_last(&file.address.path);
        let is_in_extract = self.extracts.contains(folder);
        let holds_views = |(above, name)| self.extracts.contains(above) && layouts::is_folder_of_views(name);
        let is_view = (is_in_extract && file.source.as_ref().is_some_and(|source| layouts::is_view(name, source)))
            || ancestors(&file.address.path).map(split_last).any(holds_views)
            || (layouts::is_conflicting(name) && self.standard.contains(folder));
        if is_view {
            return Some(Fault::SecondView);
        }
        (is_in_extract && file.shape == Shape::Refused(Fault::Empty)).then_some(Fault::NoClinicalData)
    }
}

fn own_reason(file: &Found) -> Option<Fault> {
    let name = file.address.file_name();
    let small_text = || {
        let source = file.source.as_ref().filter(|source| source.bytes() <= SMALL_BYTES_MAX)?;
        Some(text::decode(&source.head(SMALL_BYTES_MAX).ok()?))
    };
    let is_companion = match file.shape {
        Shape::Json => {
            layouts::standard_phase(name).is_none() && small_text().is_some_and(|text| recognise::is_bookkeeping(&text))
        }
        Shape::Text if names::has_ending(name, "toml") => {
            small_text().is_some_and(|text| Corrections::parse(&text).is_ok())
        }
        Shape::Text | Shape::Pdf | Shape::Document(_) | Shape::Refused(Fault::Empty) => {
            names::is_readme(name) && !names::has_ending(name, "csv")
        }
        _ => false,
    };
    is_companion.then_some(Fault::NoClinicalData)
}
