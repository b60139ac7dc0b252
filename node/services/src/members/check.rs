//! Decides whether a membership change is safe now. The domain rules know how many nodes will vote, and the leader
//! knows which of them answer.

use super::plan::{Plan, Wait, answers, has_quorum, ready};
use plantao_domain::layout::{self, MemberChange, Preview, Standing, Standings};
use plantao_domain::{Rejection, View, ViewFault};
use plantao_node_data::requests::Error;
use plantao_node_raft::consensus::Status;
use std::collections::BTreeSet;

/// The expected effect of a change on the quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Forecast {
    /// The layout's version before.
    pub version: u32,
    /// Nodes that vote afterwards.
    pub voters: usize,
    /// Those of them that answer now.
    pub answering: usize,
    /// How many of those that answer may be lost then.
    pub may_lose: usize,
}

/// Why a change is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// The rules say no.
    #[error("{0}")]
    Rules(Rejection),
    /// Only a majority can commit anything.
    #[error("of the {voters} remaining voters, only {answering} answer")]
    NoQuorum {
        /// That would be left.
        voters: usize,
        answering: usize,
    },
    /// One step at a time.
    #[error("another membership change is still under way")]
    UnderWay,
    /// Its vote would count against a majority.
    #[error("node {node} does not answer, so it cannot become a voter")]
    Silent { node: u64 },
    /// Somebody must lead.
    #[error("node {node} is the leader, and no remaining voter can take over now")]
    NoSuccessor {
        /// The leader.
        node: u64,
    },
    /// Nothing was looked at.
    #[error(transparent)]
    Request(#[from] Error),
}

impl From<ViewFault> for Refusal {
    fn from(fault: ViewFault) -> Self {
        Self::Request(fault.into())
    }
}

impl Refusal {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u16 {
        match self {
            Self::Rules(rejection) => rejection.code(),
            Self::NoQuorum { .. } => 2621,
            Self::UnderWay => 2622,
            Self::Silent { .. } => 2623,
            Self::NoSuccessor { .. } => 2624,
            Self::Request(error) => error.code(),
        }
    }

    /// What to do.
    pub const fn help(&self) -> &'static str {
        match self {
            Self::Rules(rejection) => rejection.help(),
            Self::NoQuorum { .. } => "restart the unresponsive voters, or demote them first",
            Self::UnderWay => "wait until it is done: `plantao member diff` shows its steps",
            Self::Silent { .. } => "start that node, or check the link to it, and try again",
            Self::NoSuccessor { .. } => "wait until another voter has caught up, and try again",
            Self::Request(error) => error.help(),
        }
    }
}

fn voters(standings: &Standings) -> BTreeSet<u64> {
    standings.iter().filter(|(_, standing)| **standing == Standing::Voter).map(|(node, _)| node.0).collect()
}

/// What these changes come to on a leader with this status, or why they are refused.
pub(super) fn forecast(
    view: &dyn View,
    status: &Status,
    plan: &Plan,
    changes: &[MemberChange],
    version: u32,
    allow_fewer_voters: bool,
    is_unfit: impl Fn(u64) -> bool,
) -> Result<Forecast, Refusal> {
    if !status.leads() {
        return Err(Error::Unavailable { why: "this node does not lead" }.into());
    }
    let Preview { layout, before, after } =
        layout::preview(view, changes, version, allow_fewer_voters)?.map_err(Refusal::Rules)?;
    let (had, left) = (voters(&before), voters(&after));
    let answering = left.iter().filter(|id| answers(status, **id)).count();
    let is_so = before == after;
    if !is_so && (status.changing || plan.next.is_some()) {
        return Err(Refusal::UnderWay);
    }
    if had != left && !has_quorum(status, &left) {
        return Err(Refusal::NoQuorum { voters: left.len(), answering });
    }
    if let Some(node) = left.difference(&had).find(|id| !answers(status, **id)) {
        return Err(Refusal::Silent { node: *node });
    }
    let goes = had.contains(&status.node) && !left.contains(&status.node);
    let stays = |id: &u64| status.member(*id).is_some_and(|member| member.voter) && ready(status, *id) == Wait::Next;
    if goes && !left.iter().any(stays) {
        return Err(Refusal::NoSuccessor { node: status.node });
    }
    let fit = left.iter().filter(|id| answers(status, **id) && !is_unfit(**id)).count();
    let may_lose = fit.saturating_sub(left.len() / 2 + 1);
    Ok(Forecast { version: layout.version, voters: left.len(), answering, may_lose })
}
