//! Finding patients. A CPF has a token in the rows. Everything else uses an index that lives in memory only.
//!
//! If more than 50 patients match, two nodes may show different ones. Exact names come first, because no further word
//! could find them.

mod duplicates;
pub mod index;
mod initial_load;

pub use index::index_patients;

use super::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::index::criterion::{Criterion, PackedSearchFields, Spelling};
use crate::pipeline::index::names::FoldedName;
use crate::pipeline::{DecryptedPatient, DemographicsContent, Error, Result};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::{Actor, PatientId, Role, rows};
use plantao_node_store::crypto::SearchTerm;

const FOUND_MAX: usize = 50;
/// The number of suggestions that fit below a search field.
const SUGGESTED_MAX: usize = 10;

/// The criterion of a patient search.
pub enum PatientSearch {
    /// A CPF with all eleven digits.
    Cpf(String),
    /// The last digits of a telephone number, or the number in any way of dialling it.
    Phone(String),
    /// Eleven digits that may be a CPF or a telephone number.
    CpfOrPhone(String),
    /// Words of the civil or the social name, in any order.
    Name(String),
    /// Words as in [`PatientSearch::FoldedName`], and a birth date. Either may be empty, and the date may lack its century. If no patient has
    /// the exact words, a typo or a particle such as "de" is tolerated.
    Typed { words: String, birth_date: String },
    /// Eight digits that may be a birth date or a telephone number.
    BirthDateOrPhone { birth_date: String, digits: String },
    /// A whole e-mail address, in any case.
    Email(String),
    /// Patients who are probably this person.
    ProbableDuplicate(DemographicsContent),
}

/// The result of a search.
pub struct PatientMatches {
    /// The main registrations of at most 50 people, by name.
    pub patients: Vec<DecryptedPatient>,
    pub has_more: bool,
    /// Whether the names differ by a letter from the typed words.
    pub is_approximate: bool,
}

impl PatientRegistry<'_> {
    /// Each patient found is an audited read.
    pub async fn find_patients(&self, actor: &Actor, search: &PatientSearch) -> Result<PatientMatches> {
        self.decrypt_matches(actor, search, FOUND_MAX).await
    }

    /// The first few of [`Self::find_patients`], for a person who is still typing.
    pub async fn suggest_patients(&self, actor: &Actor, search: &PatientSearch) -> Result<PatientMatches> {
        self.decrypt_matches(actor, search, SUGGESTED_MAX).await
    }

    async fn decrypt_matches(&self, actor: &Actor, search: &PatientSearch, count_max: usize) -> Result<PatientMatches> {
        self.authorize_list(actor, Module::Patients, None).await?;
        let mut is_approximate = false;
        let mut ids = match search {
            PatientSearch::Cpf(cpf) => self.find_by_cpf(cpf)?,
            PatientSearch::Phone(digits) => self.find_in_index(Criterion::Phone(digits.clone())).await?,
            PatientSearch::CpfOrPhone(digits) => {
                [self.find_by_cpf(digits)?, self.find_in_index(Criterion::Phone(digits.clone())).await?].concat()
            }
            PatientSearch::BirthDateOrPhone { birth_date, digits } => {
                let either = vec![Criterion::BirthDate(birth_date.clone()), Criterion::Phone(digits.clone())];
                self.find_in_index(Criterion::Any(either)).await?
            }
            PatientSearch::Email(address) => self.find_in_index(Criterion::Email(address.to_lowercase())).await?,
            PatientSearch::Name(words) => self.find_by_words(words, "", Spelling::Exact).await?,
            PatientSearch::Typed { words, birth_date } => {
                let mut ids = self.find_by_words(words, birth_date, Spelling::Exact).await?;
                if ids.is_empty() {
                    ids = self.find_by_words(words, birth_date, Spelling::OneTypo).await?;
                    is_approximate = !ids.is_empty();
                }
                ids
            }
            PatientSearch::ProbableDuplicate(who) => [
                self.find_by_cpf(&who.cpf)?,
                self.find_in_index(Criterion::ProbableDuplicate(PackedSearchFields::from_demographics(who))).await?,
            ]
            .concat(),
        };
        if self.actors_in_other_roles(actor)?.iter().chain([actor]).any(|actor| actor.role == Role::Dpo) {
            let criterion = exact_criterion(search);
            let cpf = if let PatientSearch::Cpf(cpf) | PatientSearch::CpfOrPhone(cpf) = search {
                cpf.clone()
            } else {
                String::new()
            };
            let withdrawn =
                self.blocking(move |requests| PatientRegistry::new(requests).find_withdrawn(&criterion, &cpf));
            ids.extend(withdrawn.await.map_err(|_| Error::Busy)??);
        }
        let view = self.view();
        let mut patients = Vec::<DecryptedPatient>::new();
        for id in ids.iter().take(count_max) {
            let main = rows::merged_registrations(view, *id)?.first().copied().unwrap_or(*id);
            // A hidden patient still has tokens, and may be in the index.
            let is_wanted = !is_erased_or_hidden(view, main)? && patients.iter().all(|one| one.id != main);
            if let Some(row) = rows::patient(view, main)?.filter(|_| is_wanted) {
                self.audit_read(actor, Object::Patient(main), Some(main), Some(row.version)).await?;
                let open = self.decrypt_with_duplicates(main, &row).map(|one| Some(one.without_hidden_columns(actor)));
                patients.extend(default_if_erased(open)?);
            }
        }
        patients.sort_by_cached_key(|one| {
            fold_case_and_accents(one.combined.as_ref().unwrap_or(&one.content).display_name())
        });
        Ok(PatientMatches { patients, has_more: ids.len() > count_max, is_approximate })
    }

    /// Searches the patients of undone imports. They are in no index, but their data is stored, and the data protection officer
    /// is responsible for it. Blocks.
    fn find_withdrawn(&self, criterion: &Criterion, cpf: &str) -> Result<Vec<PatientId>> {
        let view = self.view();
        let mut withdrawn_ids = Vec::new();
        let mut after = None;
        loop {
            let page = rows::all_patient_ids(view, after, rows::PAGE_ROWS_MAX)?;
            let Some(last) = page.last().filter(|_| withdrawn_ids.len() <= FOUND_MAX) else { return Ok(withdrawn_ids) };
            after = Some(*last);
            for id in page {
                let Some(row) = rows::patient(view, id)?.filter(|row| row.withdrawn_at.is_some()) else { continue };
                let who = default_if_erased(self.decrypt_patient(id, &row, row.version).map(|open| open.content))?;
                let matches = criterion.matches(&PackedSearchFields::from_demographics(&who));
                withdrawn_ids.extend((matches || !cpf.is_empty() && who.cpf == cpf).then_some(id));
            }
        }
    }

    async fn find_by_words(&self, words: &str, born: &str, spelling: Spelling) -> Result<Vec<PatientId>> {
        let typed = || match spelling {
            Spelling::Exact => FoldedName::new(words),
            Spelling::OneTypo => FoldedName::new(words).without_particles(),
        };
        // Punctuation alone would find everybody.
        if typed().words().next().is_none() && born.is_empty() {
            return Ok(Vec::new());
        }
        let with_date = |name| {
            let born = (!born.is_empty()).then(|| birth_date_criterion(born));
            Criterion::All(born.into_iter().chain([name]).collect())
        };
        let mut ids = self.find_in_index(with_date(Criterion::Words(typed(), spelling))).await?;
        if ids.len() <= SUGGESTED_MAX {
            return Ok(ids);
        }
        // Exact matches of the whole name come first, because an Ana Lima has no further surname to narrow the search with.
        let namesakes = self.find_in_index(with_date(Criterion::WholeName(typed()))).await?;
        ids.retain(|id| !namesakes.contains(id));
        Ok([namesakes, ids].concat())
    }

    pub(crate) fn find_by_cpf(&self, digits: &str) -> Result<Vec<PatientId>> {
        if digits.is_empty() {
            return Ok(Vec::new());
        }
        let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, digits))?;
        Ok(rows::patients_by_token(self.view(), &token, None, FOUND_MAX)?.into_iter().map(|(id, _)| id).collect())
    }

    /// Finds one patient more than a response shows, to detect that there are more.
    async fn find_in_index(&self, criterion: Criterion) -> Result<Vec<PatientId>> {
        self.find_matching(criterion, FOUND_MAX + 1).await
    }
}

/// Returns the criterion for everything in a search except a CPF, with no tolerance for typos.
fn exact_criterion(search: &PatientSearch) -> Criterion {
    let words = |words: &str| Criterion::Words(FoldedName::new(words), Spelling::Exact);
    match search {
        PatientSearch::Cpf(_) | PatientSearch::ProbableDuplicate(_) => Criterion::Any(Vec::new()),
        PatientSearch::Phone(digits) | PatientSearch::CpfOrPhone(digits) => Criterion::Phone(digits.clone()),
        PatientSearch::BirthDateOrPhone { birth_date, digits } => {
            Criterion::Any(vec![birth_date_criterion(birth_date), Criterion::Phone(digits.clone())])
        }
        PatientSearch::Email(address) => Criterion::Email(address.to_lowercase()),
        PatientSearch::Typed { words: typed, birth_date } if !birth_date.is_empty() => {
            Criterion::All(vec![words(typed), birth_date_criterion(birth_date)])
        }
        PatientSearch::Name(typed) | PatientSearch::Typed { words: typed, .. } => words(typed),
    }
}

fn birth_date_criterion(date: &str) -> Criterion {
    let centuries: &[&str] = if date.len() == "85-03-14".len() { &["19", "20"] } else { &[""] };
    Criterion::Any(centuries.iter().map(|century| Criterion::BirthDate(format!("{century}{date}"))).collect())
}
