//! Finds the faults that the rows show: in backups, drills, keys, erasures, and work that waits for people.
//! All nodes have the same rows, so only the leader looks.

use crate::backup::copies::{BackupCopy, HOUR_MS};
use crate::backup::drill::{DRILLS_READ_MAX, LatestDrillResults};
use crate::computers::status;
use crate::erasure::{is_erasure_list_unconfirmed, people_with_exposed_authenticator};
use crate::signals::finding::{Finding, kinds};
use crate::signals::{import_sources, mail_check};
use plantao_node_clinic::directory::units;
use plantao_node_clinic::people::People;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::ops::backup::{DrillScenario, active_mail_settings};
use plantao_node_rules::ops::purge;
use plantao_node_rules::{ClusterTime, View, ViewFault, rows};

/// A purge takes minutes, and is promised within a day.
const PURGE_OVERDUE_MS: i64 = 6 * HOUR_MS;

kinds! {
    PURGE_OVERDUE(): Fault(Soon) => { code: code::PURGE_OVERDUE, mail: Sent };
    ROTATION_RUNS(): Fault(Soon) => {
        code: code::ROTATION_RUNS, scope: Leader, checksum_of: "akeyrotationisunderway", mail: NotSent,
        task: tasks::KEY_ROTATION,
    };
    PAPER_UNCHECKED(): Fault(Soon) => {
        code: code::RECOVERY_KEY_UNCHECKED, scope: Leader, checksum_of: "nobodyhastypedthepaperpassphraseforayear",
        mail: Sent, task: tasks::RECOVERY_KEY,
    };
    ERASURES_UNCHECKED(): Fault(Today) => {
        code: code::ERASURES_UNCHECKED, scope: Leader,
        checksum_of: "thenetworkwasrestored,andmayhavepatientsagainwhowereerased", mail: Sent,
        task: tasks::ERASURE_LIST,
    };
    OLD_AUTHENTICATORS(): Fault(Soon) => {
        code: code::OLD_AUTHENTICATORS, scope: Leader,
        checksum_of: "somepeoplehaveanauthenticatorfrombeforethekeyrotation", task: tasks::INVITE_AGAIN,
    };
    IMAGES_AWAITED(): Fault(Today) => {
        code: code::IMAGES_AWAITED, claim: Some(TwoSites), scope: Leader,
        checksum_of: "therestorehaslefttheimagesandthecomputers'backupsonthebackupcopy", mail: Sent,
        task: tasks::RESTORE_IMAGES,
    };
    DISK_STAYS_PLUGGED(place, hours): Fault(Today) => {
        code: code::DISK_STAYS_PLUGGED, scope: Leader, checksum_of: "thebackupdisk{place}hasstayedpluggedinforhours",
        mail: Sent, task: tasks::UNPLUG_DISK,
    };
    DRILL_FAILED(number, scenario): Fault(Today) => {
        code: code::DRILL_FAILED, scope: Leader, checksum_of: "drill({scenario})didnotbringthedataback", mail: Sent,
        task: tasks::DRILL_FAILED,
    };
    NOTICES_WAIT(count): Fault(Today) => {
        code: code::NOTICES_WAIT, scope: Leader, checksum_of: "themailserverhasnotacceptednotices", mail: NotSent,
        task: tasks::MAIL_FAILS,
    };
    PENDING_ITEMS(unit, count): Fault(Today) => {
        code: code::PENDING_ITEMS, scope: Leader, checksum_of: "pendingitemsof{unit}waitforaperson:", mail: Sent,
        topic: "network-pending-#", notice: Some(|it| ProblemNotice::pending_items(&it.named_value("unit"))), task: tasks::PENDING_ITEMS,
    };
    EMERGENCIES(count): Task(Today) => {
        scope: Leader, mail: Sent, topic: "network-emergency", notice: Some(|_| ProblemNotice::emergency_access()),
        task: tasks::EMERGENCY_ACCESS,
    };
}

pub(super) fn check_replicated_state(requests: &Requests, findings: &mut Vec<Finding>) -> Result<(), Error> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    findings.extend(is_purge_overdue(requests)?.then(|| PURGE_OVERDUE.finding()));
    let emergencies = People::new(requests).unreviewed_emergencies()?.len();
    findings.extend((emergencies > 0).then(|| EMERGENCIES.with([&emergencies])));
    if !requests.consensus().is_leader() {
        return Ok(());
    }
    check_keys(view, now, findings)?;
    check_backups(view, now, findings)?;
    status::check_computer_backups(requests, findings)?;
    findings.extend(import_sources::import_faults(requests)?);
    let pending = units::pending_counts_by_unit(view)?;
    findings.extend(pending.iter().map(|(unit, count)| PENDING_ITEMS.with([unit, count])));
    findings.extend(overdue_notices(requests).map(|count| NOTICES_WAIT.with([&count])));
    Ok(())
}

/// A node that joined after the keys changed counts its time to purge from when it joined.
fn is_purge_overdue(requests: &Requests) -> Result<bool, ViewFault> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    let wanted = purge::purge_counters(view)?;
    let joined_at = rows::node(view, requests.node())?.map_or(now, |row| row.joined_at);
    let is_overdue = now.millis().saturating_sub(wanted.keys_changed_at.max(joined_at).millis()) > PURGE_OVERDUE_MS;
    Ok(is_overdue && purge::last_purge(view, requests.node())?.number < wanted.requested)
}

fn check_keys(view: &dyn View, now: ClusterTime, findings: &mut Vec<Finding>) -> Result<(), ViewFault> {
    let checks = [
        (rows::rotation(view)?.is_some_and(|row| row.is_under_way()), ROTATION_RUNS),
        (rows::is_recovery_key_check_due(view, now)?, PAPER_UNCHECKED),
        (is_erasure_list_unconfirmed(view)?, ERASURES_UNCHECKED),
        (!people_with_exposed_authenticator(view)?.is_empty(), OLD_AUTHENTICATORS),
    ];
    findings.extend(checks.into_iter().filter(|(is_so, _)| *is_so).map(|(_, kind)| kind.finding()));
    Ok(())
}

fn check_backups(view: &dyn View, now: ClusterTime, findings: &mut Vec<Finding>) -> Result<(), Error> {
    findings.extend(rows::awaits_image_restore(view)?.then(|| IMAGES_AWAITED.finding()));
    let copies = BackupCopy::read_all(view, now)?;
    for copy in &copies {
        let name = copy.display_name(&copies);
        findings.extend(copy.fault_findings(&name));
        findings.extend(copy.plugged_too_long_ms().map(|ms| DISK_STAYS_PLUGGED.with([&name, &(ms / HOUR_MS)])));
    }
    let drills = rows::drills(view, DRILLS_READ_MAX)?;
    for scenario in DrillScenario::ALL {
        let failed = LatestDrillResults::from_drills(scenario, &drills).failed;
        findings.extend(failed.map(|number| DRILL_FAILED.with([&number, &scenario.name()])));
    }
    Ok(())
}

/// How many notices wait for the current mail server, if the oldest has waited too long.
fn overdue_notices(requests: &Requests) -> Option<usize> {
    let view = &**requests.state();
    active_mail_settings(view).ok().filter(|mail| !mail.server.is_empty())?;
    let mut outbox = rows::unsent_notices(view).ok()?;
    // The usual reason to replace a server is that it is gone.
    outbox.retain(|notice| notice.former_mail.is_none());
    mail_check::is_notice_overdue(outbox.first()?, requests.consensus().cluster_time()).then_some(outbox.len())
}
