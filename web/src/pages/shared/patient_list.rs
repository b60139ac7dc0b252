//! Reads all patients that a list names, concurrently.

use super::patients::PatientView;
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};

/// Each audited read waits for a disk write, and concurrent reads share one write.
pub(crate) const READS_AT_ONCE: usize = 32;

pub(crate) struct PatientList {
    patients: BTreeMap<Bytes, PatientView>,
}

impl PatientList {
    /// An empty id stands for no patient.
    pub(crate) async fn read(req: &StaffRequest, ids: BTreeSet<Bytes>) -> Result<Self, Problem> {
        let ids: Vec<Bytes> = ids.into_iter().filter(|id| !id.is_empty()).collect();
        let mut patients = BTreeMap::new();
        for some in ids.chunks(READS_AT_ONCE) {
            let answers = join_all(some.iter().map(|id| read_patient(req, id.clone()))).await;
            for (id, answer) in some.iter().zip(answers) {
                // One erased patient must not hide the whole list.
                if !answer.as_ref().is_err_and(|problem| problem.status.is_client_error()) {
                    patients.insert(id.clone(), answer?);
                }
            }
        }
        Ok(Self { patients })
    }

    pub(crate) fn get(&self, id: &Bytes) -> Option<&PatientView> {
        self.patients.get(id)
    }

    pub(crate) fn name(&self, id: &Bytes) -> String {
        self.get(id).map_or("Paciente", |patient| &patient.name).to_owned()
    }
}

/// Returns a patient's name and details, or a placeholder: nobody can read the name of a patient whom a doubted erasure hides.
pub(crate) fn name_and_birth(patients: &PatientList, id: &axum::body::Bytes) -> (String, String) {
    match patients.get(id) {
        Some(patient) => (patient.name.clone(), crate::pages::shared::words::identifying_details(&patient.who)),
        None => ("Paciente oculto".to_owned(), format!("código {}", id_text(id))),
    }
}
