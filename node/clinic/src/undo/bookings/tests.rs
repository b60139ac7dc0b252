//! Tests plans against the real rules. Whatever happened to an agenda, the rules must accept and fulfil the plan.

use super::super::changed_objects;
use super::*;
use plantao_node_rules::clinic::agenda::{
    Book, ChangeAppointmentState, MoveAppointment, Overlap, ReturnAppointments, Slot,
};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::patients::RegisterPatient;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::command::{Actor, AppointmentState, Envelope, Role, Sealed, Tag};
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::rows::WrappedKey;
use plantao_node_rules::{
    ActorId, ClusterId, Command, Interval, KeyId, LogId, MemView, NodeId, Outcome, PatientId, PractitionerId,
    RequestId, RestoreId, RoomId, UnitId,
};
use proptest::prelude::*;
use std::collections::BTreeMap;

/// 2026-12-22T12:00:00Z.
const START: i64 = 1_797_940_800_000;
const MINUTE: i64 = 60_000;
const BOOKINGS: u8 = 10;
const PATIENTS: u8 = 6;

fn time(ms: i64) -> ClusterTime {
    ClusterTime::from_millis(ms).unwrap()
}

fn wrapped_key() -> WrappedKey {
    WrappedKey { key_id: KeyId::from_bytes([1; 16]), epoch: 1, frame: Sealed(vec![1]) }
}

/// A clinic with two units, two professionals and two rooms in each.
struct Clinic {
    view: MemView,
    index: u64,
}

impl Clinic {
    fn new() -> Self {
        let mut clinic = Self { view: MemView::default(), index: 0 };
        let first_node = NodeDescription {
            name: "centro".into(),
            site: "sp".into(),
            country: "BR".into(),
            medium: "ssd".into(),
            peer_address: "127.0.0.1:7000".into(),
            keyed: true,
            voter: true,
        };
        clinic.apply_confirmed(
            Role::Node,
            Command::CreateCluster(CreateCluster {
                cluster_id: ClusterId::from_bytes([1; 16]),
                name: "rede".into(),
                recovery_slot: Sealed(vec![1]),
                epoch_key: Sealed(vec![1]),
                search_key: wrapped_key(),
                tag_key: wrapped_key(),
                first_node,
                level: Some(plantao_node_rules::ops::upgrade::LEVEL_NEWEST),
            }),
        );
        let content = || Sealed(vec![1]);
        for unit in [0_u8, 1] {
            let id = UnitId::from_bytes([unit + 1; 16]);
            let slug = format!("unidade-{unit}");
            clinic.apply_confirmed(
                Role::Manager,
                Command::RegisterUnit(RegisterUnit { unit: id, slug, key: wrapped_key(), content: content() }),
            );
            for who in [0, 1] {
                let Slot { practitioner, room, .. } = slot(unit, who, 0);
                let practitioner =
                    Command::RegisterPractitioner(RegisterPractitioner { practitioner, unit: id, content: content() });
                clinic.apply_confirmed(Role::Manager, practitioner);
                clinic.apply_confirmed(
                    Role::Manager,
                    Command::RegisterRoom(RegisterRoom { room, unit: id, content: content() }),
                );
            }
        }
        for nth in 0..PATIENTS {
            let (patient, unit) = (patient(nth), UnitId::from_bytes([1; 16]));
            let tokens = vec![Tag([nth + 1; 32])];
            let register = Command::RegisterPatient(RegisterPatient {
                patient,
                unit,
                key: wrapped_key(),
                tokens,
                content: content(),
            });
            clinic.apply_confirmed(Role::Manager, register);
        }
        clinic
    }

    /// Advances the time by a minute, and applies the command.
    fn apply_command(&mut self, by: u8, role: Role, command: Command) -> Outcome {
        self.index += 1;
        let now = self.now();
        let mut request = [0; 16];
        request[..8].copy_from_slice(&self.index.to_be_bytes());
        let envelope = Envelope {
            request_id: RequestId::from_bytes(request),
            content_tag: Tag([0; 32]),
            actor: Actor { id: ActorId::from_bytes([by; 16]), role, unit: None, via_program: None },
            via: NodeId(1),
            not_after: time(now.millis() + MINUTE),
            proposed_at: now,
            command,
        };
        let applied = plantao_node_rules::apply(&self.view, LogId { term: 1, index: self.index }, &envelope).unwrap();
        self.view.write(&applied.changes);
        applied.outcome
    }

    fn apply_confirmed(&mut self, role: Role, command: Command) {
        let outcome = self.apply_command(9, role, command);
        assert!(matches!(outcome, Outcome::Confirmed { .. }), "{outcome:?}");
    }

    fn now(&self) -> ClusterTime {
        time(START + i64::try_from(self.index).unwrap() * MINUTE)
    }

    fn booking_states(&self) -> BTreeMap<AppointmentId, BookingState> {
        let row = |nth| {
            Some((appointment(nth), BookingState::from(&rows::appointment(&self.view, appointment(nth)).unwrap()?)))
        };
        (0..BOOKINGS).filter_map(row).collect()
    }

    fn plan(&self, scope: &UndoScope, since: ClusterTime) -> UndoPlan {
        let mut plan = UndoPlan::default();
        for object in changed_objects::changed_objects(&self.view, scope, since).unwrap() {
            let Object::Appointment(id) = object else { panic!("{object:?}") };
            plan.items.extend(plan_booking(&self.view, scope, since, id).unwrap().map(|(item, _)| item));
        }
        plan.items.sort_by_key(PlanItem::sort_key);
        group_into_log_entries(&self.view, &mut plan).unwrap();
        plan
    }

    /// Applies the plan. Asserts that every entry is accepted, and that every restored booking is as planned.
    fn apply_plan(&mut self, plan: &UndoPlan, at: ClusterTime, restore: u8) {
        for entry in &plan.entries {
            let items = entry.iter().filter_map(|at| booking_to_restore(&plan.items[*at])).collect();
            let (restore, unit) = (RestoreId::from_bytes([restore; 16]), UnitId::from_bytes([1; 16]));
            let command =
                Command::ReturnAppointments(ReturnAppointments { restore, unit, reason: Sealed(vec![1]), at, items });
            let outcome = self.apply_command(7, Role::Reception, command);
            assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{outcome:?}\n{plan:#?}");
        }
        let places = self.booking_states();
        for item in plan.items.iter().filter(|item| item.needs_write()) {
            let UndoSubject::Appointment { id, then, .. } = item.subject else { continue };
            match then {
                Some(then) => assert_eq!(places[&id], then),
                None => assert!(!places[&id].holds_slot()),
            }
        }
    }
}

fn appointment(nth: u8) -> AppointmentId {
    AppointmentId::from_bytes([nth + 1; 16])
}

fn patient(nth: u8) -> PatientId {
    PatientId::from_bytes([nth % PATIENTS + 1; 16])
}

/// Returns a one-hour slot for professional and room `who` of a unit, starting at the given half hour.
fn slot(unit: u8, who: u8, half_hours: u8) -> Slot {
    let id = [unit * 2 + who + 1; 16];
    let start = START + 7 * 24 * 60 * MINUTE + i64::from(half_hours) * 30 * MINUTE;
    Slot {
        unit: UnitId::from_bytes([unit + 1; 16]),
        practitioner: PractitionerId::from_bytes(id),
        room: RoomId::from_bytes(id),
        interval: Interval { start: time(start), end: time(start + 60 * MINUTE) },
    }
}

/// A random operation on a booking. The rules reject many of them.
#[derive(Clone, Debug)]
struct BookingOperation {
    by: u8,
    booking: u8,
    what: u8,
    to: (u8, u8, u8),
    encaixe: bool,
}

fn operations(count: usize) -> impl Strategy<Value = Vec<BookingOperation>> {
    let operation = (1_u8..4, 0..BOOKINGS, 0_u8..8, (0_u8..2, 0_u8..2, 0_u8..5), prop::bool::weighted(0.15));
    let operation =
        operation.prop_map(|(by, booking, what, to, encaixe)| BookingOperation { by, booking, what, to, encaixe });
    prop::collection::vec(operation, count)
}

impl Clinic {
    fn apply_operation(&mut self, operation: &BookingOperation) {
        let (unit, who, half_hours) = operation.to;
        let (id, slot) = (appointment(operation.booking), slot(unit, who, half_hours));
        let overlap = if operation.encaixe { Overlap::Encaixe { reason: Sealed(vec![1]) } } else { Overlap::Refuse };
        let command = match rows::appointment(&self.view, id).unwrap().map(|row| row.version) {
            None => {
                let patient = patient(operation.booking);
                Command::Book(Book {
                    appointment: id,
                    patient,
                    slot,
                    overlap,
                    content: Sealed::default(),
                    tokens: None,
                })
            }
            Some(seen_version) if operation.what < 6 => {
                Command::MoveAppointment(MoveAppointment { appointment: id, seen_version, slot, overlap })
            }
            Some(seen_version) => {
                let state = if operation.what == 6 { AppointmentState::Cancelled } else { AppointmentState::Arrived };
                let reason = Sealed(vec![1]);
                Command::ChangeAppointmentState(ChangeAppointmentState { appointment: id, seen_version, state, reason })
            }
        };
        self.apply_command(operation.by, Role::Manager, command);
    }
}

proptest! {
    #[test]
    fn every_booking_undo_plan_is_accepted_and_produces_the_planned_state(
        before in operations(30),
        since in operations(30),
        by in prop::option::of(1_u8..4),
        cancel_new: bool,
    ) {
        let mut clinic = Clinic::new();
        before.iter().for_each(|operation| clinic.apply_operation(operation));
        let (at, then) = (clinic.now(), clinic.booking_states());
        since.iter().for_each(|operation| clinic.apply_operation(operation));
        let module = Some(plantao_node_rules::clinic::audit::Module::Agenda);
        let scope = UndoScope { module, changed_by: by.map(|by| ActorId::from_bytes([by; 16])), cancel_new, ..UndoScope::default() };
        let plan = clinic.plan(&scope, at);
        clinic.apply_plan(&plan, at, 1);
        if by.is_none() && cancel_new {
            // No newer booking is in the way, so every booking must be back in its earlier state.
            let now = clinic.booking_states();
            prop_assert!(then.iter().all(|(id, place)| now[id] == *place), "{:?}\n{:?}\n{:#?}", then, now, plan);
            prop_assert!(now.iter().all(|(id, place)| then.contains_key(id) || !place.holds_slot()));
            prop_assert_eq!(clinic.plan(&scope, at).items, []);
        }
    }
}
