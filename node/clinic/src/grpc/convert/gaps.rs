//! Converts the reasons why a response may be incomplete.

use super::*;
use crate::outbox::gaps::ResponseGap;

pub fn gaps_to_wire(gaps: Vec<ResponseGap>) -> Vec<v1::Gap> {
    let plain = |kind: v1::GapKind| v1::Gap { kind: kind.into(), ..v1::Gap::default() };
    let of_unit =
        |kind, unit: UnitId, unit_name| v1::Gap { unit_id: id_to_wire(unit.as_bytes()), unit_name, ..plain(kind) };
    let gap = |gap| match gap {
        ResponseGap::SilentUnit { unit, name, since } => {
            v1::Gap { since_ms: since.millis(), ..of_unit(v1::GapKind::SilentUnit, unit, name) }
        }
        ResponseGap::Undelivered { unit, name } => of_unit(v1::GapKind::Undelivered, unit, name),
        ResponseGap::CutOff { since } => v1::Gap { since_ms: since.millis(), ..plain(v1::GapKind::CutOff) },
        ResponseGap::Separated { since } => v1::Gap { since_ms: since.millis(), ..plain(v1::GapKind::Separated) },
        ResponseGap::DroppedTrail { since, until } => {
            v1::Gap { since_ms: since.millis(), until_ms: until.millis(), ..plain(v1::GapKind::DroppedTrail) }
        }
        ResponseGap::HeldImport => plain(v1::GapKind::HeldImport),
        ResponseGap::AwaitsClinician => plain(v1::GapKind::AwaitsClinician),
        ResponseGap::UndoneAllergy => plain(v1::GapKind::UndoneAllergy),
        ResponseGap::Pending => plain(v1::GapKind::Pending),
        ResponseGap::Duplicates(_) => plain(v1::GapKind::Duplicate),
        ResponseGap::Unindexed => plain(v1::GapKind::Unindexed),
        ResponseGap::SameCpf => plain(v1::GapKind::SameCpf),
        ResponseGap::OwnUnit { unit, name } => of_unit(v1::GapKind::OwnUnit, unit, name),
    };
    gaps.into_iter().map(gap).collect()
}
