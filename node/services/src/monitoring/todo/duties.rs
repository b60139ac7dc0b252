//! The items that follow from the rows: the routine, and what a rotation or an erasure has left to do.

use super::list::Urgency::{Risk, Soon, Today};
use super::list::{List, OF_BROWSER, OPEN_QUESTIONS};
use crate::door::{Door, Lack};
use crate::monitoring::backups::Backup;
use crate::monitoring::deadlines::Deadlines;
use crate::privacy::{PlaceState, Report, exposure_ended_at, left_at, rotated_at};
use plantao_client_core::archive::DAY_MS;
use plantao_client_core::shell::shell_word;
use plantao_domain::archive::{CopyKind, Verdict, records_checks, restored_at};
use plantao_domain::people::programs::programs;
use plantao_domain::privacy::{FORMER_COMPUTER, Holder, Interruption, Stage as ErasureStage};
use plantao_domain::todo::done_at;
use plantao_domain::upgrade::{LEVEL_6, reached_at};
use plantao_domain::{ClusterTime, View, ViewFault, lock, rows};
use plantao_message::Phrase;
use plantao_node_data::drill::DRILLS_READ_MAX;
use plantao_node_data::requests::Error;
use plantao_text::protection::{ComputerFault, Facts};
use plantao_text::say;
use plantao_text::todo::STICK;
use std::collections::BTreeSet;

pub(crate) const DOOR_CLOSED: &str = "door-closed";
const FORMER_KEYS: &str = "former-keys";
const NEW_CERTIFICATES: &str = "new-certificates";
const OTHER_SECRETS: &str = "other-secrets";
/// Also the time for which a copy keeps each file.
const MONTH_MS: i64 = 31 * DAY_MS;
const ERASURES_READ_MAX: usize = 100;

/// For a network in which all nodes answer. A proof that one of them missed is from before its return.
pub(super) fn add_proof(list: &mut List, facts: &Facts) {
    if facts.copies.as_ref().is_none_or(|copies| !copies.holds && copies.nodes.iter().all(|(_, answered)| *answered)) {
        let is_by_design = list.has("voters") || list.has("d16-shared");
        list.add("copies", if is_by_design { Risk } else { Today }, &say!(list.lang, "todo-copies"));
    }
}

pub(super) fn add(list: &mut List, view: &dyn View, now: ClusterTime, facts: &Facts) -> Result<(), Error> {
    let copies = Backup::all(view, now)?;
    add_backup(list, &copies, restored_at(view)?);
    if records_checks(view)? {
        add_checks(list, &copies);
    }
    add_protection(list, facts);
    add_computers(list, facts);
    if rows::units(view, None, 1)?.is_empty() {
        list.add("units", Soon, &say!(list.lang, "todo-no-directory"));
    }
    if rows::mail(view)?.server.is_empty() {
        list.add("mail", Risk, &say!(list.lang, "todo-no-mail"));
    }
    if let Some(since) = reached_at(view, LEVEL_6)? {
        add_unseen_steps(list, view, since)?;
        add_restore(list, view, since)?;
        add_cancelled_erasures(list, view)?;
    }
    add_removed_units(list, view)?;
    add_questions(list, view, now)?;
    add_rotation(list, view, &copies)?;
    for number in rows::privacy_head(view)?.hiding {
        list.add(format!("hidden-{number}"), Today, &say!(list.lang, "todo-hidden-patients", number));
    }
    Ok(add_erasures(list, view, now, &copies)?)
}

/// The limits that end within a week. Those of a unit that is silent wait for their last day, because most outages are short.
pub(super) fn add_deadlines(list: &mut List, deadlines: &Deadlines, now: ClusterTime) -> Result<(), Error> {
    let (lang, of_outage) =
        (list.lang, deadlines.own(list.lang)?.into_iter().chain(deadlines.of_all_silent(list.lang)?));
    for (one, days) in
        of_outage.map(|one| (one, 1)).chain(deadlines.of_credentials(lang)?.into_iter().map(|one| (one, 7)))
    {
        if (0..one.notice_ms * if one.notice_ms < DAY_MS { 1 } else { days }).contains(&(one.at_ms - now.millis())) {
            let (what, rest) = plantao_text::deadlines::dated(lang, &one.text, &deadlines.moment(lang, one.at_ms));
            let id = format!("deadline-{}", one.id.split('.').next().unwrap_or_default());
            list.add_parts(id, Soon, &what, &rest.replace('\n', " "));
        }
    }
    Ok(())
}

/// Whatever else is missing has a warning, or ends by itself.
pub(super) fn add_door(list: &mut List, door: &Door) -> Result<(), Error> {
    for unit in door.readiness()? {
        for (device, _) in unit
            .devices
            .iter()
            .filter(|(device, is_ready)| !is_ready && !device.is_excused && unit.lack != Some(Lack::SecondUnit))
        {
            let [a, b, c, ..] = device.last.id.0;
            let text = say!(
                list.lang,
                "claim-unready-device",
                kind = device.last.kind,
                person = door.last_user(device, list.lang)
            );
            list.add(format!("{OF_BROWSER}{a:02x}{b:02x}{c:02x}"), Soon, &text).nodes.push(unit.name.clone());
        }
        let Some(lack @ (Lack::Door | Lack::Browser)) = unit.lack else { continue };
        let (what, remedy) = plantao_text::door::lack(list.lang, lack.case());
        let what = say!(list.lang, "todo-staff-would-stop", lack = what);
        let item = list.add_parts(format!("door-{}", lack.case()), Risk, &what, &remedy);
        item.nodes.extend((lack == Lack::Browser).then(|| unit.name.clone()));
    }
    Ok(())
}

/// What an upgrade must not decide by itself for a program or a source that is in use.
fn add_questions(list: &mut List, view: &dyn View, now: ClusterTime) -> Result<(), ViewFault> {
    let count = programs(view)?.iter().filter(|row| row.has_access(now) && row.grant.awaits_allergies()).count();
    if count > 0 {
        list.add("program-allergies", Soon, &say!(list.lang, "todo-program-allergies", count));
    }
    for (source, memory) in rows::source_memories(view)? {
        if memory.open_titles.iter().any(|title| title == OPEN_QUESTIONS) {
            list.add(format!("questions-{source}"), Soon, &say!(list.lang, "todo-import-questions", source));
        }
    }
    Ok(())
}

fn add_backup(list: &mut List, copies: &[Backup], restored_at: Option<ClusterTime>) {
    // A bucket with a fault has a warning, and so has a disk that stays in a unit's server.
    let is_watched = |copy: &Backup| copy.kind() == Some(CopyKind::Bucket) || copy.plugged_into().is_some();
    if !copies.iter().any(|copy| copy.is_offline() || is_watched(copy)) {
        let text =
            if restored_at.is_some() { Phrase("todo-no-backup-since-restore") } else { Phrase("todo-no-backup") };
        list.add("backup", Today, list.lang.word(text));
    }
}

/// A copy whose backup has failed or is overdue has a warning.
fn add_checks(list: &mut List, copies: &[Backup]) {
    let counts = |copy: &&Backup| matches!(copy.kind(), Some(CopyKind::Disk | CopyKind::Bucket));
    for copy in copies.iter().filter(counts).filter(|copy| copy.row.failure.is_none() && !copy.is_overdue()) {
        if copy.recent_trial_age_ms().is_none() {
            let (name, place) = (copy.called(copies), shell_word(copy.place()));
            let text = if copy.kind() == Some(CopyKind::Bucket) {
                say!(list.lang, "todo-untried-bucket", name, place)
            } else {
                say!(list.lang, "todo-untried-disk", name, place)
            };
            list.add(format!("trial-{:.8}", copy.id.to_string()), Soon, &text);
        }
        if let Some(repairs) = copy.row.checks.map(|checks| checks.repairs).filter(|repairs| *repairs > 1) {
            let id = format!("{:.8}", copy.id.to_string());
            list.add(
                format!("worn-{id}"),
                Risk,
                &say!(list.lang, "todo-worn-disk", name = copy.called(copies), count = repairs, id),
            );
        }
    }
}

fn add_protection(list: &mut List, facts: &Facts) {
    let lang = list.lang;
    if facts.drill.is_none_or(|drill| drill.has_restored && !drill.is_recent_proof()) {
        list.add("drill", Soon, &say!(lang, "todo-no-drill"));
    } else if facts.drill.is_some_and(|drill| drill.has_restored && drill.rto_ms.0 > drill.rto_ms.1) {
        list.add("drill", Soon, &say!(lang, "todo-slow-drill"));
    }
    if facts.certificates.ending > 0 {
        list.add("certificates", Soon, &say!(lang, "todo-certificates", count = facts.certificates.ending));
    }
    if let Some(people) = facts.people.filter(|people| people.emergencies > 0) {
        list.add("emergencies", Today, &say!(lang, "todo-emergencies", count = people.emergencies));
    }
    if let Some(people) = facts.people.filter(|people| people.reviews_due > 0) {
        list.add("reviews", Soon, &say!(lang, "todo-reviews", count = people.reviews_due));
    }
}

/// The other faults of a computer have warnings.
fn add_computers(list: &mut List, facts: &Facts) {
    for computer in &facts.computers {
        let (id, name) = (format!("computer-{}", computer.name), &computer.name);
        match (computer.fault, computer.protected_ms_ago) {
            (Some(ComputerFault::OldScript), _) => list.add(id, Today, &say!(list.lang, "todo-old-script", name)),
            (None, None) => list.add(id, Soon, &say!(list.lang, "todo-never-protected", name)),
            _ => continue,
        };
    }
}

/// A unit that has left takes the root key with it, until a rotation or the end of its disk.
fn add_removed_units(list: &mut List, view: &dyn View) -> Result<(), ViewFault> {
    let (lang, since) = (list.lang, exposure_ended_at(view)?.unwrap_or(ClusterTime::MIN));
    for (node, row) in rows::every_node(view)?.into_iter().filter(|(_, row)| row.description.keyed) {
        let (id, name, holder) = (format!("removed-{node}"), &row.description.name, Holder::Node(node));
        let Some(left_at) = left_at(view, node)?.filter(|at| *at > since) else { continue };
        let is_stolen = rows::stolen_at(view, holder)?.is_some();
        let was_locked = lock::rows::lock(view, node)?.is_some_and(|row| !row.lock.may_hold_old_keys);
        let is_settled = (!is_stolen && rows::destroyed_at(view, holder)?.is_some())
            || (was_locked && is_done_since(view, &id, left_at)?);
        if !is_settled {
            let mut text = if is_stolen {
                say!(lang, "todo-stolen-unit", name, node)
            } else {
                say!(lang, "todo-removed-unit", name, node)
            };
            // The keepers' notes of its openings are in no backup.
            let has_verdict = was_locked && restored_at(view)? < Some(left_at);
            text.extend(has_verdict.then(|| say!(lang, "todo-unless-unopened")));
            text.extend(crate::lock::closed_at(view, node)?.is_none().then(|| say!(lang, "todo-may-be-open")));
            list.add(id, Today, &text).may_tick = has_verdict;
        }
    }
    // A restore gives the number of a node to a new computer, and tracks the former one as a copy.
    for (copy, row) in rows::forgotten_copies(view)?.into_iter().filter(|(_, row)| row.seen_at > since) {
        let holder = Holder::Copy(copy);
        if let Some(name) = row.content.place.strip_suffix(FORMER_COMPUTER)
            && (rows::stolen_at(view, holder)?.is_some() || rows::destroyed_at(view, holder)?.is_none())
        {
            list.add(
                format!("removed-{:.8}", copy.to_string()),
                Today,
                &say!(lang, "todo-computer-before-restore", name, copy),
            );
        }
    }
    Ok(())
}

/// These happen on the operator's computer, or at a provider. Nobody could tick them off before `since`.
fn add_unseen_steps(list: &mut List, view: &dyn View, since: ClusterTime) -> Result<(), ViewFault> {
    let (Some(network), lang) = (rows::cluster(view)?, list.lang) else { return Ok(()) };
    if let Some(at) = rotated_at(view, network.epoch)?
        && at >= since
        && !is_done_since(view, STICK, at)?
    {
        list.add(STICK, Today, &say!(lang, "todo-stick")).may_tick = true;
    }
    if let Some(at) = exposure_ended_at(view)?
        && at >= since
        && !is_done_since(view, OTHER_SECRETS, at)?
    {
        list.add(OTHER_SECRETS, Today, &say!(lang, "todo-other-secrets")).may_tick = true;
    }
    Ok(())
}

/// What a restore or a quorum recovery has ended, and only a person can begin again.
fn add_restore(list: &mut List, view: &dyn View, since: ClusterTime) -> Result<(), ViewFault> {
    if let Some(at) = restored_at(view)?.filter(|at| *at >= since) {
        if !is_done_since(view, NEW_CERTIFICATES, at)? {
            list.add(NEW_CERTIFICATES, Today, &say!(list.lang, "todo-new-certificates")).may_tick = true;
        }
        if exposure_ended_at(view)? < Some(at) && !is_done_since(view, FORMER_KEYS, at)? {
            list.add(FORMER_KEYS, Today, &say!(list.lang, "todo-former-keys")).may_tick = true;
        }
    }
    Ok(())
}

/// Nobody has decided against these erasures, so a patient's request is still open.
fn add_cancelled_erasures(list: &mut List, view: &dyn View) -> Result<(), ViewFault> {
    let mut requested_later = BTreeSet::new();
    for row in rows::erasures(view, None, ERASURES_READ_MAX)? {
        let (id, patients) = (format!("cancelled-{}", row.number), row.patients.iter().map(|one| one.patient));
        if let ErasureStage::Cancelled(at, cause @ (Interruption::Restore | Interruption::AccessChanged)) = row.stage
            && patients.clone().any(|patient| !requested_later.contains(&patient))
            && !is_done_since(view, &id, at)?
        {
            let cause = if cause == Interruption::Restore {
                Phrase("todo-by-restore")
            } else {
                Phrase("todo-by-changed-access")
            };
            list.add(id, Soon, &say!(list.lang, "todo-cancelled-erasure", cause, number = row.number)).may_tick = true;
        }
        requested_later.extend(patients);
    }
    Ok(())
}

fn add_rotation(list: &mut List, view: &dyn View, copies: &[Backup]) -> Result<(), ViewFault> {
    let Some(at) = rotated_at(view, rows::cluster(view)?.map_or(0, |row| row.epoch))? else { return Ok(()) };
    for copy in copies.iter().filter(|copy| copy.row.content.period.end < at) {
        let (name, place) = (copy.called(copies), shell_word(copy.place()));
        let text = if copy.predates_restore {
            say!(list.lang, "todo-unknown-paper", copy = name, place)
        } else {
            say!(list.lang, "todo-former-paper", copy = name, place)
        };
        list.add(format!("paper-{:.8}", copy.id.to_string()), Soon, &text);
    }
    if !list.has("drill") && !has_drill_since(view, at)? {
        list.add("drill", Soon, &say!(list.lang, "todo-drill-after-rotation"));
    }
    Ok(())
}

/// A place that is clean of the latest erasure is clean of all.
fn add_erasures(list: &mut List, view: &dyn View, now: ClusterTime, copies: &[Backup]) -> Result<(), ViewFault> {
    let erased = rows::erasures(view, None, ERASURES_READ_MAX)?.into_iter().filter_map(|row| match row.stage {
        ErasureStage::Erased { at, .. } => Some((at, row)),
        _ => None,
    });
    let erased = Vec::from_iter(erased);
    let Some((at, latest)) = erased.iter().max_by_key(|(at, _)| *at).cloned() else { return Ok(()) };
    let removable = erased.iter().map(|(at, _)| *at).filter(|at| now.millis() - at.millis() >= MONTH_MS).max();
    // Nobody can do anything while the old files of a copy wait for their time.
    let waits =
        |copy: &Backup| copy.row.seen_at > at && copy.row.medium.as_ref().and_then(|it| it.keys_from) >= removable;
    let places = Report::of(view, latest)?.into_iter().flat_map(|report| report.places);
    for place in places.filter(|place| place.state == PlaceState::Waiting) {
        let (id, text) = match place.holder {
            // A member cleans itself, or warns.
            Holder::Node(_) if place.is_in_use => continue,
            Holder::Node(node) => {
                (node.to_string(), say!(list.lang, "todo-erased-on-removed", name = place.label, node))
            }
            Holder::Copy(id) => match copies.iter().find(|copy| copy.id == id) {
                Some(copy) if waits(copy) => continue,
                Some(copy) => (
                    id.to_string(),
                    say!(list.lang, "todo-erased-on-copy", copy = place.label, place = shell_word(copy.place())),
                ),
                None => (id.to_string(), say!(list.lang, "todo-erased-on-untracked", name = place.label, id)),
            },
        };
        list.add(format!("erasure-{id:.8}"), Soon, &text);
    }
    Ok(())
}

/// Whether an operator has taken this step since then. A restore makes a new stick.
pub(crate) fn is_done_since(view: &dyn View, step: &str, at: ClusterTime) -> Result<bool, ViewFault> {
    Ok(done_at(view, step)?.max(restored_at(view)?.filter(|_| step == STICK)) >= Some(at))
}

/// Whether a drill that began since then has brought the data back.
pub(crate) fn has_drill_since(view: &dyn View, at: ClusterTime) -> Result<bool, ViewFault> {
    let later = rows::drills(view, DRILLS_READ_MAX)?.into_iter().filter(|drill| drill.started_at >= at);
    Ok(later.filter_map(|drill| drill.end).any(|(_, end)| matches!(end.verdict, Verdict::Passed | Verdict::GoalMissed)))
}
