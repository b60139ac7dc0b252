//! The patients of the files, by everything that a line may call them. It is filled before any patient is sent, because a CPF
//! on the first line may appear again on the last. It keeps hashes, so a million patients fit into memory.

use super::identity::Persona;
use super::intake::values::key;
use super::intake::{Fault, Patient, Place, Who};
use super::labels::{derived, short};
use super::ledger::Trouble;
use crate::id::Id;
use std::collections::HashMap;
use std::collections::hash_map::Entry;

/// Namesakes that are compared. More than these identify nobody.
const NAMESAKES_MAX: usize = 1_000;
/// In the index: several patients have this. In a member: there is no further namesake.
const NONE: u32 = u32::MAX;

/// Where a patient's data goes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Chart {
    pub(super) patient: Id,
    pub(super) unit: Id,
}

pub(super) struct Member {
    /// Their first line.
    pub(super) place: Place,
    pub(super) persona: Persona,
    pub(super) document: [u8; 4],
    /// Set once the network has them as the files say.
    chart: Option<Chart>,
    /// Another person has the same id in these files, so nobody can say whom a reference means.
    is_contested: bool,
    pub(super) is_erased: bool,
    /// The phase of the patients has reached their first line.
    is_taken_up: bool,
    earlier_namesake: u32,
}

impl Member {
    pub(super) fn chart(&self) -> Result<Chart, Trouble> {
        match self.chart {
            Some(chart) if !self.is_contested => Ok(chart),
            None if self.is_erased && !self.is_contested => Err(Trouble::Erased),
            _ => Err(Fault::OfHeldPatient.into()),
        }
    }
}

#[derive(Clone, Copy)]
enum By {
    Label,
    Alias,
    /// The part of an alias before its bar.
    System,
    Cpf,
    Name,
}

/// 96 bits: a collision would put a record into another chart.
type Key = [u8; 12];

fn index_key(by: By, text: &str) -> Key {
    short(&[&[by as u8], text.as_bytes()])
}

fn system_key(alias: &str) -> Key {
    index_key(By::System, alias.split_inclusive('|').next().unwrap_or_default())
}

#[derive(Default)]
pub(super) struct Roster {
    members: Vec<Member>,
    /// Places in `members`. A name leads to the last patient who has it.
    index: HashMap<Key, u32>,
}

impl Roster {
    pub(super) fn reserve(&mut self, patients: usize) {
        self.members.reserve_exact(patients);
        self.index.reserve(patients.saturating_mul(3));
    }

    /// What the source calls a patient. A row without an id is known by its name and the best other thing that it has.
    pub(super) fn label(&self, patient: &Patient) -> String {
        if !patient.id.is_empty() {
            return patient.id.clone();
        }
        let phone: String =
            patient.phones.iter().take(1).flat_map(|phone| phone.chars()).filter(char::is_ascii_digit).collect();
        let other = [&patient.birth_date, &patient.cpf, &phone].into_iter().find(|text| !text.is_empty());
        let label = derived("patient", &[key(&patient.name).as_bytes(), other.map_or(&[], |text| text.as_bytes())]);
        let cpf = persona(patient).cpf;
        match self.by_label(&label) {
            Some(first) if cpf != 0 && ![0, cpf].contains(&first.persona.cpf) => {
                derived("patient", &[label.as_bytes(), patient.cpf.as_bytes()])
            }
            _ => label,
        }
    }

    /// Adds a patient, and gives the line of an earlier one who is probably the same person under another id.
    /// `is_replaced`: the source merged this registration into another, with which it may share a CPF.
    pub(super) fn add(&mut self, place: Place, patient: &Patient, is_replaced: bool) -> Option<Place> {
        let (persona, document) = (persona(patient), short(&[&patient.document]));
        let number = u32::try_from(self.members.len()).ok()?;
        match self.index.entry(index_key(By::Label, &self.label(patient))) {
            Entry::Vacant(free) => free.insert(number),
            Entry::Occupied(taken) => {
                let first = &mut self.members[*taken.get() as usize];
                // A derived label says already that name and birth date, CPF or telephone agree.
                let is_told = patient.id.is_empty() && (persona.cpf != 0 || !patient.phones.is_empty());
                first.is_contested |= !(first.document == document || first.persona.is_same(&persona) || is_told);
                return None;
            }
        };
        let mut member = Member {
            place,
            persona,
            document,
            chart: None,
            is_contested: false,
            is_erased: false,
            is_taken_up: false,
            earlier_namesake: NONE,
        };
        for alias in &patient.aliases {
            self.note(By::Alias, alias, number);
            self.index.insert(system_key(alias), NONE);
        }
        let mut twin = None;
        if !is_replaced {
            let is_alike = |other: &&Member| other.persona.resembles(&persona);
            let has_other_cpf = |other: &Member| persona.cpf != 0 && ![0, persona.cpf].contains(&other.persona.cpf);
            let namesake = self.namesakes(&patient.name).filter(is_alike).find(|other| !has_other_cpf(other));
            twin = self.get(By::Cpf, &patient.cpf).filter(is_alike).or(namesake).map(|other| other.place);
            self.note(By::Cpf, &patient.cpf, number);
            member.earlier_namesake =
                self.index.insert(index_key(By::Name, &key(&patient.name)), number).unwrap_or(NONE);
        }
        self.members.push(member);
        twin
    }

    fn note(&mut self, by: By, text: &str, number: u32) {
        if !text.is_empty() {
            let noted = self.index.entry(index_key(by, text)).or_insert(number);
            *noted = if *noted == number { number } else { NONE };
        }
    }

    fn get(&self, by: By, text: &str) -> Option<&Member> {
        self.members.get(*self.index.get(&index_key(by, text))? as usize)
    }

    fn namesakes(&self, name: &str) -> impl Iterator<Item = &Member> {
        let last = self.get(By::Name, &key(name));
        std::iter::successors(last, |member| self.members.get(member.earlier_namesake as usize)).take(NAMESAKES_MAX)
    }

    pub(super) fn by_label(&self, label: &str) -> Option<&Member> {
        self.get(By::Label, label)
    }

    /// Notes that a line of this patient is being imported. Gives the patient if an earlier line was.
    pub(super) fn take_up(&mut self, label: &str) -> Option<&Member> {
        let member = self.members.get_mut(*self.index.get(&index_key(By::Label, label))? as usize)?;
        std::mem::replace(&mut member.is_taken_up, true).then_some(member)
    }

    /// Whether several patients begin on one line.
    pub(super) fn is_crowded(&self, place: Place) -> bool {
        let first = self.members.partition_point(|member| member.place < place);
        self.members.get(first + 1).is_some_and(|second| second.place == place)
    }

    /// Whether another patient than the one with this label has this CPF.
    pub(super) fn is_shared(&self, cpf: &str, label: &str) -> bool {
        self.has_cpf(cpf) && self.index.get(&index_key(By::Cpf, cpf)) != self.index.get(&index_key(By::Label, label))
    }

    pub(super) fn has_cpf(&self, cpf: &str) -> bool {
        !cpf.is_empty() && self.index.contains_key(&index_key(By::Cpf, cpf))
    }

    /// From now on, what refers to this patient goes into `chart`.
    pub(super) fn accept(&mut self, label: &str, chart: Chart) {
        if let Some(number) = self.index.get(&index_key(By::Label, label)) {
            self.members[*number as usize].chart = Some(chart);
        }
    }

    /// From now on, what refers to this patient stays out.
    pub(super) fn note_erased(&mut self, label: &str) {
        if let Some(number) = self.index.get(&index_key(By::Label, label)) {
            self.members[*number as usize].is_erased = true;
        }
    }

    /// The patient whom a reference means; `None` if they are not in the files.
    pub(super) fn find(&self, who: &Who) -> Result<Option<&Member>, Fault> {
        let certain = match who.id.as_str() {
            "" => self
                .get(By::Alias, &who.alias)
                .or_else(|| self.get(By::Cpf, &who.cpf).filter(|one| !one.persona.contradicts(who))),
            // A table has one number for the patient. If the patients have two, its title says which one it is.
            _ if self.index.contains_key(&system_key(&who.alias)) => {
                Some(self.get(By::Alias, &who.alias).ok_or(Fault::PatientNotListed)?)
            }
            id => self.by_label(id),
        };
        match certain {
            Some(member) if member.persona.contradicts(who) => return Err(Fault::OtherPatient),
            Some(member) => return Ok(Some(member)),
            None if !who.id.is_empty() => return Ok(None),
            None => {}
        }
        let namesakes: Vec<&Member> =
            if who.name.is_empty() { Vec::new() } else { self.namesakes(&who.name).collect() };
        let mut fitting = namesakes.iter().copied().filter(|member| !member.persona.contradicts(who));
        let mut born = fitting.clone().filter(|member| member.persona.is_born_on(&who.birth_date));
        match ([born.next(), born.next()], [fitting.next(), fitting.next()]) {
            _ if namesakes.len() == NAMESAKES_MAX => Err(Fault::AmbiguousPatient),
            ([Some(one), None], _) | (_, [Some(one), None]) => Ok(Some(one)),
            (_, [Some(_), Some(_)]) => Err(Fault::AmbiguousPatient),
            _ if self.has_cpf(&who.cpf) && who.name.is_empty() => Err(Fault::AmbiguousPatient),
            _ => Ok(None),
        }
    }
}

fn persona(patient: &Patient) -> Persona {
    Persona::new([&patient.name, &patient.social_name], &patient.cpf, &patient.birth_date)
}
