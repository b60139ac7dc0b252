//! Compares the person in a DICOM header with a patient, or with the person in another header. The functions are pure.
//!
//! A header is typed at the device, often abbreviated or replaced by a code. So only a full name or a CPF proves that an exam is
//! another person's.

use crate::clinical::NAME_PARTICLES;
use plantao_formats::cpf;
use plantao_formats::dicom_header::HeaderPatient;
use plantao_formats::spelling::comparison_key;
use plantao_proto::public::v1::Demographics;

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
    pub(super) fn compare(header: &HeaderPatient, patient: &Demographics) -> Self {
        let cpf = cpf::parse(&patient.cpf).unwrap_or_default();
        let person = HeaderPatient { birth_date: patient.birth_date.clone(), cpf, name: String::new() };
        let called = |name: &str| HeaderPatient { name: name.to_owned(), ..person.clone() };
        let names = [&patient.name, patient.social_name()].into_iter().filter(|name| !name.is_empty());
        names.map(|name| match_header(header, &called(name))).min().unwrap_or(Self::Unconfirmed)
    }
}

/// Whether a header names this person.
pub fn match_header(header: &HeaderPatient, person: &HeaderPatient) -> HeaderMatch {
    let has_cpfs = !header.cpf.is_empty() && !person.cpf.is_empty();
    if has_cpfs && header.cpf != person.cpf {
        return HeaderMatch::Other;
    }
    // Children are often registered under their mother's CPF, so the name decides if the header has one.
    if has_cpfs && header.name.is_empty() {
        return HeaderMatch::Same;
    }
    let (header_key, person_key) = (comparison_key(&header.name), comparison_key(&person.name));
    let (typed, known) = (name_words(&header_key), name_words(&person_key));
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
pub fn have_different_patient_codes(one: &HeaderPatient, other: &HeaderPatient) -> bool {
    let (one, other) = (comparison_key(&one.name), comparison_key(&other.name));
    let are_names = is_full_name(&name_words(&one)) && is_full_name(&name_words(&other));
    !are_names && !one.is_empty() && !other.is_empty() && one != other
}

fn name_words(key: &str) -> Vec<&str> {
    key.split_whitespace().filter(|word| !NAME_PARTICLES.contains(word)).collect()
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
        let who = |name: &str, born: &str| HeaderPatient {
            name: name.to_owned(),
            birth_date: born.to_owned(),
            ..HeaderPatient::default()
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
