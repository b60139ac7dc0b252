//! Shared by `logs`, `support` and `restart`: the members with their admin ports, and the processes of each member.

use super::status::{self, ClusterStatus};
use crate::failure::{Failure, Result};
use crate::session::Session;
use plantao_client::{AdminNode, Cluster, Error};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{GetStatusResponse, ListProcessesRequest, Member, Process};
use plantao_text::Phrase;

/// The cluster's servers at one moment.
pub(crate) struct PolledServers {
    pub(crate) status: ClusterStatus,
    pub(crate) all: Vec<Server>,
}

pub(crate) struct Server {
    pub(crate) member: Member,
    /// `None` if the node does not answer the CLI.
    pub(crate) answer: Option<(AdminNode, GetStatusResponse)>,
}

impl PolledServers {
    pub(crate) async fn fetch(cluster: &Cluster, session: &Session) -> Result<Self> {
        let probes = status::poll_status(cluster).await;
        let status = ClusterStatus::merge(&probes).ok_or_else(|| status::no_answer_failure(&probes, session))?;
        let server = |member: &Member| {
            let answer = status::answering_nodes(cluster, &probes).find(|(_, own)| own.node_id == member.node_id);
            Server { member: member.clone(), answer: answer.map(|(node, own)| (node.clone(), own.clone())) }
        };
        Ok(Self { all: status.members().map(server).collect(), status })
    }

    /// Finds a server by its node's name or id.
    pub(crate) fn find(&self, text: &str) -> Result<&Server> {
        let id = self.status.member(text)?.node_id;
        let server = self.all.iter().find(|one| one.member.node_id == id);
        server.ok_or_else(|| Failure::NotFound { what: Phrase("node"), text: text.to_owned() })
    }
}

impl Server {
    pub(crate) fn admin_node(&self, lang: Lang) -> Result<&AdminNode> {
        let node = self.answer.as_ref().map(|(node, _)| node);
        node.ok_or_else(|| Failure::Other { why: say!(lang, "process-silent", node = self.member.name) })
    }

    /// Returns the node's process and then its web apps, each with the last `lines` lines of its log.
    pub(crate) async fn fetch_processes(&self, lines: u32, lang: Lang) -> Result<Vec<Process>> {
        let listed = self.admin_node(lang)?.list_processes(ListProcessesRequest { lines }).await;
        Ok(listed.map_err(|error| process_request_failure(error, &self.member.name, lang))?.processes)
    }

    pub(crate) fn process_label(&self, process: &Process, lang: Lang) -> String {
        if process.page.is_empty() {
            self.member.name.clone()
        } else {
            say!(lang, "process-page-of", node = self.member.name, address = process.page)
        }
    }

    pub(crate) fn to_json(&self, process: &Process) -> Object {
        object! {
            node: &str = &self.member.name,
            page: Option<&String> = (!process.page.is_empty()).then_some(&process.page),
            version: &str = &process.version,
            answers: bool = process.answers,
            outdated: bool = process.outdated,
            lines: &[String] = &process.log,
        }
    }
}

/// These requests have no field that can be invalid, so `Invalid` means that the node has not started the service yet.
pub(crate) fn process_request_failure(error: Error, node: &str, lang: Lang) -> Failure {
    match error {
        Error::Invalid(_) => Failure::Other { why: say!(lang, "process-still-starting", node) },
        error => error.into(),
    }
}
