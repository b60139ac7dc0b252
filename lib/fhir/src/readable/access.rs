//! Formats one entry of a patient's audit trail: who did what, and when.

use super::format_time;
use jiff::tz::TimeZone;
use plantao_client::Id;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1;

/// The titles of a table of accesses.
pub const COLUMNS: [&str; 7] = ["Quando", "Quem", "Perfil", "Unidade", "O que fez", "Programa", "Resultado"];

/// Returns when the action took place. The work of a cut-off unit enters the audit trail later than that.
pub const fn action_time_ms(entry: &v1::AuditEntry) -> i64 {
    if entry.made_ms == 0 { entry.at_ms } else { entry.made_ms }
}

/// One access, in the order of [`COLUMNS`].
pub fn access_cells(access: &v1::Access, zone: &TimeZone) -> [String; COLUMNS.len()] {
    let entry = access.entry.clone().unwrap_or_default();
    let mut outcome = if entry.refusal == 0 { "feito".to_owned() } else { format!("recusado (PLT-{})", entry.refusal) };
    if entry.made_ms != 0 {
        outcome += &format!(" · sem internet, enviado em {}", format_time(entry.at_ms, zone));
    }
    if access.repetitions > 0 {
        outcome += &format!(" · {} vezes, desde {}", access.repetitions + 1, format_time(access.first_ms, zone));
    }
    let time = format_time(action_time_ms(&entry), zone);
    let v1::Access { unit, program, .. } = access;
    let role = portuguese_word(&entry.role);
    [time, actor_name(access, &entry), role, unit.clone(), describe_action(&entry), program.clone(), outcome]
}

/// Returns the actor's name, or the id if the cluster never learnt the name.
pub fn actor_name(access: &v1::Access, entry: &v1::AuditEntry) -> String {
    let id = || Id::from_wire(&entry.actor_id).map(|id| id.to_string()).unwrap_or_default();
    let mut name = if access.name.is_empty() { id() } else { access.name.clone() };
    if !access.name_then.is_empty() {
        name = say!(Lang::PtBr, "cli-named-then", name, then = access.name_then);
    }
    if entry.asserted { say!(Lang::PtBr, "cli-asserted", name) } else { name }
}

/// Describes the action in Portuguese, as in "consultou: registro".
pub fn describe_action(entry: &v1::AuditEntry) -> String {
    if let Some(description) = describe_privacy_action(entry) {
        return description.to_owned();
    }
    if entry.module() == v1::Module::Patients && entry.action == "review" {
        return "decidiu sobre um cadastro parecido".to_owned();
    }
    let object = if entry.object_kind == "many" { "lista".to_owned() } else { portuguese_word(&entry.object_kind) };
    format!("{}: {object}", portuguese_word(&entry.action))
}

/// Describes a privacy action, for which the usual words would mislead: a request for an erasure would read "criou: paciente".
fn describe_privacy_action(entry: &v1::AuditEntry) -> Option<&'static str> {
    Some(match (entry.object_kind.as_str(), entry.action.as_str()) {
        _ if entry.module() != v1::Module::Privacy => return None,
        ("copy_request", "create") => "registrou o pedido de cópia dos dados",
        ("copy_request", "commit") => "exportou a cópia dos dados",
        ("copy_request", "amend") => "encerrou o pedido de cópia dos dados",
        ("copy_request" | "incident" | "alert", _) => return None,
        (_, "read" | "review") => "consultou o prazo de guarda ou o bloqueio legal",
        (_, "create") => "pediu a eliminação",
        (_, "confirm") => "aprovou a eliminação",
        (_, "discard") => "pediu o cancelamento da eliminação",
        (_, "erase") => "eliminou os dados",
        (_, "block") => "pôs sob bloqueio legal",
        (_, "revoke") => "concordou em retirar o bloqueio legal",
        (_, "restore") => "enviou uma lista de eliminações ou liberou a importação",
        _ => return None,
    })
}

fn portuguese_word(key: &str) -> String {
    say!(Lang::PtBr, "audit-key", key)
}
