//! The data protection officer's duties as *Resumo* words them, each with the screen on which it is done.

use super::reports::{access_review, countries, statement};
use super::{HOME, alerts, copies, incidents, words};
use crate::common::time::Zone;
use plantao_proto::public::v1::{self, DutyKind};

pub(super) struct DutyText {
    pub(super) href: String,
    pub(super) title: String,
    pub(super) detail: String,
}

pub(super) fn describe_duty(zone: &Zone, duty: &v1::Duty) -> DutyText {
    let (number, count) = (duty.number, duty.count as usize);
    let file = if duty.practice { format!("o simulado nº {number}") } else { format!("o incidente nº {number}") };
    let (href, title, detail) = match duty.kind() {
        DutyKind::IncidentNotices if duty.practice => {
            (incidents::page_href(number), format!("Concluir {file}"), "É um treino: nada é enviado a ninguém")
        }
        DutyKind::IncidentNotices => {
            (incidents::page_href(number), format!("Comunicar {file}"), "À ANPD e aos pacientes")
        }
        DutyKind::IncidentSupplement => {
            (incidents::page_href(number), format!("Complementar {file}"), "A ANPD recebeu só a comunicação preliminar")
        }
        DutyKind::IncidentDeclaration => (
            incidents::page_href(number),
            format!("Enviar a declaração d{file}"),
            "A ANPD precisa saber que os pacientes foram avisados",
        ),
        DutyKind::IncidentClosing => {
            (incidents::page_href(number), format!("Encerrar {file}"), "Não falta comunicar ninguém")
        }
        DutyKind::PatientCopy => {
            (copies::PATH.into(), format!("Entregar a cópia do pedido nº {number}"), "Um paciente pediu os seus dados")
        }
        DutyKind::Alerts => (
            alerts::PATH.into(),
            format!("Revisar {}", words::pluralize(count, "alerta", "alertas")),
            "O Plantão notou um uso fora do comum",
        ),
        DutyKind::AccessReview => (
            access_review::PATH.into(),
            "Assinar a revisão de acessos".into(),
            "A cada trimestre, para pessoas e programas",
        ),
        DutyKind::Practice => {
            (incidents::PRACTICE_HREF.into(), "Fazer um simulado de incidente".into(), "A cada seis meses")
        }
        DutyKind::Residency => (
            countries::PATH.into(),
            format!(
                "Confirmar o país de {}",
                words::pluralize(count, "computador ou backup", "computadores ou backups")
            ),
            "Fora do Brasil, é preciso registrar uma base legal",
        ),
        DutyKind::Statement => {
            (statement::PATH.into(), "Completar o inventário".into(), "Faltam informações que só a clínica tem")
        }
        DutyKind::Unspecified => {
            (HOME.into(), "Tarefa que esta página não conhece".into(), "Peça à TI que conclua a atualização")
        }
    };
    let until = if duty.due_day.is_empty() {
        String::new()
    } else {
        format!(" · até {}", words::format_day(zone, &duty.due_day))
    };
    DutyText { href, title, detail: format!("{detail}{until}") }
}

/// Returns the label and CSS class of the duty's state.
pub(super) fn state_badge(duty: &v1::Duty) -> (String, &'static str) {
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
