//! *Proteção*: the lines of the monthly report with the problems first, the locks, the door, the clinic's other computers, and the
//! handovers of their passwords.

mod computers;
mod door;
mod locks;

use super::privacy::{check_tick, problem};
use crate::call::Answer;
use crate::fields::id_text;
use crate::handover_tasks;
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use computers::Card;
use plantao_client::identity::Kind;
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1;
use std::time::Duration;

/// The node asks every other node for its copies, and one may be silent.
const PROOF_TIME_MAX: Duration = Duration::from_secs(40);

#[derive(Template)]
#[template(path = "protection.html")]
struct Protection<'a> {
    visit: &'a Visit,
    lines: &'a [v1::ProtectionLine],
    todo: &'a [v1::ProtectionLine],
    accepted: &'a [v1::ProtectionLine],
    stopped: bool,
    problems: usize,
    /// The problems first.
    computers: Vec<Card>,
    decides: bool,
    locks: locks::Section,
    door: Option<door::Section<'a>>,
}

pub(super) async fn show(mut visit: Visit) -> Answer {
    let policy =
        RetryPolicy { attempt_timeout: PROOF_TIME_MAX, read_deadline: PROOF_TIME_MAX, ..RetryPolicy::default() };
    let patient = visit.cluster.with_policy(policy);
    let report = async {
        let protection = patient.get_protection(v1::GetProtectionRequest {}).await?;
        Ok::<_, Problem>((protection, handover_tasks::computers(&visit).await?))
    };
    let (report, locks) = tokio::join!(report, locks::Section::of(&visit));
    let (v1::GetProtectionResponse { mut lines, todo, stopped }, all) = match report {
        Ok(report) => report,
        // The theft may have cost the majority, and a block needs none.
        Err(problem) if locks.has_buttons() => return locks.alone(&visit.with(problem), None),
        Err(problem) => return Err(problem),
    };
    lines.sort_by_key(|line| line.advice.is_empty());
    // A node of an earlier version has no list.
    let counts = [&todo, &lines].map(|lines| lines.iter().filter(|line| !line.advice.is_empty()).count());
    let problems = counts.into_iter().find(|count| *count > 0).unwrap_or(0);
    let (todo, accepted) = todo.split_at(todo.partition_point(|item| item.detail.is_empty()));
    visit.handover_tasks = handover_tasks::count_among(&visit, &all);
    let mut computers: Vec<Card> = all.iter().map(|one| Card::of(one, unit_name(&visit, one), &visit.zone)).collect();
    computers.sort_by_key(|card| card.advice.is_empty());
    let decides = handover_tasks::decides(&visit);
    let door = door::Section::of(&visit).await;
    visit.page(
        "Proteção",
        &Protection {
            visit: &visit,
            lines: &lines,
            todo,
            accepted,
            stopped,
            problems,
            computers,
            decides,
            locks,
            door,
        },
    )
}

pub(super) async fn save(visit: Visit) -> Answer {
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
async fn decide(visit: &Visit) -> Result<String, Problem> {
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

fn unit_name<'a>(visit: &'a Visit, computer: &'a v1::Computer) -> &'a str {
    visit.units.iter().find(|unit| unit.id == computer.unit_id).map_or(&computer.unit, |unit| &unit.name)
}

/// As `plantao audit list` shows the actor. No call of a manager gives the name in an operator's certificate.
fn asker(handover: &v1::Handover) -> String {
    id_text(&handover.asked_by)
}
