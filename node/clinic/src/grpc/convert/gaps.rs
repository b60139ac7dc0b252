//! Converts the reasons why a response may be incomplete.

use super::*;
use crate::outbox::gaps::Gap;

pub fn gaps_to_wire(gaps: Vec<Gap>) -> Vec<v1::Gap> {
    let plain = |kind: v1::GapKind| v1::Gap { kind: kind.into(), ..v1::Gap::default() };
    let of_unit =
        |kind, unit: UnitId, unit_name| v1::Gap { unit_id: id_to_wire(unit.as_bytes()), unit_name, ..plain(kind) };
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
