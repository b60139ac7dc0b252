//! *Proteção*: one verdict, the cluster with a row for each server, the tasks, and the backups. Then come the locks, the gateway
//! and the clinic's other computers. A manager reads this page, so it names no CLI command.

mod availability;
mod computers;
mod copies;
mod diagram;
mod gateway;
mod locks;
mod rows;
mod tasks;
mod verdict;

use super::privacy::{check_acknowledged, privacy_problem};
use super::shared::claims::ClaimView;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::session::menu::handover_tasks;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use computers::ComputerCard;
use plantao_client::retry::RetryPolicy;
use plantao_messages::claims::Claim;
use plantao_messages::protection::{
    CERTIFICATES_LINE, COMPUTERS_LINE, COPIES_LINE, DOWNTIME_LINE, DRILL_RPO_LINE, DRILL_RTO_LINE, IMPORTS_LINE,
    SIGN_INS_LINE, format_duration,
};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use std::time::Duration;

/// The timeout is long, because the node asks every other node for its copies, and one may be silent.
const PROOF_TIME_MAX: Duration = Duration::from_secs(40);
/// The lines of the monthly report that no other part of the page shows.
const CHECK_LINES: [&str; 6] =
    [COPIES_LINE, DOWNTIME_LINE, CERTIFICATES_LINE, COMPUTERS_LINE, IMPORTS_LINE, SIGN_INS_LINE];

#[derive(Template)]
#[template(path = "protection.html")]
struct ProtectionPage<'a> {
    req: &'a StaffRequest,
    report: &'a v1::GetProtectionResponse,
    rows: Vec<rows::ServerRow<'a>>,
    tasks: tasks::ManagerTasks,
    /// The backup clients, those with problems first.
    computers: Vec<ComputerCard>,
    decides: bool,
    locks: locks::LocksSection,
    gateway: Option<gateway::GatewaySection<'a>>,
}

pub(super) async fn show(mut req: StaffRequest) -> PageResult {
    let policy =
        RetryPolicy { attempt_timeout: PROOF_TIME_MAX, read_deadline: PROOF_TIME_MAX, ..RetryPolicy::default() };
    let patient = req.client.with_policy(policy);
    let report = async {
        let protection = patient.get_protection(v1::GetProtectionRequest {}).await?;
        Ok::<_, Problem>((protection, handover_tasks::list_computers(&req).await?))
    };
    let (report, locks) = tokio::join!(report, locks::LocksSection::read(&req));
    let (report, all) = match report {
        Ok(report) => report,
        // Show the locks even without the report: a theft may have cost the majority, and blocking a server needs none.
        Err(problem) if locks.has_buttons() => return locks.render_as_page(&req.with_problem(problem), None),
        Err(problem) => return Err(problem),
    };
    // Reload the cluster's state, because the report can take seconds, and the header must not contradict it.
    req.http.cluster_view = req.http.app.cluster_view.borrow().clone();
    req.handover_tasks = handover_tasks::count_and_cache(&req, &all);
    let mut computers: Vec<ComputerCard> =
        all.iter().map(|one| ComputerCard::new(one, unit_name(&req, one), &req.zone)).collect();
    computers.sort_by_key(|card| card.advice.is_empty());
    let decides = handover_tasks::can_decide_handover(&req);
    let gateway = gateway::GatewaySection::read(&req).await;
    let (report, tasks) = (&report, tasks::ManagerTasks::from_report(&report));
    let rows = rows::ServerRow::all(report, &req.zone, &locks, gateway.as_ref());
    req.page("Proteção", &ProtectionPage { req: &req, report, rows, tasks, computers, decides, locks, gateway })
}

impl ProtectionPage<'_> {
    fn verdict(&self) -> verdict::ProtectionVerdict {
        verdict::ProtectionVerdict::new(self.report, self.tasks.open.len())
    }

    /// The claims about the whole cluster. Each backup has a row of its own.
    fn cluster_claims(&self) -> Vec<ClaimView> {
        let is_shown = |claim: &&v1::Claim| claim.node_id == 0 && claim.kind != Claim::Restorable.name();
        self.report.claims.iter().filter(is_shown).filter_map(ClaimView::from_claim).collect()
    }

    fn checks(&self) -> Vec<&v1::ProtectionLine> {
        check_lines(self.report)
    }

    fn is_drill_goal_missed(&self) -> bool {
        has_drill_goal_advice(self.report)
    }

    fn an_hour_ago(&self) -> i64 {
        self.report.now_ms - 3_600_000
    }

    /// The page on which this person can do a task.
    fn task_link<'t>(&self, task: &'t tasks::ManagerTask) -> Option<&'t (String, String)> {
        let may_act = |address: &str| address.starts_with("/ajuda") || self.req.can_decide_as(ClientRole::Manager);
        task.button.as_ref().filter(|(_, address)| may_act(address))
    }
}

/// Selects the lines under *Outras conferências*. The downtime counts only the outages that have ended, so an outage hides it.
fn check_lines(report: &v1::GetProtectionResponse) -> Vec<&v1::ProtectionLine> {
    let is_shown = |line: &&v1::ProtectionLine| match line.id.as_str() {
        // A node of version 0.4.0 sends no ids, so any of its lines may be the downtime.
        "" | DOWNTIME_LINE => !report.stopped,
        id => CHECK_LINES.contains(&id),
    };
    report.lines.iter().filter(is_shown).collect()
}

/// Whether the node has advice about a goal of the drill. [`check_lines`] shows these lines for a node of version 0.4.0.
fn has_drill_goal_advice(report: &v1::GetProtectionResponse) -> bool {
    let goals = [DRILL_RPO_LINE, DRILL_RTO_LINE];
    report.lines.iter().any(|line| goals.contains(&line.id.as_str()) && !line.advice.is_empty())
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    deny_unless(req.has_role(ClientRole::Manager))?;
    if let Some(order) = locks::UnlockPermissionOrder::from_fields(&req.http.fields) {
        return order.submit(req).await;
    }
    let answer = req.run_majority_change(decide_handover(&req)).await;
    req.http.app.handovers.clear();
    answer.or_show(req, show).await
}

/// The form names the handover that the person saw, so it never confirms a later one.
async fn decide_handover(req: &StaffRequest) -> Result<String, Problem> {
    if let Some(changed) = gateway::handle_gateway_form(req).await {
        return changed;
    }
    let fields = &req.http.fields;
    let name = fields.get("computador").to_owned();
    let number = fields.parsed("pedido")?;
    let all = handover_tasks::list_computers(req).await?;
    let computer = all.iter().find(|one| one.name == name).ok_or_else(Problem::not_found)?;
    // The manager's right holds in the computer's unit, which need not be the unit of this page.
    let unit = req.own_unit(&computer.unit_id);
    let client = unit.map_or_else(|| req.client_for_all_units(), |unit| req.client_in_unit(unit))?;
    match fields.get("acao") {
        "confirmar" => {
            check_acknowledged(req)?;
            client.confirm_handover(v1::ConfirmHandoverRequest { header: None, name, number }).await
        }
        "recusar" => client.decline_handover(v1::DeclineHandoverRequest { header: None, name, number }).await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(privacy_problem)?;
    Ok("/protecao?salvo=1".to_owned())
}

fn unit_name<'a>(req: &'a StaffRequest, computer: &'a v1::Computer) -> &'a str {
    req.units.iter().find(|unit| unit.id == computer.unit_id).map_or(&computer.unit, |unit| &unit.name)
}

/// Formats the requester as `plantao audit list` does. A manager cannot look up the name in an operator's certificate.
fn requester_name(handover: &v1::Handover) -> String {
    id_text(&handover.asked_by)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_are_selected_by_id_and_not_by_heading() {
        let shown = |ids: [&str; 3], stopped: bool| {
            let lines = ids.map(|id| v1::ProtectionLine { id: id.into(), ..Default::default() }).into();
            check_lines(&v1::GetProtectionResponse { lines, stopped, ..Default::default() }).len()
        };
        assert_eq!([false, true].map(|stopped| shown([COPIES_LINE, DOWNTIME_LINE, "drill"], stopped)), [2, 1]);
        assert_eq!([false, true].map(|stopped| shown([""; 3], stopped)), [3, 0], "a node of 0.4.0");
    }

    #[test]
    fn only_the_node_judges_the_goals_of_a_drill() {
        let is_missed = |id: &str, advice: &str| {
            let lines = vec![v1::ProtectionLine { id: id.into(), advice: advice.into(), ..Default::default() }];
            let drill = Some(v1::ProtectionDrill { restored: true, rto_ms: 2, rto_goal_ms: 1, ..Default::default() });
            has_drill_goal_advice(&v1::GetProtectionResponse { lines, drill, ..Default::default() })
        };
        assert!(is_missed(DRILL_RPO_LINE, "advice") && is_missed(DRILL_RTO_LINE, "advice"));
        assert!(!is_missed(DRILL_RTO_LINE, "") && !is_missed(COPIES_LINE, "advice"));
    }
}
