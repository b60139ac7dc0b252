//! The overall verdict at the top of *Proteção*. This module does no I/O.

use plantao_proto::public::v1::{self, protection_place::State};

pub(super) struct ProtectionVerdict {
    pub(super) tone: &'static str,
    pub(super) title: String,
    pub(super) reason: &'static str,
}

impl ProtectionVerdict {
    /// `count` is the number of open tasks.
    pub(super) fn new(report: &v1::GetProtectionResponse, count: usize) -> Self {
        let is_out =
            |place: &&v1::ProtectionPlace| matches!(place.state(), State::Silent | State::CutOff | State::Unfit);
        let out = Vec::from_iter(report.places.iter().filter(is_out).map(|place| place.name.as_str()));

        let is_unknown = report.claims.iter().any(|claim| claim.status() == "unknown");
        let verdict = |tone, title: &str, reason| Self { tone, title: title.to_owned(), reason };
        if report.stopped {
            let title = "O trabalho não está sendo confirmado: ligue para a TI";
            verdict("bad", title, "“Posso atender?” diz o que a equipe pode fazer enquanto isso.")
        } else if !out.is_empty() {
            let whom = if out.len() > 2 { format!("{} computadores", out.len()) } else { out.join(" e ") };
            let title = format!("A clínica continua trabalhando, sem {whom}");
            verdict("warn", &title, "Os outros computadores confirmam o trabalho.")
        } else if count > 0 {
            let points = if count == 1 { "ponto pede" } else { "pontos pedem" };
            verdict("warn", &format!("{count} {points} atenção"), "A clínica pode trabalhar.")
        } else if report.todo.iter().any(|item| item.id == "copies") {
            verdict("warn", "A proteção está incompleta", "Não está provado que tudo tem três cópias.")
        } else if is_unknown {
            let reason = "Nenhuma falha é conhecida. As linhas abaixo mostram o que não se sabe.";
            verdict("mute", "Nem tudo foi conferido", reason)
        } else {
            let reason = "As cópias foram conferidas, e um simulado trouxe os dados de volta.";
            verdict("good", "Os dados estão protegidos", reason)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_task_list_does_not_count_as_proof_of_copies() {
        let tone = |state: State, risk: &str, count| {
            let report = v1::GetProtectionResponse {
                places: vec![v1::ProtectionPlace { state: state.into(), ..Default::default() }],
                todo: vec![v1::ProtectionLine { id: risk.into(), ..Default::default() }],
                ..Default::default()
            };
            ProtectionVerdict::new(&report, count).tone
        };
        assert_eq!(
            [
                tone(State::Works, "mail", 0),
                tone(State::Works, "copies", 0),
                tone(State::Silent, "", 0),
                tone(State::Works, "", 1)
            ],
            ["good", "warn", "warn", "warn"]
        );
    }
}
