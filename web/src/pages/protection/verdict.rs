//! The overall verdict at the top of *Proteção*. This module does no I/O.

use plantao_proto::public::v1::{self, protection_place::State};

/// The topic of the report line that holds the proof of the copies.
pub(super) const COPIES: &str = "Cópias (regra 3-2-1)";

pub(super) struct Verdict {
    pub(super) tone: &'static str,
    pub(super) title: String,
    pub(super) reason: &'static str,
}

impl Verdict {
    /// `count` is the number of things on the page that need attention.
    pub(super) fn of(report: &v1::GetProtectionResponse, count: usize) -> Self {
        let is_out =
            |place: &&v1::ProtectionPlace| matches!(place.state(), State::Silent | State::CutOff | State::Unfit);
        let out = Vec::from_iter(report.places.iter().filter(is_out).map(|place| place.name.as_str()));

        let is_unknown = report.claims.iter().any(|claim| claim.standing() == "unknown");
        let (tone, title, reason) = if report.stopped {
            (
                "bad",
                "O trabalho não está sendo confirmado: ligue para a TI".into(),
                "“Posso atender?” diz o que a equipe pode fazer enquanto isso.",
            )
        } else if !out.is_empty() {
            let whom = if out.len() > 2 { format!("{} computadores", out.len()) } else { out.join(" e ") };
            (
                "warn",
                format!("A clínica continua trabalhando, sem {whom}"),
                "Os outros computadores confirmam o trabalho.",
            )
        } else if count > 0 {
            let points = if count == 1 { "ponto pede" } else { "pontos pedem" };
            ("warn", format!("{count} {points} atenção"), "A clínica pode trabalhar.")
        } else if report.lines.iter().any(|line| line.topic == COPIES && !line.advice.is_empty()) {
            ("warn", "A proteção está incompleta".into(), "Não está provado que tudo tem três cópias.")
        } else if is_unknown {
            (
                "mute",
                "Nem tudo foi conferido".into(),
                "Nenhuma falha é conhecida. As linhas abaixo mostram o que não se sabe.",
            )
        } else {
            (
                "good",
                "Os dados estão protegidos".into(),
                "As cópias foram conferidas, e um simulado trouxe os dados de volta.",
            )
        };
        Self { tone, title, reason }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_task_list_does_not_count_as_proof_of_copies() {
        let tone = |state: State, advice: &str, amber| {
            let topic = plantao_text::protection::Facts::default().lines()[0].topic.to_owned();
            let report = v1::GetProtectionResponse {
                places: vec![v1::ProtectionPlace { state: state.into(), ..Default::default() }],
                lines: vec![v1::ProtectionLine { topic, advice: advice.into(), ..Default::default() }],
                ..Default::default()
            };
            Verdict::of(&report, amber).tone
        };
        assert_eq!(
            [
                tone(State::Works, "", 0),
                tone(State::Works, "falta", 0),
                tone(State::Silent, "", 0),
                tone(State::Works, "", 1)
            ],
            ["good", "warn", "warn", "warn"]
        );
    }
}
