//! The backups of the clinic's computers, as `status` and `computer` print them.

use crate::output::{Cell, Formatter, Report, StateLabels, Tone};
use crate::session::ids;
use crate::time::rfc3339_if_set;
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_span, say};
use plantao_proto::public::v1::{BackupState, Computer};
use plantao_text::Phrase;

/// Adds each computer to the report of `plantao status`. The leader's warnings there say what to do.
pub(crate) fn add_computers_to_report(report: &mut Report, reader: &Formatter<'_>, computers: &[Computer]) {
    if computers.is_empty() {
        return;
    }
    report.head.extend(object! { computers: Vec<Object> = computers.iter().map(to_json).collect() });
    report.table.footer.extend(computers.iter().map(|computer| {
        let time = format_time_or_never(reader, computer.last_protected_ms);
        let state = backup_state_cell(reader.lang, computer).text;
        say!(reader.lang, "computer-last-protected", name = computer.name, time, state)
    }));
}

pub(crate) fn format_time_or_never(reader: &Formatter<'_>, ms: i64) -> String {
    if ms == 0 {
        reader.lang.localize(Phrase("computer-never")).to_owned()
    } else {
        reader.zone.format_minute(ms, reader.lang)
    }
}

fn state_labels(computer: &Computer) -> StateLabels {
    let (json_key, phrase, tone) = match computer.state() {
        BackupState::Protected => ("protected", Phrase("computer-protected"), Tone::Good),
        BackupState::OnlyInUnit => ("only_in_unit", Phrase("computer-only-in-unit"), Tone::Warn),
        BackupState::NeedsRepair => ("needs_repair", Phrase("computer-needs-repair"), Tone::Bad),
        BackupState::Removed => ("removed", Phrase("computer-removed"), Tone::Plain),
        BackupState::NoBackup | BackupState::Unspecified => ("no_backup", Phrase("computer-no-backup"), Tone::Warn),
    };
    StateLabels { json_key, phrase, tone }
}

/// The state of the newest snapshot. A computer whose backups have stopped since then is not called protected.
pub(crate) fn backup_state_cell(lang: Lang, computer: &Computer) -> Cell {
    let StateLabels { phrase: word, tone, .. } = state_labels(computer);
    let mut text = lang.localize(word).to_owned();
    if let Some(ms) = computer.time_left_ms.filter(|_| computer.state() == BackupState::OnlyInUnit) {
        text = format!("{text}, {}", say!(lang, "computer-time-left", span = format_span(ms)));
    }
    let troubles = [
        (computer.account_expired, Phrase("computer-expired")),
        (computer.failed_at_ms != 0, Phrase("not-done")),
        (computer.needs_script, Phrase("computer-needs-script")),
        (computer.late, Phrase("computer-late")),
    ];
    match troubles.into_iter().find(|(is, _)| *is && computer.state() != BackupState::Removed) {
        Some((_, trouble)) if word == Phrase("computer-protected") => Cell::phrase(lang, trouble, Tone::Bad),
        Some((_, trouble)) => Cell::new(format!("{} ({text})", lang.localize(trouble)), Tone::Bad),
        None => Cell { text, tone },
    }
}

pub(crate) fn to_json(computer: &Computer) -> Object {
    let handover = computer.handover.as_ref().map(|open| {
        object! {
            number: u32 = open.number,
            asked_at: Option<String> = rfc3339_if_set(open.asked_at_ms),
            confirmed: bool = open.confirmed,
        }
    });
    object! {
        name: &str = &computer.name,
        id: String = ids::format_id(&computer.id),
        unit: &str = &computer.unit,
        unit_id: String = ids::format_id(&computer.unit_id),
        state: &str = state_labels(computer).json_key,
        added_at: Option<String> = rfc3339_if_set(computer.added_at_ms),
        last_backup_at: Option<String> = rfc3339_if_set(computer.last_backup_ms),
        last_protected_at: Option<String> = rfc3339_if_set(computer.last_protected_ms),
        every_ms: u64 = computer.every_ms,
        late: bool = computer.late,
        failed_at: Option<String> = rfc3339_if_set(computer.failed_at_ms),
        account_expired: bool = computer.account_expired,
        needs_script: bool = computer.needs_script,
        quota_bytes: u64 = computer.quota_bytes,
        used_bytes: u64 = computer.used_bytes,
        deleted_files: u64 = computer.deleted_files,
        deleted_bytes: u64 = computer.deleted_bytes,
        waiting_bytes: u64 = computer.waiting_bytes,
        time_left_ms: Option<u64> = computer.time_left_ms,
        pruning_until: Option<String> = rfc3339_if_set(computer.pruning_until_ms),
        restorable_until: Option<String> = rfc3339_if_set(computer.restorable_until_ms),
        lost_files: u64 = computer.lost_files,
        handover: Option<Object> = handover,
    }
}
