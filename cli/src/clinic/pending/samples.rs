//! Fixed answers for golden files.

use super::view;
use crate::clinic::agenda::BookingFormatter;
use crate::golden::{SAMPLE_TIME_MS, id, zone};
use crate::output::Report;
use crate::session::names::Names;
use plantao_messages::Lang;
use plantao_proto::public::v1::{
    Appointment, AppointmentState, Pending, PendingAction, PendingContent, PendingStep, PendingTopic, Resource,
    ResourceKind, Slot, SlotHolder,
};

/// Another unit booked the same professional first.
fn sample_slot_conflict_item() -> Pending {
    let start_ms = SAMPLE_TIME_MS + 86_400_000;
    let slot = Slot { unit_id: id(2), practitioner_id: id(5), room_id: id(6), start_ms, end_ms: start_ms + 1_800_000 };
    let content = PendingContent {
        author_name: "Júlia Prado".into(),
        patient_id: id(9),
        patient_name: "Ana Souza\u{1b}[2J".into(),
        phones: vec!["11 90000-0000".into()],
        steps: vec![PendingStep {
            request_id: id(3),
            made_ms: SAMPLE_TIME_MS,
            action: PendingAction::Book.into(),
            object_id: id(4),
            ..PendingStep::default()
        }],
        wanted: Some(Appointment {
            slot: Some(slot.clone()),
            state: AppointmentState::Booked.into(),
            service: "Retorno".into(),
            ..Appointment::default()
        }),
        holder: Some(SlotHolder {
            resource: Some(Resource { kind: ResourceKind::Practitioner.into(), id: id(5) }),
            slot: Some(Slot { unit_id: id(1), room_id: id(7), ..slot }),
            unit_name: "Clínica Centro".into(),
            ..SlotHolder::default()
        }),
        ..PendingContent::default()
    };
    Pending {
        id: id(3),
        unit_id: id(2),
        topic: PendingTopic::Booking.into(),
        code: 1204,
        made_ms: SAMPLE_TIME_MS,
        last_made_ms: SAMPLE_TIME_MS,
        opened_ms: SAMPLE_TIME_MS + 3_600_000,
        node_id: 2,
        count: 1,
        may_apply: true,
        may_discard: true,
        content: Some(content),
    }
}

pub(crate) fn sample_list_report(lang: Lang) -> Report {
    let lost = Pending {
        id: id(8),
        topic: PendingTopic::Lost.into(),
        code: 0,
        last_made_ms: SAMPLE_TIME_MS + 3_600_000,
        ..sample_slot_conflict_item()
    };
    view::list_report(
        lang,
        &zone(),
        &[sample_slot_conflict_item(), lost].map(|item| view::to_summary(&item, "jardins".into())),
    )
}

pub(crate) fn sample_show_report(lang: Lang) -> Report {
    let names = Names::sample([(5, "Dra. Ana Lima"), (6, "Sala 1"), (7, "Sala 3")]);
    view::item_report(
        &BookingFormatter { lang, zone: &zone(), names: &names },
        &sample_slot_conflict_item(),
        "jardins".into(),
    )
}
