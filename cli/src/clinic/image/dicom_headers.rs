//! Compares the patients that DICOM headers name with each other.

use super::files::{FileSelection, InputFile};
use crate::failure::{Failure, Result};
use plantao_client::images::{HeaderMatch, HeaderPatient, have_different_patient_codes, match_header};

/// Each header is compared with at most this many distinct earlier headers. One person's name has few people.
const SPELLINGS_MAX: usize = 100;

/// Refuses folders whose files name several patients. On a CD with an index, two different patient codes also count as two
/// patients.
pub(super) fn check_one_patient(selection: &FileSelection) -> Result<()> {
    let mut people: Vec<(&InputFile, &HeaderPatient)> = Vec::new();
    for file in selection.files.iter().filter(|file| file.is_in_folder) {
        let Some(who) = file.header.as_ref().filter(|who| people.iter().all(|(_, known)| known != who)) else {
            continue;
        };
        let is_another = |known: &HeaderPatient| match match_header(who, known).min(match_header(known, who)) {
            HeaderMatch::Same => false,
            HeaderMatch::Unconfirmed => !selection.indexes.is_empty() && have_different_patient_codes(known, who),
            HeaderMatch::Other => true,
        };
        if let Some((first, _)) = people.iter().find(|(_, known)| is_another(known)) {
            return Err(Failure::SeveralPatients { one: first.path.clone(), other: file.path.clone() });
        }
        if people.len() < SPELLINGS_MAX {
            people.push((file, who));
        }
    }
    Ok(())
}
