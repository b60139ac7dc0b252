//! Pending items as tables and as JSON. The functions are pure, and golden files cover them.

use crate::clinic::agenda::{BookingFormatter, slot_json};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table};
use crate::session::ids;
use crate::time::{self, FormattedSlot, Zone};
use plantao_json::{Object, object};
use plantao_messages::{Lang, codes, format_size, say};
use plantao_proto::admin::v1::PendingSummary;
use plantao_proto::public::v1::{
    Appointment, Demographics, Pending, PendingContent, PendingStep, PendingTopic, Slot, SlotHolder,
};
use plantao_text::Phrase;

/// Converts an item to the admin plane's summary, so that all roles get the same list.
pub(super) fn to_summary(item: &Pending, unit: String) -> PendingSummary {
    PendingSummary {
        id: item.id.clone(),
        unit,
        topic: item.topic().as_str_name().trim_start_matches("PENDING_TOPIC_").to_lowercase(),
        code: item.code,
        made_ms: item.made_ms,
        last_made_ms: item.last_made_ms,
        opened_ms: item.opened_ms,
        count: item.count,
        node_id: item.node_id,
    }
}

pub(super) fn list_report(lang: Lang, zone: &Zone, items: &[PendingSummary]) -> Report {
    let lost = items.iter().filter(|item| item.topic == "lost");
    let footer = lost.flat_map(|item| {
        let period = format_lost_period(lang, zone, item.made_ms, item.last_made_ms);
        [
            format!("{}: {period}", item.unit),
            format!("  {}", say!(lang, "outbox-how-to-close-loss", id = ids::format_id(&item.id))),
        ]
    });
    let table = Table::of(items)
        .left(Phrase("outbox-made"), |item| zone.format_minute(item.made_ms, lang))
        .left(Phrase("unit"), |item| &item.unit)
        .left(Phrase("outbox-topic"), |item| say!(lang, "outbox-key", key = item.topic))
        .number(Phrase("count"), |item| item.count.to_string())
        .left(Phrase("refusal"), |item| format_error_code(item.code).unwrap_or_default())
        .left(Phrase("id"), |item| ids::format_id(&item.id))
        .wide(Phrase("outbox-opened"), |item| zone.format_minute(item.opened_ms, lang))
        .wide_number(Phrase("outbox-node"), |item| item.node_id.to_string())
        .with_footer(footer);
    Report::many("pending_list", "items", items.iter().map(summary_json), table)
}

/// `formatter.zone` must be the time zone of the item's unit.
pub(super) fn item_report(formatter: &BookingFormatter<'_>, item: &Pending, unit: String) -> Report {
    let lang = formatter.lang;
    let summary = to_summary(item, unit);
    let mut fields: Vec<(Phrase, String)> = vec![
        (Phrase("id"), ids::format_id(&item.id)),
        (Phrase("unit"), summary.unit.clone()),
        (Phrase("outbox-topic"), say!(lang, "outbox-key", key = summary.topic).to_owned()),
        (Phrase("refusal"), refusal_text(lang, item.code)),
        (Phrase("outbox-made"), formatter.zone.format_minute(item.made_ms, lang)),
        (Phrase("count"), item.count.to_string()),
    ];
    fields.extend(item.content.iter().flat_map(|content| content_fields(formatter, content)));
    let fields = fields.into_iter().filter(|(_, text)| !text.is_empty()).map(|(word, text)| (word, Cell::from(text)));
    let value = object! {
        may_apply: bool = item.may_apply,
        may_discard: bool = item.may_discard,
        content: Option<Object> = item.content.as_ref().map(content_json),
        ..summary_json(&summary),
    };
    let table = Table::from_fields(lang, fields.collect()).with_footer(advice_lines(formatter, item));
    Report::one("pending", "item", value, table)
}

fn format_error_code(number: u32) -> Option<String> {
    (number != 0).then(|| format!("PLT-{number:04}"))
}

fn refusal_text(lang: Lang, number: u32) -> String {
    let code = format_error_code(number).unwrap_or_default();
    codes::find_code(number).map_or_else(|| code.clone(), |known| format!("{} ({code})", known.description(lang)))
}

fn format_lost_period(lang: Lang, zone: &Zone, from_ms: i64, to_ms: i64) -> String {
    say!(lang, "outbox-lost-period", from = zone.format_minute(from_ms, lang), to = zone.format_minute(to_ms, lang))
}

/// Explains the item, and lists the commands that the caller may use on it.
fn advice_lines(formatter: &BookingFormatter<'_>, item: &Pending) -> Vec<String> {
    let lang = formatter.lang;
    let id = ids::format_id(&item.id);
    let meaning = match item.topic() {
        PendingTopic::SameCpf => Some(say!(lang, "outbox-to-merge")),
        PendingTopic::Review => Some(say!(lang, "outbox-to-review")),
        PendingTopic::Lost => Some(format_lost_period(lang, formatter.zone, item.made_ms, item.last_made_ms)),
        _ => None,
    };
    let is_taken = item.content.as_ref().is_some_and(|content| content.holder.is_some());
    let lines = [
        meaning,
        (item.may_apply && !is_taken).then(|| say!(lang, "outbox-how-to-apply", id)),
        (item.may_apply && is_taken).then(|| say!(lang, "outbox-how-to-rebook", id)),
        item.may_discard.then(|| say!(lang, "outbox-how-to-discard", id)),
        (!item.may_apply && !item.may_discard).then(|| say!(lang, "outbox-not-yours")),
    ];
    lines.into_iter().flatten().collect()
}

fn content_fields(formatter: &BookingFormatter<'_>, content: &PendingContent) -> Vec<(Phrase, String)> {
    let booking = |one: &Appointment| {
        let slot = slot_text(formatter, &one.slot.clone().unwrap_or_default());
        join_parts(&[slot, formatter.state_cell(one).text, one.service.clone()])
    };
    let mut fields = vec![
        (Phrase("author"), content.author_name.clone()),
        (Phrase("patient"), join_parts(&[content.patient_name.clone(), ids::format_id(&content.patient_id)])),
        (Phrase("phones"), content.phones.join(", ")),
        (Phrase("outbox-other-patient"), ids::format_id(&content.existing_patient_id)),
    ];
    fields.extend(content.wanted.iter().map(|one| (Phrase("outbox-wanted"), booking(one))));
    fields.extend(content.wanted_patient.clone().map(|who| (Phrase("outbox-wanted"), patient_text(who))));
    fields.extend(content.current.iter().map(|one| (Phrase("outbox-in-network"), booking(one))));
    fields.extend(content.holder.iter().map(|one| (Phrase("outbox-held-by"), slot_holder_text(formatter, one))));
    for step in &content.steps {
        let time = formatter.zone.format_minute(step.made_ms, formatter.lang);
        let action = step_action_name(step);
        let parts =
            [time, say!(formatter.lang, "outbox-key", key = action).to_owned(), step.kind.clone(), step.reason.clone()];
        fields.push((Phrase("request"), join_parts(&parts)));
        fields.push((Phrase("content"), step_content(formatter.lang, step)));
    }
    fields
}

fn slot_text(formatter: &BookingFormatter<'_>, slot: &Slot) -> String {
    let FormattedSlot { day, from, to } = formatter.zone.format_slot(slot.start_ms, slot.end_ms, formatter.lang);
    let [practitioner, room] = [&slot.practitioner_id, &slot.room_id].map(|id| formatter.names.name_or_id(id));
    join_parts(&[format!("{day} {from}–{to}"), practitioner, room])
}

fn slot_holder_text(formatter: &BookingFormatter<'_>, holder: &SlotHolder) -> String {
    match &holder.slot {
        Some(slot) => join_parts(&[slot_text(formatter, slot), holder.unit_name.clone(), holder.patient_name.clone()]),
        None => say!(formatter.lang, "outbox-blocked"),
    }
}

fn patient_text(who: Demographics) -> String {
    join_parts(&[who.name, who.cpf, who.birth_date, who.phones.join(", "), who.email])
}

fn step_content(lang: Lang, step: &PendingStep) -> String {
    if let Some(who) = step.demographics.clone() {
        return patient_text(who);
    }
    match &step.file {
        Some(file) => join_parts(&[file.name.clone(), format_size(lang, file.bytes), ids::format_id(&step.object_id)]),
        None => String::from_utf8_lossy(&step.document).into_owned(),
    }
}

fn join_parts(parts: &[String]) -> String {
    parts.iter().filter(|part| !part.is_empty()).map(String::as_str).collect::<Vec<_>>().join(" · ")
}

fn step_action_name(step: &PendingStep) -> String {
    step.action().as_str_name().trim_start_matches("PENDING_ACTION_").to_lowercase()
}

fn summary_json(item: &PendingSummary) -> Object {
    object! {
        id: String = ids::format_id(&item.id),
        unit: &str = &item.unit,
        topic: &str = &item.topic,
        code: Option<String> = format_error_code(item.code),
        made: Option<String> = time::rfc3339(item.made_ms),
        last_made: Option<String> = time::rfc3339(item.last_made_ms),
        opened: Option<String> = time::rfc3339(item.opened_ms),
        count: u32 = item.count,
        node_id: u64 = item.node_id,
    }
}

fn content_json(content: &PendingContent) -> Object {
    let holder = |holder: &SlotHolder| {
        object! {
            resource_id: Option<String> = holder.resource.as_ref().map(|resource| ids::format_id(&resource.id)),
            start: Option<String> = holder.slot.as_ref().and_then(|slot| time::rfc3339(slot.start_ms)),
            end: Option<String> = holder.slot.as_ref().and_then(|slot| time::rfc3339(slot.end_ms)),
            unit_name: Option<String> = text_or_null(&holder.unit_name),
            patient_name: Option<String> = text_or_null(&holder.patient_name),
        }
    };
    object! {
        author: Option<String> = text_or_null(&content.author_name),
        patient_id: Option<String> = text_or_null(&ids::format_id(&content.patient_id)),
        patient_name: Option<String> = text_or_null(&content.patient_name),
        phones: &[String] = &content.phones,
        existing_patient_id: Option<String> = text_or_null(&ids::format_id(&content.existing_patient_id)),
        wanted: Option<Object> = content.wanted.as_ref().map(slot_json),
        current: Option<Object> = content.current.as_ref().map(slot_json),
        holder: Option<Object> = content.holder.as_ref().map(holder),
        steps: Vec<Object> = content.steps.iter().map(step_json).collect(),
    }
}

fn step_json(step: &PendingStep) -> Object {
    let demographics = step.demographics.as_ref().map(|who| {
        object! {
            name: &str = &who.name,
            cpf: &str = &who.cpf,
            birth_date: &str = &who.birth_date,
            phones: &[String] = &who.phones,
            email: &str = &who.email,
        }
    });
    object! {
        request_id: String = ids::format_id(&step.request_id),
        made: Option<String> = time::rfc3339(step.made_ms),
        action: String = step_action_name(step),
        object_id: String = ids::format_id(&step.object_id),
        object_kind: Option<String> = text_or_null(&step.kind),
        reason: Option<String> = text_or_null(&step.reason),
        document: Option<String> = text_or_null(&String::from_utf8_lossy(&step.document)),
        demographics: Option<Object> = demographics,
    }
}
