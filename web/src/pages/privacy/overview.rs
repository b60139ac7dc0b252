//! *Resumo*: the duties that are due, then the work in progress, the next deadlines, and the retention period of charts.

use super::{HOME, acts_as_officer, change, check_role, duties, holds, keys, list, page, patient, problem, words};
use crate::call::Answer;
use crate::pages::patient_list::PatientList;
use crate::privacy_tasks::{OpenMatters, duty_awaits, erasure_awaits};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, RotationStage};
use std::ops::RangeInclusive;

/// At most this many holds are searched for a half-confirmed lifting. *Bloqueios legais* lists all holds.
const HOLDS_MAX: usize = 500;
const CHART_YEARS: RangeInclusive<u32> = 20..=100;
const DECIDE: &str = "Ver e decidir";

#[derive(Template)]
#[template(path = "privacy/overview.html")]
struct Overview<'a> {
    visit: &'a StaffRequest,
    /// The tasks that this person can do now.
    tasks: Vec<Item>,
    /// The items that wait for somebody else, or for time to pass.
    others: Vec<Item>,
    /// The recurring duties that are not due yet.
    later: Vec<Item>,
    /// The number of overdue duties that only an officer can do.
    late_for_others: usize,
    lacks_mail: bool,
    chart_years: u32,
}

struct Item {
    href: String,
    title: String,
    detail: String,
    /// The label and CSS class of the item's state.
    state: (String, &'static str),
    is_task: bool,
    /// The caption of a task's button.
    action: &'static str,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let open = OpenMatters::read(&visit).await.map_err(problem)?;
    if visit.works_fully() {
        visit.privacy_tasks = open.count_for(&visit);
    }
    // The deadlines of the law come first, then the decisions, then the upkeep.
    let of = |is_wanted: fn(&v1::Duty) -> bool| -> Vec<Item> {
        open.duties().iter().filter(|one| is_wanted(one)).map(|one| duty(&visit, one)).collect()
    };
    let mut items = of(|one| one.number != 0);
    items.extend(rotation(&visit, &open).into_iter().chain(unchecked_list(&visit, &open)));
    items.extend(open.erasures.iter().rev().map(|one| Item {
        href: format!("/privacidade/eliminacao?id={}", one.number),
        title: format!("Eliminação nº {}", one.number),
        detail: words::summary(&visit.zone, one),
        state: words::stage(one),
        is_task: erasure_awaits(&visit, one),
        action: DECIDE,
    }));
    items.extend(half_lifted_holds(&visit).await?);
    items.extend(of(|one| one.number == 0 && one.due));
    let (tasks, others) = items.into_iter().partition(|item| item.is_task);
    let is_late = |one: &&v1::Duty| one.due && one.days_left < 0 && !duty_awaits(&visit, one);
    let overview = Overview {
        visit: &visit,
        tasks,
        others,
        later: of(|one| one.number == 0 && !one.due),
        late_for_others: open.duties().iter().filter(is_late).count(),
        lacks_mail: !open.desk.sends_mail,
        chart_years: open.privacy.chart_years,
    };
    page(&visit, HOME, &overview)
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match change(&visit, set_term(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn set_term(visit: &StaffRequest) -> Result<String, Problem> {
    let chart_years = visit.call.fields.parsed("anos")?;
    if !CHART_YEARS.contains(&chart_years) {
        return Err(Problem::invalid("O prazo dos prontuários vai de 20 a 100 anos."));
    }
    visit.cluster.set_retention(v1::SetRetentionRequest { header: None, chart_years }).await.map_err(problem)?;
    Ok(format!("{HOME}?salvo=1"))
}

fn duty(visit: &StaffRequest, duty: &v1::Duty) -> Item {
    let duties::DutyText { href, title, detail } = duties::told(&visit.zone, duty);
    Item { href, title, detail, state: duties::state(duty), is_task: duty_awaits(visit, duty), action: "Abrir" }
}

fn rotation(visit: &StaffRequest, open: &OpenMatters) -> Option<Item> {
    let one = open.rotation().filter(|one| !matches!(one.stage(), RotationStage::Done | RotationStage::Cancelled))?;
    Some(Item {
        href: keys::PATH.to_owned(),
        title: "Troca de chaves".to_owned(),
        detail: format!("Pedida pela TI em {}", visit.zone.moment(one.proposed_ms)),
        state: keys::stage(one),
        is_task: open.rotation_awaits(visit),
        action: DECIDE,
    })
}

fn unchecked_list(visit: &StaffRequest, open: &OpenMatters) -> Option<Item> {
    open.privacy.list_unchecked.then(|| Item {
        href: list::PATH.to_owned(),
        title: "Conferir a lista de eliminações".to_owned(),
        detail: "A rede foi restaurada, e pacientes eliminados podem ter voltado".to_owned(),
        state: ("Aguarda o encarregado".to_owned(), "warn"),
        is_task: open.list_awaits(visit),
        action: DECIDE,
    })
}

async fn half_lifted_holds(visit: &StaffRequest) -> Result<Vec<Item>, Problem> {
    let all = visit.cluster.holds(v1::ListHoldsRequest { read: Some(LOCAL), page: None });
    let mut found: Vec<v1::Hold> = all.take(HOLDS_MAX).try_collect().await?;
    found.retain(|hold| !hold.lifted_by.is_empty());
    let patients = PatientList::read(visit, found.iter().map(|hold| hold.patient_id.clone()).collect()).await?;
    let item = |hold: &v1::Hold| Item {
        href: patient::href(&hold.patient_id),
        title: format!("Retirar o bloqueio legal de {}", patients.name(&hold.patient_id)),
        detail: format!("Em vigor desde {}", visit.zone.date(hold.set_ms)),
        state: (holds::AWAITS_SECOND.to_owned(), "warn"),
        is_task: hold.lifted_by != visit.person.id,
        action: DECIDE,
    };
    Ok(found.iter().map(item).collect())
}

impl Overview<'_> {
    fn sets_term(&self) -> bool {
        acts_as_officer(self.visit)
    }
}
