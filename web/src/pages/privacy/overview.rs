//! *Resumo*: does anything wait for me? Below that, what is under way, and the term of charts.

use super::{HOME, acts_as_officer, change, check_role, holds, keys, list, page, patient, problem, words};
use crate::call::Answer;
use crate::pages::patient_list::PatientList;
use crate::privacy_tasks::{OpenMatters, erasure_awaits};
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, RotationStage};
use std::ops::RangeInclusive;

/// The holds that are searched for one that awaits its second person. *Bloqueios legais* has all.
const HOLDS_MAX: usize = 500;
const CHART_YEARS: RangeInclusive<u32> = 20..=100;

#[derive(Template)]
#[template(path = "privacy/overview.html")]
struct Overview<'a> {
    visit: &'a Visit,
    /// What this person can decide now.
    tasks: Vec<Item>,
    /// What waits for somebody else, or for time to pass.
    others: Vec<Item>,
    chart_years: u32,
}

struct Item {
    href: String,
    title: String,
    detail: String,
    /// Word and class.
    state: (String, &'static str),
    is_task: bool,
}

pub(super) async fn show(mut visit: Visit) -> Answer {
    check_role(&visit)?;
    let open = OpenMatters::read(&visit).await.map_err(problem)?;
    if visit.works_fully() {
        visit.privacy_tasks = open.count_for(&visit);
    }
    let mut items = Vec::from_iter(rotation(&visit, &open).into_iter().chain(unchecked_list(&visit, &open)));
    items.extend(open.erasures.iter().rev().map(|one| Item {
        href: format!("/privacidade/eliminacao?id={}", one.number),
        title: format!("Eliminação nº {}", one.number),
        detail: words::summary(&visit.zone, one),
        state: words::stage(one),
        is_task: erasure_awaits(&visit, one),
    }));
    items.extend(half_lifted_holds(&visit).await?);
    let (tasks, others) = items.into_iter().partition(|item| item.is_task);
    page(&visit, HOME, &Overview { visit: &visit, tasks, others, chart_years: open.privacy.chart_years })
}

pub(super) async fn save(visit: Visit) -> Answer {
    match change(&visit, set_term(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn set_term(visit: &Visit) -> Result<String, Problem> {
    let chart_years = visit.call.fields.parsed("anos")?;
    if !CHART_YEARS.contains(&chart_years) {
        return Err(Problem::invalid("O prazo dos prontuários vai de 20 a 100 anos."));
    }
    visit.cluster.set_retention(v1::SetRetentionRequest { header: None, chart_years }).await.map_err(problem)?;
    Ok(format!("{HOME}?salvo=1"))
}

fn rotation(visit: &Visit, open: &OpenMatters) -> Option<Item> {
    let one = open.rotation().filter(|one| !matches!(one.stage(), RotationStage::Done | RotationStage::Cancelled))?;
    Some(Item {
        href: keys::PATH.to_owned(),
        title: "Troca de chaves".to_owned(),
        detail: format!("Pedida pela TI em {}", visit.zone.moment(one.proposed_ms)),
        state: keys::stage(one),
        is_task: open.rotation_awaits(visit),
    })
}

fn unchecked_list(visit: &Visit, open: &OpenMatters) -> Option<Item> {
    open.privacy.list_unchecked.then(|| Item {
        href: list::PATH.to_owned(),
        title: "Conferir a lista de eliminações".to_owned(),
        detail: "A rede foi restaurada, e pacientes eliminados podem ter voltado".to_owned(),
        state: ("Aguarda o encarregado".to_owned(), "warn"),
        is_task: open.list_awaits(visit),
    })
}

async fn half_lifted_holds(visit: &Visit) -> Result<Vec<Item>, Problem> {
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
    };
    Ok(found.iter().map(item).collect())
}

impl Overview<'_> {
    fn sets_term(&self) -> bool {
        acts_as_officer(self.visit)
    }
}
