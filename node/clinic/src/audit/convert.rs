//! Converts audit entries and the changes that a watch streams.

use crate::grpc::convert::{ApiResult, id_to_wire, invalid, role_name};
use bytes::Bytes;
use plantao_node_rules::clinic::audit;
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Object};
use plantao_node_rules::{ClusterTime, PatientId, RequestId, UnitId};
use plantao_proto::public::v1;
use plantao_text::Phrase;

const MODULES: [(audit::Module, v1::Module); 15] = [
    (audit::Module::Directory, v1::Module::Directory),
    (audit::Module::Patients, v1::Module::Patients),
    (audit::Module::Agenda, v1::Module::Agenda),
    (audit::Module::Records, v1::Module::Records),
    (audit::Module::Consents, v1::Module::Consents),
    (audit::Module::Audit, v1::Module::Audit),
    (audit::Module::Cluster, v1::Module::Cluster),
    (audit::Module::Keys, v1::Module::Keys),
    (audit::Module::Images, v1::Module::Images),
    (audit::Module::Documents, v1::Module::Documents),
    (audit::Module::UnitDocuments, v1::Module::UnitDocuments),
    (audit::Module::People, v1::Module::People),
    (audit::Module::Pending, v1::Module::Pending),
    (audit::Module::Privacy, v1::Module::Privacy),
    (audit::Module::Backups, v1::Module::Backups),
];

pub(crate) fn module_to_wire(module: audit::Module) -> i32 {
    MODULES.iter().find(|(ours, _)| *ours == module).map_or(0, |(_, wire)| (*wire).into())
}

/// Parses a filter by module. Returns `None` for `UNSPECIFIED`.
pub(crate) fn parse_module_filter(value: i32) -> ApiResult<Option<audit::Module>> {
    match v1::Module::try_from(value) {
        Ok(v1::Module::Unspecified) => Ok(None),
        Ok(wanted) => Ok(MODULES.iter().find(|(_, wire)| *wire == wanted).map(|(ours, _)| *ours)),
        Err(_) => invalid("module", Phrase("service-not-module-version-knows")),
    }
}

/// Parses a watch's module filters, and skips those that are `UNSPECIFIED`.
pub(crate) fn parse_module_filters(values: &[i32]) -> ApiResult<Vec<audit::Module>> {
    if values.len() > 16 {
        return invalid("modules", Phrase("service-more-than-16"));
    }
    values.iter().filter_map(|value| parse_module_filter(*value).transpose()).collect()
}

fn action_name(action: Action) -> &'static str {
    match action {
        Action::Read => "read",
        Action::Create => "create",
        Action::Amend => "amend",
        Action::Move => "move",
        Action::ChangeState => "change_state",
        Action::Revoke => "revoke",
        Action::Encaixe => "encaixe",
        Action::Join => "join",
        Action::HandKey => "hand_key",
        Action::Commit => "commit",
        Action::Discard => "discard",
        Action::NoteCopies => "note_copies",
        Action::Expire => "expire",
        Action::Restore => "restore",
        Action::Drill => "drill",
        Action::Merge => "merge",
        Action::Separate => "separate",
        Action::SignIn => "sign_in",
        Action::SignOut => "sign_out",
        Action::Confirm => "confirm",
        Action::Reset => "reset",
        Action::Review => "review",
        Action::Emergency => "emergency",
        Action::Block => "block",
        Action::Withdraw => "withdraw",
        Action::Hold => "hold",
        Action::Erase => "erase",
        Action::Extend => "extend",
    }
}

pub(crate) fn object_kind_and_id(object: Object) -> (&'static str, Bytes) {
    match object {
        Object::Cluster => ("cluster", Bytes::new()),
        Object::Node(id) => ("node", Bytes::copy_from_slice(&id.get().to_be_bytes())),
        Object::Unit(id) => ("unit", id_to_wire(id.as_bytes())),
        Object::Practitioner(id) => ("practitioner", id_to_wire(id.as_bytes())),
        Object::Room(id) => ("room", id_to_wire(id.as_bytes())),
        Object::Patient(id) => ("patient", id_to_wire(id.as_bytes())),
        Object::Appointment(id) => ("appointment", id_to_wire(id.as_bytes())),
        Object::Record(id) => ("record", id_to_wire(id.as_bytes())),
        Object::Consent(id) => ("consent", id_to_wire(id.as_bytes())),
        Object::Person(id) => ("person", id_to_wire(id.as_bytes())),
        Object::Agenda { unit, .. } => ("agenda", id_to_wire(unit.as_bytes())),
        Object::Pending(id) => ("pending", id_to_wire(id.as_bytes())),
        Object::Computer(id) => ("computer", id_to_wire(id.as_bytes())),
        Object::CopyRequest(id) => ("copy_request", id_to_wire(id.as_bytes())),
        Object::Alert(id) => ("alert", id_to_wire(id.as_bytes())),
        Object::Incident(id) => ("incident", id_to_wire(id.as_bytes())),
        Object::AccessReview(id) => ("access_review", id_to_wire(id.as_bytes())),
        Object::Many => ("many", Bytes::new()),
        Object::Document(id) => ("document", id_to_wire(id.as_bytes())),
        Object::Image(id) => ("image", id_to_wire(id.as_bytes())),
    }
}

fn optional_id_to_wire(id: Option<&[u8; 16]>) -> Bytes {
    id.map(id_to_wire).unwrap_or_default()
}

pub fn entry_to_wire(entry: &AuditEntry) -> v1::AuditEntry {
    let (object_kind, object_id) = object_kind_and_id(entry.object);
    v1::AuditEntry {
        sequence: entry.sequence,
        index: entry.index,
        at_ms: entry.at.millis(),
        actor_id: id_to_wire(entry.actor.id.as_bytes()),
        role: role_name(entry.actor.role).to_string(),
        actor_unit_id: optional_id_to_wire(entry.actor.unit.as_ref().map(UnitId::as_bytes)),
        via_node_id: entry.via.get(),
        module: module_to_wire(entry.module),
        action: action_name(entry.action).to_string(),
        object_kind: object_kind.to_string(),
        object_id,
        version: entry.version,
        patient_id: optional_id_to_wire(entry.patient.as_ref().map(PatientId::as_bytes)),
        unit_id: optional_id_to_wire(entry.unit.as_ref().map(UnitId::as_bytes)),
        request_id: optional_id_to_wire(entry.request_id.as_ref().map(RequestId::as_bytes)),
        refusal: entry.refusal,
        program_id: optional_id_to_wire(entry.actor.via_program.as_ref().map(|through| through.program.as_bytes())),
        asserted: entry.actor.via_program.is_some_and(|through| through.is_asserted),
        previous: Bytes::copy_from_slice(&entry.previous),
        made_ms: entry.made_at.map_or(0, ClusterTime::millis),
    }
}

pub(crate) fn access_to_wire(access: super::accesses::AccessEventWithNames) -> v1::Access {
    let super::accesses::AccessEventWithNames { event: deed, name, former_name: name_then, program, unit } = access;
    let repetitions = deed.count - 1;
    let first_ms = deed.first_at.millis();
    v1::Access { entry: Some(entry_to_wire(&deed.entry)), name, name_then, program, unit, repetitions, first_ms }
}

pub(crate) fn change_to_wire(entry: &AuditEntry) -> v1::Change {
    let (object_kind, object_id) = object_kind_and_id(entry.object);
    v1::Change {
        index: entry.index,
        at_ms: entry.at.millis(),
        module: module_to_wire(entry.module),
        action: action_name(entry.action).to_string(),
        object_kind: object_kind.to_string(),
        object_id,
        version: entry.version,
        unit_id: optional_id_to_wire(entry.unit.as_ref().map(UnitId::as_bytes)),
        patient_id: optional_id_to_wire(entry.patient.as_ref().map(PatientId::as_bytes)),
    }
}
