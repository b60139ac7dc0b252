//! The wording of retention periods, erasures and waiting times on the officer's pages.

use crate::common::time::Zone;
pub(super) use crate::pages::shared::words::format_count;
use jiff::civil::Date;
use plantao_proto::public::v1::{self, ErasureBasis, ErasureInterruption, ErasureStage};

const DAY_MINUTES: u64 = 24 * 60;
const ADDED_MINUTES: u64 = 10;

/// "1 cadastro", "3 cadastros"
pub(super) fn pluralize(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// Formats a wait, such as "faltam 7 dias". Days and hours round up, except for the minutes that the cluster adds to a wait.
pub(super) fn time_left(minutes: u64) -> String {
    match (minutes.saturating_sub(ADDED_MINUTES).div_ceil(DAY_MINUTES), minutes.div_ceil(60)) {
        (days @ 2.., _) => format!("faltam {days} dias"),
        (_, hours @ 2..) => format!("faltam {hours} horas"),
        _ => "falta menos de 1 hora".to_owned(),
    }
}

/// Returns the label and CSS class for a deadline that is `days` calendar days away.
pub(super) fn days_left(days: i32) -> (String, &'static str) {
    match days {
        ..-1 => (format!("Venceu há {} dias", days.unsigned_abs()), "bad"),
        -1 => ("Venceu ontem".to_owned(), "bad"),
        0 => ("Vence hoje".to_owned(), "bad"),
        1 => ("Vence amanhã".to_owned(), "warn"),
        2.. => (format!("Faltam {days} dias"), "warn"),
    }
}

/// Like [`days_left`], for a date in the node's format.
pub(super) fn deadline_badge(zone: &Zone, day: &str) -> (String, &'static str) {
    let days = day.parse::<Date>().ok().and_then(|day| day.since(zone.today()).ok());
    days.map_or_else(|| ("Sem informação".to_owned(), "mute"), |span| days_left(span.get_days()))
}

/// Formats a date from the node as "sexta, 23 de abril".
pub(super) fn format_day(zone: &Zone, day: &str) -> String {
    day.parse().map_or_else(|_| day.to_owned(), |day| zone.long_date(day))
}

/// "Com prontuário · último registro em 04/03/2005"
pub(super) fn last_entry(zone: &Zone, has_chart: bool, ms: i64) -> String {
    if has_chart {
        format!("Com prontuário · último registro em {}", zone.date(ms))
    } else {
        format!("Sem prontuário · último agendamento ou cadastro em {}", zone.date(ms))
    }
}

pub(super) const fn basis_label(basis: ErasureBasis) -> &'static str {
    match basis {
        ErasureBasis::Expired => "Fim do prazo de guarda",
        ErasureBasis::Request => "Pedido do paciente (LGPD, art. 18)",
        ErasureBasis::Listed => "Consta da lista de eliminações assinada pela rede",
        ErasureBasis::Doubted => "Consta de uma lista de eliminações, mas há dúvida",
        ErasureBasis::Unspecified => "Outro motivo",
    }
}

/// Returns the label and CSS class of the erasure's stage.
pub(super) fn stage_badge(erasure: &v1::Erasure) -> (String, &'static str) {
    match erasure.stage() {
        ErasureStage::AwaitsOfficer if erasure.cancelled_by.is_empty() => {
            ("Em dúvida, aguarda o encarregado".into(), "warn")
        }
        ErasureStage::AwaitsOfficer => ("Em dúvida, aguarda a segunda pessoa".into(), "warn"),
        ErasureStage::AwaitsManager => ("Aguarda um gestor".into(), "warn"),
        ErasureStage::Waiting if erasure.minutes_left > 0 => {
            (format!("Confirmada, {}", time_left(erasure.minutes_left)), "booked")
        }
        ErasureStage::Waiting if erasure.awaited_units.is_empty() => {
            ("Confirmada, acontece em instantes".into(), "booked")
        }
        ErasureStage::Waiting => (format!("Aguarda contato de {}", erasure.awaited_units.join(", ")), "warn"),
        ErasureStage::Erased => ("Dados eliminados".into(), "good"),
        ErasureStage::Cancelled => ("Cancelada".into(), "mute"),
        ErasureStage::Unspecified => ("Sem informação".into(), "mute"),
    }
}

/// "3 cadastros · Fim do prazo de guarda · aberta em 22/12/2026"
pub(super) fn erasure_summary(zone: &Zone, erasure: &v1::Erasure) -> String {
    let patients = pluralize(erasure.patients.len(), "cadastro", "cadastros");
    format!("{patients} · {} · aberta em {}", basis_label(erasure.basis()), zone.date(erasure.opened_ms))
}

/// Explains why an erasure was cancelled. `person` is who cancelled it, if a person did.
pub(super) fn cancellation_reason(cause: ErasureInterruption, person: &str) -> String {
    match cause {
        ErasureInterruption::Person => return format!("Quem cancelou foi {person}."),
        ErasureInterruption::Hold => "Um dos pacientes foi posto sob bloqueio legal.",
        ErasureInterruption::PatientChanged => {
            "O cadastro, a agenda ou o prontuário de um dos pacientes mudou depois do pedido."
        }
        ErasureInterruption::AccessChanged => {
            "O acesso de quem pediu ou de quem confirmou foi redefinido ou encerrado."
        }
        ErasureInterruption::Restore => "A TI restaurou ou recuperou a rede durante a espera.",
        ErasureInterruption::Unspecified => "A rede não informou o motivo.",
    }
    .to_owned()
}

#[cfg(test)]
mod tests {
    #[test]
    fn deadline_is_shown_red_from_its_last_day() {
        let told = [-3, -1, 0, 1, 15].map(super::days_left).map(|(word, tone)| format!("{word} {tone}"));
        assert_eq!(
            told,
            ["Venceu há 3 dias bad", "Venceu ontem bad", "Vence hoje bad", "Vence amanhã warn", "Faltam 15 dias warn"]
        );
        assert_eq!([999, 1_000, 20_003_040].map(super::format_count), ["999", "1.000", "20.003.040"]);
    }

    #[test]
    fn remaining_wait_is_rounded_up() {
        let told = [7 * 1_440 + 10, 6 * 1_440 + 20, 1_440, 61, 10].map(super::time_left);
        assert_eq!(
            told,
            ["faltam 7 dias", "faltam 7 dias", "faltam 24 horas", "faltam 2 horas", "falta menos de 1 hora"]
        );
    }
}
