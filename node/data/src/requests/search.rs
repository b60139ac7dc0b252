//! Finding patients. A CPF has a token in the rows. Everything else uses an index that lives in memory only and fills on use.

use super::names::Name;
use super::people::or_erased;
use super::phones::{self, LINE_DIGITS};
use super::{DemographicsContent, Error, OpenPatient, Requests};
use plantao_client_core::words::fold;
use plantao_domain::audit::{Module, Object};
use plantao_domain::imports::is_erased_or_hidden;
use plantao_domain::{Actor, PatientId, rows};
use plantao_node_store::crypto::SearchTerm;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use zeroize::{Zeroize, Zeroizing};

const FOUND_MAX: usize = 50;
/// About 50 MiB. Further patients are opened at each search.
const INDEXED_MAX: usize = 200_000;

/// The criterion of a patient search.
pub enum Search {
    /// All eleven digits.
    Cpf(String),
    /// The last digits, or the number in any way of dialling it.
    Phone(String),
    /// Eleven digits that may be either.
    CpfOrPhone(String),
    /// Words of the civil or the social name, in any order.
    Name(String),
    /// Words as in [`Search::Name`], in which a typo is forgiven if nobody has them, and a birth date. Either may be empty.
    Typed { words: String, birth_date: String },
    /// Eight digits that may be either.
    BirthDateOrPhone { birth_date: String, digits: String },
    /// The whole address, in any case.
    Email(String),
    /// Patients who are probably this person.
    Like(DemographicsContent),
}

/// What a search found.
pub struct Matches {
    /// The main registrations of at most 50 people, by name.
    pub patients: Vec<OpenPatient>,
    pub has_more: bool,
    /// The names differ by a letter from what was typed.
    pub is_approximate: bool,
}

#[derive(Default)]
pub(super) struct Index(Mutex<BTreeMap<PatientId, (u32, Zeroizing<Traits>)>>);

impl Index {
    /// Wipes the names and numbers of all patients. The next search fills it again.
    pub(super) fn clear(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}

#[derive(Default, Zeroize)]
struct Traits {
    /// The civil name, and the social name if there is one.
    names: Vec<Name>,
    email: String,
    phones: Vec<String>,
    birth_date: String,
    has_cpf: bool,
}

impl Traits {
    fn of(who: &DemographicsContent) -> Self {
        Self {
            names: [&who.name].into_iter().chain(&who.social_name).map(|name| Name::new(name)).collect(),
            email: who.email.to_lowercase(),
            phones: who.phones.clone(),
            birth_date: who.birth_date.clone(),
            has_cpf: !who.cpf.is_empty(),
        }
    }

    fn has_phone(&self, digits: &str) -> bool {
        self.phones.iter().any(|phone| phones::finds(digits, phone))
    }

    fn has_words(&self, typed: &Name, has: fn(&Name, &str) -> bool) -> bool {
        typed.words().all(|word| self.names.iter().any(|name| has(name, word)))
    }

    /// Families share surnames and phones, and twins a birthday, so the first name must always agree.
    fn is_like(&self, other: &Self) -> bool {
        let agree = |test: fn(&Name, &Name) -> bool| {
            self.names.iter().any(|ours| other.names.iter().any(|theirs| test(ours, theirs)))
        };
        if (self.has_cpf && other.has_cpf) || !agree(Name::has_first_name_of) {
            return false;
        }
        let same_phone =
            other.phones.iter().any(|phone| self.has_phone(&phone[phone.len().saturating_sub(LINE_DIGITS)..]));
        if self.birth_date.is_empty() || other.birth_date.is_empty() {
            return same_phone || agree(Name::is_same);
        }
        self.birth_date == other.birth_date && (same_phone || agree(Name::has_last_name_of))
    }
}

impl Requests {
    /// Each patient found is an audited read.
    pub async fn find_patients(&self, actor: &Actor, search: &Search) -> Result<Matches, Error> {
        self.may_read(actor, Module::Patients, None, Object::Many, None).await?;
        let mut is_approximate = false;
        let found = match search {
            Search::Cpf(cpf) => self.with_cpf(cpf)?,
            Search::Phone(digits) => self.scan(&|one| one.has_phone(digits)).await?,
            Search::CpfOrPhone(digits) => {
                [self.with_cpf(digits)?, self.scan(&|one| one.has_phone(digits)).await?].concat()
            }
            Search::BirthDateOrPhone { birth_date, digits } => {
                self.scan(&|one| one.birth_date == *birth_date || one.has_phone(digits)).await?
            }
            Search::Email(address) => {
                let address = address.to_lowercase();
                self.scan(&|one| one.email == address).await?
            }
            Search::Name(words) => self.with_words(words, "", Name::has).await?,
            Search::Typed { words, birth_date } => {
                let mut found = self.with_words(words, birth_date, Name::has).await?;
                if found.is_empty() {
                    found = self.with_words(words, birth_date, Name::nearly_has).await?;
                    is_approximate = !found.is_empty();
                }
                found
            }
            Search::Like(who) => {
                let wanted = Zeroizing::new(Traits::of(who));
                [self.with_cpf(&who.cpf)?, self.scan(&|one| one.is_like(&wanted)).await?].concat()
            }
        };
        let (view, mut patients) = (self.view(), Vec::<OpenPatient>::new());
        for id in found.iter().take(FOUND_MAX) {
            let main = rows::same_person(view, *id)?.first().copied().unwrap_or(*id);
            // A hidden patient still has tokens, and may be in the index.
            let is_wanted = !is_erased_or_hidden(view, main)? && patients.iter().all(|one| one.id != main);
            if let Some(row) = rows::patient(view, main)?.filter(|_| is_wanted) {
                self.note(actor, Object::Patient(main), Some(main), Some(row.version)).await?;
                patients.extend(or_erased(self.open_with_duplicates(main, &row).map(Some))?);
            }
        }
        patients.sort_by_cached_key(|one| fold(one.combined.as_ref().unwrap_or(&one.content).called()));
        Ok(Matches { patients, has_more: found.len() > FOUND_MAX, is_approximate })
    }

    async fn with_words(&self, words: &str, born: &str, has: fn(&Name, &str) -> bool) -> Result<Vec<PatientId>, Error> {
        let typed = Name::new(words);
        // Punctuation alone would find everybody.
        if typed.words().next().is_none() && born.is_empty() {
            return Ok(Vec::new());
        }
        self.scan(&|one| (born.is_empty() || one.birth_date == born) && one.has_words(&typed, has)).await
    }

    fn with_cpf(&self, digits: &str) -> Result<Vec<PatientId>, Error> {
        if digits.is_empty() {
            return Ok(Vec::new());
        }
        let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, digits))?;
        Ok(rows::patients_by_token(self.view(), &token, None, FOUND_MAX)?.into_iter().map(|(id, _)| id).collect())
    }

    async fn scan(&self, fits: &(dyn Fn(&Traits) -> bool + Sync)) -> Result<Vec<PatientId>, Error> {
        let (mut found, mut after) = (Vec::new(), None);
        while found.len() <= FOUND_MAX {
            let page = rows::patients(self.view(), after, 500)?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            for (id, row) in &page {
                found.extend(self.fits(*id, row, fits)?.then_some(*id));
            }
            tokio::task::yield_now().await;
        }
        Ok(found)
    }

    fn fits(&self, id: PatientId, row: &rows::PatientRow, fits: &dyn Fn(&Traits) -> bool) -> Result<bool, Error> {
        let index = || self.0.index.0.lock().unwrap_or_else(PoisonError::into_inner);
        // The network's version of this number may become another one.
        let is_decided = self.shown_version(Object::Patient(id), row.version) == row.version;
        if let Some((_, traits)) = index().get(&id).filter(|(version, _)| is_decided && *version == row.version) {
            return Ok(fits(traits));
        }
        let traits = match self.open_patient(id, row, row.version) {
            Err(Error::Erased) => return Ok(false),
            opened => Zeroizing::new(Traits::of(&opened?.content)),
        };
        let (does_fit, mut index) = (fits(&traits), index());
        if is_decided && (index.len() < INDEXED_MAX || index.contains_key(&id)) {
            index.insert(id, (row.version, traits));
        }
        Ok(does_fit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duplicate_is_the_same_person_and_no_relative() {
        let person = |name, born: &str, phone: &str| Traits {
            names: vec![Name::new(name)],
            email: String::new(),
            birth_date: born.into(),
            phones: vec![phone.into()],
            has_cpf: false,
        };
        let known = person("Maria Aparecida da Silva", "1980-01-01", "5511988887777");
        for (name, born, phone, expected) in [
            ("MARIA SILVA", "1980-01-01", "30001000", true),
            ("Maria Souza", "1980-01-01", "1188887777", true),
            ("Maria Souza", "1980-01-01", "02111988887777", true),
            ("Maria  Aparecida da Silva", "", "30001000", true),
            ("Marta Aparecida da Silva", "1980-01-01", "988887777", false),
            ("Maria Aparecida da Silva", "2005-03-03", "988887777", false),
            ("Maria Silva", "", "30001000", false),
        ] {
            assert_eq!(known.is_like(&person(name, born, phone)), expected, "{name} {born}");
        }
    }
}
