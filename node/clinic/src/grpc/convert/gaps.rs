//! Converts the reasons why a response may be incomplete, and the items that imports hold back.

use super::*;
use crate::imports::DecryptedHeldItem;
use crate::pipeline::handle::Gap;
use plantao_node_rules::rows::HeldReason;

/// Maps each reason for holding an item to its protobuf value.
pub(crate) const HELD_REASONS: [(HeldReason, v1::HeldReason); 6] = [
    (HeldReason::Identity, v1::HeldReason::Identity),
    (HeldReason::Number, v1::HeldReason::Number),
    (HeldReason::Unread, v1::HeldReason::Unread),
    (HeldReason::Meaning, v1::HeldReason::Meaning),
    (HeldReason::OtherVersion, v1::HeldReason::OtherVersion),
    (HeldReason::Clinician, v1::HeldReason::Clinician),
];

pub fn gaps(gaps: Vec<Gap>) -> Vec<v1::Gap> {
    let plain = |kind: v1::GapKind| v1::Gap { kind: kind.into(), ..v1::Gap::default() };
    let of_unit = |kind, unit: UnitId, unit_name| v1::Gap { unit_id: wire(unit.as_bytes()), unit_name, ..plain(kind) };
    let gap = |gap| match gap {
        Gap::SilentUnit { unit, name, since } => {
            v1::Gap { since_ms: since.millis(), ..of_unit(v1::GapKind::SilentUnit, unit, name) }
        }
        Gap::Undelivered { unit, name } => of_unit(v1::GapKind::Undelivered, unit, name),
        Gap::CutOff { since } => v1::Gap { since_ms: since.millis(), ..plain(v1::GapKind::CutOff) },
        Gap::Separated { since } => v1::Gap { since_ms: since.millis(), ..plain(v1::GapKind::Separated) },
        Gap::HeldImport => plain(v1::GapKind::HeldImport),
        Gap::AwaitsClinician => plain(v1::GapKind::AwaitsClinician),
        Gap::Pending => plain(v1::GapKind::Pending),
        Gap::Duplicates(_) => plain(v1::GapKind::Duplicate),
        Gap::Unindexed => plain(v1::GapKind::Unindexed),
        Gap::SameCpf => plain(v1::GapKind::SameCpf),
        Gap::OwnUnit { unit, name } => of_unit(v1::GapKind::OwnUnit, unit, name),
    };
    gaps.into_iter().map(gap).collect()
}

pub(crate) fn held_item(DecryptedHeldItem { item, source, has_record }: DecryptedHeldItem) -> v1::HeldItem {
    let reason = HELD_REASONS.iter().find(|(reason, _)| *reason == item.reason).map_or(0, |(_, wire)| *wire as i32);
    let record = item.record.map(|record| v1::HeldRecord {
        kind: record.kind,
        authored_ms: record.authored_at.millis(),
        document: record.document.into(),
    });
    let (id, patient_id) = (wire(item.key.item.as_bytes()), wire(item.key.patient.as_bytes()));
    v1::HeldItem {
        id,
        patient_id,
        unit_id: wire(item.unit.as_bytes()),
        reason,
        record,
        source,
        has_record,
        is_nameless: false,
    }
}
