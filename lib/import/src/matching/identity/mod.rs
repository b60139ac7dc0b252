//! The patient identity rules, shared by rows, folders, calendars, images and updates. The functions are pure.
//!
//! Conflicting evidence holds an item: a decision costs a minute, and a record in a stranger's chart can cost a life.
//!
//! | the question | its function |
//! |---|---|
//! | a number or a CPF leads to this patient: is the item theirs? | [`weigh_reference`], then [`is_competing_match`] |
//! | a name fits these patients: whose is the item? | [`match_by_name`] |
//! | a row of patients meets a stored one: are they one person? | [`compare_sharing_id`], [`compare_sharing_uuid`], [`compare_sharing_cpf`], [`is_correction`] |

use super::names::{self, NameLikeness};
use crate::PersonDetails;
use plantao_import_read::{Patient, PatientRef};
use plantao_proto::public::v1;
use std::borrow::Cow;

/// Only this many final digits of a number are compared, because a new area code or a ninth digit leaves them unchanged.
const PHONE_DIGITS: usize = 8;

/// A person's first telephone numbers. 0 marks an empty slot.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct Phones([u32; 3]);

impl Phones {
    pub(super) fn from_values<'a>(written: impl IntoIterator<Item = &'a String>) -> Self {
        let mut phones = Self::default();
        written.into_iter().for_each(|phone| phones.add_number(phone));
        phones
    }

    pub(crate) fn add_number(&mut self, written: &str) {
        let digits: Vec<u32> = written.chars().rev().filter_map(|c| c.to_digit(10)).take(PHONE_DIGITS).collect();
        let number = digits.iter().rev().fold(0, |number, digit| number * 10 + digit);
        if let Some(slot) = self.0.iter_mut().find(|known| [0, number].contains(known)) {
            *slot = number;
        }
    }

    fn numbers(self) -> impl Iterator<Item = u32> {
        self.0.into_iter().filter(|number| *number != 0)
    }

    pub(crate) fn count(self) -> usize {
        self.numbers().count()
    }

    /// Whether the two sets share a number, or `None` if one of them is empty.
    fn shares_number(self, other: Self) -> Option<bool> {
        (self.count() > 0 && other.count() > 0).then(|| self.numbers().any(|number| other.0.contains(&number)))
    }
}

/// A person's numeric identifiers. 0 means unknown.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct PersonNumbers {
    pub(crate) cpf: u64,
    /// `YYYYMMDD`.
    birth: u32,
    pub(crate) phones: Phones,
}

/// A person, as a row, a reference or the cluster describes them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PersonIdentity<'a> {
    /// The civil name in its normal form, and after a line break the social name.
    pub(crate) names: Cow<'a, str>,
    pub(super) numbers: PersonNumbers,
}

/// The fields in which two descriptions agree. `None` means that one of them lacks the field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FieldMatches {
    pub(crate) name: Option<NameLikeness>,
    pub(super) birth: Option<bool>,
    pub(crate) cpf: Option<bool>,
    pub(crate) phone: Option<bool>,
}

impl FieldMatches {
    pub(super) fn has_contradiction(self) -> bool {
        self.name == Some(NameLikeness::Differs) || self.birth == Some(false) || self.cpf == Some(false)
    }

    pub(super) fn has_whole_name(self) -> bool {
        self.name >= Some(NameLikeness::Abbreviated)
    }

    /// Whether more than the name agrees. A family may share a CPF, so that confirms only a whole name.
    pub(super) fn is_confirmed(self) -> bool {
        self.birth == Some(true) || (self.cpf == Some(true) && self.has_whole_name())
    }
}

impl PersonIdentity<'static> {
    fn new([civil, social]: [&str; 2], cpf: &str, birth_date: &str, phones: Phones) -> Self {
        let mut names = names::normalize_name(civil);
        if !social.is_empty() {
            names = format!("{names}\n{}", names::normalize_name(social));
        }
        let cpf = cpf.parse().unwrap_or(0);
        let birth = birth_date.replace('-', "").parse().unwrap_or(0);
        Self { names: names.into(), numbers: PersonNumbers { cpf, birth, phones } }
    }

    pub(super) fn from_reference(who: &PatientRef) -> Self {
        Self::new([&who.name, ""], &who.cpf, &who.birth_date, Phones::from_values([&who.phone]))
    }

    pub(super) fn from_name(name: &str) -> Self {
        Self::new([name, ""], "", "", Phones::default())
    }

    pub(super) fn from_row(row: &Patient) -> Self {
        Self::new([&row.name, &row.social_name], &row.cpf, &row.birth_date, Phones::from_values(&row.phones))
    }

    pub(super) fn from_values(who: &v1::Demographics) -> Self {
        let names = [who.name.as_str(), who.social_name.as_deref().unwrap_or_default()];
        Self::new(names, &who.cpf, &who.birth_date, Phones::from_values(&who.phones))
    }

    pub(super) fn from_stored(patient: &v1::Patient) -> Self {
        Self::from_values(&plantao_client::patients::displayed_demographics(patient))
    }
}

impl PersonIdentity<'_> {
    pub(crate) fn name(&self) -> &str {
        self.names.split('\n').next().unwrap_or_default()
    }

    /// Whether this name has at least two words, and all of them occur in the other's name.
    pub(super) fn name_words_occur_in(&self, other: &PersonIdentity<'_>) -> bool {
        self.name().contains(' ') && self.compare(other).name >= Some(NameLikeness::Shorter)
    }

    /// Converts the identity for display to the user who decides. The name has lost its accents.
    pub(super) fn to_details(&self) -> PersonDetails {
        let PersonNumbers { cpf, birth, .. } = self.numbers;
        let (year, month, day) = (birth / 10_000, birth / 100 % 100, birth % 100);
        let birth_date = if birth == 0 { String::new() } else { format!("{year:04}-{month:02}-{day:02}") };
        let cpf = if cpf == 0 { String::new() } else { format!("{cpf:011}") };
        PersonDetails { name: self.name().to_uppercase(), birth_date, cpf, phones: Vec::new() }
    }

    pub(crate) fn compare(&self, other: &PersonIdentity<'_>) -> FieldMatches {
        let overlaps = |ours: u64, theirs: u64| (ours != 0 && theirs != 0).then_some(ours == theirs);
        let (ours, theirs) = (self.numbers, other.numbers);
        let likenesses = other.names.split('\n').map(|theirs| names::compare_names(self.name(), theirs));
        FieldMatches {
            name: likenesses.max().filter(|_| !self.name().is_empty()),
            birth: overlaps(ours.birth.into(), theirs.birth.into()),
            cpf: overlaps(ours.cpf, theirs.cpf),
            phone: ours.phones.shares_number(theirs.phones),
        }
    }

    pub(super) fn shares_first_name(&self, other: &PersonIdentity<'_>) -> bool {
        names::same_first_name(self.name(), other.name())
    }

    /// Whether the two have the same first name, and no different birth dates.
    pub(super) fn resembles(&self, other: &PersonIdentity<'_>) -> bool {
        let (ours, theirs) = (self.numbers.birth, other.numbers.birth);
        (ours == theirs || ours == 0 || theirs == 0) && self.shares_first_name(other)
    }

    /// Whether a file's header may be about this person. No patient number backs the header, so a lone first name is not enough.
    ///
    /// This asks whether an import may file an exam without a person. The client library's check, which follows, asks whether a
    /// header disproves a person's choice. So a code or a changed surname is held here, and gets only a warning there.
    pub(crate) fn matches_dicom_header(&self, header: &PersonIdentity<'_>) -> bool {
        let evidence = header.compare(self);
        let is_enough = evidence.name.is_none() || header.name().contains(' ') || evidence.is_confirmed();
        is_enough && weigh_reference(header, self) != Verdict::Against
    }
}

/// Whether a reference supports or contradicts the patient to whom its number or its CPF leads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    For,
    /// The reference supports the patient, unless another patient [`is_competing_match`].
    ForUnlessCompeting,
    Against,
}

pub(super) fn weigh_reference(reference: &PersonIdentity<'_>, holder: &PersonIdentity<'_>) -> Verdict {
    let evidence = reference.compare(holder);
    let says = reference.numbers;
    let says_more = (says.birth != 0 && evidence.birth.is_none()) || (says.cpf != 0 && evidence.cpf.is_none());
    match evidence.name {
        _ if evidence.has_contradiction() => Verdict::Against,
        // A son often has his father's name plus one word.
        Some(NameLikeness::Longer) if !evidence.is_confirmed() => Verdict::Against,
        Some(NameLikeness::Equal) if !says_more && evidence.phone != Some(false) => Verdict::For,
        None => Verdict::For,
        Some(_) => Verdict::ForUnlessCompeting,
    }
}

/// Whether `other` fits a reference so well that its number may be mistyped.
pub(super) fn is_competing_match(
    reference: &PersonIdentity<'_>,
    holder: &PersonIdentity<'_>,
    other: &PersonIdentity<'_>,
) -> bool {
    let (held, rival) = (reference.compare(holder), reference.compare(other));
    if rival.has_contradiction() || !rival.has_whole_name() || (held.birth == Some(true) && rival.birth.is_none()) {
        return false;
    }
    // Only the number can tell exact namesakes apart, however the reference spells their name.
    let fits_as_well =
        held.name != Some(NameLikeness::Equal) && other.compare(holder).name != Some(NameLikeness::Equal);
    fits_as_well
        || (rival.birth == Some(true) && held.birth.is_none())
        || (rival.cpf == Some(true) && held.cpf.is_none())
        || (rival.phone == Some(true) && held.phone == Some(false))
}

/// The result of matching a name against some patients, who are given by their indices.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum NameMatch {
    One(usize),
    /// The name fits but another field differs, or the name fits several patients.
    Doubt(Vec<usize>),
    /// Only a part of the name fits, and nothing else.
    Partial(Vec<usize>),
    Nobody,
}

/// Matches a reference against `people`. `seen` are the telephone numbers that the files give with this name.
pub(super) fn match_by_name(reference: &PersonIdentity<'_>, seen: Phones, people: &[PersonIdentity<'_>]) -> NameMatch {
    let weighed = || people.iter().map(|patient| reference.compare(patient)).enumerate();
    // Different valid CPFs mean two people. So do different telephones, if only a part of the name agrees.
    let may_be = |it: &FieldMatches| match it.cpf {
        Some(false) => it.has_whole_name() && it.birth == Some(true),
        _ => it.has_whole_name() || it.is_confirmed() || (!it.has_contradiction() && it.phone != Some(false)),
    };
    let all: Vec<(usize, FieldMatches)> =
        weighed().filter(|(_, it)| it.name > Some(NameLikeness::Differs) && may_be(it)).collect();
    let indexes = |some: &[(usize, FieldMatches)]| some.iter().map(|(at, _)| *at).collect();

    let is_abbreviated = reference.name().contains('.');
    let rank = |it: &FieldMatches| {
        let is_exact = it.name == Some(NameLikeness::Equal) && !is_abbreviated;
        (!it.has_contradiction(), it.is_confirmed(), it.has_whole_name(), is_exact)
    };
    let top = all.iter().map(|(_, it)| rank(it)).max();
    let mut best: Vec<_> = all.into_iter().filter(|(_, it)| Some(rank(it)) == top).collect();
    if best.iter().all(|(_, it)| it.phone.is_some()) && best.iter().any(|(_, it)| it.phone == Some(true)) {
        best.retain(|(_, it)| it.phone == Some(true));
    }
    // The CPF may be mistyped, so it must not select a patient without a CPF over a twin with a different one.
    if let [(_, chosen)] = best[..] {
        let is_twin = |it: &FieldMatches| it.cpf == Some(false) && it.has_whole_name() && it.birth == chosen.birth;
        best.extend(weighed().filter(|(_, it)| chosen.cpf.is_none() && is_twin(it)));
    }
    let has_namesake = |patient: &PersonIdentity<'_>| {
        let own = patient.numbers.phones;
        seen.numbers().filter(|phone| !own.0.contains(phone)).count() > usize::from(own.count() == 0)
    };
    let is_certain = |it: FieldMatches, patient| {
        (it.is_confirmed() && reference.name().contains(' '))
            || (it.has_whole_name() && it.phone.unwrap_or(!has_namesake(patient)))
    };
    match best[..] {
        [] => NameMatch::Nobody,
        [(at, it)] if !it.has_contradiction() && is_certain(it, &people[at]) => NameMatch::One(at),
        _ if best.iter().any(|(_, it)| it.has_whole_name() || it.is_confirmed() || it.phone == Some(true)) => {
            NameMatch::Doubt(indexes(&best))
        }
        _ => NameMatch::Partial(indexes(&best)),
    }
}

/// Whether two descriptions are of the same person.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum IdentityMatch {
    Same,
    /// The user has to decide.
    Perhaps,
    /// Nothing suggests that they are the same person.
    Other,
}

/// Compares two patients with the same id. They match if nothing disagrees, and the birth date or the CPF confirms the name.
pub(super) fn compare_sharing_id(ours: &PersonIdentity<'_>, theirs: &PersonIdentity<'_>) -> IdentityMatch {
    let evidence = ours.compare(theirs);
    let has_first_name = ours.shares_first_name(theirs);
    let [birth, cpf] = [evidence.birth, evidence.cpf].map(|it| it == Some(true));
    if evidence.birth != Some(false) && evidence.cpf != Some(false) {
        let is_renamed = has_first_name && !names::may_be_twins(ours.name(), theirs.name());
        let is_same = match evidence.name {
            Some(NameLikeness::Differs) | None => {
                (birth && cpf && is_renamed)
                    || ((birth || cpf) && names::has_mistyped_last_name(ours.name(), theirs.name()))
            }
            Some(_) => birth || cpf,
        };
        if is_same {
            return IdentityMatch::Same;
        }
    }
    match (has_first_name, birth) {
        _ if cpf => IdentityMatch::Perhaps,
        (false, false) => IdentityMatch::Other,
        (true, false) | (false, true) if evidence.cpf == Some(false) => IdentityMatch::Other,
        _ => IdentityMatch::Perhaps,
    }
}

/// Like [`compare_sharing_id`], but for a UUID. Two programs never share a UUID, so the id itself is evidence, and the same full name
/// is enough if nothing else disagrees.
pub(super) fn compare_sharing_uuid(ours: &PersonIdentity<'_>, theirs: &PersonIdentity<'_>) -> IdentityMatch {
    let evidence = ours.compare(theirs);
    let is_namesake = evidence.name == Some(NameLikeness::Equal) && ours.name().contains(' ');
    let is_uncontested = is_namesake && !evidence.has_contradiction() && evidence.phone != Some(false);
    if is_uncontested || compare_sharing_id(ours, theirs) == IdentityMatch::Same {
        IdentityMatch::Same
    } else {
        IdentityMatch::Perhaps
    }
}

/// Compares two patients with the same CPF and different ids. Twins share a birth date, and a son may have his father's name.
pub(super) fn compare_sharing_cpf(ours: &PersonIdentity<'_>, theirs: &PersonIdentity<'_>) -> IdentityMatch {
    let evidence = ours.compare(theirs);
    match evidence.birth {
        Some(false) if !ours.shares_first_name(theirs) => IdentityMatch::Other,
        // Without a shared id, a changed surname looks like twins under a parent's CPF: "Ana Clara" and "Ana Luísa".
        Some(true)
            if evidence.name == Some(NameLikeness::Differs)
                && !names::has_mistyped_last_name(ours.name(), theirs.name()) =>
        {
            IdentityMatch::Perhaps
        }
        Some(true) => compare_sharing_id(ours, theirs),
        None if evidence.name == Some(NameLikeness::Equal) => IdentityMatch::Same,
        _ => IdentityMatch::Perhaps,
    }
}

/// Whether an update of the same id may take `ours` for a correction of `theirs`, although nothing confirms the name. The birth
/// date is then missing or mistyped, and nothing else differs.
pub(super) fn is_correction(ours: &PersonIdentity<'_>, theirs: &PersonIdentity<'_>) -> bool {
    let evidence = ours.compare(theirs);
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
pub enum SharedIdentifier {
    /// The CPF, which a family may share.
    Cpf,
    /// The source's own number.
    Number,
}

/// Whether an import would take the two for one person without asking anybody.
pub fn is_same_person(sent: &v1::Demographics, stored: &v1::Patient, key: SharedIdentifier) -> bool {
    let ours = PersonIdentity::from_values(sent);
    let theirs = PersonIdentity::from_stored(stored);
    let is_repeated = ours.name() == theirs.name() && ours.numbers.birth == 0 && is_correction(&ours, &theirs);
    match key {
        SharedIdentifier::Cpf => compare_sharing_cpf(&ours, &theirs) == IdentityMatch::Same,
        SharedIdentifier::Number => compare_sharing_id(&ours, &theirs) == IdentityMatch::Same || is_repeated,
    }
}

/// Whether `sent` is another person, not a correction of `stored`: the name differs, and so does the birth date or the CPF.
pub fn is_other_person(sent: &v1::Demographics, stored: &v1::Patient) -> bool {
    let ours = PersonIdentity::from_values(sent);
    let theirs = PersonIdentity::from_stored(stored);
    let evidence = ours.compare(&theirs);
    evidence.name == Some(NameLikeness::Differs)
        && [evidence.birth, evidence.cpf].contains(&Some(false))
        && compare_sharing_id(&ours, &theirs) == IdentityMatch::Other
}

pub(super) fn values_contradict(one: &str, other: &str) -> bool {
    !one.is_empty() && !other.is_empty() && one != other
}

/// Returns the FHIR names of the fields that differ. If the cluster has no document, documents are not compared.
pub(super) fn differing_fields(ours: &v1::Demographics, theirs: &v1::Demographics) -> Vec<&'static str> {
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

pub(super) fn person_details(who: &v1::Demographics) -> PersonDetails {
    let v1::Demographics { name, birth_date, cpf, phones, .. } = who.clone();
    PersonDetails { name, birth_date, cpf, phones }
}

#[cfg(test)]
mod tests;
