//! Finding patients. A CPF has a token in the rows. Everything else uses an index that lives in memory only.

mod criterion;
mod duplicates;
mod for_program;
mod index;
mod likeness;
mod listing;
mod names;
mod table;

pub(super) use index::Index;
pub use index::index_patients;

use super::people::or_erased;
use super::{DemographicsContent, Error, OpenPatient, Requests};
use criterion::{Criterion, Spelling, Traits};
use names::Name;
use plantao_client_core::words::fold;
use plantao_domain::audit::{Module, Object};
use plantao_domain::imports::is_erased_or_hidden;
use plantao_domain::{Actor, PatientId, Role, rows};
use plantao_node_store::crypto::SearchTerm;

const FOUND_MAX: usize = 50;
/// The number of suggestions that fit below a search field.
const SUGGESTED_MAX: usize = 10;

/// The criterion of a patient search.
pub enum Search {
    /// A CPF with all eleven digits.
    Cpf(String),
    /// The last digits of a telephone number, or the number in any way of dialling it.
    Phone(String),
    /// Eleven digits that may be a CPF or a telephone number.
    CpfOrPhone(String),
    /// Words of the civil or the social name, in any order.
    Name(String),
    /// Words as in [`Search::Name`], and a birth date. Either may be empty, and the date may lack its century. If no patient has
    /// the exact words, a typo or a particle such as "de" is tolerated.
    Typed { words: String, birth_date: String },
    /// Eight digits that may be a birth date or a telephone number.
    BirthDateOrPhone { birth_date: String, digits: String },
    /// A whole e-mail address, in any case.
    Email(String),
    /// Patients who are probably this person.
    Like(DemographicsContent),
}

/// The result of a search.
pub struct Matches {
    /// The main registrations of at most 50 people, by name.
    pub patients: Vec<OpenPatient>,
    pub has_more: bool,
    /// Whether the names differ by a letter from the typed words.
    pub is_approximate: bool,
}

impl Requests {
    /// Each patient found is an audited read.
    pub async fn find_patients(&self, actor: &Actor, search: &Search) -> Result<Matches, Error> {
        self.open_matches(actor, search, FOUND_MAX).await
    }

    /// The first few of [`Self::find_patients`], for a person who is still typing.
    pub async fn suggest_patients(&self, actor: &Actor, search: &Search) -> Result<Matches, Error> {
        self.open_matches(actor, search, SUGGESTED_MAX).await
    }

    async fn open_matches(&self, actor: &Actor, search: &Search, most: usize) -> Result<Matches, Error> {
        self.may_read(actor, Module::Patients, None, Object::Many, None).await?;
        let mut is_approximate = false;
        let mut found = match search {
            Search::Cpf(cpf) => self.with_cpf(cpf)?,
            Search::Phone(digits) => self.find(Criterion::Phone(digits.clone())).await?,
            Search::CpfOrPhone(digits) => {
                [self.with_cpf(digits)?, self.find(Criterion::Phone(digits.clone())).await?].concat()
            }
            Search::BirthDateOrPhone { birth_date, digits } => {
                let either = vec![Criterion::BirthDate(birth_date.clone()), Criterion::Phone(digits.clone())];
                self.find(Criterion::Any(either)).await?
            }
            Search::Email(address) => self.find(Criterion::Email(address.to_lowercase())).await?,
            Search::Name(words) => self.with_words(words, "", Spelling::Exact).await?,
            Search::Typed { words, birth_date } => {
                let mut found = self.with_words(words, birth_date, Spelling::Exact).await?;
                if found.is_empty() {
                    found = self.with_words(words, birth_date, Spelling::OneTypo).await?;
                    is_approximate = !found.is_empty();
                }
                found
            }
            Search::Like(who) => {
                [self.with_cpf(&who.cpf)?, self.find(Criterion::Like(Traits::of(who))).await?].concat()
            }
        };
        if self.in_other_roles(actor)?.iter().chain([actor]).any(|actor| actor.role == Role::Dpo) {
            let (requests, criterion, cpf) = (self.clone(), exactly(search), search.cpf().to_owned());
            let withdrawn = plantao_node_base::work::blocking(move || requests.withdrawn(&criterion, &cpf));
            found.extend(withdrawn.await.map_err(|_| Error::Busy)??);
        }
        let (view, mut patients) = (self.view(), Vec::<OpenPatient>::new());
        for id in found.iter().take(most) {
            let main = rows::same_person(view, *id)?.first().copied().unwrap_or(*id);
            // A hidden patient still has tokens, and may be in the index.
            let is_wanted = !is_erased_or_hidden(view, main)? && patients.iter().all(|one| one.id != main);
            if let Some(row) = rows::patient(view, main)?.filter(|_| is_wanted) {
                self.note(actor, Object::Patient(main), Some(main), Some(row.version)).await?;
                patients.extend(or_erased(self.open_with_duplicates(main, &row).map(|one| Some(one.shown_to(actor))))?);
            }
        }
        patients.sort_by_cached_key(|one| fold(one.combined.as_ref().unwrap_or(&one.content).called()));
        Ok(Matches { patients, has_more: found.len() > most, is_approximate })
    }

    /// Searches the patients of undone imports. They are in no index, but their data is stored, and the data protection officer
    /// is responsible for it. Blocks.
    fn withdrawn(&self, criterion: &Criterion, cpf: &str) -> Result<Vec<PatientId>, Error> {
        let (view, mut found, mut after) = (self.view(), Vec::new(), None);
        loop {
            let page = rows::every_patient(view, after, rows::PAGE_ROWS_MAX)?;
            let Some(last) = page.last().filter(|_| found.len() <= FOUND_MAX) else { return Ok(found) };
            after = Some(*last);
            for id in page {
                let Some(row) = rows::patient(view, id)?.filter(|row| row.withdrawn_at.is_some()) else { continue };
                let who = or_erased(self.open_patient(id, &row, row.version).map(|open| open.content))?;
                found.extend((criterion.fits(&Traits::of(&who)) || !cpf.is_empty() && who.cpf == cpf).then_some(id));
            }
        }
    }

    async fn with_words(&self, words: &str, born: &str, spelling: Spelling) -> Result<Vec<PatientId>, Error> {
        let typed = || match spelling {
            Spelling::Exact => Name::new(words),
            Spelling::OneTypo => Name::new(words).without_particles(),
        };
        // Punctuation alone would find everybody.
        if typed().words().next().is_none() && born.is_empty() {
            return Ok(Vec::new());
        }
        let with_date = |name| {
            let born = (!born.is_empty()).then(|| born_on(born));
            Criterion::All(born.into_iter().chain([name]).collect())
        };
        let mut found = self.find(with_date(Criterion::Words(typed(), spelling))).await?;
        if found.len() <= SUGGESTED_MAX {
            return Ok(found);
        }
        // Exact matches of the whole name come first, because an Ana Lima has no further surname to narrow the search with.
        let namesakes = self.find(with_date(Criterion::WholeName(typed()))).await?;
        found.retain(|id| !namesakes.contains(id));
        Ok([namesakes, found].concat())
    }

    fn with_cpf(&self, digits: &str) -> Result<Vec<PatientId>, Error> {
        if digits.is_empty() {
            return Ok(Vec::new());
        }
        let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, digits))?;
        Ok(rows::patients_by_token(self.view(), &token, None, FOUND_MAX)?.into_iter().map(|(id, _)| id).collect())
    }

    /// Finds one patient more than a response shows, to detect that there are more.
    async fn find(&self, criterion: Criterion) -> Result<Vec<PatientId>, Error> {
        self.fitting(criterion, FOUND_MAX + 1).await
    }
}

impl Search {
    fn cpf(&self) -> &str {
        match self {
            Self::Cpf(digits) | Self::CpfOrPhone(digits) => digits,
            _ => "",
        }
    }
}

/// Returns the criterion for everything in a search except a CPF, with no tolerance for typos.
fn exactly(search: &Search) -> Criterion {
    let words = |words: &str| Criterion::Words(Name::new(words), Spelling::Exact);
    match search {
        Search::Cpf(_) | Search::Like(_) => Criterion::Any(Vec::new()),
        Search::Phone(digits) | Search::CpfOrPhone(digits) => Criterion::Phone(digits.clone()),
        Search::BirthDateOrPhone { birth_date, digits } => {
            Criterion::Any(vec![born_on(birth_date), Criterion::Phone(digits.clone())])
        }
        Search::Email(address) => Criterion::Email(address.to_lowercase()),
        Search::Typed { words: typed, birth_date } if !birth_date.is_empty() => {
            Criterion::All(vec![words(typed), born_on(birth_date)])
        }
        Search::Name(typed) | Search::Typed { words: typed, .. } => words(typed),
    }
}

fn born_on(date: &str) -> Criterion {
    let centuries: &[&str] = if date.len() == "85-03-14".len() { &["19", "20"] } else { &[""] };
    Criterion::Any(centuries.iter().map(|century| Criterion::BirthDate(format!("{century}{date}"))).collect())
}
