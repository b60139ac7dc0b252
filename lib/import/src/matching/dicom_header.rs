//! Checks whether a DICOM file belongs to a patient. The CLI, the web app and `/fhir` call this before they store such a file.
//!
//! A header is typed at the device, often abbreviated or replaced by a code. So only a full name or a CPF proves that an exam is
//! another person's.

use super::names::PARTICLES;
use plantao_client::images::ImageSource;
use plantao_import_read::{PatientRef, values};
use plantao_proto::public::v1::Demographics;

/// Only this much of a file is read, because the patient comes before the pixels.
const HEAD_BYTES_MAX: u64 = 2 << 20;

/// How well a DICOM header matches a person.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum HeaderMatch {
    /// The header names this person.
    Same,
    /// The header neither confirms nor excludes this person.
    Unconfirmed,
    /// The header names somebody else.
    Other,
}

impl HeaderMatch {
    /// Compares a header with the patient's civil and social names, and returns the better match.
    pub fn compare(header: &PatientRef, patient: &Demographics) -> Self {
        let cpf = values::parse_cpf(&patient.cpf).unwrap_or_default();
        let person = PatientRef { birth_date: patient.birth_date.clone(), cpf, ..PatientRef::default() };
        let called = |name: &str| PatientRef { name: name.to_owned(), ..person.clone() };
        let names = [&patient.name, patient.social_name()].into_iter().filter(|name| !name.is_empty());
        names.map(|name| match_header(header, &called(name))).min().unwrap_or(Self::Unconfirmed)
    }
}

/// Returns the patient in the header, if the file is DICOM and names anybody. Uses blocking I/O.
pub fn read_header_patient(source: &dyn ImageSource) -> Option<PatientRef> {
    let head = source.read(0, source.bytes().min(HEAD_BYTES_MAX) as usize).ok()?;
    let is_dicom = plantao_client::images::detect(&head) == Some(plantao_proto::public::v1::MediaType::Dicom);
    is_dicom.then(|| plantao_import_read::patient_in_header(&head[..])).flatten()
}

/// Whether a header names this person.
pub fn match_header(header: &PatientRef, person: &PatientRef) -> HeaderMatch {
    let has_cpfs = !header.cpf.is_empty() && !person.cpf.is_empty();
    if has_cpfs && header.cpf != person.cpf {
        return HeaderMatch::Other;
    }
    // Children are often registered under their mother's CPF, so the name decides if the header has one.
    if has_cpfs && header.name.is_empty() {
        return HeaderMatch::Same;
    }
    let (header_key, person_row_key) = (values::comparison_key(&header.name), values::comparison_key(&person.name));
    let (typed, known) = (name_words(&header_key), name_words(&person_row_key));
    // Devices cut names off and keep initials, and they disagree about the order of the parts.
    let is_among = |word: &str, all: &[&str]| all.iter().any(|one| one.starts_with(word) || word.starts_with(one));
    let shared = typed.iter().filter(|word| is_among(word, &known)).count();
    let has_first_name = known.first().is_some_and(|first| is_among(first, &typed));
    let is_one_name = has_first_name && shared >= typed.len().min(known.len());

    let births = Some([&header.birth_date, &person.birth_date]).filter(|both| both.iter().all(|date| !date.is_empty()));
    let is_other_birth = births.is_some_and(|[one, other]| one != other);
    let is_other_year = births.is_some_and(|[one, other]| one.get(..4) != other.get(..4));
    // A marriage changes the surnames, but neither the first name nor the birth date.
    let may_be_renamed = has_first_name && !is_other_birth && (births.is_some() || shared > 1);

    if is_one_name && !is_other_birth {
        HeaderMatch::Same
    } else if is_full_name(&typed) && (is_other_year || !(is_one_name || may_be_renamed)) {
        HeaderMatch::Other
    } else {
        HeaderMatch::Unconfirmed
    }
}

/// Whether two headers name different codes. Two full names do not count, because a name may be spelt in two ways.
pub fn have_different_patient_codes(one: &PatientRef, other: &PatientRef) -> bool {
    let (one, other) = (values::comparison_key(&one.name), values::comparison_key(&other.name));
    let are_names = is_full_name(&name_words(&one)) && is_full_name(&name_words(&other));
    !are_names && !one.is_empty() && !other.is_empty() && one != other
}

fn name_words(key: &str) -> Vec<&str> {
    key.split_whitespace().filter(|word| !PARTICLES.contains(word)).collect()
}

/// Whether there are at least two words that are not initials, and no digits.
fn is_full_name(words: &[&str]) -> bool {
    words.iter().filter(|word| word.len() > 1).count() > 1
        && words.iter().all(|word| word.chars().all(char::is_alphabetic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_full_name_proves_that_an_exam_is_another_persons() {
        let who = |name: &str, born: &str| PatientRef {
            name: name.to_owned(),
            birth_date: born.to_owned(),
            ..PatientRef::default()
        };
        let patient = who("Débora Conceição da Silva", "1980-03-04");
        for (name, born, expected) in [
            ("DEBORA CONCEICAO DA SILVA", "1980-03-04", HeaderMatch::Same),
            ("SILVA DEBORA C", "", HeaderMatch::Same),
            ("Debora Conceicao Silva Prado", "", HeaderMatch::Same),
            ("Debora Prado", "1980-03-04", HeaderMatch::Unconfirmed),
            ("Debora Silva", "1980-04-03", HeaderMatch::Unconfirmed),
            ("US1 CompressedSamples", "1979-04-08", HeaderMatch::Unconfirmed),
            ("G Lestrade", "", HeaderMatch::Unconfirmed),
            ("", "", HeaderMatch::Unconfirmed),
            ("Debora Prado", "", HeaderMatch::Other),
            ("Debora Conceicao da Silva", "1955-03-04", HeaderMatch::Other),
            ("Marta Conceicao da Silva", "1980-03-04", HeaderMatch::Other),
            ("Peter Doe", "", HeaderMatch::Other),
        ] {
            assert_eq!(match_header(&who(name, born), &patient), expected, "{name} {born}");
        }
    }
}
