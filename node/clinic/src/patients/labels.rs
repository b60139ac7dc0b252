//! Derives patient ids from the labels that a source system uses. Row keys contain ids and are stored unencrypted on
//! every disk. An id must therefore not reveal its label, because a source may number its patients by CPF.
//!
//! ```text
//! label ─► a UUID?                               ─► itself
//!       ─► registered under the secret id?       ─► that        HMAC under the cluster's search key
//!       ─► registered under the public hash?     ─► that        ids that the client derived itself
//!       ─► the secret id
//! ```
//! The secret id is tried first. If a client later registers the same label under its public hash, the label
//! still leads to the original chart. The label of a patient whose import was undone leads to the successor of that id.

use super::PatientRegistry;
use crate::pipeline::Result;
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::clinic::imports::{ImportSubject, current_import_subject};
use plantao_node_rules::{Actor, PatientId, rows};

impl PatientRegistry<'_> {
    /// Returns the patient id for each label, whether or not that patient is registered.
    ///
    /// # Errors
    /// The caller may not read patients, or this node has no keys.
    pub async fn resolve_patient_labels(&self, actor: &Actor, labels: &[String]) -> Result<Vec<PatientId>> {
        self.authorize_list(actor, Module::Patients, None).await?;
        let current = |label: &String| {
            let subject = current_import_subject(self.view(), ImportSubject::Patient(self.patient_of_label(label)?))?;
            Ok(PatientId::from_bytes(subject.id()))
        };
        labels.iter().map(current).collect()
    }

    pub(crate) fn patient_of_label(&self, label: &str) -> Result<PatientId> {
        if let Ok(id) = label.parse::<Id>() {
            return Ok(PatientId::from_bytes(*id.as_bytes()));
        }
        let secret = PatientId::from_bytes(self.with_keys(|| self.keyring().derive_patient_id(label))?);
        if rows::patient(self.view(), secret)?.is_some() {
            return Ok(secret);
        }
        let bearer = plantao_node_rules::clinic::imports::patient_of_label(self.view(), secret)?;
        if bearer != secret {
            return Ok(bearer);
        }
        let public = PatientId::from_bytes(*id_for_label(LabelKind::Patient, label).as_bytes());
        Ok(if rows::patient(self.view(), public)?.is_some() { public } else { secret })
    }
}
