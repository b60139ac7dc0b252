//! Decides from an object's versions alone what a restore would do with it. The functions are pure.
//!
//! ```text
//!              TIME │ since                            without an identity     with X
//!   v1 ───── v2 ────┼──── v3 (X) ───── v4 (X)          back to v2              back to v2
//!   v1 ───── v2 ────┼──── v3 (X) ───── v4 (Y)          back to v2              left: changed later
//!   v1 ───── v2 ────┼──── v3 (Y) ───── v4 (X)          back to v2              back to v3
//!                   │     v1 (X)                       left: made since        a booking is cancelled
//! ```

use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{AppointmentRow, AppointmentVersionRow, Occupancy};
use plantao_node_rules::{ActorId, AppointmentId, ClusterTime, PatientId, RecordId, Role, UnitId};
use std::collections::BTreeMap;

/// A booking's slot and state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BookingState {
    pub slot: Slot,
    pub state: AppointmentState,
    /// Whether the booking may overlap others of its professional and its room.
    pub encaixe: bool,
}

impl BookingState {
    /// Whether the slot is occupied.
    pub(super) fn holds_slot(&self) -> bool {
        Occupancy::for_state(self.state) == Occupancy::Held
    }
}

impl From<&AppointmentRow> for BookingState {
    fn from(row: &AppointmentRow) -> Self {
        Self { slot: row.slot, state: row.state, encaixe: row.encaixe.is_some() }
    }
}

impl From<&AppointmentVersionRow> for BookingState {
    fn from(row: &AppointmentVersionRow) -> Self {
        Self { slot: row.slot, state: row.state, encaixe: row.encaixe.is_some() }
    }
}

/// The object that an item concerns.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UndoSubject {
    Appointment {
        id: AppointmentId,
        /// The booking's current slot and state.
        now: BookingState,
        /// The earlier slot and state, if the booking existed then and they are known.
        then: Option<BookingState>,
    },
    Record {
        id: RecordId,
        kind: String,
        /// When the record was written, according to its author.
        authored_at: ClusterTime,
    },
    /// The patient's demographics.
    Patient,
}

/// Why a restore leaves an object unchanged.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UndoObstacle {
    /// Somebody else changed the object after the identity whose changes are undone.
    ChangedLater,
    /// The object was created after the restore time, and a restore removes nothing.
    MadeSince,
    /// A booking that stays holds a part of the old slot.
    SlotTaken(AppointmentId),
    /// The old slot is held by an item that is left.
    WaitsFor(AppointmentId),
    /// More bookings exchange their slots in a cycle than fit into one log entry.
    CircleTooLarge,
    /// Another patient has the CPF now.
    DuplicatePatient,
    /// The booking changed while the cluster kept no versions of bookings.
    NotKept,
    /// The unit, professional or room of the old slot is retired.
    Retired,
}

/// The action that a restore takes for an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UndoStep {
    /// The object returns to version [`PlanItem::to`].
    Return,
    /// The booking is cancelled.
    Cancel,
    /// The object is left unchanged, for this reason.
    Leave(UndoObstacle),
}

/// One object that differs from its earlier state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlanItem {
    pub subject: UndoSubject,
    pub patient: PatientId,
    /// The object's current unit.
    pub unit: UnitId,
    /// The object's current version.
    pub seen: u32,
    /// The object's earlier version, if it existed then and that version is known.
    pub to: Option<u32>,
    pub step: UndoStep,
    /// When the object last changed.
    pub changed_at: ClusterTime,
    pub changed_by: ActorId,
}

impl PlanItem {
    /// Returns the module that the object belongs to.
    pub fn module(&self) -> Module {
        match self.subject {
            UndoSubject::Appointment { .. } => Module::Agenda,
            UndoSubject::Record { .. } => Module::Records,
            UndoSubject::Patient => Module::Patients,
        }
    }

    /// The object's id.
    pub fn id(&self) -> &[u8; 16] {
        match &self.subject {
            UndoSubject::Appointment { id, .. } => id.as_bytes(),
            UndoSubject::Record { id, .. } => id.as_bytes(),
            UndoSubject::Patient => self.patient.as_bytes(),
        }
    }

    pub(super) fn needs_write(&self) -> bool {
        !matches!(self.step, UndoStep::Leave(_))
    }

    /// Returns an item's sort key: patients first, then bookings by start, then records by date.
    pub(super) fn sort_key(&self) -> (Module, i64, [u8; 16]) {
        let time = match &self.subject {
            UndoSubject::Appointment { now, then, .. } => then.as_ref().unwrap_or(now).slot.interval.start.millis(),
            UndoSubject::Record { authored_at, .. } => authored_at.millis(),
            UndoSubject::Patient => 0,
        };
        // The order of the variants of `Module` puts patients first, because knowing who they are explains the other items.
        (self.module(), time, *self.id())
    }
}

/// An item, and the units in which the caller needs the right to change it.
pub(super) type ItemWithUnits = Option<(PlanItem, Vec<UnitId>)>;

/// The objects of one module that the caller may not change.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DeniedObjects {
    pub count: u64,
    /// The roles that may change these objects.
    pub roles: Vec<Role>,
}

/// The changes that a restore would make.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct UndoPlan {
    /// The items, sorted by `PlanItem::sort_key`.
    pub items: Vec<PlanItem>,
    /// The objects that the caller may not change, by module.
    pub denied: BTreeMap<Module, DeniedObjects>,
    /// The bookings of each log entry, as indexes into `items`.
    pub(super) entries: Vec<Vec<usize>>,
}

impl UndoPlan {
    /// Returns a digest that is equal for plans with the same steps on the same versions. Unchanged items do not count.
    pub fn digest(&self) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("plantao 2026-12 plan of a restore");
        for item in self.items.iter().filter(|item| item.needs_write()) {
            hasher.update(item.id());
            hasher.update(&item.seen.to_be_bytes());
            hasher.update(&item.to.filter(|_| item.step == UndoStep::Return).unwrap_or(0).to_be_bytes());
        }
        *hasher.finalize().as_bytes()
    }

    /// How many items are returned, cancelled and left.
    pub fn step_counts(&self) -> [u64; 3] {
        let mut counts = [0; 3];
        for item in &self.items {
            counts[match item.step {
                UndoStep::Return => 0,
                UndoStep::Cancel => 1,
                UndoStep::Leave(_) => 2,
            }] += 1;
        }
        counts
    }
}

/// The author and time of a version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct VersionOrigin {
    pub(super) at: ClusterTime,
    pub(super) by: ActorId,
}

/// The state to which an object returns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum UndoTarget {
    /// The object has no change to undo.
    Untouched,
    /// The object returns to version `to`. `later` is set if somebody else changed it after the changes being undone.
    Version { to: u32, later: bool },
    /// The object did not exist.
    Absent { later: bool },
    /// The target is unknown, because a needed version was not kept.
    NotKept,
}

/// Walks an object's versions from the newest back to `since`. `written` returns `None` for a version that was not kept.
pub(super) fn find_target<E>(
    current: u32,
    since: ClusterTime,
    changed_by: Option<ActorId>,
    written: impl Fn(u32) -> Result<Option<VersionOrigin>, E>,
) -> Result<UndoTarget, E> {
    let (mut undone, mut others) = (None, false);
    for version in (1..=current).rev() {
        let Some(VersionOrigin { at, by }) = written(version)? else { return Ok(UndoTarget::NotKept) };
        if at <= since {
            break;
        }
        if changed_by.is_none_or(|identity| identity == by) {
            undone = Some((version, others));
        } else {
            others = true;
        }
    }
    Ok(match undone {
        None => UndoTarget::Untouched,
        Some((1, later)) => UndoTarget::Absent { later },
        Some((version, later)) => UndoTarget::Version { to: version - 1, later },
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SINCE: i64 = 100;

    /// `versions` starts at the first version. Each has its time in minutes from `SINCE`, and its author.
    fn target_of(versions: &[(i64, u8)], changed_by: Option<u8>) -> UndoTarget {
        let actor = |by: u8| ActorId::from_bytes([by; 16]);
        let time = |ms| ClusterTime::from_millis(ms).unwrap();
        let written = |version: u32| {
            let (at, by) = versions[usize::try_from(version).unwrap() - 1];
            // Author 0 stands for a version that was not kept.
            Ok::<_, ()>((by != 0).then(|| VersionOrigin { at: time(SINCE + at), by: actor(by) }))
        };
        let current = u32::try_from(versions.len()).unwrap();
        find_target(current, time(SINCE), changed_by.map(actor), written).unwrap()
    }

    #[test]
    fn undo_target_depends_on_who_wrote_the_later_versions() {
        let (x, y) = (1, 2);
        let (before, after) = ([(-9, y), (-5, y)], |one, two| [(-9, y), (-5, y), (1, one), (2, two)]);
        assert_eq!(target_of(&before, None), UndoTarget::Untouched);
        assert_eq!(target_of(&before, Some(y)), UndoTarget::Untouched);
        for last in [after(x, x), after(x, y), after(y, x)] {
            assert_eq!(target_of(&last, None), UndoTarget::Version { to: 2, later: false });
        }
        assert_eq!(target_of(&after(x, x), Some(x)), UndoTarget::Version { to: 2, later: false });
        assert_eq!(target_of(&after(x, y), Some(x)), UndoTarget::Version { to: 2, later: true });
        assert_eq!(target_of(&after(y, x), Some(x)), UndoTarget::Version { to: 3, later: false });
        assert_eq!(target_of(&[(1, x)], None), UndoTarget::Absent { later: false });
        assert_eq!(target_of(&[(1, x), (2, y)], Some(x)), UndoTarget::Absent { later: true });
    }

    /// A version written exactly at the restore time is part of the restored state.
    #[test]
    fn version_written_exactly_at_the_restore_time_is_not_undone() {
        assert_eq!(target_of(&[(-1, 1), (0, 1), (1, 1)], None), UndoTarget::Version { to: 2, later: false });
    }

    #[test]
    fn missing_version_makes_the_undo_target_unknown() {
        assert_eq!(target_of(&[(-9, 0), (-5, 0), (1, 1)], None), UndoTarget::NotKept);
        assert_eq!(target_of(&[(-9, 0), (-5, 2), (1, 1)], None), UndoTarget::Version { to: 2, later: false });
    }

    proptest! {
        /// Without an identity, the target is the last version that was not written after the restore time.
        #[test]
        fn undo_target_is_the_last_version_up_to_the_restore_time(mut times in prop::collection::vec(-20_i64..20, 1..12)) {
            times.sort_unstable();
            let versions: Vec<_> = times.iter().map(|at| (*at, 1)).collect();
            let then = u32::try_from(times.iter().filter(|at| **at <= 0).count()).unwrap();
            let expected = match then {
                0 => UndoTarget::Absent { later: false },
                then if usize::try_from(then).unwrap() == times.len() => UndoTarget::Untouched,
                to => UndoTarget::Version { to, later: false },
            };
            prop_assert_eq!(target_of(&versions, None), expected);
        }
    }
}
