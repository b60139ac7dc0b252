//! Whether two descriptions are of one person. The functions are pure. Each leans to "perhaps": a patient who waits for a
//! decision costs a minute, and a record in a stranger's chart can cost a life.

use super::Person;
use super::intake::Who;
use super::intake::values::key;
use super::labels::short;
use plantao_proto::public::v1;

/// How much of two persons agrees.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Agreement {
    Same,
    /// A person has to decide.
    Perhaps,
    /// Nothing speaks for one person.
    Other,
}

/// Of two patients with the same id. They are one if two of CPF, first name and birth date agree.
pub(super) fn under_one_id(ours: &v1::Demographics, theirs: &v1::Demographics) -> Agreement {
    let name = same_first_name(&ours.name, &theirs.name);
    let birth = agree(&ours.birth_date, &theirs.birth_date);
    if agree(&ours.cpf, &theirs.cpf) {
        // A child may be registered with a parent's CPF.
        let is_confirmed = birth || (name && !contradict(&ours.birth_date, &theirs.birth_date));
        return if is_confirmed { Agreement::Same } else { Agreement::Perhaps };
    }
    let contradicted = contradict(&ours.cpf, &theirs.cpf);
    match (name, birth) {
        (true, true) if !contradicted && !may_be_twins(&ours.name, &theirs.name) => Agreement::Same,
        (false, false) => Agreement::Other,
        (true, false) | (false, true) if contradicted => Agreement::Other,
        _ => Agreement::Perhaps,
    }
}

/// Of two patients with the same CPF and different ids. Twins share a birth date, and a son may have his father's name.
pub(super) fn under_one_cpf(ours: &v1::Demographics, theirs: &v1::Demographics) -> Agreement {
    let name = same_first_name(&ours.name, &theirs.name);
    let is_born_apart = contradict(&ours.birth_date, &theirs.birth_date);
    match name {
        true if may_be_twins(&ours.name, &theirs.name) => Agreement::Perhaps,
        true if agree(&ours.birth_date, &theirs.birth_date) => Agreement::Same,
        true if !is_born_apart && same_name(&ours.name, &theirs.name) => Agreement::Same,
        false if is_born_apart => Agreement::Other,
        _ => Agreement::Perhaps,
    }
}

/// Whether an update of the same id may take `ours` for a correction of `theirs`. With the same CPF, either the first name or the
/// birth date may change. Without one, the whole name must agree, and the birth date is missing or was mistyped. A source that is
/// known by its name may correct any birth date.
pub(super) fn is_correction(ours: &v1::Demographics, theirs: &v1::Demographics, is_known_source: bool) -> bool {
    if agree(&ours.cpf, &theirs.cpf) {
        return same_first_name(&ours.name, &theirs.name) || !contradict(&ours.birth_date, &theirs.birth_date);
    }
    let parts = ours.birth_date.split_once('-').zip(theirs.birth_date.split_once('-'));
    let is_near = parts.is_none_or(|(ours, theirs)| ours.0 == theirs.0 || ours.1 == theirs.1);
    same_name(&ours.name, &theirs.name) && !contradict(&ours.cpf, &theirs.cpf) && (is_near || is_known_source)
}

fn agree(one: &str, other: &str) -> bool {
    !one.is_empty() && one == other
}

pub(super) fn contradict(one: &str, other: &str) -> bool {
    !one.is_empty() && !other.is_empty() && one != other
}

/// What differs, as FHIR calls it. A document that the network does not have says nothing.
pub(super) fn differences(ours: &v1::Demographics, theirs: &v1::Demographics) -> Vec<&'static str> {
    let digits = |phone: &String| phone.chars().filter(char::is_ascii_digit).collect::<String>();
    let phones = |who: &v1::Demographics| who.phones.iter().map(digits).collect::<Vec<_>>();
    let all = [
        ("name", ours.name != theirs.name),
        ("identifier (CPF)", ours.cpf != theirs.cpf),
        ("birthDate", ours.birth_date != theirs.birth_date),
        ("telecom", phones(ours) != phones(theirs) || ours.email != theirs.email),
    ];
    let mut fields: Vec<_> = all.into_iter().filter_map(|(field, differs)| differs.then_some(field)).collect();
    if fields.is_empty() && !theirs.document.is_empty() && ours.document != theirs.document {
        fields.push("other data");
    }
    fields
}

pub(super) fn person(who: &v1::Demographics) -> Person {
    Person {
        name: who.name.clone(),
        birth_date: who.birth_date.clone(),
        cpf: who.cpf.clone(),
        phones: who.phones.clone(),
    }
}

/// The words of a name, without case and accents.
fn words(name: &str) -> Vec<String> {
    // UTF-8 that somebody read as Latin-1: `JoÃ£o`.
    let bytes: Option<Vec<u8>> = name.chars().map(|c| u8::try_from(u32::from(c)).ok()).collect();
    let mended = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    crate::words::fold(mended.as_deref().unwrap_or(name)).split_whitespace().map(str::to_owned).collect()
}

fn same_first_name(one: &str, other: &str) -> bool {
    words(one).first().zip(words(other).first()).is_some_and(|(one, other)| same_word(one, other))
}

/// "Ana Clara Reis" and "Ana Luísa Reis": the last names agree, and each has a second name that the other lacks.
fn may_be_twins(one: &str, other: &str) -> bool {
    // Initials and words such as "da" tell nobody apart.
    let is_name = |word: &String| word.chars().count() > 2 && !matches!(word.as_str(), "das" | "dos");
    let [one, other] = [one, other].map(|name| words(name).into_iter().filter(is_name).collect::<Vec<_>>());
    let ([_, ours, .., our_last], [_, theirs, .., their_last]) = (&one[..], &other[..]) else { return false };
    let lacks = |name: &[String], word: &str| !name.iter().any(|own| same_word(own, word));
    same_word(our_last, their_last) && lacks(&one, theirs) && lacks(&other, ours)
}

pub(super) fn same_name(one: &str, other: &str) -> bool {
    let (one, other) = (words(one), words(other));
    !one.is_empty() && one.len() == other.len() && one.iter().zip(&other).all(|(one, other)| same_word(one, other))
}

fn same_word(one: &str, other: &str) -> bool {
    const LOST: char = char::REPLACEMENT_CHARACTER;
    let (broken, whole) = if one.contains(LOST) { (one, other) } else { (other, one) };
    // An earlier export may have lost its accents: `Jo�o`.
    match (broken.split_once(LOST), broken.rsplit_once(LOST)) {
        (Some((before, _)), Some((_, after))) => {
            // One or two marks for each letter that was lost.
            let (marks, chars) = (broken.matches(LOST).count(), broken.chars().count());
            before.len() + after.len() >= 2
                && whole.starts_with(before)
                && whole.ends_with(after)
                && (chars - marks / 2..=chars).contains(&whole.chars().count())
        }
        _ => one == other,
    }
}

/// As much of a person as references are checked against, small enough for a million of them. 0 means unknown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Persona {
    pub(super) cpf: u64,
    pub(super) birth: u32,
    /// Hashes of the first words of the civil and the social name.
    first_names: [u32; 2],
    /// Hash of the last word of the civil name.
    last_name: u32,
}

fn hash(word: &str) -> u32 {
    if word.is_empty() { 0 } else { u32::from_be_bytes(short(&[word.as_bytes()])).max(1) }
}

fn number<T: std::str::FromStr + Default>(text: &str) -> T {
    text.replace('-', "").parse().unwrap_or_default()
}

impl Persona {
    pub(super) fn new(names: [&str; 2], cpf: &str, birth_date: &str) -> Self {
        let first_names = names.map(|name| hash(key(name).split(' ').next().unwrap_or_default()));
        let last_name = hash(key(names[0]).rsplit(' ').next().unwrap_or_default());
        Self { cpf: number(cpf), birth: number(birth_date), first_names, last_name }
    }

    pub(super) fn of(who: &v1::Demographics) -> Self {
        Self::new([&who.name, who.social_name.as_deref().unwrap_or_default()], &who.cpf, &who.birth_date)
    }

    /// Whether two lines with one id are of one person.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let name = self.first_names[0] == other.first_names[0];
        match (self.cpf, other.cpf) {
            (0, _) | (_, 0) => name && self.birth != 0 && self.birth == other.birth,
            (one, two) => one == two && (name || self.birth == other.birth),
        }
    }

    /// Whether the two have the same first name, and no different birth dates.
    pub(super) fn resembles(&self, other: &Self) -> bool {
        self.first_names[0] == other.first_names[0]
            && (self.birth == other.birth || self.birth == 0 || other.birth == 0)
    }

    pub(super) fn is_born_on(&self, date: &str) -> bool {
        self.birth != 0 && self.birth == number::<u32>(date)
    }

    /// Whether the header of a file may be about this person. Nobody's number vouches for it, so a first name is too little: the
    /// last name, the birth date or the CPF must agree too.
    pub(super) fn fits_header(&self, who: &Who) -> bool {
        let name = key(&who.name);
        let has_last_name = name.split(' ').any(|word| hash(word) == self.last_name);
        let has_cpf = self.cpf != 0 && self.cpf == number::<u64>(&who.cpf);
        !self.contradicts(who) && (name.is_empty() || has_last_name || has_cpf || self.is_born_on(&who.birth_date))
    }

    /// Whether a reference says something that is not true of this person. The first name may stand anywhere in its name,
    /// because some programs begin with the family name.
    pub(super) fn contradicts(&self, who: &Who) -> bool {
        let differs = |ours: u64, theirs: u64| ours != 0 && theirs != 0 && ours != theirs;
        let has_first_name =
            || key(&who.name).split(' ').any(|word| !word.is_empty() && self.first_names.contains(&hash(word)));
        differs(self.cpf, number(&who.cpf))
            || differs(self.birth.into(), number(&who.birth_date))
            || !(who.name.is_empty() || has_first_name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn who(name: &str, cpf: &str, birth_date: &str) -> v1::Demographics {
        v1::Demographics { name: name.into(), cpf: cpf.into(), birth_date: birth_date.into(), ..Default::default() }
    }

    #[test]
    fn two_of_cpf_first_name_and_birth_date_make_a_person() {
        let maria = who("Maria  José da Silva", "52998224725", "1980-02-29");
        for (other, agreement, why) in [
            (who("Maria", "52998224725", ""), Agreement::Same, "CPF and first name"),
            (who("Mria", "52998224725", "1980-02-29"), Agreement::Same, "CPF and birth date"),
            (who("Souza", "52998224725", ""), Agreement::Perhaps, "a CPF is not enough"),
            (who("MARIA JOSE SOUZA", "", "1980-02-29"), Agreement::Same, "first name and birth date"),
            (who(" María", "", "1980-02-29"), Agreement::Same, "accents and blanks aside"),
            (who("Maria José da Silva", "", ""), Agreement::Perhaps, "a name is not enough"),
            (who("Maria J. Silva", "", "1980-02-29"), Agreement::Same, "an initial"),
            (who("Maria Clara da Silva", "", "1980-02-29"), Agreement::Perhaps, "her twin"),
            (who("Marta", "", "1980-02-29"), Agreement::Perhaps, "a birth date is not enough"),
            (who("Maria José da Silva", "11144477735", "1980-02-29"), Agreement::Perhaps, "two CPFs"),
            (who("Theo da Silva", "52998224725", "2019-05-04"), Agreement::Perhaps, "her child, with her CPF"),
            (who("João", "11144477735", "1990-01-01"), Agreement::Other, "nothing"),
            (who("Maria", "11144477735", "1990-01-01"), Agreement::Other, "a first name under another CPF"),
        ] {
            assert_eq!([under_one_id(&maria, &other), under_one_id(&other, &maria)], [agreement; 2], "{why}");
        }
        assert_eq!(under_one_id(&who("", "", ""), &who("", "", "")), Agreement::Other);
    }

    #[test]
    fn one_cpf_in_a_family_does_not_make_one_person() {
        let jose = who("José Lima", "52998224725", "1970-01-01");
        for (name, born, agreement) in [
            ("JOSE DE LIMA", "1970-01-01", Agreement::Same),
            ("Jose Lima", "", Agreement::Same),
            ("José Lima Filho", "", Agreement::Perhaps),
            ("José Lima", "1999-09-09", Agreement::Perhaps),
            ("João Lima", "1970-01-01", Agreement::Perhaps),
            ("Ana Lima", "2015-03-03", Agreement::Other),
        ] {
            assert_eq!(under_one_cpf(&jose, &who(name, "52998224725", born)), agreement, "{name} {born}");
        }
        let [clara, luisa] = ["Ana Clara Reis", "Ana Luísa Reis"].map(|name| who(name, "52998224725", "2015-03-03"));
        assert_eq!(under_one_cpf(&clara, &luisa), Agreement::Perhaps, "twins with their mother's CPF");
    }

    #[test]
    fn a_mistyped_birth_date_is_a_correction_and_a_namesake_is_not() {
        let stored = who("Jo\u{fffd}o Concei\u{fffd}\u{fffd}o", "", "1985-03-15");
        let corrected = |name, born| is_correction(&who(name, "", born), &stored, false);
        assert!(corrected("João Conceição", "1985-05-13") && corrected("João Conceição", "1958-03-15"));
        assert!(!corrected("João Conceição", "1961-11-02") && !corrected("João Pereira", "1985-05-13"));
        assert!(is_correction(&who("João Conceição", "", "1961-11-02"), &stored, true));
    }

    #[test]
    fn accents_that_an_export_lost_do_not_make_another_person() {
        for (broken, whole) in [("Jo\u{fffd}o Concei\u{fffd}\u{fffd}o", "João Conceição"), ("JoÃ£o", "João")] {
            assert!(same_name(broken, whole) && same_name(whole, broken), "{broken}");
        }
        for (one, other) in [("Jo\u{fffd}o", "Joaquim"), ("\u{fffd}", "Ana"), ("Ana", "Anabela"), ("", "")] {
            assert!(!same_first_name(one, other), "{one} {other}");
        }
    }

    #[test]
    fn an_exam_of_another_maria_is_not_hers() {
        let maria = Persona::of(&who("Maria da Silva", "", "1980-02-29"));
        let fits = |name: &str, born: &str| {
            maria.fits_header(&Who { name: name.into(), birth_date: born.into(), ..Who::default() })
        };
        assert!(fits("MARIA SILVA", "") && fits("Maria Prado", "1980-02-29"));
        assert!(!fits("MARIA SOUZA", "") && !fits("MARIA SILVA", "1955-01-01"));
    }

    #[test]
    fn a_reference_must_not_contradict_its_patient() {
        let ana = Persona::of(&who("Ana Lima", "52998224725", "1990-01-01"));
        let says = |name: &str, cpf: &str, born: &str| {
            ana.contradicts(&Who { name: name.into(), cpf: cpf.into(), birth_date: born.into(), ..Who::default() })
        };
        assert!(!says("", "", "") && !says("LIMA, Ana", "52998224725", "1990-01-01"));
        assert!(says("Rui Lima", "", "") && says("Ana", "11144477735", "") && says("Ana", "", "1990-01-02"));
    }
}
