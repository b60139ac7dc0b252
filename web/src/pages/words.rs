//! Values as the pages write them.

use plantao_proto::public::v1::{AppointmentState, Demographics, Person};
use plantao_text::Lang;

/// A role, an action or a kind of thing.
pub(crate) fn told(key: &str) -> &str {
    plantao_text::audit::told(Lang::PtBr, key)
}

/// "gestor, recepção e financeiro"
pub(super) fn roles(roles: &[String]) -> String {
    let mut words: Vec<&str> = roles.iter().map(|role| told(role)).collect();
    let last = words.pop().unwrap_or_default();
    if words.is_empty() { last.to_owned() } else { format!("{} e {last}", words.join(", ")) }
}

pub(crate) fn roles_of(person: &Person) -> String {
    roles(plantao_client::services::roles_of(person))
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

pub(super) const fn encaixe(is_imported: bool) -> &'static str {
    if is_imported { "Encaixe (importado)" } else { "Encaixe" }
}

pub(super) fn phones(numbers: &[String]) -> String {
    numbers.iter().map(|digits| phone(digits)).collect::<Vec<_>>().join(", ")
}

pub(super) fn phone(digits: &str) -> String {
    match (digits.len(), digits.is_ascii() && !digits.starts_with('0')) {
        (length @ (10 | 11), true) => {
            format!("({}) {}-{}", &digits[..2], &digits[2..length - 4], &digits[length - 4..])
        }
        (length @ (12 | 13), true) if digits.starts_with("55") => {
            format!("+55 ({}) {}-{}", &digits[2..4], &digits[4..length - 4], &digits[length - 4..])
        }
        _ => digits.to_owned(),
    }
}

/// For a `tel:` link. With the country's code, a phone dials it from any area.
pub(super) fn dialled(digits: &str) -> String {
    match digits.len() {
        10 | 11 if !digits.starts_with('0') => format!("+55{digits}"),
        12 | 13 if digits.starts_with("55") => format!("+{digits}"),
        _ => digits.to_owned(),
    }
}

pub(super) fn cpf(digits: &str) -> String {
    if digits.len() != 11 || !digits.is_ascii() {
        return digits.to_owned();
    }
    format!("{}.{}.{}-{}", &digits[..3], &digits[3..6], &digits[6..9], &digits[9..])
}

pub(super) fn birth_date(who: &Demographics) -> String {
    who.birth_date.rsplit('-').collect::<Vec<_>>().join("/")
}

/// What tells namesakes apart.
pub(super) fn about(who: &Demographics) -> String {
    let mut parts = vec![birth_date(who), phones(&who.phones)];
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}
