//! *Bloqueios legais*: the patients whom nobody can erase. `patient` sets and lifts a hold.

use super::staff::Staff;
use super::{asked_page, check_role, expired, page, problem};
use crate::call::Answer;
use crate::fields::id_text;
use crate::pages::patient_list::PatientList;
use crate::visit::StaffRequest;
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/bloqueios";
pub(super) const AWAITS_SECOND: &str = "Retirada aguarda a segunda pessoa";
const LISTED: u32 = 50;

#[derive(Template)]
#[template(path = "privacy/holds.html")]
struct Holds {
    /// The holds, each with the patient's name.
    lines: Vec<(String, Line)>,
    next: String,
}

pub(super) struct Line {
    /// The registration that the hold names.
    pub(super) id: String,
    pub(super) reason: String,
    /// "Desde 22/12/2026, por Denise Alves"
    pub(super) origin: String,
    /// The first of the two people who must agree to lift the hold.
    pub(super) first_lifter: Option<String>,
    pub(super) may_lift: bool,
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let request = v1::ListHoldsRequest { read: Some(LOCAL), page: Some(asked_page(&visit, LISTED)?) };
    let answer = visit.cluster.list_holds(request).await.map_err(problem)?;
    let patients = PatientList::read(&visit, answer.holds.iter().map(|hold| hold.patient_id.clone()).collect()).await?;
    let staff = Staff::read(&visit).await?;
    let named = |hold: &v1::Hold| (expired::name_and_birth(&patients, &hold.patient_id).0, line(&visit, &staff, hold));
    let lines = answer.holds.iter().map(named).collect();
    page(&visit, PATH, &Holds { lines, next: HEXLOWER.encode(&answer.next_page_token) })
}

pub(super) fn line(visit: &StaffRequest, staff: &Staff, hold: &v1::Hold) -> Line {
    Line {
        id: id_text(&hold.patient_id),
        reason: hold.reason.clone(),
        origin: format!("Desde {}, por {}", visit.zone.date(hold.set_ms), staff.name(&hold.set_by)),
        first_lifter: (!hold.lifted_by.is_empty()).then(|| staff.name(&hold.lifted_by)),
        may_lift: visit.works_fully() && hold.lifted_by != visit.person.id,
    }
}
