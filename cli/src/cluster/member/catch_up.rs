//! The end of `member add`: waits until the new node has caught up, and chooses the voters. A repeated command does the same.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::{CAUGHT_UP_ENTRIES, ClusterStatus};
use crate::output::{Report, Table};
use crate::session::members::{is_reachable, leader_and_members};
use crate::session::{Session, context};
use plantao_client::AdminNode;
use plantao_json::object;
use plantao_proto::admin::v1::{self, GetMembersResponse, NodeStanding, Standing};
use plantao_text::text;
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(300);
const PROGRESS_EVERY: Duration = Duration::from_secs(5);
/// After the confirmation, the new server may be silent for this long.
const SILENCE_MAX: Duration = Duration::from_secs(120);
/// A unit fetches the root key within a second of joining, and stretching a passphrase for its slot takes some more.
const KEY_TIME_MAX: Duration = Duration::from_secs(30);
/// A node that has caught up lacks only entries that are younger than this, which leaves time for a slow link.
const CAUGHT_UP_AGE_MS: u64 = 5_000;

/// The leader, and its list of members.
type LeaderView = (AdminNode, GetMembersResponse);

/// Returns the newest node of this name that was not removed.
pub(super) fn find_member_by_name<'a>(members: &'a GetMembersResponse, name: &str) -> Option<&'a NodeStanding> {
    members.nodes.iter().rfind(|node| node.standing() != Standing::Removed && node.name == name)
}

/// Finishes `member add` for a node that has joined earlier.
pub(super) async fn resume_member_add(node: &NodeStanding, session: &Session) -> Result<Exit> {
    let name = node.name.as_str();
    let leading = wait_for_existing_member(node, session).await?;
    // A learner that an operator or the leader has demoted stays one.
    let is_eligible = |learner: &NodeStanding| learner.decided_ms == 0;
    let (members, has_promoted) = promote_needed_voters(node.node_id, name, leading, is_eligible, session).await?;
    session.note(text!("install-is-member", name, node = node.node_id));
    session.report_change(report(node.node_id, &members), has_promoted)?;
    wait_for_root_key(|unit| unit == name, session).await
}

/// Promotes `eligible` learners until the cluster has the right number of voters. Also returns whether it promoted any.
pub(super) async fn promote_needed_voters(
    id: u64,
    name: &str,
    (leader, members): LeaderView,
    eligible: fn(&NodeStanding) -> bool,
    session: &Session,
) -> Result<(GetMembersResponse, bool)> {
    let lacking = voter_count_for(current_members(&members).count()).saturating_sub(planned_voter_count(&members));
    let is_ready =
        |node: &&NodeStanding| node.standing() == Standing::Learner && is_reachable(&members, node) && eligible(node);
    let promote = |node: &NodeStanding| v1::MemberChange { node_id: node.node_id, to: Standing::Voter.into() };
    let changes: Vec<_> = current_members(&members).filter(is_ready).take(lacking).map(promote).collect();
    if changes.is_empty() {
        return Ok((members, false));
    }
    let request = v1::ChangeMembersRequest { changes, reason: format!("member add {name}"), ..Default::default() };
    super::change::send_to_leader(&session.admin_cluster()?, leader, request).await?;
    wait_until_caught_up(id, name, session).await.map(|(_, members)| (members, true))
}

/// Waits until a new node has caught up, and returns the leader with its list of members.
pub(super) async fn wait_until_caught_up(id: u64, name: &str, session: &Session) -> Result<LeaderView> {
    let silent = || Failure::MembersUnderWay { why: text!("cli-new-server-not-answer", node = id).to_string() };
    poll_until_caught_up(id, name, SILENCE_MAX, session).await?.ok_or_else(silent)
}

/// Waits for a node that has joined earlier. One that stays silent may have lost its disk, so it is no success.
pub(super) async fn wait_for_existing_member(node: &NodeStanding, session: &Session) -> Result<LeaderView> {
    let name = node.name.as_str();
    poll_until_caught_up(node.node_id, name, session.timeout(), session).await?.ok_or_else(|| {
        Failure::ExistsWithOtherValues {
            why: text!("install-member-is-silent", name, node = node.node_id).to_string(),
            remedy: text!("cli-node-name", name).to_string(),
        }
    })
}

/// Copying may take hours, so the wait ends with `None` only once the leader has missed the node for `silence_max`.
async fn poll_until_caught_up(
    id: u64,
    name: &str,
    silence_max: Duration,
    session: &Session,
) -> Result<Option<LeaderView>> {
    let mut heard_at = Instant::now();
    let mut reported_at = Instant::now();
    loop {
        sleep(POLL_INTERVAL).await;
        context::sync_context_with_members(&session.global).await;
        let (leader, members) = match leader_and_members(&session.admin_cluster()?).await {
            Ok(answer) => answer,
            Err(_) if heard_at.elapsed() < SILENCE_MAX => continue,
            Err(failure) => return Err(failure),
        };
        let node = current_members(&members).find(|node| node.node_id == id && is_reachable(&members, node));
        let lag = node.and_then(|node| node.lag_entries);
        let is_busy = members.steps.iter().any(|step| step.node_id == id || step.state() == v1::StepState::Next);
        if node.is_some_and(has_caught_up) && !is_busy {
            context::sync_context_with_members(&session.global).await;
            return Ok(Some((leader, members)));
        }
        if node.is_some() {
            heard_at = Instant::now();
        } else if heard_at.elapsed() >= silence_max {
            return Ok(None);
        }
        if reported_at.elapsed() >= PROGRESS_EVERY {
            reported_at = Instant::now();
            session.note(match lag {
                None => text!("install-waiting-for-start", name),
                Some(entries) => text!("install-catching-up", name, entries),
            });
        }
    }
}

/// Checks the age of the missing entries as well as their number, because a few entries can hold a whole import.
fn has_caught_up(node: &NodeStanding) -> bool {
    let is_recent = node.lag_ms.is_some_and(|age| age <= CAUGHT_UP_AGE_MS);
    node.lag_entries.is_some_and(|lag| lag == 0 || (lag <= CAUGHT_UP_ENTRIES && is_recent))
}

/// Says what the cluster has now, and which step comes next.
pub(super) async fn print_next_steps(name: &str, members: &GetMembersResponse, session: &Session) -> Result<()> {
    let all = current_members(members).count();
    let voters = current_members(members).filter(|node| node.voter).count();
    session.note(text!("install-caught-up", name, machines = all, voters));
    if voters < 3 {
        session.note(text!("install-none-may-fail"));
    }
    let units = current_members(members).filter(|node| node.keyed).count();
    let cluster = session.admin_cluster()?;
    let is_gateway_closed =
        async || cluster.find_leader().await.is_some_and(|(_, own)| own.door.is_some_and(|gateway| !gateway.open));
    if units >= 2 && all > units && is_gateway_closed().await {
        session.note(text!("gateway-suggestion"));
    }
    Ok(())
}

/// Describes a node for a program. A person has read the same in sentences.
pub(super) fn report(id: u64, members: &GetMembersResponse) -> Report {
    let node = members.nodes.iter().find(|node| node.node_id == id).cloned().unwrap_or_default();
    let item = object! {
        node_id: u64 = id,
        name: &str = &node.name,
        voter: bool = node.voter,
        answers: bool = is_reachable(members, &node),
    };
    Report::one("new_member", "new_member", item, Table::default())
}

/// Waits until the reachable units that `meant` selects have the root key. A unit cannot work without that key.
pub(super) async fn wait_for_root_key(is_selected: impl Fn(&str) -> bool, session: &Session) -> Result<Exit> {
    let began = Instant::now();
    loop {
        let sealed = ClusterStatus::poll(&session.admin_cluster()?).await.map(|status| status.sealed_unit_names());
        let sealed = Vec::from_iter(sealed.into_iter().flatten().filter(|name| is_selected(name)));
        if sealed.is_empty() {
            return Ok(Exit::Done);
        }
        if began.elapsed() >= KEY_TIME_MAX {
            session.warn(text!("member-still-sealed", names = sealed.join(", ")));
            return Ok(Exit::GoalNotMet);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Whether the next node that joins gets a vote.
pub(super) fn next_node_gets_vote(members: &GetMembersResponse) -> bool {
    planned_voter_count(members) < voter_count_for(current_members(members).count() + 1)
}

/// Whether a node that joins with a token of `token create` gets a vote. That command promotes no learner afterwards, so the
/// fifth server would be a fourth voter.
pub(crate) fn token_gets_vote(members: &GetMembersResponse) -> bool {
    next_node_gets_vote(members) && planned_voter_count(members) != 3
}

/// A fourth or sixth voter would tolerate no further failure, and more than five slow every write.
const fn voter_count_for(servers: usize) -> usize {
    match servers {
        0..=2 => servers,
        3 | 4 => 3,
        _ => 5,
    }
}

pub(super) fn current_members(members: &GetMembersResponse) -> impl Iterator<Item = &NodeStanding> {
    members.nodes.iter().filter(|node| !matches!(node.standing(), Standing::Leaving | Standing::Removed))
}

fn planned_voter_count(members: &GetMembersResponse) -> usize {
    current_members(members).filter(|node| node.standing() == Standing::Voter).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_never_makes_a_fourth_or_sixth_voter() {
        let gets_vote = |(voters, learners): (usize, usize)| {
            let nodes = |standing: Standing, count: usize| {
                vec![NodeStanding { standing: standing.into(), ..NodeStanding::default() }; count]
            };
            let nodes = [nodes(Standing::Voter, voters), nodes(Standing::Learner, learners)].concat();
            token_gets_vote(&GetMembersResponse { nodes, ..GetMembersResponse::default() })
        };
        assert_eq!([(1, 0), (2, 0), (4, 0)].map(gets_vote), [true; 3]);
        assert_eq!([(3, 0), (3, 1), (5, 0)].map(gets_vote), [false; 3]);
    }
}
