//! *Proteção*: one verdict, the cluster with a row for each server, the tasks, and the backups. Then come the locks, the gateway
//! and the clinic's other computers. A manager reads this page, so it names no CLI command.

mod computers;
mod copies;
mod days;
mod door;
mod locks;
mod network;
mod rows;
mod tasks;
mod verdict;

use super::claims::ClaimView;
use super::privacy::{check_tick, problem};
use crate::call::Answer;
use crate::fields::id_text;
use crate::handover_tasks;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use computers::Card;
use plantao_client::identity::Kind;
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1;
use plantao_text::claims::Claim;
use plantao_text::protection::duration;
use std::time::Duration;

/// The timeout is long, because the node asks every other node for its copies, and one may be silent.
const PROOF_TIME_MAX: Duration = Duration::from_secs(40);
/// The report line with this topic counts only the write outages that have ended.
const STOPPAGES: &str = "Minutos sem gravar";
/// The lines of the monthly report that no other part of the page shows.
const CHECKS: [&str; 6] = [
    "Cópias (regra 3-2-1)",
    STOPPAGES,
    "Certificados",
    "Backup dos computadores",
    "Importação periódica",
    "Entradas recusadas",
];

#[derive(Template)]
#[template(path = "protection.html")]
struct Protection<'a> {
    visit: &'a StaffRequest,
    report: &'a v1::GetProtectionResponse,
    rows: Vec<rows::Row<'a>>,
    tasks: tasks::Tasks,
    /// The backup clients, those with problems first.
    computers: Vec<Card>,
    decides: bool,
    locks: locks::Section,
    door: Option<door::Section<'a>>,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    let policy =
        RetryPolicy { attempt_timeout: PROOF_TIME_MAX, read_deadline: PROOF_TIME_MAX, ..RetryPolicy::default() };
    let patient = visit.cluster.with_policy(policy);
    let report = async {
        let protection = patient.get_protection(v1::GetProtectionRequest {}).await?;
        Ok::<_, Problem>((protection, handover_tasks::computers(&visit).await?))
    };
    let (report, locks) = tokio::join!(report, locks::Section::of(&visit));
    let (report, all) = match report {
        Ok(report) => report,
        // Show the locks even without the report: a theft may have cost the majority, and blocking a server needs none.
        Err(problem) if locks.has_buttons() => return locks.alone(&visit.with(problem), None),
        Err(problem) => return Err(problem),
    };
    // Reload the cluster's state, because the report can take seconds, and the header must not contradict it.
    visit.call.sight = visit.call.app.sight.borrow().clone();
    visit.handover_tasks = handover_tasks::count_among(&visit, &all);
    let mut computers: Vec<Card> = all.iter().map(|one| Card::of(one, unit_name(&visit, one), &visit.zone)).collect();
    computers.sort_by_key(|card| card.advice.is_empty());
    let decides = handover_tasks::decides(&visit);
    let door = door::Section::of(&visit).await;
    let (report, tasks) = (&report, tasks::Tasks::of(&report));
    let rows = rows::Row::all(report, &visit.zone, &locks, door.as_ref());
    visit.page("Proteção", &Protection { visit: &visit, report, rows, tasks, computers, decides, locks, door })
}

impl Protection<'_> {
    fn verdict(&self) -> verdict::Verdict {
        verdict::Verdict::of(self.report, self.tasks.open.len())
    }

    /// The claims about the whole cluster. Each backup has a row of its own.
    fn cluster_claims(&self) -> Vec<ClaimView> {
        let is_shown = |claim: &&v1::Claim| claim.node_id == 0 && claim.kind != Claim::Restorable.name();
        self.report.claims.iter().filter(is_shown).filter_map(ClaimView::of).collect()
    }

    fn checks(&self) -> Vec<&v1::ProtectionLine> {
        self.report
            .lines
            .iter()
            .filter(|line| CHECKS.contains(&line.topic.as_str()))
            .filter(|line| !(self.report.stopped && line.topic == STOPPAGES))
            .collect()
    }

    fn an_hour_ago(&self) -> i64 {
        self.report.now_ms - 3_600_000
    }

    /// The page on which this person can do a task.
    fn button<'t>(&self, task: &'t tasks::Task) -> Option<&'t (String, String)> {
        let may_act = |address: &str| {
            address.starts_with("/ajuda") || (self.visit.has_role(Kind::Manager) && self.visit.works_fully())
        };
        task.button.as_ref().filter(|(_, address)| may_act(address))
    }
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    if !visit.has_role(Kind::Manager) {
        return Err(Problem::denied());
    }
    if let Some(order) = locks::Order::of(&visit.call.fields) {
        return order.give(visit).await;
    }
    let answer = visit.change_in_network(decide(&visit)).await;
    visit.call.app.handovers.clear();
    match answer {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// The form names the handover that the person saw, so it never confirms a later one.
async fn decide(visit: &StaffRequest) -> Result<String, Problem> {
    if let Some(changed) = door::change(visit).await {
        return changed;
    }
    let fields = &visit.call.fields;
    let (name, number) = (fields.get("computador").to_owned(), fields.parsed("pedido")?);
    let all = handover_tasks::computers(visit).await?;
    let computer = all.iter().find(|one| one.name == name).ok_or_else(Problem::not_found)?;
    // The manager's right holds in the computer's unit, which need not be the unit of this page.
    let cluster = match visit.units.iter().find(|unit| unit.id == computer.unit_id) {
        Some(unit) => visit.acting_in(unit)?,
        None => visit.in_whole_network()?,
    };
    match fields.get("acao") {
        "confirmar" => {
            check_tick(visit)?;
            cluster.confirm_handover(v1::ConfirmHandoverRequest { header: None, name, number }).await
        }
        "recusar" => cluster.decline_handover(v1::DeclineHandoverRequest { header: None, name, number }).await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(problem)?;
    Ok("/protecao?salvo=1".to_owned())
}

fn unit_name<'a>(visit: &'a StaffRequest, computer: &'a v1::Computer) -> &'a str {
    visit.units.iter().find(|unit| unit.id == computer.unit_id).map_or(&computer.unit, |unit| &unit.name)
}

/// Formats the requester as `plantao audit list` does. A manager cannot look up the name in an operator's certificate.
fn asker(handover: &v1::Handover) -> String {
    id_text(&handover.asked_by)
}
