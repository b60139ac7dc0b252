//! Small facts that a node or an operator posts for all nodes. Each is stored as the title of an ended incident.

use crate::pipeline::{Requests, Result, propose_as_node};
use plantao_messages::todo::CA_DRIVE;
use plantao_net::identity::Identity;
use plantao_net::time::signed_millis;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::ops::backup::last_restored_at;
use plantao_node_rules::ops::notices::{NoticeIncident, QueueNotice};
use plantao_node_rules::ops::todo::{todo_done_at, todo_resolutions};
use plantao_node_rules::{ActorId, ClusterTime, Command, NodeId, View, rows};
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Clone, Copy)]
pub enum ReplicatedFactTopic {
    /// The node's `outbox.accept_for`, in milliseconds.
    OutboxTimeLimit(NodeId),
    /// The fingerprint of the key with which the node asks whether it was removed.
    FarewellKey(NodeId),
    /// The same fingerprint, once the removed node has confirmed that it has locked itself.
    LockConfirmed(NodeId),
    /// The address of the node's web app, then a space and the former address.
    WebAppAddress(NodeId),
    /// Set if a thief could take the node's router along.
    PortableRouter(NodeId),
    /// The checksum of the inventory on the printed runbooks.
    PrintedRunbooks,
    /// The address of the router or of a server, from which this person has signed in without a code.
    RouterUser(ActorId),
}

impl ReplicatedFactTopic {
    /// The tilde sorts behind all real incidents, whose list is bounded.
    fn row_topic(self) -> String {
        match self {
            Self::OutboxTimeLimit(node) => format!("~term-{node}"),
            Self::FarewellKey(node) => format!("~farewell-{node}"),
            Self::LockConfirmed(node) => format!("~closed-{node}"),
            Self::WebAppAddress(node) => format!("~page-{node}"),
            Self::PortableRouter(node) => format!("~router-{node}"),
            Self::PrintedRunbooks => "~printed".to_owned(),
            Self::RouterUser(person) => format!("~user-{person}"),
        }
    }

    /// Returns the fact and the time of its last change.
    pub fn read(self, view: &dyn View) -> ViewResult<Option<(String, ClusterTime)>> {
        let row = rows::incident(view, &self.row_topic())?;
        Ok(row.filter(|row| !row.title.is_empty()).map(|row| (row.title, row.since)))
    }

    /// Writes the fact if it has changed. An empty text withdraws the fact.
    pub async fn post(self, title: String, requests: &Requests, identity: &Identity) -> Result {
        let topic = self.row_topic();
        let now = requests.consensus().cluster_time();
        let stored = rows::incident(requests.view(), &topic)?;
        if stored.as_ref().map_or("", |stored| &stored.title) == title {
            return Ok(());
        }
        let incident = NoticeIncident { topic, title, since: now, ended: Some(now), is_relapse: false };
        let command = Command::QueueNotice(QueueNotice { seen: stored, incident, notice: None });
        propose_as_node(requests, identity, command).await?.confirmed_version()?;
        requests.catch_up().await.map(drop)
    }
}

/// Whether an operator has marked this step as done since `at`. A restore makes a new CA drive.
pub fn is_step_done_since(view: &dyn View, step: &str, at: ClusterTime) -> ViewResult<bool> {
    Ok(todo_done_at(view, step)?.max(last_restored_at(view)?.filter(|_| step == CA_DRIVE)) >= Some(at))
}

/// Returns the ids of the accepted risks. Returns none on a read error, because unreadable rows stop the node.
pub fn accepted_risk_ids(requests: &Requests) -> BTreeSet<String> {
    let all = todo_resolutions(requests.view()).unwrap_or_default();
    let now = requests.consensus().cluster_time();
    all.into_iter().filter(|remark| remark.acceptance(now).is_some()).map(|remark| remark.id).collect()
}

pub fn subtract_duration(time: ClusterTime, by: Duration) -> ClusterTime {
    ClusterTime::saturating_from_millis(time.millis().saturating_sub(signed_millis(by)))
}
