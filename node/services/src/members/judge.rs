//! Judges every change of members, whether an operator or the leader starts it. The rules know how many nodes will vote. Only the
//! leader knows which of them answer, and which files rely on a node.

use super::plan::{DesiredMembership, Wait, answers, has_quorum, ready};
use plantao_client_core::topology::crowded_site;
use plantao_domain::layout::{MemberChange, Standing};
use plantao_domain::planted::{Bug, planted};
use plantao_domain::{Rejection, ViewFault};
use plantao_message::{Phrase, code, text};
use plantao_node_data::images::keeping::Reliance;
use plantao_node_data::requests::Error;
use plantao_node_raft::consensus::Status;
use std::collections::BTreeSet;

/// How soon the nodes of a change are to be removed.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum Haste {
    /// Once other nodes have their files.
    #[default]
    AfterCopying,
    /// Now, unless that loses a file.
    AtOnce,
    /// Now, also if that loses files.
    AcceptingLoss,
}

/// The files that rely on the nodes that a change removes.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Files {
    pub(super) reliance: Reliance,
    pub(super) haste: Haste,
}

/// The effect of a change that is not refused.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Verdict {
    /// The nodes that vote afterwards.
    pub voters: BTreeSet<u64>,
    /// The site that then has a majority of the votes, and their number.
    pub crowded_site: Option<(String, usize)>,
    /// The change must wait until so many files are copied.
    pub(super) awaited_files: u64,
}

/// Why a change is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// The rules say no.
    #[error("{0}")]
    Rules(Rejection),
    /// Only a majority can commit anything.
    #[error("{}", text!("code-NO_QUORUM.detail", voters, answering))]
    NoQuorum {
        /// That would be left.
        voters: usize,
        answering: usize,
    },
    /// One step at a time.
    #[error("{}", Phrase("code-MEMBER_CHANGE_UNDER_WAY"))]
    UnderWay,
    /// Its vote would count against a majority.
    #[error("{}", text!("code-NEW_VOTER_SILENT.detail", node))]
    Silent { node: u64 },
    /// Somebody must lead.
    #[error("{}", text!("code-NO_SUCCESSOR.detail", node))]
    NoSuccessor {
        /// The leader.
        node: u64,
    },
    /// Only a person may give up a file.
    #[error("{}", text!("code-LOSES_FILES.detail", files))]
    LosesFiles { files: u64 },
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
    pub const fn code(&self) -> u32 {
        match self {
            Self::Rules(rejection) => rejection.code(),
            Self::NoQuorum { .. } => code::NO_QUORUM,
            Self::UnderWay => code::MEMBER_CHANGE_UNDER_WAY,
            Self::Silent { .. } => code::NEW_VOTER_SILENT,
            Self::NoSuccessor { .. } => code::NO_SUCCESSOR,
            Self::LosesFiles { .. } => code::LOSES_FILES,
            Self::Request(error) => error.code(),
        }
    }
}

/// Asks about the votes, the files and the sites after `changes`, on a leader with this status.
pub(super) fn judge(
    wanted: &DesiredMembership,
    status: &Status,
    changes: &[MemberChange],
    Files { reliance, haste }: Files,
) -> Result<Verdict, Refusal> {
    let change_of = |id: u64| changes.iter().rfind(|change| change.node.0 == id).map(|change| change.to);
    let (mut had, mut voters) = (BTreeSet::new(), BTreeSet::new());
    for (id, want) in wanted {
        had.extend((want.standing == Standing::Voter).then_some(*id));
        voters.extend((change_of(*id).unwrap_or(want.standing) == Standing::Voter).then_some(*id));
    }
    if had != voters && !has_quorum(status, &voters) {
        let answering = voters.iter().filter(|id| answers(status, **id)).count();
        return Err(Refusal::NoQuorum { voters: voters.len(), answering });
    }
    if let Some(node) = voters.difference(&had).find(|id| !answers(status, **id)) {
        return Err(Refusal::Silent { node: *node });
    }
    // The only voter promotes its successor first.
    let can_lead = |id: &u64| {
        (had.len() == 1 || status.member(*id).is_some_and(|member| member.voter)) && ready(status, *id) == Wait::Next
    };
    if had.contains(&status.node) && !voters.contains(&status.node) && !voters.iter().any(can_lead) {
        return Err(Refusal::NoSuccessor { node: status.node });
    }

    let removes = changes.iter().any(|change| change.to == Standing::Removed) && !planted(Bug::FilesNotAsked);
    let awaited_files = match haste {
        Haste::AfterCopying if removes => reliance.unsafe_files,
        Haste::AtOnce if removes && reliance.lost_files > 0 => {
            return Err(Refusal::LosesFiles { files: reliance.lost_files });
        }
        _ => 0,
    };

    let sites = voters.iter().filter_map(|id| Some(wanted.get(id)?.site.as_str()));
    let crowded = crowded_site(sites).filter(|_| !planted(Bug::SitesNotAsked));
    Ok(Verdict { crowded_site: crowded.map(|(site, votes)| (site.to_owned(), votes)), voters, awaited_files })
}
