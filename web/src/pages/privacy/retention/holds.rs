//! *Bloqueios legais*: the patients whom nobody can erase. `patient` sets and lifts a hold.

use crate::common::fields::id_text;
use crate::common::problem::PageResult;
use crate::pages::privacy::staff::StaffNames;
use crate::pages::privacy::{check_role, privacy_problem, render_page, requested_page};
use crate::pages::shared::patient_list;
use crate::pages::shared::patient_list::PatientList;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

pub(crate) const PATH: &str = "/privacidade/bloqueios";
pub(crate) const AWAITS_SECOND: &str = "Retirada aguarda a segunda pessoa";
const PAGE_SIZE: u32 = 50;

#[derive(Template)]
#[template(path = "privacy/holds.html")]
struct HoldsPage {
    /// The holds, each with the patient's name.
    lines: Vec<(String, HoldRow)>,
    next: String,
}

pub(crate) struct HoldRow {
    /// The registration that the hold names.
    pub(crate) id: String,
    pub(super) reason: String,
    /// "Desde 22/12/2026, por Denise Alves"
    pub(crate) origin: String,
    /// The first of the two people who must agree to lift the hold.
    pub(super) first_lifter: Option<String>,
    pub(super) may_lift: bool,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::ListHoldsRequest { read: Some(LOCAL), page: Some(requested_page(&req, PAGE_SIZE)?) };
    let answer = req.client.list_holds(request).await.map_err(privacy_problem)?;
    let patients = PatientList::read(&req, answer.holds.iter().map(|hold| hold.patient_id.clone()).collect()).await?;
    let staff = StaffNames::read(&req).await?;
    let named = |hold: &v1::Hold| {
        let (name, _) = patient_list::name_and_birth(&patients, &hold.patient_id);
        (name, hold_row(&req, &staff, hold))
    };
    let lines = answer.holds.iter().map(named).collect();
    render_page(&req, PATH, &HoldsPage { lines, next: HEXLOWER.encode(&answer.next_page_token) })
}

pub(crate) fn hold_row(req: &StaffRequest, staff: &StaffNames, hold: &v1::Hold) -> HoldRow {
    HoldRow {
        id: id_text(&hold.patient_id),
        reason: hold.reason.clone(),
        origin: format!("Desde {}, por {}", req.zone.date(hold.set_ms), staff.name(&hold.set_by)),
        first_lifter: (!hold.lifted_by.is_empty()).then(|| staff.name(&hold.lifted_by)),
        may_lift: req.works_fully() && hold.lifted_by != req.person.id,
    }
}
