//! The list of `plantao todo`, worded for a manager. This module does no I/O.

use plantao_messages::manager_tasks::USE_FINDING_TITLE;
use plantao_proto::public::v1::{self, ProtectionUrgency as Urgency};

#[derive(Default)]
pub(super) struct ManagerTasks {
    /// The open tasks, most urgent first.
    pub(super) open: Vec<ManagerTask>,
    /// The known risks, the limits and the accepted risks.
    pub(super) risks: Vec<ManagerTask>,
}

pub(super) struct ManagerTask {
    pub(super) tone: &'static str,
    pub(super) urgency: String,
    pub(super) title: String,
    pub(super) nodes: Vec<String>,
    pub(super) step: String,
    /// The caption and the address of the page on which the task is done.
    pub(super) button: Option<(String, String)>,
}

impl ManagerTasks {
    /// Items that the manager could not tell apart become one task.
    pub(super) fn from_report(report: &v1::GetProtectionResponse) -> Self {
        let mut tasks = Self::default();
        for item in &report.todo {
            let is_risk = matches!(item.urgency(), Urgency::Risk | Urgency::Limit | Urgency::Accepted);
            let list = if is_risk { &mut tasks.risks } else { &mut tasks.open };
            let task = ManagerTask::from_line(item);
            match list.iter_mut().find(|known| (&known.title, &known.step) == (&task.title, &task.step)) {
                Some(known) => {
                    known.nodes.extend(task.nodes);
                    known.nodes.sort();
                    known.nodes.dedup();
                }
                None => list.push(task),
            }
        }
        tasks
    }
}

impl ManagerTask {
    fn from_line(item: &v1::ProtectionLine) -> Self {
        let (tone, step) = match item.urgency() {
            Urgency::Stopped => ("bad", item.step.clone()),
            Urgency::Today | Urgency::Unspecified => ("warn", item.step.clone()),
            Urgency::Soon => ("booked", item.step.clone()),
            Urgency::Risk => ("mute", "Combine com a TI se vale a pena resolver.".to_owned()),
            Urgency::Limit => ("mute", "Não é preciso fazer nada.".to_owned()),
            Urgency::Accepted => ("mute", format!("Motivo: {}", item.detail)),
        };
        let (title, nodes) = if item.title == USE_FINDING_TITLE {
            (item.answer.replace("este nó", "este computador"), Vec::new())
        } else {
            (item.title.clone(), item.nodes.clone())
        };
        let button = (!item.link.is_empty()).then(|| (item.button.clone(), item.link.clone()));
        Self { tone, urgency: item.topic.clone(), title, nodes, step, button }
    }
}
