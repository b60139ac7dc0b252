//! Formats values for display in Portuguese.

use plantao_fhir::readable::describe_death;
pub(crate) use plantao_fhir::readable::{format_cpf, format_phone};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{AppointmentState, Demographics, Person};
use qrcode::QrCode;
use qrcode::render::svg::Color;

/// Translates the audit key of a role, an action or a kind of object.
pub(crate) fn translate_audit_key(key: &str) -> String {
    say!(Lang::PtBr, "audit-key", key)
}

/// "gestor, recepção e financeiro"
pub(crate) fn format_roles(roles: &[String]) -> String {
    let mut words: Vec<String> = roles.iter().map(|role| translate_audit_key(role)).collect();
    let last = words.pop().unwrap_or_default();
    if words.is_empty() { last.to_owned() } else { format!("{} e {last}", words.join(", ")) }
}

pub(crate) fn roles_of(person: &Person) -> String {
    format_roles(plantao_client::services::roles_of(person))
}

/// Returns the label and CSS class of a booking's state.
pub(crate) const fn state_badge(state: AppointmentState) -> (&'static str, &'static str) {
    match state {
        AppointmentState::Unspecified | AppointmentState::Booked => ("Agendado", "booked"),
        AppointmentState::Arrived => ("Chegou", "good"),
        AppointmentState::Closed => ("Atendido", "mute"),
        AppointmentState::Cancelled => ("Cancelado", "mute"),
        AppointmentState::NoShow => ("Faltou", "bad"),
    }
}

pub(crate) const fn state_label(booking_state: AppointmentState) -> &'static str {
    let (label, _class) = state_badge(booking_state);
    label
}

pub(crate) const fn encaixe(is_imported: bool) -> &'static str {
    if is_imported { "Encaixe (importado)" } else { "Encaixe" }
}

/// "1.234.567"
pub(crate) fn format_count(count: u64) -> String {
    match count {
        ..1_000 => count.to_string(),
        _ => format!("{}.{:03}", format_count(count / 1_000), count % 1_000),
    }
}

pub(crate) fn format_phones(numbers: &[String]) -> String {
    numbers.iter().map(|digits| format_phone(digits)).collect::<Vec<_>>().join(", ")
}

/// Formats a number for a `tel:` link. With the country code, a phone can dial it from any area.
pub(crate) fn tel_link_number(digits: &str) -> String {
    match digits.len() {
        10 | 11 if !digits.starts_with('0') => format!("+55{digits}"),
        12 | 13 if digits.starts_with("55") => format!("+{digits}"),
        _ => digits.to_owned(),
    }
}

/// Draws `text` as a QR code, for use inside HTML. Returns `None` if the text is too long.
pub(crate) fn qr_code_svg(text: &str, module_pixels: u32) -> Option<String> {
    let picture = QrCode::new(text).ok()?.render::<Color<'_>>().module_dimensions(module_pixels, module_pixels).build();
    Some(picture[picture.find("<svg").unwrap_or(0)..].to_owned())
}

pub(crate) fn birth_date(who: &Demographics) -> String {
    plantao_fhir::readable::format_date(&who.birth_date)
}

/// Returns the details that tell namesakes apart.
pub(crate) fn identifying_details(who: &Demographics) -> String {
    join_parts(&[&describe_death(who).unwrap_or_default(), &birth_date(who), &format_phones(&who.phones)])
}

/// Marks a deceased patient's name in a list of people to telephone. The mark comes first, because a narrow card cuts the end.
pub(crate) fn with_deceased_mark(name: &str, has_died: bool) -> String {
    if has_died { format!("(Óbito) {name}") } else { name.to_owned() }
}

/// Joins the non-empty parts.
pub(crate) fn join_parts(parts: &[&str]) -> String {
    parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" · ")
}
