//! A program's search for patients. It tolerates no typo, and finds every patient who matches.

use super::Programs;
use crate::patients::PatientRegistry;
use crate::pipeline::Result;
use crate::pipeline::index::criterion::{Criterion, Spelling};
use crate::pipeline::index::names::FoldedName;
use crate::programs::PatientQuery;
use plantao_node_rules::PatientId;

impl Programs<'_> {
    /// Returns the matching patients in any order. The caller must still compare an identifier's system and the name's parts.
    pub(crate) async fn patients_for_program(&self, query: &PatientQuery) -> Result<Vec<PatientId>> {
        let words = format!("{} {} {}", query.name, query.given, query.family).trim().to_owned();
        if !words.is_empty() && FoldedName::new(&words).words().next().is_none() {
            return Ok(Vec::new());
        }
        let with = |identifier: Option<Criterion>| {
            let name = (!words.is_empty()).then(|| Criterion::Words(FoldedName::new(&words), Spelling::Exact));
            let phone = (!query.phone.is_empty()).then(|| Criterion::Phone(query.phone.clone()));
            let born = query.born.clone().map(|(first, last)| Criterion::BornBetween(first, last));
            Criterion::All([identifier, name, phone, born].into_iter().flatten().collect())
        };
        let mut patients = Vec::new();
        // The index leaves out a value that is the patient's CPF, whatever its system.
        let cpf = query.identifier.as_ref().filter(|_| query.cpf.is_empty()).map_or(&query.cpf, |token| &token.value);
        let is_cpf = cpf.len() == 11 && cpf.bytes().all(|byte| byte.is_ascii_digit());
        for id in PatientRegistry::new(self).find_by_cpf(if is_cpf { cpf } else { "" })? {
            let fields = PatientRegistry::new(self).packed_search_fields_of(id)?;
            patients.extend(fields.filter(|traits| with(None).matches(traits)).map(|_| id));
        }
        if query.cpf.is_empty() || query.identifier.is_some() {
            let identifier = query.identifier.as_ref().map(|token| Criterion::Identifier(token.value.clone()));
            patients.extend(PatientRegistry::new(self).find_matching(with(identifier), usize::MAX).await?);
        }
        Ok(patients)
    }
}
