//! The backups of the clinic's computers, as `status` and `computer` print them.

use crate::output::{Cell, Formatter, Report, Tone};
use crate::session::ids;
use crate::time::rfc3339_if_set;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say, span};
use plantao_proto::public::v1::{BackupState, Computer};
use plantao_text::Phrase;

/// Adds each computer to the report of `plantao status`. The leader's warnings there say what to do.
pub(crate) fn add_to_status(report: &mut Report, reader: &Formatter<'_>, computers: &[Computer]) {
    if computers.is_empty() {
        return;
    }
    report.head.extend(object! { computers: Vec<Object> = computers.iter().map(to_json).collect() });
    report.table.footer.extend(computers.iter().map(|one| {
        say!(
            reader.lang,
            "computer-last-protected",
            name = one.name,
            time = time(reader, one.last_protected_ms),
            state = state(reader.lang, one).text
        )
    }));
}

pub(crate) fn time(reader: &Formatter<'_>, ms: i64) -> String {
    if ms == 0 {
        reader.lang.word(Phrase("computer-never")).to_owned()
    } else {
        reader.zone.format_minute(ms, reader.lang)
    }
}

fn state_names(computer: &Computer) -> (&'static str, Phrase, Tone) {
    match computer.state() {
        BackupState::Protected => ("protected", Phrase("computer-protected"), Tone::Good),
        BackupState::OnlyInUnit => ("only_in_unit", Phrase("computer-only-in-unit"), Tone::Warn),
        BackupState::NeedsRepair => ("needs_repair", Phrase("computer-needs-repair"), Tone::Bad),
        BackupState::Removed => ("removed", Phrase("computer-removed"), Tone::Plain),
        BackupState::NoBackup | BackupState::Unspecified => ("no_backup", Phrase("computer-no-backup"), Tone::Warn),
    }
}

/// The state of the newest snapshot. A computer whose backups have stopped since then is not called protected.
pub(crate) fn state(lang: Lang, computer: &Computer) -> Cell {
    let (_, word, tone) = state_names(computer);
    let mut text = lang.word(word).to_owned();
    if let Some(ms) = computer.time_left_ms.filter(|_| computer.state() == BackupState::OnlyInUnit) {
        text = format!("{text}, {}", say!(lang, "computer-time-left", span = span(ms)));
    }
    let troubles = [
        (computer.account_expired, Phrase("computer-expired")),
        (computer.failed_at_ms != 0, Phrase("not-done")),
        (computer.needs_script, Phrase("computer-needs-script")),
        (computer.late, Phrase("computer-late")),
    ];
    match troubles.into_iter().find(|(is, _)| *is && computer.state() != BackupState::Removed) {
        Some((_, trouble)) if word == Phrase("computer-protected") => {
            Cell { text: lang.word(trouble).into(), tone: Tone::Bad }
        }
        Some((_, trouble)) => Cell { text: format!("{} ({text})", lang.word(trouble)), tone: Tone::Bad },
        None => Cell { text, tone },
    }
}

pub(crate) fn to_json(one: &Computer) -> Object {
    let handover = one.handover.as_ref().map(|open| {
        object! {
            number: u32 = open.number,
            asked_at: Option<String> = rfc3339_if_set(open.asked_at_ms),
            confirmed: bool = open.confirmed,
        }
    });
    object! {
        name: &str = &one.name,
        id: String = ids::format_id(&one.id),
        unit: &str = &one.unit,
        unit_id: String = ids::format_id(&one.unit_id),
        state: &str = state_names(one).0,
        added_at: Option<String> = rfc3339_if_set(one.added_at_ms),
        last_backup_at: Option<String> = rfc3339_if_set(one.last_backup_ms),
        last_protected_at: Option<String> = rfc3339_if_set(one.last_protected_ms),
        every_ms: u64 = one.every_ms,
        late: bool = one.late,
        failed_at: Option<String> = rfc3339_if_set(one.failed_at_ms),
        account_expired: bool = one.account_expired,
        needs_script: bool = one.needs_script,
        quota_bytes: u64 = one.quota_bytes,
        used_bytes: u64 = one.used_bytes,
        deleted_files: u64 = one.deleted_files,
        deleted_bytes: u64 = one.deleted_bytes,
        waiting_bytes: u64 = one.waiting_bytes,
        time_left_ms: Option<u64> = one.time_left_ms,
        pruning_until: Option<String> = rfc3339_if_set(one.pruning_until_ms),
        restorable_until: Option<String> = rfc3339_if_set(one.restorable_until_ms),
        lost_files: u64 = one.lost_files,
        handover: Option<Object> = handover,
    }
}
