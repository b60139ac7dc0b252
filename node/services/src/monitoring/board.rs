//! Small facts that one node posts for all others. Each is the title of an incident that has ended.

use plantao_client_core::identity::Identity;
use plantao_domain::notices::{Incident, QueueNotice};
use plantao_domain::{ActorId, ClusterTime, Command, NodeId, View, ViewFault, rows};
use plantao_node_data::requests::{Error, Requests, propose_as_node};

#[derive(Clone, Copy)]
pub(crate) enum Fact {
    /// Its `outbox.accept_for`, in milliseconds.
    Term(NodeId),
    /// The fingerprint of the key with which it asks whether it was removed.
    FarewellKey(NodeId),
    /// The same fingerprint, once it has confirmed that it has closed.
    Closed(NodeId),
    /// The address of its page, and after a space the former one.
    Page(NodeId),
    /// Set if a thief would take its router along.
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

    /// With the time of its last change.
    pub(crate) fn read(self, view: &dyn View) -> Result<Option<(String, ClusterTime)>, ViewFault> {
        Ok(rows::incident(view, &self.topic())?.filter(|row| !row.title.is_empty()).map(|row| (row.title, row.since)))
    }

    /// Writes only a change. An empty text takes the fact back.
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
