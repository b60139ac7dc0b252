//! Decides from a status whether the clinic, or one node, can work.

use super::ClusterStatus;
use plantao_proto::admin::v1::{GetStatusResponse, Member, Urgency, Warning};
use plantao_text::code;

/// A command that waits for a new or restarted node goes on once the node lacks no more entries than a working follower may at
/// any moment. A node that lacks more is not yet called behind: only the leader's finding says that.
pub(crate) const CAUGHT_UP_ENTRIES: u64 = 200;

/// The warning of a node that does not serve the format level of its data.
pub(crate) fn unserved_format_level_warning(own: &GetStatusResponse) -> Option<&Warning> {
    own.warnings.iter().find(|warning| warning.code == code::LEVEL_NOT_SERVED)
}

impl ClusterStatus {
    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.nodes.iter().map(|node| &node.member)
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.leadership.pause.is_some()
    }

    pub(crate) fn member_in_maintenance(&self) -> Option<&Member> {
        self.node(self.leadership.maintained_node_id).map(|node| &node.member)
    }

    /// Whether a node answers, keeps up with a leader, and has the root key if it is a unit.
    pub(crate) fn is_node_working(&self, id: u64) -> bool {
        self.node(id).is_some_and(|node| {
            let is_ready =
                node.own_status.as_ref().is_some_and(|own| own.leader_id != 0 && (own.unsealed || !node.member.keyed));
            is_ready
                && !node.member.disk_fails
                && !self.lacks_leader_contact(node)
                && node.lag.is_some_and(|lag| lag <= CAUGHT_UP_ENTRIES)
        })
    }

    /// Whether a node works and counts as a spare, so that another one may be switched off.
    pub(crate) fn counts_as_spare(&self, id: u64) -> bool {
        self.is_node_working(id) && self.node(id).is_some_and(|node| !node.member.lacks_evidence)
    }

    /// Whether the clinic or one of its units cannot work, even if there is a leader.
    pub(super) fn is_work_stopped(&self) -> bool {
        self.faults.iter().any(|fault| fault.urgency() == Urgency::Stopped)
    }

    pub(super) fn are_writes_stopped(&self) -> bool {
        self.faults.iter().any(|fault| [code::DISKS_FULL, code::WRITES_STALL].contains(&fault.code))
    }

    pub(super) fn is_node_behind(&self, id: u64) -> bool {
        self.faults.iter().any(|fault| (fault.code, fault.node_id) == (code::MEMBER_BEHIND, id))
    }
}
