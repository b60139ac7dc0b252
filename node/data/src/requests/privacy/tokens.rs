//! Keeps programs from registering an erased patient again (docs/decisions/privacy.md).

use crate::requests::caller::Named;
use crate::requests::programs::{identifier_values, is_in_trail};
use crate::requests::{Caller, DemographicsContent, Draft, Error, Requests};
use plantao_client_core::words::fold;
use plantao_domain::command::Tag;
use plantao_domain::imports::is_erased_or_hidden;
use plantao_domain::people::programs::program;
use plantao_domain::privacy::{NoteErasureTokens, with_erasure_token};
use plantao_domain::upgrade::LEVEL_EVIDENCE;
use plantao_domain::{PatientId, Rejection, rows};

/// The digits of a CPF and of a CNS.
const NATIONAL_DIGITS: [usize; 2] = [11, 15];

impl Requests {
    /// What the rows still lack to recognise this registration after its erasure.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn erasure_tokens(&self, patient: PatientId) -> Result<Option<NoteErasureTokens>, Error> {
        let tokens = match self.tokens_of_versions(patient).await {
            // A registration that does not open must not hold up its erasure.
            Err(Error::Sealed | Error::Damaged | Error::Erased) => return Ok(None),
            tokens => tokens?,
        };
        for token in &tokens {
            if !with_erasure_token(self.view(), *token)?.contains(&patient) {
                return Ok(Some(NoteErasureTokens { patient, tokens, is_listed: false }));
            }
        }
        Ok(None)
    }

    /// Refuses a program's registration of an erased patient. Staff register a person who has really returned.
    pub(in crate::requests) fn check_erasure_tokens(&self, caller: &Caller, draft: &Draft) -> Result<(), Error> {
        let (Some(Named::Program(_)), Draft::Patient { content, .. }) = (&caller.person, draft) else { return Ok(()) };
        for number in numbers(content) {
            for token in self.tokens_of_number(&number, content)? {
                for patient in with_erasure_token(self.view(), token)? {
                    if is_erased_or_hidden(self.view(), patient)? {
                        return Err(Error::Rejected(Rejection::PatientErased, self.consensus().progress().index));
                    }
                }
            }
        }
        Ok(())
    }

    /// A program's copy may be of any version. A registration whose import was undone has no tokens.
    async fn tokens_of_versions(&self, patient: PatientId) -> Result<Vec<Tag>, Error> {
        let row = match rows::patient(self.view(), patient)? {
            Some(row) if row.withdrawn_at.is_none() && self.level()? >= LEVEL_EVIDENCE => row,
            _ => return Ok(Vec::new()),
        };
        let key = self.key_even_if_hidden(patient).await?;
        let (view, mut tokens) = (self.view(), Vec::new());
        let is_shared = is_in_trail(view, patient, &|entry| Ok(program(view, entry.actor.id)?.is_some()))?;
        for version in (1..=row.version).rev() {
            let frame = rows::patient_version(view, patient, version)?.ok_or(Error::Erased)?.content;
            let person = self.open_demographics_with(&key, patient, version, &frame)?;
            for number in numbers(&person).iter().filter(|number| is_shared || !is_national(number)) {
                for token in self.tokens_of_number(number, &person)? {
                    if tokens.len() < NoteErasureTokens::TOKENS_MAX && !tokens.contains(&token) {
                        tokens.push(token);
                    }
                }
            }
        }
        Ok(tokens)
    }

    /// A number alone may be a family's, or mean another person in another system.
    fn tokens_of_number(&self, number: &str, person: &DemographicsContent) -> Result<Vec<Tag>, Error> {
        let (name, born) = (fold(&person.name), &person.birth_date);
        let words = Vec::from_iter(name.split_whitespace());
        let by_birth = words.first().filter(|_| !born.is_empty()).map(|first| format!("{first}\t{born}"));
        let texts = [words.join(" ")].into_iter().chain(by_birth).map(|who| format!("{who}\n{number}"));
        texts.map(|text| self.with_keys(|| self.keyring().people_digest("erased", text.as_bytes()))).collect()
    }
}

/// Without their systems, because an imported table names none.
fn numbers(person: &DemographicsContent) -> Vec<String> {
    identifier_values(&person.document).chain((!person.cpf.is_empty()).then(|| person.cpf.clone())).collect()
}

fn is_national(number: &str) -> bool {
    !number.contains(char::is_alphabetic) && NATIONAL_DIGITS.contains(&number.matches(char::is_numeric).count())
}
