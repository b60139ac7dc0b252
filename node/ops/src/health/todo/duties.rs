//! The tasks that follow from the rows: the routine, and what a rotation or an erasure has left to do.

use crate::backup::copies::BackupCopy;
use crate::backup::drill::DRILLS_READ_MAX;
use crate::erasure::{ErasureReport, KeyLocationState, exposure_ended_at, key_epoch_began_at, node_left_at};
use crate::gateway::{FailoverProblem, Gateway};
use crate::health::claims::causes::FEW_VOTERS;
use crate::health::deadlines::Deadlines;
use crate::health::findings::cluster::ONE_MEDIUM;
use crate::health::findings::node::MEDIA_SHARED;
use crate::signals::finding::{Finding, Severity, Urgency, kinds};
use plantao_messages::Lang;
use plantao_messages::deadlines::split_deadline_text;
use plantao_messages::protection::ProtectionFacts;
use plantao_messages::todo::CA_DRIVE as CA_DRIVE_ID;
use plantao_net::archive::DAY_MS;
use plantao_net::pki::EXPIRY_NOTICE_DAYS;
use plantao_net::system::shell::shell_word;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::board::is_step_done_since;
use plantao_node_rules::clinic::people::programs::programs;
use plantao_node_rules::ops::backup::{CopyKind, DrillVerdict, last_restored_at};
use plantao_node_rules::ops::lock;
use plantao_node_rules::ops::upgrade::{LEVEL_6, level_reached_at};
use plantao_node_rules::security::privacy::CancellationCause::{AccessChanged, Restore};
use plantao_node_rules::security::privacy::{ErasureProgress as ErasureStage, FORMER_SERVER_SUFFIX, KeyHolder};
use plantao_node_rules::{ClusterTime, View, ViewFault, rows};
use plantao_proto::imports::OPEN_QUESTIONS;
use plantao_text::Phrase;
use std::collections::BTreeSet;

/// A month is also the time for which a copy keeps each file, and for which an expired certificate counts as still in use.
const MONTH_MS: i64 = 31 * DAY_MS;
const ERASURES_READ_MAX: usize = 100;

kinds! {
    UNPROVED_COPIES(): Task(Today) => { scope: Leader, id: "copies", task: tasks::FEW_COPIES };
    NO_BACKUP(): Task(Today) => { scope: Leader, id: "backup", task: tasks::NO_BACKUP };
    NO_BACKUP_SINCE_RESTORE(): Task(Today) => { scope: Leader, id: "backup", task: tasks::NO_BACKUP };
    WORN_DISK(name, count, id): Task(Risk) => { scope: Leader, id: "worn-{id}", task: tasks::WORN_DISK };
    NO_DRILL(): Task(Soon) => { scope: Leader, id: "drill", task: tasks::NO_DRILL };
    SLOW_DRILL(): Task(Soon) => { scope: Leader, id: "drill", task: tasks::NO_DRILL };
    NO_DRILL_SINCE_ROTATION(): Task(Soon) => { scope: Leader, id: "drill", task: tasks::NO_DRILL };
    CERTIFICATES_EXPIRED(count): Task(Soon) => { scope: Leader, id: "certificates", task: tasks::RENEW_CERTIFICATES };
    DEADLINE(topic, what, remedy): Task(Soon) => { scope: Leader, id: "deadline-{topic}", task: tasks::PLAIN_FINDING };
    REVIEWS(count): Task(Soon) => { scope: Leader, id: "reviews", task: tasks::REVIEW_ACCESS };
    NO_DIRECTORY(): Task(Soon) => { scope: Leader, id: "units", task: tasks::NO_UNITS };
    NO_RECIPIENT(): Task(Risk) => { scope: Leader, id: "mail", task: tasks::NO_MAIL };
    DOOR_CLOSED(key): Task(Risk) => { scope: Leader, id: "door-{key}", task: tasks::NO_GATEWAY };
    NO_BROWSER(key): Task(Risk) => { id: "door-{key}", task: tasks::NO_GATEWAY };
    UNREADY_BROWSER(id, person, kind): Task(Soon) => {
        id: "browser-{id}", mail: NotSent, task: tasks::UNREADY_BROWSER,
    };
    PROGRAM_ALLERGIES(count): Task(Soon) => { scope: Leader, id: "program-allergies", task: tasks::PLAIN_FINDING };
    IMPORT_QUESTIONS(source): Task(Soon) => { scope: Leader, id: "questions-{source}", task: tasks::PLAIN_FINDING };
    REMOVED_UNIT(name, is_stolen, may_be_open, number): Task(Today) => {
        scope: Leader, id: "removed-{number}", task: tasks::REMOVED_NODE_KEYS,
    };
    REMOVED_LOCKED_UNIT(name, is_stolen, may_be_open, number): Task(Today) => {
        scope: Leader, id: "removed-{number}", settle: Tick, task: tasks::REMOVED_NODE_KEYS,
    };
    SERVER_BEFORE_RESTORE(name, copy, id): Task(Today) => { scope: Leader, id: "removed-{id}", task: tasks::REMOVED_NODE_KEYS };
    CA_DRIVE(): Task(Today) => { scope: Leader, id: CA_DRIVE_ID, settle: Tick, task: tasks::ROTATION_STEPS };
    OTHER_SECRETS(): Task(Today) => { scope: Leader, id: "other-secrets", settle: Tick, task: tasks::ROTATION_STEPS };
    FORMER_RECOVERY_KEY(copy, place, id): Task(Soon) => {
        scope: Leader, id: "paper-{id}", task: tasks::ROTATION_STEPS,
    };
    UNKNOWN_RECOVERY_KEY(copy, place, id): Task(Soon) => {
        scope: Leader, id: "paper-{id}", task: tasks::ROTATION_STEPS,
    };
    NEW_CERTIFICATES(): Task(Today) => {
        scope: Leader, id: "new-certificates", settle: Tick, task: tasks::NEW_CERTIFICATES,
    };
    FORMER_KEYS(): Task(Today) => { scope: Leader, id: "former-keys", settle: Tick, task: tasks::FORMER_KEYS };
    CANCELLED_ERASURE(cause, number): Task(Soon) => {
        scope: Leader, id: "cancelled-{number}", settle: Tick, task: tasks::CANCELLED_ERASURE,
    };
    HIDDEN_PATIENTS(number): Task(Today) => { scope: Leader, id: "hidden-{number}", task: tasks::PLAIN_FINDING };
    ERASED_ON_REMOVED(name, node): Task(Soon) => { scope: Leader, id: "erasure-{node}", task: tasks::ERASED_ON_COPY };
    ERASED_ON_COPY(copy, place, short): Task(Soon) => {
        scope: Leader, id: "erasure-{short}", task: tasks::ERASED_ON_COPY,
    };
    ERASED_ON_UNTRACKED(name, id, short): Task(Soon) => {
        scope: Leader, id: "erasure-{short}", task: tasks::ERASED_ON_COPY,
    };
}

/// Returns the finding about the proof of 3-2-1, given that all nodes answer. A proof that a node missed predates its return.
pub(super) fn copy_proof_finding<'a>(
    facts: &ProtectionFacts,
    mut found_kinds: impl Iterator<Item = &'a str>,
) -> Option<Finding> {
    let fails =
        facts.copies.as_ref().is_none_or(|copies| !copies.holds && copies.nodes.iter().all(|(_, answered)| *answered));
    let is_by_design = found_kinds.any(|kind| [FEW_VOTERS.name, MEDIA_SHARED.name, ONE_MEDIUM.name].contains(&kind));
    let severity = if is_by_design { Severity::Task(Urgency::Risk) } else { UNPROVED_COPIES.severity };
    fails.then(|| Finding { severity, ..UNPROVED_COPIES.finding() })
}

pub(super) fn routine_tasks(view: &dyn View, now: ClusterTime, facts: &ProtectionFacts) -> Result<Vec<Finding>, Error> {
    let mut tasks = Vec::new();
    let findings = &mut tasks;
    let copies = BackupCopy::read_all(view, now)?;
    add_backup_tasks(findings, &copies, last_restored_at(view)?);
    findings.extend(drill_task(view, facts)?);
    let reviews = facts.people.map_or(0, |people| people.reviews_due);
    findings.extend((reviews > 0).then(|| REVIEWS.with([&reviews])));
    findings.extend(rows::units(view, None, 1)?.is_empty().then(|| NO_DIRECTORY.finding()));
    findings.extend(rows::mail_settings(view)?.server.is_empty().then(|| NO_RECIPIENT.finding()));
    if let Some(since) = level_reached_at(view, LEVEL_6)? {
        add_manual_steps(findings, view, since)?;
        add_cancelled_erasure_tasks(findings, view)?;
    }
    add_removed_unit_tasks(findings, view)?;
    add_upgrade_decisions(findings, view, now)?;
    add_former_recovery_key_tasks(findings, &copies, last_key_rotation_at(view)?);
    findings.extend(rows::privacy_head(view)?.hiding.iter().map(|number| HIDDEN_PATIENTS.with([number])));
    findings.extend(erasure_tasks(view, now, &copies)?);
    Ok(tasks)
}

/// Returns the deadlines of the next week. A silent unit's deadlines wait for their last day, because most outages are short.
pub(super) fn deadline_tasks(deadlines: &Deadlines, lang: Lang, now: ClusterTime) -> Result<Vec<Finding>, Error> {
    let mut findings = Vec::new();
    let of_outage = deadlines.of_own_outbox(lang)?.into_iter().chain(deadlines.of_silent_units(lang)?);
    let mut expired = 0;
    let of_credentials = deadlines.of_credentials(lang)?.into_iter().map(|one| (one, i64::from(EXPIRY_NOTICE_DAYS)));
    for (one, days) in of_outage.map(|one| (one, 1)).chain(of_credentials) {
        let topic = one.id.split('.').next().unwrap_or_default();
        let left_ms = one.at_ms - now.millis();
        if (0..one.warning_lead_ms * if one.warning_lead_ms < DAY_MS { 1 } else { days }).contains(&left_ms) {
            let (what, rest) = split_deadline_text(lang, &one.text, &deadlines.format_time(lang, one.at_ms));
            findings.push(DEADLINE.with([&topic, &what, &rest.replace('\n', " ")]));
        }
        expired += usize::from(topic.starts_with("certificate-") && (-MONTH_MS..0).contains(&left_ms));
    }
    findings.extend((expired > 0).then(|| CERTIFICATES_EXPIRED.with([&expired])));
    Ok(findings)
}

/// Adds the gateway's setup tasks. Its other problems are faults, or end by themselves.
pub(super) fn add_gateway_tasks(findings: &mut Vec<Finding>, gateway: &Gateway, lang: Lang) -> Result<(), Error> {
    for unit in gateway.failover_readiness()?.iter().filter(|unit| unit.problem != Some(FailoverProblem::SecondUnit)) {
        for (device, _) in unit.devices.iter().filter(|(device, is_ready)| !is_ready && !device.is_excused) {
            let id = data_encoding::HEXLOWER.encode(&device.last_use.id.to_bytes()[..3]);
            let unready = UNREADY_BROWSER.with([&id, &gateway.last_user_name(device, lang), &device.last_use.kind]);
            findings.push(unready.about(unit.node, &unit.name));
        }
        match unit.problem {
            Some(lack @ FailoverProblem::Gateway) => findings.push(DOOR_CLOSED.with([&lack.case_name()])),
            Some(lack @ FailoverProblem::Browser) => {
                findings.push(NO_BROWSER.with([&lack.case_name()]).about(unit.node, &unit.name))
            }
            _ => {}
        }
    }
    Ok(())
}

/// Adds the decisions that an upgrade must leave to a person, about a program or a source that is in use.
fn add_upgrade_decisions(findings: &mut Vec<Finding>, view: &dyn View, now: ClusterTime) -> Result<(), ViewFault> {
    let count = programs(view)?.iter().filter(|row| row.has_access(now) && row.grant.awaits_allergy_decision()).count();
    findings.extend((count > 0).then(|| PROGRAM_ALLERGIES.with([&count])));
    for (source, memory) in rows::source_states(view)? {
        if memory.non_clinical_titles.iter().any(|title| title == OPEN_QUESTIONS) {
            findings.push(IMPORT_QUESTIONS.with([&source]));
        }
    }
    Ok(())
}

fn add_backup_tasks(findings: &mut Vec<Finding>, copies: &[BackupCopy], restored_at: Option<ClusterTime>) {
    // A bucket that fails is a fault, and so is a disk that stays in a unit's server.
    let is_watched = |copy: &BackupCopy| copy.kind() == Some(CopyKind::Bucket) || copy.plugged_into().is_some();
    if !copies.iter().any(|copy| copy.is_offline() || is_watched(copy)) {
        findings.push(if restored_at.is_some() { NO_BACKUP_SINCE_RESTORE } else { NO_BACKUP }.finding());
    }
    for copy in copies.iter().filter(|copy| matches!(copy.kind(), Some(CopyKind::Disk | CopyKind::Bucket))) {
        let repairs = copy.row.checks.map(|checks| checks.repairs).filter(|repairs| *repairs > 1);
        findings.extend(repairs.map(|count| WORN_DISK.with([&copy.display_name(copies), &count, &copy.short_id()])));
    }
}

/// Returns the task to run a drill, if one is due. A failed drill is not a task, because it is reported as a fault.
fn drill_task(view: &dyn View, facts: &ProtectionFacts) -> Result<Option<Finding>, ViewFault> {
    let kind = match (facts.drill, last_key_rotation_at(view)?) {
        (None, _) => NO_DRILL,
        (Some(drill), _) if drill.has_restored && drill.is_overdue => NO_DRILL,
        (Some(drill), _) if drill.has_restored && drill.rto.misses_goal => SLOW_DRILL,
        (_, Some(at)) if !has_successful_drill_since(view, at)? => NO_DRILL_SINCE_ROTATION,
        _ => return Ok(None),
    };
    Ok(Some(kind.finding()))
}

fn last_key_rotation_at(view: &dyn View) -> Result<Option<ClusterTime>, ViewFault> {
    key_epoch_began_at(view, rows::cluster(view)?.map_or(0, |row| row.epoch))
}

/// Adds a task for each removed unit, whose disk holds the root key until the keys are rotated or the disk is destroyed.
fn add_removed_unit_tasks(findings: &mut Vec<Finding>, view: &dyn View) -> Result<(), ViewFault> {
    let since = exposure_ended_at(view)?.unwrap_or(ClusterTime::MIN);
    for (node, row) in rows::every_node(view)?.into_iter().filter(|(_, row)| row.description.keyed) {
        let Some(left_at) = node_left_at(view, node)?.filter(|at| *at > since) else { continue };
        let is_stolen = rows::declared_stolen_at(view, KeyHolder::Node(node))?.is_some();
        let was_locked = lock::rows::server_lock(view, node)?.is_some_and(|row| !row.lock.may_hold_old_keys);
        // The unlock servers' notes of its unlocks are in no backup.
        let kind =
            if was_locked && last_restored_at(view)? < Some(left_at) { REMOVED_LOCKED_UNIT } else { REMOVED_UNIT };
        let may_be_open = crate::lock::removed_node_locked_at(view, node)?.is_none();
        let removed = kind.with([&row.description.name, &is_stolen, &may_be_open, &node]);
        let is_destroyed = !is_stolen && rows::declared_destroyed_at(view, KeyHolder::Node(node))?.is_some();
        if !is_destroyed && !(was_locked && is_step_done_since(view, &removed.id(), left_at)?) {
            findings.push(removed);
        }
    }
    // A restore gives the number of a node to a new server, and tracks the former one as a copy.
    for (copy, row) in rows::forgotten_copies(view)?.into_iter().filter(|(_, row)| row.backed_up_at > since) {
        let holder = KeyHolder::Copy(copy);
        if let Some(name) = row.content.location.strip_suffix(FORMER_SERVER_SUFFIX)
            && (rows::declared_stolen_at(view, holder)?.is_some()
                || rows::declared_destroyed_at(view, holder)?.is_none())
        {
            findings.push(SERVER_BEFORE_RESTORE.with([&name, &copy, &format!("{:.8}", copy.to_string())]));
        }
    }
    Ok(())
}

/// Returns a step that has become due at `at`, unless an operator has ticked it off since.
pub(super) fn unless_ticked(view: &dyn View, step: Finding, at: ClusterTime) -> Result<Option<Finding>, ViewFault> {
    Ok((!is_step_done_since(view, &step.id(), at)?).then_some(step))
}

/// After a rotation or a restore, these steps happen on the operator's computer or at a provider. Nobody could tick them off
/// before `since`.
fn add_manual_steps(findings: &mut Vec<Finding>, view: &dyn View, since: ClusterTime) -> Result<(), ViewFault> {
    let exposure_ended_at = exposure_ended_at(view)?;
    let restored_at = last_restored_at(view)?;
    let steps = [
        (CA_DRIVE, last_key_rotation_at(view)?),
        (OTHER_SECRETS, exposure_ended_at),
        (NEW_CERTIFICATES, restored_at),
        (FORMER_KEYS, restored_at.filter(|at| exposure_ended_at < Some(*at))),
    ];
    for (step, at) in steps {
        if let Some(at) = at.filter(|at| *at >= since) {
            findings.extend(unless_ticked(view, step.finding(), at)?);
        }
    }
    Ok(())
}

/// Nobody has decided against these erasures, so a patient's request is still open.
fn add_cancelled_erasure_tasks(findings: &mut Vec<Finding>, view: &dyn View) -> Result<(), ViewFault> {
    let mut requested_later = BTreeSet::new();
    for row in rows::erasures(view, None, ERASURES_READ_MAX)? {
        let patients = row.patients.iter().map(|one| one.patient);
        if let ErasureStage::Cancelled(at, cause @ (Restore | AccessChanged)) = row.stage
            && patients.clone().any(|patient| !requested_later.contains(&patient))
        {
            let cause = if cause == Restore { Phrase("todo-by-restore") } else { Phrase("todo-by-changed-access") };
            findings.extend(unless_ticked(view, CANCELLED_ERASURE.with([&cause, &row.number]), at)?);
        }
        requested_later.extend(patients);
    }
    Ok(())
}

fn add_former_recovery_key_tasks(findings: &mut Vec<Finding>, copies: &[BackupCopy], rotated_at: Option<ClusterTime>) {
    for copy in copies.iter().filter(|copy| Some(copy.row.content.period.end) < rotated_at) {
        let kind = if copy.predates_restore { UNKNOWN_RECOVERY_KEY } else { FORMER_RECOVERY_KEY };
        findings.push(kind.with([&copy.display_name(copies), &shell_word(copy.location()), &copy.short_id()]));
    }
}

/// Returns the tasks for the nodes and backup copies that may still hold erased keys. Only the latest erasure is examined, because a
/// location without its keys has no keys of earlier erasures either.
fn erasure_tasks(view: &dyn View, now: ClusterTime, copies: &[BackupCopy]) -> Result<Vec<Finding>, ViewFault> {
    let erasures = rows::erasures(view, None, ERASURES_READ_MAX)?;
    let erased = Vec::from_iter(erasures.into_iter().filter_map(|row| match row.stage {
        ErasureStage::Erased { at, .. } => Some((at, row)),
        _ => None,
    }));
    let Some((at, latest)) = erased.iter().max_by_key(|(at, _)| *at).cloned() else { return Ok(Vec::new()) };
    let removable = erased.iter().map(|(at, _)| *at).filter(|at| now.millis() - at.millis() >= MONTH_MS).max();
    // Nobody can do anything while the old files of a copy wait for their time.
    let waits = |copy: &BackupCopy| {
        copy.row.backed_up_at > at && copy.row.medium.as_ref().and_then(|it| it.oldest_keys_at) >= removable
    };
    let places = ErasureReport::build(view, latest)?.into_iter().flat_map(|report| report.locations);
    let mut findings = Vec::new();
    for place in places.filter(|place| place.state == KeyLocationState::Waiting) {
        findings.push(match place.holder {
            // A member cleans itself, or reports a fault.
            KeyHolder::Node(_) if place.is_in_use => continue,
            KeyHolder::Node(node) => ERASED_ON_REMOVED.with([&place.label, &node]),
            KeyHolder::Copy(id) => match copies.iter().find(|copy| copy.id == id) {
                Some(copy) if waits(copy) => continue,
                Some(copy) => ERASED_ON_COPY.with([&place.label, &shell_word(copy.location()), &copy.short_id()]),
                None => ERASED_ON_UNTRACKED.with([&place.label, &id, &format!("{:.8}", id.to_string())]),
            },
        });
    }
    Ok(findings)
}

/// Whether a drill that began since then has brought the data back.
pub(crate) fn has_successful_drill_since(view: &dyn View, at: ClusterTime) -> Result<bool, ViewFault> {
    let later = rows::drills(view, DRILLS_READ_MAX)?.into_iter().filter(|drill| drill.started_at >= at);
    let mut verdicts = later.filter_map(|drill| drill.end).map(|(_, end)| end.verdict);
    Ok(verdicts.any(|verdict| matches!(verdict, DrillVerdict::Passed | DrillVerdict::GoalMissed)))
}
