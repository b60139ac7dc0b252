//! Computers as tables and as JSON, with what to do about each.

use super::script::{RepositoryAccess, ResticSnapshotChoice, short_id};
use crate::monitoring::status::computers::{backup_state_cell, format_time_or_never, to_json};
use crate::output::json::report_as_of_fields;
use crate::output::{Column, Formatter, Items, Report, Table};
use plantao_json::object;
use plantao_messages::{format_size, format_span, say};
use plantao_proto::public::v1::{BackupState, Computer, ListComputersResponse, ListSnapshotsResponse};
use plantao_text::Phrase;

const DAY_MS: i64 = 24 * 3_600_000;

/// The change that a command made to a computer.
#[derive(Clone, Copy, Debug)]
pub(super) enum ComputerChange {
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
    Report {
        kind: "computer_list",
        head: report_as_of_fields(list.as_of.as_ref()),
        items: Items::Many("computers", list.computers.iter().map(to_json).collect()),
        table,
    }
}

pub(super) fn change_report(reader: &Formatter<'_>, computer: &Computer, change: ComputerChange) -> Report {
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
        ComputerChange::Set { is_changed, has_other_period } => {
            let lines = has_other_period.then(|| say!(lang, "computer-schedule-stays", name, unit = computer.unit));
            ("protect.set", is_changed, Vec::from_iter(lines))
        }
        ComputerChange::Prune => {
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
        ComputerChange::PruningEnded => ("protect.prune", true, vec![say!(lang, "computer-pruning-ended", name)]),
        ComputerChange::Repair => {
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
        ComputerChange::Undelete { files, is_reopened } => {
            let lines = [
                is_reopened.then(|| say!(lang, "computer-reopened", name)),
                Some(say!(lang, "computer-files-restored", count = files)),
            ];
            ("protect.undelete", true, lines.into_iter().flatten().collect())
        }
        ComputerChange::Remove { is_changed } => {
            ("protect.remove", is_changed, vec![say!(lang, "computer-stop-schedule", name)])
        }
    };
    table.footer.extend(lines);
    let files = if let ComputerChange::Undelete { files, .. } = change { Some(files) } else { None };
    let head = object! {
        action: &str = action,
        changed: bool = is_changed,
        restored_files: Option<u64> = files,
        commands: &[String] = &commands,
    };
    Report { kind: "computer_change", head, items: Items::One("computer", to_json(computer)), table }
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
    let taken = match &response.last_complete {
        Some(snapshot) => say!(
            lang,
            "computer-takes-snapshot",
            id = short_id(snapshot),
            time = format_time_or_never(reader, snapshot.arrived_at_ms)
        ),
        None => say!(lang, "computer-nothing-complete"),
    };
    let newer = response.newer_incomplete.iter();
    std::iter::once(taken)
        .chain(newer.map(|snapshot| {
            say!(
                lang,
                "computer-is-incomplete",
                id = short_id(snapshot),
                time = format_time_or_never(reader, snapshot.arrived_at_ms)
            )
        }))
        .collect()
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
    Report { kind: "computer_access", head, items: Items::Text("script", script.into()), table: Table::default() }
}

fn computer_table(reader: &Formatter<'_>, computers: &[Computer]) -> Table {
    let lang = reader.lang;
    let row = |computer: &Computer| {
        let percent = computer.used_bytes.saturating_mul(100).checked_div(computer.quota_bytes).unwrap_or(0);
        vec![
            computer.name.as_str().into(),
            computer.unit.as_str().into(),
            backup_state_cell(lang, computer),
            format_time_or_never(reader, computer.last_protected_ms).into(),
            format_time_or_never(reader, computer.last_backup_ms).into(),
            if computer.every_ms == 0 { "–".into() } else { format_span(computer.every_ms).into() },
            format!("{} ({percent} %)", format_size(lang, computer.used_bytes)).into(),
            format_size(lang, computer.quota_bytes).into(),
            format_size(lang, computer.deleted_bytes).into(),
        ]
    };
    let columns = vec![
        Column::left(Phrase("computer-computer")),
        Column::left(Phrase("unit")),
        Column::left(Phrase("state")),
        Column::left(Phrase("computer-last-protected-word")),
        Column::left(Phrase("computer-last-backup")).only_if_wide(),
        Column::number(Phrase("computer-every")),
        Column::number(Phrase("computer-used")),
        Column::number(Phrase("computer-quota")),
        Column::number(Phrase("computer-deleted")).only_if_wide(),
    ];
    let footer = computers.iter().flat_map(|computer| advice_lines(reader, computer)).collect();
    Table { footer, ..Table::new(columns, computers.iter().map(row).collect()) }
}

fn advice_lines(reader: &Formatter<'_>, computer: &Computer) -> Vec<String> {
    let lang = reader.lang;
    let name = &computer.name;
    let waiting = format_size(reader.lang, computer.waiting_bytes);
    let first = match computer.state() {
        BackupState::Removed => {
            return vec![say!(
                lang,
                "computer-is-removed",
                name,
                time = format_time_or_never(reader, computer.restorable_until_ms)
            )];
        }
        _ if computer.account_expired => Some(say!(lang, "computer-do-renew", name)),
        _ if computer.failed_at_ms != 0 => {
            Some(say!(lang, "computer-do-read-log", name, time = format_time_or_never(reader, computer.failed_at_ms)))
        }
        _ if computer.needs_script => Some(format!(
            "■ {} → {}",
            say!(lang, "finding-old-script", name),
            say!(lang, "finding-old-script.fix", name)
        )),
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
        (computer.pruning_until_ms != 0).then(|| {
            say!(lang, "computer-may-prune", name, time = format_time_or_never(reader, computer.pruning_until_ms))
        }),
        computer.handover.as_ref().map(|open| match open.confirmed {
            true => say!(lang, "computer-handover-confirmed", name),
            false => say!(lang, "computer-handover-waits", name),
        }),
    ];
    lines.into_iter().flatten().collect()
}
