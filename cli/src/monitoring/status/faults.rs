//! The lines below the table of `status`. The nodes judge the faults. The CLI adds only what it sees itself: which nodes answer it,
//! and whether any of them leads.

use super::ClusterStatus;
use plantao_proto::admin::v1::{GetStatusResponse, Warning};
use plantao_text::{Text, text};

pub(super) fn merge_faults(source: &GetStatusResponse, answers: &[&GetStatusResponse]) -> Vec<Warning> {
    let reports = answers.iter().map(|one| (one.node_id, one.node_name.as_str(), one.warnings.clone()));
    Warning::without_symptoms(&Warning::merge_reports(source.node_id, reports))
}

/// Describes a fault, with its code if it has one.
pub(crate) fn describe_with_code(fault: &Warning) -> Text {
    let code = if fault.code == 0 { String::new() } else { format!(" (PLT-{:04})", fault.code) };
    Text::Joined(vec![fault.problem(), Text::Literal(code)])
}

impl ClusterStatus {
    /// Returns one line for each thing that is wrong, the worst first.
    pub(super) fn warnings(&self) -> Vec<Text> {
        let mut lines = Vec::from_iter(self.describe_missing_leader());
        // Without a leader no node saves, which the first line says once.
        let faults = self.faults.iter().filter(|fault| self.leader.is_some() || !fault.is_symptom);
        lines.extend(faults.map(|fault| self.fault_line(fault)));
        for node in &self.nodes {
            let is_named = self.faults.iter().any(|fault| fault.node_id == node.member.node_id && !fault.is_symptom);
            lines.extend(match (node.alive, node.silence_reason.clone()) {
                (false, _) if is_named => None,
                (false, why) => Some(text!("cli-node-silent", node = node.name(), why = why.unwrap_or_default())),
                (true, why) => why.map(|why| text!("cli-node-unreached", node = node.name(), why)),
            });
        }
        lines.extend(
            self.unmatched_endpoints.iter().map(|(address, why)| text!("cli-node-silent", node = address, why)),
        );
        lines
    }

    /// Returns a fault with its remedy.
    pub(crate) fn fault_line(&self, fault: &Warning) -> Text {
        let is_down = self.node(fault.node_id).is_some_and(|node| !node.alive);
        let mark = if fault.stops_work() || is_down { '■' } else { '▲' };
        let place = fault.node_name().map(|name| format!("{name}: ")).unwrap_or_default();
        Text::from_display(&format_args!("{mark} {place}{} → {}", describe_with_code(fault), fault.fix()))
    }

    fn describe_missing_leader(&self) -> Option<Text> {
        match self.election_candidate() {
            _ if self.leader.is_some() => None,
            _ if self.is_electing() => Some(text!("cli-electing")),
            Some(to) => Some(text!("lead-no-leader-in-pause", to)),
            None => Some(text!("cli-no-leader")),
        }
    }
}
