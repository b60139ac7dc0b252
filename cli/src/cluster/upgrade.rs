//! `plantao upgrade`: shows each node's version and format level during a rolling upgrade, and finalizes the upgrade. The cluster
//! checks the preconditions. This module shows them, asks for confirmation, and sends the request to the leader.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status;
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::{ConfirmationSubject, Session};
use crate::time;
use clap::{Args, Subcommand};
use itertools::Itertools;
use plantao_client::{AdminNode, Cluster};
use plantao_json::object;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{FinalizeUpgradeRequest, GetUpgradeResponse, NodeProgram, Warning};
use plantao_text::{Phrase, Text, text};

/// Rolling upgrades.
#[derive(Debug, Subcommand)]
pub(crate) enum UpgradeCommand {
    #[command(about = "help-upgrade-status")]
    Status,
    #[command(about = "help-upgrade-finalize")]
    Finalize(FinalizeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct FinalizeArgs {
    #[arg(long, value_name = "LEVEL", value_parser = clap::value_parser!(u32).range(2..), help = "help-upgrade-finalize-to")]
    to: Option<u32>,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    reason: String,
    #[arg(long, help = "help-upgrade-finalize-dry-run")]
    dry_run: bool,
    #[arg(long, value_name = "NAME", help = "help-upgrade-finalize-confirm")]
    confirm: Option<String>,
}

pub(crate) async fn run(command: UpgradeCommand, session: &Session) -> Result<Exit> {
    match command {
        UpgradeCommand::Status => {
            let cluster = session.admin_cluster()?;
            let (upgrade, probes) = tokio::join!(fetch_upgrade_state(&cluster, session), status::poll_status(&cluster));
            let unserved =
                probes.iter().find_map(|one| status::unserved_format_level_warning(one.answer.as_ref().ok()?));
            let lang = session.out.lang;
            let (_, upgrade) = upgrade?;
            session.print_result(&report(&upgrade, unserved, lang, &|ms| session.zone.format_minute(ms, lang)))
        }
        UpgradeCommand::Finalize(args) => finalize_upgrade(args, session).await,
    }
}

/// Asks the leader. With `--stale` and no leader, it asks all nodes.
async fn fetch_upgrade_state(cluster: &Cluster, session: &Session) -> Result<(AdminNode, GetUpgradeResponse)> {
    if let Some((leader, _)) = cluster.find_leader().await {
        let answer = leader.get_upgrade().await?;
        return Ok((leader, answer));
    }
    if !session.global.stale {
        return Err(Failure::NoLeader);
    }
    let nodes = cluster.admin_nodes();
    let results = futures_util::future::join_all(nodes.iter().map(AdminNode::get_upgrade)).await;
    let results = nodes.iter().zip(results).map(|(node, answer)| answer.map(|answer| (node.clone(), answer)));
    let (answers, errors): (Vec<_>, Vec<_>) = results.partition_result();
    // The node that knows the highest format level is the most up to date.
    let newest = answers.into_iter().max_by_key(|(_, one)| (one.level, one.term));
    newest.ok_or_else(|| errors.into_iter().next().map_or(Failure::NoLeader, Failure::from))
}

/// Returns the newest format level that every node supports. `None` if a node does not answer.
fn newest_common_level(upgrade: &GetUpgradeResponse) -> Option<u32> {
    let reads = upgrade.nodes.iter().map(|node| node.answers.then_some(node.level_max));
    reads.collect::<Option<Vec<u32>>>()?.into_iter().min()
}

/// Returns the format level that an upgrade leads to: the newest that any node supports.
fn target_level(upgrade: &GetUpgradeResponse) -> u32 {
    upgrade.nodes.iter().map(|node| node.level_max).max().unwrap_or_default().max(upgrade.level)
}

fn node_upgrade_state(node: &NodeProgram, target: u32) -> Text {
    match node.level_max {
        _ if !node.answers => text!("upgrade-silent"),
        newest if newest < target => text!("upgrade-reads-up-to", level = newest),
        _ => text!("upgrade-ready"),
    }
}

fn report(
    upgrade: &GetUpgradeResponse,
    unserved: Option<&Warning>,
    lang: Lang,
    minute: &dyn Fn(i64) -> String,
) -> Report {
    let common = newest_common_level(upgrade);
    let target = target_level(upgrade);
    let is_ready = |node: &NodeProgram| node.answers && node.level_max >= target;
    let waiting = Vec::from_iter(upgrade.nodes.iter().filter(|node| !is_ready(node)).map(|node| node.name.clone()));
    let can_end = common.filter(|common| *common > upgrade.level);
    let next = if !waiting.is_empty() {
        text!("upgrade-goes-on", waiting)
    } else if let Some(to) = can_end {
        text!("upgrade-can-end", to)
    } else {
        text!("upgrade-nothing")
    };
    let mut footer = vec![lang.say(text!("upgrade-level", level = upgrade.level, common))];
    if upgrade.raised_ms != 0 {
        footer.push(format!("{}: {} · {}", lang.localize(Phrase("at")), minute(upgrade.raised_ms), upgrade.reason));
    }
    // While a node does not serve, upgrading one node at a time would stop the clinic.
    footer.push(match unserved {
        Some(fault) => format!("■ {} → {}", lang.say(fault.problem()), lang.say(fault.fix())),
        None => lang.say(next),
    });
    let value = |node: &NodeProgram| {
        object! {
            node_id: u64 = node.node_id,
            name: &str = &node.name,
            voter: bool = node.voter,
            answers: bool = node.answers,
            version: Option<&String> = node.answers.then_some(&node.version),
            level_min: Option<u32> = node.answers.then_some(node.level_min),
            level_max: Option<u32> = node.answers.then_some(node.level_max),
            ready: bool = is_ready(node),
        }
    };
    let head = object! {
        cluster_name: &str = &upgrade.cluster_name,
        level: u32 = upgrade.level,
        raised_at: Option<String> = time::rfc3339_if_set(upgrade.raised_ms),
        reason: Option<&String> = (upgrade.raised_ms != 0).then_some(&upgrade.reason),
        common_level_max: Option<u32> = common,
        can_finalize_to: Option<u32> = can_end,
        waits_for: &[String] = &waiting,
    };
    let table = Table::of(&upgrade.nodes)
        .number(Phrase("id"), |node| node.node_id.to_string())
        .left(Phrase("node"), |node| &node.name)
        .left(Phrase("role"), |node| {
            lang.localize(if node.voter { Phrase("role-voter") } else { Phrase("role-learner") })
        })
        .left(Phrase("version"), |node| or_dash(node.answers.then_some(&node.version)))
        .left(Phrase("levels"), |node| or_dash(node.answers.then(|| format!("{}–{}", node.level_min, node.level_max))))
        .left(Phrase("state"), |node| {
            Cell::new(lang.say(node_upgrade_state(node, target)), if is_ready(node) { Tone::Plain } else { Tone::Bad })
        })
        .with_footer(footer);
    Report::many("upgrade", "nodes", upgrade.nodes.iter().map(value), table).with_head(head)
}

async fn finalize_upgrade(args: FinalizeArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (node, seen) = fetch_upgrade_state(&cluster, session).await?;
    // If some node does not support this level, the dry run below names that node.
    let to = args.to.unwrap_or_else(|| {
        newest_common_level(&seen).filter(|common| *common > seen.level).unwrap_or(target_level(&seen))
    });
    let request =
        FinalizeUpgradeRequest { seen_level: seen.level, to_level: to, reason: args.reason.clone(), dry_run: false };
    if to > seen.level {
        session.note(text!("upgrade-plan", from = seen.level, to));
        session.note(text!("upgrade-no-way-back", to));
        crate::monitoring::todo::warn_who_will_need_code(session).await;
        let trial = FinalizeUpgradeRequest { dry_run: true, ..request.clone() };
        node.finalize_upgrade(trial).await.map_err(Failure::from_admin_error)?;
        if !args.dry_run {
            session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Cluster, &seen.cluster_name, &label)?;
        }
    }
    let (level, changed) = if args.dry_run || to <= seen.level {
        (seen.level, false)
    } else {
        let done = node.finalize_upgrade(request).await.map_err(Failure::from_admin_error)?;
        (done.level, done.changed)
    };
    let requested_level = (to > seen.level).then_some(to);
    session.print_result(&finalize_report(session.out.lang, seen.level, level, requested_level, changed))
}

fn finalize_report(lang: Lang, old_level: u32, level: u32, requested_level: Option<u32>, changed: bool) -> Report {
    let say = match requested_level {
        Some(_) if changed => text!("upgrade-done", level),
        Some(to) if to > level => text!("upgrade-would-do"),
        _ => text!("upgrade-already-so", level),
    };
    let item = object! {
        level_before: u32 = old_level,
        level: u32 = level,
        level_asked: u32 = requested_level.unwrap_or(level),
        changed: bool = changed,
    };
    let fields =
        vec![(Phrase("outcome"), lang.say(say).into()), (Phrase("levels"), format!("{old_level} → {level}").into())];
    Report::one("upgrade_finalize", "upgrade_finalize", item, Table::from_fields(lang, fields))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! Fixed responses: two of three nodes upgraded, all nodes upgraded, and a finalized upgrade.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, zone};

    fn node(node_id: u64, name: &str, version: &str, level_max: u32) -> NodeProgram {
        let (answers, voter) = (level_max > 0, name != "moema");
        NodeProgram { node_id, name: name.into(), voter, answers, version: version.into(), level_min: 1, level_max }
    }

    fn upgrade_response(nodes: Vec<NodeProgram>) -> GetUpgradeResponse {
        let cluster_name = "estetica-sul".into();
        GetUpgradeResponse { cluster_name, node_id: 1, leader_id: 1, term: 18, level: 1, nodes, ..Default::default() }
    }

    fn sample_report(lang: Lang, upgrade: &GetUpgradeResponse) -> Report {
        report(upgrade, None, lang, &|ms| zone().format_minute(ms, lang))
    }

    pub(crate) fn upgrade_in_progress_report(lang: Lang) -> Report {
        let nodes = vec![
            node(1, "centro", "0.1.0", 1),
            node(2, "jardins", "0.2.0\u{1b}[2J", 2),
            node(3, "cofre", "0.2.0", 2),
            node(4, "moema", "", 0),
        ];
        sample_report(lang, &upgrade_response(nodes))
    }

    pub(crate) fn finalizable_report(lang: Lang) -> Report {
        let nodes = vec![node(1, "centro", "0.2.0", 2), node(2, "jardins", "0.2.0", 2), node(3, "cofre", "0.2.0", 2)];
        sample_report(lang, &upgrade_response(nodes))
    }

    pub(crate) fn upgrade_finished_report(lang: Lang) -> Report {
        let nodes = vec![node(1, "centro", "0.2.0", 2), node(2, "jardins", "0.2.0", 2), node(3, "cofre", "0.2.0", 2)];
        let reason = "todos na 0.2.0".into();
        sample_report(
            lang,
            &GetUpgradeResponse { level: 2, raised_ms: SAMPLE_TIME_MS, reason, ..upgrade_response(nodes) },
        )
    }

    pub(crate) fn finalized_report(lang: Lang) -> Report {
        finalize_report(lang, 1, 2, Some(2), crate::session::idempotence::CHANGED)
    }

    #[test]
    fn one_silent_or_outdated_node_blocks_the_next_format_level() {
        let mut all = upgrade_response(vec![node(1, "centro", "0.2.0", 2), node(2, "jardins", "0.2.0", 3)]);
        assert_eq!((newest_common_level(&all), target_level(&all)), (Some(2), 3));
        all.nodes.push(node(3, "cofre", "", 0));
        assert_eq!((newest_common_level(&all), node_upgrade_state(&all.nodes[2], 2)), (None, text!("upgrade-silent")));
        assert_eq!(node_upgrade_state(&all.nodes[0], 3), text!("upgrade-reads-up-to", level = 2));
    }
}
