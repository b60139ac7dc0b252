//! The data protection officer's duties as *Resumo* words them, each with the screen on which it is done.

use super::reports::{access_review, countries, statement};
use super::{HOME, alerts, copies, incidents, words};
use crate::session::menu::privacy_tasks::duty_awaits_person;
use crate::session::staff_request::StaffRequest;
use plantao_proto::public::v1::{self, DutyKind};

/// One line of *Resumo*.
pub(super) struct OverviewItem {
    pub(super) href: String,
    pub(super) title: String,
    pub(super) detail: String,
    /// The label and CSS class of the item's state.
    pub(super) state: (String, &'static str),
    pub(super) is_task: bool,
    /// The caption of a task's button.
    pub(super) action: &'static str,
}

pub(super) fn duty_item(req: &StaffRequest, duty: &v1::Duty) -> OverviewItem {
    let (number, count) = (duty.number, duty.count as usize);
    let file = if duty.practice { format!("o simulado nº {number}") } else { format!("o incidente nº {number}") };
    let incident = &incidents::page_href(number)[..];
    let counted = |verb, one, many| format!("{verb} {}", words::pluralize(count, one, many));
    let (href, title, detail) = match duty.kind() {
        DutyKind::IncidentNotices if duty.practice => {
            (incident, format!("Concluir {file}"), "É um treino: nada é enviado a ninguém")
        }
        DutyKind::IncidentNotices => (incident, format!("Comunicar {file}"), "À ANPD e aos pacientes"),
        DutyKind::IncidentSupplement => {
            (incident, format!("Complementar {file}"), "A ANPD recebeu só a comunicação preliminar")
        }
        DutyKind::IncidentDeclaration => {
            (incident, format!("Enviar a declaração d{file}"), "A ANPD precisa saber que os pacientes foram avisados")
        }
        DutyKind::IncidentClosing => (incident, format!("Encerrar {file}"), "Não falta comunicar ninguém"),
        DutyKind::PatientCopy => {
            (copies::PATH, format!("Entregar a cópia do pedido nº {number}"), "Um paciente pediu os seus dados")
        }
        DutyKind::Alerts => {
            (alerts::PATH, counted("Revisar", "alerta", "alertas"), "O Plantão notou um uso fora do comum")
        }
        DutyKind::AccessReview => {
            (access_review::PATH, "Assinar a revisão de acessos".into(), "A cada trimestre, para pessoas e programas")
        }
        DutyKind::Practice => (incidents::PRACTICE_HREF, "Fazer um simulado de incidente".into(), "A cada seis meses"),
        DutyKind::Residency => {
            let title = counted("Confirmar o país de", "computador ou backup", "computadores ou backups");
            (countries::PATH, title, "Fora do Brasil, é preciso registrar uma base legal")
        }
        DutyKind::Statement => {
            (statement::PATH, "Completar o inventário".into(), "Faltam informações que só a clínica tem")
        }
        DutyKind::Unspecified => {
            (HOME, "Tarefa que esta página não conhece".into(), "Peça à TI que conclua a atualização")
        }
    };
    let mut detail = detail.to_owned();
    if !duty.due_day.is_empty() {
        detail += &format!(" · até {}", words::format_day(&req.zone, &duty.due_day));
    }
    let is_task = duty_awaits_person(req, duty);
    OverviewItem { href: href.into(), title, detail, state: state_badge(duty), is_task, action: "Abrir" }
}

/// Returns the label and CSS class of the duty's state.
fn state_badge(duty: &v1::Duty) -> (String, &'static str) {
    match (duty.due_day.is_empty(), duty.due) {
        (true, true) => ("A fazer".to_owned(), "warn"),
        (true, false) => ("Em dia".to_owned(), "good"),
        (false, true) => words::days_left(duty.days_left),
        (false, false) => {
            let (label, _) = words::days_left(duty.days_left);
            (label, "booked")
        }
    }
}
