//! The patient identity rules, shared by rows, folders, calendars, images and updates. The functions are pure.
//!
//! Conflicting evidence holds an item: a decision costs a minute, and a record in a stranger's chart can cost a life.
//!
//! | the question | its function |
//! |---|---|
//! | a number or a CPF leads to this patient: is the item theirs? | [`weigh`], then [`is_rival`] |
//! | a name fits these patients: whose is the item? | [`choose`] |
//! | a row of patients meets a stored one: are they one person? | [`under_one_id`], [`under_one_uuid`], [`under_one_cpf`], [`is_correction`] |

use super::Person;
use super::intake::{Patient, Who};
use super::names::{self, Likeness};
use plantao_proto::public::v1;
use std::borrow::Cow;

/// Only this many final digits of a number are compared, because a new area code or a ninth digit leaves them unchanged.
const PHONE_DIGITS: usize = 8;

/// A person's first telephone numbers. 0 marks an empty slot.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct Phones([u32; 3]);

impl Phones {
    pub(super) fn of<'a>(written: impl IntoIterator<Item = &'a String>) -> Self {
        let mut phones = Self::default();
        written.into_iter().for_each(|phone| phones.add(phone));
        phones
    }

    pub(super) fn add(&mut self, written: &str) {
        let digits: Vec<u32> = written.chars().rev().filter_map(|c| c.to_digit(10)).take(PHONE_DIGITS).collect();
        let number = digits.iter().rev().fold(0, |number, digit| number * 10 + digit);
        if let Some(place) = self.0.iter_mut().find(|known| [0, number].contains(known)) {
            *place = number;
        }
    }

    fn all(self) -> impl Iterator<Item = u32> {
        self.0.into_iter().filter(|number| *number != 0)
    }

    pub(super) fn count(self) -> usize {
        self.all().count()
    }

    /// Whether the two sets share a number, or `None` if one of them is empty.
    fn meet(self, other: Self) -> Option<bool> {
        (self.count() > 0 && other.count() > 0).then(|| self.all().any(|number| other.0.contains(&number)))
    }
}

/// A person's numeric identifiers. 0 means unknown.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct Numbers {
    pub(super) cpf: u64,
    /// `YYYYMMDD`.
    birth: u32,
    pub(super) phones: Phones,
}

/// A person, as a row, a reference or the cluster describes them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Persona<'a> {
    /// The civil name in its normal form, and after a line break the social name.
    pub(super) names: Cow<'a, str>,
    pub(super) numbers: Numbers,
}

/// The fields in which two descriptions agree. `None` means that one of them lacks the field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Evidence {
    pub(super) name: Option<Likeness>,
    pub(super) birth: Option<bool>,
    pub(super) cpf: Option<bool>,
    pub(super) phone: Option<bool>,
}

impl Evidence {
    pub(super) fn contradicts(self) -> bool {
        self.name == Some(Likeness::Differs) || self.birth == Some(false) || self.cpf == Some(false)
    }

    pub(super) fn has_whole_name(self) -> bool {
        self.name >= Some(Likeness::Abbreviated)
    }

    /// Whether more than the name agrees. A family may share a CPF, so that confirms only a whole name.
    pub(super) fn is_confirmed(self) -> bool {
        self.birth == Some(true) || (self.cpf == Some(true) && self.has_whole_name())
    }
}

impl Persona<'static> {
    fn new([civil, social]: [&str; 2], cpf: &str, birth_date: &str, phones: Phones) -> Self {
        let mut names = names::normal(civil);
        if !social.is_empty() {
            names = format!("{names}\n{}", names::normal(social));
        }
        let (cpf, birth) = (cpf.parse().unwrap_or(0), birth_date.replace('-', "").parse().unwrap_or(0));
        Self { names: names.into(), numbers: Numbers { cpf, birth, phones } }
    }

    pub(super) fn of_reference(who: &Who) -> Self {
        Self::new([&who.name, ""], &who.cpf, &who.birth_date, Phones::of([&who.phone]))
    }

    pub(super) fn of_row(row: &Patient) -> Self {
        Self::new([&row.name, &row.social_name], &row.cpf, &row.birth_date, Phones::of(&row.phones))
    }

    pub(super) fn of(who: &v1::Demographics) -> Self {
        let names = [who.name.as_str(), who.social_name.as_deref().unwrap_or_default()];
        Self::new(names, &who.cpf, &who.birth_date, Phones::of(&who.phones))
    }

    pub(super) fn of_stored(patient: &v1::Patient) -> Self {
        Self::of(&crate::patients::shown(patient))
    }
}

impl Persona<'_> {
    pub(super) fn name(&self) -> &str {
        self.names.split('\n').next().unwrap_or_default()
    }

    /// Whether this name has at least two words, and all of them occur in the other's name.
    pub(super) fn may_name(&self, other: &Persona<'_>) -> bool {
        self.name().contains(' ') && self.against(other).name >= Some(Likeness::Shorter)
    }

    /// Converts the identity for display to the user who decides. The name has lost its accents.
    pub(super) fn shown(&self) -> Person {
        let Numbers { cpf, birth, .. } = self.numbers;
        let birth_date =
            (birth != 0).then(|| format!("{:04}-{:02}-{:02}", birth / 10_000, birth / 100 % 100, birth % 100));
        let (name, cpf) = (self.name().to_uppercase(), (cpf != 0).then(|| format!("{cpf:011}")));
        Person { name, birth_date: birth_date.unwrap_or_default(), cpf: cpf.unwrap_or_default(), phones: Vec::new() }
    }

    pub(super) fn against(&self, other: &Persona<'_>) -> Evidence {
        let meet = |ours: u64, theirs: u64| (ours != 0 && theirs != 0).then_some(ours == theirs);
        let (ours, theirs) = (self.numbers, other.numbers);
        let likenesses = other.names.split('\n').map(|theirs| names::likeness(self.name(), theirs));
        Evidence {
            name: likenesses.max().filter(|_| !self.name().is_empty()),
            birth: meet(ours.birth.into(), theirs.birth.into()),
            cpf: meet(ours.cpf, theirs.cpf),
            phone: ours.phones.meet(theirs.phones),
        }
    }

    pub(super) fn shares_first_name(&self, other: &Persona<'_>) -> bool {
        names::same_first_name(self.name(), other.name())
    }

    /// Whether the two have the same first name, and no different birth dates.
    pub(super) fn resembles(&self, other: &Persona<'_>) -> bool {
        let (ours, theirs) = (self.numbers.birth, other.numbers.birth);
        (ours == theirs || ours == 0 || theirs == 0) && self.shares_first_name(other)
    }

    /// Whether a file's header may be about this person. No patient number backs the header, so a lone first name is not enough.
    pub(super) fn fits_header(&self, header: &Persona<'_>) -> bool {
        let evidence = header.against(self);
        let is_enough = evidence.name.is_none() || header.name().contains(' ') || evidence.is_confirmed();
        is_enough && weigh(header, self) != Weight::Against
    }
}

/// Whether a reference supports or contradicts the patient to whom its number or its CPF leads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Weight {
    For,
    /// The reference supports the patient, unless another patient [`is_rival`].
    ForIfAlone,
    Against,
}

pub(super) fn weigh(reference: &Persona<'_>, holder: &Persona<'_>) -> Weight {
    let (evidence, says) = (reference.against(holder), reference.numbers);
    let says_more = (says.birth != 0 && evidence.birth.is_none()) || (says.cpf != 0 && evidence.cpf.is_none());
    match evidence.name {
        _ if evidence.contradicts() => Weight::Against,
        // A son often has his father's name plus one word.
        Some(Likeness::Longer) if !evidence.is_confirmed() => Weight::Against,
        Some(Likeness::Equal) if !says_more && evidence.phone != Some(false) => Weight::For,
        None => Weight::For,
        Some(_) => Weight::ForIfAlone,
    }
}

/// Whether `other` fits a reference so well that its number may be mistyped.
pub(super) fn is_rival(reference: &Persona<'_>, holder: &Persona<'_>, other: &Persona<'_>) -> bool {
    let (held, rival) = (reference.against(holder), reference.against(other));
    if rival.contradicts() || !rival.has_whole_name() || (held.birth == Some(true) && rival.birth.is_none()) {
        return false;
    }
    // Only the number can tell exact namesakes apart, however the reference spells their name.
    let fits_as_well = held.name != Some(Likeness::Equal) && other.against(holder).name != Some(Likeness::Equal);
    fits_as_well
        || (rival.birth == Some(true) && held.birth.is_none())
        || (rival.cpf == Some(true) && held.cpf.is_none())
        || (rival.phone == Some(true) && held.phone == Some(false))
}

/// The result of matching a name against some patients, who are given by their indices.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Choice {
    One(usize),
    /// The name fits but another field differs, or the name fits several patients.
    Doubt(Vec<usize>),
    /// Only a part of the name fits, and nothing else.
    Faint(Vec<usize>),
    Nobody,
}

/// Matches a reference against `patients`. `seen` are the telephone numbers that the files give with this name.
pub(super) fn choose(reference: &Persona<'_>, seen: Phones, patients: &[Persona<'_>]) -> Choice {
    let weighed = || patients.iter().map(|patient| reference.against(patient)).enumerate();
    // Different valid CPFs mean two people. So do different telephones, if only a part of the name agrees.
    let may_be = |it: &Evidence| match it.cpf {
        Some(false) => it.has_whole_name() && it.birth == Some(true),
        _ => it.has_whole_name() || it.is_confirmed() || (!it.contradicts() && it.phone != Some(false)),
    };
    let all: Vec<(usize, Evidence)> =
        weighed().filter(|(_, it)| it.name > Some(Likeness::Differs) && may_be(it)).collect();
    let indexes = |some: &[(usize, Evidence)]| some.iter().map(|(at, _)| *at).collect();

    let is_abbreviated = reference.name().contains('.');
    let rank = |it: &Evidence| {
        let is_exact = it.name == Some(Likeness::Equal) && !is_abbreviated;
        (!it.contradicts(), it.is_confirmed(), it.has_whole_name(), is_exact)
    };
    let top = all.iter().map(|(_, it)| rank(it)).max();
    let mut best: Vec<_> = all.into_iter().filter(|(_, it)| Some(rank(it)) == top).collect();
    if best.iter().all(|(_, it)| it.phone.is_some()) && best.iter().any(|(_, it)| it.phone == Some(true)) {
        best.retain(|(_, it)| it.phone == Some(true));
    }
    // The CPF may be mistyped, so it must not select a patient without a CPF over a twin with a different one.
    if let [(_, chosen)] = best[..] {
        let is_twin = |it: &Evidence| it.cpf == Some(false) && it.has_whole_name() && it.birth == chosen.birth;
        best.extend(weighed().filter(|(_, it)| chosen.cpf.is_none() && is_twin(it)));
    }
    let has_namesake = |patient: &Persona<'_>| {
        let own = patient.numbers.phones;
        seen.all().filter(|phone| !own.0.contains(phone)).count() > usize::from(own.count() == 0)
    };
    match best[..] {
        [] => Choice::Nobody,
        [(at, it)] if it.is_confirmed() && !it.contradicts() && reference.name().contains(' ') => Choice::One(at),
        [(at, it)] if it.has_whole_name() && !it.contradicts() && it.phone.unwrap_or(!has_namesake(&patients[at])) => {
            Choice::One(at)
        }
        _ if best.iter().any(|(_, it)| it.has_whole_name() || it.is_confirmed() || it.phone == Some(true)) => {
            Choice::Doubt(indexes(&best))
        }
        _ => Choice::Faint(indexes(&best)),
    }
}

/// Whether two descriptions are of the same person.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Agreement {
    Same,
    /// The user has to decide.
    Perhaps,
    /// Nothing suggests that they are the same person.
    Other,
}

/// Compares two patients with the same id. They match if nothing disagrees, and the birth date or the CPF confirms the name.
pub(super) fn under_one_id(ours: &Persona<'_>, theirs: &Persona<'_>) -> Agreement {
    let (evidence, has_first_name) = (ours.against(theirs), ours.shares_first_name(theirs));
    let [birth, cpf] = [evidence.birth, evidence.cpf].map(|it| it == Some(true));
    if evidence.birth != Some(false) && evidence.cpf != Some(false) {
        let is_renamed = has_first_name && !names::may_be_twins(ours.name(), theirs.name());
        let is_same = match evidence.name {
            Some(Likeness::Differs) | None => {
                (birth && cpf && is_renamed) || ((birth || cpf) && names::has_mistyped_end(ours.name(), theirs.name()))
            }
            Some(_) => birth || cpf,
        };
        if is_same {
            return Agreement::Same;
        }
    }
    match (has_first_name, birth) {
        _ if cpf => Agreement::Perhaps,
        (false, false) => Agreement::Other,
        (true, false) | (false, true) if evidence.cpf == Some(false) => Agreement::Other,
        _ => Agreement::Perhaps,
    }
}

/// Like [`under_one_id`], but for a UUID. Two programs never share a UUID, so the id itself is evidence, and the same full name
/// is enough if nothing else disagrees.
pub(super) fn under_one_uuid(ours: &Persona<'_>, theirs: &Persona<'_>) -> Agreement {
    let evidence = ours.against(theirs);
    let is_namesake = evidence.name == Some(Likeness::Equal) && ours.name().contains(' ');
    let is_uncontested = is_namesake && !evidence.contradicts() && evidence.phone != Some(false);
    if is_uncontested || under_one_id(ours, theirs) == Agreement::Same { Agreement::Same } else { Agreement::Perhaps }
}

/// Compares two patients with the same CPF and different ids. Twins share a birth date, and a son may have his father's name.
pub(super) fn under_one_cpf(ours: &Persona<'_>, theirs: &Persona<'_>) -> Agreement {
    let evidence = ours.against(theirs);
    match evidence.birth {
        Some(false) if !ours.shares_first_name(theirs) => Agreement::Other,
        Some(true) => under_one_id(ours, theirs),
        None if evidence.name == Some(Likeness::Equal) => Agreement::Same,
        _ => Agreement::Perhaps,
    }
}

/// Whether an update of the same id may take `ours` for a correction of `theirs`, although nothing confirms the name. The birth
/// date is then missing or mistyped, and nothing else differs.
pub(super) fn is_correction(ours: &Persona<'_>, theirs: &Persona<'_>) -> bool {
    let evidence = ours.against(theirs);
    let [one, other] =
        [ours, theirs].map(|it| it.numbers.birth).map(|birth| [birth / 10_000, birth / 100 % 100, birth % 100]);
    let is_swapped = one == [other[0], other[2], other[1]];
    let wrong_parts = one.iter().zip(other).filter(|(ours, theirs)| **ours != *theirs).count();
    // Relatives share a name and a telephone, but hardly the year of their birth as well.
    let is_vouched_for = one[0] == other[0] && evidence.cpf.or(evidence.phone) == Some(true);
    let is_mistyped = is_swapped || wrong_parts <= 1 || is_vouched_for;
    evidence.has_whole_name()
        && evidence.cpf.unwrap_or(evidence.phone != Some(false))
        && (evidence.birth.is_none() || is_mistyped)
}

/// The key that led from a description to a stored patient.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SharedKey {
    /// The CPF, which a family may share.
    Cpf,
    /// The source's own number.
    Number,
}

/// Whether an import would take the two for one person without asking anybody.
pub fn is_same_person(sent: &v1::Demographics, stored: &v1::Patient, key: SharedKey) -> bool {
    let (ours, theirs) = (Persona::of(sent), Persona::of_stored(stored));
    let is_repeated = ours.name() == theirs.name() && ours.numbers.birth == 0 && is_correction(&ours, &theirs);
    match key {
        SharedKey::Cpf => under_one_cpf(&ours, &theirs) == Agreement::Same,
        SharedKey::Number => under_one_id(&ours, &theirs) == Agreement::Same || is_repeated,
    }
}

/// Whether `sent` is another person, not a correction of `stored`: the name differs, and so does the birth date or the CPF.
pub fn is_other_person(sent: &v1::Demographics, stored: &v1::Patient) -> bool {
    let (ours, theirs) = (Persona::of(sent), Persona::of_stored(stored));
    let evidence = ours.against(&theirs);
    evidence.name == Some(Likeness::Differs)
        && [evidence.birth, evidence.cpf].contains(&Some(false))
        && under_one_id(&ours, &theirs) == Agreement::Other
}

pub(super) fn contradict(one: &str, other: &str) -> bool {
    !one.is_empty() && !other.is_empty() && one != other
}

/// Returns the FHIR names of the fields that differ. If the cluster has no document, documents are not compared.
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

#[cfg(test)]
mod tests;
