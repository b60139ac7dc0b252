//! *Resumo*: the duties that are due, then the work in progress, the next deadlines, and the retention period of charts.

use super::duties::OverviewItem;
use super::retention::{erasure_list, holds, patient};
use super::{HOME, acts_as_officer, check_role, duties, keys, privacy_problem, render_page, run_privacy_change, words};
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::shared::patient_list::PatientList;
use crate::session::menu::privacy_tasks::{OpenPrivacyMatters, duty_awaits_person, erasure_awaits_person};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, RotationStage};
use std::ops::RangeInclusive;

/// At most this many holds are searched for a half-confirmed lifting. *Bloqueios legais* lists all holds.
const HOLDS_MAX: usize = 500;
const CHART_YEARS: RangeInclusive<u32> = 20..=100;
const DECIDE_CAPTION: &str = "Ver e decidir";

#[derive(Template)]
#[template(path = "privacy/overview.html")]
struct OverviewPage<'a> {
    req: &'a StaffRequest,
    /// The tasks that this person can do now.
    tasks: Vec<OverviewItem>,
    /// The items that wait for somebody else, or for time to pass.
    others: Vec<OverviewItem>,
    /// The recurring duties that are not due yet.
    later: Vec<OverviewItem>,
    /// The number of overdue duties that only an officer can do.
    late_for_others: usize,
    lacks_mail: bool,
    chart_years: u32,
}

pub(super) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let open = OpenPrivacyMatters::read(&req).await.map_err(privacy_problem)?;
    if req.works_fully() {
        req.privacy_tasks = open.count_for(&req);
    }
    // The deadlines of the law come first, then the decisions, then the upkeep.
    let duty_items = |is_wanted: fn(&v1::Duty) -> bool| -> Vec<OverviewItem> {
        open.duties().iter().filter(|one| is_wanted(one)).map(|one| duties::duty_item(&req, one)).collect()
    };
    let mut items = duty_items(|one| one.number != 0);
    items.extend(rotation_item(&req, &open).into_iter().chain(unchecked_erasure_list_item(&req, &open)));
    items.extend(open.erasures.iter().rev().map(|one| OverviewItem {
        href: format!("/privacidade/eliminacao?id={}", one.number),
        title: format!("Eliminação nº {}", one.number),
        detail: words::erasure_summary(&req.zone, one),
        state: words::stage_badge(one),
        is_task: erasure_awaits_person(&req, one),
        action: DECIDE_CAPTION,
    }));
    items.extend(half_lifted_hold_items(&req).await?);
    items.extend(duty_items(|one| one.number == 0 && one.due));
    let (tasks, others) = items.into_iter().partition(|item| item.is_task);
    let is_late = |one: &&v1::Duty| one.due && one.days_left < 0 && !duty_awaits_person(&req, one);
    let overview = OverviewPage {
        req: &req,
        tasks,
        others,
        later: duty_items(|one| one.number == 0 && !one.due),
        late_for_others: open.duties().iter().filter(is_late).count(),
        lacks_mail: !open.dpo_tasks.sends_mail,
        chart_years: open.privacy.chart_years,
    };
    render_page(&req, HOME, &overview)
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    run_privacy_change(&req, set_retention(&req)).await.or_show(req, show).await
}

async fn set_retention(req: &StaffRequest) -> Result<String, Problem> {
    let chart_years = req.http.fields.parsed("anos")?;
    refuse_if(!CHART_YEARS.contains(&chart_years), "O prazo dos prontuários vai de 20 a 100 anos.")?;
    req.client.set_retention(v1::SetRetentionRequest { header: None, chart_years }).await.map_err(privacy_problem)?;
    Ok(format!("{HOME}?salvo=1"))
}

fn rotation_item(req: &StaffRequest, open: &OpenPrivacyMatters) -> Option<OverviewItem> {
    let rotation =
        open.rotation().filter(|one| !matches!(one.stage(), RotationStage::Done | RotationStage::Cancelled))?;
    Some(OverviewItem {
        href: keys::PATH.to_owned(),
        title: "Troca de chaves".to_owned(),
        detail: format!("Pedida pela TI em {}", req.zone.date_time(rotation.proposed_ms)),
        state: keys::stage_badge(rotation),
        is_task: open.rotation_awaits_person(req),
        action: DECIDE_CAPTION,
    })
}

fn unchecked_erasure_list_item(req: &StaffRequest, open: &OpenPrivacyMatters) -> Option<OverviewItem> {
    open.privacy.list_unchecked.then(|| OverviewItem {
        href: erasure_list::PATH.to_owned(),
        title: "Conferir a lista de eliminações".to_owned(),
        detail: "A rede foi restaurada, e pacientes eliminados podem ter voltado".to_owned(),
        state: ("Aguarda o encarregado".to_owned(), "warn"),
        is_task: open.erasure_list_awaits_person(req),
        action: DECIDE_CAPTION,
    })
}

async fn half_lifted_hold_items(req: &StaffRequest) -> Result<Vec<OverviewItem>, Problem> {
    let all = req.client.holds(v1::ListHoldsRequest { read: Some(LOCAL), page: None });
    let mut holds: Vec<v1::Hold> = all.take(HOLDS_MAX).try_collect().await?;
    holds.retain(|hold| !hold.lifted_by.is_empty());
    let patients = PatientList::read(req, holds.iter().map(|hold| hold.patient_id.clone()).collect()).await?;
    let item = |hold: &v1::Hold| OverviewItem {
        href: patient::page_href(&hold.patient_id),
        title: format!("Retirar o bloqueio legal de {}", patients.name(&hold.patient_id)),
        detail: format!("Em vigor desde {}", req.zone.date(hold.set_ms)),
        state: (holds::AWAITS_SECOND.to_owned(), "warn"),
        is_task: hold.lifted_by != req.person.id,
        action: DECIDE_CAPTION,
    };
    Ok(holds.iter().map(item).collect())
}
