//! The Hello call, in which nodes exchange their identity, their progress and the formats that they read. Link
//! monitoring, version checks, incarnation checks and `recognition` all send it, and each uses its own part of the
//! response.

use std::time::Duration;

use plantao_proto::peer::v1::forward_service_client::ForwardServiceClient;
use plantao_proto::peer::v1::{HelloRequest, HelloResponse, LinkReport, Objection, PeerHeader, Standing};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use crate::consensus::adapter::convert::Affiliation;
use crate::consensus::identity::recognition::Greeting;
use crate::transport::{Lane, PeerChannels};
use plantao_node_store::storage::level::LEVEL_FIRST;

/// What the caller sends with a Hello.
#[derive(Default)]
pub(in crate::consensus) struct HelloPayload {
    /// What it knows of links.
    pub(in crate::consensus) links: Vec<LinkReport>,
    /// How far it is.
    pub(in crate::consensus) standing: Option<Standing>,
    /// What it holds against the node that it asks.
    pub(in crate::consensus) objection: Option<Objection>,
}

impl HelloPayload {
    /// What belongs to the question whether this node is what it was, and `links`.
    pub(in crate::consensus) fn of(greeting: &Greeting, links: Vec<LinkReport>) -> Self {
        Self { links, standing: greeting.standing.clone(), objection: greeting.objection.clone() }
    }
}

/// Asks one node at its address, whose certificate must have its number. `None`: it could not be reached, or said nothing until
/// the deadline.
pub(in crate::consensus) async fn ask(
    (id, address): (u64, &str),
    us: Affiliation,
    newest_level: u32,
    told: HelloPayload,
    channels: &PeerChannels,
    deadline: Instant,
) -> Option<Result<HelloResponse, Status>> {
    let channel = channels.channel(id, address, Lane::Forward).ok()?;
    let HelloPayload { links, standing, objection } = told;
    let question = HelloRequest {
        header: Some(PeerHeader { standing, ..us.header(id) }),
        format_min: LEVEL_FIRST,
        format_max: newest_level,
        links,
        objection,
        round_trip_ms: channels.tunnels().round_trips().longest_own_ms(),
    };
    let answer = timeout_at(deadline, ForwardServiceClient::new(channel).hello(question)).await.ok()?;
    Some(answer.map(tonic::Response::into_inner))
}

/// Asks these nodes at the same time, ourselves left out, and returns what those answered that did so in time.
pub(in crate::consensus) async fn ask_all(
    nodes: Vec<(u64, String)>,
    us: Affiliation,
    newest_level: u32,
    tell: impl Fn(u64) -> HelloPayload,
    channels: &PeerChannels,
    time_max: Duration,
) -> Vec<(u64, Result<HelloResponse, Status>)> {
    let deadline = Instant::now() + time_max;
    let mut calls = JoinSet::new();
    for (id, address) in nodes.into_iter().filter(|(id, _)| *id != us.node) {
        let (channels, told) = (channels.clone(), tell(id));
        calls.spawn(async move {
            let answer = ask((id, &address), us, newest_level, told, &channels, deadline).await?;
            Some((id, answer))
        });
    }
    let mut answers = Vec::new();
    while let Some(answer) = calls.join_next().await {
        answers.extend(answer.ok().flatten());
    }
    answers
}
