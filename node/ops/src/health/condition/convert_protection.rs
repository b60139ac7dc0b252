//! Builds the data for the *Proteção* screen: the to-do list, each site with its last 30 days, the links and the copies.

use crate::backup::copies::BackupCopy;
use crate::backup::proof;
use crate::health::claims::causes;
use crate::health::todo::{MemberFindings, TodoEntry, TodoList, TodoReport};
use crate::signals::links;
use plantao_messages::claims::Claim;
use plantao_node_clinic::grpc::convert::ApiResult;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_raft::consensus::Link;
use plantao_node_rules::ops::backup::{CopyKind, last_restored_at};
use plantao_node_rules::ops::notices::{Outage, merge_outages};
use plantao_node_rules::ops::upgrade::{LEVEL_4, level_reached_at};
use plantao_node_rules::{ClusterTime, NodeId, rows};
use plantao_proto::admin::v1::{TodoItem, Urgency};
use plantao_proto::public::v1::protection_place::{self as place, State};
use plantao_proto::public::v1::{self, ProtectionUrgency};
use std::collections::BTreeMap;
use std::time::Duration;

/// A peer's silence that this node noticed within this time of its own start may have begun much earlier.
const STARTUP_SILENCE_WINDOW: Duration = Duration::from_secs(10);

pub(super) fn protection_response(todo: &TodoList, report: &TodoReport) -> ApiResult<v1::GetProtectionResponse> {
    let consensus = todo.requests.consensus();
    let facts = &report.facts;
    let now = consensus.cluster_time();
    let known_links = links::known_links(consensus, &consensus.status());
    let backups = BackupCopy::read_all(todo.requests.view(), now)?;
    let lines = facts.report_lines().into_iter().map(|line| v1::ProtectionLine {
        id: line.id.to_owned(),
        topic: line.topic.to_owned(),
        answer: line.answer,
        detail: line.detail,
        advice: line.advice.unwrap_or_default().to_owned(),
        ..Default::default()
    });
    Ok(v1::GetProtectionResponse {
        lines: lines.collect(),
        todo: report.items.iter().map(todo_entry_to_wire).collect(),
        stopped: report.has_work_stopped(),
        places: site_reports(todo, report, &known_links, now)?,
        links: link_pairs_to_wire(&known_links),
        backups: backups.iter().map(|one| backup_copy_to_wire(one, &backups)).collect(),
        drill: facts.drill.map(|drill| v1::ProtectionDrill {
            ended_ms: now.millis() - drill.ms_ago,
            restored: drill.has_restored,
            of_backup: drill.is_of_backup,
            recent_proof: drill.is_recent_success(),
            rto_ms: drill.rto.ms,
            rto_goal_ms: drill.rto.goal_ms,
            rpo_ms: drill.rpo.ms,
            rpo_goal_ms: drill.rpo.goal_ms,
        }),
        archived_since_ms: facts.archived_ms.map_or(0, |reach| now.millis() - reach),
        now_ms: now.millis(),
        claims: report.claims.clone(),
    })
}

fn todo_entry_to_wire(entry: &TodoEntry) -> v1::ProtectionLine {
    let urgency = match entry.wire.urgency() {
        _ if entry.wire.accepted_until_ms != 0 => ProtectionUrgency::Accepted,
        Urgency::Stopped | Urgency::Unconfirmed => ProtectionUrgency::Stopped,
        Urgency::Today | Urgency::Unspecified => ProtectionUrgency::Today,
        Urgency::Soon => ProtectionUrgency::Soon,
        Urgency::Risk => ProtectionUrgency::Risk,
        Urgency::Limit => ProtectionUrgency::Limit,
    };
    let (topic, answer) = entry.heading_and_details();
    let task = entry.kind.task;
    let TodoItem { id, code, nodes, remedy, accepted_because: detail, .. } = entry.wire.clone();
    let (button, link) = task.button.unwrap_or_default();
    v1::ProtectionLine {
        advice: if detail.is_empty() { remedy } else { String::new() },
        urgency: urgency.into(),
        title: task.title.to_owned(),
        step: task.step.to_owned(),
        button: button.to_owned(),
        link: link.to_owned(),
        topic,
        answer,
        detail,
        id,
        code,
        nodes,
    }
}

fn site_reports(
    todo: &TodoList,
    report: &TodoReport,
    known_links: &[Link],
    now: ClusterTime,
) -> ApiResult<Vec<v1::ProtectionPlace>> {
    let view = todo.requests.view();
    let consensus = todo.requests.consensus();
    let condition = todo.outages.availability();
    let status = consensus.status();
    let policy = todo.requests.leadership_policy()?;
    let topology = todo.collector.components().claims.topology(&status, known_links)?;
    let leader = status.leader.filter(|_| condition.is_confirmed);
    let has_successor = leader.is_some_and(|leader| topology.survives_loss_of(leader)) && !policy.is_paused(now);
    let outages = rows::outages(view, todo.protection.last_30_days().start)?;
    let switched_off = merge_outages(&Vec::from_iter(outages.iter().copied().filter(|one| one.was_stopped)));
    let units_off = Vec::from_iter(switched_off.iter().map(|one| one.during));
    let measured_since =
        level_reached_at(view, LEVEL_4)?.unwrap_or(now).max(last_restored_at(view)?.unwrap_or_default());
    let place = |heard: &MemberFindings| {
        let node = NodeId(heard.node);
        let leads = leader == Some(heard.node);
        let saves =
            report.claims.iter().find(|one| (one.kind.as_str(), one.node_id) == (Claim::Saves.name(), node.get()));
        let state = saves.map_or(State::Unspecified, saving_state);
        let silence =
            known_links.iter().find(|link| (link.from, link.to, link.reachable) == (status.node, node.get(), false));
        let is_seen_whole =
            |link: &&Link| link.state_age + STARTUP_SILENCE_WINDOW < todo.collector.components().started_at.elapsed();
        let since = match state {
            State::Works => None,
            State::CutOff if node.get() == status.node => condition.confirmed_at,
            _ => {
                let reported =
                    rows::incident(view, &format!("silent-{}", node.get()))?.filter(|row| row.ended.is_none());
                silence
                    .filter(is_seen_whole)
                    .map(|link| subtract_duration(now, link.state_age))
                    .or(reported.map(|row| row.since))
            }
        };
        // Nobody works at the off-site node, so the time that it spent waiting for the units does not count as its own outage.
        let is_own =
            |one: &&Outage| one.node == node && (heard.is_unit || one.was_stopped || !one.is_explained_by(&units_off));
        let (own, known_to) = outage_history(outages.iter().filter(is_own), state, since, now);
        let is_working_voter = heard.is_voter && state == State::Works;
        let mut holders = report.proof.iter().flat_map(|proof| &proof.holders);
        let holder = holders.find(|one| one.location.node == node && one.answer == proof::HolderResponseKind::Answered);
        Ok(v1::ProtectionPlace {
            node_id: node.get(),
            name: heard.name.clone(),
            off_site: !heard.is_unit,
            state: state.into(),
            since_ms: since.map_or(0, ClusterTime::millis),
            leads,
            can_take_over: has_successor && !leads && is_working_voter && !policy.is_drained(node, now),
            needed: state == State::Works && !topology.survives_loss_of(node.get()),
            outages: own,
            known_from_ms: rows::node(view, node)?.map_or(now, |row| row.joined_at).max(measured_since).millis(),
            known_to_ms: known_to,
            copy: holder.map(|one| holder_to_wire(one, now)),
        })
    };
    report.members.iter().map(place).collect()
}

fn saving_state(saves: &v1::Claim) -> State {
    let silent = [
        causes::MEMBER_SILENT.name,
        causes::MEMBER_IN_MAINTENANCE.name,
        causes::CANNOT_RUN.name,
        causes::HUB_STOOD_IN.name,
    ];
    match saves.state() {
        // The server answers, and the outage is too short for an alarm.
        v1::claim::State::Unspecified if saves.cause == causes::NO_NEWS.name => State::CutOff,
        v1::claim::State::Unspecified => State::Unspecified,
        v1::claim::State::Holds => State::Works,
        _ if silent.contains(&saves.cause.as_str()) => State::Silent,
        _ if [causes::NO_MAJORITY.name, causes::PROVISIONAL.name].contains(&saves.cause.as_str()) => State::CutOff,
        v1::claim::State::Fails => State::Unfit,
    }
}

/// Returns a node's outages, and the time up to which that list is complete. A node reports an outage only after its end, so
/// nothing is known about a missing node after its last report.
fn outage_history<'a>(
    reported: impl Iterator<Item = &'a Outage>,
    state: State,
    since: Option<ClusterTime>,
    now: ClusterTime,
) -> (Vec<place::Outage>, i64) {
    let outage = |from: ClusterTime, to: ClusterTime| place::Outage { from_ms: from.millis(), to_ms: to.millis() };
    let mut all = Vec::from_iter(reported.map(|one| outage(one.during.start, one.during.end)));
    let known_to_ms = match (state, since) {
        (State::Works, _) => now.millis(),
        (State::Silent | State::CutOff, Some(since)) => {
            all.push(outage(since, now));
            now.millis()
        }
        (_, Some(since)) => since.millis(),
        (_, None) => all.iter().map(|one| one.to_ms).max().unwrap_or(0),
    };
    (all, known_to_ms)
}

fn holder_to_wire(holder: &proof::HolderReport, now: ClusterTime) -> place::Copy {
    let unproved = u64::from(holder.challenged.saturating_sub(holder.proved));
    place::Copy {
        records_agree: holder.state_agrees,
        expected_chunks: holder.expected_chunks,
        missing_chunks: (holder.lost_chunks + holder.awaited_chunks).max(unproved),
        checked_ms: subtract_duration(now, holder.check_age.max(holder.state_check_age)).millis(),
    }
}

/// Lists the links between pairs of nodes. A link counts as working unless one of its ends reports otherwise.
fn link_pairs_to_wire(known_links: &[Link]) -> Vec<v1::ProtectionLink> {
    let mut pairs = BTreeMap::new();
    for link in known_links {
        let one_node_id = link.from.min(link.to);
        let other_node_id = link.from.max(link.to);
        let first = v1::ProtectionLink { one_node_id, other_node_id, works: true, relay_node_id: 0 };
        let pair = pairs.entry((one_node_id, other_node_id)).or_insert(first);
        pair.works &= link.reachable;
        pair.relay_node_id = link.route.relay().unwrap_or(pair.relay_node_id);
    }
    pairs.into_values().collect()
}

fn backup_copy_to_wire(one: &BackupCopy, all: &[BackupCopy]) -> v1::ProtectionBackup {
    let tried_at = one.row.checks.and_then(|checks| checks.trial_restore_at);
    v1::ProtectionBackup {
        name: one.row.name().map_or_else(|| one.display_name(all), str::to_owned),
        bucket: one.kind() == Some(CopyKind::Bucket),
        folder: matches!(one.kind(), Some(CopyKind::Folder | CopyKind::Share)),
        updated_ms: one.row.backed_up_at.millis(),
        due_ms: one.update_due_at_ms(),
        failed: one.row.failure.is_some(),
        plugged_in: one.is_plugged_in(),
        tried_ms: one.recent_trial_restore_age_ms().and(tried_at).map_or(0, ClusterTime::millis),
        missing_chunks: one.row.content.missing_chunks,
    }
}
