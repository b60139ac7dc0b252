//! Finds the candidate patients of a file that no table names: by its folders, else by its own name, else by its DICOM header.
//!
//! A name or a CPF is safe evidence, because the importer must find exactly that person. A bare number is not: every number up to
//! the clinic's highest belongs to a patient. So a number counts only if nothing else in the path could explain it.

mod label;
#[cfg(test)]
mod tests;
mod words;

use crate::inventory::{FileAddress, InventoryFile, ancestors, last_component, split_folder_and_name};
use crate::item::PatientRef;
use crate::recognise::{FileType, names};
use crate::{media, values};
use label::{PathLabel, PathNumber};
use std::collections::HashSet;

const RELATIVES: [&str; 7] = ["filho", "filha", "mae", "pai", "esposa", "esposo", "marido"];

/// Facts about an export's folders, learnt from the files in them. Each set holds folder paths.
#[derive(Default)]
pub(crate) struct FolderIndex<'a> {
    /// Folders that hold the data of many patients, so that their names identify no patient.
    clinic_folders: HashSet<&'a str>,
    /// Folders that hold a `DICOMDIR`. The device has named everything inside.
    discs: HashSet<&'a str>,
    /// Folders that hold a program.
    program_folders: HashSet<&'a str>,
    /// Folders in which the numbers in file names are counters.
    with_counters: HashSet<&'a str>,
}

/// The patients to whom a file may belong.
#[derive(Default, Debug)]
pub(crate) struct OwnerCandidates {
    pub(crate) all: Vec<PatientRef>,
    /// At least one candidate rests on more than a few unknown words.
    pub(crate) is_convincing: bool,
    /// At least one candidate has a CPF or a common name.
    pub(crate) names_a_person: bool,
}

impl<'a> FolderIndex<'a> {
    pub(crate) fn build(files: &'a [InventoryFile]) -> Self {
        let mut folders = Self::default();
        for InventoryFile { address, file_type, .. } in files {
            let (folder, file_name) = split_folder_and_name(&address.path);
            match file_type {
                FileType::DicomDirectory => _ = folders.discs.insert(folder),
                FileType::Program => _ = folders.program_folders.insert(folder),
                _ => {}
            }
            if matches!(label_of_file(file_name), PathLabel::Number(number) if is_counter(&number)) {
                folders.with_counters.insert(folder);
            }
        }
        folders
    }

    /// Notes a file with the data of many patients.
    pub(crate) fn mark_clinic_folder(&mut self, address: &'a FileAddress) {
        self.clinic_folders.extend(ancestors(&address.path));
    }

    /// Notes a file that a table names. Numbers in its neighbours' names then belong to the table, and identify no patient.
    pub(crate) fn mark_file_named_by_row(&mut self, address: &'a FileAddress) {
        self.with_counters.insert(address.folder());
    }

    /// Whether the file belongs to the image viewer that is bundled on a DICOM CD.
    pub(crate) fn is_viewer_file(&self, file: &InventoryFile) -> bool {
        let path = &file.address.path;
        let Some(disc) = ancestors(path).find(|folder| self.discs.contains(folder)) else { return false };
        let mut folders_inside = ancestors(path).take_while(|folder| folder.len() > disc.len());
        file.file_type == FileType::Program
            || names::is_part_of_program(file.address.file_name())
            || (file.file_type != FileType::Dicom && folders_inside.any(|folder| self.program_folders.contains(folder)))
    }

    /// Returns the candidate patients of an image, a DICOM file or a PDF.
    pub(crate) fn candidate_owners(&self, file: &InventoryFile) -> Vec<PatientRef> {
        let header = || file.source.as_ref().filter(|_| file.file_type == FileType::Dicom).and_then(media::patient_of);
        let mut owners = self.owners_by_folder(file);
        if !self.is_dicom_on_disc(file, &file.address.path) {
            match label_of_file(file.address.file_name()) {
                PathLabel::Person { who, .. } if owners.is_convincing => owners.add_person_from_file_name(who),
                PathLabel::Person { who, is_sure } => owners.add_person(who, is_sure),
                PathLabel::Number(number) if owners.all.is_empty() && self.is_patient_number(file, &number) => {
                    owners.add_number(&number);
                }
                _ => {}
            }
        }
        if !owners.is_convincing {
            owners.all.extend(header());
        }
        owners.all
    }

    /// Returns the candidate patients that the enclosing folders suggest.
    pub(crate) fn owners_by_folder(&self, file: &InventoryFile) -> OwnerCandidates {
        let labels = self.folder_labels(file);
        let mut owners = OwnerCandidates::default();
        // `Davi Reis/filho` has the photographs of somebody else.
        if RELATIVES.contains(&values::comparison_key(last_component(file.address.folder())).as_str()) {
            return owners;
        }
        for label in &labels {
            if let PathLabel::Person { who, is_sure } = label {
                // In `Maria Silva/2 - Limpeza de Pele`, the number counts her visits.
                let is_position = !owners.all.is_empty() && label::is_small(&who.id);
                let id = if is_position { String::new() } else { who.id.clone() };
                owners.add_person(PatientRef { id, ..who.clone() }, *is_sure);
            }
        }
        if let Some(number) = unambiguous_patient_number(&labels, &label_of_file(file.address.file_name()))
            && !self.may_be_dicom_series(file, number)
            && !is_numbered_subfolder(&file.address, &labels)
        {
            owners.add_number(number);
        }
        owners
    }

    /// Returns the labels of the enclosing folders that may be a patient's, from the user's path inwards.
    fn folder_labels(&self, file: &InventoryFile) -> Vec<PathLabel> {
        let FileAddress { path, root_offset: root_at, .. } = &file.address;
        let may_be_patients = |folder: &&str| folder.len() > *root_at && !self.clinic_folders.contains(folder);
        let label = |folder: &str| {
            let name = last_component(folder);
            let is_archive = names::has_extension(name, "zip");
            match PathLabel::parse(if is_archive { names::file_stem(name) } else { name }) {
                _ if self.is_dicom_on_disc(file, folder) => PathLabel::Neutral,
                // These numbers count the archives of a large export, or the series of a CD.
                PathLabel::Number(number) if (is_archive && is_counter(&number)) || self.is_inside_disc(folder) => {
                    PathLabel::Neutral
                }
                other => other,
            }
        };
        let mut labels: Vec<PathLabel> = ancestors(path).take_while(may_be_patients).map(label).collect();
        labels.reverse();
        labels
    }

    fn is_inside_disc(&self, path: &str) -> bool {
        ancestors(path).any(|folder| self.discs.contains(folder))
    }

    fn is_dicom_on_disc(&self, file: &InventoryFile, path: &str) -> bool {
        file.file_type == FileType::Dicom && self.is_inside_disc(path)
    }

    /// Whether the number may be a DICOM series, whose folders devices number. A number around a whole CD is not a series.
    fn may_be_dicom_series(&self, file: &InventoryFile, number: &PathNumber) -> bool {
        let is_small = number.is_small() && !number.is_marked;
        file.file_type == FileType::Dicom && is_small && !self.is_inside_disc(&file.address.path)
    }

    /// Whether a file's name such as `1042.jpg` is the patient's number.
    fn is_patient_number(&self, file: &InventoryFile, number: &PathNumber) -> bool {
        let is_explained = self.folder_labels(file).iter().any(|label| *label != PathLabel::Neutral)
            || self.with_counters.contains(file.address.folder())
            || self.is_inside_disc(&file.address.path)
            || file.file_type == FileType::Dicom;
        number.is_marked || !is_explained
    }
}

impl OwnerCandidates {
    fn add_person(&mut self, who: PatientRef, is_sure: bool) {
        self.is_convincing |= is_sure || !who.id.is_empty() || !who.birth_date.is_empty();
        self.names_a_person |= is_sure;
        // One program pads the number with zeros where another does not.
        let unpadded = PatientRef { id: who.id.trim_start_matches('0').to_owned(), ..who.clone() };
        let is_padded = !unpadded.id.is_empty() && who.id.bytes().all(|byte| byte.is_ascii_digit());
        for who in std::iter::once(who).chain(is_padded.then_some(unpadded)) {
            if !self.all.contains(&who) {
                self.all.push(who);
            }
        }
    }

    /// Adds the person in a file's name if it differs from the folder's: the file may be misfiled. If both are patients, the
    /// importer holds the file.
    fn add_person_from_file_name(&mut self, who: PatientRef) {
        let name = values::comparison_key(&who.name);
        let has_name = |own: &PatientRef| {
            let own = values::comparison_key(&own.name);
            name.split(' ').all(|word| own.split(' ').any(|other| other == word))
        };
        if name.contains(' ') && self.all.iter().any(|own| !own.name.is_empty()) && !self.all.iter().any(has_name) {
            self.all.push(PatientRef { name: who.name, ..PatientRef::default() });
        }
    }

    fn add_number(&mut self, number: &PathNumber) {
        let is_sure = false;
        self.add_person(PatientRef { id: number.digits.clone(), ..PatientRef::default() }, is_sure);
    }
}

/// Returns the number in the folder names, if it is the only one and no other part of the path could explain it.
fn unambiguous_patient_number<'a>(folders: &'a [PathLabel], file: &PathLabel) -> Option<&'a PathNumber> {
    let is_number = |label: &PathLabel| matches!(label, PathLabel::Number(_));
    let is_marked = |label: &PathLabel| matches!(label, PathLabel::Number(number) if number.is_marked);
    let at = folders.iter().position(is_marked).or_else(|| folders.iter().position(is_number))?;
    let PathLabel::Number(number) = &folders[at] else { return None };
    let (outer, inner) = (&folders[..at], &folders[at + 1..]);
    if number.is_marked {
        return Some(number);
    }
    let is_month =
        (number.digits.len() == 2 && number.is_padded()) || (number.value() <= 12 && inner.contains(&PathLabel::Year));
    let explains_from_outside = |label: &PathLabel| match label {
        PathLabel::Neutral => false,
        PathLabel::Word => number.is_small(),
        _ => true,
    };
    let explains_from_inside = |label: &PathLabel| match label {
        PathLabel::Number(_) | PathLabel::Numbers | PathLabel::Person { is_sure: true, .. } => true,
        PathLabel::Person { .. } => number.is_small(),
        _ => false,
    };
    let is_explained = is_month
        || number.value() == 0
        || outer.iter().any(explains_from_outside)
        || inner.iter().any(explains_from_inside)
        || matches!(file, PathLabel::Person { is_sure: true, .. });
    (!is_explained).then_some(number)
}

/// Whether the user gave a numbered folder such as `Maria Silva/1` or `2024/3`. The parent folder can only rule the number out,
/// and never identifies a patient: it may be the home directory of the user, who may be a patient too.
fn is_numbered_subfolder(address: &FileAddress, labels: &[PathLabel]) -> bool {
    let above = last_component(address.path[..address.root_offset].trim_end_matches('/'));
    let root = address.path[address.root_offset..].split('/').next().unwrap_or_default();
    labels.first().is_some_and(|first| matches!(first, PathLabel::Number(_)) && *first == PathLabel::parse(root))
        && match PathLabel::parse(above) {
            PathLabel::Person { is_sure, .. } => is_sure,
            label => matches!(label, PathLabel::Number(_) | PathLabel::Year | PathLabel::Time | PathLabel::Device),
        }
}

fn is_counter(number: &PathNumber) -> bool {
    !number.is_marked && (number.is_small() || number.is_padded())
}

fn label_of_file(file_name: &str) -> PathLabel {
    match PathLabel::parse(names::file_stem(names::without_gzip_extension(file_name))) {
        // Programs name files by a UUID of their own, and cameras by numbers such as `P1010042`.
        PathLabel::Person { who, .. } if who.name.is_empty() && who.cpf.is_empty() => PathLabel::Neutral,
        other => other,
    }
}

/// Whether a folder's name may identify a patient.
pub(crate) fn may_name_patient(folder_name: &str) -> bool {
    !matches!(PathLabel::parse(folder_name), PathLabel::Neutral | PathLabel::Word | PathLabel::Device)
}

/// Returns `before`, `after`, `term` or `exam`, from the innermost name that indicates a kind, or else the empty string.
pub(crate) fn file_kind_from_path(address: &FileAddress) -> &'static str {
    address.path[address.root_offset..].rsplit('/').find_map(label::file_kind_in).unwrap_or_default()
}

/// Returns a file's day, from its name or the innermost folder. A date beside a person's name is a birth date.
pub(crate) fn file_date_from_path(address: &FileAddress) -> Option<jiff::civil::Date> {
    let mut names = address.path[address.root_offset..].rsplit('/');
    let file = names.next().map(|name| names::file_stem(names::without_gzip_extension(name)));
    let is_person = |name: &str| matches!(PathLabel::parse(name), PathLabel::Person { is_sure: true, .. });
    file.into_iter().chain(names).filter(|name| !is_person(name)).find_map(label::date_in)
}

/// Whether a word is a frequent given name or surname in Brazil.
pub fn is_common_name(word: &str) -> bool {
    words::classify_word(&values::comparison_key(word)) == Some(words::WordClass::CommonName)
}
