//! Finds the candidate patients of a file that no table names: by its folders, else by its own name, else by its DICOM header.
//!
//! A name or a CPF is safe evidence, because the importer must find exactly that person. A bare number is not: every number up to
//! the clinic's highest belongs to a patient. So a number counts only if nothing else in the path could explain it.

mod label;
#[cfg(test)]
mod tests;
mod words;

use crate::inventory::{Address, Found, ancestors, split_last};
use crate::item::Who;
use crate::recognise::{Shape, names};
use crate::{media, values};
use label::{Label, Number};
use std::collections::HashSet;

const RELATIVES: [&str; 7] = ["filho", "filha", "mae", "pai", "esposa", "esposo", "marido"];

/// Facts about an export's folders, learnt from the files in them. Each set holds folder paths.
#[derive(Default)]
pub(crate) struct Folders<'a> {
    /// Folders that hold the data of many patients, so that their names identify no patient.
    of_clinic: HashSet<&'a str>,
    /// Folders that hold a `DICOMDIR`. The device has named everything inside.
    discs: HashSet<&'a str>,
    /// Folders that hold a program.
    of_programs: HashSet<&'a str>,
    /// Folders in which the numbers in file names are counters.
    with_counters: HashSet<&'a str>,
}

/// The patients to whom a file may belong.
#[derive(Default, Debug)]
pub(crate) struct Candidates {
    pub(crate) all: Vec<Who>,
    /// At least one candidate rests on more than a few unknown words.
    pub(crate) is_convincing: bool,
    /// At least one candidate has a CPF or a common name.
    pub(crate) names_a_person: bool,
}

impl<'a> Folders<'a> {
    pub(crate) fn of(files: &'a [Found]) -> Self {
        let mut folders = Self::default();
        for Found { address, shape, .. } in files {
            let (folder, file_name) = split_last(&address.path);
            if *shape == Shape::DicomDirectory {
                folders.discs.insert(folder);
            }
            if *shape == Shape::Program {
                folders.of_programs.insert(folder);
            }
            if matches!(label_of_file(file_name), Label::Number(number) if is_counter(&number)) {
                folders.with_counters.insert(folder);
            }
        }
        folders
    }

    /// Notes a file with the data of many patients.
    pub(crate) fn add_register(&mut self, address: &'a Address) {
        self.of_clinic.extend(ancestors(&address.path));
    }

    /// Notes a file that a table names. Numbers in its neighbours' names then belong to the table, and identify no patient.
    pub(crate) fn add_listed(&mut self, address: &'a Address) {
        self.with_counters.insert(address.folder());
    }

    /// Whether the file belongs to the image viewer that is bundled on a DICOM CD.
    pub(crate) fn is_of_viewer(&self, file: &Found) -> bool {
        let path = &file.address.path;
        let Some(disc) = ancestors(path).find(|folder| self.discs.contains(folder)) else {
            return false;
        };
        let mut folders_inside = ancestors(path).take_while(|folder| folder.len() > disc.len());
        file.shape == Shape::Program
            || names::is_part_of_program(file.address.file_name())
            || (file.shape != Shape::Dicom && folders_inside.any(|folder| self.of_programs.contains(folder)))
    }

    /// Returns the candidate patients of an image, a DICOM file or a PDF.
    pub(crate) fn owners(&self, file: &Found) -> Vec<Who> {
        let header = || file.source.as_ref().filter(|_| file.shape == Shape::Dicom).and_then(media::patient_of);
        let mut found = self.owners_by_folder(file);
        if !self.is_named_by_disc(file, &file.address.path) {
            match label_of_file(file.address.file_name()) {
                Label::Person { who, .. } if found.is_convincing => found.add_rival(who),
                Label::Person { who, is_sure } => found.add_person(who, is_sure),
                Label::Number(number) if found.all.is_empty() && self.numbers_its_patient(file, &number) => {
                    found.add_number(&number);
                }
                _ => {}
            }
        }
        if !found.is_convincing {
            found.all.extend(header());
        }
        found.all
    }

    /// Returns the candidate patients that the enclosing folders suggest.
    pub(crate) fn owners_by_folder(&self, file: &Found) -> Candidates {
        let labels = self.labels(file);
        let mut found = Candidates::default();
        // `Davi Reis/filho` has the photographs of somebody else.
        if RELATIVES.contains(&values::key(split_last(file.address.folder()).1).as_str()) {
            return found;
        }
        for label in &labels {
            if let Label::Person { who, is_sure } = label {
                // In `Maria Silva/2 - Limpeza de Pele`, the number counts her visits.
                let is_position = !found.all.is_empty() && label::is_small(&who.id);
                found.add_person(
                    Who { id: if is_position { String::new() } else { who.id.clone() }, ..who.clone() },
                    *is_sure,
                );
            }
        }
        if let Some(number) = only_number(&labels, &label_of_file(file.address.file_name()))
            && !self.is_series(file, number)
            && !is_inside_other_owner(&file.address, &labels)
        {
            found.add_number(number);
        }
        found
    }

    /// Returns the labels of the enclosing folders that may be a patient's, from the user's path inwards.
    fn labels(&self, file: &Found) -> Vec<Label> {
        let Address { path, root_at, .. } = &file.address;
        let may_be_patients = |folder: &&str| folder.len() > *root_at && !self.of_clinic.contains(folder);
        let label = |folder: &str| {
            let name = split_last(folder).1;
            let is_archive = names::has_ending(name, "zip");
            match Label::of(if is_archive { names::split_ending(name).0 } else { name }) {
                _ if self.is_named_by_disc(file, folder) => Label::Neutral,
                // These numbers count the archives of a large export, or the series of a CD.
                Label::Number(number) if (is_archive && is_counter(&number)) || self.is_inside_disc(folder) => {
                    Label::Neutral
                }
                other => other,
            }
        };
        let mut labels: Vec<Label> = ancestors(path).take_while(may_be_patients).map(label).collect();
        labels.reverse();
        labels
    }

    fn is_inside_disc(&self, path: &str) -> bool {
        ancestors(path).any(|folder| self.discs.contains(folder))
    }

    fn is_named_by_disc(&self, file: &Found, path: &str) -> bool {
        file.shape == Shape::Dicom && self.is_inside_disc(path)
    }

    /// Whether the number may be a DICOM series, whose folders devices number. A number around a whole CD is not a series.
    fn is_series(&self, file: &Found, number: &Number) -> bool {
        file.shape == Shape::Dicom && number.is_small() && !number.is_marked && !self.is_inside_disc(&file.address.path)
    }

    /// Whether a file's name such as `1042.jpg` is the patient's number.
    fn numbers_its_patient(&self, file: &Found, number: &Number) -> bool {
        let is_explained = self.labels(file).iter().any(|label| *label != Label::Neutral)
            || self.with_counters.contains(file.address.folder())
            || self.is_inside_disc(&file.address.path)
            || file.shape == Shape::Dicom;
        number.is_marked || !is_explained
    }
}

impl Candidates {
    fn add_person(&mut self, who: Who, is_sure: bool) {
        self.is_convincing |= is_sure || !who.id.is_empty() || !who.birth_date.is_empty();
        self.names_a_person |= is_sure;
        // One program pads the number with zeros where another does not.
        let unpadded = Who { id: who.id.trim_start_matches('0').to_owned(), ..who.clone() };
        let is_padded = !unpadded.id.is_empty() && who.id.bytes().all(|byte| byte.is_ascii_digit());
        for who in std::iter::once(who).chain(is_padded.then_some(unpadded)) {
            if !self.all.contains(&who) {
                self.all.push(who);
            }
        }
    }

    /// Adds the person in a file's name if it differs from the folder's: the file may be misfiled. If both are patients, the
    /// importer holds the file.
    fn add_rival(&mut self, who: Who) {
        let name = values::key(&who.name);
        let has_name = |own: &Who| {
            let own = values::key(&own.name);
            name.split(' ').all(|word| own.split(' ').any(|other| other == word))
        };
        if name.contains(' ') && self.all.iter().any(|own| !own.name.is_empty()) && !self.all.iter().any(has_name) {
            self.all.push(Who { name: who.name, ..Who::default() });
        }
    }

    fn add_number(&mut self, number: &Number) {
        self.add_person(Who { id: number.digits.clone(), ..Who::default() }, false);
    }
}

/// Returns the number in the folder names, if it is the only one and no other part of the path could explain it.
fn only_number<'a>(folders: &'a [Label], file: &Label) -> Option<&'a Number> {
    let is_number = |label: &Label| matches!(label, Label::Number(_));
    let is_marked = |label: &Label| matches!(label, Label::Number(number) if number.is_marked);
    let at = folders.iter().position(is_marked).or_else(|| folders.iter().position(is_number))?;
    let (outer, Label::Number(number), inner) = (&folders[..at], &folders[at], &folders[at + 1..]) else {
        return None;
    };
    if number.is_marked {
        return Some(number);
    }
    let is_month =
        (number.digits.len() == 2 && number.is_padded()) || (number.value() <= 12 && inner.contains(&Label::Year));
    let explains_from_outside = |label: &Label| match label {
        Label::Neutral => false,
        Label::Word => number.is_small(),
        _ => true,
    };
    let explains_from_inside = |label: &Label| match label {
        Label::Number(_) | Label::Numbers | Label::Person { is_sure: true, .. } => true,
        Label::Person { .. } => number.is_small(),
        _ => false,
    };
    let is_explained = is_month
        || number.value() == 0
        || outer.iter().any(explains_from_outside)
        || inner.iter().any(explains_from_inside)
        || matches!(file, Label::Person { is_sure: true, .. });
    (!is_explained).then_some(number)
}

/// Whether the user gave a numbered folder such as `Maria Silva/1` or `2024/3`. The parent folder can only rule the number out,
/// and never identifies a patient: it may be the home directory of the user, who may be a patient too.
fn is_inside_other_owner(address: &Address, labels: &[Label]) -> bool {
    let above = split_last(address.path[..address.root_at].trim_end_matches('/')).1;
    let root = address.path[address.root_at..].split('/').next().unwrap_or_default();
    labels.first().is_some_and(|first| matches!(first, Label::Number(_)) && *first == Label::of(root))
        && matches!(
            Label::of(above),
            Label::Person { is_sure: true, .. } | Label::Number(_) | Label::Year | Label::Time | Label::Device
        )
}

fn is_counter(number: &Number) -> bool {
    !number.is_marked && (number.is_small() || number.is_padded())
}

fn label_of_file(file_name: &str) -> Label {
    match Label::of(names::split_ending(names::without_gzip(file_name)).0) {
        // Programs name files by a UUID of their own, and cameras by numbers such as `P1010042`.
        Label::Person { who, .. } if who.name.is_empty() && who.cpf.is_empty() => Label::Neutral,
        other => other,
    }
}

/// Whether a folder's name may identify a patient.
pub(crate) fn may_be_a_patients(folder_name: &str) -> bool {
    !matches!(Label::of(folder_name), Label::Neutral | Label::Word | Label::Device)
}

/// Returns `before`, `after`, `term` or `exam`, from the innermost name that indicates a kind, or else the empty string.
pub(crate) fn kind(address: &Address) -> &'static str {
    address.path[address.root_at..].rsplit('/').find_map(label::kind).unwrap_or_default()
}

/// Returns a file's day, from its name or the innermost folder. A date beside a person's name is a birth date.
pub(crate) fn day(address: &Address) -> Option<jiff::civil::Date> {
    let mut names = address.path[address.root_at..].rsplit('/');
    let file = names.next().map(|name| names::split_ending(names::without_gzip(name)).0);
    file.into_iter()
        .chain(names)
        .filter(|name| !matches!(Label::of(name), Label::Person { is_sure: true, .. }))
        .find_map(label::day)
}

/// Whether a word is a frequent given name or surname in Brazil.
pub fn is_common_name(word: &str) -> bool {
    words::find(&values::key(word)) == Some(words::Word::CommonName)
}
