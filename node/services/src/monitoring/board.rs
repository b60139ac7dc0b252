//! Small facts that a node or an operator posts for all nodes. A node's fact is the title of an incident that has ended.

use plantao_client_core::identity::Identity;
use plantao_domain::archive::restored_at;
use plantao_domain::notices::{Incident, QueueNotice};
use plantao_domain::todo::{done_at, remarks};
use plantao_domain::{ActorId, ClusterTime, Command, NodeId, View, ViewFault, rows};
use plantao_node_data::requests::{Error, Requests, propose_as_node};
use plantao_text::todo::STICK;
use std::collections::BTreeSet;

#[derive(Clone, Copy)]
pub(crate) enum Fact {
    /// The node's `outbox.accept_for`, in milliseconds.
    Term(NodeId),
    /// The fingerprint of the key with which the node asks whether it was removed.
    FarewellKey(NodeId),
    /// The same fingerprint, once the removed node has confirmed that it has locked itself.
    Closed(NodeId),
    /// The address of the node's web app, then a space and the former address.
    Page(NodeId),
    /// Set if a thief could take the node's router along.
    PortableRouter(NodeId),
    /// The checksum of the inventory on the printed runbooks.
    Printed,
    /// The address of the router or of a server, from which this person has signed in without a code.
    RouterUser(ActorId),
}

impl Fact {
    /// The tilde sorts behind all real incidents, whose list is bounded.
    fn topic(self) -> String {
        match self {
            Self::Term(node) => format!("~term-{node}"),
            Self::FarewellKey(node) => format!("~farewell-{node}"),
            Self::Closed(node) => format!("~closed-{node}"),
            Self::Page(node) => format!("~page-{node}"),
            Self::PortableRouter(node) => format!("~router-{node}"),
            Self::Printed => "~printed".to_owned(),
            Self::RouterUser(person) => format!("~user-{person}"),
        }
    }

    /// Returns the fact and the time of its last change.
    pub(crate) fn read(self, view: &dyn View) -> Result<Option<(String, ClusterTime)>, ViewFault> {
        Ok(rows::incident(view, &self.topic())?.filter(|row| !row.title.is_empty()).map(|row| (row.title, row.since)))
    }

    /// Writes the fact if it has changed. An empty text withdraws the fact.
    pub(crate) async fn post(self, title: String, requests: &Requests, own: &Identity) -> Result<(), Error> {
        let (topic, now) = (self.topic(), requests.consensus().time());
        let seen = rows::incident(requests.view(), &topic)?;
        if seen.as_ref().map_or("", |seen| &seen.title) == title {
            return Ok(());
        }
        let incident = Incident { topic, title, since: now, ended: Some(now), is_relapse: false };
        propose_as_node(requests, own, Command::QueueNotice(QueueNotice { seen, incident, notice: None }))
            .await?
            .confirmed()?;
        requests.up_to_date().await.map(drop)
    }
}

/// Whether an operator has marked this step as done since `at`. A restore makes a new CA drive.
pub(crate) fn is_done_since(view: &dyn View, step: &str, at: ClusterTime) -> Result<bool, ViewFault> {
    Ok(done_at(view, step)?.max(restored_at(view)?.filter(|_| step == STICK)) >= Some(at))
}

/// Returns the ids of the accepted risks. Returns none on a read error, because unreadable rows stop the node.
pub(crate) fn accepted_ids(requests: &Requests) -> BTreeSet<String> {
    let (all, now) = (remarks(requests.view()).unwrap_or_default(), requests.consensus().time());
    all.into_iter().filter(|remark| remark.acceptance(now).is_some()).map(|remark| remark.id).collect()
}
