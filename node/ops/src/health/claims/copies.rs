//! Judges the claim that something can be restored: each disk, bucket, backed-up computer and regular import.

use super::state::ClaimState::{Fails, Unknown};
use super::state::{ClaimState, JudgedClaim, duration_from_ms};
use crate::backup::copies::{self, BackupCopy};
use crate::computers::status;
use crate::signals::import_sources;
use plantao_messages::claims::Claim;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::security::computers::{ComputerBackupState as Backups, rows as computer_rows};
use plantao_node_rules::{ClusterTime, rows};

pub(super) fn judge_restorability(requests: &Requests) -> Result<Vec<JudgedClaim>, Error> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    let whole_at =
        |at: ClusterTime| ClaimState::from_evidence(Claim::Restorable, duration_from_ms(now.millis() - at.millis()));
    let about = |name: &str, state| JudgedClaim::new(Claim::Restorable, 0, name, state);
    let copies = BackupCopy::read_all(view, now)?;
    let mut judged = Vec::from_iter(copies.is_empty().then(|| about("", Fails(copies::NO_COPY.finding()))));
    for copy in &copies {
        let name = copy.display_name(&copies);
        let left_ms = copy.update_due_at_ms() - now.millis();
        let since_backup = |state| JudgedClaim { lasting: duration_from_ms(copy.age_ms()), ..about(&name, state) };
        judged.push(match (copy.fault_findings(&name).into_iter().next(), copy.recent_trial_restore_age_ms()) {
            (Some(fault), _) if copy.row.failure.is_some() => about(&name, Fails(fault)),
            (Some(fault), _) if copy.is_overdue() => {
                JudgedClaim { lasting: duration_from_ms(-left_ms), ..about(&name, Fails(fault)) }
            }
            (Some(fault), _) => since_backup(Fails(fault)),
            (None, None) => since_backup(Unknown(copy.untested_restore_finding(&name))),
            (None, Some(age_ms)) => JudgedClaim {
                time_left: duration_from_ms(left_ms),
                read_age: copy.oldest_read_age_ms().map(duration_from_ms),
                ..about(&name, ClaimState::from_evidence(Claim::Restorable, duration_from_ms(age_ms)))
            },
        });
    }
    for (row, standing) in status::backup_statuses(requests, computer_rows::computers(view)?)? {
        if standing.state != Backups::Removed {
            let fault = status::backup_faults(requests, &row, standing)?.into_iter().next();
            let state = match (fault, standing.last_protected) {
                (Some(fault), _) => Fails(fault),
                (None, Some(at)) => whole_at(at),
                (None, None) => Fails(status::NEVER_PROTECTED.with([&row.name])),
            };
            judged.push(about(&row.name, state));
        }
    }
    let faults = import_sources::import_faults(requests)?;
    for (name, row) in rows::regular_sources(view)? {
        let fault = faults.iter().find(|fault| fault.subject == name).cloned();
        judged.push(about(&name, fault.map_or_else(|| whole_at(row.last_export_at), Fails)));
    }
    Ok(judged)
}
