//! Keeps programs from registering an erased patient again (docs/decisions/privacy.md).

use crate::requests::pipeline::{content, seal::of_patient};
use crate::requests::programs::{identifier_values, is_in_trail};
use crate::requests::{DemographicsContent, Error, Requests};
use plantao_client_core::words::fold;
use plantao_domain::command::Tag;
use plantao_domain::imports::is_erased_or_hidden;
use plantao_domain::people::programs::program;
use plantao_domain::privacy::{NoteErasureTokens, with_erasure_token};
use plantao_domain::{Actor, PatientId, Rejection, View, ViewFault, rows};
use plantao_node_store::crypto::{DataKey, KeyError, Keyring, Kind};

/// The digits of a CPF and of a CNS.
const NATIONAL_DIGITS: [usize; 2] = [11, 15];

impl Requests {
    /// What the rows still lack to recognise this registration after its erasure.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn erasure_tokens(&self, patient: PatientId) -> Result<Option<NoteErasureTokens>, Error> {
        match self.key_even_if_hidden(patient).await {
            Err(Error::Sealed | Error::Damaged | Error::Erased | Error::NotFound(_)) => Ok(None),
            key => Ok(missing_erasure_tokens(self.keyring(), self.view(), patient, &*key?)?),
        }
    }

    /// Only a program may ask, because the answer confirms a guess about an erased person.
    ///
    /// # Errors
    /// This person was erased, or the caller is no program.
    pub fn check_erasure_tokens(&self, actor: &Actor, content: &DemographicsContent) -> Result<(), Error> {
        if program(self.view(), actor.id)?.is_none() {
            return Err(Error::Rejected(Rejection::Denied, self.consensus().progress().index));
        }
        for number in numbers(content) {
            for token in self.with_keys(|| tokens_of_number(self.keyring(), &number, content))? {
                for patient in with_erasure_token(self.view(), token)? {
                    if is_erased_or_hidden(self.view(), patient)? {
                        return Err(Error::Erased);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Of all versions, because a program's copy may be of any. A registration whose import was undone has none.
pub(crate) fn missing_erasure_tokens(
    keyring: &Keyring,
    view: &dyn View,
    patient: PatientId,
    key: &DataKey,
) -> Result<Option<NoteErasureTokens>, ViewFault> {
    let Some(row) = rows::patient(view, patient)?.filter(|row| row.withdrawn_at.is_none()) else { return Ok(None) };
    let is_shared = is_in_trail(view, patient, &|entry| Ok(program(view, entry.actor.id)?.is_some()))?;
    let (mut tokens, mut is_missing) = (Vec::new(), false);
    for version in (1..=row.version).rev() {
        let context = of_patient(patient, patient.as_bytes(), version, Kind::Demographics).context(keyring.cluster());
        let stored = rows::patient_version(view, patient, version)?;
        // A version that does not open must not hold up the erasure.
        let Some(person) =
            stored.and_then(|stored| content::decode(&keyring.open(key, &context, &stored.content).ok()?))
        else {
            continue;
        };
        for number in numbers(&person).iter().filter(|number| is_shared || !is_national(number)) {
            for token in tokens_of_number(keyring, number, &person).unwrap_or_default() {
                if tokens.len() < NoteErasureTokens::TOKENS_MAX && !tokens.contains(&token) {
                    is_missing |= !with_erasure_token(view, token)?.contains(&patient);
                    tokens.push(token);
                }
            }
        }
    }
    Ok(is_missing.then_some(NoteErasureTokens { patient, tokens, is_listed: false }))
}

/// A number alone may be a family's, or mean another person in another system.
fn tokens_of_number(keyring: &Keyring, number: &str, person: &DemographicsContent) -> Result<Vec<Tag>, KeyError> {
    let (name, born) = (fold(&person.name), &person.birth_date);
    let words = Vec::from_iter(name.split_whitespace());
    let by_birth = words.first().filter(|_| !born.is_empty()).map(|first| format!("{first}\t{born}"));
    let texts = [words.join(" ")].into_iter().chain(by_birth).map(|who| format!("{who}\n{number}"));
    texts.map(|text| keyring.people_digest("erased", text.as_bytes())).collect()
}

/// Without their systems, because an imported table names none.
fn numbers(person: &DemographicsContent) -> Vec<String> {
    identifier_values(&person.document).chain((!person.cpf.is_empty()).then(|| person.cpf.clone())).collect()
}

fn is_national(number: &str) -> bool {
    !number.contains(char::is_alphabetic) && NATIONAL_DIGITS.contains(&number.matches(char::is_numeric).count())
}
