//! Checks the backups of the clinic's other computers.

pub(crate) use super::time_left::copy_time_left_ms;

use crate::erasure::exposure_ended_at;
use crate::signals::finding::{Finding, hide_all_but_first, kinds};
use plantao_messages::todo::renewal_id;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_rules::clinic::images::ChunkHolders;
use plantao_node_rules::ops::backup::last_restored_at;
use plantao_node_rules::ops::todo::todo_done_at;
use plantao_node_rules::security::computers::{BackupStatus, ComputerBackupState, ComputerRow, rows};
use plantao_node_rules::{View, ViewFault};

/// A second writer that stays silent for this long, or for two periods of its backups, was turned off.
const SECOND_WRITER_MS: u64 = 2 * 86_400_000;

kinds! {
    COMPUTER_DAMAGED(name): Fault(Today) => {
        code: code::COMPUTER_DAMAGED, claim: Some(Restorable), scope: Leader,
        checksum_of: "filesofthebackupsof{name}werelost,sononeofthemisprotected", mail: Sent, task: tasks::COMPUTER_BACKUP,
    };
    COMPUTER_EXPIRED(name): Fault(Today) => {
        code: code::COMPUTER_EXPIRED, claim: Some(Restorable), scope: Leader,
        checksum_of: "{name}cannotmakebackupssincethekeyrotation", mail: Sent, task: tasks::COMPUTER_BACKUP,
    };
    COMPUTER_FAILED(name): Fault(Today) => {
        code: code::COMPUTER_FAILED, claim: Some(Restorable), scope: Leader,
        checksum_of: "thelastbackupof{name}failed", mail: Sent, task: tasks::COMPUTER_BACKUP,
    };
    COMPUTER_LATE(name): Fault(Soon) => {
        code: code::COMPUTER_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "theprotectedbackupof{name}islate", mail: Sent, task: tasks::COMPUTER_BACKUP,
    };
    COMPUTER_TWICE(name): Fault(Today) => {
        code: code::COMPUTER_TWICE, scope: Leader, checksum_of: "twocomputersbackupas{name}", mail: Sent,
        task: tasks::COMPUTER_BACKUP,
    };
    QUOTA_NEARLY_USED(name): Fault(Risk) => {
        code: code::QUOTA_NEARLY_USED, scope: Leader, checksum_of: "thebackupsof{name}haveusedninetenthsoftheirquota",
        mail: Sent, task: tasks::COMPUTER_BACKUP,
    };
    OLD_SCRIPT(name): Task(Today) => { scope: Leader, id: "computer-{name}", task: tasks::NO_COMPUTER_BACKUP };
    NEVER_PROTECTED(name): Task(Soon) => { scope: Leader, id: "computer-{name}", task: tasks::NO_COMPUTER_BACKUP };
}

type Result<T> = std::result::Result<T, ViewFault>;

/// Judges each of these computers as of now.
pub(crate) fn backup_statuses(requests: &Requests, rows: Vec<ComputerRow>) -> Result<Vec<(ComputerRow, BackupStatus)>> {
    // This is asked every second, and many clusters back up no computer.
    if rows.is_empty() {
        return Ok(Vec::new());
    }
    let view = &**requests.state();
    let now = requests.consensus().cluster_time();
    let holders = ChunkHolders::read(view)?;
    rows.into_iter().map(|row| BackupStatus::compute(view, &holders, &row, now).map(|status| (row, status))).collect()
}

/// Whether a renewal, a key rotation or a restore has invalidated the computer's script. Only a new backup proves that it has a
/// new one.
pub(crate) fn needs_new_script(view: &dyn View, row: &ComputerRow, status: BackupStatus) -> Result<bool> {
    let ended = exposure_ended_at(view)?.max(last_restored_at(view)?).max(todo_done_at(view, &renewal_id(&row.name))?);
    Ok(status.state != ComputerBackupState::Removed && status.last_backup.is_some() && status.last_backup < ended)
}

/// Returns the reasons why a restore of this computer could fail. The first finding explains the others.
pub(crate) fn backup_faults(requests: &Requests, row: &ComputerRow, status: BackupStatus) -> Result<Vec<Finding>> {
    // restic's pruning may delete packs that no index names before it replaces the index.
    let name = &row.name;
    let is_pruning = row.damage.is_none() && row.may_prune(requests.consensus().cluster_time());
    let mut faults = hide_all_but_first([
        (status.state == ComputerBackupState::NeedsRepair && !is_pruning).then(|| COMPUTER_DAMAGED.with([name])),
        status.is_expired.then(|| COMPUTER_EXPIRED.with([name])),
        row.failed_at.map(|_| COMPUTER_FAILED.with([name])),
        status.is_late.then(|| COMPUTER_LATE.with([name])),
        needs_new_script(requests.view(), row, status)?.then(|| OLD_SCRIPT.with([name])),
    ]);
    // The old script is the likely cause of a late backup, so that task stays visible beside the fault.
    for fault in &mut faults {
        fault.is_hidden &= !(fault.is_of_kind(&OLD_SCRIPT) && status.is_late);
    }
    Ok(faults.into_iter().map(|fault| fault.about(0, name)).collect())
}

pub(crate) fn check_computer_backups(requests: &Requests, findings: &mut Vec<Finding>) -> Result<()> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    for (row, status) in backup_statuses(requests, rows::computers(view)?)? {
        if status.state == ComputerBackupState::Removed {
            continue;
        }
        let name = &row.name;
        findings.extend(backup_faults(requests, &row, status)?);
        // The account is renewed, and nothing shows yet that the computer has its new script.
        if !status.is_expired && status.last_protected < exposure_ended_at(view)? {
            findings.push(COMPUTER_EXPIRED.with([name]).into_hidden());
        }
        let age_ms = row.second_writer_at.map(|at| at.millis().abs_diff(now.millis()));
        if age_ms.is_some_and(|age_ms| age_ms < SECOND_WRITER_MS.max(2 * row.interval_ms)) {
            findings.push(COMPUTER_TWICE.with([name]));
        }
        if row.used_bytes > row.quota_bytes / 10 * 9 {
            findings.push(QUOTA_NEARLY_USED.with([name]));
        }
    }
    Ok(())
}
