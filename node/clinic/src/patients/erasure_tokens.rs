//! Keeps programs and imports from registering an erased patient again (docs/decisions/security.md).

use super::PatientRegistry;
use crate::pipeline::content::documents::identifier_values;
use crate::pipeline::frames::patient_binding;
use crate::pipeline::profiles::{people_key, person_binding};
use crate::pipeline::{DemographicsContent, Error, Result, content};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::base::digest;
use plantao_node_rules::clinic::people::programs::program;
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::security::privacy::{
    NoteErasureTokens, foreign_erasure_keys, matches_erased_patient, patients_with_erasure_token,
};
use plantao_node_rules::{Actor, ActorId, PatientId, Rejection, Sealed, View, rows};
use plantao_node_store::crypto::{DataKey, FrameKind, KeyError, Keyring};

/// Other clusters' keys are encrypted like people's data. They are bound to an id that no person has, and to a part number that
/// no person's data uses.
const NO_PERSON: ActorId = ActorId::from_bytes([0; 16]);
const FOREIGN_KEY: u32 = 0x36;

impl PatientRegistry<'_> {
    /// Returns the command that adds the missing tokens by which this registration is recognised after its erasure.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn erasure_tokens_command(&self, patient: PatientId) -> Result<Option<NoteErasureTokens>> {
        match self.key_even_if_hidden(patient).await {
            Err(Error::Sealed | Error::Damaged | Error::Erased | Error::NotFound(_)) => Ok(None),
            key => Ok(missing_erasure_tokens(self.keyring(), self.view(), patient, &*key?)?),
        }
    }

    /// Checks that a person was not erased. Only a program may ask, because the result confirms a guess about an erased person.
    ///
    /// # Errors
    /// This person was erased, or the caller is not a program.
    pub fn check_person_not_erased(&self, actor: &Actor, content: &DemographicsContent) -> Result {
        if program(self.view(), actor.id)?.is_none() {
            return Err(self.rejected(Rejection::Denied));
        }
        if self.is_erased_person(content, None)? { Err(Error::Erased) } else { Ok(()) }
    }

    /// Whether this person was erased, here or in the clinic's former cluster. An import also passes the id derived from its
    /// label.
    pub(crate) fn is_erased_person(&self, person: &DemographicsContent, label: Option<PatientId>) -> Result<bool> {
        let keys = erasure_keys(self.keyring(), self.view())?;
        let mut tokens = Vec::new();
        for text in texts_for_erasure_tokens(person) {
            tokens.extend(keys.iter().map(|key| erasure_token(key, &text)));
            // Version 0.4.0 stored the tokens in this form.
            tokens.push(self.with_keys(|| self.keyring().account_digest("erased", text.as_bytes()))?);
        }
        Ok(matches_erased_patient(self.view(), &tokens, label)?)
    }

    /// Returns the name and the encrypted form of another cluster's erasure key.
    pub(crate) fn encrypt_erasure_key(&self, key: Tag) -> Result<(Tag, Sealed)> {
        let name = self.with_keys(|| self.keyring().account_digest("foreign erasure key", &key.to_bytes()))?;
        Ok((name, self.profiles().encrypt_with_people_key(NO_PERSON, FOREIGN_KEY, &key)?))
    }
}

/// Computes a patient's missing erasure tokens from all versions, because a program may have copied any version. A registration
/// whose import was undone has none.
pub fn missing_erasure_tokens(
    keyring: &Keyring,
    view: &dyn View,
    patient: PatientId,
    key: &DataKey,
) -> ViewResult<Option<NoteErasureTokens>> {
    let Some(row) = rows::patient(view, patient)?.filter(|row| row.withdrawn_at.is_none()) else { return Ok(None) };
    let Ok(own_key) = own_erasure_key(keyring) else { return Ok(None) };
    let mut tokens = Vec::new();
    let mut is_missing = false;
    for version in (1..=row.version).rev() {
        let context = patient_binding(patient, patient.as_bytes(), version, FrameKind::Demographics)
            .frame_context(keyring.cluster());
        let stored = rows::patient_version(view, patient, version)?;
        // A version that cannot be decrypted must not block the erasure.
        let plaintext = stored.and_then(|stored| keyring.decrypt(key, &context, &stored.content).ok());
        let Some(person) = plaintext.and_then(|plaintext| content::decode(&plaintext)) else { continue };
        for token in texts_for_erasure_tokens(&person).iter().map(|text| erasure_token(&own_key, text)) {
            if tokens.len() < NoteErasureTokens::TOKENS_MAX && !tokens.contains(&token) {
                is_missing |= !patients_with_erasure_token(view, token)?.contains(&patient);
                tokens.push(token);
            }
        }
    }
    Ok(is_missing.then_some(NoteErasureTokens { patient, tokens, is_listed: false }))
}

/// Returns this cluster's erasure key, and those that imports have brought. They have no other use, so an extract may carry them.
pub(crate) fn erasure_keys(keyring: &Keyring, view: &dyn View) -> Result<Vec<Tag>> {
    let mut keys = vec![own_erasure_key(keyring).map_err(|_| Error::Sealed)?];
    for sealed in foreign_erasure_keys(view)? {
        let key = people_key(keyring);
        let context = person_binding(&NO_PERSON, FOREIGN_KEY).frame_context(keyring.cluster());
        let opened = key.ok().and_then(|key| keyring.decrypt(&key, &context, &sealed).ok());
        keys.push(opened.and_then(|plain| content::decode(&plain)).ok_or(Error::Damaged)?);
    }
    Ok(keys)
}

fn own_erasure_key(keyring: &Keyring) -> Result<Tag, KeyError> {
    keyring.account_digest("erasure key", &[])
}

fn erasure_token(key: &Tag, text: &str) -> Tag {
    Tag(digest::of_bytes(&[&key.to_bytes(), text.as_bytes()].concat()))
}

/// Returns the texts to tokenize: each identifier with the whole name, and with the first name and the birth date. An identifier
/// alone may be a family's, or mean another person in another system. Systems are left out, because imported tables name none.
fn texts_for_erasure_tokens(person: &DemographicsContent) -> Vec<String> {
    let name = fold_case_and_accents(&person.name);
    let born = &person.birth_date;
    let words = Vec::from_iter(name.split_whitespace());
    let by_birth = words.first().filter(|_| !born.is_empty()).map(|first| format!("{first}\t{born}"));
    let names = Vec::from_iter([words.join(" ")].into_iter().chain(by_birth));
    let numbers =
        (!person.cpf.is_empty()).then(|| person.cpf.clone()).into_iter().chain(identifier_values(&person.document));
    numbers.flat_map(|number| names.iter().map(move |who| format!("{who}\n{number}"))).collect()
}
