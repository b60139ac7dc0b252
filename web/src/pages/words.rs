//! Values as the pages write them.

use plantao_proto::public::v1::{AppointmentState, Demographics};
use plantao_text::Lang;

/// A role, an action or a kind of thing.
pub(crate) fn told(key: &str) -> &str {
    plantao_text::audit::told(Lang::PtBr, key)
}

/// Word and class.
pub(super) const fn state(state: AppointmentState) -> (&'static str, &'static str) {
    match state {
        AppointmentState::Unspecified | AppointmentState::Booked => ("Agendado", "booked"),
        AppointmentState::Arrived => ("Chegou", "good"),
        AppointmentState::Closed => ("Atendido", "mute"),
        AppointmentState::Cancelled => ("Cancelado", "mute"),
        AppointmentState::NoShow => ("Faltou", "bad"),
    }
}

pub(super) fn phones(numbers: &[String]) -> String {
    let written = |digits: &String| match (digits.len(), digits.is_ascii() && !digits.starts_with('0')) {
        (length @ (10 | 11), true) => {
            format!("({}) {}-{}", &digits[..2], &digits[2..length - 4], &digits[length - 4..])
        }
        (length @ (12 | 13), true) if digits.starts_with("55") => {
            format!("+55 ({}) {}-{}", &digits[2..4], &digits[4..length - 4], &digits[length - 4..])
        }
        _ => digits.clone(),
    };
    numbers.iter().map(written).collect::<Vec<_>>().join(", ")
}

/// What tells namesakes apart.
pub(super) fn about(who: &Demographics) -> String {
    let mut parts = vec![who.birth_date.rsplit('-').collect::<Vec<_>>().join("/"), phones(&who.phones)];
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}
