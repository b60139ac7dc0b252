//! Whether the clinic, or one node, can work.

use super::{BEHIND_ENTRIES, Node, Status};
use plantao_proto::admin::v1::{GetStatusResponse, Member, Warning};
use plantao_text::warnings::{DISKS_STOP_WRITES, LEVEL_NOT_SERVED, WRITES_STALL};

/// The warning of a node that does not serve the format level of its data.
pub(crate) fn unserved(own: &GetStatusResponse) -> Option<&Warning> {
    own.warnings.iter().find(|warning| warning.code == LEVEL_NOT_SERVED.code)
}

impl Status {
    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.nodes.iter().map(|node| &node.member)
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.lead.pause.is_some()
    }

    /// Whether a node answers, keeps up with a leader, and has the root key if it is a unit.
    pub(crate) fn is_working(&self, id: u64) -> bool {
        self.node(id).is_some_and(|node| {
            let is_ready =
                node.own.as_ref().is_some_and(|own| own.leader_id != 0 && (own.unsealed || !node.member.keyed));
            is_ready
                && !node.member.disk_fails
                && !self.is_stranded(node)
                && node.lag.is_some_and(|lag| lag <= BEHIND_ENTRIES)
        })
    }

    /// Whether a node works and counts as a spare, so that another one may be switched off.
    pub(crate) fn can_rely_on(&self, id: u64) -> bool {
        self.is_working(id) && self.node(id).is_some_and(|node| !node.member.lacks_evidence)
    }

    /// Whether no node can write patient data, even if there is a leader.
    pub(super) fn has_stopped(&self) -> bool {
        let opens = |node: &Node| {
            node.member.keyed
                && node.alive
                && node.own.as_ref().is_none_or(|own| own.unsealed && unserved(own).is_none())
        };
        self.writes_stop() || !self.nodes.iter().any(opens)
    }

    pub(super) fn writes_stop(&self) -> bool {
        let mut warnings = self.nodes.iter().filter_map(|node| node.own.as_ref()).flat_map(|own| &own.warnings);
        warnings.any(|warning| [DISKS_STOP_WRITES.code, WRITES_STALL.code].contains(&warning.code))
    }

    /// Whether an operator has accepted the risk with this id.
    pub(super) fn accepts(&self, risk: &String) -> bool {
        self.nodes.iter().filter_map(|node| node.own.as_ref()).any(|own| own.accepted_risks.contains(risk))
    }
}
