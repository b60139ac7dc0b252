//! Computers as tables and as JSON, with what to do about each.

use super::script::{RepositoryAccess, ResticSnapshotChoice, short_id};
use crate::monitoring::status::computers::{backup_state_cell, format_time_or_never, to_json};
use crate::output::{Formatter, Report, Table};
use plantao_json::object;
use plantao_messages::{format_size, format_span, say};
use plantao_proto::public::v1::{
    BackupState, Computer, ComputerSnapshot, ListComputersResponse, ListSnapshotsResponse,
};
use plantao_text::Phrase;

const DAY_MS: i64 = 24 * 3_600_000;

/// The change that a command made to a computer.
#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    Set { is_changed: bool, has_other_period: bool },
    Prune,
    PruningEnded,
    Repair,
    Undelete { files: u64, is_reopened: bool },
    Remove { is_changed: bool },
}

pub(super) fn list_report(reader: &Formatter<'_>, list: &ListComputersResponse) -> Report {
    let mut table = computer_table(reader, &list.computers);
    table.footer.extend(list.computers.is_empty().then(|| say!(reader.lang, "computer-no-computers")));
    Report::many("computer_list", "computers", list.computers.iter().map(to_json), table).read_at(list.as_of.as_ref())
}

pub(super) fn change_report(reader: &Formatter<'_>, computer: &Computer, change: Change) -> Report {
    let (lang, name) = (reader.lang, &computer.name);
    let program = format!("plantao-protect-{name}");
    let on_windows =
        format!(r#"powershell -ExecutionPolicy Bypass -File "C:\Program Files\plantao-protect\{name}\protect.ps1""#);
    let mut table = computer_table(reader, std::slice::from_ref(computer));
    let mut commands = Vec::new();
    let mut command = |arguments: &str| {
        commands.push(format!("{program} {arguments}"));
        format!("    {program} {arguments}")
    };
    let (action, is_changed, lines) = match change {
        Change::Set { is_changed, has_other_period } => {
            let lines = has_other_period.then(|| say!(lang, "computer-schedule-stays", name, unit = computer.unit));
            ("protect.set", is_changed, Vec::from_iter(lines))
        }
        Change::Prune => {
            let policy = retention_policy(computer);
            let lines = vec![
                say!(lang, "computer-on-computer", name),
                say!(lang, "computer-look-at-snapshots"),
                command("restic snapshots"),
                say!(lang, "computer-try-policy"),
                command(&format!("restic forget {policy} --dry-run")),
                say!(lang, "computer-then-prune"),
                // With `forget --prune`, restic may prune the data of a snapshot that the cluster did not let it delete.
                command(&format!("restic forget {policy}")),
                command("restic prune"),
                say!(lang, "computer-on-windows", linux = program, windows = on_windows),
                say!(lang, "computer-may-undelete", name),
            ];
            ("protect.prune", true, lines)
        }
        Change::PruningEnded => ("protect.prune", true, vec![say!(lang, "computer-pruning-ended", name)]),
        Change::Repair => {
            table.footer.retain(|line| *line != say!(lang, "computer-do-repair", name));
            let lines = vec![
                say!(lang, "computer-on-computer", name),
                command("repair"),
                say!(lang, "computer-repair-does"),
                say!(lang, "computer-on-windows", linux = program, windows = on_windows),
                say!(lang, "computer-after-repair"),
            ];
            ("protect.repair", true, lines)
        }
        Change::Undelete { files, is_reopened } => {
            let reopened = is_reopened.then(|| say!(lang, "computer-reopened", name));
            let restored = say!(lang, "computer-files-restored", count = files);
            ("protect.undelete", true, reopened.into_iter().chain([restored]).collect())
        }
        Change::Remove { is_changed } => {
            ("protect.remove", is_changed, vec![say!(lang, "computer-stop-schedule", name)])
        }
    };
    table.footer.extend(lines);
    let files = if let Change::Undelete { files, .. } = change { Some(files) } else { None };
    let head = object! {
        action: &str = action,
        changed: bool = is_changed,
        restored_files: Option<u64> = files,
        commands: &[String] = &commands,
    };
    Report::one("computer_change", "computer", to_json(computer), table).with_head(head)
}

/// Returns restic's retention policy: every backup of a month, then fewer. Each rule counts time and not snapshots, so fake
/// snapshots cannot push out a recent one. restic counts from its newest snapshot, so the month is extended to include the last
/// protected snapshot. Without the grouping option, the snapshots of an earlier list of folders would never expire.
fn retention_policy(computer: &Computer) -> String {
    let behind_ms =
        if computer.last_protected_ms == 0 { 0 } else { computer.last_backup_ms - computer.last_protected_ms };
    let days = (behind_ms / DAY_MS + 2).max(30);
    format!("--group-by host --keep-within {days}d --keep-within-weekly 6m --keep-within-monthly 2y")
}

/// Says which snapshot the restore script takes, and which it skips.
pub(super) fn describe_snapshot_choice(reader: &Formatter<'_>, response: &ListSnapshotsResponse) -> Vec<String> {
    let lang = reader.lang;
    let time = |snapshot: &ComputerSnapshot| format_time_or_never(reader, snapshot.arrived_at_ms);
    let taken = match &response.last_complete {
        Some(snapshot) => say!(lang, "computer-takes-snapshot", id = short_id(snapshot), time = time(snapshot)),
        None => say!(lang, "computer-nothing-complete"),
    };
    let describe_skipped =
        |snapshot| say!(lang, "computer-is-incomplete", id = short_id(snapshot), time = time(snapshot));
    std::iter::once(taken).chain(response.newer_incomplete.iter().map(describe_skipped)).collect()
}

/// The JSON report for programs. People get the script itself.
pub(super) fn access_report(access: &RepositoryAccess, script: &str, choice: Option<&ResticSnapshotChoice>) -> Report {
    let head = object! {
        computer: &str = &access.computer,
        node: &str = &access.server.node,
        repository: String = access.repository_url(),
        password: &str = &access.secrets.restic_password,
        ca_pem: &str = &access.server.ca_pem,
        snapshot: Option<&String> = choice.map(|choice| &choice.complete).filter(|id| !id.is_empty()),
        incomplete_snapshots: &[String] = choice.map_or(&[][..], |choice| &choice.newer_incomplete),
    };
    Report::text("computer_access", "script", script.into(), Table::default()).with_head(head)
}

fn computer_table(reader: &Formatter<'_>, computers: &[Computer]) -> Table {
    let lang = reader.lang;
    let footer = computers.iter().flat_map(|computer| advice_lines(reader, computer));
    Table::of(computers)
        .left(Phrase("computer-computer"), |computer| &computer.name)
        .left(Phrase("unit"), |computer| &computer.unit)
        .left(Phrase("state"), |computer| backup_state_cell(lang, computer))
        .left(Phrase("computer-last-protected-word"), |computer| {
            format_time_or_never(reader, computer.last_protected_ms)
        })
        .wide(Phrase("computer-last-backup"), |computer| format_time_or_never(reader, computer.last_backup_ms))
        .number(Phrase("computer-every"), |computer| match computer.every_ms {
            0 => "–".to_owned(),
            ms => format_span(ms),
        })
        .number(Phrase("computer-used"), |computer| {
            let percent = computer.used_bytes.saturating_mul(100).checked_div(computer.quota_bytes).unwrap_or(0);
            format!("{} ({percent} %)", format_size(lang, computer.used_bytes))
        })
        .number(Phrase("computer-quota"), |computer| format_size(lang, computer.quota_bytes))
        .wide_number(Phrase("computer-deleted"), |computer| format_size(lang, computer.deleted_bytes))
        .with_footer(footer)
}

fn advice_lines(reader: &Formatter<'_>, computer: &Computer) -> Vec<String> {
    let lang = reader.lang;
    let name = &computer.name;
    let waiting = format_size(lang, computer.waiting_bytes);
    let time = |ms| format_time_or_never(reader, ms);
    let first = match computer.state() {
        BackupState::Removed => {
            return vec![say!(lang, "computer-is-removed", name, time = time(computer.restorable_until_ms))];
        }
        _ if computer.account_expired => Some(say!(lang, "computer-do-renew", name)),
        _ if computer.failed_at_ms != 0 => {
            Some(say!(lang, "computer-do-read-log", name, time = time(computer.failed_at_ms)))
        }
        _ if computer.needs_script => {
            let problem = say!(lang, "finding-old-script", name);
            Some(format!("■ {problem} → {}", say!(lang, "finding-old-script.fix", name)))
        }
        BackupState::OnlyInUnit if computer.late || computer.time_left_ms.is_none() => {
            Some(say!(lang, "computer-do-look-at-links", name, size = waiting))
        }
        BackupState::OnlyInUnit => Some(say!(lang, "computer-copies-follow", name, size = waiting)),
        BackupState::NoBackup => Some(say!(lang, "computer-do-first-backup", name)),
        BackupState::Protected if computer.late => Some(say!(lang, "computer-do-look-at-computer", name)),
        _ => None,
    };
    let doubled = format!("{}GiB", computer.quota_bytes.max(computer.used_bytes).div_ceil(1 << 29));
    let lines = [
        (computer.state() == BackupState::NeedsRepair).then(|| say!(lang, "computer-do-repair", name)),
        first,
        (computer.used_bytes > computer.quota_bytes / 10 * 9)
            .then(|| say!(lang, "computer-do-raise-quota", name, size = doubled)),
        (computer.pruning_until_ms != 0)
            .then(|| say!(lang, "computer-may-prune", name, time = time(computer.pruning_until_ms))),
        computer.handover.as_ref().map(|open| match open.confirmed {
            true => say!(lang, "computer-handover-confirmed", name),
            false => say!(lang, "computer-handover-waits", name),
        }),
    ];
    lines.into_iter().flatten().collect()
}
