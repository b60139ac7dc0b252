//! Finding patients. A CPF has a token in the rows. Everything else uses an index that lives in memory only and fills on use.

use super::phones::{self, LINE_DIGITS};
use super::{DemographicsContent, Error, OpenPatient, Requests};
use plantao_client_core::words::fold;
use plantao_domain::audit::{Module, Object};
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
    /// Words in any order, [folded](fold).
    Name(String),
    /// Patients who are probably this person.
    Like(DemographicsContent),
}

#[derive(Default)]
pub(super) struct Index(Mutex<BTreeMap<PatientId, (u32, Zeroizing<Traits>)>>);

#[derive(Default, Zeroize)]
struct Traits {
    name: String,
    phones: Vec<String>,
    birth_date: String,
    has_cpf: bool,
}

impl Traits {
    fn of(who: &DemographicsContent) -> Self {
        Self {
            name: fold(&who.name),
            phones: who.phones.clone(),
            birth_date: who.birth_date.clone(),
            has_cpf: !who.cpf.is_empty(),
        }
    }

    fn has_phone(&self, digits: &str) -> bool {
        self.phones.iter().any(|phone| phones::finds(digits, phone))
    }

    /// Families share surnames and phones, and twins a birthday, so the first name must always agree.
    fn is_like(&self, other: &Self) -> bool {
        let (ours, theirs) = (|| self.name.split_whitespace(), || other.name.split_whitespace());
        if (self.has_cpf && other.has_cpf) || ours().next() != theirs().next() {
            return false;
        }
        let same_phone =
            other.phones.iter().any(|phone| self.has_phone(&phone[phone.len().saturating_sub(LINE_DIGITS)..]));
        if self.birth_date.is_empty() || other.birth_date.is_empty() {
            return same_phone || ours().eq(theirs());
        }
        self.birth_date == other.birth_date && (same_phone || ours().last() == theirs().last())
    }
}

impl Requests {
    /// The main registrations of at most 50 people, by name, and whether there are more. Each is an audited read.
    pub async fn find_patients(&self, actor: &Actor, search: &Search) -> Result<(Vec<OpenPatient>, bool), Error> {
        self.may_read(actor, Module::Patients, None, Object::Many, None).await?;
        let found = match search {
            Search::Cpf(cpf) => self.with_cpf(cpf)?,
            Search::Phone(digits) => self.scan(&|one| one.has_phone(digits)).await?,
            Search::CpfOrPhone(digits) => {
                [self.with_cpf(digits)?, self.scan(&|one| one.has_phone(digits)).await?].concat()
            }
            Search::Name(words) => {
                self.scan(&|one| words.split_whitespace().all(|word| one.name.contains(word))).await?
            }
            Search::Like(who) => {
                let wanted = Zeroizing::new(Traits::of(who));
                [self.with_cpf(&who.cpf)?, self.scan(&|one| one.is_like(&wanted)).await?].concat()
            }
        };
        let (view, mut patients) = (&**self.state(), Vec::<OpenPatient>::new());
        for id in found.iter().take(FOUND_MAX) {
            let main = rows::same_person(view, *id)?.first().copied().unwrap_or(*id);
            if let Some(row) = rows::patient(view, main)?.filter(|_| patients.iter().all(|one| one.id != main)) {
                self.note(actor, Object::Patient(main), Some(main), Some(row.version)).await?;
                patients.push(self.open_patient(main, &row, row.version)?);
            }
        }
        patients.sort_by_cached_key(|one| fold(&one.content.name));
        Ok((patients, found.len() > FOUND_MAX))
    }

    fn with_cpf(&self, digits: &str) -> Result<Vec<PatientId>, Error> {
        if digits.is_empty() {
            return Ok(Vec::new());
        }
        let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, digits))?;
        Ok(rows::patients_by_token(&**self.state(), &token, None, FOUND_MAX)?.into_iter().map(|(id, _)| id).collect())
    }

    async fn scan(&self, fits: &(dyn Fn(&Traits) -> bool + Sync)) -> Result<Vec<PatientId>, Error> {
        let (mut found, mut after) = (Vec::new(), None);
        while found.len() <= FOUND_MAX {
            let page = rows::patients(&**self.state(), after, 500)?;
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
        if let Some((_, traits)) = index().get(&id).filter(|(version, _)| *version == row.version) {
            return Ok(fits(traits));
        }
        let traits = match self.open_patient(id, row, row.version) {
            Err(Error::Erased) => return Ok(false),
            opened => Zeroizing::new(Traits::of(&opened?.content)),
        };
        let (does_fit, mut index) = (fits(&traits), index());
        if index.len() < INDEXED_MAX || index.contains_key(&id) {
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
            name: fold(name),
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
