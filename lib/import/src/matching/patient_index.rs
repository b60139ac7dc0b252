//! An index of the patients in the files, by every key that a line may use. It is filled before any patient is sent, because a
//! CPF on the first line may recur on the last. With hashes and one string of names, a million patients fit into memory.

use super::identity::{self, IdentityMatch, NameMatch, PersonIdentity, PersonNumbers, Phones, Verdict};
use super::names;
use crate::PersonDetails;
use crate::labels::{content_label, short_digest};
use crate::ledger::{ChartRef, ItemError, ItemResult, UncertainPatient};
use plantao_import_read::values::comparison_key;
use plantao_import_read::{ExportPosition, Fault, Patient, PatientRef, chart_number_alias};
use plantao_net::id::Id;
use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::OnceLock;

/// Limit on the namesakes that are compared. A name with more namesakes identifies nobody.
const NAMESAKES_MAX: usize = 1_000;
/// In the index, this means that several patients share the key. In a member, it ends the list of namesakes.
const NO_MEMBER: u32 = u32::MAX;

/// The outcome of the patient phase for one patient.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MatchState {
    /// The cluster does not have the patient as the files state them.
    Absent,
    Accepted(ChartRef),
    /// The patient waits for a decision, and may be the patient of this chart.
    AwaitsDecision(ChartRef),
    Erased,
}

pub(crate) struct IndexedPatient {
    /// The patient's first line.
    pub(crate) position: ExportPosition,
    /// The range of the patient's names in [`PatientIndex::names`].
    names: Range<u32>,
    numbers: PersonNumbers,
    pub(crate) document: [u8; 4],
    pub(crate) state: MatchState,
    /// Another person has the same id in these files, so nobody can say whom a reference means.
    is_contested: bool,
    /// The source has merged this registration into another.
    is_replaced: bool,
    /// The patient phase has reached this patient's first line.
    is_started: bool,
    earlier_namesake: u32,
}

impl IndexedPatient {
    pub(crate) fn chart(&self) -> ItemResult<ChartRef> {
        match self.state {
            MatchState::Accepted(chart) if !self.is_contested => Ok(chart),
            MatchState::Erased if !self.is_contested => Err(ItemError::Erased),
            _ => Err(self.to_uncertain_patient().into()),
        }
    }

    fn to_uncertain_patient(&self) -> UncertainPatient {
        UncertainPatient::new(Fault::OfHeldPatient, self.possible_chart())
    }

    pub(super) fn possible_chart(&self) -> Option<ChartRef> {
        let (MatchState::Accepted(chart) | MatchState::AwaitsDecision(chart)) = self.state else { return None };
        Some(chart)
    }

    /// Returns the doubt of an item that leads to this patient, but may be another person's.
    fn doubt(&self) -> UncertainPatient {
        let uncertain = UncertainPatient::new(Fault::OtherPatient, self.possible_chart());
        UncertainPatient { likeliest: self.chart().ok(), ..uncertain }
    }
}

#[derive(Clone, Copy)]
enum KeyKind {
    Label,
    Alias,
    /// The part of an alias before its `|`.
    System,
    Cpf,
    Name,
}

/// A reference's patient, or `None` if the files do not list them.
type Lookup<'a> = Result<Option<&'a IndexedPatient>, UncertainPatient>;

/// Keys have 96 bits, because a collision would put a record into the wrong chart.
type IndexKey = [u8; 12];

fn index_key(by: KeyKind, text: &str) -> IndexKey {
    short_digest(&[&[by as u8], text.as_bytes()])
}

fn alias_system_key(alias: &str) -> IndexKey {
    index_key(KeyKind::System, alias.split_inclusive('|').next().unwrap_or_default())
}

/// Hashes of the first and of the last name. A collision only adds a patient to those who are compared.
fn first_last_name_key(name: &str) -> [[u8; 4]; 2] {
    <[&str; 2]>::from(names::first_and_last(name)).map(|word| short_digest(&[word.as_bytes()]))
}

#[derive(Default)]
pub(crate) struct PatientIndex {
    members: Vec<IndexedPatient>,
    /// The names of all members, concatenated.
    names: String,
    /// Maps keys to indices in `members`. A name leads to the last patient who has it.
    index: HashMap<IndexKey, u32>,
    /// The members, sorted by [`first_last_name_key`]. Built lazily, because only uncertain references need it.
    by_first_last_name: OnceLock<Vec<([[u8; 4]; 2], u32)>>,
    /// Maps each line that repeats a patient with different data to that patient. Nothing is imported from such a line.
    repetitions: HashMap<ExportPosition, u32>,
}

impl PatientIndex {
    pub(crate) fn reserve(&mut self, patients: usize) {
        self.members.reserve_exact(patients);
        self.index.reserve(patients.saturating_mul(3));
    }

    pub(super) fn identity(&self, member: &IndexedPatient) -> PersonIdentity<'_> {
        let names = &self.names[member.names.start as usize..member.names.end as usize];
        PersonIdentity { names: names.into(), numbers: member.numbers }
    }

    /// Returns the source's label for a patient. A row without an id is identified by its name and its best other value.
    pub(crate) fn source_label(&self, patient: &Patient) -> String {
        if !patient.id.is_empty() {
            return patient.id.clone();
        }
        let phone: String =
            patient.phones.iter().take(1).flat_map(|phone| phone.chars()).filter(char::is_ascii_digit).collect();
        let other = [&patient.birth_date, &patient.cpf, &phone].into_iter().find(|text| !text.is_empty());
        let other = patient.legacy_key.as_ref().or(other).map_or(&[][..], |text| text.as_bytes());
        let label = content_label("patient", &[comparison_key(&patient.name).as_bytes(), other]);
        let evidence =
            self.by_label(&label).map(|first| PersonIdentity::from_row(patient).compare(&self.identity(first)));
        match evidence {
            Some(it) if it.cpf == Some(false) => content_label("patient", &[label.as_bytes(), patient.cpf.as_bytes()]),
            Some(it) if it.phone == Some(false) && patient.legacy_key.is_some() => {
                content_label("patient", &[label.as_bytes(), phone.as_bytes()])
            }
            _ => label,
        }
    }

    /// Adds a patient, and returns the line of an earlier patient who is probably the same person under another id.
    /// `is_replaced` says that the source merged this registration into another, with which it may share a CPF.
    pub(crate) fn add_patient(
        &mut self,
        position: ExportPosition,
        patient: &Patient,
        is_replaced: bool,
    ) -> Option<ExportPosition> {
        let persona = PersonIdentity::from_row(patient);
        let document = short_digest(&[&patient.document]);
        let number = u32::try_from(self.members.len()).ok()?;
        let start = u32::try_from(self.names.len()).ok()?;
        let names = start..start.checked_add(u32::try_from(persona.names.len()).ok()?)?;
        match self.index.entry(index_key(KeyKind::Label, &self.source_label(patient))) {
            Entry::Vacant(free) => free.insert(number),
            Entry::Occupied(taken) => {
                let first = *taken.get();
                self.add_repeated_patient(first, position, &persona, document, patient.id.is_empty());
                return None;
            }
        };
        for alias in &patient.aliases {
            self.index_by(KeyKind::Alias, alias, number);
            self.index.insert(alias_system_key(alias), NO_MEMBER);
        }
        let (mut twin, mut earlier_namesake) = (None, NO_MEMBER);
        if !is_replaced {
            let is_alike = |other: &&IndexedPatient| self.identity(other).resembles(&persona);
            let has_other_cpf = |other: &IndexedPatient| {
                persona.numbers.cpf != 0 && ![0, persona.numbers.cpf].contains(&other.numbers.cpf)
            };
            let namesake = self.namesakes(&patient.name).filter(|other| !has_other_cpf(other)).find(is_alike);
            twin = self.by_key(KeyKind::Cpf, &patient.cpf).filter(is_alike).or(namesake).map(|other| other.position);
            self.index_by(KeyKind::Cpf, &patient.cpf, number);
            let name_key = index_key(KeyKind::Name, &comparison_key(&patient.name));
            earlier_namesake = self.index.insert(name_key, number).unwrap_or(NO_MEMBER);
        }
        self.names.push_str(&persona.names);
        self.members.push(IndexedPatient {
            position,
            names,
            numbers: persona.numbers,
            document,
            state: MatchState::Absent,
            is_contested: false,
            is_replaced,
            is_started: false,
            earlier_namesake,
        });
        twin
    }

    fn add_repeated_patient(
        &mut self,
        first: u32,
        position: ExportPosition,
        persona: &PersonIdentity<'_>,
        document: [u8; 4],
        is_label_derived: bool,
    ) {
        let member = &self.members[first as usize];
        if member.document == document {
            return;
        }
        // Equal derived labels already imply that the name and the birth date, CPF or telephone agree.
        let has_identifier = is_label_derived && (persona.numbers.cpf != 0 || persona.numbers.phones.count() > 0);
        let is_same =
            has_identifier || identity::compare_sharing_id(persona, &self.identity(member)) == IdentityMatch::Same;
        self.members[first as usize].is_contested |= !is_same;
        self.repetitions.insert(position, first);
    }

    fn index_by(&mut self, by: KeyKind, text: &str, number: u32) {
        if !text.is_empty() {
            let noted = self.index.entry(index_key(by, text)).or_insert(number);
            *noted = if *noted == number { number } else { NO_MEMBER };
        }
    }

    fn by_key(&self, by: KeyKind, text: &str) -> Option<&IndexedPatient> {
        self.members.get(*self.index.get(&index_key(by, text))? as usize)
    }

    fn namesakes(&self, name: &str) -> impl Iterator<Item = &IndexedPatient> {
        let last = self.by_key(KeyKind::Name, &comparison_key(name));
        std::iter::successors(last, |member| self.members.get(member.earlier_namesake as usize)).take(NAMESAKES_MAX)
    }

    /// Returns the patients with a reference's first and last name, or with its lone first name. At most [`NAMESAKES_MAX`].
    fn similar_names(&self, reference: &PersonIdentity<'_>) -> Vec<&IndexedPatient> {
        let sorted = self.by_first_last_name.get_or_init(|| {
            let mut all = Vec::with_capacity(self.members.len());
            for (number, member) in (0..).zip(&self.members).filter(|(_, member)| !member.is_replaced) {
                all.extend(self.identity(member).names.split('\n').map(|name| (first_last_name_key(name), number)));
            }
            all.sort_unstable();
            all.dedup();
            all
        });
        let wanted = first_last_name_key(reference.name());
        let compared = if reference.name().contains(' ') { 2 } else { 1 };
        let from = sorted.partition_point(|(ends, _)| ends[..compared] < wanted[..compared]);
        let found = sorted[from..].iter().take_while(|(ends, _)| ends[..compared] == wanted[..compared]);
        found.take(NAMESAKES_MAX).map(|(_, number)| &self.members[*number as usize]).collect()
    }

    /// Returns the patients whose full name matches the reference's.
    pub(super) fn with_full_name(&self, reference: &PersonIdentity<'_>) -> Vec<&IndexedPatient> {
        let mut all = self.similar_names(reference);
        all.retain(|member| reference.compare(&self.identity(member)).has_whole_name());
        all
    }

    /// Like [`Self::with_full_name`], for a text that may omit a part of the name.
    pub(super) fn with_partial_name(&self, text: &str) -> Vec<&IndexedPatient> {
        let reference = PersonIdentity::from_name(text);
        let mut all = self.similar_names(&reference);
        all.retain(|member| reference.name_words_occur_in(&self.identity(member)));
        all
    }

    /// The charts of the patients whose names begin with these words.
    pub(crate) fn charts_by_name_prefix(&self, text: &str) -> Vec<ChartRef> {
        let start = names::normalize_name(text) + " ";
        let mut all = self.similar_names(&PersonIdentity::from_name(names::first_name(&start)));
        all.retain(|member| self.identity(member).name().starts_with(&start));
        all.into_iter().filter_map(IndexedPatient::possible_chart).collect()
    }

    /// Returns the files' description of the patient of a chart.
    pub(super) fn details_of_chart(&self, chart: ChartRef) -> Option<PersonDetails> {
        Some(self.identity(self.members.iter().find(|member| member.possible_chart() == Some(chart))?).to_details())
    }

    pub(crate) fn by_label(&self, label: &str) -> Option<&IndexedPatient> {
        self.by_key(KeyKind::Label, label)
    }

    /// Records that a line of this patient is being imported. Returns the patient if an earlier line already was.
    pub(crate) fn mark_patient_started(&mut self, label: &str) -> Option<&IndexedPatient> {
        let member = self.members.get_mut(*self.index.get(&index_key(KeyKind::Label, label))? as usize)?;
        std::mem::replace(&mut member.is_started, true).then_some(member)
    }

    /// Whether several patients begin on one line.
    pub(crate) fn has_several_on_line(&self, position: ExportPosition) -> bool {
        let first = self.members.partition_point(|member| member.position < position);
        self.members.get(first + 1).is_some_and(|second| second.position == position)
    }

    /// Whether this CPF belongs to a patient other than the one with this label.
    pub(crate) fn is_cpf_shared(&self, cpf: &str, label: &str) -> bool {
        self.has_cpf(cpf)
            && self.index.get(&index_key(KeyKind::Cpf, cpf)) != self.index.get(&index_key(KeyKind::Label, label))
    }

    pub(super) fn has_cpf(&self, cpf: &str) -> bool {
        !cpf.is_empty() && self.index.contains_key(&index_key(KeyKind::Cpf, cpf))
    }

    /// Records where the items that refer to this patient go.
    pub(crate) fn set_state(&mut self, label: &str, state: MatchState) {
        if let Some(number) = self.index.get(&index_key(KeyKind::Label, label)) {
            self.members[*number as usize].state = state;
        }
    }

    /// The registrations that the patients of the files have, or may have.
    pub(super) fn registration_ids(&self) -> HashSet<Id> {
        self.members.iter().filter_map(|member| Some(member.possible_chart()?.patient)).collect()
    }

    /// Returns the chart for the other items in a patient's own row, or `None` if the row is not in a table of patients.
    pub(super) fn chart_of_row(&self, position: ExportPosition) -> Option<ItemResult<ChartRef>> {
        if let Some(first) = self.repetitions.get(&position) {
            let first = &self.members[*first as usize];
            let is_erased = first.state == MatchState::Erased;
            return Some(Err(if is_erased { ItemError::Erased } else { first.to_uncertain_patient().into() }));
        }
        let own = self.members.binary_search_by_key(&position, |member| member.position).ok()?;
        Some(self.members[own].chart())
    }

    /// Finds a reference's patient, or `None` if the files do not list them. `seen` are the telephones given with the name.
    pub(crate) fn find_patient(&self, who: &PatientRef, seen: Phones) -> Lookup<'_> {
        let reference = PersonIdentity::from_reference(who);
        let numbered = match who.id.as_str() {
            "" => self.by_key(KeyKind::Alias, &who.alias),
            // A row has one patient number. If patients have two kinds of number, the column's title says which kind it is.
            _ if self.index.contains_key(&alias_system_key(&who.alias)) => Some(
                self.by_key(KeyKind::Alias, &who.alias).ok_or(UncertainPatient::new(Fault::PatientNotListed, None))?,
            ),
            id => self.by_label(id),
        };
        match numbered {
            Some(holder) => self.verify_id_holder(who, &reference, holder).map(Some),
            None if !who.id.is_empty() => Ok(None),
            None => self.find_without_id(who, &reference, seen),
        }
    }

    /// Like [`Self::find_patient`], for a number that may be an id or a chart number, as in the name of a folder.
    pub(super) fn find_by_any_number(&self, who: &PatientRef) -> Lookup<'_> {
        let by_id = self.find_patient(who, Phones::default());
        let reference = PersonIdentity::from_reference(who);
        let by_chart = self.by_key(KeyKind::Alias, &chart_number_alias(&who.id)).filter(|_| !who.id.is_empty());
        match (by_id, by_chart.map(|holder| self.verify_id_holder(who, &reference, holder))) {
            (Ok(Some(one)), Some(Ok(other))) if one.position != other.position => Err(doubt_among(&[one, other])),
            (Ok(Some(one)), _) | (_, Some(Ok(one))) => Ok(Some(one)),
            (Ok(None), Some(Err(uncertain))) => Err(uncertain),
            (by_id, _) => by_id,
        }
    }

    /// Checks the patient to whom a number or a CPF leads against the reference's other values.
    fn verify_id_holder<'a>(
        &'a self,
        who: &PatientRef,
        reference: &PersonIdentity<'_>,
        holder: &'a IndexedPatient,
    ) -> Result<&'a IndexedPatient, UncertainPatient> {
        let persona = self.identity(holder);
        let has_others_cpf = who.name.is_empty() && holder.numbers.cpf == 0 && self.has_cpf(&who.cpf);
        let others = match identity::weigh_reference(reference, &persona) {
            Verdict::For if !has_others_cpf => return Ok(holder),
            Verdict::ForUnlessCompeting => {
                let mut rivals = self.similar_names(reference);
                rivals.retain(|other| identity::is_competing_match(reference, &persona, &self.identity(other)));
                if rivals.is_empty() {
                    return Ok(holder);
                }
                rivals
            }
            Verdict::For | Verdict::Against => self.with_full_name(reference),
        };
        let mut uncertain = holder.doubt();
        let others = others.into_iter().chain(self.by_key(KeyKind::Cpf, &who.cpf));
        uncertain.add_possible_charts(others.filter_map(IndexedPatient::possible_chart));
        Err(uncertain)
    }

    fn find_without_id(&self, who: &PatientRef, reference: &PersonIdentity<'_>, seen: Phones) -> Lookup<'_> {
        let cpf_holder = self.by_key(KeyKind::Cpf, &who.cpf);
        let by_cpf = cpf_holder.map(|holder| self.verify_id_holder(who, reference, holder));
        if let Some(Ok(holder)) = by_cpf {
            return Ok(Some(holder));
        }
        if who.name.is_empty() {
            let is_shared = self.has_cpf(&who.cpf).then(|| Err(UncertainPatient::new(Fault::AmbiguousPatient, None)));
            return by_cpf.or(is_shared).transpose();
        }
        let similar_names = self.similar_names(reference);
        let personas: Vec<PersonIdentity<'_>> = similar_names.iter().map(|member| self.identity(member)).collect();
        let some = |indexes: Vec<usize>| doubt_among(&Vec::from_iter(indexes.iter().map(|at| similar_names[*at])));
        // A child may use a parent's CPF. If the first name is the CPF holder's, the reference may also mean the holder.
        let may_be_holder = cpf_holder.is_some_and(|holder| reference.shares_first_name(&self.identity(holder)));
        match identity::match_by_name(reference, seen, &personas) {
            _ if similar_names.len() == NAMESAKES_MAX => Err(UncertainPatient::new(Fault::AmbiguousPatient, None)),
            NameMatch::One(at) if reference.compare(&personas[at]).is_confirmed() => Ok(Some(similar_names[at])),
            NameMatch::One(at) => by_cpf.unwrap_or(Ok(similar_names[at])).map(Some),
            NameMatch::Doubt(indexes) => Err(some(indexes)),
            _ if may_be_holder => by_cpf.transpose(),
            NameMatch::Partial(indexes) => Err(UncertainPatient { is_partial_match: true, ..some(indexes) }),
            NameMatch::Nobody => {
                // A shared CPF may be a parent's, so a different CPF does not prove a different person.
                let is_borrowed =
                    |at: usize| self.by_key(KeyKind::Cpf, &format!("{:011}", similar_names[at].numbers.cpf)).is_none();
                let is_namesake = |at: usize| {
                    let evidence = reference.compare(&personas[at]);
                    evidence.has_whole_name() && evidence.birth.is_none()
                };
                let namesakes: Vec<usize> =
                    (0..similar_names.len()).filter(|at| is_namesake(*at) && is_borrowed(*at)).collect();
                if namesakes.is_empty() { Ok(None) } else { Err(some(namesakes)) }
            }
        }
    }
}

fn doubt_among(members: &[&IndexedPatient]) -> UncertainPatient {
    match members {
        [one] => one.doubt(),
        _ => UncertainPatient::new(Fault::AmbiguousPatient, members.iter().filter_map(|it| it.possible_chart())),
    }
}
