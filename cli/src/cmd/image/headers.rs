//! Compares the patients that DICOM headers name with each other, and with the patient of the chart.
//!
//! A header is typed at the device, often abbreviated or replaced by a code. So only a full name or a CPF proves that an exam is
//! another person's. A header that neither proves nor excludes it causes a warning.

use super::files::{Found, Selection};
use crate::failure::Failure;
use plantao_client::import::intake::{Who, values};
use plantao_proto::public::v1::Demographics;

/// They stand between the names of almost everybody.
const PARTICLES: [&str; 6] = ["da", "das", "de", "do", "dos", "e"];
/// Each header is compared with so many different ones before it. One person has few spellings.
const SPELLINGS_MAX: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Likeness {
    Same,
    Unconfirmed,
    Other,
}

/// Refuses folders whose files name several patients. On a CD with its index, two different codes prove that too.
pub(super) fn check_one_patient(selection: &Selection) -> Result<(), Failure> {
    let mut seen: Vec<(&Found, &Who)> = Vec::new();
    for file in selection.files.iter().filter(|file| file.is_in_folder) {
        let Some(who) = file.header.as_ref().filter(|who| seen.iter().all(|(_, known)| known != who)) else { continue };
        let is_another = |known: &Who| match likeness(who, known).min(likeness(known, who)) {
            Likeness::Same => false,
            Likeness::Unconfirmed => !selection.indexes.is_empty() && is_other_code(known, who),
            Likeness::Other => true,
        };
        if let Some((first, _)) = seen.iter().find(|(_, known)| is_another(known)) {
            return Err(Failure::SeveralPatients { one: first.path.clone(), other: file.path.clone() });
        }
        if seen.len() < SPELLINGS_MAX {
            seen.push((file, who));
        }
    }
    Ok(())
}

/// Refuses a file that clearly is another person's. Gives the first file that does not confirm the patient.
pub(super) fn check_patient<'a>(files: &'a [Found], patient: &Demographics) -> Result<Option<&'a Found>, Failure> {
    let cpf = values::cpf(&patient.cpf).unwrap_or_default();
    let called = |name: &str| Who {
        name: name.to_owned(),
        birth_date: patient.birth_date.clone(),
        cpf: cpf.clone(),
        ..Who::default()
    };
    let names = [called(&patient.name), called(patient.social_name())];
    let mut unconfirmed = None;
    for file in files {
        let Some(header) = &file.header else { continue };
        let known = names.iter().filter(|who| !who.name.is_empty());
        match known.map(|who| likeness(header, who)).min() {
            Some(Likeness::Other) => return Err(Failure::OtherPatient { path: file.path.clone() }),
            Some(Likeness::Same) => {}
            Some(Likeness::Unconfirmed) | None => unconfirmed = unconfirmed.or(Some(file)),
        }
    }
    Ok(unconfirmed)
}

fn likeness(header: &Who, person: &Who) -> Likeness {
    let has_cpfs = !header.cpf.is_empty() && !person.cpf.is_empty();
    if has_cpfs && header.cpf != person.cpf {
        return Likeness::Other;
    }
    // Children are often registered under their mother's CPF, so a name decides where there is one.
    if has_cpfs && header.name.is_empty() {
        return Likeness::Same;
    }
    let (header_key, person_key) = (values::key(&header.name), values::key(&person.name));
    let (typed, known) = (words(&header_key), words(&person_key));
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
        Likeness::Same
    } else if is_full_name(&typed) && (is_other_year || !(is_one_name || may_be_renamed)) {
        Likeness::Other
    } else {
        Likeness::Unconfirmed
    }
}

/// A name may be spelt in two ways, but a code may not.
fn is_other_code(one: &Who, other: &Who) -> bool {
    let (one, other) = (values::key(&one.name), values::key(&other.name));
    let are_names = is_full_name(&words(&one)) && is_full_name(&words(&other));
    !are_names && !one.is_empty() && !other.is_empty() && one != other
}

fn words(key: &str) -> Vec<&str> {
    key.split_whitespace().filter(|word| !PARTICLES.contains(word)).collect()
}

/// At least two words that are no initials, and no number.
fn is_full_name(words: &[&str]) -> bool {
    words.iter().filter(|word| word.len() > 1).count() > 1
        && words.iter().all(|word| word.chars().all(char::is_alphabetic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_full_name_proves_that_an_exam_is_another_persons() {
        let who = |name: &str, born: &str| Who { name: name.to_owned(), birth_date: born.to_owned(), ..Who::default() };
        let patient = who("Débora Conceição da Silva", "1980-03-04");
        for (name, born, expected) in [
            ("DEBORA CONCEICAO DA SILVA", "1980-03-04", Likeness::Same),
            ("SILVA DEBORA C", "", Likeness::Same),
            ("Debora Conceicao Silva Prado", "", Likeness::Same),
            ("Debora Prado", "1980-03-04", Likeness::Unconfirmed),
            ("Debora Silva", "1980-04-03", Likeness::Unconfirmed),
            ("US1 CompressedSamples", "1979-04-08", Likeness::Unconfirmed),
            ("G Lestrade", "", Likeness::Unconfirmed),
            ("", "", Likeness::Unconfirmed),
            ("Debora Prado", "", Likeness::Other),
            ("Debora Conceicao da Silva", "1955-03-04", Likeness::Other),
            ("Marta Conceicao da Silva", "1980-03-04", Likeness::Other),
            ("Peter Doe", "", Likeness::Other),
        ] {
            assert_eq!(likeness(&who(name, born), &patient), expected, "{name} {born}");
        }
    }
}
