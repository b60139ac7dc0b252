//! Finishes an upgrade. It asks which formats each node's program reads and writes, and raises the cluster's format level once
//! all of them read the new one (docs/decisions/storage.md).
//!
//! ```text
//! rows: who is a member, or is to be one ─► Hello to each ─► every one reads it? ─► RaiseLevel with what was found ─► rules
//! ```
//! The node asks again for each request, because a program may have been replaced a minute ago. When the entry is
//! applied, the rules compare the answers with the rows once more, so that a node that joined meanwhile is not
//! overlooked.
//!
//! Only an operator raises the level past [`LEVEL_SERVED`]. Nodes raise it that far themselves, as they serve no lower level.

use crate::members::peer_address;
use crate::signals::finding::{Finding, kinds};
use plantao_node_clinic::pipeline::{Consistency, Error, Requests};
use plantao_node_raft::consensus::{Consensus, LocalIdentity, NodeVersion, fetch_versions};
use plantao_node_raft::transport::PeerChannels;
use plantao_node_rules::cluster::NodeRow;
use plantao_node_rules::layout::DesiredRole;
use plantao_node_rules::ops::upgrade::{self, LEVEL_SERVED, LevelRow, NodeLevelSupport, RaiseLevel};
use plantao_node_rules::{Actor, Command, NodeId, Outcome, Rejection, Role, layout, rows};
use plantao_node_store::storage::metadata::level::{LEVEL_FIRST, PROGRAM_VERSION};
use plantao_proto::refusal::refusal_with_help;
use plantao_text::{code, text};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::{Code, Status};

/// The pause between two polls of the members, while the level is not served.
const ASK_EVERY: Duration = Duration::from_millis(500);
/// Nodes that start together need this long to respond and to elect a leader. A node that waits longer logs why.
const SILENT_WAIT_MAX: Duration = Duration::from_secs(10);
/// The reason that is stored when the nodes raise the level themselves.
const OWN_REASON: &str = "formato mínimo desta versão";

/// One node and the program version that it runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeProgram {
    pub node: NodeId,
    pub name: String,
    /// Whether the node is a voter, or is to become one.
    pub voter: bool,
    /// The node's program, or `None` if the node did not respond.
    pub program: Option<NodeVersion>,
}

/// The cluster's format level, and the program of each node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UpgradeStatus {
    /// The format level in which the log and the rows are written.
    pub level: u32,
    /// The record of who raised the format to this level.
    pub raised: Option<LevelRow>,
    /// Every node that was not removed, ordered by id.
    pub nodes: Vec<NodeProgram>,
}

/// The reason why the format level is not raised.
#[derive(Debug, thiserror::Error)]
pub enum UpgradeRefusal {
    /// The rules reject the upgrade.
    #[error("{0}")]
    Rules(Rejection),
    /// A node does not respond, so its program version is unknown.
    #[error("{}", text!("code-VERSION_UNKNOWN.detail", name, node))]
    Silent { node: NodeId, name: String },
    /// A node's program is too old, and would stop at the first entry of the new level.
    #[error("{}", text!("code-NODE_TOO_OLD.detail", name, node, version, newest, to))]
    TooOld {
        node: NodeId,
        name: String,
        /// The version of that node's program.
        version: String,
        /// The newest level that the program reads.
        newest: u32,
        /// The requested level.
        to: u32,
    },
    /// The request failed, or its outcome is unknown.
    #[error(transparent)]
    Request(#[from] Error),
}

impl UpgradeRefusal {
    /// Returns the number in the error code `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Rules(rejection) => rejection.code(),
            Self::Silent { .. } => code::VERSION_UNKNOWN,
            Self::TooOld { .. } => code::NODE_TOO_OLD,
            Self::Request(error) => error.code(),
        }
    }
}

/// Reports and raises the format level. Cheap to clone.
#[derive(Clone)]
pub struct Upgrades {
    requests: Requests,
    local_identity: LocalIdentity,
    channels: PeerChannels,
}

impl Upgrades {
    pub fn new(requests: Requests, local_identity: LocalIdentity, channels: PeerChannels) -> Self {
        Self { requests, local_identity, channels }
    }

    /// Asks every node in this node's rows which program it runs.
    ///
    /// # Errors
    /// The state cannot be read.
    pub async fn survey_node_programs(&self) -> Result<UpgradeStatus, Error> {
        let view = &**self.requests.state();
        let newest = self.requests.consensus().levels().newest_level();
        let standings = layout::effective_roles(view)?;
        let here = |node: &NodeId| standings.get(node).is_some_and(|standing| *standing != DesiredRole::Removed);
        let nodes: Vec<_> = self.requests.all_nodes()?.into_iter().filter(|(node, _)| here(node)).collect();
        let raised = rows::level(view)?;
        let seen = self.requests.consensus().status();
        let address = |(node, row): &(NodeId, NodeRow)| (node.get(), peer_address(&seen, *node, &row.description));
        let addresses = nodes.iter().map(address).collect();
        let mut versions = fetch_versions(addresses, self.local_identity, newest, &self.channels).await;
        let own = NodeVersion {
            version: PROGRAM_VERSION.to_owned(),
            oldest_level: LEVEL_FIRST,
            newest_level: newest,
            applied_index: self.requests.consensus().applied_progress().index,
            suspended: self.requests.consensus().rollback_detector().suspension().is_some(),
        };
        versions.insert(self.local_identity.node, own);
        let nodes = nodes.into_iter().map(|(node, row)| NodeProgram {
            node,
            name: row.description.name,
            voter: standings.get(&node) == Some(&DesiredRole::Voter),
            program: versions.remove(&node.get()),
        });
        let level = raised.as_ref().map_or(upgrade::LEVEL_FIRST, |row| row.level);
        Ok(UpgradeStatus { level, raised, nodes: nodes.collect() })
    }

    /// Raises the level from `seen` to `to`. In a dry run, only checks whether that would succeed.
    ///
    /// # Errors
    /// See [`UpgradeRefusal`]. Only after [`Error::Unknown`] may the level have been raised.
    pub async fn raise_format_level(
        &self,
        actor: Actor,
        seen: u32,
        to: u32,
        reason: String,
        is_dry_run: bool,
    ) -> Result<(u32, bool), UpgradeRefusal> {
        self.requests.wait_for_consistency(Consistency::Linearizable).await?;
        let status = self.survey_node_programs().await?;
        if to <= status.level {
            return Ok((status.level, false));
        }
        if seen != status.level {
            return Err(UpgradeRefusal::Rules(Rejection::StaleVersion { current: status.level }));
        }
        let mut programs = Vec::new();
        for NodeProgram { node, name, program, .. } in status.nodes {
            let Some(NodeVersion { version, newest_level: newest, .. }) = program else {
                return Err(UpgradeRefusal::Silent { node, name });
            };
            if newest < to {
                return Err(UpgradeRefusal::TooOld { node, name, version, newest, to });
            }
            programs.push(NodeLevelSupport { node, newest });
        }
        if is_dry_run {
            return Ok((status.level, false));
        }
        let command = Command::RaiseLevel(RaiseLevel { seen, to, programs, reason });
        match self.requests.propose_once(actor, command).await?.outcome {
            Outcome::Confirmed { version, changed, .. } => Ok((version, changed)),
            Outcome::Rejected(rejection) => Err(UpgradeRefusal::Rules(rejection)),
            Outcome::ConfirmedWithConflict { .. } | Outcome::Batch(_) => Err(Error::Unknown.into()),
        }
    }

    /// Runs for as long as the node does. The leader raises a level that is not served as soon as every member answers
    /// and runs this version. Until then the data stays as the former version left it, so the operator can go back.
    pub async fn raise_to_minimum_level(self, node: Actor) {
        let consensus = self.requests.consensus();
        let started_at = Instant::now();
        let mut logged = None;
        while !consensus.levels().is_level_served() {
            let finding = unsupported_format_finding(consensus);
            if let (Some(finding), Ok(status)) = (finding, self.survey_node_programs().await) {
                let is_ready =
                    |one: &&NodeProgram| one.program.as_ref().is_some_and(|it| it.version == PROGRAM_VERSION);
                let waits_for: Vec<_> = status.nodes.iter().filter(|one| !is_ready(one)).map(|one| &one.name).collect();
                if waits_for.is_empty() && consensus.is_leader() {
                    let is_dry_run = false;
                    let actor = as_operator(node);
                    // A failure leaves the level as it is, and the next round asks again.
                    let _ =
                        self.raise_format_level(actor, status.level, LEVEL_SERVED, OWN_REASON.into(), is_dry_run).await;
                } else if started_at.elapsed() > SILENT_WAIT_MAX {
                    let waits_for = format!("{waits_for:?}");
                    if logged.replace(waits_for.clone()).as_ref() != Some(&waits_for) {
                        let [problem, remedy] = finding.sentences().map(|text| text.english());
                        tracing::error!(code = finding.kind.code, waits_for, remedy, "{problem}");
                    }
                }
            }
            sleep(ASK_EVERY).await;
        }
        std::future::pending().await
    }
}

/// The rules let only an operator raise the level. The audit trail still names the node that did.
fn as_operator(node: Actor) -> Actor {
    Actor { role: Role::Operator, ..node }
}

/// Returns the command with which `node`, the only member of a restored cluster, raises `level` to a served level, if needed.
pub fn raise_command_for_restore(actor: Actor, node: NodeId, level: u32) -> Option<(Actor, Command)> {
    let to = LEVEL_SERVED;
    let programs = vec![NodeLevelSupport { node, newest: LEVEL_SERVED }];
    let raise = RaiseLevel { seen: level, to, programs, reason: OWN_REASON.into() };
    (level < to).then(|| (as_operator(actor), Command::RaiseLevel(raise)))
}

kinds! {
    LEVEL_NOT_SERVED(level): Fault(Stopped) => {
        code: code::LEVEL_NOT_SERVED, claim: Some(Saves), mail: NotSent, task: tasks::CANNOT_DECRYPT,
    };
}

/// Returns a finding if this node's data has a level that it does not serve. A new member has no data yet, and gets none.
pub(crate) fn unsupported_format_finding(consensus: &Consensus) -> Option<Finding> {
    let levels = consensus.levels();
    (!levels.is_level_served() && consensus.applied_progress().index > 0)
        .then(|| LEVEL_NOT_SERVED.with([&levels.reached_level()]))
}

/// Returns the finding about an unserved level as a status that refuses a call. The caller may try another node.
pub fn unsupported_format_status(consensus: &Consensus) -> Option<Status> {
    let finding = unsupported_format_finding(consensus)?.to_wire();
    Some(refusal_with_help(Code::Unavailable, finding.problem(), finding.code, finding.fix()))
}
