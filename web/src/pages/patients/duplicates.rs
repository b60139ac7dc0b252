//! *Cadastros parecidos*: the probable duplicates of one patient or of the cluster, and the decision that a pair is two people.

use super::merge::RegistrationComparison;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::patient_list::PatientList;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, ListDuplicatesResponse};

#[derive(Template)]
#[template(path = "duplicates.html")]
struct DuplicatesPage<'a> {
    req: &'a StaffRequest,
    /// The patient's id. Empty when the page lists the whole cluster.
    patient: String,
    /// The pairs, each with whether somebody has declared it to be two people.
    pairs: Vec<(RegistrationComparison, bool)>,
    /// How many pairs the next page skips.
    next: Option<usize>,
}

pub(super) async fn list(req: &StaffRequest, patient_id: Bytes, skip: u32) -> Result<ListDuplicatesResponse, Problem> {
    Ok(req.client.list_duplicates(v1::ListDuplicatesRequest { read: Some(LOCAL), patient_id, skip }).await?)
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    let patient = req.http.fields.id("paciente").unwrap_or_default();
    let skip = req.http.fields.parsed("depois").unwrap_or(0);
    let response = list(&req, patient.clone(), skip).await?;
    let ids = response.pairs.iter().flat_map(|pair| [pair.patient_id.clone(), pair.other_id.clone()]);
    let patients = PatientList::read(&req, ids.collect()).await?;
    let pairs = Vec::from_iter(response.pairs.iter().filter_map(|pair| {
        let [main, other] = [&pair.patient_id, &pair.other_id].map(|id| patients.get(id).cloned());
        Some((RegistrationComparison { main: main?, other: other? }, pair.told_apart))
    }));
    let next = response.more.then_some(skip as usize + response.pairs.len());
    req.page("Pacientes", &DuplicatesPage { req: &req, patient: id_text(&patient), pairs, next })
}

pub(crate) async fn declare_distinct(req: StaffRequest) -> PageResult {
    let deciding = async {
        let fields = &req.http.fields;
        let patient_id = fields.id("id")?;
        let other_id = fields.id("outro")?;
        let undo = fields.get("acao") == "desfazer";
        let request = v1::TellPatientsApartRequest { header: None, patient_id, other_id, undo };
        req.track_write(req.client.tell_patients_apart(request).await?);
        Ok(format!("/parecidos?paciente={}&salvo=1", id_text(&fields.id("paciente").unwrap_or_default())))
    };
    req.run_majority_change(deciding).await.or_show(req, show).await
}
