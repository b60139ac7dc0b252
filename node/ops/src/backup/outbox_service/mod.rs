//! The admin service for this node's outbox. Every caller of the admin port may read; only operators may import.

mod convert;

use crate::operator::operator_of;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_store::outbox::OutboxFileName;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use std::sync::Arc;

#[derive(Clone)]
pub struct OutboxServices {
    pub(crate) requests: Requests,
    pub(crate) node: Arc<NodeIdentity>,
    /// Set when serving the local socket. The caller is then the backup service, which has no certificate and may export.
    pub(super) is_local_socket: bool,
}

impl OutboxServices {
    pub fn new(requests: Requests, node: Arc<NodeIdentity>) -> Self {
        Self { requests, node, is_local_socket: false }
    }
}

impl rpc::admin::OutboxService for OutboxServices {
    async fn get_outbox(&self, _: call::GetOutbox) -> Reply<v1::GetOutboxResponse> {
        Ok(convert::outbox_response(&self.requests, &self.node)?)
    }

    async fn export_outbox(&self, request: call::ExportOutbox) -> Reply<v1::ExportOutboxResponse> {
        if !self.is_local_socket {
            operator_of(&self.requests, &request)?;
        }
        let found = match OutboxFileName::parse(&request.get_ref().name) {
            Some(part @ OutboxFileName::Part { .. }) => Some((part, Vec::new())),
            after => OutboxRequests::new(&self.requests).next_outbox_file(after),
        };
        let Some((name, parts)) = found else { return Ok(v1::ExportOutboxResponse::default()) };
        let content = OutboxRequests::new(&self.requests).read_outbox_file(name).await?.unwrap_or_default().into();
        let part_names = parts.iter().map(OutboxFileName::to_string).collect();
        Ok(v1::ExportOutboxResponse { name: name.to_string(), content, part_names })
    }

    async fn find_delivered(&self, request: call::FindDelivered) -> Reply<v1::FindDeliveredResponse> {
        let is_delivered = |name: &String| {
            OutboxFileName::parse(name)
                .is_some_and(|name| OutboxRequests::new(&self.requests).is_delivered(name).unwrap_or(false))
        };
        let names = request.into_inner().names.into_iter().take(convert::LISTED_MAX).filter(is_delivered).collect();
        Ok(v1::FindDeliveredResponse { names })
    }

    async fn import_outbox(&self, request: call::ImportOutbox) -> Reply<v1::ImportOutboxResponse> {
        operator_of(&self.requests, &request)?;
        let v1::ImportOutboxRequest { request, part } = request.into_inner();
        let imported = OutboxRequests::new(&self.requests).import_request(request, part).await?;
        Ok(convert::import_result_to_wire(imported))
    }
}
